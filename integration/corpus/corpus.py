"""Checks that a reader equals `hollowcast export`, `diff` and `find` in each version of many histories.

    corpus.py [--seeds N] [--packed] READER [ARGUMENT...]

The program hollowcast is HOLLOWCAST_PROGRAM or in the PATH, and needs capnp. The reader gets the URL of a dataset
and a further argument `NAME,KIND,TYPE,FIELD...` for each index. It answers each line of JSON on its input with one:

    do                  other members       answer
    refresh, unpin                          {"version": 2, "types": ["A", "B"]}
    pin                 version             the same
    count, scan         type                the number of records; all records
    get                 type, keys          a record or null for each key, which is a list of values
    find, prefix        index, values       the records
    range               index, values, to   the records from the values up to `to`; either can be null, for no bound
    containing          index, values       for each value, [the first match or null, all matches in their order]
    changes             type                {"from": 1, "to": 2, "added": [], "removed": [], "changed": []}
    packing                                 "packing" or "packed"; only asked with --packed

With `"backward": true`, `prefix` and `range` begin with the highest key. `changes` asks for the last change that the
reader's listener got. Its lists have `[key, old record, new record]`, with null for a record that does not exist.

KIND is `hash`, `unique`, `sorted` or `interval`, and may end with `-caseless`. The values `{"base64": "AA=="}` and
`{"ip": "::1"}` stand for the reader's own types of bytes and addresses. If intervals follow fields that must be
equal, each value of `containing` is a list: the values of these fields, and then the point.

Without --packed, the snapshots and the reader's rows are plain. With it, the snapshots are packed, and the reader gets
HOLLOWCAST_PACKED. It must hold a part if CORPUS_PART is `INDEX,COUNT,TYPE`. The random schemas of even seeds are then
published with patches and signatures, which need openssl, and in plain snapshots, which the reader's host packs.
"""

import argparse
import json
import shutil
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

from intervals import intervals_in_compactions, random_intervals, stored_addresses
from packed import DISK, PackedTrial, parts
from periods import random_periods
from schemas import DEFAULTS, KEYS, SCALARS, Field, Generator, Struct, optional
from trial import Record, Trial, at


def changed(generator: Generator, struct: Struct, records: list[Record], count: int) -> list[Record]:
    """Removes about a fifth of the records, changes another fifth, and adds up to `count`."""
    key = struct.key or []
    kept = [record for record in records if generator.random.random() > 0.2]
    outside_key = [field for field in struct.fields if all(path.split(".")[0] != field.name for path in key)]
    kept = [
        record | generator.record(outside_key) if generator.random.random() < 0.2 else record
        for record in kept
    ]
    added = [generator.record(struct.fields) for _ in range(count)]
    return list({json.dumps([at(r, path) for path in key] or r): r for r in added + kept}.values())


def follow(trial: Trial, generator: Generator, types: list[Struct], versions: int, count: int) -> None:
    """Deltas, a new field in each version, a pin, and a restart."""
    records: dict[str, list[Record]] = {struct.name: [] for struct in types}
    for version in range(1, versions + 1):
        generator.random.choice(types).fields.append(generator.field())
        records = {struct.name: changed(generator, struct, records[struct.name], count) for struct in types}
        trial.publish(types, records)
        trial.check(version, list(records))
    trial.check(1, list(records), "pin")
    trial.check(versions, list(records), "unpin")
    trial.close()
    trial.check(versions, list(records))


def every_key(trial: Trial) -> None:
    types = [Struct(f"By{shape}", [Field("id", shape), Field("n", "UInt32")], ["id"]) for shape in KEYS]
    trial.keys = {f"By{shape}": [("id", shape)] for shape in KEYS}
    inner = [Field("day", "UInt16", suffix="= 7"), Field("shop", "Text")]
    fields = [Field("a", "group", members=inner), Field("b", Struct("Inner", inner)), Field("c", "Data")]
    trial.keys["Mixed"] = [("b.shop", "Text"), ("a.day", "UInt16"), ("c", "Data"), ("b.day", "UInt16")]
    types.append(Struct("Mixed", fields, [path for path, _ in trial.keys["Mixed"]]))
    types.append(Struct("Keyless", [Field("n", "Int8")], []))
    follow(trial, Generator(1), types, versions=3, count=30)


def every_field(trial: Trial) -> None:
    fields = [Field("id", "Int64")]
    fields += [Field(f"list{depth}{shape}", shape, depth) for shape in SCALARS for depth in range(3)]
    fields += [Field(f"default{shape}", shape, suffix=f"= {value}") for shape, value in DEFAULTS.items()]
    fields += [optional(f"optional{shape}", shape) for shape in SCALARS[:-1]]
    fields.append(Field("either", "union", members=[Field(f"is{shape}", shape) for shape in SCALARS]))
    trial.keys = {"All": [("id", "Int64")]}
    follow(trial, Generator(2), [Struct("All", fields, ["id"])], versions=3, count=30)


