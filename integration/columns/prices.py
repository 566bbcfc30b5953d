"""The programs that read a price for cells.py.

Their probes take these further requests:

    start NAME URL KIND   starts a consumer that never polls. It is named only if its kind is `needs`
    update NAME           lets it read the log
    price NAME KEY        answers with `found`, and with the `price`, which may be null
    stop NAME

The key is `stored` for 2, `absent` for 3, `text` for "2", `malformed` for "two", `fraction` for 2.5, or `pair`.
"""

import re

from model import GENERATED
from probes import Probe

# `needs` requires a type with a plain number, and `unchecked` reads the same type without requiring it. `optional`
# requires a type whose number can be null.
OWN_TYPES = ("needs", "unchecked", "optional")
KINDS = (*OWN_TYPES, *GENERATED)
LANGUAGES = {"Rust": OWN_TYPES, "Python": OWN_TYPES, "Go": KINDS, "Java": KINDS, "Node.js": KINDS}

VALUE, NULL, FINDS_NOTHING = "reads the value", "reads null", "finds nothing"
FAILS, REFUSES = "fails to read", "refuses the version"


class Program:
    def __init__(self, language: str, probe: Probe, kind: str, url: str) -> None:
        self.language, self.probe, self.kind = language, probe, kind
        self.name = f"{kind}-{language}".lower()
        self.refusal = probe.ask("start", self.name, url, kind).get("error")

    def follow(self, old_price: object, price: object) -> str:
        """Tells what the program makes of the next version. After a refusal, it must still have the old price."""
        if self.refusal:
            return named(REFUSES, self.refusal, "price")
        error = self.probe.ask("update", self.name).get("error")
        if not error:
            return self.read("stored", price)
        kept = self.read("stored", old_price)
        return named(REFUSES, error, "price") if kept == VALUE else f"{kept} after the error: {error}"

    def read(self, key: str, price: object) -> str:
        answer = self.probe.ask("price", self.name, key)
        if answer.get("error"):
            return named(FAILS, answer["error"], "price" if key == "stored" else "id|key")
        if not answer["found"]:
            return FINDS_NOTHING
        if answer.get("price") is None:
            return NULL
        return VALUE if answer["price"] == price else f"invents {answer['price']!r}"

    def stop(self) -> None:
        if not self.refusal:
            self.probe.ask("stop", self.name)


def named(outcome: str, error: str, field: str) -> str:
    is_named = re.search(rf"\b({field})\b", error, re.IGNORECASE)
    return outcome if is_named else f"does not name {field}: {error}"


def start_programs(probes: dict[str, Probe], url: str) -> list[Program]:
    return [Program(name, probes[name], kind, url) for name, kinds in LANGUAGES.items() for kind in kinds]
