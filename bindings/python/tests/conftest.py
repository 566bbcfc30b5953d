"""Fixtures. `python.rs` provides the command line, and the bucket `python` for tests marked `s3`."""

import base64
import os
import subprocess
import uuid
from pathlib import Path

import pyarrow.csv
import pytest

import hollowcast


@pytest.fixture(autouse=True)
def own_folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HOLLOWCAST_STATE_DIR", str(tmp_path / "state"))


@pytest.fixture(scope="session")
def repository():
    return Path(__file__).parents[3]


@pytest.fixture(scope="session")
def releases(repository):
    """Two releases of the airports."""
    return [pyarrow.csv.read_csv(repository / f"cli/airports/0{number}.csv.zst") for number in (1, 2)]


@pytest.fixture
def s3_url():
    return f"s3://python/{uuid.uuid4()}/items"


@pytest.fixture
def command():
    """Runs the command line, and returns its output."""
    return lambda *arguments: subprocess.check_output([os.environ["COMMAND_LINE"], *arguments], text=True)


@pytest.fixture
def publish_items():
    """Publishes the items 0 to 99, all with the same price."""

    def publish(price, url="items", **options):
        return hollowcast.publish(url, [{"id": id, "price": price} for id in range(100)], key="id", **options)

    return publish


@pytest.fixture
def signed_items(own_folder, command):
    """Adopts the dataset `items`, and returns the arguments of its owner."""
    # The beginning of each Ed25519 key in PKCS #8.
    key = base64.b64encode(bytes.fromhex("302e020100300506032b657004220420") + bytes(32)).decode()
    Path("owner.pem").write_text(f"-----BEGIN PRIVATE KEY-----\n{key}\n-----END PRIVATE KEY-----\n")
    Path("trust.toml").write_text(command("sign", "items", "--adopt", "--signing-key", "owner.pem"))
    return {"trust": "trust.toml", "signing_key": "owner.pem"}
