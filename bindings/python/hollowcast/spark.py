"""Publishes data frames of Spark. Executors build and upload the version, and the driver commits it.

Example:
    import hollowcast.spark

    hollowcast.spark.publish("s3://bucket/products", spark.read.table("shop.products"), key="id")
"""

# `inspect.signature` would otherwise evaluate the names that only type checkers import.
from __future__ import annotations

import os
import re
import tempfile
from collections.abc import Iterator, Mapping
from functools import partial, reduce
from typing import TYPE_CHECKING, Any, Literal

from ._arguments import Names, Path
from ._driver import publish_with
from ._errors import InvalidError
from ._job import RECEIPT_COLUMNS, SHUFFLED_COLUMNS, Batches, Job
from ._notes import warning_of_notes
from ._publish import Limit, Publication

if TYPE_CHECKING:
    from pyspark.sql import DataFrame

__all__ = ["publish"]

_SAMPLE_ROWS = 1000


def publish(
    url: Path,
    frame: DataFrame | Mapping[str, DataFrame],
    *,
    key: Names | Mapping[str, Names] | None = None,
    type: str | None = None,
    tasks: int | Mapping[str, int] | None = None,
    message: str = "",
    tags: Mapping[str, object] | None = None,
    plan: str | None = None,
    hold_back: str | None = None,
    deltas: Literal["rows", "fields"] | None = None,
    parts: int | None = None,
    packed_snapshots: bool | None = None,
    columns: Mapping[str, str] | None = None,
    fill: Mapping[str, str] | None = None,
    include: Names = (),
    references: Mapping[str, str] | None = None,
    drop_types: Names = (),
    min_count: int | Mapping[str, int] | None = None,
    max_shrink: Limit = None,
    max_change: Limit = None,
    max_removed: Limit = None,
    no_dangling: bool = False,
    require: Names = (),
    max_field_change: Names | Mapping[str, int | str] = (),
    unique: Names = (),
    no_overlap: Names = (),
    skip_rules: bool = False,
    accept_break: bool = False,
    allow_shrink: bool = False,
    allow_empty: bool = False,
    allow_missing: bool | Names = False,
    new_type: bool = False,
    no_key: bool = False,
    widen: bool = False,
    take_over: bool = False,
    bus: str | None = None,
    storage_options: Mapping[str, str] | None = None,
    trust: Path | None = None,
    signing_key: Path | None = None,
) -> Publication:
    """Publishes all records of one or several types as the next version.

    The result, the warnings and the other arguments are those of `hollowcast.publish`. Fields get their types
    from the columns, never from the values. A failed job and Ctrl-C publish nothing, and release the dataset.

    Args:
        url: The driver and all executors must reach it, each with the credentials of its own environment.
        frame: A data frame of Spark, or `{"Item": items, "Sale": sales}`. Spark may compute it several times,
            so it must not change meanwhile.
        tasks: The number of tasks that build a type, rounded up to a power of two: `64`, or `{"Item": 64}`.
            By default, the frame is counted and sampled first, and a task gets about 4 million records
            or 1 GB.
        no_dangling: Refused, like `unique` and `no_overlap`, because no machine has all records. So is a
            dataset that stores one of these rules.
        storage_options: They are sent to the executors as part of the job, so keep secrets out of them.
        trust: A file of the driver. Its content is sent to the executors.
        signing_key: A file of the driver. The key is sent nowhere.

    Raises:
        InvalidError: The frame does not fit the dataset, or a check has failed.
        ConflictError: Another producer owns the dataset.
    """
    arguments = dict(locals())
    with warning_of_notes() as notes:
        return publish_with(_Spark(), arguments, notes)


class _Spark:
    """The engine. It uses only the interface of data frames."""

    def types(self, frame: DataFrame) -> Any:
        try:
            import pyarrow as pa
            from pyspark.sql.pandas.types import to_arrow_schema
        except ImportError as error:
            raise ImportError(f"{error}: install hollowcast[spark]") from error
        if not hasattr(type(frame), "mapInArrow"):
            found = type(frame).__name__
            raise TypeError(f"expected a data frame of Spark, found {found}: pass it to hollowcast.publish")
        for column in frame.schema.jsonValue()["fields"]:
            if _has_variant(column["type"]):
                problem = f"column {column['name']} has a variant, whose bytes only Spark can read"
                raise InvalidError(f"{problem}: convert the column with to_json, or drop it")
        if hasattr(type(frame), "toArrow"):
            return frame.limit(0).toArrow()
        return pa.Table.from_batches([], to_arrow_schema(frame.schema))

    def size(self, frame: DataFrame) -> tuple[int, int]:
        sample = _numbered(frame).limit(_SAMPLE_ROWS).mapInArrow(_bytes_of, "bytes long")
        records, sample_bytes = frame.count(), sum(row[0] for row in sample.collect())
        return records, records * sample_bytes // max(1, min(records, _SAMPLE_ROWS))

    def run(self, job: Job, frames: Mapping[str, DataFrame]) -> list[tuple[Any, ...]]:
        shares = [
            _numbered(frame).mapInArrow(partial(_encode, job, name, frame.columns), SHUFFLED_COLUMNS)
            for name, frame in frames.items()
        ]
        # A task without records must run too, to remove those of the version before.
        markers = shares[0].sparkSession.range(job.tasks, numPartitions=1)
        rows = markers.selectExpr("int(id) AS task", "binary(NULL) AS records", "binary(NULL) AS refusal")
        rows = reduce(lambda rows, share: rows.union(share), shares, rows)
        return list(_by_task(rows, job.tasks).mapInArrow(partial(_build, job), RECEIPT_COLUMNS).collect())


def _has_variant(column_type: str | dict[str, Any]) -> bool:
    """Takes the JSON form of a type of Spark."""
    if isinstance(column_type, str):
        return column_type == "variant"
    members = [member["type"] for member in column_type.get("fields", [])]
    elements = [column_type[name] for name in ("elementType", "valueType") if name in column_type]
    return any(map(_has_variant, members + elements))


def _by_task(rows: DataFrame, tasks: int) -> DataFrame:
    # With Spark Connect, the client may be newer than the server, whose release the session tells.
    release = tuple(map(int, re.findall("[0-9]+", rows.sparkSession.version)[:2]))
    if release >= (4, 1) and hasattr(type(rows), "repartitionById"):
        return rows.repartitionById(tasks, "task")
    # Before Spark 4.1, a hash chooses the partition. With spare ones, few tasks have to share theirs.
    return rows.repartition(4 * tasks, "task").sortWithinPartitions("task")


def _numbered(frame: DataFrame) -> DataFrame:
    """Renames the columns, because `mapInArrow` takes a point in a name for a path."""
    return frame.toDF(*(f"column{number}" for number in range(len(frame.columns))))


def _bytes_of(batches: Batches) -> Iterator[Any]:
    import pyarrow as pa

    yield pa.record_batch([pa.array([sum(batch.nbytes for batch in batches)], pa.int64())], ["bytes"])


def _encode(job: Job, type_name: str, columns: list[str], batches: Batches) -> Iterator[Any]:
    import pyarrow as pa

    return job.encode(type_name, (pa.record_batch(batch.columns, columns) for batch in batches))


def _build(job: Job, batches: Batches) -> Iterator[Any]:
    from pyspark import TaskContext

    # Spark empties these folders when the application ends, also after a killed task.
    task, folders = TaskContext.get(), os.environ.get("SPARK_LOCAL_DIRS", tempfile.gettempdir()).split(",")
    return job.build(batches, max(1, int(task.cpus())), folders[task.partitionId() % len(folders)])
