"""Seeded histories: several writers change a dataset, between pins, rollbacks and restarts."""

import random

from model import SHAPES, fields_of
from table import TYPED
from trial import Trial

WRITERS = ("JSON", "from", "Python", "Rust", "Go", "Java")
# Their records have no header, so they may lack a member that only few records had.
HEADERLESS = ("JSON", "Python")
WIDENING = ("JSON", "Python")
# All others fit the types that any writer has stored.
UNFIT_SHAPES = ("NullablePrice", "FloatPrice", "SmallPrice", "SnakeCase", "CamelCase")
NARROW_SHAPES = [shape for shape in SHAPES if shape not in UNFIT_SHAPES]
STEPS = 8


def run_history(trial: Trial, seed: int) -> None:
    dice = random.Random(seed)
    first = dice.choice(WRITERS)
    publish(trial, first, "Base")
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
                publish(trial, dice.choice(fitting_writers(trial, first)), dice.choice(NARROW_SHAPES))
        trial.check()


def fitting_writers(trial: Trial, first: str) -> tuple[str, ...]:
    """Returns the writers whose types fit the stored ones. For the others, each version would be a break."""
    if trial.newest.fields["price"] == "Float64":
        return WIDENING
    # `--from` copies numbers that can be null, which those of a typed `first` writer cannot. Added fields can.
    return tuple(writer for writer in WRITERS if not (writer == "from" and first in TYPED))


def publish(trial: Trial, writer: str, shape: str) -> None:
    """Accepts a loss only after its refusal."""
    lost = sorted(trial.newest.filled - fields_of(SHAPES[shape]).keys())
    if trial.publish(writer, shape):
        tolerated = {"stock"} if writer in HEADERLESS else set()
        trial.expect(set(lost) <= tolerated, f"{writer} loses {lost} without an option")
    else:
        trial.expect(bool(lost), f"{writer} refuses {shape}, which loses nothing: {trial.said}")
        assert trial.publish(writer, shape, *consent(lost)), trial.said


def widen(trial: Trial, writer: str) -> None:
    lost = sorted(trial.newest.filled - fields_of(SHAPES["FloatPrice"]).keys())
    assert trial.publish(writer, "FloatPrice", "widen", *consent(lost)), trial.said


def consent(lost: list[str]) -> list[str]:
    """The name of a struct covers its members, and also the loss of the whole struct."""
    return [f"allow-missing={field.partition('.')[0]}" for field in lost]
