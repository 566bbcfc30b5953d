"""Answers the questions of the histories `intervals…` of bindings/corpus/corpus.py."""

import ipaddress
import json
import sys

import hollowcast


def definition(argument):
    name, kind, of, *fields = argument.split(",")
    return hollowcast.IndexDefinition(name, of, fields, kind.removesuffix("-caseless"), "caseless" in kind)


def answer(consumer, index, do, values, to=(), backward=False):
    index = consumer.index(index)
    if do == "containing":
        values = [tuple(value) if isinstance(value, list) else value for value in values]
        return [[index.get(value), index.find(value)] for value in values]
    if do == "range":
        return index.range(tuple(values), tuple(to), reverse=backward)
    if do == "prefix":
        return index.starting_with(tuple(values), reverse=backward)
    return index.find(tuple(values))


def own_type(value):
    return ipaddress.ip_address(value["ip"]) if "ip" in value else value


def main(url, *arguments):
    with hollowcast.open(url, indexes=map(definition, arguments)) as consumer:
        for line in sys.stdin:
            question = json.loads(line, object_hook=own_type)
            if "index" in question:
                print(hollowcast.to_json(answer(consumer, **question)), flush=True)
                continue
            # A consumer of Python has no pin of its own, so this one is for all consumers.
            if question["do"] == "pin":
                hollowcast.pin(url, question["version"])
            elif question["do"] == "unpin":
                hollowcast.unpin(url)
            print(json.dumps({"version": consumer.refresh()}), flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
