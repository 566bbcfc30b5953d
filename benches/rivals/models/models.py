"""Usage: models.py FOLDER ROUNDS

Prints Python's rows of the table. It changes the dataset that Models.java has left in the folder.
"""

import json
import os
import subprocess
import sys
import time
from collections.abc import Callable
from itertools import islice
from pathlib import Path
from statistics import median
from typing import Any

import hollowcast

COMMON_TAG = "role::program"
PAGE = 20
EARLIER_CHANGES = 70_000
CALLS_IN_A_ROUND = 10


def measure(operation: str, bound: int, rounds: int, call: Callable[[], object], expected: object) -> None:
    """Prints the median CPU time of all threads, in bold if it exceeds its bound."""
    times = []
    for _ in range(rounds):
        start = time.process_time_ns()
        answers = [call() for _ in range(CALLS_IN_A_ROUND)]
        times.append((time.process_time_ns() - start) / 1e3 / CALLS_IN_A_ROUND)
        assert answers[0] == expected, f"{operation}: the answer is {answers[0]}, not {expected}"
    figure = median(times)
    mark = "**" if figure > bound else ""
    print(f"| Python, {operation}, µs | {mark}{figure:.0f}{mark} | {bound} | – |")


def grow(folder: Path, packages: list[dict[str, Any]]) -> None:
    """Publishes a delta that changes the size of these packages."""
    file = folder / "changes.jsonl"
    file.write_text("".join(json.dumps(one | {"size": one["size"] + 1}) + "\n" for one in packages))
    command = [
        os.environ["HOLLOWCAST_PROGRAM"],
        "publish",
        str(folder / "dataset"),
        f"--upsert=Package={file}",
    ]
    subprocess.run([*command, f"--state-dir={folder / 'producer'}"], check=True, stdout=subprocess.DEVNULL)


def main(folder: Path, rounds: int) -> None:
    """Takes the expected answers from a scan."""
    indexes = [hollowcast.IndexDefinition("tag", "Package", "tags")]
    with hollowcast.open(str(folder / "dataset"), indexes=indexes, state_dir=folder / "python") as consumer:
        table = consumer.state()["Package"]
        tagged = sorted(one["id"] for one in table.values() if COMMON_TAG in one["tags"])

        def first_page() -> list[int]:
            return [one["id"] for one in table.find(f"tags={COMMON_TAG}", limit=PAGE)]

        measure(f"`find(limit={PAGE})`", 10_000, rounds, first_page, tagged[:PAGE])

        last, *earlier = islice(table.values(), 1 + min(EARLIER_CHANGES, len(table) // 2))
        grow(folder, earlier)
        consumer.refresh()
        old = consumer.state()
        grow(folder, [last])
        consumer.refresh()
        new = consumer.state()

        def changed() -> list[Any]:
            return list(hollowcast.Change(old, new).keys("Package").changed)

        measure(f"one change after {len(earlier)}", 500, rounds, changed, [last["id"]])


if __name__ == "__main__":
    main(Path(sys.argv[1]), int(sys.argv[2]))
