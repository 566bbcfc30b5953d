"""Compares what `serve` spends on a packed and on a plain dataset. benches/README.md describes the method."""

import argparse
import json
import os
import random
import shutil
import socket
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.request
import zipfile
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

Record = dict[str, Any]

ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("HOLLOWCAST")}
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))
FORMS = ["plain", "packed"]
# The start of a new host is measured after so many deltas.
START_DELTAS = 16
# The background thread of a host rests for up to a second between two pieces of work.
REST_SECONDS = 1.2
WORDS = ["night", "river", "last", "golden", "return", "city", "shadow", "summer", "secret", "king", "road", "storm"]
GENRES = ["Action", "Comedy", "Crime", "Documentary", "Drama", "Horror", "Romance", "Thriller"]
SEARCHES = {"by a field": "q=number=7", "by words": "q=golden+river", "sorted": "sort=-number"}
FRAMES = """
import statistics, sys, time
import hollowcast

with hollowcast.open(sys.argv[1], state_dir=sys.argv[2]) as dataset:
    def copy():
        started = time.process_time()
        dataset["Item"].__arrow_c_stream__()
        return time.process_time() - started

    copy(), copy()
    before = 0
    while time.process_time() - before > 0.02:
        before = time.process_time()
        time.sleep(3)
    print(statistics.median(copy() for _ in range(9)))
"""


def movie(key: int, chance: random.Random) -> Record:
    return {
        "key": key,
        "group": f"Studio {chance.randrange(5000)}",
        "number": chance.randrange(1000),
        "title": f"{' '.join(chance.sample(WORDS, 3)).title()} {chance.randrange(10_000)}",
        "year": chance.randrange(1920, 2025),
        "rating": chance.randrange(100) / 10,
        "genres": chance.sample(GENRES, 2),
        "cast": [chance.randrange(200_000) for _ in range(3)],
    }


def integers(key: int, chance: random.Random) -> Record:
    others = {f"count{column}": chance.randrange(16) for column in range(28)}
    return {"key": key, "group": chance.randrange(1000), "number": chance.randrange(1000), **others}


def write_lines(path: Path, records: Iterable[Record]) -> Path:
    with path.open("w") as file:
        file.writelines(json.dumps(record) + "\n" for record in records)
    return path


@dataclass
class Host:
    """A running read service."""

    process: subprocess.Popen[bytes]
    port: int
    folder: Path

    def get(self, path: str) -> bytes:
        with HTTP.open(f"http://127.0.0.1:{self.port}{path}", timeout=600) as answer:
            return bytes(answer.read())

    def wait_for(self, what: str, is_done: Callable[[], object], pause: float) -> None:
        deadline = time.monotonic() + 1200
        while self.process.poll() is None and time.monotonic() < deadline:
            try:
                if is_done():
                    return
            except OSError:
                pass  # It does not listen yet, is not ready, or a thread has just ended.
            time.sleep(pause)
        sys.exit(f"the host did not {what}:\n{(self.folder / 'log').read_text()}")

    def wait_for_change(self, change: Record) -> None:
        path = f"/api/items/Item/{change['key']}"
        self.wait_for("get a version", lambda: json.loads(self.get(path))["number"] == change["number"], 0.1)

    def is_working(self) -> bool:
        threads = Path(f"/proc/{self.process.pid}/task").glob("*/stat")
        states = [path.read_text().rpartition(") ") for path in threads]
        return any("(hollowcast-" in name and rest[0] in "RD" for name, _, rest in states)

    def cpu_seconds(self) -> float:
        # This is the clock that `clock_getcpuclockid` returns on Linux.
        return time.clock_gettime(~self.process.pid << 3 | 2)

    def counter(self, file: str, name: str) -> int:
        words = Path(f"/proc/{self.process.pid}/{file}").read_text().split()
        return int(words[words.index(f"{name}:") + 1])

    def disk_bytes(self) -> int:
        return sum(path.stat().st_size for path in (self.folder / "state").rglob("*") if path.is_file())

    def search_seconds(self, search: str) -> float:
        before = self.cpu_seconds()
        self.get(f"/api/items/Item?{search}&limit=10")
        return self.cpu_seconds() - before


def settle(hosts: list[Host]) -> None:
    """Waits until the background work of all hosts has ended."""
    busy_at = time.monotonic()

    def is_idle() -> bool:
        nonlocal busy_at
        if any(host.is_working() for host in hosts):
            busy_at = time.monotonic()
        return time.monotonic() - busy_at > REST_SECONDS

    hosts[0].wait_for("become idle", is_idle, 0.05)


@contextmanager
def serve(program: Path, dataset: Path) -> Iterator[Host]:
    """Starts a new host, and waits until it is ready."""
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port = probe.getsockname()[1]
    with tempfile.TemporaryDirectory() as folder, Path(folder, "log").open("w") as log:
        options = [f"--listen=127.0.0.1:{port}", "--poll=500ms", f"--state-dir={folder}/state"]
        environment = {**ENVIRONMENT, "HOLLOWCAST_INDEXES_HASH": "items/Item/group"}
        with subprocess.Popen([program, "serve", dataset, *options], env=environment, stdout=log, stderr=log) as process:
            try:
                host = Host(process, port, Path(folder))
                host.wait_for("start", lambda: host.get("/readyz") is not None, 0.01)
                yield host
            finally:
                process.kill()


