"""Reads the rows of data frames."""

import sys
from collections.abc import Iterable, Iterator
from itertools import count, islice, repeat
from typing import Any, ClassVar, Protocol

from ._pandas import from_pandas
from ._table import Record
from ._values import TypedValues, json_of, without_addresses

_RECORDS_PER_WRITE = 1024


class ArrowStream(Protocol):
    def __arrow_c_stream__(self) -> object: ...


class Dataclass(Protocol):
    __dataclass_fields__: ClassVar[dict[str, Any]]


class PydanticModel(Protocol):
    def model_dump(self) -> dict[str, Any]: ...


type Frame = ArrowStream | Iterable[Record | frozendict[str, Any]] | Iterable[Dataclass | PydanticModel]


def rows_of(frame: Any, typed: TypedValues) -> object:
    """Returns a stream of Arrow, or JSON lines. Reading these adds the values that JSON lacks to `typed`."""
    if hasattr(type(frame), "reset_index"):
        frame = from_pandas(frame)
        try:
            return _stream_or_lines(frame, typed)
        except TypeError, ValueError:
            # Looking for addresses is slow, so only a frame that Arrow refuses pays for it.
            _spell_addresses(frame, typed)
    if (polars := sys.modules.get("polars")) and isinstance(frame, polars.DataFrame):
        for column in frame.select(polars.col(polars.Object)):
            if texts := without_addresses(column.name, column, typed):
                frame = frame.with_columns(polars.Series(column.name, texts))
        frame = frame.cast({name: _without_null(polars, kind) for name, kind in frame.schema.items()})
    return _stream_or_lines(frame, typed)


def _stream_or_lines(frame: Any, typed: TypedValues) -> object:
    if hasattr(frame, "__arrow_c_stream__"):
        return frame.__arrow_c_stream__()
    return _json_lines(iter(frame if isinstance(frame, Iterable) else [frame]), typed)


def _spell_addresses(frame: Any, typed: TypedValues) -> None:
    for name, column in list(frame.items()):
        if column.dtype.kind == "O" and (texts := without_addresses(str(name), column, typed)):
            frame[name] = type(column)(texts, dtype=object)


def _without_null(polars: Any, kind: Any) -> Any:
    """Replaces `Null`, which Polars exports with a buffer too many. An empty struct declares no type either."""
    if kind == polars.List:
        return polars.List(_without_null(polars, kind.inner))
    if kind == polars.Struct:
        return polars.Struct({name: _without_null(polars, member) for name, member in kind})
    return polars.Struct([]) if kind == polars.Null else kind


def _json_lines(records: Iterator[object], typed: TypedValues) -> Iterator[bytes]:
    lines = map(_json_line, count(1), records, repeat(typed))
    while some := "".join(islice(lines, _RECORDS_PER_WRITE)):
        yield some.encode()


def _json_line(number: int, record: object, typed: TypedValues) -> str:
    if not isinstance(record, dict | frozendict):
        raise TypeError(f"expected a data frame or a dict for each record, found {type(record).__name__}")
    try:
        return f"{json_of(record, typed)}\n"
    except (TypeError, ValueError) as error:
        raise type(error)(f"frame:{number}: {error}; convert the value, or pass a data frame") from None
