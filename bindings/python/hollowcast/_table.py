"""The records of one type."""

# `inspect.signature` would otherwise evaluate the names that only type checkers import.
from __future__ import annotations

import itertools
from collections.abc import Callable, Iterable, Iterator, Mapping
from datetime import date, time, timedelta
from decimal import Decimal
from enum import Enum
from typing import TYPE_CHECKING, Any, ClassVar, Protocol, overload
from uuid import UUID

from . import _native, _references
from ._arguments import Names, names
from ._class_reader import NeedsVersion, read_selected, selection_of_class
from ._errors import InvalidError
from ._pandas import HiddenFromPandas, key_in_column, to_pandas
from ._values import Address

if TYPE_CHECKING:
    import pandas
    import pyarrow

Key = str | int | bytes | Address | tuple[str | int | bytes | Address, ...]
type GivenField = str | int | bytes | Address | date | time | timedelta | UUID | Decimal | Enum


class _Dataclass(Protocol):
    __dataclass_fields__: ClassVar[dict[str, Any]]


class _Model(Protocol):
    __pydantic_root_model__: ClassVar[bool]


type GivenKey = GivenField | tuple[GivenField, ...] | Mapping[str, Any] | _Dataclass | _Model
Record = dict[str, Any]
type _Lookup = Callable[[str, GivenKey, _native.Selection | None], Any]


class _Rows[R]:
    """The iterations of a `Table`."""

    def __init__(self, name: str, read: Callable[[], _native.State], get: _Lookup) -> None:
        self.name = name
        self._read = read
        self._get = get
        self._selection: _native.Selection | None = None

    def __iter__(self) -> Iterator[Key]:
        return self.keys()

    def keys(self) -> Iterator[Key]:
        """Iterates over the keys, in no particular order."""
        return self._in_parts(self._read().keys)

    def values(self) -> Iterator[R]:
        """Iterates over the records, in no particular order."""
        return self._values(self._read())

    def items(self) -> Iterator[tuple[Key, R]]:
        """Iterates over the keys with their records, in no particular order."""
        state = self._read()
        return zip(self._in_parts(state.keys), self._values(state))

    def _values(self, state: _native.State) -> Iterator[R]:
        return self._in_parts(
            lambda name, part: read_selected(_native.State.values, state, name, part, self._selection)
        )

    def _in_parts[T](self, read: Callable[[str, int], list[T] | None]) -> Iterator[T]:
        numbers = itertools.count()
        while (part := read(self.name, next(numbers))) is not None:
            yield from part


