//! The packed rows that a snapshot had, and the plain rows that the host derives from them.
//!
//! The plain rows are a computed section like an index, but they are sealed only together with their snapshot.

use std::panic::RefUnwindSafe;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use crate::cache::{CacheError, PendingSeal, SectionName, SegmentStore, unpacking_recipe};
use crate::format::sections::message::SectionError;
use crate::format::sections::packed::{PackedRows, PlainSection};
use crate::format::sections::shard::{ShardRecords, ShardRows};
use crate::segment::Segment;
use crate::state::Section;
use crate::state::records::PlainRows;
use crate::state::section::Form;

/// The rows of a shard that was published packed.
#[derive(Debug)]
pub(crate) struct PublishedRows {
    packed: Arc<Section>,
    rows: PackedRows,
    expected_bytes: u64,
    segments: SegmentStore,
    /// The child of a fork must neither wait for `turn` nor write to the state directory of its parent.
    process: u32,
    /// Locked while the rows are unpacked.
    turn: Mutex<()>,
    unpacked: OnceLock<Unpacked>,
}

// Programs read rows within `catch_unwind`. A panic while unpacking leaves at most a temporary file.
impl RefUnwindSafe for PublishedRows {}

#[derive(Debug)]
struct Unpacked {
    rows: PlainRows,
    damaged_slot: Option<u32>,
    /// `None` if the section is sealed already, or on the heap.
    seal: Option<PendingSeal>,
}

impl PublishedRows {
    /// Opens `packed`, whose plain form has about `expected_bytes` and belongs into `segments`.
    pub(crate) fn open(
        packed: Arc<Section>,
        expected_bytes: u64,
        segments: &SegmentStore,
    ) -> Result<Self, SectionError> {
        let rows = PackedRows::open(Arc::clone(packed.segment()))?;
        rows.check_plain_size()?;
        let (segments, process) = (segments.clone(), std::process::id());
        Ok(Self {
            packed,
            rows,
            expected_bytes,
            segments,
            process,
            turn: Mutex::new(()),
            unpacked: OnceLock::new(),
        })
    }

    /// Returns the plain form of the packed rows `name`, if a process of the host has unpacked and verified them.
    pub(crate) fn find_plain(
        name: SectionName,
        segments: &SegmentStore,
    ) -> Result<Option<Arc<Section>>, CacheError> {
        let Some(plain) = segments.derived_name(unpacking_recipe(name)) else { return Ok(None) };
        let found = segments.find(&plain)?;
        Ok(found.map(|segment| Section::new(plain, segment).with_form(Form::UnpackedFrom(name))))
    }

    /// Takes the plain rows from the state directory, if it has them. Returns whether they are present now.
    pub(crate) fn reuse_plain(&self) -> Result<bool, CacheError> {
        if self.unpacked.get().is_none()
            && let Some(section) = Self::find_plain(self.packed.name(), &self.segments)?
            && let Ok(rows) = open_plain(section)
            && (rows.len(), rows.width()) == (self.rows.len(), self.rows.width())
        {
            let _ = self.unpacked.set(Unpacked { rows, damaged_slot: None, seal: None });
        }
        Ok(self.unpacked.get().is_some())
    }

    /// Unpacks the rows, unless that was done. The outer error is one of this host, the inner one is the snapshot's.
    pub(crate) fn unpack(&self) -> Result<Result<(), SectionError>, CacheError> {
        let _turn = self.turn.lock().unwrap_or_else(PoisonError::into_inner);
        if !self.reuse_plain()? {
            let PlainSection { framed, damaged_slot } = self.plain_section();
            let (name, segment, seal) = self.segments.store_unsealed(bytemuck::cast_slice(&framed[..]))?;
            if damaged_slot.is_none() {
                self.segments.note_derived(unpacking_recipe(self.packed.name()), name);
            }
            let _ = self.unpacked.set(Unpacked::new(Section::new(name, segment), damaged_slot, Some(seal)));
        }
        Ok(match self.unpacked.get().and_then(|unpacked| unpacked.damaged_slot) {
            None => Ok(()),
            Some(slot) => Err(SectionError::Inconsistent {
                what: "a packed row",
                expected: "one that can be unpacked".to_owned(),
                found: format!("damaged in slot {slot} of section {}", self.packed.name()),
            }),
        })
    }

    /// Returns the seal that the plain rows get when the snapshot was verified.
    pub(crate) fn seal(&self) -> Option<PendingSeal> {
        self.unpacked.get()?.seal.clone()
    }

    /// Returns the rows section for a state whose lookups read packed rows.
    pub(crate) fn into_packed(self) -> Arc<Section> {
        Arc::clone(&self.packed).with_form(Form::Packed(Arc::new(self)))
    }

    /// Returns the rows section for a state with only plain rows.
    pub(crate) fn into_plain(self) -> Arc<Section> {
        self.plain().section.with_form(Form::UnpackedFrom(self.packed.name()))
    }

    /// Returns about the size of the plain rows.
    pub(crate) fn expected_bytes(&self) -> u64 {
        self.expected_bytes
    }

    pub(super) fn packed_section(&self) -> &Arc<Section> {
        &self.packed
    }

    pub(in crate::state) fn rows(&self) -> &PackedRows {
        &self.rows
    }

    pub(in crate::state) fn plain_if_present(&self) -> Option<&PlainRows> {
        self.unpacked.get().map(|unpacked| &unpacked.rows)
    }

    /// Returns the plain rows, or else a section of their width without rows.
    pub(in crate::state) fn plain_or_empty(&self) -> Arc<Section> {
        if let Some(plain) = self.plain_if_present() {
            return Arc::clone(&plain.section);
        }
        let empty = ShardRecords::with_capacity(0).write(self.rows.width(), 0);
        Arc::new(on_heap(&empty.expect("a shard without records can be written").rows))
    }

    /// Returns the plain rows, and unpacks them if necessary. If they cannot be stored, they go to the heap.
    pub(in crate::state) fn plain(&self) -> &PlainRows {
        if self.unpacked.get().is_none()
            && self.process == std::process::id()
            && let Err(error) = self.unpack()
        {
            tracing::warn!(%error, "a scan needs plain rows that cannot be stored, so they stay on the heap");
        }
        let unpacked = self.unpacked.get_or_init(|| {
            let PlainSection { framed, damaged_slot } = self.plain_section();
            Unpacked::new(on_heap(&framed), damaged_slot, None)
        });
        &unpacked.rows
    }

    fn plain_section(&self) -> PlainSection {
        self.rows.to_plain(self.expected_bytes as usize).expect("`open` has checked the size")
    }
}

impl Unpacked {
    fn new(section: Section, damaged_slot: Option<u32>, seal: Option<PendingSeal>) -> Self {
        let rows = open_plain(Arc::new(section)).expect("this process has written the section");
        Self { rows, damaged_slot, seal }
    }
}

fn open_plain(section: Arc<Section>) -> Result<PlainRows, SectionError> {
    let rows = ShardRows::open(section.words())?.rows;
    PlainRows::open(section, rows)
}

fn on_heap(framed: &[u64]) -> Section {
    let segment =
        Segment::heap(framed.to_vec(), size_of_val(framed) as u64).expect("a section has its frame");
    Section::new(SectionName::of(segment.section_bytes()), segment)
}
