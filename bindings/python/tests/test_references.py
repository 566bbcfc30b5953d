"""References, searches and deep changes, compared with a plain scan of the published dicts."""

import random
import re
from dataclasses import dataclass, make_dataclass
from datetime import date, timedelta

import pytest

import hollowcast
from hollowcast import Change, IndexDefinition

NAMES = ["Ada", "Adam", "Lin", "Linus"]
TAGS = ["game", "library", "tool"]
WORDS = ["Chess", "chessboard", "engine", "English", "tea"]
INDEXES = [
    IndexDefinition("maintainer", "Package", "source.maintainer.name", kind="sorted"),
    IndexDefinition("since", "Package", "source.maintainer.since"),
    IndexDefinition("needs", "Package", "depends.size"),
    IndexDefinition("tag", "Package", "tags"),
    IndexDefinition("tag_order", "Package", "tags", kind="sorted"),
    IndexDefinition("text", "Package", "summary:words", kind="sorted"),
    IndexDefinition("size", "Package", ["size", "id"], kind="sorted"),
    IndexDefinition("name", "Maintainer", "name"),
]
REFERENCES = {"Package.source": "Source", "Package.depends": "Package", "Source.maintainer": "Maintainer"}


@dataclass(frozen=True)
class SourceKey:
    name: str
    version: str


@dataclass
class Package:
    id: int
    source: SourceKey | None
    depends: list[int]


@dataclass
class Source:
    name: str
    maintainer: int | None


class Catalogue:
    """Records by their type and key. Some references are null, dangle, or form cycles."""

    def __init__(self, seed):
        self.random = random.Random(seed)
        self.records = {"Maintainer": {}, "Source": {}, "Package": {}}
        for name, count in [("Maintainer", 5), ("Source", 12), ("Package", 80)]:
            for number in range(count):
                self.put(name, number)

    def put(self, name, number):
        pick, sample, below = self.random.choice, self.random.sample, self.random.randrange

        def source(number):
            return {"name": f"s{number // 2}", "version": f"v{number % 2}"}

        if name == "Maintainer":
            record = {"id": number, "name": pick(NAMES), "since": date(2020, 1, 1) + timedelta(below(2))}
        elif name == "Source":
            record = {**source(number), "maintainer": pick([None, *range(6)])}
        else:
            record = {
                "id": number,
                "summary": pick(" -/").join(sample(WORDS, 2)),
                "size": below(12),
                "tags": sample(TAGS, below(4)),
                "source": pick([None, *map(source, range(14))]),
                "depends": sample(range(90), pick([0, 0, 1, 2])),
            }
        self.records[name][key_of(name, record)] = record

    def change(self):
        self.records = {name: dict(records) for name, records in self.records.items()}
        for name, count in self.random.sample([("Maintainer", 6), ("Source", 14), ("Package", 90)], 2):
            self.put(name, self.random.randrange(count))
            if self.random.random() < 0.4:
                del self.records[name][self.random.choice(list(self.records[name]))]

    def publish(self):
        frames = {name: list(records.values()) for name, records in self.records.items()}
        keys = {"Maintainer": "id", "Source": ["name", "version"], "Package": "id"}
        return hollowcast.publish("catalogue", frames, key=keys, references=REFERENCES).version


def key_of(name, record):
    return (record["name"], record["version"]) if name == "Source" else record["id"]


def targets(name, record, *, with_depends=True):
    if name == "Package":
        source = [("Source", key_of("Source", record["source"]))] if record["source"] else []
        return source + [("Package", each) for each in record["depends"] if with_depends]
    return [("Maintainer", record["maintainer"])] if name == "Source" else []


def deep_changes(old, new, **options):
    def reaches_change(start):
        seen, waiting = set(), [start]
        while waiting:
            name, key = place = waiting.pop()
            if old[name].get(key) != new[name].get(key):
                return True
            if place not in seen and key in new[name]:
                seen.add(place)
                waiting += targets(name, new[name][key], **options)
        return False

    before, after = old["Package"].keys(), new["Package"].keys()
    changed = [key for key in before & after if reaches_change(("Package", key))]
    return [sorted(after - before), sorted(before - after), sorted(changed)]


def conditions(records):
    """Returns the arguments of some terms, each with the test that it stands for."""

    def maintainer(package):
        source = package["source"] and records["Source"].get(key_of("Source", package["source"]))
        return (source and records["Maintainer"].get(source["maintainer"])) or {"name": "", "since": None}

    def words(package):
        return re.findall("[a-z]+", package["summary"].lower())

    def needed_sizes(package):
        return [records["Package"][key]["size"] for key in package["depends"] if key in records["Package"]]

    day = date(2020, 1, 2)
    return [
        (("equal", "maintainer", "Ada"), lambda p: maintainer(p)["name"] == "Ada"),
        (
            ("any_of", "maintainer", ["Adam", "Lin", "Lin"]),
            lambda p: maintainer(p)["name"] in ("Adam", "Lin"),
        ),
        (("starting_with", "maintainer", "Li"), lambda p: maintainer(p)["name"].startswith("Li")),
        (("equal", "since", day), lambda p: maintainer(p)["since"] == day),
        (("any_of", "needs", range(6)), lambda p: any(size < 6 for size in needed_sizes(p))),
        (("equal", "tag", "game"), lambda p: "game" in p["tags"]),
        (("any_of", "tag", []), lambda p: False),
        (("range", "tag_order", "h"), lambda p: any(tag >= "h" for tag in p["tags"])),
        (("range", "size", 3, (9, 40)), lambda p: (3,) <= (p["size"], p["id"]) < (9, 40)),
        (("range", "size", None, 5), lambda p: p["size"] < 5),
        (
            ("words", "text", "CHESS eng"),
            lambda p: "chess" in words(p) and any(w[:3] == "eng" for w in words(p)),
        ),
    ]


