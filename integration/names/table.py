"""One table of naming conventions for the readers in all five languages. Usage: table.py BUILD_FOLDER

Each dataset has one price, in a column with one of the spellings below. Each reader declares that price in a way that
is usual in its language. It must get the stored value, an error, or the warning of guarantee 38: never a silent 0.

A probe gets arguments such as `READER=URL`. For each, it prints a line with two parts and a tab between them: the price
and the fields that its consumer reports as unfilled, or the word `error` and the message.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

HERE = Path(__file__).resolve().parent
BINDINGS = HERE.parents[1] / "bindings"
DEADLINE_SECONDS = 300
PRICE = "7"

SNAKE, CAMEL, PASCAL, WORDS, OTHER = COLUMNS = ("unit_price", "unitPrice", "UnitPrice", "Unit Price", "cost")
SIMILAR = (SNAKE, CAMEL, PASCAL, WORDS)


class Row(NamedTuple):
    language: str
    reader: str
    reads: tuple[str, ...]
    """The columns whose value it gets."""
    refuses: tuple[str, ...] = ()
    """The columns that are an error. For all others, it gets a default and the warning."""

    def expected(self, column: str) -> str:
        return "value" if column in self.reads else "error" if column in self.refuses else "warning"


TABLE = [
    Row("Rust", "snake", (SNAKE,)),
    Row("Rust", "camel", (CAMEL,)),
    Row("Rust", "aliased", (SNAKE, WORDS, OTHER)),
    Row("Rust", "required", (CAMEL,), refuses=COLUMNS),
    Row("Python", "snake", (SNAKE,)),
    Row("Python", "camel", (CAMEL,)),
    Row("Python", "alias", (CAMEL,), refuses=(SNAKE,)),
    Row("Python", "alias-or-name", (CAMEL, SNAKE)),
    Row("Python", "name-only", (SNAKE, CAMEL)),
    Row("Python", "choices", (WORDS, OTHER), refuses=(SNAKE,)),
    Row("Python", "require", (CAMEL,), refuses=COLUMNS),
    Row("Python", "select", (CAMEL,), refuses=COLUMNS),
    # A schema spells all similar columns `unitPrice`, and Node.js knows that name. Its records do not have it.
    Row("Node.js", "snake", (SNAKE,)),
    Row("Node.js", "camel", (CAMEL,), refuses=SIMILAR),
    Row("Node.js", "require", (CAMEL,), refuses=COLUMNS),
    Row("Node.js", "select", (CAMEL,), refuses=COLUMNS),
    Row("Node.js", "field", SIMILAR, refuses=COLUMNS),
    Row("Go", "untagged", (CAMEL, PASCAL), refuses=COLUMNS),
    Row("Go", "snake-tag", (SNAKE,), refuses=COLUMNS),
    Row("Go", "camel-tag", (CAMEL, PASCAL), refuses=COLUMNS),
    Row("Go", "required", (CAMEL, PASCAL), refuses=COLUMNS),
    Row("Java", "camel", SIMILAR),
    Row("Java", "snake", SIMILAR),
    Row("Java", "primitive", SIMILAR, refuses=COLUMNS),
]


def outcome_of(line: str) -> str:
    """An error and a warning count only if they name the field."""
    price, _, remark = line.partition("\t")
    names_field = "price" in remark.lower() or OTHER in remark
    if price == PRICE and not remark:
        return "value"
    if price in ("error", "0") and names_field:
        return "error" if price == "error" else "warning"
    return repr(line)


def build_probes(folder: Path, build: Path, suffix: str) -> dict[str, list[str]]:
    """Returns the command of each language."""
    package, classes = folder / "hollowcast", str(folder / "classes")
    shutil.copytree(BINDINGS / "python/hollowcast", package, ignore=shutil.ignore_patterns("*.so"))
    (package / "_native.abi3.so").symlink_to(build / f"libhollowcast_python.{suffix}")
    subprocess.run(["go", "build", "-buildvcs=false", "-o", folder / "probe"], cwd=HERE, check=True)
    sources = [HERE / "Probe.java", *BINDINGS.glob("java/src/main/java/hollowcast/*.java")]
    javac = ["javac", "-J-XX:TieredStopAtLevel=1", "-encoding", "UTF-8", "-d", classes]
    subprocess.run([*javac, *sources], check=True)
    return {
        "Rust": [str(build / "examples/names-probe")],
        "Python": [sys.executable, str(HERE / "probe.py")],
        "Node.js": ["node", str(HERE / "probe.js")],
        "Go": [str(folder / "probe")],
        "Java": ["java", "-XX:TieredStopAtLevel=1", "-cp", classes, "Probe"],
    }


def failures(folder: Path, build: Path) -> list[str]:
    suffix = "dylib" if sys.platform == "darwin" else "so"
    packages = Path(os.environ.get("HOLLOWCAST_SERVERS", "target/servers"), "pytest").resolve()
    environment = {
        **{name: os.environ[name] for name in ("PATH", "LLVM_PROFILE_FILE") if name in os.environ},
        "HOME": str(folder),
        "PYTHONPATH": f"{folder}{os.pathsep}{packages}",
        "HOLLOWCAST_PROGRAM": str(build / "hollowcast"),
        "HOLLOWCAST_ADDON": str(build / f"libhollowcast_node.{suffix}"),
    }

    def run(*command: str) -> list[str]:
        done = subprocess.run(
            command,
            cwd=folder,
            env=environment,
            capture_output=True,
            text=True,
            timeout=DEADLINE_SECONDS,
            check=False,
        )
        assert done.returncode == 0, f"{command[0]}: {done.stderr}"
        return done.stdout.splitlines()

    urls = {column: f"./items-{number}" for number, column in enumerate(COLUMNS)}
    for column, url in urls.items():
        (folder / "items.csv").write_text(f"id,{column}\n1,{PRICE}\n")
        run(str(build / "hollowcast"), "publish", url, "Item=items.csv", "--key=id")
    found = []
    for language, command in build_probes(folder, build, suffix).items():
        cases = [(row, column) for row in TABLE if row.language == language for column in COLUMNS]
        lines = run(*command, *(f"{row.reader}={urls[column]}" for row, column in cases))
        for (row, column), line in zip(cases, lines, strict=True):
            if (outcome := outcome_of(line)) != row.expected(column):
                found.append(
                    f"{language}, {row.reader}, {column}: expected {row.expected(column)}, found {outcome}"
                )
    return found


def main(build: Path) -> None:
    with tempfile.TemporaryDirectory() as folder:
        found = failures(Path(folder), build.resolve())
    print(*found, f"{len(found)} of {len(TABLE) * len(COLUMNS)} cases have failed", sep="\n")
    sys.exit(bool(found))


if __name__ == "__main__":
    main(Path(sys.argv[1]))
