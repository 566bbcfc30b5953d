"""Keys that are no plain strings or integers, and `Series.map`."""

import datetime as dt
import uuid
from decimal import Decimal

import numpy as np
import pandas as pd
import pyarrow as pa
import pytest

import hollowcast

AT = dt.datetime(2026, 3, 4, 5, 6, 7, 500_000, tzinfo=dt.UTC)
NAIVE, HOUR = AT.replace(tzinfo=None), dt.timedelta(hours=1)
ID = uuid.UUID("c0ffee00-1234-4abc-8def-0123456789ab")
LONG = Decimal("12345678901234567890.50")
# The type of a column, two of its values, and other forms of the first.
KEYS = [
    (pa.date32(), AT.date(), dt.date(1, 1, 1), [np.datetime64("2026-03-04"), pd.Timestamp("2026-03-04")]),
    (pa.timestamp("us", "Asia/Tokyo"), AT, AT + HOUR, [AT.astimezone(dt.timezone(-HOUR)), str(AT)]),
    (pa.timestamp("ms"), NAIVE, NAIVE + HOUR, [np.datetime64(NAIVE, "ns"), pd.Timestamp(NAIVE)]),
    (pa.timestamp("ns"), pd.Timestamp(1), pd.Timestamp(2), [np.datetime64(1, "ns")]),
    (pa.time64("us"), AT.time(), dt.time(0), ["05:06:07.5"]),
    (pa.uuid(), ID, uuid.UUID(int=1), [str(ID).upper()]),
    (pa.decimal128(30, 2), LONG, Decimal(7), [Decimal("12345678901234567890.5")]),
    (pa.decimal128(9, 0), Decimal(700), Decimal(8), [700, Decimal("7E+2"), Decimal("700.00"), np.int16(700)]),
    (pa.bool_(), True, False, [np.True_]),
    (pa.binary(), b"\xff", b"", [np.bytes_(b"\xff"), bytearray(b"\xff")]),
]


@pytest.mark.parametrize("is_compound", [False, True])
@pytest.mark.parametrize(("kind", "first", "second", "forms"), KEYS, ids=[str(each[0]) for each in KEYS])
def test_a_value_finds_and_removes_its_record(kind, first, second, forms, is_compound):
    frame = pa.table({"id": pa.array([first, second], kind), "shop": ["a,b"] * 2, "n": [1, 2]})
    hollowcast.publish("items", frame, key=["shop", "id"] if is_compound else "id")
    first, second, *forms = [("a,b", each) if is_compound else each for each in (first, second, *forms)]
    consumer = hollowcast.open("items")
    table = consumer["Item"]
    assert [table[key]["n"] for key in (second, first, *forms)] == [2, 1] + [1] * len(forms)
    [stored] = [key for key, record in table.items() if record["n"] == 1]
    for key in first, *forms:
        assert table.get_many([stored, key]) == [table[stored]] * 2
        assert table.part_of(key, 64) == table.part_of(stored, 64)
        assert hollowcast.publish("items", delete=[key], dry_run=True).types["Item"].removed == 1
    assert table.to_pandas(sort="n").set_index(table.key).index.map(table).tolist() == table.find(sort="n")
    hollowcast.publish("items", delete=[first])
    consumer.refresh()
    assert (first in table, second in table, table.get_many([first])) == (False, True, [None])


def test_a_text_without_a_logical_type_takes_values_with_one_spelling():
    hollowcast.publish("items", [{"id": "2026-03-04"}, {"id": str(ID)}], key="id")
    table = hollowcast.open("items")["Item"]
    assert AT.date() in table and ID in table
    for key in AT, LONG, b"a":
        with pytest.raises(TypeError, match=r"whose key is \(id: Text\)"):
            table[key]


def test_a_value_of_another_logical_type_is_an_error():
    hollowcast.publish("items", [{"id": ID}], key="id")
    with pytest.raises(TypeError, match=r"whose key is \(id: uuid\)"):
        hollowcast.open("items")["Item"][AT]


@pytest.mark.parametrize("dtype", ["float64", "Int64", "UInt8", "int64[pyarrow]", object])
def test_map_looks_up_a_column_with_gaps(publish_items, dtype):
    publish_items(5)
    column = pd.Series([7, None, 200, 7], index=[3, 1, 4, 1], dtype=dtype)
    found = column.map(hollowcast.open("items")["Item"])
    assert found.isna().tolist() == [False, True, True, False]
    assert found.dropna().tolist() == [{"id": 7, "price": 5}] * 2
    assert found.index.equals(column.index)


def test_map_refuses_keys_of_another_type_and_rounded_ones(publish_items):
    publish_items(5)
    table = hollowcast.open("items")["Item"]
    assert len(dict(table)) == 100
    for key in "7", 7.5, 2.0**53:
        with pytest.raises(TypeError, match="is no key of Item"):
            pd.Series([key]).map(table)
