"""Runs processes on one dataset, and measures them."""

import os
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path

# The unit of `ru_maxrss`.
RESIDENT_BYTES = 1 if sys.platform == "darwin" else 1024


@dataclass(frozen=True)
class Cost:
    seconds: float
    # The peak resident memory, if the feature has a process of its own.
    peak_bytes: int | None = None


# The cost of each feature that an interface offers.
Costs = dict[str, Cost]


@dataclass(frozen=True)
class Host:
    """A program, and the folder that has the dataset, the files and the state directories."""

    program: str
    folder: Path
    dataset: str = "shop"

    @property
    def url(self) -> str:
        return str(self.folder / self.dataset)

    def environment(self, state: str) -> dict[str, str]:
        """Returns the variables for a process with the state directory of this name."""
        own = {"HOLLOWCAST_PROGRAM": self.program, "HOLLOWCAST_STATE_DIR": str(self.folder / state)}
        return os.environ | own

    def run(self, command: str, *arguments: str, state: str = "state-cli") -> Cost:
        """Runs a command on the dataset, and returns its CPU time and its memory."""
        words, log = [self.program, command, self.url, *arguments], self.folder / "command.log"
        with log.open("w") as errors:
            process = subprocess.Popen(
                words, env=self.environment(state), stdout=subprocess.DEVNULL, stderr=errors
            )
            _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        if process.returncode != 0:
            raise SystemExit(f"{' '.join(words[:6])} has failed: {log.read_text()}")
        return Cost(usage.ru_utime + usage.ru_stime, usage.ru_maxrss * RESIDENT_BYTES)
