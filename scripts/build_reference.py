"""Generates docs/reference from the programs' --help and the commented configuration files.

Each page has a hand-written introduction. Only the text below its marker is replaced.
"""

import argparse
import difflib
import re
import subprocess
import sys
import textwrap
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PAGES = ROOT / "docs/reference"
MARKER = "<!-- `make reference` generates the rest of this page. -->\n"
HELP_WIDTH = 110
PAGE_WIDTH = 120
CONFIGURATIONS = {
    "hollowcast serve": "service/serve.toml",
    "hollowcast produce": "service/produce.toml",
    "hollowcast rollout run": "service/rollout.toml",
    "hollowcast-kv serve": "kv/cli/node.toml",
    "hollowcast-kv feed": "kv/datasets/feed.toml",
}
SOURCES = [
    "src/**/*.rs",
    "adapters/*/src/**/*.rs",
    "cli/src/**/*.rs",
    "runtime/src/**/*.rs",
    "service/src/**/*.rs",
    "bindings/go/*.go",
    "bindings/java/src/main/**/*.java",
    "bindings/python/hollowcast/*.py",
]
# Code, or a flag or variable that the help writes without backticks.
CODE = re.compile(r"`[^`]+`|(?<![\w-])--[a-z][a-z-]*|\b[A-Z]+_[A-Z_<>]+")
OPTION = re.compile(r"^(?:  (?=-\w|[<\[])|      (?=--))", re.MULTILINE)
SUBCOMMAND = re.compile(r"^  ([a-z][a-z-]*)  +(.*(?:\n   .*)*)", re.MULTILINE)


@dataclass
class Help:
    """The output of `COMMAND --help`. Closing remarks are sections without a title."""

    command: str
    about: str
    usage: str
    sections: list[tuple[str, str]]


def read_help(built: Path, command: str) -> Iterator[Help]:
    """Yields the help of a command and of all its subcommands."""
    program, *verbs = command.split()
    # The help depends on the width of the terminal, and shows the values of variables.
    text = subprocess.check_output(
        [built / program, *verbs, "--help"],
        env={"COLUMNS": str(HELP_WIDTH)},
        input="",
        stderr=subprocess.STDOUT,
        encoding="utf-8",
        timeout=60,
    )
    about, rest = text.split("\nUsage: ")
    usage, *blocks = re.split(r"\n\n(?=\S)", rest.rstrip())
    titled = ((block, re.fullmatch(r"([^\n]+):\n(  .*)", block, re.DOTALL)) for block in blocks)
    sections = [(match[1], match[2]) if match else ("", block) for block, match in titled]
    yield Help(command, about, re.sub(r"\n +", "\n", usage), sections)
    for _, body in sections:
        for verb, _ in subcommands(body):
            yield from read_help(built, f"{command} {verb}")


def subcommands(section: str) -> list[tuple[str, str]]:
    return [(verb, about) for verb, about in SUBCOMMAND.findall(section) if verb != "help"]


def options(section: str) -> Iterator[tuple[str, str]]:
    for entry in OPTION.split(section)[1:]:
        name, about = re.split(r"\s{2,}", entry, maxsplit=1)
        if not name.endswith("--help"):
            yield name, about


def markdown(text: str) -> str:
    """Turns plain text into one line of Markdown."""

    def convert(match: re.Match[str]) -> str:
        if page := match["page"]:
            title = (ROOT / "docs" / page).read_text("utf-8").splitlines()[0].removeprefix("# ")
            return f"[{title}](../{page})"
        return f"`{match['code'].strip('`')}`" if match["code"] else f"\\{match[0]}"

    pattern = rf"(?P<code>{CODE.pattern})|docs/(?P<page>[\w/-]+\.md)|[\\<*$~]"
    return re.sub(pattern, convert, " ".join(text.split()))


def sentences(text: str) -> list[str]:
    """Returns the paragraphs of a help text, with clap's annotations as sentences."""
    text = re.sub(r"\[env:\s+(\w+)=?]", r"\n\nVariable: \1\n\n", text)
    text = re.sub(
        r"\[(default|possible\s+values|alias\w*):([^]]+)]",
        lambda note: f"\n\n{note[1].capitalize()}:{note[2]}\n\n",
        text,
    )
    text = re.sub(r"^ +- ([\w-]+)(:|$)", r"\n\n`\1`\2", text, flags=re.MULTILINE)
    paragraphs = filter(None, map(markdown, re.split(r"\n\s*\n", text)))
    return [each if each.endswith((".", ":", ",")) else f"{each}." for each in paragraphs]


def prose(text: str) -> str:
    wrapper = textwrap.TextWrapper(PAGE_WIDTH, break_long_words=False, break_on_hyphens=False)
    return "\n\n".join(map(wrapper.fill, sentences(text)))


def table(header: list[str], rows: Iterable[list[str]]) -> str:
    lines = [header, ["---"] * len(header), *rows]
    escaped = ([cell.replace("|", "\\|") for cell in line] for line in lines)
    return "\n".join(f"| {' | '.join(line)} |" for line in escaped) if lines[2:] else ""


def examples(section: str) -> str:
    """Joins the commands that clap has wrapped."""
    lines: list[str] = []
    for line in filter(None, section.splitlines()):
        if lines and "hollowcast" not in line and len(lines[-1]) + len(line.split()[0]) >= HELP_WIDTH:
            lines[-1] += f" {line.strip()}"
        else:
            lines.append(line)
    return textwrap.dedent("\n".join(lines))


