"""Signed datasets."""

from pathlib import Path

import pytest

import hollowcast

OWNER = {"trust": "trust.toml", "signing_key": "owner.pem"}

pytestmark = pytest.mark.usefixtures("signed_items")


def test_all_writers_sign(publish_items):
    with pytest.raises(hollowcast.Error, match="signing_key"):
        publish_items(1, trust="trust.toml")
    publish_items(1, **OWNER)
    publish_items(2, **OWNER)
    consumer = hollowcast.open("items", trust="trust.toml")
    hollowcast.pin("items", 1, **OWNER)
    consumer.refresh()
    assert consumer.version == 1
    assert hollowcast.unpin("items", 2, **OWNER) == 2
    assert hollowcast.rollback("items", 1, **OWNER).version == 3
    assert [each.version for each in hollowcast.versions("items", trust="trust.toml")] == [3, 2, 1]
    assert len(hollowcast.diff("items", trust="trust.toml")) == 100


@pytest.mark.parametrize("read", [hollowcast.open, hollowcast.versions, hollowcast.diff])
def test_all_readers_take_the_trust_file_from_argument_or_variable(read, publish_items, monkeypatch):
    monkeypatch.setenv("HOLLOWCAST_TRUST", "trust.toml")
    monkeypatch.setenv("HOLLOWCAST_SIGNING_KEY", "owner.pem")
    publish_items(1)
    publish_items(2)
    Path("other.toml").write_text("[other]\nunsigned = true\n")
    monkeypatch.setenv("HOLLOWCAST_TRUST", "other.toml")
    with pytest.raises(hollowcast.UntrustedError, match="items"):
        read("items")
    read("items", trust="trust.toml")
