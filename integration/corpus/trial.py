"""Publishes a dataset, and compares what a reader finds in it with `hollowcast export`, `diff` and `find`."""

import base64
import json
import os
import random
import subprocess
import threading
from pathlib import Path
from typing import Any

from schemas import COLOURS, Struct, text_of

DEADLINE_SECONDS = 300

Record = dict[str, Any]
Index = tuple[str, str, list[tuple[str, str]]]
"""The kind, the type, and the name and type of each field."""


def normal(value: Any) -> Any:
    """Drops null and Void members, which readers need not tell from absent ones."""
    if isinstance(value, dict):
        members = {name: normal(member) for name, member in value.items()}
        return {name: member for name, member in members.items() if member is not None} or None
    if isinstance(value, list):
        return [normal(element) for element in value]
    is_whole = isinstance(value, float) and value.is_integer() and abs(value) < 1e21
    return int(value) if is_whole else value


def texts(records: list[Any]) -> list[str]:
    return sorted(json.dumps(normal(record), sort_keys=True) for record in records)


def at(record: Any, path: str) -> Any:
    for name in path.split("."):
        record = record.get(name)
    return record


def argument(value: Any, shape: str) -> Any:
    """JSON has no bytes, so a reader gets them as an object."""
    return {"base64": value} if shape == "Data" else value


def order(value: Any, shape: str) -> tuple[Any, ...]:
    if value is None:
        return (0,)
    if shape in ("Text", "Data"):
        return (1, value.encode() if shape == "Text" else base64.b64decode(value))
    return (1, COLOURS.index(value) if shape == "Colour" else value)


