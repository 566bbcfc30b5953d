"""What `open` waits for when the host has an older version."""

import threading
import time

import hollowcast


def test_a_restart_waits_for_the_current_version_by_default(publish_items):
    def accept_slowly(_old, new):
        # Longer than a restart waits for the log.
        time.sleep(1.5 if new.version == 2 else 0)

    publish_items(1)
    hollowcast.open("items").close()
    publish_items(2)
    with hollowcast.open("items", accept=accept_slowly) as consumer:
        assert consumer["Item"][7]["price"] == 2


def test_a_short_wait_serves_the_older_version(publish_items):
    has_started = threading.Event()
    publish_items(1)
    hollowcast.open("items").close()
    publish_items(2)
    with hollowcast.open(
        "items", wait=0, accept=lambda _, new: new.version == 1 or has_started.wait(10)
    ) as consumer:
        assert consumer["Item"][7]["price"] == 1
        has_started.set()
