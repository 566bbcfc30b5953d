//! Lookups in types that a state holds only in part (keeps semantics 37).

use std::sync::Arc;

use super::natural_key::{NaturalKey, natural_key_bytes};
use super::{DynamicTable, Row, State, Table, TableMismatch};
use crate::error::{Classify, ErrorKind, Result};
use crate::part::Part;
use crate::wire::KeyPlan;

/// Reads a type of which a state holds [one part](crate::consumer::ConsumerBuilder::part). A key of another part is an error.
///
/// With generated code, use a [`TypedPart`](super::TypedPart).
///
/// ```no_run
/// # async fn example(dataset: hollowcast::Dataset) -> hollowcast::Result<()> {
/// let consumer = hollowcast::Consumer::builder(&dataset).part(3, 16, ["Product"]).start().await?;
/// let state = consumer.read();
/// if let Some(products) = state.part("Product") {
///     match products.get_bytes(&42u64.to_le_bytes()) {
///         Ok(product) => println!("found: {}", product.is_some()),
///         Err(foreign) => println!("ask a consumer of partition {}", foreign.part()),
///     }
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Copy, Debug)]
pub struct PartTable<'s>(DynamicTable<'s>);

impl State {
    /// Returns the part of the type `name`, or `None` unless the state holds this type in part.
    #[must_use]
    pub fn part(&self, name: &str) -> Option<PartTable<'_>> {
        self.filter.part_of(name).and_then(|_| self.held_records(name).ok()).map(PartTable)
    }

    /// Returns the one of `count` parts that has `key` in this version. The state need not hold any record of the type.
    ///
    /// # Errors
    /// `Invalid` if the version has no such type, if the key has other fields, or if `count` is no number of [parts](Part::new).
    pub fn part_of<'k>(&self, type_name: &str, key: impl NaturalKey<'k>, count: u32) -> Result<Part> {
        Part::new(0, count)?;
        let part_in = |table: &Table| {
            let bytes = natural_key_bytes(&self.schema, table, key)?.unwrap_or_default();
            Ok(table.part_of(bytes.as_ref(), count))
        };
        match (self.held(type_name), self.schema.find_type(type_name)) {
            (Some(table), _) => part_in(table),
            (None, Some(index)) => part_in(&Table::empty(&self.schema, index, self.seed)),
            (None, None) => Err(TableMismatch::NoSuchType { type_name: type_name.to_owned() }.into()),
        }
    }
}

impl<'s> PartTable<'s> {
    /// Returns the part that is held.
    #[must_use]
    pub fn part(self) -> Part {
        self.held().range()
    }

    /// Finds a record by the [bytes of its key](Table::get_bytes), at the same cost as in a whole table.
    #[inline]
    pub fn get_bytes(self, key: &[u8]) -> Result<Option<Row<'s>>, ForeignKey> {
        self.held().get_in_part(key)
    }

    /// Returns the part that has the key with these bytes.
    #[must_use]
    pub fn part_of(self, key: &[u8]) -> Part {
        self.held().part_of(key, self.part().count())
    }

    /// Returns the records of the part, to be read by field names. Their lookups fail with a [`ForeignKey`] as well.
    #[must_use]
    pub fn records(self) -> DynamicTable<'s> {
        self.0
    }

    /// Returns the rows of the part, for scans and counts. The lookups of this table do not tell foreign keys from absent ones.
    #[must_use]
    pub fn held(self) -> &'s Table {
        self.0.table()
    }
}

impl Table {
    /// Returns the part that this table holds, or `None` if it has all records of its type.
    #[must_use]
    pub fn part(&self) -> Option<Part> {
        self.part
    }

    /// Returns the one of `count` parts that has the key with [these bytes](Table::get_bytes).
    ///
    /// # Panics
    /// If `count` is not a power of two.
    #[must_use]
    pub fn part_of(&self, key: &[u8], count: u32) -> Part {
        let stored = self.keys.respelled(key);
        Part::of_hash(KeyPlan::hash(self.seed, stored.as_deref().unwrap_or(key)), count)
    }

    /// Fails if the key with these bytes lies outside of the table's part. A whole table has no foreign keys.
    #[inline]
    pub fn check_key(&self, key: &[u8]) -> Result<(), ForeignKey> {
        let Some(held) = self.part else { return Ok(()) };
        match self.part_of(key, held.count()) {
            part if part == held => Ok(()),
            part => Err(ForeignKey { type_name: Arc::clone(&self.name), part, held }),
        }
    }

    /// Returns the hashes that this table covers.
    pub(crate) fn range(&self) -> Part {
        self.part.unwrap_or(Part::WHOLE)
    }

    /// Only a miss pays for the check, because every row is of this part.
    #[inline]
    pub(super) fn get_in_part(&self, key: &[u8]) -> Result<Option<Row<'_>>, ForeignKey> {
        match self.get_bytes(key) {
            None => self.check_key(key).map(|()| None),
            found => Ok(found),
        }
    }
}

/// The error for a key that another part has, if the record exists at all.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "this key of type {type_name} belongs to partition {part}, but only partition {held} is loaded; ask a consumer of partition {part}"
)]
pub struct ForeignKey {
    type_name: Arc<str>,
    part: Part,
    held: Part,
}

impl ForeignKey {
    /// Returns the name of the type.
    #[must_use]
    pub fn type_name(&self) -> &str {
        &self.type_name
    }

    /// Returns the part that has the key.
    #[must_use]
    pub fn part(&self) -> Part {
        self.part
    }

    /// Returns the part that was asked.
    #[must_use]
    pub fn held(&self) -> Part {
        self.held
    }
}

impl Classify for ForeignKey {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Invalid
    }
}
