"""Lists and compares the versions of a dataset."""

import json
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from . import _native
from ._arguments import Path, StateOptions, location


@dataclass(frozen=True)
class Version:
    """A version, as `versions` lists it.

    Attributes:
        version: Its number.
        time: When it was published.
        writer: Who published it.
        message: Why it was published.
        tags: The tags that the producer gave it.
        records: The number of records of each type.
        changes: The numbers of `"added"`, `"removed"` and `"changed"` records of each type, if they are known.
        restores: The older version whose content a rollback has published as this one.
        target: Whether consumers go to this version, unless their ring has another one.
        pinned: Whether they are pinned there.
    """

    version: int
    time: datetime
    writer: str
    message: str
    tags: dict[str, str]
    records: dict[str, int]
    changes: dict[str, dict[str, int]] | None
    restores: int | None
    target: bool
    pinned: bool


def versions(
    url: Path, *, storage_options: Mapping[str, str] | None = None, trust: Path | None = None
) -> list[Version]:
    """Lists the kept versions, newest first. The arguments are those of `open`.

    Raises:
        NotFoundError: The dataset does not exist.
    """
    listed = json.loads(_native.versions(location(url, storage_options, None, trust=trust)))
    for version in listed:
        version["time"] = datetime.fromtimestamp(version["time"] / 1000, UTC)
    return [Version(**version) for version in listed]


def diff(
    url: Path,
    older: int | None = None,
    newer: int | None = None,
    *,
    type: str | None = None,
    limit: int | None = None,
    storage_options: Mapping[str, str] | None = None,
    state_dir: Path | None = None,
    state_options: StateOptions = None,
    trust: Path | None = None,
) -> list[dict[str, Any]]:
    """Returns the records in which two versions differ, sorted by key, as `hollowcast diff --json` prints them.

    Each has `"type"`, `"change"` and `"key"`. If the change is `"added"` or `"removed"`, it also has the
    `"record"`; if it is `"changed"`, it has `"fields"`, each with `"field"`, `"from"` and `"to"`. The values
    are those of JSON, so bytes are base64.

    Args:
        url: As for `open`, like `storage_options`, `state_dir`, `state_options` and `trust`.
        older: Default: the version before `newer`.
        newer: Default: the newest version.
        type: Compares only this type.
        limit: The most records to return.

    Raises:
        NotFoundError: The dataset, a version or the type does not exist.
    """
    lines = _native.diff(
        location(url, storage_options, state_dir, state_options, trust=trust), (older, newer), type, limit
    )
    return [json.loads(line) for line in lines]
