"""names.py MANUAL: fails if today's references lack a name that those of the last release have.

It compares pages. `scripts/build_reference.py --check` and the tests of the metrics keep today's pages true.
"""

import re
import sys
from collections.abc import Iterator
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def rows(page: str) -> Iterator[tuple[str, str, str]]:
    """Yields the heading, the first cell and the rest of each row of a table that begins with code."""
    for section in page.split("\n## ")[1:]:
        for cell, rest in re.findall(r"^\| (`.*?) \|(.*)", section, re.MULTILINE):
            yield section.partition("\n")[0], cell, rest


def flags(page: str) -> Iterator[str]:
    yield from re.findall(r"^## (.*)", page, re.MULTILINE)
    for command, cell, meaning in rows(page):
        for name in re.findall(r"[` ](--?\w[\w-]*)", cell) + re.findall(r"Variable: `(\w+)`", meaning):
            yield f"{command} {name}"


def settings(page: str) -> Iterator[str]:
    return (f"{command} {key}" for command, key, _ in rows(page))


def variables(page: str) -> Iterator[str]:
    return (name for _, cell, _ in rows(page) for name in re.findall(r"`([^`]+)`", cell))


def metrics(page: str) -> Iterator[str]:
    for _, name, rest in rows(page):
        kind, labels, *_ = rest.split("|")
        yield f"{name} as a {kind.strip()}"
        yield from (f"{name} with the label {label}" for label in re.findall(r"\w+", labels))


def values(yaml: str) -> Iterator[str]:
    """Yields the dotted path of each key, also of those in a mapping that is written on one line."""
    parents: list[tuple[int, str]] = []
    for indent, key, value in re.findall(r"^( *)([\w./-]+):(.*)", yaml, re.MULTILINE):
        parents = [*(parent for parent in parents if parent[0] < len(indent)), (len(indent), key)]
        path = ".".join(name for _, name in parents)
        yield path
        yield from (f"{path}.{inner}" for inner in re.findall(r"[{,] (\w+):", value.partition(" #")[0]))


NAMES = {
    "docs/reference/commands.md": flags,
    "docs/reference/kv-commands.md": flags,
    "docs/reference/configuration.md": settings,
    "docs/reference/environment.md": variables,
    "docs/metrics.md": metrics,
    "helm/hollowcast/values.yaml": values,
}


def main() -> None:
    errors = []
    for file, names in NAMES.items():
        released, today = (set(names((tree / file).read_text("utf-8"))) for tree in (Path(sys.argv[1]), ROOT))
        print(f"{file}: {len(released & today)} of {len(released)} names are kept")
        errors += [f"error: {file} has lost {name}" for name in sorted(released - today)]
        if not released:
            errors.append(f"error: found no names in the last release's {file}; adapt names.py to its layout")
    if errors:
        sys.exit("\n".join(errors))


if __name__ == "__main__":
    main()
