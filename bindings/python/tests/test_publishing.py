"""Frames, their values, and the checks of a new version."""

import datetime as dt
import json
import math
import os
import re
import subprocess
import uuid
from decimal import Decimal

import duckdb
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

import hollowcast
from hollowcast import Counts, Publication, publish

ROWS = [
    {"id": 1, "name": 'é "\n', "stock": 3, "new": True, "tags": ["a", "b"], "sizes": [{"cm": 1.0}]},
    {"id": 2, "name": None, "stock": None, "new": None, "tags": None, "sizes": []},
    {
        "id": 3,
        "name": "a name of more than twelve bytes",
        "stock": -1,
        "new": False,
        "tags": [],
        "sizes": None,
    },
]
FRAMES = {
    "dicts": iter,
    "pyarrow": pa.Table.from_pylist,
    "sliced": lambda rows: pa.Table.from_pylist(rows + rows).slice(1, len(rows)).to_reader(2),
    "pandas": pd.DataFrame,
    "polars": pl.DataFrame,
    "duckdb": lambda rows: duckdb.from_arrow(pa.Table.from_pylist(rows)),
}


def items():
    return hollowcast.open("items")["Item"]


def refused(message):
    return pytest.raises(hollowcast.InvalidError, match=re.escape(message))


@pytest.mark.parametrize("library", FRAMES)
def test_all_libraries_publish_the_same_records(library):
    assert publish("items", FRAMES[library](ROWS), key="id") == Publication(
        1, True, {"Item": Counts(3, 3, 0, 0)}
    )
    assert items().find() == items().to_arrow(sort="id").to_pylist() == ROWS
    for frame in [items(), *(frame(ROWS) for frame in FRAMES.values())]:
        assert publish("items", frame) == Publication(1, False, {})


def test_numbers_and_bytes_keep_their_types():
    columns = {f"int{bits}": [-(2 ** (bits - 1)), None, 0, 1] for bits in (8, 16, 32, 64)}
    columns |= {f"uint{bits}": [0, 1, 2, 2**bits - 1] for bits in (8, 16, 32, 64)}
    columns |= {"float32": [0.1, math.inf, 2.0, None], "float64": [math.nan, -0.0, 2.0**63, 2.0]}
    columns |= {"large_binary": [b"", b"\xff", None, b"a"], "bool": [None] * 4}
    frame = pa.table({kind: pa.array(values, kind) for kind, values in columns.items()})
    publish("items", frame, key="uint8")
    copy = items().to_arrow(sort="uint8")
    assert copy.schema == frame.schema
    assert repr(items().find()) == repr(copy.to_pylist()) == repr(frame.to_pylist())


def test_a_field_keeps_its_type_if_a_frame_has_another():
    publish("items", duckdb.sql("SELECT 1::TINYINT AS id, [{'cm': 2::FLOAT}] AS sizes"), key="id")
    publish("items", duckdb.sql("SELECT 1::BIGINT AS id, [{'cm': 3, 'kg': 4::DOUBLE}] AS sizes"))
    assert repr(items()[1]) == "{'id': 1, 'sizes': [{'cm': 3.0, 'kg': 4.0}]}"


TIME = dt.datetime(2026, 3, 4, 5, 6, 7, tzinfo=dt.UTC)


@pytest.mark.parametrize(
    ("kind", "value", "expected"),
    [
        (pa.timestamp("ns", "Europe/Berlin"), TIME, "2026-03-04T05:06:07Z"),
        (pa.timestamp("ms"), TIME, "2026-03-04T05:06:07"),
        (pa.date32(), TIME.date(), "2026-03-04"),
        (pa.date64(), TIME.date(), "2026-03-04"),
        (pa.time32("s"), TIME.time(), "05:06:07"),
        (pa.time64("us"), TIME.time(), "05:06:07"),
        (pa.decimal128(5, 2), Decimal("-0.05"), -0.05),
        (pa.dictionary("int8", "string"), "tea", "tea"),
        (pa.list_(pa.int8(), 2), [1, 2], [1, 2]),
        (pa.map_(pa.string(), pa.int8()), {"a": 1}, [{"key": "a", "value": 1}]),
    ],
    ids=str,
)
def test_other_values_are_converted(kind, value, expected):
    publish(
        "items", pa.table({"id": [0, 1, 2], "value": pa.array([None, value, None], kind)}).slice(1), key="id"
    )
    assert items().find(select="value") == [{"value": expected}, {"value": None}]


