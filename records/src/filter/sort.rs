//! The order of found records.

mod position;

use std::borrow::Cow;
use std::cmp::Ordering;

use hollowcast::internal::prelude::*;
use hollowcast::internal::state::scan::{ColumnField, Ranks};
use hollowcast::internal::wire::StructReader;
use hollowcast::schema::{Logical, RecordType, Schema, Type};
use hollowcast::state::{Row, Table};

use super::FilterError;
use super::ambiguity::check_base64;
use super::comparison::RowComparison;
use super::containing::Enclosure;
use super::path::Path;
use super::route::{Route, Value};
use crate::sort_key;

/// Orders records by some fields, and then by their keys. Null is last in both directions.
#[derive(Clone, Debug)]
pub(super) struct Sort {
    fields: Vec<SortField>,
    /// The number of the last fields that make up the key.
    key_fields: usize,
}

#[derive(Clone, Debug)]
struct SortField {
    name: String,
    value_type: Type,
    type_name: String,
    route: Route,
    label: Option<Logical>,
    is_descending: bool,
    /// If set, its depth stands for the value.
    enclosure: Option<Enclosure>,
}

/// A record with the beginning of its first value, which decides most comparisons without a cache miss.
#[derive(Clone, Copy)]
pub(super) struct Sortable<'s> {
    pub(super) beginning: u64,
    pub(super) row: Row<'s>,
}

impl Sort {
    pub(super) fn by_key(schema: &Schema, record: &RecordType) -> Self {
        let fields = record.key.iter().map(|key| SortField::new(&Path::of_key(schema, record, key), false));
        Self { fields: fields.collect(), key_fields: record.key.len() }
    }

    /// Makes a field the most significant one.
    pub(super) fn prepend(
        &mut self,
        schema: &Schema,
        record: &RecordType,
        field: &str,
        is_descending: bool,
    ) -> Result<(), FilterError> {
        let path = Path::find(schema, record, field)?;
        if path.is_in_list() || matches!(path.value_type(), Type::Struct(_)) {
            return Err(FilterError::Unsortable { path: path.name() });
        }
        check_base64(&path)?;
        let (field, chosen) = (SortField::new(&path, is_descending), self.fields.len() - self.key_fields);
        // A second mention of a field would decide nothing, and only make positions longer.
        if let Some(repeated) = self.fields[..chosen].iter().position(|known| known.name == field.name) {
            self.fields.remove(repeated);
        }
        self.fields.insert(0, field);
        Ok(())
    }

    /// Puts the records with the longest matching network or prefix first.
    pub(super) fn prepend_depth(&mut self, enclosure: Enclosure) {
        let depth = SortField {
            name: String::new(),
            value_type: Type::UInt64,
            type_name: format!("depth of {}", enclosure.field),
            route: Route::End,
            label: None,
            is_descending: true,
            enclosure: Some(enclosure),
        };
        self.fields.insert(0, depth);
    }

    /// Returns the name of the most significant field, and whether it is sorted downwards.
    pub(super) fn first(&self) -> Option<(&str, bool)> {
        self.fields.first().map(|first| (first.name.as_str(), first.is_descending))
    }

    /// Whether two records are equal in the most significant field.
    pub(super) fn is_tie(&self, left: Row<'_>, right: Row<'_>) -> bool {
        let Some(first) = self.fields.first() else { return true };
        left.with_record(|left| right.with_record(|right| first.compare(left, right).is_eq()))
    }

    /// Iterates over the pointers of a record that lead to the fields. That of an enclosure is left out.
    pub(super) fn pointers(&self) -> impl Iterator<Item = u16> {
        self.fields.iter().filter_map(|field| field.route.pointer())
    }

    /// Returns the field whose column can answer [`Sort::may_begin_within`].
    pub(super) fn column_field(&self) -> Option<ColumnField> {
        self.fields.first()?.route.column_field(None)
    }

    /// Returns the beginning of the first value of a record. A later record never has a lower one.
    pub(super) fn beginning(&self, record: StructReader<'_>) -> u64 {
        self.fields.first().map_or(0, |first| first.beginning(record))
    }

    /// Returns a test that rules out records whose beginning is not from `first` to `last`, if that takes only a
    /// number in the row.
    pub(super) fn may_begin_within(&self, first: u64, last: u64) -> Option<RowComparison> {
        let field = self.fields.first().filter(|_| first > 0 || last < u64::MAX)?;
        let (lowest, highest) = if field.is_descending { (!last, !first) } else { (first, last) };
        // Null begins at `u64::MAX`.
        RowComparison::new(&field.route, Ranks::between(lowest.into(), highest.into()), last == u64::MAX)
    }

    pub(super) fn prepare<'s>(&self, row: Row<'s>) -> Sortable<'s> {
        Sortable { beginning: self.beginning(row.reader()), row }
    }

    #[inline]
    pub(super) fn compare(&self, table: &Table, left: &Sortable<'_>, right: &Sortable<'_>) -> Ordering {
        left.beginning.cmp(&right.beginning).then_with(|| self.compare_rows(table, left.row, right.row))
    }

    pub(super) fn compare_rows(&self, table: &Table, left: Row<'_>, right: Row<'_>) -> Ordering {
        let by_fields = left.with_record(|left| {
            right.with_record(|right| {
                self.fields.iter().map(|field| field.compare(left, right)).find(|order| order.is_ne())
            })
        });
        // Only records without a key can be equal in all fields.
        by_fields.unwrap_or_else(|| sort_key(table, left).ok().cmp(&sort_key(table, right).ok()))
    }
}

/// Returns the first eight bytes as a number that sorts as they do.
pub(super) fn first_word(bytes: &[u8]) -> u64 {
    u64::from_be_bytes(std::array::from_fn(|at| bytes.get(at).copied().unwrap_or(0)))
}

impl SortField {
    fn new(path: &Path<'_>, is_descending: bool) -> Self {
        Self {
            name: path.name(),
            value_type: path.value_type(),
            type_name: path.type_name(),
            route: Route::new(path),
            label: path.text_label(),
            is_descending,
            enclosure: None,
        }
    }

    /// Returns bytes in the order of the values.
    #[inline]
    fn sort_key<'b>(&self, bytes: &'b [u8]) -> Cow<'b, [u8]> {
        self.label.as_ref().map_or(bytes.into(), |label| label.sort_key(bytes))
    }

    /// Returns the value of a record. A damaged value sorts like null, and is reported when the record is printed.
    fn value<'a>(&'a self, record: StructReader<'a>) -> Value<'a> {
        match &self.enclosure {
            Some(enclosure) => enclosure.depth(record).map_or(Value::Null, Value::Rank),
            None => self.route.first(record),
        }
    }

    fn beginning(&self, record: StructReader<'_>) -> u64 {
        let ascending = match self.value(record) {
            Value::Rank(rank) => rank,
            Value::Bytes(bytes) => {
                let bytes = self.sort_key(bytes);
                first_word(&bytes)
            }
            Value::Null => return u64::MAX,
        };
        if self.is_descending { !ascending } else { ascending }
    }

    fn compare(&self, left: StructReader<'_>, right: StructReader<'_>) -> Ordering {
        let (left, right) = (self.value(left), self.value(right));
        let order = match (left, right) {
            (Value::Bytes(left), Value::Bytes(right)) => self.sort_key(left).cmp(&self.sort_key(right)),
            _ => left.cmp(&right),
        };
        if self.is_descending && left != Value::Null && right != Value::Null {
            order.reverse()
        } else {
            order
        }
    }
}
