"""Histories with intervals, addresses and keys without letter case. The expected answers come from a plain scan."""

import ipaddress
import math
import random
from collections.abc import Callable
from datetime import datetime, timedelta
from typing import Any

from schemas import Field, Struct, optional
from trial import Record, Trial

IPV4 = 0xFFFF << 32
# These have the ends of each kind of address key, and keys that differ only after many bytes.
REGIONS = [0, IPV4 - 128, IPV4 + (10 << 24), IPV4 + 2**32 - 128, 0x20010DB8 << 96, 2**128 - 256]
# Letters whose folding differs from their lower case, has another length, or has several letters.
LETTERS = "aAkK\u212a\u00df\u1e9e\u03c3\u03c2\u03a3iI\u0130\u0131\U00010400\U00010428\x01."


def labelled(name: str, label: str) -> Field:
    return Field(name, "Text", suffix=f'$H.logical("{label}")')


FIELDS = [
    Field("id", "Int64"),
    *(optional(name, shape) for name, shape in [("low", "Int64"), ("high", "Int32"), ("top", "Float64")]),
    *(labelled(name, "timestamp(ms,utc)") for name in ("since", "until")),
    *(labelled(name, "ip") for name in ("first", "last")),
    labelled("net", "network"),
    Field("prefix", "Text"),
]
INTERVALS = {
    "integers": ["low", "high"],
    "floats": ["low", "top"],
    "times": ["since", "until"],
    "addresses": ["first", "last"],
    "networks": ["net"],
    "prefixes": ["prefix"],
    "caseless": ["prefix"],
}


def folded(text: str) -> str:
    """Simple case folding, which never turns one letter into several."""
    return "".join(next(one for one in (c.casefold(), c.lower(), c) if len(one) == 1) for c in text)


def spelled(address: int) -> str:
    return str(ipaddress.IPv6Address(address).ipv4_mapped or ipaddress.IPv6Address(address))


def moment(step: int) -> str:
    time = datetime(1969, 12, 31, 23, 59) + timedelta(milliseconds=250 * step)
    return time.isoformat(timespec="milliseconds").removesuffix(".000") + "Z"


def network(first: int, last: int) -> str:
    address = spelled(first)
    return f"{address}/{(32 if '.' in address else 128) - (first ^ last).bit_length()}"


