"""The steps of `hollowcast.spark.publish`, on an engine that runs in this process."""

import datetime as dt
import json
import os
import pickle
import tempfile
import warnings
from decimal import Decimal
from pathlib import Path
from unittest import mock

import pyarrow as pa
import pyarrow.compute as pc
import pytest

import hollowcast
import hollowcast.spark


class Engine:
    """Takes tables of pyarrow for frames."""

    def types(self, frame):
        return frame[:0]

    def size(self, frame):
        return len(frame), frame.nbytes

    def run(self, job, frames):
        job = pickle.loads(pickle.dumps(job))
        nothing = pa.nulls(job.tasks, pa.binary())
        markers = [pa.array(range(job.tasks), pa.int32()), nothing, nothing]
        batches = [pa.record_batch(markers, ["task", "records", "refusal"])]
        batches += [rows for name, frame in frames.items() for rows in job.encode(name, frame.to_batches(70))]
        receipts = job.build(
            pa.Table.from_batches(batches).sort_by("task").to_batches(3), 1, tempfile.gettempdir()
        )
        return [tuple(row.values()) for batch in receipts for row in batch.to_pylist()]


@pytest.fixture(autouse=True)
def _engine(monkeypatch):
    monkeypatch.setattr(hollowcast.spark, "_Spark", Engine)


@pytest.fixture
def agree(command):
    """Publishes a frame in both ways, and expects the same result, notes, schema and fingerprint."""

    def outcome(publish, url, frame, **options):
        with warnings.catch_warnings(record=True) as notes:
            warnings.simplefilter("always")
            result = publish(url, frame, **options)
        fingerprint = json.loads(command("versions", url, "--json"))[0]["fingerprint"]
        return result, [str(note.message) for note in notes], command("schema", url), fingerprint

    def check(frame, publish=hollowcast.spark.publish, **options):
        tasks = {"tasks": 4} if publish is hollowcast.spark.publish else {}
        built = outcome(publish, "built/items", frame, **options, **tasks)
        assert built == outcome(hollowcast.publish, "alone/items", frame, **options)
        assert command("verify", "built/items").startswith("clean")
        return built[0]

    return check


def items(count=200, **columns):
    return pa.table({"id": range(count)} | {name: pa.repeat(value, count) for name, value in columns.items()})


MOMENT = dt.datetime(2026, 3, 4, 5, 6, 7, 8, dt.UTC)
VALUES = {
    "flag": pa.scalar(True),
    "tiny": pa.scalar(-3, pa.int8()),
    "Long name.1": pa.scalar(1 << 40),
    "ratio": pa.scalar(0.1, pa.float32()),
    "whole": pa.scalar(5.0),
    "digits": pa.scalar("17"),
    "bytes": pa.scalar(b"\0\xff"),
    "price": pa.scalar(Decimal("19.90"), pa.decimal128(9, 2)),
    "units": pa.scalar(Decimal(7), pa.decimal128(18, 0)),
    "day": pa.scalar(MOMENT.date()),
    "at": pa.scalar(MOMENT),
    "local": pa.scalar(MOMENT.replace(tzinfo=None)),
    "span": pa.scalar(dt.timedelta(seconds=90)),
    "tags": pa.scalar(["a", "b"]),
    "stock": pa.scalar([("b", 2), ("a", None)], pa.map_(pa.string(), pa.int32())),
    "maker": pa.scalar({"name": "Ada", "sites": [{"zip": 53111, "open": None}]}),
}
VALUES_IN_KEY = {name: VALUES[name] for name in ["day", "price", "bytes"]}


def test_all_types_get_the_fields_and_records_of_publish(agree):
    nulls = {name: pa.scalar(None, value.type) for name, value in VALUES.items()}
    agree(items(**nulls, nothing=pa.scalar(None)), key="id")
    assert agree(items(**VALUES)).types == {"Item": (200, 0, 0, 200)}
    assert not agree(items(**VALUES)).published


