"""Describes the fields of dataclasses and pydantic models. It never imports pydantic."""

import dataclasses
import functools
import inspect
import sys
import types
import typing
from annotationlib import Format
from collections import abc
from dataclasses import dataclass
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum, Flag
from ipaddress import IPv4Address, IPv4Network, IPv6Address, IPv6Network
from typing import Any
from uuid import UUID

from . import _arrays
from ._errors import InvalidError

CACHED_CLASSES = 256

# The way from a record to a field of a class. Each step has the names that its field reads.
type MemberPath = list[tuple[str, ...]]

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
# The marks of `Base64Bytes`, `Json[T]` and the like.
_PYDANTIC_DECODERS = ("EncodedBytes", "EncodedStr", "Json")
# The marks of validators that see a value before its type and its limits are checked.
_PYDANTIC_PREPARERS = ("BeforeValidator", "PlainValidator", "WrapValidator")
_PYDANTIC_TIMES: dict[str, type] = {
    "PastDate": date,
    "FutureDate": date,
    "PastDatetime": datetime,
    "FutureDatetime": datetime,
}


@dataclass(frozen=True)
class Hint:
    """A type annotation.

    Attributes:
        kind: `"class"`, `"list"` (also for sets and tuples), `"map"`, `"enum"`, or the kind of a scalar. Only
            readers have `"array"`, and `"validated"` for a type that is left to pydantic.
        type: The class of the values, or a union of classes. For an array, it is the class of the elements or `None`.
        inner: The elements of a list, the keys and values of a map, or the stored form of an enum. For a type
            that is left to pydantic, these are all types that its annotation names, at any depth.
        is_validated: Whether pydantic can take over a text that we cannot parse as this scalar.
    """

    kind: str
    type: Any
    inner: tuple[Hint, ...] = ()
    is_optional: bool = False
    literals: tuple[object, ...] = ()
    is_validated: bool = False

    def __str__(self) -> str:
        name = name_of(self.type)
        if self.kind == "array":
            return f"NDArray[{name}]" if self.type else "ndarray"
        return name


@dataclass(frozen=True)
class Member:
    """A field of a class.

    Attributes:
        name: The name under which it is published.
        names: All names that it reads in a dataset, the preferred name first.
        argument: Its name in the constructor.
        min_length: The limit that pydantic applies to the stored value, which an empty collection can break.
    """

    attribute: str
    name: str
    names: tuple[str, ...]
    argument: str
    hint: Hint
    has_default: bool
    is_published: bool = True
    min_length: int = 0

    @property
    def may_be_absent(self) -> bool:
        """Whether the class can do without the field."""
        return self.has_default or self.hint.is_optional

    @property
    def takes_null(self) -> bool:
        """Whether the class can do without a value. Null reads as an empty collection."""
        return self.may_be_absent or self.hint.kind in ("list", "map", "array")

    @property
    def is_local(self) -> bool:
        """Whether the dataset is expected to lack the field."""
        return self.has_default and not self.is_published


class Misfit(ValueError):
    """A value does not fit its field. The message begins with the name of that field."""


def name_of(kind: Any) -> str:
    """Spells out a union of classes, whose own name is only `Union`."""
    return kind.__name__ if isinstance(kind, type) else str(kind)


def is_record_class(candidate: object) -> bool:
    return isinstance(candidate, type) and (dataclasses.is_dataclass(candidate) or _is_model(candidate))


def _is_model(cls: Any) -> bool:
    return hasattr(cls, "__pydantic_root_model__") and not cls.__pydantic_root_model__


def is_pydantic(cls: Any) -> bool:
    """A plain dataclass that extends one of pydantic inherits its attributes, but has other fields."""
    owner = next((base for base in cls.__mro__ if "__dataclass_fields__" in vars(base)), cls)
    return _is_model(cls) or "__pydantic_fields__" in vars(owner)


@functools.lru_cache(CACHED_CLASSES)
def members_of(cls: Any, is_read: bool = False) -> tuple[Member, ...]:
    """Returns the fields that the constructor takes. Raises `InvalidError` for one that cannot be stored.

    A class that `is_read` may also have fields that could not be published.
    """
    if not is_record_class(cls):
        raise InvalidError(f"expected a dataclass or a model of pydantic 2, found {cls!r}")
    try:
        return tuple((_pydantic_members if is_pydantic(cls) else _dataclass_members)(cls, is_read))
    except NameError as error:
        advice = "define or import that name at the top level of the module"
        raise InvalidError(f"cannot resolve the annotations of {cls.__name__}: {error}; {advice}") from None


