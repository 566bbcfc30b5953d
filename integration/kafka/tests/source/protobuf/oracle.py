"""Writes messages with Confluent's serializer, and reads them with Google's decoder.

Each line of the input is a JSON array with the name of a method of `Oracle` and its arguments. Each line of the output
is the result. Bytes are lists of numbers.
"""

import base64
import json
import math
import random
import struct
import sys
import uuid
from pathlib import Path
from typing import Any

from confluent_kafka.schema_registry import (
    SchemaRegistryClient,
    header_schema_id_serializer,
    prefix_schema_id_serializer,
    topic_subject_name_strategy,
)
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, descriptor_pool, json_format, message_factory, text_format
from google.protobuf.descriptor import FieldDescriptor as Field

FRAMINGS = {
    "id": prefix_schema_id_serializer,
    "guid": lambda payload, _, schema_id: schema_id.guid_to_bytes() + payload,
    "header": header_schema_id_serializer,
}
JSON_TYPES = {"google.protobuf.Struct", "google.protobuf.Value", "google.protobuf.ListValue"}
SAMPLES: dict[int, list[Any]] = {
    Field.CPPTYPE_BOOL: [False, True],
    Field.CPPTYPE_INT32: [0, 1, -1, 300, 2**31 - 1, -(2**31)],
    Field.CPPTYPE_INT64: [0, 10, -9, 2**63 - 1, -(2**63)],
    Field.CPPTYPE_UINT32: [0, 128, 2**32 - 1],
    Field.CPPTYPE_UINT64: [0, 5, 2**64 - 1],
    Field.CPPTYPE_FLOAT: [0.0, 0.1, -2.5, 169 / 512, 16777216.0, 3.4028234e38, 1e-45, math.nan, math.inf],
    Field.CPPTYPE_DOUBLE: [0.0, 0.1, -1e300, 5e-324, math.nan, -math.inf],
    # The last string is a marker in Debezium's messages, and means nothing here.
    Field.CPPTYPE_STRING: ["", "a", "b", 'qu"ote\n\0', "żółć 🦀", "__debezium_unavailable_value"],
    # The last number has no name.
    Field.CPPTYPE_ENUM: [0, 1, -2, 77],
}


class Oracle:
    """Knows the types of one descriptor set at a time."""

    def __init__(self) -> None:
        self.pool = descriptor_pool.DescriptorPool()

    def load(self, path: str) -> None:
        self.pool = descriptor_pool.DescriptorPool()
        for file in descriptor_pb2.FileDescriptorSet.FromString(Path(path).read_bytes()).file:
            self.pool.Add(file)

    def write(self, name: str, content: str | int, framing: str, part: str) -> dict[str, Any]:
        """Serializes a message in the text format, or a random message from a seed."""
        message = self._new(name)
        if isinstance(content, str):
            text_format.Parse(content, message)
        else:
            fill(message, random.Random(content), 0)
            message.id = f"random {content:03}"
        bare = message.SerializeToString()
        headers: list[tuple[str, bytes]] = []
        framed = bare
        if framing != "bare":
            settings = {"schema.id.serializer": with_fixed_ids(FRAMINGS[framing]), "subject.name.strategy": topic_subject_name_strategy}
            registry = SchemaRegistryClient.new_client({"url": "mock://"})
            context = SerializationContext("topic", MessageField(part), headers)
            framed = ProtobufSerializer(type(message), registry, settings)(message, context)
            assert framed.endswith(bare)
        return {"bytes": list(framed), "bare": list(bare), "headers": {key: list(value) for key, value in headers}}

    def read(self, name: str, bare: list[int], raw_field: str | None) -> dict[str, Any]:
        """Decodes a message to the record that `hollowcast export` should print, without its null members."""
        message = self._new(name)
        message.ParseFromString(bytes(bare))
        record = {name: value for name, value in of_message(message).items() if value is not None}
        return record | ({raw_field: base64.b64encode(bytes(bare)).decode()} if raw_field else {})

    def _new(self, name: str) -> Any:
        return message_factory.GetMessageClass(self.pool.FindMessageTypeByName(name))()


def with_fixed_ids(framing: Any) -> Any:
    """The mock of the registry would invent another GUID for each message."""

    def frame(payload: bytes, context: Any, schema_id: Any) -> Any:
        schema_id.id, schema_id.guid = 1, uuid.UUID(int=1)
        return framing(payload, context, schema_id)

    return frame


