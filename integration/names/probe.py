"""The readers in Python for table.py, which describes arguments and output."""

import sys
from dataclasses import make_dataclass
from typing import Any

import hollowcast
from pydantic import AliasChoices, BaseModel, ConfigDict, Field
from pydantic.alias_generators import to_camel


class Alias(BaseModel):
    model_config = ConfigDict(alias_generator=to_camel)
    id: int
    unit_price: int = 0


class AliasOrName(Alias):
    model_config = ConfigDict(populate_by_name=True)


class NameOnly(Alias):
    model_config = ConfigDict(validate_by_name=True, validate_by_alias=False)


class Choices(BaseModel):
    id: int
    unit_price: int = Field(0, validation_alias=AliasChoices("Unit Price", "cost"))


CLASSES: dict[str, Any] = {
    "snake": make_dataclass("Item", [("id", int), ("unit_price", int, 0)]),
    "camel": make_dataclass("Item", [("id", int), ("unitPrice", int, 0)]),
    "alias": Alias,
    "alias-or-name": AliasOrName,
    "name-only": NameOnly,
    "choices": Choices,
}


def read(reader: str, url: str) -> str:
    cls = CLASSES.get(reader)
    required = cls or (["unitPrice"] if reader == "require" else [])
    with hollowcast.open(url, require={"Item": required}) as items:
        table = items["Item"]
        if cls:
            price = getattr(table.select(cls)[1], "unitPrice" if reader == "camel" else "unit_price")
        else:
            price = (table.select("unitPrice") if reader == "select" else table)[1].get("unitPrice", 0)
        return f"{price}\t{','.join(items.status().unfilled_fields)}"


for request in sys.argv[1:]:
    try:
        print(read(*request.split("=")))
    except hollowcast.InvalidError as error:
        print(f"error\t{error}".replace("\n", " "))
