"""Publishes the datasets of table.py, and runs its readers."""

import json
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, NamedTuple
from urllib.request import ProxyHandler, build_opener

HERE = Path(__file__).resolve().parent
BINDINGS = HERE.parents[1] / "bindings"
DEADLINE_SECONDS = 60
ITEMS = 100


def eventually[T](what: str, find: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + DEADLINE_SECONDS
    while not (found := find()):
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.1)
    return found


class Site:
    """The programs, the dataset `shop` with three versions, and the dataset `large` of 1.2 MB."""

    def __init__(self, folder: Path, build: Path) -> None:
        self.folder, self.program = folder, str(build / "hollowcast")
        suffix = "dylib" if sys.platform == "darwin" else "so"
        self.environment = {
            "PATH": os.environ["PATH"],
            "PYTHONPATH": str(folder),
            "HOLLOWCAST_PROGRAM": self.program,
            "HOLLOWCAST_ADDON": str(build / f"libhollowcast_node.{suffix}"),
        }
        if "LLVM_PROFILE_FILE" in os.environ:
            self.environment["LLVM_PROFILE_FILE"] = os.environ["LLVM_PROFILE_FILE"]
        package, classes = folder / "hollowcast", str(folder / "classes")
        shutil.copytree(BINDINGS / "python/hollowcast", package, ignore=shutil.ignore_patterns("*.so"))
        (package / "_native.abi3.so").symlink_to(build / f"libhollowcast_python.{suffix}")
        subprocess.run(["go", "build", "-buildvcs=false", "-o", folder / "probe"], cwd=HERE, check=True)
        sources = [HERE / "Probe.java", *BINDINGS.glob("java/src/main/java/hollowcast/*.java")]
        javac = ["javac", "-J-XX:TieredStopAtLevel=1", "-encoding", "UTF-8", "-d", classes]
        subprocess.run([*javac, *sources], check=True)
        self.commands = {
            "Rust": [str(build / "examples/settings-probe")],
            "Python": [sys.executable, str(HERE / "probe.py")],
            "Node.js": ["node", str(HERE / "probe.js")],
            "Go": [str(folder / "probe")],
            "Java": ["java", "-XX:TieredStopAtLevel=1", "-cp", classes, "Probe"],
            "serve": [self.program, "serve", "--listen=127.0.0.1:0"],
        }
        for version in (1, 2, 3):
            self.publish("shop", [f"red {version}"] * ITEMS, "Tag=items.csv", "--key=Tag=id", "--parts=2")
            self.run("mirror", "shop", f"mirror-{version}/shop")
        self.publish("large", ["x" + random.randbytes(6000).hex() for _ in range(ITEMS)])

    def publish(self, dataset: str, colours: list[str], *flags: str) -> None:
        rows = "".join(f"{key},{colour}\n" for key, colour in enumerate(colours))
        (self.folder / "items.csv").write_text("id,colour\n" + rows)
        # With packed snapshots, nothing would show whether a reader has obeyed a setting that packs its rows.
        self.run("publish", dataset, "Item=items.csv", *flags, "--key=Item=id", "--packed=false")

    def run(self, *arguments: str) -> str:
        command = [self.program, *arguments, "--state-dir=producer"]
        done = subprocess.run(
            command,
            cwd=self.folder,
            env={},
            capture_output=True,
            text=True,
            timeout=DEADLINE_SECONDS,
            check=False,
        )
        assert done.returncode == 0, done.stderr
        return done.stdout


class Mirror(ThreadingHTTPServer):
    """Serves `shop` up to a version, and counts the requests."""

    def __init__(self, site: Site) -> None:
        self.version, self.requests = 1, 0
        mirror = self

        class Handler(SimpleHTTPRequestHandler):
            def do_GET(self) -> None:
                mirror.requests += 1
                self.directory = str(site.folder / f"mirror-{mirror.version}")
                with suppress(ConnectionError):
                    super().do_GET()

            def log_message(self, format: str, *arguments: Any) -> None:
                pass

        super().__init__(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Status(NamedTuple):
    version: int
    types: int
    items: int
    is_packed: bool


class Probe:
    """A running reader. `folder` is its home and its working directory."""

    def __init__(self, site: Site, folder: Path) -> None:
        self.site, self.folder, self.mirror = site, folder, Mirror(site)

    def start(self, command: list[str], code: list[str], variables: dict[str, str]) -> None:
        with open(self.folder / "log", "a") as log:
            self.process = subprocess.Popen(
                command + self.arguments(code),
                cwd=self.folder,
                env=self.site.environment | variables | {"HOME": str(self.folder)},
                stdin=subprocess.PIPE,
                stdout=log,
                stderr=log,
                bufsize=0,
                start_new_session=True,
            )

    def stop(self) -> None:
        """Ends the reader and its agent."""
        with suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.communicate()
        self.mirror.shutdown()
        self.mirror.server_close()

    def arguments(self, code: list[str]) -> list[str]:
        return code

    def log(self) -> str:
        return (self.folder / "log").read_text()

    def status(self) -> Status:
        """Waits for a first version, and tells what the reader holds."""

        def answers() -> list[tuple[str, ...]]:
            assert self.process.poll() is None, "the reader has ended"
            return re.findall(r"^(\d+) (\d+) (\d+) (true|false)$", self.log(), re.MULTILINE)

        known = len(answers())
        assert self.process.stdin
        self.process.stdin.write(b"\n")
        version, types, items, packed = eventually("an answer", lambda: answers()[known:])[0]
        return Status(int(version), int(types), int(items), packed == "true")


class Serve(Probe):
    def arguments(self, code: list[str]) -> list[str]:
        flags = ["--config=serve.toml"]
        for name, value in (setting.split("=") for setting in code):
            if name == "unique":
                (self.folder / "serve.toml").write_text(f'indexes.unique = ["shop/Item/{value}"]')
            elif name == "part":
                flags += [f"--part={value}/2", "--partial-type=Item"]
            else:
                flags.append(f"--{name}={value}" + ("ms" if name in ("poll", "pace") else ""))
        return flags

    def get(self, path: str) -> str:
        url = eventually("a port", lambda: re.search(r"listening on (\S+)\n", self.log()))[1]
        with build_opener(ProxyHandler({})).open(url + path, timeout=DEADLINE_SECONDS) as answer:
            return str(answer.read().decode())

    def status(self) -> Status:
        current = eventually("a version", lambda: json.loads(self.get("/api"))["datasets"][0]["current"])
        records = {each["name"]: each["records"] for each in current["types"]}
        is_packed = "hollowcast_dataset_packed{" in self.get("/metrics")
        return Status(current["version"], len(records), records["Item"], is_packed)
