"""The columns that filters build for packed rows, and what becomes of them in the child of a fork."""

import ctypes
import gc
import multiprocessing
import random
import sys
import tempfile
import threading
import warnings

import pytest

import hollowcast

pytestmark = [
    pytest.mark.filterwarnings("ignore:.*use of fork"),
    pytest.mark.skipif(sys.platform != "linux", reason="needs /proc"),
]
FIELDS = ["a", "b", "c"]


def publish(count):
    """Publishes packed records whose fields each take 20 bits in a column, and returns them."""
    bits = random.Random(count).getrandbits
    items = [
        {"id": n, "note": f"{bits(160):x}", "empty": "and so on " * 9} | {field: bits(20) for field in FIELDS}
        for n in range(count)
    ]
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        hollowcast.publish("items", items, key="id", packed_snapshots=True)
    return items


def check(table, items, limit=20_000):
    for field in FIELDS:
        expected = [item for item in items if item[field] < limit]
        assert table.count(f"{field}<{limit}") == len(expected)
        assert table.find(f"{field}<{limit}", limit=5) == expected[:5]


def run_child(work):
    child = multiprocessing.get_context("fork").Process(target=work)
    child.start()
    child.join(120)
    child.kill()
    assert child.exitcode == 0


@pytest.fixture
def disk():
    """A state directory on a disk, where TMPDIR may not be."""
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        yield folder


def test_a_child_filters_whatever_its_parent_was_building(disk):
    items = publish(5000)

    def work():
        check(held, items)
        check(consumer["Item"], items)

    for _ in range(3):
        with hollowcast.open("items", state_dir=disk) as consumer:
            held = consumer.state()["Item"]
            builder = threading.Thread(target=lambda table=held: [table.count(f"{it}<9") for it in FIELDS])
            builder.start()
            run_child(work)
            builder.join()
            check(held, items)


def test_a_child_follows_deltas_with_columns_of_its_own(disk):
    items = publish(5000)
    changed = [item | {"a": 0} for item in items[:20]]

    def work():
        consumer.refresh()
        check(consumer["Item"], changed + items[20:])
        check(held, items)

    with hollowcast.open("items", state_dir=disk) as consumer:
        held = consumer.state()["Item"]
        check(held, items)
        hollowcast.publish("items", changed, mode="upsert")
        run_child(work)


class Allocations(ctypes.Structure):
    """The `mallinfo2` of glibc."""

    _fields_ = (
        ("before_mapped", ctypes.c_size_t * 4),
        ("mapped_bytes", ctypes.c_size_t),
        ("before_used", ctypes.c_size_t * 2),
        ("used_bytes", ctypes.c_size_t),
        ("after_used", ctypes.c_size_t * 2),
    )


def test_a_child_frees_the_columns_of_a_state_that_it_drops(disk):
    mallinfo2 = getattr(ctypes.CDLL(None), "mallinfo2", None)
    if mallinfo2 is None:
        pytest.skip("needs glibc 2.33")
    mallinfo2.restype = Allocations
    items = publish(30_000)
    column_bytes = len(items) * len(FIELDS) * 20 // 8

    def allocated_bytes():
        gc.collect()
        allocations = mallinfo2()
        return allocations.mapped_bytes + allocations.used_bytes

    def work():
        before = allocated_bytes()
        held.clear()
        assert before - allocated_bytes() > column_bytes * 3 / 4

    with hollowcast.open("items", state_dir=disk) as consumer:
        held = [consumer.state()["Item"]]
        check(held[0], items)
        run_child(work)
        check(held[0], items)
