"""The columns that writers have, the fields that readers name, and a plain model of a dataset."""

from collections.abc import Iterable
from dataclasses import dataclass, replace
from typing import Any

Record = dict[str, Any]


@dataclass(frozen=True)
class Column:
    name: str
    type: str
    is_nullable: bool = False
    members: tuple[Column, ...] = ()


ID, TITLE, PRICE = Column("id", "Int64"), Column("title", "Text"), Column("price", "Int64")
STOCK, QUOTA = Column("stock", "Int64", is_nullable=True), Column("quota", "Int64")
WIDTH, UNIT, DEPTH = Column("width", "Int64"), Column("unit", "Text"), Column("depth", "Int64")


def size(*members: Column) -> Column:
    return Column("size", "struct", members=members)


SIZE = size(WIDTH, UNIT)

# The probes for Rust, Go and Java have a type with each of these names.
SHAPES = {
    "Base": (ID, TITLE, PRICE, STOCK, SIZE),
    "Reordered": (size(UNIT, WIDTH), STOCK, PRICE, TITLE, ID),
    "WithQuota": (ID, TITLE, QUOTA, PRICE, STOCK, SIZE),
    "WithDepth": (ID, TITLE, PRICE, STOCK, size(WIDTH, DEPTH, UNIT)),
    "NoTitle": (ID, PRICE, STOCK, SIZE),
    "NoPrice": (ID, TITLE, STOCK, SIZE),
    "NoStock": (ID, TITLE, PRICE, SIZE),
    "NoPriceNoTitle": (ID, STOCK, SIZE),
    "NoWidth": (ID, TITLE, PRICE, STOCK, size(UNIT)),
    "NoUnit": (ID, TITLE, PRICE, STOCK, size(WIDTH)),
    "NoSize": (ID, TITLE, PRICE, STOCK),
    "TitleAsName": (ID, replace(TITLE, name="name"), PRICE, STOCK, SIZE),
    "PriceAsCost": (ID, TITLE, replace(PRICE, name="cost"), STOCK, SIZE),
    "NullablePrice": (ID, TITLE, replace(PRICE, is_nullable=True), STOCK, SIZE),
    "RequiredStock": (ID, TITLE, PRICE, replace(STOCK, is_nullable=False), SIZE),
    "FloatPrice": (ID, TITLE, replace(PRICE, type="Float64"), STOCK, SIZE),
    "SmallPrice": (ID, TITLE, replace(PRICE, type="Int32"), STOCK, SIZE),
    "SnakeCase": (ID, TITLE, PRICE, STOCK, SIZE, replace(PRICE, name="unit_price")),
    "CamelCase": (ID, TITLE, PRICE, STOCK, SIZE, replace(PRICE, name="unitPrice")),
}

# The fields that each reading program names. The probes for Rust and Java have a type for each program.
PROGRAMS = {
    "Shop": {"title": "Text", "price": "Int64", "stock": "Int64"},
    "Parcels": {"size.width": "Int64", "size.unit": "Text"},
    "Quotas": {"quota": "Int64"},
    "Depths": {"size.depth": "Int64"},
    "Labels": {"name": "Text"},
    "Cents": {"price": "Float64"},
}

# The programs of prices.py whose code and check are generated, with the price that they are generated from.
GENERATED = {"generated": "Int64 required", "nullable": "Int64 optional"}

NUMBERS = ("price", "cost", "stock", "quota", "width", "depth", "unit_price", "unitPrice")


def records_of(columns: tuple[Column, ...], serial: int, count: int = 2) -> list[Record]:
    """No value is 0 or empty. Among few records, none equals that of another column, record or `serial`."""

    def value(column: Column, id: int) -> Any:
        if column.members:
            return {member.name: value(member, id) for member in column.members}
        if column == ID:
            return id
        if column.is_nullable and id == 2:
            return None
        if column.type == "Text":
            return f"{column.name}-{serial}-{id}"
        number = 100 * serial + 10 * NUMBERS.index(column.name) + id
        return number + 0.5 if column.type == "Float64" else number

    return [{column.name: value(column, id) for column in columns} for id in range(1, count + 1)]


def declaration(price: str | None) -> str:
    """Returns the lines for `publish --declare`, given the type and the presence of the price."""
    key = "table Item Item id\nstruct Item\nfield id Int64 required\n"
    return f"{key}field price {price}\n" if price else key


def fields_of(columns: tuple[Column, ...]) -> dict[str, str]:
    """Returns the type of each field that holds a value, by its dotted name."""
    nested = {f"{column.name}.{member.name}": member.type for column in columns for member in column.members}
    return {column.name: column.type for column in columns if not column.members} | nested


def grouped(options: Iterable[str]) -> dict[str, list[str]]:
    """Turns `allow-missing=a` and `allow-missing=b` into `{"allow_missing": ["a", "b"]}`. A switch has no values."""
    groups: dict[str, list[str]] = {}
    for name, _, value in (option.partition("=") for option in options if option):
        groups.setdefault(name.replace("-", "_"), []).extend([value] if value else [])
    return groups


def value_at(record: Record, field: str) -> Any:
    value: Any = record
    for name in field.split("."):
        value = (value or {}).get(name)
    return value


@dataclass(frozen=True)
class Version:
    fields: dict[str, str]
    """Those of the stored schema, with their types."""
    filled: frozenset[str]
    records: list[Record]

    @property
    def unfilled(self) -> set[str]:
        return set(self.fields) - self.filled

    def fits(self, program: str) -> bool:
        return PROGRAMS[program].items() <= self.fields.items()

    def after(self, columns: tuple[Column, ...], records: list[Record]) -> Version:
        """The schema keeps each field that it ever had. Only a wider type replaces a stored one."""
        own = fields_of(columns)
        wider = {field: type for field, type in own.items() if type == "Float64"}
        return Version(own | self.fields | wider, frozenset(own), records)

    def breaks(self, older: Version) -> bool:
        return not older.fields.items() <= self.fields.items()

    def rolled_back_to(self, older: Version) -> Version:
        return older if self.breaks(older) else replace(older, fields=self.fields)


NOTHING = Version({}, frozenset(), [])
