//! Sections in memory. The only module with unsafe code.
//!
//! A **section** is one Cap'n Proto message with a single segment, in stream framing: a frame word `{u32 0, u32 words}`, then the message. A
//! [`Segment`] keeps a section on the heap or maps it from a file. It never changes, so that threads share it without a lock.
//!
//! There are two ways to read a segment. [`Segment::words`] returns the message for accessors that check bounds themselves. [`RecordList`] returns
//! Cap'n Proto readers without following the pointers to the list again. Cap'n Proto's read limiter is not used, as all threads would share its
//! counter.
//!
//! # Safety
//!
//! The proofs in this module rely on two facts:
//!
//! 1. **Readers do not trust the bytes.** Each pointer is checked against the bounds of the message before it is followed. Damaged bytes cause an
//!    error or a wrong value, but no access outside of the message. A nesting limit ends cycles.
//! 2. **The memory of a segment never changes.** A segment owns its heap memory. Files of the state directory are complete before they are mapped;
//!    afterwards they are only renamed or unlinked, never written or truncated. Other programs must not write to the state directory, and its
//!    permissions keep other users out.
#![allow(unsafe_code)]
#![deny(unsafe_op_in_unsafe_fn, clippy::undocumented_unsafe_blocks)]

use std::fs::{File, Metadata};
use std::io;
use std::mem::MaybeUninit;
use std::os::unix::fs::MetadataExt;
use std::ptr::NonNull;
use std::sync::Arc;

use capnp::private::arena::ReaderArena;
use capnp::private::layout::PointerReader;
use capnp::struct_list;
use capnp::traits::{FromPointerReader, IntoInternalStructReader, OwnedStruct};

#[forbid(unsafe_code)]
mod block_sums;
#[forbid(unsafe_code)]
mod error;
#[forbid(unsafe_code)]
mod mapped_file;
mod system;
#[forbid(unsafe_code)]
mod word_buffer;
#[forbid(unsafe_code)]
mod words;

pub(crate) use error::SegmentError;
pub(crate) use mapped_file::{MappedFile, release_file};
pub(crate) use system::{MappedWords, exit_status, map_range, prefetch};
use system::{map_file, populate, resident_bytes};

pub(crate) use word_buffer::WordBuffer;
pub(crate) use word_buffer::{map_zeros, short_lived_bytes};
pub(crate) use words::Words;

#[cfg(target_endian = "big")]
compile_error!("sections are little-endian and read in place: big-endian machines are not supported");

/// Bytes of a word.
const WORD_BYTES: usize = 8;
/// Length of the shortest section: the frame and a root pointer.
const SHORTEST_SECTION_BYTES: u64 = 16;
/// The smallest page size of supported machines.
const PAGE_BYTES: usize = 4096;
/// Maximum nesting of pointers. Records have at most 60 levels; the list and the root of the section are above them.
const NESTING_LIMIT: i32 = 64;

enum Memory {
    Heap(WordBuffer),
    File(Arc<MappedFile>, Stamp),
}

/// The inode, length and time of modification of a file.
#[derive(PartialEq, Eq)]
struct Stamp(u64, u64, i64, i64);

impl Stamp {
    fn of(file: &Metadata) -> Self {
        Self(file.ino(), file.len(), file.mtime(), file.mtime_nsec())
    }
}

impl Memory {
    fn words(&self) -> &[u64] {
        match self {
            Self::Heap(words) => words,
            Self::File(file, _) => bytemuck::cast_slice(&file.map),
        }
    }
}

/// An immutable section in memory.
///
/// Dropping it frees or unmaps the memory, which takes milliseconds for a gigabyte, and releases the lock of a mapped file.
pub struct Segment {
    /// The first word of the message, after the frame.
    start: NonNull<u64>,
    /// Number of words in the message, at least 1.
    length: u32,
    memory: Memory,
}

// SAFETY: `start` points into `memory`, which the segment owns and which is `Send`. No other value frees or writes that memory (fact 2).
unsafe impl Send for Segment {}
// SAFETY: methods that take `&Segment` only read, and the memory never changes (fact 2), so threads can read it at the same time.
unsafe impl Sync for Segment {}

