"""Reads the rows of data frames."""

import json
import sys
from collections.abc import Iterable, Iterator
from itertools import count, islice
from typing import Any, Protocol, TypeAlias

from ._table import Record

_RECORDS_PER_WRITE = 1024
_ENCODER = json.JSONEncoder(allow_nan=False)


class ArrowStream(Protocol):
    def __arrow_c_stream__(self) -> object: ...


Frame: TypeAlias = ArrowStream | Iterable[Record]


def rows_of(frame: Any) -> object:
    """Returns a stream of Arrow, or JSON lines."""
    if hasattr(type(frame), "reset_index"):
        # The index of pandas is data only if it has a name.
        levels = [name for name in frame.index.names if name is not None and name not in frame]
        frame = frame.reset_index(levels).reset_index(drop=True)
    if (polars := sys.modules.get("polars")) and isinstance(frame, polars.DataFrame):
        frame = frame.cast({name: _without_null(polars, kind) for name, kind in frame.schema.items()})
    if hasattr(frame, "__arrow_c_stream__"):
        return frame.__arrow_c_stream__()
    return _json_lines(iter(frame if isinstance(frame, Iterable) else [frame]))


def _without_null(polars: Any, kind: Any) -> Any:
    """Replaces `Null`, which Polars exports with a buffer too many. An empty struct declares no type either."""
    if kind == polars.List:
        return polars.List(_without_null(polars, kind.inner))
    if kind == polars.Struct:
        return polars.Struct({name: _without_null(polars, member) for name, member in kind})
    return polars.Struct([]) if kind == polars.Null else kind


def _json_lines(records: Iterator[object]) -> Iterator[bytes]:
    lines = map(_json_line, count(1), records)
    while some := "".join(islice(lines, _RECORDS_PER_WRITE)):
        yield some.encode()


def _json_line(number: int, record: object) -> str:
    if not isinstance(record, dict):
        raise TypeError(f"expected a data frame or a dict for each record, found {type(record).__name__}")
    try:
        return f"{_ENCODER.encode(record)}\n"
    except (TypeError, ValueError) as error:
        raise type(error)(f"frame:{number}: {error}; pass a data frame for dates, decimals and NaN") from None
