"""Describes the fields of dataclasses and pydantic models. It never imports pydantic."""

import dataclasses
import functools
import sys
import types
import typing
from collections import abc
from dataclasses import dataclass
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum, Flag
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network
from typing import Any
from uuid import UUID

from ._errors import InvalidError

CACHED_CLASSES = 256

_SCALARS: dict[object, str] = {
    bool: "bool",
    int: "int",
    float: "float",
    str: "str",
    bytes: "bytes",
    date: "date",
    datetime: "timestamp",
    time: "time",
    timedelta: "duration",
    Decimal: "decimal",
    UUID: "uuid",
    IPv4Address: "ip",
    IPv6Address: "ip",
    IPv4Network: "network",
    IPv6Network: "network",
    object: "json",
}
_COLLECTIONS: dict[object, type] = {
    list: list,
    abc.Sequence: list,
    tuple: tuple,
    set: set,
    frozenset: frozenset,
    abc.Set: frozenset,
}
# These classes of pydantic only add a check to another type.
_PYDANTIC_TYPES: dict[str, object] = {
    "AwareDatetime": datetime,
    "NaiveDatetime": datetime,
    "EmailStr": str,
    "IPvAnyAddress": IPv4Address | IPv6Address,
    "IPvAnyNetwork": IPv4Network | IPv6Network,
}


@dataclass(frozen=True)
class Hint:
    """A type annotation.

    Attributes:
        kind: `"class"`, `"list"` (also for sets and tuples), `"map"`, `"enum"`, or the kind of a scalar.
        type: The class of the values, or a union of classes.
        inner: The elements of a list, the keys and values of a map, or the stored form of an enum.
    """

    kind: str
    type: Any
    inner: tuple["Hint", ...] = ()
    is_optional: bool = False
    literals: tuple[object, ...] = ()

    def __str__(self) -> str:
        return str(getattr(self.type, "__name__", self.type))


@dataclass(frozen=True)
class Member:
    """A field of a class. `name` is its name in the dataset, and `argument` that in the constructor."""

    attribute: str
    name: str
    argument: str
    hint: Hint
    has_default: bool
    is_published: bool = True


class Misfit(ValueError):
    """A value does not fit its field. The message begins with the name of that field."""


def is_record_class(candidate: object) -> bool:
    is_class = isinstance(candidate, type) and typing.get_origin(candidate) is None
    return is_class and (dataclasses.is_dataclass(candidate) or _is_model(candidate))


def _is_model(cls: Any) -> bool:
    return hasattr(cls, "__pydantic_root_model__") and not cls.__pydantic_root_model__


@functools.lru_cache(CACHED_CLASSES)
def members_of(cls: Any) -> tuple[Member, ...]:
    """Returns the fields that the constructor takes. Raises `InvalidError` for one that cannot be stored."""
    if not is_record_class(cls):
        raise InvalidError(f"expected a dataclass or a model of pydantic 2, found {cls!r}")
    try:
        is_pydantic = _is_model(cls) or hasattr(cls, "__pydantic_fields__")
        return tuple(_pydantic_members(cls) if is_pydantic else _dataclass_members(cls))
    except NameError as error:
        advice = "define or import that name at the top level of the module"
        raise InvalidError(f"cannot resolve the annotations of {cls.__name__}: {error}; {advice}") from None


def _dataclass_members(cls: Any) -> abc.Iterator[Member]:
    nested = {name: value for name, value in vars(cls).items() if isinstance(value, type)}
    annotations = typing.get_type_hints(cls, localns={cls.__name__: cls, **nested})
    for name, annotation in annotations.items():
        if isinstance(annotation, dataclasses.InitVar) and not hasattr(cls, name):
            raise InvalidError(f"{cls.__name__}.{name} is an InitVar, which is not stored: give it a default")
    for field in dataclasses.fields(cls):
        if field.init:
            hint = _hint_of(annotations[field.name], f"{cls.__name__}.{field.name}")
            has_default = any(
                each is not dataclasses.MISSING for each in (field.default, field.default_factory)
            )
            yield Member(field.name, field.name, field.name, hint, has_default)


