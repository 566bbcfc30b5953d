"""Lists of numbers, as lists and as arrays of numpy."""

from dataclasses import make_dataclass

import numpy
import pyarrow
import pytest
from numpy.typing import NDArray

import hollowcast
from hollowcast import InvalidError

NAMES = ["int8", "int16", "int32", "int64", "uint8", "uint16", "uint32", "uint64", "float32", "float64"]


def extremes(name):
    limits = numpy.finfo(name) if "float" in name else numpy.iinfo(name)
    return numpy.array([limits.min, 1, limits.max], name)


def item_with(**annotations):
    return make_dataclass("Item", annotations.items())


@pytest.mark.parametrize("packed", [True, False])
def test_each_width_is_read_as_a_list_and_as_an_array(packed):
    columns = {name: pyarrow.array([extremes(name), extremes(name)[:0], None]) for name in NAMES}
    frame = pyarrow.table({"id": [1, 2, 3], **columns})
    hollowcast.publish("items", frame, key="id", packed_snapshots=packed)
    cls = item_with(**dict.fromkeys(NAMES, numpy.ndarray))
    with hollowcast.open("items", require=cls) as items:
        assert items["Item"].find() == frame.to_pylist()
        whole, empty, null = items[cls].find()
    for name in NAMES:
        numpy.testing.assert_array_equal(getattr(whole, name), extremes(name), strict=True)
        for item in (empty, null):
            numpy.testing.assert_array_equal(getattr(item, name), extremes(name)[:0], strict=True)
    assert whole.float32.flags.writeable and whole.float64.flags.aligned


def test_an_array_gets_the_type_of_its_annotation():
    hollowcast.publish("items", [{"id": 1, "wide": [0.1], "counts": [3], "parts": [{"v": [0.5]}]}], key="id")
    items, floats = hollowcast.open("items"), NDArray[numpy.float32]
    item = items[item_with(wide=floats, counts=NDArray[numpy.integer], parts=list[item_with(v=floats)])][1]
    numpy.testing.assert_array_equal(item.wide, numpy.float32([0.1]), strict=True)
    numpy.testing.assert_array_equal(item.counts, numpy.int64([3]), strict=True)
    numpy.testing.assert_array_equal(item.parts[0].v, numpy.float32([0.5]), strict=True)
    for name, element in [("counts", numpy.int32), ("wide", numpy.integer), ("id", numpy.int64)]:
        with pytest.raises(InvalidError, match=f"Item.{name} is stored as .* NDArray.{element.__name__}"):
            items[item_with(**{name: NDArray[element]})]
    with pytest.raises(InvalidError, match="Item.wide has the type .* cannot be stored"):
        hollowcast.publish("copy", [item_with(id=int, wide=floats)(1, item.wide)], key="id")


@pytest.mark.parametrize(
    ("element", "fitting", "misfit", "problem"),
    [
        (numpy.float64, [-(2**63), 2**53 + 2], [1, 2**54 - 1], "would round 18014398509481983"),
        (numpy.float64, [], [2**63 - 1], "would round 9223372036854775807"),
        (numpy.float32, [0.5, float("inf")], [float("inf"), -1e300], "too large for float32"),
    ],
)
def test_a_number_that_the_array_cannot_hold_is_an_error(element, fitting, misfit, problem):
    hollowcast.publish("items", pyarrow.table({"id": [1, 2], "v": [fitting, misfit]}), key="id")
    table = hollowcast.open("items")[item_with(v=NDArray[element])]
    assert table[1].v.tolist() == fitting
    with pytest.raises(InvalidError, match=f"Item.v: .*{problem}"):
        table[2]
