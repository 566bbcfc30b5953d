//! Reads the records of one version.

use std::ops::Range;
use std::sync::Arc;
use std::time::Instant;

use axum::http::HeaderValue;
use hollowcast::internal::prelude::*;
use hollowcast::state::Row;
use serde_json::value::RawValue;

use super::answers::{RecordPage, SchemaAnswer};
use super::older::Lease;
use super::part::refuse_foreign;
use super::prepared::{Prepared, TypePlan};
use super::search::Search;
use super::{ReadError, Worker, download, schema};

/// The number of records of a batch that are loaded from memory together, before the first is printed.
const KEYS_AT_ONCE: usize = 32;

/// A version that stays in memory while the view lives. Cheap to clone.
#[derive(Clone)]
pub struct View {
    pub(super) version: Arc<Prepared>,
    /// Keeps an older version loaded.
    _lease: Option<Arc<Lease>>,
}

/// The bytes of some keys, in one buffer.
pub(crate) struct ParsedKeys {
    bytes: Vec<u8>,
    places: Vec<Range<usize>>,
}

/// Selects records of a type.
#[derive(Clone, Debug)]
pub struct RecordQuery {
    /// A key, or filters and words. All filters hold, and all words occur in texts of the record, in upper or lower case. Empty for all records.
    pub q: String,
    /// Only records that contain a value, as in `first,last=VALUE`.
    pub containing: Option<String>,
    /// Fields to sort by, separated by commas; `-` before a field sorts downwards.
    pub sort: String,
    /// Fields to return, separated by commas. Empty for all fields.
    pub select: String,
    /// [`RecordPage::next`] of the page before; `None` for the first page.
    pub after: Option<String>,
    /// The largest number of records.
    pub limit: usize,
    /// The search ends at this time, even if it is not complete.
    pub deadline: Instant,
}

impl RecordQuery {
    /// Asks for the first page of whole records.
    #[must_use]
    pub fn new(q: &str, limit: usize, deadline: Instant) -> Self {
        Self {
            q: q.to_owned(),
            containing: None,
            sort: String::new(),
            select: String::new(),
            after: None,
            limit,
            deadline,
        }
    }
}

impl View {
    pub(super) fn new(version: Arc<Prepared>, lease: Option<Arc<Lease>>) -> Self {
        Self { version, _lease: lease }
    }

    /// Returns the number of the version.
    #[must_use]
    pub fn version(&self) -> u64 {
        self.version.version()
    }

    /// Returns the number of the version with a hash of its content. All instances agree on it.
    pub(crate) fn revision(&self) -> &str {
        &self.version.revision
    }

    /// Returns the number of the version as the value of a header.
    pub(crate) fn number_header(&self) -> &HeaderValue {
        &self.version.number_header
    }

    /// Returns the `ETag` of all answers that change only with the version.
    pub(crate) fn etag(&self) -> &HeaderValue {
        &self.version.etag
    }

    /// Returns the record with this key as JSON, `None` if there is none.
    ///
    /// # Errors
    /// [`ReadError::UnknownType`], [`ReadError::ForeignKey`], and [`ReadError::Invalid`] for a key of another form.
    pub fn record(&self, type_name: &str, key: &str) -> Result<Option<Box<RawValue>>, ReadError> {
        let mut json = Vec::new();
        let is_found = self.print_record(type_name, key, &mut json)?;
        Ok(is_found.then(|| raw_json(json)))
    }

    /// Appends the record with this key to `out` as JSON, and returns whether there is one. Reads only memory, and is faster than [`View::record`].
    ///
    /// # Errors
    /// As [`View::record`].
    pub(crate) fn print_record(
        &self,
        type_name: &str,
        key: &str,
        out: &mut Vec<u8>,
    ) -> Result<bool, ReadError> {
        let (plan, table) = self.version.find(type_name)?;
        let key = plan.key(key)?;
        let row = table.get_bytes(&key).inspect(Row::prefetch_values);
        if row.is_none() {
            refuse_foreign(&self.version.state, table, [&key[..]].into_iter())?;
        }
        self.print(plan, row, out)
    }

    /// Tells whether this version has less than all records of a type.
    pub(crate) fn is_partial(&self, type_name: &str) -> bool {
        self.version.state.table(type_name).is_none()
            && self.version.state.schema().find_type(type_name).is_some()
    }

