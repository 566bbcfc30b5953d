"""The folder of a trial, with its certificates and processes."""

import os
import socket
import subprocess
import time
import urllib.request
from collections.abc import Callable
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
SERVERS = Path(os.environ.get("HOLLOWCAST_SERVERS", ROOT / "target/servers"))
ROLES = ("producer", "consumer")
DEADLINE_SECONDS = 240


def until(holds: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + DEADLINE_SECONDS
    while not holds():
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting until {what}")
        time.sleep(0.5)


def answer_of(port: int, path: str) -> str:
    """Returns the body of a successful GET request, or else an empty string."""
    try:
        with urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=DEADLINE_SECONDS) as answer:
            return str(answer.read(), "utf-8")
    except OSError:
        return ""


class Site:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.environment = {"PATH": os.environ["PATH"], "HOME": str(folder)}
        self.running: dict[str, subprocess.Popen[bytes]] = {}
        self.authority, self.certificate, self.key = folder / "ca.crt", folder / "public.crt", folder / "private.key"
        new = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
        self.run(
            *new, "-subj", "/CN=ca", "-keyout", "ca.key", "-out", self.authority, "-addext", "keyUsage=keyCertSign"
        )
        new += ["-addext", "basicConstraints=CA:FALSE", "-addext", "subjectAltName=IP:127.0.0.1", "-subj", "/CN=server"]
        self.run(*new, "-keyout", self.key, "-out", self.certificate, "-CA", self.authority, "-CAkey", "ca.key")

    def write(self, name: str, text: str) -> Path:
        """Replaces a file atomically."""
        path, draft = self.folder / name, self.folder / "draft"
        path.parent.mkdir(parents=True, exist_ok=True)
        draft.write_text(text)
        return draft.replace(path)

    def attempt(self, *command: str | Path, **variables: str) -> subprocess.CompletedProcess[str]:
        result = subprocess.run(
            command,
            cwd=self.folder,
            env=self.environment | variables,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=DEADLINE_SECONDS,
            check=False,
        )
        with (self.folder / "commands.log").open("a") as log:
            print("$", *command, f"\n{result.stdout}", file=log)
        return result

    def run(self, *command: str | Path, **variables: str) -> str:
        result = self.attempt(*command, **variables)
        assert result.returncode == 0, f"{command} failed:\n{result.stdout}"
        return result.stdout

    def start(self, name: str, port: int, *command: str | Path, **variables: str) -> None:
        """Starts a server, and waits until it listens."""
        with (self.folder / f"{name}.log").open("a") as log:
            process = subprocess.Popen(
                command, cwd=self.folder, env=self.environment | variables, stdout=log, stderr=log
            )
        self.running[name] = process

        def listens() -> bool:
            assert process.poll() is None, f"{name} has exited"
            with socket.socket() as probe:
                return probe.connect_ex(("127.0.0.1", port)) == 0

        until(listens, f"{name} listens")

    def stop(self, name: str) -> None:
        self.running[name].terminate()
        self.running.pop(name).wait(DEADLINE_SECONDS)

    def print_logs(self) -> None:
        for log in sorted(self.folder.glob("*.log")):
            print(f"--- {log.name}", *log.read_text(errors="replace").splitlines()[-30:], sep="\n")

    def close(self) -> None:
        for process in self.running.values():
            process.kill()
            process.wait()
