"""Runs one table of settings against consumers in all five languages and `serve`, and observes each effect.

A probe gets the URL of a dataset, and NAME=VALUE for each setting that its code makes; times are milliseconds.
For each line of input, it prints its version, its numbers of types and of items, and whether it packs its rows.
"""

import argparse
import json
import os
import re
import shutil
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from readers import ITEMS, Probe, Serve, Site, eventually

LANGUAGES = ("Rust", "Python", "Node.js", "Go", "Java")
CACHE = ".cache/hollowcast"
# A user who is in only one group cannot see the effect of this setting.
GROUP = 1500 if os.getuid() == 0 else max({*os.getgroups()} - {os.getgid()}, default=os.getgid())

Effect = Callable[[Probe], None]


def equal(found: object, expected: object) -> None:
    assert found == expected, f"expected {expected}, found {found}"


def holds(**expected: int) -> Effect:
    def effect(probe: Probe) -> None:
        eventually(str(expected), lambda: expected.items() <= probe.status()._asdict().items())

    return effect


def holds_a_part(probe: Probe) -> None:
    assert 0 < probe.status().items < ITEMS, probe.status()


def stores_in(*folders: str) -> Effect:
    def effect(probe: Probe) -> None:
        probe.status()
        equal({str(file.relative_to(probe.folder).parents[1]) for file in sections(probe)}, {*folders})

    return effect


def sections(probe: Probe) -> list[Path]:
    return list(probe.folder.rglob("*.seg"))


def creates(file_mode: int, directory_mode: int = 0o750, group: int | None = None) -> Effect:
    def effect(probe: Probe) -> None:
        probe.status()
        file = sections(probe)[0]
        equal(oct(file.stat().st_mode & 0o777), oct(file_mode))
        equal(oct(file.parent.stat().st_mode & 0o777), oct(directory_mode))
        equal(file.stat().st_gid, probe.folder.stat().st_gid if group is None else group)

    return effect


def keeps_old_files(expected: bool) -> Effect:
    def effect(probe: Probe) -> None:
        probe.status()
        equal(sum(file.stat().st_size for file in sections(probe)) > 1_000_000, expected)

    return effect


def reports(**expected: str) -> Effect:
    def effect(probe: Probe) -> None:
        probe.status()
        fleet = ("fleet", str(probe.folder / "shop"), "--json")
        [member] = eventually("a report", lambda: json.loads(probe.site.run(*fleet)))
        equal({name: member[name] for name in expected}, expected)

    return effect


def refuses(pattern: str) -> Effect:
    def effect(probe: Probe) -> None:
        eventually(f"the error {pattern}", lambda: re.search(pattern, probe.log()))

    return effect


def polls_through_two_versions(probe: Probe) -> None:
    """At the default interval, these requests would take several times the deadline."""

    def offer(version: int) -> None:
        probe.mirror.version, before = version, probe.mirror.requests
        eventually("30 requests", lambda: probe.mirror.requests >= before + 30)

    equal(probe.status().version, 1)
    offer(2)
    offer(3)


def lags(probe: Probe) -> None:
    assert probe.status().version < 3, "the reader has the newest version"


def sleeps_through_a_version(probe: Probe) -> None:
    """By default, the log is read after at most 72 seconds."""
    probe.status()
    time.sleep(10)
    probe.mirror.version = 3
    time.sleep(70)
    lags(probe)


@dataclass
class Case:
    name: str
    effects: list[Effect]
    variables: str = ""
    """Without their prefix HOLLOWCAST_."""
    code: str = ""
    file: str = ""
    """The configuration of `serve`."""
    dataset: str = "shop"
    has_old_files: bool = False
    readers: tuple[str, ...] = (*LANGUAGES, "serve")


