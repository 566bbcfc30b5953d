"""A field under a serializer of the program reaches consumers only if the program includes it."""

import dataclasses
import threading
from collections.abc import Mapping, Sequence
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from enum import Enum
from ipaddress import IPv4Network
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Any
from uuid import UUID

import pydantic
import pytest
from pydantic import BaseModel, Field, PlainSerializer, create_model, field_serializer, model_serializer

import hollowcast
from hollowcast import Include, InvalidError

if TYPE_CHECKING:
    import asyncio

Masked = Annotated[str, PlainSerializer(lambda _: "***")]
EXCLUDED = "^Item.value is excluded, .*pydantic.dataclasses.dataclass.*Include"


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
    with pytest.raises(InvalidError, match=f"may hide {place}, which.*exclude=True.*Include") as refusal:
        hollowcast.publish("items", [item], key="id")
    assert "secret" not in str(refusal.value)
    assert not any(path.is_file() for path in Path("items").rglob("*"))


def assert_published(item, **options):
    hollowcast.publish("items", [item], key="id", **options)
    assert hollowcast.open("items")[type(item)][1] == item


type MaskedAlias = Masked
Dotted = Annotated[date, PlainSerializer(lambda day: f"{day:%d.%m.%Y}")]
UNDER_A_SERIALIZER = [
    (Masked, "secret", None),
    (Masked, "", None),
    (Masked | None, None, None),
    (MaskedAlias, "secret", None),
    (list[Masked] | None, ["secret"], None),
    (Sequence[Masked], ["secret"], None),
    (dict[str, Masked], {"a": "secret"}, None),
    (dict[Masked, bool], {"secret": True}, None),
    (Annotated[str, pydantic.WrapSerializer(lambda text, inner: inner(text))], "secret", None),
    (Annotated[Masked, pydantic.AfterValidator(str.strip)], "secret", None),
    (Annotated[Masked, pydantic.PlainValidator(str)], "secret", None),
    (bytes, b"\xff", len),
    (int, 47, lambda _: "4**7"),
    (float, 4.5, lambda rating: round(rating, 1)),
    (float, 4.27, lambda rating: round(rating, 1)),
    (Decimal, Decimal("19.99"), float),
    (list[date], [date(1980, 3, 4)], len),
    (Owner, Owner(id=7, mail="secret"), lambda owner: owner.id),
    (Any, {"token": "secret"}, list),
]


@pytest.mark.parametrize(("annotation", "value", "serialize"), UNDER_A_SERIALIZER)
def test_a_field_is_refused_whatever_its_value_until_it_is_included(annotation, value, serialize):
    assert_refused(item_of(annotation, value, serialize))
    assert_published(item_of(Annotated[annotation, Include], value, serialize))


@pytest.mark.parametrize(
    ("annotation", "value", "serialize"),
    [
        (date, date(2024, 2, 29), lambda day: f"{day:%d %B %Y}"),
        (datetime | None, datetime(2026, 3, 1, 5, 6, 7, 8, UTC), lambda at: int(at.timestamp())),
        (list[Dotted], [date(2026, 3, 4)], None),
        (timedelta, timedelta(minutes=2), timedelta.total_seconds),
        (Grade, Grade.BAD, lambda grade: grade.name.lower()),
        (list[Annotated[Grade, PlainSerializer(str)]], [Grade.BAD], None),
        (bool, True, lambda flag: "yes" if flag else "no"),
        (UUID, UUID(int=77), None),
        (IPv4Network, IPv4Network("10.0.0.0/8"), None),
        (pydantic.IPvAnyNetwork, IPv4Network("10.0.0.0/8"), None),
        (Sequence[int], [1], None),
        (Mapping[str, int], {"serialization": 1}, None),
        (pydantic.SerializeAsAny[Owner], Owner(id=7, mail="open"), None),
        (Annotated[str, pydantic.PlainValidator(str)], "open", None),
    ],
)
def test_a_time_a_bool_an_enum_and_the_serializers_of_pydantic_need_no_mark(annotation, value, serialize):
    assert_published(item_of(annotation, value, serialize))


def test_a_mask_for_several_kinds_of_fields_does_not_format_a_date():
    class Item(BaseModel):
        id: int
        value: date
        salary: int = Field(exclude=True)

        @field_serializer("value", "salary")
        def mask(self, value):
            return "***"

    assert_refused(Item(id=1, value=date(1980, 3, 4), salary=5))


class Employee(BaseModel):
    id: int
    name: Annotated[str, Include()]
    salary: int
    is_admin: bool = False
    token: str = Field("", exclude=True)
    boss: Employee | None = None

    @model_serializer
    def public(self):
        return {"id": self.id, "url": f"/staff/{self.id}"}


def test_a_serializer_of_the_model_may_hide_all_but_the_key():
    employee = Employee(id=1, name="Ada", salary=1, boss=Employee(id=2, name="Bo", salary=2))
    assert_refused(employee, "Employee.salary, Employee.is_admin, Employee.boss")
    with pytest.raises(InvalidError, match=r"Employee.id, .*include_fields=\[Employee\]"):
        hollowcast.publish("items", [item_of(Employee, employee)], key="id", include_fields=[Owner])
    assert_published(employee, include_fields=Employee)


