//! Declares types and fields for columns.

use std::collections::HashMap;

use super::Inference;
use super::column::{Column, Kind, as_json, is_number_or_bool, misfit};
use super::names::{field_name, field_names, is_type_name, struct_name};
use super::rejection::Rejection;
use super::shape::{ObjectShape, Shape};
use crate::advice::{Advice, Message, Term};
use crate::schema::declaration::MemberInternals;
use crate::schema::{
    DeclaredType, Labels, Logical, MemberDeclaration, Schema, SchemaDeclaration, StructDeclaration,
    TypeDeclaration, limits,
};

/// Adds declarations to a schema.
pub(super) struct Declarer<'a> {
    column: Column<'a>,
    declaration: SchemaDeclaration,
    labels: Labels,
    /// Whether sparse objects are maps.
    prefers_maps: bool,
    /// The names of the fields of columns that are in the key, or lead to it.
    key_names: HashMap<Vec<String>, String>,
    /// Paths of the key columns, whose fields are never optional.
    key: Vec<Vec<String>>,
    waiting_columns: Vec<String>,
}

impl<'a> Declarer<'a> {
    pub(super) fn new(column: Column<'a>, declaration: SchemaDeclaration, labels: Labels) -> Self {
        let (prefers_maps, key_names) = (column.observed.records.has_many_columns(), HashMap::new());
        Self {
            column,
            declaration,
            labels,
            prefers_maps,
            key_names,
            key: Vec::new(),
            waiting_columns: Vec::new(),
        }
    }

    pub(super) fn finish(self, missing: Vec<String>, new: Vec<String>) -> Result<Inference, Rejection> {
        Ok(Inference {
            schema: Schema::from_declaration(&self.declaration)?.with_labels(&self.labels),
            missing_columns: missing,
            new_columns: new,
            widened_columns: Vec::new(),
            waiting_columns: self.waiting_columns,
            label_changes: Vec::new(),
        })
    }

    /// Declares the observed type.
    pub(super) fn declare_type(&mut self) -> Result<(), Rejection> {
        let observed = self.column.observed;
        let name = observed.type_name;
        if !is_type_name(name) {
            return Err(observed.error("not a valid name: use letters and digits, begin with a capital letter, and avoid built-in types"));
        }
        if self.is_taken(name) {
            return Err(observed.error("the dataset has a struct or enum of this name: use another name"));
        }
        for column in observed.key {
            let path = self.key_path(column)?;
            self.key.push(path);
        }
        if !self.declare_struct(name, observed.records)? {
            return Err(observed.error("no column has a value, so there is no field to declare: add a value"));
        }
        let name_of = |path: &[String]| {
            self.key_names.get(path).cloned().unwrap_or_else(|| field_name(&path[path.len() - 1]))
        };
        let key = self
            .key
            .iter()
            .map(|path| (1..=path.len()).map(|end| name_of(&path[..end])).collect::<Vec<_>>().join("."));
        self.declaration.types.push(TypeDeclaration { name: name.into(), key: key.collect() });
        Ok(())
    }

    /// Adds fields for new members to an existing struct. Returns the names of the columns that got a field.
    pub(super) fn extend_struct(
        &mut self,
        name: &str,
        path: Vec<String>,
        members: &ObjectShape,
    ) -> Result<Vec<String>, Rejection> {
        let index = self.declaration.structs.iter().position(|known| known.name == name);
        self.column.path = path;
        self.add_fields(index.expect("the struct is declared"), members)
    }

    /// Declares a struct. Returns `false` if no member has a type, and declares nothing then.
    fn declare_struct(&mut self, name: &str, object: &ObjectShape) -> Result<bool, Rejection> {
        let index = self.declaration.structs.len();
        self.declaration.structs.push(StructDeclaration { id: None, name: name.into(), members: Vec::new() });
        let has_fields = !self.add_fields(index, object)?.is_empty();
        if !has_fields {
            self.declaration.structs.truncate(index);
        }
        Ok(has_fields)
    }