impl Segment {
    /// Creates a segment from the first `bytes` bytes of `words`: a section with its frame.
    ///
    /// # Errors
    /// [`SegmentError::Length`] and [`SegmentError::Frame`] if the bytes are not a section.
    pub fn heap(words: impl Into<WordBuffer>, bytes: u64) -> Result<Self, SegmentError> {
        Self::new(Memory::Heap(words.into()), bytes)
    }

    /// Maps a file. A shared lock on the file lasts as long as the segment.
    ///
    /// The file must be complete and must never be written or truncated again.
    ///
    /// # Errors
    /// [`SegmentError::Length`] and [`SegmentError::Frame`] if the file is not a section, [`SegmentError::Mapping`] if it cannot be mapped.
    pub(crate) fn mapped(file: File) -> Result<Self, SegmentError> {
        let failed = |source| SegmentError::Mapping { source };
        let stamp = Stamp::of(&file.metadata().map_err(failed)?);
        let map = map_file(&file).map_err(failed)?;
        let bytes = map.len() as u64;
        Self::new(Memory::File(Arc::new(MappedFile::new(map, file)), stamp), bytes)
    }

    fn new(memory: Memory, bytes: u64) -> Result<Self, SegmentError> {
        if bytes < SHORTEST_SECTION_BYTES || !bytes.is_multiple_of(WORD_BYTES as u64) {
            return Err(SegmentError::Length { bytes });
        }
        let section = &memory.words()[..bytes as usize / WORD_BYTES];
        let (frame, message) = (section[0], &section[1..]);
        let (segments, words) = ((frame & 0xFFFF_FFFF) + 1, (frame >> 32) as u32);
        if segments != 1 || u64::from(words) != message.len() as u64 {
            return Err(SegmentError::Frame { segments, words, expected_words: message.len() as u64 });
        }
        let start = NonNull::from(message).cast::<u64>();
        Ok(Self { start, length: words, memory })
    }

    /// Returns the words of the message, without the frame.
    #[must_use]
    #[inline]
    pub fn words(&self) -> &[u64] {
        // SAFETY: `new` took `start` and `length` from a slice of `memory`. That slice is valid as long as `self`, because `memory` is only dropped
        // with `self`, and moving a `WordBuffer` or `Mmap` does not move its words. It never changes (fact 2).
        unsafe { std::slice::from_raw_parts(self.start.as_ptr(), self.length as usize) }
    }

    /// Returns the section with its frame. The hash of these bytes names the section.
    #[must_use]
    pub fn section_bytes(&self) -> &[u8] {
        bytemuck::cast_slice(&self.memory.words()[..=self.length as usize])
    }

    /// Tells whether the section is mapped from a file.
    #[must_use]
    pub fn is_mapped_file(&self) -> bool {
        matches!(self.memory, Memory::File(..))
    }

    /// Returns the file, unless the section is on the heap.
    pub(crate) fn file(&self) -> Option<&Arc<MappedFile>> {
        let Memory::File(file, _) = &self.memory else { return None };
        Some(file)
    }

    /// Returns the bytes of the section that are in memory, in whole pages for a file.
    pub(crate) fn resident_bytes(&self) -> u64 {
        self.file().and_then(|file| resident_bytes(&file.map)).unwrap_or(self.section_bytes().len()) as u64
    }

    /// Tells whether nobody has truncated or written its file, against the rules of the state directory. Reads no byte of it.
    pub(crate) fn is_intact(&self) -> bool {
        let Some(mapped) = self.file() else { return true };
        mapped.file.metadata().is_ok_and(|found| self.is_mapped_from(&found))
    }

    /// Tells whether the file was found to have lost its hash. Reads no byte of it.
    pub(crate) fn is_damaged(&self) -> bool {
        self.file().is_some_and(|file| file.is_damaged())
    }

    /// As [`MappedFile::is_part_intact`], for a slice of the section. A section on the heap is always intact.
    pub(crate) fn is_part_intact<T>(&self, part: &[T]) -> bool {
        part.is_empty() || self.file().is_none_or(|file| file.is_part_intact(part))
    }

    /// Tells whether `file` is the mapped one, and unchanged.
    pub(crate) fn is_mapped_from(&self, file: &Metadata) -> bool {
        matches!(&self.memory, Memory::File(_, stamp) if *stamp == Stamp::of(file))
    }