def test_including_a_class_does_not_include_a_field_with_its_own_serializer():
    class Item(Employee):
        value: Masked

    item = Item(id=1, name="Ada", salary=1, value="secret")
    with pytest.raises(InvalidError, match="may hide Item.value, which"):
        hollowcast.publish("items", [item], key="id", include_fields=[Item, Employee])


def test_a_nested_class_is_included_by_itself():
    class Temp(Employee):
        pass

    temp, included = Temp(id=2, name="Bo", salary=2), [Temp, Employee]
    with pytest.raises(InvalidError, match="may hide Item.value, which"):
        hollowcast.publish("items", [item_of(Temp, temp, str)], key="id", include_fields=included)
    assert_published(item_of(list[Temp], [temp]), include_fields=included)


@pytest.mark.parametrize("decorate", [dataclasses.dataclass, pydantic.dataclasses.dataclass])
def test_a_dataclass_is_checked_also_within_a_model(decorate):
    @decorate
    class Login:
        id: int
        word: Masked

    @decorate
    class Open:
        id: int
        word: Annotated[Masked, Include] | None

    assert_refused(Login(1, "secret"), "Login.word")
    assert_refused(item_of(list[Login], [Login(1, "secret")]), "Login.word")
    assert_published(item_of(Open, Open(1, "open")))


def test_an_exclusion_in_a_plain_dataclass_is_not_ignored():
    @dataclasses.dataclass
    class Item:
        id: int
        value: Annotated[str, Field(exclude=True)]

    with pytest.raises(InvalidError, match=EXCLUDED):
        hollowcast.publish("items", [Item(1, "secret")], key="id")


@pytest.mark.parametrize(
    ("annotation", "problem"),
    [(Masked, "may hide Item.value"), (Annotated[str, Field(exclude=True)], EXCLUDED)],
)
def test_a_field_that_pydantic_cannot_describe_does_not_end_the_check(annotation, problem):
    @dataclasses.dataclass
    class Item:
        id: int
        value: annotation
        done: threading.Event = dataclasses.field(init=False, default_factory=threading.Event)

    @dataclasses.dataclass
    class Task(Item):
        loop: asyncio.EventLoop | None = dataclasses.field(init=False, default=None)

    with pytest.raises(InvalidError, match=problem):
        hollowcast.publish("items", [Item(1, "secret")], key="id")
    with pytest.raises(InvalidError, match="cannot describe Task.*asyncio"):
        hollowcast.publish("items", [Task(1, "secret")], key="id")


def test_a_dataclass_without_marks_need_not_suit_pydantic():
    @dataclasses.dataclass
    class Task:
        id: int
        owner: Owner
        loop: asyncio.EventLoop | None = dataclasses.field(init=False, default=None)

    assert_published(Task(1, Owner(id=7, mail="open")))


def test_a_plain_dataclass_that_extends_one_of_pydantic_has_the_fields_of_both():
    @pydantic.dataclasses.dataclass
    class Base:
        id: int

    @pydantic.dataclasses.dataclass
    class Login(Base):
        value: str = Field(exclude=True)

    @dataclasses.dataclass
    class Item(Login):
        price: int = 0

    @dataclasses.dataclass
    class Card(Base):
        value: Masked

    @dataclasses.dataclass
    class Offer(Base):
        price: int = 0

    with pytest.raises(InvalidError, match=EXCLUDED):
        hollowcast.publish("items", [Item(1, "secret")], key="id")
    assert_refused(Card(1, "secret"), "Card.value")
    assert_published(Offer(1, 5))


@pytest.mark.parametrize("method", ["model_dump", "model_dump_json", "dict", "json"])
def test_an_overridden_dump_is_a_serializer_of_the_model(method):
    def without_value(self):
        return getattr(BaseModel, method)(self, exclude={"value"})

    base = type("Base", (BaseModel,), {"__module__": __name__, method: without_value})
    item = create_model("Item", __base__=base, id=int, value=str)(id=1, value="secret")
    assert_refused(item)
    assert_published(item, include_fields=type(item))


@pytest.mark.filterwarnings("ignore:`json_encoders` is deprecated")
def test_the_encoders_of_a_model_count():
    @dataclasses.dataclass
    class Login:
        word: str

    def item(encoded, value):
        settings = {"json_encoders": {encoded: lambda _: "***"}}
        return create_model("Item", __config__=settings, id=int, value=type(value))(id=1, value=value)

    assert_refused(item(str, "secret"))
    assert_refused(item(Owner, Owner(id=7, mail="secret")))
    assert_refused(item(str, Login("secret")), "Login.word")
    assert_published(item(date, date(2026, 3, 4)))


@pytest.mark.parametrize("annotation", [pydantic.SecretStr, pydantic.Secret[str], Any])
def test_a_secret_is_refused(annotation):
    value = pydantic.SecretStr("secret") if annotation is Any else "secret"
    with pytest.raises(InvalidError, match="Item.value"):
        hollowcast.publish("items", [item_of(annotation, value)], key="id")


def test_an_excluded_field_and_dumped_dicts_need_no_mark():
    class Item(BaseModel):
        id: int
        value: Annotated[Masked, Include]
        token: Masked = Field("", exclude=True)

    item = Item(id=1, value="open", token="secret")
    hollowcast.publish("masked", [item.model_dump()], key="id")
    assert hollowcast.open("masked")["Masked"][1] == {"id": 1, "value": "***"}
    hollowcast.publish("items", [item], key="id")
    assert hollowcast.open("items")["Item"][1] == {"id": 1, "value": "open"}
