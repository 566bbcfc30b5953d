//! A segment with its name.

use std::sync::Arc;

use super::packed::PublishedRows;
use super::rows_fingerprint;
use crate::cache::{CacheError, SectionName, SegmentStore};
use crate::identifiers::{Fingerprint, TypeId};
use crate::segment::Segment;

/// A section in memory, named by its content.
#[derive(Debug)]
pub(crate) struct Section {
    name: SectionName,
    segment: Arc<Segment>,
    /// The fingerprint of its records, if it is known.
    fingerprint: Option<Fingerprint>,
    pub(super) form: Form,
    /// Set if this process has expanded the section from patches.
    pub(super) replaced: Option<ReplacedRows>,
}

/// What an expansion has learnt about the rows that it updates, so that applying it need not read them again.
#[derive(Clone, Copy, Debug)]
pub(super) struct ReplacedRows {
    /// The fingerprint of the table in which all of them were found.
    pub(super) table: Fingerprint,
    /// The sum of their fingerprints.
    pub(super) sum: Fingerprint,
}

/// The relation of a section to the packed rows of a snapshot.
#[derive(Debug)]
pub(super) enum Form {
    /// It has none.
    Ordinary,
    /// It has the plain form of the packed rows with this name.
    UnpackedFrom(SectionName),
    /// It has these packed rows.
    Packed(Arc<PublishedRows>),
}

impl Section {
    /// Names a segment. The caller has checked that its bytes match `name`.
    pub(crate) fn new(name: SectionName, segment: Segment) -> Self {
        Self { name, segment: Arc::new(segment), fingerprint: None, form: Form::Ordinary, replaced: None }
    }

    /// Returns the same bytes with another form.
    pub(super) fn with_form(&self, form: Form) -> Arc<Self> {
        let segment = Arc::clone(&self.segment);
        Arc::new(Self { name: self.name, segment, fingerprint: self.fingerprint, form, replaced: None })
    }

    /// Stores a section that this process has built. `framed` includes its frame.
    pub(crate) fn store(framed: &[u64], segments: &SegmentStore) -> Result<Arc<Self>, CacheError> {
        let (name, segment) = segments.store(bytemuck::cast_slice(framed))?;
        Ok(Arc::new(Self::new(name, segment)))
    }

    /// Computes the fingerprint of the records, which are of type `type_id`, so that [`State::open`](super::State::open) need not do it.
    pub(crate) fn with_fingerprint(mut self, type_id: TypeId) -> Self {
        self.fingerprint = rows_fingerprint::of_section(self.words(), type_id);
        self
    }

    /// As [`Section::with_fingerprint`], for a fingerprint that this process has computed from the same records.
    pub(super) fn with_known_fingerprint(self, fingerprint: Fingerprint) -> Self {
        Self { fingerprint: Some(fingerprint), ..self }
    }

    /// Returns the fingerprint of the records, if it is known.
    pub(super) fn fingerprint(&self) -> Option<Fingerprint> {
        self.fingerprint
    }

    pub(crate) fn name(&self) -> SectionName {
        self.name
    }

    /// Returns the words of the message, without the frame.
    #[inline]
    pub(crate) fn words(&self) -> &[u64] {
        self.segment.words()
    }

    pub(crate) fn segment(&self) -> &Arc<Segment> {
        &self.segment
    }

    /// Takes the section out of memory, if it is a file.
    pub(super) fn release(&self) {
        self.segment.file().into_iter().for_each(|file| file.release());
    }
}