def test_arrow_and_parquet_restore_the_types_of_a_frame(command):
    columns = {
        "id": pa.array([uuid.uuid4().bytes], pa.uuid()),
        "at": pa.array([TIME], pa.timestamp("ns", "Europe/Berlin")),
        "day": pa.array([TIME.date()]),
        "time": pa.array([TIME.time()]),
        "wait": pa.array([dt.timedelta(1)], pa.duration("s")),
        "price": pa.array([Decimal("19.90")], pa.decimal128(5, 2)),
        "rate": pa.array([Decimal("0.12345678901234567891")]),
        "hash": pa.array([b"abcd"], pa.binary(4)),
        "sizes": pa.array([{3: 0.5}], pa.map_(pa.int8(), pa.float32())),
    }
    frame = pa.table(columns)
    publish("items", frame, key="id")
    command("export", "items", "--out", "items.parquet")
    assert items().to_arrow() == frame
    assert pq.read_table("items.parquet") == frame
    assert not publish("items", items()).published


def test_a_large_frame_is_copied_in_parts():
    ids = range(70_000)
    kinds = pa.array([str(each % 3) for each in ids]).dictionary_encode()
    frame = pa.table({"id": ids, "kind": kinds, "parts": [[{"id": each}] for each in ids]})
    publish("items", frame, key="id")
    assert items()[69_998] == {"id": 69_998, "kind": "2", "parts": [{"id": 69_998}]}
    assert not publish("items", pl.DataFrame(frame)).published


def test_polars_publishes_categories_and_columns_without_values():
    frame = pl.DataFrame({"id": [1], "kind": pl.Series(["tea"], dtype=pl.Categorical), "note": [None]})
    publish("items", frame.with_columns(sizes=pl.Series([[{"cm": 1, "kg": None}]]), tags=[]), key="id")
    assert items()[1] == {"id": 1, "kind": "tea", "sizes": [{"cm": 1}]}


def test_the_index_of_pandas_is_a_column_only_if_it_has_a_name():
    frame = pd.DataFrame({"id": [1, 2, 3], "price": [5, 7, 6]})
    publish("items", frame.sort_values("price"), key="id")
    assert items()[2] == {"id": 2, "price": 7}
    assert not publish("items", frame.set_index("id")).published
    assert not publish("items", frame.set_index("id", drop=False)).published


def test_upserts_and_merges_keep_the_rest():
    publish("items", ROWS[:2], key="id")
    assert publish("items", ROWS[2:], mode="upsert").types == {"Item": Counts(3, 1, 0, 0)}
    assert publish("items", [{"id": 1, "stock": 9}], mode="merge").types == {"Item": Counts(3, 0, 0, 1)}
    assert items().find() == [ROWS[0] | {"stock": 9}, *ROWS[1:]]


def test_several_types_are_one_version(command):
    frames = {"Item": duckdb.sql("SELECT 1 AS id"), "Sale": duckdb.sql("SELECT 'Bonn' AS id, 2 AS day")}
    publish("shop", frames, key={"Item": "id", "Sale": ["id", "day"]}, message="opening", tags={"a": "b"})
    shop = hollowcast.open("shop")
    assert (shop.tags, list(shop["Item"]), list(shop["Sale"])) == ({"a": "b"}, [1], [("Bonn", 2)])
    assert "opening" in command("versions", "shop")
    with pytest.raises(KeyError, match="no type Item is loaded, only Sale"):
        hollowcast.open("shop", types="Sale")["Item"]


def test_a_new_type_is_named_after_its_dataset():
    names = {"movies": "Movie", "cities": "City", "ip-addresses/": "IpAddress", "data": "Record"}
    assert [name for url in names for name in publish(url, ROWS, key="id").types] == list(names.values())


@pytest.mark.parametrize(
    ("rows", "options", "advice", "remedy"),
    [
        ([{"id": 1, "price": 1}], {}, "allow_shrink=True", {"allow_shrink": True}),
        ([{"id": 1, "price": 1}], {"max_shrink": "98%"}, "limit of 98", {"max_shrink": {"Item": "99%"}}),
        ([], {"allow_shrink": True}, "allow_empty=True", {"allow_empty": True}),
        ([{"id": 1}], {"mode": "upsert"}, 'allow_missing=["price"]', {"allow_missing": "price"}),
        ([{"id": 1, "prize": 1}], {"mode": "merge"}, "new_column=True", {"new_column": True}),
        ([{"id": 1, "price": 0.5}], {"allow_shrink": True}, 'columns={"price": "Float64"}', {"widen": True}),
        ([{"id": 1}], {"type": "Sale", "key": "id"}, "new_type=True", {"new_type": True}),
        ([{"id": 1}], {"type": "Sale", "new_type": True}, "no_key=True", {"no_key": True}),
        ([{"a": 1}], {"key": "a", "allow_shrink": True}, 'drop_types="Item"', {"drop_types": "Item"}),
        ([{"id": 1, "price": 2}], {"mode": "upsert", "min_count": 101}, "101", {"min_count": {"Item": 100}}),
        ([{"id": 1, "price": 1}], {"allow_shrink": True, "max_shrink": "9%"}, "Item", {"max_shrink": 99}),
        ([{"id": -1, "price": 1}], {"mode": "upsert", "max_change": 0}, "Item", {"max_change": 1}),
    ],
)
def test_a_refusal_names_its_remedy(publish_items, rows, options, advice, remedy):
    publish_items(1)
    with refused(advice) as error:
        publish("items", rows, **options)
    assert "--" not in str(error.value)
    result = publish("items", rows, **options | remedy)
    assert (result.version, result.published) == (2, True)


