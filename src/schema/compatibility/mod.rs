//! Compares the schema of a dataset with the schema of a writer.
//!
//! New types, fields, enumerants and union members are compatible, and so are a new `$references`, a new `$logical`, and one with more
//! precision. The writer's schema may also lack parts of the dataset's schema: the dataset continues with the union of both (keeps semantics 9, 25). Every other difference would change the
//! meaning of stored records, so it is a break.
//!
//! Structs and enums are matched by name, fields by ordinal and enumerants by value. Node ids and the order of declarations do not count.

// A renamed field is a break although its bytes do not move, because keys, queries, JSON and the columns of files use names. Fields are also
// often numbered in the order of columns: if two columns of the same type change places, this looks like two renamed fields, and their
// values would be swapped.

mod merge;
#[cfg(test)]
mod tests;

use std::collections::HashMap;

use super::logical::Logical;
use super::model::{EnumDefinition, Field, FieldKind, RecordType, Schema, StructDefinition};
use crate::schema::logical::JoinLabels;

/// The result of a comparison.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Compatibility {
    /// The dataset's schema includes the other one.
    Same,
    /// The dataset can continue with this schema, the union of both.
    Extends(Schema),
    /// The schemas are incompatible, for these reasons. Only a version with a snapshot and no delta can change from one to the other.
    Break(Vec<String>),
}

impl Schema {
    /// Compares this schema, which a dataset has, with the schema of a writer. Takes a few microseconds per struct.
    #[must_use]
    pub fn compatibility(&self, new: &Self) -> Compatibility {
        if self.is_copy_of(new) {
            return Compatibility::Same;
        }
        let mut comparison = Comparison { stored: self, new, reasons: Vec::new() };
        comparison.types();
        comparison.structs_and_enums();
        if !comparison.reasons.is_empty() {
            return Compatibility::Break(comparison.reasons);
        }
        match merge::merge(self, new) {
            Ok(merged) if merged == *self => Compatibility::Same,
            Ok(merged) => Compatibility::Extends(merged),
            // Both are valid, but their union is not: for example, one has a type `Movie` and the other one a struct `MovieRows`.
            Err(error) => Compatibility::Break(vec![format!("the schemas cannot be combined: {error}")]),
        }
    }
}

struct Comparison<'a> {
    stored: &'a Schema,
    new: &'a Schema,
    reasons: Vec<String>,
}

impl<'a> Comparison<'a> {
    fn compare(&mut self, place: &str, property: &str, from: &str, to: &str) {
        if from != to {
            self.reasons.push(format!("{place}: {property} changed from {from} to {to}"));
            // An optional field has two slots.
            self.reasons.dedup();
        }
    }

    fn types(&mut self) {
        let (stored, new) = (self.stored, self.new);
        for old in stored.types() {
            let Some(new_type) = new.find_type(&old.name).map(|index| new.record_type(index)) else {
                continue;
            };
            let place = format!("type `{}`", old.name);
            let (from, to) = (stored.structure(old.structure), new.structure(new_type.structure));
            self.compare(&place, "struct", &from.name, &to.name);
            let (from, to) = (key_text(stored, old), key_text(new, new_type));
            self.compare(&place, "key", &from, &to);
        }
    }

    fn structs_and_enums(&mut self) {
        let structs: HashMap<&str, &StructDefinition> =
            self.new.structs.iter().map(|definition| (definition.name.as_str(), definition)).collect();
        let enums: HashMap<&str, &EnumDefinition> =
            self.new.enums.iter().map(|definition| (definition.name.as_str(), definition)).collect();
        for old in self.stored.structs.iter().filter(|definition| !definition.is_group) {
            let name = old.name.as_str();
            if enums.contains_key(name) {
                self.compare(&format!("`{name}`"), "kind", "struct", "enum");
            } else if let Some(new) = structs.get(name) {
                self.fields(old, new);
            }
        }
        for old in &self.stored.enums {
            let name = old.name.as_str();
            if structs.contains_key(name) {
                self.compare(&format!("`{name}`"), "kind", "enum", "struct");
            } else if let Some(new) = enums.get(name) {
                for (from, to) in old.enumerants.iter().zip(&new.enumerants) {
                    self.compare(&format!("enumerant `{name}.{from}`"), "name", from, to);
                }
            }
        }
    }

