"""Rules that are stored with a dataset, and references."""

import pytest

import hollowcast


def test_stored_rules_hold_unless_they_are_skipped_with_a_message(publish_items, command):
    publish_items(1)
    command("rules", "items", "--require", "price>0", "--max-shrink", "0")
    for options in [{}, {"mode": "upsert"}, {"dry_run": True}]:
        with pytest.raises(hollowcast.InvalidError, match="stored rule require price>0"):
            publish_items(0, **options)
    with pytest.raises(hollowcast.InvalidError, match="stored rule max-shrink 0"):
        hollowcast.publish("items", delete=[1], allow_shrink=True)
    with pytest.raises(hollowcast.InvalidError, match="pass a message"):
        publish_items(0, skip_rules=True)
    assert not publish_items(1).published
    assert publish_items(0, skip_rules=True, message="a gift").version == 2
    assert "not checked by the rules" in command("versions", "items")


def test_a_reference_is_declared_and_checked():
    frames = {"Brand": [{"id": 1}, {"id": 2}], "Product": [{"id": "P", "brand": 2}]}
    with pytest.raises(hollowcast.InvalidError, match="checks nothing.*with references"):
        hollowcast.publish("shop", frames, key={"Brand": "id", "Product": "id"}, no_dangling=True)
    hollowcast.publish("shop", frames, key={"Brand": "id", "Product": "id"})
    assert hollowcast.publish("shop", references={"Product.brand": "Brand"}).version == 2
    with pytest.raises(hollowcast.InvalidError, match="P to 2"):
        hollowcast.publish("shop", delete={"Brand": [2]}, no_dangling=True)
