"""Seeded histories: several writers change a dataset, between pins, rollbacks and restarts."""

import random

from model import SHAPES, fields_of
from table import TYPED
from trial import Trial

WRITERS = ("JSON", "from", "Python", "Rust", "Go", "Java")
# These refuse each new loss of a column without nulls. The table has the other rules.
STRICT = ("JSON", "from", "Python")
WIDENING = ("JSON", "Python")
# All others fit the types that any writer has stored.
UNFIT_SHAPES = ("NullablePrice", "FloatPrice", "SmallPrice", "SnakeCase", "CamelCase")
NARROW_SHAPES = [shape for shape in SHAPES if shape not in UNFIT_SHAPES]
STEPS = 8


def run_history(trial: Trial, seed: int) -> None:
    dice = random.Random(seed)
    publish(trial, dice.choice(WRITERS), "Base")
    trial.check()
    for _ in range(STEPS):
        older = [
            number for number, version in trial.versions.items() if version.records != trial.newest.records
        ]
        match dice.choices(["change", "widen", "roll back", "pin", "restart"], [20, 1, 6, 6, 5])[0]:
            case "roll back" if older:
                trial.roll_back(dice.choice(older), dice.choice(WRITERS))
            case "pin" if trial.pinned:
                trial.unpin()
            case "pin" if older:
                trial.pin(dice.choice(older))
            case "restart":
                trial.restart_readers()
            case "widen" if trial.newest.fields["price"] == "Int64" and not trial.newest.unfilled:
                widen(trial, dice.choice(WIDENING))
            case _:
                publish(trial, dice.choice(fitting_writers(trial)), dice.choice(NARROW_SHAPES))
        trial.check()


def fitting_writers(trial: Trial) -> tuple[str, ...]:
    """Returns the writers whose types fit the stored ones. For the others, each version would be a break."""
    if trial.newest.fields["price"] == "Float64":
        return WIDENING
    # `--from` copies numbers that can be null, which those of a typed writer cannot.
    return tuple(writer for writer in WRITERS if not (writer == "from" and has_typed_fields(trial)))


def has_typed_fields(trial: Trial) -> bool:
    return any(writer in TYPED for writer in trial.authors)


def publish(trial: Trial, writer: str, shape: str) -> None:
    """Accepts a loss only after its refusal."""
    lost = sorted(trial.newest.filled - fields_of(SHAPES[shape]).keys())
    # JSON and dicts only warn of a nested number that cannot be null.
    only_warned = {"stock", "size.width", "size.depth"} if has_typed_fields(trial) else {"stock"}
    if trial.publish(writer, shape):
        trial.expect(
            not (writer in STRICT and set(lost) - only_warned), f"{writer} loses {lost} without an option"
        )
    else:
        trial.expect(bool(lost), f"{writer} refuses {shape}, which loses nothing: {trial.said}")
        assert trial.publish(writer, shape, "allow-missing"), trial.said


def widen(trial: Trial, writer: str) -> None:
    assert trial.publish(writer, "FloatPrice", "widen", "allow-missing"), trial.said
