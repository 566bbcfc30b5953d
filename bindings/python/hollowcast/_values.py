"""Spells the values that JSON lacks, for keys, for records that are published, and for `to_json`."""

import base64
import datetime
import json
import math
from collections.abc import Callable, Iterable
from decimal import Decimal
from enum import Enum
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network
from typing import Any
from uuid import UUID

from ._scalars import write_duration

# `isinstance` takes no alias of the statement `type`.
Address = IPv4Address | IPv6Address | IPv4Network | IPv6Network
type TypedValues = dict[tuple[str, ...], str]
"""The types that `columns` would give to such values, by their paths in a record."""

_ENCODER = json.JSONEncoder(allow_nan=False, separators=(",", ":"))
_TIMES: dict[Any, str] = {datetime.datetime: "timestamp", datetime.date: "date", datetime.time: "time"}
# The logical types of the keys that a value can find. Without one, a timestamp could be stored in any spelling.
_LABELS = {
    "date": ("date", "timestamp", ""),
    "timestamp": ("timestamp", "date"),
    "uuid": ("uuid", ""),
    "Data": ("bytes",),
    "ip": ("ip", "network"),
    "network": ("ip", "network"),
}


def to_json(value: object) -> str:
    """Returns a record, or lists and dicts with records, as JSON with the values of `hollowcast export`.

    Bytes become base64, addresses, NaN and infinities become strings, and integers keep all their digits.
    """
    return json_of(value, {})


def json_of(value: object, typed: TypedValues) -> str:
    try:
        return _ENCODER.encode(value)
    except TypeError, ValueError:
        return _ENCODER.encode(_plain(value, (), typed, spelled))


def without_addresses(name: str, cells: Iterable[object], typed: TypedValues) -> list[object] | None:
    """Returns the cells of a column with texts for their addresses, which Arrow lacks; `None` if there are none."""
    found: TypedValues = {}
    plain = [_plain(cell, (name,), found, _spelled_address) for cell in cells]
    typed.update(found)
    return plain if found else None


def _plain(
    value: object, path: tuple[str, ...], typed: TypedValues, spell: Callable[[Any], tuple[str, str] | None]
) -> object:
    if isinstance(value, dict | frozendict):
        return {
            str(name) if isinstance(name, Address) else name: _plain(member, (*path, str(name)), typed, spell)
            for name, member in value.items()
        }
    if isinstance(value, list | tuple):
        return [_plain(element, (*path, "[]"), typed, spell) for element in value]
    if not isinstance(value, str | int | None) and (found := spell(value)):
        value, kind = found
        # A column of networks can also hold addresses.
        typed[path] = "network" if (kind, typed.get(path)) == ("ip", "network") else kind
    return value


def _spelled_address(value: object) -> tuple[str, str] | None:
    if isinstance(value, IPv4Address | IPv6Address):
        return str(value), "ip"
    return (str(value), "network") if isinstance(value, IPv4Network | IPv6Network) else None


def spelled(value: Any) -> tuple[str, str] | None:
    """Returns the text of a value that JSON lacks, and its type."""
    if isinstance(value, bytes | bytearray | memoryview):
        return base64.b64encode(value).decode(), "Data"
    if isinstance(value, float):
        return None if math.isfinite(value) else (json.dumps(value), "Float64")
    if isinstance(value, Decimal | UUID):
        return str(value), "uuid" if isinstance(value, UUID) else "decimal"
    if isinstance(value, Address):
        return _spelled_address(value)
    if _is_numpy(value, "M"):
        return str(value), "timestamp"
    return next(((value.isoformat(), name) for kind, name in _TIMES.items() if isinstance(value, kind)), None)


def key_field(value: Any, stored: str, label: str) -> object:
    """Converts a value for a key field of the type `stored`. One that does not suit the field stays as it is."""
    if isinstance(value, Enum):
        value = value.value if stored.startswith(("Int", "UInt")) else enum_text(value)
    text, kind = spelled(value) or ("", "")
    label, _, arguments = label.removesuffix(")").partition("(")
    if label == "duration" and isinstance(value, datetime.timedelta):
        return write_duration(arguments, value)
    if stored == "Data":
        return value.bytes if kind == "uuid" else bytes(value) if kind == "Data" else value
    if stored == "Text":
        if kind and label in _LABELS.get(kind, (kind,)):
            return text
        return str(value) if label in ("decimal", "ip") and hasattr(value, "__index__") else value
    return exact(value)


def enum_text(member: Enum) -> str:
    """Returns the text that stands for a member: its value if that is a text, and otherwise its name."""
    return member.value if isinstance(member.value, str) else member.name


def exact(value: Any) -> Any:
    """Returns a whole decimal as an `int`, and a bool of numpy as a `bool`."""
    if isinstance(value, Decimal) and value.is_finite() and value.adjusted() < 20 and value == int(value):
        return int(value)
    return bool(value) if _is_numpy(value, "b") else value


def _is_numpy(value: Any, kind: str) -> bool:
    return type(value).__module__ == "numpy" and getattr(value, "shape", 1) == () and value.dtype.kind == kind
