//! Compares the files of an existing type with its fields.

use std::collections::HashSet;

use super::Observed;
use super::column::{Column, is_number_or_bool, is_scalar};
use super::label::{LabelChange, labelled_misfit};
use super::names::field_name;
use super::rejection::Rejection;
use super::shape::{Member, ObjectShape, Shape, Side};
use super::widen::{FieldPlace, Widening, wider_type};
use crate::advice::{Advice, Message, Term};
use crate::schema::stored_fields::fields_by_column;
use crate::schema::{
    DeclaredType, Field, FieldKind, Labels, Logical, Schema, StructDefinition, StructIndex, Type, TypeIndex,
};

/// Number of fields that an error lists.
const LISTED_FIELDS: usize = 20;

/// Compares the observed records with a schema.
pub(super) struct Comparison<'a> {
    column: Column<'a>,
    schema: &'a Schema,
    /// Whether members without a field are errors.
    is_closed: bool,
    /// The fields that lead from a record to the column.
    fields: Vec<FieldPlace<'a>>,
    pub(super) new_members: Vec<NewMembers>,
    pub(super) widenings: Vec<Widening<'a>>,
    /// The labels of the schema, with the changes.
    pub(super) labels: Labels,
    pub(super) label_changes: Vec<(String, Logical, LabelChange)>,
}

/// Members without a field.
pub(super) struct NewMembers {
    /// Name of the struct that lacks the fields.
    pub(super) structure: String,
    /// Path of the first column with this struct.
    pub(super) path: Vec<String>,
    pub(super) members: ObjectShape,
}

impl<'a> Comparison<'a> {
    pub(super) fn new(column: Column<'a>, schema: &'a Schema, is_closed: bool) -> Self {
        Self {
            column,
            schema,
            is_closed,
            fields: Vec::new(),
            new_members: Vec::new(),
            widenings: Vec::new(),
            labels: schema.labels.clone(),
            label_changes: Vec::new(),
        }
    }

    /// Checks that all columns match their fields. Returns the columns that the files lack.
    pub(super) fn compare(&mut self, record_type: TypeIndex) -> Result<Vec<String>, Rejection> {
        self.check_key(record_type)?;
        let structure = self.schema.record_type(record_type).structure;
        let records = self.column.observed.records;
        self.compare_object(structure, records)?;
        Ok(missing_columns(self.schema.structure(structure), records))
    }

    fn check_key(&self, record_type: TypeIndex) -> Result<(), Rejection> {
        let Observed { key, type_name, .. } = self.column.observed;
        let paths = key.iter().map(|column| self.schema.field_path(record_type, column).ok());
        let paths: Option<Vec<_>> = paths.collect();
        if key.is_empty() || paths.as_ref() == Some(&self.schema.record_type(record_type).key) {
            return Ok(());
        }
        let declared = match self.schema.key_names(record_type).join(",") {
            declared if declared.is_empty() => "none".into(),
            declared => declared,
        };
        let problem = Message::new(format!("the dataset's key is {declared}, not {}: omit ", key.join(",")))
            + Term::KeyOption
            + ", or "
            + Advice::DropType((*type_name).into())
            + " to replace the type and its key";
        Err(self.column.observed.error(problem))
    }

    fn compare_object(&mut self, structure: StructIndex, object: &ObjectShape) -> Result<(), Rejection> {
        if !self.is_closed {
            self.column.check_members(object)?;
        }
        let definition = self.schema.structure(structure);
        let fields = fields_by_column(definition);
        for member in object.members() {
            self.column.path.push(member.name.clone());
            match fields.get(member.name.as_str()).copied() {
                Some(field) => self.compare_field(structure, field, &member.shape)?,
                None => self.add_new(definition, object, member)?,
            }
            self.column.path.pop();
        }
        Ok(())
    }

    fn compare_field(
        &mut self,
        structure: StructIndex,
        field: &'a Field,
        shape: &Shape,
    ) -> Result<(), Rejection> {
        self.fields.push(FieldPlace { structure, field });
        match &field.kind {
            FieldKind::Slot { value_type, .. } => self.compare_value(value_type, shape)?,
            FieldKind::Group(group) => match self.schema.optional_value(*group) {
                Some(value) => self.compare_field(*group, value, shape)?,
                None => self.compare_value(&Type::Struct(*group), shape)?,
            },
        }
        self.fields.pop();
        Ok(())
    }