def test_both_take_turns_while_the_schema_grows(agree):
    agree(items(price=pa.scalar(5, pa.int32()), maker={"name": "Ada"}), hollowcast.publish, key="id")
    agree(items(210, price=5.0, maker={"name": "Ada", "city": "Bonn"}, day=MOMENT.date()))
    agree(items(190, price=6, maker={"name": "Ada", "city": "Bonn"}, day=MOMENT.date()), hollowcast.publish)
    agree(items(190, price="7", maker={"name": "Ada"}), allow_missing=True)
    agree(items(190, price=7.5, maker={"name": "Ada"}), allow_missing=True, widen=True)


def test_both_obey_what_the_dataset_remembers(agree, command):
    Path("1.csv").write_text("id,price,fax,cost\n1,5,x,3\n")
    for url in ("built/items", "alone/items"):
        command("publish", url, "1.csv", "--type=Item", "--key=id", "--omit=cost")
    agree(items(cost=3, net=6), fill={"price": "net", "net": "net"}, allow_missing="fax", include="net")
    agree(items(cost=3, net=7), fill={"price": "net", "net": "net"})
    assert json.loads(command("get", "built/items", "1")) == {"id": 1, "price": 7, "fax": None, "net": 7}
    with pytest.raises(hollowcast.InvalidError, match="lack these columns: price;"):
        hollowcast.spark.publish("built/items", items(net=7))
    agree(items(cost=3, price=7, net=7), include="cost")
    assert json.loads(command("get", "built/items", "1"))["cost"] == 3


def test_given_types_and_keys_of_several_columns(agree):
    columns = {"n": "Text", "zip": "Int32", "at": "timestamp(us,utc)", "rule": "json", "sum": "Float64"}
    total = pa.scalar(Decimal("1.5"), pa.decimal128(38, 18))
    frame = items(
        n=5, zip="53111", at="2026-03-04 06:06:07+01:00", rule=[1, None], sum=total, **VALUES_IN_KEY
    )
    agree(frame, key=["id", *VALUES_IN_KEY], columns=columns)


def test_several_types_and_types_without_a_frame(agree):
    agree({"Item": items(price=1), "Sale": items(50, sum=2)}, key={"Item": "id", "Sale": "id"})
    agree({"Sale": items(60, sum=2)}, message="more", tags={"run": 7})
    assert hollowcast.versions("built/items")[0].tags == {"run": "7"}
    agree({"Shop": items(3)}, key="id", new_type=True, drop_types="Sale")
    agree({"Visit": items(30)}, no_key=True, new_type=True)


def test_long_decimals_are_text_unless_their_field_has_numbers(agree):
    short, long = (pa.scalar(Decimal(text), pa.decimal128(38, 18)) for text in ["1.5", "1." + "3" * 18])
    with pytest.warns(hollowcast.NoteWarning, match="column sum .* text"):
        hollowcast.spark.publish("items", items(sum=short), key="id")
    hollowcast.spark.publish("items", items(sum=long))
    assert hollowcast.open("items")["Item"][7]["sum"] == "1.333333333333333333"
    agree(items(sum=short), hollowcast.publish, key="id")
    agree(items(210, sum=short))
    with pytest.raises(hollowcast.InvalidError, match="id=0: field sum: .* would round"):
        hollowcast.spark.publish("built/items", items(sum=long))


GOOD = items(price=pa.scalar(5, pa.int16()), name="Teapot", maker={"name": "Ada", "city": "Bonn"})


def changed(name, values):
    return GOOD.set_column(GOOD.column_names.index(name), name, values)


