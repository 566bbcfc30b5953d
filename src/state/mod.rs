//! States: versions of a dataset in memory.
//!
//! A [`State`] has one [`Table`] for each record type. States never change: a refresh creates a new state that shares all unchanged data with the
//! old one. Lookups take no lock, do not allocate, and borrow their records from the state.
//!
//! Records are read through generated code with a [`TypedTable`], or through the schema at run time with a [`DynamicTable`]. References between records are
//! followed with a [`TypedReference`] or a [`Reference`]. A [`TypedIndex`], a [`SortedIndex`] or an [`Index`] finds
//! records by other fields than their key, and a [`Search`] combines several indexes.
//! A type that is held only in part is read with a [`TypedPart`] or a [`PartTable`], and packed rows with a [`TableReader`] or a [`RowBuffer`].

// A table is a base (the shards of a snapshot) under an overlay (the changes since then). `State::open` loads a snapshot,
// `State::apply` applies a delta or reverse delta, `Compaction` merges base and overlay. All of them check fingerprints.

mod apply;
mod base;
mod compaction;
pub(crate) mod comparison;
#[cfg(feature = "derive")]
mod derived;
#[cfg(feature = "derive")]
mod derived_keys;
#[cfg(feature = "derive")]
mod derived_scans;
mod derived_values;
pub(crate) mod dynamic;
mod encode;
mod expansion;
pub(crate) mod hash_order;
pub(crate) mod index;
pub(crate) mod internals;
mod key;
mod many;
pub(crate) mod naming;
mod narrow;
pub(crate) mod natural_key;
mod number;
mod old_rows;
mod open;
mod outline;
mod overlay;
pub(crate) mod packed;
mod partial;
mod per_schema;
mod plain_reads;
mod range_sums;
mod read_check;
mod recheck;
mod records;
mod reference;
pub(crate) mod reference_field;
mod replay;
pub(crate) mod row;
pub(crate) mod row_set;
mod rows_fingerprint;
pub(crate) mod scan;
mod section;
mod served;
mod step;
mod table;
#[cfg(test)]
pub(crate) mod testing;
mod together;
mod typed;
mod typed_part;
mod typed_reference;
pub(crate) mod verdicts;
mod view;
pub(crate) mod wanted;

use std::sync::{Arc, OnceLock, Weak};

pub(crate) use apply::ApplyError;
pub(crate) use compaction::Compaction;
pub(crate) use compaction::CompactionError;
pub use compaction::CompactionThresholds;
#[cfg(feature = "derive")]
pub use derived::FromRow;
pub(crate) use derived_values::DerivedValue;
pub use dynamic::DynamicTable;
pub(crate) use encode::EncodeError;
pub(crate) use encode::{AddedRecords, BaseEncoder, TableEncoder, put_row, write_bases};
pub(crate) use expansion::{ExpandError, Expansion};
pub(crate) use index::DeclaredIndex;
pub(crate) use index::{Declarations, Indexer, REFERENCES};
pub use index::{
    Index, IndexDefinition, IndexError, IndexField, IndexKey, IndexKind, IndexValue, IntervalDefinition,
    IntervalIndex, Point, Search, SearchKey, SortedIndex, TypedIndex, TypedIntervalIndex,
};
pub use key::Key;
pub(crate) use key::check_key;
pub(crate) use naming::{MemberPath, NameListener};
pub(crate) use narrow::NarrowError;
pub(crate) use natural_key::natural_key_bytes;
pub use natural_key::{KeyValue, KeyValues, NaturalKey};
pub(crate) use open::OpenError;
pub(crate) use open::{ShardedSections, TypeSections};
pub(crate) use packed::{PublishedRows, RowWatchers, UnpackError, unpack_all};
pub use packed::{RowBuffer, TableReader};
pub use partial::{ForeignKey, PartTable};
pub(crate) use plain_reads::PlainReads;
pub use reference::Reference;
pub use row::Row;
pub(crate) use row::RowError;
pub(crate) use row_set::RowId;
pub(crate) use section::Section;
pub(crate) use step::StepError;
pub(crate) use step::{Step, TypeStep};
pub(crate) use table::ContentError;
pub(crate) use table::Position;
pub use table::Table;
pub(crate) use typed::find_type;
pub use typed::{TableMismatch, TypedTable};
pub use typed_part::TypedPart;
pub use typed_reference::TypedReference;
pub(crate) use view::{PACKED_ROWS, PARTIAL_TYPES, Written};

