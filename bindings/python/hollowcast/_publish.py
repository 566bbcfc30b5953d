"""Publishes data frames."""

import builtins
import os
import re
from collections.abc import Collection, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Any, Literal, NamedTuple

from . import _native
from ._arguments import Names, Path, StateOptions, location, names
from ._deletes import Keys, cells_of
from ._errors import InvalidError
from ._frames import Frame, rows_of
from ._notes import warning_of_notes
from ._objects import Objects
from ._values import TypedValues

type Limit = int | str | Mapping[str, int | str] | None


class Counts(NamedTuple):
    """The number of records of a type, and how many differ from the version before."""

    records: int
    added: int
    removed: int
    changed: int


@dataclass(frozen=True)
class Publication:
    """The result of `publish` or `rollback`. That of a dry run has the version and the counts that would result.

    Attributes:
        version: The newest version.
        published: False if no record has changed, so that there is no new version, and after a dry run.
        types: The counts of each type in a new version.
    """

    version: int
    published: bool
    types: dict[str, Counts]


def publish(
    url: Path,
    frame: Frame | Mapping[str, Frame] | None = None,
    *,
    key: Names | Mapping[str, Names] | None = None,
    type: str | None = None,
    mode: Literal["replace", "upsert", "merge"] = "replace",
    delete: Keys | Mapping[str, Keys] | None = None,
    dry_run: bool = False,
    message: str = "",
    tags: Mapping[str, object] | None = None,
    plan: str | None = None,
    hold_back: str | None = None,
    deltas: Literal["rows", "fields"] | None = None,
    parts: int | None = None,
    packed_snapshots: bool | None = None,
    columns: Mapping[str, str] | None = None,
    fill: Mapping[str, str] | None = None,
    include: Names = (),
    include_fields: builtins.type | Collection[builtins.type] = (),
    references: Mapping[str, str] | None = None,
    drop_types: Names = (),
    min_count: int | Mapping[str, int] | None = None,
    max_shrink: Limit = None,
    max_change: Limit = None,
    max_removed: Limit = None,
    no_dangling: bool = False,
    require: Names = (),
    max_field_change: Names | Mapping[str, int | str] = (),
    unique: Names = (),
    no_overlap: Names = (),
    skip_rules: bool = False,
    accept_break: bool = False,
    allow_shrink: bool = False,
    allow_empty: bool = False,
    allow_missing: bool | Names = False,
    new_type: bool = False,
    new_column: bool = False,
    no_key: bool = False,
    widen: bool = False,
    take_over: bool = False,
    bus: str | None = None,
    storage_options: Mapping[str, str] | None = None,
    state_dir: Path | None = None,
    state_options: StateOptions = None,
    trust: Path | None = None,
    signing_key: Path | None = None,
) -> Publication:
    """Publishes a data frame as the next version, and creates the dataset if it does not exist.

    A version is published as a whole or not at all, also after Ctrl-C. Types without a frame do not change.
    What the command line prints as a note is a `NoteWarning`, such as that consumers are pinned.

    Dates become text such as `2026-03-04`, and timestamps such as `2026-03-04T00:00:00`. `to_arrow` restores
    their types. pandas has days as timestamps, so convert them with `.dt.date` first.

    Args:
        url: As for `open`, like `bus`, `storage_options`, `state_dir`, `state_options` and `trust`.
        frame: A table of pandas, Polars, DuckDB, pyarrow or any other library with the Arrow C interface, or
            dicts of JSON values, bytes, dates, UUIDs and decimals. `{"Item": items, "Sale": sales}` publishes
            several types in one version. The objects of a dataclass or a pydantic model also are a frame, and
            their class declares the fields.
        key: The key columns of a new type; `{"Item": "id", "Sale": ["shop", "day"]}` for several types.
        type: The name of the type. Default: the only type of the dataset. That of a new dataset is named
            after it: `airports` gets `Airport`. That of objects is named after their class.
        mode: `"replace"` removes the records that the frame lacks. `"upsert"` keeps them, and `"merge"` also
            keeps the fields that the frame lacks.
        delete: Keys to remove after all other changes: `["EDDT", "EDDI"]`, `[("Bonn", 7)]` for a key of two
            fields, or `{"Airport": keys}`. It needs no frame, or one with the mode `"upsert"` or `"merge"`.
        dry_run: Publishes nothing, but has the same result or exception. It works beside a running producer.
        message: Why the version is published; `hollowcast versions` shows it.
        tags: Stored with the version, as text.
        plan: Releases the version ring by ring, such as `"canary:10m,10%:20m,100%"`, which needs a running
            controller; `"100%"` releases it at once. Default: the policy of the dataset.
        hold_back: Keeps consumers at their version until `unpin`, for this reason.
        deltas: What a delta contains of a changed record: all of it, or only the changed fields. The dataset
            keeps the choice, and begins with `"fields"`.
        parts: Into how many parts consumers may split a type, a power of two up to 64. The dataset keeps the
            choice, and begins with 1.
        packed_snapshots: Whether snapshots have packed rows, with which hosts start sooner and need less memory.
            The dataset keeps the choice, and begins with `True`.
        columns: Types of fields instead of those of the frame: `{"price": "Float64", "zip": "Text"}`.
            Logical types such as `"timestamp"`, `"decimal(9,2)"`, `"map"` and `"json"` are remembered.
        fill: Fields that take their values from columns of other names: `{"price": "net"}` after the source
            has renamed `price`, or `{"Item=price": "net"}` for one type. Pass it with each version.
        include: Columns to publish although the dataset remembers that `hollowcast publish --omit` has
            left them out.
        include_fields: Classes whose fields are all published although their `model_serializer` or `model_dump`
            may hide some. A field with a serializer of its own still needs `Include`.
        references: Fields that hold keys of a type: `{"Product.brand": "Brand"}`. The dataset keeps them.
        drop_types: Types to remove. A type that has a frame is replaced, with its fields and its key.
        min_count: Refuses fewer records: `100` for each type, or `{"Airport": 100}`.
        max_shrink: Refuses to lose more records: `1000`, `"10%"`, or `{"Airport": "10%"}`. A limit above
            10 % also allows to remove that many keys.
        max_change: Refuses a number of records that grows or shrinks by more.
        max_removed: Refuses to remove more keys, however many are added. It takes limits as `max_shrink`,
            and replaces the default limit.
        no_dangling: Refuses references to records that do not exist.
        require: Filters of `Table.find` that must hold for every record and every element of a list:
            `"price>0"`, which null breaks. `"Item:"` in front of any rule chooses a type.
        max_field_change: Refuses a field that changes in more records: `{"price": "20%"}`, `{"price": 1000}`.
        unique: Fields whose values no two records may share: `"sku"`, or `["sku", "ean"]` for each of two.
            `"shop,sku"` is a combination.
        no_overlap: Refuses periods that overlap: `"sku,from,to"` names the fields that must be equal, and then
            both ends. `:exclusive` after an end excludes it: `"sku,from,until:exclusive"`. A list holds several
            such rules.
        skip_rules: Publishes without the rules that `hollowcast rules` has stored with the dataset, which
            the other arguments only add to. It needs a `message`, which the log keeps.
        accept_break: Accepts frames that are incompatible with the dataset. All types must be published again.
        allow_shrink: Allows to remove any number of keys. Otherwise, the limit is 10 % of a type, or five keys.
        allow_empty: Allows a frame without rows.
        allow_missing: Fields that may lose their values, because the frame lacks them, has only nulls or has
            renamed them: `"fax"`, or `["size.width", "Item=fax"]`. Later frames need no consent for the same
            fields. `True` allows any field to be lacking, but none to be emptied or renamed.
        new_type: Allows a type that an existing dataset does not have yet. Objects need it only if the version
            leaves another type unwritten.
        new_column: Allows `"upsert"` and `"merge"` to add columns, as `"replace"` does.
        no_key: Allows a new type without a key, whose records cannot be looked up.
        widen: Widens fields that cannot hold the values: integers to floats, numbers and bools to text.
            For objects, it only gives a number more bits, or lets a number or a bool be `None`.
        take_over: Takes the dataset from another producer that is running.
        signing_key: The file with the private key for a signed dataset. Default: `$HOLLOWCAST_SIGNING_KEY`.

    Raises:
        InvalidError: The frame does not fit the dataset, or a check has failed. `frame:7` is its seventh row.
        ConflictError: Another producer owns the dataset.
    """
    options = native_options(locals())
    if frame is None:
        if delete is None and not drop_types and not references:
            raise TypeError("expected a data frame, `delete` or `drop_types`, found None")
        frame, options["mode"] = {}, "upsert"
    if delete is not None and options["mode"] == "replace":
        raise InvalidError('a frame with all records needs no `delete`: pass mode="upsert" or mode="merge"')
    place = location(
        url, storage_options, state_dir, state_options, trust=trust, signing_key=signing_key, bus=bus
    )
    objects = Objects([(name or type, rows) for name, rows in by_type(frame)], place, options)
    if not isinstance(frame, Mapping):
        type = objects.frames[0][0]
    typed: dict[str | None, TypedValues] = {name: {} for name, _ in objects.frames}
    frames = [(name, partial(rows_of, rows, typed[name])) for name, rows in objects.frames]

    def typed_values() -> list[tuple[str | None, tuple[tuple[str, ...], str]]]:
        return [(name, each) for name, values in typed.items() for each in values.items()]

    options["deletes"] = [
        (name or type, cells_of(keys)) for name, keys in by_type(delete) if keys is not None
    ]
    with warning_of_notes() as notes:
        return publication(_native.publish(place, frames, typed_values, objects.declarations, options, notes))


