"""unpack.py FOLDER: fills a folder with today's libraries, and with the last release's manual and generated code.

The manual comes with the tests of its examples, because they know which output to expect from those pages.
Then the deliberate breaks of exceptions.toml are applied.
"""

import shutil
import subprocess
import sys
import tomllib
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
TODAY = ["bindings", "cli/airports", "LICENSE", "NOTICE"]
RELEASED = [
    "README.md",
    "docs",
    "helm/hollowcast/values.yaml",
    "bindings/*/README.md",
    "bindings/go/readme_test.go",
    "bindings/java/src/test/java/hollowcast/ReadmeIT.java",
    "bindings/node/test/intervals.test.mjs",
    "bindings/node/test/readme.test.mjs",
    "bindings/python/tests/test_documents.py",
    "bindings/python/tests/test_services.py",
]


def git(*arguments: str) -> bytes:
    return subprocess.check_output(["git", *arguments], cwd=ROOT)


def version_in(manifest: bytes) -> str:
    return str(tomllib.loads(manifest.decode())["workspace"]["package"]["version"])


def unpack(folder: Path, commit: str, version: str) -> None:
    for name in git("ls-files", "--cached", "--others", "--exclude-standard", *TODAY).decode().splitlines():
        if (ROOT / name).is_file():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, folder / name)
    subprocess.run(["tar", "-x", "-C", folder], input=git("archive", commit, *RELEASED), check=True)
    shutil.copytree(HERE / "generated", folder / "generated")
    # The instructions for installing name files with the number of the release.
    today = version_in((ROOT / "Cargo.toml").read_bytes())
    for readme in folder.glob("bindings/*/README.md"):
        readme.write_text(readme.read_text("utf-8").replace(version, today), "utf-8")


def upgrade_steps(version: str) -> str:
    """Returns what the changelog says about the changes since the last release, as one line."""
    newer = (ROOT / "CHANGELOG.md").read_text("utf-8").partition(f"\n## {version}\n")[0]
    return " ".join(newer.partition("\n## ")[2].split())


def apply_break(folder: Path, steps: str, deliberate: dict[str, str]) -> str | None:
    """Returns what is wrong with the line of this break, if anything is."""
    if deliberate.keys() != {"files", "old", "new", "step"} or not (deliberate["old"] and deliberate["step"]):
        return "give it `files`, `old`, `new` and `step`, of which only `new` may be empty"
    if " ".join(deliberate["step"].split()) not in steps:
        return "CHANGELOG.md lacks this step; add it to the section of the next release"
    old, new = deliberate["old"].encode(), deliberate["new"].encode()
    files = [file for file in folder.glob(deliberate["files"]) if file.is_file() and old in file.read_bytes()]
    for file in files:
        file.write_bytes(file.read_bytes().replace(old, new))
    return (
        None
        if files
        else "these files of the last release lack the text in `old`; correct or remove the line"
    )


def main() -> None:
    folder, commit = Path(sys.argv[1]), (HERE / "commit").read_text().strip()
    try:
        version = version_in(git("show", f"{commit}:Cargo.toml"))
    except subprocess.CalledProcessError:
        sys.exit("error: this clone lacks the commit of the last release; run `git fetch --unshallow`")
    unpack(folder, commit, version)
    for deliberate in tomllib.loads((HERE / "exceptions.toml").read_text("utf-8"))["breaks"]:
        if mistake := apply_break(folder, upgrade_steps(version), deliberate):
            sys.exit(f"error: {deliberate} in {HERE.relative_to(ROOT)}/exceptions.toml: {mistake}")


if __name__ == "__main__":
    main()
