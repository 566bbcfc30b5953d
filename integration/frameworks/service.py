"""Runs shop.py in a server, on a dataset of its own."""

import contextlib
import http.client
import os
import signal
import socket
import subprocess
import time
import uuid
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from broker import celery_in

DEADLINE_SECONDS = 90


class Answer(NamedTuple):
    price: int
    process: int


def wait_for[T](what: str, attempt: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + DEADLINE_SECONDS
    while not (result := attempt()):
        assert time.monotonic() < deadline, f"waited in vain for {what}"
        time.sleep(0.2)
    return result


class Service:
    def __init__(self, command: str, folder: Path) -> None:
        with socket.create_server(("127.0.0.1", 0)) as listener:
            self.port = listener.getsockname()[1]
        self.command, self.folder = command.format(port=self.port).split(), folder
        self.log = folder / "server.log"
        self.celery = celery_in(folder) if self.command[0] == "celery" else None
        self.servers: list[subprocess.Popen[bytes]] = []

    def publish(self, price: int) -> None:
        (self.folder / "prices.csv").write_text(f"sku,price\nT-1,{price}\n")
        arguments = ["publish", "./prices", "Price=prices.csv", "--key=sku", "--state-dir=producer"]
        command = [os.environ["HOLLOWCAST_PROGRAM"], *arguments]
        subprocess.run(command, cwd=self.folder, check=True, capture_output=True)

    def start(self) -> subprocess.Popen[bytes]:
        environment = {
            "PATH": os.environ["PATH"],
            "PYTHONPATH": f"{Path(__file__).parent}:{os.environ['PYTHONPATH']}",
            "HOME": str(self.folder),
        }
        with open(self.log, "a") as log:
            server = subprocess.Popen(
                self.command,
                cwd=self.folder,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
        self.servers.append(server)
        return server

    def send(self, action: str) -> bytes:
        """Returns nothing after a failure. Celery is only waited for if the action has an answer."""
        if self.celery:
            file = self.folder / str(uuid.uuid4())
            file.touch()
            self.celery.send_task("task", [action, str(file)], time_limit=3 if action == "hang" else None)
            return wait_for("the task", file.read_bytes) if action == "price" else b""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=DEADLINE_SECONDS)
        with contextlib.closing(connection), contextlib.suppress(OSError, http.client.HTTPException):
            connection.request("GET", f"/{action}")
            response = connection.getresponse()
            return response.read() if response.status == 200 else b""
        return b""

    def ask(self) -> Answer:
        return Answer(*map(int, wait_for("an answer", lambda: self.send("price")).split()))

    def reach(self, price: int) -> None:
        wait_for(f"the price {price}", lambda: self.ask().price == price)

    def stop(self) -> None:
        """Stops gracefully. Each consumer that has crashed, or has not left, still has its report then."""
        self.servers[-1].terminate()
        self.servers[-1].wait(DEADLINE_SECONDS)
        wait_for("an empty fleet", lambda: not list(self.folder.glob("prices/fleet/*")))
        assert "panicked" not in self.log.read_text(), "the extension has panicked"

    def kill(self) -> None:
        for server in self.servers:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(server.pid, signal.SIGKILL)
            server.wait()
