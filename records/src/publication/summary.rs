//! A short description of an inferred schema.

use hollowcast::advice::{Advice, Message};
use hollowcast::schema::{Field, FieldKind, Logical, Schema, TypeIndex};

use crate::internal::describe::fields::type_text;

/// Number of fields in a description.
const MAX_FIELDS: usize = 12;

/// Begins the notice with a [`summary`].
pub(super) const INFERRED: &str = "inferred schema: ";

/// Whether a notice only describes an inferred schema.
pub(super) fn describes_schema(notice: &Message) -> bool {
    notice.to_string().starts_with(INFERRED) || notice.advice().eq([&Advice::ShowSchema])
}

/// Describes a record type in one line: `Airport (key icao): icao Text, elevation Int64?`. A question mark stands for an optional value.
pub(super) fn summary(schema: &Schema, index: TypeIndex) -> String {
    let record_type = schema.record_type(index);
    let key = match schema.key_names(index) {
        names if names.is_empty() => "no key".to_owned(),
        names => format!("key {}", names.join(", ")),
    };
    let parent = schema.structure(record_type.structure);
    let fields = &parent.fields;
    let mut shown: Vec<String> = fields
        .iter()
        .take(MAX_FIELDS)
        .map(|field| field_text(schema, field, schema.logical(parent, field)))
        .collect();
    if fields.len() > MAX_FIELDS {
        shown.push(format!("and {} more", fields.len() - MAX_FIELDS));
    }
    format!("{} ({key}): {}", record_type.name, shown.join(", "))
}

fn field_text(schema: &Schema, field: &Field, label: Option<&Logical>) -> String {
    let value_type = match &field.kind {
        FieldKind::Slot { value_type, .. } => type_text(schema, value_type, label),
        FieldKind::Group(group) => match schema.optional_value(*group).and_then(Field::value_type) {
            Some(value_type) => format!("{}?", type_text(schema, value_type, label)),
            None => "group".to_owned(),
        },
    };
    format!("{} {value_type}", field.shown_name())
}
