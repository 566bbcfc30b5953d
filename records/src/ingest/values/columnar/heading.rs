//! The name and type of a column, and the field that gets its values.

use std::collections::HashSet;
use std::fmt::Display;
use std::io;

use arrow_schema::{DataType, Field as ArrowField, Fields};
use hollowcast::internal::schema::{cannot_be_null, fields_by_column};
use hollowcast::schema::{Field, FieldKind, Logical, Schema, StructIndex, TimeUnit, Type};

use crate::ingest::rows::json_lines::MAX_DEPTH;

/// Describes a column, a member of a struct, or the elements of a list.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::ingest) struct Heading {
    pub(in crate::ingest) name: String,
    /// Dotted, with `[]` for the elements of a list.
    pub(in crate::ingest) path: String,
    /// Its place among the arrays of its table or struct.
    pub(in crate::ingest) position: usize,
    pub(in crate::ingest) kind: Kind,
    /// The type of the field, if there is one. An optional group counts as its value, and another group as a struct.
    pub(in crate::ingest) field_type: Option<Type>,
    pub(in crate::ingest) field_label: Option<Logical>,
    /// Whether the table allows nulls here, and the field, if there is one, does not.
    pub(super) may_be_blank: bool,
    /// Whether the largest date or timestamp and its negative stand for infinities, as in `DuckDB`.
    pub(super) has_infinities: bool,
    /// Whether old dates and timestamps are counted in the Julian calendar, as Spark can write them.
    pub(super) has_legacy_calendar: bool,
}

/// The meaning of the values of a column.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::ingest) enum Kind {
    Null,
    Bool,
    Integer {
        bits: u8,
        is_signed: bool,
    },
    Float32,
    Float64 {
        /// Whether a whole number also fits an integer field, because pandas turns integers with gaps into floats.
        has_integers: bool,
    },
    Text,
    Json {
        /// Whether the text is part of the JSON of a field, and not a string.
        is_embedded: bool,
    },
    /// Bytes, with their number if all values have the same.
    Bytes(Option<u32>),
    /// A date, time, timestamp or UUID.
    Spelled(Logical),
    /// A timestamp of Spark or Hive, as twelve bytes.
    #[cfg_attr(not(feature = "parquet"), allow(dead_code))]
    Int96,
    Decimal {
        precision: u8,
        scale: u8,
    },
    Duration(TimeUnit),
    List {
        element: Box<Heading>,
        is_map: bool,
    },
    Struct(Vec<Heading>),
}

/// Returns the kind of a column that is not nested, or `None` if no field can hold it. The flag tells whether the values are the elements of a list.
type Classifier<'a> = dyn FnMut(&ArrowField, bool) -> Option<Kind> + 'a;

impl Heading {
    /// Describes the columns of a table. `classify` is called for the columns that are not nested, in their order.
    pub(in crate::ingest) fn all(fields: &Fields, classify: &mut Classifier<'_>) -> io::Result<Vec<Self>> {
        Self::members(fields, "", 0, classify)
    }

    fn members(
        fields: &Fields,
        prefix: &str,
        depth: u32,
        classify: &mut Classifier<'_>,
    ) -> io::Result<Vec<Self>> {
        let (mut names, mut members) = (HashSet::new(), Vec::new());
        for field in fields {
            let path = format!("{prefix}{}", field.name());
            if !names.insert(field.name()) {
                return Err(repeated(&path));
            }
            members.push(Self { position: members.len(), ..Self::new(field, path, depth, classify)? });
        }
        Ok(members)
    }

    pub(in crate::ingest) fn new(
        field: &ArrowField,
        path: String,
        depth: u32,
        classify: &mut Classifier<'_>,
    ) -> io::Result<Self> {
        if depth > MAX_DEPTH {
            return Err(unsupported(&path, "too many levels"));
        }
        let data_type = without_dictionary(field.data_type());
        let kind = match (data_type, element_of(data_type)) {
            (DataType::Struct(fields), _) => {
                Kind::Struct(Self::members(fields, &format!("{path}."), depth + 1, classify)?)
            }
            (_, Some(element)) => {
                let element = Box::new(Self::new(element, format!("{path}[]"), depth + 1, classify)?);
                let has_entries = element.children().iter().map(|member| &member.name).eq(["key", "value"]);
                Kind::List { element, is_map: has_entries && matches!(data_type, DataType::Map(..)) }
            }
            _ => classify(field, path.ends_with("[]")).ok_or_else(|| match data_type {
                DataType::Interval(_) => unsupported(&path, "the type Interval"),
                other => unsupported(&path, format!("the type {other}")),
            })?,
        };
        Ok(Self {
            name: field.name().clone(),
            path,
            position: 0,
            kind,
            field_type: None,
            field_label: None,
            may_be_blank: field.is_nullable(),
            has_infinities: false,
            has_legacy_calendar: false,
        })
    }

