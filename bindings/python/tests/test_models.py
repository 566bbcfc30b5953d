"""The names and the types that only pydantic knows. Its own `model_validate` gives the expected objects."""

from datetime import timedelta
from pathlib import Path
from typing import Literal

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
def test_a_model_reads_its_own_names_beside_its_aliases(settings, caplog):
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
    assert "gets its default" not in caplog.text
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
    publish({"price": None, "text": "x", "net": None})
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
