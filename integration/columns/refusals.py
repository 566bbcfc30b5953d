"""The table of refusals: each damage that the gate refuses, with its consent, against each writer that can cause it.

A refusal must name its subject, leave the dataset as it was, appear in `status`, and be found by a dry run. With the
consent, the dataset must get exactly the records of the source, without a warning.
"""

import json
import re
from collections.abc import Callable
from dataclasses import dataclass, field

from model import fields_of, records_of, value_at
from probes import Answer, poll
from readers import PATIENCE_SECONDS
from table import DECLARING, FILES, FILLING, NESTING, SOURCES
from trial import Trial
from writers import Input, Outcome, Writer

RUST = ("Rust", "Rust's Producer")
TYPED = (*RUST, *DECLARING)
# Each of their versions states all records.
COMPLETE = (*FILES, *TYPED)
# The key-value feed meets only the check on omitted columns.
GATED = (*COMPLETE, *SOURCES)
WRITERS = (*GATED, "key-value", "promotion", "upserts")
NESTED = (*NESTING, "Rust's Producer")
PYTHON = ("Python", "Spark", "dataclasses")


def but(writers: tuple[str, ...], *exceptions: str) -> tuple[str, ...]:
    return tuple(writer for writer in writers if writer not in exceptions)


@dataclass(frozen=True)
class Source:
    shape: str = "Base"
    count: int = 100
    emptied: str = ""
    """A column that is `blank` in all records."""
    blank: str | None = None

    def input(self, writer: Writer, serial: int, *options: str) -> Input:
        columns = writer.columns_of(self.shape)
        blanks = {self.emptied: self.blank} if self.emptied else {}
        records = [record | blanks for record in records_of(columns, serial, self.count)]
        return Input(self.shape, columns, records, options)


Preparation = Callable[[Trial, Writer], None]


def after(source: Source, *rules: str) -> Preparation:
    """The writer itself makes the first version. The dataset then stores the rules."""

    def prepare(trial: Trial, writer: Writer) -> None:
        outcome = writer.publish(source.input(writer, 1))
        assert outcome.is_published, outcome.said
        if rules:
            assert trial.site.outcome("rules", trial.url, *rules).is_published

    return prepare


def after_file(shape: str, type_name: str, *flags: str) -> Preparation:
    """The command line makes the first version, with the columns that the writer knows."""

    def prepare(trial: Trial, writer: Writer) -> None:
        file = trial.dataset.with_name("first.jsonl")
        Source(shape).input(writer, 1).write_to(file)
        outcome = trial.site.outcome("publish", trial.url, f"{type_name}={file}", "--key=id", *flags)
        assert outcome.is_published, outcome.said

    return prepare


def after_classes(*shapes: str) -> Preparation:
    """Go makes a version of each shape, so the numbers cannot be null."""

    def prepare(trial: Trial, _: Writer) -> None:
        for shape in shapes:
            outcome = trial.writer("Go").publish(Source(shape).input(trial.writer("Go"), 1, "allow-missing"))
            assert outcome.is_published, outcome.said

    return prepare


def after_renaming(trial: Trial, writer: Writer) -> None:
    after(Source())(trial, writer)
    writer.rename_type("Product")


