"""The exceptions of the package."""


class Error(Exception):
    """An error of Hollowcast."""


class NotFoundError(Error, LookupError):
    """The dataset or version does not exist."""


class InvalidError(Error, ValueError):
    """An argument or a record is invalid, or a check has refused the version."""


class ConflictError(Error):
    """Another producer owns the dataset, or has published in the meantime; or a pin holds a write back."""


class UnavailableError(Error):
    """The store does not answer: retry later."""


class RefreshTimeoutError(UnavailableError, TimeoutError):
    """The timeout of `Consumer.refresh` has expired. Programs catch it as either of its base classes."""


class CorruptError(Error):
    """Stored bytes are damaged. The message names the object."""


class UntrustedError(Error):
    """The dataset does not fit the trust file, or a writer lacks the key for a signed dataset."""


class ForeignKeyError(Error):
    """A key belongs to a partition that the consumer does not hold. This is no `KeyError`: its record may exist."""

    part: tuple[int, int]
    """The partition that has the key, such as `(5, 16)`."""


_KINDS: dict[str, type[Error]] = {
    "NotFound": NotFoundError,
    "Invalid": InvalidError,
    "Conflict": ConflictError,
    "Fenced": ConflictError,
    "Unavailable": UnavailableError,
    "Corrupt": CorruptError,
    "Untrusted": UntrustedError,
}


def exception(kind: str, message: str) -> Error:
    """Converts an error of the Rust library."""
    return _KINDS.get(kind, Error)(message)


def foreign_key(message: str, part: tuple[int, int]) -> ForeignKeyError:
    """Sets the part outside the constructor, so that `pickle` restores it."""
    error = ForeignKeyError(message)
    error.part = part
    return error
