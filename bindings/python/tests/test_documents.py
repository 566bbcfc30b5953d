"""The README, the notebook, the benchmark, the types and the format."""

import doctest
import inspect
import json
import re
import runpy
import subprocess
import sys
from pathlib import Path

import pytest

import hollowcast
import hollowcast.spark


def test_the_readme_shows_real_results(repository):
    Path("cli").symlink_to(repository / "cli")
    run_examples(repository / "bindings/python/README.md", repository / "docs/reference/python.md")


def test_the_recipes_show_real_results(repository):
    page = repository / "docs/indexes.md"
    for name, text in re.findall(r"```csv (\S+)\n(.*?)```", page.read_text(), re.DOTALL):
        Path(name).write_text(text)
    for line in re.findall(r"^\$ ((?:cat|hollowcast publish) .*)", page.read_text(), re.MULTILINE):
        subprocess.check_call(re.sub("^hollowcast", '"$COMMAND_LINE"', line), shell=True)
    run_examples(page)


def test_the_tutorial_shows_real_results(repository):
    page = repository / "docs/guide.md"
    Path("monday.csv").write_text(re.findall(r"```csv monday.csv\n(.*?)```", page.read_text(), re.DOTALL)[0])
    first = re.findall(r"^\$ hollowcast (publish .*)", page.read_text(), re.MULTILINE)[0]
    subprocess.check_call(f'"$COMMAND_LINE" {first}', shell=True)
    run_examples(page)


def run_examples(*pages):
    blocks = re.findall("```pycon\n(.*?)```", "".join(page.read_text() for page in pages), re.DOTALL)
    examples = doctest.DocTestParser().get_doctest("\n".join(blocks), {}, pages[0].name, None, 0)
    failed, attempted = doctest.DocTestRunner(optionflags=doctest.ELLIPSIS).run(examples)
    assert failed == 0 < attempted


def test_the_notebook_prints_its_stored_outputs(repository, monkeypatch, capsys):
    monkeypatch.chdir(repository / "examples")
    cells, variables = json.loads(Path("airports.ipynb").read_text())["cells"], {}
    for cell in (cell for cell in cells if cell["cell_type"] == "code"):
        exec("".join(cell["source"]), variables)  # noqa: S102
        assert capsys.readouterr().out == "".join(
            line for output in cell["outputs"] for line in output["text"]
        )
    assert "airports" in variables


def test_tools_can_read_each_signature():
    for each in [*map(vars(hollowcast).get, hollowcast.__all__), hollowcast.spark.publish]:
        for _, function in [("", each), *inspect.getmembers(each)]:
            if inspect.isfunction(function):
                inspect.signature(function)


def test_the_benchmark_runs(repository, monkeypatch):
    monkeypatch.setattr(sys, "argv", ["movies.py", "100"])
    runpy.run_path(str(repository / "bindings/python/benches/movies.py"), run_name="__main__")


@pytest.mark.parametrize(
    "tool",
    [
        "ruff format --check",
        "ruff check",
        "mypy hollowcast examples benches/on_spark.py tests/typed_program.py",
    ],
)
def test_the_sources_pass(repository, tool):
    command = [repository / "scripts/python-tool.sh", *tool.split()]
    subprocess.check_call(command, cwd=repository / "bindings/python")
