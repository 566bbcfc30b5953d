//! The buffer of an unpacked row, and the choice of its pointers.

use capnp::message::{Reader, ReaderOptions, ReaderSegments};
use capnp::traits::{IntoInternalStructReader, OwnedStruct};

use super::unpack::pointer_to;
use crate::segment::AnyRecord;
use crate::wire::{Child, EMPTY_STRUCT, StructReader, WireError, struct_pointer, subtree, without_zeros};

/// The pointers of a row that are unpacked. The others are null.
#[derive(Clone, Debug)]
pub struct Wanted(Option<Vec<bool>>);

impl Wanted {
    /// The whole record.
    pub const ALL: Self = Self(None);
    /// Only the data words.
    pub const NONE: Self = Self(Some(Vec::new()));

    /// Chooses the pointers with these indexes.
    #[must_use]
    pub fn only(pointers: impl IntoIterator<Item = u16>) -> Self {
        let mut chosen = Vec::new();
        for pointer in pointers.into_iter().map(usize::from) {
            chosen.resize(chosen.len().max(pointer + 1), false);
            chosen[pointer] = true;
        }
        Self(Some(chosen))
    }

    /// Tells whether the pointer with this index is unpacked.
    #[inline]
    #[must_use]
    pub fn contains(&self, pointer: u16) -> bool {
        self.0.as_ref().is_none_or(|chosen| chosen.get(usize::from(pointer)) == Some(&true))
    }

    /// Returns an index from which on no pointer is wanted.
    #[inline]
    pub(super) fn end(&self) -> usize {
        self.0.as_ref().map_or(usize::MAX, Vec::len)
    }
}

/// A buffer for one row. It grows to the largest one, and then allocates no more.
pub struct UnpackedRow(Reader<Message>);

#[derive(Default)]
struct Message {
    /// The message, and room for longer ones.
    room: Vec<u64>,
    length: usize,
}

impl Message {
    #[inline]
    fn words(&self) -> &[u64] {
        if self.length == 0 { &[EMPTY_STRUCT] } else { &self.room[..self.length] }
    }

    #[inline]
    fn into_reader(self) -> Reader<Self> {
        // A row may be read any number of times.
        Reader::new(self, ReaderOptions { traversal_limit_in_words: None, ..ReaderOptions::new() })
    }
}

impl ReaderSegments for Message {
    #[inline]
    fn get_segment(&self, id: u32) -> Option<&[u8]> {
        (id == 0).then(|| bytemuck::cast_slice(self.words()))
    }
}

impl UnpackedRow {
    /// Returns the message: the root pointer, the row at its full width, and its subtrees in preorder.
    #[inline]
    #[must_use]
    pub fn words(&self) -> &[u64] {
        self.0.get_segments().words()
    }

    /// Returns a reader of the row's words.
    #[inline]
    #[must_use]
    pub fn reader(&self) -> StructReader<'_> {
        Self::reader_of(self.words())
    }

    /// As [`UnpackedRow::reader`], for a copy of [`UnpackedRow::words`].
    #[inline]
    pub(crate) fn reader_of(words: &[u64]) -> StructReader<'_> {
        StructReader::within(words, 1, (words[0] >> 32) as u32)
    }

    /// Returns the canonical message of a whole row whose subtrees are canonical. It may be built in `scratch`.
    ///
    /// Unlike [`gather`](crate::wire::gather), this neither walks nor checks the subtrees, which are in order already.
    #[inline]
    pub(crate) fn canonical<'r>(&'r self, scratch: &'r mut Vec<u64>) -> &'r [u64] {
        let (row, words) = (self.reader(), self.words());
        let (data, pointers) = (without_zeros(row.data_section()), without_zeros(row.pointer_section()));
        let subtrees = 1 + row.data_section().len() + row.pointer_section().len();
        if 1 + data.len() + pointers.len() == subtrees {
            return words;
        }
        // Each null pointer that is cut off brings the subtrees one word closer.
        let closer = ((row.pointer_section().len() - pointers.len()) as u64) << 2;
        let moved =
            |pointer: &u64| if matches!(*pointer, 0 | EMPTY_STRUCT) { *pointer } else { pointer - closer };
        scratch.clear();
        scratch.push(pointer_to(struct_pointer(data.len() as u16, pointers.len() as u16), 0, 1));
        scratch.extend_from_slice(data);
        scratch.extend(pointers.iter().map(moved));
        scratch.extend_from_slice(&words[subtrees..]);
        scratch
    }

    /// Returns the row as the generated reader of `T`, which must be the type of the record.
    #[inline]
    #[must_use]
    pub fn typed<T: OwnedStruct>(&self) -> T::Reader<'_> {
        let root = self.0.get_root::<<AnyRecord as OwnedStruct>::Reader<'_>>();
        root.expect("the root is a struct within the message").into_internal_struct_reader().into()
    }

    /// Replaces the row by the record that stands for a damaged one.
    pub(crate) fn mark_as_damaged(&mut self) {
        let room = StructReader::damaged().segment().to_vec();
        self.0 = Message { length: room.len(), room }.into_reader();
    }

    /// Copies a plain row, with the same result as if it were unpacked.
    pub fn copy(&mut self, row: StructReader<'_>, wanted: &Wanted) -> Result<(), WireError> {
        self.fill(|out| {
            out.clear();
            out.push(pointer_to(struct_pointer(row.data_words(), row.pointer_words()), 0, 1));
            out.extend_from_slice(row.data_section());
            let first = out.len();
            out.resize(first + usize::from(row.pointer_words()), 0);
            for index in (0..row.pointer_words()).filter(|index| wanted.contains(*index)) {
                let (at, start) = (first + usize::from(index), out.len());
                out[at] = match subtree(row.segment(), row.pointer_at(index.into()))? {
                    Child::Null => 0,
                    Child::EmptyStruct => EMPTY_STRUCT,
                    Child::Subtree(subtree) => {
                        out.extend_from_slice(subtree.words());
                        subtree.pointer_from(at as u32, start as u32)
                    }
                };
            }
            Ok(out.len())
        })
        .map(drop)
    }

    /// Replaces the row. `write` returns the length of its message. After an error, the row is an empty struct.
    #[inline(always)]
    pub(super) fn fill<E>(
        &mut self,
        write: impl FnOnce(&mut Vec<u64>) -> Result<usize, E>,
    ) -> Result<usize, E> {
        let mut room = std::mem::take(self).0.into_segments().room;
        let written = write(&mut room);
        self.0 = Message { room, length: *written.as_ref().unwrap_or(&0) }.into_reader();
        written
    }
}

impl Default for UnpackedRow {
    #[inline]
    fn default() -> Self {
        Self(Message::default().into_reader())
    }
}

impl std::fmt::Debug for UnpackedRow {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "UnpackedRow {{ words: {} }}", self.words().len())
    }
}
