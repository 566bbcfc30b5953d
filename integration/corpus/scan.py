"""The right answers for references.py. It reads every record, and follows references only forwards."""

import unicodedata
from collections.abc import Iterator
from functools import cache
from itertools import product
from typing import Any, NamedTuple

from catalogue import INDEXES, Index, Version, key_of
from trial import Record

Key = tuple[Any, ...]
"""The values for some leading fields of an index."""
Rank = tuple[tuple[Any, ...], ...]
"""A key in a form that compares as in an index."""


class Step(NamedTuple):
    """One call of a search. The only key of `words` has the text."""

    verb: str
    index_name: str
    keys: tuple[Key, ...] = ()


def words_in(text: str) -> list[str]:
    """A word consists of letters, marks and numbers."""
    return "".join(letter if unicodedata.category(letter)[0] in "LMN" else " " for letter in text).split()


def values_at(value: Any, path: list[str]) -> list[Any]:
    """A list gives each of its elements, and an empty one gives null."""
    if isinstance(value, list):
        return [found for element in value or [None] for found in values_at(element, path)]
    return values_at(value.get(path[0]), path[1:]) if path and value is not None else [value]


def targets(version: Version, reference: str, record: Record) -> list[str]:
    """Returns the keys that a reference holds, whether or not they have a record."""
    held = [value for value in values_at(record, reference.split(".")[1:]) if value is not None]
    target = version.references[reference]
    return [key_of(target, value) if isinstance(value, dict) else str(value) for value in held]


def keys_of(version: Version, index: Index, record: Record) -> Iterator[Key]:
    type_name, records = index.type, [record]
    for field in index.via:
        reference = f"{type_name}.{field}"
        type_name = version.references[reference]
        held, table = (
            (key for r in records for key in targets(version, reference, r)),
            version.records[type_name],
        )
        records = [table[key] for key in held if key in table]
    for last in records:
        values = [values_at(last, field.removesuffix(":words").split(".")) for field in index.fields]
        if index.has_words:
            values = [[word for text in values[0] for word in words_in(text or "")]]
        yield from product(*values)


def rank(index: Index, key: Key) -> Rank:
    """For the letters of the catalogue, Python's case folding equals the simple one."""
    if index.has_words or index.kind.endswith("-caseless"):
        key = tuple(value.casefold() if isinstance(value, str) else value for value in key)
    return tuple(() if value is None else (value,) for value in key)


def accepts(verb: str, asked: list[Rank], own: Rank) -> bool:
    if verb == "range":
        start, end = asked
        return (own >= start if start else own[0] != ()) and (not end or own < end)
    if verb == "prefix":
        *leading, (beginning,) = asked[0]
        last = own[len(leading)]
        return list(own[: len(leading)]) == leading and last != () and last[0].startswith(beginning)
    return any(own[: len(key)] == key for key in asked)


def terms_of(step: Step) -> list[Step]:
    if step.verb != "words":
        return [step] if step.verb in ("equal", "any", "prefix", "range") else []
    terms = [Step("equal", step.index_name, ((word,),)) for word in words_in(step.keys[0][0])]
    if terms and INDEXES[step.index_name].is_sorted:
        terms[-1] = terms[-1]._replace(verb="prefix")
    return terms


class Scan:
    def __init__(self, version: Version) -> None:
        self.version, self.ranks = version, cache(self.read_ranks)

    def read_ranks(self, name: str, key: str) -> list[Rank]:
        """Returns the keys that a record has in an index."""
        index = INDEXES[name]
        return [
            rank(index, own) for own in keys_of(self.version, index, self.version.records[index.type][key])
        ]

    def matching(self, term: Step, keys: list[str]) -> dict[str, list[Rank]]:
        """Returns those of the records that match, each with its matching keys."""
        verb, name = term.verb, term.index_name
        asked = [rank(INDEXES[name], key) for key in term.keys]
        return {
            key: own for key in keys if (own := [r for r in self.ranks(name, key) if accepts(verb, asked, r)])
        }

    def search(self, type_name: str, steps: list[Step]) -> tuple[int, dict[str, Rank]]:
        """Returns the count, and the records behind the cursor with their places in the order."""
        terms = [term for step in steps for term in terms_of(step)]
        keys = list(self.version.records[type_name])
        for term in terms:
            keys = list(self.matching(term, keys))
        order = next((step for step in steps if step.verb in ("order", "backward")), None)
        if order is None:
            return len(keys), dict.fromkeys(keys, ())
        bound = next((term for term in terms if term.index_name == order.index_name), None)
        walked = (
            self.matching(bound, keys) if bound else {key: self.ranks(order.index_name, key) for key in keys}
        )
        cursor = rank(INDEXES[order.index_name], steps[-1].keys[0]) if steps[-1].verb == "after" else None
        is_backward, places = order.verb == "backward", {}
        for key in keys:
            if ahead := [r for r in walked[key] if not cursor or (r < cursor if is_backward else r > cursor)]:
                places[key] = max(ahead) if is_backward else min(ahead)
        return len(keys), places


def tracked_references(version: Version, type_name: str, excluded: list[str]) -> list[str]:
    types, found = [type_name], []
    for reached in types:
        for reference, target in version.references.items():
            if reference.startswith(f"{reached}.") and reference not in excluded:
                found.append(reference)
                types += [target] * (target not in types)
    return sorted(found)


def deep_changes(old: Version, new: Version, type_name: str, excluded: list[str]) -> list[str]:
    """Returns words such as `added:7`."""
    references = tracked_references(new, type_name, excluded)
    have_references_changed = references != tracked_references(old, type_name, excluded)

    @cache
    def referenced(name: str, key: str) -> set[tuple[str, str]]:
        record = new.records[name].get(key, {})
        own = [reference for reference in references if reference.startswith(f"{name}.")]
        return {(new.references[field], held) for field in own for held in targets(new, field, record)}

    def leads_to_change(start: str) -> bool:
        reached = [(type_name, start)]
        for name, key in reached:
            if new.records[name].get(key) != old.records[name].get(key):
                return True
            reached += referenced(name, key).difference(reached)
        return False

    before, after = old.records[type_name].keys(), new.records[type_name].keys()
    changed = [key for key in before & after if have_references_changed or leads_to_change(key)]
    kinds = {"added": after - before, "removed": before - after, "changed": set(changed)}
    return [f"{kind}:{key}" for kind, keys in kinds.items() for key in keys]