def parameters_of(cls: Any) -> abc.Mapping[str, inspect.Parameter]:
    """Returns the parameters of the constructor, whose annotations may need imports under `TYPE_CHECKING`."""
    return inspect.signature(cls, annotation_format=Format.FORWARDREF).parameters


def _dataclass_members(cls: Any, is_read: bool) -> abc.Iterator[Member]:
    stored = {field.name for field in dataclasses.fields(cls)}
    for name, parameter in parameters_of(cls).items():
        if name in cls.__dataclass_fields__ and name not in stored and parameter.default is parameter.empty:
            raise InvalidError(f"{cls.__name__}.{name} is an InitVar, which is not stored: give it a default")
    for field in dataclasses.fields(cls):
        if field.init:
            hint = _Hints(f"{cls.__name__}.{field.name}", is_read).of_field(annotation_of(cls, field))
            has_default = any(
                each is not dataclasses.MISSING for each in (field.default, field.default_factory)
            )
            yield Member(field.name, field.name, (field.name,), field.name, hint, has_default)


def annotation_of(cls: Any, field: dataclasses.Field[Any], has_marks: bool = False) -> Any:
    """Resolves only this annotation, because others may need imports under `TYPE_CHECKING`."""
    bases = reversed(cls.__mro__)
    owner = next(base for base in bases if field in getattr(base, "__dataclass_fields__", {}).values())
    holder = type("Holder", (), {"__module__": owner.__module__, "__annotations__": {field.name: field.type}})
    nested = {name: value for name, value in vars(owner).items() if isinstance(value, type)}
    names = {cls.__name__: cls, owner.__name__: owner, **nested}
    return typing.get_type_hints(holder, localns=names, include_extras=has_marks)[field.name]


def _pydantic_members(cls: Any, is_read: bool) -> abc.Iterator[Member]:
    if _is_model(cls):
        cls.model_rebuild()
        fields, settings = cls.model_fields, cls.model_config
    else:
        sys.modules["pydantic.dataclasses"].rebuild_dataclass(cls)
        fields, settings = cls.__pydantic_fields__, getattr(cls, "__pydantic_config__", {})
    for attribute, field in fields.items():
        place = f"{cls.__name__}.{attribute}"
        aliases = _aliases(field.validation_alias or field.alias or attribute, place, is_read)
        if not settings.get("validate_by_alias", True):
            # Its objects are still published under the alias, and must be read back.
            names = [attribute, *aliases]
        elif settings.get("validate_by_name") or settings.get("populate_by_name"):
            names = [*aliases, attribute]
        else:
            names = aliases
        if _is_model(cls) or cls.__dataclass_fields__[attribute].init:
            _refuse_decoders(field.metadata, place)
            if not (is_read or field.exclude) and getattr(field, "exclude_if", None):
                advice = "set exclude=True, or publish a model without the condition"
                raise InvalidError(f"{place} has exclude_if, but all its values would be published: {advice}")
            hint = _Hints(place, is_read, is_validated=is_read).of_field(field.annotation)
            read = tuple(dict.fromkeys(names))
            has_default, least = not field.is_required(), _min_length(cls, attribute, field)
            yield Member(attribute, aliases[0], read, read[0], hint, has_default, not field.exclude, least)


def _min_length(cls: Any, attribute: str, field: Any) -> int:
    """Returns 0 if a validator of the program may replace the value before the limit applies."""
    marks, decorators = [*field.metadata, *_marks(field.annotation)], cls.__pydantic_decorators__
    validators = [each.info for each in decorators.model_validators.values()]
    for each in decorators.field_validators.values():
        if {attribute, "*"} & set(each.info.fields):
            validators.append(each.info)
    is_prepared = any(type(mark).__name__ in _PYDANTIC_PREPARERS for mark in marks)
    if is_prepared or any(each.mode != "after" for each in validators):
        return 0
    return max((getattr(mark, "min_length", None) or 0 for mark in marks), default=0)


def _marks(annotation: Any) -> list[Any]:
    """Returns the metadata that pydantic leaves within an annotation, as in `PositiveInt | None`."""
    origin, arguments = typing.get_origin(annotation), typing.get_args(annotation)
    if origin is typing.Annotated:
        own = [mark for each in arguments[1:] for mark in getattr(each, "metadata", None) or [each]]
        return own + _marks(arguments[0])
    if origin is typing.Union:
        others = [each for each in arguments if each is not types.NoneType]
        return _marks(others[0]) if len(others) == 1 else []
    return _marks(annotation.__value__) if type(annotation).__name__ == "TypeAliasType" else []