    /// Checks that the current field can hold the values of its column, or widens it.
    fn compare_type(
        &mut self,
        declared: &DeclaredType,
        label: Option<&Logical>,
        shape: &Shape,
    ) -> Result<(), Rejection> {
        let (given, given_label) = (self.column.given_type(shape)?, self.column.given_label(shape, None));
        // Widening keeps the spelling of numbers in quotes, unless the column is given its type.
        let is_quoted = self.column.options.widen
            && matches!(declared, Type::Float32 | Type::Float64)
            && !label.is_some_and(Logical::is_decimal)
            && shape.no_float.seen()
            && !self.is_closed
            && self.fields.iter().all(|place| place.may_change(self.schema));
        let unfit =
            labelled_misfit(shape, declared, label).or(is_quoted.then_some((shape.no_float, "a string")));
        let (place, found, wider) = match (given, unfit) {
            (Some(_), _) if given_label.as_ref().is_some_and(|given| given.applies_to_scalar(declared)) => {
                return Ok(());
            }
            (Some(given), _) if given != *declared => {
                let says = given_label
                    .as_ref()
                    .map_or_else(|| given.to_string(), |label| format!("{label}, which is {given}"));
                let found = Message::new("but ") + Term::ColumnOption + format!(" says {says}: correct that");
                (shape.first(), found, given)
            }
            (None, Some((side, found))) => {
                let found = Message::new(format!("found {found}: correct the ")) + Term::File;
                (side.first, found, wider_type(shape, declared))
            }
            _ => return Ok(()),
        };
        let may_convert = !self.is_closed && is_scalar(shape);
        let may_widen = may_convert
            && is_number_or_bool(declared)
            && self.fields.iter().all(|place| place.may_change(self.schema));
        let column = self.column.name();
        let solution = match self.fields.last() {
            Some(&place) if may_widen && self.column.options.widen => {
                if given_label.is_none() {
                    self.labels.remove(&self.schema.structure(place.structure).name, place.field);
                }
                self.widenings.push(Widening { place, column, to: wider });
                return Ok(());
            }
            _ if may_widen => Advice::Widen { column, to: wider.to_string() }.into(),
            _ if !self.is_closed
                && label.is_none()
                && *declared == Type::Text
                && self.column.given_type(shape)?.is_none() =>
            {
                // The files that have widened a field to text can be published again.
                if self.column.options.widen && may_convert {
                    return Ok(());
                }
                Message::from(Advice::ColumnAsText(column)) + " to store such values as text"
            }
            _ => Advice::DropTypeOrAcceptBreak(self.column.observed.type_name.into()).into(),
        };
        let declared = label.map_or_else(|| declared.to_string(), Logical::to_string);
        let problem = Message::new(format!("the dataset declares {declared}, ")) + found + ", or " + solution;
        Err(self.column.error(place, problem))
    }

    /// Returns the label that the values of this type in the current field have in the new schema.
    fn compare_label(&mut self, value_type: &Type, shape: &Shape) -> Result<Option<Logical>, Rejection> {
        let Some(&FieldPlace { structure, field }) = self.fields.last() else { return Ok(None) };
        let (schema, parent) = (self.schema, self.schema.structure(structure));
        let applies = |label: &Logical| label.applies_to(schema, value_type);
        let mut label = schema.logical(parent, field).cloned().filter(applies);
        if let Some((new, change)) = self.column.label_change(schema, (value_type, label.as_ref()), shape)? {
            self.label_changes.push((self.column.name(), new.clone(), change));
            if let Some(ordinal) = field.ordinal.filter(|_| change != LabelChange::Suggested) {
                self.labels.set(&parent.name, ordinal, new.clone());
                label = Some(new).filter(applies);
            }
        }
        Ok(label)
    }

