"""Converts keys to remove to the text that a file has."""

import base64
import operator
from collections.abc import Iterable
from typing import Any, TypeAlias

from ._table import Key

Keys: TypeAlias = Key | Iterable[Key]


def cells_of(keys: Any) -> list[list[str]]:
    """Returns the texts of the fields of each key."""
    if hasattr(type(keys), "columns"):
        raise TypeError("delete: expected keys, found a data frame: pass its key column, or tuples")
    if hasattr(keys, "to_pylist"):
        keys = keys.to_pylist()
    if isinstance(keys, str | bytes) or not isinstance(keys, Iterable):
        keys = [keys]
    return [[_cell(value) for value in (key if isinstance(key, tuple) else [key])] for key in keys]


def _cell(value: Any) -> str:
    if isinstance(value, str):
        return value
    if isinstance(value, bytes):
        return base64.b64encode(value).decode()
    if isinstance(value, bool):
        return str(value).lower()
    try:
        return str(operator.index(value))
    except TypeError:
        raise TypeError(f"delete: expected str, int or bytes in a key, found {value!r}") from None
