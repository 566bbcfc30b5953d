"""A small object model for references.py: its schema, its indexes and its random changes."""

import random
from typing import Any, NamedTuple

from schemas import Field, Struct
from trial import Record

KEY_FIELDS = {"Package": ["id"], "Source": ["name", "version"], "Maintainer": ["login"]}
SIZES = {"Package": 1500, "Source": 300, "Maintainer": 60}
"""The numbers of possible keys. A search sorts up to 1,000 matches, and walks an index for more."""

REFERENCES = {
    "Package.source": "Source",
    "Package.depends": "Package",
    "Package.files.owner": "Maintainer",
    "Source.maintainer": "Maintainer",
    "Source.uploaders": "Maintainer",
    "Maintainer.mentor": "Maintainer",
    "Maintainer.favourite": "Package",
}
TAGS = ["game", "games", "lib", "role::program", "x11", "écran"]
WORDS = ["chess", "Chess", "chest", "engine", "ENG", "élan", "ÉLAN", "x86", "tool", "佐々木", "ΟΔΟΣ", "οδος"]
SEPARATORS = [" ", ", ", "-", "_", "\u00a0", "\u2014", "\u3001", "» ¿", "\uff0c", "🍕"]
NAMES = ["Ada", "ada", "Adam", "Lin", "Émile", "émile"]


class Index(NamedTuple):
    kind: str
    type: str
    via: list[str]
    """The references that lead to the record with the fields."""
    fields: list[str]

    @property
    def is_sorted(self) -> bool:
        return self.kind.startswith("sorted")

    @property
    def has_words(self) -> bool:
        return self.fields[0].endswith(":words")

    def declaration(self, name: str) -> str:
        return ",".join(
            [self.kind, name, self.type, *(".".join([*self.via, field]) for field in self.fields)]
        )


INDEXES = {
    "name": Index("hash", "Package", [], ["name"]),
    "names": Index("sorted-caseless", "Package", [], ["name"]),
    "tag": Index("hash", "Package", [], ["tags"]),
    "tags": Index("sorted", "Package", [], ["tags", "id"]),
    "size": Index("sorted", "Package", [], ["size", "id"]),
    "sizeAlone": Index("sorted", "Package", [], ["size"]),
    "word": Index("hash", "Package", [], ["summary:words"]),
    "text": Index("sorted", "Package", [], ["summary:words"]),
    # The reference itself has this field, so the index also finds the packages whose source is missing.
    "source": Index("hash", "Package", [], ["source.name"]),
    "licence": Index("hash", "Package", ["source"], ["licences"]),
    "maintainer": Index("hash", "Package", ["source", "maintainer"], ["name"]),
    "maintainers": Index("sorted", "Package", ["source", "maintainer"], ["level", "name"]),
    "uploader": Index("hash-caseless", "Package", ["source", "uploaders"], ["name"]),
    "motto": Index("sorted", "Package", ["source", "maintainer"], ["motto:words"]),
    "owner": Index("sorted", "Package", ["files.owner"], ["name"]),
    "dependency": Index("hash", "Package", ["depends"], ["name"]),
    "indirectSize": Index("sorted", "Package", ["depends", "depends"], ["size"]),
    "sources": Index("sorted", "Source", [], ["version", "name"]),
    "favourite": Index("sorted", "Source", ["uploaders", "favourite"], ["tags"]),
    "level": Index("sorted", "Maintainer", [], ["level", "login"]),
    "mentor": Index("hash", "Maintainer", ["mentor"] * 8, ["level"]),
}


class Version(NamedTuple):
    records: dict[str, dict[str, Record]]
    """By type and key. A key is its values with commas between them."""
    references: dict[str, str]


def key_of(type_name: str, record: Record) -> str:
    return ",".join(str(record[field]) for field in KEY_FIELDS[type_name])


