"""Tests each version before the program sees it, and derives the program's value from it."""

import contextlib
import inspect
from collections.abc import Callable, Iterable, Iterator, Mapping
from typing import Any

from . import _native, _threads
from ._arguments import Names, names
from ._class_reader import check_required_class
from ._classes import MemberPath, member_paths, needed_paths
from ._errors import InvalidError
from ._state import State

Accept = Callable[[State | None, State], object]
Derive = Callable[[Any, State | None, State], object]
Require = Mapping[str, Mapping[str, str] | Names | type] | type | Iterable[type]


class Acceptance:
    """The arguments `require`, `accept` and `derive` of a consumer."""

    def __init__(self, require: Require | None, accept: Accept | None, derive: Derive | None) -> None:
        for name, function in (("accept", accept), ("derive", derive)):
            if function is not None and (not callable(function) or inspect.iscoroutinefunction(function)):
                raise InvalidError(f"{name}: expected a function that is not async, found {function!r}")
        given = _by_type(require)
        self._classes: list[tuple[str, Any]] = [
            (name, each) for name, each in given if isinstance(each, type)
        ]
        self._required = {name: {} if isinstance(each, type) else _fields(each) for name, each in given}
        self._accept, self._derive = accept, derive
        self._thread: int | None = None

    @property
    def required_fields(self) -> dict[str, dict[str, str]]:
        """The dotted names in `require` by type, each with the type that the field must have, or ""."""
        return self._required

    @property
    def required_members(self) -> list[tuple[str, list[MemberPath]]]:
        """The fields of the classes in `require`, each class after the name of its type."""
        return [(name, member_paths(cls)) for name, cls in self._classes]

    def needs(self, *, with_values: bool) -> list[tuple[str, str]]:
        """The fields for which `require` refuses a version, each after its type.

        Args:
            with_values: Chooses the fields that need values, or else those that only the schema must have.
        """
        named = [(name, path) for name, fields in self._required.items() for path in fields if with_values]
        return named + [
            (name, path)
            for name, cls in self._classes
            for path, needs_value in needed_paths(cls).items()
            if needs_value == with_values
        ]

    @contextlib.contextmanager
    def starting(self) -> Iterator[_native.Candidates | None]:
        """Starts a thread that tests the versions of one consumer, and ends with that consumer."""
        has_tests = bool(self._required) or self._accept is not None
        if not has_tests and self._derive is None:
            yield None
            return
        candidates = _native.Candidates(has_tests, self._derive is not None)
        self._thread = _threads.start("hollowcast-accept", lambda: self._run(candidates))
        try:
            yield candidates
        finally:
            candidates.close_unused()

    def join(self) -> None:
        """Waits for the end of the thread, after its consumer was dropped."""
        _threads.join(self._thread)

    def _run(self, candidates: _native.Candidates) -> None:
        while self._test_next(candidates):
            pass

    def _test_next(self, candidates: _native.Candidates) -> bool:
        """A call of its own, so that no variable keeps a state while the thread waits."""
        if not (candidate := candidates.take()):
            return False
        old, new, verdict = candidate
        previous, objection = State(old) if old else None, None
        derive = self._derive if verdict.needs_value() else None
        try:
            if derive is not None:
                # Versions can come faster than the watcher frees their values.
                _native.take_unused_values()
                verdict.keep(derive(old.derived() if old else None, previous, State(new)))
            else:
                objection = self._mismatch(new) or self._objection(previous, State(new))
        except BaseException as error:  # noqa: BLE001
            origin = "" if derive is None else "derive raised "
            objection = f"{origin}{type(error).__name__}: {error}".removesuffix(": ")
        verdict.give(objection and objection.encode(errors="replace").decode())
        return True

    def _mismatch(self, state: _native.State) -> str | None:
        for name, fields in self._required.items():
            if name not in state.types():
                return f"it has no type {name}"
            for field, expected in fields.items():
                if not (found := state.field_type(name, field)):
                    return f"{name} has no field {field}"
                if expected and not state.has_field_type(name, field, expected):
                    return f"{name}.{field} is {' '.join(found).strip()}, but the program expects {expected}"
                if state.lacks_values(name, field):
                    remedy = "restore the field in the producer, or remove it from require"
                    return f"it does not populate {name}.{field}; {remedy}"
        for name, cls in self._classes:
            try:
                check_required_class(state, name, cls)
            except InvalidError as error:
                return str(error)
        return None

    def _objection(self, old: State | None, new: State) -> str | None:
        result = None if self._accept is None else self._accept(old, new)
        return None if result is None or result else f"accept returned {result}"


def _by_type(require: Require | None) -> list[tuple[str, Any]]:
    """Returns the names of types, each with a class or with fields."""
    if require is None or isinstance(require, Mapping):
        return list((require or {}).items())
    classes = list(require) if isinstance(require, Iterable) else [require]
    if not all(isinstance(cls, type) for cls in classes):
        raise _misshapen(require)
    return [(cls.__name__, cls) for cls in classes]


def _fields(given: Mapping[str, str] | Names) -> dict[str, str]:
    """Returns the type of each field, which is empty if any will do."""
    fields = dict(given) if isinstance(given, Mapping) else dict.fromkeys(names(given), "")
    if not all(isinstance(text, str) for text in [*fields, *fields.values()]):
        raise _misshapen(given)
    return fields


def _misshapen(given: object) -> InvalidError:
    examples = '{"Item": {"price": "Float64"}} or {"Item": ["price"]}'
    return InvalidError(f"require: expected a dict such as {examples}, or classes, found {given!r}")
