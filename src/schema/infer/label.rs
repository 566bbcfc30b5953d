//! Finds the logical types of columns: those that the user gives, and those that a file declares.

use std::str::FromStr;

use super::column::{Column, Kind, misfit};
use super::rejection::Rejection;
use super::shape::{Place, Shape, Side};
use crate::advice::{Advice, Message, Term};
use crate::schema::logical::JoinLabels;
use crate::schema::{DeclaredType, Logical, LogicalError, Schema, TimeUnit, Type};

/// A logical type that the user gives to a column, parsed like a [`Logical`].
///
/// `timestamp` and `time` may lack their arguments. The label is then that of the field or of the file, or else one that suits the first value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ColumnLabel {
    label: Logical,
    lacks_arguments: bool,
}

/// What inference has found about the label of an existing field.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum LabelChange {
    /// The field gets the label, against which all of its values must be checked.
    Added,
    /// The label of the field is widened to this one, and all of its values stay as they are.
    Widened,
    /// The files declare the label, but the field does not get it unless the user gives it.
    Suggested,
}

/// What a file says about a column, apart from its values.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Declared {
    /// For a list or struct, only the kind counts.
    pub(super) value_type: DeclaredType,
    pub(super) label: Option<Logical>,
    pub(super) place: Place,
}

impl Declared {
    /// Returns the label, or the width of a number without one.
    fn meaning(&self) -> Option<Logical> {
        self.label.clone().or(match self.value_type {
            Type::Int64 => Some(Logical::Int(64)),
            Type::UInt64 => Some(Logical::UInt(64)),
            Type::Float64 => Some(Logical::Float(64)),
            _ => None,
        })
    }

    /// Adds the declaration of a later file.
    pub(super) fn merge(&mut self, later: &Self) {
        if self.label != later.label {
            self.label = match (self.meaning(), later.meaning()) {
                (Some(Logical::Duration(unit)), Some(Logical::Duration(other))) => {
                    Some(Logical::Duration(unit.max(other)))
                }
                (own, other) => own.zip(other).and_then(|(own, other)| own.joined(&other)),
            };
        }
        let are_decimals = self.label.as_ref().is_some_and(Logical::is_decimal);
        self.value_type = match (&self.value_type, &later.value_type) {
            (Type::Int64 | Type::UInt64 | Type::Float32, Type::Float64)
            | (Type::Int64 | Type::UInt64, Type::Float32)
            | (Type::Float32, Type::Int64 | Type::UInt64) => Type::Float64,
            (Type::Int64, Type::UInt64) => Type::UInt64,
            (_, Type::Text) if are_decimals => Type::Text,
            (own, _) => own.clone(),
        };
    }
}

impl Shape {
    /// Returns the declaration of the column, unless other files have values that do not fit it.
    fn declaration(&self) -> Option<&Declared> {
        let declared = self.declared.as_deref()?;
        labelled_misfit(self, &declared.value_type, declared.label.as_ref()).is_none().then_some(declared)
    }

    /// Returns a wider label if `label` is the width of a number, and a value may exceed it.
    fn width_beyond(&self, label: &Logical) -> Option<Logical> {
        // Nothing is known about the size of integers in strings.
        let has_strings = self.text.seen() && !self.no_integer.seen();
        let has_quoted_floats = self.no_float.seen() && self.no_number.is_none();
        let exceeds = |bits: u32| has_strings || self.integer_bits >> bits != 0;
        let signed = [8, 16, 32].into_iter().find(|bits: &u8| !exceeds(u32::from(*bits) - 1)).unwrap_or(64);
        match *label {
            Logical::UInt(bits @ ..64) if !exceeds(bits.into()) && !self.negative.seen() => None,
            Logical::Int(_) | Logical::UInt(_) => label.joined(&Logical::Int(signed)),
            Logical::Float(..64)
                if exceeds(f32::MANTISSA_DIGITS) || self.needs_float64 || has_quoted_floats =>
            {
                Some(Logical::Float(64))
            }
            _ => None,
        }
    }

    /// Returns the kind that the files declare.
    pub(super) fn declared_kind(&self) -> Option<Kind<'_>> {
        match &self.declaration()?.value_type {
            Type::List(_) => self.list().map(Kind::List),
            Type::Struct(_) => self.object().map(Kind::Object),
            scalar => Some(Kind::Scalar(scalar.clone())),
        }
    }
}

/// Finds the first values that a field of this type and label cannot hold. A decimal or an address may be a number or a string, and so may a duration.
pub(super) fn labelled_misfit(
    shape: &Shape,
    value_type: &DeclaredType,
    label: Option<&Logical>,
) -> Option<(Side, &'static str)> {
    let has_only_digits = !shape.boolean.seen() && shape.list().is_none() && shape.object().is_none();
    let has_strings = shape.text.seen() && !shape.cells && shape.declared.is_none();
    match label {
        Some(Logical::Json) => None,
        Some(Logical::Ip) if has_only_digits => None,
        Some(Logical::Duration(_)) if has_only_digits && has_strings => None,
        Some(label)
            if label.is_decimal() && has_only_digits && (*value_type == Type::Text || has_strings) =>
        {
            None
        }
        _ => misfit(shape, value_type),
    }
}

