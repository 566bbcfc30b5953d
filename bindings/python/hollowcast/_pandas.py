"""Converts tables to pandas and back, so that no value changes on the way."""

import sys
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    import pandas
    import pyarrow


# The types of pandas that can hold null, by those of Arrow.
_NULLABLE = {"bool": "boolean"} | {
    f"{kind.lower()}{bits}": f"{kind}{bits}" for kind in ("Int", "UInt") for bits in (8, 16, 32, 64)
}


# These values remember the type of their column, which pyarrow would guess wrongly.
class _Text(str):
    __slots__ = ("kind",)


class _List(list[Any]):
    __slots__ = ("kind",)


class _Dict(dict[str, Any]):
    __slots__ = ("kind",)


_TYPED: dict[type, Any] = {str: _Text, list: _List, dict: _Dict}


def to_pandas(table: pyarrow.Table) -> pandas.DataFrame:
    import pandas

    own = {}
    for name, column in zip(table.column_names, table.columns):
        # Older releases of pyarrow would give bytes.
        if str(column.type) == "extension<arrow.uuid>":
            own[name] = pandas.Series(column.to_pylist(), dtype=object)
            continue
        if not any(_would_change(chunk) for chunk in column.chunks):
            continue
        kind = column.type
        # Python has no times with nanoseconds.
        if "time64[ns]" in str(kind) or not (kind.num_fields or hasattr(kind, "storage_type")):
            own[name] = pandas.Series(pandas.arrays.ArrowExtensionArray(column))
        else:
            values = column.cast(_storage(kind)).to_pylist()
            own[name] = pandas.Series([_typed(value, kind) for value in values], dtype=object)
    rest = table.drop_columns(list(own))
    with_null = {field.name: str(field.type) for field in rest.schema if rest[field.name].null_count}
    nullable = {name: _NULLABLE[kind] for name, kind in with_null.items() if kind in _NULLABLE}
    frame = rest.to_pandas(integer_object_nulls=True).astype(nullable)
    for name, values in own.items():
        frame.insert(table.column_names.index(name), name, values)
    return frame


def _typed(value: Any, kind: pyarrow.DataType) -> Any:
    if value is not None:
        value = _TYPED[type(value)](value)
        value.kind = kind
    return value


def _would_change(values: pyarrow.Array, is_nested: bool = False) -> bool:
    """Tells whether the usual conversion to pandas and back would fail, or change the values or their type."""
    from pyarrow import compute, types

    kind = values.type
    if types.is_struct(kind):
        return any(_would_change(member, True) for member in values.flatten())
    if types.is_large_list(kind):
        return _would_change(values.flatten(), True)
    if types.is_floating(kind):
        return bool(compute.any(compute.is_nan(values)).as_py())
    if is_nested and types.is_uint64(kind):
        return bool((compute.max(values).as_py() or 0) >= 2**63)
    if is_nested and str(kind).startswith(("timestamp", "duration", "fixed_size_binary", "extension")):
        return True
    return str(kind).startswith(("map", "time32", "time64[ns]", "extension<arrow.json"))


def _storage(kind: pyarrow.DataType) -> pyarrow.DataType:
    """Removes the extension types, whose values pyarrow cannot build within others."""
    import pyarrow

    if pyarrow.types.is_struct(kind):
        return pyarrow.struct([field.with_type(_storage(field.type)) for field in kind])
    if pyarrow.types.is_map(kind):
        return pyarrow.map_(_storage(kind.key_type), _storage(kind.item_type))
    if pyarrow.types.is_large_list(kind):
        return pyarrow.large_list(_storage(kind.value_type))
    return getattr(kind, "storage_type", kind)


def from_pandas(frame: Any) -> Any:
    # The index is data only if it has a name.
    levels = [name for name in frame.index.names if name is not None and name not in frame]
    frame = frame.reset_index(levels).reset_index(drop=True)
    typed = tuple(_TYPED.values())
    for name, column in list(frame.items()):
        cells = column.to_numpy() if column.dtype == object else ()
        if kinds := {id(cell.kind): cell.kind for cell in cells if type(cell) in typed}:
            import pandas
            import pyarrow

            # Of the types of several versions, the newest has the most members.
            kind = max(kinds.values(), key=lambda kind: len(str(kind)))
            values = pyarrow.array(list(cells), _storage(kind), mask=column.isna().to_numpy())
            frame[name] = pandas.arrays.ArrowExtensionArray(values.cast(kind))
    return frame


def key_in_column(value: Any) -> Any:
    """Returns `None` for a gap. pandas turns the integers of a column with gaps into floats."""
    if (pandas := sys.modules.get("pandas")) and pandas.isna(value) is True:
        return None
    return int(value) if isinstance(value, float) and value.is_integer() and abs(value) < 2**53 else value


class HiddenFromPandas[T]:
    """Hides the method `keys` from the test of pandas for dicts, so that `map` calls the table for each key.

    Otherwise pandas would copy all keys and then all records, perhaps from two versions.
    """

    def __init__(self, method: Callable[[Any], T]) -> None:
        self._method = method

    def __get__(self, instance: object, owner: type | None = None) -> Callable[[], T]:
        if sys._getframe(1).f_globals.get("__name__") == "pandas.core.dtypes.inference":
            raise AttributeError("keys")
        bound: Callable[[], T] = self._method.__get__(instance, owner)
        return bound