def ids(records):
    return [record["id"] for record in records]


def check_searches(state, records, chooser):
    known, packages = conditions(records), records["Package"].values()
    for chosen in [[], *([one] for one in known), *(chooser.sample(known, 2) for _ in range(12))]:
        search = state.search("Package").select("id", "size")
        for (method, *arguments), _ in chosen:
            search = getattr(search, method)(*arguments)
        matches = sorted((p["size"], p["id"]) for p in packages if all(test(p) for _, test in chosen))
        assert sorted(ids(search.find())) == sorted(key for _, key in matches), search
        for reverse in (False, True):
            ordered = search.order_by("size", reverse=reverse)
            found, page = [], ordered.find(limit=7)
            while page:
                assert len(page) == min(7, len(matches) - len(found))
                found += [(record["size"], record["id"]) for record in page]
                assert ordered.after(found[-1]).count() == len(matches)
                page = ordered.after(found[-1]).find(limit=7)
            assert found == sorted(matches, reverse=reverse), ordered
    for (method, index, *key), test in known[:4]:
        if method != "any_of":
            found = getattr(state.index(index), method.replace("equal", "find"))(*key)
            assert sorted(ids(found)) == sorted(ids(filter(test, packages)))


@pytest.mark.parametrize("packed", [False, True])
def test_searches_and_deep_changes_equal_a_scan_after_deltas_and_a_pin(packed):
    catalogue = Catalogue(seed=packed)
    catalogue.publish()
    with (
        hollowcast.open("catalogue", indexes=INDEXES, track_references="Package", packed=packed) as consumer,
        hollowcast.open("catalogue", track_references={"Package": "Package.depends"}) as shallow,
    ):
        history, indirect = [(catalogue.records, consumer.state(), shallow.state())], 0
        for step in range(7):
            if step < 6:
                catalogue.change()
                catalogue.publish()
            else:
                catalogue.records, second, _ = history[1]
                hollowcast.pin("catalogue", second.version)
            consumer.refresh(), shallow.refresh()
            records, state = catalogue.records, consumer.state()
            check_searches(state, records, catalogue.random)
            for old_records, old, old_shallow in history:
                deep = Change(old, state).keys("Package", deep=True)
                assert [sorted(keys) for keys in deep] == deep_changes(old_records, records)
                found = Change(old_shallow, shallow.state()).keys("Package", deep=True)
                assert [sorted(keys) for keys in found] == deep_changes(
                    old_records, records, with_depends=False
                )
                indirect += len(deep.changed) - len(Change(old, state).keys("Package").changed)
            history.append((records, state, shallow.state()))
        assert indirect > 0


@pytest.fixture
def records():
    catalogue = Catalogue(seed=7)
    catalogue.publish()
    return catalogue.records


def test_follow_equals_a_lookup_in_dicts_and_in_objects(records):
    state = hollowcast.open("catalogue").state()
    packages, sources, outcomes = state["Package"], state["Source"], set()
    for key, package in records["Package"].items():
        source = package["source"] and records["Source"].get(key_of("Source", package["source"]))
        outcomes.add((package["source"] is None, source is None))
        assert packages.follow(packages[key], "source") == source
        needed = [{"id": each} if each in records["Package"] else None for each in package["depends"]]
        assert packages.follow(packages[key], "depends", select="id") == needed
        an_object = state[Package][key]
        assert state[Package].follow(an_object, "depends", select="id") == needed
        expected = source and Source(source["name"], source["maintainer"])
        assert state[Package].follow(an_object, "source", select=Source) == expected
        if package["source"]:
            references = [packages[key]["source"], an_object.source]
            assert [sources.get(each) for each in references] == sources.get_many(references) == [source] * 2
            assert (references[0] in sources) == (source is not None)
    assert outcomes == {(True, True), (False, True), (False, False)}


