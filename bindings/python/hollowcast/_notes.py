"""Turns the notes of the command line into warnings."""

import warnings
from collections.abc import Iterator
from contextlib import contextmanager

from . import _log, _native


class NoteWarning(UserWarning):
    """What the command line prints as a note: consumers are pinned, a column is new, a key is absent."""


@contextmanager
def warning_of_notes() -> Iterator[_native.Notes]:
    """Collects notes, and warns the caller of the function that uses this, also before an exception."""
    notes = _native.Notes()
    try:
        yield notes
    finally:
        _log.forward()
        for note in notes.take():
            warnings.warn(note.removeprefix("warning: "), NoteWarning, stacklevel=4)