use crate::format::{ManifestReference, Tags};
use crate::identifiers::{ContentHash, DatasetId, Fingerprint, KeySeed, Version};
use crate::schema::{FieldsByType, Schema, TypeFilter, TypeIndex};
use crate::segment::Segment;
pub use crate::wire::KeyBytes;

/// A version of a dataset in memory (keeps semantics 15).
///
/// [`Consumer::read`](crate::Consumer::read) returns the current state. A state never changes, so all that is read from it belongs to one version.
///
/// ```no_run
/// # async fn example() -> hollowcast::Result<()> {
/// # let consumer = hollowcast::Consumer::open("./data/movies").await?;
/// let state = consumer.read();
/// println!("version {} has {} records", state.version(), state.len());
/// for table in state.tables() {
///     println!("{}: {}", table.name(), table.len());
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
pub struct State {
    dataset: DatasetId,
    version: Version,
    /// The manifest of the version that was loaded last. Steps may have led to another version since.
    manifest: Option<ManifestReference>,
    seed: KeySeed,
    schema: Arc<Schema>,
    tags: Arc<Tags>,
    /// The unfilled fields that the manifest lists; `None` until it is known.
    unfilled: Option<Arc<FieldsByType>>,
    /// Learns of the fields that the program names. Shared by the states that come from this one.
    name_listener: Arc<OnceLock<Weak<dyn NameListener>>>,
    /// Shared in the same way.
    plain_reads: Arc<OnceLock<Arc<PlainReads>>>,
    filter: TypeFilter,
    tables: Vec<Arc<Table>>,
    /// Empty until an [`Indexer`] adds them, and again after each change of the tables.
    indexes: Arc<[Index]>,
    /// As `indexes`.
    interval_indexes: Arc<[IntervalIndex]>,
    /// As `indexes`.
    references: index::References,
    kept_bytes: packed::KeptBytes,
    snapshot: packed::SnapshotFacts,
    /// Set by a consumer just before readers see the state.
    derived_values: Vec<DerivedValue>,
    /// Shared by the states with the same schema and types.
    #[cfg(feature = "derive")]
    bindings: Arc<derived::Bindings>,
}

impl State {
    /// Creates a state without records.
    pub(crate) fn without_records(
        dataset: DatasetId,
        version: Version,
        seed: KeySeed,
        schema: Arc<Schema>,
    ) -> Self {
        let types = 0..schema.types().len() as u32;
        let tables = types.map(|at| Arc::new(Table::empty(&schema, TypeIndex(at), seed))).collect();
        let (tags, filter) = (Arc::default(), TypeFilter::all());
        Self {
            dataset,
            version,
            manifest: None,
            seed,
            schema,
            tags,
            unfilled: None,
            name_listener: Arc::default(),
            plain_reads: Arc::default(),
            filter,
            tables,
            indexes: Arc::default(),
            interval_indexes: Arc::default(),
            references: index::References::default(),
            kept_bytes: packed::KeptBytes::default(),
            snapshot: packed::SnapshotFacts::default(),
            derived_values: Vec::new(),
            #[cfg(feature = "derive")]
            bindings: Arc::default(),
        }
    }

    /// Drops the tables of all types that `filter` excludes; later steps do not bring them back (keeps semantics 22).
    ///
    /// The tables of partial types must have no rows of other parts.
    #[must_use]
    pub(crate) fn narrowed(mut self, filter: &TypeFilter) -> Self {
        self.tables.retain(|table| filter.has(table.name()));
        for table in &mut self.tables {
            if let Some(part) = filter.part_of(table.name()) {
                Arc::make_mut(table).part = Some(part);
            }
        }
        self.filter = filter.clone();
        #[cfg(feature = "derive")]
        std::mem::take(&mut self.bindings);
        self
    }

    /// Replaces the schema by a compatible one. New types get empty tables, and types that it lacks lose theirs.
    #[must_use]
    pub(crate) fn with_schema(mut self, schema: Arc<Schema>) -> Self {
        let types = (0..schema.types().len() as u32).map(TypeIndex);
        let types = types.filter(|index| self.filter.has(&schema.record_type(*index).name));
        let tables = types.map(|index| {
            let empty = Table::empty(&schema, index, self.seed);
            Arc::new(match self.held(empty.name()) {
                Some(table) => table.with_layout(&empty),
                None => Table { part: self.filter.part_of(empty.name()), ..empty },
            })
        });
        self.tables = tables.collect();
        self.schema = schema;
        #[cfg(feature = "derive")]
        std::mem::take(&mut self.bindings);
        self
    }

