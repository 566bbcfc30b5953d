"""The files and descriptors that a child inherits, and a small disk."""

import gc
import multiprocessing
import os
import shutil
import socket
import subprocess
import sys
import time
from pathlib import Path

import pytest

import hollowcast

pytestmark = [
    pytest.mark.filterwarnings("ignore:.*use of fork"),
    pytest.mark.skipif(sys.platform != "linux", reason="needs /proc"),
]
# Five times the size of a version.
SMALL = {"state_dir": "small", "state_options": {"limit": 5 * 1000 * 1000}, "poll": 0.05}


def publish(version):
    records = [{"id": id, "n": id, "text": f"{version} {id}".ljust(950)} for id in range(1000)]
    hollowcast.publish("items", records, key="id")


def reach(consumer, version):
    deadline = time.monotonic() + 60
    while consumer.version != version:
        assert time.monotonic() < deadline, consumer.last_error
        time.sleep(0.01)


def wait_for_seals():
    """Waits for the check of the snapshot. Truncating a file while that reads it would end the process."""
    deadline = time.monotonic() + 60
    while not all(path.with_suffix(".seal").exists() for path in Path("small/segments").glob("*.seg")):
        assert time.monotonic() < deadline
        time.sleep(0.01)


def held_files():
    """Returns the sections that this process has mapped or open."""
    links = [os.path.realpath(link) for link in Path("/proc/self/fd").iterdir()]
    words = Path("/proc/self/maps").read_text().split() + links
    return {word for word in words if word.startswith(os.path.abspath("small/segments"))}


@pytest.fixture
def fork():
    """Starts children, and checks their status at the end of the test."""
    children = []

    def start(work):
        children.append(multiprocessing.get_context("fork").Process(target=work))
        children[-1].start()
        return children[-1]

    yield start
    for child in children:
        child.join(90)
        child.kill()
    assert [child.exitcode for child in children] == [0] * len(children)


def test_a_child_keeps_only_the_states_that_python_holds(fork):
    publish(1)
    consumer = hollowcast.open("items", state_dir="small", indexes="Item.n")
    hollowcast.publish("items", [{"id": 7, "n": -1, "text": "new"}], mode="upsert")
    consumer.refresh()
    held, of_held = [consumer.state()["Item"], consumer["Item"].values()], held_files()
    for version in 3, 4:
        publish(version)
        consumer.refresh()
    assert len(consumer["Item"]) == 1000

    def read():
        assert set() < held_files() <= of_held
        assert held[0].find("n<0") == [held[0][7]] == [{"id": 7, "n": -1, "text": "new"}]
        del held[0]
        assert len(list(held.pop())) == 1000
        assert held_files() == set()

    def child():
        grandchild = fork(read)
        read()
        grandchild.join()
        assert grandchild.exitcode == 0

    assert held_files() > of_held
    fork(child).join()
    assert held[0][7]["text"] == "new"


def test_children_that_never_read_and_children_that_follow_share_a_small_disk(fork):
    publish(1)
    consumer, last = hollowcast.open("items", **SMALL), 10
    done = multiprocessing.get_context("fork").Event()
    try:
        for version in range(2, last + 1):
            fork(lambda: reach(consumer, last) if version % 4 == 0 else done.wait(90))  # noqa: B023
            publish(version)
            reach(consumer, version)
    finally:
        done.set()


def test_states_in_garbage_do_not_fill_the_disk():
    publish(1)
    consumer = hollowcast.open("items", **SMALL)
    gc.disable()
    try:
        for version in range(2, 8):
            cycle = [consumer.state()]
            cycle.append(cycle)
            del cycle
            publish(version)
            reach(consumer, version)
    finally:
        gc.enable()


@pytest.mark.parametrize("store", ["folder", pytest.param("s3", marks=pytest.mark.s3)])
def test_a_daemon_reads_and_leaves_the_reused_descriptors_alone(publish_items, store, s3_url, fork):
    url = s3_url if store == "s3" else "items"
    publish_items(1, url)
    options = {**SMALL, "name": "daemon"}
    consumer = hollowcast.open(url, **options)
    held = [consumer.state()]

    def daemon():
        sys.stderr = sys.__stderr__
        os.closerange(3, 1024)
        pairs = [socket.socketpair() for _ in range(100)]
        for left, right in pairs:
            left.send(b"to right"), right.send(b"to left")
        logs = [open(f"{number}.log", "w") for number in range(100)]  # noqa: SIM115
        assert held.pop()["Item"][7]["price"] == 1
        publish_items(2, url, **{name: SMALL[name] for name in ("state_dir", "state_options")})
        assert hollowcast.open(url, **options)["Item"][7]["price"] == consumer.refresh() == 2
        assert {(left.recv(99), right.recv(99)) for left, right in pairs} == {(b"to left", b"to right")}
        assert {os.fstat(log.fileno()).st_size for log in logs} == {0}

    # With closed descriptors, only a wait without a timeout sees the end of the child.
    fork(daemon).join()


def test_a_child_does_not_write_the_journal_of_its_parent(publish_items):
    program = """if True:
        import hollowcast, os, sys
        items, (closed, close) = hollowcast.open("items", name="shop"), os.pipe()
        print(items.version, flush=True)
        if os.fork() == 0:
            os.read(closed, 1)
            hollowcast.open("others", name="shop")
            sys.exit()
        items.close()
        os.write(close, b".")
        os.wait()
    """
    publish_items(1, "others")
    seen = []
    for price in 1, 2, 2, 2:
        publish_items(price)
        seen.append(int(subprocess.check_output([sys.executable, "-c", program], timeout=60)))
    assert seen == [1, 2, 2, 2]


def replace(path):
    path.unlink()
    path.write_bytes(b"other bytes")


@pytest.mark.parametrize("damage", [Path.unlink, replace, lambda path: os.truncate(path, 0), None])
def test_damaged_files_heal_with_the_next_version(fork, damage):
    def follow():
        consumer = hollowcast.open("items", state_dir="small", indexes="Item.n", poll=3600)
        wait_for_seals()
        for path in Path("small/segments").glob("*.seg") if damage else ():
            path.chmod(0o600)
            damage(path)
        if not damage:
            shutil.rmtree("small")
        hollowcast.publish("items", [{"id": 7, "n": -1, "text": "new"}], mode="upsert")
        assert consumer.refresh() == 2
        assert (consumer["Item"].count("n<5"), consumer["Item"][999]["text"].strip()) == (6, "1 999")

    publish(1)
    fork(follow)


@pytest.mark.parametrize("first_use", ["pass", "items.status()", "hollowcast.open('items')"])
def test_a_child_follows_after_a_fork_without_the_hooks_of_python(publish_items, first_use):
    program = f"""if True:
        import ctypes, hollowcast, os, signal, time
        items = hollowcast.open("items", poll=0.01)
        table = items["Item"]
        table[7]
        # Without its hooks, Python itself hangs if another thread wants to run during the fork.
        hollowcast._process.stop_watcher()
        if ctypes.PyDLL(None).fork():
            hollowcast.publish("items", [dict(id=7, price=2)], mode="upsert")
            raise SystemExit(os.waitstatus_to_exitcode(os.wait()[1]))
        signal.alarm(60)
        {first_use}
        while table[7]["price"] != 2:
            time.sleep(0.01)
    """
    publish_items(1)
    subprocess.check_call([sys.executable, "-c", program], timeout=90)
