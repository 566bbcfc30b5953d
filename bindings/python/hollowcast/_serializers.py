"""Refuses the fields that a serializer of pydantic may mask or leave out, because they often hold secrets.

A record is stored by its fields, without its serializers. Types decide, since no output tells what another one hides.
"""

import sys
import types
import typing
from collections.abc import Callable, Collection, Iterator
from typing import Any

from ._classes import Member, annotation_of, is_pydantic, members_of
from ._errors import InvalidError

# A part of a core schema of pydantic.
type Node = dict[str, Any]

# These have many usual spellings, so their serializers only format. The first is our name for a `datetime`.
_FORMATTED = ("timestamp", "datetime", "date", "time", "duration", "timedelta", "bool", "enum")
_CLASSES = ("model", "dataclass")
_FIELDS = ("model-fields", "dataclass-args")
_DUMPING_METHODS = {"model_dump", "model_dump_json", "dict", "json"}
# The keys of a node that don't describe the value that is written.
_OTHER_KEYS = ("default", "definitions", "json_schema_input_schema", "metadata", "return_schema")


class Include:
    """Publishes a field although a serializer may hide it: `price: Annotated[Money, hollowcast.Include]`.

    The value is stored as it is, without the serializer.
    """


class Serializers:
    """Checks the classes of one version.

    Attributes:
        keys: The class and the stored name of each field of a key. Naming a key publishes it.
    """

    def __init__(self, included: Collection[type]) -> None:
        """The serializers of the whole `included` classes don't count."""
        self.keys: set[tuple[type, str]] = set()
        self._included = included
        self._definitions: dict[str, Node] = {}

    def check(self, cls: type) -> None:
        """Raises `InvalidError` if a serializer may hide a published field."""
        outline = self._outline(cls)
        if (any(map(_own_serializer, outline)) or _overrides_dump(cls)) and cls not in self._included:
            hidden = [each.attribute for each in _unmarked(cls) if (cls, each.name) not in self.keys]
            _refuse(cls, hidden, f", or pass include_fields=[{cls.__name__}] to publish all")
        for node in outline:
            if node.get("type") in _CLASSES:
                self._check_fields(node)

    def _check_fields(self, owner: Node, outer: tuple[type, ...] = ()) -> None:
        cls, members = owner["cls"], members_of(owner["cls"])
        fields: Any = next((each["fields"] for each in self._nodes(owner["schema"]) if "fields" in each), {})
        fields = fields if isinstance(fields, dict) else {each["name"]: each for each in fields}
        nodes = {each: list(self._nodes(fields.get(each.attribute))) for each in members}
        # A function that also serves another kind of value, as a general mask does, was not written to format.
        masks = [
            function
            for member in members
            for node in nodes[member]
            if (function := self._field_serializer(node)) and not self._is_formatted(member, node)
        ]

        for member in _unmarked(cls):
            if any(
                node.get("serialization_exclude") or node.get("serialization_exclude_if")
                for node in nodes[member]
            ):
                raise InvalidError(
                    f"{cls.__name__}.{member.attribute} is excluded, but would reach all consumers, because a plain "
                    "dataclass publishes all its fields: to leave it out, use pydantic.dataclasses.dataclass; to "
                    "publish it, annotate it as Annotated[..., hollowcast.Include]"
                )
        hidden = [
            each for each in _unmarked(cls) if any(self._field_serializer(it) in masks for it in nodes[each])
        ]
        _refuse(cls, [each.attribute for each in hidden], "")
        # A plain dataclass gets the `json_encoders` of the model around it.
        for node in (node for member in _unmarked(cls) for node in nodes[member]):
            if node.get("type") == "dataclass" and node["cls"] not in (*outer, cls):
                self._check_fields(node, (*outer, cls))

    def _field_serializer(self, node: Node) -> object:
        """The serializer of a whole nested class is checked with that class."""
        function = _own_serializer(node)
        if function and node.get("type") in _CLASSES:
            # Its own schema has other definitions under the same names.
            outline = Serializers(())._outline(node["cls"])
            return None if function in map(_own_serializer, outline) else function
        return function

    def _is_formatted(self, member: Member, node: Node) -> bool:
        """Tells whether a node of a field stands for one time, bool or enum, apart from null and validators."""
        inner = node.get("schema") or self._definitions.get(node.get("schema_ref", ""))
        is_own = member.hint.kind in _FORMATTED or node.get("type") in _FORMATTED
        return is_own or bool(inner and self._is_formatted(member, inner))

    def _outline(self, cls: type) -> list[Node]:
        """Returns the nodes that stand for a whole class."""
        if not (pydantic := sys.modules.get("pydantic")):
            return []
        try:
            # Only a type around a class takes settings. A field that isn't stored may have any type.
            adapter = pydantic.TypeAdapter(
                types.GenericAlias(list, cls), config={"arbitrary_types_allowed": True}
            )
            adapter.rebuild()
            schema = dict(adapter.core_schema)
        except Exception as error:  # noqa: BLE001
            if not _uses_pydantic(cls):
                return []
            problem = str(error).partition("\n")[0]
            raise InvalidError(
                f"pydantic cannot describe {cls.__name__}, so the fields that it hides are unknown: {problem}; "
                "correct that, for example by an import at the top level of the module"
            ) from None
        return list(self._nodes(schema))

    def _nodes(self, schema: object) -> Iterator[Node]:
        """Yields the parts of a schema. It doesn't enter classes and their fields."""
        if isinstance(schema, list | tuple):
            for each in schema:
                yield from self._nodes(each)
        elif isinstance(schema, dict):
            self._definitions |= {each["ref"]: each for each in schema.get("definitions", ())}
            yield schema
            if schema.get("type") == "definition-ref":
                yield from self._nodes(self._definitions[schema["schema_ref"]])
            elif schema.get("type") not in (*_CLASSES, *_FIELDS):
                yield from self._nodes([each for key, each in schema.items() if key not in _OTHER_KEYS])


