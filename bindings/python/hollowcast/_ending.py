"""Tells the fleet whether the end of this process is a graceful shutdown or a crash."""

import atexit
import os
import signal
import sys
import weakref
from collections.abc import Callable
from types import FrameType

from . import _forks, _native

_started: weakref.WeakValueDictionary[int, _native.Consumer] = weakref.WeakValueDictionary()
_has_died = False


def add(consumer: _native.Consumer) -> None:
    """Notes a consumer that this process has started."""
    _started[id(consumer)] = consumer


def consumers() -> list[_native.Consumer]:
    # Unlike an iteration, this is safe while another thread adds one.
    return [consumer for reference in _started.valuerefs() if (consumer := reference())]


def leave() -> None:
    """Makes the coming end of this process a graceful shutdown. The consumers go on following."""
    _forks.notice()
    if _has_died:
        return
    _native.expect_end()
    for consumer in consumers():
        consumer.leave()


def note_crash() -> None:
    """Makes the coming end of this process a crash, even if the interpreter shuts down normally."""
    global _has_died
    _forks.notice()
    _has_died = True
    _native.leave_at_exit(False)
    for consumer in consumers():
        consumer.abandon()


def end(in_order: Callable[[_native.Consumer], None]) -> None:
    """Passes each consumer to `in_order`, unless the process has crashed or an exception ends it."""
    _forks.notice()
    # A worker of Celery gets here while its exception is being handled, and may come again after that.
    uncaught = sys.exception() or getattr(sys, "last_exc", None)
    # The prompt and uWSGI print an exception and go on.
    survives_exceptions = hasattr(sys, "ps1") or is_uwsgi()
    if _has_died or (isinstance(uncaught, Exception) and not survives_exceptions):
        note_crash()
    else:
        _native.expect_end()
        for consumer in consumers():
            in_order(consumer)
    _started.clear()


def is_uwsgi() -> bool:
    """Tells whether the program runs in uWSGI, which provides this module. A package of stubs has a file."""
    return (module := sys.modules.get("uwsgi")) is not None and not hasattr(module, "__file__")


class Sigterm:
    """Leaves the fleet, and then does what the signal did before."""

    def __init__(self) -> None:
        self._previous = signal.getsignal(signal.SIGTERM)

    def __call__(self, number: int, frame: FrameType | None) -> None:
        leave()
        if callable(self._previous):
            self._previous(number, frame)
        elif self._previous != signal.SIG_IGN:
            signal.signal(number, signal.SIG_DFL)
            signal.raise_signal(number)
            # The first process of a container ignores the signal.
            os._exit(128 + number)


def _leave_parent() -> None:
    """Gives up the consumers of the parent and their files."""
    global _has_died
    _has_died = False
    for consumer in consumers():
        consumer.abandon()
    _started.clear()
    _native.release_inherited()


_forks.call_in_child(_leave_parent)
atexit.register(end, _native.Consumer.close)