@pytest.mark.parametrize(
    ("frame", "options", "error"),
    [
        (
            changed("price", pc.multiply(GOOD["id"], 200)),
            {},
            "Item: the row with id=164: field price: .* 32800",
        ),
        (changed("price", pc.divide(GOOD["id"], 2.0)), {}, "id=1: field price: expected an integer"),
        (changed("id", pa.array([None, *range(1, 200)])), {}, "id=null: field id: .* part of the key"),
        (changed("id", pa.array([7, *range(1, 200)])), {}, r"\b7\b"),
        (
            changed("name", GOOD["id"]),
            {"columns": {"price": "Int16"}},
            "field name: the dataset declares Text",
        ),
        (
            changed("maker", pa.repeat({"name": "Ada"}, 200)),
            {},
            r'maker.city.*allow_missing=\["maker.city"\]',
        ),
        (GOOD.drop_columns("name"), {}, "lack these columns: name"),
        (GOOD.append_column("tags", pa.repeat([1, None], 200)), {}, "id=0: .* null in a list"),
        (GOOD[:0], {}, "allow_empty=True"),
        (GOOD[:50], {}, "allow_shrink=True"),
        (GOOD[:150], {"max_shrink": "10%"}, "150"),
        (GOOD[:150], {"min_count": 151}, "151"),
        (GOOD[:150], {"require": "id<149"}, "id<149"),
        (changed("name", pa.repeat("Pot", 200)), {"max_field_change": {"name": "20%"}}, "name"),
        (GOOD, {"unique": "name"}, "unique"),
        (GOOD, {"no_dangling": True}, "dangling"),
        (GOOD, {"tasks": 0}, "cannot have 0 tasks"),
        (GOOD, {"tasks": {"Iten": 2}}, "Iten"),
        ({"Sale": GOOD}, {"new_type": True}, "Sale needs a key"),
        ({}, {}, "no frame"),
    ],
)
@pytest.mark.filterwarnings("ignore::hollowcast.NoteWarning")
def test_a_refusal_publishes_nothing_and_releases_the_dataset(frame, options, error):
    hollowcast.publish("items", GOOD, key="id")
    with pytest.raises(hollowcast.InvalidError, match=error):
        hollowcast.spark.publish("items", frame, **{"tasks": 4} | options)
    assert hollowcast.publish("items", GOOD[1:]).version == 2


@pytest.mark.parametrize("failure", [KeyboardInterrupt, RuntimeError])
def test_a_job_owns_the_dataset_until_it_fails(failure, monkeypatch):
    def run(*_):
        with pytest.raises(hollowcast.ConflictError):
            hollowcast.publish("items", GOOD, key="id")
        raise failure

    monkeypatch.setattr(Engine, "run", run)
    with pytest.raises(failure):
        hollowcast.spark.publish("items", GOOD, key="id")
    assert hollowcast.publish("items", GOOD, key="id").version == 1


def test_a_job_that_loses_the_dataset_publishes_nothing(monkeypatch):
    run = Engine.run

    def overtaken(*arguments):
        hollowcast.publish("items", GOOD[1:], key="id", take_over=True)
        return run(*arguments)

    monkeypatch.setattr(Engine, "run", overtaken)
    with pytest.raises(hollowcast.ConflictError):
        hollowcast.spark.publish("items", GOOD, key="id")
    assert [version.records for version in hollowcast.versions("items")] == [{"Item": 199}]


def test_a_frame_without_rows_needs_allow_empty(agree):
    with pytest.raises(hollowcast.InvalidError, match="allow_empty=True"):
        hollowcast.spark.publish("items", GOOD[:0], key="id")
    agree(GOOD, key="id")
    assert agree(GOOD[:0], allow_empty=True, allow_shrink=True).types == {"Item": (0, 0, 200, 0)}


@pytest.mark.filterwarnings("ignore::hollowcast.NoteWarning")
def test_a_new_type_without_rows_is_refused_beside_other_changes():
    frames, keys = {"Item": GOOD, "Sale": GOOD[:0]}, {"Item": "id", "Sale": "id"}
    with pytest.raises(hollowcast.InvalidError, match="new type Sale has no records"):
        hollowcast.spark.publish("items", frames, key=keys)
    published = hollowcast.spark.publish("items", frames, key=keys, allow_empty=True)
    assert (published.version, published.types["Sale"]) == (1, (0, 0, 0, 0))


def test_equal_rows_without_a_key_are_counted_in_a_warning():
    with pytest.warns(hollowcast.NoteWarning) as notes:
        hollowcast.spark.publish("items", pa.table({"size": [1, 2, 3, 3] * 50}), no_key=True, tasks=4)
    assert any("200 rows become 3 records (197 left out)" in str(note.message) for note in notes)


@pytest.mark.filterwarnings("ignore::hollowcast.NoteWarning")
def test_a_new_key_is_noticed_if_no_range_has_old_and_new_records():
    frame = pa.table({"id": [1], "code": [7], "price": [1]})
    hollowcast.publish("items", frame, key="id")
    options = {"key": "code", "accept_break": True, "max_field_change": "price=0"}
    with pytest.raises(hollowcast.InvalidError, match="the key changes"):
        hollowcast.spark.publish("items", frame, tasks=32, **options)


