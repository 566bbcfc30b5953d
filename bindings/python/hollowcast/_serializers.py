"""Finds the values that a serializer of pydantic masks or leaves out, because they often are secrets.

A record is stored by its fields. A serializer that only spells a value in another way doesn't matter.
"""

import base64
import copy
import math
import re
import sys
from collections import abc
from datetime import date, time, timedelta
from decimal import Decimal
from enum import Enum
from typing import Any

from ._classes import Member, Misfit, is_record_class, members_of

# Rounding to cents or finer counts as formatting.
_DECIMAL_PLACES = range(2, 18)


class Serializer:
    """Compares the objects of one class with the JSON that pydantic writes for them."""

    def __init__(self, cls: Any, adapter: Any) -> None:
        self._name, self._adapter, self._members = cls.__name__, adapter, members_of(cls)
        fields = getattr(cls, "__pydantic_fields__", {})
        self._aliases = {name: field.serialization_alias for name, field in fields.items()}
        self._names = {*(member.attribute for member in self._members), *self._aliases.values()}

    @classmethod
    def of(cls, record: type) -> Serializer | None:
        """Returns `None` if the program doesn't change how pydantic writes the class."""
        if (pydantic := sys.modules.get("pydantic")) is None:
            return None
        try:
            adapter = pydantic.TypeAdapter(record)
        except Exception:  # noqa: BLE001
            # This pydantic cannot write this dataclass, which may have nothing to do with it.
            return None
        # The writer itself leaves out the excluded fields of pydantic's own classes.
        sees_exclusions = hasattr(record, "__pydantic_fields__")
        return cls(record, adapter) if _is_customised(adapter.core_schema, sees_exclusions) else None

    def check(self, record: object) -> None:
        """Raises `Misfit` for a field whose value the JSON lacks."""
        output = self._dump(record)
        for member in self._members:
            if member.is_published and not self._shows(record, member, self._part(output, member)):
                raise Misfit(
                    f"{self._name}.{member.attribute} is hidden by a serializer, but would reach all consumers: "
                    "to leave it out, set exclude=True on the field of a model; to publish it, use a class "
                    "without the serializer; to publish what the serializer returns, pass the dumped dicts"
                )

    def _dump(self, record: object) -> Any:
        try:
            return self._adapter.dump_python(record, mode="json", warnings=False)
        except ValueError:
            # JSON has no place for bytes that aren't UTF-8.
            return self._adapter.dump_python(record, warnings=False)

    def _part(self, output: Any, member: Member) -> object:
        """A serializer of the whole model may rename a field, or return no dict."""
        if not isinstance(output, dict):
            return output
        for name in (member.attribute, self._aliases.get(member.attribute)):
            if name in output:
                return output[name]
        return [each for name, each in output.items() if name not in self._names]

    def _shows(self, record: object, member: Member, shown: object) -> bool:
        value = getattr(record, member.attribute)
        if shown == value or _is_usual(value, shown):
            return True
        # No text tells whether it stands for a date or an enum, but it must differ for another value.
        for other in _neighbours(value):
            twin = copy.copy(record)
            object.__setattr__(twin, member.attribute, other)
            if self._part(self._dump(twin), member) == shown:
                return False
        text = " ".join(map(str, _leaves(shown)))
        letters = _letters(text)
        return all(_is_within(leaf, text, letters) for leaf in _leaves(value))


def _is_customised(schema: object, sees_exclusions: bool) -> bool:
    if isinstance(schema, list | tuple):
        return any(_is_customised(each, sees_exclusions) for each in schema)
    if not isinstance(schema, dict):
        return False
    own = schema.get("serialization")
    function = own.get("function") if isinstance(own, dict) else None
    if function and not str(getattr(function, "__module__", "")).startswith("pydantic."):
        return True
    if not sees_exclusions and (
        schema.get("serialization_exclude") or schema.get("serialization_exclude_if")
    ):
        return True
    return _is_customised(list(schema.values()), sees_exclusions)


def _is_usual(value: object, shown: object) -> bool:
    """A nested model is written by its own serializer here, and is checked when its turn comes."""
    try:
        return bool(sys.modules["pydantic_core"].to_jsonable_python(value, by_alias=False) == shown)
    except ValueError:
        return False


def _neighbours(value: object) -> abc.Sequence[object]:
    if isinstance(value, date):
        # Another day of this month, and this day four years away.
        return [value.replace(day=value.day - 1 or 2), value + timedelta(-1461 if value.year > 5 else 1461)]
    if isinstance(value, Enum):
        return [each for each in type(value) if each is not value][:1]
    return [False] if value is True else []


def _leaves(value: Any) -> abc.Iterator[object]:
    cls: Any = type(value)
    if is_record_class(cls):
        value = [getattr(value, each.attribute) for each in members_of(cls) if each.is_published]
    elif isinstance(value, abc.Mapping):
        value = [*value, *value.values()]
    if isinstance(value, abc.Sequence | abc.Set) and not isinstance(value, str | bytes):
        for each in value:
            yield from _leaves(each)
    elif value is not None:
        yield value


def _is_within(leaf: object, text: str, letters: str) -> bool:
    if isinstance(leaf, bool | Enum | date | time | timedelta):
        return not leaf or bool(letters)
    if isinstance(leaf, int | float | Decimal):
        if not isinstance(leaf, int) and not math.isfinite(leaf):
            return True
        rounded = [leaf] if isinstance(leaf, int) else (f"{leaf:.{places}f}" for places in _DECIMAL_PLACES)
        return any(_letters(str(each)).strip("0") in letters for each in rounded)
    spellings = [str(leaf)]
    if isinstance(leaf, bytes):
        spellings += [leaf.hex(), base64.b64encode(leaf).decode(), leaf.decode(errors="replace")]
    return any(_letters(each) in letters if _letters(each) else each.strip() in text for each in spellings)


def _letters(text: str) -> str:
    """Drops letter case and punctuation."""
    return re.sub(r"[\W_]+", "", text.casefold())
