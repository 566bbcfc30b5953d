//! The types and labels of the fields for the columns of a table.

use std::collections::HashMap;

use hollowcast::schema::infer::{ObjectShape, Place, Shape, Side};
use hollowcast::schema::{DeclaredType, Logical, TimeUnit, Type};

use super::shape::WORD;
use super::value::INT96;
use super::{Heading, Kind};
use crate::ingest::values::observe::Outlook;

/// Declares the columns of a table. `all` is always the same part of the shape of all tables, if its values were read.
pub(super) struct Declaration<'a> {
    pub(super) outlook: &'a Outlook<'a>,
    pub(super) place: Place,
    /// The fields for a frame have the widths of its columns. Those for Parquet have the types that JSON would get, with labels.
    pub(super) is_frame: bool,
}

impl Declaration<'_> {
    pub(super) fn members(
        &self,
        headings: &mut dyn Iterator<Item = &Heading>,
        object: &mut ObjectShape,
        all: Option<&ObjectShape>,
    ) {
        let (mut cursor, unread) = (0, Shape::default());
        let all = all.into_iter().flat_map(ObjectShape::members);
        let all: HashMap<_, _> = all.map(|member| (member.name.as_str(), &member.shape)).collect();
        for heading in headings {
            if let Some(shape) = object.member(&mut cursor, &heading.name, self.place) {
                self.declare(heading, shape, all.get(heading.name.as_str()).copied().unwrap_or(&unread));
            }
        }
    }

    fn declare(&self, heading: &Heading, shape: &mut Shape, all: &Shape) {
        let place = self.place;
        let has_values = || [all.boolean, all.integer, all.float, all.text].iter().any(Side::seen);
        match (&heading.kind, &heading.field_type) {
            (Kind::Null, _) => {}
            (_, Some(Type::Text)) if heading.field_label == Some(Logical::Json) => {}
            (Kind::Struct(members), None | Some(Type::Struct(_))) => {
                self.members(&mut members.iter(), shape.declare_object(place), all.object());
            }
            (Kind::List { element, is_map }, None | Some(Type::List(_))) => {
                let is_labelled = *is_map && heading.field_label != Some(Logical::Map);
                let elements = shape.declare_list(is_labelled.then_some(Logical::MapEntries), place);
                self.declare(element, elements, all.list().map_or(&Shape::default(), |list| &list.element));
            }
            (Kind::Struct(_) | Kind::List { .. }, _) => {}
            (_, None) if !self.outlook.adds_empty && !has_values() => {}
            (kind, _) => {
                let (value_type, label) = self.scalar(heading, all);
                let has_numbers = shape.integer.seen() || shape.float.seen();
                if matches!(kind, Kind::Decimal { .. }) && value_type == Type::Text && has_numbers {
                    let first = if shape.text.seen() { shape.text.first } else { shape.first() };
                    *shape = Shape::default();
                    shape.observe_text(WORD, first);
                }
                shape.declare(value_type, label, place);
            }
        }
    }

    fn scalar(&self, heading: &Heading, all: &Shape) -> (DeclaredType, Option<Logical>) {
        match heading.kind {
            Kind::Bool => (Type::Bool, None),
            Kind::Integer { bits, is_signed } if self.is_frame => (integer_type(bits, is_signed), None),
            Kind::Integer { bits: 64, is_signed: true } => (Type::Int64, None),
            Kind::Integer { bits, is_signed: true } => (Type::Int64, Some(Logical::Int(bits))),
            Kind::Integer { bits: 64, .. }
                if all.large.seen() || heading.field_type == Some(Type::UInt64) =>
            {
                (Type::UInt64, None)
            }
            Kind::Integer { bits, .. } => (Type::Int64, Some(Logical::UInt(bits))),
            Kind::Float32 if self.is_frame => (Type::Float32, None),
            // Lists of floats are mostly embeddings, whose size and speed matter more than a later widening.
            Kind::Float32 if heading.field_type.is_none() && heading.path.ends_with("[]") => {
                (Type::Float32, None)
            }
            Kind::Float32 => (Type::Float64, Some(Logical::Float(32))),
            Kind::Float64 { .. } => (Type::Float64, None),
            Kind::Text => (Type::Text, heading.field_label.clone().filter(|label| *label == Logical::Utf8)),
            Kind::Json { .. } => (Type::Text, Some(Logical::JsonText)),
            Kind::Bytes(size) if self.is_frame => (Type::Data, size.map(|_| Logical::Bytes(size))),
            Kind::Bytes(size) => (Type::Text, Some(Logical::Bytes(size))),
            Kind::Spelled(ref label) => (Type::Text, Some(label.clone())),
            Kind::Int96 => {
                let label = match &heading.field_label {
                    Some(label @ Logical::Timestamp { .. }) => label.clone(),
                    // Spark has microseconds, and dates such as 9999-12-31 that 64 bits of nanoseconds do not reach.
                    _ if all.large.seen() => Logical::Timestamp { unit: TimeUnit::Microsecond, zone: None },
                    _ => INT96.clone(),
                };
                (Type::Text, Some(label))
            }
            Kind::Decimal { precision, scale } => {
                let label = Logical::Decimal { precision, scale };
                (self.decimal_type(heading, scale, all), label.to_string().parse().ok())
            }
            // The values are converted to the unit of the field, which must not change.
            Kind::Duration(unit) => match heading.field_label {
                Some(Logical::Duration(stored)) => (Type::Int64, Some(Logical::Duration(stored))),
                _ => (Type::Int64, Some(Logical::Duration(unit))),
            },
            Kind::Null | Kind::List { .. } | Kind::Struct(_) => unreachable!("the column has scalars"),
        }
    }

    /// Decimals are numbers if a field keeps all their digits.
    fn decimal_type(&self, heading: &Heading, scale: u8, all: &Shape) -> DeclaredType {
        let is_float = scale > 0 || all.float.seen();
        let fit = match is_float {
            true => !all.inexact.seen() && !self.outlook.key.contains(&heading.path),
            false => !(all.negative.seen() && all.large.seen()),
        };
        match heading.field_type {
            Some(Type::Text) => Type::Text,
            _ if !fit || all.text.seen() => Type::Text,
            _ if is_float => Type::Float64,
            _ => integer_type(64, !all.large.seen()),
        }
    }
}

fn integer_type(bits: u8, is_signed: bool) -> DeclaredType {
    let (signed, unsigned) = match bits {
        8 => (Type::Int8, Type::UInt8),
        16 => (Type::Int16, Type::UInt16),
        32 => (Type::Int32, Type::UInt32),
        _ => (Type::Int64, Type::UInt64),
    };
    if is_signed { signed } else { unsigned }
}
