"""The schema of a version, as classes are matched with it."""

import json
from dataclasses import dataclass, field, replace


@dataclass(eq=False)
class Struct:
    name: str
    is_group: bool
    fields: dict[str, Stored] = field(default_factory=dict, repr=False)


@dataclass(frozen=True)
class Stored:
    """The type of a field: `scalar` or `struct`, within a number of `lists`.

    Attributes:
        scalar: Such as `Int64`, `Text`, `Enum` or `Struct`.
        label: The logical type, such as `duration(ms)`.
        collection: `set` or `map=KEY`, for the outermost list.
        is_optional: Whether even a number or a bool can be null.
    """

    scalar: str
    label: str = ""
    lists: int = 0
    struct: Struct | None = None
    collection: str = ""
    is_optional: bool = False

    def __str__(self) -> str:
        return f"{'List(' * self.lists}{self.scalar}{')' * self.lists} {self.label}".strip()

    @property
    def logical(self) -> str:
        """The label without its arguments."""
        return self.label.partition("(")[0]

    @property
    def arguments(self) -> list[str]:
        return self.label.partition("(")[2].removesuffix(")").split(",")

    @property
    def is_integer(self) -> bool:
        return self.scalar.startswith(("Int", "UInt"))

    @property
    def is_float(self) -> bool:
        return self.scalar.startswith("Float")

    @property
    def element(self) -> Stored:
        return replace(self, lists=self.lists - 1, collection="")

    @property
    def entry(self) -> dict[str, Stored] | None:
        """The key and the value by their names, if this is a map."""
        if self.lists == 1 and self.logical == "map" and self.struct and len(self.struct.fields) == 2:
            return self.struct.fields
        return None


class Schema:
    """Reads the JSON of `src/description.rs`."""

    def __init__(self, text: str) -> None:
        described = json.loads(text)
        self.structs = [Struct(each["name"], each["is_group"]) for each in described["structs"]]
        for struct, each in zip(self.structs, described["structs"]):
            for name, stored in each["fields"]:
                inner = stored.pop("struct")
                struct.fields[name] = Stored(**stored, struct=None if inner is None else self.structs[inner])
        self.types: dict[str, Struct] = {
            each["name"]: self.structs[each["struct"]] for each in described["types"]
        }
        self.keys: dict[str, list[str]] = {each["name"]: each["key"] for each in described["types"]}
