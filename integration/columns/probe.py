"""The probe in Python. probes.py describes its requests.

It also takes `rollback URL VERSION OPTIONS`, `newest URL`, and `spark`, which is like `publish` with a type
of Spark in the place of the shape. With the argument `classes`, it reads and publishes dataclasses.
"""

import dataclasses
import functools
import importlib
import json
import logging.handlers
import sys
import warnings
from typing import Any

import hollowcast
import hollowcast._log

from classes import class_of_program, object_of
from model import SHAPES, grouped

USES_CLASSES = sys.argv[1:] == ["classes"]
consumers: dict[str, hollowcast.Consumer] = {}
classes: dict[str, type[Any]] = {}
# The programs of prices.py, and their keys.
priced: dict[str, tuple[hollowcast.Consumer, type[Any]]] = {}
KEYS: dict[str, Any] = {
    "stored": 2,
    "absent": 3,
    "text": "2",
    "malformed": "two",
    "fraction": 2.5,
    "pair": (2, 2),
}


@functools.cache
def spark() -> Any:
    return importlib.import_module("on_spark").local_spark("-XX:TieredStopAtLevel=1")


def keywords(options: str) -> dict[str, Any]:
    arguments: dict[str, Any] = {}
    for name, values in grouped(options.split(",")).items():
        if name == "fill":
            arguments[name] = dict(value.split("=") for value in values)
        else:
            arguments[name.replace("drop_type", "drop_types")] = (
                values[0] if len(values) == 1 else values or True
            )
    return arguments


def content(consumer: hollowcast.Consumer, cls: type[Any] | None = None) -> dict[str, Any]:
    state = consumer.state()
    records = [dataclasses.asdict(state[cls][id]) if cls else state["Item"][id] for id in (1, 2)]
    return {"version": state.version, "records": records}


def perform(request: list[str]) -> dict[str, Any]:
    match request:
        case ["open", name, url, program, *_] if USES_CLASSES:
            classes[name] = class_of_program(program)
            consumers[name] = hollowcast.open(url, name=name, require=classes[name], poll=3600)
        case ["publish", url, shape, options, *lines] if USES_CLASSES:
            objects = [object_of("Item", SHAPES[shape], json.loads(line)) for line in lines]
            hollowcast.publish(url, objects, key="id", **keywords(options))
        case ["open", name, url, _, *fields]:
            types = dict(field.split("=") for field in fields)
            consumers[name] = hollowcast.open(url, name=name, require={"Item": types}, poll=3600)
        case ["refresh", name]:
            consumers[name].refresh()
        case ["close", name]:
            consumers.pop(name).close()
        case ["publish", url, _, options, *lines]:
            records = [json.loads(line) for line in lines]
            hollowcast.publish(url, records, type="Item", key="id", **keywords(options))
        case ["spark", url, schema, options, *lines]:
            frame = spark().createDataFrame([json.loads(line) for line in lines], schema)
            publish = importlib.import_module("hollowcast.spark").publish
            publish(url, frame, type="Item", key="id", tasks=1, **keywords(options))
        case ["rollback", url, version, options]:
            hollowcast.rollback(url, int(version), **keywords(options))
        case ["newest", url]:
            for newest in hollowcast.versions(url)[:1]:
                with hollowcast.open(url, version=newest.version, state_dir="newest") as consumer:
                    state = consumer.state()
                    # A feed may have renamed the type, and a test may have begun with another one.
                    name = max(state, key=lambda name: (len(state[name]) > 0, name == "Item"))
                    items = sorted(state[name].values(), key=lambda item: item["id"])
                    return {"version": state.version, "types": sorted(state), "records": items}
    return perform_for_prices(request)


def perform_for_prices(request: list[str]) -> dict[str, Any]:
    match request:
        case ["start", name, url, kind]:
            cls = dataclasses.make_dataclass("Item", [("price", int | None if kind == "optional" else int)])
            options: dict[str, Any] = {} if kind == "unchecked" else {"require": cls}
            consumer = hollowcast.open(url, name=name if kind == "needs" else "", poll=3600, **options)
            priced[name] = consumer, cls
        case ["update", name]:
            priced[name][0].refresh()
        case ["price", name, key]:
            consumer, cls = priced[name]
            try:
                item = consumer.state()[cls].get(KEYS[key])
            except (TypeError, ValueError) as error:
                return {"error": str(error)}
            return {"found": item is not None, "price": item and item.price}
        case ["stop", name]:
            priced.pop(name)[0].close()
    return {}


log = logging.handlers.BufferingHandler(sys.maxsize)
logging.getLogger("hollowcast").addHandler(log)
for line in sys.stdin:
    request = line.removesuffix("\n").split("\t")
    with warnings.catch_warnings(record=True) as notes:
        warnings.simplefilter("always", hollowcast.NoteWarning)
        try:
            answer = perform(request)
        except hollowcast.Error as error:
            answer = {"error": str(error)}
    if (consumer := consumers.get(request[1])) is not None:
        unfilled = consumer.status().unfilled_fields
        answer |= content(consumer, classes.get(request[1]))
        answer |= {"unfilled": unfilled, "metrics": hollowcast.Metrics(consumer).text()}
    # The package would do so only after a pause.
    hollowcast._log.forward()
    answer["warnings"] = [str(note.message) for note in notes]
    while log.buffer:
        answer["warnings"].append(log.buffer.pop(0).getMessage())
    print(json.dumps(answer), flush=True)
