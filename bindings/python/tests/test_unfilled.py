"""A program is told of the fields that it names and its version does not fill."""

import time
from dataclasses import make_dataclass

import pytest

import hollowcast


@pytest.fixture(autouse=True)
def _grown():
    """Version 1 has only the key, and version 2 all fields."""
    hollowcast.publish("items", [{"id": 1}], type="Item", key="id")
    hollowcast.publish("items", [{"id": 1, "rank": 2, "size": {"cm": 3}, "title": "Tea"}])


def test_an_index_names_what_a_rollback_leaves_unfilled():
    with hollowcast.open("items", indexes="Item.rank") as items:
        assert items.status().unfilled_fields == []
        hollowcast.rollback("items", 1)
        items.refresh()
        assert items.status().unfilled_fields == ["Item.rank"]
        assert 'hollowcast_dataset_unfilled_fields{dataset="items"} 1' in hollowcast.Metrics(items).text()


@pytest.mark.parametrize("path", ["size", "size.cm", "rank"])
def test_require_refuses_a_version_that_does_not_populate_a_field(path):
    with hollowcast.open("items", require={"Item": [path]}) as items:
        hollowcast.rollback("items", 1)
        with pytest.raises(hollowcast.InvalidError, match=f"does not populate Item.{path};"):
            items.refresh()
        assert items["Item"][1]["rank"] == 2


def test_a_number_that_nobody_wrote_is_none_or_an_error():
    priced = make_dataclass("Item", [("id", int), ("price", float)])
    optional = make_dataclass("Item", [("id", int), ("price", float | None)])
    hollowcast.publish("prices", [make_dataclass("Item", [("id", int)])(1)], key="id")
    hollowcast.publish("prices", [priced(1, 9.5)])
    with (
        hollowcast.open("prices", require=priced) as needs,
        hollowcast.open("prices", require=optional) as takes,
    ):
        hollowcast.rollback("prices", 1)
        with pytest.raises(hollowcast.InvalidError, match="Item.price"):
            needs.refresh()
        takes.refresh()
        assert takes["Item"][1] == {"id": 1, "price": None}
        assert takes["Item"].to_arrow().to_pylist() == [{"id": 1, "price": None}]
        assert takes[optional][1] == optional(1, None)
        with pytest.raises(hollowcast.InvalidError, match="Item.price"):
            takes[priced][1]
        hollowcast.pin("prices", 1)
        assert takes.refresh() == 1
        assert takes[optional][1] == optional(1, None)


@pytest.mark.parametrize("undo", [hollowcast.pin, hollowcast.rollback])
def test_an_undo_that_a_named_consumer_cannot_follow_takes_effect_and_raises(undo, command):
    with hollowcast.open("items", name="shop", require={"Item": ["rank"]}):
        deadline = time.monotonic() + 40
        while "shop" not in str(command("schema", "items", "--readers")) and time.monotonic() < deadline:
            time.sleep(0.02)
        with pytest.raises(hollowcast.ConflictError, match="taken effect, but shop will refuse.*Item.rank"):
            undo("items", 1)
    assert hollowcast.open("items")["Item"][1].get("rank") is None


@pytest.mark.parametrize("expected", ["Float64", "float64?"])
def test_a_pin_raises_if_a_named_consumer_requires_another_type_of_a_field(expected, command):
    hollowcast.publish("prices", [{"id": 1, "price": 1}], type="Item", key="id")
    hollowcast.publish("prices", [{"id": 1, "price": 1.5}], widen=True)
    with hollowcast.open("prices", name="shop", require={"Item": {"price": expected}}):
        deadline = time.monotonic() + 40
        while "shop" not in str(command("schema", "prices", "--readers")) and time.monotonic() < deadline:
            time.sleep(0.02)
        hollowcast.pin("prices", 2)
        with pytest.raises(hollowcast.ConflictError, match="shop will refuse.*Item.price as Int64"):
            hollowcast.pin("prices", 1)


def test_select_names_its_fields():
    with hollowcast.open("items") as items:
        items["Item"].select("id", "title")
        hollowcast.rollback("items", 1)
        items.refresh()
        assert items.status().unfilled_fields == ["Item.title"]


def test_accept_can_refuse_an_unfilled_field():
    with hollowcast.open("items", accept=lambda _, new: "Item.title" not in new.unfilled_fields) as items:
        hollowcast.rollback("items", 1)
        with pytest.raises(hollowcast.InvalidError, match="accept returned False"):
            items.refresh()


def test_another_key_is_refused():
    with hollowcast.open("items") as items:
        hollowcast.publish("items", [{"id": 2, "rank": 1}], type="Item", key="rank", drop_types="Item")
        with pytest.raises(hollowcast.InvalidError, match=r"from \(id\) to \(rank\)"):
            items.refresh()
