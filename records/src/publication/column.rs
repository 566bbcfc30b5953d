//! Types that the user gives to columns.

use std::str::FromStr;
use std::sync::Arc;

use hollowcast::schema::infer::{ColumnLabel, ObjectShape, Shape};
use hollowcast::schema::{DeclaredType, FieldKind, Logical, Schema, Type, TypeIndex};
use serde::Deserialize;

use super::typed::split;
use crate::ingest::{DatePattern, Expected, Format, InputError, Source, observe};

const VALUE_TYPES: [DeclaredType; 13] = {
    use Type::{
        Bool, Data, Float32, Float64, Int8, Int16, Int32, Int64, Text, UInt8, UInt16, UInt32, UInt64,
    };
    [Text, Float64, Int64, Bool, Float32, Int8, Int16, Int32, UInt8, UInt16, UInt32, UInt64, Data]
};

/// The type of a column: `price=Float64` in all record types, or `Item=price=Float64` in one of them.
///
/// The type may be a [logical](hollowcast::schema::Logical) one: `at=timestamp`, `price=decimal(9,2)`. A date, time or timestamp may state
/// its spelling in the files: `day=date(%d %B %Y)`.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct ColumnType {
    type_name: Option<String>,
    /// Dotted, with `[]` for the elements of a list.
    pub(super) column: String,
    /// With a label, the type of a new field for its values.
    pub(super) value_type: DeclaredType,
    pub(super) label: Option<ColumnLabel>,
    pub(super) pattern: Option<DatePattern>,
}

impl ColumnType {
    /// Gives a type to a column of one record type, or of all.
    #[must_use]
    pub fn new(type_name: Option<String>, column: String, value_type: DeclaredType) -> Self {
        Self { type_name, column, value_type, label: None, pattern: None }
    }

    /// Returns the stored type and the label that this gives to a column of a type; `None` if it is about another column.
    #[must_use]
    pub fn given_to(&self, type_name: &str, column: &str) -> Option<(&DeclaredType, Option<&Logical>)> {
        (self.is_for(type_name) && self.column == column)
            .then(|| (&self.value_type, self.label.as_ref().map(ColumnLabel::logical)))
    }

    /// Returns the name of the column.
    #[must_use]
    pub fn column(&self) -> &str {
        &self.column
    }

    /// Whether the type `type_name` has a field for the column.
    pub(super) fn has_field(&self, type_name: &str, schema: Option<&Schema>) -> bool {
        let Some(schema) = schema else { return false };
        let record =
            schema.find_type(type_name).map(|index| Type::Struct(schema.record_type(index).structure));
        record.is_some_and(|record| leads_to_field(schema, &record, &format!(".{}", self.column)))
    }

    /// Whether these records of the type `type_name` have the column.
    pub(super) fn is_in(&self, type_name: &str, records: &ObjectShape) -> bool {
        self.is_for(type_name) && has_member(records, &self.column)
    }

    /// Whether the type is `timestamp` without arguments, and the column has no value that shows its zone.
    pub(super) fn lacks_zone(&self, records: &ObjectShape) -> bool {
        let is_empty = |shape: &Shape| {
            [shape.boolean, shape.integer, shape.float, shape.text].iter().all(|side| !side.seen())
                && shape.list().is_none()
                && shape.object().is_none()
        };
        self.label == "timestamp".parse().ok() && has_member_that(records, &self.column, is_empty)
    }

    /// Tells the tables the type and the spelling of the column.
    pub(super) fn add_to(&self, expected: &mut Expected) {
        expected.give(&self.column, &self.value_type, self.label.as_ref().map(ColumnLabel::logical));
        expected.patterns.extend(self.pattern.clone().map(|pattern| (self.column.clone(), pattern)));
    }

    pub(super) fn is_for(&self, type_name: &str) -> bool {
        self.type_name.as_ref().is_none_or(|only| only == type_name)
    }
}

