"""Timestamps, maps and JSON in records that are dicts."""

import datetime as dt

import hollowcast


def test_labelled_values_are_compared_by_value_and_keep_their_shape():
    rule = ["any", {"plan": "pro"}, None]
    visits = [
        {"id": 1, "at": "2026-03-04 06:06:07.5+01:00", "stock": {"b": 2, "a": None}, "rule": rule},
        {"id": 2, "at": "2026-03-04T05:06:07Z", "stock": {}, "rule": "5"},
    ]
    columns = {"at": "timestamp", "stock": "map", "rule": "json"}
    hollowcast.publish("visits", visits, type="Visit", key="id", columns=columns)
    with hollowcast.open("visits") as consumer:
        table = consumer["Visit"]
        first = visits[0] | {"at": "2026-03-04T05:06:07.500Z"}
        assert table.find(sort="at") == [visits[1], first]
        since = dt.datetime(2026, 3, 4, 0, 6, 7, tzinfo=dt.timezone(dt.timedelta(hours=-5)))
        assert table.find(f"at>{since}") == table.find("stock.b=2") == [first]
