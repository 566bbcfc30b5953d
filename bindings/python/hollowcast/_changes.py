"""Waits for the versions of a consumer, in a thread, a greenlet or a task of `asyncio`."""

import contextlib
import socket
import time
from collections.abc import AsyncIterator, Iterator
from typing import TYPE_CHECKING

from ._state import Change, State

if TYPE_CHECKING:
    from ._consumer import Consumer

# A signal that another thread receives does not interrupt the wait of the main thread.
_LONGEST_WAIT_SECONDS = 1.0


class Changes(Iterator[Change], AsyncIterator[Change]):
    """The result of `Consumer.changes`, for `for` and `async for`. A cancelled wait loses no change."""

    def __init__(self, consumer: Consumer, previous: State, timeout: float) -> None:
        self._consumer, self._timeout = consumer, timeout
        # `None` after the end of the iteration.
        self._previous: State | None = previous

    def __next__(self) -> Change:
        deadline = time.monotonic() + self._timeout
        while alarm := self._alarm():
            with alarm:
                if change := self._take():
                    return change
                if (seconds := _next_wait(deadline)) <= 0:
                    break
                alarm.settimeout(seconds)
                with contextlib.suppress(TimeoutError):
                    alarm.recv(1)
        self.close()
        raise StopIteration

    async def __anext__(self) -> Change:
        deadline = time.monotonic() + self._timeout
        while alarm := self._alarm():
            with alarm:
                if change := self._take():
                    return change
                if (seconds := _next_wait(deadline)) <= 0:
                    break
                await _readable(alarm, seconds)
        self.close()
        raise StopAsyncIteration

    def close(self) -> None:
        """Ends the iteration, and releases the version that it holds."""
        self._previous = None

    async def aclose(self) -> None:
        """Does the same as `close`, for `contextlib.aclosing`."""
        self.close()

    def _alarm(self) -> socket.socket | None:
        """Returns a socket that becomes readable after the next refresh, or `None` if none will follow."""
        started = self._previous and self._consumer._consumer_if_open()
        descriptor = started.alarm() if started else None
        return None if descriptor is None else socket.socket(socket.AF_UNIX, fileno=descriptor)

    def _take(self) -> Change | None:
        previous, started = self._previous, self._consumer._consumer_if_open()
        if not previous or not started or not (state := started.state_after(previous._read())):
            return None
        self._previous = State(state)
        return Change(previous, self._previous)


def _next_wait(deadline: float) -> float:
    return min(deadline - time.monotonic(), _LONGEST_WAIT_SECONDS)


async def _readable(alarm: socket.socket, seconds: float) -> None:
    # The import is slow, and many programs never need it.
    import asyncio

    loop, is_over = asyncio.get_running_loop(), asyncio.Event()
    timer = loop.call_later(seconds, is_over.set)
    loop.add_reader(alarm.fileno(), is_over.set)
    try:
        await is_over.wait()
    finally:
        timer.cancel()
        loop.remove_reader(alarm.fileno())
