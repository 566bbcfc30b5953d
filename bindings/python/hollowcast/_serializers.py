"""Refuses the fields that a serializer of pydantic may mask or leave out, because they often hold secrets.

A record is stored by its fields, without its serializers. Types decide, since no output tells what another one hides.
"""

import sys
import typing
from collections.abc import Collection, Iterator
from typing import Any

from ._classes import Member, annotation_of, members_of
from ._errors import InvalidError

# A part of a core schema of pydantic.
type Node = dict[str, Any]

# These have many usual spellings, so their serializers only format. The first is our name for a `datetime`.
_FORMATTED = ("timestamp", "datetime", "date", "time", "duration", "timedelta", "bool", "enum")
_CLASSES = ("model", "dataclass")
_FIELDS = ("model-fields", "dataclass-args")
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
        if any(map(_own_serializer, outline)) and cls not in self._included:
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

        def hides(node: Node) -> bool:
            # Only pydantic's own classes can exclude a field from the dataset.
            is_excluded = node.get("serialization_exclude") or node.get("serialization_exclude_if")
            return bool(is_excluded) or self._field_serializer(node) in masks

        _refuse(cls, [each.attribute for each in _unmarked(cls) if any(map(hides, nodes[each]))], "")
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
        try:
            schema = dict(sys.modules["pydantic"].TypeAdapter(cls).core_schema)
        except Exception:  # noqa: BLE001
            # The program has no pydantic, or pydantic cannot write this dataclass.
            return []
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


def _unmarked(cls: Any) -> list[Member]:
    """Returns the published fields without `Include`."""

    def annotation(name: str) -> object:
        if field := getattr(cls, "__pydantic_fields__", {}).get(name):
            return field.rebuild_annotation()
        return annotation_of(cls, cls.__dataclass_fields__[name], has_marks=True)

    return [
        each for each in members_of(cls) if each.is_published and not _has_mark(annotation(each.attribute))
    ]


def _has_mark(annotation: Any) -> bool:
    if isinstance(annotation, typing.TypeAliasType):
        return _has_mark(annotation.__value__)
    is_mark = annotation is Include or isinstance(annotation, Include)
    return is_mark or any(map(_has_mark, typing.get_args(annotation)))


def _refuse(cls: type, fields: list[str], further_remedy: str) -> None:
    if fields:
        raise InvalidError(
            f"a serializer may hide {', '.join(f'{cls.__name__}.{each}' for each in fields)}, which would reach "
            "all consumers: to leave a field out, set exclude=True on it in a model; to publish it, annotate it "
            f"as Annotated[..., hollowcast.Include]{further_remedy}"
        )
