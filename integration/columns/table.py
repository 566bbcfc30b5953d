"""The table of changes. Each row begins with the shape `Base`, and runs against each of its writers.

A row whose name begins with "difference" states a rule that is not the same for all writers.
"""

from dataclasses import dataclass, field

from trial import Trial

FILES = ("CSV", "JSON", "produce", "from", "Python", "Spark")
SOURCES = ("PostgreSQL", "Kafka")
DECLARING = ("Go", "Java", "dataclasses")
TYPED = ("Rust", *DECLARING)
WRITERS = (*FILES, *SOURCES, *TYPED)
# CSV has no nested fields, and PostgreSQL publishes a composite type as text.
NESTING = tuple(writer for writer in WRITERS if writer not in ("CSV", "PostgreSQL"))
# `--from` copies fields, and has no columns.
FILLING = tuple(writer for writer in FILES if writer != "from")
# The records of a streaming source are corrected in that source.
ROLLING_BACK = (*FILES, *TYPED)


@dataclass
class Publish:
    shape: str
    unfilled: str = ""
    """The fields that the version must list."""
    needs: dict[str, str] = field(default_factory=dict)
    """The writers that must refuse the shape, each with the option that then allows it."""

    def run(self, trial: Trial, writer: str) -> None:
        option = self.needs.get(writer, "")
        is_published = trial.publish(writer, self.shape)
        trial.expect(is_published or bool(option), f"{self.shape} is refused: {trial.said}")
        trial.expect(not (is_published and option), f"{self.shape} passes without {option}")
        if not is_published:
            assert trial.publish(writer, self.shape, option or "allow-missing"), trial.said


@dataclass
class Refuse:
    """Consent to a loss does not allow the shape, and the refusal names the stored field."""

    shape: str
    unfilled: str = ""

    def run(self, trial: Trial, writer: str) -> None:
        trial.expect(not trial.publish(writer, self.shape, "allow-missing"), f"{self.shape} passes")


@dataclass
class Fill:
    """Publishes `Base` from a source in which the column of a field has another name."""

    field: str
    column: str
    unfilled: str = ""

    def run(self, trial: Trial, writer: str) -> None:
        assert trial.publish(writer, "Base", f"fill={self.field}={self.column}"), trial.said


@dataclass
class Rollback:
    to: int
    """The number of the step whose version returns; that of `Base` is 0."""
    unfilled: str = ""

    def run(self, trial: Trial, writer: str) -> None:
        trial.roll_back(list(trial.versions)[self.to], writer)


@dataclass
class Row:
    name: str
    steps: list[Publish | Refuse | Fill | Rollback]
    writers: tuple[str, ...] = WRITERS

    def run(self, trial: Trial, writer: str) -> None:
        for step in [Publish("Base"), *self.steps]:
            step.run(trial, writer)
            assert trial.newest.unfilled == set(step.unfilled.split()), "the table differs from the model"
            trial.check()
        trial.restart_readers()
        trial.check()


def allow_missing(*writers: str) -> dict[str, str]:
    return dict.fromkeys(writers, "allow-missing")


def widen(*writers: str) -> dict[str, str]:
    return dict.fromkeys(writers, "widen")


def accept_break(*writers: str) -> dict[str, str]:
    return dict.fromkeys(writers, "accept-break")


def naming(field: str) -> dict[str, str]:
    return dict.fromkeys(WRITERS, f"allow-missing={field}")


ALL_REFUSE = allow_missing(*WRITERS)

TABLE = [
    Row("add", [Publish("WithQuota"), Publish("WithQuota")]),
    Row("reorder", [Publish("Reordered"), Publish("Base")]),
    Row(
        "drop a number, accept that once, and return",
        [Publish("NoPrice", "price", ALL_REFUSE), Publish("NoPrice", "price"), Publish("Base")],
    ),
    Row(
        "drop again after a return",
        [Publish("NoPrice", "price", ALL_REFUSE), Publish("Base"), Publish("NoPrice", "price", ALL_REFUSE)],
    ),
    Row(
        "drop one column after another",
        [Publish("NoTitle", "title", ALL_REFUSE), Publish("NoPriceNoTitle", "price title", ALL_REFUSE)],
    ),
    Row(
        "rename a number", [Publish("PriceAsCost", "price", naming("price")), Publish("PriceAsCost", "price")]
    ),
    Row("rename, and fill the field from the new column", [Fill("price", "cost"), Publish("Base")], FILLING),
    Row("nested: add", [Publish("WithDepth")], NESTING),
    Row(
        "nested: drop a number, and return",
        [Publish("NoWidth", "size.width", ALL_REFUSE), Publish("NoWidth", "size.width"), Publish("Base")],
        NESTING,
    ),
    Row(
        "nested: a struct returns without a member that was lost before",
        [
            Publish("NoWidth", "size.width", ALL_REFUSE),
            Publish("NoSize", "size.width size.unit", ALL_REFUSE),
            Publish("NoWidth", "size.width"),
        ],
        NESTING,
    ),
    Row("a smaller integer fits", [Publish("SmallPrice"), Publish("Base")], (*FILES, *TYPED)),
    Row("respell a column", [Publish("SnakeCase"), Refuse("CamelCase")], ("from", *TYPED)),
    Row("a column is no longer nullable", [Publish("RequiredStock"), Publish("Base")]),
    Row(
        "roll back to before a column",
        [Publish("WithQuota"), Rollback(0, "quota"), Publish("Base", "quota"), Publish("WithQuota")],
        ROLLING_BACK,
    ),
    Row(
        "roll back over a drop, and to it",
        [
            Publish("NoPrice", "price", ALL_REFUSE),
            Rollback(0),
            Rollback(1, "price"),
            Publish("NoPrice", "price"),
        ],
        ROLLING_BACK,
    ),
    Row(
        "a drop is guarded again after a rollback",
        [Publish("NoPrice", "price", ALL_REFUSE), Rollback(0), Publish("NoPrice", "price", ALL_REFUSE)],
        ROLLING_BACK,
    ),
    Row(
        "nested: roll back to before a member",
        [Publish("WithDepth"), Rollback(0, "size.depth")],
        tuple(writer for writer in ROLLING_BACK if writer in NESTING),
    ),
    Row(
        "drop a text", [Publish("NoTitle", "title", ALL_REFUSE), Publish("NoTitle", "title"), Publish("Base")]
    ),
    Row(
        "difference: records without a header may lack a member that only few records had",
        [Publish("NoStock", "stock", allow_missing("CSV", "from", "Spark", *SOURCES, *TYPED))],
    ),
    Row("nested: drop a text", [Publish("NoUnit", "size.unit", ALL_REFUSE)], NESTING),
    Row(
        "nested: drop a whole struct",
        [
            Publish("NoSize", "size.width size.unit", ALL_REFUSE),
            Publish("NoSize", "size.width size.unit"),
            Publish("Base"),
        ],
        NESTING,
    ),
    Row("rename a text", [Publish("TitleAsName", "title", naming("title")), Publish("TitleAsName", "title")]),
    Row(
        "an older program drops an added number",
        [Publish("WithQuota"), Publish("Base", "quota", ALL_REFUSE), Publish("Base", "quota")],
    ),
    Row(
        "difference: only typed writers store numbers that cannot become nullable",
        [Publish("NullablePrice", needs=widen(*DECLARING) | accept_break("Rust"))],
    ),
    Row(
        "difference: an integer becomes a float by widening, or by a break",
        [
            Publish("FloatPrice", needs=widen(*FILES, *SOURCES) | accept_break("from", *TYPED)),
            Publish("FloatPrice"),
        ],
    ),
]
