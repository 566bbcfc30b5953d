//! A shard whose packed rows come first: from a snapshot, or from the compaction of such a shard.
//!
//! Its plain rows are derived only for programs that read them. They are a computed section like an index, but
//! get no seal before the packed rows have one.

use std::panic::RefUnwindSafe;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use tokio::sync::Notify;

use crate::cache::{CacheError, PendingSeal, SectionName, SegmentStore, unpacking_recipe};
use crate::format::sections::message::SectionError;
use crate::format::sections::packed::{PackedRows, PlainSection};
use crate::format::sections::shard::{ShardRecords, ShardRows};
use crate::segment::Segment;
use crate::state::Section;
use crate::state::plain_reads::PlainReads;
use crate::state::records::PlainRows;
use crate::state::section::Form;

/// The packed rows of a shard, and its plain rows if the host has them.
#[derive(Debug)]
pub(crate) struct PublishedRows {
    packed: Arc<Section>,
    rows: PackedRows,
    /// The size of the plain rows, if it is known.
    plain_bytes: Option<u64>,
    estimated_bytes: u64,
    /// Whether slots and fingerprint are checked only after the base was opened.
    pub(crate) defers_check: bool,
    segments: SegmentStore,
    /// The child of a fork must neither wait for `turn` nor write to the state directory of its parent.
    process: u32,
    /// Locked while the rows are unpacked.
    turn: Mutex<()>,
    unpacked: OnceLock<Unpacked>,
    /// For code that must lend a plain row, although the rows cannot be stored or some are damaged.
    on_heap: OnceLock<PlainRows>,
    has_unreadable_row: AtomicBool,
    has_wrong_hash: AtomicBool,
    watchers: OnceLock<RowWatchers>,
}

/// The tasks of a consumer that wait for news of its packed shards.
#[derive(Clone, Debug)]
pub(crate) struct RowWatchers {
    /// Wakes the refresh that replaces a damaged state.
    pub(crate) repairer: Arc<Notify>,
    /// `None` in a front end, which borrows no records.
    pub(crate) plain_reads: Option<Arc<PlainReads>>,
}

impl RowWatchers {
    /// Tells whether the program has borrowed a record, so that its consumer should switch to plain rows.
    pub(crate) fn is_switch_due(&self) -> bool {
        self.plain_reads.as_ref().is_some_and(|plain_reads| plain_reads.is_switch_due())
    }
}

// Programs read rows within `catch_unwind`. A panic while unpacking leaves at most a temporary file.
impl RefUnwindSafe for PublishedRows {}

#[derive(Debug)]
struct Unpacked {
    rows: PlainRows,
    /// `None` if the section was sealed when it was found.
    seal: Option<PendingSeal>,
}

impl PublishedRows {
    /// Opens `packed`, whose plain form has about `plain_bytes` and belongs into `segments`.
    pub(crate) fn open(
        packed: Arc<Section>,
        plain_bytes: Option<u64>,
        segments: &SegmentStore,
    ) -> Result<Self, SectionError> {
        let rows = PackedRows::open(Arc::clone(packed.segment()))?;
        rows.check_plain_size()?;
        Ok(Self {
            packed,
            estimated_bytes: rows.estimate_plain_bytes(),
            rows,
            plain_bytes,
            defers_check: false,
            segments: segments.clone(),
            process: std::process::id(),
            turn: Mutex::new(()),
            unpacked: OnceLock::new(),
            on_heap: OnceLock::new(),
            has_unreadable_row: AtomicBool::new(false),
            has_wrong_hash: AtomicBool::new(false),
            watchers: OnceLock::new(),
        })
    }

    pub(super) fn report_to(&self, watchers: &RowWatchers) {
        self.watchers.get_or_init(|| watchers.clone());
    }

    /// Returns `None` in the child of a fork, which has no tasks.
    fn watchers(&self) -> Option<&RowWatchers> {
        self.watchers.get().filter(|_| self.process == std::process::id())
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
            && let Some(name) = self.segments.derived_name(unpacking_recipe(self.packed.name()))
            && let Some((segment, seal)) = self.segments.find_sealed_or_not(&name)?
            && let Ok(rows) = open_plain(Arc::new(Section::new(name, segment)))
            && (rows.len(), rows.width()) == (self.rows.len(), self.rows.width())
        {
            self.keep(Unpacked { rows, seal });
        }
        Ok(self.unpacked.get().is_some())
    }

