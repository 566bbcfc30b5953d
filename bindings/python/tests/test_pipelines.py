"""Dry runs, deletes, rules, notes, and the operations on versions."""

import json
import warnings
from datetime import UTC, datetime
from pathlib import Path

import pandas
import polars
import pyarrow
import pytest

import hollowcast
from hollowcast import Counts, InvalidError, NoteWarning, NotFoundError, Publication

# A note that no test expects is a failure.
pytestmark = pytest.mark.filterwarnings("error::hollowcast.NoteWarning")


def numbers(url="items"):
    return [version.version for version in hollowcast.versions(url)]


def price():
    return hollowcast.open("items")["Item"][0]["price"]


def test_a_dry_run_tells_the_result_and_publishes_nothing(publish_items):
    assert publish_items(1, dry_run=True) == Publication(1, False, {"Item": Counts(100, 100, 0, 0)})
    with pytest.raises(NotFoundError):
        numbers()
    publish_items(1)
    assert publish_items(2, dry_run=True) == Publication(2, False, {"Item": Counts(100, 0, 0, 100)})
    assert publish_items(1, dry_run=True) == Publication(1, False, {})
    with pytest.raises(InvalidError, match=r"(?s)would be refused.*allow_shrink=True.*99 removed"):
        hollowcast.publish("items", [{"id": 0, "price": 1}], dry_run=True)
    assert numbers() == [1]


@pytest.mark.parametrize("dry_run", [False, True])
@pytest.mark.parametrize(
    ("rule", "finding"),
    [
        ({"require": "price>0"}, '100 records fail `price>0`, among them 0 {"price":0}; 1 '),
        ({"require": ["id>=0", "Item:id<99"]}, "1 record fails `id<99`: 99 "),
        ({"max_field_change": {"price": "20%"}}, "at most 20 % of 100"),
        ({"max_field_change": "Item:price=99"}, "at most 99 of 100"),
        ({"unique": "price"}, "the same price, 100 in all"),
        ({"require": "prize>0"}, "did you mean price"),
        ({"require": "price"}, "expected a field"),
    ],
)
def test_rules_refuse_a_version(publish_items, rule, finding, dry_run):
    publish_items(1)
    with pytest.raises(InvalidError) as refusal:
        publish_items(0, dry_run=dry_run, **rule)
    assert finding in str(refusal.value)
    assert publish_items(2, require="price>0", max_field_change={"id": 0}, unique="id,price").version == 2


def test_replaced_keys_count_as_removed(publish_items):
    publish_items(1)
    shifted = [{"id": number, "price": 1} for number in range(11, 111)]
    with pytest.raises(InvalidError, match="at most 10 % of 100, found 11"):
        hollowcast.publish("items", shifted, max_removed="10%")
    assert hollowcast.publish("items", shifted, max_removed={"Item": 11}).version == 2


def test_references_to_missing_records_are_refused(command, repository, tmp_path):
    (tmp_path / "hubs.csv").write_text("icao,hub\nEDDF,\nEDDM,EDDF\n")
    command("publish", "hubs", "hubs.csv", "--schema", repository / "cli/tests/schemas/hubs.bin")
    with pytest.raises(InvalidError, match="EDDM to EDDF"):
        hollowcast.publish("hubs", delete="EDDF", no_dangling=True)
    assert hollowcast.publish("hubs", delete="EDDF").published


@pytest.mark.parametrize("keys", [list, set, pandas.Series, polars.Series, pyarrow.array])
def test_keys_are_removed_alone_or_with_changes(publish_items, keys):
    publish_items(1)
    assert hollowcast.publish("items", delete=keys([1, 2])).types == {"Item": Counts(98, 0, 2, 0)}
    both = hollowcast.publish(
        "items", [{"id": 3, "price": 2}, {"id": 4, "price": 2}], mode="upsert", delete=4
    )
    assert both.types == {"Item": Counts(97, 0, 1, 1)}
    assert sorted(hollowcast.open("items")["Item"])[:3] == [0, 3, 5]


