"""The writers that keep running: `hollowcast produce` on a command, on PostgreSQL and on Kafka, and the key-value feed."""

import json
import re
import signal
from pathlib import Path
from typing import Any
from urllib.request import ProxyHandler, build_opener

from model import Column, Record, fields_of, grouped, value_at
from probes import DEADLINE_SECONDS, Process, poll
from servers import KafkaServer, KeyValueServer, PostgresServer
from writers import Input, Outcome, Site, Writer

SQL_TYPES = {"Int64": "bigint", "Float64": "float8", "Text": "text"}
# These options belong to `[checks]`, and all others to `[source]`.
CHECKS = ("allow_shrink", "max_removed", "max_shrink")


class Service(Writer):
    """Runs through all changes. It restarts only to get or lose an option."""

    has_dry_run, is_service = False, True

    def __init__(self, site: Site, dataset: Path) -> None:
        super().__init__(site, dataset)
        self.process: Process | None = None
        self.options: tuple[str, ...] = ()
        self.source: list[Record] = []
        self.has_version = False

    def settings(self) -> str:
        """Returns the lines that follow `[source]` in the configuration."""
        raise NotImplementedError

    def change_source(self, input: Input) -> None:
        raise NotImplementedError

    def publish(self, input: Input) -> Outcome:
        if input.options != self.options:
            self.stop()
        known = len(self.process.logged()) if self.process else 0
        if input.records != self.source:
            self.change_source(input)
            self.source = input.records
        process = self.process or self.start(input.options)
        address = re.findall(r"listening on (\S+)\n", process.wait_until_it_logs("listening on"))[0]

        def verdict() -> bool | None:
            if self.has_published(input):
                return True
            with build_opener(ProxyHandler({})).open(
                f"{address}/metrics", timeout=DEADLINE_SECONDS
            ) as answer:
                is_refused = re.search(
                    r"^hollowcast_cycle_failing\{.*\} 1$", answer.read().decode(), re.MULTILINE
                )
            return False if is_refused else None

        is_published = poll(verdict, lambda found: found is not None)
        assert is_published is not None, f"neither a version nor a refusal: {process.logged()[-2000:]}"
        # The metric may change before the reason is logged.
        said = poll(lambda: process.logged()[known:], lambda said: is_published or " refused: " in said)
        self.has_version |= is_published
        return Outcome(is_published, said)

    def foreign_version(self) -> int:
        """Returns the version of another writer that a streaming source has to replace, or 0."""
        return 0 if self.has_version else self.site.probes["Python"].ask("newest", self.url).get("version", 0)

    def has_published(self, input: Input) -> bool:
        newest = self.site.probes["Python"].ask("newest", self.url).get("records", [])
        found, own = (
            [[value_at(record, field) for field in fields_of(input.columns)] for record in records]
            for records in (newest, input.records)
        )
        return found == own

    def command(self, options: tuple[str, ...]) -> list[str]:
        configuration = self.dataset.with_name("produce.toml")
        checks, source = "", ""
        for name, values in grouped(options).items():
            line = f"{name} = {values or 'true'}\n"
            checks, source = (checks + line, source) if name in CHECKS else (checks, source + line)
        sections = f"[checks]\n{checks}[source]\n{source}{self.settings()}\n"
        configuration.write_text(f"dataset = '{self.url}'\nhttp.listen = '127.0.0.1:0'\n{sections}")
        return [self.site.program, "produce", f"--config={configuration}"]

    def start(self, options: tuple[str, ...]) -> Process:
        command = self.command(options)
        environment = {"HOME": str(self.site.folder / "producer"), "TMPDIR": str(self.site.folder)}
        self.process = Process(command, self.dataset.with_name("produce.log"), env=environment)
        self.options = options
        return self.process

    def roll_back(self, version: int, is_break: bool) -> Outcome:
        self.stop()
        return super().roll_back(version, is_break)

    def stop(self) -> None:
        if self.process:
            self.process.stop(signal.SIGTERM)
        self.process = None


class Produce(Service):
    """Runs a command, because a changed file would be read only after a pause of two seconds."""

    def settings(self) -> str:
        return "command = 'cat items.jsonl'\ntype = 'Item'\nkey = ['id']\nevery = '250ms'"

    def change_source(self, input: Input) -> None:
        input.write_to(self.dataset.with_name("items.jsonl"))


