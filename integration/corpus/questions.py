"""Random questions for references.py, each with a test of its answer."""

import random
from collections.abc import Callable
from typing import NamedTuple

from catalogue import INDEXES, KEY_FIELDS, SEPARATORS, Version
from scan import Key, Rank, Scan, Step, keys_of
from trial import Record

NO_LIMIT = 9999


class Question(NamedTuple):
    words: list[str]
    fault: Callable[[list[str]], str | None]
    """Tells what is wrong with an answer."""


def exactly(words: list[str], expected: list[str]) -> Question:
    """The answer has the expected words, in any order."""

    def fault(answer: list[str]) -> str | None:
        if sorted(answer) == sorted(expected):
            return None
        extra, missing = sorted(set(answer) - set(expected)), sorted(set(expected) - set(answer))
        return f"{len(answer)} instead of {len(expected)} words, with {extra[:5]} and without {missing[:5]}"

    return Question(words, fault)


def fault_of_page(found: list[str], places: dict[str, Rank], is_backward: bool, limit: int) -> str | None:
    """Records with the same place may come in any order."""
    if strangers := [key for key in found if key not in places]:
        return f"{strangers[:5]} do not match"
    if len(set(found)) != len(found):
        return "a record comes twice"
    expected = sorted(places.values(), reverse=is_backward)[:limit]
    if len(found) != len(expected):
        return f"{len(found)} instead of {len(expected)} records"
    wrong = ((key, place) for key, place in zip(found, expected, strict=True) if places[key] != place)
    return next((f"{key} with {places[key]} comes in place of {place}" for key, place in wrong), None)


def word_of(step: Step) -> str:
    keys = (",".join("null" if value is None else str(value) for value in key) for key in step.keys)
    return "|".join([step.verb, step.index_name, *keys])


class Questions:
    """Asks about one version. Some values come from another one, so that replaced rows could match."""

    def __init__(self, dice: random.Random, version: Version, other: Version) -> None:
        self.dice, self.scan, self.versions = dice, Scan(version), [version, version, other]

    def search(self, first_index: str) -> Question:
        """Most terms take their values from the same record, so most searches find something."""
        dice, type_name = self.dice, INDEXES[first_index].type
        names = [name for name, index in INDEXES.items() if index.type == type_name]
        chosen = [first_index, *dice.choices([*names, first_index], k=2)][
            : dice.choice([0, 1, 1, 1, 2, 2, 3])
        ]
        version = dice.choice(self.versions)
        record = self.record(version, type_name)
        steps = [self.term(name, self.key(name, version, record)) for name in chosen]
        orders = [
            name
            for name in names + 4 * chosen
            if INDEXES[name].is_sorted and not INDEXES[name].has_words
            if name in chosen or not INDEXES[name].via
        ]
        verb = dice.choice(["order", "backward", None])
        if verb:
            steps.append(Step(verb, name := dice.choice(orders)))
            if set(KEY_FIELDS[type_name]) <= set(INDEXES[name].fields) and dice.random() < 0.6:
                steps.append(Step("after", name, (self.key(name, version, dice.choice([record, None])),)))
        limit = dice.choice([20, NO_LIMIT])
        count, places = self.scan.search(type_name, steps)

        def fault(answer: list[str]) -> str | None:
            if answer[:1] != [str(count)]:
                return f"the count is {answer[:1]} instead of {count}"
            return fault_of_page(answer[1:], places, verb == "backward", limit)

        fields = ",".join(KEY_FIELDS[type_name])
        return Question(["search", type_name, fields, str(limit), *map(word_of, steps)], fault)

    def lookup(self, name: str) -> Question:
        """Asks an index along a path itself, without a search."""
        index, term = INDEXES[name], Step("any", name)
        while term.verb == "any":
            term = self.term(name, self.key(name, self.dice.choice(self.versions)))
        order = [] if term.verb == "equal" else [Step(self.dice.choice(["order", "backward"]), name)]
        _, places = self.scan.search(index.type, [term, *order])
        is_backward = Step("backward", name) in order
        words = [
            "lookup",
            index.type,
            ",".join(KEY_FIELDS[index.type]),
            str(is_backward).lower(),
            word_of(term),
        ]
        return Question(words, lambda answer: fault_of_page(answer, places, is_backward, NO_LIMIT))

    def record(self, version: Version, type_name: str) -> Record:
        """Half of the choices are among the few records that differ between the two versions."""
        own, other = (one.records[type_name] for one in self.versions[1:])
        records = version.records[type_name]
        if self.dice.random() < 0.5:
            records = {key: r for key, r in records.items() if own.get(key) != other.get(key)} or records
        return self.dice.choice(list(records.values()))

    def key(self, name: str, version: Version, record: Record | None = None) -> Key:
        """Returns a key of the record, or else of any record."""
        index = INDEXES[name]
        keys = list(keys_of(version, index, record)) if record else []
        records = list(version.records[index.type].values())
        for _ in range(100):
            keys = keys or list(keys_of(version, index, self.dice.choice(records)))
        return self.dice.choice(keys or [(None,) * len(index.fields)])

    def term(self, name: str, key: Key) -> Step:
        dice, index = self.dice, INDEXES[name]
        others = [self.key(name, dice.choice(self.versions)) for _ in range(2)]
        if index.has_words:
            words = [own[0] or "" for own in [*others[:1], key]][dice.choice([0, 0, 1, 1, 1, 2]) :]
            text = dice.choice(SEPARATORS).join(words)
            return Step("words", name, ((dice.choice([text, text.upper(), text[:-1], f"{text}."]),),))
        if index.is_sorted:
            key, *others = (own[: dice.randint(1, len(own))] for own in [key, *others])
        verb = dice.choice(["equal", "any"] + ["range", "range", "prefix"] * index.is_sorted)
        if verb == "range" and None not in key + others[0]:
            return Step(verb, name, dice.choice([(key, others[0]), (others[0], key), (key, ()), ((), key)]))
        if verb == "prefix" and isinstance(key[-1], str):
            return Step(verb, name, ((*key[:-1], key[-1][: dice.randint(1, 4)]),))
        if verb == "any":
            return Step(verb, name, (key, *others, key)[: dice.choice([0, 1, 2, 3, 3, 4, 4])])
        return Step("equal", name, (key,))
