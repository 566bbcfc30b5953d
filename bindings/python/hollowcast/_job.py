"""The two steps that executors take for a version. They take and yield batches of Arrow, and know no engine."""

import pickle
import tempfile
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from itertools import groupby
from operator import itemgetter
from typing import Any

from . import _native
from ._errors import ConflictError, CorruptError, InvalidError, UntrustedError

type Batches = Iterable[Any]

# Each row has records or a receipt, or else a refusal: a pickled exception.
SHUFFLED_COLUMNS = "task int, records binary, refusal binary"
RECEIPT_COLUMNS = "task int, receipt binary, refusal binary"

# They travel to the driver as data. Raised, they would be retried in vain, and end inside a stack trace.
_LASTING_ERRORS = (ConflictError, CorruptError, InvalidError, UntrustedError)


@dataclass(frozen=True)
class Job:
    """All that executors get from the driver."""

    plan: bytes
    tasks: int
    # For each type, the positions of the columns that fill a field, each with the name of that field.
    columns: dict[str, list[tuple[int, str]]]
    converts_to_text: bool
    location: dict[str, Any]
    trust: bytes | None

    def encode(self, type_name: str, batches: Batches) -> Iterator[Any]:
        """Turns rows of a frame into records for their tasks."""
        try:
            encoder = _native.Encoder(self.plan, type_name, self.converts_to_text)
            for batch in batches:
                tasks, records = encoder.encode(_chosen(batch, self.columns[type_name]).__arrow_c_stream__())
                yield _batch("records", tasks, records, None)
        except _LASTING_ERRORS as error:
            # All tasks learn of it, so that none uploads anything.
            yield _batch("records", range(self.tasks), [None] * self.tasks, error)

    def build(self, batches: Batches, threads: int, folder: str) -> Iterator[Any]:
        """Runs the tasks that have rows in the batches, and yields their receipts. Rows are grouped by task."""
        rows = (row for batch in batches for row in zip(*(column.to_pylist() for column in batch.columns)))
        for number, own_rows in groupby(rows, itemgetter(0)):
            try:
                yield _batch("receipt", [number], [self._run(number, own_rows, threads, folder)], None)
            except _LASTING_ERRORS as error:
                yield _batch("receipt", [number], [None], error)

    def _run(self, number: int, rows: Iterable[tuple[Any, ...]], threads: int, folder: str) -> bytes:
        with tempfile.NamedTemporaryFile(suffix="-trust.toml", dir=folder) as trust:
            trust.write(self.trust or b"")
            trust.flush()
            location = self.location | {"trust": None if self.trust is None else trust.name}
            task = _native.Task(location, self.plan, number, threads, folder)
            for _, records, refusal in rows:
                raise_refusal(refusal)
                if records:
                    task.add(records)
            return task.finish()


def _chosen(batch: Any, columns: list[tuple[int, str]]) -> Any:
    """Leaves out the omitted columns, and gives the others the names of their fields."""
    import pyarrow as pa

    if columns == list(enumerate(batch.schema.names)):
        return batch
    fields = [batch.schema.field(position).with_name(name) for position, name in columns]
    return pa.record_batch([batch.column(position) for position, _ in columns], schema=pa.schema(fields))


def raise_refusal(refusal: bytes | None) -> None:
    if refusal:
        raise pickle.loads(refusal)


def _batch(name: str, tasks: Iterable[int], values: list[Any], error: Exception | None) -> Any:
    import pyarrow as pa

    refusals = [error and pickle.dumps(error)] * len(values)
    columns = [pa.array(tasks, pa.int32()), pa.array(values, pa.binary()), pa.array(refusals, pa.binary())]
    return pa.record_batch(columns, ["task", name, "refusal"])