def _pydantic_members(cls: Any) -> abc.Iterator[Member]:
    if _is_model(cls):
        cls.model_rebuild()
        fields, settings = cls.model_fields, cls.model_config
    else:
        sys.modules["pydantic.dataclasses"].rebuild_dataclass(cls)
        fields, settings = cls.__pydantic_fields__, getattr(cls, "__pydantic_config__", {})
    for attribute, field in fields.items():
        place, name = f"{cls.__name__}.{attribute}", field.validation_alias or field.alias or attribute
        if not isinstance(name, str):
            raise InvalidError(f"{place} has the alias {name!r}: give it one plain name")
        argument = name if settings.get("validate_by_alias", True) else attribute
        if _is_model(cls) or cls.__dataclass_fields__[attribute].init:
            hint = _hint_of(field.annotation, place)
            yield Member(attribute, name, argument, hint, not field.is_required(), not field.exclude)


def _hint_of(annotation: Any, place: str) -> Hint:
    annotation = _unwrapped(annotation)
    origin, arguments = typing.get_origin(annotation) or annotation, typing.get_args(annotation)
    if origin in (typing.Union, types.UnionType):
        hints = [_hint_of(each, place) for each in arguments if each is not types.NoneType]
        if len(hints) == 1:
            return dataclasses.replace(hints[0], is_optional=True)
        if {hint.kind for hint in hints} in ({"ip"}, {"network"}):
            return Hint(hints[0].kind, hints[0].type | hints[1].type, is_optional=types.NoneType in arguments)
    elif origin is typing.Literal:
        if len(classes := {type(each) for each in arguments if each is not None}) == 1:
            hint = _hint_of(classes.pop(), place)
            return dataclasses.replace(hint, literals=arguments, is_optional=None in arguments)
    elif origin in _SCALARS:
        return Hint(_SCALARS[origin], origin, is_optional=origin is object)
    elif origin in _COLLECTIONS and (origin is not tuple or arguments[1:] == (...,)):
        return _list_hint(_COLLECTIONS[origin], _hint_of(arguments[0] if arguments else Any, place), place)
    elif origin in (dict, abc.Mapping):
        key, value = (_hint_of(each, place) for each in arguments or (str, Any))
        if key.kind in ("str", "int", "enum", "uuid", "date") and not key.is_optional:
            return Hint("map", dict, (key, value))
    elif is_record_class(annotation):
        return Hint("class", annotation)
    elif isinstance(origin, type) and issubclass(origin, Enum):
        return Hint("enum", origin, (_hint_of(int if issubclass(origin, int | Flag) else str, place),))
    advice = "choose one of the Python types in docs/reference/libraries.md"
    raise InvalidError(f"{place} has the type {annotation!r}, which cannot be stored: {advice}")


def _list_hint(collection: type, element: Hint, place: str) -> Hint:
    if collection in (set, frozenset) and element.type.__hash__ is None:
        raise InvalidError(f"{place} is a set of {element}, which has no hash: use a list or a frozen class")
    return Hint("list", collection, (element,))


def _unwrapped(annotation: Any) -> Any:
    """Returns the type behind an alias, a `NewType` or `Annotated`."""
    if typing.get_origin(annotation) in (typing.Annotated, typing.Final):
        return _unwrapped(typing.get_args(annotation)[0])
    if isinstance(annotation, typing.NewType):
        return _unwrapped(annotation.__supertype__)
    if getattr(annotation, "__module__", "").startswith("pydantic."):
        return _PYDANTIC_TYPES.get(annotation.__name__, annotation)
    if type(annotation).__name__ == "TypeAliasType":
        return _unwrapped(annotation.__value__)
    return object if annotation is Any else annotation


def dotted_names(cls: Any, outer: tuple[type, ...] = ()) -> list[str]:
    """Returns the fields that a class reads. A map, or a class within itself, counts as a whole."""
    names = []
    for member in members_of(cls):
        hint, is_in_map = member.hint, False
        while hint.kind in ("list", "map"):
            hint, is_in_map = hint.inner[-1], is_in_map or hint.kind == "map"
        is_nested = hint.kind == "class" and hint.type not in (*outer, cls)
        inner = dotted_names(hint.type, (*outer, cls)) if is_nested else []
        names += [f"{member.name}.{name}" for name in inner] if inner and not is_in_map else [member.name]
    return names
