"""Threads and waits that also work where gevent or eventlet has turned threads into greenlets."""

import _thread
import contextlib
import socket
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

_LONGEST_JOIN_SECONDS = 5


def _unpatched(module: str, name: str) -> Any:
    """Returns the original of a function, or `None` if no library of greenlets has patched the program."""
    if (gevent := sys.modules.get("gevent.monkey")) and gevent.is_anything_patched():
        return gevent.get_original(module, name)
    if (eventlet := sys.modules.get("eventlet.patcher")) and eventlet.already_patched:
        return getattr(eventlet.original(module), name)
    return None


def start(name: str, work: Callable[[], None]) -> int | None:
    """Starts a daemon thread of the operating system, and returns its identifier."""
    if start_new_thread := _unpatched("_thread", "start_new_thread"):
        return int(start_new_thread(work, ()))
    thread = threading.Thread(target=work, name=name, daemon=True)
    thread.start()
    return thread.ident


def start_cooperative(name: str, work: Callable[[], None]) -> int | None:
    """Does the same as `start`, but starts a greenlet where the program's threads are greenlets."""
    if _unpatched("_thread", "start_new_thread"):
        # A greenlet survives a fork, but `threading` forgets it there, and would raise at its end.
        return _thread.start_new_thread(work, ())
    return start(name, work)


def join(identifier: int | None) -> None:
    """Waits some seconds for the end of a thread of the operating system. No greenlet runs meanwhile."""
    sleep = _unpatched("time", "sleep") or time.sleep
    deadline = time.monotonic() + _LONGEST_JOIN_SECONDS
    while identifier in sys._current_frames() and time.monotonic() < deadline:
        sleep(0.005)


def run_cooperatively[T](work: Callable[[], T]) -> T:
    """Runs a blocking call of the extension, and lets other greenlets run meanwhile."""
    if not (write := _unpatched("os", "write")):
        return work()
    close = _unpatched("os", "close")
    results: list[T] = []
    errors: list[BaseException] = []
    receiver, sender = socket.socketpair()
    descriptor = sender.detach()

    def run() -> None:
        try:
            results.append(work())
        except BaseException as error:  # noqa: BLE001
            errors.append(error)
        # The greenlet may have given up.
        with contextlib.suppress(OSError):
            write(descriptor, b".")
        close(descriptor)

    with receiver:
        start("hollowcast-wait", run)
        receiver.settimeout(None)
        receiver.recv(1)
    if errors:
        raise errors.pop()
    return results.pop()
