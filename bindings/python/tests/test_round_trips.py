"""What was read is published again, and becomes JSON."""

import datetime as dt
import json
import math
import pickle
import uuid
from decimal import Decimal
from pathlib import Path

import pandas as pd
import pyarrow as pa
import pytest

import hollowcast

AT = dt.datetime(2026, 3, 4, 5, 6, 7, 8, tzinfo=dt.UTC)
READINGS = {
    "records": lambda table: table.values(),
    "arrow": lambda table: table.to_arrow(),
    "pandas": lambda table: table.to_pandas(),
    "pandas, rearranged": lambda table: rearranged(table.to_pandas()),
}
VALUES = [
    (pa.int64(), 2**53 + 1),
    (pa.uint64(), 2**64 - 1),
    (pa.bool_(), False),
    (pa.float32(), 0.1),
    (pa.float32(), -math.inf),
    (pa.float64(), math.nan),
    (pa.float64(), 1e22),
    (pa.string(), "NaN"),
    (pa.binary(), b"\0\xff"),
    (pa.binary(2), b"ab"),
    (pa.date32(), AT.date()),
    (pa.timestamp("us", "Europe/Berlin"), AT),
    (pa.timestamp("ns"), 1),
    (pa.time64("ns"), 1),
    (pa.time32("ms"), 1),
    (pa.duration("ms"), 1),
    (pa.duration("ns"), 2**53 + 1),
    (pa.decimal128(9, 7), Decimal("0.0000010")),
    (pa.decimal128(38, 20), Decimal("0.12345678901234567891")),
    (pa.map_(pa.int8(), pa.binary()), {1: b"a", 2: None}),
]


def rearranged(frame):
    return pd.concat([frame[frame.id > 0], frame[frame.id == 0]]).merge(pd.DataFrame({"id": [2, 1, 0]}))


def assert_unchanged(reading):
    assert not hollowcast.publish("items", READINGS[reading](hollowcast.open("items")["Item"])).published


@pytest.mark.parametrize("reading", READINGS)
def test_the_values_of_frames_return(reading):
    columns = {"id": [0, 1, 2], "uuid": pa.array([uuid.uuid4().bytes, None, None], pa.uuid())}
    for number, (kind, value) in enumerate(VALUES):
        member = pa.struct({"v": kind})
        columns[f"plain{number}"] = pa.array([value, None, None], kind)
        columns[f"list{number}"] = pa.array([[value], [], None], pa.list_(kind))
        columns[f"struct{number}"] = pa.array([{"v": value}, {"v": None}, None], member)
        columns[f"deep{number}"] = pa.array([[{"v": value}, {"v": None}], [], None], pa.list_(member))
    hollowcast.publish("items", pa.table(columns), key="id")
    assert_unchanged(reading)


@pytest.mark.parametrize("reading", READINGS)
def test_maps_sets_json_and_enums_return(command, reading):
    Path("items.capnp").write_text("""@0xd1f8a3b6c5e20742;
        using Hollowcast = import "/hollowcast.capnp";
        enum Colour { red @0; green @1; }
        struct Icon { key @0 :Text; value @1 :Data; }
        struct Inner { rule @0 :Text $Hollowcast.logical("json"); owner @1 :Text $Hollowcast.logical("uuid"); }
        struct Item $Hollowcast.key(["id"]) {
            id @0 :Int32;
            colour @1 :Colour;
            tags @2 :List(Text) $Hollowcast.set;
            icons @3 :List(Icon) $Hollowcast.logical("map");
            rule @4 :Text $Hollowcast.logical("json");
            inner @5 :Inner;
            weight @6 :Float64;
            owners @7 :List(Text) $Hollowcast.logical("uuid");
        }""")
    rule, owner = {"any": [2**70, None, "é", 1.5]}, str(uuid.uuid4())
    records = [
        {"id": 0, "colour": "green", "tags": ["b", "a"], "icons": {"z": "AP8=", "a": None}, "rule": rule},
        {"id": 1, "tags": [], "icons": {}, "rule": "5", "inner": {"rule": rule, "owner": owner}},
        {"id": 2, "weight": "NaN", "owners": [owner]},
    ]
    records = [{"colour": "red", "weight": 0} | record for record in records]
    Path("items.json").write_text(json.dumps(records))
    command("publish", "items", "items.json", "--schema", "items.capnp")
    assert_unchanged(reading)
    exported = [json.loads(line) for line in command("export", "items", "--sorted").splitlines()]
    assert json.loads(hollowcast.to_json(hollowcast.open("items")["Item"].find())) == exported


def test_a_frozendict_counts_as_a_dict():
    hollowcast.publish("items", [frozendict(id=1, label=frozendict(code=b"a"))], key="id")
    assert hollowcast.open("items")["Item"][1] == {"id": 1, "label": {"code": b"a"}}


def test_maps_and_json_are_plain_values_in_pandas_and_can_be_changed():
    stock = {"north": 2**53 + 1, "south": None}
    records = [{"id": 1, "stock": stock, "rule": [1]}, {"id": 2}, {"id": 3}]
    hollowcast.publish("items", records, key="id", columns={"stock": "map", "rule": "json"})
    frame = hollowcast.open("items")["Item"].to_pandas(sort="id")
    assert frame.stock.map(dict, na_action="ignore").tolist() == [stock, None, None]
    assert frame.rule.str.len()[0] == 3
    frame.at[1, "stock"], frame.at[1, "rule"], frame.at[2, "rule"] = [("west", 1)], '{"a":1}', math.nan
    assert hollowcast.publish("items", pickle.loads(pickle.dumps(frame))).types["Item"].changed == 1
    assert hollowcast.open("items")["Item"][2] == {"id": 2, "stock": {"west": 1}, "rule": {"a": 1}}


def test_new_fields_get_the_types_of_the_values_in_dicts():
    record = {"id": 1, "day": AT.date(), "at": AT, "owner": uuid.uuid4(), "top": math.inf}
    record |= {"time": AT.time(), "parts": [{"icon": b"\xff"}]}
    hollowcast.publish("items", [record], key="id")
    assert hollowcast.open("items")["Item"].to_arrow().to_pylist() == [record]
    later = {"id": 1, "parts": [{"icon": b"", "seal": b"\0"}], "price": Decimal("1.5"), "code": b"\xff"}
    with pytest.warns(hollowcast.NoteWarning):
        hollowcast.publish("items", [later], mode="merge", new_column=True, columns={"code": "Text"})
    found = hollowcast.open("items")["Item"].find(select=["parts", "price", "code"])
    assert found == [{"parts": later["parts"], "price": "1.5", "code": "/w=="}]


def test_nan_does_not_become_a_text():
    hollowcast.publish("items", [{"id": 1, "name": "tea"}], key="id")
    with pytest.raises(hollowcast.InvalidError, match="field name holds no floats"):
        hollowcast.publish("items", [{"id": 1, "name": math.nan}])