def every_length_of_key(trial: Trial) -> None:
    """The hash has seven cases by the length of its input."""
    lengths = [*range(260), 1019, 1020, 1021, 1085, 2044, 2045, 2300]
    trial.keys = {"Word": [("id", "Text")]}
    records = [
        {"id": "".join(chr(97 + (place * 7 + length) % 26) for place in range(length))} for length in lengths
    ]
    trial.publish([Struct("Word", [Field("id", "Text")], ["id"])], {"Word": records})
    trial.check(1, ["Word"])


def indexes(trial: Trial) -> None:
    shapes = ["Int64", "UInt64", "Int8", "Text", "Data", "Bool", "Colour"]
    fields = [Field("id", "UInt32"), Field("tags", "Text", 1), optional("maybe", "Int16")]
    fields += [Field(f"a{shape}", shape) for shape in shapes]
    for kind in ("hash", "sorted"):
        trial.indexes |= {f"{kind}{shape}": (kind, "Item", [(f"a{shape}", shape)]) for shape in shapes}
        trial.indexes[f"{kind}Pair"] = (kind, "Item", [("aData", "Data"), ("aText", "Text")])
        trial.indexes[f"{kind}Maybe"] = (kind, "Item", [("maybe", "Int16"), ("aInt8", "Int8")])
    trial.indexes |= {
        "tags": ("hash", "Item", [("tags", "Text")]),
        "id": ("unique", "Item", [("id", "UInt32")]),
    }
    follow(trial, Generator(3), [Struct("Item", fields, ["id"])], versions=3, count=40)


def compactions(trial: Trial) -> None:
    """Small changes are merged again and again. In the end, the table with many changes gets a new base."""
    types = [
        Struct(name, [Field("id", "Int64"), Field("n", "Float64")], ["id"]) for name in ("Small", "Large")
    ]
    trial.keys = {struct.name: [("id", "Int64")] for struct in types}
    trial.indexes = {struct.name: ("sorted", struct.name, [("n", "Float64")]) for struct in types}
    sizes = {"Small": 100, "Large": 2000}
    trial.publish(
        types, {name: [{"id": n, "n": n / 4 - 9} for n in range(size)] for name, size in sizes.items()}
    )
    trial.check(1, list(sizes))
    for version in range(2, 71):
        changes: list[Record] = [{"id": version, "n": -0.5}, {"id": -version, "n": version}]
        trial.run("publish", *(f"--upsert={trial.file(name, changes)}" for name in sizes))
        if version in (8, 64, 65, 66, 70):
            trial.check(version, list(sizes))
        else:
            trial.skip(version, list(sizes) if version in (7, 63, 69) else [])
    trial.check(60, list(sizes), "pin")
    trial.check(70, list(sizes), "unpin")


def changes(trial: Trial) -> None:
    """Rows that are written again, moved or widened have not changed."""
    struct = Struct("Item", [Field("id", "Int64"), Field("n", "Float64"), Field("tags", "Text", 1)], ["id"])
    trial.keys = {"Item": [("id", "Int64")]}
    first: list[Record] = [{"id": n, "n": n or "NaN", "tags": ["a"] * (n % 3)} for n in range(300)]
    second = [r | {"tags": ["b"]} if r["id"] % 50 == 1 else r for r in first if r["id"] % 50 != 2]
    second.append({"id": -1, "n": 0, "tags": []})

    def step(version: int, records: list[Record], *options: str) -> None:
        trial.publish([struct], {"Item": records}, *options)
        trial.check(version, ["Item"])

    step(1, first)
    step(2, second)
    step(3, [*first, {"id": -2, "n": 0, "tags": []}], "--snapshot-every=1")
    for version in (1, 3, 2):
        trial.check(version, ["Item"], "pin")
    struct.fields += [Field("more", "Int64", suffix="= 7"), Field("note", "Text")]
    trial.publish([struct], {"Item": [r | {"more": 7 + (r["id"] == 9)} for r in first]}, "--snapshot-every=1")
    trial.publish([struct], {"Item": [r | {"more": 7} for r in second[1:]]})
    trial.check(5, ["Item"], "unpin")
    trial.check(1, ["Item"], "pin")
    trial.check(5, ["Item"], "unpin")
    # A rollback pins its version for a moment, so an unpinned reader might or might not pass through it.
    trial.check(4, ["Item"], "pin")
    trial.run("rollback", "4")
    trial.run("unpin", "6")
    trial.check(6, ["Item"], "unpin")
    struct.fields[1] = Field("n", "Text")
    # The libraries of the last release run this history too, and read a default where `more` is not filled.
    third = [r | {"n": "text", "more": 7} for r in second]
    trial.publish([struct], {"Item": third}, "--accept-break", "--hold-back")
    trial.run("unpin")
    trial.check(7, ["Item"])
    trial.check(6, ["Item"], "pin")


