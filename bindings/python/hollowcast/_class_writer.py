"""Turns classes into the declarations of docs/internals/agent.md, and their objects into JSON.

An annotation has no width or unit, so a field keeps its stored type if that fits.
"""

import json
import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Any
from urllib.parse import quote

from . import _scalars
from ._classes import Hint, Misfit, members_of
from ._errors import InvalidError
from ._scalars import Convert, checked
from ._serializers import Serializers
from ._stored import Schema, Stored, Struct
from ._values import enum_text


@dataclass
class _Label:
    """A logical type. That of a timestamp may depend on its first value."""

    text: str = ""


@dataclass(frozen=True)
class _Field:
    type: str
    write: Convert
    label: _Label
    collection: str = ""
    is_optional: bool = False
    group: dict[str, _Field] | None = None


def word(name: str) -> str:
    return quote(name, safe="").replace(".", "%2E").replace("-", "%2D") or "%"


class ClassWriter:
    """Collects the structs of one version.

    Attributes:
        added_fields: The fields that stored structs gain, such as `Item.price`.
    """

    def __init__(self, schema: Schema, widens: bool, accepts_break: bool, included: Collection[type]) -> None:
        self._serializers = Serializers(included)
        self._widens, self._accepts_break = widens, accepts_break
        self.added_fields: list[str] = []
        self._stored_names = {struct.name for struct in schema.structs}
        self._structs: dict[str, dict[str, _Field]] = {}
        self._objects: dict[tuple[type, Struct | None], _Field] = {}
        self._type_name = ""

    def add_type(self, name: str, cls: type, stored: Struct | None, key: list[str]) -> Convert:
        """Declares the struct `name`, and returns the conversion of its objects."""
        self._type_name, self._objects = name, {}
        self._serializers.keys = {(cls, each) for each in key}
        return self._object(cls, stored, name).write

    def lines(self) -> Iterator[str]:
        """Call this after converting the objects."""
        for name, fields in self._structs.items():
            yield f"struct {name}"
            yield from _field_lines("", fields)

    def _new_name(self, wish: str) -> str:
        stem = re.sub("^[^A-Za-z]+|[^A-Za-z0-9]", "", wish) or "Object"
        name = first = f"{self._type_name}.{stem[0].upper()}{stem[1:]}"
        number = 1
        while name in self._structs or name in self._stored_names:
            number += 1
            name = f"{first}{number}"
        return name

    def _object(self, cls: Any, stored: Struct | None, name: str) -> _Field:
        if known := self._objects.get((cls, stored)):
            return known
        members = [member for member in members_of(cls) if member.is_published]
        fields: dict[str, _Field] = {}
        self._serializers.check(cls)

        def write(value: Any) -> dict[str, Any]:
            # The further fields of a subclass would be lost.
            if type(value) is not cls:
                raise TypeError(f"expected {cls.__name__}, found {type(value).__name__}")
            if extra := getattr(value, "__pydantic_extra__", None):
                raise ValueError(
                    f"{cls.__name__} has the extra values {', '.join(extra)}: declare them as fields"
                )
            record = {}
            for member in members:
                try:
                    if (written := fields[member.name].write(getattr(value, member.attribute))) is not None:
                        record[member.name] = written
                except Misfit:
                    raise
                except (TypeError, ValueError, ArithmeticError) as error:
                    raise Misfit(f"{cls.__name__}.{member.attribute}: {error}") from None
            return record

        is_group = stored is not None and stored.is_group
        self._objects[cls, stored] = _Field(
            f"Struct({name})", write, _Label(), group=fields if is_group else None
        )
        if not is_group:
            self._structs[name] = fields
        for member in members:
            place = f"{cls.__name__}.{member.attribute}"
            if member.name in fields:
                raise InvalidError(
                    f"{place} has the name {member.name}, as another field has: change its alias"
                )
            fields[member.name] = self._field(
                member.hint, stored.fields.get(member.name) if stored else None, place
            )
            if stored and member.name not in stored.fields:
                self.added_fields.append(place)
                if member.has_default:
                    # Older records then have null, which reads as the default, instead of 0 or false.
                    fields[member.name] = replace(fields[member.name], is_optional=True)
        return self._objects[cls, stored]

    def _field(self, hint: Hint, stored: Stored | None, place: str) -> _Field:
        field = self._field_without_null(hint, stored, place)

        def write(value: Any) -> Any:
            if value is not None:
                return field.write(_scalars.literal(hint, value) if hint.literals else value)
            if not hint.is_optional:
                raise ValueError(f"found None; declare it as `{hint} | None`")
            if field.group is not None:
                raise ValueError("found None, but it is stored as a group, which cannot be null")
            return None

        return replace(field, write=write, is_optional=hint.is_optional)

    def _field_without_null(self, hint: Hint, stored: Stored | None, place: str) -> _Field:
        if stored and _scalars.is_json_container(hint, stored):
            return self._scalar(Hint("json", object), stored)
        match hint.kind:
            case "class":
                return self._object(hint.type, stored.struct if stored else None, self._new_name(str(hint)))
            case "list":
                return self._list(hint, stored if stored and stored.lists else None, place)
            case "map":
                return self._map(hint, stored, place)
            case "enum":
                form = _scalars.enum_form(hint, stored)
                spell: Convert = enum_text if form.kind == "str" else lambda member: member.value
                # A model with `use_enum_values` holds the value instead of the member.
                return replace(self._scalar(form, stored), write=lambda value: spell(hint.type(value)))
        return self._scalar(hint, stored)

    def _scalar(self, hint: Hint, stored: Stored | None) -> _Field:
        kept = stored if stored and self._keeps(hint, stored) else None
        stored = kept or _scalars.new_field(hint)
        if hint.kind == "timestamp":
            return _timestamp(hint, stored, may_change_zone=not kept or self._accepts_break)
        # An enum that is not declared keeps its stored enumerants.
        declared = "Enum(Stored.Enum)" if stored.scalar == "Enum" else stored.scalar
        return _Field(declared, _scalars.writer(hint, stored), _Label(stored.label))

    def _keeps(self, hint: Hint, stored: Stored) -> bool:
        if hint.kind == "float" and stored.is_integer:
            return False
        if self._accepts_break and hint.kind == "decimal" and stored.logical != "decimal":
            return False
        if self._widens and hint.kind in ("int", "float") and stored.scalar.endswith(("8", "16", "32")):
            return False
        return _scalars.reader(hint, stored) is not None

    def _list(self, hint: Hint, stored: Stored | None, place: str) -> _Field:
        element = self._field(hint.inner[0], stored.element if stored else None, place)
        if element.is_optional and not element.type.startswith(("Text", "Data", "List")):
            raise InvalidError(f"{place}: a list of {hint.inner[0]} cannot hold None: remove `| None`")
        is_set = hint.type in (set, frozenset)
        if stored:
            # A stored set would drop the order and the duplicates of a list, so that is a break.
            collection = stored.collection if is_set or stored.collection != "set" else ""
        else:
            has_order = element.type in ("Text", "Data", "Int64", "Bool") and not element.is_optional
            collection = "set" if is_set and has_order else ""

        def write(values: Any) -> list[Any]:
            if isinstance(values, str | bytes | Mapping) or not isinstance(values, Collection):
                raise TypeError(f"expected {hint}, found {type(values).__name__}")
            written = [element.write(value) for value in values]
            # The order of a set would otherwise change the record in each process.
            return sorted(written, key=json.dumps) if is_set else written

        return _Field(f"List({element.type})", write, element.label, collection)

    def _map(self, hint: Hint, stored: Stored | None, place: str) -> _Field:
        new_entry: Mapping[str, Stored | None] = {"key": None, "value": None}
        entry = stored.entry if stored and stored.entry else new_entry
        (key_name, stored_key), (value_name, stored_value) = entry.items()
        label = stored.label if stored and stored.entry else "map"
        value = self._field(hint.inner[1], stored_value, place)
        key = meant = self._field(hint.inner[0], None if label == "map" else stored_key, place)
        if label == "map":
            key = _Field("Text", lambda each: _key_text(meant.write(each)), _Label())
        name = self._new_name("Entry")
        self._structs[name] = {key_name: key, value_name: value}

        def write(mapping: Any) -> list[dict[str, Any]]:
            written = {key.write(name): value.write(each) for name, each in checked(Mapping, mapping).items()}
            return [{key_name: name, value_name: written[name]} for name in sorted(written)]

        return _Field(f"List(Struct({name}))", write, _Label(label), stored.collection if stored else "")


