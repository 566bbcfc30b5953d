//! Finds an omitted column in a schema, and its values in a record.

use serde_json::Value;

use crate::schema::stored_fields::columns_of;
use crate::schema::{Field, FieldKind, FieldsByType, Logical, Schema, Type};
use crate::wire::field_values::has_value;
use crate::wire::{DynamicStruct, DynamicValue};

/// The step of a path that leads to the elements of a list.
const ELEMENTS: &str = "[]";

/// Where the records of a type can hold a column.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ColumnPath {
    /// The path as the schema spells it, with a leading point: `.offers[].cost`.
    steps: String,
    /// Whether it ends at a field. Otherwise it leads into a map or into JSON, whose values decide.
    pub(crate) is_field: bool,
}

/// Tells whether a name in a path stands for the name of a field.
pub(crate) type SameName = fn(&str, &str) -> bool;

impl ColumnPath {
    /// Returns all places of a type that `column` names; none if the schema lacks the type.
    pub(crate) fn find(schema: &Schema, type_name: &str, column: &str, is_same: SameName) -> Vec<Self> {
        let mut search = Search { schema, is_same, found: Vec::new() };
        if let Some(index) = schema.find_type(type_name) {
            let record = Type::Struct(schema.record_type(index).structure);
            search.descend((&record, None), "", &format!(".{column}"));
        }
        search.found
    }

    /// Returns the path as files spell it.
    pub(crate) fn column(&self) -> &str {
        &self.steps[1..]
    }

    /// Tells whether a version that does not fill the `listed` fields of the type fills nothing here.
    pub(crate) fn is_unfilled(&self, schema: &Schema, type_name: &str, listed: &FieldsByType) -> bool {
        let (filled, unfilled): (Vec<_>, Vec<_>) = columns_of(schema, type_name, |_| true)
            .into_iter()
            .partition(|(_, field)| !listed.contains(type_name, &field.name));
        // A group is not listed itself, but its fields are.
        let is_inner = |(column, _): &(String, _)| is_within(column, self.column());
        unfilled.iter().any(|(column, _)| is_within(self.column(), column))
            || unfilled.iter().any(is_inner) && !filled.iter().any(is_inner)
    }

    /// Returns the values that a record has here, as texts. Null and what was never written are no values.
    pub(crate) fn values(&self, schema: &Schema, record: DynamicStruct<'_>) -> Vec<String> {
        let mut found = Vec::new();
        collect(schema, (DynamicValue::Struct(record), None), &self.steps, &mut found);
        found
    }
}

/// Tells whether a path of columns is `outer`, or leads into it.
#[must_use]
pub fn is_within(column: &str, outer: &str) -> bool {
    column.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}

struct Search<'s> {
    schema: &'s Schema,
    is_same: SameName,
    found: Vec<ColumnPath>,
}

impl Search<'_> {
    /// Follows the `rest` of a path into the values of a type, to which the steps `taken` have led.
    fn descend(&mut self, (value_type, label): (&Type, Option<&Logical>), taken: &str, rest: &str) {
        let schema = self.schema;
        let is_open = match value_type {
            Type::List(element) => is_entry(schema, element) && rest.starts_with('.'),
            _ => is_json(label),
        };
        if rest.is_empty() || is_open {
            return self
                .found
                .push(ColumnPath { steps: format!("{taken}{rest}"), is_field: rest.is_empty() });
        }
        match (value_type, rest.strip_prefix(ELEMENTS)) {
            (Type::List(element), Some(rest)) => {
                self.descend((element, label), &format!("{taken}{ELEMENTS}"), rest);
            }
            (Type::Struct(index), _) => {
                let parent = schema.structure(*index);
                for field in &parent.fields {
                    let inner = match &field.kind {
                        FieldKind::Slot { value_type, .. } => value_type.clone(),
                        FieldKind::Group(group) => {
                            let value = schema.optional_value(*group).and_then(|value| value.value_type());
                            value.cloned().unwrap_or(Type::Struct(*group))
                        }
                    };
                    for (name, rest) in first_names(rest) {
                        if (self.is_same)(name, field.shown_name()) {
                            let taken = format!("{taken}.{}", field.shown_name());
                            self.descend((&inner, schema.logical(parent, field)), &taken, rest);
                        }
                    }
                }
            }
            _ => {}
        }
    }
}

