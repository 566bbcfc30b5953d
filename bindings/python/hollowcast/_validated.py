"""Prepares the stored values of the types that are left to pydantic, such as unions and tuples."""

import contextlib
from collections.abc import Iterable, Iterator
from datetime import timedelta
from typing import Any

from . import _scalars
from ._classes import Hint, Member, members_of
from ._errors import InvalidError
from ._missing import MissingMembers
from ._scalars import Convert, same
from ._stored import Stored, Struct

# The classes, maps and scalars that an annotation allows for a value, in the order in which it names them.
type _Options = tuple[Hint, ...]
# For each member of a class, those of its names that a struct has.
type _Shape = list[tuple[Member, list[str]]]

# pydantic takes any count for seconds, and base64 for the bytes themselves.
_ALWAYS_CONVERTED = (Hint("duration", timedelta), Hint("bytes", bytes))
# A date comes before a timestamp, whose parser also takes a date.
_PARSED_KINDS = ("date", "timestamp", "time", "uuid", "decimal")
_UNKNOWN = Hint("validated", object)


def reader(hint: Hint, stored: Stored, missing: MissingMembers) -> Convert:
    """Returns the conversion of a stored value to the input of pydantic."""
    decode = _Decoders(missing).of(stored, _options([hint]))
    if hint.type in (tuple, set, frozenset):
        return lambda value: _collection(hint.type, decode(value))
    return decode


def first_that_fits(conversions: list[Convert]) -> Convert:
    """Leaves a value that no conversion takes to pydantic, where a validator may know its format."""

    def convert(value: object) -> object:
        for conversion in conversions:
            try:
                return conversion(value)
            except ValueError, ArithmeticError:
                continue
        return value

    return convert


def _collection(collection: Any, value: object) -> object:
    try:
        return collection(value) if isinstance(value, list) else value
    except TypeError:
        # The elements have no hash before pydantic has validated them.
        return value


def _options(hints: Iterable[Hint]) -> _Options:
    def parts(hint: Hint) -> Iterator[Hint]:
        if hint.kind == "map":
            yield Hint("map", dict)
        if hint.kind in ("list", "map", "validated") and hint.inner:
            for each in hint.inner[-1:] if hint.kind == "map" else hint.inner:
                yield from parts(each)
        elif hint.kind != "map":
            yield hint

    return tuple(dict.fromkeys(part for hint in hints for part in parts(hint)))


class _Decoders:
    def __init__(self, missing: MissingMembers) -> None:
        self._missing = missing
        # A struct may contain itself.
        self._known: dict[tuple[Struct, _Options], Convert] = {}

    def of(self, stored: Stored, options: _Options) -> Convert:
        """Returns a conversion that also takes null."""
        if stored.entry and stored.label == "map":
            value = self.of(stored.entry["value"], options)
            return lambda entries: entries and {key: value(each) for key, each in entries.items()}
        if stored.lists:
            element = self.of(stored.element, options)
            return same if element is same else lambda values: values and [element(each) for each in values]
        if stored.struct:
            return self._known.get((stored.struct, options)) or self._struct(stored.struct, options)
        read = _scalar(stored, options)
        return (lambda value: None if value is None else read(value)) if read else same

    def _struct(self, struct: Struct, options: _Options) -> Convert:
        """A struct has the fields of all classes of a union, with null for those that a record lacks."""
        classes: dict[type, tuple[Member, ...]] = {}
        for option in options:
            if option.kind == "class":
                # pydantic can still validate a class that we cannot describe.
                with contextlib.suppress(InvalidError):
                    classes[option.type] = members_of(option.type, is_read=True)
        shapes = list(self._shapes(struct, classes))
        is_map = any(option.kind == "map" for option in options)
        fields: dict[str, Convert] = {}

        def decode(record: dict[str, Any] | None) -> object:
            if not record:
                return record
            present = {name: fields[name](each) for name, each in record.items() if each is not None}
            if fitting := [shape for shape in shapes if _fits(shape, present)]:
                best = max(
                    fitting, key=lambda shape: sum(name in present for _, names in shape for name in names)
                )
                return dict.fromkeys(_nulls(best, present)) | present
            return present if is_map else dict.fromkeys(record) | present

        self._known[struct, options] = decode
        for name, stored in struct.fields.items():
            hints = [
                member.hint for members in classes.values() for member in members if name in member.names
            ]
            fields[name] = self.of(stored, _options([*hints, *options] if is_map else hints or [_UNKNOWN]))
        return decode

    def _shapes(self, struct: Struct, classes: dict[type, tuple[Member, ...]]) -> Iterator[_Shape]:
        """Matches the classes that a record of this struct can have, and notes their missing members."""
        readers = [member for members in classes.values() for member in members]
        for cls, members in classes.items():
            shape = [(each, [name for name in each.names if name in struct.fields]) for each in members]
            if all(names or member.may_be_absent for member, names in shape):
                for member, names in shape:
                    if not names:
                        self._missing.note(f"{cls.__name__}.{member.attribute}", member, struct, readers)
                yield shape


def _fits(shape: _Shape, present: dict[str, Any]) -> bool:
    """Tells whether a record has the required members of a class, and its tags."""
    for member, names in shape:
        value = next((present[name] for name in names if name in present), None)
        if value is None:
            if not member.may_be_absent:
                return False
        elif member.hint.literals and value not in member.hint.literals:
            return False
    return True


def _nulls(shape: _Shape, present: dict[str, Any]) -> Iterator[str]:
    """Returns the names whose null is `None` for a class, and not an absent member."""
    for member, names in shape:
        if names and member.hint.is_optional and present.keys().isdisjoint(names):
            yield names[0]
        elif not names and not member.has_default:
            yield member.names[0]


def _scalar(stored: Stored, options: _Options) -> Convert | None:
    """Converts to the class of the logical type if the annotation names it, so that a union or a strict model takes it."""
    for hint in _ALWAYS_CONVERTED:
        if hint.kind == stored.logical:
            return _scalars.reader(hint, stored)
    parsed = [hint for kind in _PARSED_KINDS for hint in options if hint.kind == kind]
    found = [_scalars.reader(hint, stored) for hint in parsed if hint.kind == stored.logical]
    if len(parsed) == len(options):
        # No option takes the plain text of a version from before the column got its logical type.
        found += [_scalars.text_reader(hint, stored) for hint in parsed]
    conversions = [each for each in found if each]
    return first_that_fits(conversions) if conversions else None
