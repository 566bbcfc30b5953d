//! Gives the packed rows of a snapshot the form in which the program reads them (keeps semantics 22).

use std::sync::Arc;

use super::blob::{Blob, BlobError};
use super::fetch::RoomOfSection;
use super::partial::is_wide;
pub(super) use super::row_policy::NeededForms;
use super::{LoadError, Loaded, Reads, RowForm, RowPolicy, VersionLoader};
use crate::cache::{PendingSeal, SectionName, SegmentStore};
use crate::error::{Error, Result};
use crate::format::sections::message::SectionError;
use crate::format::sections::packed::PackedRows;
use crate::format::{Manifest, SectionEntry};
use crate::state::{OpenError, PublishedRows, Section, State, UnpackError, unpack_all};
use crate::workers;

impl NeededForms {
    fn section_of(self, rows: PublishedRows) -> Arc<Section> {
        if self == Self::Plain { rows.to_plain() } else { rows.into_packed() }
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
    pub(crate) fn with_rows(self, rows: RowPolicy) -> Self {
        Self { rows, ..self }
    }

    pub(crate) fn with_row_form(self, form: RowForm) -> Self {
        Self { rows: RowPolicy { form, ..self.rows }, ..self }
    }

    pub(crate) fn rows(&self) -> RowPolicy {
        self.rows
    }

    /// Leaves the rows of packed snapshots packed, for a program that reads them through a buffer.
    #[must_use]
    pub fn keeping_packed_rows(self) -> Self {
        self.with_rows(RowPolicy::AS_PUBLISHED)
    }

    /// Returns `state` with only plain rows and without indexes. It unpacks the shards that lack plain rows.
    pub(crate) async fn unpack(&self, state: Arc<State>) -> Result<Arc<State>> {
        let segments = self.segments.clone();
        workers::run(move || state.with_plain_rows(&segments).map(Arc::new)).await
    }

    /// Without packed snapshots, the other processes of the host have plain rows by default, and need plain bases.
    pub(super) fn compacts_without_plain_rows(&self, has_packed_snapshots: bool) -> bool {
        has_packed_snapshots && self.needed_forms(true) == NeededForms::Packed
    }

    pub(super) fn needed_forms(&self, has_packed_snapshots: bool) -> NeededForms {
        self.rows.needed_forms(has_packed_snapshots)
    }

    pub(super) fn room_of_section(&self) -> RoomOfSection {
        match self.needed_forms(true) {
            NeededForms::Packed => |entry| entry.plain_length,
            NeededForms::Plain | NeededForms::Both => SectionEntry::host_bytes,
        }
    }

    /// Tells whether a state with these `forms` is returned before its slots and fingerprints are checked. The caller
    /// must then [check its snapshot](crate::state::State::check_snapshot).
    pub(super) fn defers_check_of(&self, forms: NeededForms) -> bool {
        // Only the manifest has the fingerprints of a part, and they are those after the deltas.
        let is_whole = self.filter.part().is_none();
        // The progress of a deferred check is noted in the state directory.
        forms == NeededForms::Packed
            && self.rows.reads == Reads::FrontEnd { defers_check: true }
            && is_whole
            && self.segments.state_directory().is_some()
    }

    /// Keeps the snapshot `object`, which has failed its deferred check, out of the next routes. Returns the error.
    pub(crate) fn refuse_snapshot(&self, object: String, error: OpenError) -> Error {
        self.refused_blobs.add(&object);
        LoadError::Blob { object, source: error.into() }.into()
    }

    /// Finishes the deferred check of a `state` that is not served yet. If it fails, keeps the snapshot out of the next
    /// routes and returns true.
    pub(crate) async fn refuses_snapshot_of(&self, state: Arc<State>) -> bool {
        let refused_blobs = Arc::clone(&self.refused_blobs);
        workers::run(move || {
            let Some((object, error)) = wrong_snapshot(&state) else { return false };
            tracing::warn!(%error, "a snapshot has failed its check; loading the version on another route");
            refused_blobs.add(object);
            true
        })
        .await
    }

    /// Prepares the packed rows of `blob`, which lies on a route to the version of `manifest`.
    pub(super) async fn open_packed_rows(&self, mut blob: Blob, manifest: &Manifest) -> Result<Blob> {
        if blob.header.sections().iter().all(|entry| entry.unpacked_length.is_none()) {
            return Ok(blob);
        }
        let forms = self.needed_forms(manifest.has_packed_snapshots());
        let defers = self.defers_check_of(forms) && !blob.fetched.seals.is_empty();
        let (segments, refused_blobs) = (self.segments.clone(), Arc::clone(&self.refused_blobs));
        let opened = workers::run(move || match blob.open_packed_rows(forms, defers, &segments) {
            Ok(()) => Ok(blob),
            Err(UnpackError::Cache(error)) => Err(Error::from(error)),
            Err(UnpackError::Rows(error)) => {
                refused_blobs.add(&blob.name);
                Err(LoadError::Blob { object: blob.name, source: BlobError::Packed(error) }.into())
            }
        });
        opened.await
    }

    /// Returns a section of a recorded state with the seals that it lacks, or `None` if it is gone or damaged.
    ///
    /// Sections without a seal count as gone, unless the check of the state `is_unfinished`.
    pub(super) fn find_recorded(
        &self,
        name: SectionName,
        forms: NeededForms,
        is_unfinished: bool,
    ) -> Result<Option<(Arc<Section>, Vec<PendingSeal>)>> {
        let found = if is_unfinished {
            self.segments.find_sealed_or_not(&name)?
        } else {
            self.segments.find(&name)?.map(|segment| (segment, None))
        };
        let Some((segment, seal)) = found else {
            return Ok(PublishedRows::find_plain(name, &self.segments)?.map(|plain| (plain, Vec::new())));
        };
        let (section, mut seals) = (Arc::new(Section::new(name, segment)), Vec::from_iter(seal));
        if !PackedRows::is_packed(section.words()) {
            return Ok(Some((section, seals)));
        }
        let discard = |error: SectionError| {
            tracing::warn!(%error, section = %name, "the packed rows of a recorded state are damaged");
            Ok(None)
        };
        let rows = match PublishedRows::open(section, None, &self.segments) {
            Ok(rows) => rows,
            Err(error) => return discard(error),
        };
        // Optional plain rows are mapped only on demand, because a mapped file cannot be evicted.
        if forms != NeededForms::Packed
            && let Err(error) = rows.unpack()?
        {
            return discard(error);
        }
        if !seals.is_empty() {
            seals.extend(rows.seal());
        }
        Ok(Some((forms.section_of(rows), seals)))
    }
}

/// Finishes the deferred check of the snapshot that `state` builds on. If it fails, returns the name of the snapshot
/// and the reason.
pub(super) fn wrong_snapshot(state: &State) -> Option<(&str, LoadError)> {
    let name = state.snapshot_with_deferred_check()?;
    let object = name.to_owned();
    match state.check_snapshot(|| false) {
        Err(failure) => Some((name, LoadError::Blob { object, source: failure.error.into() })),
        // The check in the background may have been faster.
        Ok(()) => state.has_failed_check().then_some((name, LoadError::Refused { object })),
    }
}

impl Blob {
    /// Replaces the fetched sections of packed rows by ones that a base can be opened from.
    fn open_packed_rows(
        &mut self,
        forms: NeededForms,
        defers: bool,
        segments: &SegmentStore,
    ) -> Result<(), UnpackError> {
        let mut shards: Vec<(SectionEntry, PublishedRows)> = Vec::new();
        for entry in self.header.sections() {
            if let Some((length, section)) = entry.unpacked_length.zip(self.fetched.sections.get(&entry.id)) {
                shards.push((*entry, PublishedRows::open(Arc::clone(section), Some(length), segments)?));
            }
        }
        let needs_plain = |id| forms != NeededForms::Packed || is_wide(id, &self.filter);
        unpack_all(shards.iter().filter(|(entry, _)| needs_plain(entry.id)).map(|(_, rows)| rows), segments)?;
        for (entry, mut rows) in shards {
            rows.defers_check = defers;
            // The rows of other parts are not verified, and the narrowed shard replaces both forms.
            let is_whole = !is_wide(entry.id, &self.filter);
            self.fetched.seals.extend(rows.seal().filter(|_| is_whole));
            let section = if is_whole { forms.section_of(rows) } else { rows.to_plain() };
            self.fetched.sections.insert(entry.id, section);
        }
        Ok(())
    }
}
