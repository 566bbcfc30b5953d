"""Measures `hollowcast.spark.publish` beside a tenth of the records and beside one machine: `make bench NAME=spark`.

Both publish the same Parquet files: a first version, and then a change of 1 %, in which a task is killed after
its upload. `$COMMAND_LINE` compares the fingerprints and verifies. Memory and the JVM are read from `/proc`.
"""

import argparse
import json
import multiprocessing
import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pyarrow as pa
from pyspark import TaskContext, cloudpickle
from pyspark.sql import SparkSession

import hollowcast
import hollowcast.spark

Figures = dict[str, float]
Step = Callable[..., Iterator[Any]]

FILE_RECORDS = 250_000
COLUMNS = {
    "seconds": "elapsed s",
    "cpu": "CPU s: driver",
    "tasks": "tasks",
    "killed": "killed task",
    "jvm": "JVM",
    "join": "join s",
    "stored": "stored MB",
    "memory": "peak MB: driver",
    "task_memory": "task",
}


def local_spark(java_options: str = "") -> SparkSession:
    """Starts a Spark with two cores and three attempts for each task, which listens only on this machine."""
    os.environ.update(SPARK_LOCAL_IP="127.0.0.1", PYSPARK_PYTHON=sys.executable)
    settings = {
        "spark.driver.bindAddress": "127.0.0.1",
        "spark.driver.host": "127.0.0.1",
        "spark.driver.memory": "1g",
        "spark.driver.extraJavaOptions": f"-XX:+UseSerialGC {java_options}",
        "spark.ui.enabled": False,
        "spark.ui.showConsoleProgress": False,
        "spark.log.level": "OFF",
    }
    return SparkSession.builder.master("local[2,3]").config(map=settings).getOrCreate()


def write_products(folder: Path, count: int, version: int) -> None:
    import numpy as np
    import pyarrow.compute as pc
    import pyarrow.parquet as pq

    folder.mkdir()
    for first in range(0, count, FILE_RECORDS):
        random, ids = np.random.default_rng(first), np.arange(first, min(count, first + FILE_RECORDS))
        words = [pa.array(random.integers(0, 10**digits, len(ids))).cast("string") for digits in (12, 4)]
        columns = {
            "id": ids,
            "title": pc.binary_join_element_wise("Product", words[0], "of series", words[1], " "),
            "price": random.integers(100, 100_000, len(ids)) / 100 + version * (ids % 100 == 0),
            "stock": random.integers(0, 1000, len(ids), np.int32),
            "since": pa.array(random.integers(15_000, 20_000, len(ids), np.int32)).cast("date32"),
        }
        pq.write_table(pa.table(columns), folder / f"{first}.parquet")


def proc(path: str) -> list[str]:
    return Path("/proc", path).read_text().split() if sys.platform == "linux" else []


def private_megabytes() -> float:
    status = proc("self/status")
    return int(status[status.index("RssAnon:") + 1]) * 1024 / 1e6 if status else 0


def jvm_seconds(spark: SparkSession) -> float:
    ticks = proc(f"{spark.sparkContext._gateway.proc.pid}/stat")[13:15]
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")


def stored_megabytes(url: Path) -> float:
    files = (file for file in url.rglob("*") if file.is_file() and "staging" not in file.parts)
    return sum(file.stat().st_size for file in files) / 1e6


@contextmanager
def measured() -> Iterator[Figures]:
    """Measures elapsed time, CPU time and peak private memory of this process."""
    figures, done = {"memory": private_megabytes()}, threading.Event()

    def watch() -> None:
        while not done.wait(0.02):
            figures["memory"] = max(figures["memory"], private_megabytes())

    watcher = threading.Thread(target=watch)
    watcher.start()
    began, cpu = time.perf_counter(), time.process_time()
    try:
        yield figures
    finally:
        done.set()
        watcher.join()
    figures.update(seconds=time.perf_counter() - began, cpu=time.process_time() - cpu)


def recorded(step: Step, log: Path, kills: bool) -> Step:
    """Lets a step of the executors write its figures to `log`. The first attempt of task 0 may then die."""

    def run(*arguments: Any) -> Iterator[Any]:
        context = TaskContext.get()
        dies = kills and (context.partitionId(), context.attemptNumber()) == (0, 0)
        # A new worker imports pandas here, which would make the smaller run look expensive.
        pa.array([0])
        with measured() as figures:
            yield from (batch for batch in step(*arguments) if not dies)
        with log.open("a") as lines:
            print(json.dumps(figures | {"dies": dies}), file=lines)
        if dies:
            os.kill(os.getpid(), signal.SIGKILL)

    return run


