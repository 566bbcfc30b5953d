"""Arguments that several functions have."""

import os
from collections.abc import Iterable, Mapping
from typing import Any, TypeAlias

Path: TypeAlias = str | os.PathLike[str]
Names: TypeAlias = str | Iterable[str]
StateOptions: TypeAlias = Mapping[str, str | int] | None


def names(given: Names) -> list[str]:
    return [given] if isinstance(given, str) else list(given)


def _state_options(given: StateOptions) -> dict[str, str]:
    known = ("budget", "limit", "directory_mode", "file_mode", "group")
    options = {name: os.environ.get(f"HOLLOWCAST_STATE_{name.upper()}", "") for name in known}
    for name, value in (given or {}).items():
        options[name] = oct(value) if isinstance(value, int) and name.endswith("mode") else str(value)
    return options


def _path(given: Path | None, variable: str) -> str | None:
    path = given or os.environ.get(variable)
    return os.path.abspath(os.path.expanduser(path)) if path else None


def location(
    url: Path,
    storage_options: Mapping[str, str] | None,
    state_dir: Path | None,
    state_options: StateOptions = None,
    *,
    trust: Path | None,
    signing_key: Path | None = None,
) -> dict[str, Any]:
    return {
        "url": os.path.expanduser(url),
        "storage_options": dict(storage_options or {}),
        "state_dir": _path(state_dir, "HOLLOWCAST_STATE_DIR"),
        "state_options": _state_options(state_options),
        "trust": _path(trust, "HOLLOWCAST_TRUST"),
        "signing_key": _path(signing_key, "HOLLOWCAST_SIGNING_KEY"),
    }
