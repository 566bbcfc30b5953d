"""The writers that make one version for each call: the command line, and the probes."""

import csv
import json
import re
import subprocess
from dataclasses import dataclass, replace
from pathlib import Path
from typing import NamedTuple

from model import SHAPES, Column, Record
from probes import DEADLINE_SECONDS, Probe

# The exit statuses for an input that needs an option, and for one that a check refuses.
REFUSALS = (2, 3)
# The exit status of a pin or rollback that has taken effect, although a named consumer will refuse it.
SOME_REFUSE = 12
# The exit status of a publish whose version an abort or a rollback keeps from consumers.
WITHHELD = 13


class Outcome(NamedTuple):
    is_published: bool
    said: str
    """The refusal, or the warnings."""


@dataclass
class Site:
    """The programs of a run."""

    folder: Path
    program: str
    probes: dict[str, Probe]

    def run(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            [self.program, *arguments],
            env={"HOME": str(self.folder / "producer"), "TMPDIR": str(self.folder)},
            capture_output=True,
            text=True,
            timeout=DEADLINE_SECONDS,
            check=False,
        )

    def outcome(self, *arguments: str) -> Outcome:
        done = self.run(*arguments)
        status = done.returncode
        assert status in (0, *REFUSALS, SOME_REFUSE, WITHHELD), (
            f"{arguments} exits with {status}: {done.stderr}"
        )
        return Outcome(status not in REFUSALS, done.stderr + done.stdout * ("--dry-run" in arguments))

    def ask(self, language: str, *words: str) -> Outcome:
        answer = self.probes[language].ask(*words)
        return Outcome(not answer.get("error"), "\n".join([answer.get("error") or "", *answer["warnings"]]))


@dataclass
class Input:
    """All records of the next version, with options such as `allow-missing=price`."""

    shape: str
    columns: tuple[Column, ...]
    records: list[Record]
    options: tuple[str, ...] = ()

    def flags(self) -> list[str]:
        return [f"--{option}" for option in self.options]

    def in_source(self, text: str) -> str:
        """With the option `fill=FIELD=COLUMN`, the source has the other name."""
        for _, field, column in (option.split("=") for option in self.options if option.startswith("fill=")):
            text = re.sub(rf"\b{field}\b", column, text)
        return text

    def lines(self) -> list[str]:
        return [self.in_source(json.dumps(record)) for record in self.records]

    def write_to(self, file: Path) -> None:
        """A running producer never sees half of the file."""
        draft = file.with_suffix(".draft")
        draft.write_text("".join(f"{line}\n" for line in self.lines()))
        draft.rename(file)


class Writer:
    """Publishes the type Item to one dataset."""

    is_flat = False
    """Whether it leaves the nested columns of each shape out."""
    has_dry_run = True
    is_service = False

    def __init__(self, site: Site, dataset: Path) -> None:
        self.site, self.dataset, self.url = site, dataset, str(dataset)

    def columns_of(self, shape: str) -> tuple[Column, ...]:
        return tuple(column for column in SHAPES[shape] if not (self.is_flat and column.members))

    def publish(self, input: Input) -> Outcome:
        raise NotImplementedError

    def roll_back(self, version: int, is_break: bool) -> Outcome:
        return self.site.outcome("rollback", self.url, str(version), *["--accept-break"] * is_break)

    def rename_type(self, name: str) -> None:
        """Only a streaming source does this. Other writers meet a dataset with another type instead."""
        raise NotImplementedError

    def stop(self) -> None:
        pass

    def close(self) -> None:
        self.stop()


class Json(Writer):
    def publish(self, input: Input) -> Outcome:
        file = self.dataset.with_name("items.jsonl")
        input.write_to(file)
        return self.site.outcome("publish", self.url, f"Item={file}", "--key=id", *input.flags())


class Csv(Writer):
    is_flat = True

    def publish(self, input: Input) -> Outcome:
        with open(self.dataset.with_name("items.csv"), "w", newline="") as file:
            rows = csv.DictWriter(file, [column.name for column in input.columns])
            rows.writerow({name: input.in_source(name) for name in rows.fieldnames})
            rows.writerows(input.records)
        return self.site.outcome("publish", self.url, f"Item={file.name}", "--key=id", *input.flags())


class From(Writer):
    """Each staging dataset is new, so its fields have other positions than those of the target."""

    copies = 0

    def publish(self, input: Input) -> Outcome:
        self.copies += 1
        staging = self.dataset.with_name(f"staging-{self.copies}")
        # Inference has no small integers.
        stager = Go if input.shape == "SmallPrice" else Python
        staged = stager(self.site, staging).publish(replace(input, options=()))
        assert staged.is_published, staged.said
        return self.site.outcome("publish", self.url, f"--from={staging}", *input.flags())


class Promotion(Writer):
    """Copies one staging dataset again and again, which accepts every loss."""

    def publish(self, input: Input) -> Outcome:
        staging = self.dataset.with_name("staging")
        staged = Json(self.site, staging).publish(replace(input, options=("allow-missing=*",)))
        assert staged.is_published, staged.said
        return self.site.outcome("publish", self.url, f"--from={staging}", *input.flags())


class Upserts(Writer):
    """Publishes the records as changes, which may lack any column."""

    def publish(self, input: Input) -> Outcome:
        file = self.dataset.with_name("items.jsonl")
        input.write_to(file)
        return self.site.outcome(
            "publish", self.url, f"--upsert=Item={file}", "--allow-missing", *input.flags()
        )


class Program(Writer):
    language: str

    def publish(self, input: Input) -> Outcome:
        request = ["publish", self.url, input.shape, ",".join(input.options), *input.lines()]
        return self.site.ask(self.language, *request)


class Rust(Program):
    language = "Rust"
    has_dry_run = False


class RustProducer(Rust):
    """Uses the library's `Producer` itself, instead of the function `publish`."""

    def publish(self, input: Input) -> Outcome:
        return super().publish(replace(input, options=("producer", *input.options)))


class Go(Program):
    language = "Go"


class Java(Program):
    language = "Java"


class Python(Program):
    language = "Python"

    def roll_back(self, version: int, is_break: bool) -> Outcome:
        return self.site.ask("Python", "rollback", self.url, str(version), "accept-break" * is_break)


class Dataclasses(Python):
    language = "dataclasses"


class Spark(Python):
    has_dry_run = False

    def publish(self, input: Input) -> Outcome:
        request = [
            "spark",
            self.url,
            input.in_source(spark_type(input.columns)),
            ",".join(input.options),
            *input.lines(),
        ]
        return self.site.ask("Python", *request)


def spark_type(columns: tuple[Column, ...]) -> str:
    names = {"Int32": "int", "Int64": "bigint", "Float64": "double", "Text": "string"}
    members = (
        f"{column.name}: {spark_type(column.members) if column.members else names[column.type]}"
        + ("" if column.is_nullable else " NOT NULL")
        for column in columns
    )
    return f"struct<{', '.join(members)}>"
