//! Tables read without generated code.

use rayon::prelude::*;

use super::natural_key::{KeyValue, KeyValues, NaturalKey, natural_key_bytes};
use super::plain_reads::{PlainRead, PlainReads};
use super::row::batches;
use super::typed::{table_index, whole_table_index};
use super::{Row, State, Table, TableMismatch};
use crate::error::{Error, Result};
use crate::schema::{RecordType, Schema};
use crate::state::packed::PackedRow;
use crate::wire::{DynamicStruct, KeyError, StructReader};

/// Reads the records of one type in one state, without generated code. Records are borrowed from the state and never copied.
///
/// ```no_run
/// # async fn example() -> hollowcast::Result<()> {
/// # let consumer = hollowcast::Consumer::open("./data/airports").await?;
/// let state = consumer.read();
/// let airports = state.records("Airport")?;
/// if let Some(frankfurt) = airports.get("EDDF")? {
///     println!("{:?}", frankfurt.get("name")?);
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Copy, Debug)]
pub struct DynamicTable<'s> {
    schema: &'s Schema,
    record_type: &'s RecordType,
    table: &'s Table,
    plain_reads: Option<&'s PlainReads>,
}

impl State {
    /// Returns the records of the type `type_name`, to be read without generated code.
    ///
    /// # Errors
    /// `Invalid` if the version has no such type, or the type was not loaded whole.
    pub fn records(&self, type_name: &str) -> Result<DynamicTable<'_>> {
        whole_table_index(type_name, self)?;
        self.held_records(type_name)
    }

    /// As [`State::records`], but also for a type that is held in [part](State::part). Scans and counts then cover only the part.
    pub fn held_records(&self, type_name: &str) -> Result<DynamicTable<'_>> {
        let table = &self.tables[table_index(type_name, self)?];
        let index = self.schema.find_type(type_name).expect("a table is of a type of its schema");
        Ok(DynamicTable {
            schema: &self.schema,
            record_type: self.schema.record_type(index),
            table,
            plain_reads: self.plain_reads(),
        })
    }
}

