"""A value of the program that switches together with the version."""

import multiprocessing
import sys
import time
import weakref

import pytest

import hollowcast


class Prices(dict):
    """Unlike a dict, it can have weak references."""


def update(prices, old, new):
    if old is None:
        assert prices is None
        return Prices({key: item["price"] for key, item in new["Item"].items()})
    assert old.derived is prices
    changed = hollowcast.Change(old, new).keys("Item").changed
    return Prices(prices | {key: new["Item"][key]["price"] for key in changed})


def all_at(price):
    return dict.fromkeys(range(100), price)


def wait_until_freed(reference):
    deadline = time.monotonic() + 60
    while reference() is not None:
        assert time.monotonic() < deadline, "the value is still in memory"
        time.sleep(0.01)


def test_each_switch_derives_after_accept_and_each_state_keeps_its_value(publish_items):
    calls = []

    def derive(prices, old, new):
        calls.append((old and old.version, new.version, new.derived))
        return update(prices, old, new)

    publish_items(1)
    with hollowcast.open("items", derive=derive, accept=lambda _, new: new["Item"][0]["price"] > 0) as items:
        first = items.state()
        publish_items(2)
        items.refresh()
        second = items.state()
        publish_items(0)
        with pytest.raises(hollowcast.InvalidError, match="accept returned False"):
            items.refresh()
        hollowcast.pin("items", 1)
        items.refresh()
        assert items.derived == all_at(1) and items.derived is not first.derived
    assert calls == [(None, 1, None), (1, 2, None), (2, 1, None)]
    assert (first.derived, second.derived) == (all_at(1), all_at(2))
    assert hollowcast.open("items").derived is None


def test_an_exception_refuses_the_version(publish_items):
    def inverse(_value, _old, new):
        return 1 / new["Item"][0]["price"]

    publish_items(0)
    with pytest.raises(hollowcast.InvalidError, match="derive raised ZeroDivisionError"):
        hollowcast.open("items", derive=inverse)
    publish_items(2)
    with hollowcast.open("items", derive=inverse) as items:
        publish_items(0)
        with pytest.raises(hollowcast.InvalidError, match="derive raised ZeroDivisionError"):
            items.refresh()
        assert (items.version, items.derived) == (2, 0.5)
        publish_items(4)
        assert (items.refresh(), items.derived) == (4, 0.25)


def test_refresh_tries_again_after_an_exception(publish_items):
    failures = []

    def derive(_value, _old, new):
        if failures:
            raise failures[0]
        return new.version

    publish_items(1)
    publish_items(0)
    with hollowcast.open("items", derive=derive) as items:
        failures.append(TimeoutError())
        hollowcast.pin("items", 1)
        with pytest.raises(hollowcast.InvalidError, match="derive raised TimeoutError"):
            items.refresh()
        failures.clear()
        assert (items.refresh(), items.derived) == (1, 1)


def test_derive_must_be_a_plain_function():
    async def later(_value, _old, _new):
        pass

    for derive in (later, {}):
        with pytest.raises(hollowcast.InvalidError, match="derive: expected a function that is not async"):
            hollowcast.open("items", derive=derive)


def test_a_value_is_freed_with_its_state_even_if_it_holds_that(publish_items):
    publish_items(1)
    with hollowcast.open("items", derive=lambda _value, _old, new: Prices(state=new)) as items:
        first = weakref.ref(items.derived)
        publish_items(2)
        items.refresh()
        wait_until_freed(first)
        last = weakref.ref(items.derived)
        assert last()["state"].version == 2
    wait_until_freed(last)


@pytest.mark.skipif(sys.platform != "linux", reason="forks")
@pytest.mark.filterwarnings("ignore:.*fork:DeprecationWarning")
def test_the_child_of_a_fork_derives_anew_and_frees_what_it_has_inherited(publish_items):
    publish_items(1)
    items = hollowcast.open("items", derive=update)
    held, inherited = [items.state()], weakref.ref(items.derived)

    def child():
        publish_items(2)
        assert (items.refresh(), items.derived, held[0].derived) == (2, all_at(2), all_at(1))
        held.clear()
        wait_until_freed(inherited)

    process = multiprocessing.get_context("fork").Process(target=child)
    process.start()
    process.join()
    assert process.exitcode == 0