class Table[R = Record](_Rows[R]):
    """The records of one type, read like a dict from keys to records.

    A key of several fields is a tuple, or the dict or object by which another record refers to it. A lookup also
    takes dates, times, UUIDs, decimals and the scalars of numpy.
    Each record is a new dict, which the caller may change. An `ip` or a `network` is an object of `ipaddress`.

    The table of a `Consumer` follows the dataset, and that of a `State` stays at its version. Each call and
    each iteration reads a single version.

    If the consumer holds a `part` of the type, then `len`, iterations, searches and copies cover that part, and
    each lookup raises `ForeignKeyError` for a key of another one.
    """

    keys = HiddenFromPandas(_Rows[Any].keys)

    def __repr__(self) -> str:
        size = describe_size(self._read(), self.name)
        return f"<hollowcast.Table {self.name}: {size}, key {', '.join(self.key) or 'none'}>"

    @property
    def key(self) -> list[str]:
        """The names of the key fields."""
        return self._read().key(self.name)

    @property
    def part(self) -> tuple[int, int] | None:
        """The partition that the table holds, such as `(3, 16)`; `None` if it is whole."""
        return self._read().part(self.name)

    def part_of(self, key: GivenKey, count: int | None = None) -> tuple[int, int]:
        """Returns the part to which a key belongs in this version, whether or not it has a record.

        Args:
            key: A key of several fields is a tuple.
            count: The number of parts. Default: that of `part`; a whole table needs it.
        """
        if count is None:
            if self.part is None:
                raise InvalidError(f"{self.name} is whole: pass a partition count, as in part_of(key, 16)")
            count = self.part[1]
        if not 0 <= count < 2**32:
            raise InvalidError(f"the number of partitions must be a power of two up to 64, found {count}")
        return self._read().part_of(self.name, key, count), count

    @overload
    def select[T](self, fields: type[T]) -> Table[T]: ...
    @overload
    def select(self, fields: Names, *more: str) -> Table: ...
    def select(self, fields: Names | type, *more: str) -> Table[Any]:
        """Returns this table with records that have only these top-level fields, which is much faster to read.

        Call it once, as in `table.select("name", "city")` or with a list, and keep the result. Keys, filters,
        `sort` and a further `select` can still use all fields. A selected field that the producer no longer writes
        is logged and shown in `Consumer.status`.

        With a dataclass or a pydantic model, as in `table.select(Airport)`, the records are objects of that class.

        Raises:
            InvalidError: The type has no such field. If a later version lacks it, each read raises this.
        """
        selected = Table(self.name, self._read, self._get)
        selected._selection = selection_of(self._read(), self.name, fields, more)
        return selected

    def __len__(self) -> int:
        return self.count()

    def __contains__(self, key: object) -> bool:
        return self._read().contains(self.name, key)

    def __getitem__(self, key: GivenKey) -> R:
        try:
            record: R | None = self._get(self.name, key, self._selection)
        except NeedsVersion as need:
            record = self._get_again(key, need)
        if record is None:
            raise KeyError(key)
        return record

    @overload
    def get(self, key: GivenKey) -> R | None: ...
    @overload
    def get[T](self, key: GivenKey, default: T) -> R | T: ...
    def get(self, key: GivenKey, default: object = None) -> object:
        """Returns the record with this key, or `default`. A key of another type is a `TypeError`."""
        try:
            record = self._get(self.name, key, self._selection)
        except NeedsVersion as need:
            record = self._get_again(key, need)
        return default if record is None else record

    def _get_again(self, key: GivenKey, need: NeedsVersion) -> Any:
        state = self._read()
        return state.get(self.name, key, need.selection_for(state))

    def __call__(self, key: Any) -> R | None:
        """Does the same as `get` for `Series.map(table)`. A gap in the column has no record."""
        key = key_in_column(key)
        return None if key is None else self.get(key)

    def get_many(self, keys: Iterable[GivenKey]) -> list[R | None]:
        """Returns the record or `None` for each key, all from the same version."""
        if isinstance(keys, str | bytes | Address):
            raise TypeError(f"expected several keys, found {keys!r}: pass a list, or call `get`")
        return read_selected(_native.State.get_many, self._read(), self.name, list(keys), self._selection)

    def follow(self, record: R, field: str, *, select: Names | type = ()) -> Any:
        """Returns the record that a field of `record` refers to, or `None` for a null or dangling reference.

        The result has a list for each list on the way, so a list of references gives a list of records. Use the table
        of a `State` if both records must come from the same version.

        Args:
            record: A record of this table, as a dict or an object.
            field: A dotted name, also through lists. The schema must declare the field as a reference.
            select: The fields or the class of the result, as for `Table.select`. Default: a dict with all fields.
        """
        state = self._read()
        target, steps, parts = state.reference(self.name, field, self._selection)
        selection = selection_of(state, target, select, ()) if select else None
        return _references.follow(
            record, steps, parts, lambda key: read_selected(_native.State.get, state, target, key, selection)
        )

    @overload
    def find(self, *filters: str, sort: Names = (), limit: int | None = None) -> list[R]: ...
    @overload
    def find(
        self, *filters: str, select: Names, sort: Names = (), limit: int | None = None
    ) -> list[Record]: ...
    def find(
        self, *filters: str, select: Names = (), sort: Names = (), limit: int | None = None
    ) -> list[Any]:
        """Returns the records for which all filters hold, in the order of `sort` and then of their keys.

        Args:
            filters: As for `hollowcast find`: `"country=IS"`, `"elevation>1000"` (also `!=`, `<`, `<=`, `>=`),
                `"name^=Kef"` (begins with), `"city~=ulm"` (any letter case), `"iata=null"`,
                `"released.year=1972"` (nested), `"genres=Drama"` (any element of a list), `"brand.name=Acme"`
                (through a reference). Quote arbitrary text as JSON: `f"name={json.dumps(name)}"`.
            select: The top-level fields to return, as dicts. Default: the records of this table.
            sort: The fields to sort by. `"-elevation"` sorts downwards; null is always last.
            limit: The most records to return.
        """
        state, search = self._read(), _search(filters, select, sort, limit)
        return read_selected(_native.State.find, state, self.name, search, self._selection)

    def count(self, *filters: str) -> int:
        """Returns the number of records for which all filters hold; see `find`."""
        return self._read().count(self.name, filters)

    def to_arrow(
        self, *filters: str, select: Names = (), sort: Names = (), limit: int | None = None
    ) -> pyarrow.Table:
        """Copies the records into a `pyarrow.Table`. The arguments are those of `find`.

        Records are stored row by row, so this is a copy, which all processors build. Without filters, `sort`
        and `limit`, the rows have no particular order.
        """
        return _arrow(self._read(), self.name, _search(filters, select, sort, limit), self._selection)

    def to_pandas(
        self, *filters: str, select: Names = (), sort: Names = (), limit: int | None = None
    ) -> pandas.DataFrame:
        """Copies the records into a `pandas.DataFrame`, by way of `to_arrow`.

        A column of integers or bools that has a null gets a nullable type such as `Int64`, so no digit is lost.
        Floats with NaN, and times in other units than microseconds, get an `ArrowDtype`.
        """
        return to_pandas(
            _arrow(self._read(), self.name, _search(filters, select, sort, limit), self._selection)
        )

    def __arrow_c_stream__(self, requested_schema: object = None) -> object:
        """Copies all records for any library that reads the Arrow C interface."""
        batches = self._read().batches(self.name, _search((), (), (), None), self._selection)
        return batches.__arrow_c_stream__(requested_schema)


def _arrow(
    state: _native.State, name: str, search: dict[str, Any], selection: _native.Selection | None
) -> pyarrow.Table:
    try:
        import pyarrow
    except ImportError as error:
        advice = "run `pip install pyarrow`, or pass the table itself, as in `polars.DataFrame(table)`"
        raise ImportError(f"to_arrow() needs pyarrow: {advice}") from error
    return pyarrow.table(state.batches(name, search, selection))


def selection_of(
    state: _native.State, type_name: str, fields: Names | type, more: tuple[str, ...]
) -> _native.Selection:
    """Selects each of the fields once, and raises at once if the state lacks one."""
    if isinstance(fields, type):
        if more:
            raise InvalidError(
                f"select: the class {fields.__name__} chooses the fields: omit the other names"
            )
        return selection_of_class(state, type_name, fields)
    selection = _native.Selection(list(dict.fromkeys([*names(fields), *more])))
    state.check_selection(type_name, selection)
    return selection


def describe_size(state: _native.State, name: str) -> str:
    part = state.part(name)
    return f"{state.count(name, ()):,} records" + (f" in partition {part[0]}/{part[1]}" if part else "")


def _search(filters: tuple[str, ...], select: Names, sort: Names, limit: int | None) -> dict[str, Any]:
    return {"filters": filters, "select": names(select), "sort": names(sort), "limit": limit}
