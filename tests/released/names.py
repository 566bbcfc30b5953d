"""Fails if a name in the lists of `names/` is gone from the built programs, the Python package or the chart."""

import argparse
import dataclasses
import importlib
import importlib.machinery
import importlib.util
import inspect
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import tomllib
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from http.client import HTTPConnection
from pathlib import Path
from typing import Any

HERE = Path(__file__).resolve().parent
ROOT = HERE.parent.parent
PATIENCE_SECONDS = 60
ENVIRONMENT = {
    name: value for name, value in os.environ.items() if not name.startswith(("HOLLOWCAST", "RUST_LOG"))
}

# The files from which the parsers of configuration take their keys.
DEFAULTS = {
    "hollowcast serve": "service/serve.toml",
    "hollowcast produce": "service/produce.toml",
    "hollowcast rollout run": "service/rollout.toml",
    "hollowcast-kv serve": "kv/cli/node.toml",
    "hollowcast-kv feed": "kv/datasets/feed.toml",
}


def run(built: Path, command: str, *arguments: str, **variables: str) -> str:
    """Returns all that a command prints."""
    program, *verbs = command.split()
    line = [str(built / program), *verbs, *arguments]
    result = subprocess.run(
        line,
        env=ENVIRONMENT | variables,
        capture_output=True,
        text=True,
        timeout=PATIENCE_SECONDS,
        check=False,
    )
    return result.stdout + result.stderr


def commands(built: Path) -> Iterator[str]:
    """Commands and their flags, with short forms, choices and environment variables."""
    pending = ["hollowcast", "hollowcast-kv"]
    for command in pending:
        yield command
        text = run(built, command, "--help").split("\nExamples:")[0]
        verbs = re.findall(r"^  ([a-z][a-z-]*)  ", text, re.MULTILINE)
        pending += [f"{command} {verb}" for verb in verbs if verb != "help"]
        _, *options = re.split(r"^(?:  (-\w), |      )(--[\w-]+)", text, flags=re.MULTILINE)
        for short, flag, about in zip(options[::3], options[1::3], options[2::3], strict=True):
            choices = re.findall(r"^ +- ([\w-]+)(?::|$)", about, re.MULTILINE)
            for listed in re.findall(r"\[possible\s+values:([^]]+)]", about):
                choices += listed.replace(",", " ").split()
            names = [flag, *[short] * bool(short), *(f"{flag}={choice}" for choice in choices)]
            names += re.findall(r"--[\w-]+", "".join(re.findall(r"\[alias[^]]+]", about)))
            names += [f"${variable}" for variable in re.findall(r"\[env:\s+(\w+)", about)]
            yield from (f"{command} {name}" for name in names)


def leaves(table: dict[str, Any], prefix: str = "") -> Iterator[tuple[str, Any]]:
    for name, value in table.items():
        if isinstance(value, dict) and value:
            yield from leaves(value, f"{prefix}{name}.")
        else:
            yield prefix + name, value


def configuration(built: Path) -> Iterator[str]:
    """The keys that a service knows: it refuses a wrong value for them, and not the key."""
    with tempfile.TemporaryDirectory() as folder:
        file = Path(folder, "wrong.toml")
        for command, defaults in DEFAULTS.items():
            for key, _ in leaves(tomllib.loads((ROOT / defaults).read_text())):
                file.write_text(f"{key} = [{{ wrong = 1 }}]")
                error = run(built, command, "--check", "--config", str(file))
                if any(key + rest in error for rest in (" = ", " is a table", ": unknown field `wrong`")):
                    yield f"{command} {key}"
                elif "unknown" not in error:
                    # The values of [postgres] and [kafka] are read later, but a misspelled key is refused now.
                    file.write_text(f"{key}_wrong = 1")
                    if f"unknown key {key}_wrong" in run(built, command, "--check", "--config", str(file)):
                        yield f"{command} {key}"
                # The error of a list of tables names their keys.
                for inner in re.findall(r"`(\w+)`", error.partition("unknown field `wrong`")[2]):
                    yield f"{command} {key}[].{inner}"
            # One rule makes variables of all keys.
            variable = command.split()[0].upper().replace("-", "_") + "_HTTP_LISTEN"
            if f"{variable}: http.listen" in run(built, command, "--check", **{variable: "wrong"}):
                yield f"{command} ${variable}"


