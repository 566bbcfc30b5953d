"""Words the errors for the members of a class that a stored struct lacks."""

from collections.abc import Iterable

from ._classes import Member
from ._errors import InvalidError
from ._stored import Struct

NAME_ADVICE = "set populate_by_name=True in the model's configuration"


class MissingMembers:
    """Judges the members that a struct lacks. They get their defaults, or else `None` if they are optional.

    Attributes:
        refusals: One for each such member that would hide a stored value.
    """

    def __init__(self, unfilled: frozenset[str]) -> None:
        self._unfilled = unfilled
        self.refusals: list[str] = []

    def note(self, place: str, member: Member, struct: Struct, readers: Iterable[Member]) -> None:
        """Raises `InvalidError` if the member needs a value. `readers` are all members that read the struct."""
        if member.is_local:
            return
        names, own = " or ".join(member.names), f"{struct.name}.{member.attribute}"
        is_taken = any(member.attribute in other.names for other in readers)
        if member.attribute in struct.fields and not is_taken:
            reason = f"it accepts only the name {names}, and the dataset has {own}: {NAME_ADVICE}"
            refusal = f"{place} cannot be read, because {reason}"
            if own not in self._unfilled:
                self.refusals.append(refusal)
        else:
            reason = f"{struct.name} has no field {names}, only {', '.join(struct.fields)}"
            refusal = f"{reason}: rename {place}, or give it a default"
        if not member.may_be_absent:
            raise InvalidError(refusal)