class Postgres(Service):
    is_flat = True

    def __init__(self, site: Site, dataset: Path, server: PostgresServer) -> None:
        super().__init__(site, dataset)
        self.server, self.database = server, dataset.parent.name
        self.columns: tuple[Column, ...] = ()
        self.table = "item"
        server.run("postgres", f"CREATE DATABASE {self.database}")
        server.run(self.database, "CREATE PUBLICATION shop FOR ALL TABLES WITH (publish_via_partition_root)")

    def settings(self) -> str:
        database = f"url = '{self.server.url(self.database)}'\npublication = 'shop'\ninterval = '50ms'"
        return f"replace_version = {self.foreign_version()}\n[postgres]\n{database}"

    def rename_type(self, name: str) -> None:
        self.server.run(self.database, f"ALTER TABLE {self.table} RENAME TO {name.lower()}")
        self.table = name.lower()

    def change_source(self, input: Input) -> None:
        rows = f"json_populate_recordset(NULL::{self.table}, '{json.dumps(input.records)}')"
        statements = [*self.migration(input.columns), f"INSERT INTO {self.table} SELECT * FROM {rows}"]
        self.server.run(self.database, "; ".join(statements))
        self.columns = input.columns

    def migration(self, columns: tuple[Column, ...]) -> list[str]:
        """Leaves the table empty."""

        def definition(column: Column) -> str:
            return f"{column.name} {SQL_TYPES[column.type]} {'' if column.is_nullable else 'NOT NULL'}"

        old, new = ({column.name: column for column in each} for each in (self.columns, columns))
        if not old or [name for name in old if name in new] != [name for name in new if name in old]:
            definitions = ", ".join(map(definition, columns))
            return ["DROP TABLE IF EXISTS item", f"CREATE TABLE item ({definitions}, PRIMARY KEY (id))"]
        dropped, added = [name for name in old if name not in new], [name for name in new if name not in old]
        if len(dropped) == len(added) == 1 and old[dropped[0]].type == new[added[0]].type:
            changes = [f"RENAME {dropped[0]} TO {added[0]}"]
        else:
            changes = [f"DROP {name}" for name in dropped] + [
                f"ADD {definition(new[name])}" for name in added
            ]
        for column in columns:
            if old.get(column.name, column) != column:
                changes.append(f"ALTER {column.name} TYPE {SQL_TYPES[column.type]}")
                changes.append(f"ALTER {column.name} {'DROP' if column.is_nullable else 'SET'} NOT NULL")
        return [f"DELETE FROM {self.table}", *(f"ALTER TABLE {self.table} {change}" for change in changes)]


class Kafka(Service):
    """The messages are JSON with the schemas of Kafka Connect."""

    def __init__(self, site: Site, dataset: Path, server: KafkaServer) -> None:
        super().__init__(site, dataset)
        self.server, self.topic, self.type_name = server, dataset.parent.name, "Item"

    def rename_type(self, name: str) -> None:
        self.stop()
        self.type_name = name

    def settings(self) -> str:
        topic = f"url = 'kafka://{self.server.address}'\ntopics = ['{self.type_name}={self.topic}']\ninterval = '50ms'"
        return f"replace_version = {self.foreign_version()}\n[kafka]\n{topic}"

    def change_source(self, input: Input) -> None:
        removed = {record["id"] for record in self.source} - {record["id"] for record in input.records}
        schema = connect_schema(Column("", "struct", members=input.columns))
        values = {record["id"]: {"schema": schema, "payload": record} for record in input.records}
        messages = [({"id": id}, value) for id, value in (values | dict.fromkeys(removed)).items()]
        self.server.send(self.topic, [json.dumps(part) for message in messages for part in message])


class KeyValue(Service):
    """Its namespace keeps the columns of the first input. A cluster can have the type Item only once."""

    def __init__(self, site: Site, dataset: Path, program: Path) -> None:
        super().__init__(site, dataset)
        self.server, self.namespace = KeyValueServer(program), "items"

    def close(self) -> None:
        super().close()
        self.server.stop()

    def publish(self, input: Input) -> Outcome:
        # A running feed would get each key in a version of its own.
        self.stop()
        return super().publish(input)

    def command(self, options: tuple[str, ...]) -> list[str]:
        feed = ["feed", self.url, f"--namespace={self.namespace}", "--interval=50ms", "--listen=127.0.0.1:0"]
        return [*self.server.client, *feed, f"--replace-version={self.foreign_version()}"]

    def change_source(self, input: Input) -> None:
        file, namespace = self.dataset.with_name("items.jsonl"), f"--namespace={self.namespace}"
        input.write_to(file)
        if not self.source:
            self.server.run(
                "namespace", "create", self.namespace, f"--like={file}", "--type=Item", "--key=id"
            )
        self.server.run("load", str(file), namespace, "--replace")
        for record in self.source[len(input.records) :]:
            self.server.run("delete", str(record["id"]), namespace)


def connect_schema(column: Column) -> dict[str, Any]:
    names = {"Int64": "int64", "Float64": "double", "Text": "string", "struct": "struct"}
    fields = [{"field": member.name} | connect_schema(member) for member in column.members]
    return {"type": names[column.type], "optional": column.is_nullable} | (
        {"fields": fields} if fields else {}
    )
