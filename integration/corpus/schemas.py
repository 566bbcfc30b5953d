"""Random schemas of Cap'n Proto, and random records for them as JSON."""

import base64
import random
from dataclasses import dataclass, field
from typing import Any

INTEGERS = [f"{sign}Int{bits}" for sign in ("", "U") for bits in (8, 16, 32, 64)]
KEYS = [*INTEGERS, "Bool", "Text", "Data", "Colour"]
SCALARS = [*KEYS, "Float32", "Float64", "Void"]
COLOURS = ["red", "green", "blue"]
DEFAULTS = dict.fromkeys(INTEGERS, "7") | {"Bool": "true", "Float32": "1.5", "Text": '"x"', "Colour": "blue"}

HEAD = """@0xd1c0a5e5b1a2c3d4;
using H = import "/hollowcast.capnp";
enum Colour { red @0; green @1; blue @2; }
"""


@dataclass
class Field:
    """A value, or with the shape `group`, `union` or `optional` a group of fields."""

    name: str
    shape: str | Struct
    depth: int = 0
    """The number of lists around the shape."""
    members: list[Field] = field(default_factory=list)
    suffix: str = ""
    """A default or an annotation."""


@dataclass
class Struct:
    name: str
    fields: list[Field]
    key: list[str] | None = None


def text_of(types: list[Struct]) -> str:
    """Writes a schema file."""
    structs: dict[str, str] = {}

    def declare(struct: Struct) -> str:
        ordinals = iter(range(10_000))

        def line(member: Field) -> str:
            inner = " ".join(map(line, member.members))
            if member.shape == "group":
                return f"{member.name} :group {{ {inner} }}"
            if member.shape in ("union", "optional"):
                return f"{member.name} :group {{ union {{ {inner} }} }}"
            shape = member.shape if isinstance(member.shape, str) else declare(member.shape)
            shape = "List(" * member.depth + shape + ")" * member.depth
            return f"{member.name} @{next(ordinals)} :{shape} {member.suffix};"

        key = "" if struct.key is None else f"$H.key({struct.key})".replace("'", '"')
        structs[struct.name] = f"struct {struct.name} {key} {{ {' '.join(map(line, struct.fields))} }}\n"
        return struct.name

    for struct in types:
        declare(struct)
    return HEAD + "".join(structs.values())


def optional(name: str, shape: str) -> Field:
    return Field(name, "optional", members=[Field("none", "Void"), Field("value", shape)])


class Generator:
    def __init__(self, seed: int) -> None:
        self.random = random.Random(seed)
        self.names = 0

    def name(self, stem: str) -> str:
        self.names += 1
        return f"{stem}{self.names}"

    def field(self, levels: int = 3, in_union: bool = False) -> Field:
        name, pick = self.name("f"), self.random.choice
        kind = pick(["scalar", "default", "list", "optional"] + ["struct", "group", "union"] * (levels > 0))
        if kind == "default":
            shape = pick(list(DEFAULTS))
            return Field(name, shape, suffix=f"= {DEFAULTS[shape]}")
        if kind == "optional" or kind == "union" and in_union:
            # Cap'n Proto refuses some unions with numbers within other unions.
            return optional(name, "Text" if in_union else pick(SCALARS[:-1]))
        if kind in ("scalar", "list"):
            return Field(name, pick(SCALARS), depth=pick([1, 1, 2]) * (kind == "list"))
        in_union = kind == "union" or kind == "group" and in_union
        members = [self.field(levels - 1, in_union) for _ in range(self.random.randint(2, 4))]
        if kind == "struct":
            return Field(name, Struct(self.name("S"), members), depth=pick([0, 1, 2]))
        return Field(name, kind, members=members)

    def record(self, fields: list[Field]) -> dict[str, Any]:
        return {member.name: self.value(member, member.depth) for member in fields}

    def value(self, of: Field, depth: int) -> Any:
        if depth > 0:
            return [self.value(of, depth - 1) for _ in range(self.random.choice([0, 1, 2, 9]))]
        if isinstance(of.shape, Struct):
            return self.record(of.shape.fields)
        if of.shape == "group":
            return self.record(of.members)
        if of.shape == "union":
            return self.record([self.random.choice(of.members)])
        if of.shape == "optional":
            return self.value(self.random.choice(of.members), 0)
        return self.scalar(of.shape)

    def scalar(self, shape: str) -> Any:
        pick = self.random.choice
        if shape in INTEGERS:
            bits = int(shape.partition("Int")[2])
            low = 0 if shape.startswith("U") else -(1 << bits - 1)
            small = self.random.randint(max(low, -3), 9)
            return pick([low, low + (1 << bits) - 1, small, small, low + self.random.getrandbits(bits)])
        if shape in ("Float32", "Float64"):
            return pick([0.0, -2.5, 0.1, 1e30, "NaN", "-Infinity", self.random.randint(-999, 999) / 8])
        if shape == "Text":
            return "".join(self.random.choices("ab é\x01%", k=pick([0, 1, 2, 3, 12])))
        if shape == "Data":
            return base64.b64encode(bytes(self.random.choices([0, 1, 255], k=pick([0, 1, 2, 9])))).decode()
        choices: dict[str, list[Any]] = {"Bool": [False, True], "Colour": list(COLOURS), "Void": [None]}
        return pick(choices[shape])