def test_follow_leads_through_lists_maps_and_dotted_names():
    @dataclass
    class Line:
        day: date | None

    @dataclass
    class Order:
        lines: tuple[Line, ...]
        due: dict[str, date]

    first, second, unknown = (date(2026, 3, day) for day in (1, 2, 3))
    lines = [{"day": second}, {"day": None}, {"day": unknown}]
    orders = [{"id": 1, "lines": lines, "due": {"rent": first}, "paid.on": first}]
    hollowcast.publish(
        "orders",
        {"Day": [{"day": first, "rate": 1}, {"day": second, "rate": 2}], "Order": orders},
        key={"Day": "day", "Order": "id"},
        columns={"Order=due": "map"},
        references={"Order.lines.day": "Day", "Order.due.value": "Day", "Order.paid.on": "Day"},
    )
    state = hollowcast.open("orders").state()
    for table in (state["Order"], state[Order]):
        assert table.follow(table[1], "lines.day", select="rate") == [{"rate": 2}, None, None]
        assert table.follow(table[1], "due.value", select="rate") == [{"rate": 1}]
    assert state["Order"].follow(state["Order"][1], "paid.on") == {"day": "2026-03-01", "rate": 1}


def test_follow_explains_what_it_cannot_do(records):
    packages = hollowcast.open("catalogue")["Package"]
    for field, record, problem in [
        ("sorce", packages[1], "Package has no field sorce; it has id, summary"),
        ("size", packages[1], "does not declare Package.size as a reference"),
        ("source", packages.select("id")[1], "the record has no field source: add it to `select`"),
    ]:
        with pytest.raises(hollowcast.InvalidError, match=problem):
            packages.follow(record, field)
    with pytest.raises(TypeError, match="expected a record"):
        packages.follow(1, "source")
    with pytest.raises(hollowcast.InvalidError, match="Source"):
        hollowcast.open("catalogue", types="Package")["Package"].follow({"source": None}, "source")
    with pytest.raises(TypeError, match="is no key of Source"):
        hollowcast.open("catalogue")["Source"].get({"name": "s1"})


def test_the_search_of_a_consumer_follows_it_and_makes_objects():
    catalogue = Catalogue(seed=3)
    catalogue.publish()
    consumer = hollowcast.open("catalogue", indexes=INDEXES)
    following, fixed = (each.search(Package).equal("size", 99) for each in (consumer, consumer.state()))
    catalogue.records["Package"][5] |= {"size": 99, "source": {"name": "s0", "version": "v1"}, "depends": [2]}
    catalogue.publish()
    consumer.refresh()
    assert (following.find(), fixed.find()) == ([Package(5, SourceKey("s0", "v1"), [2])], [])
    assert following.find(limit=0) == []


def test_a_search_explains_what_does_not_fit(records):
    search = hollowcast.open("catalogue", indexes=INDEXES).search("Package")
    for run, problem in [
        (lambda: search.equal("tga", "game").count(), "there is no index tga"),
        (lambda: search.equal("name", "Ada").count(), "index name: a search of Package needs"),
        (lambda: search.range("tag", "a").find(), "sorted"),
        (lambda: search.order_by("tag").find(), "sorted"),
        (lambda: search.words("tag", "game").find(), "words"),
        (lambda: search.equal("size", "large").find(), "size"),
        (lambda: search.after(1), "call `order_by` first"),
        (lambda: search.order_by("tag_order").after("game").find(), "key"),
    ]:
        with pytest.raises(hollowcast.InvalidError, match=problem):
            run()
    for run, problem in [
        (lambda: search.any_of("tag", "game"), "pass a list"),
        (lambda: search.words("text", ["tea"]), "expected a string"),
        (lambda: search.equal(INDEXES[0], "Ada"), "expected the name of an index"),
        (lambda: search.equal("tag", ["game"]).count(), "several values are a tuple"),
    ]:
        with pytest.raises(TypeError, match=problem):
            run()


def test_what_cannot_work_fails_the_start(records):
    for options, problem in [
        ({"indexes": "Package.source.maintainer.nmae"}, "nmae"),
        ({"indexes": "Package.source.maintainer.name", "types": ["Package", "Source"]}, "Maintainer"),
        ({"track_references": "Pakage"}, "Pakage"),
        ({"track_references": {"Package": ["Package.size"]}}, "Package.size"),
        ({"track_references": True}, "track_references: expected names of types"),
    ]:
        with pytest.raises(hollowcast.InvalidError, match=problem):
            hollowcast.open("catalogue", **options)
    state = hollowcast.open("catalogue").state()
    with pytest.raises(hollowcast.InvalidError, match="track"):
        Change(state, state).keys("Package", deep=True)


def test_a_zero_that_becomes_null_is_a_change_and_so_are_its_referrers():
    shop, bare = (
        make_dataclass("Shop", [("id", int), ("is_open", bool)]),
        make_dataclass("Shop", [("id", int)]),
    )
    hollowcast.publish("sales", [shop(1, is_open=False)], key="id")
    sales = [{"id": 7, "shop": 1}]
    hollowcast.publish("sales", sales, type="Sale", key="id", new_type=True, references={"Sale.shop": "Shop"})
    with hollowcast.open("sales", track_references="Sale") as consumer:
        for shops in [bare(1)], [shop(1, is_open=False)]:
            old = consumer.state()
            hollowcast.publish("sales", shops, allow_missing="is_open")
            consumer.refresh()
            change = Change(old, consumer.state())
            assert list(change.keys("Shop").changed) == [1]
            assert list(change.keys("Sale").changed) == []
            assert list(change.keys("Sale", deep=True).changed) == [7]