/// What only the other crates of Hollowcast need.
#[doc(hidden)]
impl ColumnType {
    /// Returns the column with its type and label, if they apply to the record type `type_name`.
    #[must_use]
    pub fn within(&self, type_name: &str) -> Option<(&str, &DeclaredType, Option<&ColumnLabel>)> {
        self.is_for(type_name).then_some((&self.column, &self.value_type, self.label.as_ref()))
    }

    /// Whether the type states the spelling of a date or time.
    #[must_use]
    pub fn has_pattern(&self) -> bool {
        self.pattern.is_some()
    }
}

/// Decides how the tables among `sources` are read as records of a type whose schema is fixed, or refuses them.
pub fn settle_tables(
    sources: &mut [Source],
    schema: &Schema,
    index: TypeIndex,
    columns: &[ColumnType],
) -> Result<(), InputError> {
    let mut expected = Expected::of(schema, index);
    columns.iter().for_each(|given| given.add_to(&mut expected));
    let expected = Arc::new(expected);
    let mut tables = sources.iter_mut().filter(|source| matches!(source.format(), Format::Csv | Format::Tsv));
    tables.try_for_each(|table| {
        table.expect(Arc::clone(&expected));
        observe(std::slice::from_ref(table), &|_| {}).map(drop)
    })
}

fn leads_to_field(schema: &Schema, from: &Type, path: &str) -> bool {
    match (from, path.strip_prefix("[]"), path.strip_prefix('.')) {
        (Type::List(element), Some(rest), _) => leads_to_field(schema, element, rest),
        (Type::Struct(index), _, Some(rest)) => schema.structure(*index).fields.iter().any(|field| {
            rest.strip_prefix(field.shown_name()).is_some_and(|rest| match &field.kind {
                FieldKind::Slot { value_type, .. } => leads_to_field(schema, value_type, rest),
                FieldKind::Group(group) => leads_to_field(schema, &Type::Struct(*group), rest),
            })
        }),
        _ => path.is_empty(),
    }
}

pub(super) fn has_member(object: &ObjectShape, path: &str) -> bool {
    has_member_that(object, path, |_| true)
}

fn has_member_that(object: &ObjectShape, path: &str, test: fn(&Shape) -> bool) -> bool {
    object
        .members()
        .iter()
        .any(|member| path.strip_prefix(&member.name).is_some_and(|rest| has_path(&member.shape, rest, test)))
}

fn has_path(shape: &Shape, path: &str, test: fn(&Shape) -> bool) -> bool {
    match (path.strip_prefix("[]"), path.strip_prefix('.')) {
        // The values of a map are `[].value`.
        (Some(rest), _) => shape.as_entries().list().is_some_and(|list| has_path(&list.element, rest, test)),
        (_, Some(rest)) => shape.object().is_some_and(|object| has_member_that(object, rest, test)),
        _ => path.is_empty() && test(shape),
    }
}

impl FromStr for ColumnType {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (column, name) =
            text.rsplit_once('=').ok_or("expected a column and its type, such as price=Float64")?;
        let value_type = VALUE_TYPES.into_iter().find(|known| known.to_string().eq_ignore_ascii_case(name));
        let pattern = DatePattern::of_type(name).transpose()?;
        let label =
            pattern.as_ref().map_or_else(|| name.parse::<ColumnLabel>(), |it| Ok(it.label.clone().into()));
        let (value_type, label) = match (value_type, label) {
            (Some(value_type), _) => (value_type, None),
            (None, Ok(label)) => (label.stored_type().unwrap_or(Type::Text), Some(label)),
            (None, Err(error)) => {
                let known = VALUE_TYPES.map(|known| known.to_string()).join(", ");
                return Err(format!("expected one of {known}, or {}; found {name}", error.expected));
            }
        };
        let (type_name, column) = split(column).map_or((None, column), |(name, rest)| (Some(name), rest));
        Ok(Self { label, pattern, ..Self::new(type_name.map(str::to_owned), column.to_owned(), value_type) })
    }
}

impl TryFrom<String> for ColumnType {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        text.parse()
    }
}
