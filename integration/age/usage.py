"""What a process uses, by /proc and by the store, and the comparison of two ages."""

import time
from collections import Counter
from collections.abc import Mapping
from pathlib import Path

# The figures of each process, by their names.
Figures = dict[str, dict[str, float]]

FOR_A_VERSION = ["requests", "deletions", "KB", "CPU ms"]
HIGHEST = ["private MiB", "files", "mappings"]
LIMIT = 1.3
# A young dataset has nothing to delete. Later, these processes read and delete as much as they have written.
DELETING, LIMIT_WHILE_DELETING = ("produce", "mirror"), 2.0
# They keep a connection for each deletion that runs at the same time.
CONNECTIONS_FOR_DELETING = 16
# A log entry grows until it names 64 snapshots, of 104 bytes each. The controller reads little else.
SNAPSHOTS_KB = 64 * 0.104
# These list their state directory, which grows until it has 16,384 sections. `serve` also remembers as many hashes.
CACHING, SECTIONS_MIB = ("produce", "serve", "agent"), 16_384 * 320 / 2**20
# After an unpin, the names of all that the pin has kept are in memory once. The allocator keeps a part of that room.
PINNED_VERSION_MIB = 1 / 1024


def cpu_seconds(process: int) -> float:
    """Reads the clock that clock_getcpuclockid(3) returns on Linux. The ticks of /proc are too coarse."""
    return time.clock_gettime(~process << 3 | 2)


def levels(process: int) -> list[float]:
    """Returns the figures of HIGHEST at this moment."""
    folder = Path(f"/proc/{process}")
    private_kib = int((folder / "status").read_text().partition("RssAnon:")[2].split()[0])
    return [private_kib / 1024, len(list((folder / "fd").iterdir())), (folder / "maps").read_bytes().count(b"\n")]


class Window:
    """Measures the processes during some versions."""

    def __init__(self, processes: dict[str, int], counts: Mapping[str, Counter[str]]) -> None:
        self.processes, self.counts = processes, counts
        self.before = {name: self.totals(name) for name in processes}
        self.highest = {name: levels(process) for name, process in processes.items()}

    def totals(self, name: str) -> list[float]:
        counts = self.counts.get(name, Counter())
        return [counts["requests"], counts["deletions"], counts["bytes"] / 1e3, cpu_seconds(self.processes[name]) * 1e3]

    def sample(self) -> None:
        for name, process in self.processes.items():
            self.highest[name] = [max(pair) for pair in zip(self.highest[name], levels(process), strict=True)]

    def figures(self, versions: int) -> Figures:
        found = {}
        for name in self.processes:
            work = [(end - start) / versions for start, end in zip(self.before[name], self.totals(name), strict=True)]
            found[name] = dict(zip(FOR_A_VERSION + HIGHEST, work + self.highest[name], strict=True))
        return found


def show(title: str, figures: Figures) -> None:
    print(f"\n{title}; the first four figures are for one version")
    print(" " * 12 + "".join(f"{column:>13}" for column in FOR_A_VERSION + HIGHEST))
    for name, row in figures.items():
        print(f"{name:<12}" + "".join(f"{value:>13.2f}" for value in row.values()))


def limit_of(name: str, column: str, before: float, unpinned_versions: int) -> float:
    deletes = unpinned_versions > 0 and name in DELETING
    if column == "private MiB":
        sections = SECTIONS_MIB if name in CACHING else 0
        backlog = unpinned_versions * PINNED_VERSION_MIB if deletes else 0
        return max(before * LIMIT, before + sections + backlog)
    if deletes and column == "files":
        return before * LIMIT + CONNECTIONS_FOR_DELETING
    if (name, column) == ("controller", "KB"):
        return max(before * LIMIT, before + SNAPSHOTS_KB)
    return before * (LIMIT_WHILE_DELETING if deletes else LIMIT)


def compare(young: Figures, old: Figures, unpinned_versions: int) -> bool:
    """Prints each figure that has grown by more than LIMIT. Returns whether all are within their limits."""
    holds = True
    for name, row in old.items():
        for column, value in row.items():
            before = young[name][column]
            limit = limit_of(name, column, before, unpinned_versions)
            if column != "deletions" and value > LIMIT * before:
                verdict = "holds" if value <= limit else "FAILS"
                print(f"{name}, {column}: from {before:.2f} to {value:.2f}, at most {limit:.2f}: {verdict}")
                holds &= value <= limit
    return holds
