"""Matches a class with a stored type, and turns the values of its records into objects."""

import functools
from collections.abc import Callable, Iterable, Sized
from typing import Any, NamedTuple

from . import _arrays, _native, _scalars, _validated
from ._classes import (
    CACHED_CLASSES,
    Hint,
    Member,
    MemberPath,
    Misfit,
    member_paths,
    members_of,
    parameters_of,
)
from ._errors import InvalidError
from ._missing import NAME_ADVICE, MissingMembers
from ._scalars import Convert, same
from ._stored import Schema, Stored, Struct
from ._values import enum_text

_CACHED_VERSIONS = 8


class ClassPlan(NamedTuple):
    """Tells the extension how to read a class in one schema.

    Attributes:
        fields: The top-level fields whose values `make` takes.
        member_paths: All fields that the program reads.
        arrays: For each field, how to make an array of numpy instead of a list.
        constructor: The class, if it can take those values as they are. That is much faster than `make`.
        are_optional: For each field, whether `constructor` can also take its null.
    """

    fields: list[str]
    member_paths: list[MemberPath]
    arrays: list[tuple[Any, Any] | None]
    make: Callable[..., object]
    constructor: type | None
    are_optional: list[bool]


class _Step(NamedTuple):
    """A stored field that a member reads."""

    member: Member
    name: str
    stored: Stored
    convert: Convert

    @property
    def needs_conversion(self) -> bool:
        hint = self.member.hint
        if hint.kind == "array":
            return not (self.array_maker and _arrays.keeps_dtype(hint.type, self.stored))
        return self.convert is not same

    @property
    def array_maker(self) -> tuple[Any, Any] | None:
        is_array = self.member.hint.kind == "array" and _arrays.stored_dtype(self.stored) is not None
        return _arrays.maker(self.stored) if is_array else None


class NeedsVersion(Exception):
    """The name that a member must read depends on the unfilled fields, which a plan for a whole schema cannot know.

    Whoever reads with the selection of a class catches this, and repeats the read with `selection_for(state)`.
    """

    selection_for: Callable[[_native.State], _native.Selection]


def read_selected[T](
    read: Callable[[_native.State, str, Any, _native.Selection | None], T],
    state: _native.State,
    name: str,
    question: object,
    selection: _native.Selection | None,
) -> T:
    """Calls a method of the state that makes records."""
    try:
        return read(state, name, question, selection)
    except NeedsVersion as need:
        selection = need.selection_for(state)
    return read(state, name, question, selection)


def selection_of_class(state: _native.State, type_name: str, cls: Any) -> _native.Selection:
    """Raises `InvalidError` at once if the class does not fit the state."""
    selection = _selection(cls, type_name, state.schema_id())
    state.check_selection(type_name, selection)
    return selection


@functools.lru_cache(CACHED_CLASSES)
def _selection(cls: Any, type_name: str, _schema_id: int) -> _native.Selection:
    """A selection keeps the plan for one schema, so two datasets must not share it."""
    return _native.Selection.of_class(functools.partial(plan_of, cls, type_name))


@functools.lru_cache(CACHED_CLASSES)
def plan_of(cls: Any, type_name: str, schema: str, unfilled: frozenset[str] | None = None) -> ClassPlan:
    """Raises `InvalidError` with the name of a field that does not fit.

    Without `unfilled`, the plan serves all versions of the schema, and its `make` may raise `NeedsVersion`.
    """
    matcher = _Matcher(unfilled)
    reader = matcher.reader_of(cls, Schema(schema).types[type_name])
    steps, refusals = reader.steps, matcher.missing.refusals
    if refusals and unfilled is not None:
        raise InvalidError(refusals[0])
    by_version: dict[tuple[int, int], _native.Selection] = {}

    def selection_for(state: _native.State) -> _native.Selection:
        key = state.schema_id(), state.version()
        if (selection := by_version.get(key)) is None:
            plan = functools.partial(plan_of, cls, type_name, unfilled=frozenset(state.unfilled_fields()))
            selection = _native.Selection.of_class(plan)
            # From now on the selection holds the schema, so no other schema can get its id.
            state.check_selection(type_name, selection)
            if len(by_version) >= _CACHED_VERSIONS:
                by_version.clear()
            by_version[key] = selection
        return selection

    def make(*values: object) -> object:
        try:
            if refusals:
                raise NeedsVersion
            return reader.from_values(values)
        except Misfit as error:
            raise InvalidError(f"cannot read {error}") from error.__cause__
        except NeedsVersion as need:
            need.selection_for = selection_for
            raise

    parameters = parameters_of(cls).values()
    positional = [each.name for each in parameters if each.kind is each.POSITIONAL_OR_KEYWORD]
    is_in_order = positional[: len(steps)] == [step.member.argument for step in steps]
    takes_values = is_in_order and not (
        reader.absent or refusals or any(step.needs_conversion for step in steps)
    )
    return ClassPlan(
        fields=[step.name for step in steps],
        member_paths=member_paths(cls, matcher.stored_members()),
        arrays=[step.array_maker for step in steps],
        make=make,
        constructor=cls if takes_values else None,
        are_optional=[step.member.hint.is_optional for step in steps],
    )


