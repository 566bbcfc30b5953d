"""Packed rows. The metric of resident bytes comes from `mincore`, so it tells whether plain rows were read."""

import multiprocessing
import re
import sys
import tempfile
import time
from ipaddress import ip_network

import pytest

import hollowcast
from hollowcast import IndexDefinition, InvalidError

pytestmark = [
    pytest.mark.filterwarnings("ignore:.*use of fork"),
    pytest.mark.skipif(sys.platform != "linux", reason="needs /dev/shm"),
]
NOTE = "is made of porcelain, " * 12
ITEMS = [
    {
        "id": f"item {n}",
        "shelf": n % 50,
        "net": ip_network(f"10.{n // 256}.{n % 256}.0/24"),
        "maker": {"city": ["Delft", "Meißen"][n % 2], "codes": [7] * (n % 3)},
        "note": f"{n} {NOTE}",
    }
    for n in range(4000)
]
PLAIN_BYTES = len(ITEMS) * len(NOTE)
INDEXES = ["Item.shelf", IndexDefinition("net", "Item", "net", "interval")]


@pytest.fixture
def disk():
    """A state directory on a disk, where TMPDIR may not be, for a dataset that a host has to pack itself."""
    hollowcast.publish("items", ITEMS, key="id", packed_snapshots=False)
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder:
        yield folder


def until(is_met):
    deadline = time.monotonic() + 120
    while not is_met():
        assert time.monotonic() < deadline
        time.sleep(0.01)


def gauge(consumer, name):
    text = hollowcast.Metrics(consumer).text()
    found = re.search(rf"^hollowcast_dataset_{name}{{.*}} (\d+)$", text, re.MULTILINE)
    return found and int(found[1])


def look_up(consumer):
    items, by_id = consumer["Item"], lambda item: item["id"]
    assert [items[item["id"]] for item in ITEMS[1::7]] == ITEMS[1::7]
    assert items.get_many(["item 9", "none", "item 3000"]) == [ITEMS[9], None, ITEMS[3000]]
    assert ("item 5" in items, "none" in items) == (True, False)
    assert sorted(consumer.index("Item.shelf").find(7), key=by_id) == sorted(ITEMS[7::50], key=by_id)
    assert consumer.index("net").get("10.3.9.1") == ITEMS[3 * 256 + 9]
    assert items.find("shelf=7", "maker.city=Meißen", sort="-net", limit=3) == ITEMS[7::50][:-4:-1]
    assert items.find("id=item 8", select="shelf") == [{"shelf": 8}]
    assert items.count("shelf=7", "maker.codes=7") == sum(
        bool(item["maker"]["codes"]) for item in ITEMS[7::50]
    )


def test_lookups_and_changes_read_no_plain_row(disk):
    with hollowcast.open("items", packed=True, state_dir=disk, indexes=INDEXES) as consumer:
        until(lambda: consumer.packing == "packed")
        changes = consumer.changes()
        hollowcast.publish("items", [ITEMS[0] | {"shelf": 1}], mode="upsert", delete="item 70")
        consumer.refresh()
        before = gauge(consumer, "resident_bytes")
        assert gauge(consumer, "packed") == 1 and before < PLAIN_BYTES / 2
        keys = next(changes).keys("Item")
        assert (keys.added, keys.removed, keys.changed) == ([], ["item 70"], ["item 0"])
        look_up(consumer)
        time.sleep(0.2)  # The count of bytes is kept for a moment.
        assert gauge(consumer, "resident_bytes") <= before
        assert len(list(consumer["Item"].values())) == len(ITEMS) - 1
        until(lambda: gauge(consumer, "resident_bytes") > PLAIN_BYTES)


@pytest.mark.parametrize("waits", [True, False])
def test_a_forked_worker_has_packed_rows(disk, waits):
    def work():
        look_up(held)
        until(lambda: consumer.packing == "packed")
        look_up(consumer)
        assert gauge(consumer, "memory_bytes") < PLAIN_BYTES / 2
        assert not waits or gauge(consumer, "resident_bytes") < PLAIN_BYTES / 2

    with hollowcast.open("items", packed=True, state_dir=disk, indexes=INDEXES) as consumer:
        until(lambda: not waits or consumer.packing == "packed")
        held, child = consumer.state(), multiprocessing.get_context("fork").Process(target=work)
        child.start()
        child.join(180)
        child.kill()
        assert child.exitcode == 0


def test_the_option_prevails_over_the_variable(disk, monkeypatch):
    def packs(**options):
        with hollowcast.open("items", **{"state_dir": disk} | options) as consumer:
            assert (consumer.packing is None) == (gauge(consumer, "packed") is None)
            return consumer.packing is not None

    assert (packs(), packs(state_options={"packed": True})) == (False, True)
    monkeypatch.setenv("HOLLOWCAST_PACKED", "1")
    assert (packs(), packs(packed=False)) == (True, False)
    with tempfile.TemporaryDirectory(dir="/dev/shm") as memory:
        hollowcast.publish("items", delete="item 1", state_dir=memory)
        with pytest.raises(InvalidError, match="tmpfs"):
            packs(state_dir=memory)
    with pytest.raises(InvalidError, match="packed: expected True, False or None, found 'false'"):
        packs(packed="false")


def test_a_new_dataset_is_packed():
    hollowcast.publish("new", ITEMS[:9], key="id")
    with hollowcast.open("new", state_dir="state") as consumer:
        assert (consumer.packing, consumer["New"]["item 7"]) == ("packed", ITEMS[7])


def test_a_packed_snapshot_is_served_packed_unless_the_program_chooses(disk):
    assert hollowcast.publish("items", ITEMS, packed_snapshots=True).version == 2
    with hollowcast.open("items", state_dir=f"{disk}/new", indexes=INDEXES) as consumer:
        assert consumer.packing == "packed"
        look_up(consumer)
        assert {it["note"] for it in consumer["Item"].select("note").values()} == {it["note"] for it in ITEMS}
        assert consumer["Item"].count("maker.city=Delft") == len(ITEMS) // 2
    with hollowcast.open("items", state_dir=f"{disk}/plain", packed=False, indexes=INDEXES) as consumer:
        assert consumer.packing is None
        look_up(consumer)
