"""Refusing a version, and the status of a consumer."""

import multiprocessing
import sys
import threading
from datetime import date

import pytest

import hollowcast


def publish(**fields):
    hollowcast.publish("items", [{"id": 1, **fields}], type="Item", key="id", accept_break=True)


def has_price(old, new):
    return new["Item"][1]["price"] > 0


def test_accept_sees_both_states_and_refuses_also_after_a_restart():
    seen = []

    def accept(old, new):
        seen.append((old and old.version, new.version))
        return has_price(old, new)

    publish(price=5)
    with hollowcast.open("items", accept=accept) as items:
        publish(price=0)
        with pytest.raises(hollowcast.InvalidError, match="accept returned False"):
            items.refresh()
        status = items.status()
        assert (status.version, status.newest, status.target, status.hold) == (1, 2, 2, None)
        assert "accept returned False" in status.error
    assert seen == [(None, 1), (1, 2)]
    with hollowcast.open("items", accept=accept) as items:
        assert items["Item"][1]["price"] == 5
        publish(price=6)
        assert items.refresh() == 3
        hollowcast.pin("items", 1)
        items.refresh()
        status = items.status()
        assert (status.newest, status.target, status.hold, status.error) == (3, 1, "pinned", None)


@pytest.mark.parametrize(
    ("options", "reason"),
    [
        ({"require": {"Shop": []}}, "no type Shop"),
        ({"require": {"Item": ["price", "size.mm"]}}, "no field size.mm"),
        ({"require": {"Item": {"price": "Text"}}}, "Item.price is Float64, but the program expects Text"),
        ({"require": {"Item": {"price": float}}}, "expected a dict"),
        ({"require": "price>0"}, "expected a dict"),
        ({"accept": lambda old, new: new["Item"][2]}, "KeyError"),
        ({"accept": lambda old, new: sys.exit("no")}, "SystemExit: no"),
    ],
)
def test_a_refusal_fails_the_first_start(options, reason):
    publish(price=1.5, size={"cm": 3})
    with pytest.raises(hollowcast.InvalidError, match=reason):
        hollowcast.open("items", **options)


def test_require_keeps_a_version_with_the_fields_and_its_thread_ends_with_the_consumer():
    publish(price=1.5, size={"cm": 3}, days=[date(2026, 3, 4)])
    fields, before = {"price": "Float64?", "size.cm": "Int64", "days": "List(date)"}, threading.enumerate()
    with hollowcast.open("items", require={"Item": fields}) as items:
        [thread] = [it for it in threading.enumerate() if it not in before and it.name == "hollowcast-accept"]
        publish(price="free", size={"cm": 3}, days=[date(2026, 3, 4)])
        with pytest.raises(hollowcast.InvalidError, match="price is Text"):
            items.refresh()
        assert items["Item"][1]["price"] == 1.5
    thread.join(60)
    assert not thread.is_alive()


@pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")
def test_the_child_of_a_fork_refuses_too():
    def check():
        with pytest.raises(hollowcast.InvalidError, match="accept returned False"):
            items.refresh()

    publish(price=5)
    with hollowcast.open("items", accept=has_price) as items:
        publish(price=0)
        child = multiprocessing.get_context("fork").Process(target=check, daemon=True)
        child.start()
        child.join(60)
        assert child.exitcode == 0