def check_required_class(state: _native.State, type_name: str, cls: Any) -> None:
    """Raises `InvalidError` if the class does not fit, or if an unfilled field leaves no record that it can read."""
    plan = plan_of(cls, type_name, state.schema())
    unfilled = frozenset(state.unfilled_fields())
    # Constructors are code of the program, whose module may still be loading.
    matcher = _Matcher(unfilled, makes_objects=False)
    reader = matcher.reader_of(cls, Schema(state.schema()).types[type_name])
    if matcher.missing.refusals:
        raise InvalidError(matcher.missing.refusals[0])
    needy = [member for member in matcher.stored_members() if not member.takes_null or member.min_length]
    endings = tuple(f".{name}" for member in needy for name in member.names)
    if not any(name.endswith(endings) for name in unfilled):
        return

    def problem_of(*values: object) -> str | None:
        try:
            reader.from_values(values)
        except Misfit as error:
            return str(error)
        return None

    # After an upsert, some records still have a value in an unfilled field, so only a scan is certain.
    selection = _native.Selection.of_class(lambda _: plan._replace(make=problem_of, constructor=None))
    part, problem = 0, None
    while (problems := state.values(type_name, part, selection)) is not None:
        if None in problems:
            return
        part, problem = part + 1, problems[0] if problems else problem
    if problem:
        raise InvalidError(f"no record of {type_name} can be read: {problem}")


class _ObjectReader:
    def __init__(self, cls: Any, makes_objects: bool, unfilled: frozenset[str] | None) -> None:
        self._class, self._construct = cls, cls if makes_objects else self._check_limits
        # The names of the unfilled fields within the struct, if the reader is made for one version.
        self._unfilled = unfilled
        # A member with several stored names has a step for each of them, the preferred name first.
        self.steps: list[_Step] = []
        self.has_aliases = False
        # The arguments of optional members that have neither a stored field nor a default.
        self.absent: dict[str, object] = {}

    def from_dict(self, record: dict[str, Any]) -> object:
        return self.from_values(tuple(record.get(step.name) for step in self.steps))

    def from_values(self, values: tuple[object, ...]) -> object:
        arguments = self.absent.copy()
        for (member, _, _, convert), value in (
            self._first_values(values) if self.has_aliases else zip(self.steps, values)
        ):
            try:
                if value is not None:
                    arguments[member.argument] = convert(value)
                elif member.hint.is_optional or not member.has_default:
                    arguments[member.argument] = _null(member.hint, convert)
            except Misfit:
                raise
            except (TypeError, ValueError, ArithmeticError) as error:
                raise Misfit(f"{self._class.__name__}.{member.attribute}: {error}") from error
        return self._construct(**arguments)

    def _first_values(self, values: tuple[object, ...]) -> Iterable[tuple[_Step, object]]:
        """Chooses for each member the first of its names that has a value, as after the rename of a column."""
        candidates: dict[str, list[tuple[_Step, object]]] = {}
        for step, value in zip(self.steps, values):
            candidates.setdefault(step.member.attribute, []).append((step, value))
        return [each[0] if len(each) == 1 else self._choice(each) for each in candidates.values()]

    def _choice(self, candidates: list[tuple[_Step, object]]) -> tuple[_Step, object]:
        """Tries the unfilled names last. After an upsert, some records still have a value there."""
        present = [(step, value) for step, value in candidates if value is not None]
        if (unfilled := self._unfilled) is None:
            if len(present) > 1:
                raise NeedsVersion
            return (present or candidates)[0]
        filled = [each for each in candidates if each[0].name not in unfilled]
        with_value = [each for each in filled if each[1] is not None]
        return (with_value or present or filled or candidates)[0]

    def _check_limits(self, **arguments: object) -> object:
        """Stands in for the constructor, and refuses what pydantic would refuse in an unfilled field."""
        unfilled = self._unfilled or frozenset()
        filled = {step.member.attribute for step in self.steps if step.name not in unfilled}
        for member, *_ in self.steps:
            value = arguments.get(member.argument)
            if member.attribute not in filled and isinstance(value, Sized) and len(value) < member.min_length:
                raise Misfit(
                    f"{self._class.__name__}.{member.attribute}: the version does not populate it, "
                    f"and {value!r} breaks the limit min_length={member.min_length}; relax that limit"
                )
        return object()


def _null(hint: Hint, convert: Convert) -> object:
    if hint.is_optional:
        return None
    if hint.kind in ("list", "map"):
        return hint.type()
    if hint.kind == "array":
        return convert([])
    if hint.kind == "validated":
        if hint.type in (list, set, frozenset):
            return hint.type()
        raise ValueError("found null; add `| None` to its annotation")
    raise ValueError(f"found null; declare it as `{hint} | None`")


