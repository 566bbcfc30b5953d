"""Passes the warnings of the Rust library to the logger `hollowcast`."""

import atexit
import logging

from . import _forks, _native

logger = logging.getLogger("hollowcast")


def forward() -> None:
    """Logs the warnings that wait. The threads of the library never call Python themselves."""
    for warning in _native.take_warnings():
        logger.warning("%s", warning)


_native.collect_warnings()
atexit.register(forward)
# The parent logs those from before the fork.
_forks.call_in_child(_native.take_warnings)
