"""Learns from uWSGI, gunicorn, uvicorn and Celery why they end a process. `atexit` alone misjudges each of them."""

import functools
import importlib
import os
import signal
import sys
import traceback
import weakref
from collections.abc import Callable
from types import TracebackType
from typing import Any

from . import _ending, _native
from ._log import logger


def watch() -> None:
    """Hooks into the server of this process, if it has one. Call it once in each process."""
    if _ending.is_uwsgi():
        _watch_uwsgi()
        # With this option, a worker also calls `exit` when it is killed for taking too long.
        _native.leave_at_exit("harakiri-graceful-timeout" not in sys.modules["uwsgi"].opt)
    if "gunicorn.arbiter" in sys.modules:
        _watch_gunicorn()
    if worker := _celery_pool_worker():
        _watch_celery_pool_worker(worker)
    elif "celery" in sys.modules:
        # After SIGHUP, the main process replaces itself before `atexit` reaches this package.
        importlib.import_module("celery.signals").worker_shutdown.connect(_leave_with_celery)


def owns_sigterm() -> bool:
    """Tells whether the server handles SIGTERM in a way that another handler would disturb."""
    return _ending.is_uwsgi() or _celery_pool_worker() is not None


def is_uwsgi_master() -> bool:
    return _ending.is_uwsgi() and sys.modules["uwsgi"].masterpid() == os.getpid()


def call_before_uwsgi_forks(hook: Callable[[], None]) -> None:
    """Registers a function that runs before uWSGI forks a worker, but not before the program's own forks."""

    def before_fork() -> None:
        if sys._getframe().f_back is None:
            hook()

    if _ending.is_uwsgi():
        _native.call_before_fork(before_fork)
        # If uWSGI is told to call Python's hooks, the interpreter is already locked for the hook above.
        os.register_at_fork(before=before_fork)


@functools.cache
def _watch_uwsgi() -> None:
    uwsgi, print_exception = sys.modules["uwsgi"], sys.excepthook

    def excepthook(kind: type[BaseException], error: BaseException, trace: TracebackType | None) -> None:
        # The exception of a request also comes here, but ends nothing.
        if trace and trace.tb_frame.f_code.co_name == "<module>":
            _ending.note_crash()
        print_exception(kind, error, trace)

    sys.excepthook = excepthook
    if not uwsgi.has_threads:
        logger.warning(
            "uWSGI runs Python's threads only during requests, which delays warnings and the versions "
            "that `require` or `accept` must test: pass --enable-threads"
        )
    if "skip-atexit" in uwsgi.opt:
        logger.warning(
            "the stop of a uWSGI worker counts as a crash of a named consumer: remove --skip-atexit"
        )


@functools.cache
def _watch_gunicorn() -> None:
    """A worker of gunicorn turns a timeout or an exception into `sys.exit`, but calls these hooks first."""

    def worker_exit(_arbiter: object, worker: Any) -> None:
        ending = sys.exc_info()[1]
        has_failed = (
            isinstance(ending, SystemExit) and ending.code and isinstance(ending.__context__, Exception)
        )
        if has_failed and worker.pid == os.getpid():
            _ending.note_crash()

    settings = sys.modules["gunicorn.config"]
    _add_gunicorn_hook(settings.WorkerAbort, lambda _worker: _ending.note_crash())
    _add_gunicorn_hook(settings.WorkerExit, worker_exit)


def _add_gunicorn_hook(setting_class: Any, hook: Callable[..., None]) -> None:
    """Runs `hook` before the configured one. It changes the class, because an application cannot reach the setting."""
    configured = setting_class.get

    def call_both(setting: object, *arguments: object) -> None:
        hook(*arguments)
        configured(setting)(*arguments)

    setting_class.get = lambda setting: functools.partial(call_both, setting)


def watch_uvicorn() -> weakref.ref[Any] | None:
    """After its shutdown, uvicorn drops its handler and raises SIGTERM again. The callback runs in between."""
    handler = signal.getsignal(signal.SIGTERM)
    caught = getattr(getattr(handler, "__self__", None), "_captured_signals", None)
    if caught is None:
        return None
    return weakref.ref(handler, lambda _: _ending.leave() if signal.SIGTERM in caught else None)


def _leave_with_celery(**_: object) -> None:
    _ending.leave()


def _celery_pool_worker() -> Any:
    """Returns the worker if this process belongs to a pool of billiard, Celery's copy of `multiprocessing`."""
    if not (pool := sys.modules.get("billiard.pool")):
        return None
    target = getattr(sys.modules["billiard"].current_process(), "_target", None)
    return target if isinstance(target, pool.Worker) else None


def _watch_celery_pool_worker(worker: Any) -> None:
    """Such a worker always ends with `os._exit`."""
    configured = worker.on_exit

    def on_exit(process: int, status: object) -> None:
        if _is_killed_by_celery(status):
            _ending.note_crash()
        _ending.end(_native.Consumer.leave)
        if configured:
            configured(process, status)
        # billiard now blocks this signal while it holds the lock of a shared queue. One of our threads would
        # get it instead, and the process would die with that lock, which stops the whole pool.
        terminate = sys.modules["billiard.common"].TERM_SIGNAL
        if signal.getsignal(terminate) == signal.SIG_DFL:
            signal.signal(terminate, signal.SIG_IGN)

    worker.on_exit = on_exit


def _is_killed_by_celery(status: object) -> bool:
    """The pool sends the same signal to a task at its time limit and to an idle worker that it no longer needs."""
    # The handler of billiard exits with the number of the signal minus 256.
    if not isinstance(status, int) or status + 256 not in signal.valid_signals():
        return False
    if status + 256 != sys.modules["billiard.common"].TERM_SIGNAL:
        return True
    frames = traceback.walk_tb(sys.exc_info()[2])
    return any(frame.f_globals.get("__name__") == "celery.app.trace" for frame, _ in frames)
