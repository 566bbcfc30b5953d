"""Pins and releases consumers, and returns to older versions."""

from collections.abc import Mapping

from . import _native
from ._arguments import Path, StateOptions, location
from ._errors import InvalidError
from ._notes import warning_of_notes
from ._publish import Publication, publication


def pin(
    url: Path,
    version: int | str,
    *,
    ring: str = "",
    message: str = "",
    bus: str | None = None,
    storage_options: Mapping[str, str] | None = None,
    trust: Path | None = None,
    signing_key: Path | None = None,
) -> None:
    """Moves consumers to a version, also to an older one, and holds them there until `unpin`.

    Args:
        url: As for `publish`, like `bus`, `storage_options`, `trust` and `signing_key`.
        version: A number, `"previous"` for the version before the latest release, `"latest"`, or a time such
            as `"2026-03-04T09:00Z"`. Only a number can name a version that was aborted, which warns.
        ring: Holds only this ring, such as `"canary"` or `"10%"`. Default: all consumers, which ends a rollout.
        message: Why consumers are held. Each publication warns with it.

    Raises:
        NotFoundError: The dataset or the version does not exist.
        ConflictError: The version was aborted, or `"previous"` follows a rollback. Or the pin has taken
            effect, but a named consumer will refuse the version, because it lacks a field.
        InvalidError: The time is in the future.
    """
    with warning_of_notes() as notes:
        place = location(url, storage_options, None, trust=trust, signing_key=signing_key, bus=bus)
        _native.pin(place, str(version), ring, message, notes)


def unpin(
    url: Path,
    version: int | str | None = None,
    *,
    ring: str = "",
    plan: str | None = None,
    message: str = "",
    bus: str | None = None,
    storage_options: Mapping[str, str] | None = None,
    trust: Path | None = None,
    signing_key: Path | None = None,
) -> int:
    """Releases consumers that are pinned or held back, and returns the version that they go to.

    Args:
        url: As for `publish`, like `bus`, `storage_options`, `trust` and `signing_key`.
        version: The version that you have found good: a number, or `"latest"`. It is needed after consumers
            were sent back. They then follow the newest version.
        ring: Releases only this ring, which joins the other consumers.
        plan: As for `publish`. During a rollout, the result is the version of the rings that still wait.
        message: Why consumers are released; `hollowcast log` shows it.

    Raises:
        ConflictError: A version must be named, or the named one is from before the hold.
    """
    if ring and plan:
        raise InvalidError("a single ring is released without a rollout: omit ring or plan")
    with warning_of_notes() as notes:
        place = location(url, storage_options, None, trust=trust, signing_key=signing_key, bus=bus)
        return _native.unpin(place, None if version is None else str(version), ring, plan, message, notes)


def rollback(
    url: Path,
    version: int | str,
    *,
    message: str = "",
    accept_break: bool = False,
    take_over: bool = False,
    bus: str | None = None,
    storage_options: Mapping[str, str] | None = None,
    state_dir: Path | None = None,
    state_options: StateOptions = None,
    trust: Path | None = None,
    signing_key: Path | None = None,
) -> Publication:
    """Publishes the content of an older version as a new version, and ends a rollout.

    Consumers get the restored records, and all later versions wait until `unpin` names one. That holds also
    if nothing is published. Consumers that are pinned at another version stay there.

    The first step is a pin at the older version. A running producer and a break are refused before it. After
    a later exception, consumers stay at the older version until `unpin` or a second call.

    Args:
        url: As for `publish`, like `bus`, `storage_options`, `state_dir`, `state_options`, `trust` and
            `signing_key`.
        version: The version to publish again, as for `pin`.
        message: Why it is published again. Default: `back to version N`.
        accept_break: Accepts another schema, or a newest version that cannot be read.
        take_over: Takes the dataset from another producer that is running. A service then publishes its
            source again, so use `pin` beside one.

    Raises:
        NotFoundError: The dataset or the version does not exist.
        ConflictError: Another producer owns the dataset. Or the rollback has taken effect, but a named
            consumer will refuse the version, because it does not populate a field.
    """
    with warning_of_notes() as notes:
        place = location(
            url, storage_options, state_dir, state_options, trust=trust, signing_key=signing_key, bus=bus
        )
        return publication(_native.rollback(place, str(version), message, accept_break, take_over, notes))
