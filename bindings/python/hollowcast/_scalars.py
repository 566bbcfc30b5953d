"""Converts between the scalars of a class and their stored forms."""

import base64
import functools
import ipaddress
import json
import math
from collections.abc import Callable
from datetime import UTC, date, datetime, time, timedelta, timezone
from decimal import Decimal
from numbers import Integral, Real
from typing import Any
from uuid import UUID

from ._classes import Hint, name_of
from ._stored import Stored

type Convert = Callable[[Any], Any]

BREAK_ADVICE = "pass accept_break=True to change the type of the field"

_NEW_FIELDS = {
    "bool": Stored("Bool"),
    "int": Stored("Int64"),
    "float": Stored("Float64"),
    "str": Stored("Text"),
    "bytes": Stored("Data"),
    "timestamp": Stored("Text", "timestamp(us,utc)"),
    "time": Stored("Text", "time(us)"),
    "duration": Stored("Int64", "duration(us)"),
    **{kind: Stored("Text", kind) for kind in ("date", "decimal", "uuid", "ip", "network", "json")},
}
_NANOSECONDS = {"s": 10**9, "ms": 10**6, "us": 10**3, "ns": 1}


def same(value: Any) -> Any:
    return value


def reader(hint: Hint, stored: Stored) -> Convert | None:
    """Returns the conversion of a value as a dict has it, or `None` if the types do not fit."""
    if stored.lists:
        return None
    # A duration would lose its unit.
    is_integer = stored.is_integer and stored.logical != "duration"
    match hint.kind:
        case "bool" if stored.scalar == "Bool":
            return same
        case "int" if is_integer:
            return same
        case "int" if stored.logical == "decimal" and stored.arguments[-1] == "0":
            return int
        case "float" if stored.is_float or is_integer:
            return same if stored.is_float else _exact_float
        case "str" if stored.scalar == "Enum" or stored.label in ("ip", "network"):
            return str
        case "str" if stored.scalar == "Text" and stored.label != "json":
            return same
        case "bytes" if stored.scalar == "Data":
            return same
        case "bytes" if stored.logical == "bytes":
            return str.encode if stored.label == "bytes(utf8)" else base64.b64decode
        case "decimal" if stored.logical == "decimal" and stored.is_float and stored.arguments[-1]:
            digits = f".{stored.arguments[-1]}f"
            return lambda number: Decimal(format(number, digits))
        case "decimal" if stored.logical == "decimal" or is_integer or str(stored) == "Float64":
            return lambda number: Decimal(str(number))
        case kind if kind != stored.logical:
            return None
        case "duration":
            unit = _NANOSECONDS[stored.arguments[0]]
            return lambda count: timedelta(microseconds=count * unit // 1000)
        case "date":
            limits = {"infinity": date.max, "-infinity": date.min}
            return lambda text: limits.get(text) or date.fromisoformat(text)
        case "timestamp":
            zone = UTC if len(stored.arguments) > 1 else None
            return functools.partial(_read_timestamp, zone)
        case "time":
            return _read_time
        case "uuid":
            return UUID
        case "ip" | "network":
            return functools.partial(checked, hint.type)
    return None


def _exact_float(number: int) -> float:
    if (result := float(number)) != number:
        raise ValueError(f"a float would round {number}; declare it as int")
    return result


def text_reader(hint: Hint, stored: Stored) -> Convert | None:
    """Returns the conversion of plain text, which the versions from before a column got its logical type have."""
    if str(stored) != "Text":
        return None
    match hint.kind:
        case "date" | "time" | "uuid":
            return reader(hint, Stored("Text", hint.kind))
        case "timestamp":
            return _read_plain_timestamp
        case "decimal":
            return _read_plain_decimal
        case "ip":
            return lambda text: checked(hint.type, ipaddress.ip_address(text))
        case "network":
            return lambda text: checked(hint.type, ipaddress.ip_network(text))
    return None


def _read_plain_timestamp(text: str) -> datetime:
    """A time with an offset is returned in UTC, as from a field with the logical type."""
    value = _read_timestamp(None, text)
    return value.astimezone(UTC) if value.tzinfo else value


def _read_plain_decimal(text: str) -> Decimal:
    try:
        return Decimal(text)
    except ArithmeticError:
        raise ValueError(f"expected a decimal, found {text!r}") from None


def _read_time(text: str) -> time:
    # `fromisoformat` would return the start of the day.
    if text.removeprefix("T").startswith("24"):
        raise ValueError(f"a time cannot hold {text}; declare it as str")
    return time.fromisoformat(text)


def _read_timestamp(zone: timezone | None, text: str) -> datetime:
    if text.endswith("infinity"):
        return (datetime.min if text[0] == "-" else datetime.max).replace(tzinfo=zone)
    return datetime.fromisoformat(text)


def checked(expected: Any, value: Any) -> Any:
    if not isinstance(value, expected):
        raise TypeError(f"expected {name_of(expected)}, found {type(value).__name__}")
    return value


def writer(hint: Hint, stored: Stored) -> Convert:
    """Returns the conversion to JSON. The publication checks the range and the precision of the result."""
    match hint.kind:
        case "bool" | "str":
            return functools.partial(checked, hint.type)
        case "int":
            return lambda value: value if type(value) is int else int(checked(Integral, value))
        case "float":
            return _write_float
        case "bytes" if stored.label == "bytes(utf8)":
            return lambda value: checked(bytes, value).decode()
        case "bytes":
            return lambda value: base64.b64encode(value).decode()
        case "decimal" if stored.logical == "decimal":
            return lambda value: format(Decimal(checked(Decimal | int, value)), "f")
        case "decimal":
            return functools.partial(_write_decimal_as, int if stored.is_integer else float)
        case "duration":
            return functools.partial(write_duration, stored.arguments[0])
        case "date" | "timestamp" | "time":
            return lambda value: checked(hint.type, value).isoformat()
        case "json":
            return _write_json
        case "ip":
            return lambda value: _write_address(checked(hint.type, value))
    return lambda value: str(checked(hint.type, value))


def _write_float(value: Any) -> float | str:
    number = value if type(value) is float else float(checked(Real, value))
    if number != value and isinstance(value, Integral):
        raise ValueError(f"a float would round {value}; declare it as int")
    return number if math.isfinite(number) else json.dumps(number)


def _write_json(value: Any) -> Any:
    written = json.loads(json.dumps(value, allow_nan=False))
    if written != value:
        _check_keys(value)
    return written


def _check_keys(value: Any) -> None:
    """JSON would turn each key into a string, so that `1` is not found again and may replace `"1"`."""
    if isinstance(value, dict | frozendict):
        for key, member in value.items():
            if not isinstance(key, str):
                raise TypeError(f"the key {key!r} would return as a string: convert it, or declare its type")
            _check_keys(member)
    elif isinstance(value, list | tuple):
        for element in value:
            _check_keys(element)


def _write_address(value: ipaddress.IPv4Address | ipaddress.IPv6Address) -> str:
    if isinstance(value, ipaddress.IPv6Address) and value.ipv4_mapped:
        raise ValueError(f"{value} would return as an IPv4Address: pass its ipv4_mapped")
    return str(value)


def _write_decimal_as(number_type: Convert, value: Any) -> Any:
    number = number_type(checked(Decimal | int, value))
    if not math.isfinite(number) or Decimal(str(number)) != value:
        raise ValueError(f"the stored field would round {value} to {number}: round it, or {BREAK_ADVICE}")
    return number


def write_duration(unit: str, value: Any) -> int:
    microseconds: int = checked(timedelta, value) // timedelta(microseconds=1)
    # A Timedelta of pandas also has nanoseconds.
    count, rest = divmod(1000 * microseconds + getattr(value, "nanoseconds", 0), _NANOSECONDS[unit])
    if rest:
        raise ValueError(f"{value} is finer than the stored duration({unit}): round it")
    return count


def enum_form(hint: Hint, stored: Stored | None) -> Hint:
    """Returns whether an enum is stored as `int` or as `str`."""
    if stored and stored.is_integer and all(isinstance(member.value, int) for member in hint.type):
        return Hint("int", int)
    return Hint("str", str) if stored and stored.scalar in ("Text", "Enum") else hint.inner[0]


def new_field(hint: Hint) -> Stored:
    """Returns the type that a new field gets for a scalar or an enum."""
    return _NEW_FIELDS[hint.inner[0].kind if hint.kind == "enum" else hint.kind]


def literal(hint: Hint, value: Any) -> Any:
    if value not in hint.literals:
        raise ValueError(f"expected one of {hint.literals}, found {value!r}")
    return value


def is_json_container(hint: Hint, stored: Stored) -> bool:
    """Tells whether a field of the type `json` stands for a `list[Any]` or a `dict[str, Any]`."""
    is_plain = hint.type in (list, dict) and [each.kind for each in hint.inner] in (["json"], ["str", "json"])
    return is_plain and stored.label == "json" and not stored.lists