def test_any_text_can_be_a_key_to_remove():
    texts = ["", "a\nb", 'say "x", y', " a", "stays"]
    frames = {"Word": [{"text": text} for text in texts], "Pair": [{"text": text, "n": 1} for text in texts]}
    hollowcast.publish("words", frames, key={"Word": "text", "Pair": ["text", "n"]})
    hollowcast.publish("words", delete={"Word": texts[:-1]})
    hollowcast.publish("words", delete=[(text, 1) for text in texts[:-1]], type="Pair")
    words = hollowcast.open("words")
    assert (list(words["Word"]), list(words["Pair"])) == (["stays"], [("stays", 1)])
    with pytest.raises(InvalidError, match="several types"):
        hollowcast.publish("words", delete="stays")
    with pytest.raises(InvalidError, match=r"whose key is \(text, n\)"):
        hollowcast.publish("words", delete="stays", type="Pair")


def test_wrong_deletes_are_refused_or_noted(publish_items):
    publish_items(1)
    with pytest.warns(NoteWarning, match="lacks 1 of the 2 keys to remove, such as `777`"):
        hollowcast.publish("items", delete=[1, 777])
    assert not hollowcast.publish("items", delete=[]).published
    with pytest.raises(InvalidError, match='mode="upsert"'):
        publish_items(1, delete=[2])
    with pytest.raises(InvalidError, match="seven"):
        hollowcast.publish("items", delete="seven")
    for wrong in [pandas.DataFrame({"id": [2]}), [2.5], [None], None]:
        with pytest.raises(TypeError):
            hollowcast.publish("items", delete=wrong)
    assert numbers() == [2, 1]


def test_versions_are_those_of_the_command_line(publish_items, command):
    began = datetime.now(UTC).replace(microsecond=0)
    publish_items(1)
    publish_items(2, message="dearer", tags={"run": 7})
    hollowcast.pin("items", 1)
    new, old = hollowcast.versions("items")
    assert (new.message, new.tags, new.records) == ("dearer", {"run": "7"}, {"Item": 100})
    assert (new.target, new.pinned, old.target, old.pinned) == (False, False, True, True)
    assert began <= old.time <= new.time <= datetime.now(UTC)
    for version, printed in zip([new, old], json.loads(command("versions", "items", "--json")), strict=True):
        assert {**vars(version), "time": printed["time"]}.items() <= printed.items()


def test_diff_has_records_and_changed_fields():
    hollowcast.publish("items", [{"id": 1, "price": 5}, {"id": 2, "price": 6}], key="id")
    with pytest.raises(NotFoundError):
        hollowcast.diff("items")
    hollowcast.publish("items", [{"id": 2, "price": 7}, {"id": 3, "price": 8}])
    fields = [{"field": "price", "from": 6, "to": 7}]
    expected = [
        {"type": "Item", "change": "removed", "key": {"id": 1}, "record": {"id": 1, "price": 5}},
        {"type": "Item", "change": "changed", "key": {"id": 2}, "fields": fields},
        {"type": "Item", "change": "added", "key": {"id": 3}, "record": {"id": 3, "price": 8}},
    ]
    assert hollowcast.diff("items") == expected
    hollowcast.publish("items", delete=3)
    assert (
        hollowcast.diff("items", newer=2, type="Item", limit=2) == hollowcast.diff("items", 1) == expected[:2]
    )
    assert [record["change"] for record in hollowcast.diff("items", 2, 1)] == ["added", "changed", "removed"]
    for missing in [{"older": 9}, {"newer": 9}, {"type": "Sale"}]:
        with pytest.raises(NotFoundError):
            hollowcast.diff("items", **missing)


def test_the_dataset_keeps_the_form_of_deltas(publish_items):
    for turn, deltas in enumerate([None, None, "rows", None, "fields"], 1):
        publish_items(turn, deltas=deltas)
        assert price() == turn
    assert [delta.read_bytes()[8] for delta in sorted(Path("items/deltas").iterdir())] == [2, 1, 1, 2]
    with pytest.raises(InvalidError, match="expected rows or fields"):
        publish_items(6, deltas="columns")