def native_options(arguments: Mapping[str, Any]) -> dict[str, Any]:
    """Converts arguments of `publish` for the extension. Those that are left out have their defaults."""
    given = {**(publish.__kwdefaults__ or {}), **arguments}
    if given["type"] and isinstance(given["frame"], Mapping):
        raise InvalidError(f"type={given['type']!r} has no effect because every frame has a type: omit it")
    if given["hold_back"] is not None and given["plan"]:
        raise InvalidError("a version that is held back has no rollout yet: pass `plan` to `unpin`")
    if isinstance(limits := given["max_field_change"], Mapping):
        given["max_field_change"] = [f"{field}={limit}" for field, limit in limits.items()]
    if isinstance(given["include_fields"], type):
        given["include_fields"] = [given["include_fields"]]
    if not isinstance(missing := given["allow_missing"], bool):
        given["allow_missing"] = names(missing)
    return {
        **given,
        **{name: names(given[name]) for name in ("drop_types", "require", "max_field_change", "unique")},
        **{name: names(given[name]) for name in ("no_overlap", "include")},
        **{name: _assignments(given[name]) for name in ("columns", "min_count", "max_shrink", "max_change")},
        **{name: _assignments(given[name]) for name in ("max_removed", "references", "fill")},
        "first_type": _type_of_dataset(given["url"]),
        "keys": [(name, names(fields)) for name, fields in by_type(given["key"] or {})],
        "deletes": [],
        "declarations": None,
        "tags": {name: str(value) for name, value in (given["tags"] or {}).items()},
    }


def publication(outcome: dict[str, Any]) -> Publication:
    types = {name: Counts(*counts) for name, counts in outcome["types"]}
    return Publication(outcome["version"], outcome["published"], types)


def by_type(given: Any) -> list[tuple[str | None, Any]]:
    return list(given.items()) if isinstance(given, Mapping) else [(None, given)]


def _assignments(given: Limit) -> list[str]:
    """Returns the values as the command line takes them."""
    return [f"{name}={value}" if name else str(value) for name, value in by_type(given) if value is not None]


def _type_of_dataset(url: Path) -> str:
    words = re.findall("[A-Za-z0-9]+", os.path.basename(os.fspath(url).rstrip("/")))
    name = "".join(word[0].upper() + word[1:] for word in words)
    # The regular plurals: cities, addresses, airports.
    for plural, singular in [("(?<=[clnprt])ies$", "y"), ("(ss|x|ch|sh)es$", r"\1"), ("(?<![ius])s$", "")]:
        name = re.sub(plural, singular, name)
    # Cap'n Proto reserves these names.
    return name if name[:1].isalpha() and name not in ("Data", "List", "Text") else "Record"
