"""The names and the types that only pydantic knows. Its own `model_validate` gives the expected objects."""

from dataclasses import make_dataclass
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from pathlib import Path
from typing import Annotated, Literal

import pydantic
import pytest
from pydantic import AliasChoices, AliasPath, Field, HttpUrl, create_model
from pydantic.alias_generators import to_camel

import hollowcast
from hollowcast import InvalidError

pytestmark = pytest.mark.filterwarnings("ignore::hollowcast.NoteWarning")


def publish(record, **options):
    return hollowcast.publish("items", [{"id": 1, **record}], type="Item", key="id", **options)


@pytest.mark.parametrize(
    "settings", [{"populate_by_name": True}, {"validate_by_name": True, "validate_by_alias": False}]
)
def test_a_model_reads_its_own_names_beside_its_aliases(settings):
    class Size(pydantic.BaseModel, alias_generator=to_camel, **settings):
        in_cm: int = 0

    class Item(pydantic.BaseModel, alias_generator=to_camel, **settings):
        is_blocked: bool = False
        box_sizes: list[Size] = []

    record = {"is_blocked": True, "box_sizes": [{"in_cm": 3}]}
    publish({})
    publish(record)
    items = hollowcast.open("items", require=Item)
    assert items[Item][1] == Item.model_validate(record) != Item()
    assert items.status().unfilled_fields == []
    hollowcast.rollback("items", 1)
    items.refresh()
    assert items.status().unfilled_fields == ["Item.BoxSizes.in_cm", "Item.box_sizes", "Item.is_blocked"]


def test_a_missing_field_is_reported_until_it_arrives_under_any_of_its_names():
    cls = create_model("Item", id=int, price=(int, Field(0, validation_alias=AliasChoices("net", "price"))))
    publish({})
    items = hollowcast.open("items", require=cls)
    assert items.status().unfilled_fields == ["Item.net"]
    publish({"price": 5})
    items.refresh()
    assert (items[cls][1].price, items.status().unfilled_fields) == (5, [])


def test_the_first_name_with_a_value_counts():
    cls = create_model("Item", price=(int, Field(validation_alias=AliasChoices("net", "price", "text"))))
    publish({"price": 5, "text": "x"})
    publish({"price": 5, "text": "x", "net": 0})
    items = hollowcast.open("items", require=cls)
    assert items[cls][1].price == 0
    hollowcast.rollback("items", 1)
    items.refresh()
    assert items[cls][1].price == 5
    with pytest.warns(hollowcast.NoteWarning):
        publish({"price": None, "text": "x", "net": None})
    hollowcast.unpin("items", 4)
    with pytest.raises(InvalidError, match="Item.price is stored as Text"):
        hollowcast.open("items")[cls][1]


class Cat(pydantic.BaseModel):
    kind: Literal["cat"]


class Dog(pydantic.BaseModel):
    kind: Literal["dog"]
    nap: timedelta


@pytest.mark.parametrize(
    ("annotation", "value"),
    [
        (HttpUrl, "https://example.com/a"),
        (list[HttpUrl] | None, ["https://example.com"]),
        (set[HttpUrl], ["https://example.com"]),
        (dict[str, HttpUrl], {"home": "https://example.com"}),
        (tuple[float, float], [1.5, 2.5]),
        (frozenset[tuple[int, int]], [[1, 2]]),
        (int | str, "a"),
        (Literal[1, "a"], "a"),
        (Cat | Dog, {"kind": "cat"}),
        (pydantic.SecretStr, "a"),
        (pydantic.PastDate, "2001-02-03"),
        (pydantic.RootModel[list[int]], [1]),
        (pydantic.JsonValue, {"a": [1]}),
        (Path, "/a"),
    ],
)
def test_pydantic_validates_other_types(annotation, value):
    cls = create_model("Item", id=int, value=annotation)
    publish({"value": value})
    item = hollowcast.open("items", require=cls)[cls][1]
    assert item == cls.model_validate({"id": 1, "value": value})
    with pytest.raises(InvalidError, match="Item.value has the type .* cannot be stored"):
        hollowcast.publish("copy", [item], key="id")