    /// Reads a mapped section into memory, so that lookups do not wait for the disk. Takes about 10 ms a gigabyte if the page cache has it already.
    ///
    /// # Errors
    /// [`SegmentError::Mapping`] if the file cannot be read.
    pub fn prefault(&self) -> Result<(), SegmentError> {
        let Some(file) = self.file() else { return Ok(()) };
        file.read_ahead();
        match populate(&file.map) {
            // The system cannot populate a mapping: Linux can since 5.14.
            Err(error) if error.kind() == io::ErrorKind::InvalidInput => {
                for word in self.words().iter().step_by(PAGE_BYTES / WORD_BYTES) {
                    std::hint::black_box(*word);
                }
                Ok(())
            }
            populated => populated.map_err(|source| SegmentError::Mapping { source }),
        }
    }

    /// Returns the list in pointer field `field` of the root.
    fn list(&self, field: u16) -> capnp::Result<struct_list::Reader<'_, AnyRecord>> {
        let root = PointerReader::get_root_from_arena(self)?.get_struct(None)?;
        FromPointerReader::get_from_pointer(&root.get_pointer_field(usize::from(field)), None)
    }

    /// Returns the offset of `address` in the message. For an address before the message, the difference wraps to a value after its end.
    #[inline]
    fn offset_of(&self, address: *const u8) -> usize {
        address.addr().wrapping_sub(self.start.as_ptr().addr())
    }

    #[inline]
    fn message_length_bytes(&self) -> usize {
        self.length as usize * WORD_BYTES
    }
}

impl std::fmt::Debug for Segment {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let is_mapped_file = self.is_mapped_file();
        write!(out, "Segment {{ words: {}, is_mapped_file: {is_mapped_file} }}", self.length)
    }
}

#[cold]
fn out_of_bounds() -> capnp::Error {
    capnp::Error::from_kind(capnp::ErrorKind::MessageContainsOutOfBoundsPointer)
}

#[cold]
fn no_such_segment(id: u32) -> capnp::Error {
    capnp::Error::from_kind(capnp::ErrorKind::InvalidSegmentId(id))
}

// SAFETY: readers of `capnp` rely on three properties.
// - `get_segment` returns memory that is 8-byte aligned, readable and constant as long as `&self`: the message, by the proof of `words`.
// - `check_offset` returns `Ok` only for addresses in the message or at its end. `contains_interval` returns `Ok` only if the whole interval is in
//   the message. Both compare integers: an address before the message has an offset after its end, and is refused.
// - Only segment 0 exists. All methods refuse other ids, so that a far pointer cannot leave the message.
unsafe impl ReaderArena for Segment {
    #[inline]
    fn get_segment(&self, id: u32) -> capnp::Result<(*const u8, u32)> {
        if id == 0 { Ok((self.start.as_ptr().cast(), self.length)) } else { Err(no_such_segment(id)) }
    }

    #[inline]
    unsafe fn check_offset(
        &self,
        id: u32,
        start: *const u8,
        offset_in_words: i32,
    ) -> capnp::Result<*const u8> {
        let offset_bytes = offset_in_words as isize * WORD_BYTES.cast_signed();
        let target = self.offset_of(start).wrapping_add_signed(offset_bytes);
        if id == 0 && target <= self.message_length_bytes() {
            Ok(start.wrapping_offset(offset_bytes))
        } else {
            Err(out_of_bounds())
        }
    }

    #[inline]
    fn contains_interval(&self, id: u32, start: *const u8, size_in_words: usize) -> capnp::Result<()> {
        let (offset, length) = (self.offset_of(start), self.message_length_bytes());
        if id == 0 && offset <= length && size_in_words <= (length - offset) / WORD_BYTES {
            Ok(())
        } else {
            Err(out_of_bounds())
        }
    }

    /// Counts nothing: all readers of all threads would write to the same counter.
    #[inline]
    fn amplified_read(&self, _virtual_amount: u64) -> capnp::Result<()> {
        Ok(())
    }

    #[inline]
    fn nesting_limit(&self) -> i32 {
        NESTING_LIMIT
    }

    #[inline]
    fn size_in_words(&self) -> usize {
        self.length as usize
    }
}

/// A placeholder for the struct type of a list. Only the untyped reader inside of its reader is used.
pub(crate) type AnyRecord = capnp::schema_capnp::field::Owned;

