"""Versions and changes."""

import shutil

import pytest

import hollowcast


def test_a_table_follows_and_a_state_stays(publish_items):
    publish_items(1)
    consumer = hollowcast.open("items", poll=0.01)
    table, state, changes = consumer["Item"], consumer.state(), consumer.changes()
    records = table.values()
    hollowcast.publish("items", [{"id": 7, "price": 2, "name": "tea"}], mode="upsert", new_column=True)
    assert next(changes).keys("Item") == ([], [], [7])
    assert table[7] == {"id": 7, "price": 2, "name": "tea"}
    assert state["Item"][7] == hollowcast.open("items", version=1)["Item"][7] == {"id": 7, "price": 1}
    assert {record["price"] for record in records} == {1}


def test_changes_name_the_keys():
    hollowcast.publish("items", [{"id": id, "price": 1} for id in (1, 2, 3)], key="id")
    changes = hollowcast.open("items", poll=0.01).changes()
    hollowcast.publish("items", [{"id": id, "price": id} for id in (1, 2, 4)])
    assert next(changes).keys("Item") == hollowcast.ChangedKeys(added=[4], removed=[3], changed=[2])


def test_a_slow_reader_gets_several_versions_in_one_change(publish_items):
    publish_items(1)
    consumer = hollowcast.open("items")
    first = consumer.state()
    for price in (2, 3):
        assert publish_items(price).version == consumer.refresh()
    changes = consumer.changes(since=first, timeout=0)
    assert [(change.previous.version, change.state.version) for change in changes] == [(1, 3)]


def test_a_failed_refresh_keeps_the_version(publish_items):
    publish_items(1)
    consumer = hollowcast.open("items")
    confirmed_at = consumer.confirmed_at
    shutil.move("items", "away")
    with pytest.raises(hollowcast.Error) as error:
        consumer.refresh()
    assert (consumer.last_error, consumer["Item"][7]["price"]) == (str(error.value), 1)
    shutil.move("away", "items")
    assert (consumer.refresh(), consumer.last_error) == (1, None)
    assert consumer.confirmed_at > confirmed_at


def test_mistakes_are_errors(publish_items):
    with pytest.raises(hollowcast.NotFoundError, match="items"):
        hollowcast.open("items")
    publish_items(1)
    with pytest.raises(hollowcast.Error, match="prize"):
        hollowcast.open("items", indexes="Item.prize")
    with hollowcast.open("items") as consumer:
        table, state = consumer["Item"], consumer.state()
    assert repr(state) == "<hollowcast.State at version 1: Item (100 records)>"
    with pytest.raises(hollowcast.InvalidError, match="closed"):
        table[7]


def test_other_content_under_the_same_number_is_a_change(publish_items):
    publish_items(1)
    shutil.copytree("items", "backup")
    publish_items(2)
    consumer = hollowcast.open("items", poll=3600)
    changes = consumer.changes(timeout=0)
    shutil.rmtree("items")
    shutil.move("backup", "items")
    assert publish_items(3).version == consumer.refresh() == 2
    prices = [(change.previous["Item"][7]["price"], change.state["Item"][7]["price"]) for change in changes]
    assert prices == [(2, 3)]


def test_the_state_directory_has_options(tmp_path, monkeypatch):
    def modes(state):
        files = {file.stat().st_mode & 0o777 for file in (tmp_path / state).glob("segments/*")}
        return (tmp_path / state).stat().st_mode & 0o777, files

    monkeypatch.setenv("HOLLOWCAST_STATE_DIRECTORY_MODE", "0755")
    monkeypatch.setenv("HOLLOWCAST_STATE_FILE_MODE", "0400")
    hollowcast.publish("items", [{"id": 1}], key="id", state_dir=tmp_path / "written")
    hollowcast.open("items", state_dir=tmp_path / "read", state_options={"file_mode": 0o444, "budget": 4096})
    assert (modes("written"), modes("read")) == ((0o755, {0o400}), (0o755, {0o444}))
    with pytest.raises(hollowcast.InvalidError, match='budget = "much": expected a size'):
        hollowcast.open("items", state_options={"budget": "much"})
