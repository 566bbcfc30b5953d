"""Publishes seeded objects, or checks those of any language: publish|check FOLDER SEED."""

import sys
from collections.abc import Callable
from ctypes import c_float
from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from enum import Enum
from ipaddress import IPv4Address
from uuid import UUID

import hollowcast

Color = Enum("Color", ["RED", "GREEN", "BLUE"])
EPOCH = datetime.fromtimestamp(0, UTC)


@dataclass
class Point:
    x: int
    label: str


@dataclass
class Sample:
    id: int
    flag: bool
    tiny: int
    small: int
    medium: int
    large: int
    ratio: float
    score: float
    name: str
    blob: bytes
    count: int | None
    note: str | None
    checked: bool | None
    tags: list[str]
    numbers: list[int]
    grid: list[list[int]]
    origin: Point
    target: Point | None
    path: list[Point]
    stock: dict[str, int]
    names: dict[int, str]
    color: Color
    created: datetime
    day: date
    timeout: timedelta
    price: Decimal
    uuid: UUID
    address: IPv4Address


class Random:
    """Draws the same values as the programs in the other languages."""

    def __init__(self, seed: int) -> None:
        self.state = seed

    def next(self, bound: int) -> int:
        self.state = self.state * 48_271 % 2_147_483_647
        return self.state % bound

    def word(self) -> str:
        return ["", "tea", "Zürich", "東京", 'a "b"\n', "🙂"][self.next(6)]

    def wide(self) -> int:
        return (self.next(2 * 10**9) - 10**9) * 4_000_000_007

    def point(self) -> Point:
        return Point(self.next(1000), self.word())

    def octets(self, count: int) -> bytes:
        return bytes(self.next(256) for _ in range(count))

    def maybe[T](self, draw: Callable[[], T]) -> T | None:
        return draw() if self.next(3) else None

    def some[T](self, draw: Callable[[], T]) -> list[T]:
        return [draw() for _ in range(self.next(4))]

    def sample(self, id: int) -> Sample:
        return Sample(
            id=id,
            flag=self.next(2) == 1,
            tiny=self.next(256) - 128,
            small=self.next(65_536) - 32_768,
            medium=self.next(2 * 10**9) - 10**9,
            large=self.wide(),
            ratio=c_float(self.next(1000) / 10).value,
            score=self.next(10**6) / 1000,
            name=self.word(),
            blob=self.octets(self.next(4)),
            count=self.maybe(lambda: self.next(3)),
            note=self.maybe(self.word),
            checked=self.maybe(lambda: self.next(2) == 1),
            tags=self.some(self.word),
            numbers=self.some(self.wide),
            grid=self.some(lambda: self.some(lambda: self.next(100))),
            origin=self.point(),
            target=self.maybe(self.point),
            path=self.some(self.point),
            stock={f"k{at}": self.next(100) for at in range(self.next(4))},
            names={7 * at: self.word() for at in range(self.next(4))},
            color=list(Color)[self.next(3)],
            created=(EPOCH + timedelta(0, self.next(2 * 10**9), self.next(10**6))).astimezone(),
            day=EPOCH.date() + timedelta(self.next(30_000)),
            timeout=timedelta(milliseconds=self.next(10**8)),
            price=Decimal(self.next(2 * 10**6) - 10**6) / 100,
            uuid=UUID(bytes=self.octets(16)),
            address=IPv4Address(bytes([10]) + self.octets(3)),
        )


def main(action: str, url: str, seed: str) -> None:
    samples = list(map(Random(int(seed)).sample, range(100)))
    if action == "publish":
        hollowcast.publish(url, samples, key="id")
        return
    table = hollowcast.open(url, require=Sample)[Sample]
    assert len(table) == len(samples), f"found {len(table)} records"
    for expected in samples:
        assert table[expected.id] == expected, f"found {table[expected.id]}, expected {expected}"


if __name__ == "__main__":
    main(*sys.argv[1:])