def _own_serializer(node: Node) -> object:
    """Returns the function that writes a node, unless it is one of pydantic."""
    function = node.get("serialization", {}).get("function")
    return None if str(getattr(function, "__module__", "")).startswith("pydantic.") else function


def _overrides_dump(cls: type) -> bool:
    """Such a method of a model is a serializer of the whole record. Those of SQLModel only pass their arguments on."""
    own = [base for base in cls.__mro__ if not base.__module__.startswith(("pydantic.", "sqlmodel."))]
    return hasattr(cls, "model_fields") and any(_DUMPING_METHODS & vars(base).keys() for base in own)


def _uses_pydantic(cls: type) -> bool:
    """Tells whether a class has any setting, decorator, default or mark of pydantic."""

    def is_pydantics(value: object) -> bool:
        kind = type(value)
        is_mark = kind.__module__.startswith("pydantic.") or hasattr(kind, "__get_pydantic_core_schema__")
        # A nested model is checked by itself.
        return is_mark and not isinstance(value, type)

    attributes = [each for base in cls.__mro__ for each in vars(base).items()]
    return any(name.startswith("__pydantic") or is_pydantics(value) for name, value in attributes) or any(
        _has_mark(_annotation(cls, each), is_pydantics) for each in members_of(cls)
    )


def _unmarked(cls: type) -> list[Member]:
    """Returns the published fields without `Include`."""

    def is_include(value: object) -> bool:
        return value is Include or isinstance(value, Include)

    return [
        each
        for each in members_of(cls)
        if each.is_published and not _has_mark(_annotation(cls, each), is_include)
    ]


def _annotation(cls: Any, member: Member) -> object:
    if is_pydantic(cls):
        return cls.__pydantic_fields__[member.attribute].rebuild_annotation()
    field = cls.__dataclass_fields__[member.attribute]
    # A default may be a `Field` of pydantic.
    return typing.Annotated[annotation_of(cls, field, has_marks=True), field.default]


def _has_mark(annotation: Any, is_mark: Callable[[object], bool]) -> bool:
    if isinstance(annotation, typing.TypeAliasType):
        return _has_mark(annotation.__value__, is_mark)
    return is_mark(annotation) or any(_has_mark(each, is_mark) for each in typing.get_args(annotation))


def _refuse(cls: type, fields: list[str], further_remedy: str) -> None:
    if fields:
        raise InvalidError(
            f"a serializer may hide {', '.join(f'{cls.__name__}.{each}' for each in fields)}, which would reach "
            "all consumers: to leave a field out, set exclude=True on it in a model; to publish it, annotate it "
            f"as Annotated[..., hollowcast.Include]{further_remedy}"
        )
