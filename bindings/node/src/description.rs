//! Describes a state to JavaScript. `lib/addon.js` has the same types.

use hollowcast::State;
use hollowcast::internal::prelude::*;
use hollowcast::schema::{Field, FieldKind, Schema, StructDefinition, StructIndex, Type};
use hollowcast::state::IndexField;
use serde_json::{Value, json};

use crate::mailbox::Ticket;

pub(crate) fn of_state(state: &State, handle: usize) -> Value {
    let schema = state.schema();
    let tables = state.tables().iter().map(|table| {
        let index = schema.find_type(table.name()).expect("a table is of a type of its schema");
        let struct_index = schema.record_type(index).structure.0;
        json!({
            "name": table.name(),
            "size": table.len(),
            "struct": struct_index,
            "key": schema.key_names(index),
            "part": table.part().map(|part| json!({"index": part.index(), "count": part.count()})),
        })
    });
    let indexes = state.indexes().iter();
    let indexes = indexes
        .map(|index| of_index(&index.definition().name, &index.definition().type_name, index.fields()));
    let intervals = state.interval_indexes().iter();
    let intervals = intervals
        .map(|index| of_index(index.definition().name(), index.definition().type_name(), index.fields()));
    json!({
        "handle": handle,
        "version": state.version().0,
        "tags": state.tags(),
        "unfilledFields": state.unfilled_fields(),
        "derived": state.derived::<Ticket>().map(|ticket| ticket.0),
        "bytes": state.memory_bytes(),
        "tables": tables.collect::<Value>(),
        "indexes": indexes.chain(intervals).collect::<Value>(),
        // As a text, by which JavaScript recognises a schema that it knows.
        "schema": of_schema(schema).to_string(),
    })
}

fn of_index(name: &str, type_name: &str, fields: &[IndexField]) -> Value {
    json!({"name": name, "type": type_name, "fields": fields.iter().map(IndexField::name).collect::<Value>()})
}

fn of_schema(schema: &Schema) -> Value {
    let structs = schema.structs().iter().map(|parent| {
        (0..).zip(&parent.fields).map(|(at, field)| of_field(schema, parent, at, field)).collect::<Value>()
    });
    structs.collect()
}

/// An optional group is described as its value.
fn of_field(schema: &Schema, parent: &StructDefinition, at: usize, field: &Field) -> Value {
    let optional = optional_value(schema, field);
    let value = optional.unwrap_or(field);
    let scalar = match value.value_type().map(Type::innermost) {
        Some(Type::Bool) => "boolean",
        Some(Type::Text | Type::Enum(_)) => "text",
        _ => "number",
    };
    json!({
        "name": field.shown_name(),
        "declared": field.name,
        "type": value.value_type().map_or_else(|| "group".to_owned(), |known| schema.type_name(known)),
        "label": schema.logical(parent, field).map(ToString::to_string),
        "references": value.references.as_ref().or(field.references.as_ref()),
        "isInUnion": field.discriminant.is_some(),
        "inner": inner_struct(schema, field).map(|inner| inner.0),
        "isOptional": optional.is_some(),
        // Nothing that was compiled for a version which fills the field may be used again.
        "defaultIsNull": schema.default_is_null(parent, field),
        "position": at,
        "scalar": scalar,
        "listDepth": value.value_type().map_or(0, list_depth),
    })
}

fn list_depth(value_type: &Type) -> u32 {
    if let Type::List(element) = value_type { 1 + list_depth(element) } else { 0 }
}

fn optional_value<'s>(schema: &'s Schema, field: &Field) -> Option<&'s Field> {
    if let FieldKind::Group(group) = field.kind { schema.optional_value(group) } else { None }
}

/// Returns the group or struct in the value of a field, or in its elements.
pub(crate) fn inner_struct(schema: &Schema, field: &Field) -> Option<StructIndex> {
    match &optional_value(schema, field).unwrap_or(field).kind {
        FieldKind::Group(group) => Some(*group),
        FieldKind::Slot { value_type, .. } => match value_type.innermost() {
            Type::Struct(inner) => Some(*inner),
            _ => None,
        },
    }
}
