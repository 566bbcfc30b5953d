"""Copies the records of each release in FOLDER to FOLDER/emojibase and FOLDER/browsers.

Some members are either one value or a list. They become lists, so that each has one type.
"""

import json
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any


def make_lists(record: dict[str, Any], *members: str) -> None:
    """Turns each of the members that is a single value into a list."""
    for member in members:
        if not isinstance(record.get(member, []), list):
            record[member] = [record[member]]


def features(node: dict[str, Any], *path: str) -> Iterator[dict[str, Any]]:
    """Yields a record for each feature in the tree of browser-compat-data, with its path as the key."""
    for name, child in node.items():
        if name == "__compat":
            make_lists(child, "spec_url")
            make_lists(child["support"], *child["support"])
            for statements in child["support"].values():
                for statement in statements:
                    make_lists(statement, "notes", "impl_url")
                    # It is a version or false.
                    statement["version_added"] = statement["version_added"] or "false"
            yield {"id": ".".join(path), **child}
        elif isinstance(child, dict):
            yield from features(child, *path, name)


folder = Path(sys.argv[1])
(folder / "emojibase").mkdir()
for release in (folder / "node_modules").glob("release-*"):
    emojis = json.loads((release / "en" / "data.json").read_bytes())
    for record in emojis + [skin for emoji in emojis for skin in emoji.get("skins", [])]:
        make_lists(record, "emoticon", "tone")
    (folder / "emojibase" / f"{release.name}.json").write_text(json.dumps(emojis))

(folder / "browsers").mkdir()
for release in (folder / "node_modules").glob("browsers-*"):
    records = features(json.loads((release / "data.json").read_bytes()))
    (folder / "browsers" / f"{release.name}.json").write_text(json.dumps(list(records)))
