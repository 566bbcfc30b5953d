"""Indexes of all kinds, and filters without letter case."""

import datetime as dt
import os
import subprocess
import sys
from decimal import Decimal
from ipaddress import ip_address, ip_network
from pathlib import Path

import numpy
import pytest

import hollowcast
from hollowcast import IndexDefinition, InvalidError

SITES = [
    {"id": 1, "host": "co.uk", "rank": 3, "tags": ["a", "b"]},
    {"id": 2, "host": "COM", "rank": 1, "tags": ["b"]},
    {"id": 3, "host": "ΟΔΟΣ.gr", "rank": 2, "tags": []},
    {"id": 4, "host": "straße.de", "rank": None, "tags": []},
]


def ids(records):
    return [record["id"] for record in records]


def opened(records, *indexes, **options):
    hollowcast.publish("sites", records, key="id", **options)
    return hollowcast.open("sites", indexes=indexes)


def test_histories_of_intervals_give_the_answers_of_a_scan(repository):
    reader = [sys.executable, Path(__file__).with_name("corpus_reader.py")]
    options = ["--seeds", os.environ.get("SEEDS", "3"), "--only", os.environ.get("HISTORIES", "intervals")]
    environment = os.environ | {"HOLLOWCAST_PROGRAM": os.environ["COMMAND_LINE"]}
    command = [sys.executable, "-B", repository / "integration/corpus/corpus.py", *options, *reader]
    assert "intervals, seed 0" in subprocess.check_output(command, env=environment, text=True)


def test_each_kind_finds_its_records():
    consumer = opened(
        SITES,
        IndexDefinition("host", "Site", "host", "unique"),
        IndexDefinition("tag", "Site", "tags"),
        IndexDefinition("both", "Site", ["tags", "rank"], "sorted"),
        "Site.rank",
    )
    host, tag, both, rank = map(consumer.index, ["host", "tag", "both", "Site.rank"])
    assert (host.get("COM"), host.get("com"), host.type) == (SITES[1], None, "Site")
    assert (sorted(ids(tag.find("b"))), sorted(ids(tag.find(None)))) == ([1, 2], [3, 4])
    assert len(tag.find("b", limit=1)) == 1
    assert ids(both.find(("b", 3))) == ids(both.find(("b", numpy.int8(3)))) == [1]
    assert ids(both.starting_with("b")) == ids(both.range(("a", 4), "c")) == [2, 1]
    assert ids(rank.range()) == ids(rank.range(0)) == [2, 3, 1]
    assert (ids(rank.range(2)), ids(rank.range(stop=3)), rank.range(stop=0)) == ([3, 1], [2, 3], [])
    assert ids(rank.range(1, 3, reverse=True, limit=1)) == [3]
    assert ids(rank.starting_with(reverse=True)) == [1, 3, 2, 4]


def test_the_index_of_a_consumer_follows_and_that_of_a_state_stays():
    consumer = opened(SITES, IndexDefinition("host", "Site", "host", "unique", ignore_case=True))
    following, staying = consumer.index("host"), consumer.state().index("host")
    hollowcast.publish("sites", delete=2)
    consumer.refresh()
    assert (following.get("com"), staying.get("com")) == (None, SITES[1])
    hollowcast.publish("sites", [SITES[0] | {"id": 5, "host": "CO.UK"}], mode="upsert")
    with pytest.raises(InvalidError, match="have the same host"):
        consumer.refresh()


@pytest.mark.parametrize("kind", [None, "hash", "sorted"])
def test_filters_ignore_case_only_with_a_tilde(kind):
    indexes = [IndexDefinition("host", "Site", "host", kind, ignore_case=True)] if kind else []
    table = opened(SITES, *indexes)["Site"]
    for text, expected in [("CO.UK", [1]), ("οδος.GR", [3]), ("STRAẞE.DE", [4]), ("STRASSE.DE", [])]:
        assert ids(table.find(f"host~={text}")) == expected
        assert table.count(f"host={text}") == 0


