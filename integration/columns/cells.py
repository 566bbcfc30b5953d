"""The table of reads: what each kind of program gets for a price that is null, missing, unfilled or mistyped.

Each cell has the stored value, a null that the program allows, or an error that names the field. The programs start on
a good version, and then a publish, a pin or a rollback brings the version of the row.
"""

import json
import operator
from dataclasses import dataclass
from typing import NamedTuple

from model import declaration
from prices import FAILS, FINDS_NOTHING, KINDS, NULL, REFUSES, VALUE, Program, start_programs
from probes import poll
from readers import PATIENCE_SECONDS
from trial import Trial
from writers import SOME_REFUSE


class Prices(NamedTuple):
    """A version with one record, whose id is 2."""

    declared: str | None
    """The type and the presence of the price, or None if the declaration lacks it."""
    price: object = None


GOOD, ZERO = Prices("Int64 required", 12), Prices("Int64 required", 0)
NULLABLE, WITH_NULL = Prices("Int64 optional", 12), Prices("Int64 optional", None)
NO_PRICE, TEXT = Prices(None), Prices("Text optional", "twelve")

# What a lookup may give for each key of the probes. Go has an answer wherever there is one.
KEYS = {
    "absent": ({FINDS_NOTHING}, FINDS_NOTHING),
    "text": ({VALUE, FAILS}, VALUE),
    "malformed": ({FINDS_NOTHING, FAILS}, FINDS_NOTHING),
    "fraction": ({FINDS_NOTHING, FAILS}, FINDS_NOTHING),
    "pair": ({FAILS}, FAILS),
}


@dataclass(frozen=True)
class Row:
    name: str
    good: Prices
    next: Prices
    ways: tuple[str, ...]
    cells: tuple[str, ...]
    """One for each of the KINDS."""
    is_break: bool = False
    """Whether the later version declares the type anew."""
    begins_good: bool = False
    """Whether a good version precedes the one to go back to. Otherwise the price is an added field, and so nullable."""

    def run(self, trial: Trial, way: str) -> None:
        if way == "publish":
            publish(trial, self.good)
            programs = start_programs(trial.site.probes, trial.url)
            publish(trial, self.next, self.is_break)
        else:
            if self.begins_good:
                publish(trial, self.good)
            publish(trial, self.next)
            target = trial.newest_number()
            publish(trial, self.good, self.is_break)
            programs = start_programs(trial.site.probes, trial.url)
            self.go_back(trial, way, target, programs)
        for program in programs:
            found, allowed = program.follow(self.good.price, self.next.price), self.allowed(program)
            trial.expect(found in allowed, f"{program.name} {found}; right: {sorted(allowed)}")
            if self.next is ZERO and program.kind == "needs":
                self.check_keys(trial, program)
            program.stop()

    def allowed(self, program: Program) -> set[str]:
        cell = self.cells[KINDS.index(program.kind)]
        is_null = self.name.startswith(("null", "unfilled"))
        # In Node.js, null stays null. A generated getter in Go has no error, so its probe asks HasPrice.
        keeps_null = program.language == "Node.js" or (program.language, program.kind) == ("Go", "generated")
        if cell == FAILS and is_null and keeps_null:
            return {NULL}
        # A requirement may look at each record, as it does in Rust.
        return {FAILS, REFUSES} if (cell, program.kind) == (FAILS, "needs") else {cell}

    def check_keys(self, trial: Trial, program: Program) -> None:
        for key, (anywhere, in_go) in KEYS.items():
            found = program.read(key, self.next.price)
            allowed = {in_go} if program.language == "Go" else anywhere
            trial.expect(found in allowed, f"{program.name} {found} for {key}; right: {sorted(allowed)}")

    def go_back(self, trial: Trial, way: str, target: int, programs: list[Program]) -> None:
        """The command always takes effect, but it fails and names the programs that need what the version lacks."""
        needing = [program.name for program in programs if program.kind == "needs"]

        def unreported() -> list[str]:
            listing = trial.site.run("schema", trial.url, "--readers", "--json").stdout
            return [name for name in needing if name not in listing]

        assert not poll(unreported, operator.not_, PATIENCE_SECONDS), f"there is no report of {unreported()}"
        trial.steps.append(f"{way} {target}")
        options = ["--accept-break"] if way == "rollback" and self.is_break else []
        done = trial.site.run(way, trial.url, str(target), *options)
        statuses = [SOME_REFUSE] if self.next is NO_PRICE else [0, SOME_REFUSE] if self.is_break else [0]
        trial.expect(done.returncode in statuses, f"has the exit status {done.returncode}: {done.stderr}")
        unnamed = [name for name in needing if self.next is NO_PRICE and name not in done.stderr]
        trial.expect(not unnamed, f"does not name {unnamed}: {done.stderr}")


def publish(trial: Trial, prices: Prices, is_break: bool = False) -> None:
    trial.steps.append(f"publish {prices}")
    records, declared = trial.dataset.with_name("items.jsonl"), trial.dataset.with_name("declaration")
    records.write_text(json.dumps({"id": 2} | ({"price": prices.price} if prices.declared else {})))
    declared.write_text(declaration(prices.declared))
    options = ["--allow-missing=price", *["--drop-type=Item", "--accept-break"] * is_break]
    outcome = trial.site.outcome("publish", trial.url, f"Item={records}", f"--declare={declared}", *options)
    assert outcome.is_published, outcome.said


ALL_WAYS, UNFILLING = ("publish", "pin", "rollback"), ("publish", "rollback")

# The cells are for the kinds needs, unchecked, optional, generated and nullable.
READS = [
    Row("a stored 0", GOOD, ZERO, ALL_WAYS, (VALUE, VALUE, VALUE, VALUE, VALUE)),
    Row("null", NULLABLE, WITH_NULL, ALL_WAYS, (FAILS, FAILS, NULL, REFUSES, NULL)),
    Row("unfilled number", GOOD, NO_PRICE, UNFILLING, (REFUSES, FAILS, NULL, FAILS, NULL), begins_good=True),
    Row("unfilled nullable", NULLABLE, NO_PRICE, UNFILLING, (REFUSES, FAILS, NULL, REFUSES, NULL)),
    Row("not added yet", GOOD, NO_PRICE, ("pin",), (REFUSES, FAILS, NULL, REFUSES, NULL)),
    Row("dropped", GOOD, NO_PRICE, ("publish",), (REFUSES, FAILS, NULL, REFUSES, REFUSES), is_break=True),
    Row("mistyped", GOOD, TEXT, ALL_WAYS, (REFUSES, FAILS, REFUSES, REFUSES, REFUSES), is_break=True),
]