/// Returns each name that `steps` may begin with, and the steps after it. A name may contain points itself.
fn first_names(steps: &str) -> impl Iterator<Item = (&str, &str)> {
    steps.strip_prefix('.').into_iter().flat_map(|names| {
        let ends = names.match_indices(['.', '[']).map(|(at, _)| at).chain([names.len()]);
        ends.map(|end| names.split_at(end))
    })
}

/// Tells whether a list of such elements is a map. Only some writers give it that logical type.
fn is_entry(schema: &Schema, element: &Type) -> bool {
    let Type::Struct(index) = element else { return false };
    schema.structure(*index).fields.iter().map(Field::shown_name).eq(["key", "value"])
}

fn is_json(label: Option<&Logical>) -> bool {
    matches!(label, Some(Logical::Json | Logical::JsonText))
}

fn collect(
    schema: &Schema,
    (value, label): (DynamicValue<'_>, Option<&Logical>),
    rest: &str,
    found: &mut Vec<String>,
) {
    match value {
        DynamicValue::Null | DynamicValue::Void => {}
        DynamicValue::Struct(holder) => match holder.as_optional() {
            Some(value) => value.into_iter().for_each(|value| collect(schema, (value, label), rest, found)),
            None if rest.is_empty() && !holder.definition().is_group => found.push(format!("{holder:?}")),
            None => collect_in_fields(schema, holder, rest, found),
        },
        DynamicValue::Text(text) if is_json(label) => match serde_json::from_str(text) {
            Ok(json) => collect_in_json(&json, rest, found),
            // What cannot be searched may have the member.
            Err(_) => found.push(text.to_owned()),
        },
        _ if rest.is_empty() => found.push(format!("{value:?}")),
        DynamicValue::List(list) => {
            for element in list.iter().flatten() {
                match (rest.strip_prefix(ELEMENTS), element) {
                    (Some(rest), _) => collect(schema, (element, label), rest, found),
                    (None, DynamicValue::Struct(entry)) => {
                        let Ok(Some(DynamicValue::Text(key))) = entry.get("key") else { continue };
                        // An entry was written even if its value is 0.
                        let parent = entry.definition();
                        if let Some((_, rest)) = first_names(rest).find(|(name, _)| *name == key)
                            && let [_, field] = &parent.fields[..]
                            && let Ok(value) = entry.value(field)
                        {
                            collect(schema, (value, schema.logical(parent, field)), rest, found);
                        }
                    }
                    _ => {}
                }
            }
        }
        _ => {}
    }
}

/// Without further steps, all fields count, because a group is always there.
fn collect_in_fields(schema: &Schema, holder: DynamicStruct<'_>, rest: &str, found: &mut Vec<String>) {
    let parent = holder.definition();
    for field in &parent.fields {
        let named = first_names(rest).find(|(name, _)| *name == field.shown_name());
        if let Some(rest) = named.map(|(_, rest)| rest).or(rest.is_empty().then_some(rest))
            && has_value(schema, holder, field)
            && let Ok(value) = holder.value(field)
        {
            collect(schema, (value, schema.logical(parent, field)), rest, found);
        }
    }
}

fn collect_in_json(value: &Value, rest: &str, found: &mut Vec<String>) {
    match (value, rest.strip_prefix(ELEMENTS)) {
        (Value::Null, _) => {}
        _ if rest.is_empty() => found.push(value.to_string()),
        (Value::Array(elements), Some(rest)) => {
            elements.iter().for_each(|element| collect_in_json(element, rest, found));
        }
        (Value::Object(members), _) => {
            for (name, rest) in first_names(rest) {
                members.get(name).into_iter().for_each(|member| collect_in_json(member, rest, found));
            }
        }
        _ => {}
    }
}
