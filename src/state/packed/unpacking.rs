//! Gives plain rows to a program that turns out to need them: a consumer that borrows records, or a producer that
//! compares all of them.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use rayon::prelude::*;

use super::PublishedRows;
use crate::cache::{CacheError, SegmentStore};
use crate::error::{Error, ErrorKind, Result};
use crate::format::sections::message::SectionError;
use crate::state::base::{Base, BaseError, Shard};
use crate::state::{OpenError, State, Table};
use crate::workers;

/// Fewer changes than these are not worth the files of plain rows.
const MANY_CHANGES: u64 = 10_000;

/// The reason why packed rows cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum UnpackError {
    /// An error of this host.
    #[error(transparent)]
    Cache(#[from] CacheError),
    /// An error of the packed rows.
    #[error(transparent)]
    Rows(#[from] SectionError),
}

/// Writes the plain rows of the `shards` that have none in `segments`, several at a time.
pub(crate) fn unpack_all<'r>(
    shards: impl Iterator<Item = &'r PublishedRows>,
    segments: &SegmentStore,
) -> Result<(), UnpackError> {
    let mut missing: Vec<_> = shards.collect();
    // Finding the plain rows of a shard hashes them.
    missing.par_iter().try_for_each(|rows| rows.reuse_plain().map(drop))?;
    missing.retain(|rows| rows.plain_if_present().is_none());
    let sizes = missing.iter().map(|rows| rows.expected_bytes());
    if let Some(directory) = segments.state_directory() {
        directory.expect_free(sizes.clone().sum())?;
    }
    if let Some(largest) = sizes.max() {
        let threads = workers::threads_for(2 * largest);
        workers::map_few_at_once(&missing, threads, |rows| Ok::<_, UnpackError>(rows.unpack()??))?;
    }
    Ok(())
}

impl State {
    /// Returns the names of the types whose lookups read packed rows.
    pub(crate) fn packed_types(&self) -> Vec<String> {
        let packed = self.tables.iter().filter(|table| table.packed_shards().next().is_some());
        packed.map(|table| table.name().to_owned()).collect()
    }

    /// Returns a state with the same records and only plain rows, which has no indexes yet.
    pub(crate) fn with_plain_rows(&self, segments: &SegmentStore) -> Result<Self> {
        let published = self.tables.iter().flat_map(|table| table.published_shards());
        unpack_all(published, segments).map_err(|error| match error {
            UnpackError::Cache(error) => Error::from(error),
            UnpackError::Rows(error) => Error::new(ErrorKind::Corrupt, error.to_string()),
        })?;
        let mut state = self.clone();
        state.drop_indexes();
        for table in &mut state.tables {
            if table.base.shards().is_empty() {
                table.base.wants_packing.store(false, Relaxed);
            } else if table.base.wants_packing.load(Relaxed) || table.packed_shards().next().is_some() {
                let name = table.name().to_owned();
                let base = table.plain_base().map_err(|error| OpenError::Base { name, error })?;
                Arc::make_mut(table).base = Arc::new(base);
            }
        }
        Ok(state.omitting_plain_rows(false))
    }
}

impl Table {
    /// Writes the plain rows of the base if a cycle replaces or removes most of its `records`.
    ///
    /// Encoding and proving the deltas reads each of these rows several times, and prefers their plain form. If this
    /// fails, the cycle reads the packed rows, and finds any damage itself.
    pub(crate) fn unpack_for_changes(&self, records: u64, segments: &SegmentStore) {
        if records >= MANY_CHANGES.max(self.len() / 2)
            && let Err(error) = unpack_all(self.published_shards(), segments)
        {
            tracing::info!(%error, "cannot unpack the rows of type {}; the cycle will take longer", self.name());
        }
    }

    /// Opens the plain rows of the base as a base of their own. Each record keeps its slot.
    fn plain_base(&self) -> Result<Base, BaseError> {
        let sections = |shard: &Shard| {
            let rows = match &shard.records.published {
                Some(published) => published.to_plain(),
                None => Arc::clone(shard.records.section()),
            };
            (rows, Arc::clone(&shard.keys_section))
        };
        Base::open(self.base.shards().iter().map(sections).collect())
    }
}
