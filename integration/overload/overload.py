"""Floods `serve` with its most expensive requests, in a cgroup with the memory that docs/sizing.md advises.

One process gets all kinds of requests, one kind after the other and then all together. It must survive, answer or refuse
each request, and answer all lookups meanwhile. It runs only on Linux.
"""

import argparse
import asyncio
import json
import os
import socket
import subprocess
import sys
import tempfile
import time
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from itertools import cycle, islice
from pathlib import Path
from urllib.parse import urlencode

DEADLINE_S = 120
PEOPLE = "/people/Person"
# The outcome of a request whose connection was closed before the status.
CLOSED = 0
# What can happen to any upload: a refusal, a timeout, or the end of a connection that seems slow.
OVERLOAD = (503, 504, CLOSED)


@dataclass(frozen=True)
class Request:
    path: str
    body: bytes = b""
    # For how long the client stops, before the last byte of its body or else after the status.
    pause_s: float = 0
    # The outcomes that are right. A search that has run out of time has the status 504.
    outcomes: tuple[int, ...] = (200, 503, 504)


def search(path: str, **parameters: str | int) -> Request:
    return Request(f"{path}?{urlencode(parameters)}")


def batch(keys: list[object], pause_s: float = 0, outcomes: tuple[int, ...] = (200, 413, *OVERLOAD)) -> Request:
    return Request(f"/api{PEOPLE}", json.dumps(keys, separators=(",", ":")).encode(), pause_s, outcomes)