impl Column<'_> {
    /// Returns the label that the user gives to the column, whose field has the label `stored`.
    pub(super) fn given_label(&self, shape: &Shape, stored: Option<&Logical>) -> Option<Logical> {
        let has_bytes = |declared: &Declared| {
            declared.value_type == Type::Data || matches!(declared.label, Some(Logical::Bytes(_)))
        };
        let is_labelled = || self.labels.iter().any(|(column, _)| *column == self.name());
        if shape.declared.as_deref().is_some_and(has_bytes)
            && self.plain_type() == Some(&Type::Text)
            && !is_labelled()
        {
            return Some(Logical::Utf8);
        }
        let (_, ColumnLabel { label, lacks_arguments }) =
            self.labels.iter().rfind(|(column, _)| *column == self.name())?;
        if !lacks_arguments {
            return Some(label.clone());
        }
        let declared = shape.declared.as_ref().and_then(|declared| declared.label.as_ref());
        let is_alike = |other: &&Logical| std::mem::discriminant(*other) == std::mem::discriminant(label);
        let known = stored.filter(is_alike).or(declared.filter(is_alike)).cloned();
        Some(known.unwrap_or_else(|| label.suited_to(shape.first_text.as_deref().unwrap_or_default())))
    }

    /// Returns the label of a new field for the column.
    pub(super) fn label(&self, shape: &Shape) -> Option<Logical> {
        self.given_label(shape, None).or_else(|| self.declaration(shape)?.label.clone())
    }

    /// Returns the declaration of the column, unless the user overrules it.
    fn declaration<'s>(&self, shape: &'s Shape) -> Option<&'s Declared> {
        shape.declaration().filter(|_| self.plain_type().is_none())
    }

    /// Compares the column with the values of an existing field, which have this type and label.
    pub(super) fn label_change(
        &self,
        schema: &Schema,
        (value_type, stored): (&Type, Option<&Logical>),
        shape: &Shape,
    ) -> Result<Option<(Logical, LabelChange)>, Rejection> {
        let applies = |label: &Logical| label.applies_to(schema, value_type);
        let Some(given) = self.given_label(shape, stored) else {
            let declared = self.declaration(shape);
            let Some(stored) = stored else {
                // A field of `Data` needs no label to hold bytes.
                let label = declared.filter(|_| *value_type != Type::Data).and_then(|it| it.label.clone());
                return Ok(label.filter(applies).map(|label| (label, LabelChange::Suggested)));
            };
            let wider = declared.and_then(Declared::meaning).and_then(|declared| stored.joined(&declared));
            let wider = wider.or_else(|| shape.width_beyond(stored));
            let wider = wider
                .filter(|wider| wider != stored && applies(wider) && stored.keeps_values(wider, value_type));
            return Ok(wider.map(|wider| (wider, LabelChange::Widened)));
        };
        let refused = |declared: String| {
            let facts = Message::new(format!("the dataset declares {declared}, but ")) + Term::ColumnOption;
            let advice = Advice::DropTypeOrAcceptBreak(self.observed.type_name.into());
            self.error(shape.first(), facts + format!(" says {given}: correct that, or ") + advice)
        };
        match stored {
            Some(stored) if applies(&given) => {
                let wider = stored.joined(&given).ok_or_else(|| refused(stored.to_string()))?;
                let change = if stored.keeps_values(&wider, value_type) {
                    LabelChange::Widened
                } else {
                    LabelChange::Added
                };
                Ok((wider != *stored).then_some((wider, change)))
            }
            _ if !applies(&given) && given.stored_type::<(), ()>().is_none() => {
                Err(refused(schema.type_name(value_type)))
            }
            // If the label needs another type, the field is widened or the files are refused.
            _ => Ok(Some((given, LabelChange::Added))),
        }
    }
}

impl ColumnLabel {
    /// Returns the label, with default arguments for those that the user has left out.
    #[must_use]
    pub fn logical(&self) -> &Logical {
        &self.label
    }

    /// Returns the type of a new field with this label; `None` for a map.
    #[must_use]
    pub fn stored_type(&self) -> Option<DeclaredType> {
        self.label.stored_type()
    }
}

impl From<Logical> for ColumnLabel {
    fn from(label: Logical) -> Self {
        Self { label, lacks_arguments: false }
    }
}

impl FromStr for ColumnLabel {
    type Err = LogicalError;

    fn from_str(text: &str) -> Result<Self, LogicalError> {
        let unit = TimeUnit::Microsecond;
        let label = match text.to_ascii_lowercase().as_str() {
            "timestamp" => Logical::Timestamp { unit, zone: Some("UTC".into()) },
            "time" => Logical::Time(unit),
            _ => return text.parse::<Logical>().map(Self::from),
        };
        Ok(Self { label, lacks_arguments: true })
    }
}
