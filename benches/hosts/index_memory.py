#!/usr/bin/env python3
"""Measures the time and the private memory in which programs build an index on long texts. Needs Linux.

Each program starts `serve` on a host that has the records already, so the time until it is ready is that of the
index. The name of the run is the hash of its bytes.
"""

import argparse
import os
import random
import socket
import statistics
import subprocess
import tempfile
import time
import urllib.request
from pathlib import Path


def is_ready(port: int) -> bool:
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with direct.open(f"http://127.0.0.1:{port}/readyz", timeout=1):
            return True
    except OSError:
        return False


def private_bytes(process: int) -> int:
    lines = Path(f"/proc/{process}/status").read_text().splitlines()
    return sum(int(line.split()[1]) << 10 for line in lines if line.startswith("RssAnon:"))


def start(program: str, folder: Path, variables: dict[str, str]) -> tuple[float, int]:
    """Returns the seconds until the service is ready, and its most private memory."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    command = [program, "serve", str(folder / "texts"), "--state-dir", str(folder / "state")]
    command += ["--listen", f"127.0.0.1:{port}", "--log", "error"]
    began, peak = time.monotonic(), 0
    with subprocess.Popen(command, env=os.environ | variables, stdout=subprocess.DEVNULL) as service:
        try:
            while not is_ready(port):
                if service.poll() is not None or time.monotonic() - began > 600:
                    raise SystemExit(f"{program} does not become ready")
                for _ in range(5):
                    peak = max(peak, private_bytes(service.pid))
                    time.sleep(0.002)
            return time.monotonic() - began, max(peak, private_bytes(service.pid))
        finally:
            service.kill()


def publish(program: str, folder: Path, records: int, length: int, shared: int) -> None:
    source, numbers = folder / "texts.csv", random.Random(1)
    with source.open("w") as file:
        file.write("id,text\n")
        for number in range(records):
            file.write(f"{number},{('x' * shared + numbers.randbytes(length // 2 + 1).hex())[:length]}\n")
    command = [program, "publish", str(folder / "texts"), str(source), "--type=Note", "--key=id", "--packed=false"]
    subprocess.run([*command, "--state-dir", str(folder / "state")], check=True, stdout=subprocess.DEVNULL)
    source.unlink()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", nargs="+", metavar="PROGRAM", help="a build of hollowcast")
    parser.add_argument("--kind", choices=["sorted", "hash", "unique"], default="sorted")
    parser.add_argument("--records", type=int, default=500_000)
    parser.add_argument("--length", type=int, default=400, help="the bytes of a text")
    parser.add_argument("--shared", type=int, default=1, help="the bytes with which all texts begin")
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    index = {f"HOLLOWCAST_INDEXES_{options.kind.upper()}": "texts/Note/text"}
    results: dict[str, list[tuple[float, int, str]]] = {program: [] for program in options.programs}
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        publish(options.programs[0], folder, options.records, options.length, options.shared)
        start(options.programs[0], folder, {})
        records = set(folder.glob("state/segments/*"))
        for program in options.programs * options.rounds:
            seconds, peak = start(program, folder, index)
            built = set(folder.glob("state/segments/*")) - records
            results[program].append((seconds, peak, max(built, key=os.path.getsize).name))
            for file in built:
                file.unlink()
    for program, rounds in results.items():
        times, peaks, runs = zip(*rounds, strict=True)
        print(f"{program}: {statistics.median(times):.3f} s, {max(peaks) / 2**20:.1f} MiB private, run {runs[0]}")


if __name__ == "__main__":
    main()