    /// Drops all indexes, which a change of the tables outdates.
    fn drop_indexes(&mut self) {
        (self.indexes, self.interval_indexes, self.references) = Default::default();
    }

    /// Returns the identity of the dataset.
    #[must_use]
    pub fn dataset(&self) -> DatasetId {
        self.dataset
    }

    /// Returns the version that this state holds.
    #[must_use]
    pub fn version(&self) -> Version {
        self.version
    }

    #[must_use]
    pub(crate) fn with_manifest(self, manifest: ManifestReference) -> Self {
        Self { manifest: Some(manifest), ..self }
    }

    /// Returns the seed of the key hashes.
    #[must_use]
    pub fn seed(&self) -> KeySeed {
        self.seed
    }

    /// Returns the schema of this version.
    #[must_use]
    #[inline]
    pub fn schema(&self) -> &Arc<Schema> {
        &self.schema
    }

    /// Returns the tags that the producer gave this version.
    #[must_use]
    pub fn tags(&self) -> &Tags {
        &self.tags
    }

    pub(crate) fn unfilled_list(&self) -> Option<&Arc<FieldsByType>> {
        self.unfilled.as_ref()
    }

    #[must_use]
    pub(crate) fn with_unfilled_list(self, list: Option<FieldsByType>) -> Self {
        Self { unfilled: list.map(Arc::new), ..self }
    }

    /// Returns the state in which the defaults of unfilled fields read as null, unless this one is that state.
    ///
    /// The result has another schema, so nothing that was compiled for this state applies to it.
    pub(crate) fn with_null_defaults(&self) -> Option<Self> {
        Some(Self {
            schema: Arc::new(self.schema.with_null_defaults(&self.unfilled.clone().unwrap_or_default())?),
            #[cfg(feature = "derive")]
            bindings: Arc::default(),
            ..self.clone()
        })
    }

    /// Returns the filter that selects the loaded types.
    #[must_use]
    pub fn filter(&self) -> &TypeFilter {
        &self.filter
    }

    /// Returns the tables of all loaded types, in the order of the schema. That includes [partial](Table::part) ones.
    #[must_use]
    #[inline]
    pub fn tables(&self) -> &[Arc<Table>] {
        &self.tables
    }

    /// Returns the table of the type `name`, or `None` if the schema has no such type or the type was not loaded whole.
    #[must_use]
    pub fn table(&self, name: &str) -> Option<&Table> {
        self.held(name).filter(|table| table.part.is_none())
    }

    /// As [`State::table`], but also for a type that is held in [part](State::part). Call [`Table::check_key`] after a lookup that finds nothing.
    #[must_use]
    pub fn held(&self, name: &str) -> Option<&Table> {
        self.tables.iter().find(|table| table.name() == name).map(|table| &**table)
    }

    /// Returns the sum of the tables' fingerprints. Equal fingerprints mean equal records.
    #[must_use]
    pub fn fingerprint(&self) -> Fingerprint {
        self.tables.iter().map(|table| table.fingerprint()).sum()
    }

    /// Returns a hash of the schema and the records. It tells two versions with the same number apart, as after a restore from a backup.
    ///
    /// Reads no record, but encodes the schema.
    #[must_use]
    pub fn content_hash(&self) -> ContentHash {
        let mut bytes = self.schema.stored_bytes();
        bytes.extend(self.tables.iter().flat_map(|table| table.fingerprint().0.to_le_bytes()));
        ContentHash::of(&bytes)
    }

    /// Returns the number of records in all tables. Of a partial type, only the part counts.
    #[must_use]
    pub fn len(&self) -> u64 {
        self.tables.iter().map(|table| table.len()).sum()
    }

    /// Returns the size of all tables and indexes in bytes, mapped or on the heap. States share their unchanged data, so the sizes of two states do not add up.
    #[must_use]
    pub fn memory_bytes(&self) -> u64 {
        let tables = self.tables.iter().map(|table| table.memory_bytes());
        let intervals = self.interval_indexes.iter().map(IntervalIndex::memory_bytes);
        tables.chain(self.indexes_with_references().map(Index::run_bytes)).chain(intervals).sum()
    }

    /// Iterates over the segments of the tables and indexes. Some that are on the heap are left out.
    fn segments(&self) -> impl Iterator<Item = &Segment> {
        let sections = self.tables.iter().flat_map(|table| table.mapped_sections());
        sections
            .map(|section| &**section.segment())
            .chain(self.indexes_with_references().flat_map(Index::segments))
            .chain(self.interval_indexes.iter().flat_map(IntervalIndex::segments))
    }

    /// Tells whether all tables are empty.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}