    /// Adds a field to a struct for each member that has a type. Returns the names of these columns.
    fn add_fields(&mut self, structure: usize, object: &ObjectShape) -> Result<Vec<String>, Rejection> {
        self.column.check_members(object)?;
        let scope = self.declaration.structs[structure].name.clone();
        let mut ordinal = next_ordinal(&self.declaration.structs[structure].members);
        let (mut added, mut members, mut labels) = (Vec::new(), Vec::new(), Vec::new());
        let names = field_names(&self.declaration.structs[structure].members, object);
        for (member, name) in object.members().iter().zip(names) {
            self.column.path.push(member.name.clone());
            if self.key.iter().any(|path| path.starts_with(&self.column.path)) {
                self.key_names.insert(self.column.path.clone(), name.clone());
            }
            if let Some((value_type, label)) = self.declare_value(&scope, &name, &member.shape)? {
                let is_optional = is_number_or_bool(&value_type) && !self.key.contains(&self.column.path);
                let mut declared = if is_optional {
                    MemberDeclaration::optional(&name, ordinal, value_type)
                } else {
                    MemberDeclaration::field(&name, ordinal, value_type)
                };
                declared.set_original_name(&member.name);
                ordinal += if is_optional { 2 } else { 1 };
                members.push(declared);
                labels.push(label);
                added.push(self.column.name());
            } else {
                self.waiting_columns.push(self.column.name());
            }
            self.column.path.pop();
        }
        if self.declaration.structs[structure].members.is_empty() {
            MemberDeclaration::store_texts_first(&mut members);
        }
        for (member, label) in members.iter().zip(labels) {
            let (Some(label), ordinal) = (label, member.first_ordinal()) else { continue };
            match member {
                MemberDeclaration::Group { name, .. } => {
                    self.labels.set(&format!("{scope}.{name}"), ordinal + 1, label);
                }
                _ => self.labels.set(&scope, ordinal, label),
            }
        }
        self.declaration.structs[structure].members.extend(members);
        Ok(added)
    }

    /// Returns the type and the label of a column, and declares the structs in it; `None` if no value has a type.
    fn declare_value(
        &mut self,
        scope: &str,
        field: &str,
        shape: &Shape,
    ) -> Result<Option<(DeclaredType, Option<Logical>)>, Rejection> {
        let (depth, place) = (self.column.path.len(), || format!("type {}", self.column.observed.type_name));
        limits::at_most(limits::INFERRED_NESTING, depth, "levels of objects and lists", place)?;
        let label = self.column.label(shape);
        if self.is_map(shape) {
            return self.declare_map(scope, field, shape);
        }
        match self.column.kind(shape)? {
            Kind::Unknown => Ok(None),
            // Only a decimal gets here, because no key has floats.
            Kind::Scalar(DeclaredType::Float64) if self.key.contains(&self.column.path) => {
                Ok(Some((DeclaredType::Text, label)))
            }
            Kind::Scalar(scalar) => Ok(Some((scalar, label))),
            Kind::List(list) => {
                self.column.path.push("[]".into());
                if self.column.label(&list.element) != Some(Logical::Json) {
                    self.column.check_elements(list)?;
                }
                let element = self.declare_value(scope, field, &list.element)?;
                self.column.path.pop();
                Ok(element.map(|(element, inner)| (DeclaredType::List(Box::new(element)), label.or(inner))))
            }
            Kind::Object(object) => {
                let name = struct_name(field, |name| self.is_taken(&format!("{scope}.{name}")));
                let name = format!("{scope}.{name}");
                Ok(self.declare_struct(&name, object)?.then_some((DeclaredType::Struct(name), None)))
            }
        }
    }

    /// Returns whether the objects of a column are stored as lists of entries.
    fn is_map(&self, shape: &Shape) -> bool {
        match self.column.given_label(shape, None) {
            Some(label) => label == Logical::Map && (shape.object().is_some() || shape.list().is_none()),
            None => {
                let holds_key = self.key.iter().any(|path| path.starts_with(&self.column.path));
                !holds_key && self.column.plain_type().is_none() && shape.is_map(self.prefers_maps)
            }
        }
    }

