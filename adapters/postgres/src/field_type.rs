//! The field that a column becomes.

use hollowcast::schema::{DeclaredType, Logical, TimeUnit, Type};
use hollowcast_records::publication::ColumnType;

use crate::catalogue::Column;

/// The most digits of a decimal that a `Float64` restores exactly.
const FLOAT_DIGITS: u8 = 15;

/// How PostgreSQL spells the single values of a column.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Spelling {
    Bool,
    Number,
    /// A date or timestamp.
    Moment,
    Bytes,
    Json,
    Other,
}

#[derive(Clone, Debug)]
pub(crate) struct FieldType {
    pub(crate) stored: DeclaredType,
    pub(crate) label: Option<Logical>,
    pub(crate) spelling: Spelling,
    /// Whether the column is an array whose elements can be told apart.
    pub(crate) is_array: bool,
}

impl FieldType {
    /// Returns the field `name` for a column of the type `type_name`.
    ///
    /// `given` prevails; `name[]` there is about the elements of an array.
    pub(crate) fn of(
        column: &Column,
        name: &str,
        is_key: bool,
        type_name: &str,
        given: &[ColumnType],
    ) -> Self {
        let given = |name: &str| {
            let (stored, label) = given.iter().rev().find_map(|given| given.given_to(type_name, name))?;
            Some((stored.clone(), label.cloned()))
        };
        let (stored, label, spelling) = base(column.base, column.modifier);
        let is_array = column.arrays == 1 && column.has_commas;
        let (stored, label) = given(name).unwrap_or_else(|| match stored {
            _ if is_array && !is_key => {
                let (element, label) = given(&format!("{name}[]")).unwrap_or((stored, label));
                (Type::List(Box::new(element)), label)
            }
            _ if column.arrays > 0 => (Type::Text, None),
            // Neither floats nor JSON can be keys.
            _ if is_key && spelling == Spelling::Json => (Type::Text, None),
            Type::Float32 | Type::Float64 if is_key => (Type::Text, label),
            _ => (stored, label),
        });
        Self { stored, label, spelling, is_array }
    }

    pub(crate) fn is_pointer(&self) -> bool {
        is_pointer(&self.stored)
    }
}

/// Returns whether a field can be null without an optional group.
pub(crate) fn is_pointer(stored: &DeclaredType) -> bool {
    matches!(stored, Type::Text | Type::Data | Type::List(_))
}

/// Maps a type by its oid, which is fixed for the built-in ones.
fn base(oid: u32, modifier: i32) -> (DeclaredType, Option<Logical>, Spelling) {
    let unit = TimeUnit::Microsecond;
    let text = |label, spelling| (Type::Text, Some(label), spelling);
    match oid {
        16 => (Type::Bool, None, Spelling::Bool),
        17 => (Type::Data, None, Spelling::Bytes),
        21 => (Type::Int16, None, Spelling::Number),
        23 => (Type::Int32, None, Spelling::Number),
        20 => (Type::Int64, None, Spelling::Number),
        700 => (Type::Float32, None, Spelling::Number),
        701 => (Type::Float64, None, Spelling::Number),
        1700 => match decimal(modifier) {
            // Never an integer, because each numeric column may hold NaN.
            label @ Logical::Decimal { precision: ..=FLOAT_DIGITS, .. } => {
                (Type::Float64, Some(label), Spelling::Number)
            }
            label => text(label, Spelling::Number),
        },
        1082 => text(Logical::Date, Spelling::Moment),
        1083 => text(Logical::Time(unit), Spelling::Other),
        1114 => text(Logical::Timestamp { unit, zone: None }, Spelling::Moment),
        1184 => text(Logical::Timestamp { unit, zone: Some("UTC".to_owned()) }, Spelling::Moment),
        2950 => text(Logical::Uuid, Spelling::Other),
        114 | 3802 => text(Logical::Json, Spelling::Json),
        _ => (Type::Text, None, Spelling::Other),
    }
}

/// Returns the label of `numeric` with a modifier. No label has a scale below 0 or above the precision, as PostgreSQL allows it.
fn decimal(modifier: i32) -> Logical {
    let digits = modifier.saturating_sub(4);
    format!("decimal({},{})", digits >> 16, digits & 0xffff).parse().unwrap_or(Logical::AnyDecimal)
}