def several_shards(trial: Trial) -> None:
    struct = Struct("Page", [Field("id", "Int64"), Field("text", "Text")], ["id"])
    trial.keys = {"Page": [("id", "Int64")]}
    trial.publish([struct], {"Page": [{"id": n, "text": f"{n:06}" + "page " * 36_000} for n in range(260)]})
    assert json.loads(trial.run("stats", "--json"))["types"][0]["shards"] > 1
    trial.skip(1, ["Page"])
    trial.run("publish", f"--upsert={trial.file('Page', [{'id': n, 'text': 'new'} for n in range(9, 300)])}")
    trial.check(2, ["Page"])


def types_come_and_go(trial: Trial) -> None:
    first, second = (Struct(name, [Field("id", "Int64")], ["id"]) for name in ("First", "Second"))
    trial.keys = {"First": [("id", "Int64")], "Second": [("id", "Int64")]}
    trial.publish([first], {"First": [{"id": 1}]})
    trial.check(1, ["First"])
    shutil.copytree(trial.url, trial.folder / "backup")
    trial.publish([first, second], {"Second": [{"id": 2}, {"id": 3}]}, "--new-type")
    trial.check(2, ["First", "Second"])
    trial.publish([first], {"First": []})
    trial.check(3, ["First", "Second"])
    trial.run("publish", "--drop-type", "Second")
    trial.check(4, ["First"])

    broken = Struct("First", [Field("id", "Text"), Field("n", "Int8")], ["id"])
    trial.keys, trial.seen = {"First": [("id", "Text")]}, {}
    trial.publish([broken], {"First": [{"id": "one", "n": 1}]}, "--accept-break")
    trial.check(5, ["First"])

    shutil.rmtree(trial.url)
    shutil.copytree(trial.folder / "backup", trial.url)
    trial.keys, trial.seen = {"First": [("id", "Int64")]}, {}
    for version in range(2, 6):
        trial.publish([first], {"First": [{"id": version}]})
    trial.check(5, ["First"])


def random_schema(seed: int, trial: Trial) -> None:
    generator, types = Generator(seed), []
    if isinstance(trial, PackedTrial) and seed % 2 == 0:
        trial.patch_and_sign()
        trial.packs_snapshots = False
    for name in ("A", "B"):
        key = [
            (f"k{place}", generator.random.choice(KEYS)) for place in range(generator.random.randint(1, 3))
        ]
        fields = [Field(*field) for field in key] + [generator.field() for _ in range(6)]
        generator.random.shuffle(fields)
        trial.keys[name] = key
        types.append(Struct(name, fields, [path for path, _ in key]))
    follow(trial, generator, types, versions=4, count=15)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--seeds", type=int, default=5, help="the number of random schemas")
    parser.add_argument("--only", default="", help="run only the histories with this in their name")
    parser.add_argument("reader", nargs=argparse.REMAINDER)
    parser.add_argument("--packed", action="store_true", help="let the reader use packed rows")
    options = parser.parse_args()
    fixed = [
        every_key,
        every_field,
        every_length_of_key,
        indexes,
        compactions,
        changes,
        several_shards,
        types_come_and_go,
        stored_addresses,
        intervals_in_compactions,
    ]
    histories: dict[str, Callable[[Trial], None]] = {history.__name__: history for history in fixed}
    histories |= {f"seed {seed}": partial(random_schema, seed) for seed in range(10, 10 + options.seeds)}
    histories |= {f"intervals, seed {n}": partial(random_intervals, n) for n in range(options.seeds)}
    histories |= {f"periods as intervals, seed {n}": partial(random_periods, n) for n in range(options.seeds)}
    if options.packed:
        histories["parts"] = parts
    if not any(options.only in name for name in histories):
        raise SystemExit(f"--only {options.only!r} matches none of these histories: {'; '.join(histories)}")
    kind, parent = (PackedTrial, DISK) if options.packed else (Trial, None)
    for name, history in histories.items():
        if options.only in name:
            with tempfile.TemporaryDirectory(dir=parent) as folder:
                trial, begun = kind(Path(folder), options.reader), time.monotonic()
                history(trial)
                trial.close()
            print(f"{name}: {trial.answers} answers equal, {time.monotonic() - begun:.0f} s", flush=True)


if __name__ == "__main__":
    main()