    /// Declares a list of entries for the objects of a column. Values without a common type are JSON.
    fn declare_map(
        &mut self,
        scope: &str,
        field: &str,
        shape: &Shape,
    ) -> Result<Option<(DeclaredType, Option<Logical>)>, Rejection> {
        let mut objects = shape.clone();
        objects.observe_object(shape.first());
        let mut entries = objects.as_entries();
        if let Some((side, found)) = misfit(&entries, &DeclaredType::List(Box::new(DeclaredType::Void))) {
            let facts = Message::new(format!("expected an object for a map, found {found}: correct the "))
                + Term::File;
            return Err(self.column.error(side.first, facts + ", or " + as_json(self.column.name())));
        }
        let prefers_maps = std::mem::replace(&mut self.prefers_maps, true);
        let values = entries.values_of_entries().expect("an entry has a value");
        self.column.path.extend(["[]".into(), "value".into()]);
        if values.is_void() || self.column.kind(values).is_err() {
            values.declare(DeclaredType::Text, Some(Logical::Json), shape.first());
        }
        self.column.path.truncate(self.column.path.len() - 2);
        let list = self.declare_value(scope, field, &entries)?;
        self.prefers_maps = prefers_maps;
        Ok(list.map(|(list, _)| (list, Some(Logical::Map))))
    }

    fn is_taken(&self, name: &str) -> bool {
        let SchemaDeclaration { structs, enums, .. } = &self.declaration;
        structs.iter().any(|known| known.name == name) || enums.iter().any(|known| known.name == name)
    }

    /// Finds a key column and checks that its values can be keys.
    fn key_path(&mut self, name: &str) -> Result<Vec<String>, Rejection> {
        let observed = self.column.observed;
        let columns = || observed.records.members().iter().map(|member| member.name.as_str());
        let refused = |problem: &str| {
            let advice = match columns()
                .find(|column| *column != name && column.trim().to_lowercase() == name.to_lowercase())
            {
                Some(similar) => Message::new(format!("write `{similar}`, exactly as in the ")) + Term::File,
                None => {
                    format!("the columns are {}", columns().take(20).collect::<Vec<_>>().join(", ")).into()
                }
            };
            observed.error(Message::new(format!("the key column `{name}` {problem}: ")) + advice)
        };
        let (path, shape) = find_column(observed.records, name).ok_or_else(|| refused("does not exist"))?;
        self.column.path.clone_from(&path);
        let found = match self.column.kind(shape)? {
            Kind::Unknown => return Err(refused("has no value")),
            Kind::Scalar(DeclaredType::Float64)
                if !self.column.label(shape).is_some_and(|label| label.is_decimal()) =>
            {
                "a number with a point or exponent"
            }
            Kind::Scalar(_) => {
                self.column.path.clear();
                return Ok(path);
            }
            Kind::List(_) => "a list",
            Kind::Object(_) => "an object",
        };
        let place = if shape.float.seen() { shape.float.first } else { shape.first() };
        let mut problem = Message::new(format!("{found} cannot be in a key: use integers, strings or bools"));
        if shape.float.seen() {
            let typed = |to: &str| Advice::ColumnType { column: name.into(), to: to.into() };
            problem = problem + "; if these are codes, " + Advice::ColumnAsText(name.into());
            problem = problem + "; to compare them as numbers, " + typed("decimal");
            problem = problem + "; if all are whole numbers such as 5.0, " + typed("Int64");
        }
        Err(self.column.error(place, problem))
    }
}

/// Finds a column by its name, which is dotted if the column is in an object and may also contain dots itself. Returns its path and shape.
fn find_column<'a>(object: &'a ObjectShape, name: &str) -> Option<(Vec<String>, &'a Shape)> {
    let find = |name: &str| object.members().iter().find(|member| member.name == name);
    if let Some(member) = find(name) {
        return Some((vec![name.into()], &member.shape));
    }
    name.match_indices('.').find_map(|(dot, _)| {
        let member = find(&name[..dot])?;
        let (mut path, shape) = find_column(member.shape.object()?, &name[dot + 1..])?;
        path.insert(0, member.name.clone());
        Some((path, shape))
    })
}

/// Returns the ordinal after those of all members.
fn next_ordinal(members: &[MemberDeclaration]) -> u16 {
    let ordinals = members.iter().map(|member| match member {
        MemberDeclaration::Field { ordinal, .. } => ordinal + 1,
        other => next_ordinal(other.members()),
    });
    ordinals.max().unwrap_or(0)
}
