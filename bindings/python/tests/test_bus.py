"""Announcements on NATS, and the log of the library."""

import os
import re
import subprocess
import time
from pathlib import Path

import pytest

import hollowcast


def until(find):
    deadline = time.monotonic() + 40
    while not (found := find()):
        assert time.monotonic() < deadline
        time.sleep(0.02)
    return found


@pytest.fixture
def bus():
    flags = ["-a", "127.0.0.1", "-p", "-1", "-js", "-sd", "nats", "--user", "ann", "--pass", "right"]
    log = Path("nats.log")
    with log.open("w") as file, subprocess.Popen([os.environ["NATS_SERVER"], *flags], stderr=file) as server:
        try:
            address = until(lambda: re.search(r"client connections on (\S+)\n", log.read_text()))[1]
            yield f"nats://ann:right@{address}"
        finally:
            server.kill()


def test_each_writer_announces_to_a_consumer_that_does_not_poll(bus, publish_items, monkeypatch):
    publish_items(1, bus=bus)
    with hollowcast.open("items", bus=bus, poll=3600) as consumer:
        until(lambda: 'bus_failing{dataset="items"} 0' in hollowcast.Metrics(consumer).text())
        monkeypatch.setenv("HOLLOWCAST_BUS", bus)
        publish_items(2)
        until(lambda: consumer.version == 2)
        hollowcast.pin("items", 1)
        until(lambda: consumer.version == 1)
        hollowcast.unpin("items", 2)
        until(lambda: consumer.version == 2)
        hollowcast.rollback("items", 1)
        until(lambda: consumer.version == 3)


def test_a_refused_login_is_logged_and_measured(bus, publish_items, caplog):
    wrong = bus.replace("right", "hunter2")
    publish_items(1)
    with hollowcast.open("items", bus=wrong) as consumer:
        until(lambda: "refuses the credentials" in caplog.text)
        assert 'bus_failing{dataset="items"} 1' in hollowcast.Metrics(consumer).text()
    assert publish_items(2, bus=wrong).version == 2
    until(lambda: "could not be announced" in caplog.text)
    assert "hunter2" not in caplog.text


def test_kafka_is_a_warning_in_the_environment_and_an_error_as_an_argument(
    publish_items, monkeypatch, caplog
):
    monkeypatch.setenv("HOLLOWCAST_BUS", "kafka://host")
    publish_items(1, bus="")
    assert "Kafka" not in caplog.text
    with hollowcast.open("items", poll=0.05) as consumer:
        assert "names Kafka" in caplog.text
        publish_items(2)
        until(lambda: consumer.version == 2)
    with pytest.raises(hollowcast.InvalidError, match="only NATS"):
        hollowcast.open("items", bus="kafka://host")


def test_a_misplaced_password_is_redacted(publish_items):
    publish_items(1)
    with pytest.raises(hollowcast.Error, match="…@host"):
        hollowcast.open("items", types="nats://ann:hunter2@host")
