"""Reads lists of numbers as arrays of numpy. It never imports numpy: a class that names its arrays has done that."""

import functools
import math
import sys
import typing
from collections.abc import Callable
from typing import Any

from ._stored import Stored


def is_array(annotation: Any) -> bool:
    """Tells whether this is `numpy.ndarray`, or an alias such as `NDArray[numpy.float32]`."""
    origin = typing.get_origin(annotation) or annotation
    if type(origin).__name__ == "TypeAliasType":
        return is_array(origin.__value__)
    return "numpy" in sys.modules and origin is sys.modules["numpy"].ndarray


def element_type(annotation: Any) -> Any:
    """Returns the scalar type that the annotation of an array names, or `None`."""
    last = typing.get_args(annotation)[-1:]
    named = (typing.get_args(last[0]) or last)[0] if last else None
    # `numpy.floating[_32Bit]` and the like count as their class.
    named = typing.get_origin(named) or named
    return named if isinstance(named, type) and issubclass(named, sys.modules["numpy"].generic) else None


def stored_dtype(stored: Stored) -> Any:
    """Returns `None` unless the field is a plain list of numbers."""
    is_number = stored.is_float or stored.is_integer and stored.logical != "duration"
    return sys.modules["numpy"].dtype(stored.scalar.lower()) if is_number and stored.lists == 1 else None


def keeps_dtype(element: Any, stored: Stored) -> bool:
    return element is None or bool(sys.modules["numpy"].issubdtype(stored_dtype(stored), element))


def reader(element: Any, stored: Stored) -> Callable[[Any], Any] | None:
    """Returns the conversion of a list or an array, or `None` if the elements do not fit. Only floats are rounded."""
    numpy, dtype = sys.modules["numpy"], stored_dtype(stored)
    if dtype is None:
        return None
    if keeps_dtype(element, stored):
        return functools.partial(numpy.asarray, dtype=dtype)
    if element not in numpy.sctypeDict.values():
        return None
    is_rounded = stored.is_float and issubclass(element, numpy.floating)
    fits = issubclass(element, numpy.number) and (is_rounded or numpy.can_cast(dtype, element))
    if not fits:
        return None
    if stored.is_float and not numpy.can_cast(dtype, element):
        return functools.partial(_narrowed, dtype, element)
    if stored.is_integer and dtype.itemsize == 8 and issubclass(element, numpy.inexact):
        return functools.partial(_exact_floats, dtype, element)
    return functools.partial(numpy.asarray, dtype=element)


def _narrowed(dtype: Any, element: Any, values: Any) -> Any:
    numpy = sys.modules["numpy"]
    stored = numpy.asarray(values, dtype)
    with numpy.errstate(over="ignore"):
        result = stored.astype(element)
    for number in stored[numpy.isinf(result)].tolist():
        if math.isfinite(number):
            raise ValueError(f"{number} is too large for {element.__name__}; declare it as NDArray[{dtype}]")
    return result


def _exact_floats(dtype: Any, element: Any, values: Any) -> Any:
    """numpy calls the cast of a 64-bit integer to float64 safe, although it rounds above 2**53."""
    stored = sys.modules["numpy"].asarray(values, dtype)
    result = stored.astype(element)
    is_large = abs(result) >= 2**53
    for number, rounded in zip(stored[is_large].tolist(), result.real[is_large]):
        if number != int(rounded):
            raise ValueError(f"{element.__name__} would round {number}; declare it as NDArray[{dtype}]")
    return result


def maker(stored: Stored) -> tuple[Any, Any]:
    """Returns what the extension needs to make the array of a top-level field from its bytes."""
    return sys.modules["numpy"].frombuffer, stored_dtype(stored)