@dataclass(frozen=True)
class Row:
    name: str
    writers: tuple[str, ...]
    source: Source
    refusal: str = ""
    """A pattern for the message. Without one, the source needs no consent."""
    consent: str | None = ""
    """Options with spaces between them, or None if the writer has no such option."""
    in_vain: tuple[str, ...] = ()
    """Options with which the source is still refused."""
    prepare: Preparation = field(default=after(Source()))
    left_out: str = ""
    """A column of the source that consumers must not get."""

    def run(self, trial: Trial, writer: str) -> None:
        self.prepare(trial, trial.writer(writer))
        for options in ["", *self.in_vain] if self.refusal else []:
            self.expect_refusal(trial, trial.writer(writer), options.split())
        if self.consent is not None:
            self.expect_version(trial, trial.writer(writer), self.consent.split())

    def publish(self, trial: Trial, writer: Writer, *options: str) -> Outcome:
        trial.steps.append(" ".join([str(self.source), *options]))
        return writer.publish(self.source.input(writer, 2, *options))

    def expect_refusal(self, trial: Trial, writer: Writer, options: list[str]) -> None:
        before = content(trial, writer)
        for dry_run in [["dry-run"], []] if writer.has_dry_run else [[]]:
            outcome = self.publish(trial, writer, *options, *dry_run)
            assert not outcome.is_published or dry_run, f"it is published: {outcome.said}"
            trial.expect(not outcome.is_published, f"the dry run passes: {outcome.said}")
            trial.expect(self.is_in(outcome.said), f"the refusal lacks {self.refusal!r}: {outcome.said}")
            trial.expect(content(trial, writer) == before, "the refusal has changed the dataset")
        # A service stores its refusal a moment after it has logged it.
        found = poll(lambda: problems(trial), self.is_shown, PATIENCE_SECONDS if writer.is_service else 0)
        trial.expect(self.is_shown(found), f"status lacks {self.refusal!r}: {found!r}")

    def is_shown(self, status: str) -> bool:
        """Of an input that is refused by its header, the dataset keeps only the kind of the problem."""
        outlines = ("columns of its input are missing or renamed", "new columns beside omitted ones")
        return self.is_in(status) or any(outline in status for outline in outlines)

    def is_in(self, text: str) -> bool:
        return bool(re.search(self.refusal, text, re.DOTALL))

    def expect_version(self, trial: Trial, writer: Writer, options: list[str]) -> None:
        if writer.has_dry_run:
            before = content(trial, writer)
            outcome = self.publish(trial, writer, *options, "dry-run")
            trial.expect(outcome.is_published, f"the dry run is refused: {outcome.said}")
            trial.expect(content(trial, writer) == before, "the dry run has changed the dataset")
        outcome = self.publish(trial, writer, *options)
        assert outcome.is_published, f"it is refused: {outcome.said}"
        trial.expect(not re.search(r"(?i)\bwarn", outcome.said), f"it warns: {outcome.said}")
        given, stored = self.source.input(writer, 2), content(trial, writer)["records"]
        for name in fields_of(given.columns):
            expected = [None if name == self.left_out else value_at(record, name) for record in given.records]
            trial.expect(
                [value_at(record, name) for record in stored] == expected, f"{name} has other values"
            )


def content(trial: Trial, writer: Writer) -> Answer:
    """An idle streaming source may publish the same records again, so its version does not count."""
    newest = trial.site.probes["Python"].ask("newest", trial.url)
    return {name: newest[name] for name in ["records", "types", *["version"] * (not writer.is_service)]}


def problems(trial: Trial) -> str:
    findings = json.loads(trial.site.run("status", trial.url, "--json").stdout)["findings"]
    return "\n".join(finding["message"] for finding in findings if finding["severity"] == "problem")


TWENTY = after(Source(count=20))
OMITS_COST = after_file("PriceAsCost", "Item", "--omit=cost")
OMITS_QUOTA = after_file("WithQuota", "Item", "--omit=quota")
HAS_PRODUCTS = after_file("Base", "Product")
HAS_RULE = after(Source(), "--min-count=100")

# Rust's builder takes only names. Its options have no limits, and drop no type.
BARE = but(GATED, "Rust's Producer")
LIMITING = but(COMPLETE, *RUST)

