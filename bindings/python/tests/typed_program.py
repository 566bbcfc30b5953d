"""mypy checks the types that a program sees."""

from dataclasses import dataclass
from typing import assert_type

import hollowcast


@dataclass
class Item:
    price: float


async def program(plain: hollowcast.Table) -> None:
    hollowcast.publish("items", [Item(1)])
    hollowcast.publish("items", [frozendict(price=1)])
    items = hollowcast.open("items", require=[Item])
    assert_type(plain[1], hollowcast.Record)
    assert_type(items["Item"].select("price").get(1), hollowcast.Record | None)
    assert_type(items[Item][1], Item)
    assert_type(items[Item].find("price>1"), list[Item])
    assert_type(items[Item].find(select="price"), list[hollowcast.Record])
    assert_type(plain.select(Item).get_many([1]), list[Item | None])
    assert_type(items.index("by_price").select(Item).get(1), Item | None)
    async for change in items.changes():
        assert_type(next(change.state[Item].values()), Item)


def searches(state: hollowcast.State) -> None:
    hollowcast.open(
        "items", track_references={"Item": ["Item.brand"]}, derive=lambda value, old, new: new.version
    )
    cheap = state.search(Item).range("by_price", stop=5).order_by("by_price", reverse=True).after((1.5, 7))
    assert_type(cheap.find(limit=20), list[Item])
    assert_type(cheap.select("price").find(), list[hollowcast.Record])
    assert_type(state.search("Item").any_of("by_price", [1, 2]).select(Item).count(), int)
    assert_type(state["Price"][Item(1)], hollowcast.Record)
    assert_type(state["Price"].get({"price": 1}), hollowcast.Record | None)
