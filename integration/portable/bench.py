"""Compares the CPU time and private memory of the static program with those of the usual build. Needs Linux."""

import argparse
import http.client
import json
import os
import random
import socket
import subprocess
import tempfile
import threading
import time
from pathlib import Path
from statistics import median

LOOKUPS = 30_000
# CPU seconds, and the peak of private memory in MiB.
Cost = tuple[float, float]


class Process:
    """A running program, whose private memory is sampled every 5 ms."""

    def __init__(self, program: Path, folder: str, arguments: str) -> None:
        command = [str(program), *arguments.split()]
        self.child = subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        self.files = Path(f"/proc/{self.child.pid}")
        self.seconds = self.peak = 0.0
        self.sampler = threading.Thread(target=self.sample)
        self.sampler.start()

    def sample(self) -> None:
        # The line vanishes when the process ends.
        while words := (self.files / "status").read_text().partition("RssAnon:")[2].split():
            self.peak = max(self.peak, int(words[0]) / 1024)
            time.sleep(0.005)

    def cost(self) -> Cost:
        """Returns the cost since the last call."""
        ticks = (self.files / "stat").read_text().rpartition(")")[2].split()[11:13]
        seconds = sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")
        cost = seconds - self.seconds, self.peak
        self.seconds, self.peak = seconds, 0.0
        return cost

    def finish(self) -> Cost:
        self.sampler.join()
        cost = self.cost()
        errors = self.child.communicate()[1]
        if self.child.returncode:
            raise SystemExit(f"{self.child.args!r} has failed: {errors}")
        return cost


def write_movies(folder: Path, count: int) -> None:
    """Writes two versions, of which the second changes 1 % of the records."""
    rng = random.Random(1)
    words = ["".join(rng.choices("abcdefghijklmnop", k=rng.randint(3, 9))) for _ in range(5000)]
    with (folder / "1.jsonl").open("w") as first, (folder / "2.jsonl").open("w") as second:
        for key in range(count):
            cast = [{"id": actor, "name": words[actor]} for actor in rng.sample(range(len(words)), 3)]
            movie = {"id": key, "title": " ".join(rng.choices(words, k=4)), "year": 1950 + key % 70, "cast": cast}
            line = json.dumps(movie)
            print(line, file=first)
            print(line if key % 100 else json.dumps({**movie, "year": 2030}), file=second)


def answers(connection: http.client.HTTPConnection, path: str) -> bool:
    try:
        connection.request("GET", path)
    except ConnectionRefusedError:
        connection.close()
        return False
    response = connection.getresponse()
    response.read()
    return response.status == 200


def measure(program: Path, folder: str, count: int) -> dict[str, Cost]:
    costs = {}
    for version, work in enumerate(["first publish", "publish of a delta"], 1):
        arguments = f"publish movies ../{version}.jsonl --type Movie --key id --state-dir producer"
        costs[work] = Process(program, folder, arguments).finish()
    with socket.create_server(("127.0.0.1", 0)) as free:
        address = f"127.0.0.1:{free.getsockname()[1]}"
    service = Process(program, folder, f"serve movies --state-dir consumer --listen {address}")
    connection = http.client.HTTPConnection(address, timeout=60)
    try:
        while service.sampler.is_alive() and not answers(connection, "/readyz"):
            time.sleep(0.02)
        costs["start"] = service.cost()
        for key in random.Random(2).choices(range(count), k=LOOKUPS):
            if not answers(connection, f"/api/movies/Movie/{key}"):
                raise SystemExit(f"{program} does not find the movie {key}")
        costs["lookups over HTTP"] = service.cost()
    finally:
        connection.close()
        service.child.terminate()
        service.finish()
    return costs


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("usual", type=Path, help="the program of `make build`")
    parser.add_argument("static", type=Path, help="the program of `make dist`")
    parser.add_argument("--records", type=int, default=1_000_000)
    parser.add_argument("--pairs", type=int, default=5)
    options = parser.parse_args()
    runs = []
    with tempfile.TemporaryDirectory() as inputs:
        write_movies(Path(inputs), options.records)
        for program in [options.usual, options.static] * options.pairs:
            with tempfile.TemporaryDirectory(dir=inputs) as folder:
                runs.append(measure(program.resolve(), folder, options.records))
    print("| work | CPU seconds: usual | static | ratio | private MiB: usual | static | ratio |")
    print("|---" * 7 + "|")
    for work in runs[0]:
        cells = [work]
        for figure in 0, 1:
            usual, static = (median(run[work][figure] for run in runs[side::2]) for side in (0, 1))
            cells += [f"{usual:.3g}", f"{static:.3g}", f"{static / usual:.2f}"]
        print("|", " | ".join(cells), "|")


if __name__ == "__main__":
    main()
