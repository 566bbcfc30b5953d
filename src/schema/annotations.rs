//! The annotations of `schemas/hollowcast.capnp`, which mark keys, references, collections, original names and logical types.

use capnp::schema_capnp::{annotation, value};
use capnp::text_list;

use super::error::SchemaError;
use super::limits;
use super::model::{Collection, Schema};

/// The text of `hollowcast.capnp`, which schemas import as `/hollowcast.capnp`.
pub const ANNOTATIONS_FILE: &str = include_str!("../../schemas/hollowcast.capnp");

/// `$key(["id"])` on a struct: marks a record type and names its key fields; an empty list marks a keyless type.
pub(super) const KEY: u64 = 0x9a5c_2f1d_e07b_4836;
/// `$references("Actor")` on a field: the field holds the key of this record type.
pub(super) const REFERENCES: u64 = 0xd4b8_6e31_f92a_0c57;
/// `$name("icao_code")` on a field or group: its name in files and output.
pub(super) const NAME: u64 = 0xe607_2c94_ab5d_81f3;
/// `$set` on a list: its elements are distinct and sorted.
pub(super) const SET: u64 = 0xb5f3_ab16_4f88_c9cf;
/// `$map("language")` on a list of structs: the values of this field are distinct, and the structs are sorted by them.
pub(super) const MAP: u64 = 0xffb3_ce0a_c26d_7ab6;
/// `$logical("date")` on a field: the meaning of its values.
pub(super) const LOGICAL: u64 = 0xc81d_4f7a_3b96_e205;

/// The type of an annotation's value.
pub(super) enum Value {
    Void,
    Text,
    Texts,
}

/// The declaration of an annotation.
pub(super) struct Declaration {
    pub(super) id: u64,
    pub(super) name: &'static str,
    /// Kinds of node that may have the annotation. Cap'n Proto distinguishes groups and named unions from fields.
    pub(super) targets: &'static [&'static str],
    pub(super) value: Value,
}

/// All annotations, by name.
pub(super) const ALL: [Declaration; 6] = [
    Declaration { id: KEY, name: "key", targets: &["struct"], value: Value::Texts },
    Declaration { id: LOGICAL, name: "logical", targets: &["field"], value: Value::Text },
    Declaration { id: MAP, name: "map", targets: &["field"], value: Value::Text },
    Declaration { id: NAME, name: "name", targets: &["field", "group", "union"], value: Value::Text },
    Declaration { id: REFERENCES, name: "references", targets: &["field"], value: Value::Text },
    Declaration { id: SET, name: "set", targets: &["field"], value: Value::Void },
];

/// Returns the annotations that the text and the compiled form of a schema declare.
///
/// `$set`, `$map` and `$logical` are only declared if the schema uses them, which keeps the stored bytes of schemas without them.
pub(super) fn used_by(schema: &Schema) -> impl Iterator<Item = &'static Declaration> + use<> {
    let fields = || schema.structs.iter().flat_map(|definition| &definition.fields);
    let has_sets = fields().any(|field| matches!(field.collection, Some(Collection::Set)));
    let has_maps = fields().any(|field| matches!(field.collection, Some(Collection::Map { .. })));
    let has_labels = !schema.labels.is_empty();
    ALL.iter().filter(move |annotation| match annotation.id {
        LOGICAL => has_labels,
        SET => has_sets,
        MAP => has_maps,
        _ => true,
    })
}

/// Checks that an annotation has no value.
pub(super) fn void(annotation: annotation::Reader<'_>, place: &str) -> Result<(), SchemaError> {
    match value_of(annotation, place)? {
        value::Void(()) => Ok(()),
        _ => Err(wrong_value(annotation, place, "with a value")),
    }
}

/// Reads an annotation whose value is a text.
pub(super) fn text(annotation: annotation::Reader<'_>, place: &str) -> Result<String, SchemaError> {
    match value_of(annotation, place)? {
        value::Text(text) => text.and_then(|text| Ok(text.to_string()?)).map_err(malformed(place)),
        _ => Err(wrong_value(annotation, place, "without a string")),
    }
}

/// Reads an annotation whose value is a list of texts.
pub(super) fn texts(annotation: annotation::Reader<'_>, place: &str) -> Result<Vec<String>, SchemaError> {
    let value::List(list) = value_of(annotation, place)? else {
        return Err(wrong_value(annotation, place, "without a list of strings"));
    };
    let list = list.get_as::<text_list::Reader<'_>>().map_err(malformed(place))?;
    limits::at_most(limits::KEY_FIELDS, list.len() as usize, "key fields", || place.into())?;
    list.iter().map(|text| text.and_then(|text| Ok(text.to_string()?)).map_err(malformed(place))).collect()
}

/// Fails if one of these annotations is on a node that cannot have it. Annotations of other schemas are ignored.
pub(super) fn check_place(
    annotation: annotation::Reader<'_>,
    allowed: &[u64],
    place: &str,
) -> Result<(), SchemaError> {
    if allowed.contains(&annotation.get_id()) {
        return Ok(());
    }
    let Some(Declaration { name, targets, .. }) = ALL.iter().find(|known| known.id == annotation.get_id())
    else {
        return Ok(());
    };
    Err(SchemaError::invalid(
        place,
        format!("cannot have the annotation `${name}`, which is for a {}; remove it", targets[0]),
    ))
}

fn value_of<'a>(
    annotation: annotation::Reader<'a>,
    place: &str,
) -> Result<value::WhichReader<'a>, SchemaError> {
    annotation.get_value().and_then(|value| Ok(value.which()?)).map_err(malformed(place))
}

fn wrong_value(annotation: annotation::Reader<'_>, place: &str, problem: &str) -> SchemaError {
    let known = ALL.iter().find(|known| known.id == annotation.get_id());
    let name = known.map_or("?", |known| known.name);
    let problem = format!("has an annotation `${name}` {problem}; declare it as in `hollowcast.capnp`");
    SchemaError::invalid(place, problem)
}

fn malformed(place: &str) -> impl Fn(capnp::Error) -> SchemaError {
    move |source| SchemaError::Malformed { part: place.into(), source }
}
