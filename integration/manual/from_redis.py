"""Runs the commands of docs/from-redis.md against a Redis server of its own, and compares their output.

The page has the notation of cli/tests/cli/guide.rs, but `...` may also stand for a part of a line.
`scripts/servers.sh redis` installs the server.

Usage: from_redis.py HOLLOWCAST
"""

import os
import re
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
REDIS = (ROOT / os.environ.get("HOLLOWCAST_SERVERS", "target/servers") / "redis/bin").resolve()
DEADLINE_S = 120


def free_port() -> int:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return int(listener.getsockname()[1])


def wait_until_ready(server: subprocess.Popen[bytes], log: Path) -> None:
    """Reads the log instead of connecting, because the page must never reach another server on that port."""
    end = time.monotonic() + DEADLINE_S
    while "Ready to accept connections" not in log.read_text():
        if server.poll() is not None or time.monotonic() > end:
            sys.exit(f"error: Redis did not start:\n{log.read_text()}")
        time.sleep(0.05)


def follow(page: str, folder: Path, environment: dict[str, str]) -> int:
    """Writes the files of a page, runs its commands, and returns their number."""
    count = 0
    for info, block in re.findall(r"^```([^\n]+)\n(.*?)^```$", page, re.DOTALL | re.MULTILINE):
        language, _, name = info.partition(" ")
        if name:
            (folder / name).write_text(block)
        if language != "console":
            continue
        for step in re.split(r"^\$ ", block, flags=re.MULTILINE)[1:]:
            command, _, expected = step.partition("\n")
            shell = ["sh", "-c", f"exec 2>&1; {command}"]
            found = subprocess.run(
                shell, cwd=folder, env=environment, stdout=subprocess.PIPE, timeout=DEADLINE_S, check=False
            ).stdout.decode()
            if not re.fullmatch(".*".join(map(re.escape, expected.split("..."))), found, re.DOTALL):
                sys.exit(f"error: `{command}` printed\n{found}but the page has\n{expected}")
            count += 1
    return count


def main() -> None:
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    program = Path(sys.argv[1]).resolve()
    if not program.is_file():
        sys.exit(f"error: {program} is missing; build it with `cargo build`")
    if not (REDIS / "redis-server").exists():
        sys.exit(f"error: {REDIS} has no redis-server; run `scripts/servers.sh redis`")
    with tempfile.TemporaryDirectory() as name:
        folder, port = Path(name), free_port()
        (folder / "hollowcast").symlink_to(program)
        environment = {
            "PATH": f"{folder}:{REDIS}:{os.environ['PATH']}",
            "HOLLOWCAST_STATE_DIR": str(folder / "state"),
            "REDIS_URL": f"redis://127.0.0.1:{port}",
        }
        log = folder / "redis.log"
        log.touch()
        options = ["--bind", "127.0.0.1", "--port", str(port), "--save", "", "--logfile", str(log)]
        with subprocess.Popen([str(REDIS / "redis-server"), *options], cwd=folder) as server:
            try:
                wait_until_ready(server, log)
                count = follow((ROOT / "docs/from-redis.md").read_text("utf-8"), folder, environment)
            finally:
                server.kill()
    if count == 0:
        sys.exit("error: docs/from-redis.md has no commands")
    print(f"all {count} commands of docs/from-redis.md printed what the page says")


if __name__ == "__main__":
    main()
