"""Dataclasses and pydantic models. The command line writes what they read, and reads what they write."""

import json
import time as clock
from dataclasses import InitVar, dataclass, field, make_dataclass, replace
from datetime import UTC, date, datetime, time, timedelta
from decimal import Decimal
from enum import Enum, IntEnum
from ipaddress import IPv4Address, IPv6Address
from pathlib import Path
from typing import TYPE_CHECKING, Any, ClassVar, Literal
from uuid import UUID

import pandas as pd
import pydantic
import pytest

import hollowcast
from hollowcast import InvalidError

if TYPE_CHECKING:
    from logging import Logger

Color = Enum("Color", {"RED": "red"})
Grade = Enum("Grade", ["GOOD"])
Level = IntEnum("Level", {"LOW": 0})
ID = "00000000-0000-0000-0000-000000000007"


@dataclass(frozen=True)
class Part:
    name: str
    parts: tuple[Part, ...] = ()


@dataclass
class Item:
    id: int
    price: float


# An annotation, a value, and its export.
VALUES = [
    (bool, True, True),
    (int | None, None, None),
    (float, float("inf"), "Infinity"),
    (bytes, b"\0\xff", "AP8="),
    (date, date(2026, 3, 4), "2026-03-04"),
    (datetime, datetime.fromisoformat("2026-03-04T06:00:00.500+01:00"), "2026-03-04T05:00:00.500Z"),
    (list[datetime], [datetime.fromisoformat("2026-03-04T06:00")], ["2026-03-04T06:00:00"]),
    (time, time(5, 6, 7), "05:06:07"),
    (timedelta, timedelta(seconds=-30), -30_000_000),
    (Decimal, Decimal("12345678901234567890.25"), "12345678901234567890.25"),
    (UUID, UUID(ID), ID),
    (IPv4Address | IPv6Address, IPv6Address("::1"), "::1"),
    (Color, Color.RED, "red"),
    (Grade, Grade.GOOD, "GOOD"),
    (Level, Level.LOW, 0),
    (Literal["a", "b"], "b", "b"),
    (set[int], {10, 9}, [9, 10]),
    (frozenset[date], frozenset([date(2026, 3, 4)]), ["2026-03-04"]),
    (list[str | None], ["a", None], ["a", None]),
    (dict[int, timedelta | None], {7: timedelta(0), 8: None}, {"7": 0, "8": None}),
    (list[dict[Color, int]], [{Color.RED: 1}], [{"red": 1}]),
    (dict[str, Any], {"a": [1], "b": "1"}, {"a": [1], "b": "1"}),
    (Part, Part("a", (Part("b"),)), {"name": "a", "parts": [{"name": "b", "parts": []}]}),
]


def dataclass_of(**annotations):
    return make_dataclass("Item", annotations.items())


def model_of(**annotations):
    return pydantic.create_model("Item", **{name: (each, ...) for name, each in annotations.items()})


@pytest.fixture
def publish_json(command):
    def publish(record, *options):
        Path("items.jsonl").write_text(json.dumps({"id": 1, **record}))
        command("publish", "./items", "Item=items.jsonl", "--key=id", *options)

    return publish


@pytest.mark.parametrize(("class_of", "packed"), [(dataclass_of, True), (model_of, False)])
def test_each_type_returns_equal(command, class_of, packed):
    annotations, values, exported = (
        {f"v_{at}": each for at, each in enumerate(column)} for column in zip(*VALUES)
    )
    cls = class_of(id=int, **annotations)
    item = cls(id=1, **values)
    hollowcast.publish("items", iter([item]), key="id", packed_snapshots=packed)
    assert json.loads(command("get", "./items", "1")) == {"id": 1, **exported}
    found = hollowcast.open("items", require=cls)[cls][1]
    assert found == item
    assert [type(getattr(found, name)) for name in values] == [type(each) for each in values.values()]
    assert not hollowcast.publish("items", [found]).published


