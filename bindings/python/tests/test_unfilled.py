"""A program is told of the fields that it names and its version does not fill."""

import time

import pytest

import hollowcast


@pytest.fixture(autouse=True)
def _grown():
    """Version 1 has only the key, and version 2 all fields."""
    hollowcast.publish("items", [{"id": 1}], type="Item", key="id")
    hollowcast.publish("items", [{"id": 1, "rank": 2, "size": {"cm": 3}, "title": "Tea"}])


def test_require_and_indexes_name_what_a_rollback_leaves_unfilled(caplog):
    with hollowcast.open("items", require={"Item": ["size"]}, indexes="Item.rank") as items:
        assert items.status().unfilled_fields == []
        hollowcast.rollback("items", 1)
        items.refresh()
        items.refresh()
        assert items.status().unfilled_fields == ["Item.Size.cm", "Item.rank", "Item.size"]
        assert 'hollowcast_dataset_unfilled_fields{dataset="items"} 3' in hollowcast.Metrics(items).text()
    deadline = time.monotonic() + 40
    while "does not populate" not in caplog.text and time.monotonic() < deadline:
        time.sleep(0.02)
    assert caplog.text.count("version 3 does not populate Item.Size.cm, Item.rank, Item.size, so this") == 1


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