impl<'s> DynamicTable<'s> {
    /// Finds a record by its key. A lookup takes no lock and does not allocate, except for keys of more than 256 bytes.
    ///
    /// It reads the plain row, so use a [`RowBuffer`](super::RowBuffer) with packed rows.
    ///
    /// # Errors
    /// `Invalid` if the key of the type has other fields, such as a number instead of a text. In a partial type, a
    /// [`ForeignKey`](super::ForeignKey) if another part has the key.
    pub fn get<'k>(self, key: impl NaturalKey<'k>) -> Result<Option<DynamicStruct<'s>>> {
        Ok(self.row(key)?.map(|row| self.record(row)))
    }

    /// Returns the result of [`DynamicTable::get`] for each key, in the order of the keys.
    ///
    /// This is faster than a loop, because the processor waits for the memory of up to 32 records at the same time.
    ///
    /// # Errors
    /// As [`DynamicTable::get`].
    pub fn get_many<'k>(
        self,
        keys: impl IntoIterator<Item: NaturalKey<'k>>,
    ) -> Result<Vec<Option<DynamicStruct<'s>>>> {
        self.map_many(keys, |row| self.record(row))
    }

    fn map_many<'k, R>(
        self,
        keys: impl IntoIterator<Item: NaturalKey<'k>>,
        read: impl Fn(Row<'s>) -> R,
    ) -> Result<Vec<Option<R>>> {
        let mut failure = None;
        // No record has a key without bytes.
        let keys = keys.into_iter().map_while(|key| {
            let bytes = natural_key_bytes(self.schema, self.table, key);
            let bytes = bytes.map_err(|error| failure = Some(Error::from(error))).ok()?.unwrap_or_default();
            self.table.check_key(bytes.as_ref()).map_err(|error| failure = Some(error.into())).ok()?;
            Some(bytes)
        });
        let records = self.table.get_many_bytes(keys).map(|row| row.map(&read)).collect();
        failure.map_or(Ok(records), Err)
    }

    /// Iterates over all records, in no particular order.
    pub fn iter(self) -> impl Iterator<Item = DynamicStruct<'s>> {
        self.table.rows().map(move |row| self.record(row))
    }

    /// Iterates over all records in parallel, on the caller's [`rayon`] pool.
    #[must_use]
    pub fn par_iter(self) -> impl ParallelIterator<Item = DynamicStruct<'s>> {
        self.table.par_rows().map(move |row| self.record(row))
    }

    /// Iterates over all records in batches of `size`. The last batch may be smaller.
    ///
    /// # Panics
    /// Panics if `size` is 0.
    pub fn batches(self, size: usize) -> impl Iterator<Item = Vec<DynamicStruct<'s>>> {
        batches(self.iter(), size)
    }

    /// Returns the number of records.
    #[must_use]
    pub fn len(self) -> u64 {
        self.table.len()
    }

    /// Tells whether there are no records.
    #[must_use]
    pub fn is_empty(self) -> bool {
        self.table.is_empty()
    }

    pub(super) fn table(self) -> &'s Table {
        self.table
    }

    /// Reads a row, which must be of this table.
    #[inline]
    #[must_use]
    pub fn record(self, row: Row<'s>) -> DynamicStruct<'s> {
        if let Some(plain_reads) = self.plain_reads {
            plain_reads.report(self.table, PlainRead::DynamicTable);
        }
        self.with_words(row.reader())
    }

    #[inline]
    pub(super) fn with_words(self, record: StructReader<'s>) -> DynamicStruct<'s> {
        DynamicStruct::new(self.schema, self.record_type.structure, record)
    }

    /// Returns the key of a row of this table.
    ///
    /// # Errors
    /// `Invalid` if the type has no key.
    pub fn key(self, row: Row<'s>) -> Result<KeyValues<'s>> {
        self.key_in(row.reader())
    }

    fn key_in(self, record: StructReader<'s>) -> Result<KeyValues<'s>> {
        let RecordType { name, structure, key, .. } = self.record_type;
        if key.is_empty() {
            return Err(TableMismatch::Keyless { type_name: name.clone() }.into());
        }
        let record = self.with_words(record.undamaged()?);
        let values = key.iter().map(|path| {
            let null =
                || KeyError::Null { type_name: name.clone(), field: self.schema.path_name(*structure, path) };
            Ok(KeyValue::of(record.at(path)?).ok_or_else(null)?)
        });
        values.collect::<Result<_>>().map(KeyValues)
    }
}

/// Methods of [`DynamicTable`] that only Hollowcast's own crates use.
pub trait DynamicRows<'s> {
    /// As [`DynamicTable::get`], without reading the plain row.
    fn row<'k>(self, key: impl NaturalKey<'k>) -> Result<Option<Row<'s>>>;

    /// As [`DynamicTable::get_many`], without reading the plain rows.
    fn rows<'k>(self, keys: impl IntoIterator<Item: NaturalKey<'k>>) -> Result<Vec<Option<Row<'s>>>>;

    /// Passes the result of [`DynamicTable::key`] to `read`, without reading the plain row.
    fn with_key<R>(self, row: Row<'s>, read: impl FnOnce(KeyValues<'_>) -> R) -> Result<R>;
}

impl<'s> DynamicRows<'s> for DynamicTable<'s> {
    #[inline]
    fn row<'k>(self, key: impl NaturalKey<'k>) -> Result<Option<Row<'s>>> {
        Ok(match natural_key_bytes(self.schema, self.table, key)? {
            Some(bytes) => self.table.get_in_part(bytes.as_ref())?,
            // No record has this key, but only one part may say so.
            None => self.table.check_key(&[]).map(|()| None)?,
        })
    }

    fn rows<'k>(self, keys: impl IntoIterator<Item: NaturalKey<'k>>) -> Result<Vec<Option<Row<'s>>>> {
        self.map_many(keys, |row| row)
    }

    fn with_key<R>(self, row: Row<'s>, read: impl FnOnce(KeyValues<'_>) -> R) -> Result<R> {
        row.with_key(|record| self.key_in(record).map(read))
    }
}