def test_a_class_reads_and_continues_the_types_of_a_file(publish_json):
    record = {"wait": 30_000, "price": 19.5, "small": 3, "blob": "AP8=", "rest": {"a": 1}, "net": 0.1}
    columns = ["wait=duration(ms)", "price=decimal(9,2)", "small=Int8", "blob=bytes", "rest=json"]
    publish_json(record, *(f"--column={column}" for column in columns))
    cls = dataclass_of(id=int, wait=timedelta, price=Decimal, small=int, blob=bytes, rest=dict, net=Decimal)
    items = hollowcast.open("items")
    item = items[cls][1]
    assert item == cls(1, timedelta(seconds=30), Decimal("19.5"), 3, b"\0\xff", {"a": 1}, Decimal("0.1"))
    assert (str(item.price), items["Item"][1]["wait"]) == ("19.50", 30_000)
    assert not hollowcast.publish("items", [item]).published
    for name, value in {"wait": timedelta(microseconds=1), "price": Decimal("0.001"), "small": 300}.items():
        with pytest.raises(InvalidError, match=name):
            hollowcast.publish("items", [replace(item, **{name: value})])
    assert hollowcast.publish("items", [replace(item, small=300)], widen=True).published


def test_a_class_reads_and_continues_groups_and_enums(command):
    Path("item.capnp").write_text("""@0xd2f4a1c35b7e9081; using import "/hollowcast.capnp".key;
        enum Color { blue @0; red @1; }
        struct Item $key(["id"]) { id @0 :UInt8; look :group { color @1 :Color; } }""")
    Path("items.jsonl").write_text('{"id":1,"look":{"color":"red"}}')
    command("publish", "./items", "items.jsonl", "--schema=item.capnp")
    item = hollowcast.open("items")[dataclass_of(id=int, look=dataclass_of(color=Color))][1]
    assert item.look.color is Color.RED
    assert not hollowcast.publish("items", [item]).published


def test_nanoseconds_are_cut_off(publish_json):
    publish_json({"at": "2026-03-04T00:00:00.123456789Z"}, "--column=at=timestamp(ns,utc)")
    found = hollowcast.open("items")[dataclass_of(at=datetime)][1]
    assert found.at == datetime(2026, 3, 4, 0, 0, 0, 123456, UTC)


def test_the_end_of_a_day_does_not_read_as_its_start(publish_json):
    publish_json({"closes": "24:00:00"}, "--column=closes=time(us)")
    with pytest.raises(InvalidError, match="Item.closes: .*24:00:00.*declare it as str"):
        hollowcast.open("items")[dataclass_of(closes=time)][1]
    assert hollowcast.open("items")[dataclass_of(closes=str)][1].closes == "24:00:00"


def test_a_timedelta_is_a_key_a_bound_and_a_cursor(publish_json):
    publish_json({"wait": 90}, "--column=wait=duration(s)")
    index = hollowcast.IndexDefinition("wait", "Item", ["wait", "id"], kind="sorted")
    ordered = hollowcast.open("items", indexes=[index]).search("Item").order_by("wait")
    wait = timedelta(minutes=1.5)
    assert ordered.equal("wait", wait).find() == ordered.after((wait, 0)).find() == [{"id": 1, "wait": 90}]
    assert ordered.range("wait", None, wait).find() == ordered.after((wait, 1)).find() == []
    with pytest.raises(ValueError, match=r"finer than the stored duration\(s\)"):
        ordered.equal("wait", timedelta(seconds=0.5)).count()


