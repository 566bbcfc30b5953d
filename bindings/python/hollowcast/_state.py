"""Versions of a dataset, and the changes between them."""

from abc import ABC, abstractmethod
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any, NamedTuple, overload

from . import _native
from ._index import Index
from ._search import Search
from ._table import GivenKey, Key, Table, describe_size


class Tables(ABC):
    """Tables by the names of their types. An iteration returns the names."""

    @abstractmethod
    def _read(self) -> _native.State: ...

    @abstractmethod
    def _get(self, name: str, key: GivenKey, selection: _native.Selection | None) -> Any:
        """Does the same as `_read().get`, in one native call."""

    def __repr__(self) -> str:
        state = self._read()
        tables = ", ".join(f"{name} ({describe_size(state, name)})" for name in state.types())
        return f"<hollowcast.{type(self).__name__} at version {state.version()}: {tables}>"

    @property
    def version(self) -> int:
        """The number of the version."""
        return self._read().version()

    @property
    def tags(self) -> dict[str, str]:
        """The tags that the producer gave the version."""
        return self._read().tags()

    @property
    def derived(self) -> Any:
        """What the argument `derive` of `open` has returned for this version.

        It is `None` without that argument, and in the new state that `accept` and `derive` get.
        """
        return self._read().derived()

    def __iter__(self) -> Iterator[str]:
        return iter(self._read().types())

    @overload
    def __getitem__(self, name: str) -> Table: ...
    @overload
    def __getitem__[T](self, name: type[T]) -> Table[T]: ...
    def __getitem__(self, name: str | type) -> Table[Any]:
        """A dataclass or a pydantic model stands for the type of its name, whose records become its objects."""
        if isinstance(name, type):
            return self[name.__name__].select(name)
        if name not in self._read().types():
            raise KeyError(f"no type {name} is loaded, only {', '.join(self)}")
        return Table(name, self._read, self._get)

    def index(self, name: str) -> Index:
        """Returns an index that `open` has got in `indexes`."""
        return Index(name, self._read)

    @overload
    def search(self, type_name: str) -> Search: ...
    @overload
    def search[T](self, type_name: type[T]) -> Search[T]: ...
    def search(self, type_name: str | type) -> Search[Any]:
        """Begins a search that combines indexes of a type. A class stands for the type of its name."""
        table = self[type_name]
        return Search(table.name, self._read, table._selection)

    def part_of(self, type_name: str, key: GivenKey, count: int) -> tuple[int, int]:
        """Returns which of `count` partitions has a key in this version. The type need not be loaded."""
        return Table(type_name, self._read, self._get).part_of(key, count)


class State(Tables):
    """One version of a dataset: `state["Airport"]` is a `Table`. It stays in memory while it is in use."""

    def __init__(self, state: _native.State) -> None:
        self._state = state

    @property
    def unfilled_fields(self) -> list[str]:
        """All fields that the producer of this version no longer writes, such as `Item.price`, sorted."""
        return self._state.unfilled_fields()

    def _read(self) -> _native.State:
        return self._state

    def _get(self, name: str, key: GivenKey, selection: _native.Selection | None) -> Any:
        return self._state.get(name, key, selection)


class ChangedKeys(NamedTuple):
    """The keys of one type that differ between two versions, in no particular order."""

    added: list[Key]
    removed: list[Key]
    changed: list[Key]


@dataclass(frozen=True)
class Change:
    """The move of a consumer from the version `previous` to `state`, which is an older one after a pin."""

    previous: State
    state: State

    def keys(self, type_name: str, *, deep: bool = False) -> ChangedKeys:
        """Finds the keys whose records were added, removed or changed.

        Args:
            type_name: The type of the records.
            deep: Also counts a record as changed if its references lead to a record that was added, removed or
                changed, in any number of steps. The type must be in the argument `track_references` of `open`.
        """
        return ChangedKeys(*self.state._read().changed_keys(type_name, self.previous._read(), deep))
