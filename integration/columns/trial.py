"""One dataset with its model, its writers, and its readers in all languages."""

import json
import operator
import re
from collections.abc import Callable
from pathlib import Path

from model import NOTHING, PROGRAMS, Version, fields_of, records_of
from probes import poll
from readers import PATIENCE_SECONDS, Reader, fields_named
from writers import Input, Outcome, Site, Writer


class Trial:
    def __init__(self, site: Site, folder: Path, kinds: dict[str, Callable[[Site, Path], Writer]]) -> None:
        self.site, self.dataset, self.kinds = site, folder / "items", kinds
        self.url = str(self.dataset)
        self.writers: dict[str, Writer] = {}
        self.readers: dict[str, list[Reader]] = {}
        """Those of each program that has fitted a version."""
        self.versions: dict[int, Version] = {}
        self.newest, self.pinned = NOTHING, 0
        self.said = ""
        """The messages of the last writer."""
        self.steps: list[str] = []
        self.problems: list[str] = []

    def expect(self, holds: bool, problem: str) -> None:
        """The trial goes on after a problem, so that one run shows them all."""
        if not holds:
            self.problems.append(f"step {len(self.steps)}: {problem}")

    def writer(self, kind: str) -> Writer:
        if kind not in self.writers:
            self.writers[kind] = self.kinds[kind](self.site, self.dataset)
        return self.writers[kind]

    def publish(self, kind: str, shape: str, *options: str) -> bool:
        """Tells whether the writer has made a version."""
        self.steps.append(" ".join([kind, shape, *options]))
        writer = self.writer(kind)
        columns = writer.columns_of(shape)
        records = records_of(columns, len(self.versions) + 1)
        outcome = writer.publish(Input(shape, columns, records, options))
        lost = self.newest.filled - fields_of(columns).keys()
        if outcome.is_published:
            self.add(self.newest.after(columns, records), outcome)
            if not self.pinned and any("rolls back" in step for step in self.steps):
                # A rollback holds all later versions.
                assert self.site.outcome("unpin", self.url, "latest").is_published
        else:
            self.said = outcome.said
            # A writer may refuse the first loss that it finds.
            names = set(re.findall(r"\w+", outcome.said))
            self.expect(not lost or bool(fields_named(names, lost)), f"the refusal lacks {lost}: {self.said}")
            self.expect_readers_of(fields_named(names, lost))
            self.expect(self.version(self.newest_number()) is self.newest, "a refusal has made a version")
        return outcome.is_published

    def roll_back(self, number: int, kind: str) -> None:
        self.steps.append(f"{kind} rolls back to {number}")
        older = self.versions[number]
        # It also makes its version if it fails because a consumer will refuse that.
        outcome = self.writer(kind).roll_back(number, self.newest.breaks(older))
        self.add(self.newest.rolled_back_to(older), outcome)
        if self.pinned == number:
            self.pinned = 0

    def add(self, version: Version, outcome: Outcome) -> None:
        """Notes a new version. A person has accepted its losses, so they need no warning."""
        self.said = outcome.said
        self.expect("no longer populates" not in self.said, f"warns: {self.said}")
        number = self.newest_number()
        assert number not in self.versions, f"there is no new version: {self.said}"
        self.versions[number] = self.newest = version

    def expect_readers_of(self, fields: set[str]) -> None:
        """A long list of readers may be cut short, so one of each program is enough."""
        programs = [program for program in self.running() if fields & PROGRAMS[program].keys()]
        are_named = [any(each.name in self.said for each in self.readers[program]) for program in programs]
        self.expect(not programs or any(are_named), f"does not name the readers {programs}: {self.said}")

    def running(self) -> list[str]:
        return [program for program, readers in self.readers.items() if all(each.is_open for each in readers)]

    def pin(self, number: int) -> None:
        self.steps.append(f"pin {number}")
        assert self.site.outcome("pin", self.url, str(number)).is_published
        self.pinned = number

    def unpin(self) -> None:
        self.steps.append("unpin")
        assert self.site.outcome("unpin", self.url, "latest").is_published
        self.pinned = 0

    def restart_readers(self) -> None:
        """The next check starts them again, on the same state directories."""
        self.steps.append("restart")
        for readers in self.readers.values():
            for reader in readers:
                reader.close()

    def newest_number(self) -> int:
        return int(self.site.probes["Python"].ask("newest", self.url).get("version", 0))

    def version(self, number: int) -> Version:
        """An idle streaming source may publish the same records again."""
        return self.versions.get(
            max((known for known in self.versions if known <= number), default=0), NOTHING
        )

    def check(self) -> None:
        target = self.pinned or max(self.versions)
        for program in PROGRAMS:
            if program not in self.readers and self.version(target).fits(program):
                self.readers[program] = [Reader(*each, program) for each in self.site.probes.items()]
        for readers in self.readers.values():
            for reader in readers:
                for problem in reader.check(self.url, target, self.version):
                    self.expect(False, f"{reader.name} {problem}")
        for problem in poll(self.wrong_in_schema, operator.not_, PATIENCE_SECONDS):
            self.expect(False, f"schema --readers {problem}")

    def wrong_in_schema(self) -> list[str]:
        """Compares the filled fields and their readers with the model."""
        done = self.site.run("schema", self.url, "--readers", "--json")
        if done.returncode != 0:
            return [f"fails: {done.stderr}"]
        listing, problems = json.loads(done.stdout), []
        version, [item] = self.version(listing["version"]), listing["types"]
        for field in version.fields:
            entries = [entry for entry in item["fields"] if fields_named([entry["name"]], [field])]
            filled = [entry["filled"] for entry in entries]
            if None in filled or not filled or all(filled) != (field in version.filled):
                problems.append(f"has {field} as filled: {filled}")
            programs = [program for program in self.running() if field in PROGRAMS[program]]
            expected = {reader.name for program in programs for reader in self.readers[program]}
            if missing := expected - {name for entry in entries for name in entry["readers"]}:
                problems.append(f"lacks the readers {sorted(missing)} of {field}")
        return problems

    def close(self) -> None:
        for writer in self.writers.values():
            writer.close()
        for readers in self.readers.values():
            for reader in readers:
                reader.close()
