"""A running consumer, and what it must show: the values of the model, or else that it lacks them."""

import operator
import re
from collections.abc import Callable, Iterable

from model import PROGRAMS, Version, value_at
from probes import Answer, Probe, poll

# A status and a refusal can follow their version a moment later.
PATIENCE_SECONDS = 30.0
METRIC = re.compile(r"^hollowcast_dataset_unfilled_fields\{.*\} (\S+)$", re.MULTILINE)


def last_word(name: str) -> str:
    """Only this word counts, because each program names its nested structs in its own way."""
    return name.rpartition(".")[2]


def fields_named(names: Iterable[str], fields: Iterable[str]) -> set[str]:
    """Returns the dotted `fields` behind names such as `Item.price`, `Item.Size.width` or `Item.size`."""
    last_words = set(map(last_word, names))
    return {field for field in fields if last_words & set(field.split("."))}


class Reader:
    def __init__(self, language: str, probe: Probe, program: str) -> None:
        self.probe, self.program, self.fields = probe, program, PROGRAMS[program]
        self.name = f"{program}-{language}".lower()
        # The probes for Go and Python require the fields by name. Most others have types that allow null.
        self.needs_values = language in ("Go", "Python") or (language, program) == ("Node.js", "Quotas")
        self.is_open = False

    def check(self, url: str, target: int, versions: Callable[[int], Version]) -> list[str]:
        """Starts or refreshes the consumer, and returns what is wrong with it."""
        if self.is_open:
            answer = self.probe.ask("refresh", self.name)
        else:
            types = [f"{field}={type}" for field, type in self.fields.items()]
            answer = self.probe.ask("open", self.name, url, self.program, *types)
            self.is_open = "version" in answer
        error, warnings = answer.get("error"), list(answer["warnings"])
        is_behind = not self.is_open or versions(answer["version"]) is not versions(target)
        must_refuse = self.needs_values and not self.fields.keys() <= versions(target).filled
        if must_refuse and not is_behind:
            return [f"follows version {target}, which does not populate its fields"]
        # Otherwise, only a version with other fields or types may be refused.
        if is_behind and not must_refuse and versions(target).fits(self.program):
            return [f"has version {answer.get('version')} instead of {target}: {error}"]
        if not self.is_open:
            return []
        version = versions(answer["version"])

        def untold() -> list[str]:
            others = [warning for warning in warnings if "refuses version" not in warning]
            is_silent = is_behind and not error and others == warnings
            silence = [f"stays at version {answer['version']} in silence"] if is_silent else []
            return silence + self.wrong_status(answer, version) + [f"logs {warning}" for warning in others]

        def look_again() -> list[str]:
            answer.update(self.probe.ask("look", self.name))
            warnings.extend(answer["warnings"])
            return untold()

        problems = untold() and poll(look_again, operator.not_, PATIENCE_SECONDS)
        return self.wrong_values(answer, version) + problems

    def wrong_values(self, answer: Answer, version: Version) -> list[str]:
        problems = []
        for found, expected in zip(answer["records"], version.records, strict=True):
            for field in self.fields:
                right = value_at(expected, field) if field in version.filled else None
                if value_at(found, field) != right:
                    problems.append(f"reads {field} as {value_at(found, field)!r}, not {right!r}")
        return problems

    def wrong_status(self, answer: Answer, version: Version) -> list[str]:
        """The status and the metric have just the fields that the reader names and lacks."""
        unfilled, listed, problems = self.fields.keys() - version.filled, answer["unfilled"], []
        has_strangers = any(not fields_named([name], self.fields) for name in listed)
        if fields_named(listed, self.fields) != unfilled or has_strangers or listed != sorted(listed):
            problems.append(f"has {listed} in its status, not {sorted(unfilled)}")
        if sum(map(float, METRIC.findall(answer["metrics"]))) != len(listed):
            problems.append(f"has the metric {METRIC.findall(answer['metrics'])} for {listed}")
        return problems

    def close(self) -> None:
        if self.is_open:
            self.probe.ask("close", self.name)
        self.is_open = False