def on_spark(spark: SparkSession, url: Path, files: Path, kills: bool, **options: Any) -> Figures:
    cloudpickle.register_pickle_by_value(sys.modules[__name__])
    module, log, ends = hollowcast.spark, files.with_suffix(".log"), []
    run_job = module._Spark.run

    def timed_job(*arguments: Any) -> Any:
        receipts = run_job(*arguments)
        ends.append(time.perf_counter())
        return receipts

    # The originals are fetched by name on the executors, where nothing is patched.
    encode = recorded(lambda *arguments: hollowcast.spark._encode(*arguments), log, False)
    build = recorded(lambda *arguments: hollowcast.spark._build(*arguments), log, kills)
    jvm = jvm_seconds(spark)
    with (
        patch.multiple(module, _encode=encode, _build=build),
        patch.object(module._Spark, "run", timed_job),
        measured() as figures,
    ):
        module.publish(url, spark.read.parquet(str(files)), type="Product", key="id", **options)
        figures["join"] = time.perf_counter() - ends[-1]
    tasks = [json.loads(line) for line in log.read_text().splitlines()]
    assert sum(task["dies"] for task in tasks) == kills
    return figures | {
        "jvm": jvm_seconds(spark) - jvm,
        "tasks": sum(task["cpu"] for task in tasks if not task["dies"]),
        "killed": sum(task["cpu"] for task in tasks if task["dies"]),
        "task_memory": max(task["memory"] for task in tasks),
    }


def on_one_machine(url: Path, files: Path) -> Figures:
    import pyarrow.parquet as pq

    paths = sorted(files.iterdir())
    batches = (batch for path in paths for batch in pq.ParquetFile(path).iter_batches())
    frame = pa.RecordBatchReader.from_batches(pq.read_schema(paths[0]), batches)
    with measured() as figures:
        hollowcast.publish(url, frame, type="Product", key="id", state_dir=url.with_name("state"))
    return figures


def command(*arguments: str | Path) -> str:
    return subprocess.check_output([os.environ["COMMAND_LINE"], *arguments], text=True)


def fingerprints(url: Path | str) -> list[str]:
    return [version["fingerprint"] for version in json.loads(command("versions", url, "--json"))]


def compare(spark: SparkSession, count: int, **options: Any) -> dict[str, Figures]:
    """Publishes both versions in both ways, and checks the results."""
    rows = {}
    # A process of its own keeps the records out of the memory of the driver.
    other = ProcessPoolExecutor(1, multiprocessing.get_context("spawn"))
    with tempfile.TemporaryDirectory() as folder, other:
        built, alone = Path(folder, "built"), Path(folder, "alone")
        for version, name in enumerate(["first version", "change of 1 %"]):
            files, before = (
                Path(folder, f"input-{version}"),
                [stored_megabytes(url) for url in (built, alone)],
            )
            other.submit(write_products, files, count, version).result()
            figures = on_spark(spark, built, files, version == 1, **options)
            rows[f"Spark, {name}"] = figures | {"stored": stored_megabytes(built) - before[0]}
            figures = other.submit(on_one_machine, alone, files).result()
            rows[f"one machine, {name}"] = figures | {"stored": stored_megabytes(alone) - before[1]}
        assert fingerprints(built) == fingerprints(alone) and len(set(fingerprints(built))) == 2
        assert hollowcast.versions(built)[0].changes == hollowcast.versions(alone)[0].changes
        assert command("verify", built, "--state-dir", Path(folder, "verify")).startswith("clean")
    return rows


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("records", type=int, nargs="?", default=10_000_000)
    count, spark, results = parser.parse_args().records, local_spark(), []
    print(f"Spark {spark.version}, local[2,3], {os.cpu_count()} cores, pyarrow {pa.__version__}\n")
    # The JVM and the workers warm up, which would make the smaller run look expensive.
    compare(spark, count // 100, tasks=2)
    print("| records | |", " | ".join(COLUMNS.values()), "|\n|--:|---|" + "--:|" * len(COLUMNS))
    for records in (count // 10, count):
        results.append(compare(spark, records))
        for name, figures in results[-1].items():
            cells = (f"{figures[column]:.1f}" if column in figures else "" for column in COLUMNS)
            print(f"| {records:,} | {name} |", " | ".join(cells), "|", flush=True)
    spark.stop()
    print("\nThe fingerprints are equal, and `verify` is clean.")
    small, large = results
    for name in (name for name in large if name.startswith("Spark")):
        factor, memory = large[name]["tasks"] / small[name]["tasks"], large[name]["memory"]
        print(f"{name}: tasks take {factor:.1f} times the CPU time of a tenth (goal: at most 12),", end=" ")
        print(f"and the driver {memory:.0f} MB (goal: below 300).")


if __name__ == "__main__":
    main()
