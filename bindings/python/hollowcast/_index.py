"""Finds records by other fields than their key."""

import builtins
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, Literal, overload

from . import _native
from ._arguments import Names, names
from ._class_reader import NeedsVersion
from ._errors import InvalidError
from ._table import GivenField, Record, selection_of

type _Value = GivenField | float | None
type IndexKey = _Value | tuple[_Value, ...]


@dataclass(frozen=True)
class IndexDefinition:
    """Declares an index, for the argument `indexes` of `open`.

    Attributes:
        name: The name that `Consumer.index` and the methods of `Search` take.
        type: The type of the records.
        fields: Dotted names, also through lists. A record has a key for each element of a list. In a hash or sorted
            index, all names can follow the same references, as in `"source.maintainer.name"`. `"summary:words"`
            gives a key for each word of a text, for `Search.words`.
        kind: `"unique"` refuses versions with duplicates, and `"sorted"` also finds ranges and prefixes.
            `"interval"` finds the records that contain a value. Its fields are the first and the last value, of
            which a null one is open; or one `network`; or one text, which is a prefix. Fields that must be equal
            come first, and `:exclusive` excludes a start or an end: `["sku", "from", "until:exclusive"]` is
            asked with `(sku, day)`. After such fields, a network is `"FIELD:network"` and a prefix
            `"FIELD:prefix"`.
        ignore_case: Lets texts match in any letter case, by Unicode's simple case folding.
    """

    name: str
    type: str
    fields: Names
    kind: Literal["hash", "unique", "sorted", "interval"] = "hash"
    ignore_case: bool = False

    def __post_init__(self) -> None:
        object.__setattr__(self, "fields", tuple(names(self.fields)))


def definition_of(index: str | IndexDefinition) -> IndexDefinition:
    if isinstance(index, IndexDefinition):
        return index
    if not isinstance(index, str):
        raise TypeError(f"indexes: expected a string or an IndexDefinition, found {index!r}")
    type_name, dot, field = index.partition(".")
    if not dot:
        raise InvalidError(f"expected an index such as Airport.city, found {index}")
    return IndexDefinition(index, type_name, field, "sorted")


class Index[R = Record]:
    """An index of `open`. That of a `Consumer` follows the dataset, and that of a `State` stays at its version.

    A key is a value, or a tuple with one for each field; `None` finds null. Values are given as for the keys of a
    `Table`, or as texts in any spelling. One that does not fit its field raises `InvalidError` or `TypeError`.
    A record is found once for each of its keys that matches.
    """

    def __init__(self, name: str, read: Callable[[], _native.State]) -> None:
        self.name = name
        self.type = read().type_of_index(name)
        self._read = read
        self._selection: _native.Selection | None = None

    def __repr__(self) -> str:
        return f"<hollowcast.Index {self.name} on {self.type}>"

    @overload
    def select[T](self, fields: builtins.type[T]) -> Index[T]: ...
    @overload
    def select(self, fields: Names, *more: str) -> Index: ...
    def select(self, fields: Names | builtins.type, *more: str) -> Index[Any]:
        """Returns this index with records that have only these top-level fields; see `Table.select`."""
        selected = Index(self.name, self._read)
        selected._selection = selection_of(self._read(), self.type, fields, more)
        return selected

    def get(self, key: IndexKey) -> R | None:
        """Returns a record with this key, or the innermost interval that contains this value, or `None`."""
        found = self._search(("get", key, (), False, None))
        return found[0] if found else None

    def find(self, key: IndexKey, *, limit: int | None = None) -> list[R]:
        """Returns the records with this key, in no particular order. A sorted index needs only the leading values.

        An index of intervals returns those that contain this value, the innermost first: the one that begins
        last, and of those the one that ends first.
        """
        return self._search(("find", key, (), False, limit))

    def starting_with(
        self, key: IndexKey = (), *, reverse: bool = False, limit: int | None = None
    ) -> list[R]:
        """As `find` on a sorted index, but in order, and a string in the last value is a prefix. `()` finds all."""
        return self._search(("starting_with", key, (), reverse, limit))

    def range(
        self,
        start: IndexKey = None,
        stop: IndexKey = None,
        *,
        reverse: bool = False,
        limit: int | None = None,
    ) -> list[R]:
        """Returns the records of a sorted index from `start` up to `stop`, which is left out, in order.

        Args:
            start: A bound needs only the leading values. `None` is no bound, and skips nulls.
            stop: As `start`.
            reverse: Begins with the highest key.
            limit: The most records to return.
        """
        start, stop = (() if bound is None else bound for bound in (start, stop))
        return self._search(("range", start, stop, reverse, limit))

    def _search(self, question: tuple[str, object, object, bool, int | None]) -> list[R]:
        state = self._read()
        try:
            return state.walk(self.name, question, self._selection)
        except NeedsVersion as need:
            return state.walk(self.name, question, need.selection_for(state))
