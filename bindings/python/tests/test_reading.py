"""Lookups, searches and tables."""

import json
from pathlib import Path

import duckdb
import numpy as np
import pandas as pd
import polars as pl
import pyarrow as pa
import pyarrow.parquet as pq
import pytest

import hollowcast


@pytest.fixture(scope="module")
def airports(releases, tmp_path_factory):
    """A snapshot with a delta on it."""
    folder = tmp_path_factory.mktemp("airports")
    for release in releases:
        hollowcast.publish(folder / "airports", release, key="icao", state_dir=folder / "state")
    return hollowcast.open(folder / "airports", indexes="Airport.city", state_dir=folder / "state")["Airport"]


@pytest.fixture(scope="module")
def expected(releases):
    return {airport["icao"]: airport for airport in releases[1].sort_by("icao").to_pylist()}


def test_a_table_reads_like_a_dict(airports, expected):
    assert airports["EDDF"] == airports.get("EDDF") == expected["EDDF"]
    assert airports.get_many(["BIKF", "?", "EDDF"]) == [expected["BIKF"], None, expected["EDDF"]]
    assert airports.get_many(iter(expected)) == list(expected.values())
    assert ("EDDF" in airports, "?" in airports, airports.get("?", 7)) == (True, False, 7)
    assert dict(airports.items()) == expected
    assert sorted(airports) == list(expected)
    assert repr(airports) == "<hollowcast.Table Airport: 28,258 records, key icao>"
    with pytest.raises(KeyError, match="XXXX"):
        airports["XXXX"]


@pytest.mark.parametrize("key", [7, 1.5, None, ("EDDF", 1)])
def test_a_key_of_another_type_is_an_error(airports, key):
    with pytest.raises(TypeError, match=r"is no key of Airport, whose key is \(icao: Text\)"):
        airports.get(key)
    with pytest.raises(TypeError, match=r"is no key of Airport, whose key is \(icao: Text\)"):
        airports.get_many(["EDDF", key])


def test_filters_find_the_same_records_as_python(airports, expected):
    filters = ("country=IS", "elevation>1000")
    high = [each for each in expected.values() if each["country"] == "IS" and each["elevation"] > 1000]
    assert airports.find(*filters) == airports.to_arrow(*filters).to_pylist() == high
    assert airports.count(*filters) == len(high) > 2
    highest = [{"name": each["name"]} for each in sorted(high, key=lambda each: -each["elevation"])[:2]]
    options = {"select": "name", "sort": "-elevation", "limit": 2}
    assert airports.find(*filters, **options) == airports.to_arrow(*filters, **options).to_pylist() == highest
    assert airports.find("city=New York") == [
        each for each in expected.values() if each["city"] == "New York"
    ]
    assert airports.to_arrow("country=Atlantis").shape == (0, 11)


def test_unknown_fields_are_named(airports):
    with pytest.raises(hollowcast.InvalidError, match="did you mean country"):
        airports.find("contry=IS")
    with pytest.raises(hollowcast.InvalidError, match="no column nam to select; it has icao, iata"):
        airports.to_arrow(select="nam")


def test_other_libraries_read_a_table(airports, expected):
    rows = list(expected.values())
    assert airports.to_arrow().sort_by("icao").to_pylist() == rows
    assert pl.DataFrame(airports).sort("icao").to_dicts() == rows
    if not pd.__version__.startswith("2."):
        assert pd.DataFrame.from_arrow(airports).sort_values("icao").to_dict("records") == rows
    assert duckdb.sql("FROM airports ORDER BY icao").fetchall() == [tuple(row.values()) for row in rows]


def test_a_copy_has_several_batches_and_outlives_its_consumer():
    frame = pa.table({"id": range(40_000)})
    hollowcast.publish("items", frame, key="id")
    with hollowcast.open("items") as items:
        copy = items["Item"].to_arrow(sort="id")
    assert len(copy.to_batches()) > 1
    assert copy == frame


def test_keys_have_any_type_and_several_fields():
    record = {"text": "é", "number": 2**64 - 1, "data": b"\0\xff", "truth": True}
    schema = pa.schema({"text": "string", "number": "uint64", "data": "binary", "truth": "bool"})
    hollowcast.publish("items", pa.Table.from_pylist([record], schema), key=list(record))
    items = hollowcast.open("items")["Item"]
    assert list(items) == [tuple(record.values())]
    assert items["é", np.uint64(2**64 - 1), b"\0\xff", True] == record
    assert ("é", -1, b"\0\xff", True) not in items


def test_a_written_schema_reads_as_in_json_and_parquet(command):
    Path("items.capnp").write_text("""@0xd1f8a3b6c5e20741;
        using Hollowcast = import "/hollowcast.capnp";
        enum Colour { red @0; green @1; }
        struct Part { name @0 :Text; parts @1 :List(Part); }
        struct Item $Hollowcast.key(["colour"]) {
            colour @0 :Colour;
            stock @1 :Int16 = 7;
            price :union { free @2 :Void; cents @3 :UInt32; }
            part @4 :Part;
            grid @5 :List(List(Bool));
        }""")
    part = {"name": "lid", "parts": [{"name": "knob", "parts": []}]}
    records = [
        {"colour": "red", "stock": 7, "price": {"free": None}, "part": part, "grid": [[True, False], []]},
        {"colour": "green", "stock": -1, "price": {"cents": 5}, "part": None, "grid": None},
    ]
    Path("items.json").write_text(json.dumps(records))
    command("publish", "items", "items.json", "--schema", "items.capnp")
    command("export", "items", "--sorted", "--out", "items.parquet")
    items = hollowcast.open("items")["Item"]
    assert items.get_many(["red", "green"]) == records
    assert items.to_arrow(sort="colour").to_pylist() == pq.read_table("items.parquet").to_pylist()


def test_ordering_texts_by_a_number_is_an_error(tmp_path):
    records = [{"id": 1, "size": "8"}, {"id": 2, "size": "12"}]
    hollowcast.publish(tmp_path / "caps", records, type="Cap", key="id")
    caps = hollowcast.open(tmp_path / "caps")["Cap"]
    for search in (caps.find, caps.count, caps.to_arrow, caps.to_pandas):
        with pytest.raises(hollowcast.InvalidError, match="size>10: size has the type Text"):
            search("id>0", "size>10")
    assert caps.count('size>"10"', "id>0") == 2
