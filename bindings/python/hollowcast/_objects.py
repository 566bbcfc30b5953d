"""Publishes dataclasses and pydantic models. Their classes declare the schema, as those of Java do."""

from collections.abc import Iterable, Iterator
from itertools import chain, islice
from typing import Any

from . import _native
from ._class_writer import ClassWriter, word
from ._classes import is_record_class, members_of
from ._errors import InvalidError
from ._scalars import Convert
from ._stored import Schema
from ._table import Record


class Objects:
    """The frames of one call of `publish`, with dicts in the place of objects."""

    def __init__(
        self, frames: list[tuple[str | None, Any]], place: dict[str, Any], options: dict[str, Any]
    ) -> None:
        """If there are objects, this changes the `options` that their declarations replace."""
        self.frames, self._options = frames, options
        self._tables: list[str] = []
        if not self._has_objects():
            return
        _refuse_options_for_frames(options)
        self._schema = Schema(_native.newest_schema(place, options["accept_break"]))
        self._writer = ClassWriter(
            self._schema, options["widen"], options["accept_break"], options["include_fields"]
        )
        self._keys: dict[str | None, list[str]] = dict(options["keys"])
        self.frames = [self._declare(name, rows) for name, rows in self.frames]
        if unknown := self._keys.keys() - {None, *(name for name, _ in self.frames)}:
            raise InvalidError(f"key: there are no objects of the type {unknown.pop()}")
        if self._writer.added_fields and options["mode"] == "upsert" and not options["new_column"]:
            raise InvalidError(
                f"the dataset lacks these fields: {', '.join(self._writer.added_fields)}; publish all records, "
                "or pass new_column=True and give each field a default, which the other records then get"
            )
        options["keys"], options["new_column"] = [], False

    def declarations(self) -> str | None:
        """Returns the schema, after the frames were read; `None` if there are no objects."""
        return "\n".join([*self._tables, *self._writer.lines()]) if self._tables else None

    def _has_objects(self) -> bool:
        # It stops at the first record, because the generators of several frames may share a cursor.
        for at, (name, rows) in enumerate(self.frames):
            first, rows = _peek(rows)
            self.frames[at] = name, rows
            if first:
                return is_record_class(type(first[0]))
        return False

    def _declare(self, name: str | None, rows: Any) -> tuple[str | None, Any]:
        first, rows = _peek(rows)
        if not first:
            return name, rows
        cls: Any = type(first[0])
        if not is_record_class(cls):
            raise InvalidError(f"{name} has no objects, but another type has: publish them in two versions")
        name, options = name or cls.__name__, self._options
        stored = None if name in options["drop_types"] else self._schema.types.get(name)
        key = self._keys.get(name) or self._keys.get(None) or (self._schema.keys[name] if stored else [])
        if not key and not stored and not options["no_key"]:
            raise InvalidError(
                f"{name} needs a key: pass `key`, or no_key=True if records are never looked up"
            )
        members = members_of(cls)
        stored_names = {each.attribute: each.name for each in members} | {
            each.name: each.name for each in members
        }
        key = [stored_names.get(each, each) for each in key]
        self._tables.append(" ".join(["table", name, name, *map(word, key)]))
        return name, _records(name, rows, self._writer.add_type(name, cls, stored, key))


def _peek(rows: Any) -> tuple[list[Any], Any]:
    """Returns the first record if there is one, and all records. That of a data frame is `None`."""
    if is_record_class(type(rows)) and not hasattr(rows, "__arrow_c_stream__"):
        # A model iterates over its fields, but a dataclass that can be iterated is a container of records.
        rows = [rows] if hasattr(rows, "__pydantic_extra__") or not isinstance(rows, Iterable) else rows
    if (
        hasattr(rows, "__arrow_c_stream__")
        or hasattr(type(rows), "reset_index")
        or not isinstance(rows, Iterable)
    ):
        return [None], rows
    rest = iter(rows)
    first = list(islice(rest, 1))
    return first, chain(first, rest)


def _records(name: str, objects: Iterable[object], write: Convert) -> Iterator[Record]:
    for number, value in enumerate(objects, 1):
        try:
            yield write(value)
        except (TypeError, ValueError) as error:
            raise InvalidError(f"{name}:{number}: {error}") from None
        except RecursionError:
            raise InvalidError(f"{name}:{number}: the object contains itself: store a key instead") from None


def _refuse_options_for_frames(options: dict[str, Any]) -> None:
    for name in ("columns", "fill", "include"):
        if options[name]:
            raise InvalidError(f"`{name}` has no effect on objects, whose class declares the fields: omit it")
    if options["mode"] == "merge":
        raise InvalidError('an object is a whole record: pass mode="upsert", or merge dicts')
