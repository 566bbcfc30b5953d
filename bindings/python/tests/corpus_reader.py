"""Answers the questions of integration/corpus/corpus.py, and repeats each read with a random selection of fields."""

import base64
import ctypes
import ipaddress
import json
import math
import os
import random
import sys
from pathlib import Path

import hollowcast

DRAW = random.Random(1)


def definition(argument):
    name, kind, of, *fields = argument.split(",")
    return hollowcast.IndexDefinition(name, of, fields, kind.removesuffix("-caseless"), "caseless" in kind)


def read(source, question):
    do, backward = question["do"], question.get("backward", False)
    values = tuple(question.get("values") or ())
    if do == "scan":
        return list(source.values())
    if do == "get":
        keys = [key[0] if len(key) == 1 else tuple(key) for key in question["keys"]]
        found = source.get_many(keys)
        assert repr(found) == repr([source.get(key) for key in keys])
        return found
    if do == "containing":
        values = [tuple(value) if isinstance(value, list) else value for value in values]
        return [[source.get(value), source.find(value)] for value in values]
    if do == "range":
        return source.range(values, tuple(question["to"] or ()), reverse=backward)
    if do == "prefix":
        return source.starting_with(values, reverse=backward)
    return source.find(values)


def records(state, question):
    """Returns whole records, which the corpus compares with `export`. Selected fields must agree with them."""
    source = state.index(question["index"]) if "index" in question else state[question["type"]]
    found = read(source, question)
    if fields := fields_in(found):
        names = DRAW.sample(fields, DRAW.randint(1, len(fields)))
        # As texts, so that NaN equals itself and the order counts.
        assert repr(read(source.select(names), question)) == repr(with_only(names, found)), names
    return as_exported(found, state, question.get("type") or source.type)


def fields_in(found):
    return next(filter(None, map(fields_in, found)), []) if isinstance(found, list) else list(found or ())


def with_only(names, found):
    if isinstance(found, list):
        return [with_only(names, inner) for inner in found]
    return found and {name: found[name] for name in names if name in found}


def as_exported(value, state, type_name, path=()):
    if isinstance(value, list):
        return [as_exported(inner, state, type_name, path) for inner in value]
    if isinstance(value, dict):
        return {name: as_exported(inner, state, type_name, (*path, name)) for name, inner in value.items()}
    if isinstance(value, float) and math.isfinite(value):
        stored, _ = state._read().field_type(type_name, ".".join(path))
        if "Float32" in stored:
            decimals = (float(f"{value:.{digits}e}") for digits in range(9))
            return next(decimal for decimal in decimals if ctypes.c_float(decimal).value == value)
    return value


def changes(change, type_name):
    def record(state, key):
        return as_exported(state[type_name][key], state, type_name)

    answer = {"from": change.previous.version, "to": change.state.version}
    for kind, keys in change.keys(type_name)._asdict().items():
        answer[kind] = [
            [
                key if isinstance(key, tuple) else [key],
                None if kind == "added" else record(change.previous, key),
                None if kind == "removed" else record(change.state, key),
            ]
            for key in keys
        ]
    return answer


def move(url, consumer, question):
    """A consumer of Python has no pin of its own, so this one is for all consumers."""
    trust = os.environ.get("HOLLOWCAST_TRUST")
    signing_key = trust and Path(trust).with_name("key.pem")
    if question["do"] == "pin":
        hollowcast.pin(url, question["version"], signing_key=signing_key)
    elif question["do"] == "unpin":
        hollowcast.unpin(url, "latest", signing_key=signing_key)
    consumer.refresh()
    return consumer.state()


def own_type(value):
    if "base64" in value:
        return base64.b64decode(value["base64"])
    return ipaddress.ip_address(value["ip"]) if "ip" in value else value


def part_options():
    if "CORPUS_PART" not in os.environ:
        return {}
    index, count, *types = os.environ["CORPUS_PART"].split(",")
    return {"part": (int(index), int(count)), "partial_types": types}


def main(url, *arguments):
    with hollowcast.open(url, indexes=map(definition, arguments), **part_options()) as consumer:
        change = hollowcast.Change(consumer.state(), consumer.state())
        for line in sys.stdin:
            question = json.loads(line, object_hook=own_type)
            if question["do"] in ("refresh", "pin", "unpin"):
                change = hollowcast.Change(change.state, move(url, consumer, question))
                answer = {"version": change.state.version, "types": sorted(change.state)}
            elif question["do"] == "packing":
                answer = consumer.packing
            elif question["do"] == "count":
                answer = len(consumer[question["type"]])
            elif question["do"] == "changes":
                answer = changes(change, question["type"])
            else:
                answer = records(consumer.state(), question)
            print(hollowcast.to_json(answer), flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
