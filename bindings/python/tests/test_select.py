"""Selected fields, and filters that an index answers. The corpus tries random selections."""

import os
import subprocess
import sys
from pathlib import Path

import pyarrow as pa
import pytest

import hollowcast
from hollowcast import InvalidError

ITEMS = [
    {"sku": "T-1", "tags": ["a", "é"], "title": "Teapot", "price": 19.5, "size": {"cm": 3}},
    {"sku": "T-2", "tags": [], "title": "Kettle", "price": None, "size": None},
]
PRICES = [{"price": 19.5}, {"price": None}]


@pytest.fixture
def shop():
    hollowcast.publish("items", ITEMS, key="sku")
    with hollowcast.open("items", indexes="Item.title") as consumer:
        yield consumer


def test_each_read_has_the_selected_fields(shop):
    prices = shop["Item"].select("price")
    assert [prices["T-1"], prices.get("T-2")] == PRICES
    assert prices.get_many(["T-1", "T-2", "T-3"]) == [*PRICES, None]
    assert dict(prices.items()) == {"T-1": PRICES[0], "T-2": PRICES[1]}
    assert prices.find(sort="-title") == prices.to_arrow(sort="-title").to_pylist() == PRICES
    assert prices.find("title=Kettle", select="sku") == [{"sku": "T-2"}]
    assert pa.table(prices).column_names == ["price"]
    assert shop.index("Item.title").select(["price"]).range(reverse=True) == PRICES
    assert list(shop["Item"].select("size", "sku", "size")["T-1"]) == ["size", "sku"]


def test_records_are_independent(shop):
    for table in (shop["Item"], shop["Item"].select(ITEMS[1])):
        changed = table["T-2"]
        changed["tags"].append("mine")
        changed.update(price=1, more=2)
        assert table["T-2"] == ITEMS[1]


def test_a_wrong_selection_is_refused_at_once(shop):
    for source in (shop["Item"], shop.index("Item.title")):
        with pytest.raises(InvalidError, match="Item has no column cost to select; it has sku, tags"):
            source.select("title", "cost")
        with pytest.raises(InvalidError, match="at least one field"):
            source.select([])


def test_a_selection_follows_other_schemas_until_the_consumer_is_closed(shop):
    titles, prices = shop["Item"].select("title"), shop["Item"].select("price")
    held = shop.state()["Item"].select("title")
    hollowcast.publish("items", [{"title": "Urn", "sku": "T-1"}], type="Item", key="sku", drop_types="Item")
    shop.refresh()
    assert titles["T-1"] == {"title": "Urn"}
    with pytest.raises(InvalidError, match="no column price"):
        prices["T-1"]
    shop.close()
    with pytest.raises(InvalidError, match="closed"):
        titles["T-1"]
    assert held["T-1"] == {"title": "Teapot"}


def test_unions_and_defaults(command):
    Path("items.capnp").write_text("""@0xd1f8a3b6c5e20741;
        using Hollowcast = import "/hollowcast.capnp";
        struct Item $Hollowcast.key(["id"]) {
            id @0 :Int8; unit @1 :Text = "kg"; union { free @2 :Void; cents @3 :UInt32; }
        }""")
    Path("items.json").write_text('[{"id": 1, "free": null}, {"id": 2, "unit": "l", "cents": 5}]')
    command("publish", "items", "items.json", "--schema", "items.capnp")
    items = hollowcast.open("items")["Item"]
    assert items.select("unit", "free").get_many([1, 2]) == [{"unit": "kg", "free": None}, {"unit": "l"}]
    assert items.select("cents").get(1, "no record") == {}


def test_a_filter_has_the_same_answer_for_few_and_for_many_candidates():
    records = [{"id": n, "rank": n * 7 % 300, "shelf": n % 3} for n in range(300)]
    hollowcast.publish("items", records, key="id")
    items = hollowcast.open("items", indexes="Item.rank")["Item"]
    for bound in (0, 1, 255, 256, 257, 300):
        matches = [each for each in records if each["rank"] < bound and each["shelf"] > 0]
        filters = (f"rank<{bound}", "shelf>0")
        assert (items.find(*filters), items.count(*filters)) == (matches, len(matches))
        assert (
            items.find(*filters, sort="-shelf", limit=9) == sorted(matches, key=lambda it: -it["shelf"])[:9]
        )
        assert [each["rank"] for each in items.find("rank>=0", sort="rank", limit=bound)] == list(
            range(bound)
        )


def test_each_kind_of_field_equals_the_export(repository):
    reader = [sys.executable, Path(__file__).with_name("corpus_reader.py")]
    options = ["--packed", "--only", "every_field"]
    environment = os.environ | {"HOLLOWCAST_PROGRAM": os.environ["COMMAND_LINE"]}
    command = [sys.executable, "-B", repository / "integration/corpus/corpus.py", *options, *reader]
    assert "answers equal" in subprocess.check_output(command, env=environment, text=True)
