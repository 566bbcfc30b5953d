"""Combines several indexes of a type."""

import builtins
from collections.abc import Callable, Iterable
from typing import Any, overload

from . import _native
from ._arguments import Names
from ._class_reader import NeedsVersion
from ._errors import InvalidError
from ._index import IndexKey
from ._table import Record, selection_of
from ._values import Address

# The name of a method, the name of an index, and keys.
type Term = tuple[str, str, tuple[object, ...]]


class Search[R = Record]:
    """The records of a type that meet all conditions, each once, from `State.search` or `Consumer.search`.

    Each condition names an index of `open`, and takes keys as `Index` does. Methods return a new search, so you can
    keep one and refine it in several ways. `count` and `find` run it on one version, and raise `InvalidError` or
    `TypeError` if an index or a key does not fit.
    """

    def __init__(
        self,
        type_name: str,
        read: Callable[[], _native.State],
        selection: _native.Selection | None,
        terms: tuple[Term, ...] = (),
    ) -> None:
        self.type = type_name
        self._read, self._selection, self._terms = read, selection, terms

    def __repr__(self) -> str:
        terms = "".join(f", {method} {index}" for method, index, _ in self._terms)
        return f"<hollowcast.Search in {self.type}{terms}>"

    def equal(self, index: str, key: IndexKey) -> Search[R]:
        """Keeps the records with this key. A sorted index needs only the leading values."""
        return self._with(("equal", index, (key,)))

    def any_of(self, index: str, keys: Iterable[IndexKey]) -> Search[R]:
        """Keeps the records with one of these keys. Without keys, nothing matches."""
        if isinstance(keys, str | bytes | Address):
            raise TypeError(f"expected several keys, found {keys!r}: pass a list, or call `equal`")
        return self._with(("any_of", index, tuple(keys)))

    def starting_with(self, index: str, key: IndexKey) -> Search[R]:
        """As `equal` on a sorted index, but a string in the last value is a prefix."""
        return self._with(("starting_with", index, (key,)))

    def range(self, index: str, start: IndexKey = None, stop: IndexKey = None) -> Search[R]:
        """Keeps the records from `start` up to `stop`, which is left out; see `Index.range`."""
        return self._with(("range", index, tuple(() if bound is None else bound for bound in (start, stop))))

    def words(self, index: str, text: str) -> Search[R]:
        """Keeps the records that have all words of `text` in any letter case, by an index on `"FIELD:words"`.

        In a sorted index, the last word is a prefix.
        """
        if not isinstance(text, str):
            raise TypeError(f"words: expected a string, found {text!r}")
        return self._with(("words", index, (text,)))

    def order_by(self, index: str, *, reverse: bool = False) -> Search[R]:
        """Returns the records in the order of a sorted index. This replaces an earlier order and its `after`."""
        ordered = self._with(("order_by", index, ()))
        return ordered._with(("reversed", index, ())) if reverse else ordered

    def after(self, key: IndexKey) -> Search[R]:
        """Begins behind the record with this key in the index of `order_by`, such as the last one of a page.

        That index must include the primary key. The key stays valid in other versions and processes.
        """
        orders = [index for method, index, _ in self._terms if method == "order_by"]
        if not orders:
            raise InvalidError("after: the search has no order; call `order_by` first")
        return self._with(("after", orders[-1], (key,)))

    @overload
    def select[T](self, fields: builtins.type[T]) -> Search[T]: ...
    @overload
    def select(self, fields: Names, *more: str) -> Search: ...
    def select(self, fields: Names | builtins.type, *more: str) -> Search[Any]:
        """Returns this search with records that have only these top-level fields; see `Table.select`."""
        return Search(self.type, self._read, selection_of(self._read(), self.type, fields, more), self._terms)

    def count(self) -> int:
        """Returns the number of all matches, whatever `after` says, without making their records."""
        return self._read().count_matches(self.type, self._terms)

    def find(self, *, limit: int | None = None) -> list[R]:
        """Returns up to `limit` records. Without `order_by`, they have no particular order."""
        state = self._read()
        try:
            return state.search(self.type, self._terms, limit, self._selection)
        except NeedsVersion as need:
            return state.search(self.type, self._terms, limit, need.selection_for(state))

    def _with(self, term: Term) -> Search[R]:
        if not isinstance(term[1], str):
            raise TypeError(f"{term[0]}: expected the name of an index, found {term[1]!r}")
        return Search(self.type, self._read, self._selection, (*self._terms, term))
