"""Measures what consumers behind nginx cost the store, and checks the figures of docs/large-fleets.md.

`scripts/servers.sh versitygw nginx` installs the servers. It runs only on Linux.
"""

import argparse
import asyncio
import json
import os
import random
import re
import resource
import signal
import subprocess
import sys
import tempfile
import time
from collections import deque
from contextlib import ExitStack
from pathlib import Path

from cached_mirror import DEADLINE_S, Cache, Request, Site, status_of, until

SMALL, REAL, LARGE = 10, 20, 1000
# The replays of a request are spread over the time between two polls, in steps.
STEPS, STEP_S = 25, 0.02
PRODUCER = """
dataset = "s3://source/prices"
snapshot_every = 128
http.listen = "127.0.0.1:0"
log.level = "warn"
[source]
command = "echo id,price; seq 200 | sed 's/$/,1/'; date +0,%s%N"
type = "Price"
key = ["id"]
every = "1s"
"""


class Replayer:
    """Repeats each request of the real consumers of a cache, on a connection for each of the other consumers."""

    def __init__(self, cache: Cache) -> None:
        self.cache = cache
        self.idle: deque[Connection] = deque()
        self.answers = self.failures = 0

    async def run(self) -> None:
        for _ in range(LARGE - REAL):
            await asyncio.get_running_loop().create_connection(lambda: Connection(self), "127.0.0.1", self.cache.port)
        steps: deque[list[bytes]] = deque([] for _ in range(STEPS))
        due: deque[bytes] = deque()
        with (self.cache.folder / "requests.log").open() as log:
            unread = ""
            log.seek(0, os.SEEK_END)
            while True:
                *lines, unread = (unread + log.read()).split("\n")
                for path, wanted in map(str.split, lines):
                    header = "" if wanted == "-" else f"Range: {wanted}\r\n"
                    request = f"GET {path} HTTP/1.1\r\nHost: cache\r\n{header}\r\n".encode()
                    for step in random.choices(steps, k=LARGE // REAL - 1):
                        step.append(request)
                due.extend(steps.popleft())
                steps.append([])
                while due and self.idle:
                    self.idle.popleft().transport.write(due.popleft())
                await asyncio.sleep(STEP_S)


class Connection(asyncio.Protocol):
    """Counts the answers of nginx."""

    transport: asyncio.Transport

    def __init__(self, replayer: Replayer) -> None:
        self.replayer, self.head, self.missing = replayer, b"", 0

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self.transport = transport
        self.replayer.idle.append(self)

    def data_received(self, data: bytes) -> None:
        if self.missing == 0:
            self.head += data
            head, end, data = self.head.partition(b"\r\n\r\n")
            if not end:
                return
            self.head, self.missing = b"", int(head.partition(b"Content-Length: ")[2].partition(b"\r")[0])
            self.replayer.failures += not head.startswith(b"HTTP/1.1 20")
        self.missing -= len(data)
        if self.missing == 0:
            self.replayer.answers += 1
            self.replayer.idle.append(self)


class Watcher:
    """Notes when a real consumer has each version."""

    def __init__(self, process: subprocess.Popen[bytes]) -> None:
        assert process.stdout
        self.output, self.unread = process.stdout.fileno(), b""
        self.arrivals: list[tuple[int, float]] = []
        asyncio.get_running_loop().add_reader(self.output, self.read)

    def read(self) -> None:
        data = os.read(self.output, 1 << 16)
        if not data:
            sys.exit("error: a consumer has ended")
        *lines, self.unread = (self.unread + data).split(b"\n")
        self.arrivals += [(json.loads(line)["version"], time.time()) for line in lines]

    def arrival(self, version: int) -> float:
        return next((at for found, at in self.arrivals if found >= version), float("inf"))


def check(what: str, found: float, limit: float, unit: str = "") -> bool:
    print(f"{what}: {found:.3g}{unit}, at most {limit}{unit}: {'holds' if found <= limit else 'FAILS'}")
    return found <= limit


def commits(site: Site) -> dict[int, float]:
    """The time of each version: that of its manifest, which is stored just before the commit."""
    manifests = (site.folder / "data/source/prices/manifests").glob("0*")
    return {int(file.name.split("-")[0]): file.stat().st_mtime for file in manifests}


async def follow(site: Site, seconds: int) -> list[bool]:
    """Lets a small and a large fleet, and one consumer of the bucket, follow a version a second."""
    (site.folder / "producer.toml").write_text(PRODUCER)
    writers = [site.hollowcast("producer", "produce", "--config=producer.toml")]
    until(lambda: len(commits(site)) > 1, "the producer")
    writers.append(site.hollowcast("mirror", "mirror", "s3://source/prices", "s3://mirror/prices", "--follow"))
    until((site.folder / "data/mirror/prices/mirror/tail").exists, "the mirror")
    small, large = site.cache(), site.cache()
    consumers = [site.watch(cache.url("prices")) for cache in [large] * REAL + [small] * SMALL]
    writers.append(site.hollowcast("direct", "watch", "s3://source/prices", "--heap", "--poll=500ms"))
    watchers, replayer = [Watcher(consumer) for consumer in consumers], Replayer(large)
    async with asyncio.timeout(DEADLINE_S):
        while not all(watcher.arrivals for watcher in watchers):
            await asyncio.sleep(0.1)
    replay = asyncio.create_task(replayer.run())
    await asyncio.sleep(3)
    skipped, answered, began = len(site.requests()), replayer.answers, time.time()
    await asyncio.sleep(seconds)
    ended, answered = time.time(), replayer.answers - answered
    requests = site.requests()[skipped:]
    # The last versions arrive under the same load.
    await asyncio.sleep(6)
    if replay.done() or any(process.poll() is not None for process in writers):
        sys.exit("error: the producer, the mirror, the direct consumer or the replay has ended")
    replay.cancel()
    for watcher in watchers:
        asyncio.get_running_loop().remove_reader(watcher.output)
    for process in writers + consumers:
        process.kill()

    def dollars_a_day(some: list[Request]) -> float:
        return sum(request.dollars() for request in some) * 86400 / (ended - began)

    versions = {version: at for version, at in commits(site).items() if began <= at < ended}
    delays = sorted(watcher.arrival(version) - at for watcher in watchers[:REAL] for version, at in versions.items())
    few, many = ([it for it in requests if it.address == cache.address] for cache in (small, large))
    direct, mirror = ([it for it in requests if it.role == role] for role in ("direct", "mirror"))
    cached, uncached = dollars_a_day(many + mirror), LARGE * dollars_a_day(direct)
    print(f"{len(versions)} versions in {ended - began:.0f} s; {answered} replays, {replayer.failures} failed")
    print(f"requests to the store for {SMALL} consumers: {len(few)}, ${dollars_a_day(few):.2f} a day")
    print(f"requests to the store for {LARGE} consumers: {len(many)}, ${dollars_a_day(many):.2f} a day")
    print(f"requests of the mirror, to both buckets: {len(mirror)}, ${dollars_a_day(mirror):.2f} a day")
    print(f"requests of one direct consumer: {len(direct)}; {LARGE} of them cost ${uncached:.0f} a day")
    print(f"delay of a version: median {delays[len(delays) // 2]:.2f} s, longest {delays[-1]:.2f} s")
    # Each of the others polls twice a second, and asks for a manifest and a delta about once.
    has_replays = answered >= 3 * (LARGE - REAL) * seconds and not replayer.failures
    is_full_load = len(versions) >= 0.95 * seconds and has_replays and bool(mirror)
    print(f"a version a second, and the load of {LARGE} consumers: {'holds' if is_full_load else 'FAILS'}")
    return [
        is_full_load,
        check(f"requests for {LARGE} consumers by those for {SMALL}", len(many) / len(few), 1.5),
        check("cost of cache and mirror by that of direct consumers", cached / uncached, 0.02),
        check("delay of a version at p99", delays[len(delays) * 99 // 100], 5, " s"),
    ]


def start_at_once(site: Site, hosts: int) -> list[bool]:
    """Starts hosts on an empty cache, with a snapshot of several slices, then over TLS, then without the store."""
    values = random.Random(1)

    def publish(records: int) -> None:
        rows = "".join(f"{key},x{values.randbytes(500).hex()}\n" for key in range(records))
        (site.folder / "items.csv").write_text(f"id,text\n{rows}")
        for command in (
            ["publish", "s3://source/items", "items.csv", "--type=Item", "--key=id", "--allow-shrink"],
            ["mirror", "s3://source/items", "s3://mirror/items"],
        ):
            if site.hollowcast("setup", *command).wait(DEADLINE_S):
                sys.exit(f"error: {command[0]} has failed")

    def records_of(process: subprocess.Popen[bytes]) -> int:
        lines = process.communicate(timeout=DEADLINE_S)[0].splitlines()
        return int(json.loads(lines[-1])["records"]) if process.returncode == 0 else 0

    publish(5000)
    cache = site.cache()
    # Starting the processes takes a while. They all wait for their first answer until nginx continues.
    os.killpg(cache.process.pid, signal.SIGSTOP)
    processes = [site.watch(cache.url("items"), "--until=1", "--log=error") for _ in range(hosts)]
    connection = re.compile(f" 0100007F:{cache.port:04X} 01 ")
    until(lambda: len(connection.findall(Path("/proc/net/tcp").read_text())) >= hosts, "the hosts")
    os.killpg(cache.process.pid, signal.SIGCONT)
    loaded = sum(records_of(process) == 5000 for process in processes)
    [snapshot] = (site.folder / "data/mirror/items/snapshots").iterdir()
    # The log of the store has no lengths of answers. That of nginx has them, with their headers.
    asked = [it for it in site.requests() if it.address == cache.address and "snapshots/" in it.key]
    lengths = re.findall(r"/snapshots/\S+ (\d+)", (cache.folder / "fetches.log").read_text())
    assert len(lengths) == len(asked), f"nginx has logged {len(lengths)} requests, and the store {len(asked)}"
    sent, size = sum(map(int, lengths)), snapshot.stat().st_size
    print(f"{loaded} of {hosts} new hosts have loaded a snapshot of {size} bytes, of which the store has sent {sent}")
    follower = site.watch(f"https://127.0.0.1:{cache.tls_port}/items", "--until=2")
    publish(4000)
    refused = [("GET", "/?list-type=2"), ("GET", "/items/hints/announced"), ("PUT", "/items/mirror/tail")]
    assert [status_of(cache.port, method, path) for method, path in refused] == [404, 404, 403]
    assert records_of(follower) == 4000, "the second version must arrive"
    assert records_of(site.watch(cache.url("items"), "--until=2")) == 4000, "a new host must warm the cache"
    for outage in (signal.SIGSTOP, signal.SIGKILL):
        site.store.send_signal(outage)
        time.sleep(2)  # The cached tail expires.
        assert status_of(cache.port, "GET", "/items/mirror/tail") == 200, f"the tail must outlast {outage.name}"
        assert records_of(site.watch(cache.url("items"), "--until=2")) == 4000, "a new host must start"
    return [loaded == hosts and sent >= size, check("copies of the snapshot", sent / size, 2)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path, help="the program hollowcast")
    parser.add_argument("--seconds", type=int, default=300, help="how long the fleets follow; 0 skips that")
    parser.add_argument("--hosts", type=int, default=200, help="the hosts that start at once; 0 skips that")
    options = parser.parse_args()
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with tempfile.TemporaryDirectory() as folder, ExitStack() as stack:
        site = Site(options.program.resolve(), Path(folder), stack)
        results = asyncio.run(follow(site, options.seconds)) if options.seconds else []
        results += start_at_once(site, options.hosts) if options.hosts else []
    sys.exit(not all(results))


if __name__ == "__main__":
    main()
