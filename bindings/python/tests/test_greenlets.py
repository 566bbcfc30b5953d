"""A program that gevent has patched. `integration/frameworks` has the servers."""

import subprocess
import sys

PROGRAM = """
from gevent import monkey
monkey.patch_all()
import gevent, hollowcast

def publish(price):
    hollowcast.publish("items", [{"id": 7, "price": price}], mode="upsert")

def accept(old, new):
    return new["Item"][7]["price"] > 0

items = hollowcast.open("items", poll=0.05, require={"Item": ["price"]}, accept=accept)
# This greenlet runs only if the wait for changes lets it.
gevent.spawn(publish, 2)
print(next(items.changes()).state.version)
publish(0)
try:
    items.refresh()
except hollowcast.InvalidError as error:
    print("accept returned False" in str(error))
gevent.spawn(items.close)
print(list(items.changes()))
"""

FORKING_PROGRAM = """
from gevent import monkey
monkey.patch_all()
import os, time, hollowcast

items = hollowcast.open("items")
if child := os.fork():
    os.waitpid(child, 0)
else:
    # The greenlet that the parent has started for the log wakes first, and ends.
    time.sleep(0.3)
    print(items["Item"][7]["price"])
"""


def test_a_fork_prints_no_traceback(publish_items):
    publish_items(1)
    command = [sys.executable, "-W", "ignore::DeprecationWarning", "-c", FORKING_PROGRAM]
    assert subprocess.check_output(command, stderr=subprocess.STDOUT, text=True, timeout=60) == "1\n"


def test_versions_are_tested_and_waits_let_other_greenlets_run(publish_items):
    publish_items(1)
    assert subprocess.check_output([sys.executable, "-c", PROGRAM], text=True, timeout=60) == "2\nTrue\n[]\n"
