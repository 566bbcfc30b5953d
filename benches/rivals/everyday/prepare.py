"""Usage: prepare.py PROGRAM AIRPORTS.csv CITIES.json BROWSERS.json FOLDER

Publishes three real datasets below FOLDER, plain and packed.
All get the same names for the fields key, name, group and number, so that one program reads them.
A text named note is added as the last field, behind all lists.
The airports have a further dataset in their folder wide, in which 29 invented numbers precede the real one.
"""

import csv
import json
import random
import subprocess
import sys
from collections.abc import Iterable
from pathlib import Path
from typing import Any

Record = dict[str, Any]

ASKED_KEYS = 1 << 17
INVENTED_NUMBERS = 29
FORMS = {"plain": "--packed=false", "packed": "--packed"}


def renamed(record: Record, **names: str) -> Record:
    """Returns the record with new names for some fields."""
    return {names.get(field, field): value for field, value in record.items()}


def airport(row: Record) -> Record:
    """Returns a flat record of eight texts and three numbers."""
    numbers = {"elevation": round(float(row["elevation"])), "lat": float(row["lat"]), "lon": float(row["lon"])}
    return renamed(row | numbers, icao="key", country="group", elevation="number")


def city(record: Record) -> Record:
    """Returns a record with one list of texts."""
    key = {"geonameid": f"geo-{record['geonameid']}"}
    return renamed(record | key, geonameid="key", countrycode="group", population="number")


def browser_feature(record: Record) -> Record:
    """Returns a nested record, whose list has a struct for each statement about a browser."""
    support = [
        {"browser": browser, "supported": statement["version_added"] != "false", **statement}
        for browser, statements in record["support"].items()
        for statement in statements
    ]
    return {
        "key": record["id"],
        "group": record["source_file"],
        "description": record.get("description"),
        "name": record.get("mdn_url", record["id"]),
        "spec_url": record.get("spec_url", []),
        "tags": record.get("tags", []),
        "status": record.get("status"),
        "support": support,
        "number": len(support),
    }


def widened(records: list[Record]) -> list[Record]:
    """Returns records whose number is the last of 30."""
    below = random.Random(1).randrange
    return [
        {field: record[field] for field in ("key", "name", "group", "note")}
        | {f"invented{at:02}": below(1000) for at in range(INVENTED_NUMBERS)}
        | {"number": record["number"]}
        for record in records
    ]


def write_records(file: Path, records: Iterable[Record]) -> Path:
    """Writes JSON lines, and returns the file."""
    file.write_text("".join(json.dumps(record) + "\n" for record in records))
    return file


def write_questions(folder: Path, records: list[Record]) -> None:
    """Writes the keys and names to look up, and the number that 1 % of the records exceed."""
    choose = random.Random(1).choices
    keys, names = [record["key"] for record in records], sorted({record["name"] for record in records})
    (folder / "keys.txt").write_text("\n".join(choose(keys, k=ASKED_KEYS)), encoding="utf-8")
    (folder / "names.txt").write_text("\n".join(choose(names, k=ASKED_KEYS)), encoding="utf-8")
    numbers = sorted(record["number"] for record in records)
    (folder / "limit.txt").write_text(str(numbers[len(numbers) * 99 // 100]))


def prepare(program: str, folder: Path, records: list[Record]) -> None:
    """Publishes the records in both forms."""
    folder.mkdir(parents=True)
    write_questions(folder, records)
    file = write_records(folder / "records.jsonl", records)
    for form, option in FORMS.items():
        publish = [program, "publish", str(folder / form), "--state-dir", str(folder / "state-producer")]
        subprocess.run([*publish, file, "--type=Item", "--key=key", option], check=True, stdout=subprocess.DEVNULL)


def main() -> None:
    """Prepares each dataset."""
    program, airports, cities, browsers, folder = sys.argv[1:]
    with Path(airports).open(encoding="utf-8", newline="") as rows:
        datasets = {
            "airports": [airport(row) for row in csv.DictReader(rows)],
            "cities": [city(record) for record in json.loads(Path(cities).read_bytes())],
            "browsers": [browser_feature(record) for record in json.loads(Path(browsers).read_bytes())],
        }
    for records in datasets.values():
        for record in records:
            record["note"] = f"about {record['key']}"
    for name, records in datasets.items():
        prepare(program, Path(folder, name), records)
    prepare(program, Path(folder, "airports", "wide"), widened(datasets["airports"]))


if __name__ == "__main__":
    main()