def test_the_dataset_keeps_the_number_of_parts(publish_items):
    assert [publish_items(1, parts=parts).version for parts in [None, 4, 4, None]] == [1, 2, 2, 2]
    with pytest.warns(NoteWarning, match="version 3 allows no partitions"):
        assert publish_items(1, parts=1).version == 3
    with pytest.raises(InvalidError, match="32 or 64, found 5"):
        publish_items(1, parts=5)


def test_a_publication_warns_that_consumers_are_held(publish_items):
    publish_items(1)
    hollowcast.pin("items", 1, message="under review")
    with pytest.warns(NoteWarning, match="consumers stay at version 1, pinned by .*: under review") as notes:
        assert hollowcast.publish("items", [{"id": 0, "price": 2}], mode="upsert").published
    assert [note.filename for note in notes] == [__file__]
    assert (price(), hollowcast.unpin("items"), price()) == (1, 2, 2)
    with pytest.warns(NoteWarning, match="held back by .*: new prices"):
        publish_items(3, hold_back="new prices")
    assert (price(), hollowcast.unpin("items"), price()) == (2, 3, 3)
    hollowcast.pin("items", 1, ring="canary")
    assert (hollowcast.open("items", ring="canary").version, price()) == (1, 3)
    with pytest.warns(NoteWarning, match="ring canary stays at version 1"):
        hollowcast.unpin("items")
    assert hollowcast.unpin("items", ring="canary") == 3
    with pytest.raises(NotFoundError):
        hollowcast.pin("items", 9)


def test_notes_about_frames_and_plans_are_warnings_also_before_an_error(publish_items):
    with pytest.warns(NoteWarning, match="`plan` has no effect: the first version"):
        publish_items(1, plan="canary:1m,100%")
    with warnings.catch_warnings(record=True) as notes, pytest.raises(InvalidError):
        warnings.simplefilter("always")
        hollowcast.publish("items", [{"id": 0, "price": 1, "stock": 5}])
    assert [str(note.message) for note in notes] == ["new column stock of Item becomes a field"]


def test_a_rollback_publishes_the_old_content_and_holds_later_versions(publish_items):
    publish_items(1)
    publish_items(0)
    assert hollowcast.rollback("items", 1) == Publication(3, True, {"Item": Counts(100, 0, 0, 100)})
    newest = hollowcast.versions("items")[0]
    assert (newest.restores, newest.message, newest.target, newest.pinned) == (
        1,
        "back to version 1",
        True,
        False,
    )
    assert price() == 1
    with pytest.raises(NotFoundError):
        hollowcast.rollback("items", 9)
    with pytest.warns(NoteWarning) as notes:
        publish_items(0)
    assert "call `unpin(url, 4)`" in str(notes[-1].message)
    with pytest.raises(hollowcast.ConflictError, match="nobody has declared version 4 good"):
        hollowcast.unpin("items")
    assert (price(), hollowcast.unpin("items", 4), price()) == (1, 4, 0)


def test_a_rollback_across_a_break_must_be_accepted(publish_items):
    publish_items(1)
    publish_items("free", drop_types="Item")
    with pytest.raises(InvalidError, match="break"):
        hollowcast.rollback("items", 1)
    assert (price(), numbers()) == ("free", [2, 1])
    with pytest.raises(InvalidError, match="in the future"):
        hollowcast.pin("items", "2999-01-01")
    assert hollowcast.rollback("items", "previous", accept_break=True).version == 3
    assert not hollowcast.versions("items")[0].pinned


def test_pandas_gets_exact_integers_beside_null():
    big = 2**62 + 1
    rows = [{"id": 1, "n": big, "ok": True, "all": [big]}, {"id": 2, "n": None, "ok": None, "all": None}]
    hollowcast.publish("items", rows, key="id")
    table = hollowcast.open("items")["Item"]
    frame = table.to_pandas(sort="id")
    assert [str(frame[name].dtype) for name in ["id", "n", "ok"]] == ["int64", "Int64", "boolean"]
    assert (frame["n"].tolist(), list(frame["all"][0])) == ([big, pandas.NA], [big])
    assert table.to_pandas("id>1", select="id").to_dict("list") == {"id": [2]}
    assert not hollowcast.publish("items", frame).published