    /// Returns the bytes of keys of a type. Fails as [`View::record`] does.
    pub(crate) fn parse_keys<'k>(
        &self,
        type_name: &str,
        texts: impl ExactSizeIterator<Item = &'k str>,
    ) -> Result<ParsedKeys, ReadError> {
        let (plan, table) = self.version.find(type_name)?;
        let mut bytes = Vec::with_capacity(size_of::<u64>() * texts.len());
        let mut places = Vec::with_capacity(texts.len());
        for text in texts {
            let start = bytes.len();
            plan.append_key(text, &mut bytes)?;
            places.push(start..bytes.len());
        }
        refuse_foreign(&self.version.state, table, places.iter().map(|place| &bytes[place.clone()]))?;
        Ok(ParsedKeys { bytes, places })
    }

    /// Returns, for each key, a function that does what `print_record` does. The records are looked up together, which is faster.
    pub(crate) fn record_printers(
        &self,
        type_name: &str,
        keys: &ParsedKeys,
    ) -> Result<impl Iterator<Item = impl FnOnce(&mut Vec<u8>) -> Result<bool, ReadError>>, ReadError> {
        let (plan, table) = self.version.find(type_name)?;
        let rows = keys.places.chunks(KEYS_AT_ONCE).flat_map(move |places| {
            let mut rows = Vec::with_capacity(places.len());
            rows.extend(table.get_many_bytes(places.iter().map(|place| &keys.bytes[place.clone()])));
            rows.iter().flatten().for_each(Row::prefetch_values);
            rows
        });
        Ok(rows.map(move |row| move |out: &mut Vec<u8>| self.print(plan, row, out)))
    }

    fn print(&self, plan: &TypePlan, row: Option<Row<'_>>, out: &mut Vec<u8>) -> Result<bool, ReadError> {
        let Some(row) = row else { return Ok(false) };
        let printed = row.with_record(|record| self.version.plans.printer.print(plan.structure, record, out));
        printed.map_err(hollowcast::Error::from)?;
        Ok(true)
    }

    /// Searches the records of a type on other threads.
    ///
    /// # Errors
    /// [`ReadError::UnknownType`], [`ReadError::Filter`], [`ReadError::TooSlow`], [`ReadError::NoMemory`], [`ReadError::OnlyPart`], and [`ReadError::Invalid`] for a wrong [`RecordQuery::after`].
    pub async fn records(&self, type_name: &str, query: RecordQuery) -> Result<RecordPage, ReadError> {
        let (view, type_name) = (self.clone(), type_name.to_owned());
        Worker::run(0, move |worker| Search::new(&view.version, &type_name, &query, worker)?.page()).await
    }

    /// Returns all matches of a search as CSV, whatever page it names.
    pub(crate) async fn csv(&self, type_name: &str, query: RecordQuery) -> Result<Vec<u8>, ReadError> {
        let (view, type_name) = (self.clone(), type_name.to_owned());
        Worker::run(0, move |worker| download::csv(&Search::new(&view.version, &type_name, &query, worker)?))
            .await
    }

    /// Tells whether a search for an address finds the records of a type that contain it.
    pub(crate) fn takes_addresses(&self, type_name: &str) -> bool {
        let fields = |table| hollowcast_records::internal::address_fields(self.version.state.schema(), table);
        self.version.state.table(type_name).and_then(fields).is_some()
    }

    pub(super) fn state(&self) -> &hollowcast::State {
        &self.version.state
    }

    /// Returns the schema. Sizes are measured in the background after the first call; until then, they are absent.
    ///
    /// Fails if the records of a partial type cannot be counted, because the version allows too few parts.
    pub(crate) fn counted_schema(&self) -> Result<SchemaAnswer, ReadError> {
        let types = self.version.state.schema().types();
        types.iter().try_for_each(|record_type| self.version.find(&record_type.name).map(drop))?;
        Ok(schema::answer(&self.version))
    }
}

/// Converts printed JSON.
pub(super) fn raw_json(json: Vec<u8>) -> Box<RawValue> {
    let text = String::from_utf8(json).expect("JSON is text");
    RawValue::from_string(text).expect("the library prints valid JSON")
}
