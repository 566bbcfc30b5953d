"""Looks up airports without retries, and compares each answer with the file of its version."""

import csv
import itertools
import json
import threading
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from .site import DEADLINE_SECONDS, until


def read_names(release: Path) -> dict[str, str]:
    with release.open(encoding="utf-8", newline="") as lines:
        return {row["icao"]: row["name"] for row in csv.DictReader(lines)}


class Lookups:
    def __init__(self, name: str, port: int, releases: list[Path]) -> None:
        self.name, self.port = name, port
        self.expected = [read_names(release) for release in releases]
        self.version = self.count = 0
        self.stopping = threading.Event()
        self.work = ThreadPoolExecutor(1).submit(self.run)

    def run(self) -> None:
        # For each new version, one airport that is always there and gets another name.
        lasting = sorted(set(self.expected[0]).intersection(*self.expected))
        keys = [next(key for key in lasting if old[key] != new[key]) for old, new in itertools.pairwise(self.expected)]
        while not self.stopping.wait(0.05):
            self.version = min(self.look_up(key) for key in keys)

    def look_up(self, key: str) -> int:
        url = f"http://127.0.0.1:{self.port}/api/airports/Airport/{key}"
        with urllib.request.urlopen(url, timeout=DEADLINE_SECONDS) as answer:
            version, name = int(answer.headers["Hollowcast-Version"]), json.load(answer)["name"]
        assert version >= self.version, f"{self.name} went back to version {version}"
        assert name == self.expected[version - 1][key], f"{self.name} calls {key} {name!r} in version {version}"
        self.count += 1
        return version

    def wait_for(self, version: int) -> None:
        until(lambda: self.version == version or self.work.done(), f"{self.name} has version {version}")
        if self.work.done():
            self.work.result()

    def close(self) -> None:
        """Raises the error of a failed lookup."""
        self.stopping.set()
        self.work.result()
        print(f"{self.name} answered all {self.count} lookups correctly, up to version {self.version}")