class Trial:
    def __init__(self, folder: Path, reader: list[str], indexes: dict[str, Index] | None = None) -> None:
        self.folder, self.command, self.indexes = folder, reader, indexes or {}
        self.url = str(folder / "dataset")
        self.environment = os.environ | {"HOLLOWCAST_STATE_DIR": str(folder / "state")}
        self.reader: subprocess.Popen[str] | None = None
        self.keys: dict[str, list[tuple[str, str]]] = {}
        """The names and types of the key fields of each type."""
        self.seen: dict[str, dict[str, list[Any]]] = {}
        self.answers = 0
        self.packs_snapshots = False
        self.shown: int | None = None
        """The version that the reader has last answered with."""
        self.checked: dict[str, dict[str, Record]] = {}
        """The records of the last check, by type and key."""

    def run(self, verb: str, *arguments: str) -> str:
        command = [os.environ.get("HOLLOWCAST_PROGRAM", "hollowcast"), verb, self.url, *arguments]
        if verb == "publish" and not self.packs_snapshots:
            command.append("--packed=false")
        # The reader must not find its files ready.
        command += ["--state-dir", str(self.folder / "producer")]
        done = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_SECONDS, check=False)
        assert done.returncode == 0, f"{command}: {done.stderr}"
        return done.stdout

    def lines(self, verb: str, *arguments: str) -> list[Record]:
        return [json.loads(line) for line in self.run(verb, *arguments).split("\n")[:-1]]

    def export(self, name: str, version: int) -> list[Record]:
        return self.lines("export", "--type", name, "--version", str(version))

    def file(self, name: str, records: list[Record]) -> str:
        path = self.folder / f"{name}.jsonl"
        path.write_text("".join(json.dumps(record) + "\n" for record in records))
        return f"{name}={path}"

    def publish(self, types: list[Struct], records: dict[str, list[Record]], *options: str) -> None:
        (self.folder / "schema.capnp").write_text(text_of(types))
        files = [self.file(name, rows) for name, rows in records.items()]
        schema = ["--schema", str(self.folder / "schema.capnp")]
        self.run("publish", *files, *schema, "--allow-shrink", "--allow-empty", "--allow-missing=*", *options)

    def ask(self, do: str, **request: Any) -> Any:
        if self.reader is None:
            declared = [
                ",".join([name, kind, of, *(path for path, _ in fields)])
                for name, (kind, of, fields) in self.indexes.items()
            ]
            command, pipe = [*self.command, self.url, *declared], subprocess.PIPE
            self.reader = subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True, env=self.environment)
        assert self.reader.stdin and self.reader.stdout
        deadline = threading.Timer(DEADLINE_SECONDS, self.reader.kill)
        deadline.start()
        try:
            print(json.dumps({"do": do, **request}), file=self.reader.stdin, flush=True)
            answer = self.reader.stdout.readline()
        finally:
            deadline.cancel()
        assert answer, f"the reader has ended at {do} {request}"
        return json.loads(answer)

    def close(self) -> None:
        if self.reader is not None:
            self.reader.communicate(timeout=DEADLINE_SECONDS)
            assert self.reader.returncode == 0
        self.reader, self.shown = None, None

    def check(self, version: int, types: list[str], do: str = "refresh") -> None:
        """Lets the reader refresh, pin or unpin, and compares all records."""
        before, state = self.shown, self.ask(do, version=version)
        assert state == {"version": version, "types": sorted(types)}, f"{state} instead of version {version}"
        exported = {name: self.export(name, version) for name in types}
        current = {name: self.by_key(name, exported[name]) for name in types if name in self.keys}
        if before is not None:
            for name in sorted({*current, *self.checked}):
                self.check_changes(name, before, version, current.get(name, {}))
        self.shown, self.checked = version, current
        for name, records in exported.items():
            self.same(f"scan of {name} in {version}", self.ask("scan", type=name), records)
            assert self.ask("count", type=name) == len(records)
            if name in self.keys:
                self.check_keys(name, records)
            for index, (_, of, _) in self.indexes.items():
                if of == name:
                    self.check_index(index, records)
                    if self.indexes[index][0] == "sorted":
                        self.check_backward(index, version, records)

    def skip(self, version: int, types: list[str]) -> None:
        """Lets the reader refresh without a comparison. The next check needs the records of its `types`."""
        self.ask("refresh")
        self.shown = version
        self.checked = {name: self.by_key(name, self.export(name, version)) for name in types}

    def same(self, what: str, found: list[Any], expected: list[Any]) -> None:
        if texts(found) != texts(expected):
            extra, missing = (
                set(texts(a)) - set(texts(b)) for a, b in [(found, expected), (expected, found)]
            )
            raise AssertionError(
                f"{what}: found {min(extra, default=len(found))}\nnot {min(missing, default='')}"
            )
        self.answers += len(expected)

    def by_key(self, name: str, records: list[Record]) -> dict[str, Record]:
        return {json.dumps([at(record, path) for path, _ in self.keys[name]]): record for record in records}

    def check_changes(self, name: str, before: int, version: int, new: dict[str, Record]) -> None:
        """Takes the keys from `diff`, and their records from `export`."""
        found, old = self.ask("changes", type=name), self.checked.get(name, {})
        assert found["to"] == version, f"the listener got version {found['to']} instead of {version}"
        if before == version:
            # The dataset was restored, so `diff` does not know the older version. No key is left of it.
            assert not old.keys() & new.keys()
            if found["from"] != before:
                old = self.by_key(name, self.export(name, found["from"]))
            keys = {"added": list(new), "removed": list(old), "changed": []}
        else:
            assert found["from"] == before, f"the listener got a change from {found['from']}, not {before}"
            lines = self.lines("diff", str(before), str(version), "--type", name, "--json")
            keys = {"added": [], "removed": [], "changed": []}
            for line in lines:
                keys[line["change"]].append(json.dumps([line["key"][path] for path, _ in self.keys[name]]))
        for kind, listed in keys.items():
            expected = [[json.loads(key), old.get(key), new.get(key)] for key in listed]
            self.same(f"{kind} in {name} from {before} to {version}", found[kind] or [], expected)

    def check_backward(self, name: str, version: int, records: list[Record]) -> None:
        """Takes the records and their order from `find`."""
        _, of, fields = self.indexes[name]
        path, shape = fields[0]

        def check(do: str, filters: list[str], **request: Any) -> None:
            downwards = ",".join(f"-{field}" for field, _ in fields)
            expected = self.lines("find", "--type", of, f"--version={version}", "--sort", downwards, *filters)
            found = self.ask(do, index=name, backward=True, **request)
            self.same(f"{name} backward, {filters}", found, expected)
            own, right = ([[at(r, field) for field, _ in fields] for r in rs] for rs in (found, expected))
            assert own == right, f"{name} backward, {filters}: the order is {own}, not {right}"

        values = sorted({at(record, path) for record in records} - {None}, key=lambda v: order(v, shape))
        low, high = values[len(values) // 4], values[-1 - len(values) // 4]
        above, below = f"{path}>={json.dumps(low)}", f"{path}<{json.dumps(high)}"
        start, end = [argument(low, shape)], [argument(high, shape)]
        check("range", [above, below], values=start, to=end)
        if version % 2:
            check("range", [above], values=start, to=None)
        else:
            check("range", [below], values=None, to=end)
        if shape == "Text" and high:
            check("prefix", [f"{path}^={json.dumps(high[0], ensure_ascii=False)}"], values=[high[0]])

    def check_keys(self, name: str, records: list[Record]) -> None:
        """Looks up each key that any version had."""
        keys = [[argument(at(record, path), shape) for path, shape in self.keys[name]] for record in records]
        current = {json.dumps(key): record for key, record in zip(keys, records, strict=True)}
        seen = self.seen.setdefault(name, {})
        seen.update({json.dumps(key): key for key in keys})
        for text, found in zip(seen, self.ask("get", type=name, keys=list(seen.values())), strict=True):
            self.same(f"{name} {text[:80]}", [found], [current.get(text)])

    def check_index(self, name: str, records: list[Record]) -> None:
        kind, _, fields = self.indexes[name]
        shapes = [shape for _, shape in fields]

        def rank(key: list[Any]) -> list[tuple[Any, ...]]:
            return [order(value, shape) for value, shape in zip(key, shapes, strict=False)]

        def arguments(key: list[Any]) -> list[Any]:
            return [argument(value, shape) for value, shape in zip(key, shapes, strict=False)]

        def keys(record: Record) -> list[list[Any]]:
            first, *rest = (at(record, path) for path, _ in fields)
            return [
                [value, *rest] for value in (dict.fromkeys(first) if isinstance(first, list) else [first])
            ]

        entries = sorted(
            ((key, record) for record in records for key in keys(record)), key=lambda e: rank(e[0])
        )
        samples = [key for key, _ in random.Random(len(entries)).sample(entries, min(len(entries), 12))]
        for key, other in zip(samples, reversed(samples), strict=True):
            for values in [key, key[:1]] if kind == "sorted" else [key]:
                expected = [record for own, record in entries if own[: len(values)] == values]
                self.same(
                    f"{name} {values}", self.ask("find", index=name, values=arguments(values)), expected
                )
            if kind != "sorted":
                continue
            found = self.ask("range", index=name, values=arguments(key), to=arguments(other[:1]))
            expected = [record for own, record in entries if rank(key) <= rank(own) < rank(other[:1])]
            self.same(f"{name} from {key} to {other[:1]}", found, expected)
            ranks = [rank(keys(record)[0]) for record in found]
            assert ranks == sorted(ranks), f"{name} from {key} is not sorted"
            if shapes[0] == "Text" and key[0]:
                expected = [record for own, record in entries if (own[0] or "").startswith(key[0][0])]
                self.same(
                    f"{name} {key[0][0]}…", self.ask("prefix", index=name, values=[key[0][0]]), expected
                )
