"""Reads the keys that records hold of other records, from dicts and from objects."""

from collections.abc import Callable, Mapping, Sequence
from typing import Any, TypedDict

from ._classes import is_record_class, members_of
from ._errors import InvalidError

_ABSENT = object()


class Step(TypedDict):
    """A field on the way to a key; see `src/references.rs`."""

    name: str
    lists: int
    entry: tuple[str, str] | None
    may_be_absent: bool


def follow(
    record: object, steps: Sequence[Step], parts: Sequence[Sequence[Step]], get: Callable[[Any], Any]
) -> Any:
    """Passes each key at the end of `steps` to `get`. `parts` lead from a composite reference to its key fields."""
    if not (isinstance(record, Mapping) or is_record_class(type(record))):
        raise TypeError(
            f"follow: expected a record, which is a dict or an object of a class, found {record!r}"
        )

    def get_composite(holder: object) -> object:
        key = tuple(_visit(holder, part, lambda value: value) for part in parts)
        return None if None in key else get(key)

    return _visit(record, steps, get_composite if parts else get)


def _visit(holder: object, steps: Sequence[Step], read: Callable[[Any], Any]) -> Any:
    if not steps:
        return read(holder)
    step, rest = steps[0], steps[1:]

    def visit_elements(value: Any, lists: int) -> Any:
        if value is None:
            return None
        if lists == 0:
            return _visit(value, rest, read)
        if isinstance(value, Mapping) and (entry := step["entry"]):
            value = [dict(zip(entry, pair)) for pair in value.items()]
        return [visit_elements(element, lists - 1) for element in value]

    value = _member(holder, [step["name"]])
    if value is not _ABSENT:
        return visit_elements(value, step["lists"])
    if step["may_be_absent"] and isinstance(holder, Mapping):
        return None
    raise InvalidError(f"follow: the record has no field {step['name']}: add it to `select`, or to the class")


def held_key(reference: object, fields: Sequence[Sequence[Sequence[str]]]) -> object:
    """Returns the key in a composite reference. Any other object stays as it is.

    Args:
        reference: What a program has passed as a key.
        fields: For each key field, the possible names of each step towards it.
    """
    key = []
    for steps in fields:
        value = reference
        for names in steps:
            value = _member(value, names)
        if value is _ABSENT:
            return reference
        key.append(value)
    return tuple(key)


def _member(holder: object, names: Sequence[str]) -> object:
    """Returns the value of the first stored name that a dict or an object has."""
    if isinstance(holder, Mapping):
        return next((holder[name] for name in names if name in holder), _ABSENT)
    cls: Any = type(holder)
    members = members_of(cls, is_read=True) if is_record_class(cls) else ()
    attributes = (member.attribute for name in names for member in members if name in member.names)
    return next((getattr(holder, attribute) for attribute in attributes), _ABSENT)
