"""Copies the English records of each release of emojibase-data in FOLDER to FOLDER/emojibase.

Two members are either one value or a list. They become lists, so that each has one type.
"""

import json
import sys
from pathlib import Path

folder = Path(sys.argv[1])
(folder / "emojibase").mkdir()
for release in (folder / "node_modules").glob("release-*"):
    emojis = json.loads((release / "en" / "data.json").read_bytes())
    for record in emojis + [skin for emoji in emojis for skin in emoji.get("skins", [])]:
        for member in ("emoticon", "tone"):
            if not isinstance(record.get(member, []), list):
                record[member] = [record[member]]
    (folder / "emojibase" / f"{release.name}.json").write_text(json.dumps(emojis))