    fn compare_value(&mut self, value_type: &Type, shape: &Shape) -> Result<(), Rejection> {
        let label = self.compare_label(value_type, shape)?;
        let entries = (label == Some(Logical::Map)).then(|| shape.as_entries());
        let shape = entries.as_ref().unwrap_or(shape);
        self.compare_type(&self.schema.declared_type(value_type), label.as_ref(), shape)?;
        match (value_type, shape.list(), shape.object()) {
            (Type::List(element), Some(list), _) => {
                self.column.path.push("[]".into());
                // Lists of an unchanged schema may contain null texts; other nulls are refused when the records are created.
                let holds_json = |place: &FieldPlace<'_>| {
                    self.schema.logical(self.schema.structure(place.structure), place.field)
                        == Some(&Logical::Json)
                };
                if !self.is_closed && !self.fields.last().is_some_and(holds_json) {
                    self.column.check_elements(list)?;
                }
                self.compare_value(element, &list.element)?;
                self.column.path.pop();
                Ok(())
            }
            (Type::Struct(structure), _, Some(object)) => self.compare_object(*structure, object),
            _ => Ok(()),
        }
    }

    /// Records a member without a field. Groups and unions get no new members.
    fn add_new(
        &mut self,
        definition: &StructDefinition,
        object: &ObjectShape,
        member: &Member,
    ) -> Result<(), Rejection> {
        let is_union = definition.fields.iter().all(|field| field.discriminant.is_some());
        if self.is_closed || definition.is_group || is_union {
            let solution = match definition.fields.iter().find(|field| field.name == member.name) {
                Some(field) => format!("files use the name `{}` for it", field.shown_name()),
                None => {
                    let fields = definition.fields.iter().map(Field::shown_name).take(LISTED_FIELDS);
                    let fields = fields.collect::<Vec<_>>().join(", ");
                    format!("rename it, remove it or declare it; the fields are {fields}")
                }
            };
            let problem = format!("the schema has no field `{}`: {solution}", member.name);
            return Err(self.column.error(member.shape.first(), problem));
        }
        let name = field_name(&member.name);
        // Beside the stored spelling, a similar name is another column. It cannot be the name of a field in the schema.
        let is_other = |stored: &str| object.members().iter().any(|known| known.name == stored);
        let similar = definition
            .fields
            .iter()
            .find(|field| field.name == member.name || field.name == name && !is_other(field.shown_name()));
        if let Some(stored) = similar.map(Field::shown_name) {
            let type_name = self.column.observed.type_name;
            let problem =
                Message::new(format!("the dataset spells this column `{stored}`: rename it in the "))
                    + Term::File
                    + ", or "
                    + Advice::DropType(type_name.into())
                    + " to replace the type";
            return Err(self.column.error(member.shape.first(), problem));
        }
        let known = self.new_members.iter().position(|known| known.structure == definition.name);
        let index = known.unwrap_or_else(|| {
            let path = self.column.path[..self.column.path.len() - 1].to_vec();
            let members = ObjectShape::of_table(Side::default(), Vec::new());
            self.new_members.push(NewMembers { structure: definition.name.clone(), path, members });
            self.new_members.len() - 1
        });
        let members = &mut self.new_members[index].members;
        if let Some(shape) = members.member(&mut 0, &member.name, member.shape.first()) {
            shape.merge(member.shape.clone());
        }
        Ok(())
    }
}

/// Returns the names of the fields that no record has.
fn missing_columns(definition: &StructDefinition, records: &ObjectShape) -> Vec<String> {
    if records.overflow().is_some() {
        return Vec::new();
    }
    let present: HashSet<&str> = records.members().iter().map(|member| member.name.as_str()).collect();
    let is_missing = |field: &&Field| !present.contains(field.shown_name());
    let (union, plain): (Vec<&Field>, Vec<&Field>) =
        definition.fields.iter().partition(|field| field.discriminant.is_some());
    let plain = plain.into_iter().filter(|field| field.value_type() != Some(&Type::Void));
    let mut missing: Vec<String> = plain.filter(is_missing).map(|field| field.shown_name().into()).collect();
    if !union.is_empty() && union.iter().all(is_missing) {
        missing.push(union.iter().map(|field| field.shown_name()).collect::<Vec<_>>().join("|"));
    }
    missing
}