@pytest.mark.parametrize(
    ("label", "stored", "annotation", "lacked"),
    [
        ("timestamp(ns,utc)", "2026-03-04T00:00:00.000000001Z", datetime, "nanoseconds"),
        ("time(ns)", "00:00:00.000000001", time, "nanoseconds"),
        ("duration(ns)", 1, timedelta, "nanoseconds"),
        ("timestamp(us)", "infinity", datetime, "infinity"),
        ("date", "-infinity", date, "infinity"),
        ("date", "9999-12-31", date, None),
        ("timestamp(us,utc)", "2026-03-04T00:00:00.000001Z", datetime, None),
    ],
)
def test_a_cursor_is_exact_or_refused(publish_json, label, stored, annotation, lacked):
    publish_json({"at": stored}, f"--column=at={label}")
    index = hollowcast.IndexDefinition("at", "Item", ["at", "id"], kind="sorted")
    ordered = hollowcast.open("items", indexes=[index]).search("Item").order_by("at")
    for read_as in (Any, annotation):
        [last] = ordered.select(dataclass_of(at=read_as)).find()
        if lacked and read_as is annotation:
            with pytest.raises(InvalidError, match=f"the field at has {lacked}.*`Any`"):
                ordered.after((last.at, 1)).find()
        else:
            assert [len(ordered.after((last.at, key)).find()) for key in (0, 1)] == [1, 0]


def test_each_read_returns_objects():
    items = [Item(1, 1.5), Item(2, 2.5)]
    hollowcast.publish("items", items, key="id")
    consumer = hollowcast.open("items", indexes="Item.price")
    table, index = consumer.state()[Item], consumer.index("Item.price").select(Item)
    assert table.get_many([2, 3]) == [table.get(2), table.get(3)] == [items[1], None]
    assert table.find("price>0") == index.range() == items
    assert dict(table.items()) == {1: index.get(1.5), 2: items[1]}
    cost = make_dataclass("Cost", [("price", float)], kw_only=True, slots=True)
    assert consumer["Item"].select(cost)[1] == cost(price=1.5)
    assert table.select(cost).to_arrow().column_names == ["price"]


def test_a_misfit_is_refused_by_name_at_the_start(publish_json):
    publish_json(
        {"wait": 30, "count": 1, "day": "2026-03-04", "size": {"cm": 1.5}}, "--column=wait=duration(ms)"
    )
    for annotations, reason in [
        ({"wait": int}, r"Item.wait is stored as Int64 duration\(ms\), but the class expects int"),
        ({"count": timedelta}, "Item.count is stored as Int64, but the class expects timedelta"),
        ({"day": timedelta}, "Item.day is stored as Text"),
        ({"size": make_dataclass("Size", [("cm", int)])}, "Size.cm is stored as Float64"),
        ({"cost": int}, "Item has no field cost"),
        ({"count": int | str}, r"Item.count has the type int \| str"),
        ({"count": "Unknown"}, "annotations of Item: name 'Unknown'"),
    ]:
        with pytest.raises(InvalidError, match=reason):
            hollowcast.open("items", require=[dataclass_of(**annotations)])


def test_an_integer_is_a_float_only_if_that_is_exact(publish_json):
    publish_json({"even": 2**53, "odd": 2**53 + 1, "all": [1, 2**53 + 1]})
    items = hollowcast.open("items")
    assert items[dataclass_of(even=float)][1].even == 2.0**53
    for name, annotation in [("odd", float), ("odd", float | None), ("all", list[float])]:
        with pytest.raises(InvalidError, match=f"Item.{name}: a float would round 9007199254740993"):
            items[dataclass_of(**{name: annotation})][1]


def test_nulls_defaults_and_unknown_members(publish_json):
    publish_json({"note": None, "color": "pink"}, "--column=note=Text")
    items = hollowcast.open("items")
    lenient = make_dataclass("Item", [("note", str, field(default="-")), ("later", int, field(default=7))])
    assert items[lenient][1] == lenient("-", 7)
    assert items[dataclass_of(id=int, later=int | None)][1].later is None
    with pytest.raises(InvalidError, match="Item.note: found null"):
        items[dataclass_of(note=str)][1]
    with pytest.raises(InvalidError, match="Item.color: 'pink' is not a valid Color"):
        items[dataclass_of(color=Color)][1]


def test_a_table_follows_another_unit_and_require_refuses_none(publish_json):
    rule = make_dataclass("Rule", [("wait", timedelta)])
    publish_json({"wait": 30}, "--column=wait=duration(s)")
    items = hollowcast.open("items", require={"Item": rule})
    table = items["Item"].select(rule)
    publish_json({"wait": 30}, "--column=wait=duration(ms)", "--drop-type=Item")
    items.refresh()
    publish_json({"wait": 30}, "--drop-type=Item")
    with pytest.raises(InvalidError, match="Rule.wait"):
        items.refresh()
    assert table[1].wait == timedelta(milliseconds=30)


