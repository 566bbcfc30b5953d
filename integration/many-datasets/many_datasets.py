"""Lets `serve` follow many small datasets through many versions, with a limit on its open files.

Each dataset is looked up in each version. Then `serve` restarts, and starts on a new host. It runs only on Linux.

Only some datasets are published. The others link to their objects, which saves the time of publishing, but `serve`
opens and maps the files of each dataset separately. With as many --originals as --datasets, nothing is shared.
"""

import argparse
import hashlib
import json
import os
import resource
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from http.client import HTTPConnection
from pathlib import Path

DEADLINE_S = 900
MAX_MAPPINGS = 30_000
SHARED_FOLDERS = ["log", "hints", "manifests", "snapshots", "deltas", "reverse"]


class Site:
    """The datasets. Each version sets the price of one more record to its own number."""

    def __init__(self, options: argparse.Namespace, folder: Path) -> None:
        self.options, self.folder, self.version = options, folder, 1
        self.originals = [folder / "originals" / str(number) for number in range(options.originals)]
        for number, original in enumerate(self.originals):
            codes = (hashlib.sha256(f"{number} {key}".encode()).hexdigest() for key in range(options.records))
            file = folder / "items.csv"
            file.write_text("id,code,price\n" + "".join(f"{key},{code},1\n" for key, code in enumerate(codes)))
            self.run("publish", str(original), str(file), "--type=Item", "--key=id")
        for number in range(options.datasets):
            dataset = folder / "datasets" / str(number)
            dataset.mkdir(parents=True)
            for name in SHARED_FOLDERS:
                shared = self.originals[number % options.originals] / name
                shared.mkdir(exist_ok=True)
                (dataset / name).symlink_to(shared)

    def run(self, *arguments: str) -> None:
        command = [self.options.program, *arguments, "--state-dir", str(self.folder / "publisher")]
        done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_S, check=False)
        if done.returncode != 0:
            sys.exit(done.stderr)

    def changed_key(self) -> int:
        return int(self.version % self.options.records)

    def publish(self) -> None:
        self.version += 1
        for original in self.originals:
            self.run("set", str(original), str(self.changed_key()), f"price={self.version}")


class Server:
    """A running `serve`, and the most that it has used."""

    def __init__(self, site: Site, process: subprocess.Popen[bytes], port: int) -> None:
        self.site, self.process = site, process
        self.connection = HTTPConnection("127.0.0.1", port, timeout=DEADLINE_S)
        self.files = self.mappings = self.lookups = 0

    def get(self, path: str) -> tuple[int, bytes]:
        self.connection.request("GET", path)
        answer = self.connection.getresponse()
        return answer.status, answer.read()

    def pause(self, deadline: float, awaited: str) -> None:
        if self.process.poll() is not None or time.monotonic() > deadline:
            sys.exit(f"error: {awaited} did not happen")
        time.sleep(0.25)
        self.measure()

    def measure(self) -> None:
        process = Path("/proc") / str(self.process.pid)
        self.files = max(self.files, len(os.listdir(process / "fd")))
        self.mappings = max(self.mappings, (process / "maps").read_bytes().count(b"\n"))

    def await_start(self) -> None:
        """Waits until each dataset answers. From then on, no lookup may fail."""
        deadline = time.monotonic() + DEADLINE_S
        for dataset in range(self.site.options.datasets):
            while not self.answers(dataset):
                self.pause(deadline, f"the start of dataset {dataset}")

    def answers(self, dataset: int) -> bool:
        try:
            return self.get(f"/api/{dataset}/Item/0")[0] == 200
        except ConnectionRefusedError:
            self.connection.close()
            return False

    def await_version(self) -> None:
        deadline = time.monotonic() + DEADLINE_S
        # The server ends connections that are idle for long.
        self.connection.close()
        for dataset in range(self.site.options.datasets):
            while self.changed_price(dataset) != self.site.version:
                self.pause(deadline, f"the refresh of dataset {dataset} to version {self.site.version}")
        self.measure()

    def changed_price(self, dataset: int) -> int:
        status, body = self.get(f"/api/{dataset}/Item/{self.site.changed_key()}")
        if status != 200:
            sys.exit(f"error: a lookup in dataset {dataset} has the status {status}: {body.decode()}")
        self.lookups += 1
        return int(json.loads(body)["price"])

    def report(self, title: str) -> None:
        process = Path("/proc") / str(self.process.pid)
        private_kib = int((process / "status").read_text().split("RssAnon:")[1].split()[0])
        user, system = (process / "stat").read_text().rpartition(")")[2].split()[11:13]
        print(
            f"{title}: at most {self.files} files and {self.mappings} mappings, {self.lookups} lookups, "
            f"{private_kib >> 10} MiB private, {(int(user) + int(system)) / os.sysconf('SC_CLK_TCK'):.1f} s of CPU time",
            flush=True,
        )
        if self.mappings >= MAX_MAPPINGS:
            sys.exit(f"error: expected fewer than {MAX_MAPPINGS} mappings")


@contextmanager
def serving(site: Site, host: str) -> Iterator[Server]:
    """Runs `serve` with the state directory of `host`. Fails if it has lacked files."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
    limited = ["sh", "-c", f'ulimit -n {site.options.files} && exec "$0" "$@"', site.options.program]
    command = [*limited, "serve", f"{site.folder}/datasets/*", f"--listen=127.0.0.1:{port}", "--poll=1s", "--log=warn"]
    log = site.folder / "serve.log"
    with log.open("w") as output:
        process = subprocess.Popen([*command, "--state-dir", str(site.folder / host)], stderr=output)
    try:
        server = Server(site, process, port)
        server.await_start()
        server.await_version()
        yield server
        server.connection.close()
    finally:
        process.terminate()
        with suppress(subprocess.TimeoutExpired):
            process.wait(DEADLINE_S)
        process.kill()
        warnings = log.read_text().splitlines(keepends=True)
        sys.stderr.writelines(warnings[-10:])
    if any("open files" in line for line in warnings):
        sys.exit("error: serve has reached its limit of open files")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", help="the program hollowcast")
    for name, default, meaning in [
        ("datasets", 500, "datasets that are served"),
        ("versions", 300, "versions of each dataset"),
        ("records", 1000, "records of each dataset"),
        ("originals", 5, "datasets that are published"),
        ("files", 8192, "limit of open files"),
    ]:
        parser.add_argument(f"--{name}", type=int, default=default, help=f"{meaning}; default: {default}")
    options = parser.parse_args()
    options.originals = min(options.originals, options.datasets)
    if options.files > resource.getrlimit(resource.RLIMIT_NOFILE)[1]:
        parser.error("--files is above the hard limit of this shell")
    with tempfile.TemporaryDirectory() as folder:
        site = Site(options, Path(folder))
        with serving(site, "host") as server:
            while site.version < options.versions:
                site.publish()
                server.await_version()
                if site.version % 10 == 0 or site.version == options.versions:
                    server.report(f"version {site.version}")
        for title, host in [("restart", "host"), ("new host", "new-host")]:
            with serving(site, host) as server:
                server.report(title)


if __name__ == "__main__":
    main()