def is_map(field: Any) -> bool:
    return field.message_type is not None and bool(field.message_type.GetOptions().map_entry)


def sample(field: Any, source: random.Random) -> Any:
    if field.type == Field.TYPE_BYTES:
        return source.randbytes(source.randrange(5))
    return source.choice(SAMPLES[field.cpp_type])


def fill(message: Any, source: random.Random, depth: int) -> None:
    """Sets about half of the fields of a message."""
    message.SetInParent()
    name = message.DESCRIPTOR.full_name
    if name == "google.protobuf.Timestamp":
        message.seconds = source.choice([0, -1, 1772582400, -62135596800, 253402300799])
        message.nanos = source.choice([0, 5, 120_000_000, 999_999_999])
    elif name == "google.protobuf.Duration":
        message.FromNanoseconds(source.choice([0, 5, -1_500_000_000, 2**63 - 1, -(2**63)]))
    elif name in JSON_TYPES:
        values: list[Any] = [None, 3, -0.25, "text", True, [], [1, None, {"a": {}}], {"z": None, "b": [False]}]
        chosen = source.sample(values, 3)
        forms = {"Struct": dict(zip("cab", chosen, strict=True)), "ListValue": chosen, "Value": chosen[0]}
        json_format.ParseDict(forms[message.DESCRIPTOR.name], message)
    elif depth < 4:
        for field in message.DESCRIPTOR.fields:
            for _ in range(source.randrange(4 if field.is_repeated else 2)):
                add(message, field, source, depth + 1)


def add(message: Any, field: Any, source: random.Random, depth: int) -> None:
    """Sets a field, or adds an element to it."""
    current = getattr(message, field.name)
    if is_map(field):
        key, value = field.message_type.fields
        if value.message_type:
            fill(current[sample(key, source)], source, depth)
        else:
            current[sample(key, source)] = sample(value, source)
    elif field.message_type:
        fill(current.add() if field.is_repeated else current, source, depth)
    elif field.is_repeated:
        current.append(sample(field, source))
    else:
        setattr(message, field.name, sample(field, source))


def of_message(message: Any) -> Any:
    name = message.DESCRIPTOR.full_name
    if name in JSON_TYPES or name == "google.protobuf.Timestamp":
        # JSON does not tell 3.0 from 3, but the comparison does.
        text = json_format.MessageToJson(message)
        return json.loads(text, parse_float=lambda digits: json.loads(digits.removesuffix(".0")))
    if name == "google.protobuf.Duration":
        return message.ToNanoseconds()
    if message.DESCRIPTOR.file.name == "google/protobuf/wrappers.proto":
        return of_value(message.DESCRIPTOR.fields[0], message.value)
    return {field.name: of_field(message, field) for field in message.DESCRIPTOR.fields}


def of_field(message: Any, field: Any) -> Any:
    value = getattr(message, field.name)
    if is_map(field):
        values = field.message_type.fields[1]
        return {key if isinstance(key, str) else json.dumps(key): of_value(values, value[key]) for key in value}
    if field.is_repeated:
        return [of_value(field, element) for element in value]
    return None if field.has_presence and not message.HasField(field.name) else of_value(field, value)


def of_value(field: Any, value: Any) -> Any:
    if field.message_type:
        return of_message(value)
    if field.enum_type:
        return next((known.name for known in field.enum_type.values if known.number == value), str(value))
    if isinstance(value, bytes):
        return base64.b64encode(value).decode()
    if isinstance(value, float) and not math.isfinite(value):
        return json.dumps(value)
    if field.type == Field.TYPE_FLOAT:
        return shortest_float32(value)
    return value


def shortest_float32(value: float) -> float:
    """Returns the number with the fewest digits that is rounded to the same 32 bits."""
    candidates = (float(f"{value:.{digits}g}") for digits in range(1, 10))
    # A candidate that is rounded up can exceed the largest float.
    fitting = (short for short in candidates if abs(short) < 3.4028236e38)
    return next(short for short in fitting if struct.pack("<f", short) == struct.pack("<f", value))


if __name__ == "__main__":
    oracle = Oracle()
    for line in sys.stdin:
        method, *arguments = json.loads(line)
        print(json.dumps(getattr(oracle, method)(*arguments)), flush=True)