def properties(schema: dict[str, Any], root: dict[str, Any], path: str) -> Iterator[str]:
    """The paths of all properties and choices below a JSON schema."""
    if reference := schema.get("$ref"):
        yield from properties(root["definitions"][reference.split("/")[-1]], root, path)
    yield from (f"{path}={choice}" for choice in schema.get("enum", []))
    for part in schema.get("allOf", []) + schema.get("oneOf", []) + schema.get("anyOf", []):
        yield from properties(part, root, path)
    for keyword, step in (("items", "[]"), ("additionalProperties", ".*")):
        if isinstance(schema.get(keyword), dict):
            yield from properties(schema[keyword], root, path + step)
    for name, inner in schema.get("properties", {}).items():
        below = f"{path}.{name}".lstrip(".")
        yield below
        yield from properties(inner, root, below)


def chart(_built: Path) -> Iterator[str]:
    """The values that helm accepts, and the alerts that they can switch."""
    schema = json.loads((ROOT / "helm/hollowcast/values.schema.json").read_text())
    yield from properties(schema, schema, "")
    alerts = re.findall(r"- alert: (\w+)", (ROOT / "helm/hollowcast/files/alerts.yml").read_text())
    yield from (f"monitoring.alerts.{alert}" for alert in alerts)


@contextmanager
def read_service(built: Path) -> Iterator[Callable[[str], tuple[int, bytes]]]:
    """Serves a released dataset as `shop`, and gives a function that gets a path."""
    with tempfile.TemporaryDirectory() as folder, Path(folder, "log").open("w") as log:
        shutil.copytree(HERE / "3fb6ca2/pinned", Path(folder, "shop"))
        line = [str(built / "hollowcast"), "serve", "./shop", "--listen=127.0.0.1:0", "--state-dir=state"]
        service = subprocess.Popen(line, cwd=folder, env=ENVIRONMENT, stderr=log)

        def get(path: str) -> tuple[int, bytes]:
            connection = HTTPConnection(address[0], timeout=PATIENCE_SECONDS)
            connection.request("GET", path)
            answer = connection.getresponse()
            return answer.status, answer.read()

        try:
            deadline = time.monotonic() + PATIENCE_SECONDS
            while True:
                text = Path(log.name).read_text()
                address = re.findall(r"listening on http://(127\.0\.0\.1:\d+)\s", text)
                if address and get("/readyz")[0] != 503:
                    break
                if time.monotonic() > deadline or service.poll() is not None:
                    sys.exit(f"error: hollowcast serve did not get ready:\n{text}")
                time.sleep(0.05)
            yield get
        finally:
            service.kill()
            service.wait()


def routes(built: Path) -> Iterator[str]:
    """The operations, parameters and answers of the API, and the other addresses that answer."""
    # A router cannot list its pages, so each candidate is requested.
    pages = re.findall(r'\.route\("([^"]+)"', (ROOT / "service/src/page/mod.rs").read_text())
    example = {"dataset": "shop", "type": "Product", "key": "1", "from": "1", "to": "2"}
    with read_service(built) as get:
        for path in ["/metrics", "/healthz", "/readyz", "/api/openapi.json", *pages]:
            if get(path.format_map(example))[0] < 400:
                yield f"GET {path}"
        api = json.loads(get("/api/openapi.json")[1])
    for path, operations in api["paths"].items():
        for method, operation in operations.items():
            yield f"{method.upper()} {path}"
            named = (each["name"] for each in operation.get("parameters", []) if each["in"] != "path")
            yield from (f"{method.upper()} {path} {name}" for name in named)
    schemas = api["components"]["schemas"]
    for name, schema in schemas.items():
        yield from properties(schema, {"definitions": {key: {} for key in schemas}}, name)


