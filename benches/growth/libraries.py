"""The features of the libraries, which a probe in each language measures.

A probe gets the URL of the dataset and a number of calls. It prints a line for each feature, with its name, a tab
and the mean seconds of a call. After the line `waiting`, it reads a line, and then refreshes.
"""

import os
import shutil
import subprocess
import sys
from pathlib import Path

from commands import RUNS, change_one
from host import Cost, Costs, Host

PROBES = Path(__file__).resolve().parent / "probes"
BINDINGS = PROBES.parents[2] / "bindings"
LANGUAGES = ["Rust", "Python", "Node.js", "Go", "Java"]


def built_file(variable: str) -> Path:
    if variable not in os.environ:
        raise SystemExit(f"{variable} must name a built file; `make bench NAME=growth` sets it")
    return Path(os.environ[variable]).resolve()


def build_probe(language: str, folder: Path) -> list[str]:
    """Prepares a probe in `folder`, and returns its command."""
    match language:
        case "Rust":
            return [str(built_file("HOLLOWCAST_PROBE"))]
        case "Python":
            package = shutil.copytree(BINDINGS / "python/hollowcast", folder / "hollowcast")
            shutil.copy(built_file("HOLLOWCAST_EXTENSION"), package / "_native.abi3.so")
            return [sys.executable, str(shutil.copy(PROBES / "probe.py", folder))]
        case "Node.js":
            built_file("HOLLOWCAST_ADDON")
            return ["node", str(PROBES / "probe.js")]
        case "Go":
            program = str(folder / "probe-go")
            subprocess.run(["go", "-C", PROBES, "build", "-buildvcs=false", "-o", program], check=True)
            return [program]
        case _:
            sources = [*(BINDINGS / "java/src/main/java/hollowcast").glob("*.java"), PROBES / "Probe.java"]
            subprocess.run(["javac", "-encoding", "UTF-8", "-d", folder / "classes", *sources], check=True)
            return ["java", "-cp", str(folder / "classes"), "Probe"]


def run_probe(host: Host, language: str, command: list[str], stock: int) -> Costs:
    costs, environment = {}, host.environment(f"state-{language}")
    pipe = subprocess.PIPE
    with subprocess.Popen(command, env=environment, stdin=pipe, stdout=pipe, text=True) as probe:
        assert probe.stdin is not None and probe.stdout is not None
        for line in probe.stdout:
            if line.strip() == "waiting":
                change_one(host, stock)
                print(file=probe.stdin, flush=True)
            else:
                feature, seconds = line.split("\t")
                costs[feature] = Cost(float(seconds))
    if probe.returncode != 0:
        raise SystemExit(f"the probe for {language} has failed")
    return costs


def measure(host: Host, language: str, probe: list[str], calls: int) -> Costs:
    """Runs a probe on a new host, and then several times on the same one. Each run adds a version."""
    command = [*probe, host.url, str(calls)]
    first, *later = (run_probe(host, language, command, stock) for stock in range(1 + RUNS))
    fastest = {feature: Cost(min(run[feature].seconds for run in later)) for feature in first}
    starts = {"start on a new host": first["start"], "restart": fastest.pop("start")}
    return starts | fastest