def test_a_class_names_its_fields_to_the_fleet(publish_json, command):
    publish_json({"price": 1, "size": {"cm": 1, "kg": 2}})
    with hollowcast.open("items", name="shop", require=dataclass_of(size=dataclass_of(cm=int))):
        deadline = clock.monotonic() + 60
        while "shop" not in (listing := command("schema", "./items", "--readers", "--json")):
            assert clock.monotonic() < deadline
    read = {
        each["name"].rpartition(".")[2]
        for each in json.loads(listing)["types"][0]["fields"]
        if each["readers"]
    }
    assert read - {"id", "size"} == {"cm"}


def test_a_model_keeps_its_aliases_and_exclusions(command, caplog):
    class Paint(pydantic.BaseModel, strict=True):
        grade: Grade = pydantic.Field(alias="Grade No.")
        secret: str = pydantic.Field("", exclude=True)

    hollowcast.publish("paints", [Paint(**{"Grade No.": Grade.GOOD, "secret": "x"})], key="grade")
    assert json.loads(command("get", "./paints", "GOOD")) == {"Grade No.": "GOOD"}
    paints = hollowcast.open("paints", require=Paint)
    assert paints[Paint][Grade.GOOD].grade is Grade.GOOD
    assert paints.status().unfilled_fields == []
    assert "secret" not in caplog.text


@pytest.mark.parametrize(
    "annotation", [pydantic.Base64Bytes, list[pydantic.Base64UrlStr] | None, pydantic.Json[list[int]]]
)
def test_a_field_that_pydantic_would_decode_twice_is_refused(annotation):
    item = model_of(id=int, value=annotation).model_construct(id=1, value=None)
    with pytest.raises(InvalidError, match="Item.value .* decode"):
        hollowcast.publish("items", [item], key="id")


@dataclass(frozen=True)
class Logged(Part):
    shared: ClassVar[Logger]
    own: Logger | None = field(init=False, default=None)
    given: InitVar[Logger | None] = None


@dataclass(frozen=True)
class Quoted(Part):
    shared: "ClassVar[Logger]"  # noqa: UP037
    own: "Logger | None" = field(init=False, default=None)  # noqa: UP037
    given: "InitVar[Logger | None]" = None  # noqa: UP037
    parts: "tuple[Part, ...]" = ()  # noqa: UP037


@pytest.mark.parametrize("cls", [Logged, Quoted])
def test_only_stored_annotations_are_resolved(cls):
    hollowcast.publish("parts", [cls("a", (Part("b"),))], key="name")
    assert hollowcast.open("parts")[cls]["a"].parts == (Part("b"),)
    with pytest.raises(InvalidError, match="Item.seed is an InitVar"):
        hollowcast.open("parts", require=dataclass_of(name=str, seed=InitVar[int]))


def test_an_annotation_may_name_a_later_class_of_its_function():
    @dataclass
    class Order:
        id: int
        lines: list[Line] | None

    @dataclass
    class Line:
        count: int

    @dataclass
    class Unresolved:
        id: Logger

    hollowcast.publish("orders", [Order(1, [Line(2)])], key="id")
    assert hollowcast.open("orders")[Order][1] == Order(1, [Line(2)])
    with pytest.raises(InvalidError, match="annotations of Unresolved: name 'Logger' is not defined"):
        hollowcast.open("orders")["Order"].select(Unresolved)


def test_a_recursive_alias_is_refused_by_name():
    type Tree = list[Tree]
    with pytest.raises(InvalidError, match="Item.tree has a type alias that contains itself"):
        hollowcast.publish("items", [dataclass_of(id=int, tree=Tree)(1, [])], key="id")


