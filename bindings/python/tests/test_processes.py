"""Threads, forks, Ctrl-C, and the end of the interpreter."""

import contextlib
import math
import multiprocessing
import os
import re
import select
import signal
import socket
import socketserver
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import urlsplit

import pytest

import hollowcast

pytestmark = pytest.mark.filterwarnings("ignore:.*use of fork")


def test_threads_never_read_two_versions_at_once(publish_items):
    def read():
        consumer = opened.result()
        while True:
            for records in consumer["Item"].get_many(range(100)), consumer["Item"].find():
                [price] = {record["price"] for record in records}
            if price == 5:
                return

    with ThreadPoolExecutor(4) as threads:
        opened = threads.submit(hollowcast.open, "items", wait=math.inf, poll=0.01)
        readers = [threads.submit(read) for _ in range(3)]
        for price in range(6):
            publish_items(price)
            opened.result().refresh()
        for reader in readers:
            reader.result()


def when_changes_wait(action):
    """Runs `action` on another thread as soon as this one is inside of `changes`."""

    def watch(waiter):
        while sys._current_frames()[waiter].f_code.co_name != "__next__":
            time.sleep(0.01)
        action()

    threading.Thread(target=watch, args=[threading.get_ident()], daemon=True).start()


@pytest.fixture
def press_ctrl_c():
    # A shell starts its background jobs with the signal ignored.
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield lambda: os.kill(os.getpid(), signal.SIGINT)
    signal.signal(signal.SIGINT, before)


def test_ctrl_c_and_close_end_the_wait_for_changes(publish_items, press_ctrl_c):
    publish_items(1)
    consumer = hollowcast.open("items")
    with pytest.raises(KeyboardInterrupt):
        when_changes_wait(press_ctrl_c)
        next(consumer.changes())
    when_changes_wait(consumer.close)
    assert list(consumer.changes()) == []


@contextlib.contextmanager
def proxy(pattern, action):
    """Yields the options of a store that runs `action` instead of answering requests that match `pattern`.

    Its threads need the global interpreter lock, so a client that holds the lock gets no answer.
    """
    store, first = urlsplit(os.environ["AWS_ENDPOINT"]), threading.Lock()

    def forward(client, *_):
        with socket.create_connection((store.hostname, store.port)) as server, contextlib.suppress(OSError):
            while data := (sender := select.select([client, server], [], [])[0][0]).recv(1 << 16):
                if re.match(pattern, data):
                    if first.acquire(blocking=False):
                        action()
                    client.makefile("rb").read()
                    return
                (server if sender is client else client).sendall(data)

    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), forward) as listener:
        listener.daemon_threads = True
        threading.Thread(target=listener.serve_forever, args=[0.01], daemon=True).start()
        try:
            yield {"endpoint": f"http://127.0.0.1:{listener.server_address[1]}"}
        finally:
            listener.shutdown()


@pytest.mark.s3
def test_ctrl_c_ends_the_wait_for_a_store(s3_url, press_ctrl_c):
    with proxy(b"GET", press_ctrl_c) as options, pytest.raises(KeyboardInterrupt):
        hollowcast.open(s3_url, wait=math.inf, storage_options=options)


@pytest.mark.s3
def test_ctrl_c_during_an_upload_publishes_nothing_and_releases_the_dataset(
    publish_items, s3_url, press_ctrl_c
):
    publish_items(1, s3_url)
    with proxy(rb"PUT \S*delta", press_ctrl_c) as options, pytest.raises(KeyboardInterrupt):
        publish_items(2, s3_url, storage_options=options)
    assert publish_items(3, s3_url).version == 2


def in_child(work):
    child = multiprocessing.get_context("fork").Process(target=work)
    child.start()
    child.join(120)
    child.kill()
    assert child.exitcode == 0


@pytest.mark.parametrize("store", ["folder", pytest.param("s3", marks=pytest.mark.s3)])
def test_a_consumer_goes_on_in_child_grandchild_and_parent(publish_items, store, s3_url):
    url = s3_url if store == "s3" else os.path.abspath("a b%/items")
    publish_items(1, url)
    consumer = hollowcast.open(s3_url if store == "s3" else "a b%/items", poll=0.01)
    table, first = consumer["Item"], consumer.state()["Item"]

    def follow(price):
        consumer.refresh()
        changes = consumer.changes()
        publish_items(price, url)
        assert len(next(changes).keys("Item").changed) == 100
        assert table.count(f"price={price}") == len(first.to_arrow("price=1")) == 100

    def child():
        os.chdir("/")
        follow(3)
        in_child(lambda: follow(4))

    follow(2)
    in_child(child)
    follow(5)


def test_a_child_reads_without_the_store(publish_items):
    publish_items(1)
    table = hollowcast.open("items")["Item"]
    os.rename("items", "away")
    in_child(lambda: table[7])


def test_a_program_needs_no_other_package_and_ends_while_a_thread_waits():
    program = """if True:
        import sys, threading
        sys.modules.update(pyarrow=None, numpy=None)
        import hollowcast
        hollowcast.publish("items", [{"id": 1}], key="id")
        items = hollowcast.open("items", poll=0.001)
        threading.Thread(target=list, args=[items.changes()], daemon=True).start()
        print(hollowcast.publish("items", items["Item"]).published, items["Item"][1])
    """
    output = subprocess.check_output([sys.executable, "-c", program], text=True, stderr=subprocess.STDOUT)
    assert output == "False {'id': 1}\n"
