"""The strings that lists of structs share."""

import sys
import time

import hollowcast


def publish_labels(texts: list[str]) -> None:
    hollowcast.publish("items", [{"id": 1, "labels": [{"text": text} for text in texts]}], key="id")


def labels(items: hollowcast.Table) -> list[str]:
    return [label["text"] for label in items[1]["labels"]]


def test_similar_texts_stay_apart() -> None:
    texts = [
        "a" * at + other + "a" * (length - at)
        for length in range(27)
        for at in range(length + 1)
        for other in ("", "b", "é", "\0")
    ]
    publish_labels(texts)
    with hollowcast.open("items") as shop:
        assert labels(shop["Item"]) == labels(shop["Item"]) == texts


def test_the_cache_is_bounded() -> None:
    publish_labels([f"label {number}" for number in range(3000)])
    with hollowcast.open("items") as shop:
        counts = [sys.getrefcount(text) for text in labels(shop["Item"])]
    cached = len(counts) - counts.count(min(counts))
    assert 0 < cached <= 1024


def test_an_erased_text_leaves_without_another_read() -> None:
    publish_labels(["secret"])
    with hollowcast.open("items") as shop:
        [text] = labels(shop["Item"])
        while_cached = sys.getrefcount(text)
        publish_labels(["public"])
        shop.refresh()
        deadline = time.monotonic() + 30
        while (references := sys.getrefcount(text)) == while_cached and time.monotonic() < deadline:
            time.sleep(0.01)
        assert references == while_cached - 1