def commands(helps: list[Help]) -> Iterator[str]:
    for each in helps:
        is_program = each is helps[0]
        anchor = each.command.replace(" ", "-")
        yield from (f"## {each.command}", prose(each.about), f"```text\n{each.usage}\n```")
        for title, body in each.sections:
            if title == ("Exit status" if is_program else "Global options"):
                continue
            if not title:
                yield prose(body)
            elif title.startswith("Example"):
                yield f"```sh\n{examples(body)}\n```"
            elif verbs := subcommands(body):
                yield table(
                    [title, ""], ([f"[`{verb}`](#{anchor}-{verb})", *sentences(about)] for verb, about in verbs)
                )
            elif OPTION.match(body):
                yield table([title, ""], ([f"`{name}`", " ".join(sentences(about))] for name, about in options(body)))
            else:
                yield f"{title}:\n\n```text\n{textwrap.dedent(body)}\n```"


def configuration(command: str, file: str) -> Iterator[str]:
    """A comment describes the keys or the table below it. The first comment is about the file."""
    yield from (f"## {command}", f"[`{file}`](../../{file}) has these keys as a file that you can copy.")
    header = ["key", "default", "meaning"]
    rows: list[list[str]] = []
    comment, prefix, previous = "", "", ""
    for line in (ROOT / file).read_text("utf-8").partition("\n\n")[2].splitlines():
        if line.startswith("#"):
            text = re.sub(r"^(Examples?): (.*)", r"\1: `\2`\n", line[2:])
            comment = f"{comment}\n{text}" if previous.startswith("#") else text
        elif line.startswith("["):
            yield from (table(header, rows), f"### `{line}` of {command}", prose(comment))
            rows, comment, prefix = [], "", f"{line.strip('[]')}."
        elif line:
            key, default = line.split(" = ", 1)
            rows.append([f"`{prefix}{key}`", f"`{default}`", " ".join(sentences(comment))])
        else:
            comment = ""
        previous = line
    yield table(header, rows)


def variables(helps: list[Help]) -> Iterator[str]:
    rows: dict[str, list[str]] = {}
    for name, about in (option for each in helps for _, body in each.sections for option in options(body)):
        if match := re.search(r"\[env:\s+(\w+)=?]", about):
            meaning = " ".join(sentences(about.replace(match[0], "")))
            rows.setdefault(match[1], [f"`{match[1]}`", f"`{name.split()[0]}`", meaning])
    yield from (f"## Options of {helps[0].command}", table(["variable", "option", "meaning"], sorted(rows.values())))


def exit_statuses(helps: list[Help]) -> Iterator[str]:
    text = dict(helps[0].sections)["Exit status"]
    statuses = re.findall(r"  (\d+(?: and \d+)?):? (.+?)(?=  |$)", text, re.MULTILINE)
    statuses.sort(key=lambda status: int(status[0].split()[0]))
    yield f"## {helps[0].command}"
    yield table(["status", "meaning"], ([status, markdown(meaning)] for status, meaning in statuses))


def undocumented_variables(page: str) -> set[str]:
    """Returns the variables that the sources name in quotes, outside of tests, and that the page lacks."""
    names: set[str] = set()
    for path in (path for pattern in SOURCES for path in ROOT.glob(pattern)):
        if "test" not in str(path.relative_to(ROOT)):
            source = path.read_text("utf-8").partition("mod tests {")[0]
            names.update(re.findall(r'"(HOLLOWCAST_[A-Z_]*[A-Z])"', source))
    return {name for name in names if f"`{name}`" not in page}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("built", type=Path, help="the folder with both programs, built with the default features")
    parser.add_argument("--check", action="store_true", help="change nothing, and fail if a page is stale")
    arguments = parser.parse_args()
    cli, kv = (list(read_help(arguments.built.resolve(), program)) for program in ("hollowcast", "hollowcast-kv"))
    pages = {
        "commands.md": [*commands(cli)],
        "kv-commands.md": [*commands(kv)],
        "configuration.md": [block for each in CONFIGURATIONS.items() for block in configuration(*each)],
        "environment.md": [*variables(cli), *variables(kv)],
        "exit-statuses.md": [*exit_statuses(cli), *exit_statuses(kv)],
    }
    errors = []
    for name, blocks in pages.items():
        old = (PAGES / name).read_text("utf-8")
        if MARKER not in old:
            sys.exit(f"error: docs/reference/{name} needs this line after its introduction: {MARKER}")
        new = old.partition(MARKER)[0] + MARKER + "".join(f"\n{block}\n" for block in blocks if block)
        if not arguments.check:
            (PAGES / name).write_text(new, "utf-8")
        elif new != old:
            sys.stdout.writelines(difflib.unified_diff(old.splitlines(True), new.splitlines(True), name, name, n=0))
            errors.append(f"docs/reference/{name} is stale; run `make reference`")
    for name in sorted(undocumented_variables((PAGES / "environment.md").read_text("utf-8"))):
        errors.append(f"the sources use {name}; describe it in docs/reference/environment.md, above the marker")
    if errors:
        sys.exit("\n".join(f"error: {error}" for error in errors))


if __name__ == "__main__":
    main()
