"""Compares paths, deep changes and searches in all five languages with a plain scan, in random histories.

    references.py BUILD_FOLDER [--short] [--seeds N] [--first-seed N] [--languages NAME...]

BUILD_FOLDER has the program hollowcast, the extensions and the example `references-probe`. Odd seeds use packed rows.

A probe in the folder `probes` gets the URL of a dataset, and arguments such as `sorted-caseless,NAME,TYPE,FIELD...`
and `track,TYPE,EXCLUDED...`. It derives the version's number from each state. It answers each line of its input with
one, and both have tabs between their words:

    request                                 answer
    refresh                                 the version and the derived value; the probe keeps this state in a list
    deep TYPE OLD NEW                       words such as `added:KEY`, for two places in that list
    search TYPE FIELDS LIMIT STEP...        the count, and the FIELDS of the first records
    lookup TYPE FIELDS BACKWARD STEP        the FIELDS of the records that the index itself finds
    compactions                             their number; only the probe in Rust is asked

A STEP is `VERB|INDEX|KEY|KEY...`, with the verb equal, any, prefix, range, words, order, backward or after. A KEY and
FIELDS have commas between their values, which are integers, texts or `null`. An empty KEY is no bound. The KEY of
`words` is the text itself.
"""

import argparse
import os
import random
import shutil
import subprocess
import tempfile
import threading
import time
from pathlib import Path

from catalogue import INDEXES, REFERENCES, SIZES, Catalogue, Version
from packed import DISK
from questions import Question, Questions, exactly
from scan import deep_changes
from trial import DEADLINE_SECONDS, Trial

LANGUAGES = ["rust", "python", "node", "go", "java"]
SHOWN_FAULTS = 10


class Probe:
    def __init__(self, command: list[str], environment: dict[str, str]) -> None:
        pipe = subprocess.PIPE
        self.child = subprocess.Popen(command, stdin=pipe, stdout=pipe, encoding="utf-8", env=environment)

    def send(self, questions: list[Question]) -> None:
        assert self.child.stdin
        print(
            *("\t".join(question.words) for question in questions),
            sep="\n",
            file=self.child.stdin,
            flush=True,
        )

    def answer(self, question: Question) -> list[str]:
        assert self.child.stdout
        deadline = threading.Timer(DEADLINE_SECONDS, self.child.kill)
        deadline.start()
        try:
            line: str = self.child.stdout.readline()
        finally:
            deadline.cancel()
        assert line, f"{self.child.args!s:.60} has ended at {question.words}"
        return line.split()

    def close(self) -> None:
        self.child.communicate(timeout=DEADLINE_SECONDS)


