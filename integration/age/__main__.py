"""Checks that the work for a version does not grow with the age of a dataset.

`produce` publishes small versions, and `serve`, a Go reader, a mirror and a controller follow each one. For half of the
versions, a ring stays pinned at the oldest one. It runs only on Linux, and needs Go.
"""

import argparse
import asyncio
import random
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

from .fleet import DEADLINE_S, FOLLOWERS, MIRROR, SOURCE, Site
from .store import Connection, Store
from .usage import Figures, Window, compare, levels, show

# Memory, files and mappings are read after so many versions. A prime number meets each phase of a compaction.
SAMPLE_EVERY = 13
PROGRESS_EVERY = 500


async def measure(site: Site, processes: dict[str, int], last: int, versions: int) -> Figures:
    """Publishes up to version `last`, and measures the last `versions`."""
    await publish_until(site, processes, last - versions)
    window = Window(processes, site.store.counts)
    for number in range(versions):
        await site.publish()
        if number % SAMPLE_EVERY == 0:
            window.sample()
    figures = window.figures(versions)
    show(f"at version {site.version}", figures)
    async with asyncio.timeout(DEADLINE_S):
        while await asyncio.to_thread(site.served_prices) != [site.version] * 2:
            await asyncio.sleep(0.1)
    return figures


async def publish_until(site: Site, processes: dict[str, int], last: int) -> None:
    while site.version < last:
        await site.publish()
        if site.version % PROGRESS_EVERY == 0:
            memory = ", ".join(f"{role} {levels(process)[0]:.1f}" for role, process in processes.items())
            print(f"{time.strftime('%X')} version {site.version}; private MiB: {memory}")


async def await_retention(site: Site) -> None:
    """Waits until the producer has begun two more runs of retention, so that one is complete."""
    goal = site.store.retentions + 2
    await site.until(lambda: site.store.retentions >= goal, "a run of retention")


async def loads(site: Site, url: str, version: int) -> bool:
    """Tells whether a host without a state directory gets the right record of a version."""
    with tempfile.TemporaryDirectory(dir=site.folder) as state:
        found = await site.run("get", url, "0", f"--version={version}", f"--state-dir={state}")
    if not isinstance(found, dict) or found["price"] != version:
        print(f"version {version} of {url} FAILS: {found}")
        return False
    return True


async def check_history(site: Site, count: int, pinned: int | None) -> bool:
    """Loads random versions, every other one from the mirror."""
    listed = await site.run("versions", SOURCE)
    assert isinstance(listed, list), listed
    chosen = random.Random(site.version).sample([row["version"] for row in listed], min(count, len(listed)))
    chosen += [pinned] if pinned else []
    loaded = [await loads(site, (SOURCE, MIRROR)[place % 2], version) for place, version in enumerate(chosen)]
    print(f"{len(listed)} versions are kept; a new host loads {sum(loaded)} of {len(loaded)}")
    return all(loaded)


async def trial(options: argparse.Namespace, folder: Path, stack: ExitStack) -> bool:
    store = Store(FOLLOWERS)
    server = await asyncio.get_running_loop().create_server(lambda: Connection(store), "127.0.0.1", 0)
    site = Site(options.program.resolve(), folder, store, server.sockets[0].getsockname()[1], stack)
    processes = await site.start_all(folder / "reader", options.max_age)
    total, window = options.versions, options.versions // 20

    young = await measure(site, processes, options.young or total // 10, window)
    await publish_until(site, processes, total * 35 // 100)
    [tail] = await site.run("log", SOURCE, "--limit=1")
    pin = await site.run("pin", SOURCE, str(tail["oldest"]), "--ring=legacy")
    assert isinstance(pin, dict), pin
    pinned = await measure(site, processes, total * 85 // 100, window)
    results = [compare(young, pinned, unpinned_versions=0), await check_history(site, options.loads, pin["target"])]

    unpin = await site.run("unpin", SOURCE, "latest", "--ring=legacy")
    assert isinstance(unpin, dict), unpin
    # What the pin has kept is deleted once, which is not the work for a version.
    await publish_until(site, processes, total - window)
    await await_retention(site)
    old = await measure(site, processes, total, window)
    # Otherwise its retention could delete a version after it was chosen.
    site.processes["produce"].send_signal(signal.SIGSTOP)
    results.append(compare(young, old, unpinned_versions=total // 2))
    return all([*results, await check_history(site, options.loads, None)])


def main() -> None:
    parser = argparse.ArgumentParser(prog="age", description=__doc__)
    parser.add_argument("program", type=Path, help="the program hollowcast")
    parser.add_argument("--versions", type=int, default=20_000, help="the last version")
    parser.add_argument("--young", type=int, help="the version to compare with; by default a tenth of --versions")
    parser.add_argument("--loads", type=int, default=100, help="the versions that a new host loads, in each check")
    parser.add_argument("--max-age", default="7d", help="of retention; a few seconds make a short trial delete")
    options = parser.parse_args()
    young, window = options.young or options.versions // 10, options.versions // 20
    if not 2 <= window <= young - 2 or young > options.versions * 35 // 100:
        parser.error("--versions must be at least 40, and --young between 6 % and 35 % of it")
    if young - window < 256:
        print("manifests and log entries grow during the first 256 versions, so expect the bytes to fail")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    began = time.monotonic()
    with tempfile.TemporaryDirectory() as folder, ExitStack() as stack:
        build = ["go", "build", "-buildvcs=false", "-o", f"{folder}/reader", "."]
        subprocess.run(build, cwd=Path(__file__).parent / "reader", check=True)
        holds = asyncio.run(trial(options, Path(folder), stack))
    verdict = "holds" if holds else "FAILS"
    print(f"\nthe trial {verdict} after {time.monotonic() - began:.0f} s; the store took {time.process_time():.0f} s")
    sys.exit(not holds)


if __name__ == "__main__":
    main()
