"""Asks `serve` for the countries of addresses in the files of tor-geoipdb, and compares with a search in Python.

Usage: reference_addresses.py PROGRAM [ADDRESSES]. ADDRESSES is their number for each family, 100,000 by default.
Needs apt-get with its lists of packages, and dpkg-deb. Nothing is installed.
"""

import json
import os
import random
import re
import subprocess
import sys
import tempfile
import time
from bisect import bisect_right
from collections.abc import Callable, Iterator
from http.client import HTTPConnection
from ipaddress import IPv4Address, IPv6Address
from itertools import cycle, islice, pairwise
from pathlib import Path

Range = tuple[int, int, str]

INDEX = "interval Range/first+last"
PATIENCE_SECONDS = 300


def read(path: Path, number: Callable[[str], int]) -> list[Range]:
    rows = [line.split(",") for line in path.read_text("ascii").splitlines() if not line.startswith("#")]
    ranges = sorted((number(first), number(last), country) for first, last, country in rows)
    if any(left[1] >= right[0] for left, right in pairwise(ranges)):
        sys.exit(f"{path.name} has ranges that overlap, which this script cannot search")
    return ranges


def draw(ranges: list[Range], chance: random.Random) -> Iterator[int]:
    """Yields addresses from within the ranges, from within the gaps, and the ends of both."""
    gaps = [(left[1] + 1, right[0] - 1) for left, right in pairwise(ranges) if left[1] + 1 < right[0]]
    for spans in cycle([[span[:2] for span in ranges], [(0, ranges[0][0] - 1), *gaps]]):
        first, last = chance.choice(spans)
        yield from (first, chance.randint(first, last), last)


def search(ranges: list[Range], address: int) -> list[str]:
    begun = bisect_right(ranges, address, key=lambda span: span[0])
    return [country for _, last, country in ranges[max(begun - 1, 0) : begun] if address <= last]


def connect(log: Path, service: subprocess.Popen[bytes]) -> HTTPConnection:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while time.monotonic() < deadline and service.poll() is None:
        if port := re.search(r"http://127\.0\.0\.1:(\d+)\s", log.read_text("utf-8")):
            connection = HTTPConnection("127.0.0.1", int(port[1]), timeout=PATIENCE_SECONDS)
            connection.request("GET", "/readyz")
            answer = connection.getresponse()
            answer.read()
            if answer.status == 200:
                return connection
            connection.close()
        time.sleep(0.2)
    sys.exit(f"the service is not ready:\n{log.read_text('utf-8')}")


def check(connection: HTTPConnection, ranges: list[Range], family: type[IPv4Address | IPv6Address], count: int) -> bool:
    hits, different = 0, 0
    for address in islice(draw(ranges, random.Random(1)), count):
        connection.request("GET", f"/api/countries/Range?containing=first,last={family(address)}")
        page, expected = json.load(connection.getresponse()), search(ranges, address)
        found = [record["country"] for record in page.get("records", [])]
        hits += len(expected)
        if (found, page.get("matches"), page.get("index")) != (expected, len(expected), INDEX):
            different += 1
            if different <= 5:
                print(f"{family(address)}: expected {expected}, found {page}")
    print(f"{family.__name__}: {len(ranges)} ranges, {count} addresses, {hits} in a range, {different} different")
    return different == 0 and 0 < hits < count


def main() -> None:
    program, count = Path(sys.argv[1]).resolve(), int(sys.argv[2]) if len(sys.argv) > 2 else 100_000
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        subprocess.run(["apt-get", "-qq", "download", "tor-geoipdb"], cwd=folder, check=True)
        subprocess.run(["dpkg-deb", "--extract", next(folder.glob("*.deb")), folder], check=True)
        four, six = folder / "usr/share/tor/geoip", folder / "usr/share/tor/geoip6"
        (folder / "ranges.csv").write_bytes(four.read_bytes() + six.read_bytes())
        environment = os.environ | {
            "HOLLOWCAST_STATE_DIR": str(folder / "state"),
            "HOLLOWCAST_INDEXES_INTERVAL": "countries/Range/first+last",
        }
        publish = "publish ./countries ranges.csv --type Range --key first --names first,last,country --comment #"
        columns = ["--column", "first=ip", "--column", "last=ip"]
        subprocess.run([program, *publish.split(), *columns], cwd=folder, env=environment, check=True)
        ipv4, ipv6 = read(four, int), read(six, lambda text: int(IPv6Address(text)))
        log, serve = folder / "log", [str(program), "serve", "./countries", "--listen", "127.0.0.1:0"]
        with (
            log.open("wb") as output,
            subprocess.Popen(serve, cwd=folder, env=environment, stdout=output, stderr=output) as service,
        ):
            try:
                connection = connect(log, service)
                results = [check(connection, ipv4, IPv4Address, count), check(connection, ipv6, IPv6Address, count)]
                connection.close()
            finally:
                service.terminate()
    sys.exit(0 if all(results) else "some answers differ")


if __name__ == "__main__":
    main()
