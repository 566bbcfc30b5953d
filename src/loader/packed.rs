//! Gives the packed rows of a snapshot the form in which the program reads them (keeps semantics 22).

use std::sync::Arc;

use super::blob::{Blob, BlobError};
use super::partial::is_wide;
use super::{LoadError, Loaded, VersionLoader};
use crate::cache::{CacheError, PendingSeal, SectionName, SegmentStore};
use crate::error::{Error, Result};
use crate::format::sections::message::SectionError;
use crate::format::sections::packed::PackedRows;
use crate::format::{Manifest, SectionEntry};
use crate::state::{OpenError, PublishedRows, Section};
use crate::workers;

/// The form of the rows that lookups read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RowForm {
    Plain,
    Packed,
    /// Packed if the dataset has packed snapshots.
    AsPublished,
}

impl RowForm {
    /// Tells whether rows are packed in a dataset that `has_packed_snapshots` or not.
    pub(crate) fn is_packed(self, has_packed_snapshots: bool) -> bool {
        self == Self::Packed || self == Self::AsPublished && has_packed_snapshots
    }
}

impl Loaded {
    /// Tells whether the dataset has packed snapshots at this version.
    pub(crate) fn has_packed_snapshots(&self) -> bool {
        let recorded = || self.state.is_recorded_as_packed();
        self.manifest.as_deref().map_or_else(recorded, Manifest::has_packed_snapshots)
    }
}

impl VersionLoader {
    /// Sets the form of rows. By default they are plain.
    pub(crate) fn with_row_form(self, row_form: RowForm) -> Self {
        Self { row_form, ..self }
    }

    pub(crate) fn row_form(&self) -> RowForm {
        self.row_form
    }

    /// Sets whether a state with packed rows is returned before it is unpacked. The caller must then
    /// [check its snapshot](crate::state::State::check_snapshot).
    pub(crate) fn deferring_checks(self, defers_checks: bool) -> Self {
        Self { defers_checks, ..self }
    }

    /// Keeps the snapshot `object`, which has failed its deferred check, out of the next routes. Returns the error.
    pub(crate) fn refuse_snapshot(&self, object: String, error: OpenError) -> Error {
        self.refused_blobs.add(&object);
        LoadError::Blob { object, source: error.into() }.into()
    }

    /// Prepares the packed rows of `blob`, which lies on a route to the version of `manifest`.
    pub(super) async fn open_packed_rows(&self, mut blob: Blob, manifest: &Manifest) -> Result<Blob> {
        if blob.header.sections().iter().all(|entry| entry.unpacked_length.is_none()) {
            return Ok(blob);
        }
        let keeps_packed = self.row_form.is_packed(manifest.has_packed_snapshots());
        // Only the manifest has the fingerprints of a part, and they are those after the deltas.
        let defers = keeps_packed && self.defers_checks && self.filter.part().is_none();
        let (segments, refused_blobs) = (self.segments.clone(), Arc::clone(&self.refused_blobs));
        let opened = workers::run(move || match blob.open_packed_rows(keeps_packed, defers, &segments) {
            Ok(()) => Ok(blob),
            Err(UnpackError::Cache(error)) => Err(Error::from(error)),
            Err(UnpackError::Rows(error)) => {
                refused_blobs.add(&blob.name);
                Err(LoadError::Blob { object: blob.name, source: BlobError::Packed(error) }.into())
            }
        });
        opened.await
    }

    /// Returns a section of a recorded state, or `None` if it is gone or damaged. Packed rows get their
    /// plain form.
    pub(super) fn find_recorded(
        &self,
        name: SectionName,
        keeps_packed: bool,
    ) -> Result<Option<Arc<Section>>> {
        let Some(segment) = self.segments.find(&name)? else {
            return Ok(PublishedRows::find_plain(name, &self.segments)?);
        };
        let section = Arc::new(Section::new(name, segment));
        if !PackedRows::is_packed(section.words()) {
            return Ok(Some(section));
        }
        let discard = |error: SectionError| {
            tracing::warn!(%error, section = %name, "the packed rows of a recorded state are damaged");
            Ok(None)
        };
        // The record does not have the plain size, which is usually about three times the packed one.
        let rows = match PublishedRows::open(section, 3 * name.length, &self.segments) {
            Ok(rows) => rows,
            Err(error) => return discard(error),
        };
        if let Err(error) = rows.unpack()? {
            return discard(error);
        }
        // The seal of the packed rows vouches for their records.
        rows.seal().into_iter().for_each(PendingSeal::seal_if_possible);
        Ok(Some(if keeps_packed { rows.into_packed() } else { rows.into_plain() }))
    }
}

/// The reason why packed rows cannot be used.
#[derive(Debug, thiserror::Error)]
enum UnpackError {
    /// An error of this host.
    #[error(transparent)]
    Cache(#[from] CacheError),
    /// An error of the snapshot.
    #[error(transparent)]
    Rows(#[from] SectionError),
}

impl Blob {
    /// Replaces the fetched sections of packed rows by ones that a base can be opened from.
    fn open_packed_rows(
        &mut self,
        keeps_packed: bool,
        defers: bool,
        segments: &SegmentStore,
    ) -> Result<(), UnpackError> {
        let mut shards: Vec<(SectionEntry, PublishedRows)> = Vec::new();
        for entry in self.header.sections() {
            if let Some((length, section)) = entry.unpacked_length.zip(self.fetched.sections.get(&entry.id)) {
                shards.push((*entry, PublishedRows::open(Arc::clone(section), length, segments)?));
            }
        }
        let mut missing = Vec::new();
        for (_, rows) in &shards {
            if !rows.reuse_plain()? {
                missing.push(rows);
            }
        }
        let sizes = missing.iter().map(|rows| rows.expected_bytes());
        if let Some(directory) = segments.state_directory() {
            directory.expect_free(sizes.clone().sum())?;
        }
        if !defers {
            let threads = workers::threads_for(2 * sizes.max().unwrap_or(0));
            workers::map_few_at_once(&missing, threads, |rows| Ok::<_, UnpackError>(rows.unpack()??))?;
        }
        for (entry, rows) in shards {
            // The rows of other parts are not verified, and the narrowed shard replaces both forms.
            let is_whole = !is_wide(entry.id, &self.filter);
            self.fetched.seals.extend(rows.seal().filter(|_| is_whole));
            let section = if keeps_packed && is_whole { rows.into_packed() } else { rows.into_plain() };
            self.fetched.sections.insert(entry.id, section);
        }
        Ok(())
    }
}
