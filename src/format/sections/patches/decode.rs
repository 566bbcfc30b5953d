//! Builds records from their patches and their old rows.

use super::super::message::{SectionError, inconsistent};
use super::super::rows::{RowWidth, RowWriter};
use super::streams::{Field, Inputs};
use super::value::{
    Elements, INSERT, KEEP, LIST, NULL, ONE_POINTER, POINTER_LIST, SKIP, STRUCT, STRUCT_LIST, Value,
    bytes_of, child, empty,
};
use crate::segment::prefetch;
use crate::wire::{
    Child, EMPTY_STRUCT, ElementSize, MAX_NESTING, StructReader, composite_pointer, composite_tag,
    list_pointer, relocated_pointer, struct_pointer,
};

/// Maximum number of elements of a list in Cap'n Proto.
const MAX_ELEMENTS: usize = (1 << 29) - 1;
/// The elements of the lists without pointers, by their size code.
const PLAIN_ELEMENTS: [ElementSize; 6] = [
    ElementSize::Void,
    ElementSize::Bit,
    ElementSize::Byte,
    ElementSize::TwoBytes,
    ElementSize::FourBytes,
    ElementSize::EightBytes,
];

/// Builds one record after the other, in its place in the section.
///
/// Each step reads a byte or adds a word, so the patches and `left` bound time and memory.
pub(super) struct Decoder<'d, 's> {
    pub(super) inputs: &'d mut Inputs<'s>,
    pub(super) rows: &'d mut RowWriter,
    /// The message of the section. It has zeros from `end` on, at least `left` of them.
    pub(super) words: &'d mut [u64],
    pub(super) end: usize,
    /// The number of words that the values of the rows may still take, shared ones included.
    pub(super) left: usize,
}

