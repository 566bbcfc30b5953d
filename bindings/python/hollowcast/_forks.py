"""Notices that this process is the child of a fork, also of one that has bypassed Python's hooks."""

import os
import threading
from collections.abc import Callable

_known_process = os.getpid()
_hooks: list[Callable[[], object]] = []
# By process, because a thread of the parent may have held its lock during the fork.
_locks: dict[int, threading.Lock] = {}


def call_in_child(hook: Callable[[], object]) -> None:
    """Registers a function that gives up something of the parent."""
    _hooks.append(hook)


def notice() -> None:
    """Runs the hooks once in each child. Call it before using a consumer or a state directory."""
    global _known_process
    if (process := os.getpid()) == _known_process:
        return
    with _locks.setdefault(process, threading.Lock()):
        if process != _known_process:
            for hook in _hooks:
                hook()
            _known_process = process


os.register_at_fork(after_in_child=notice)