def _key_text(key: str | int) -> str:
    return key if isinstance(key, str) else str(key)


def _timestamp(hint: Hint, stored: Stored, may_change_zone: bool) -> _Field:
    """An annotation does not say whether its values have a time zone, so the first value does."""
    label, spell, is_first = _Label(stored.label), _scalars.writer(hint, stored), True
    unit, has_zone = stored.arguments[0], len(stored.arguments) > 1

    def write(value: datetime) -> Any:
        nonlocal is_first, has_zone
        text = spell(value)
        if has_zone != (value.utcoffset() is not None):
            facts = f"{text} has {'no' if has_zone else 'a'} time zone"
            if not is_first:
                raise ValueError(f"{facts}, unlike the values before it: give one to all or to none")
            if not may_change_zone:
                raise ValueError(f"{facts}, unlike the stored field: convert it, or {_scalars.BREAK_ADVICE}")
            has_zone = not has_zone
            label.text = f"timestamp({unit},utc)" if has_zone else f"timestamp({unit})"
        is_first = False
        return text

    return _Field(stored.scalar, write, label)


def _field_lines(prefix: str, fields: dict[str, _Field]) -> Iterator[str]:
    for name, field in fields.items():
        if field.group is not None:
            yield from _field_lines(f"{prefix}{word(name)}.", field.group)
        else:
            presence = "optional" if field.is_optional else "required"
            rest = " ".join(word(each) if each else "-" for each in (field.label.text, field.collection))
            yield f"field {prefix}{word(name)} {field.type} {presence} {rest}"