def test_pydantic_gets_durations_with_their_unit_and_tuples_as_tuples():
    publish({"pet": {"kind": "dog", "nap": 500}, "at": [1, 2]}, columns={"pet.nap": "duration(ms)"})
    cls = create_model("Item", pet=Cat | Dog, at=(tuple[int, int], Field(strict=True)))
    item = hollowcast.open("items")[cls][1]
    assert (item.pet.nap, item.at) == (timedelta(milliseconds=500), (1, 2))


def test_require_refuses_an_unfilled_field_of_such_a_type():
    publish({})
    publish({"url": "no URL"})
    needy, lenient = (create_model("Item", url=each) for each in (HttpUrl, int | HttpUrl | None))
    items = hollowcast.open("items", require=needy)
    with pytest.raises(pydantic.ValidationError, match="url"):
        items[needy][1]
    hollowcast.rollback("items", 1)
    with pytest.raises(InvalidError, match=r"Item.url: found null; add `\| None`"):
        items.refresh()
    assert hollowcast.open("items", require=lenient)[lenient][1].url is None


@pytest.mark.parametrize(
    ("field", "reason"),
    [
        (pydantic.Json, "decode"),
        (tuple[pydantic.Base64Bytes, int], "decode"),
        (int | pydantic.Json[list[int]], "decode"),
        ((int, Field(validation_alias=AliasPath("value", 0))), "one plain name"),
    ],
)
def test_decoders_and_paths_are_refused(field, reason):
    publish({"value": "1"})
    with pytest.raises(InvalidError, match=f"Item.value .*{reason}"):
        hollowcast.open("items", require=create_model("Item", value=field))


def publish_object(**values):
    """Unlike those of a dict, the numbers and bools of such a class cannot be null."""
    cls = make_dataclass("Item", [("id", int), *((name, type(each)) for name, each in values.items())])
    hollowcast.publish("items", [cls(1, **values)], key="id", allow_missing=["blocked", "is_blocked"])


@pytest.mark.parametrize(("old", "new"), [(True, False), (False, True)])
def test_names_that_the_version_does_not_fill_are_tried_last(old, new):
    choices = AliasChoices("is_blocked", "blocked")
    cls = create_model("Item", is_blocked=(bool, Field(validation_alias=choices)))
    publish_object(blocked=old)
    items = hollowcast.open("items", require=cls, indexes="Item.id")
    table, index = items[cls], items.index("Item.id").select(cls)

    def found():
        items.refresh()
        single = [table[1], table.get(1), index.get(1)]
        return {each.is_blocked for each in [*single, *table.get_many([1]), *table.find(), *table.values()]}

    publish_object(is_blocked=new)
    assert found() == {new}
    renamed = items.state()
    hollowcast.rollback("items", 1)
    assert found() == {old}
    assert renamed[cls][1].is_blocked == new


@pytest.mark.parametrize("extra", ["ignore", "forbid"])
def test_a_union_does_not_see_the_members_that_a_record_lacks(extra):
    class Percent(pydantic.BaseModel, extra=extra):
        code: str
        percent: int = 10

    class Plain(pydantic.BaseModel, extra=extra):
        code: str

    class Gift(pydantic.BaseModel, extra=extra):
        gift: str
        note: str | None

    cls = create_model("Item", id=int, deal=Percent | Plain | Gift)
    deals = [
        {"code": "a"},
        {"code": "b", "percent": 5},
        {"gift": "c", "note": None},
        {"gift": "d", "note": "e"},
    ]
    rows = [{"id": id, "deal": deal} for id, deal in enumerate(deals)]
    hollowcast.publish("items", rows, type="Item", key="id")
    assert hollowcast.open("items", require=cls)[cls].find() == [cls.model_validate(row) for row in rows]