VARIABLES = "STATE_DIR=shared STATE_FILE_MODE=0444 PACKED=true RING=canary HOST=edge-7"
FILE = 'state_dir = "filed"\nring = "filed"\nstate.file_mode = "0404"\n'
TABLE = [
    Case(
        "defaults",
        [stores_in(CACHE), creates(0o440), holds(version=3, types=2, items=ITEMS, is_packed=False)],
    ),
    Case(
        "variables, which prevail over a file",
        [
            stores_in("shared"),
            creates(0o444, 0o755, GROUP),
            holds(is_packed=True),
            reports(name="till", ring="canary", host="edge-7"),
        ],
        f"{VARIABLES} STATE_DIRECTORY_MODE=0755 STATE_GROUP={GROUP}",
        code="name=till",
        file=FILE + "state.packed = false",
    ),
    Case(
        "code prevails over variables",
        [stores_in("own"), creates(0o400), holds(is_packed=False), reports(ring="")],
        VARIABLES,
        code="name=till ring= state-dir=own state-file-mode=0400 packed=false",
        file=FILE,
    ),
    Case(
        "a file",
        [stores_in("filed"), creates(0o404), holds(is_packed=True), reports(ring="filed")],
        file=FILE + "state.packed = true",
        readers=("serve",),
    ),
    Case(
        "empty variables",
        [stores_in(CACHE), keeps_old_files(True), holds(is_packed=False)],
        "STATE_DIR= STATE_BUDGET= STATE_LIMIT= STATE_FILE_MODE= PACKED= RING= BUS=",
        has_old_files=True,
    ),
    Case("a wrong variable", [refuses("expected a size")], "STATE_LIMIT=much"),
    Case("budget", [keeps_old_files(False)], "STATE_BUDGET=100kB", has_old_files=True),
    Case("limit", [refuses("state directory.*limit")], "STATE_LIMIT=1MB", dataset="large"),
    Case("limit in code", [holds(version=1)], "STATE_LIMIT=1MB", "state-limit=50000000", dataset="large"),
    Case("trust", [refuses("missing.toml")], "TRUST=missing.toml"),
    Case("part and packed rows", [holds_a_part, holds(is_packed=True)], code="part=1 packed=true"),
    Case("types and version", [holds(version=2, types=1)], code="type=Item version=2", readers=LANGUAGES),
    Case("index", [refuses("have the same colour")], code="unique=colour"),
    Case("short poll", [polls_through_two_versions, holds(version=3)], code="poll=20", dataset="mirror"),
    Case("pace", [polls_through_two_versions, lags], code="poll=20 pace=3600000", dataset="mirror"),
    Case(
        "a directory that cannot be written",
        [refuses("is not a directory")],
        "STATE_DIR=serve.toml/state",
        readers=("Rust",),
    ),
    Case("heap", [stores_in(), holds(is_packed=False)], VARIABLES, "memory=heap", readers=("Rust",)),
]
LONG_POLL = Case("long poll", [sleeps_through_a_version], code="poll=600000", dataset="mirror")


def passes(site: Site, case: Case, reader: str) -> bool:
    folder = Path(tempfile.mkdtemp(dir=site.folder))
    probe = (Serve if reader == "serve" else Probe)(site, folder)
    (folder / "serve.toml").write_text(case.file)
    if case.has_old_files:
        shutil.copytree(site.folder / "producer/segments", folder / CACHE / "segments", ignore=small_files)
    if case.dataset == "mirror":
        url = f"http://127.0.0.1:{probe.mirror.server_port}/shop"
    else:
        url = str(shutil.copytree(site.folder / case.dataset, folder / case.dataset))
    variables = dict(f"HOLLOWCAST_{each}".split("=") for each in case.variables.split())
    probe.start([*site.commands[reader], url], case.code.split(), variables)
    try:
        for effect in case.effects:
            effect(probe)
    except (AssertionError, OSError) as error:
        print(f"FAILED: {reader}, {case.name}: {error}\n{probe.log()[-600:]}", flush=True)
        return False
    finally:
        probe.stop()
    return True


def small_files(folder: str, names: list[str]) -> list[str]:
    """Leaves only the sections of `large`, which a reader of `shop` does not need."""
    return [name for name in names if Path(folder, name).stat().st_size < 100_000]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the folder with the programs, such as target/debug")
    arguments = parser.parse_args()
    cases = [LONG_POLL, *TABLE]
    # Packed rows need a disk, and /tmp may be in memory.
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        site = Site(Path(folder), arguments.build.resolve())
        with ThreadPoolExecutor(4 + len(LONG_POLL.readers)) as pool:
            runs = [pool.submit(passes, site, case, reader) for case in cases for reader in case.readers]
    passed = sum(run.result() for run in runs)
    print(f"{passed} of {len(runs)} runs passed")
    sys.exit(passed < len(runs))


if __name__ == "__main__":
    main()