class _Matcher:
    def __init__(self, unfilled: frozenset[str] | None, makes_objects: bool = True) -> None:
        self._unfilled, self._makes_objects = unfilled, makes_objects
        self.missing = MissingMembers(unfilled or frozenset())
        # A class may contain itself.
        self._readers: dict[tuple[type, Struct], _ObjectReader] = {}

    def stored_members(self) -> list[Member]:
        """Returns the members of all matched classes that the schema has."""
        return [step.member for reader in self._readers.values() for step in reader.steps]

    def reader_of(self, cls: Any, struct: Struct) -> _ObjectReader:
        if known := self._readers.get((cls, struct)):
            return known
        unfilled = self._unfilled and frozenset(
            name for name in struct.fields if f"{struct.name}.{name}" in self._unfilled
        )
        reader = self._readers[cls, struct] = _ObjectReader(cls, self._makes_objects, unfilled)
        members = members_of(cls, is_read=True)
        for member in members:
            place = f"{cls.__name__}.{member.attribute}"
            if found := [(name, struct.fields[name]) for name in member.names if name in struct.fields]:
                (name, stored), *others = found
                reader.steps.append(_Step(member, name, stored, self._value(member.hint, stored, place)))
                for name, stored in others:
                    reader.steps.append(_Step(member, name, stored, self._alias(member.hint, stored, place)))
                    reader.has_aliases = True
            else:
                self.missing.note(place, member, struct, members)
                if not member.has_default:
                    reader.absent[member.argument] = None
        if not reader.steps and any(member.attribute in struct.fields for member in members):
            problem = f"{struct.name} has none of the fields of the class {cls.__name__}"
            raise InvalidError(f"{problem}: {NAME_ADVICE}")
        return reader

    def _value(self, hint: Hint, stored: Stored, place: str) -> Convert:
        """Returns the conversion of a value that is not null."""
        if not (convert := self._conversion(hint, stored, place)):
            advice = "change the annotation, or the type of the column"
            raise InvalidError(f"{place} is stored as {stored}, but the class expects {hint}: {advice}")
        return (lambda value: _scalars.literal(hint, convert(value))) if hint.literals else convert

    def _alias(self, hint: Hint, stored: Stored, place: str) -> Convert:
        """A further name that does not fit fails only the records that need it."""
        known = dict(self._readers)
        try:
            return self._value(hint, stored, place)
        except InvalidError as error:
            self._readers, problem = known, str(error)

        def refuse(_: object) -> object:
            raise Misfit(problem)

        return refuse

    def _nullable(self, hint: Hint, stored: Stored, place: str) -> Convert:
        convert = self._value(hint, stored, place)
        return lambda value: _null(hint, convert) if value is None else convert(value)

    def _conversion(self, hint: Hint, stored: Stored, place: str) -> Convert | None:
        match hint.kind:
            case "json":
                return same
            case "validated":
                return _validated.reader(hint, stored, self.missing)
            case "array":
                return _arrays.reader(hint.type, stored)
            case "list" | "map" if _scalars.is_json_container(hint, stored):
                return functools.partial(_scalars.checked, hint.type)
            case "class" if stored.struct and not stored.lists:
                return self.reader_of(hint.type, stored.struct).from_dict
            case "list" if stored.lists and not (stored.entry and stored.label == "map"):
                element = self._nullable(hint.inner[0], stored.element, place)
                return lambda values: hint.type(map(element, values))
            case "map":
                return self._map(hint, stored, place)
            case "enum":
                return _enum(hint, stored)
        if convert := _scalars.reader(hint, stored):
            return convert
        parse = _scalars.text_reader(hint, stored)
        return _validated.first_that_fits([parse]) if parse and hint.is_validated else parse

    def _map(self, hint: Hint, stored: Stored, place: str) -> Convert | None:
        key_hint, value_hint = hint.inner
        if stored.struct and not stored.lists and key_hint.kind == "str":
            # Objects from JSON have become a struct, with null for the keys that a record lacks.
            fields = {
                name: self._value(value_hint, each, place) for name, each in stored.struct.fields.items()
            }
            return lambda record: {
                name: fields[name](each) for name, each in record.items() if each is not None
            }
        if not stored.entry:
            return None
        (key_name, stored_key), (value_name, stored_value) = stored.entry.items()
        value = self._nullable(value_hint, stored_value, place)
        if stored.label != "map":
            key = self._nullable(key_hint, stored_key, place)
            return lambda entries: {key(entry[key_name]): value(entry[value_name]) for entry in entries}
        # The keys of this map are texts, whatever they stand for.
        meant = _scalars.new_field(key_hint)
        key, parse = self._value(key_hint, meant, place), int if meant.is_integer else str
        return lambda entries: {key(parse(name)): value(each) for name, each in entries.items()}


def _enum(hint: Hint, stored: Stored) -> Convert | None:
    form = _scalars.enum_form(hint, stored)
    if not (read := _scalars.reader(form, stored)):
        return None
    by_text = {enum_text(member): member for member in hint.type}
    # The class words the error for an unknown value, or finds a member with `_missing_`.
    return lambda value: by_text[value] if value in by_text else hint.type(read(value))
