//! Members that JSON lacks. Rare ones come and go.

use std::collections::HashMap;

use hollowcast::State;
use hollowcast::dynamic::{DynamicStruct, DynamicValue};
use hollowcast::schema::infer::{ObjectShape, Shape};
use hollowcast::schema::{DefaultValue, Field, FieldKind, Logical, Schema, StructIndex, Type};
use hollowcast::state::Row;
use rayon::prelude::*;

use super::types::TypeInput;
use crate::ingest::Source;

/// A member that the files lack, and that `count` of `all` records have.
pub(super) struct Loss {
    pub(super) name: String,
    pub(super) count: u64,
    pub(super) all: u64,
}

impl Loss {
    pub(super) fn is_rare(&self) -> bool {
        2 * self.count <= self.all
    }
}

impl TypeInput {
    /// Whether all files are JSON, which leaves out the members without a value.
    pub(super) fn is_json(&self) -> bool {
        self.sources.iter().all(Source::is_json)
    }

    /// Counts the records of `newest` that have a column which the files lack. Returns `None` if no number excuses that.
    pub(super) fn lost_column(&self, name: &str, newest: &State) -> Option<Loss> {
        let schema = newest.schema();
        let structure =
            schema.record_type(schema.find_type(&self.name).filter(|_| self.is_json())?).structure;
        let field = schema.structure(structure).fields.iter().find(|field| field.shown_name() == name)?;
        self.loss(name.to_owned(), &[field], newest)
    }

    /// Counts the records of `newest` for each member that all objects in a column of the files lack.
    pub(super) fn lost_members(&self, records: &ObjectShape, newest: &State) -> Vec<Loss> {
        let missing = self.missing_members(records, newest.schema());
        missing.into_iter().filter_map(|(name, path)| self.loss(name, &path, newest)).collect()
    }

    /// Returns the members that all objects in a column of the files lack, with the fields that lead to them.
    pub(super) fn missing_members<'s>(
        &self,
        records: &ObjectShape,
        schema: &'s Schema,
    ) -> Vec<(String, Vec<&'s Field>)> {
        let Some(index) = schema.find_type(&self.name) else { return Vec::new() };
        let mut search = MemberSearch { schema, path: Vec::new(), missing: Vec::new() };
        search.object(schema.record_type(index).structure, records, "");
        search.missing
    }

    fn loss(&self, name: String, path: &[&Field], newest: &State) -> Option<Loss> {
        let (schema, table) = (newest.schema(), newest.table(&self.name).filter(|table| !table.is_empty())?);
        let structure = schema.record_type(schema.find_type(&self.name)?).structure;
        let has = |row: &Row<'_>| {
            has_value(DynamicValue::Struct(DynamicStruct::new(schema, structure, row.reader())), path)
        };
        let parts: Vec<_> = table.parts().collect();
        let count = parts.into_par_iter().map(|rows| rows.filter(has).count() as u64).sum();
        Some(Loss { name, count, all: table.len() })
    }
}

/// Finds the fields within a record that no object of the files has.
struct MemberSearch<'s> {
    schema: &'s Schema,
    path: Vec<&'s Field>,
    /// The name of each column, and the fields that lead to it.
    missing: Vec<(String, Vec<&'s Field>)>,
}

impl MemberSearch<'_> {
    fn object(&mut self, structure: StructIndex, object: &ObjectShape, prefix: &str) {
        let (schema, definition) = (self.schema, self.schema.structure(structure));
        let members: HashMap<_, _> =
            object.members().iter().map(|it| (it.name.as_str(), &it.shape)).collect();
        for field in definition.fields.iter().filter(|_| object.overflow().is_none()) {
            let name = format!("{prefix}{}", field.shown_name());
            self.path.push(field);
            match (members.get(field.shown_name()), &field.kind) {
                (Some(shape), FieldKind::Slot { value_type, .. }) => {
                    self.value(
                        value_type,
                        shape,
                        schema.logical(definition, field) == Some(&Logical::Map),
                        &name,
                    );
                }
                (Some(shape), FieldKind::Group(group)) => {
                    let value_type = schema.optional_value(*group).and_then(Field::value_type);
                    self.value(value_type.unwrap_or(&Type::Struct(*group)), shape, false, &name);
                }
                (None, _) if !prefix.is_empty() && self.may_be_null(field) => {
                    self.missing.push((name, self.path.clone()));
                }
                (None, _) => {}
            }
            self.path.pop();
        }
    }

    fn value(&mut self, value_type: &Type, shape: &Shape, is_map: bool, name: &str) {
        match (value_type, shape.list(), shape.object()) {
            (Type::List(_), _, Some(_)) if is_map => self.value(value_type, &shape.as_entries(), false, name),
            (Type::List(element), Some(list), _) => {
                self.value(element, &list.element, is_map, &format!("{name}[]"));
            }
            (Type::Struct(structure), _, Some(object)) => {
                self.object(*structure, object, &format!("{name}."));
            }
            _ => {}
        }
    }

    /// Whether a stored value shows that a file had the member. A default does not, and the members of a union replace each other.
    fn may_be_null(&self, field: &Field) -> bool {
        field.discriminant.is_none()
            && match &field.kind {
                FieldKind::Group(group) => self.schema.optional_value(*group).is_some(),
                FieldKind::Slot { value_type, default, .. } => {
                    *default == DefaultValue::Zero
                        && matches!(value_type, Type::Text | Type::Data | Type::Struct(_) | Type::List(_))
                }
            }
    }
}

/// Whether a value has something other than null at a path, in any element of its lists.
fn has_value<'a>(value: DynamicValue<'a>, path: &[&'a Field]) -> bool {
    match (value, path) {
        (DynamicValue::Null, _) => false,
        (DynamicValue::List(list), [_, ..]) => list.iter().flatten().any(|element| has_value(element, path)),
        (DynamicValue::Struct(inner), _) => match (inner.as_optional(), path) {
            (Some(value), _) => value.is_ok_and(|value| has_value(value, path)),
            (None, [field, rest @ ..]) => inner.value(field).is_ok_and(|value| has_value(value, rest)),
            (None, []) => true,
        },
        _ => true,
    }
}
