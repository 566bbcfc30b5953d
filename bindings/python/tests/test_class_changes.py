"""The class of a producer changes, or its versions are rolled back."""

from dataclasses import make_dataclass
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from uuid import UUID

import pytest

import hollowcast
from hollowcast import InvalidError

pytestmark = pytest.mark.filterwarnings("ignore::hollowcast.NoteWarning")

DAY = date(2026, 3, 4)
NAIVE = datetime.fromisoformat("2026-03-04T06:00")
AWARE = datetime.fromisoformat("2026-03-04T06:00+01:00")


def item_with(*fields):
    return make_dataclass("Item", [("id", int), *fields])


def publish(*objects, **options):
    return hollowcast.publish("items", objects, key="id", **options)


Bare = item_with()
Dated = item_with(("day", date))
WithDefaults = item_with(("active", bool, True), ("quota", int, 100), ("wait", timedelta, timedelta(1)))


def test_added_fields_have_their_defaults_after_a_rollback():
    zeros = WithDefaults(1, False, 0, timedelta(0))
    publish(Bare(1))
    publish(zeros)
    assert not publish(zeros).published
    items = hollowcast.open("items", require=WithDefaults)
    assert items[WithDefaults][1] == zeros
    hollowcast.rollback("items", 1)
    items.refresh()
    assert items[WithDefaults][1] == WithDefaults(1)


def test_an_upsert_adds_fields_only_with_new_column():
    publish(Bare(1))
    with pytest.raises(InvalidError, match="Item.active, Item.quota, Item.wait.*new_column=True"):
        publish(WithDefaults(2), mode="upsert")
    publish(WithDefaults(2, False), mode="upsert", new_column=True)
    assert hollowcast.open("items")[WithDefaults].find() == [WithDefaults(1), WithDefaults(2, False)]


def test_an_upsert_needs_new_column_for_a_nested_field():
    publish(item_with(("parts", list[Bare]))(1, []))
    with pytest.raises(InvalidError, match="Item.day.*new_column=True"):
        publish(item_with(("parts", list[Dated]))(2, []), mode="upsert")


@pytest.mark.parametrize(
    ("good", "bad"),
    [
        (Dated(1, DAY), Bare(1)),
        (
            item_with(("parts", list[Dated]))(1, [Dated(1, DAY)]),
            item_with(("parts", list[Bare]))(1, [Bare(1)]),
        ),
    ],
)
def test_require_refuses_a_version_without_a_readable_record(good, bad):
    publish(good)
    items = hollowcast.open("items", require=type(good))
    publish(bad, allow_missing=True)
    with pytest.raises(InvalidError, match="no record of Item can be read: Item.day: found null"):
        items.refresh()
    assert items[type(good)][1] == good
    assert items.status().unfilled_fields == []


def test_require_accepts_one_readable_record_and_an_empty_type():
    publish(Dated(0, DAY), parts=4)
    publish(*map(Bare, range(1, 50)), mode="upsert", allow_missing="day")
    items = hollowcast.open("items", require=Dated)
    assert (items.version, items[Dated][0].day) == (2, DAY)
    publish(allow_empty=True)
    assert items.refresh() == 3


def test_require_runs_no_constructor():
    made = []
    cls = make_dataclass(
        "Item", [("id", int)], namespace={"__post_init__": lambda self: made.append(self.id)}
    )
    publish(Bare(1), Bare(2))
    hollowcast.open("items", require=cls)[cls].get(2)
    assert made == [2]


@pytest.mark.parametrize(("old", "new"), [(1, Decimal("1.5")), (NAIVE, AWARE), (AWARE, NAIVE)])
def test_accept_break_replaces_a_stored_type_that_the_class_could_read(old, new):
    publish(item_with(("value", type(old)))(1, old))
    cls = item_with(("value", type(new)))
    with pytest.raises(InvalidError, match="Item.value.*accept_break=True"):
        publish(cls(1, new))
    publish(cls(1, new), accept_break=True)
    assert hollowcast.open("items")[cls][1].value == new


def test_timestamps_with_and_without_a_zone_do_not_mix():
    cls = item_with(("at", datetime))
    with pytest.raises(InvalidError, match="Item:2: Item.at: .* has no time zone, unlike the values before"):
        publish(cls(1, AWARE), cls(2, NAIVE))


def test_a_class_follows_a_rollback_to_before_its_columns_were_typed():
    texts = {
        "day": "2026-03-04",
        "at": "2026-03-04 06:00:00.5+01:00",
        "opens": "06:00:00",
        "token": str(UUID(int=7)),
    }
    labels = {"day": "date", "at": "timestamp", "opens": "time", "token": "uuid"}
    hollowcast.publish("items", [{"id": 1, "price": 19, **texts}], type="Item", key="id")
    hollowcast.publish("items", [{"id": 1, "price": 666, **texts}], columns=labels)
    cls = item_with(("price", int), ("day", date), ("at", datetime), ("opens", time), ("token", UUID))
    typed = (DAY, AWARE + timedelta(milliseconds=500), time(6), UUID(int=7))
    items = hollowcast.open("items", require=cls)
    assert items[cls][1] == cls(1, 666, *typed)
    hollowcast.rollback("items", 1)
    items.refresh()
    assert items[cls][1] == cls(1, 19, *typed)
    assert items[cls][1].at.utcoffset() == timedelta(0)


def test_plain_text_is_checked_when_it_is_read_and_typed_when_it_is_published(command):
    hollowcast.publish("items", [{"id": 1, "day": "04.03.2026"}], type="Item", key="id")
    with pytest.raises(InvalidError, match="Item.day: .*04.03.2026"):
        hollowcast.open("items", require=Dated)[Dated][1]
    publish(Dated(1, DAY))
    assert 'logical("date")' in command("schema", "./items")
