"""The dataclasses with which the probe in Python writes each shape, and reads as each program."""

import functools
from dataclasses import make_dataclass
from typing import Any

from model import PROGRAMS, Column, Record, size

TYPES = {"Int32": int, "Int64": int, "Float64": float, "Text": str}


@functools.cache
def class_of(name: str, columns: tuple[Column, ...], is_reader: bool) -> Any:
    """A reader takes null in each field, because any of them may become unfilled."""
    fields = []
    for column in columns:
        annotation = class_of("Size", column.members, is_reader) if column.members else TYPES[column.type]
        fields.append((column.name, annotation | None if column.is_nullable or is_reader else annotation))
    return make_dataclass(name, fields)


def object_of(name: str, columns: tuple[Column, ...], record: Record) -> Any:
    nested = {
        each.name: object_of("Size", each.members, record[each.name]) for each in columns if each.members
    }
    return class_of(name, columns, False)(**record | nested)


def class_of_program(program: str) -> Any:
    fields = PROGRAMS[program].items()
    columns = [Column(name, type) for name, type in fields if "." not in name]
    if members := [Column(name.removeprefix("size."), type) for name, type in fields if "." in name]:
        columns.append(size(*members))
    return class_of("Item", tuple(columns), True)
