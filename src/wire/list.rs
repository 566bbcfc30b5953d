//! Reads lists in place.

use super::pointer::{Shape, Target, byte_list};
use super::{Pointer, StructReader, WireError};

/// The size of the elements of a list.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum ElementSize {
    /// No bits: the list has only a length.
    Void,
    /// A single bit; the first element is the lowest bit of the first byte.
    Bit,
    /// 8 bits. Texts and data are lists of bytes.
    Byte,
    /// 16 bits.
    TwoBytes,
    /// 32 bits.
    FourBytes,
    /// 64 bits.
    EightBytes,
    /// A pointer.
    Pointer,
    /// A struct. All structs of a list have the same widths and follow a tag word.
    Composite {
        /// Data words of each struct.
        data_words: u16,
        /// Pointer words of each struct.
        pointer_words: u16,
    },
}

impl ElementSize {
    /// Returns the element size of a list of this shape.
    fn of(shape: Shape) -> Self {
        match shape.code() {
            0 => Self::Void,
            1 => Self::Bit,
            2 => Self::Byte,
            3 => Self::TwoBytes,
            4 => Self::FourBytes,
            5 => Self::EightBytes,
            6 => Self::Pointer,
            _ => Self::Composite {
                data_words: shape.widths() as u16,
                pointer_words: (shape.widths() >> 16) as u16,
            },
        }
    }

    /// Returns the number of words of `len` elements by the size code of a list pointer. Not for lists of structs.
    #[inline]
    pub(crate) fn words_by_code(code: u64, len: u32) -> u64 {
        const BITS: [u64; 8] = [0, 1, 8, 16, 32, 64, 64, 0];
        (u64::from(len) * BITS[(code & 7) as usize]).div_ceil(64)
    }

    /// Returns the size code of a list pointer.
    pub(crate) fn code(self) -> u64 {
        match self {
            Self::Void => 0,
            Self::Bit => 1,
            Self::Byte => 2,
            Self::TwoBytes => 3,
            Self::FourBytes => 4,
            Self::EightBytes => 5,
            Self::Pointer => 6,
            Self::Composite { .. } => 7,
        }
    }

    /// Returns the number of bits of an element.
    #[inline]
    #[must_use]
    pub fn bits(self) -> u32 {
        match self {
            Self::Void => 0,
            Self::Bit => 1,
            Self::Byte => 8,
            Self::TwoBytes => 16,
            Self::FourBytes => 32,
            Self::EightBytes | Self::Pointer => 64,
            Self::Composite { data_words, pointer_words } => {
                64 * (u32::from(data_words) + u32::from(pointer_words))
            }
        }
    }

    /// Returns the number of words of `len` elements, without a tag.
    #[inline]
    #[must_use]
    pub fn words_for(self, len: u32) -> u64 {
        (u64::from(len) * u64::from(self.bits())).div_ceil(64)
    }

    /// Returns the name of such elements in error messages.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Void => "void elements",
            Self::Bit => "bits",
            Self::Byte => "bytes",
            Self::TwoBytes => "2-byte elements",
            Self::FourBytes => "4-byte elements",
            Self::EightBytes => "8-byte elements",
            Self::Pointer => "pointers",
            Self::Composite { .. } => "structs",
        }
    }
}

/// A list within a slice of words. Its bounds have been checked.
#[derive(Clone, Copy, Debug)]
pub struct ListReader<'a> {
    words: &'a [u64],
    start: u32,
    len: u32,
    shape: Shape,
}

impl<'a> ListReader<'a> {
    /// Creates a reader for the target of a pointer within `words`.
    #[inline]
    pub(super) fn within(words: &'a [u64], target: Target) -> Self {
        Self { words, start: target.start, len: target.len, shape: target.shape }
    }

    /// Returns the number of elements.
    #[inline]
    #[must_use]
    pub fn len(self) -> u32 {
        self.len
    }

    /// Returns whether the list has no elements.
    #[inline]
    #[must_use]
    pub fn is_empty(self) -> bool {
        self.len == 0
    }

    /// Returns the size of the elements.
    #[inline]
    #[must_use]
    pub fn element(self) -> ElementSize {
        ElementSize::of(self.shape)
    }

    /// Returns the position of the first element in words. The tag of a list of structs precedes it.
    #[inline]
    #[must_use]
    pub fn start(self) -> u32 {
        self.start
    }

