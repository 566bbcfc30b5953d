//! All values of a field, for the rules of a publication. A query stops at the first one that matches.

use hollowcast::internal::prelude::*;
use hollowcast::internal::wire::{StructReader, WireError};
use hollowcast::schema::{Logical, RecordType, Schema, Type};
use hollowcast::state::Row;

use super::comparison::Comparison;
use super::path::Path;
use super::route::{Route, Value};
use super::{Condition, FilterError};

/// A condition that must hold for all values of its field.
pub(crate) struct Requirement(Comparison);

impl Requirement {
    pub(crate) fn new(
        schema: &Schema,
        record: &RecordType,
        condition: &Condition,
    ) -> Result<Self, FilterError> {
        Comparison::new(schema, record, condition).map(Self)
    }

    pub(crate) fn holds(&self, row: Row<'_>) -> Result<bool, WireError> {
        row.with_whole(|record| self.0.holds_for_all(record))
    }
}

/// Reads the values of a field.
pub(crate) struct FieldReader {
    route: Route,
    /// Whether a record can have several values.
    pub(crate) is_in_list: bool,
    /// Whether the values are structs, which all read as the same value.
    pub(crate) has_structs: bool,
    /// The type of the values, or of the elements of a list.
    pub(crate) value_type: Type,
    pub(crate) label: Option<Logical>,
    /// The name that the options for columns use.
    pub(crate) column: String,
}

/// A value that can be compared with others of the same field.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct FieldValue<'a>(Value<'a>);

impl FieldValue<'_> {
    pub(crate) fn is_null(self) -> bool {
        self.0 == Value::Null
    }
}

impl FieldReader {
    pub(crate) fn new(schema: &Schema, record: &RecordType, field: &str) -> Result<Self, FilterError> {
        let path = Path::find(schema, record, field)?;
        let has_structs = matches!(path.value_type(), Type::Struct(_));
        Ok(Self {
            route: Route::new(&path),
            is_in_list: path.is_in_list(),
            has_structs,
            value_type: path.value_type(),
            label: path.label().cloned(),
            column: path.column(),
        })
    }

    /// Appends the values of a record to `values`.
    pub(crate) fn read<'a>(
        &'a self,
        row: Row<'a>,
        values: &mut Vec<FieldValue<'a>>,
    ) -> Result<(), WireError> {
        self.read_record(row.reader(), values)
    }

    /// Tells whether two rows have the same values, without reading the plain form of packed rows.
    pub(crate) fn has_same_values(&self, rows: [Row<'_>; 2]) -> Result<bool, WireError> {
        rows[0].with_whole(|first| {
            rows[1].with_whole(|second| {
                let (mut of_first, mut of_second) = (Vec::new(), Vec::new());
                self.read_record(first, &mut of_first)?;
                self.read_record(second, &mut of_second)?;
                Ok(of_first == of_second)
            })
        })
    }

    fn read_record<'a>(
        &'a self,
        record: StructReader<'a>,
        values: &mut Vec<FieldValue<'a>>,
    ) -> Result<(), WireError> {
        let mut add = |value| {
            values.push(FieldValue(value));
            false
        };
        self.route.any(record, &mut add).map(drop)
    }
}
