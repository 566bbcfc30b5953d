"""The probe in Python. references.py describes its arguments and requests."""

import re
import sys
from typing import Any

import hollowcast


def key_of(text: str) -> tuple[Any, ...]:
    values = text.split(",") if text else []
    return tuple(None if v == "null" else int(v) if re.fullmatch(r"-?\d+", v) else v for v in values)


def narrowed(search: hollowcast.Search[Any], step: str) -> hollowcast.Search[Any]:
    verb, index, *texts = step.split("|")
    keys = [key_of(text) for text in texts]
    if verb == "equal":
        return search.equal(index, keys[0])
    if verb == "any":
        return search.any_of(index, keys)
    if verb == "prefix":
        return search.starting_with(index, keys[0])
    if verb == "range":
        return search.range(index, keys[0] or None, keys[1] or None)
    if verb == "words":
        return search.words(index, texts[0])
    return search.after(keys[0]) if verb == "after" else search.order_by(index, reverse=verb == "backward")


def look_up(state: hollowcast.State, step: str, reverse: bool) -> list[Any]:
    verb, name, *texts = step.split("|")
    index, keys = state.index(name), [key_of(text) for text in texts]
    if verb == "range":
        return index.range(keys[0], keys[1], reverse=reverse)
    return index.find(keys[0]) if verb == "equal" else index.starting_with(keys[0], reverse=reverse)


def answer(consumer: hollowcast.Consumer, held: list[hollowcast.State], verb: str, *words: str) -> list[Any]:
    if verb == "refresh":
        consumer.refresh()
        held.append(consumer.state())
        return [held[-1].version, held[-1].derived]
    if verb == "deep":
        changes = hollowcast.Change(held[int(words[1])], held[int(words[2])]).keys(words[0], deep=True)
        return [f"{kind}:{joined(key)}" for kind, keys in changes._asdict().items() for key in keys]
    if verb == "lookup":
        count, records = [], look_up(consumer.state(), words[3], words[2] == "true")
    else:
        search = consumer.state().search(words[0])
        for step in words[3:]:
            search = narrowed(search, step)
        count, records = [search.count()], search.find(limit=int(words[2]))
    return [*count, *(joined(tuple(record[field] for field in words[1].split(","))) for record in records)]


def joined(key: Any) -> str:
    return ",".join(map(str, key if isinstance(key, tuple) else [key]))


def main(url: str, *arguments: str) -> None:
    declared: list[list[Any]] = [argument.split(",") for argument in arguments]
    indexes = [
        hollowcast.IndexDefinition(name, rest[0], rest[1:], kind.split("-")[0], "caseless" in kind)
        for kind, name, *rest in declared
        if kind != "track"
    ]
    tracked = {name: excluded for kind, name, *excluded in declared if kind == "track"}
    with hollowcast.open(
        url, indexes=indexes, track_references=tracked, derive=lambda _value, _old, new: new.version
    ) as consumer:
        held: list[hollowcast.State] = []
        for line in sys.stdin:
            print(*answer(consumer, held, *line.removesuffix("\n").split("\t")), sep="\t", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