    /// Returns the members of a struct, or the elements of a list.
    pub(in crate::ingest) fn children(&self) -> &[Self] {
        match &self.kind {
            Kind::List { element, .. } => std::slice::from_ref(&**element),
            Kind::Struct(members) => members,
            _ => &[],
        }
    }

    /// Whether only its values show if the column, or a member within it, populates its field.
    pub(super) fn may_leave_unfilled(&self) -> bool {
        self.may_be_blank && self.field_type.is_some() || self.children().iter().any(Self::may_leave_unfilled)
    }

    /// Whether the column is the index of a frame of pandas, and has no name of its own.
    pub(in crate::ingest) fn is_unnamed_index(&self) -> bool {
        let level = self.name.strip_prefix("__index_level_").and_then(|rest| rest.strip_suffix("__"));
        level.is_some_and(|level| level.parse::<u32>().is_ok())
    }

    /// Whether the texts of the values fit the label of the field, and have its spelling.
    #[inline]
    pub(in crate::ingest) fn is_spelled_as_field(&self) -> bool {
        match (&self.kind, &self.field_label) {
            (Kind::Spelled(own), Some(label)) => own == label,
            (Kind::Bytes(size), Some(Logical::Bytes(length))) => size == length,
            (&Kind::Decimal { precision, scale }, Some(label)) => {
                *label == Logical::Decimal { precision, scale }
            }
            _ => false,
        }
    }

    /// Finds the fields of columns in a struct.
    pub(in crate::ingest) fn find_fields(headings: &mut [Self], schema: &Schema, structure: StructIndex) {
        let definition = schema.structure(structure);
        let fields = fields_by_column(definition);
        for heading in headings {
            let Some(&field) = fields.get(heading.name.as_str()) else { continue };
            let value_type = match &field.kind {
                FieldKind::Slot { value_type, .. } => value_type.clone(),
                FieldKind::Group(group) => {
                    let value = schema.optional_value(*group).and_then(Field::value_type);
                    value.cloned().unwrap_or(Type::Struct(*group))
                }
            };
            heading.may_be_blank &= cannot_be_null(field);
            heading.set_field(schema, value_type, schema.logical(definition, field));
        }
    }

    fn set_field(&mut self, schema: &Schema, value_type: Type, label: Option<&Logical>) {
        match (&mut self.kind, &value_type, label) {
            (Kind::List { element, .. }, Type::List(inner), _) => {
                element.set_field(schema, (**inner).clone(), label);
            }
            (Kind::Struct(members), Type::Struct(index), _) => Self::find_fields(members, schema, *index),
            (_, _, Some(Logical::Json)) => self.embed_json(),
            (Kind::Bytes(_), Type::Text, Some(Logical::Utf8)) => self.kind = Kind::Text,
            (Kind::Bytes(Some(16)), Type::Text, Some(Logical::Uuid)) => {
                self.kind = Kind::Spelled(Logical::Uuid);
            }
            (Kind::Text, Type::Text, Some(Logical::Bytes(_))) => self.kind = Kind::Bytes(None),
            _ => {}
        }
        (self.field_type, self.field_label) = (Some(value_type), label.cloned());
    }

    #[cfg(feature = "parquet")]
    pub(in crate::ingest) fn allow_infinities(&mut self) {
        match &mut self.kind {
            Kind::List { element, .. } => element.allow_infinities(),
            Kind::Struct(members) => members.iter_mut().for_each(Self::allow_infinities),
            kind => {
                self.has_infinities =
                    matches!(kind, Kind::Spelled(Logical::Date | Logical::Timestamp { .. }));
            }
        }
    }

    /// Marks the dates and timestamps, and those of twelve bytes, that have Spark's legacy calendar.
    #[cfg(feature = "parquet")]
    pub(in crate::ingest) fn use_legacy_calendar(&mut self, in_dates: bool, in_int96: bool) {
        match &mut self.kind {
            Kind::List { element, .. } => element.use_legacy_calendar(in_dates, in_int96),
            Kind::Struct(members) => {
                members.iter_mut().for_each(|it| it.use_legacy_calendar(in_dates, in_int96));
            }
            // Spark never shifts a timestamp without a zone.
            Kind::Spelled(Logical::Date | Logical::Timestamp { zone: Some(_), .. }) => {
                self.has_legacy_calendar = in_dates;
            }
            Kind::Int96 => self.has_legacy_calendar = in_int96,
            _ => {}
        }
    }

    fn embed_json(&mut self) {
        match &mut self.kind {
            Kind::Json { is_embedded } => *is_embedded = true,
            Kind::List { element, .. } => element.embed_json(),
            Kind::Struct(members) => members.iter_mut().for_each(Self::embed_json),
            _ => {}
        }
    }
}

