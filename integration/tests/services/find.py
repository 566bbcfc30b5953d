"""Asks `hollowcast find`, and `hollowcast serve` with indexes, random questions about three real datasets, and answers them itself from the published files.

usage: find.py PROGRAM FOLDER PYCOUNTRY EMOJIBASE

FOLDER contains airports-1.csv and airports-2.csv, and receives all other files.
"""

import csv
import json
import operator
import random
import shlex
import socket
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import urlencode
from urllib.request import urlopen

QUESTIONS = 1000
OPERATORS = {"=": operator.eq, "!=": operator.ne, "<": operator.lt, "<=": operator.le, ">": operator.gt, ">=": operator.ge, "^=": str.startswith}
INDEXES = {
    "sorted": ["airports/Record/name", "airports/Record/country+elevation", "airports/Record/lat", "subdivisions/Record/parent",
               "subdivisions/Record/type+name", "emojis/Record/tags", "emojis/Record/order", "emojis/Record/skins.tone+skins.order"],
    "hash": ["airports/Record/city", "airports/Record/tz+subd", "emojis/Record/emoticon"],
    "unique": ["emojis/Record/label"],
}

program, folder, pycountry, emojibase = map(Path, sys.argv[1:])
chance = random.Random(1)


def run(*arguments):
    done = subprocess.run([program, "--state-dir", folder / "state", *arguments], capture_output=True, encoding="utf-8")
    assert done.returncode == 0, f"{arguments}: {done.stderr}"
    return done.stdout


def select(value, names):
    if isinstance(value, list):
        return [select(element, names) for element in value]
    return select(value.get(names[0]), names[1:]) if names and value is not None else value


def flatten(value):
    return [leaf for element in value for leaf in flatten(element)] if isinstance(value, list) else [value]


def paths(record):
    for name, value in record.items():
        for leaf in flatten(value):
            yield from (f"{name}.{path}" for path in paths(leaf)) if isinstance(leaf, dict) else [name]


def holds(value, symbol, operand):
    return (value is not None or symbol in ("=", "!=")) and OPERATORS[symbol](value, operand)


class Dataset:
    """Publishes two versions, so that the records are spread over a snapshot and a delta."""

    def __init__(self, name, key, older, records):
        self.name, self.key, self.url = name, key, folder / "data" / name
        for version in older, records:
            file = folder / f"{name}.jsonl"
            file.write_text("".join(json.dumps(record) + "\n" for record in version))
            run("publish", self.url, file, "--type", "Record", "--key", ",".join(key))
        self.records = sorted(records, key=lambda record: [record[field] for field in key])
        self.fields = sorted({path for record in records for path in paths(record)})
        self.columns = {field: [select(record, field.split(".")) for record in self.records] for field in self.fields}
        self.values = {field: [flatten(value) for value in column] for field, column in self.columns.items()}
        self.indexed = [index.split("/")[2].split("+") for kind in INDEXES.values() for index in kind if index.startswith(name)]
        self.sortable = [field for field, column in self.columns.items() if not any(isinstance(value, list) for value in column)]


