//! The order of found records.

use std::borrow::Cow;
use std::cmp::{Ordering, Reverse};

use hollowcast::internal::prelude::*;
use hollowcast::internal::state::scan::{ColumnField, Ranks};
use hollowcast::internal::wire::StructReader;
use hollowcast::schema::{Logical, RecordType, Schema, Type};
use hollowcast::state::{Row, Table};

use super::FilterError;
use super::comparison::RowComparison;
use super::containing::Enclosure;
use super::path::Path;
use super::route::{Route, Value};
use crate::sort_key;

/// Orders records by some fields, and then by their keys. Null is last in both directions.
#[derive(Clone, Debug)]
pub(super) struct Sort(Vec<SortField>);

#[derive(Clone, Debug)]
struct SortField {
    name: String,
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

/// The place of a value in the order of its field.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Place<'a> {
    Ascending(u64, Cow<'a, [u8]>),
    Descending(Reverse<(u64, Cow<'a, [u8]>)>),
    Null,
}

impl Place<'_> {
    fn into_owned(self) -> Place<'static> {
        match self {
            Self::Ascending(rank, bytes) => Place::Ascending(rank, bytes.into_owned().into()),
            Self::Descending(Reverse((rank, bytes))) => {
                Place::Descending(Reverse((rank, bytes.into_owned().into())))
            }
            Self::Null => Place::Null,
        }
    }
}

impl Sort {
    pub(super) fn by_key(schema: &Schema, record: &RecordType) -> Self {
        Self(record.key.iter().map(|key| SortField::new(&Path::of_key(schema, record, key), false)).collect())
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
        self.0.insert(0, SortField::new(&path, is_descending));
        Ok(())
    }

    /// Puts the records with the longest matching network or prefix first.
    pub(super) fn prepend_depth(&mut self, enclosure: Enclosure) {
        let (name, enclosure) = (String::new(), Some(enclosure));
        self.0.insert(0, SortField { name, route: Route::End, label: None, is_descending: true, enclosure });
    }

    /// Returns the name of the most significant field, and whether it is sorted downwards.
    pub(super) fn first(&self) -> Option<(&str, bool)> {
        self.0.first().map(|first| (first.name.as_str(), first.is_descending))
    }

    /// Whether two records are equal in the most significant field.
    pub(super) fn is_tie(&self, left: Row<'_>, right: Row<'_>) -> bool {
        let Some(first) = self.0.first() else { return true };
        left.with_record(|left| right.with_record(|right| first.compare(left, right).is_eq()))
    }

    /// Iterates over the pointers of a record that lead to the fields. That of an enclosure is left out.
    pub(super) fn pointers(&self) -> impl Iterator<Item = u16> {
        self.0.iter().filter_map(|field| field.route.pointer())
    }

    /// Returns values that compare as the records do. They are copies, which outlive an unpacked record.
    pub(super) fn places(&self, record: StructReader<'_>) -> Vec<Place<'static>> {
        self.0.iter().map(|field| field.place(record).into_owned()).collect()
    }

    /// Whether a record comes after the one that has these places.
    pub(super) fn is_after<'a>(&'a self, record: StructReader<'a>, places: &[Place<'a>]) -> bool {
        let mut orders = self.0.iter().zip(places).map(|(field, place)| field.place(record).cmp(place));
        orders.find(|order| order.is_ne()) == Some(Ordering::Greater)
    }

    /// Returns the field whose column can answer [`Sort::may_begin_by`].
    pub(super) fn column_field(&self) -> Option<ColumnField> {
        self.0.first()?.route.column_field(None)
    }

    /// Returns the beginning of the first value of a record. A later record never has a lower one.
    pub(super) fn beginning(&self, record: StructReader<'_>) -> u64 {
        self.0.first().map_or(0, |first| first.beginning(record))
    }

    /// Returns a test that rules out records whose beginning is after `last`, if that takes only a number in the row.
    pub(super) fn may_begin_by(&self, last: u64) -> Option<RowComparison> {
        let first = self.0.first().filter(|_| last < u64::MAX)?;
        let (lowest, highest) = if first.is_descending { (!last, u64::MAX) } else { (0, last) };
        // Null begins at `u64::MAX`, which is after `last`.
        RowComparison::new(&first.route, Ranks::between(lowest.into(), highest.into()))
    }

    pub(super) fn prepare<'s>(&self, row: Row<'s>) -> Sortable<'s> {
        Sortable { beginning: self.beginning(row.reader()), row }
    }

    #[inline]
    pub(super) fn compare(&self, table: &Table, left: &Sortable<'_>, right: &Sortable<'_>) -> Ordering {
        left.beginning.cmp(&right.beginning).then_with(|| self.compare_rows(table, left.row, right.row))
    }

    fn compare_rows(&self, table: &Table, left: Row<'_>, right: Row<'_>) -> Ordering {
        let by_fields = self
            .0
            .iter()
            .map(|field| field.compare(left.reader(), right.reader()))
            .find(|order| order.is_ne());
        by_fields.unwrap_or_else(|| compare_ties(table, left, right))
    }
}

/// Orders records that are equal in all fields of a [`Sort`]. Only those without a key can be.
pub(super) fn compare_ties(table: &Table, left: Row<'_>, right: Row<'_>) -> Ordering {
    sort_key(table, left).ok().cmp(&sort_key(table, right).ok())
}

impl SortField {
    fn new(path: &Path<'_>, is_descending: bool) -> Self {
        Self {
            name: path.name(),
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

    fn place<'a>(&'a self, record: StructReader<'a>) -> Place<'a> {
        let (rank, bytes) = match self.value(record) {
            Value::Rank(rank) => (rank, Cow::Borrowed(&[][..])),
            Value::Bytes(bytes) => (0, self.sort_key(bytes)),
            Value::Null => return Place::Null,
        };
        if self.is_descending {
            Place::Descending(Reverse((rank, bytes)))
        } else {
            Place::Ascending(rank, bytes)
        }
    }

    fn beginning(&self, record: StructReader<'_>) -> u64 {
        let ascending = match self.value(record) {
            Value::Rank(rank) => rank,
            Value::Bytes(bytes) => {
                let bytes = self.sort_key(bytes);
                u64::from_be_bytes(std::array::from_fn(|at| bytes.get(at).copied().unwrap_or(0)))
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