@dataclass
class Site:
    """The same records in a plain and in a packed dataset."""

    name: str
    options: argparse.Namespace
    folder: Path

    def dataset(self, form: str) -> Path:
        return self.folder / form / "items"

    def publish(self, form: str, *arguments: str | Path) -> None:
        command = [self.options.program, "publish", self.dataset(form), *arguments]
        environment = {**ENVIRONMENT, "HOLLOWCAST_STATE_DIR": str(self.folder / "producer")}
        result = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
        if result.returncode != 0:
            sys.exit(result.stderr)

    def create(self, form: str, file: Path) -> None:
        self.publish(form, file, "--type=Item", "--key=key", f"--packed={str(form == 'packed').lower()}")

    def report(self, figure: str, values: Iterable[float]) -> None:
        reference, packed = values
        print(f"| {self.name} | {figure} | {reference:,.1f} | {packed:,.1f} | {packed / reference:.2f} |")

    def follow(self, count: int, chance: random.Random) -> None:
        with ExitStack() as stack:
            hosts = [stack.enter_context(serve(self.options.program, self.dataset(form))) for form in FORMS]
            settle(hosts)
            self.report("disk after the start, MB", (host.disk_bytes() / 1e6 for host in hosts))
            memory_kib = []
            for delta in range(1, self.options.versions + 1):
                keys = chance.sample(range(count), max(1, count // 100))
                changes = [{"key": key, "number": 1000 + delta} for key in keys]
                file = write_lines(self.folder / "changes.jsonl", changes)
                for form in FORMS:
                    self.publish(form, "--merge", file)
                for host in hosts:
                    host.wait_for_change(changes[0])
                settle(hosts)
                memory_kib.append([host.counter("smaps_rollup", "Pss") for host in hosts])
                if delta == START_DELTAS:
                    for form in FORMS:
                        shutil.copytree(self.dataset(form), self.dataset(f"{form}-start"))
            self.report("CPU time of the host, s", (host.cpu_seconds() for host in hosts))
            self.report("bytes written, MB", (host.counter("io", "wchar") / 1e6 for host in hosts))
            most = (max(own) * 1024 / 1e6 for own in zip(*memory_kib, strict=True))
            self.report("most memory between compactions, MB", most)

    def report_medians(self, figure: str, rounds: list[list[float]]) -> None:
        self.report(f"{figure}, CPU ms", (1000 * statistics.median(own) for own in zip(*rounds, strict=True)))

    def compare_starts(self) -> None:
        def start(form: str) -> float:
            with serve(self.options.program, self.dataset(f"{form}-start")) as host:
                return host.cpu_seconds()

        self.report_medians(f"start after {START_DELTAS} deltas", [[start(form) for form in FORMS] for _ in range(5)])

    def compare_searches(self) -> None:
        with ExitStack() as stack:
            programs = [self.options.baseline, self.options.program]
            hosts = [stack.enter_context(serve(program, self.dataset("packed"))) for program in programs]
            settle(hosts)
            for host in 2 * hosts:
                host.search_seconds(SEARCHES["by a field"])
            settle(hosts)
            for name, search in SEARCHES.items():
                rounds = [[host.search_seconds(search) for host in hosts] for _ in range(15)]
                self.report_medians(f"steady search {name}, against the baseline", rounds)

    def frame_seconds(self, wheel: Path) -> float:
        with tempfile.TemporaryDirectory() as folder, zipfile.ZipFile(wheel) as package:
            package.extractall(folder)
            command = [sys.executable, "-c", FRAMES, str(self.dataset("packed")), f"{folder}/state"]
            return float(subprocess.check_output(command, env=ENVIRONMENT, cwd=folder))

    def compare_with_baseline(self) -> None:
        if self.options.baseline:
            self.compare_searches()
        if self.options.wheels:
            seconds = [self.frame_seconds(wheel) for wheel in self.options.wheels]
            self.report_medians("steady frame in Python, against the baseline", [seconds])


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("program", type=Path, help="the program hollowcast")
    parser.add_argument("--movies", type=int, default=1_000_000, help="number of movies; 0 leaves them out")
    parser.add_argument("--integers", type=int, default=200_000, help="number of records with 30 small integers")
    parser.add_argument("--versions", type=int, default=100, help="number of versions to follow")
    parser.add_argument("--baseline", type=Path, help="another program, with which searches are compared")
    parser.add_argument("--wheels", type=Path, nargs=2, metavar=("BASELINE", "WHEEL"), help="compares Python's frames")
    parser.add_argument("--file", type=Path, help="more records to search, with the fields key, group and number")
    return parser.parse_args()


def main() -> None:
    options = parse_options()
    print("| records | figure | plain, or the baseline | packed | ratio |\n|---|---|--:|--:|--:|")
    for name, count, make in [("movies", options.movies, movie), ("integers", options.integers, integers)]:
        if count == 0:
            continue
        with tempfile.TemporaryDirectory() as folder:
            site, chance = Site(name, options, Path(folder)), random.Random(1)
            file = write_lines(site.folder / "records.jsonl", (make(key, chance) for key in range(count)))
            for form in FORMS:
                site.create(form, file)
            site.compare_with_baseline()
            if options.versions > 0:
                site.follow(count, chance)
            if options.versions >= START_DELTAS:
                site.compare_starts()
    if options.file:
        with tempfile.TemporaryDirectory() as folder:
            site = Site(options.file.stem, options, Path(folder))
            site.create("packed", options.file)
            site.compare_with_baseline()


if __name__ == "__main__":
    main()