@pytest.mark.parametrize("is_in_union", [False, True])
def test_a_name_that_the_model_does_not_accept_is_an_error(is_in_union):
    class User(pydantic.BaseModel, alias_generator=to_camel):
        name: str
        is_blocked: bool = False

    cls = create_model("Item", user=User | str if is_in_union else User)
    publish({"user": {"name": "a", "is_blocked": True}})
    with pytest.raises(InvalidError, match="User.is_blocked cannot be read.*populate_by_name"):
        hollowcast.open("items")[cls][1]
    with pytest.raises(InvalidError, match="User.is_blocked cannot be read.*populate_by_name"):
        hollowcast.open("items", require=cls)


def test_such_a_name_without_a_default_is_an_error():
    publish({"unit_price": 1})
    with pytest.raises(InvalidError, match="Item.unit_price cannot be read.*populate_by_name"):
        hollowcast.open("items")[create_model("Item", unit_price=(int, Field(alias="unitPrice")))]


def test_require_refuses_an_unfilled_field_that_breaks_a_limit():
    publish_object()
    publish_object(price=5)
    publish({"price": 5, "tags": ["a"]})
    hollowcast.rollback("items", 1)
    for name, field, limit in [
        ("price", pydantic.PositiveInt, "null"),
        ("tags", (list[str], Field(min_length=1)), "min_length=1"),
    ]:
        with pytest.raises(InvalidError, match=f"Item.{name}: .* {limit}"):
            hollowcast.open("items", require=create_model("Item", **{name: field}))
    optional = create_model("Item", price=pydantic.PositiveInt | None)
    assert hollowcast.open("items", require=optional)[optional][1].price is None
    cls = create_model("Item", price=(pydantic.PositiveInt, 1), tags=(list[str], Field(["b"], min_length=1)))
    assert hollowcast.open("items", require=cls)[cls][1] == cls(price=1)


def test_a_validator_gets_the_text_that_is_not_iso():
    parse = pydantic.BeforeValidator(lambda text: "-".join(reversed(text.split("."))))
    cls = create_model("Item", day=Annotated[date, parse])
    publish({"day": "31.01.2024"})
    assert hollowcast.open("items", require=cls)[cls][1].day == date(2024, 1, 31)


@pytest.mark.parametrize(
    ("annotation", "value", "column", "expected"),
    [
        (date | str, "2024-01-31", "date", date(2024, 1, 31)),
        (int | str, "2024-01-31", "date", "2024-01-31"),
        (date | datetime, "2024-01-31", "date", date(2024, 1, 31)),
        (datetime | date, "2024-01-31", "Text", date(2024, 1, 31)),
        (date | datetime, "2024-01-31T00:00:00Z", "timestamp", datetime(2024, 1, 31, tzinfo=UTC)),
        (pydantic.PastDate, "2024-01-31", "date", date(2024, 1, 31)),
        (Decimal | str, "1.5", "decimal", Decimal("1.5")),
    ],
)
def test_a_strict_union_gets_the_class_of_the_logical_type(annotation, value, column, expected):
    cls = create_model("Item", __config__={"strict": True}, value=annotation)
    publish({"value": value}, columns={"value": column})
    assert hollowcast.open("items", require=cls)[cls][1].value == expected


def test_a_field_that_is_excluded_by_a_condition_is_refused():
    class Item(pydantic.BaseModel):
        id: int
        mail: str = Field(exclude_if=lambda mail: mail.endswith(".internal"))

    with pytest.raises(InvalidError, match="Item.mail has exclude_if"):
        hollowcast.publish("items", [Item(id=1, mail="ada@shop.internal")], key="id")
    publish({"mail": "ada@example.com"})
    assert hollowcast.open("items")[Item][1].mail == "ada@example.com"
