"""Reads datasets at the speed of memory, follows their versions, and publishes data frames.

Example:
    hollowcast.publish("s3://bucket/airports", frame, key="icao")
    airports = hollowcast.open("s3://bucket/airports")
    airports["Airport"]["EDDF"]["name"]
"""

from ._consumer import Consumer, open
from ._errors import (
    ConflictError,
    CorruptError,
    Error,
    ForeignKeyError,
    InvalidError,
    NotFoundError,
    UnavailableError,
    UntrustedError,
)
from ._history import Version, diff, versions
from ._index import Index, IndexDefinition
from ._metrics import Metrics
from ._native import VERSION as __version__
from ._notes import NoteWarning
from ._operator import pin, rollback, unpin
from ._publish import Counts, Publication, publish
from ._search import Search
from ._serializers import Include
from ._state import Change, ChangedKeys, State
from ._status import Status
from ._table import Key, Record, Table
from ._values import to_json

__all__ = [
    "Change",
    "ChangedKeys",
    "ConflictError",
    "Consumer",
    "CorruptError",
    "Counts",
    "Error",
    "ForeignKeyError",
    "Include",
    "Index",
    "IndexDefinition",
    "InvalidError",
    "Key",
    "Metrics",
    "NotFoundError",
    "NoteWarning",
    "Publication",
    "Record",
    "Search",
    "State",
    "Status",
    "Table",
    "UnavailableError",
    "UntrustedError",
    "Version",
    "__version__",
    "diff",
    "open",
    "pin",
    "publish",
    "rollback",
    "to_json",
    "unpin",
    "versions",
]
