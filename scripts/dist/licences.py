"""Prints the licences of all crates and data that are compiled into the packages. Most of them demand that."""

import argparse
import json
import subprocess
from collections import defaultdict
from pathlib import Path

PACKED = ["hollowcast-cli", "hollowcast-kv", "hollowcast-node", "hollowcast-python"]
# Build dependencies whose C code ends up in the programs.
VENDORED = ["openssl-src"]
# What Zig links into the packages, with the licence in its folder.
FROM_ZIG = {"Zig": "LICENSE", "musl": "lib/libc/musl/COPYRIGHT", "libunwind": "lib/libunwind/LICENSE.TXT"}
NAMES = ("LICENSE", "LICENCE", "COPYING", "COPYRIGHT", "NOTICE")


def cargo(*arguments: str) -> str:
    return subprocess.check_output(["cargo", *arguments, "--locked", "--quiet"], text=True)


def texts_in(crate: Path) -> set[str]:
    """A crate that contains a library in C has that library's licence in a folder of its own."""
    files = [*crate.glob("*"), *crate.glob("*/*"), *crate.glob("src/*/*")]
    found = (file for file in files if file.name.upper().startswith(NAMES) and file.is_file() and file.suffix != ".rs")
    return {file.read_text(encoding="utf-8", errors="replace").strip() for file in found}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--target", help="the triple of Rust; by default that of this machine")
    parser.add_argument("--zig", type=Path, help="the folder of Zig, if that is the linker")
    options = parser.parse_args()
    target = options.target or subprocess.check_output(["rustc", "--print=host-tuple"], text=True).strip()
    packages = (f"--package={name}" for name in PACKED)
    tree = cargo("tree", "--edges=normal,no-proc-macro", "--prefix=none", f"--target={target}", *packages)
    linked = {tuple(line.split()[:2]) for line in tree.splitlines()}
    users: dict[str, list[str]] = defaultdict(list)
    users[Path("cli/airports/LICENSE").read_text(encoding="utf-8").strip()].append("the airports of `hollowcast demo`")
    if options.zig:
        for name, file in FROM_ZIG.items():
            users[(options.zig / file).read_text(encoding="utf-8").strip()].append(name)
    for crate in json.loads(cargo("metadata", "--format-version=1", f"--filter-platform={target}"))["packages"]:
        if crate["source"] and (crate["name"] in VENDORED or (crate["name"], f"v{crate['version']}") in linked):
            texts = texts_in(Path(crate["manifest_path"]).parent)
            for text in sorted(texts) or [f"Licensed under {crate['license']}. The crate has no file with the text."]:
                users[text].append(f"{crate['name']} {crate['version']}")
    print("The programs and libraries of Hollowcast contain these works of others, each under the licence below it.")
    for text, names in users.items():
        print("", "=" * 80, *names, "-" * 80, text, sep="\n")


if __name__ == "__main__":
    main()