class Question:
    """Takes most values from a single record, so that many questions have an answer."""

    def __init__(self, dataset):
        self.dataset = dataset
        model = chance.randrange(len(dataset.records))
        self.conditions = [self.condition(model, chance.choice(dataset.fields)) for _ in range(chance.choice([1, 1, 2, 2, 3]))]
        if chance.random() < 0.08:
            self.conditions[1:] = [(field, "=", dataset.columns[field][model]) for field in reversed(dataset.key)]
        elif chance.random() < 0.3:
            *leading, last = chance.choice(dataset.indexed)
            self.conditions = [(field, "=", chance.choice(dataset.values[field][model] or [None])) for field in leading]
            self.conditions += [self.condition(model, last) for _ in range(chance.choice([1, 2]))]
        self.sort = [chance.choice(["", "-"]) + field for field in chance.sample(dataset.sortable, chance.choice([0, 0, 1, 2]))]
        self.select = list(dict.fromkeys(dataset.key + chance.sample(dataset.fields, 2)))
        self.rows = self.answer()
        self.limit = chance.choice([1, 20, 100]) if len(self.rows) > 300 or chance.random() < 0.2 else None

    def condition(self, model, field):
        values = self.dataset.values[field]
        value = chance.choice(values[model] or [None])
        while value is None and chance.random() < 0.9:
            value = chance.choice(chance.choice(values) or [None])
        if value is None or chance.random() < 0.05:
            return field, chance.choice(["=", "!="]), None
        symbol = chance.choice(["=", *(symbol for symbol in OPERATORS if symbol != "^=" or isinstance(value, str))])
        if symbol == "^=" or chance.random() < 0.15:
            value = value[: chance.randrange(5)] if isinstance(value, str) else value - 1
        return field, symbol, value

    def answer(self):
        rows = range(len(self.dataset.records))
        for field, symbol, operand in self.conditions:
            values = self.dataset.values[field]
            rows = sorted({row for row in rows for value in values[row] if holds(value, symbol, operand)})
        for field in reversed(self.sort):
            column = self.dataset.columns[field.lstrip("-")]
            present = sorted((row for row in rows if column[row] is not None), key=column.__getitem__, reverse=field.startswith("-"))
            rows = present + [row for row in rows if column[row] is None]
        return rows

    def filters(self):
        def written(value):
            return value if isinstance(value, str) and value.isalpha() and value.lower() != "null" else json.dumps(value, ensure_ascii=False)

        return [field + symbol + written(value) for field, symbol, value in self.conditions]

    def expected(self):
        return [{field: self.dataset.columns[field][row] for field in self.select} for row in self.rows[: self.limit]]

    def ask_command(self):
        arguments = ["find", str(self.dataset.url), *self.filters(), "--select", ",".join(self.select)]
        arguments += ["--sort", ",".join(self.sort)] if self.sort else []
        arguments += ["--limit", str(self.limit)] if self.limit else []
        found = [json.loads(line) for line in run(*arguments).split("\n")[:-1]]
        assert found == self.expected(), f"{shlex.join(arguments)}: expected {self.expected()}, found {found}"

    def ask_service(self, url):
        """Returns the index that was used."""
        query = {"q": " ".join(self.filters()), "sort": ",".join(self.sort), "select": ",".join(self.select), "limit": self.limit or 1000}
        page = json.load(urlopen(f"{url}/api/{self.dataset.name}/Record?{urlencode(query)}"))
        assert (page["matches"], page["records"]) == (len(self.rows), self.expected()), f"{query}: expected {len(self.rows)} matches, found {page}"
        assert "index" not in page or page["searched"] <= max(1000, page["total"] / 2), f"{query}: {page}"
        return page.get("index")


@contextmanager
def service(datasets):
    configuration = folder / "serve.toml"
    configuration.write_text("[indexes]\n" + "".join(f"{kind} = {json.dumps(indexes)}\n" for kind, indexes in INDEXES.items()))
    with socket.create_server(("127.0.0.1", 0)) as free:
        address = "{}:{}".format(*free.getsockname())
    options = ["--state-dir", folder / "state", "--config", configuration, "--listen", address]
    with subprocess.Popen([program, "serve", *options, *(dataset.url for dataset in datasets)], stdout=sys.stderr) as process:
        try:
            wait_for(f"http://{address}/readyz")
            yield f"http://{address}"
        finally:
            process.kill()


def wait_for(url):
    for _ in range(600):
        try:
            return urlopen(url, timeout=60).close()
        except OSError:
            time.sleep(0.1)
    sys.exit(f"{url} does not answer")


def airports(release):
    with open(folder / f"airports-{release}.csv", encoding="utf-8", newline="") as file:
        return [row | {name: float(row[name]) for name in ("elevation", "lat", "lon")} for row in csv.DictReader(file)]


def subdivisions():
    """The key has two fields: DE-BY becomes DE and BY."""
    records = json.loads((pycountry / "pycountry/databases/iso3166-2.json").read_bytes())["3166-2"]
    return [record | dict(zip(("country_code", "code"), record["code"].split("-"))) for record in records]


def emojis():
    """The package has either a value or a list in two fields. A schema needs a list."""

    def with_lists(record):
        return record | {name: flatten(record[name]) for name in ("emoticon", "tone") if name in record}

    return json.loads((emojibase / "node_modules/emojibase-data/en/data.json").read_bytes(), object_hook=with_lists)


datasets = [
    Dataset("airports", ["icao"], airports(1), airports(2)),
    Dataset("subdivisions", ["country_code", "code"], subdivisions()[100:], subdivisions()),
    Dataset("emojis", ["hexcode"], emojis()[50:], emojis()),
]
questions = [Question(datasets[number % len(datasets)]) for number in range(QUESTIONS)]
selective = sum(0 < len(question.rows) < len(question.dataset.records) for question in questions)
assert selective > QUESTIONS / 2, f"only {selective} questions match some records but not all"
with service(datasets) as url:
    used = [index for question in questions if (index := question.ask_service(url))]
assert len(set(used)) == sum(map(len, INDEXES.values())), f"only these indexes were used: {set(used)}"
with ThreadPoolExecutor(4) as threads:
    list(threads.map(Question.ask_command, questions))
print(f"{len(questions)} equal answers; {selective} questions match some records but not all, {len(used)} use an index")
