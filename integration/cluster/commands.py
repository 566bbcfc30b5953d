"""Runs commands and waits for conditions, for both trials."""

import subprocess
import time
from collections.abc import Callable
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BEGUN = time.monotonic()


class TrialError(Exception):
    """A command has failed, or something is not as it should be."""


def say(text: str) -> None:
    print(f"{time.monotonic() - BEGUN:5.0f} s  {text}", flush=True)


def run(*command: str, stdin: str = "", folder: Path = ROOT) -> str:
    """Returns the standard output of a command that succeeds."""
    ended = subprocess.run(command, input=stdin, cwd=folder, capture_output=True, text=True, timeout=900, check=False)
    if ended.returncode != 0:
        raise TrialError(f"status {ended.returncode} of: {' '.join(command)}\n{ended.stdout}{ended.stderr}")
    return ended.stdout


def shell(line: str, folder: Path = ROOT) -> str:
    return run("bash", "-euo", "pipefail", "-c", line, folder=folder)


def expect(holds: object, claim: str, found: object = "") -> None:
    if not holds:
        raise TrialError(f"not true: {claim}\n{found}")
    say(f"ok: {claim}")


def until[T](claim: str, condition: Callable[[], T | None], seconds: int = 240) -> T:
    """Returns the first true result of a condition, whose commands may fail until then."""
    end = time.monotonic() + seconds
    while True:
        found: object
        try:
            found = result = condition()
            if result:
                say(f"ok: {claim}")
                return result
        except TrialError as error:
            found = error
        if time.monotonic() > end:
            raise TrialError(f"not true after {seconds} s: {claim}\n{found}")
        time.sleep(3)