def metrics(_built: Path) -> Iterator[str]:
    """Metrics with their kinds and labels. The tests named `documented` keep the page equal to the registries."""
    page = (ROOT / "docs/metrics.md").read_text()
    for name, kind, labels in re.findall(r"^\| `(\w+)` \| (\w+) \|([^|]*)\|", page, re.MULTILINE):
        yield f"{name} {kind}"
        yield from (f"{name}{{{label}}}" for label in re.findall(r"\w+", labels))


def parameters(path: str, function: Callable[..., object]) -> Iterator[str]:
    """A function with the keywords, positions and defaults of its parameters."""
    yield f"{path}()"
    for at, each in enumerate(
        each for each in inspect.signature(function).parameters.values() if each.name != "self"
    ):
        if each.kind in (each.POSITIONAL_OR_KEYWORD, each.KEYWORD_ONLY):
            yield f"{path}({each.name}=)"
        if each.kind not in (each.KEYWORD_ONLY, each.VAR_KEYWORD):
            yield f"{path}({each.name}) at {'*' if each.kind == each.VAR_POSITIONAL else at}"
        if each.default is not each.empty:
            yield f"{path}({each.name}) is optional"


def python(built: Path) -> Iterator[str]:
    """The exports of the package, with their members, bases and parameters."""
    library = built / f"deps/libhollowcast_python.{'dylib' if sys.platform == 'darwin' else 'so'}"
    loader = importlib.machinery.ExtensionFileLoader("hollowcast._native", str(library))
    native = importlib.util.module_from_spec(
        importlib.machinery.ModuleSpec(loader.name, loader, origin=loader.path)
    )
    loader.exec_module(native)
    sys.modules[loader.name] = native
    sys.path.insert(0, str(ROOT / "bindings/python"))
    package = importlib.import_module("hollowcast")
    spark = importlib.import_module("hollowcast.spark")
    for name in spark.__all__:
        yield from parameters(f"spark.{name}", getattr(spark, name))
    for name in package.__all__:
        yield name
        value = getattr(package, name)
        if inspect.isfunction(value):
            yield from parameters(name, value)
        elif inspect.isclass(value):
            bases = [
                each
                for each in value.__mro__[1:-1]
                if each.__module__ == "builtins" or each.__name__ in package.__all__
            ]
            yield from (f"{name} is {base.__name__}" for base in bases)
            if dataclasses.is_dataclass(value):
                yield from (f"{name}.{field.name}" for field in dataclasses.fields(value))
            for owner in (each for each in value.__mro__ if each.__module__.startswith("hollowcast")):
                for member, content in vars(owner).items():
                    if not member.startswith("_") and inspect.isfunction(content):
                        yield from parameters(f"{name}.{member}", content)
                    elif not member.startswith("_") or member in PROTOCOLS:
                        yield f"{name}.{member}"


PROTOCOLS = {
    f"__{name}__" for name in ("arrow_c_stream", "contains", "enter", "exit", "getitem", "iter", "len")
}
KINDS = (commands, configuration, chart, routes, metrics, python)


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument(
        "built", type=Path, help="the folder with both programs and the extension: target/debug"
    )
    parser.add_argument("--add", action="store_true", help="add today's names to the lists; none is removed")
    arguments = parser.parse_args()
    built = arguments.built.resolve()
    is_broken = False
    for kind in KINDS:
        file = HERE / "names" / f"{kind.__name__}.txt"
        released, offered = set(file.read_text().splitlines()), set(kind(built))
        for name in sorted(released - offered):
            is_broken = True
            print(f"error: `{name}` of {file.relative_to(ROOT)} is gone; users rely on it, so bring it back")
        if arguments.add:
            file.write_text("".join(f"{name}\n" for name in sorted(released | offered)))
        print(f"{kind.__name__}: {len(released & offered)} of {len(released)} released names")
    return int(is_broken)


if __name__ == "__main__":
    sys.exit(main())