    /// Returns the words of the elements, without a tag.
    #[inline]
    #[must_use]
    pub fn words(self) -> &'a [u64] {
        let size = if self.shape.is_composite() {
            u64::from(self.len) * u64::from(self.stride())
        } else {
            ElementSize::words_by_code(self.shape.code(), self.len)
        };
        &self.words[self.start as usize..][..size as usize]
    }

    /// Returns the number of words of each struct in a list of structs.
    #[inline]
    fn stride(self) -> u32 {
        (self.shape.widths() & 0xFFFF) + (self.shape.widths() >> 16)
    }

    /// Returns this list if its elements have the size `expected`. Structs may have any widths.
    #[inline]
    pub fn expect(self, expected: ElementSize) -> Result<Self, WireError> {
        if expected.code() == self.shape.code() { Ok(self) } else { Err(self.wrong_element(expected)) }
    }

    #[cold]
    fn wrong_element(self, expected: ElementSize) -> WireError {
        WireError::WrongElement { word: self.start, expected: expected.name(), found: self.element().name() }
    }

    #[cold]
    fn no_such_element(self, index: u32) -> WireError {
        WireError::NoSuchElement { word: self.start, len: self.len, index }
    }

    /// Returns the stored bits of the element at `index`; 0 beyond the end, and for pointers and structs.
    #[inline]
    #[must_use]
    pub fn bits(self, index: u32) -> u64 {
        let width = match self.element() {
            ElementSize::Void | ElementSize::Pointer | ElementSize::Composite { .. } => return 0,
            data => data.bits(),
        };
        if index >= self.len {
            return 0;
        }
        let first_bit = u64::from(index) * u64::from(width);
        let word = self.words[self.start as usize + (first_bit / 64) as usize];
        (word >> (first_bit % 64)) & (u64::MAX >> (64 - width))
    }

    /// Follows the pointer at `index` in a list of pointers.
    #[inline]
    pub fn pointer(self, index: u32) -> Result<Pointer<'a>, WireError> {
        self.expect(ElementSize::Pointer)?;
        if index >= self.len {
            return Err(self.no_such_element(index));
        }
        Pointer::at(self.words, self.start + index)
    }

    /// As [`StructReader::byte_list`], for an element of a list of pointers.
    #[inline(always)]
    pub(crate) fn byte_list(self, index: u32) -> Option<(&'a [u64], u32)> {
        let is_pointer = self.shape.code() == ElementSize::Pointer.code() && index < self.len;
        byte_list(self.words, is_pointer.then(|| self.start + index)?)
    }

    /// Returns the struct at `index` in a list of structs.
    #[inline]
    pub fn structure(self, index: u32) -> Result<StructReader<'a>, WireError> {
        if !self.shape.is_composite() {
            return Err(self.wrong_element(ElementSize::Composite { data_words: 0, pointer_words: 0 }));
        }
        if index >= self.len {
            return Err(self.no_such_element(index));
        }
        Ok(self.struct_within(index))
    }

    /// Returns the struct at `index`, which must exist, in a list of structs.
    #[inline]
    pub(super) fn struct_within(self, index: u32) -> StructReader<'a> {
        StructReader::within(self.words, self.start + index * self.stride(), self.shape.widths())
    }

    /// Returns all words of the segment.
    #[inline]
    pub(crate) fn segment(self) -> &'a [u64] {
        self.words
    }

    /// Returns the elements of a list of 8-byte elements.
    #[inline]
    pub fn u64s(self) -> Result<&'a [u64], WireError> {
        self.expect(ElementSize::EightBytes)?;
        Ok(self.words())
    }

    /// Returns the elements of a list of numbers, or `None` if they have another width than `N`.
    #[inline]
    pub(crate) fn numbers<N: bytemuck::Pod>(self) -> Option<&'a [N]> {
        let is_data = !matches!(self.element(), ElementSize::Pointer | ElementSize::Composite { .. });
        (is_data && self.element().bits() as usize == 8 * size_of::<N>())
            .then(|| &bytemuck::cast_slice(self.words())[..self.len as usize])
    }

    /// Returns the bytes of data, or of any other list of bytes.
    #[inline]
    pub fn data(self) -> Result<&'a [u8], WireError> {
        if self.shape != Shape::BYTES {
            return Err(self.wrong_element(ElementSize::Byte));
        }
        Ok(&bytemuck::cast_slice(&self.words[self.start as usize..])[..self.len as usize])
    }

    /// Returns the bytes of a text without its terminating zero byte. They may be invalid UTF-8.
    #[inline]
    pub fn text_bytes(self) -> Result<&'a [u8], WireError> {
        match self.data()?.split_last() {
            Some((0, text)) => Ok(text),
            last => Err(WireError::Unterminated { word: self.start, found: last.map(|(byte, _)| *byte) }),
        }
    }

    /// Returns a text. Fails if it has no terminating zero byte or is not valid UTF-8.
    #[inline]
    pub fn text(self) -> Result<&'a str, WireError> {
        std::str::from_utf8(self.text_bytes()?)
            .map_err(|error| WireError::NotUtf8 { word: self.start, valid_bytes: error.valid_up_to() as u32 })
    }
}
