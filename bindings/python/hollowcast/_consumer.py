"""Follows a dataset."""

import math
import threading
import warnings
import weakref
from collections.abc import Iterable, Mapping
from datetime import datetime
from numbers import Integral, Real
from typing import Any, Literal, Self

from . import _ending, _forks, _native, _process, _servers, _threads
from ._acceptance import Accept, Acceptance, Derive, Require
from ._arguments import Names, Path, StateOptions, location, names
from ._changes import Changes
from ._errors import InvalidError, RefreshTimeoutError
from ._index import IndexDefinition, definition_of
from ._state import State, Tables
from ._status import Status
from ._table import GivenKey


def open(
    url: Path,
    *,
    version: int | None = None,
    types: Names = (),
    part: tuple[int, int] | None = None,
    partial_types: Names = (),
    indexes: str | IndexDefinition | Iterable[str | IndexDefinition] = (),
    track_references: Names | Mapping[str, Names] = (),
    require: Require | None = None,
    accept: Accept | None = None,
    derive: Derive | None = None,
    packed: bool | None = None,
    name: str = "",
    ring: str | None = None,
    leave_on_sigterm: bool = False,
    metrics_name: str | None = None,
    wait: float | None = None,
    poll: float = 10,
    pace: float = 0,
    bus: str | None = None,
    storage_options: Mapping[str, str] | None = None,
    state_dir: Path | None = None,
    state_options: StateOptions = None,
    trust: Path | None = None,
) -> Consumer:
    """Loads a dataset, and follows it in the background.

    If the store does not answer, the consumer starts with the version that this host served last. It does
    the same if the download of the current version fails, stalls, or takes more than 30 seconds.

    Args:
        url: A folder, or `s3://bucket/path`, `gs://bucket/path`, `az://container/path` or, for a mirror,
            `https://host/path`.
        version: Stays at this version instead of following.
        types: Loads only these types. Default: all.
        part: Holds only one part of the `partial_types`: `(3, 16)` is range 3 of 16 of their keys, counted from 0.
            The count is a power of two up to 64, and the dataset must be published with at least as many `parts`.
        partial_types: The types that `part` applies to. Other types stay whole.
        indexes: The indexes for `Consumer.index` and `Consumer.search`, which also spare `Table.find` a scan. A field
            such as `"Airport.city"` stands for a sorted index of that name.
        track_references: The types for `Change.keys(deep=True)`. A dict also names the references to leave out for
            each type: `{"Package": ["Package.depends"]}`.
        require: Refuses versions that lack one of these types or fields, or in which a field has another type:
            `{"Item": {"price": "Float64", "added": "date"}}`, or `{"Item": ["price"]}` for fields of any type.
            A dataclass or a pydantic model stands for its fields: `Item`, `[Item, Shop]` or `{"Item": Price}`.
            A field that the producer no longer writes is logged and shown in `Consumer.status`. It is refused only
            if a class could then read no record.
        accept: A test that each version must pass before the program sees it. It gets the old `State` and the new
            one, and refuses by raising or by returning `False`. There is no old state at the start and on the way
            to an older version. It runs in another thread, and must not use this consumer.
        derive: Computes `State.derived` before each switch, also to an older version. It gets the old value, the
            old `State` and the new one; the first two are `None` at the start. It must not change the old value,
            which other threads still read. It runs after `accept`, in its thread. After an exception, the consumer
            keeps its version. It tries again after a pause, and at once after `refresh` or a new pin.
        packed: Holds the rows packed, in much less memory; see `docs/packed.md`. Default:
            `$HOLLOWCAST_PACKED`, or else whether the dataset has packed snapshots.
        name: Joins the fleet under the name of the program, and reports to rollouts and `hollowcast fleet`.
        ring: The part of the fleet, such as `"canary"`. Default: `$HOLLOWCAST_RING`.
        leave_on_sigterm: Installs a handler of SIGTERM, so that the signal does not count as a crash. The process
            leaves the fleet, and then the signal does what it did before. Outside the main thread, it only warns.
        metrics_name: The label `dataset` in `Metrics`. Default: the name of the dataset.
        wait: Limits the whole start in seconds, including a download; `math.inf` for no limit. A host that has an
            older version then serves it. Default: no wait for a first version, and no limit on its download.
        poll: Seconds between two checks for a new version.
        pace: The fewest seconds between two new versions. Take-backs, pins, waits for a position and `refresh` are
            not paced.
        bus: The NATS servers that announce versions, such as `"nats://host:4222"`, or `""` for none. Default:
            `$HOLLOWCAST_BUS`.
        storage_options: Options of the store, such as `{"aws_region": "eu-west-1"}`. They prevail over the
            usual environment variables of each cloud.
        state_dir: The folder of the files that all processes of the host map. Default:
            `$HOLLOWCAST_STATE_DIR`, or else `~/.cache/hollowcast`.
        state_options: Its `budget`, `limit`, `directory_mode`, `file_mode` and `group`, such as
            `{"budget": "2GiB", "file_mode": 0o444}`. They prevail over `$HOLLOWCAST_STATE_BUDGET` and so on.
        trust: The file with the public keys of signed datasets; see `docs/security.md`. Default:
            `$HOLLOWCAST_TRUST`.

    Raises:
        InvalidError: `require`, `accept` or `derive` refuses the version, and the host has no earlier one
            that passes.
        NotFoundError: The dataset or the version does not exist.
        UnavailableError: The store does not answer, and the host has no version.
        UntrustedError: The dataset does not fit the trust file.
    """
    if not poll > 0:
        raise InvalidError(f"poll: expected more than 0 seconds, found {poll}")
    if not pace >= 0:
        raise InvalidError(f"pace: expected 0 seconds or more, found {pace}")
    if packed is not None and not isinstance(packed, bool):
        raise InvalidError(f"packed: expected True, False or None, found {packed!r}")
    partial_types = names(partial_types)
    if (part is None) != (not partial_types):
        raise InvalidError(
            'pass `part` and `partial_types` together, as in part=(3, 16), partial_types="Item"'
        )
    if part is not None and not _is_part(part):
        raise InvalidError(f"part: expected an index and a count, such as (3, 16), found {part!r}")
    if isinstance(indexes, str | IndexDefinition):
        indexes = [indexes]
    acceptance = Acceptance(require, accept, derive)
    options = {
        "version": version,
        "types": names(types),
        "part": part and tuple(part),
        "partial_types": partial_types,
        "indexes": [definition_of(index) for index in indexes],
        "tracked": _tracked(track_references),
        "acceptance": acceptance,
        "required_fields": acceptance.required_fields,
        "required_members": acceptance.required_members,
        "needed_fields": acceptance.needs(with_values=True),
        "present_fields": acceptance.needs(with_values=False),
        "packed": packed,
        "name": name,
        "ring": ring,
        "leave_on_sigterm": leave_on_sigterm and _process.handle_sigterm(),
        "metrics_name": metrics_name,
        "wait": wait,
        "poll": poll,
        "pace": pace,
    }
    return Consumer(location(url, storage_options, state_dir, state_options, trust=trust, bus=bus), options)


