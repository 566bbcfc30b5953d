"""A producer, and the processes that follow it one version at a time."""

import asyncio
import errno
import json
import os
import random
import signal
import socket
import subprocess
import sys
from collections.abc import Callable
from contextlib import ExitStack, suppress
from pathlib import Path
from typing import Any
from urllib.request import ProxyHandler, build_opener

from .store import Store

SOURCE, MIRROR = "s3://source/items", "s3://mirror/items"
# These read the manifest of each version. The controller reads only the log.
CONSUMERS = ["serve", "agent", "mirror"]
FOLLOWERS = [*CONSUMERS, "controller"]
DEADLINE_S = 900
RECORDS = 500
# The trial writes each version into a named pipe, so it sets the pace and knows the content.
PRODUCER = """
dataset = "{dataset}"
snapshot_every = 128
http.listen = "127.0.0.1:0"
log.level = "warn"
retention.every = "20s"
retention.max_age = "{max_age}"
[source]
command = "exec cat feed"
format = "csv"
delimiter = ","
type = "Item"
key = ["id"]
every = "1ms"
"""


def free_port() -> int:
    with socket.socket() as listener:
        listener.bind(("127.0.0.1", 0))
        return int(listener.getsockname()[1])


def end(process: subprocess.Popen[bytes]) -> None:
    if process.poll() is None:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
        process.wait()


class Site:
    """In each version, the price of item 0 is the number of the version. All processes end with `stack`."""

    def __init__(self, program: Path, folder: Path, store: Store, store_port: int, stack: ExitStack) -> None:
        self.program, self.folder, self.store, self.store_port, self.stack = program, folder, store, store_port, stack
        self.version, self.serve_port = 0, free_port()
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        codes = random.Random(1)
        self.rows = "".join(f"{key},{key},x{codes.randbytes(24).hex()}\n" for key in range(1, RECORDS))

    def variables(self, role: str) -> dict[str, str]:
        return {
            "PATH": os.environ["PATH"],
            "AWS_ENDPOINT": f"http://127.0.0.1:{self.store_port}",
            "AWS_ACCESS_KEY_ID": role,
            "AWS_SECRET_ACCESS_KEY": "unchecked",
            "AWS_REGION": "us-east-1",
            # glibc keeps freed memory in an arena for each thread, and a busy machine makes it open more of them.
            "MALLOC_ARENA_MAX": "1",
            "HOLLOWCAST_PROGRAM": str(self.program),
            "HOLLOWCAST_STATE_DIR": str(self.folder / "state" / role),
        }

    def start(self, role: str, *command: str | Path, output: int = subprocess.DEVNULL) -> None:
        self.processes[role] = subprocess.Popen(
            command,
            cwd=self.folder,
            env=self.variables(role),
            stdin=subprocess.PIPE,
            stdout=output,
            start_new_session=True,
        )
        self.stack.callback(end, self.processes[role])

    async def start_all(self, reader: Path, max_age: str) -> dict[str, int]:
        """Publishes two versions, and returns the ids of all processes."""
        os.mkfifo(self.folder / "feed")
        (self.folder / "produce.toml").write_text(PRODUCER.format(dataset=SOURCE, max_age=max_age))
        self.start("produce", self.program, "produce", "--config=produce.toml")
        await self.feed()
        await self.until(lambda: "source/items/hints/announced" in self.store.objects, "the first version")
        listen = f"--listen=127.0.0.1:{self.serve_port}"
        self.start("serve", self.program, "serve", SOURCE, "--poll=1ms", "--log=warn", listen)
        self.start("agent", reader, SOURCE, output=subprocess.PIPE)
        self.start("mirror", self.program, "mirror", SOURCE, MIRROR, "--follow", "--poll=1ms")
        self.start("controller", self.program, "rollout", "run", SOURCE, "--poll=1ms")
        await self.until(self.is_followed, "the start of the followers")
        await self.publish()
        ids = {role: process.pid for role, process in self.processes.items()}
        # The reader starts its agent, which sends the requests.
        threads = Path(f"/proc/{ids['agent']}/task").iterdir()
        [agent] = [child for thread in threads for child in (thread / "children").read_text().split()]
        return ids | {"agent": int(agent), "Go reader": ids["agent"]}

    async def publish(self) -> None:
        """Publishes a version, and waits until all followers ask for the next one."""
        await self.feed()
        await self.until(self.is_followed, f"the followers of version {self.version}")

    def is_followed(self) -> bool:
        has_version = all(self.store.versions[role] >= self.version for role in CONSUMERS)
        return has_version and len(self.store.held) == len(FOLLOWERS)

    async def feed(self) -> None:
        self.version += 1
        async with asyncio.timeout(DEADLINE_S):
            while (pipe := self.open_feed()) is None:
                self.check_processes()
                await asyncio.sleep(0.001)
        # A version fits the buffer of the pipe.
        os.write(pipe, f"id,price,code\n0,{self.version},x\n{self.rows}".encode())
        os.close(pipe)

    def open_feed(self) -> int | None:
        """Returns None until the producer's command reads the pipe."""
        try:
            return os.open(self.folder / "feed", os.O_WRONLY | os.O_NONBLOCK)
        except OSError as error:
            if error.errno != errno.ENXIO:
                raise
            return None

    async def until(self, holds: Callable[[], bool], what: str) -> None:
        clock = asyncio.get_running_loop().time
        deadline = clock() + DEADLINE_S
        while not holds():
            if clock() > deadline:
                sys.exit(f"error: waited {DEADLINE_S} s for {what}")
            self.store.has_changed.clear()
            try:
                async with asyncio.timeout(0.1):
                    await self.store.has_changed.wait()
            except TimeoutError:
                self.check_processes()

    def check_processes(self) -> None:
        for role, process in self.processes.items():
            if process.poll() is not None:
                sys.exit(f"error: {role} has ended with status {process.returncode}")

    async def run(self, *arguments: str) -> Any:
        """Runs a command, and returns its JSON. Returns its message instead if it fails."""
        command, variables = [str(self.program), *arguments, "--json"], self.variables("operator")
        done = await asyncio.to_thread(
            lambda: subprocess.run(
                command, env=variables, capture_output=True, text=True, timeout=DEADLINE_S, check=False
            )
        )
        return done.stderr if done.returncode else json.loads(done.stdout)

    def served_prices(self) -> list[int]:
        """Asks `serve` and the Go reader for the price of item 0."""
        url = f"http://127.0.0.1:{self.serve_port}/api/items/Item/0"
        with build_opener(ProxyHandler({})).open(url, timeout=DEADLINE_S) as answer:
            served = json.load(answer)["price"]
        reader = self.processes["agent"]
        assert reader.stdin and reader.stdout
        reader.stdin.write(b"\n")
        reader.stdin.flush()
        return [served, int(reader.stdout.readline())]
