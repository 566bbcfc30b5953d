"""The features of the command line. Measuring them also creates the dataset for the other interfaces."""

import dataclasses

from host import Cost, Costs, Host
from inputs import TYPE, Size, key, write_merge, write_release

OF_TYPE = ("--type", TYPE)
# Commands that change nothing, and the probes, run this often, and the fastest run counts.
RUNS = 3
FORMATS = {"JSON Lines": "jsonl", "CSV": "csv", "Parquet": "parquet"}
# `publish` refuses much wider objects.
MOST_JSON_COLUMNS = 500


def change_one(host: Host, stock: int) -> Cost:
    return host.run("set", key(1), f"stock={stock}", *OF_TYPE)


def measure_formats(host: Host, size: Size) -> Costs:
    """Exports the first type in each format, and publishes these files again."""
    files = {name: str(host.folder / f"export.{ending}") for name, ending in FORMATS.items()}
    costs = {}
    for name, file in files.items():
        costs[f"export {name}"] = host.run("export", *OF_TYPE, "--out", file)
        if name != "JSON Lines" or size.columns <= MOST_JSON_COLUMNS:
            costs[f"publish {name} without changes"] = host.run("publish", file, *OF_TYPE)
    other = dataclasses.replace(host, dataset="other")
    first = other.run("publish", files["Parquet"], *OF_TYPE, "--key=id", state="state-other")
    return costs | {"first publish of Parquet": first}


def measure(host: Host, size: Size) -> Costs:
    """Publishes three versions that change all records, and then at least `size.versions` that change one."""

    def fastest(command: str, *arguments: str) -> Cost:
        return min((host.run(command, *arguments) for _ in range(RUNS)), key=lambda cost: cost.seconds)

    keys = [f"--key=T{number}=id" for number in range(size.types)]
    first, second = (write_release(host.folder, size, stock) for stock in (0, 1))
    costs = {
        "first publish": host.run("publish", *first, *keys),
        "publish without changes": host.run("publish", *first),
        "publish with all changed": host.run("publish", *second),
        "merge into every record": host.run("publish", "--merge", write_merge(host.folder, size, 2)),
    }
    changes = [change_one(host, -1 - number) for number in range(size.versions)]
    costs |= {
        "change one record": min(changes[-RUNS:], key=lambda cost: cost.seconds),
        "start on a new host": host.run("get", key(0), *OF_TYPE, state="state-new"),
        "read one record": fastest("get", key(0), *OF_TYPE),
        "scan": fastest("find", "stock<0", *OF_TYPE),
        "diff of all records": host.run("diff", "1", "2"),
        "diff of one record": fastest("diff"),
        "history": fastest("history", key(1), *OF_TYPE),
        "versions": fastest("versions"),
        "schema": fastest("schema"),
        "status": fastest("status"),
        "log": fastest("log"),
        "stats": fastest("stats"),
        "verify": fastest("verify"),
        "mirror": host.run("mirror", str(host.folder / "mirror" / host.dataset)),
        "retain": fastest("retain", "--keep=1", "--max-age=0s", "--dry-run"),
        "delete one record": host.run("delete", key(2), *OF_TYPE),
        "rollback": host.run("rollback", "previous"),
    }
    return costs | measure_formats(host, size)