def test_objects_are_upserted_beside_deletes_and_other_types():
    hollowcast.publish(
        "shop", {"Item": [Item(1, 1), Item(2, 2)], "Part": [Part("a")]}, key={"Item": "id", "Part": "name"}
    )
    assert hollowcast.publish("shop", [Item(3, 3)], mode="upsert", delete=[1]).types["Item"] == (2, 1, 1, 0)
    emptied = hollowcast.publish("shop", {"Part": [], "Item": [Item(3, 3)]}, allow_empty=True)
    assert {name: counts.records for name, counts in emptied.types.items()} == {"Item": 1, "Part": 0}


def test_a_class_cannot_publish_an_omitted_column(publish_json):
    record = {"cost": 3, "offers": [{"id": 1, "cost": 2}]}
    publish_json(record, "--all-rows", "--omit=cost", "--omit=offers[].cost")
    private, public = dataclass_of(id=int, cost=int), dataclass_of(id=int, co=int)
    for item, column, options in [
        (private(1, 3), "cost", {}),
        (dataclass_of(id=int, offers=list[private])(1, []), r"offers\[\].cost", {}),
        (dataclass_of(id=int, offers=Any)(1, [{"cost": 2}]), r"offers\[\].cost", {"accept_break": True}),
    ]:
        with pytest.raises(InvalidError, match=f"omits the column {column} of Item"):
            hollowcast.publish("items", [item], **options)
    harmless = dataclass_of(id=int, offers=list[public])(1, [public(1, 2)])
    assert hollowcast.publish("items", [harmless]).published


@pytest.mark.parametrize(
    ("annotation", "good", "bad", "reason"),
    [
        (float, 2**53, 2**53 + 1, "a float would round 9007199254740993"),
        (Any, [{"1": "a"}], [{"1": "a", 1: "b"}], "the key 1 would return as a string"),
        (Any, frozendict(a=1), frozendict({1: "b"}), "the key 1 would return as a string"),
        (IPv4Address | IPv6Address, IPv6Address("::1"), "::1", r"expected \S*IPv4Address \| \S*IPv6Address"),
        (IPv6Address, IPv6Address("::1"), IPv6Address("::ffff:10.0.0.1"), "would return as an IPv4Address"),
        (timedelta, pd.Timedelta(-2000), pd.Timedelta(-1500), "finer than the stored duration"),
        (date, date(2026, 3, 4), datetime(2026, 3, 4, 10, tzinfo=UTC), "2026-03-04T10"),
    ],
)
def test_a_value_that_would_return_changed_is_refused(annotation, good, bad, reason):
    cls = dataclass_of(id=int, value=annotation)
    hollowcast.publish("items", [cls(1, good)], key="id")
    with pytest.raises(InvalidError, match=reason):
        hollowcast.publish("items", [cls(1, bad)])
    assert hollowcast.open("items")[cls][1].value == good


def test_bad_objects_publish_nothing():
    with pytest.raises(InvalidError, match="Item needs a key"):
        hollowcast.publish("items", [Item(1, 1)])
    hollowcast.publish("items", [Item(1, 1)], key="id")
    for objects, options, reason in [
        ([Item(1, 2), Item(2, None)], {}, "Item:2: Item.price: found None"),
        ([Item(1, "2")], {}, "Item.price: expected .*, found str"),
        ([Item(1, 2), {"id": 2}], {}, "expected Item, found dict"),
        ([Part("a")], {"key": "name"}, "new_type=True"),
        ([dataclass_of(id=int)(1)], {}, r'lacks these fields: price.*allow_missing=\["price"\]'),
        ([dataclass_of(id=int, price=str)(1, "a")], {}, "accept_break=True"),
        ([dataclass_of(id=int, price=float | None)(1, None)], {}, "widen=True"),
        ([Item(1, 2)], {"columns": {"price": "Text"}}, "`columns` has no effect"),
        ([Item(1, 2)], {"mode": "merge"}, "whole record"),
    ]:
        with pytest.raises(InvalidError, match=reason):
            hollowcast.publish("items", objects, **options)
    assert len(hollowcast.versions("items")) == 1
