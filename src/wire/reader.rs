//! Reads structs and pointers in place.
//!
//! Fields beyond the width of a struct read as zero or null, because records that are older than a field have no space for it. Stored bits are
//! combined with the default by XOR, so zero is the default.

use super::pointer::{addressable, byte_list, out_of_bounds, target};
use super::{ListReader, WireError};

/// The target of a pointer.
#[derive(Clone, Copy, Debug)]
pub enum Pointer<'a> {
    /// The value is absent.
    Null,
    /// A struct.
    Struct(StructReader<'a>),
    /// A list, text or data.
    List(ListReader<'a>),
}

impl<'a> Pointer<'a> {
    /// Follows the pointer in word `at`. Fails for far pointers and capabilities.
    #[inline]
    pub fn at(words: &'a [u64], at: u32) -> Result<Self, WireError> {
        if i64::from(at) >= addressable(words) {
            return Err(out_of_bounds(words, at, "pointer", i64::from(at), i64::from(at) + 1));
        }
        Self::within(words, at)
    }

    /// Follows the pointer in word `at`, which must exist.
    #[inline]
    fn within(words: &'a [u64], at: u32) -> Result<Self, WireError> {
        let target = target(words, at)?;
        Ok(if target.shape.is_struct() {
            Self::Struct(StructReader::within(words, target.start, target.shape.widths()))
        } else if target.shape.is_list() {
            Self::List(ListReader::within(words, target))
        } else {
            Self::Null
        })
    }

    /// Returns the struct, or `None` for null.
    #[inline]
    pub fn structure(self) -> Result<Option<StructReader<'a>>, WireError> {
        match self {
            Self::Null => Ok(None),
            Self::Struct(structure) => Ok(Some(structure)),
            Self::List(list) => Err(wrong_kind(list.start(), "a struct", "a list")),
        }
    }

    /// Returns the list, or `None` for null.
    #[inline]
    pub fn list(self) -> Result<Option<ListReader<'a>>, WireError> {
        match self {
            Self::Null => Ok(None),
            Self::List(list) => Ok(Some(list)),
            Self::Struct(structure) => Err(wrong_kind(structure.start(), "a list", "a struct")),
        }
    }

    /// Returns the text, or `None` for null. Fails if it has no terminating zero byte or is not valid UTF-8.
    #[inline]
    pub fn text(self) -> Result<Option<&'a str>, WireError> {
        self.list()?.map(ListReader::text).transpose()
    }

    /// Returns the data, or `None` for null.
    #[inline]
    pub fn data(self) -> Result<Option<&'a [u8]>, WireError> {
        self.list()?.map(ListReader::data).transpose()
    }
}

#[cold]
fn wrong_kind(word: u32, expected: &'static str, found: &'static str) -> WireError {
    WireError::WrongKind { word, expected, found }
}

/// A struct within a slice of words. Its bounds have been checked.
#[derive(Clone, Copy, Debug)]
pub struct StructReader<'a> {
    words: &'a [u64],
    data: u32,
    /// The widths as in the upper half of a struct pointer.
    widths: u32,
}

impl<'a> StructReader<'a> {
    /// Returns the root struct of a message whose root pointer is word 0. Fails if it is null.
    #[inline]
    pub fn root(words: &'a [u64]) -> Result<Self, WireError> {
        Pointer::at(words, 0)?.structure()?.ok_or_else(|| wrong_kind(0, "a pointer to a struct", "null"))
    }

    /// Returns the struct with these widths whose data section begins at word `data`, such as a row of a segment.
    #[inline]
    pub fn at(words: &'a [u64], data: u32, data_words: u16, pointer_words: u16) -> Result<Self, WireError> {
        let end = i64::from(data) + i64::from(data_words) + i64::from(pointer_words);
        if end > addressable(words) {
            return Err(out_of_bounds(words, data, "struct", i64::from(data), end));
        }
        Ok(Self::within(words, data, u32::from(data_words) | u32::from(pointer_words) << 16))
    }

    /// Creates a reader without checking its bounds. `widths` are as in the upper half of a struct pointer.
    #[inline]
    pub(crate) fn within(words: &'a [u64], data: u32, widths: u32) -> Self {
        Self { words, data, widths }
    }

    /// Returns the width of the data section in words.
    #[inline]
    #[must_use]
    pub fn data_words(self) -> u16 {
        self.widths as u16
    }

    /// Returns the width of the pointer section in words.
    #[inline]
    #[must_use]
    pub fn pointer_words(self) -> u16 {
        (self.widths >> 16) as u16
    }

    /// Returns the position of the data section in words.
    #[inline]
    #[must_use]
    pub fn start(self) -> u32 {
        self.data
    }