impl Kind {
    /// Whether the values are decimals that may have more digits than a number holds.
    pub(super) fn is_long_decimal(&self) -> bool {
        matches!(*self, Self::Decimal { precision, scale } if precision > if scale == 0 { 18 } else { 15 })
    }

    /// Returns the kind of a column of a data frame that is not nested.
    pub(in crate::ingest) fn in_frame(field: &ArrowField, is_element: bool) -> Option<Self> {
        Some(match (Self::of(field.data_type())?, field.extension_type_name()) {
            (Self::Float64 { .. }, _) => Self::Float64 { has_integers: true },
            // Datasets have the UUIDs in lists as bytes.
            (Self::Bytes(Some(16)), Some("arrow.uuid")) if !is_element => Self::Spelled(Logical::Uuid),
            (Self::Text, Some("arrow.json")) => Self::Json { is_embedded: false },
            (kind, _) => kind,
        })
    }

    /// Returns the kind of a type that is not nested.
    pub(in crate::ingest) fn of(data_type: &DataType) -> Option<Self> {
        Some(match without_dictionary(data_type) {
            DataType::Null => Self::Null,
            DataType::Boolean => Self::Bool,
            integer if integer.is_integer() => Self::Integer {
                bits: 8 * integer.primitive_width()? as u8,
                is_signed: integer.is_signed_integer(),
            },
            DataType::Float16 | DataType::Float32 => Self::Float32,
            DataType::Float64 => Self::Float64 { has_integers: false },
            DataType::Utf8 | DataType::LargeUtf8 | DataType::Utf8View => Self::Text,
            DataType::Binary | DataType::LargeBinary | DataType::BinaryView => Self::Bytes(None),
            DataType::FixedSizeBinary(size) => {
                Self::Bytes(u32::try_from(*size).ok().filter(|size| *size > 0))
            }
            DataType::Date32 | DataType::Date64 => Self::Spelled(Logical::Date),
            DataType::Time32(unit) | DataType::Time64(unit) => Self::Spelled(Logical::Time(time_unit(*unit))),
            DataType::Timestamp(unit, zone) => {
                let label = |zone| Logical::Timestamp { unit: time_unit(*unit), zone };
                let named = label(zone.as_deref().map(str::to_owned));
                // The values are in UTC, whatever the name of the zone.
                Self::Spelled(named.to_string().parse().unwrap_or_else(|_| label(Some("UTC".to_owned()))))
            }
            DataType::Duration(unit) => Self::Duration(time_unit(*unit)),
            &(DataType::Decimal32(precision, scale)
            | DataType::Decimal64(precision, scale)
            | DataType::Decimal128(precision, scale)
            | DataType::Decimal256(precision, scale)) => {
                Self::Decimal { precision, scale: scale.try_into().ok()? }
            }
            _ => return None,
        })
    }
}

fn without_dictionary(data_type: &DataType) -> &DataType {
    match data_type {
        DataType::Dictionary(_, values) => values,
        other => other,
    }
}

fn element_of(data_type: &DataType) -> Option<&ArrowField> {
    match data_type {
        DataType::List(element)
        | DataType::LargeList(element)
        | DataType::FixedSizeList(element, _)
        | DataType::Map(element, _) => Some(element),
        _ => None,
    }
}

/// Appends the types in a column that are not nested, in their order.
#[cfg(feature = "parquet")]
pub(in crate::ingest) fn leaves<'a>(field: &'a ArrowField, out: &mut Vec<&'a DataType>) {
    match without_dictionary(field.data_type()) {
        DataType::Struct(fields) => fields.iter().for_each(|member| leaves(member, out)),
        DataType::ListView(element) | DataType::LargeListView(element) => leaves(element, out),
        other => match element_of(other) {
            Some(element) => leaves(element, out),
            None => out.push(other),
        },
    }
}

fn time_unit(unit: arrow_schema::TimeUnit) -> TimeUnit {
    match unit {
        arrow_schema::TimeUnit::Second => TimeUnit::Second,
        arrow_schema::TimeUnit::Millisecond => TimeUnit::Millisecond,
        arrow_schema::TimeUnit::Microsecond => TimeUnit::Microsecond,
        arrow_schema::TimeUnit::Nanosecond => TimeUnit::Nanosecond,
    }
}

pub(in crate::ingest) fn repeated(column: &str) -> io::Error {
    io::Error::other(format!("two columns are called {column}: rename one of them"))
}

pub(in crate::ingest) fn unsupported(column: &str, found: impl Display) -> io::Error {
    io::Error::other(format!(
        "column {column} has {found}: cast the column to a string or a number, or leave it out"
    ))
}
