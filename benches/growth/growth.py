#!/usr/bin/env python3
"""Times each feature through each interface, on a small dataset and on one that is ten times larger.

The records, columns, types and versions grow separately. After a table for each of them, it lists the gaps: features
that take over 15 times the time or memory, and those for one record that take over twice the time among more records.
"""

import argparse
import dataclasses
import shutil
import tempfile
from collections.abc import Iterator
from pathlib import Path

import commands
import libraries
import service
from host import Cost, Costs, Host
from inputs import Size

GROWTH = 10
MOST_RATIO = 15
MOST_RATIO_OF_ONE_RECORD = 2
OF_ONE_RECORD = {
    "read one field",
    "read one record",
    "change one record",
    "delete one record",
    "diff of one record",
    "refresh of one record",
}
INTERFACES = ["CLI", "HTTP", *libraries.LANGUAGES]
# The small size for each dimension that grows.
SMALL = {
    "records": Size(records=50_000, columns=12, types=1, versions=3),
    "columns": Size(records=2000, columns=200, types=1, versions=3),
    "types": Size(records=2000, columns=12, types=50, versions=3),
    "versions": Size(records=20_000, columns=12, types=1, versions=40),
}
# The fields that a probe reads in a loop on the small dataset. Wide records thus get fewer calls.
PROBED_FIELDS = 200_000
TINY = Size(records=20, columns=2, types=1, versions=1)

# The costs of the small and of the large size, by feature and interface.
Table = dict[str, dict[str, tuple[Cost, Cost]]]


def measure(
    program: str, size: Size, probes: dict[str, list[str]], calls: int, has_http: bool
) -> dict[str, Costs]:
    with tempfile.TemporaryDirectory(prefix="hollowcast-growth-") as folder:
        host = Host(program, Path(folder))
        costs = {"CLI": commands.measure(host, size)}
        if has_http:
            costs["HTTP"] = service.measure(host)
        for language, probe in probes.items():
            costs[language] = libraries.measure(host, language, probe, calls)
        return costs


def paired(small: dict[str, Costs], large: dict[str, Costs]) -> Table:
    table: Table = {}
    for interface, costs in large.items():
        for feature, cost in costs.items():
            table.setdefault(feature, {})[interface] = (small[interface][feature], cost)
    return table


def duration(seconds: float) -> str:
    units = [(1.0, "s"), (1e-3, "ms"), (1e-6, "µs")]
    scale, unit = next(((scale, unit) for scale, unit in units if seconds >= scale), (1e-9, "ns"))
    return f"{seconds / scale:.1f} {unit}"


def print_table(table: Table, interfaces: list[str]) -> None:
    def cell(costs: tuple[Cost, Cost] | None) -> str:
        return f"{duration(costs[1].seconds)} ({costs[1].seconds / costs[0].seconds:.1f} ×)" if costs else ""

    print(f"| feature | {' | '.join(interfaces)} |\n|---|{'--:|' * len(interfaces)}")
    for feature, row in table.items():
        print(f"| {feature} | {' | '.join(cell(row.get(interface)) for interface in interfaces)} |")


def gaps(dimension: str, table: Table) -> Iterator[str]:
    for feature, row in table.items():
        most = MOST_RATIO_OF_ONE_RECORD if dimension == "records" and feature in OF_ONE_RECORD else MOST_RATIO
        for interface, (small, large) in row.items():
            subject = f"{feature} ({interface}), for {GROWTH} times the {dimension}"
            if large.seconds > most * small.seconds:
                yield f"{subject}: {large.seconds / small.seconds:.1f} times the time"
            if small.peak_bytes and large.peak_bytes and large.peak_bytes > MOST_RATIO * small.peak_bytes:
                yield f"{subject}: {large.peak_bytes / small.peak_bytes:.1f} times the memory"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="the program `hollowcast`")
    parser.add_argument("--grow", nargs="+", choices=SMALL, default=list(SMALL), help="default: all")
    parser.add_argument(
        "--interfaces", nargs="+", choices=INTERFACES, default=INTERFACES, help="the CLI is always measured"
    )
    parser.add_argument("--tiny", action="store_true", help="only check that the benchmark runs")
    options = parser.parse_args()
    program, found = str(Path(shutil.which(options.program) or options.program).resolve()), list[str]()
    with tempfile.TemporaryDirectory(prefix="hollowcast-probes-") as folder:
        languages = [language for language in libraries.LANGUAGES if language in options.interfaces]
        probes = {language: libraries.build_probe(language, Path(folder)) for language in languages}
        for dimension in options.grow:
            small = TINY if options.tiny else SMALL[dimension]
            large = dataclasses.replace(small, **{dimension: GROWTH * getattr(small, dimension)})
            calls, has_http = (
                100 if options.tiny else PROBED_FIELDS // small.columns,
                "HTTP" in options.interfaces,
            )
            before, after = (measure(program, size, probes, calls, has_http) for size in (small, large))
            print(f"\n## From {getattr(small, dimension)} to {getattr(large, dimension)} {dimension}\n")
            table = paired(before, after)
            print_table(table, list(after))
            found += gaps(dimension, table)
    print("\n## Gaps\n", *(f"- {gap}" for gap in found or ["none"]), sep="\n")


if __name__ == "__main__":
    main()
