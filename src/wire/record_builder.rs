//! Builds records without generated code.

pub(crate) mod copies;

use crate::error::{Classify, ErrorKind};
use crate::schema::{Field, FieldKind, StructDefinition};

use super::limits::{MAX_VALUE_BYTES, MAX_VISITED_WORDS};
use super::pointer::{EMPTY_STRUCT, composite_pointer, composite_tag, list_pointer, struct_pointer};
use super::slot::data_bits;
use super::{ElementSize, StructReader, relocated_pointer};

/// Longest list that the encoding can represent.
const MAX_ELEMENTS: u32 = (1 << 29) - 1;

/// Builds a record without generated code.
///
/// A builder contains one record at a time and can be reused. Its methods return *positions* of structs, lists and pointers in the record: plain
/// numbers, valid until the next call of [`RecordBuilder::root`]. Widths of structs and offsets of fields come from the schema
/// ([`StructDefinition`], [`Field`]).
///
/// Values can be set in any order and replaced. The record is checked against the schema when its [`words`](RecordBuilder::words) are added to a
/// version.
///
/// ```
/// use hollowcast::dynamic::{ElementSize, RecordBuilder};
///
/// // struct Movie { id @0 :UInt32; title @1 :Text; genres @2 :List(Text); }
/// let mut builder = RecordBuilder::new();
/// let movie = builder.root(1, 2)?; // one word of data, two pointers
/// builder.set_bits_at(movie, 0, 32, 42);
/// builder.set_text(builder.pointer(movie, 0), "Alien")?;
/// let genres = builder.init_list(builder.pointer(movie, 1), ElementSize::Pointer, 2)?;
/// builder.set_text(builder.element_pointer(genres, 0), "Horror")?;
/// builder.set_text(builder.element_pointer(genres, 1), "Sci-Fi")?;
/// assert_eq!(builder.reader().text(0)?, Some("Alien"));
/// # Ok::<(), hollowcast::Error>(())
/// ```
#[derive(Clone, Debug, Default)]
pub struct RecordBuilder {
    /// The record, followed by zeros. Clearing them once for a record is faster than for each value.
    words: Vec<u64>,
    len: usize,
}

/// The position of a struct in a [`RecordBuilder`].
#[derive(Clone, Copy, Debug)]
pub struct StructPosition {
    data: u32,
    data_words: u16,
    pointer_words: u16,
}

/// The position of a list in a [`RecordBuilder`].
#[derive(Clone, Copy, Debug)]
pub struct ListPosition {
    start: u32,
    len: u32,
    element: ElementSize,
}

/// The position of a pointer in a [`RecordBuilder`].
#[derive(Clone, Copy, Debug)]
pub struct PointerPosition(u32);

/// A value that is too large for a record.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum RecordBuilderError {
    /// The record, including replaced values, is too large.
    #[error(
        "the record has {found} bytes including replaced values, the limit is {limit}: split it into several records"
    )]
    RecordTooLarge {
        /// Size in bytes.
        found: u64,
        /// Largest size, in bytes.
        limit: u64,
    },
    /// A text or data value is too large.
    #[error("a value has {found} bytes, the limit is {limit}: store it elsewhere and keep its name here")]
    ValueTooLarge {
        /// Size in bytes.
        found: u64,
        /// Largest size, in bytes.
        limit: u64,
    },
    /// A list is too long for the encoding.
    #[error("a list has {found} elements, the limit is {limit}: split it into several lists")]
    TooManyElements {
        /// Number of elements.
        found: u64,
        /// Largest number of elements.
        limit: u64,
    },
}

impl Classify for RecordBuilderError {
    fn kind(&self) -> ErrorKind {
        ErrorKind::Invalid
    }
}

impl RecordBuilder {
    /// Creates a builder without a record.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Begins a new record, whose root struct has these widths in words, and discards the previous one.
    pub fn root(
        &mut self,
        data_words: u16,
        pointer_words: u16,
    ) -> Result<StructPosition, RecordBuilderError> {
        self.words[..self.len].fill(0);
        self.len = 0;
        self.allocate(1)?;
        self.init_struct(PointerPosition(0), data_words, pointer_words)
    }