def test_intervals_take_the_values_of_python():
    day, noon = dt.date(2026, 3, 4), dt.datetime(2026, 3, 4, 12, tzinfo=dt.UTC)
    record = {
        "id": 1,
        "valid": {"from": day, "to": day + dt.timedelta(1)},
        "since": noon,
        "until": noon + dt.timedelta(hours=1),
        "low": Decimal("9.5"),
        "high": Decimal("10.25"),
        "least": 0.5,
        "most": 2,
        "nets": [ip_network("10.0.0.0/8"), ip_network("ff00::/8")],
    }
    inside_and_outside = {
        ("valid.from", "valid.to"): ([day, "2026-03-05"], [day - dt.timedelta(1)]),
        ("since", "until"): ([noon.astimezone(dt.timezone(dt.timedelta(hours=5)))], [day]),
        ("low", "high"): ([Decimal("9.50"), 10, "10.25"], [9, Decimal(100)]),
        ("least", "most"): ([0.5, 2, Decimal("1.5"), numpy.float32(1)], [2.5, None]),
        ("nets",): ([ip_address("10.1.2.3"), 10 << 24, 2**128 - 1, "FF02::1"], [ip_address("::a00:1"), 0]),
    }
    indexes = [IndexDefinition(fields[0], "Site", fields, "interval") for fields in inside_and_outside]
    consumer = opened([record], *indexes)
    for fields, (inside, outside) in inside_and_outside.items():
        index = consumer.index(fields[0])
        assert [ids(index.find(value)) for value in inside] == [[1]] * len(inside), fields
        assert [index.get(value) for value in outside] == [None] * len(outside), fields


def test_ranges_over_plain_texts_name_the_type() -> None:
    record = {"id": 1, "from": "8:00", "to": "12:00", "net": "10.0.0.0/8"}
    hours = IndexDefinition("hours", "Site", ["id", "from", "to"], "interval")
    with pytest.raises(InvalidError, match="--column from=time --column to=time"):
        opened([record], hours)
    with pytest.raises(InvalidError, match="--column net=network"):
        opened([record], IndexDefinition("net", "Site", "net", "interval"))
    assert ids(opened([record], "Site.to").index("Site.to").range("1", "2")) == [1]


def test_bands_are_checked_and_take_fractions() -> None:
    bands = [{"id": 1, "from": 0, "to": 2}, {"id": 2, "from": 2, "to": 10}]
    with pytest.raises(InvalidError, match="periods overlap"):
        opened(bands, no_overlap="from,to")
    definition = IndexDefinition("bands", "Site", ["from", "to:exclusive"], "interval")
    index = opened(bands, definition, no_overlap="from,to:exclusive").index("bands")
    assert [ids(index.find(value)) for value in (Decimal("1.5"), 2, "9.9", 10.0)] == [[1], [2], [2], []]


def test_mistakes_are_named():
    consumer = opened(SITES, IndexDefinition("prefix", "Site", "host", "interval"), "Site.rank")
    prefix, rank = consumer.index("prefix"), consumer.index("Site.rank")

    def declare(*arguments):
        return hollowcast.open("sites", indexes=IndexDefinition("x", "Site", *arguments))

    for mistake, error, message in [
        (lambda: consumer.index("rank"), InvalidError, "no index rank, only .*Site.rank.*prefix"),
        (lambda: prefix.range("a"), InvalidError, "one value to `get` or `find`"),
        (lambda: prefix.get(("a", "b")), InvalidError, "one value"),
        (lambda: prefix.get(49), InvalidError, "Text for host"),
        (lambda: prefix.get(ip_address("::1")), TypeError, "does not fit"),
        (lambda: rank.find([1]), TypeError, "tuple"),
        (lambda: rank.find((1, 2)), InvalidError, "found 2 values"),
        (lambda: declare("host", "tree"), InvalidError, "found tree"),
        (lambda: declare("id:exclusive", "interval"), InvalidError, "a first and a last"),
        (lambda: declare(["id", "host"], "interval"), InvalidError, "no interval can be made"),
        (lambda: declare("host").index("x").starting_with("c"), InvalidError, "sorted"),
        (lambda: hollowcast.open("sites", indexes="host"), InvalidError, "such as Airport.city"),
        (lambda: hollowcast.open("sites", indexes=[("x", "Site")]), TypeError, "IndexDefinition"),
    ]:
        with pytest.raises(error, match=message):
            mistake()
