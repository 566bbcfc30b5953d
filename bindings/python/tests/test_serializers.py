"""A value that a serializer hides reaches no consumer. One that it only formats is published as it is."""

import dataclasses
import hashlib
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from enum import Enum
from ipaddress import IPv4Network
from pathlib import Path
from typing import Annotated, Any
from uuid import UUID

import pydantic
import pytest
from pydantic import BaseModel, Field, PlainSerializer, create_model, field_serializer, model_serializer

import hollowcast
from hollowcast import InvalidError

Masked = Annotated[str, PlainSerializer(lambda _: "***")]


class Grade(Enum):
    GOOD = 1
    BAD = 2


class Owner(BaseModel):
    id: int
    mail: str


def item_of(annotation, value, serialize=None):
    if serialize:
        annotation = Annotated[annotation, PlainSerializer(serialize, when_used="json")]
    return create_model("Item", id=int, value=annotation)(id=1, value=value)


def assert_refused(item, place="Item.value"):
    with pytest.raises(InvalidError, match=f"{place} is hidden by a serializer.*exclude=True") as refusal:
        hollowcast.publish("items", [item], key="id")
    assert "secret" not in str(refusal.value)
    assert not any(path.is_file() for path in Path("items").rglob("*"))


def assert_published(item):
    hollowcast.publish("items", [item], key="id")
    assert hollowcast.open("items")[type(item)][1] == item


@pytest.mark.parametrize(
    ("annotation", "value", "serialize"),
    [
        (Masked, "secret", None),
        (Masked, "!?", None),
        (list[Masked] | None, ["secret"], None),
        (dict[str, Masked], {"a": "secret"}, None),
        (str, "secret", lambda text: text[-4:]),
        (str, "secret", lambda text: hashlib.sha256(text.encode()).hexdigest()),
        (bytes, b"secret", len),
        (int, 4111111111111234, lambda number: f"****{number % 10000}"),
        (float, 52.5163, round),
        (bool, True, lambda _: "hidden"),
        (date, date(1980, 3, 4), lambda day: day.year),
        (date, date(1980, 3, 4), lambda day: f"{day:%d.%m.}"),
        (Grade, Grade.BAD, lambda _: "hidden"),
        (timedelta, timedelta(1), lambda _: None),
        (list[str], ["open", "secret"], lambda texts: texts[:1]),
        (Owner, Owner(id=7, mail="secret"), lambda owner: owner.id),
        (Any, {"token": "secret"}, list),
    ],
)
def test_a_hidden_value_is_refused(annotation, value, serialize):
    assert_refused(item_of(annotation, value, serialize))


@pytest.mark.parametrize(
    ("annotation", "value", "serialize"),
    [
        (date, date(2024, 2, 29), lambda day: f"{day:%d %B %Y}"),
        (date, date.max, lambda day: day.toordinal()),
        (datetime, datetime(2026, 3, 1, 5, 6, 7, 8, UTC), lambda at: int(at.timestamp())),
        (list[date], [date(2026, 3, 4)], lambda days: [f"{day:%x}" for day in days]),
        (timedelta, timedelta(minutes=2), timedelta.total_seconds),
        (Grade, Grade.BAD, lambda grade: grade.name.lower()),
        (bool, True, lambda flag: "yes" if flag else "no"),
        (Decimal, Decimal("1234.5"), lambda price: f"${price:,.2f}"),
        (Decimal, Decimal("19.99"), float),
        (float, 0.126789, lambda share: round(share, 3)),
        (int, 1950, lambda cents: cents / 100),
        (UUID, UUID(int=77), lambda id: id.hex),
        (IPv4Network, IPv4Network("10.0.0.0/8"), lambda network: network.exploded),
        (bytes, b"\xff\x00", bytes.hex),
        (str, " Tea pot", lambda text: text.strip().upper()),
        (set[str], {"b", "a"}, lambda texts: ",".join(sorted(texts))),
        (Masked | None, None, None),
    ],
)
def test_a_formatted_value_is_published_as_it_is(annotation, value, serialize):
    assert_published(item_of(annotation, value, serialize))


def test_each_record_is_checked():
    class Item(BaseModel, frozen=True):
        id: int
        value: str

        @field_serializer("value")
        def mask(self, value):
            return "***" if self.id > 1 else value

    assert_refused(Item(id=2, value="secret"))
    with pytest.raises(InvalidError, match="Item:2: Item.value is hidden"):
        hollowcast.publish("items", [Item(id=1, value="open"), Item(id=2, value="secret")], key="id")


def test_a_serializer_of_the_model_may_rename_a_field_but_not_drop_it():
    class Item(BaseModel):
        id: int
        value: str

        @model_serializer
        def write(self):
            return {"id": self.id} if self.value == "secret" else {"ID": self.id, "text": self.value}

    assert_refused(Item(id=1, value="secret"))
    assert_published(Item(id=1, value="open"))


def test_a_serializer_gets_the_names_that_its_model_asks_for():
    class Item(BaseModel, serialize_by_alias=True):
        id: int
        value: str = Field(serialization_alias="Text")
        hint: str = Field("secret", serialization_alias="Hint")

        @model_serializer(mode="wrap")
        def write(self, handler):
            data = handler(self)
            return data | {"Text": data["Text"].replace("secret", "***")}

    assert_refused(Item(id=1, value="secret"))
    assert_published(Item(id=1, value="open"))


@pytest.mark.parametrize("decorate", [dataclasses.dataclass, pydantic.dataclasses.dataclass])
def test_a_dataclass_is_checked_also_within_a_model(decorate):
    @decorate
    class Login:
        id: int
        word: Masked

    assert_refused(Login(1, "secret"), "Login.word")
    assert_refused(item_of(list[Login], [Login(1, "secret")]), "Login.word")


def test_an_exclusion_in_a_plain_dataclass_is_not_ignored():
    @dataclasses.dataclass
    class Item:
        id: int
        value: Annotated[str, Field(exclude=True)]

    assert_refused(Item(1, "secret"))


@pytest.mark.filterwarnings("ignore:`json_encoders` is deprecated")
def test_the_encoders_of_a_model_count():
    cls = create_model("Item", __config__={"json_encoders": {str: lambda _: "***"}}, id=int, value=str)
    assert_refused(cls(id=1, value="secret"))


def test_bytes_without_json_do_not_stop_the_check():
    cls = create_model("Item", id=int, data=bytes, value=Masked)
    assert_refused(cls(id=1, data=b"\xff", value="secret"))
    assert_published(cls(id=1, data=b"\xff", value=""))


@pytest.mark.parametrize("annotation", [pydantic.SecretStr, pydantic.Secret[str], Any])
def test_a_secret_is_refused(annotation):
    value = pydantic.SecretStr("secret") if annotation is Any else "secret"
    with pytest.raises(InvalidError, match="Item.value"):
        hollowcast.publish("items", [item_of(annotation, value)], key="id")


def test_the_remedies_work():
    class Item(BaseModel):
        id: int
        value: Masked
        token: Masked = Field("", exclude=True)

    hollowcast.publish("masked", [Item(id=1, value="secret").model_dump()], key="id")
    assert hollowcast.open("masked")["Masked"][1] == {"id": 1, "value": "***"}
    hollowcast.publish("items", [Item(id=1, value="", token="secret")], key="id")
    assert hollowcast.open("items")["Item"][1] == {"id": 1, "value": ""}