def _tracked(given: Names | Mapping[str, Names]) -> list[tuple[str, list[str]]]:
    """Returns the types of `track_references`, each with the references that it leaves out."""
    try:
        tracked = [(name, names(given[name]) if isinstance(given, Mapping) else []) for name in names(given)]
        if all(isinstance(text, str) for name, excluded in tracked for text in (name, *excluded)):
            return tracked
    except TypeError:
        pass
    expected = 'names of types, or a dict such as {"Package": ["Package.depends"]}'
    raise InvalidError(f"track_references: expected {expected}, found {given!r}")


def _is_part(given: object) -> bool:
    if not isinstance(given, tuple | list) or len(given) != 2:
        return False
    return all(isinstance(number, Integral) and 0 <= int(number) < 2**32 for number in given)


class Consumer(Tables):
    """The current version of a dataset, from `open`: `consumer["Airport"]` is a `Table`.

    Threads can share a consumer. In the child of a fork, it starts again at its first use.
    """

    def __init__(self, location: dict[str, Any], options: dict[str, Any]) -> None:
        self._location, self._options = location, options
        self._started: _native.Consumer | None = None
        self._iterations: weakref.WeakSet[Changes] = weakref.WeakSet()
        started = self._start(is_inherited=False)
        # This URL is absolute, because a child may have another working directory.
        self._location = {**location, "url": started.url}
        self._lock = threading.RLock()
        self._is_open = True
        _consumers.add(self)

    def _start(self, is_inherited: bool) -> _native.Consumer:
        _process.install_hooks()
        # The normal end of these processes would count as a crash.
        lacks_handler = not self._options["leave_on_sigterm"] and _process.may_be_terminated(is_inherited)
        is_forking_master = is_inherited and _servers.is_uwsgi_master()
        self._name = "" if lacks_handler or is_forking_master else self._options["name"]
        options = {**self._options, "name": self._name, "is_inherited": is_inherited}
        with self._options["acceptance"].starting() as candidates:
            started = _native.Consumer(self._location, options, candidates)
        _ending.add(started)
        # Other greenlets run while the watcher starts, and must find this consumer started.
        self._started = started
        _process.start_watcher()
        return started

    def _suspend(self) -> None:
        """Leaves the fleet, and stops following until the next use."""
        with self._lock:
            if not self._started:
                return
            if not self._iterations:
                self._started.close()
                self._started = None
                self._options["acceptance"].join()
            elif _servers.is_uwsgi_master():
                # A thread that waits for changes would start it again in the middle of the fork.
                self._started.leave()

    def __repr__(self) -> str:
        return super().__repr__() if self._is_open else "<hollowcast.Consumer, closed>"

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *exception: object) -> None:
        self.close()

    def _read(self) -> _native.State:
        started = self._started
        return (started and started.state_unless_inherited()) or self._consumer().state()

    def _get(self, name: str, key: GivenKey, selection: _native.Selection | None) -> Any:
        started = self._started
        if started is not None:
            record = started.get_unless_inherited(name, key, selection)
            if record is not NotImplemented:
                return record
        return self._read().get(name, key, selection)

    def _consumer(self) -> _native.Consumer:
        if started := self._consumer_if_open():
            return started
        raise InvalidError("the consumer is closed: open the dataset again")

    def _consumer_if_open(self) -> _native.Consumer | None:
        _forks.notice()
        with self._lock:
            if not self._is_open:
                return None
            return self._started or self._start(is_inherited=True)

    def state(self) -> State:
        """Returns the current version, for several reads that must fit together."""
        return State(self._read())

    def refresh(self, *, timeout: float | None = None) -> int:
        """Checks for a new version now, and returns the current one. After an error, the old one stays.

        Args:
            timeout: The longest wait in seconds. Default: no limit.

        Raises:
            TimeoutError: The time is over. The consumer keeps its version, and the refresh continues in the
                background. This exception is also an `UnavailableError`.
        """
        if timeout is None:
            timeout = math.inf
        if isinstance(timeout, bool) or not isinstance(timeout, Real) or not float(timeout) >= 0:
            raise InvalidError(f"timeout: expected 0 seconds or more, or None, found {timeout!r}")
        started, limit = self._consumer(), float(timeout)
        version = _threads.run_cooperatively(lambda: started.refresh(limit))
        if version is None:
            raise RefreshTimeoutError(
                f"the refresh has not finished within {limit:g} s; "
                "the consumer keeps its version while the refresh continues in the background"
            )
        return version

    def wait_for_position(self, position: str, *, timeout: float = 60) -> State:
        """Returns a state that contains a write to the source of the dataset, as soon as there is one.

        Args:
            position: An LSN of PostgreSQL, such as `0/16B3748`, or a token of the key-value store.
            timeout: The longest wait in seconds.

        Raises:
            InvalidError: The text is no position, or the dataset has another source.
            ConflictError: A pin or a stopped rollout keeps the write from this consumer.
            UnavailableError: The time is over.
        """
        started = self._consumer()
        return State(_threads.run_cooperatively(lambda: started.wait_for_position(position, timeout)))

    def changes(self, *, since: State | None = None, timeout: float = math.inf) -> Changes:
        """Yields a `Change` for each move to another version, until the consumer is closed.

        Iterate with `for`, or under `asyncio` with `async for`, which needs no thread and can be cancelled.
        Each change begins where the one before ended, so a slow reader gets several versions in one change.
        After a restore from a backup, both states of a change can have the same number.

        Args:
            since: The beginning of the first change. Default: the version at the time of this call.
            timeout: Ends the iteration after waiting this many seconds for a version.
        """
        changes = Changes(self, since or self.state(), timeout)
        self._iterations.add(changes)
        return changes

    def status(self) -> Status:
        """Tells how current this consumer is, without asking the store."""
        return Status(*self._consumer().status())

    @property
    def confirmed_at(self) -> datetime:
        """When the store last confirmed the current version."""
        return self._consumer().confirmed_at()

    @property
    def packing(self) -> Literal["packing", "packed"] | None:
        """Whether the rows are packed yet; `None` for a consumer of plain rows."""
        return self._consumer().packing()

    @property
    def last_error(self) -> str | None:
        """The reason why the last refresh failed, or `None`. Failed refreshes are repeated."""
        return self._consumer().last_error()

    def report_problem(self, message: str) -> None:
        """Complains about the current version, so that its rollout is aborted. This needs a `name`."""
        self._consumer().report_problem(message)
        if not self._name:
            warnings.warn(f"a consumer without a name cannot report: {message}", stacklevel=2)

    def close(self) -> None:
        """Stops following, leaves the fleet, and ends `changes` in all threads. Each `State` stays valid."""
        _forks.notice()
        with self._lock:
            self._is_open = False
            started, self._started = self._started, None
        if started:
            started.close()


_consumers: weakref.WeakSet[Consumer] = weakref.WeakSet()


def _leave_parent() -> None:
    # Nothing starts here, because many children never read the dataset.
    for consumer in _consumers:
        consumer._started, consumer._lock = None, threading.RLock()


def _suspend_all() -> None:
    # uWSGI forks without the global interpreter lock, so a worker hangs if one of our threads holds it.
    # Its master also reloads without any hook, which would count as a crash.
    _forks.notice()
    _process.stop_watcher()
    for consumer in list(_consumers):
        consumer._suspend()


_forks.call_in_child(_leave_parent)
_servers.call_before_uwsgi_forks(_suspend_all)
