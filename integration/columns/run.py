"""Runs tables of changes of columns, of refusals and of reads, and seeded histories, with all writers and readers."""

import argparse
import os
import shutil
import signal
import sys
import tempfile
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from functools import partial
from pathlib import Path

import refusals
import writers
from cells import READS
from histories import run_history
from probes import start_probes
from servers import KafkaServer, PostgresServer
from services import Kafka, KeyValue, Postgres, Produce
from table import TABLE, WRITERS, Row
from trial import Trial
from writers import Site, Writer

Kinds = dict[str, Callable[[Site, Path], Writer]]
Case = tuple[str, Callable[[Trial], None]]

# They need no server.
SHORT_WRITERS = ("CSV", "JSON", "produce", "from", "Python", "Rust", "Go", "Java", "dataclasses")
SHORT_REFUSERS = (*SHORT_WRITERS, "Rust's Producer", "promotion", "upserts")


def writers_for(row: Row | refusals.Row, number: int, wanted: list[str], short: bool) -> list[str]:
    """A short run takes the writers in turn."""
    chosen = [writer for writer in wanted if writer in row.writers]
    return [chosen[number % len(chosen)]] if short and chosen else chosen


def cases_of(arguments: argparse.Namespace) -> Iterator[Case]:
    tables: list[tuple[Sequence[Row | refusals.Row], list[str]]]
    tables = [(TABLE, arguments.writers), (refusals.REFUSALS, arguments.refusals)]
    for rows, wanted in tables:
        for number, row in enumerate(rows):
            for writer in (
                writers_for(row, number, wanted, arguments.short) if arguments.rows in row.name else []
            ):
                yield f"{writer}, {row.name}", partial(row.run, writer=writer)
    for read in READS if arguments.reads else []:
        for way in read.ways if arguments.rows in read.name else []:
            yield f"reads after a {way}, {read.name}", partial(read.run, way=way)
    for seed in range(arguments.seed, arguments.seed + arguments.histories):
        yield f"history with --seed={seed}", partial(run_history, seed=seed)


def start_writers(chosen: list[str], build: Path, stack: ExitStack) -> Kinds:
    kinds: Kinds = {
        "CSV": writers.Csv,
        "JSON": writers.Json,
        "produce": Produce,
        "from": writers.From,
        "promotion": writers.Promotion,
        "upserts": writers.Upserts,
        "Python": writers.Python,
        "Spark": writers.Spark,
        "Rust": writers.Rust,
        "Rust's Producer": writers.RustProducer,
        "Go": writers.Go,
        "Java": writers.Java,
        "dataclasses": writers.Dataclasses,
        "key-value": partial(KeyValue, program=build / "hollowcast-kv"),
    }
    if "PostgreSQL" in chosen:
        database = PostgresServer()
        stack.callback(database.stop)
        kinds["PostgreSQL"] = partial(Postgres, server=database)
    if "Kafka" in chosen:
        broker = KafkaServer()
        stack.callback(broker.stop)
        kinds["Kafka"] = partial(Kafka, server=broker)
    return kinds


def keep_agents_running(site: Site) -> None:
    """The agent of Go or Java would end with the last consumer of each trial."""
    trial = Trial(site, site.folder, {"JSON": writers.Json})
    assert trial.publish("JSON", "Base"), trial.said
    for language in ("Go", "Java"):
        answer = site.probes[language].ask("open", "idle", trial.url, "Shop")
        assert "version" in answer, answer


def passes(trial: Trial, case: Case) -> bool:
    name, run = case
    try:
        run(trial)
    except AssertionError as error:
        trial.expect(False, f"cannot go on: {error}")
    finally:
        trial.close()
    if trial.problems:
        steps = "; ".join(f"{number}. {step}" for number, step in enumerate(trial.steps, 1))
        print(f"FAILED: {name}", steps, *trial.problems, sep="\n  ", flush=True)
    return not trial.problems


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=Path, help="the folder with the programs, such as target/debug")
    parser.add_argument("--short", action="store_true", help="one writer for each row, and 3 histories")
    parser.add_argument("--writers", nargs="*", choices=WRITERS, help="those of the table; none skips it")
    parser.add_argument("--refusals", nargs="*", choices=refusals.WRITERS, help="the same for the refusals")
    parser.add_argument("--no-reads", dest="reads", action="store_false", help="skip the table of reads")
    parser.add_argument("--rows", default="", help="only the rows with this text in their name")
    parser.add_argument("--histories", type=int, help="their number, by default 200")
    parser.add_argument("--seed", type=int, default=1, help="that of the first history")
    arguments = parser.parse_args()
    if arguments.writers is None:
        arguments.writers = SHORT_WRITERS if arguments.short else WRITERS
    if arguments.refusals is None:
        arguments.refusals = SHORT_REFUSERS if arguments.short else refusals.WRITERS
    if arguments.histories is None:
        arguments.histories = 3 if arguments.short else 200
    return arguments


def main() -> None:
    arguments = parse_arguments()
    build, cases, passed = arguments.build.resolve(), list(cases_of(arguments)), 0
    program = str(Path(os.environ.get("HOLLOWCAST_PROGRAM") or build / "hollowcast").resolve())
    # The servers have sessions of their own, and would outlive this process.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        site = Site(folder, program, start_probes(folder, build, program))
        for probe in site.probes.values():
            stack.callback(probe.stop)
        kinds = start_writers([*arguments.writers, *arguments.refusals], build, stack)
        keep_agents_running(site)
        for number, case in enumerate(cases):
            (own := folder / f"trial{number}").mkdir()
            passed += passes(Trial(site, own, kinds), case)
            shutil.rmtree(own)
    print(f"{passed} of {len(cases)} trials passed")
    sys.exit(not cases or passed < len(cases))


if __name__ == "__main__":
    main()
