"""Measures the read of a vector into numpy, beside LMDB. Usage: vectors.py BUILD_FOLDER DATA_FOLDER"""

import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

import hollowcast
import lmdb
import numpy
from numpy.typing import NDArray

from everyday import Trial, lines, measure

DIMENSIONS = 384
FLOAT32 = numpy.dtype(numpy.float32)

# Returns the vector of the asked key at a position.
type Read = Callable[[int], NDArray[numpy.float32]]


@dataclass
class Item:
    vector: NDArray[numpy.float32]


def hollowcast_read(build: Path, folder: Path, form: str, keys: list[str]) -> Read:
    """The way that the guide shows."""
    items = hollowcast.open(folder / form, require=[Item], state_dir=build / f"state-vectors-{form}")[Item]
    return lambda at: items[keys[at]].vector


def lmdb_read(build: Path, folder: Path, keys: list[str]) -> Read:
    """Without `buffers=True`, LMDB copies the value once, so that the array outlives the transaction."""
    database = lmdb.open(str(build / "lmdb-python-vectors"), map_size=1 << 30, sync=False)
    if not database.stat()["entries"]:
        vectors = numpy.fromfile(folder / "vectors.f32", FLOAT32).reshape(-1, DIMENSIONS)
        with database.begin(write=True) as transaction:
            for key, value in sorted((f"word-{at}", each.tobytes()) for at, each in enumerate(vectors)):
                transaction.put(key.encode(), value)
    with database.begin() as transaction:
        all(transaction.cursor())  # No lookup shall pay for a page fault.

    def read(at: int) -> NDArray[numpy.float32]:
        with database.begin() as transaction:
            return numpy.frombuffer(transaction.get(keys[at].encode()), FLOAT32)

    return read


def trial_of(reader: str, read: Read) -> Trial:
    return Trial("vector", reader, lambda at: len(read(at)))


def main(build: Path, folder: Path) -> None:
    keys = lines(folder / "keys.txt")
    reads = {form: hollowcast_read(build, folder, form, keys) for form in ("plain", "packed")}
    reads["LMDB"] = lmdb_read(build, folder, keys)
    for reader, read in reads.items():
        if any(read(at).tobytes() != reads["LMDB"](at).tobytes() for at in range(1024)):
            raise SystemExit(f"vector: {reader} has other answers")
    measure([trial_of(reader, read) for reader, read in reads.items()], folder, len(keys))


if __name__ == "__main__":
    main(*map(Path, sys.argv[1:]))
