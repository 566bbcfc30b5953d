"""The consumer in Python for table.py, which describes arguments and output."""

import sys
from typing import Any

import hollowcast

options: dict[str, Any] = {"state_options": {}}
for name, value in (setting.split("=") for setting in sys.argv[2:]):
    match name:
        case "state-limit":
            options["state_options"]["limit"] = int(value)
        case "state-file-mode":
            options["state_options"]["file_mode"] = int(value, 8)
        case "packed":
            options[name] = value == "true"
        case "poll" | "pace":
            options[name] = int(value) / 1000
        case "version":
            options[name] = int(value)
        case "type":
            options["types"] = value
        case "part":
            options |= {"part": (int(value), 2), "partial_types": "Item"}
        case "unique":
            options["indexes"] = hollowcast.IndexDefinition(value, "Item", value, "unique")
        case _:
            options[name.replace("-", "_")] = value

with hollowcast.open(sys.argv[1], **options) as consumer:
    for _ in sys.stdin:
        is_packed = str(consumer.packing is not None).lower()
        print(consumer.version, len(list(consumer)), len(consumer["Item"]), is_packed, flush=True)
