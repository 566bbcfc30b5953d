"""Builds a probe in each language, and talks to it. One process serves all datasets of a run.

A request is a line of words with tabs between them:

    open NAME URL PROGRAM FIELD=TYPE...   starts a named consumer that names these fields, and never polls
    refresh NAME                          lets it read the log
    look NAME                             does nothing
    close NAME
    publish URL SHAPE OPTIONS RECORD...   the options have commas between them, and each record is JSON

The answer is a line of JSON. It has the `error` of the request, if any, and the `warnings` that were logged
since the last answer. For a running consumer, it also has its `version`, its `records`, the `unfilled` fields
of its status, and its `metrics` as text. prices.py has further requests.
"""

import json
import os
import select
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

from model import GENERATED, declaration

HERE = Path(__file__).resolve().parent
BINDINGS = HERE.parents[1] / "bindings"
SERVERS = Path(os.environ.get("HOLLOWCAST_SERVERS", HERE.parents[1] / "target/servers")).resolve()
JAVA = ["java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]
DEADLINE_SECONDS = 180

Answer = dict[str, Any]


def poll[T](attempt: Callable[[], T], is_final: Callable[[T], bool], seconds: float = DEADLINE_SECONDS) -> T:
    """Returns the first final result, or the last one before the deadline."""
    deadline, pause = time.monotonic() + seconds, 0.005
    while not is_final(result := attempt()) and time.monotonic() < deadline:
        time.sleep(pause)
        pause = min(2 * pause, 0.2)
    return result


class Process:
    """A process with its children. Its messages go to the file `log`."""

    def __init__(self, command: list[str], log: Path, **options: Any) -> None:
        self.log = log
        with open(log, "w") as file:
            options.setdefault("stdout", file)
            self.child = subprocess.Popen(
                command, stdin=subprocess.PIPE, stderr=file, cwd=log.parent, start_new_session=True, **options
            )

    def logged(self) -> str:
        text = self.log.read_text()
        assert self.child.poll() is None, f"{self.log.name}: the process has ended: {text[-2000:]}"
        return text

    def wait_until_it_logs(self, text: str) -> str:
        logged = poll(self.logged, lambda logged: text in logged)
        assert text in logged, f"{self.log.name} lacks {text!r}: {logged[-2000:]}"
        return logged

    def stop(self, how: signal.Signals = signal.SIGKILL) -> None:
        with suppress(ProcessLookupError):
            os.killpg(self.child.pid, how)
        self.child.communicate(timeout=DEADLINE_SECONDS)


class Probe(Process):
    def __init__(self, command: list[str], log: Path, environment: dict[str, str] | None = None) -> None:
        super().__init__(command, log, env=environment, stdout=subprocess.PIPE, text=True)

    def ask(self, *words: str) -> Answer:
        assert self.child.stdin and self.child.stdout
        print(*words, sep="\t", file=self.child.stdin, flush=True)
        is_ready = select.select([self.child.stdout], [], [], DEADLINE_SECONDS)[0]
        line = self.child.stdout.readline() if is_ready else ""
        if not line:
            raise RuntimeError(f"no answer to {words}: {self.log.read_text()[-2000:]}")
        answer: Answer = json.loads(line)
        return answer


def generate_code(folder: Path, program: str) -> None:
    """Writes the code of each generated program of prices.py into a folder of its name."""

    def run(*arguments: str) -> None:
        done = subprocess.run([program, *arguments], cwd=folder, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stderr

    (folder / "sample.jsonl").write_text('{"id": 2, "price": 12}')
    for name, price in GENERATED.items():
        (folder / "declaration").write_text(declaration(price))
        sample = [f"samples/{name}", "--state-dir=samples/state"]
        run("publish", *sample, "Item=sample.jsonl", "--declare=declaration")
        run("generate", "go", *sample, f"--out={name}")
        run("generate", "java", *sample, "--out=.", f"--package={name}")
        run("generate", "ts", *sample, f"--out={name}")
    tsc = [str(SERVERS / "eslint/node_modules/.bin/tsc"), "--noCheck", "--module", "node16"]
    subprocess.run([*tsc, *(f"{name}/tables.ts" for name in GENERATED)], cwd=folder, check=True)
    overlay = {str(HERE / name / "tables.go"): str(folder / name / "tables.go") for name in GENERATED}
    (folder / "overlay.json").write_text(json.dumps({"Replace": overlay}))


def start_probes(folder: Path, build: Path, program: str) -> dict[str, Probe]:
    suffix = "dylib" if sys.platform == "darwin" else "so"
    package, classes = folder / "hollowcast", str(folder / "classes")
    shutil.copytree(BINDINGS / "python/hollowcast", package, ignore=shutil.ignore_patterns("*.so"))
    (package / "_native.abi3.so").symlink_to(build / f"libhollowcast_python.{suffix}")
    generate_code(folder, program)
    go_build = ["go", "build", "-buildvcs=false", "-tags=generated", f"-overlay={folder / 'overlay.json'}"]
    subprocess.run([*go_build, "-o", folder / "probe"], cwd=HERE, check=True)
    sources = [HERE / "Probe.java", HERE / "Prices.java", *folder.glob("*/Tables.java")]
    sources += [*BINDINGS.glob("java/src/main/java/hollowcast/*.java")]
    javac = ["javac", "-J-XX:TieredStopAtLevel=1", "-Xlint:all", "-Werror", "-encoding", "UTF-8"]
    subprocess.run([*javac, "-d", classes, *sources], check=True)
    commands = {
        "Rust": [str(build / "examples/columns-probe")],
        "Python": [sys.executable, "-B", str(HERE / "probe.py")],
        "dataclasses": [sys.executable, "-B", str(HERE / "probe.py"), "classes"],
        "Node.js": ["node", str(HERE / "probe.js")],
        "Go": [str(folder / "probe")],
        "Java": [*JAVA, "-cp", classes, "Probe"],
    }
    packages = [folder, SERVERS / "pytest", SERVERS / "spark", BINDINGS / "python/benches"]
    environment = {
        "PATH": os.environ["PATH"],
        "TMPDIR": str(folder),
        "PYTHONPATH": os.pathsep.join(map(str, packages)),
        "HOLLOWCAST_PROGRAM": program,
        "HOLLOWCAST_ADDON": str(build / f"libhollowcast_node.{suffix}"),
    }
    # Each language has a state directory of its own, in its home.
    return {
        language: Probe(command, folder / f"{language}.log", environment | {"HOME": str(folder / language)})
        for language, command in commands.items()
    }