def _aliases(alias: Any, place: str, is_read: bool) -> list[str]:
    """Returns the names in an alias of pydantic. Only a reader can have several, as in `AliasChoices`."""
    if isinstance(alias, str):
        return [alias]
    paths = [getattr(choice, "path", [choice]) for choice in getattr(alias, "choices", [alias])]
    if not is_read or any(len(path) > 1 for path in paths):
        raise InvalidError(f"{place} has the alias {alias!r}: give it one plain name")
    return [name for (name,) in paths]


def _refuse_decoders(metadata: abc.Iterable[object], place: str) -> None:
    """An object holds the decoded value, and its constructor would decode the stored one again."""
    for mark in metadata:
        for cls in (mark if isinstance(mark, type) else type(mark)).__mro__:
            if cls.__module__ == "pydantic.types" and cls.__name__ in _PYDANTIC_DECODERS:
                raise InvalidError(
                    f"{place} uses pydantic's {cls.__name__}, which would decode the value twice: "
                    "annotate it with the type of the decoded value"
                )


@dataclass(frozen=True)
class _Hints:
    """Translates the annotation of the field at `place`.

    Attributes:
        is_read: Whether no object is published.
        is_validated: Whether pydantic gets the values of all types that we cannot convert.
    """

    place: str
    is_read: bool
    is_validated: bool = False

    def of_field(self, annotation: Any) -> Hint:
        try:
            return self._of(annotation)
        except RecursionError:
            if self.is_validated:
                return self._validated(annotation)
            advice = "use a class or `Any`"
            raise InvalidError(f"{self.place} has a type alias that contains itself: {advice}") from None

    def _of(self, annotation: Any) -> Hint:
        annotation = _unwrapped(annotation, self.place)
        if hint := self._converted(annotation):
            return hint
        if self.is_validated:
            return self._validated(annotation)
        advice = "choose one of the Python types in docs/reference/python.md"
        raise InvalidError(f"{self.place} has the type {annotation!r}, which cannot be stored: {advice}")

    def _converted(self, annotation: Any) -> Hint | None:
        origin, arguments = typing.get_origin(annotation) or annotation, typing.get_args(annotation)
        if origin is typing.Union:
            hints = [self._of(each) for each in arguments if each is not types.NoneType]
            if len(hints) == 1:
                return dataclasses.replace(hints[0], is_optional=True)
            if {hint.kind for hint in hints} in ({"ip"}, {"network"}):
                return Hint(
                    hints[0].kind, hints[0].type | hints[1].type, is_optional=types.NoneType in arguments
                )
        elif origin is typing.Literal:
            if len(classes := {type(each) for each in arguments if each is not None}) == 1:
                hint = self._of(classes.pop())
                return dataclasses.replace(hint, literals=arguments, is_optional=None in arguments)
        elif origin in _SCALARS:
            return Hint(
                _SCALARS[origin], origin, is_optional=origin is object, is_validated=self.is_validated
            )
        elif origin in _COLLECTIONS and (origin is not tuple or arguments[1:] == (...,)):
            return self._list(_COLLECTIONS[origin], self._of(arguments[0] if arguments else Any))
        elif origin in (dict, abc.Mapping):
            key, value = (self._of(each) for each in arguments or (str, Any))
            if key.kind in ("str", "int", "enum", "uuid", "date") and not key.is_optional:
                return Hint("map", dict, (key, value))
        elif is_record_class(annotation):
            return Hint("class", annotation)
        elif isinstance(origin, type) and issubclass(origin, Enum):
            return Hint("enum", origin, (self._of(int if issubclass(origin, int | Flag) else str),))
        elif self.is_read and _arrays.is_array(annotation):
            return Hint("array", _arrays.element_type(annotation))
        return None

    def _list(self, collection: type, element: Hint) -> Hint | None:
        if collection in (set, frozenset):
            if element.kind == "validated":
                # Only the validated elements may have a hash.
                return None
            if element.kind == "array" or element.type.__hash__ is None:
                advice = "use a list or a frozen class"
                raise InvalidError(f"{self.place} is a set of {element}, which has no hash: {advice}")
        return Hint("list", collection, (element,))

    def _validated(self, annotation: Any) -> Hint:
        self._refuse_decoders_within(annotation)
        origin = typing.get_origin(annotation) or annotation
        # A strict model takes no list in the place of another collection.
        collection = _COLLECTIONS.get(origin, object)
        return Hint("validated", collection, tuple(self._parts(annotation)), self._takes_none(annotation))

    def _parts(self, written: Any, outer: tuple[object, ...] = ()) -> abc.Iterator[Hint]:
        """Finds the classes, maps and scalars within an annotation. Any other type is `"validated"`."""
        if written in outer or written in (types.NoneType, ...):
            return
        is_pydantic = getattr(written, "__module__", "").startswith("pydantic.")
        annotation = _PYDANTIC_TIMES.get(getattr(written, "__name__", "")) if is_pydantic else None
        annotation = annotation or _unwrapped(written, self.place)
        origin, arguments = typing.get_origin(annotation) or annotation, typing.get_args(annotation)
        if is_record_class(annotation):
            yield Hint("class", annotation)
        elif isinstance(origin, type) and origin in _SCALARS:
            yield Hint(_SCALARS[origin], origin)
        elif origin in (dict, abc.Mapping):
            yield Hint("map", dict)
            yield from self._parts(arguments[-1] if arguments else Any, (*outer, written))
        elif arguments and origin is not typing.Literal:
            for argument in arguments:
                yield from self._parts(argument, (*outer, written))
        else:
            yield Hint("validated", object)

    def _refuse_decoders_within(self, annotation: Any) -> None:
        annotation = _unwrapped(annotation, self.place) if typing.get_origin(annotation) else annotation
        _refuse_decoders([annotation], self.place)
        for argument in typing.get_args(annotation):
            self._refuse_decoders_within(argument)

    def _takes_none(self, annotation: Any) -> bool:
        annotation = _unwrapped(annotation, self.place)
        if typing.get_origin(annotation) in (typing.Union, typing.Literal):
            return any(self._takes_none(each) for each in typing.get_args(annotation))
        is_json = getattr(annotation, "__name__", "") == "JsonValue"
        return (
            is_json or isinstance(annotation, typing.TypeVar) or annotation in (None, types.NoneType, object)
        )


