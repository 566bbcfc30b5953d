"""Usage: table.py TIMES.tsv

Prints a Markdown table of what the programs in this folder have measured. Each of their lines is one turn, and has
the language, the dataset, the read, the reader and the nanoseconds for a record.
"""

import fileinput
from collections import defaultdict
from collections.abc import Iterable
from statistics import median
from typing import NamedTuple

DATASETS = ("airports", "cities", "browsers")
FORMS = ("packed", "plain")
READS = {
    "three": "3 fields",
    "class": "3 fields as a dataclass",
    "whole": "whole record",
    "last": "3 fields, one behind the lists",
    "names": "3 fields by name",
    "batch": "3 fields, batches of 32",
    "index": "3 fields by index",
    "scan": "scan",
    "wide": "scan, last of 30 numbers",
    "where": "filter on a number",
    "text": "filter on a text",
}
HEADER = """| read | rival | Hollowcast, ns | rival, ns | Hollowcast ÷ rival | plain rows ÷ rival |
|---|---|--:|--:|--:|--:|"""

# Stands for the rival of a read that has none, such as one by index beside LMDB.
ABSENT = "–"


class Rounds(NamedTuple):
    """Our time and the rival's in each round."""

    own: list[float]
    rival: list[float]


# The rounds of one read, by dataset and form.
Row = dict[tuple[str, str], Rounds]


def read_rows(lines: Iterable[str]) -> dict[tuple[str, str, str], Row]:
    """Pairs the turns of one process, and returns them by language, read and rival."""
    processes: dict[tuple[str, str, str], dict[str, list[float]]] = defaultdict(lambda: defaultdict(list))
    for line in lines:
        language, process, read, reader, nanoseconds = line.split("\t")
        processes[language, process, read][reader].append(float(nanoseconds))
    rows: dict[tuple[str, str, str], Row] = defaultdict(dict)
    for (language, process, read), readers in processes.items():
        (rival,) = readers.keys() - FORMS or {ABSENT}
        # Java has a process for each form, such as "cities/packed".
        dataset = process.split("/")[0]
        for form in readers.keys() & FORMS:
            rows[language, read, rival][dataset, form] = Rounds(readers[form], readers.get(rival, []))
    return rows


def ratio(rounds: Rounds) -> str:
    """Returns the median ratio, in bold if the rival wins."""
    value = median(own / rival for own, rival in zip(rounds.own, rounds.rival, strict=True))
    return f"**{value:.1f}**" if value > 1 else f"{value:.2f}"


def cells(row: Row) -> list[str]:
    """Returns the figures of a row. Each cell has one for each dataset on which the read is measured."""
    datasets = [dataset for dataset in DATASETS if (dataset, "packed") in row]
    packed = [row[dataset, "packed"] for dataset in datasets]
    own_times = [f"{median(rounds.own):.0f}" for rounds in packed]
    if not packed[0].rival:
        return [" / ".join(own_times), *3 * [ABSENT]]
    figures = [own_times, [f"{median(rounds.rival):.0f}" for rounds in packed]]
    figures += ([ratio(row[dataset, form]) for dataset in datasets] for form in FORMS)
    return [" / ".join(cell) for cell in figures]


def main() -> None:
    """Prints the rows in the order of READS."""
    with fileinput.input() as lines:
        rows = read_rows(lines)
    print(HEADER)
    for language, read, rival in sorted(rows, key=lambda key: list(READS).index(key[1])):
        print(f"| {language}, {READS[read]} | {rival} | {' | '.join(cells(rows[language, read, rival]))} |")


if __name__ == "__main__":
    main()
