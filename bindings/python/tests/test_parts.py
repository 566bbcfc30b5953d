"""Consumers that hold a part of a type."""

import json
import pickle
from pathlib import Path

import pyarrow as pa
import pytest

import hollowcast

KEYS = {"ById": lambda id: id, "ByBoth": lambda id: (f"n{id}", id)}


@pytest.fixture
def publish_prices(command):
    """Publishes the same prices as three types, for up to 4 parts."""

    def publish(prices):
        rows = (json.dumps({"id": id, "name": f"n{id}", "price": price}) for id, price in prices.items())
        Path("prices.jsonl").write_text("\n".join(rows))
        files = [f"{name}=prices.jsonl" for name in (*KEYS, "Whole")]
        keys = ["--key=ById=id", "--key=ByBoth=name,id", "--key=Whole=id"]
        command("publish", "prices", *files, *keys, "--parts=4")

    return publish


def open_parts(**options):
    return [hollowcast.open("prices", part=(index, 4), partial_types=KEYS, **options) for index in range(4)]


def check_lookups(table, key, price):
    owner = table.part_of(key)
    if owner == table.part:
        record = table.get(key)
        assert (record and record["price"], key in table) == (price, price is not None)
        assert table.get_many([key]) == [record]
        return
    own = next(iter(table))
    for lookup in (table.__getitem__, table.get, table.__contains__, lambda key: table.get_many([own, key])):
        with pytest.raises(hollowcast.ForeignKeyError, match=f"partition {owner[0]}/4") as raised:
            lookup(key)
        assert not isinstance(raised.value, LookupError)
        assert raised.value.part == pickle.loads(pickle.dumps(raised.value)).part == owner


def check_parts(consumers, prices):
    whole = hollowcast.open("prices")
    for name, key_of in KEYS.items():
        tables = [consumer[name] for consumer in consumers]
        assert [table.part for table in tables] == [(index, 4) for index in range(4)]
        scanned = [(record["id"], record["price"]) for table in tables for record in table.values()]
        assert sorted(scanned) == sorted(prices.items())
        for table in tables:
            ids = sorted(id for id in prices if whole[name].part_of(key_of(id), 4) == table.part)
            assert sorted(table) == sorted(map(key_of, ids))
            assert sorted(table.to_arrow()["id"].to_pylist()) == ids
            assert (len(table), table.count("price<50")) == (len(ids), sum(prices[id] < 50 for id in ids))
            assert [record["id"] for record in table.find("price>=-2", sort="id")] == ids
            for id in range(0, 350, 7):
                check_lookups(table, key_of(id), prices.get(id))
            check_lookups(table, key_of(2**63), None)
    for consumer in consumers:
        assert (consumer["Whole"].part, len(consumer["Whole"])) == (None, len(prices))


def test_each_key_is_answered_by_exactly_one_part(publish_prices):
    prices = {id: id for id in range(300)}
    publish_prices(prices)
    consumers = open_parts(indexes="ById.price")
    check_parts(consumers, prices)
    assert "records in partition 3/4" in repr(consumers[3])
    assert "records in partition 3/4" in repr(consumers[3]["ById"])

    changes = [consumer.changes(timeout=60) for consumer in consumers]
    prices = {id: -1 if id < 20 else id for id in range(10, 310)}
    publish_prices(prices)
    assert [consumer.refresh() for consumer in consumers] == [2] * 4
    check_parts(consumers, prices)
    added, removed, changed = zip(*(next(each).keys("ById") for each in changes))
    for keys, first in ((added, 300), (removed, 0), (changed, 10)):
        assert sorted(key for part in keys for key in part) == list(range(first, first + 10))


def test_a_router_needs_no_records_of_the_type(publish_prices):
    publish_prices({id: id for id in range(40)})
    router = hollowcast.open("prices", types="Whole")
    for consumer in open_parts():
        for name in KEYS:
            assert {router.part_of(name, key, 4) for key in consumer[name]} <= {consumer[name].part}
    with pytest.raises(TypeError, match=r"no key of ById, whose key is \(id"):
        router.part_of("ById", "one", 4)
    with pytest.raises(hollowcast.Error, match="Typo"):
        router.part_of("Typo", 1, 4)


def test_a_version_or_a_pin_with_fewer_parts_is_a_warning():
    items = pa.table({"id": [1, 2]})
    hollowcast.publish("items", items, key="id")
    hollowcast.publish("items", items, parts=8)
    with pytest.warns(match="version 3 allows only 2 partitions instead of 8"):
        hollowcast.publish("items", items, parts=2)
    with pytest.warns(match="version 1 allows no partitions instead of 2"):
        hollowcast.pin("items", 1)


@pytest.mark.parametrize(
    ("options", "message"),
    [
        ({"part": (0, 4)}, "together"),
        ({"partial_types": "ById"}, "together"),
        ({"part": "0/4", "partial_types": "ById"}, "an index and a count"),
        ({"part": (-1, 4), "partial_types": "ById"}, "an index and a count"),
        ({"part": (0, 3), "partial_types": "ById"}, "number of partitions"),
        ({"part": (4, 4), "partial_types": "ById"}, "no partition 4 of 4"),
        ({"part": (0, 8), "partial_types": "ById"}, "parts"),
        ({"part": (0, 4), "partial_types": "Typo"}, "Typo"),
    ],
)
def test_wrong_options_are_named(publish_prices, options, message):
    publish_prices({1: 1})
    with pytest.raises(hollowcast.Error, match=message):
        hollowcast.open("prices", **options)


def test_wrong_keys_and_counts_are_named(publish_prices):
    publish_prices({1: 1})
    consumer = hollowcast.open("prices", part=(0, 4), partial_types="ById")
    table = consumer["ById"]
    for lookup in (table.get, table.part_of, lambda key: table.get_many([key])):
        with pytest.raises(TypeError, match="no key of ById"):
            lookup("one")
    for count in (-1, 0, 3, 128):
        with pytest.raises(hollowcast.InvalidError, match="number of partitions must be"):
            table.part_of(1, count)
    with pytest.raises(hollowcast.InvalidError, match="pass a partition count"):
        consumer["Whole"].part_of(1)