/// A list of records in a segment. The list is located and checked once, so that access to a record needs only arithmetic.
pub(crate) struct RecordList {
    /// Contains references to `segment`. They dangle while `self` is dropped after its segment was freed, which is undefined behaviour for plain
    /// references even if nobody uses them, but not inside of `MaybeUninit`.
    list: MaybeUninit<struct_list::Reader<'static, AnyRecord>>,
    segment: Arc<Segment>,
}

// SAFETY: `list` contains addresses in the memory of `segment` and a reference to `segment`, which is `Sync`. The `Arc` keeps both valid on any
// thread.
unsafe impl Send for RecordList {}
// SAFETY: methods that take `&RecordList` only read `list` and `segment`, which never change.
unsafe impl Sync for RecordList {}

impl RecordList {
    /// Locates the list in pointer field `list_field` of the root. A null pointer is an empty list.
    ///
    /// # Errors
    /// An error of Cap'n Proto if the field does not point to a list of structs in the message.
    pub(crate) fn new(segment: Arc<Segment>, list_field: u16) -> capnp::Result<Self> {
        // SAFETY: `segment` is moved into `Self` and stays there, so the `Segment` is valid, and at the same address, as long as `Self`. Only `list`
        // uses the reader that is derived from `pinned`, with the lifetime of `&self`. Nobody can get a `&mut Segment`, as `Self` never lends its
        // `Arc` mutably.
        let pinned: &'static Segment = unsafe { &*Arc::as_ptr(&segment) };
        let list = pinned.list(list_field)?;
        Ok(Self { list: MaybeUninit::new(list), segment })
    }

    /// Returns the number of rows, including unused slots.
    #[must_use]
    #[inline]
    pub(crate) fn len(&self) -> u32 {
        self.list().len()
    }

    /// Returns the segment of the list.
    #[must_use]
    #[inline]
    pub(crate) fn segment(&self) -> &Arc<Segment> {
        &self.segment
    }

    /// Returns row `row` as a generated reader of `T`; `None` if there is no such row.
    #[must_use]
    #[inline]
    pub(crate) fn get<T: OwnedStruct>(&self, row: u32) -> Option<T::Reader<'_>> {
        Some(self.list().try_get(row)?.into_internal_struct_reader().into())
    }

    #[inline(always)]
    fn list(&self) -> struct_list::Reader<'_, AnyRecord> {
        // SAFETY: `new` initialised `list`. Its references point to `segment`, which is valid as long as `self`; the return type shortens their
        // lifetime to that of `&self`.
        unsafe { self.list.assume_init() }
    }
}

impl std::fmt::Debug for RecordList {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("RecordList")
            .field("rows", &self.len())
            .field("segment", &self.segment)
            .finish_non_exhaustive()
    }
}

/// Bytes of a segment that every lookup reads. They are available without a branch and without access to the segment itself.
pub(crate) struct SegmentBytes {
    start: NonNull<u8>,
    length: usize,
    segment: Arc<Segment>,
}

// SAFETY: `start` points into the memory of `segment`. The `Arc`, which is `Send` and `Sync`, keeps it valid on any thread.
unsafe impl Send for SegmentBytes {}
// SAFETY: methods that take `&SegmentBytes` only read, and the memory never changes (fact 2).
unsafe impl Sync for SegmentBytes {}

impl SegmentBytes {
    /// Selects the bytes at `range` of the message; `None` if the message is shorter.
    pub(crate) fn new(segment: Arc<Segment>, range: std::ops::Range<usize>) -> Option<Self> {
        let bytes = bytemuck::cast_slice::<u64, u8>(segment.words()).get(range)?;
        Some(Self { start: NonNull::from(bytes).cast(), length: bytes.len(), segment })
    }

    /// Returns the segment, and the index of the first byte in its message.
    pub(crate) fn place(&self) -> (&Segment, usize) {
        (&self.segment, self.start.addr().get() - self.segment.start.addr().get())
    }

    /// Returns the bytes.
    #[inline]
    pub(crate) fn bytes(&self) -> &[u8] {
        // SAFETY: `new` took `start` and `length` from a slice of the message. `segment` keeps that slice valid and at the same address as long as
        // `self`, and it never changes (fact 2).
        unsafe { std::slice::from_raw_parts(self.start.as_ptr(), self.length) }
    }
}

impl std::fmt::Debug for SegmentBytes {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("SegmentBytes")
            .field("length", &self.length)
            .field("segment", &self.segment)
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests;
