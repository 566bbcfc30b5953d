//! Values that stand for the rows of a frame of which only the types are known.
//!
//! A stand-in fits each field that some values of its column fit. So inference refuses the columns that can never fit, and the encoder judges
//! the real values. Where a field is new or may be replaced, the stand-in asks for a type that holds all values.

use hollowcast::schema::Logical;
use hollowcast::schema::infer::{ObjectShape, Place, Shape};

use super::shape::{WORD, observe_stored, suits};
use super::{Heading, Kind, Stored};
use crate::ingest::values::observe::Outlook;

pub(super) struct StandIns<'a> {
    pub(super) outlook: &'a Outlook<'a>,
    pub(super) place: Place,
}

impl StandIns<'_> {
    /// Observes one object with these members.
    pub(super) fn members(&self, headings: &mut dyn Iterator<Item = &Heading>, object: &mut ObjectShape) {
        if !object.side.seen() {
            object.observe(self.place);
        }
        let mut cursor = 0;
        for heading in headings {
            if let Some(shape) = object.member(&mut cursor, &heading.name, self.place) {
                self.value(heading, shape);
            }
        }
    }

    fn value(&self, heading: &Heading, shape: &mut Shape) {
        let (place, field) = (self.place, heading.field_type.as_ref());
        let is_open =
            (field.is_none() || self.outlook.may_replace) && !self.outlook.given.contains(&&heading.path[..]);
        let stored = match &heading.kind {
            _ if heading.field_label == Some(Logical::Json) => return,
            Kind::Null => return,
            Kind::Struct(members) => return self.members(&mut members.iter(), shape.observe_object(place)),
            Kind::List { element, .. } => return self.value(element, shape.observe_list(place)),
            // A text may spell anything, so it shows no time zone either.
            Kind::Text if field.is_none_or(|field| suits(heading, field)) => return,
            Kind::Text => return shape.observe_text(if is_open { WORD } else { "0" }, place),
            Kind::Decimal { .. } if is_open && heading.kind.is_long_decimal() => {
                if field.is_none() {
                    (self.outlook.notice)(format!(
                        "column {} may have more digits than a number holds, so its field has text; cast it to 15 digits (18 without a fraction) for numbers",
                        heading.path
                    ));
                }
                return shape.observe_text(WORD, place);
            }
            Kind::Json { .. } | Kind::Bytes(_) | Kind::Spelled(_) | Kind::Int96 => {
                return shape.observe_text(WORD, place);
            }
            Kind::Bool => Stored::Bool(false),
            Kind::Float32 => Stored::Float32(0.5),
            Kind::Float64 { .. } => Stored::Float64(if is_open { 0.5 } else { 0.0 }),
            Kind::Integer { .. } | Kind::Decimal { .. } | Kind::Duration(_) => Stored::Integer(0),
        };
        observe_stored(&heading.kind, stored, shape, place);
    }
}
