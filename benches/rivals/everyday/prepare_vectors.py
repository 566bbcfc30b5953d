"""Usage: prepare_vectors.py PROGRAM FOLDER

Publishes random vectors of 384 floats in FOLDER, plain and packed: as lists, and in its folder bytes as Data.
The file vectors.f32 has all floats in little-endian order. Vector number N has the key word-N.
"""

import base64
import random
import struct
import subprocess
import sys
from pathlib import Path

from prepare import ASKED_KEYS, FORMS, write_records

VECTORS = 10_000
VECTOR = struct.Struct("<384f")


def publish(program: str, folder: Path, vectors: dict[str, object], column: str) -> None:
    """Publishes the vectors by their keys in both forms."""
    folder.mkdir(parents=True)
    records = ({"key": key, "vector": vector} for key, vector in vectors.items())
    file = write_records(folder / "records.jsonl", records)
    for form, option in FORMS.items():
        command = [program, "publish", str(folder / form), str(file), "--type=Item", "--key=key"]
        options = [f"--column={column}", f"--state-dir={folder / 'state-producer'}", option]
        subprocess.run([*command, *options], check=True, stdout=subprocess.DEVNULL)
    file.unlink()


def main() -> None:
    """Writes the datasets, the floats and the keys to look up."""
    program, folder = sys.argv[1], Path(sys.argv[2])
    numbers = random.Random(1)
    vectors = {
        f"word-{at}": VECTOR.pack(*(numbers.gauss(0, 0.05) for _ in range(VECTOR.size // 4)))
        for at in range(VECTORS)
    }
    publish(program, folder, {key: VECTOR.unpack(data) for key, data in vectors.items()}, "vector[]=Float32")
    encoded: dict[str, object] = {key: base64.b64encode(data).decode() for key, data in vectors.items()}
    publish(program, folder / "bytes", encoded, "vector=Data")
    (folder / "vectors.f32").write_bytes(b"".join(vectors.values()))
    keys = numbers.choices(list(vectors), k=ASKED_KEYS)
    (folder / "keys.txt").write_text("\n".join(keys), encoding="utf-8")


if __name__ == "__main__":
    main()