impl<'s> Decoder<'_, 's> {
    /// Begins to load a row that is built soon.
    #[inline]
    pub(super) fn prefetch(&self, row: u32) {
        self.words.get(self.rows.first_word(row)).into_iter().for_each(prefetch);
    }

    /// Builds the next record in row `row`.
    pub(super) fn record(
        &mut self,
        row: u32,
        width: RowWidth,
        old: Option<StructReader<'_>>,
    ) -> Result<(), SectionError> {
        let (at, old) = (self.rows.first_word(row), old.unwrap_or_else(empty));
        let mask = self.mask(Field::RECORD, width)?;
        self.fill_data(Field::RECORD, at, width, old, mask)?;
        let data_words = usize::from(width.data_words);
        for index in 0..usize::from(width.pointer_words) {
            let (pointer, start) = (at + data_words + index, self.end);
            self.fill_pointer(Field::RECORD, pointer, old, index, is_set(mask, data_words + index), 0)?;
            if let Some(equal) = self.rows.shared(index, self.words, &self.words[start..self.end], start) {
                self.words[start..self.end].fill(0);
                self.end = start;
                self.point(pointer, self.words[pointer], equal);
            }
        }
        Ok(())
    }

    /// Reads a bit for each word of a struct. It is set if the word has changed.
    #[inline(always)]
    fn mask(&mut self, field: Field, width: RowWidth) -> Result<&'s [u8], SectionError> {
        self.inputs.bytes(field.control(), width.words().div_ceil(8) as usize)
    }

    /// Reads the mask of the struct at word `at`, and builds it.
    fn structure(
        &mut self,
        field: Field,
        at: usize,
        width: RowWidth,
        old: StructReader<'_>,
        depth: u32,
    ) -> Result<(), SectionError> {
        let mask = self.mask(field, width)?;
        self.fill(field, at, width, old, mask, depth)
    }

    /// Takes the words whose bit is set in `mask` from the streams, and the others from `old`.
    fn fill(
        &mut self,
        field: Field,
        at: usize,
        width: RowWidth,
        old: StructReader<'_>,
        mask: &[u8],
        depth: u32,
    ) -> Result<(), SectionError> {
        self.fill_data(field, at, width, old, mask)?;
        let data_words = usize::from(width.data_words);
        for index in 0..usize::from(width.pointer_words) {
            let is_changed = is_set(mask, data_words + index);
            self.fill_pointer(field, at + data_words + index, old, index, is_changed, depth)?;
        }
        Ok(())
    }

    #[inline(always)]
    fn fill_data(
        &mut self,
        field: Field,
        at: usize,
        width: RowWidth,
        old: StructReader<'_>,
        mask: &[u8],
    ) -> Result<(), SectionError> {
        for index in 0..usize::from(width.data_words) {
            let mut word = old.data_word(index as u32);
            if is_set(mask, index) {
                let field = self.inputs.fields.data_word(field, index);
                word = self.word(field, word)?;
            }
            self.words[at + index] = word;
        }
        Ok(())
    }

    /// Builds the target of pointer `index` of a struct, which lies in word `pointer`.
    #[inline(always)]
    fn fill_pointer(
        &mut self,
        field: Field,
        pointer: usize,
        old: StructReader<'_>,
        index: usize,
        is_changed: bool,
        depth: u32,
    ) -> Result<(), SectionError> {
        if !is_changed {
            return self.copy(pointer, child(old, index)?);
        }
        if depth == MAX_NESTING {
            return Err(inconsistent(
                "nesting of a patch",
                format!("at most {MAX_NESTING} levels"),
                "deeper",
            ));
        }
        let field = self.inputs.fields.pointer(field, index);
        self.value(field, pointer, Value::at(old, index)?, depth + 1)
    }

    #[inline(always)]
    fn word(&mut self, field: Field, old: u64) -> Result<u64, SectionError> {
        let (mut mask, mut word) = (self.inputs.byte(field.control())?, old);
        // A word that is read right after single bytes were stored in it would wait for them.
        for byte in self.inputs.bytes(field.values(), mask.count_ones() as usize)? {
            let shift = 8 * mask.trailing_zeros();
            word = word & !(0xFF << shift) | u64::from(*byte) << shift;
            mask &= mask - 1;
        }
        Ok(word)
    }

    #[inline(always)]
    fn copy(&mut self, pointer: usize, old: Child<'_>) -> Result<(), SectionError> {
        match old {
            Child::Null => {}
            Child::EmptyStruct => self.words[pointer] = EMPTY_STRUCT,
            Child::Subtree(subtree) => {
                let at = self.allocate(subtree.words().len() as u64)?;
                self.words[at..self.end].copy_from_slice(subtree.words());
                self.words[pointer] = subtree.pointer_from(pointer as u32, at as u32);
            }
        }
        Ok(())
    }

    /// Builds the new target of the pointer in word `pointer`.
    fn value(
        &mut self,
        field: Field,
        pointer: usize,
        old: Value<'_>,
        depth: u32,
    ) -> Result<(), SectionError> {
        match self.inputs.byte(field.control())? {
            NULL => Ok(()),
            STRUCT => {
                let width = self.width(field)?;
                let at = self.allocate_struct(pointer, width)?;
                self.structure(field, at, width, old.structure(), depth)
            }
            kind @ LIST..POINTER_LIST => {
                let element = PLAIN_ELEMENTS[usize::from(kind - LIST)];
                let len = self.inputs.at_most(field.control(), MAX_ELEMENTS)?;
                let at = self.allocate_list(pointer, element, len)?;
                self.bytes(field, at, bytes_of(element, len), old.bytes())
            }
            POINTER_LIST => {
                let len = self.inputs.at_most(field.control(), MAX_ELEMENTS)?;
                let at = self.allocate_list(pointer, ElementSize::Pointer, len)?;
                self.elements(field, at, len, ONE_POINTER, old.elements(), depth)
            }
            STRUCT_LIST => {
                let len = self.inputs.at_most(field.control(), MAX_ELEMENTS)?;
                let width = self.width(field)?;
                let room = len as u64 * width.words();
                let tag = self.allocate(1 + room)?;
                self.words[tag] = composite_tag(len as u32, width.data_words, width.pointer_words);
                self.point(pointer, composite_pointer(room as u32), tag);
                self.elements(field, tag + 1, if room == 0 { 0 } else { len }, width, old.elements(), depth)
            }
            kind => Err(inconsistent("kind of a value in a patch", format!("at most {STRUCT_LIST}"), kind)),
        }
    }

    #[inline(always)]
    fn width(&mut self, field: Field) -> Result<RowWidth, SectionError> {
        let mut words = || self.inputs.at_most(field.control(), u16::MAX.into()).map(|words| words as u16);
        Ok(RowWidth { data_words: words()?, pointer_words: words()? })
    }

    /// Builds `length` bytes from word `at` on.
    fn bytes(&mut self, field: Field, at: usize, length: usize, old: &[u8]) -> Result<(), SectionError> {
        let (mut prefix, mut suffix) = (0, 0);
        if !old.is_empty() {
            prefix = self.inputs.at_most(field.control(), length.min(old.len()))?;
            suffix = self.inputs.at_most(field.control(), length.min(old.len()) - prefix)?;
        }
        let middle = self.inputs.bytes(field.values(), length - prefix - suffix)?;
        let new: &mut [u8] = bytemuck::cast_slice_mut(&mut self.words[at..self.end]);
        new[..prefix].copy_from_slice(&old[..prefix]);
        new[prefix..length - suffix].copy_from_slice(middle);
        new[length - suffix..length].copy_from_slice(&old[old.len() - suffix..]);
        Ok(())
    }

    /// Builds `len` elements from word `at` on.
    fn elements(
        &mut self,
        field: Field,
        at: usize,
        len: usize,
        width: RowWidth,
        old: Elements<'_>,
        depth: u32,
    ) -> Result<(), SectionError> {
        let (mut from, mut to) = (0, 0);
        while to < len {
            let number = self.inputs.number(field.values())?;
            let (edit, count) = (number & 3, number >> 2);
            let taken = if edit == INSERT { 0 } else { count };
            let built = if edit == SKIP { 0 } else { count };
            if taken > (old.len - from) as u64 || built > (len - to) as u64 {
                return Err(inconsistent("number of elements in an edit", "within both lists", count));
            }
            // Unchanged structs without pointers are copied at once.
            if edit == KEEP && width == old.width && width.pointer_words == 0 {
                let words = old.words_of(from, built as usize);
                self.words[at + to * usize::from(width.data_words)..][..words.len()].copy_from_slice(words);
                (from, to) = (from + taken as usize, to + built as usize);
                continue;
            }
            for index in 0..built as usize {
                let at = at + (to + index) * width.words() as usize;
                let before = if edit == INSERT { empty() } else { old.get(from + index) };
                match edit {
                    KEEP => self.fill(field, at, width, before, &[], depth)?,
                    _ => self.structure(field, at, width, before, depth)?,
                }
            }
            (from, to) = (from + taken as usize, to + built as usize);
        }
        Ok(())
    }

    fn allocate_struct(&mut self, pointer: usize, width: RowWidth) -> Result<usize, SectionError> {
        let at = self.allocate(width.words())?;
        match width.words() {
            0 => self.words[pointer] = EMPTY_STRUCT,
            _ => self.point(pointer, struct_pointer(width.data_words, width.pointer_words), at),
        }
        Ok(at)
    }

    #[inline(always)]
    fn allocate_list(
        &mut self,
        pointer: usize,
        element: ElementSize,
        len: usize,
    ) -> Result<usize, SectionError> {
        let at = self.allocate(element.words_for(len as u32))?;
        self.point(pointer, list_pointer(element, len as u32), at);
        Ok(at)
    }

    /// Appends zeros, and returns the position of the first one.
    #[inline(always)]
    fn allocate(&mut self, words: u64) -> Result<usize, SectionError> {
        let at = self.end;
        if words > self.left as u64 {
            return Err(too_many_words());
        }
        self.left -= words as usize;
        self.end += words as usize;
        Ok(at)
    }

    #[inline(always)]
    fn point(&mut self, pointer: usize, shape: u64, target: usize) {
        self.words[pointer] = relocated_pointer(shape, pointer as u32, target as u32);
    }
}

#[inline(always)]
fn is_set(mask: &[u8], word: usize) -> bool {
    mask.get(word / 8).is_some_and(|bits| bits >> (word % 8) & 1 == 1)
}

#[cold]
fn too_many_words() -> SectionError {
    inconsistent("number of expanded words", "that of the section", "higher")
}