REFUSALS = [
    Row("remove a tenth", COMPLETE, Source(count=90)),
    Row("remove more than a tenth", COMPLETE, Source(count=89), "11 of 100", "allow-shrink"),
    Row("remove five of a small type", COMPLETE, Source(count=15), prepare=TWENTY),
    Row("remove six of a small type", COMPLETE, Source(count=14), "6 of 20", "allow-shrink", prepare=TWENTY),
    Row("remove within a passed limit", LIMITING, Source(count=70), "30 of 100", "max-removed=30%"),
    Row(
        "remove within a passed limit on shrinking", LIMITING, Source(count=70), "30 of 100", "max-shrink=30"
    ),
    Row(
        "remove within a stored limit",
        but(COMPLETE, "Rust's Producer"),
        Source(count=70),
        prepare=after(Source(), "--max-removed=30%"),
    ),
    Row("a feed removes half", SOURCES, Source(count=50)),
    Row("a feed removes more than half", SOURCES, Source(count=49), "51 of 100", "allow-shrink"),
    Row("the key-value feed removes what was deleted", ("key-value",), Source(count=8), prepare=TWENTY),
    Row("lack a text", GATED, Source("NoTitle"), "title", "allow-missing=title", ("allow-missing=price",)),
    Row("lack a number", GATED, Source("NoPrice"), "price", "allow-missing=Item=price"),
    Row(
        "lack what only staging has accepted",
        ("promotion",),
        Source("NoPrice"),
        "price",
        "allow-missing=price",
    ),
    Row(
        "changes lack a field that cannot be null",
        ("upserts",),
        Source("NoPrice"),
        "the changes lack them: price",
        None,
        ("allow-missing=price",),
        after_classes("Base"),
    ),
    Row(
        "only changes have a field that cannot be null",
        ("upserts",),
        Source(),
        "only the changes have them: price",
        None,
        prepare=after_classes("Base", "NoPrice"),
    ),
    Row("lack a field with nulls, with the bare consent", BARE, Source("NoStock"), "stock", "allow-missing"),
    Row("lack a nested field", NESTED, Source("NoUnit"), "unit", "allow-missing=size.unit"),
    Row(
        "lack two fields",
        GATED,
        Source("NoPriceNoTitle"),
        "title",
        "allow-missing=price allow-missing=title",
        ("allow-missing=price",),
    ),
    # The new staging dataset of `--from` would lack the column, since it has no values to infer it from.
    Row(
        "empty a column",
        but(COMPLETE, "from"),
        Source(emptied="stock"),
        "stock",
        "allow-missing=stock",
        ("allow-missing",),
    ),
    # In CSV, an empty cell is null.
    Row(
        "empty each text of a column",
        but(COMPLETE, "CSV"),
        Source(emptied="title", blank=""),
        "title",
        "allow-missing=title",
        ("allow-missing",),
    ),
    Row("rename a text", GATED, Source("TitleAsName"), "title", "allow-missing=title", ("allow-missing",)),
    Row("rename a number", GATED, Source("PriceAsCost"), "price", "allow-missing=price", ("allow-missing",)),
    Row("rename, and fill the field", FILLING, Source(), consent="fill=price=cost"),
    Row(
        "gain a column beside an omitted one",
        (*FILES, *SOURCES),
        Source(),
        "price",
        "include=price",
        (),
        OMITS_COST,
    ),
    Row("declare a field beside an omitted one", (*TYPED, "key-value"), Source(), prepare=OMITS_COST),
    Row(
        "have an omitted column",
        but(FILES, "produce"),
        Source("WithQuota"),
        prepare=OMITS_QUOTA,
        left_out="quota",
    ),
    Row(
        "declare an omitted column",
        (*TYPED, *SOURCES, "key-value"),
        Source("WithQuota"),
        "omits.*quota",
        None,
        prepare=OMITS_QUOTA,
    ),
    Row(
        "rename a type, and add it",
        # A copy has exactly the types of its source.
        but((*FILES, *DECLARING), "from"),
        Source(),
        "Product",
        "new-type",
        (),
        HAS_PRODUCTS,
    ),
    Row(
        "rename a type, and keep the old one",
        but(TYPED, *PYTHON),
        Source(),
        "Product",
        "keep-type=Product",
        ("keep-type=Other",),
        HAS_PRODUCTS,
    ),
    Row(
        "rename a type, and drop the old one",
        (*DECLARING, "from"),
        Source(),
        "Product",
        "drop-type=Product",
        (),
        HAS_PRODUCTS,
    ),
    Row(
        "a feed renames a type", SOURCES, Source(), "Item", "allow-missing=Item new-type", (), after_renaming
    ),
    Row(
        "break a stored rule",
        but(COMPLETE, "produce", *RUST),
        Source(count=99),
        "too few records",
        "skip-rules message=checked",
        prepare=HAS_RULE,
    ),
    Row(
        "break a stored rule, without a way to skip it",
        ("produce", "Rust", *SOURCES),
        Source(count=99),
        "too few records",
        None,
        (),
        HAS_RULE,
    ),
    Row(
        "skip the stored rules",
        ("Rust's Producer",),
        Source(count=99),
        "stored rules|too few records",
        "skip-rules",
        ("obey-rules",),
        HAS_RULE,
    ),
    Row("obey the stored rules", ("Rust's Producer",), Source(), "stored rules", "obey-rules", (), HAS_RULE),
]