def _unwrapped(annotation: Any, place: str) -> Any:
    """Returns the type behind an alias, a `NewType` or `Annotated`."""
    if typing.get_origin(annotation) in (typing.Annotated, typing.Final):
        inner, *metadata = typing.get_args(annotation)
        _refuse_decoders(metadata, place)
        return _unwrapped(inner, place)
    if isinstance(annotation, typing.NewType):
        return _unwrapped(annotation.__supertype__, place)
    if getattr(annotation, "__module__", "").startswith("pydantic."):
        return _PYDANTIC_TYPES.get(getattr(annotation, "__name__", ""), annotation)
    if type(annotation).__name__ == "TypeAliasType":
        return _unwrapped(annotation.__value__, place)
    return object if annotation is Any else annotation


def member_paths(
    cls: Any, stored: abc.Container[Member] = (), outer: tuple[type, ...] = ()
) -> list[MemberPath]:
    """Returns the fields that a class reads. A map, or a class within itself, counts as a whole.

    A local field counts only if it is known to be `stored`.
    """
    paths: list[MemberPath] = []
    for member in members_of(cls, is_read=True):
        if member.is_local and member not in stored:
            continue
        hint, is_in_map = member.hint, False
        while hint.kind in ("list", "map"):
            hint, is_in_map = hint.inner[-1], is_in_map or hint.kind == "map"
        is_nested = hint.kind == "class" and hint.type not in (*outer, cls)
        inner = member_paths(hint.type, stored, (*outer, cls)) if is_nested else []
        paths += [[member.names, *path] for path in inner] if inner and not is_in_map else [[member.names]]
    return paths


def needed_paths(cls: Any, outer: tuple[type, ...] = ()) -> dict[str, bool]:
    """Returns the dotted names of the fields that a class cannot do without, and whether each needs a value too."""
    paths = {}
    for member in members_of(cls, is_read=True):
        if member.may_be_absent or len(member.names) > 1:
            continue
        name, hint = member.names[0], member.hint
        paths[name] = not member.takes_null
        if hint.kind == "class" and hint.type not in (*outer, cls):
            paths |= {f"{name}.{path}": need for path, need in needed_paths(hint.type, (*outer, cls)).items()}
    return paths
