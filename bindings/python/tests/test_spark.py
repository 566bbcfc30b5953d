"""`hollowcast.spark` on one Spark in local mode. Each job costs seconds; `test_jobs.py` has the cases that need none."""

import importlib
import json
from pathlib import Path

import pytest

import hollowcast
import hollowcast.spark

pytestmark = pytest.mark.spark


@pytest.fixture(scope="module")
def bench(repository):
    with pytest.MonkeyPatch.context() as patch:
        patch.syspath_prepend(repository / "bindings/python/benches")
        yield importlib.import_module("on_spark")


@pytest.fixture(scope="module")
def spark(bench, tmp_path_factory):
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("HOLLOWCAST_STATE_DIR", str(tmp_path_factory.mktemp("executors")))
        session = bench.local_spark("-XX:TieredStopAtLevel=1")
        yield session
        session.stop()


def test_two_versions_with_a_killed_task_equal_those_of_publish(spark, bench):
    figures = bench.compare(spark, 2000, tasks=2)
    assert figures["Spark, change of 1 %"]["killed"] > 0


def test_the_types_of_spark_give_the_records_of_publish(spark, bench, command):
    spark.conf.set("spark.sql.session.timeZone", "Asia/Kolkata")
    frame = spark.range(3, numPartitions=1).selectExpr(
        "id",
        "tinyint(nullif(id, 1)) AS `a.b c`",
        "float(0.1) AS ratio",
        "cast(id + 0.25 AS decimal(9, 2)) AS price",
        "timestamp'2026-03-04 05:30:07.5' AS at",
        "timestamp_ntz'2026-03-04 05:30:07' AS local",
        "date'1500-03-04' AS day",
        "interval '90' second AS span",
        "x'00ff' AS bytes",
        "array('a', 'b') AS tags",
        "map('b', 2, 'a', null) AS stock",
        "named_struct('name', 'Ada', 'sites', array(named_struct('zip', id))) AS maker",
    )
    hollowcast.spark.publish("built/items", frame, key="id")
    hollowcast.publish("alone/items", frame.toArrow(), key="id")
    assert bench.fingerprints("built/items") == bench.fingerprints("alone/items")
    assert command("schema", "built/items") == command("schema", "alone/items")
    record = hollowcast.open("built/items")["Item"][1]
    assert (record["at"], record["a.b c"], record["day"]) == ("2026-03-04T00:00:07.500Z", None, "1500-03-04")


@pytest.mark.parametrize(
    ("columns", "options", "error"),
    [
        (["least(id, 98) AS id", "1 AS price"], {}, r"\b98\b"),
        (["id", "if(id = 7, 1.5D, 1) AS price"], {}, "the row with id=7: field price"),
        (["id", "id AS price"], {"require": "price>0"}, "price>0"),
    ],
)
def test_a_refusal_is_a_plain_error_and_is_not_retried(
    spark, publish_items, columns, options, error, request
):
    publish_items(1)
    frame, context = spark.range(100, numPartitions=1).selectExpr(*columns), spark.sparkContext
    context.setJobGroup(request.node.name, "")
    with pytest.raises(hollowcast.InvalidError, match=error) as refusal:
        hollowcast.spark.publish("items", frame, tasks=2, **options)
    assert "Traceback" not in str(refusal.value)
    tracker = context.statusTracker()
    jobs = [tracker.getJobInfo(job) for job in tracker.getJobIdsForGroup(request.node.name)]
    stages = filter(None, (tracker.getStageInfo(stage) for job in jobs for stage in job.stageIds))
    assert {stage.numFailedTasks for stage in stages} == {0}
    assert publish_items(2).version == 2


@pytest.mark.parametrize("value", ["v", "array(v)", "map('a', named_struct('b', v))"])
def test_a_variant_is_refused(spark, value):
    frame = spark.range(1).selectExpr("named_struct('variant', id) AS fine", "parse_json('[1]') AS v")
    with pytest.raises(hollowcast.InvalidError, match=r"column extra has a variant.*to_json"):
        hollowcast.spark.publish("items", frame.selectExpr("fine", f"{value} AS extra"), no_key=True)
    assert not Path("items").exists()


def test_a_signed_dataset_with_patches_is_read_in_parts(spark, signed_items, command, monkeypatch):
    def publish(price, **options):
        frame = spark.range(400, numPartitions=1).selectExpr("id", "sha2(string(id), 512) AS text", price)
        return hollowcast.spark.publish("items", frame, key="id", tasks=2, **signed_items, **options)

    publish("1 AS price", deltas="fields", parts=2)
    place = {"url": Path("items"), "trust": "trust.toml", "partial_types": "Item"}
    parts = [hollowcast.open(part=(number, 2), **place) for number in range(2)]
    # As before Spark 4.1.
    for kind in type(spark.range(0)).__mro__:
        if "repartitionById" in vars(kind):
            monkeypatch.delattr(kind, "repartitionById")
    assert publish("if(id < 100, 2, 1) AS price").types == {"Item": (400, 0, 0, 100)}
    assert [part.refresh() for part in parts] == [2, 2]
    prices = sorted((record["id"], record["price"]) for part in parts for record in part["Item"].values())
    assert prices == [(id, 2 if id < 100 else 1) for id in range(400)]
    sizes = json.loads(command("versions", "items", "--json"))[0]["bytes"]
    assert 2 * sizes["delta"] < sizes["reverse"]
    assert command("verify", "items", "--trust", "trust.toml").startswith("clean")


def test_a_stored_rule_refuses_a_version(spark, publish_items, command):
    publish_items(1)
    command("rules", "items", "--require", "price>0")
    frame = spark.range(100, numPartitions=1).selectExpr("id", "id AS price")
    with pytest.raises(hollowcast.InvalidError, match="stored rule require price>0"):
        hollowcast.spark.publish("items", frame, tasks=2)