def test_executors_get_the_trust_file_but_not_the_key(signed_items, monkeypatch):
    run = Engine.run

    def run_elsewhere(engine, job, frames):
        assert b"owner.pem" not in pickle.dumps(job)
        with monkeypatch.context() as executor:
            executor.chdir("/")
            return run(engine, job, frames)

    monkeypatch.setattr(Engine, "run", run_elsewhere)
    for price in (1, 2):
        hollowcast.spark.publish("items", items(price=price), key="id", **signed_items)
    assert hollowcast.open("items", trust=Path("trust.toml"))["Item"][7] == {"id": 7, "price": 2}


def test_a_job_with_fewer_parts_warns():
    hollowcast.publish("items", GOOD, key="id", parts=8)
    with pytest.warns(hollowcast.NoteWarning, match="version 2 allows no partitions instead of 8"):
        hollowcast.spark.publish("items", GOOD, parts=1)


def test_a_version_can_be_held_back(publish_items):
    publish_items(1)
    with pytest.warns(hollowcast.NoteWarning, match="review"):
        assert hollowcast.spark.publish("items", items(100, price=2), hold_back="review").version == 2
    assert hollowcast.open("items").version == 1


@pytest.mark.s3
def test_executors_use_the_options_of_the_store(s3_url, monkeypatch):
    options = {"endpoint": os.environ["AWS_ENDPOINT"]}
    # The server of the tests again, at a path where it has no bucket.
    monkeypatch.setenv("AWS_ENDPOINT", options["endpoint"] + "/nowhere")
    for price in (1, 2):
        hollowcast.spark.publish(s3_url, items(price=price), key="id", tasks=2, storage_options=options)
    assert hollowcast.open(s3_url, storage_options=options)["Item"][7]["price"] == 2


@pytest.mark.parametrize(
    ("rule", "error"),
    [
        (["--require", "price>1"], "stored rule require price>1: .* 199 records fail"),
        (["--max-field-change", "price=10%"], "stored rule max-field-change"),
        (["--min-count", "200"], "stored rule min-count"),
        (["--unique", "id"], "stored rule unique id` needs all records at once"),
    ],
)
def test_a_job_obeys_stored_rules_or_refuses(rule, error, command):
    hollowcast.spark.publish("items", items(price=2), key="id")
    command("rules", "items", *rule)
    with pytest.raises(hollowcast.InvalidError, match=error):
        hollowcast.spark.publish("items", items(199, price=1), tasks=2)
    assert hollowcast.spark.publish("items", items(199, price=1), skip_rules=True, message="why").version == 2


def test_a_job_fails_if_the_rules_change_meanwhile(command, monkeypatch):
    hollowcast.spark.publish("items", items(price=2), key="id")
    run = Engine.run

    def with_new_rules(*arguments):
        command("rules", "items", "--require", "price>1")
        return run(*arguments)

    monkeypatch.setattr(Engine, "run", with_new_rules)
    with pytest.raises(hollowcast.ConflictError, match="rules"):
        hollowcast.spark.publish("items", items(price=1))
    assert hollowcast.spark.publish("items", items(price=3), references={"Item.id": "Item"}).version == 2
    assert hollowcast.spark.publish("items", items(price=4)).version == 3
    assert "not checked" not in command("versions", "items")
    assert "$references" in command("schema", "items")
    assert command("verify", "items").startswith("clean")


def test_a_path_of_spark_does_not_become_a_local_folder():
    with pytest.raises(hollowcast.InvalidError, match="looks like a URL"):
        hollowcast.spark.publish("dbfs:/mnt/items", items(), key="id")


@pytest.mark.parametrize(
    ("server", "by_id"), [("3.5.1", False), ("4.0.0-preview2", False), ("4.1.0", True), ("4.10", True)]
)
def test_a_new_client_asks_an_old_server_for_nothing_new(server, by_id):
    rows = type("Frame", (mock.Mock,), {"repartitionById": mock.Mock()})()
    rows.sparkSession.version = server
    hollowcast.spark._by_task(rows, 2)
    assert (rows.repartitionById.called, rows.repartition.called) == (by_id, not by_id)