class Spans:
    """The records of a type, with plain numbers for their times and addresses."""

    def __init__(self, trial: Trial, name: str, seed: int) -> None:
        self.trial, self.name, self.random = trial, name, random.Random(seed)
        self.struct = Struct(name, FIELDS, ["id"])
        self.versions: list[dict[int, Record]] = [{}]
        for index, fields in INTERVALS.items():
            kind = "interval-caseless" if index == "caseless" else "interval"
            trial.indexes[name + index] = (kind, name, [(field, "") for field in fields])
        for kind in ("hash", "sorted"):
            trial.indexes[name + kind] = (f"{kind}-caseless", name, [("prefix", "")])
        trial.indexes[name + "byFirst"] = ("sorted", name, [("first", ""), ("net", "")])

    def number(self) -> int:
        return self.random.randint(-300, 300)

    def address(self) -> int:
        return self.random.choice(REGIONS) + self.random.randrange(256)

    def text(self) -> str:
        start = "a" * 260 if self.random.random() < 0.05 else ""
        return start + "".join(self.random.choices(LETTERS, k=self.random.choice([0, *[1, 2, 2, 3] * 9])))

    def ends(self, value: Callable[[], int]) -> list[int | None]:
        """Most intervals are short, so there are gaps. Some are long, open, or end before they begin."""
        first = value()
        last = min(first + self.random.choice([0, 0, 1, 2, 5, 20]), 2**128 - 1)
        ends = [first, value() if self.random.random() < 0.03 else last]
        return [None if self.random.random() < 0.01 else end for end in ends]

    def record(self, others: list[Record]) -> Record:
        if others and self.random.random() < 0.1:
            return self.random.choice(others)
        record: Record = {}
        for index, value in [("integers", self.number), ("times", self.number), ("addresses", self.address)]:
            record |= zip(INTERVALS[index], self.ends(value), strict=True)
        hosts, address = 2 ** self.random.choice([*range(6)] * 30 + [31, 32, 33, 128]) - 1, self.address()
        record["top"] = None if record["high"] is None else record["high"] + 0.5
        record["net"] = None if self.random.random() < 0.05 else (address & ~hosts, address | hosts)
        record["prefix"] = None if self.random.random() < 0.05 else self.text()
        return record

    def change(self, count: int, among: int) -> tuple[list[Record], list[int]]:
        """Adds a version. Returns the lines of new or changed records, and the keys of removed ones."""
        records = dict(self.versions[-1])
        written, removed = (
            self.random.sample(range(among), count),
            self.random.sample(range(among), count // 3),
        )
        removed = [key for key in removed if key not in written and key in records]
        for key in removed:
            del records[key]
        for key in written:
            records[key] = self.record(list(self.versions[-1].values()))
        self.versions.append(records)
        return [self.line(key, records[key]) for key in written], removed

    @staticmethod
    def line(key: int, record: Record) -> Record:
        forms: dict[str, Callable[[Any], str]] = {
            "since": moment,
            "until": moment,
            "first": spelled,
            "last": spelled,
        }
        forms["net"] = lambda ends: network(*ends)
        texts = {name: form(record[name]) for name, form in forms.items() if record[name] is not None}
        return record | texts | {"id": key}

    def given(self, address: int) -> Any:
        """An address in one of the forms that a program may pass."""
        forms: list[Any] = [{"ip": spelled(address)}, {"ip": ipaddress.IPv6Address(address).exploded}] * 2
        forms += [spelled(address), ipaddress.IPv6Address(address).exploded.upper()]
        if address >> 32 == 0xFFFF:
            forms += [address - IPV4, f"::ffff:{spelled(address)}"]
        return self.random.choice(forms)

    def check(self, version: int) -> None:
        records = self.versions[version]
        numbers = [-(2**40), 2**40, *(self.number() for _ in range(25))]
        addresses = [0, IPV4 - 1, IPV4, IPV4 + 2**32 - 1, IPV4 + 2**32, 2**128 - 1]
        addresses += [self.address() for _ in range(25)]
        stored = [record["prefix"] for record in records.values() if record["prefix"]]
        texts = ["", "z", *(self.text() for _ in range(8))]
        texts += [text + self.text() for text in self.random.sample(stored, 12)] + [max(stored, key=len)]
        self.check_intervals("integers", records, [(number, number) for number in numbers])
        self.check_intervals(
            "floats", records, [(n + d, n + d) for n in numbers[:12] for d in (0, 0.5, 0.75)]
        )
        self.check_intervals("times", records, [(number, moment(number)) for number in numbers[2:]])
        for index in ("addresses", "networks"):
            self.check_intervals(index, records, [(address, self.given(address)) for address in addresses])
        self.check_intervals("prefixes", records, [(text, text) for text in texts])
        self.check_intervals("caseless", records, [(folded(text), text) for text in texts])
        self.check_caseless(records, [text.swapcase() for text in self.random.sample(stored, 4)])
        self.check_addresses(records)

    @staticmethod
    def depth(index: str, record: Record, point: Any) -> tuple[float, ...] | None:
        """Returns what is higher for an inner interval, or None if the record does not contain the point."""
        ends = [record[field] for field in INTERVALS[index]]
        if ends == [None]:
            return None
        if INTERVALS[index] == ["prefix"]:
            prefix = folded(ends[0]) if index == "caseless" else ends[0]
            return (len(prefix),) if point.startswith(prefix) else None
        first, last = ends[0] if index == "networks" else ends
        first, last = -math.inf if first is None else first, math.inf if last is None else last
        return (first, -last) if first <= point <= last else None

    def check_intervals(self, index: str, records: dict[int, Record], points: list[tuple[Any, Any]]) -> None:
        values = [value for _, value in points]
        *answers, of_null = self.trial.ask("containing", index=self.name + index, values=[*values, None])
        assert of_null == [None, []], f"{index} has {of_null} for null"
        for (point, value), (first, found) in zip(points, answers, strict=True):
            depths = {key: depth for key, r in records.items() if (depth := self.depth(index, r, point))}
            self.same(f"{index} containing {value!r}", found, records, list(depths))
            order = [depths[record["id"]] for record in found]
            assert order == sorted(order, reverse=True), f"{index} has the order {order} for {value!r}"
            is_innermost = first in found and depths[first["id"]] == order[0] if found else first is None
            assert is_innermost, f"{index} has {first} as the first of {found} for {value!r}"
            self.trial.answers += 1

    def check_caseless(self, records: dict[int, Record], texts: list[str]) -> None:
        keys = {key: folded(r["prefix"]) for key, r in records.items() if r["prefix"] is not None}
        for text, other in zip(texts, reversed(texts), strict=True):
            low, high = folded(text), folded(other)
            for kind, do, expected in [
                ("hash", "find", [key for key, own in keys.items() if own == low]),
                ("sorted", "find", [key for key, own in keys.items() if own == low]),
                ("sorted", "prefix", [key for key, own in keys.items() if own.startswith(low)]),
                ("sorted", "range", [key for key, own in keys.items() if low <= own < high]),
            ]:
                found = self.trial.ask(do, index=self.name + kind, values=[text], to=[other])
                self.same(f"{kind} {do} {text!r}", found, records, expected)
                if do != "find":
                    self.check_backward(found, keys, do, index=self.name + kind, values=[text], to=[other])

    def check_addresses(self, records: dict[int, Record]) -> None:
        """A sorted index compares addresses and networks by value."""
        index, low, high = self.name + "byFirst", *sorted([self.address(), self.address()])
        keys = {key: (r["first"], r["net"]) for key, r in records.items() if r["first"] is not None}
        found = self.trial.ask("range", index=index, values=[self.given(low)], to=[self.given(high)])
        self.same(
            f"{low:x} to {high:x}", found, records, [key for key, own in keys.items() if low <= own[0] < high]
        )
        self.check_backward(
            found, keys, "range", index=index, values=[self.given(low)], to=[self.given(high)]
        )
        order = [keys[record["id"]][0] for record in found]
        assert order == sorted(order), f"the addresses have the order {order}"
        for first, net in self.random.sample([own for own in keys.values() if own[1]], 6):
            whole = f"{ipaddress.IPv6Address(net[0]).exploded}/{128 - (net[0] ^ net[1]).bit_length()}"
            values = [self.given(first), self.random.choice([whole, network(*net)])]
            found = self.trial.ask("find", index=index, values=values)
            self.same(str(values), found, records, [key for key, own in keys.items() if own == (first, net)])

    def check_backward(self, forward: list[Record], keys: dict[int, Any], do: str, **request: Any) -> None:
        """Records with equal keys have no particular order: a compaction between two requests may change it."""
        found = self.trial.ask(do, backward=True, **request)
        self.trial.same(f"{do} {request} backward", found, forward)
        order, expected = ([keys[record["id"]] for record in records] for records in (found, forward[::-1]))
        assert order == expected, f"{do} {request} backward has the order {order}, not {expected}"

    def same(self, what: str, found: list[Record], records: dict[int, Record], keys: list[int]) -> None:
        self.trial.same(what, found, [self.line(key, records[key]) for key in keys])


def history(
    trial: Trial, seed: int, sizes: list[int], versions: int, changes: int, checked: list[int]
) -> None:
    """Deltas, and then a way back to the second version and forth again."""
    tables = [Spans(trial, f"Span{size}", seed + size) for size in sizes]

    def check(version: int, do: str) -> None:
        assert trial.ask(do, version=version)["version"] == version
        for spans in tables if version in checked else []:
            spans.check(version)

    first = {spans.name: spans.change(size, size)[0] for spans, size in zip(tables, sizes, strict=True)}
    trial.publish([spans.struct for spans in tables], first)
    check(1, "refresh")
    for version in range(2, versions + 1):
        options = []
        for spans, size in zip(tables, sizes, strict=True):
            written, removed = spans.change(changes, size + 20)
            options.append(f"--upsert={trial.file(spans.name, written)}")
            if removed:
                path = trial.folder / f"{spans.name}.keys"
                path.write_text("".join(f"{key}\n" for key in removed))
                options.append(f"--delete={spans.name}={path}")
        trial.run("publish", *options, "--allow-shrink")
        check(version, "refresh")
    check(2, "pin")
    check(versions, "unpin")


def random_intervals(seed: int, trial: Trial) -> None:
    history(trial, seed, [40 + 50 * (seed % 5 + 1)], versions=4, changes=30, checked=[2, 4])


def intervals_in_compactions(trial: Trial) -> None:
    """In the background, the small table gets a new base, and the large one merged changes."""
    history(trial, 0, [600, 2500], versions=76, changes=3, checked=[2, 64, 76])


def stored_addresses(trial: Trial) -> None:
    """Each reader finds addresses by their stored text, also one from before these types, or before guides."""
    texts = [spelled(region + offset) for region in REGIONS for offset in (9, 10, *range(0, 256, 17))]
    records: list[Record] = [{"ip": text, "net": f"{text}/{32 if '.' in text else 128}"} for text in texts]
    for kind in ("hash", "sorted"):
        trial.indexes |= {kind + field: (kind, "Host", [(field, "Text")]) for field in ("ip", "net")}
    trial.publish(
        [Struct("Host", [labelled("ip", "ip"), labelled("net", "network")], ["ip"])], {"Host": records}
    )
    trial.same("keys", trial.ask("get", type="Host", keys=[[text] for text in texts]), records)
    for index, (_, _, [(field, _)]) in trial.indexes.items():
        for record in records:
            trial.same(
                f"{index} {record[field]}", trial.ask("find", index=index, values=[record[field]]), [record]
            )