    /// Returns all words of the segment.
    #[inline]
    pub(crate) fn segment(self) -> &'a [u64] {
        self.words
    }

    /// Returns the data section.
    #[inline]
    #[must_use]
    pub fn data_section(self) -> &'a [u64] {
        &self.words[self.data as usize..][..usize::from(self.data_words())]
    }

    /// Returns the words of the pointer section.
    #[inline]
    #[must_use]
    pub fn pointer_section(self) -> &'a [u64] {
        &self.words[self.data as usize + usize::from(self.data_words())..]
            [..usize::from(self.pointer_words())]
    }

    /// Returns word `index` of the data section; 0 beyond its width.
    #[inline]
    #[must_use]
    pub fn data_word(self, index: u32) -> u64 {
        if index < (self.widths & 0xFFFF) { self.words[(self.data + index) as usize] } else { 0 }
    }

    /// Returns the 64 bits at `offset`, in units of 8 bytes.
    #[inline]
    #[must_use]
    pub fn u64(self, offset: u32) -> u64 {
        self.data_word(offset)
    }

    /// Returns the 32 bits at `offset`, in units of 4 bytes.
    #[inline]
    #[must_use]
    pub fn u32(self, offset: u32) -> u32 {
        (self.data_word(offset / 2) >> (offset % 2 * 32)) as u32
    }

    /// Returns the 16 bits at `offset`, in units of 2 bytes.
    #[inline]
    #[must_use]
    pub fn u16(self, offset: u32) -> u16 {
        (self.data_word(offset / 4) >> (offset % 4 * 16)) as u16
    }

    /// Returns the byte at `offset`.
    #[inline]
    #[must_use]
    pub fn u8(self, offset: u32) -> u8 {
        (self.data_word(offset / 8) >> (offset % 8 * 8)) as u8
    }

    /// Returns the bit at `offset`.
    #[inline]
    #[must_use]
    pub fn bool(self, offset: u32) -> bool {
        self.data_word(offset / 64) >> (offset % 64) & 1 == 1
    }

    /// Returns the `width` bits (1, 8, 16, 32 or 64) at `offset`, in units of `width`.
    #[inline]
    #[must_use]
    pub fn bits(self, offset: u32, width: u32) -> u64 {
        let first_bit = u64::from(offset) * u64::from(width);
        (self.data_word((first_bit / 64) as u32) >> (first_bit % 64)) & (u64::MAX >> (64 - width))
    }

    /// Follows pointer `index`, which is null beyond the width.
    #[inline]
    pub fn pointer(self, index: u32) -> Result<Pointer<'a>, WireError> {
        if index >= (self.widths >> 16) {
            return Ok(Pointer::Null);
        }
        Pointer::within(self.words, self.pointer_at(index))
    }

    /// Returns the position of pointer `index` in words.
    #[inline]
    pub(crate) fn pointer_at(self, index: u32) -> u32 {
        self.data + (self.widths & 0xFFFF) + index
    }

    /// Returns the struct at pointer `index`, or `None` for null.
    #[inline]
    pub fn structure(self, index: u32) -> Result<Option<StructReader<'a>>, WireError> {
        self.pointer(index)?.structure()
    }

    /// Returns the list at pointer `index`, or `None` for null.
    #[inline]
    pub fn list(self, index: u32) -> Result<Option<ListReader<'a>>, WireError> {
        self.pointer(index)?.list()
    }

    /// Returns the text at pointer `index`, or `None` for null.
    #[inline]
    pub fn text(self, index: u32) -> Result<Option<&'a str>, WireError> {
        self.pointer(index)?.text()
    }

    /// Returns the words and the number of bytes of the text or data at pointer `index`. `None` for any other pointer.
    #[inline(always)]
    pub(crate) fn byte_list(self, index: u32) -> Option<(&'a [u64], u32)> {
        byte_list(self.words, (index < self.widths >> 16).then(|| self.pointer_at(index))?)
    }

    /// Returns the text at pointer `index` with few instructions, or `None` if it is null or malformed.
    #[cfg(feature = "derive")]
    #[inline(always)]
    pub(crate) fn valid_text(self, index: u32) -> Option<&'a str> {
        str::from_utf8(self.terminated_bytes(index)?).ok()
    }

    /// As [`StructReader::text_bytes`] with fewer instructions, but `None` also stands for a malformed text.
    #[inline(always)]
    pub(super) fn terminated_bytes(self, index: u32) -> Option<&'a [u8]> {
        let (words, len) = self.byte_list(index)?;
        bytemuck::cast_slice(words).get(..len as usize)?.strip_suffix(&[0_u8])
    }

    /// Returns the bytes of the text at pointer `index`, or `None` for null. They may be invalid UTF-8.
    #[inline]
    pub fn text_bytes(self, index: u32) -> Result<Option<&'a [u8]>, WireError> {
        self.list(index)?.map(ListReader::text_bytes).transpose()
    }

    /// Returns the data at pointer `index`, or `None` for null.
    #[inline]
    pub fn data(self, index: u32) -> Result<Option<&'a [u8]>, WireError> {
        self.pointer(index)?.data()
    }
}
