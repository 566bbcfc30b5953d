"""Runs histories with packed rows, and adds some with parts, patches and signatures."""

import json
import random
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

from schemas import Field, Struct
from trial import DEADLINE_SECONDS, Record, Trial

DISK = "/var/tmp"
"""Packing is refused on tmpfs, where TMPDIR may be."""
PACKED_START = bytes([0, 0, 0, 0, 4, 0, 0, 0, 1, 0, 0, 0])
"""What follows the frame of a packed section."""


class PackedTrial(Trial):
    """Asks only when packing has ended."""

    def __init__(self, folder: Path, reader: list[str]) -> None:
        super().__init__(folder, reader)
        self.environment |= {"HOLLOWCAST_PACKED": "true"}
        self.packs_snapshots = True
        self.arguments: dict[str, list[str]] = {}
        """Further arguments for a verb, or for all with the empty one."""

    def run(self, verb: str, *arguments: str) -> str:
        return super().run(verb, *arguments, *self.arguments.get(verb, []), *self.arguments.get("", []))

    def ask(self, do: str, **request: Any) -> Any:
        if self.reader is None:
            self.await_packing()
        answer = super().ask(do, **request)
        if do in ("refresh", "pin", "unpin"):
            self.await_packing()
        return answer

    def await_packing(self) -> None:
        deadline = time.monotonic() + DEADLINE_SECONDS
        while (packing := super().ask("packing")) != "packed":
            assert packing == "packing" and time.monotonic() < deadline, f"the reader's status is {packing!r}"
            time.sleep(0.02)
        if sys.platform == "linux" and self.reader:
            lines = Path(f"/proc/{self.reader.pid}/maps").read_text().splitlines()
            mapped = {Path(line.split(maxsplit=5)[5]) for line in lines if line.endswith(".seg")}
            assert any(map(is_packed, mapped)), "the reader has mapped no packed section"

    def patch_and_sign(self) -> None:
        key, trust = self.folder / "key.pem", self.folder / "trust.toml"
        subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", key], check=True)
        trust.write_text(self.run("sign", "--adopt", f"--signing-key={key}"))
        self.arguments = {"": [f"--trust={trust}"], "publish": [f"--signing-key={key}", "--deltas=fields"]}
        self.environment["HOLLOWCAST_TRUST"] = str(trust)


def is_packed(path: Path) -> bool:
    try:
        with path.open("rb") as file:
            return file.read(20)[8:] == PACKED_START
    except FileNotFoundError:
        return False


def parts(trial: Trial) -> None:
    """Two readers hold the halves of a type. Most of its values repeat, and some have a rare shape."""
    assert isinstance(trial, PackedTrial)
    trial.patch_and_sign()
    maker = Struct("Maker", [Field("city", "Text"), Field("codes", "UInt16", 1)])
    fields = [Field("id", "Int64"), Field("price", "Float64"), Field("name", "Text"), Field("maker", maker)]
    struct, draw = Struct("Item", [*fields, Field("rare", "Text", 2)], ["id"]), random.Random(1)

    def item(key: int) -> Record:
        return {
            "id": key,
            "price": draw.randrange(9999) / 100 if key % 500 else draw.random(),
            "name": " ".join(draw.choices(["tea", "pot", "kettle", "größer"], k=draw.randrange(6))),
            "maker": {"city": draw.choice(["Delft", "Meißen"]), "codes": [7] * draw.randrange(3)},
            "rare": [[], [str(key)]] if key % 2999 == 1 else [],
        }

    halves = [trial, PackedTrial(trial.folder, trial.command)]
    for index, half in enumerate(halves):
        half.environment = trial.environment | {"CORPUS_PART": f"{index},2,Item"}
    records = [item(key) for key in range(12_000)]
    for version in (1, 2, 3):
        trial.publish([struct], {"Item": records}, "--parts=2", *["--snapshot-every=1"] * (version == 3))
        assert [half.ask("refresh")["version"] for half in halves] == [version, version]
        held = [half.ask("scan", type="Item") for half in halves]
        trial.same(f"both parts of {version}", held[0] + held[1], trial.export("Item", version))
        for half, own in zip(halves, held, strict=True):
            found = half.ask("get", type="Item", keys=[[record["id"]] for record in own])
            assert own and json.dumps(found) == json.dumps(own)
        records = [r | {"price": version} if r["id"] % 40 == version else r for r in records[9:]]
    halves[1].close()