    /// Compares the fields that both structs have, by ordinal.
    fn fields(&mut self, old: &'a StructDefinition, new: &'a StructDefinition) {
        for (old_path, new_path) in slots(self.stored, old).iter().zip(&slots(self.new, new)) {
            let name = |path: &[&Field]| dotted(path, |field| field.name.clone());
            let (old_field, new_field) =
                (up_to_optional(self.stored, old_path), up_to_optional(self.new, new_path));
            let place = format!("field `{}.{}`", old.name, name(old_field));
            if name(old_path) == name(new_path) {
                let shown = |path: &[&Field]| dotted(path, |field| field.shown_name().into());
                self.compare(&place, "name in files", &shown(old_path), &shown(new_path));
                self.compare(&place, "place in unions", &union_members(old_path), &union_members(new_path));
            } else {
                let (was_optional, is_optional) =
                    (old_field.len() < old_path.len(), new_field.len() < new_path.len());
                match (name(old_field) == name(new_field), was_optional, is_optional) {
                    (false, ..) => self.compare(&place, "name", &name(old_field), &name(new_field)),
                    (true, true, true) => self.reasons.push(format!("{place}: its ordinals changed")),
                    (true, true, false) => self.compare(&place, "presence", "optional", "required"),
                    (true, false, _) => self.compare(&place, "presence", "required", "optional"),
                }
                // The two slots of an optional field are not those of another field, so their types say nothing.
                if was_optional || is_optional {
                    continue;
                }
            }
            self.values(&place, old_path[old_path.len() - 1], new_path[new_path.len() - 1]);
            if let (Some(from), Some(to)) =
                (label(self.stored, old, old_path), label(self.new, new, new_path))
                && from.joined(to).is_none()
            {
                self.compare(&place, "logical type", &from.to_string(), &to.to_string());
            }
        }
    }

    /// Compares types, defaults, collections and references.
    fn values(&mut self, place: &str, old: &Field, new: &Field) {
        let (
            FieldKind::Slot { value_type: old_type, default: old_default, .. },
            FieldKind::Slot { value_type: new_type, default: new_default, .. },
        ) = (&old.kind, &new.kind)
        else {
            unreachable!("a path ends at a slot");
        };
        let (from, to) = (self.stored.type_name(old_type), self.new.type_name(new_type));
        if from != to {
            return self.compare(place, "type", &from, &to);
        }
        let or_none = |text: String| if text.is_empty() { "none".into() } else { text };
        let from = or_none(self.stored.default_text(old_type, old_default));
        self.compare(place, "default", &from, &or_none(self.new.default_text(new_type, new_default)));
        let collection = |schema: &Schema, field| {
            schema
                .declared_collection(field)
                .map_or_else(|| "a plain list".into(), |collection| collection.to_string())
        };
        self.compare(place, "collection", &collection(self.stored, old), &collection(self.new, new));
        if let (Some(from), Some(to)) = (&old.references, &new.references) {
            self.compare(place, "reference", from, to);
        }
    }
}

/// Returns the slots of a struct by ordinal, each with the groups around it.
fn slots<'a>(schema: &'a Schema, definition: &'a StructDefinition) -> Vec<Vec<&'a Field>> {
    let mut slots = Vec::new();
    let mut queue: Vec<Vec<&Field>> = definition.fields.iter().map(|field| vec![field]).collect();
    while let Some(path) = queue.pop() {
        match &path[path.len() - 1].kind {
            FieldKind::Slot { .. } => slots.push(path),
            FieldKind::Group(group) => {
                let fields = schema.structure(*group).fields.iter();
                queue.extend(fields.map(|field| [path.as_slice(), &[field]].concat()));
            }
        }
    }
    slots.sort_unstable_by_key(|path| path[path.len() - 1].ordinal);
    slots
}

/// Returns the path of a slot as people name it: an optional group stands for its `none` and its `value`.
fn up_to_optional<'p, 'f>(schema: &Schema, path: &'p [&'f Field]) -> &'p [&'f Field] {
    match path {
        [.., Field { kind: FieldKind::Group(group), .. }, _] if schema.optional_value(*group).is_some() => {
            &path[..path.len() - 1]
        }
        _ => path,
    }
}

/// Returns the label of a slot with the groups around it.
fn label<'a>(schema: &'a Schema, structure: &StructDefinition, path: &[&Field]) -> Option<&'a Logical> {
    let (slot, groups) = path.split_last()?;
    let group = groups.last().and_then(|group| group.inner_struct());
    schema.logical(group.map_or(structure, |group| schema.structure(group)), slot)
}

/// Describes the unions that a slot or a group around it is in.
fn union_members(path: &[&Field]) -> String {
    let members =
        path.iter().filter_map(|field| Some(format!("member {} (`{}`)", field.discriminant?, field.name)));
    let members: Vec<_> = members.collect();
    if members.is_empty() { "none".into() } else { members.join(", ") }
}

fn dotted(path: &[&Field], name: impl Fn(&Field) -> String) -> String {
    path.iter().map(|field| name(field)).collect::<Vec<_>>().join(".")
}

fn key_text(schema: &Schema, record_type: &RecordType) -> String {
    let fields = record_type.key.iter().map(|path| schema.declared_path(record_type.structure, path));
    let fields: Vec<_> = fields.collect();
    if fields.is_empty() { "none".into() } else { fields.join(", ") }
}