class History:
    """All languages follow the same dataset, each with a state directory of its own."""

    def __init__(self, seed: int, folder: Path, programs: dict[str, str]) -> None:
        self.dice, self.programs, self.trial = random.Random(seed), programs, Trial(folder, [])
        self.trial.packs_snapshots = seed % 2 == 1
        self.catalogue = Catalogue(self.dice)
        self.excluded = {name: self.dice.sample(list(REFERENCES), self.dice.randrange(3)) for name in SIZES}
        self.probes: dict[str, Probe] = {}
        self.versions: list[Version] = []
        self.held: list[Version] = []
        """The versions of the states that the probes keep."""
        self.answers = self.compactions = 0

    def run(self, is_short: bool) -> None:
        """Small tables are compacted after eight deltas, and get a new base if many records have changed."""
        self.publish()
        self.restart()
        events = [self.large_delta, self.missed_deltas, self.new_field, self.new_reference]
        events += [self.pin, self.restart]
        if not is_short:
            events += [self.small_delta] * 10 + [self.pin, self.new_host]
        self.dice.shuffle(events)
        for event in events:
            event()
        for _ in range(8):
            self.small_delta()
        self.stop()
        assert self.compactions or "rust" not in self.programs, "the history has no compaction"

    def small_delta(self) -> None:
        self.change(self.dice.randint(1, 8), self.dice.randrange(3), self.dice.randrange(3))
        self.check()

    def large_delta(self) -> None:
        self.change(*(size // 4 for size in SIZES.values()))
        self.check()

    def missed_deltas(self) -> None:
        for options in ([], ["--snapshot-every=1"], []):
            self.change(9, 2, 1, options=options)
        self.check()

    def new_field(self) -> None:
        self.catalogue.add_field("Maintainer", "alias", is_reference=False)
        self.publish()
        self.check()

    def new_reference(self) -> None:
        self.catalogue.add_field("Source", "sponsor", is_reference=True)
        self.publish()
        self.check()

    def pin(self) -> None:
        number = self.dice.randint(1, len(self.versions))
        self.trial.run("pin", str(number))
        self.check(number)
        self.change(3, 1, 1)
        if self.dice.random() < 0.3:
            self.restart(number)
        self.trial.run("unpin", "latest")
        self.check()

    def new_host(self) -> None:
        self.stop()
        shutil.rmtree(self.trial.folder / "hosts")
        self.restart()

    def restart(self, number: int | None = None) -> None:
        self.stop()
        arguments = [self.trial.url, *(index.declaration(name) for name, index in INDEXES.items())]
        arguments += [",".join(["track", name, *excluded]) for name, excluded in self.excluded.items()]
        for language, program in self.programs.items():
            environment = os.environ | {
                "HOLLOWCAST_STATE_DIR": str(self.trial.folder / "hosts" / language),
                "HOLLOWCAST_PACKED": str(self.trial.packs_snapshots).lower(),
            }
            self.probes[language] = Probe([program, *arguments], environment)
        self.check(number)

    def stop(self) -> None:
        if rust := self.probes.get("rust"):
            question = exactly(["compactions"], [])
            rust.send([question])
            self.compactions += int(rust.answer(question)[0])
        for language, probe in self.probes.items():
            probe.close()
            assert probe.child.returncode == 0, f"the probe in {language} has failed"
        self.probes, self.held = {}, []

    def change(self, *counts: int, options: list[str] | None = None) -> None:
        """Each call publishes a version, although a random change can leave a record as it was."""
        while self.catalogue.records == self.versions[-1].records:
            for name, count in zip(SIZES, counts, strict=True):
                self.catalogue.change(name, count)
        self.publish(*options or [])

    def publish(self, *options: str) -> None:
        records = {name: list(by_key.values()) for name, by_key in self.catalogue.records.items()}
        self.trial.publish(self.catalogue.schema(), records, *options)
        self.versions.append(self.catalogue.version())

    def check(self, number: int | None = None) -> None:
        """Lets the probes refresh to a version, by default to the newest, and asks about some indexes."""
        number = number or len(self.versions)
        self.held.append(version := self.versions[number - 1])
        ask, last = (
            Questions(self.dice, version, self.dice.choice(self.versions[-4:-1] or self.versions)),
            len(self.held) - 1,
        )
        questions = [exactly(["refresh"], [str(number)] * 2)]
        questions += [self.deep(name, max(last - 1, 0), last) for name in SIZES]
        pair = self.dice.choices(range(last + 1), k=2)
        questions.append(self.deep(self.dice.choice(list(SIZES)), *pair))
        for name, index in self.dice.sample(list(INDEXES.items()), 8):
            questions += [ask.search(name) for _ in range(5)]
            questions += [ask.lookup(name) for _ in range(2) if index.via and not index.has_words]
        for probe in self.probes.values():
            probe.send(questions)
        faults = [
            f"{language}: {' '.join(question.words)}: {fault}"
            for question in questions
            for language, probe in self.probes.items()
            if (fault := question.fault(probe.answer(question)))
        ]
        assert not faults, "\n".join(
            [f"{len(faults)} wrong answers in version {number}", *faults[:SHOWN_FAULTS]]
        )
        self.answers += len(questions) * len(self.probes)

    def deep(self, name: str, old: int, new: int) -> Question:
        expected = deep_changes(self.held[old], self.held[new], name, self.excluded[name])
        return exactly(["deep", name, str(old), str(new)], expected)


def main() -> None:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("build", type=Path, metavar="BUILD_FOLDER")
    parser.add_argument("--short", action="store_true", help="put fewer events into each history")
    parser.add_argument("--seeds", type=int, default=10, help="the number of histories")
    parser.add_argument("--first-seed", type=int, default=1)
    parser.add_argument("--languages", nargs="+", choices=LANGUAGES, default=LANGUAGES)
    options = parser.parse_args()
    os.environ.setdefault("HOLLOWCAST_PROGRAM", str(options.build.resolve() / "hollowcast"))
    with tempfile.TemporaryDirectory() as built:
        script = Path(__file__).parent / "probes/build.sh"
        subprocess.run([script, built, options.build, *options.languages], check=True)
        programs = {language: f"{built}/{language}" for language in options.languages}
        for seed in range(options.first_seed, options.first_seed + options.seeds):
            print(f"references, seed {seed}: ", end="", flush=True)
            with tempfile.TemporaryDirectory(dir=DISK) as folder:
                history, begun = History(seed, Path(folder), programs), time.monotonic()
                try:
                    history.run(options.short)
                finally:
                    for probe in history.probes.values():
                        probe.close()
            print(f"{history.answers} answers equal, {time.monotonic() - begun:.0f} s")


if __name__ == "__main__":
    main()
