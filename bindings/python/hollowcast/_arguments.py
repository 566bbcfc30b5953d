"""Arguments that several functions have."""

import os
from collections.abc import Iterable, Mapping
from typing import Any

from . import _forks
from ._errors import InvalidError
from ._log import logger

type Path = str | os.PathLike[str]
type Names = str | Iterable[str]
type StateOptions = Mapping[str, str | int] | None


def names(given: Names) -> list[str]:
    return [given] if isinstance(given, str) else list(given)


def _state_options(given: StateOptions) -> dict[str, str]:
    """Returns the options of the store that stand for those of the state directory."""
    options = {}
    for name, value in (given or {}).items():
        text = oct(value) if isinstance(value, int) and name.endswith("mode") else str(value)
        options[f"hollowcast.state.{name}"] = text
    return options


def _path(given: Path | None, variable: str) -> str | None:
    path = given or os.environ.get(variable)
    return os.path.abspath(os.path.expanduser(path)) if path else None


def _bus(given: str | None) -> str | None:
    url = os.environ.get("HOLLOWCAST_BUS", "") if given is None else given
    if not isinstance(url, str):
        raise InvalidError("bus: expected a URL as a string")
    if not url.startswith("kafka://"):
        return url or None
    if given:
        raise InvalidError('bus: Python supports only NATS; to rely on polling instead, pass bus=""')
    logger.warning(
        "HOLLOWCAST_BUS names Kafka, but Python supports only NATS; "
        'versions arrive by polling the store instead (pass bus="" to silence this)'
    )
    return None


def location(
    url: Path,
    storage_options: Mapping[str, str] | None,
    state_dir: Path | None,
    state_options: StateOptions = None,
    *,
    trust: Path | None,
    signing_key: Path | None = None,
    bus: str | None = "",
) -> dict[str, Any]:
    # A child must release the files of its parent before it opens any of its own.
    _forks.notice()
    return {
        "url": os.path.expanduser(url),
        "storage_options": dict(storage_options or {}) | _state_options(state_options),
        "state_dir": _path(state_dir, "HOLLOWCAST_STATE_DIR"),
        "trust": _path(trust, "HOLLOWCAST_TRUST"),
        "signing_key": _path(signing_key, "HOLLOWCAST_SIGNING_KEY"),
        "bus": _bus(bus),
    }
