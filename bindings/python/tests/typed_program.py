"""mypy checks the types that a program sees."""

from dataclasses import dataclass

from typing_extensions import assert_type

import hollowcast


@dataclass
class Item:
    price: float


async def program(plain: hollowcast.Table) -> None:
    hollowcast.publish("items", [Item(1)])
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
