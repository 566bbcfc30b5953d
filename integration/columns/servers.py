"""The servers of the feeds, on loopback. `scripts/servers.sh postgres kafka` installs those of other projects."""

import os
import shutil
import signal
import socket
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from probes import DEADLINE_SECONDS, HERE, JAVA, SERVERS, Probe, Process, poll

NOBODY = 65534


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def run(command: list[str], **options: Any) -> None:
    done = subprocess.run(
        command, capture_output=True, text=True, timeout=DEADLINE_SECONDS, check=False, **options
    )
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"


class PostgresServer:
    def __init__(self) -> None:
        self.folder, self.port = Path(tempfile.mkdtemp()), free_port()
        # The user `nobody` may not be able to enter the folder that has the link.
        self.programs = (SERVERS / "postgres/bin").resolve()
        # PostgreSQL refuses to run as root.
        user = {"user": NOBODY, "group": NOBODY} if os.getuid() == 0 else {}
        if user:
            os.chown(self.folder, NOBODY, NOBODY)
        create = ["--no-sync", "--username=postgres", "--auth=trust", "--encoding=UTF8", "--locale=C", "data"]
        run([str(self.programs / "initdb"), *create], cwd=self.folder, **user)
        settings = [
            f"--port={self.port}",
            "--listen_addresses=127.0.0.1",
            "--unix_socket_directories=",
            "--dynamic_shared_memory_type=mmap",
            "--wal_level=logical",
            "--max_replication_slots=100",
            "--fsync=off",
        ]
        command = [str(self.programs / "postgres"), "-D", "data", *settings]
        self.process = Process(command, self.folder / "postgres.log", **user)
        self.process.wait_until_it_logs("ready to accept connections")

    def url(self, database: str) -> str:
        return f"postgres://postgres@127.0.0.1:{self.port}/{database}"

    def run(self, database: str, statements: str) -> None:
        """The statements are one transaction."""
        run([str(self.programs / "psql"), "-X", "-d", self.url(database), "-c", statements], env={})

    def stop(self) -> None:
        self.process.stop(signal.SIGQUIT)
        shutil.rmtree(self.folder)


class KafkaServer:
    def __init__(self) -> None:
        self.folder = Path(tempfile.mkdtemp())
        self.address, controller = f"127.0.0.1:{free_port()}", f"127.0.0.1:{free_port()}"
        properties = [
            "process.roles=broker,controller",
            "node.id=1",
            f"controller.quorum.bootstrap.servers={controller}",
            f"listeners=PLAINTEXT://{self.address},CONTROLLER://{controller}",
            "controller.listener.names=CONTROLLER",
            "log.dirs=data",
            "log.cleanup.policy=compact",
            "log.cleaner.dedupe.buffer.size=4194304",
            "transaction.state.log.num.partitions=1",
            "transaction.state.log.replication.factor=1",
            "transaction.state.log.min.isr=1",
        ]
        (self.folder / "server.properties").write_text("\n".join(properties))
        java = [*JAVA, "-Xmx200m", "-cp", f"{SERVERS}/kafka/*"]
        format = ["format", "--standalone", "-t", "MkU3OEVBNTcwNTJENDM2Qg", "-c", "server.properties"]
        run([*java, "kafka.tools.StorageTool", *format], cwd=self.folder)
        self.broker = Process([*java, "kafka.Kafka", "server.properties"], self.folder / "kafka.log")
        self.sender = Probe([*java, str(HERE / "Sender.java"), self.address], self.folder / "sender.log")

    def send(self, topic: str, keys_and_values: list[str]) -> None:
        self.sender.ask(topic, *keys_and_values)

    def stop(self) -> None:
        self.sender.stop()
        self.broker.stop()
        shutil.rmtree(self.folder)


class KeyValueServer:
    """A cluster of one node."""

    def __init__(self, program: Path) -> None:
        self.folder, address = Path(tempfile.mkdtemp()), f"127.0.0.1:{free_port()}"
        self.client = [str(program), f"--cluster={address}", "--timeout=60s"]
        command = [str(program), "serve", f"--listen={address}", "--http-listen=127.0.0.1:0"]
        self.node = Process(command, self.folder / "node.log", env={})
        assert poll(self.is_ready, bool), self.node.logged()

    def is_ready(self) -> bool:
        return (
            subprocess.run([*self.client, "scan"], env={}, capture_output=True, check=False).returncode == 0
        )

    def run(self, *arguments: str) -> None:
        run([*self.client, *arguments], env={})

    def stop(self) -> None:
        self.node.stop()
        shutil.rmtree(self.folder)
