"""The files and the dataset that all interfaces work on."""

import random
from collections.abc import Iterable
from dataclasses import dataclass
from pathlib import Path

# The first type. It has `records` records, and is the one that the features use.
TYPE = "T0"
# The number of records in each further type.
OTHER_RECORDS = 10
WORDS = ["oak", "steel", "linen", "glass", "copper", "wool", "slate", "cork"]


@dataclass(frozen=True)
class Size:
    """The dimensions of a dataset, which grow one at a time."""

    records: int
    columns: int
    types: int
    versions: int


def key(number: int) -> str:
    return f"K-{number}"


def write_table(path: Path, records: int, columns: int, stock: int) -> None:
    """Writes a table with texts, integers and decimal numbers. Only `stock` changes between calls."""
    dice = random.Random(1)

    def cell(column: int) -> str:
        number = int(dice.random() * 100_000)
        if column % 3 == 0:
            return f"{WORDS[number % len(WORDS)]} no {number}"
        return str(number) if column % 3 == 1 else f"{number / 100:.2f}"

    header = ["id", "stock", *(f"c{column}" for column in range(columns))]
    rows = ([key(row), str(stock + row), *map(cell, range(columns))] for row in range(records))
    write_rows(path, header, rows)


def write_rows(path: Path, header: list[str], rows: Iterable[list[str]]) -> None:
    with path.open("w") as file:
        file.write(",".join(header) + "\n")
        file.writelines(",".join(row) + "\n" for row in rows)


def write_release(folder: Path, size: Size, stock: int) -> list[str]:
    """Writes the files of all types, and returns them as arguments of `publish`."""
    first, other = folder / f"first-{stock}.csv", folder / f"other-{stock}.csv"
    write_table(first, size.records, size.columns, stock)
    write_table(other, OTHER_RECORDS, size.columns, stock)
    return [f"{TYPE}={first}", *(f"T{number}={other}" for number in range(1, size.types))]


def write_merge(folder: Path, size: Size, stock: int) -> str:
    """Writes a new stock for each record of the first type, and returns it as an argument of `--merge`."""
    path = folder / "merge.csv"
    write_rows(path, ["id", "stock"], ([key(row), str(stock + row)] for row in range(size.records)))
    return f"{TYPE}={path}"