def test_an_incompatible_frame_needs_a_break(publish_items):
    publish_items(1)
    rows = [{"id": f"a{id}", "price": 1} for id in range(100)]
    with refused('drop_types="Item" to replace this type, or accept_break=True'):
        publish("items", rows, columns={"id": "Text"})
    with pytest.warns(hollowcast.NoteWarning, match="accepting a break"):
        publish("items", rows, key="id", columns={"id": "Text"}, accept_break=True)
    assert "a7" in hollowcast.open("items")["Item"]


def test_data_that_looks_like_advice_stays_as_it_is():
    with refused("has two records with the key --allow-empty; keys must be unique"):
        publish("items", [{"id": "--allow-empty"}, {"id": "--allow-empty"}], key="id")
    publish("items", [{"id": 1, "--allow-empty": 1, "no file": 1}], key="id")
    with refused(
        "the source lacks these fields: --allow-empty, no file; restore them, or "
        'pass allow_missing=["--allow-empty", "no file"]'
    ):
        publish("items", [{"id": 1}])
    with refused('(in a first version: columns={"--allow-empty": "Float64"})') as error:
        publish("items", [{"id": 1, "--allow-empty": 0.5, "no file": 1}])
    assert "field --allow-empty: " in str(error.value)
    assert "correct the frame, or pass widen=True" in str(error.value)


def test_a_stored_refusal_names_keyword_arguments(publish_items, command):
    publish_items(1)
    with refused("allow_shrink=True"):
        publish("items", [{"id": 1, "price": 1}])
    assert "or pass allow_shrink=True" in command("versions", "items")


def test_status_shows_a_frame_that_lacks_a_column_until_a_run_succeeds():
    def problems():
        status = [os.environ["COMMAND_LINE"], "status", "items", "--json"]
        findings = json.loads(subprocess.run(status, capture_output=True, check=False).stdout)["findings"]
        return [finding["kind"] for finding in findings if finding["severity"] == "problem"]

    frame = pa.table({"id": [1], "price": [5]})
    publish("items", frame, key="id")
    for dry_run, expected in [(True, []), (False, ["publish_failed"])]:
        with refused("lack these columns: price"):
            publish("items", frame.select(["id"]), dry_run=dry_run)
        assert problems() == expected
    assert not publish("items", frame).published
    assert problems() == []


def test_a_uuid_becomes_text():
    key = uuid.uuid4()
    publish("items", pa.table({"id": pa.array([key.bytes], pa.uuid())}), key="id")
    assert list(hollowcast.open("items")["Item"]) == [str(key)]


def test_bad_frames_publish_nothing():
    with refused("frame:2"):
        publish("items", pa.table({"id": [1, None]}), key="id")
    with pytest.raises(Exception, match=r"frame:2: .* pass a data frame"):
        publish("items", [{"id": 1}, {"id": dt.timedelta(1)}], key="id")
    with refused("column wait has the type Interval"):
        publish("items", duckdb.sql("SELECT 1 AS id, INTERVAL 1 MONTH AS wait"), key="id")
    with refused("division"):
        batches = (pa.record_batch({"id": [1 // number]}) for number in (1, 0))
        publish("items", pa.RecordBatchReader.from_batches(pa.schema({"id": "int64"}), batches), key="id")
    with pytest.raises(TypeError, match="expected a data frame or a dict for each record, found str"):
        publish("items", "items.csv", key="id")
    assert publish("items", pa.table({"id": [1]}), key="id", columns={"id": "Text"}).version == 1
    assert list(items()) == ["1"]


def test_the_dataset_of_a_feed_needs_a_takeover(publish_items):
    publish_items(1, tags={"kv.position": "1"})
    with pytest.raises(hollowcast.ConflictError, match="a key-value store feeds this dataset"):
        publish_items(2)
    assert publish_items(2, take_over=True).version == 2
