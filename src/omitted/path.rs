//! Finds an omitted column in a schema, and its values in a record.

use std::collections::BTreeMap;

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

/// The values of a record as texts, under their columns as that record spells them.
pub(crate) type ColumnValues = BTreeMap<String, Vec<String>>;

impl ColumnPath {
    /// Returns all places of a type that `column` names; none if the schema lacks the type.
    pub(crate) fn find(schema: &Schema, type_name: &str, column: &str, is_same: SameName) -> Vec<Self> {
        let (rest, mut found) = (&format!(".{column}"), Vec::new());
        if let Some(index) = schema.find_type(type_name) {
            let record = Type::Struct(schema.record_type(index).structure);
            descend(schema, (&record, None), &Descent { taken: String::new(), rest, is_same }, &mut found);
        }
        found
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

    /// Returns the values that a record has here. Null and what was never written are no values.
    pub(crate) fn values(
        &self,
        schema: &Schema,
        record: DynamicStruct<'_>,
        is_same: SameName,
    ) -> ColumnValues {
        let (start, mut found) =
            (Descent { taken: String::new(), rest: &self.steps, is_same }, BTreeMap::new());
        collect(schema, (DynamicValue::Struct(record), None), &start, &mut found);
        found
    }
}

/// Tells whether a path of columns is `outer`, or leads into it.
#[must_use]
pub fn is_within(column: &str, outer: &str) -> bool {
    column.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with(['.', '[']))
}

/// A path that has been followed in part.
struct Descent<'p> {
    /// The steps so far, with the names that they have met.
    taken: String,
    rest: &'p str,
    is_same: SameName,
}

impl Descent<'_> {
    /// Takes the step to the field, key or member `name` in each way that the path allows.
    fn to_member(&self, name: &str) -> impl Iterator<Item = Self> {
        let ways = first_names(self.rest).filter(move |(first, _)| (self.is_same)(first, name));
        ways.map(move |(_, rest)| Self { taken: format!("{}.{name}", self.taken), rest, ..*self })
    }

    fn to_elements(&self) -> Option<Self> {
        let rest = self.rest.strip_prefix(ELEMENTS)?;
        Some(Self { taken: format!("{}{ELEMENTS}", self.taken), rest, ..*self })
    }

    fn steps(&self) -> String {
        format!("{}{}", self.taken, self.rest)
    }

    fn add(&self, value: String, found: &mut ColumnValues) {
        found.entry(self.steps().split_off(1)).or_default().push(value);
    }
}

/// Follows the rest of a path into the values of a type.
fn descend(
    schema: &Schema,
    (value_type, label): (&Type, Option<&Logical>),
    at: &Descent<'_>,
    found: &mut Vec<ColumnPath>,
) {
    let is_open = match value_type {
        Type::List(element) => is_entry(schema, element) && at.rest.starts_with('.'),
        _ => is_json(label),
    };
    if at.rest.is_empty() || is_open {
        return found.push(ColumnPath { steps: at.steps(), is_field: at.rest.is_empty() });
    }
    match (value_type, at.to_elements()) {
        (Type::List(element), Some(at)) => descend(schema, (element, label), &at, found),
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
                for at in at.to_member(field.shown_name()) {
                    descend(schema, (&inner, schema.logical(parent, field)), &at, found);
                }
            }
        }
        _ => {}
    }
}

/// Returns each name that `steps` may begin with, and the steps after it. A name may contain points itself.
pub(crate) fn first_names(steps: &str) -> impl Iterator<Item = (&str, &str)> {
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
    at: &Descent<'_>,
    found: &mut ColumnValues,
) {
    match value {
        DynamicValue::Null | DynamicValue::Void => {}
        DynamicValue::Struct(holder) => match holder.as_optional() {
            Some(value) => value.into_iter().for_each(|value| collect(schema, (value, label), at, found)),
            None if at.rest.is_empty() && !holder.definition().is_group => {
                at.add(format!("{holder:?}"), found);
            }
            None => collect_in_fields(schema, holder, at, found),
        },
        DynamicValue::Text(text) if is_json(label) => match serde_json::from_str(text) {
            Ok(json) => collect_in_json(&json, at, found),
            // What cannot be searched may have the member.
            Err(_) => at.add(text.to_owned(), found),
        },
        _ if at.rest.is_empty() => at.add(format!("{value:?}"), found),
        DynamicValue::List(list) => {
            let within = at.to_elements();
            for element in list.iter().flatten() {
                match (&within, element) {
                    (Some(at), _) => collect(schema, (element, label), at, found),
                    (None, DynamicValue::Struct(entry)) => {
                        let Ok(Some(DynamicValue::Text(key))) = entry.get("key") else { continue };
                        // An entry was written even if its value is 0.
                        let parent = entry.definition();
                        if let Some(at) = at.to_member(key).next()
                            && let [_, field] = &parent.fields[..]
                            && let Ok(value) = entry.value(field)
                        {
                            collect(schema, (value, schema.logical(parent, field)), &at, found);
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
fn collect_in_fields(schema: &Schema, holder: DynamicStruct<'_>, at: &Descent<'_>, found: &mut ColumnValues) {
    let parent = holder.definition();
    for field in &parent.fields {
        let named = at.to_member(field.shown_name()).next();
        if let Some(at) = named.as_ref().or(at.rest.is_empty().then_some(at))
            && has_value(schema, holder, field)
            && let Ok(value) = holder.value(field)
        {
            collect(schema, (value, schema.logical(parent, field)), at, found);
        }
    }
}

fn collect_in_json(value: &Value, at: &Descent<'_>, found: &mut ColumnValues) {
    match (value, at.to_elements()) {
        (Value::Null, _) => {}
        _ if at.rest.is_empty() => at.add(value.to_string(), found),
        (Value::Array(elements), Some(at)) => {
            elements.iter().for_each(|element| collect_in_json(element, &at, found));
        }
        (Value::Object(members), _) => {
            for (name, member) in members {
                at.to_member(name).for_each(|at| collect_in_json(member, &at, found));
            }
        }
        _ => {}
    }
}