    /// Unpacks the rows, unless that was done. The outer error is one of this host, the inner one is the section's.
    pub(crate) fn unpack(&self) -> Result<Result<(), SectionError>, CacheError> {
        let _turn = self.turn.lock().unwrap_or_else(PoisonError::into_inner);
        if self.reuse_plain()? {
            return Ok(Ok(()));
        }
        let damaged = |place: &str| SectionError::Inconsistent {
            what: "a packed row",
            expected: "one that can be unpacked".to_owned(),
            found: format!("damaged in {place} of section {}", self.packed.name()),
        };
        // Wrong values would otherwise get a right hash of their own.
        if !self.verify_hash() {
            return Ok(Err(damaged("the file")));
        }
        let PlainSection { framed, damaged_slot } = self.plain_section();
        if let Some(slot) = damaged_slot {
            return Ok(Err(damaged(&format!("slot {slot}"))));
        }
        self.store_plain(&framed).map(Ok)
    }

    /// Stores `framed`, which must be the plain form of these rows.
    fn store_plain(&self, framed: &[u64]) -> Result<(), CacheError> {
        let (name, segment, seal) = self.segments.store_unsealed(bytemuck::cast_slice(framed))?;
        self.segments.note_derived(unpacking_recipe(self.packed.name()), name);
        self.keep(Unpacked { rows: open_own(Section::new(name, segment)), seal: Some(seal) });
        Ok(())
    }

    fn keep(&self, unpacked: Unpacked) {
        let _ = self.unpacked.set(unpacked);
        // The seal of the packed rows vouches for their records.
        if let Some(seal) = self.seal()
            && self.segments.state_directory().is_some_and(|directory| directory.has_seal(self.packed.name()))
        {
            seal.seal_if_possible();
        }
    }

    /// Tells whether the file still has its hash. If not, it is removed, and the consumer replaces the state.
    pub(super) fn verify_hash(&self) -> bool {
        if !self.has_wrong_hash() && !self.segments.verify_hash(self.packed.name(), self.packed.segment()) {
            let section = self.packed.name();
            tracing::error!(%section, "packed rows in the state directory are damaged, and will be loaded anew");
            self.has_wrong_hash.store(true, Ordering::Release);
            if let Some(watchers) = self.watchers() {
                watchers.repairer.notify_one();
            }
        }
        !self.has_wrong_hash()
    }

    pub(super) fn has_wrong_hash(&self) -> bool {
        self.has_wrong_hash.load(Ordering::Acquire)
    }

    /// Notes that a row cannot be unpacked. If the hash is right, the check of the snapshot finds the row too.
    pub(super) fn note_unreadable_row(&self) {
        if !self.has_unreadable_row.swap(true, Ordering::Relaxed) {
            self.verify_hash();
        }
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
    pub(crate) fn to_plain(&self) -> Arc<Section> {
        self.plain().section.with_form(Form::UnpackedFrom(self.packed.name()))
    }

    /// Returns about the size of the plain rows.
    pub(crate) fn expected_bytes(&self) -> u64 {
        self.plain_bytes.unwrap_or(self.estimated_bytes)
    }

    /// As [`PublishedRows::expected_bytes`], but the same in all processes, however they have opened the shard.
    pub(in crate::state) fn estimated_bytes(&self) -> u64 {
        self.estimated_bytes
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
    #[inline]
    pub(in crate::state) fn plain(&self) -> &PlainRows {
        self.plain_unless_damaged().unwrap_or_else(|| self.plain_on_heap())
    }

    /// As [`PublishedRows::plain`], but derives nothing from a file with the wrong hash.
    #[inline]
    pub(in crate::state) fn plain_unless_damaged(&self) -> Option<&PlainRows> {
        self.plain_if_present().or_else(|| self.unpack_now())
    }

    #[cold]
    fn unpack_now(&self) -> Option<&PlainRows> {
        if let Some(plain_reads) = self.watchers().and_then(|watchers| watchers.plain_reads.as_ref()) {
            plain_reads.report_borrowed_row();
        }
        if self.on_heap.get().is_none()
            && !self.has_wrong_hash()
            && self.process == std::process::id()
            && let Err(error) = self.unpack()
        {
            tracing::warn!(%error, "the program reads plain rows that cannot be stored, so they stay on the heap");
        }
        self.plain_if_present().or_else(|| (!self.has_wrong_hash()).then(|| self.plain_on_heap()))
    }

    /// Unpacks the rows to the heap for one use. The shard does not keep them.
    pub(in crate::state) fn temporary_plain(&self) -> Arc<Section> {
        Arc::new(on_heap(&self.plain_section().framed))
    }

    fn plain_on_heap(&self) -> &PlainRows {
        self.on_heap.get_or_init(|| open_own(on_heap(&self.plain_section().framed)))
    }

    fn plain_section(&self) -> PlainSection {
        self.rows.to_plain(self.expected_bytes() as usize).expect("`open` has checked the size")
    }
}

fn open_own(section: Section) -> PlainRows {
    open_plain(Arc::new(section)).expect("this process has written the section")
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
