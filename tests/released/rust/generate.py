"""Prints Rust code that uses every documented item of some crates, as a program of a user could.

The arguments are the JSON files of rustdoc 1.95, with hidden items. The code names each path, calls each
function with its signature, takes each struct and enum apart, and implements each trait. What it has to
leave out is listed on standard error. Lines that the `api.rs` of a release already has are not repeated.
"""

import json
import sys
from collections import defaultdict, deque
from collections.abc import Callable, Iterator
from dataclasses import replace
from functools import partial
from pathlib import Path
from typing import Any

from signatures import Json, Printer, Unnameable, angled, foreign_path, tagged


def is_documented(item: Json) -> bool:
    return item["visibility"] in ("public", "default") and "doc(hidden)" not in str(item["attrs"])


def is_generated(path: str) -> bool:
    """Whether a schema defines the item. Such items grow with their schema, so only their paths are kept."""
    return "::proto::" in path or "_capnp::" in path


def where(clauses: list[str]) -> str:
    return f" where {', '.join(clauses)}" if clauses else ""


def names_of(generics: Json) -> list[str]:
    """Returns the parameters that a caller can give."""
    return [each["name"] for each in generics["params"] if not tagged(each["kind"])[1].get("is_synthetic")]


class Crate:
    """The documented items of a crate. `public` maps the definitions of all crates to their shortest paths."""

    def __init__(self, file: Path, public: dict[str, str]) -> None:
        self.json: Json = json.loads(file.read_text())
        self.public = public
        self.printer = Printer(self.path_of)
        self.modules: dict[str, list[str]] = defaultdict(list)
        self.items: dict[int, str] = {}
        root = self.item(self.json["root"])
        queue = deque([(root["name"], root)])
        while queue:
            module, parent = queue.popleft()
            for name, item in self.children(parent):
                self.modules[module].append(name)
                if item and "module" in item["inner"]:
                    queue.append((f"{module}::{name}", item))
                elif item and item["id"] not in self.items:
                    self.items[item["id"]] = public[self.definition(item["id"])] = f"{module}::{name}"

    def item(self, number: int) -> Json:
        item: Json = self.json["index"][str(number)]
        return item

    def documented(self, numbers: list[int | None]) -> list[Json]:
        found = (self.json["index"].get(str(number)) for number in numbers)
        return [item for item in found if item and is_documented(item)]

    def children(self, module: Json) -> Iterator[tuple[str, Json | None]]:
        """Yields the names in a module, each with its item unless another crate defines it."""
        for item in self.documented(module["inner"]["module"]["items"]):
            kind, content = tagged(item["inner"])
            if kind != "use":
                yield item["name"], item
                continue
            target = self.json["index"].get(str(content["id"]))
            if content["is_glob"]:
                yield from self.children(target)
            elif not target or is_documented(target):
                yield content["name"], target

    def definition(self, number: int) -> str:
        return "::".join(self.json["paths"].get(str(number), {}).get("path", ["private", str(number)]))

    def path_of(self, number: int) -> str:
        definition = self.definition(number)
        return self.items.get(number) or self.public.get(definition) or foreign_path(definition.split("::"))

    def lines(self) -> Iterator[str]:
        for module, names in sorted(self.modules.items()):
            yield f"use {module}::{{{', '.join(f'{name} as _' for name in sorted(set(names)))}}};"
        for number, path in sorted(self.items.items(), key=lambda each: each[1]):
            if is_generated(path):
                continue
            for use in self.uses(self.item(number), path):
                try:
                    yield f"const _: () = {{ {use()} }};"
                except Unnameable as error:
                    print(f"left out a use of {path}, which needs {error}", file=sys.stderr)

    def uses(self, item: Json, path: str) -> Iterator[Callable[[], str]]:
        kind, content = tagged(item["inner"])
        if kind in ("function", "constant"):
            yield partial(self.member, self.printer, path, item, [])
        elif kind == "type_alias":
            yield partial(self.alias, path, content)
        elif kind in ("struct", "enum"):
            yield partial(self.shape, path, item)
            for block in (each["inner"]["impl"] for each in self.documented(content["impls"])):
                if not block["trait"]:
                    for member in self.documented(block["items"]):
                        yield partial(self.method, block, member)
            yield from self.implemented_traits(content["impls"])
        elif kind == "trait":
            yield partial(self.implementation, path, content)
            yield from self.implemented_traits(content["implementations"], foreign_only=True)
            has_types = any("assoc_type" in self.item(each)["inner"] for each in content["items"])
            if content["is_dyn_compatible"] and not content["generics"]["params"] and not has_types:
                yield lambda: f"fn f(_: &dyn {path}) {{}}"
            trait = path + angled(names_of(content["generics"]))
            for member in self.documented(content["items"]):
                printer, name = replace(self.printer, this="This"), f"<This as {trait}>::{member['name']}"
                yield partial(self.member, printer, name, member, [content["generics"]], f"This: {trait}")

    def method(self, block: Json, member: Json) -> str:
        this = self.printer.type(block["for"])
        levels = [block["generics"]]
        return self.member(replace(self.printer, this=this), f"<{this}>::{member['name']}", member, levels)

    def member(self, printer: Printer, path: str, item: Json, levels: list[Json], bound: str = "") -> str:
        """Calls a function, or names a constant or an associated type."""
        kind, content = tagged(item["inner"])
        own = content.get("generics", {"params": [], "where_predicates": []})
        parameters, clauses = printer.generics(*levels, own)
        if bound:
            parameters, clauses = [*parameters, "This"], [bound, *clauses]
        if kind == "assoc_type":
            return f"fn f{angled(parameters)}(_: &{path}{angled(names_of(own))}){where(clauses)} {{}}"
        if kind != "function":
            result = replace(printer, elided="'static").type(content["type"])
            return f"fn f{angled(parameters)}() -> {result}{where(clauses)} {{ {path} }}"

        inputs, arguments, of_result = [], [], printer
        for at, (name, value) in enumerate(content["sig"]["inputs"]):
            if name == "self" and "borrowed_ref" in value:
                of_result = replace(printer, elided=value["borrowed_ref"]["lifetime"] or "'this")
                parameters = ["'this", *parameters] if of_result.elided == "'this" else parameters
            try:
                inputs.append(f"a{at}: {(of_result if name == 'self' else printer).type(value)}")
                arguments.append(f"a{at}")
            except Unnameable:
                arguments.append("panic!()")
        if not inputs:
            # The result has no argument to borrow from.
            of_result = replace(printer, elided="'static")
        types = angled(name for name in names_of(own) if not name.startswith("'"))
        call = f"{path}{'::' if types else ''}{types}({', '.join(arguments)})"
        call += ".await" if content["header"]["is_async"] else ""
        try:
            result = f" -> {of_result.type(content['sig']['output'])}" if content["sig"]["output"] else ""
        except Unnameable:
            result, call = "", f"std::mem::forget({call})"
        prefix = "".join(
            f"{word} " for word in ("const", "async", "unsafe") if content["header"][f"is_{word}"]
        )
        return f"{prefix}fn f{angled(parameters)}({', '.join(inputs)}){result}{where(clauses)} {{ {call} }}"

    def alias(self, path: str, alias: Json) -> str:
        parameters, clauses = self.printer.generics(alias["generics"])
        given, meant = path + angled(names_of(alias["generics"])), self.printer.type(alias["type"])
        return f"fn f{angled(parameters)}(a: Box<{given}>) -> Box<{meant}>{where(clauses)} {{ a }}"

    def shape(self, path: str, item: Json) -> str:
        """Matches all fields and variants, with a wildcard only where a user needs one."""
        kind, content = tagged(item["inner"])
        this = path + angled(names_of(content["generics"]))
        printer = replace(self.printer, this=this)
        if kind == "struct":
            arms = [self.arm(printer, path, item)]
        else:
            variants = self.documented(content["variants"])
            arms = [self.arm(printer, f"{path}::{each['name']}", each) for each in variants]
            if "non_exhaustive" in item["attrs"] or len(variants) < len(content["variants"]):
                arms.append("_ => {}")
        parameters, clauses = printer.generics(content["generics"])
        return f"fn f{angled(parameters)}(a: &{this}){where(clauses)} {{ match *a {{ {' '.join(arms)} }} }}"

    def arm(self, printer: Printer, path: str, item: Json) -> str:
        kind, content = tagged(tagged(item["inner"])[1]["kind"])
        numbers: list[Any] = content if kind == "tuple" else content["fields"] if content else []
        fields = self.documented(numbers)
        is_open = "non_exhaustive" in item["attrs"] or len(fields) < len(numbers)
        is_open |= isinstance(content, dict) and content["has_stripped_fields"]
        patterns, checks = [], []
        for at, field in enumerate(fields):
            name = "r#type" if field["name"] == "type" else field["name"]
            patterns.append(f"ref b{at}" if kind == "tuple" and not is_open else f"{name}: ref b{at}")
            try:
                checks.append(f"let _: [&{printer.type(field['inner']['struct_field'])}; 1] = *&[b{at}];")
            except Unnameable:
                pass
        inner = ", ".join(patterns + [".."] * is_open)
        pattern = (
            f" {{ {inner} }}" if is_open or isinstance(content, dict) else f"({inner})" if content else ""
        )
        return f"{path}{pattern} => {{{' '.join(checks)}}}"

    def implemented_traits(
        self, blocks: list[Any], foreign_only: bool = False
    ) -> Iterator[Callable[[], str]]:
        """Returns each type as `impl` of its traits. `foreign_only` skips the types of this crate."""
        traits: dict[tuple[str, str, str], list[str]] = defaultdict(list)
        for block in (each["inner"]["impl"] for each in self.documented(blocks)):
            if not block["trait"] or block["blanket_impl"] or block["is_negative"]:
                continue
            if foreign_only and block["for"].get("resolved_path", {}).get("id") in self.items:
                continue
            try:
                this = self.printer.type(block["for"])
                printer = replace(self.printer, this=this)
                trait = printer.path(block["trait"])
                parameters, clauses = printer.generics(block["generics"])
            except Unnameable:
                continue
            is_unsized = this == "str" or "slice" in block["for"] or "?Sized" in str(clauses)
            is_incidental = block["is_synthetic"] and (trait not in ("Send", "Sync") or clauses)
            may_elide = "'_" in f"{trait} {clauses}" or "&" in trait
            if not (is_unsized or is_incidental or may_elide or trait == "std::ops::Drop"):
                traits[angled(parameters), this, where(clauses)].append(trait)
        for (generics, this, conditions), names in traits.items():
            bounds = " + ".join(sorted(set(names)))
            yield partial(str, f"fn f{generics}(a: {this}) -> impl {bounds}{conditions} {{ a }}")

    def implementation(self, path: str, trait: Json) -> str:
        """Implements the required methods, so that a new one is noticed."""
        methods, path = [], path + angled(names_of(trait["generics"]))
        for member in map(self.item, trait["items"]):
            kind, content = tagged(member["inner"])
            if kind != "function":
                raise Unnameable(f"a choice of {member['name']}")
            if content["has_body"]:
                continue
            inputs, arguments = [], []
            for name, value in content["sig"]["inputs"]:
                inputs.append(f"{name}: {self.printer.type(value)}")
                arguments.append(
                    name if name != "self" else "&self.0" if "borrowed_ref" in value else "self.0"
                )
            result = self.printer.type(content["sig"]["output"] or {"tuple": []})
            # A panic implements no trait.
            body = f"Any::{member['name']}({', '.join(arguments)})" if "impl " in result else "panic!()"
            parameters, clauses = self.printer.generics(content["generics"])
            head = f"fn {member['name']}{angled(parameters)}({', '.join(inputs)}) -> {result}{where(clauses)}"
            methods.append(f"{'async ' if content['header']['is_async'] else ''}{head} {{ {body} }}")
        parameters, clauses = self.printer.generics(trait["generics"])
        clauses += [f"Self: {self.printer.bounds(trait['bounds'])}"] if trait["bounds"] else []
        head = f"impl{angled([*parameters, f'Any: {path}'])} {path} for Own<Any>{where(clauses)}"
        return f"struct Own<Any>(Any); {head} {{ {' '.join(methods)} }}"


def main() -> None:
    public: dict[str, str] = {}
    crates = [Crate(Path(file), public) for file in sorted(sys.argv[1:])]
    print(
        "// @generated by generate.py. A line that does not compile is a program of a user that has broken."
    )
    releases = Path(__file__).resolve().parent.parent.glob("*/api.rs")
    released = {line for file in releases for line in file.read_text().splitlines()}
    for crate in crates:
        print("", *(line for line in crate.lines() if line not in released), sep="\n")


if __name__ == "__main__":
    main()