    /// Returns the record as a message of a single segment. The message is not canonical.
    #[inline]
    #[must_use]
    pub fn words(&self) -> &[u64] {
        &self.words[..self.len]
    }

    /// Returns a reader of the root struct.
    ///
    /// # Panics
    ///
    /// Panics before the first call of [`RecordBuilder::root`].
    #[must_use]
    pub fn reader(&self) -> StructReader<'_> {
        StructReader::root(self.words()).expect("`root` was called")
    }

    /// Sets the stored bits of a data field with a `width` of 1, 8, 16, 32 or 64 bits. `offset` is in units of `width`.
    ///
    /// # Panics
    ///
    /// Panics if the field is beyond the data section, or `bits` has more than `width` bits.
    #[inline]
    pub fn set_bits_at(&mut self, structure: StructPosition, offset: u32, width: u32, bits: u64) {
        let first_bit = u64::from(offset) * u64::from(width);
        assert!(first_bit / 64 < u64::from(structure.data_words), "a field lies within its struct");
        self.write_bits(structure.data, first_bit, width, bits);
    }

    /// Sets a data field to the value with these bits. The default of the field is taken into account.
    ///
    /// # Panics
    ///
    /// Panics if the field is a pointer or a group, is beyond this struct, or is narrower than `bits`.
    pub fn set_bits(&mut self, structure: StructPosition, field: &Field, bits: u64) {
        let FieldKind::Slot { offset, value_type, default } = &field.kind else {
            panic!("a group has no bits of its own")
        };
        let width = data_bits(value_type).expect("a pointer field is set through its pointer");
        if width > 0 {
            self.set_bits_at(structure, *offset, width, bits ^ default.bits());
        }
    }

    /// Makes `field` the active member of its union. Has no effect for a field outside a union.
    ///
    /// `definition` is the struct or group that declares the field.
    ///
    /// # Panics
    ///
    /// Panics if the union is beyond this struct.
    #[inline]
    pub fn select_arm(&mut self, structure: StructPosition, definition: &StructDefinition, field: &Field) {
        if let Some(discriminant) = field.discriminant {
            let offset = definition.discriminant_offset.expect("a struct with a union has a discriminant");
            self.set_bits_at(structure, offset, 16, u64::from(discriminant));
        }
    }

    /// Returns the position of pointer `index` of a struct.
    ///
    /// # Panics
    ///
    /// Panics if the struct has no such pointer.
    #[inline]
    #[must_use]
    pub fn pointer(&self, structure: StructPosition, index: u32) -> PointerPosition {
        assert!(index < u32::from(structure.pointer_words), "a pointer lies within its struct");
        PointerPosition(structure.data + u32::from(structure.data_words) + index)
    }

    /// Sets a pointer to null, so that its value is absent.
    pub fn set_null(&mut self, pointer: PointerPosition) {
        self.words[pointer.0 as usize] = 0;
    }

    /// Sets a text. Its length is limited to 16 MiB.
    #[inline(always)]
    pub fn set_text(&mut self, pointer: PointerPosition, text: &str) -> Result<(), RecordBuilderError> {
        self.set_bytes(pointer, text.as_bytes(), 1)
    }

    /// Sets data. Its length is limited to 16 MiB.
    pub fn set_data(&mut self, pointer: PointerPosition, data: &[u8]) -> Result<(), RecordBuilderError> {
        self.set_bytes(pointer, data, 0)
    }

    #[inline(always)]
    fn set_bytes(
        &mut self,
        pointer: PointerPosition,
        bytes: &[u8],
        zeros: u32,
    ) -> Result<(), RecordBuilderError> {
        if bytes.len() > MAX_VALUE_BYTES as usize {
            let limit = u64::from(MAX_VALUE_BYTES);
            return Err(RecordBuilderError::ValueTooLarge { found: bytes.len() as u64, limit });
        }
        let len = bytes.len() as u32 + zeros;
        let start = self.allocate(len.div_ceil(8).into())?;
        self.words[pointer.0 as usize] =
            relocated_pointer(list_pointer(ElementSize::Byte, len), pointer.0, start);
        bytemuck::cast_slice_mut(&mut self.words[start as usize..])[..bytes.len()].copy_from_slice(bytes);
        Ok(())
    }

    /// Sets a pointer to a new struct with these widths in words.
    #[inline]
    pub fn init_struct(
        &mut self,
        pointer: PointerPosition,
        data_words: u16,
        pointer_words: u16,
    ) -> Result<StructPosition, RecordBuilderError> {
        let data = self.allocate(u64::from(data_words) + u64::from(pointer_words))?;
        self.words[pointer.0 as usize] = match struct_pointer(data_words, pointer_words) {
            0 => EMPTY_STRUCT,
            sized => relocated_pointer(sized, pointer.0, data),
        };
        Ok(StructPosition { data, data_words, pointer_words })
    }

    /// Sets a pointer to a new list of `len` elements.
    pub fn init_list(
        &mut self,
        pointer: PointerPosition,
        element: ElementSize,
        len: u32,
    ) -> Result<ListPosition, RecordBuilderError> {
        if len > MAX_ELEMENTS {
            return Err(RecordBuilderError::TooManyElements {
                found: len.into(),
                limit: MAX_ELEMENTS.into(),
            });
        }
        let room = element.words_for(len);
        let ElementSize::Composite { data_words, pointer_words } = element else {
            let start = self.allocate(room)?;
            self.words[pointer.0 as usize] = relocated_pointer(list_pointer(element, len), pointer.0, start);
            return Ok(ListPosition { start, len, element });
        };
        let tag = self.allocate(room + 1)?;
        self.words[tag as usize] = composite_tag(len, data_words, pointer_words);
        self.words[pointer.0 as usize] = relocated_pointer(composite_pointer(room as u32), pointer.0, tag);
        Ok(ListPosition { start: tag + 1, len, element })
    }

    /// Sets the bits of an element in a list of numbers, bools or enums.
    ///
    /// # Panics
    ///
    /// Panics if there is no such element, the elements are pointers or structs, or `bits` does not fit.
    pub fn set_element(&mut self, list: ListPosition, index: u32, bits: u64) {
        assert!(index < list.len, "an element lies within its list");
        assert!(!matches!(list.element, ElementSize::Pointer | ElementSize::Composite { .. }));
        let width = list.element.bits();
        if width > 0 {
            self.write_bits(list.start, u64::from(index) * u64::from(width), width, bits);
        }
    }

    /// Returns the position of an element in a list of texts, data or lists.
    ///
    /// # Panics
    ///
    /// Panics if there is no such element, or the elements are not pointers.
    #[inline]
    #[must_use]
    pub fn element_pointer(&self, list: ListPosition, index: u32) -> PointerPosition {
        assert!(list.element == ElementSize::Pointer && index < list.len, "an element lies within its list");
        PointerPosition(list.start + index)
    }

    /// Returns the position of a struct in a list of structs.
    ///
    /// # Panics
    ///
    /// Panics if there is no such element, or the elements are not structs.
    #[inline]
    #[must_use]
    pub fn element_struct(&self, list: ListPosition, index: u32) -> StructPosition {
        let ElementSize::Composite { data_words, pointer_words } = list.element else {
            panic!("the elements of this list are not structs")
        };
        assert!(index < list.len, "an element lies within its list");
        let data = list.start + index * (u32::from(data_words) + u32::from(pointer_words));
        StructPosition { data, data_words, pointer_words }
    }

    #[inline]
    fn write_bits(&mut self, section: u32, first_bit: u64, width: u32, bits: u64) {
        let mask = u64::MAX >> (64 - width);
        assert!(bits & !mask == 0, "a value fits its field");
        let word = &mut self.words[section as usize + (first_bit / 64) as usize];
        let shift = first_bit % 64;
        *word = *word & !(mask << shift) | bits << shift;
    }

    #[inline]
    fn allocate(&mut self, words: u64) -> Result<u32, RecordBuilderError> {
        let end = self.len as u64 + words;
        if end > self.words.len() as u64 {
            self.grow(end)?;
        }
        Ok(std::mem::replace(&mut self.len, end as usize) as u32)
    }

    #[cold]
    fn grow(&mut self, end: u64) -> Result<(), RecordBuilderError> {
        if end > MAX_VISITED_WORDS {
            return Err(RecordBuilderError::RecordTooLarge { found: end * 8, limit: MAX_VISITED_WORDS * 8 });
        }
        self.words.resize(end as usize, 0);
        Ok(())
    }
}
