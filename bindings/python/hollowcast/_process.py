"""Prepares a process for consumers: hooks for its end, and a thread that logs and frees old versions."""

import contextlib
import gc
import multiprocessing
import signal
import sys
import time
import warnings

from . import _ending, _forks, _log, _native, _servers, _threads

_has_hooks = False
_watcher: _Watcher | None = None


def install_hooks() -> None:
    """Makes sure that the consumers of this process learn how it ends."""
    global _has_hooks
    if _has_hooks:
        return
    _has_hooks = True
    _servers.watch()
    if multiprocessing.parent_process() or _is_starting_child():
        from multiprocessing import util

        def leave_at_end(_: object) -> None:
            util.Finalize(None, _ending.end, [_native.Consumer.leave], exitpriority=-100)

        # These children end without `atexit`, and some forget their finalizers when they have started.
        leave_at_end(None)
        util.register_after_fork(_native, leave_at_end)


def may_be_terminated(is_inherited: bool) -> bool:
    """Tells whether `multiprocessing` may end this process with SIGTERM, as it does with the workers of a pool."""
    process = multiprocessing.current_process()
    return _is_starting_child() or bool(multiprocessing.parent_process()) and (is_inherited or process.daemon)


def _is_starting_child() -> bool:
    """A spawned child imports the main module before it knows what kind of process it is."""
    return getattr(multiprocessing.current_process(), "_inheriting", False)


def handle_sigterm() -> bool:
    """Keeps SIGTERM from counting as a crash. Warns the caller of `open` and returns false if it cannot."""
    if _servers.owns_sigterm() or isinstance(signal.getsignal(signal.SIGTERM), _ending.Sigterm):
        return True
    try:
        signal.signal(signal.SIGTERM, _ending.Sigterm())
    except ValueError:
        message = "leave_on_sigterm has no effect, because only the main thread can handle signals"
        warnings.warn(
            f"{message}: call `open` there, or `close` at the shutdown", RuntimeWarning, stacklevel=3
        )
        return False
    return True


class _Watcher:
    """A thread that runs until another one replaces it. As a greenlet, it would otherwise outlive a fork."""

    def __init__(self) -> None:
        self.thread: int | None = None

    def start(self) -> None:
        self.thread = _threads.start_cooperative("hollowcast", self._run)

    def _run(self) -> None:
        handler, next_collection = None, 0.0
        while _watcher is self:
            if "uvicorn" in sys.modules and not (handler and handler()):
                handler = _servers.watch_uvicorn()
            # A state in a cycle of garbage keeps its files, and an idle program never collects.
            now = time.monotonic()
            if now >= next_collection and any(each.lacks_room() for each in _ending.consumers()):
                gc.collect()
                next_collection = now + max(1, 100 * (time.monotonic() - now))
            _release_old_strings()
            _native.take_unused_values()
            _log.forward()
            time.sleep(0.1)


def _release_old_strings() -> None:
    """Erased values must also leave a program that reads nothing."""
    for consumer in _ending.consumers():
        consumer.release_old_strings()


def start_watcher() -> None:
    global _watcher
    if _watcher is None:
        _watcher = _Watcher()
        # No thread starts while the interpreter ends.
        with contextlib.suppress(RuntimeError):
            _watcher.start()


def stop_watcher() -> None:
    global _watcher
    stopped, _watcher = _watcher, None
    if stopped:
        _threads.join(stopped.thread)
        _log.forward()


def _leave_parent() -> None:
    global _has_hooks, _watcher
    _has_hooks, _watcher = False, None


_forks.call_in_child(_leave_parent)
