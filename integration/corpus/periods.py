"""Histories of prices with periods and bands. The expected answers come from a plain scan."""

import math
import random
from datetime import date, timedelta
from typing import Any

from intervals import labelled
from schemas import Field, Struct, optional
from trial import Record, Trial

# Some begin like others, and one makes keys of more than 255 bytes.
SKUS = [None, "", "A", "a", "AB", "ABCDE", "\x01", "A" * 260]
SHOPS = [None, 0, 256]
PRICE = Struct(
    "Price",
    [
        Field("id", "Int64"),
        *(Field(name, "Text") for name in ("sku", "code")),
        *(optional(name, "Int32") for name in ("shop", "low", "high")),
        *(labelled(name, "date") for name in ("since", "until")),
        labelled("net", "network"),
    ],
    ["id"],
)
# The fields that must be equal, and those of the interval.
INDEXES = {
    "closed": (["sku", "shop"], ["since", "until"]),
    "halfOpen": (["sku", "shop"], ["since", "until:exclusive"]),
    "caseless": (["sku"], ["since", "until:exclusive"]),
    "days": ([], ["since", "until:exclusive"]),
    "bands": (["sku"], ["low", "high"]),
    "halfOpenBands": (["shop"], ["low", "high:exclusive"]),
    "overBands": (["sku"], ["low:exclusive", "high"]),
    "openBands": ([], ["low:exclusive", "high:exclusive"]),
    "laterDays": (["sku", "shop"], ["since:exclusive", "until"]),
    "networks": (["shop"], ["net:network"]),
    "prefixes": (["shop"], ["code:prefix"]),
}


def day(number: float | None) -> str | None:
    return None if number is None else str(date(2026, 1, 1) + timedelta(days=number))


def price(dice: random.Random, key: int) -> Record:
    """The period has the numbers of the band. Many touch, and some are empty, reversed or open."""
    first, bits = 3 * dice.randint(-4, 4), dice.randint(0, 3)
    ends = first, first + dice.choice([-1, 0, 1, 3, 3, 3, 6, 300])
    low, high = (None if dice.random() < 0.1 else end for end in ends)
    record: Record = {"id": key, "sku": dice.choice(SKUS), "shop": dice.choice(SHOPS)}
    record |= {"low": low, "high": high, "since": day(low), "until": day(high)}
    code = "".join(dice.choices("12", k=bits))
    return record | {"code": code, "net": f"10.0.0.{dice.randint(8, 23) >> bits << bits}/{32 - bits}"}


def ends_of(index: str, record: Record) -> tuple[float, float]:
    if index == "networks":
        first, length = map(int, record["net"].removeprefix("10.0.0.").split("/"))
        return first, first + 2 ** (32 - length) - 1
    low, high = record["low"], record["high"]
    return -math.inf if low is None else low, math.inf if high is None else high


def points(index: str, record: Record) -> list[tuple[Any, Any]]:
    """Returns the points on and beside the ends of a record, each with the value that asks for it."""
    if index == "prefixes":
        return [(text, text) for text in (record["code"], record["code"] + "1", record["code"][:-1])]
    near = [end + step for end in ends_of(index, record) if math.isfinite(end) for step in (-1, 0, 1)]
    if index == "networks":
        return [(point, f"10.0.0.{point}") for point in near]
    if INDEXES[index][1][0].startswith("low"):
        floats = [point + step for point in near for step in (0.0, 0.5)]
        return [(point, point) for point in [*near, *floats, -1e30, 1e30]]
    return [(point, day(point)) for point in near]


def depth(index: str, record: Record, equal: list[Any], point: Any) -> tuple[float, ...] | None:
    """Returns what is higher for an inner interval, or None if the record does not match."""
    own = [record[field] for field in INDEXES[index][0]]
    if index == "caseless":
        own, equal = ([text and text.lower() for text in texts] for texts in (own, equal))
    if own != equal:
        return None
    if index == "prefixes":
        return (len(record["code"]),) if point.startswith(record["code"]) else None
    first, last = ends_of(index, record)
    fields = INDEXES[index][1]
    ends = ((first, fields[0]), (last, fields[-1]))
    is_excluded = any(point == end and field.endswith(":exclusive") for end, field in ends)
    return (first, -last) if first <= point <= last and not is_excluded else None


def check(trial: Trial, index: str, records: dict[int, Record], asked: list[Record]) -> None:
    cases = [([r[field] for field in INDEXES[index][0]], *point) for r in asked for point in points(index, r)]
    cases = list({repr(case): case for case in cases}.values())
    values = [[*equal, value] if equal else value for equal, _, value in cases]
    answers = trial.ask("containing", index=index, values=values)
    for (equal, point, value), (first, found) in zip(cases, answers, strict=True):
        what = f"{index} of {equal} containing {value!r}"
        depths = {key: own for key, record in records.items() if (own := depth(index, record, equal, point))}
        trial.same(what, found, [records[key] for key in depths])
        order = [depths[record["id"]] for record in found]
        assert order == sorted(order, reverse=True), f"{what}: the order is {order}"
        is_innermost = first in found and depths[first["id"]] == order[0] if found else first is None
        assert is_innermost, f"{what}: {first} is the first of {found}"


def random_periods(seed: int, trial: Trial) -> None:
    """Deltas, and a way back. The ends of replaced and removed records are asked for too."""
    dice = random.Random(seed)
    for index, (equal, ends) in INDEXES.items():
        kind = "interval-caseless" if index == "caseless" else "interval"
        trial.indexes[index] = (kind, "Price", [(field, "") for field in equal + ends])
    versions: list[dict[int, Record]] = [{}]
    for count in (70, 12, 12, 12):
        kept = {key: record for key, record in versions[-1].items() if dice.random() > 0.05}
        versions.append(kept | {key: price(dice, key) for key in dice.sample(range(90), count)})
        trial.publish([PRICE], {"Price": list(versions[-1].values())})
        trial.ask("refresh")
    for do, version in [("refresh", 4), ("pin", 2)]:
        assert trial.ask(do, version=version)["version"] == version
        for index in INDEXES:
            check(trial, index, versions[version], [*versions[2].values(), *versions[4].values()])
