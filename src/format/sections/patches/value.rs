//! The target of a pointer as patches see it: a struct, a list of structs, or bytes.

use super::super::rows::RowWidth;
use crate::wire::{Child, ElementSize, Pointer, StructReader, WireError, subtree};

/// The kinds of a new value. Lists add the element size code of Cap'n Proto, 0 to 7, to [`LIST`].
pub(super) const NULL: u8 = 0;
pub(super) const STRUCT: u8 = 1;
pub(super) const LIST: u8 = 2;
pub(super) const POINTER_LIST: u8 = LIST + 6;
pub(super) const STRUCT_LIST: u8 = LIST + 7;

/// The edits that turn old elements into new ones. They are the lowest two bits of a number; the others count the elements.
pub(super) const KEEP: u64 = 0;
pub(super) const SKIP: u64 = 1;
pub(super) const PATCH: u64 = 2;
pub(super) const INSERT: u64 = 3;

/// A list of pointers has the layout of a list of such structs.
pub(super) const ONE_POINTER: RowWidth = RowWidth { data_words: 0, pointer_words: 1 };

/// The target of a pointer.
#[derive(Clone, Copy)]
pub(super) enum Value<'r> {
    Null,
    Struct(StructReader<'r>),
    /// A list without pointers: its kind, its number of elements, and their bytes.
    Bytes(u8, u32, &'r [u8]),
    /// A list of pointers or structs: its kind, and its elements.
    List(u8, Elements<'r>),
}

impl<'r> Value<'r> {
    /// Follows pointer `index` of `parent`.
    #[inline(always)]
    pub(super) fn at(parent: StructReader<'r>, index: usize) -> Result<Self, WireError> {
        let list = match parent.pointer(index as u32)? {
            Pointer::Null => return Ok(Self::Null),
            Pointer::Struct(structure) => return Ok(Self::Struct(structure)),
            Pointer::List(list) => list,
        };
        let (kind, len) = (LIST + list.element().code() as u8, list.len());
        let width = match list.element() {
            ElementSize::Pointer => ONE_POINTER,
            ElementSize::Composite { data_words, pointer_words } => RowWidth { data_words, pointer_words },
            element => {
                let bytes: &[u8] = bytemuck::cast_slice(list.words());
                return Ok(Self::Bytes(kind, len, &bytes[..bytes_of(element, len as usize)]));
            }
        };
        Ok(Self::List(
            kind,
            Elements { words: parent.segment(), start: list.start(), len: len as usize, width },
        ))
    }

    /// Returns the struct; any other value counts as an empty one.
    #[inline]
    pub(super) fn structure(self) -> StructReader<'r> {
        if let Self::Struct(structure) = self { structure } else { empty() }
    }

    /// Returns the bytes; any other value has none.
    #[inline]
    pub(super) fn bytes(self) -> &'r [u8] {
        if let Self::Bytes(.., bytes) = self { bytes } else { &[] }
    }

    /// Returns the elements; any other value has none.
    #[inline]
    pub(super) fn elements(self) -> Elements<'r> {
        match self {
            Self::List(_, elements) => elements,
            _ => Elements { words: &[], start: 0, len: 0, width: ONE_POINTER },
        }
    }
}

/// The elements of a list of pointers or structs.
#[derive(Clone, Copy)]
pub(super) struct Elements<'r> {
    words: &'r [u64],
    start: u32,
    pub(super) len: usize,
    pub(super) width: RowWidth,
}

impl<'r> Elements<'r> {
    /// Returns the words of `count` elements from `first` on.
    #[inline]
    pub(super) fn words_of(self, first: usize, count: usize) -> &'r [u64] {
        let stride = self.width.words() as usize;
        &self.words[self.start as usize + first * stride..][..count * stride]
    }

    #[inline]
    pub(super) fn get(self, index: usize) -> StructReader<'r> {
        assert!(index < self.len, "element {index} of {}", self.len);
        let widths = u32::from(self.width.data_words) | u32::from(self.width.pointer_words) << 16;
        StructReader::within(self.words, self.start + index as u32 * self.width.words() as u32, widths)
    }
}

/// Returns a struct whose fields are all zero or null.
#[inline]
pub(super) fn empty<'r>() -> StructReader<'r> {
    StructReader::within(&[], 0, 0)
}

pub(super) fn width_of(structure: StructReader<'_>) -> RowWidth {
    RowWidth { data_words: structure.data_words(), pointer_words: structure.pointer_words() }
}

/// Returns everything that pointer `index` of `parent` leads to.
#[inline]
pub(super) fn child(parent: StructReader<'_>, index: usize) -> Result<Child<'_>, WireError> {
    if index >= usize::from(parent.pointer_words()) {
        return Ok(Child::Null);
    }
    subtree(parent.segment(), parent.pointer_at(index as u32))
}

/// Returns the number of bytes of `len` elements.
#[inline]
pub(super) fn bytes_of(element: ElementSize, len: usize) -> usize {
    (len as u64 * u64::from(element.bits())).div_ceil(8) as usize
}

pub(super) fn common_prefix(left: &[u8], right: &[u8]) -> usize {
    left.iter().zip(right).take_while(|(left, right)| left == right).count()
}