def kinds(records: int) -> dict[str, Request]:
    def through_references(count: int) -> str:
        return " ".join(f"{'manager.' * 8}name!=x{number}" for number in range(count))

    # Each reference takes a byte for each record, and a search may take 32 MiB.
    most_filters = max(1, min(100, (32 << 20) // (8 * records)))
    return {
        "ordinary batches": batch(list(range(600)), outcomes=(200,)),
        "ordinary searches": Request(f"/api{PEOPLE}?q=id%3D7", outcomes=(200,)),
        "batches of the most keys": batch([0] * 520_000),
        "batches of large answers": batch([key % records for key in range(140_000)]),
        "batches that stop uploading": batch(list(range(records, records + 110_000)), pause_s=3),
        "batches of nested values": batch([[{"": 0}] * 140_000], outcomes=(422, *OVERLOAD)),
        "filters through references": search(f"/api{PEOPLE}", q=through_references(most_filters)),
        "sorts": search(f"/api{PEOPLE}", sort="-note,name", after=10_000, limit=1000),
        "word searches": search(f"/api{PEOPLE}", q=" ".join(["tea"] * 31 + ["none"])),
        "exports": search(PEOPLE, format="csv", q="id<20000", sort="note"),
        "comparisons": search("/api/people/diff/1/2", limit=1000),
        "comparisons of the web UI": Request("/people/diff/1/2"),
        "histories of a large record": Request("/api/people/Letter/1/history"),
        "pages of a large record": Request("/people/Letter/1"),
        "unread lookups of a large record": Request("/api/people/Letter/1", pause_s=3),
    }


def publish(program: str, folder: Path, records: int) -> None:
    """Publishes two versions of people with managers, and of one letter that has 1.2 MB as JSON."""
    people, letters = folder / "people.csv", folder / "letters.jsonl"
    for version in 1, 2:
        with people.open("w") as file:
            file.write("id,manager,name,note\n")
            for key in range(records):
                note = f"{'tea ' * 30}{key * version if key % 5 == 0 else key}"
                file.write(f"{key},{(key * 7919 + 13) % records},n{key % 977},{note}\n")
        letters.write_text(json.dumps({"id": 1, "text": chr(version) * 200_000}))
        command = [program, "publish", str(folder / "people"), f"Person={people}", f"Letter={letters}"]
        if version == 1:
            command += ["--key=Person=id", "--key=Letter=id", "--reference=Person.manager=Person"]
        subprocess.run([*command, "--state-dir", str(folder / "publisher")], check=True, timeout=10 * DEADLINE_S)


@contextmanager
def cgroup(parent: Path | None) -> Iterator[Path]:
    """Yields the file with the limit of a new memory cgroup of version 1 or 2, without swap."""
    advice = "give --cgroup a folder in which you may create memory cgroups"
    own = [line.partition(":memory:")[2] for line in Path("/proc/self/cgroup").read_text().splitlines()]
    if parent is None and not any(own):
        sys.exit(f"error: {advice}")
    folder = (parent or Path(f"/sys/fs/cgroup/memory{max(own)}")) / f"hollowcast-overload-{os.getpid()}"
    folder.mkdir()
    try:
        for limit, swap in ("memory.limit_in_bytes", "memory.swappiness"), ("memory.max", "memory.swap.max"):
            if (folder / limit).exists():
                # A system without swap may lack this file.
                with suppress(OSError):
                    (folder / swap).write_text("0")
                yield folder / limit
                return
        sys.exit(f"error: {advice}")
    finally:
        folder.rmdir()


class Server:
    """A running `serve`."""

    def __init__(self, process: subprocess.Popen[bytes], port: int) -> None:
        self.process, self.port = process, port

    async def ask(self, request: Request, answer: bytearray | None = None) -> int:
        """Returns the outcome of a request, and appends the rest of the response to `answer`."""
        reader, writer = await asyncio.open_connection("127.0.0.1", self.port)
        head = f"{'POST' if request.body else 'GET'} {request.path} HTTP/1.1\r\nHost: localhost\r\nConnection: close"
        status = CLOSED
        try:
            writer.write(f"{head}\r\nContent-Length: {len(request.body)}\r\n\r\n".encode())
            if request.body:
                writer.write(memoryview(request.body)[:-1])
                await asyncio.sleep(request.pause_s)
                writer.write(request.body[-1:])
            status = int((await reader.readline())[9:12] or CLOSED)
            await asyncio.sleep(0 if request.body else request.pause_s)
            while piece := await reader.read(1 << 20):
                if answer is not None:
                    answer += piece
        except ConnectionError:
            pass
        finally:
            writer.close()
        return status

    async def await_start(self) -> int:
        """Returns the size of the dataset."""
        async with asyncio.timeout(DEADLINE_S):
            while self.process.poll() is None:
                with suppress(ConnectionRefusedError):
                    if await self.ask(Request(f"/api{PEOPLE}/0")) == 200:
                        await self.ask(Request("/api"), answer := bytearray())
                        return int(json.loads(answer.partition(b"\r\n\r\n")[2])["datasets"][0]["memory_bytes"])
                await asyncio.sleep(0.1)
        sys.exit("error: serve does not start")

    def private_mib(self) -> int:
        if self.process.poll() is not None:
            sys.exit(f"error: serve has ended with the status {self.process.returncode}")
        status = Path(f"/proc/{self.process.pid}/status").read_text()
        return int(status.partition("RssAnon:")[2].partition("kB")[0] or 0) >> 10

    async def flood(self, name: str, requests: list[Request]) -> bool:
        """Sends all requests at once, and looks a record up until they have ended. Returns whether all was right."""
        outcomes = asyncio.gather(*map(self.ask, requests))
        lookups, slowest_s, peak_mib = Counter[int](), 0.0, 0

        async def look_up() -> None:
            nonlocal slowest_s
            while not outcomes.done():
                begun = time.monotonic()
                lookups[await self.ask(Request(f"/api{PEOPLE}/7"))] += 1
                slowest_s = max(slowest_s, time.monotonic() - begun)
                await asyncio.sleep(0.05)

        async with asyncio.timeout(DEADLINE_S):
            looking = asyncio.create_task(look_up())
            while not looking.done():
                peak_mib = max(peak_mib, self.private_mib())
                await asyncio.sleep(0.01)
            await looking
        print(
            f"{name}: at most {peak_mib} MiB private, outcomes {dict(Counter(await outcomes))}, "
            f"lookups {dict(lookups)} in at most {slowest_s:.2f} s",
            flush=True,
        )
        pairs = zip(requests, await outcomes, strict=True)
        is_right = all(outcome in request.outcomes for request, outcome in pairs)
        # If all are refused, the work of the flood before has not stopped.
        return is_right and set(await outcomes) != {503} and set(lookups) == {200}


async def try_all(server: Server, limit: Path, options: argparse.Namespace) -> None:
    advised = await server.await_start() * 5 // 4 + (256 << 20)
    limit.write_text(str(advised))
    print(f"the limit is {advised >> 20} MiB, and the idle service has {server.private_mib()} MiB private")
    requests = kinds(options.records)
    floods = {name: [request] for name, request in requests.items()}
    floods["all expensive kinds"] = [request for request in requests.values() if 503 in request.outcomes]
    failed = [
        name
        for name, flood in floods.items()
        if options.only in name and not await server.flood(name, list(islice(cycle(flood), options.clients)))
    ]
    if failed:
        sys.exit(f"error: wrong outcomes or failed lookups with {', '.join(failed)}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", help="the program hollowcast")
    parser.add_argument("--records", type=int, default=100_000, help="people in the dataset; default: 100000")
    parser.add_argument("--clients", type=int, default=300, help="requests at the same time; default: 300")
    parser.add_argument("--only", default="", help="send only the kinds whose names contain this text")
    parser.add_argument("--cgroup", type=Path, help="where to create the cgroup; default: in that of this process")
    options = parser.parse_args()
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
    with tempfile.TemporaryDirectory() as folder, cgroup(options.cgroup) as limit:
        publish(options.program, Path(folder), options.records)
        # A page belongs to the cgroup that first touches it, so the process joins before it starts.
        joined = ["sh", "-c", 'echo $$ > "$0" && exec "$@"', str(limit.with_name("cgroup.procs")), options.program]
        command = [*joined, "serve", f"{folder}/people", f"--listen=127.0.0.1:{port}", "--log=warn"]
        with subprocess.Popen([*command, f"--state-dir={folder}/state"]) as process:
            try:
                asyncio.run(try_all(Server(process, port), limit, options))
            finally:
                process.kill()


if __name__ == "__main__":
    main()
