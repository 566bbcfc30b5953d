"""Measures everyday reads in Python, beside LMDB with msgspec. Usage: everyday.py BUILD_FOLDER DATA_FOLDER"""

import gc
import os
import re
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NamedTuple

import hollowcast
import lmdb
import msgspec

BATCH = 32
TURN_NANOSECONDS = 20_000_000
RECORDS_BETWEEN_CLOCKS = 256
THREE = ["name", "group", "number"]
LAST = ["name", "note", "number"]


class Trial(NamedTuple):
    """A call reads `records` records, beginning with the asked key at a position, and returns a checksum."""

    read: str
    reader: str
    call: Callable[[int], int]
    records: int = 1


@dataclass
class Three:
    name: str
    group: str
    number: int


def three_of(struct: Any) -> Any:
    return len(struct.name) + len(struct.group) + struct.number


def three(record: Any) -> Any:
    return len(record["name"]) + len(record["group"]) + record["number"]


def last(record: Any) -> Any:
    return len(record["name"]) + len(record["note"]) + record["number"]


def lines(file: Path) -> list[str]:
    return file.read_text(encoding="utf-8").split("\n")


def hollowcast_trials(build: Path, folder: Path, form: str, keys: list[str]) -> list[Trial]:
    definition = hollowcast.IndexDefinition("name", "Item", "name")
    consumer = hollowcast.open(folder / form, indexes=definition, state_dir=build / f"state-{form}")
    whole, index = consumer["Item"], consumer.index("name").select(THREE)
    selected, with_last = whole.select(THREE), whole.select(LAST)
    objects = whole.select(Three)
    names, above_limit = lines(folder / "names.txt"), f"number>{lines(folder / 'limit.txt')[0]}"
    return [
        Trial("three", form, lambda at: three(selected[keys[at]])),
        Trial("class", form, lambda at: three_of(objects[keys[at]])),
        Trial("last", form, lambda at: last(with_last[keys[at]])),
        Trial("whole", form, lambda at: three(whole[keys[at]])),
        Trial("batch", form, lambda at: sum(map(three, selected.get_many(keys[at : at + BATCH]))), BATCH),
        Trial("index", form, lambda at: sum(map(three, index.find(names[at])))),
        Trial("scan", form, lambda _: sum(map(three, selected.find(above_limit))), len(whole)),
    ]


def open_lmdb(build: Path, folder: Path) -> Any:
    path = build / f"lmdb-python-{folder.name}"
    database = lmdb.open(str(path), map_size=1 << 30, sync=False)
    if not database.stat()["entries"]:
        with (folder / "records.jsonl").open("rb") as file, database.begin(write=True) as transaction:
            records = map(msgspec.json.decode, file)
            for key, value in sorted((record["key"], msgspec.msgpack.encode(record)) for record in records):
                transaction.put(key.encode(), value)
    with database.begin() as transaction:
        all(transaction.cursor())  # No lookup shall pay for a page fault.
    return database


def lmdb_trials(database: Any, keys: list[str]) -> list[Trial]:
    """With a struct, msgspec skips the other fields."""
    decode_three = msgspec.msgpack.Decoder(msgspec.defstruct("Three", THREE)).decode
    decode_last = msgspec.msgpack.Decoder(msgspec.defstruct("Last", LAST)).decode
    decode_whole = msgspec.msgpack.Decoder().decode

    def get(at: int, decode: Callable[[Any], Any]) -> Any:
        with database.begin(buffers=True) as transaction:
            return decode(transaction.get(keys[at].encode()))

    def last_of(struct: Any) -> Any:
        return len(struct.name) + len(struct.note) + struct.number

    def batch(at: int) -> int:
        with database.begin(buffers=True) as transaction:
            return sum(three_of(decode_three(transaction.get(key.encode()))) for key in keys[at : at + BATCH])

    return [
        Trial("three", "LMDB", lambda at: three_of(get(at, decode_three))),
        Trial("class", "LMDB", lambda at: three_of(get(at, decode_three))),
        Trial("last", "LMDB", lambda at: last_of(get(at, decode_last))),
        Trial("whole", "LMDB", lambda at: three(get(at, decode_whole))),
        Trial("batch", "LMDB", batch, BATCH),
    ]


def take_turn(trial: Trial, position: int, asked: int) -> tuple[float, int]:
    """Returns the CPU time for a record, and the next position. All threads count, because scans use several."""
    count, step, call = 0, max(trial.records, RECORDS_BETWEEN_CLOCKS), trial.call
    start = time.process_time_ns()
    while (elapsed := time.process_time_ns() - start) < TURN_NANOSECONDS:
        first = (position + count) % (asked - RECORDS_BETWEEN_CLOCKS)
        for at in range(first, first + step, trial.records):
            call(at)
        count += step
    return elapsed / count, position + count


def compare_answers(trials: list[Trial]) -> None:
    checksums: dict[str, int] = {}
    for read, reader, call, records in trials:
        checksum = sum(map(call, range(0, 1024, records)))
        if checksums.setdefault(read, checksum) != checksum:
            raise SystemExit(f"{read}: {reader} has other answers")


def main(build: Path, folder: Path) -> None:
    keys = lines(folder / "keys.txt")
    trials = [trial for form in ("plain", "packed") for trial in hollowcast_trials(build, folder, form, keys)]
    measure(trials + lmdb_trials(open_lmdb(build, folder), keys), folder, len(keys))


def measure(trials: list[Trial], folder: Path, asked: int) -> None:
    """Prints a line for each turn of the chosen trials."""
    chosen = re.compile(os.environ.get("ONLY", ""))
    trials = [trial for trial in trials if chosen.search(f"{trial.read} {trial.reader}")]
    compare_answers(trials)
    gc.freeze()
    position = 0
    for _ in range(int(os.environ.get("ROUNDS") or 9)):
        for trial in trials:
            nanoseconds, position = take_turn(trial, position, asked)
            print("Python", folder.name, trial.read, trial.reader, f"{nanoseconds:.1f}", sep="\t")


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
