"""Converts keys to remove to the text that a file has."""

import operator
from collections.abc import Iterable
from enum import Enum, Flag
from typing import Any

from ._table import GivenKey
from ._values import Address, enum_text, exact, spelled

type Keys = GivenKey | Iterable[GivenKey]


def cells_of(keys: Any) -> list[list[str]]:
    """Returns the texts of the fields of each key."""
    if hasattr(type(keys), "columns"):
        raise TypeError("delete: expected keys, found a data frame: pass its key column, or tuples")
    if hasattr(keys, "to_pylist"):
        keys = keys.to_pylist()
    if isinstance(keys, str | bytes | Address) or not isinstance(keys, Iterable):
        keys = [keys]
    return [[_cell(value) for value in (key if isinstance(key, tuple) else [key])] for key in keys]


def _cell(value: Any) -> str:
    if isinstance(value, Enum):
        value = value.value if issubclass(type(value), int | Flag) else enum_text(value)
    if isinstance(value, str):
        return value
    value = exact(value)
    if not isinstance(value, float) and (found := spelled(value)):
        return found[0]
    if isinstance(value, bool):
        return str(value).lower()
    try:
        return str(operator.index(value))
    except TypeError:
        raise TypeError(f"delete: no key can contain {value!r}") from None