class Catalogue:
    """About a tenth of the possible keys have no record, so references to them dangle."""

    def __init__(self, dice: random.Random) -> None:
        self.dice = dice
        self.references = dict(REFERENCES)
        self.later_fields: dict[str, list[str]] = {name: [] for name in SIZES}
        self.records: dict[str, dict[str, Record]] = {name: {} for name in SIZES}
        for name, size in SIZES.items():
            self.change(name, size)

    def version(self) -> Version:
        return Version({name: dict(records) for name, records in self.records.items()}, dict(self.references))

    def schema(self) -> list[Struct]:
        def field(owner: str, name: str, shape: str | Struct = "Text", depth: int = 0) -> Field:
            target = self.references.get(f"{owner}.{name}")
            return Field(name, shape, depth, suffix=f'$H.references("{target}")' if target else "")

        source_key = [Field("name", "Text"), Field("version", "UInt16")]
        file = Struct("File", [Field("mode", "UInt8"), field("Package.files", "owner")])
        favourite = [Field("none", "Void"), Field("value", "Int32", suffix='$H.references("Package")')]
        fields = {
            "Package": [
                *(Field(name, "Int32") for name in ("id", "size")),
                *(Field(name, "Text") for name in ("name", "summary")),
                Field("tags", "Text", 1),
                field("Package", "source", Struct("SourceKey", source_key)),
                field("Package", "depends", "Int32", 1),
                Field("files", file, 1),
            ],
            "Source": [
                *source_key,
                Field("licences", "Text", 1),
                field("Source", "maintainer"),
                field("Source", "uploaders", depth=1),
            ],
            "Maintainer": [
                *(Field(name, "Text") for name in ("login", "name", "motto")),
                Field("level", "Int8"),
                field("Maintainer", "mentor"),
                Field("favourite", "optional", members=favourite),
            ],
        }
        return [
            Struct(name, own + [field(name, later) for later in self.later_fields[name]], KEY_FIELDS[name])
            for name, own in fields.items()
        ]

    def add_field(self, type_name: str, name: str, is_reference: bool) -> None:
        """The records that change from now on have the login of a maintainer in this field."""
        self.later_fields[type_name].append(name)
        if is_reference:
            self.references[f"{type_name}.{name}"] = "Maintainer"
        self.change(type_name, 5)

    def change(self, type_name: str, count: int) -> None:
        """Removes, adds or replaces some records. Half of the replaced ones differ in at most one field."""
        records = self.records[type_name]
        for number in self.dice.sample(range(SIZES[type_name]), count):
            record = self.record(type_name, number)
            key, field = key_of(type_name, record), self.dice.choice(list(record))
            if self.dice.random() < 0.1:
                records.pop(key, None)
            elif key in records and self.dice.random() < 0.5:
                records[key] = records[key] | {field: record[field]}
            else:
                records[key] = record

    def record(self, type_name: str, number: int) -> Record:
        make = {"Package": self.package, "Source": self.source, "Maintainer": self.maintainer}[type_name]
        return make(number) | {name: self.login() for name in self.later_fields[type_name]}

    def package(self, number: int) -> Record:
        dice, key = self.dice, number - 100
        return {
            "id": key,
            "size": dice.randrange(-5, 200),
            "name": self.or_null(f"{dice.choice(['lib', 'Lib', 'é'])}{dice.randrange(3000)}"),
            "summary": self.text(),
            "tags": self.or_null(["lib"] * (dice.random() < 0.8) + dice.choices(TAGS, k=dice.randrange(3))),
            "source": self.or_null(self.source_key(dice.randrange(SIZES["Source"]))),
            # Near keys make short cycles, and a package can name itself, or another one twice.
            "depends": self.or_null([key + dice.randint(-3, 3) for _ in range(dice.choice([0, 0, 1, 3]))]),
            "files": [
                {"mode": 1, "owner": self.or_null(self.login())} for _ in range(dice.choice([0, 0, 2]))
            ],
        }

    def source(self, number: int) -> Record:
        return self.source_key(number) | {
            "licences": self.dice.choices(["MIT", "GPL", "BSD"], k=self.dice.randrange(3)),
            "maintainer": self.or_null(self.login()),
            "uploaders": self.or_null([self.login() for _ in range(self.dice.choice([0, 0, 1, 3]))]),
        }

    def maintainer(self, number: int) -> Record:
        dice = self.dice
        return {
            "login": f"m{number}",
            "name": self.or_null(dice.choice(NAMES) + dice.choice(["", f" {number}", f" {number}"])),
            "motto": self.text(),
            "level": dice.randint(-2, 2),
            "mentor": self.or_null(f"m{number + dice.randint(-2, 2)}"),
            # With more of these, nearly all records would lead to each other, and change together.
            "favourite": dice.randrange(-100, 1400) if dice.random() < 0.15 else None,
        }

    def source_key(self, number: int) -> Record:
        return {"name": f"s{number // 3}", "version": number % 3 * 255}

    def login(self) -> str:
        return f"m{self.dice.randrange(SIZES['Maintainer'])}"

    def text(self) -> Any:
        words = self.dice.choices(WORDS, k=self.dice.randrange(5))
        return self.or_null("".join(word + self.dice.choice(SEPARATORS) for word in words))

    def or_null(self, value: Any) -> Any:
        return None if self.dice.random() < 0.1 else value
