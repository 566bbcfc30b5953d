//! Writes the difference between two records.

use super::super::message::SectionError;
use super::super::rows::RowWidth;
use super::streams::{Field, Outputs};
use super::value::{
    Elements, INSERT, KEEP, NULL, PATCH, SKIP, STRUCT, STRUCT_LIST, Value, child, common_prefix, empty,
    width_of,
};
use crate::wire::{MAX_NESTING, StructReader, WireError};

/// The number of inserted or removed elements in a row that are recognised in the middle of a list.
const LOOK_AHEAD: usize = 16;

/// Writes the patches of records.
pub(super) struct Encoder<'o>(pub(super) &'o mut Outputs);

impl Encoder<'_> {
    /// Writes what turns `old`, or nothing, into `new`.
    pub(super) fn record(
        &mut self,
        width: RowWidth,
        old: Option<StructReader<'_>>,
        new: StructReader<'_>,
    ) -> Result<(), SectionError> {
        if new.data_words() > width.data_words || new.pointer_words() > width.pointer_words {
            let (data_words, pointer_words) = (new.data_words().into(), new.pointer_words().into());
            return Err(SectionError::RecordTooWide { data_words, pointer_words, width });
        }
        Ok(self.structure(Field::RECORD, width, old.unwrap_or_else(empty), new, 0)?)
    }

    /// Writes a bit for each word of `width`, then the words that differ.
    fn structure(
        &mut self,
        field: Field,
        width: RowWidth,
        old: StructReader<'_>,
        new: StructReader<'_>,
        depth: u32,
    ) -> Result<(), WireError> {
        let control = self.0.stream(field.control());
        let mask_at = control.len();
        control.resize(mask_at + width.words().div_ceil(8) as usize, 0);
        let mark = |out: &mut Outputs, word: usize| {
            out.stream(field.control())[mask_at + word / 8] |= 1 << (word % 8);
        };
        let data_words = usize::from(width.data_words);
        for index in 0..data_words {
            let (old, new) = (old.data_word(index as u32), new.data_word(index as u32));
            if old != new {
                mark(self.0, index);
                let field = self.0.fields.data_word(field, index);
                self.word(field, old.to_le_bytes(), new.to_le_bytes());
            }
        }
        for index in 0..usize::from(width.pointer_words) {
            if child(old, index)? != child(new, index)? {
                if depth == MAX_NESTING {
                    return Err(WireError::TooDeep { word: new.start(), limit: MAX_NESTING });
                }
                mark(self.0, data_words + index);
                let field = self.0.fields.pointer(field, index);
                self.value(field, Value::at(old, index)?, Value::at(new, index)?, depth + 1)?;
            }
        }
        Ok(())
    }

    /// Writes a bit for each byte, then the bytes that differ.
    fn word(&mut self, field: Field, old: [u8; 8], new: [u8; 8]) {
        let changed = (0..8).filter(|at| old[*at] != new[*at]);
        self.0.stream(field.control()).push(changed.clone().fold(0, |mask, at| mask | 1 << at));
        self.0.stream(field.values()).extend(changed.map(|at| new[at]));
    }

    fn value(&mut self, field: Field, old: Value<'_>, new: Value<'_>, depth: u32) -> Result<(), WireError> {
        let control = field.control();
        match new {
            Value::Null => self.0.stream(control).push(NULL),
            Value::Struct(new) => {
                self.0.stream(control).push(STRUCT);
                self.width(field, width_of(new));
                self.structure(field, width_of(new), old.structure(), new, depth)?;
            }
            Value::Bytes(kind, len, new) => {
                self.0.stream(control).push(kind);
                self.0.number(control, len.into());
                self.bytes(field, old.bytes(), new);
            }
            Value::List(kind, new) => {
                self.0.stream(control).push(kind);
                self.0.number(control, new.len as u64);
                if kind == STRUCT_LIST {
                    self.width(field, new.width);
                }
                if new.width.words() > 0 {
                    self.elements(field, old.elements(), new, depth)?;
                }
            }
        }
        Ok(())
    }

    fn width(&mut self, field: Field, width: RowWidth) {
        self.0.number(field.control(), width.data_words.into());
        self.0.number(field.control(), width.pointer_words.into());
    }

    /// Writes how many bytes stay at the beginning and at the end, then those in between.
    fn bytes(&mut self, field: Field, old: &[u8], new: &[u8]) {
        let prefix = common_prefix(old, new);
        let ends = old[prefix..].iter().rev().zip(new[prefix..].iter().rev());
        let suffix = ends.take_while(|(old, new)| old == new).count();
        if !old.is_empty() {
            self.0.number(field.control(), prefix as u64);
            self.0.number(field.control(), suffix as u64);
        }
        self.0.stream(field.values()).extend_from_slice(&new[prefix..new.len() - suffix]);
    }

    /// Writes edits until all new elements are accounted for.
    fn elements(
        &mut self,
        field: Field,
        old: Elements<'_>,
        new: Elements<'_>,
        depth: u32,
    ) -> Result<(), WireError> {
        let is_same = |from: usize, to: usize| is_equal(old.get(from), new.get(to));
        let suffix =
            (1..=old.len.min(new.len)).take_while(|back| is_same(old.len - back, new.len - back)).count();
        let (old_end, new_end) = (old.len - suffix, new.len - suffix);
        let (mut from, mut to) = (0, 0);
        while to < new.len {
            let (old_left, new_left) = (old_end - from, new_end - to);
            let kept = (0..old_left.min(new_left)).take_while(|at| is_same(from + at, to + at)).count();
            let (edit, count) = match (old_left, new_left) {
                (0, 0) => (KEEP, suffix),
                (0, _) => (INSERT, new_left),
                (_, 0) => (SKIP, old_left),
                _ if kept > 0 => (KEEP, kept),
                _ => {
                    let near = |left: usize| 1..left.min(LOOK_AHEAD + 1);
                    let skipped =
                        near(old_left).find(|ahead| is_same(from + ahead, to)).map(|count| (SKIP, count));
                    let inserted = || {
                        near(new_left).find(|ahead| is_same(from, to + ahead)).map(|count| (INSERT, count))
                    };
                    skipped.or_else(inserted).unwrap_or((PATCH, 1))
                }
            };
            self.0.number(field.values(), (count as u64) << 2 | edit);
            if matches!(edit, PATCH | INSERT) {
                for at in 0..count {
                    let before = if edit == PATCH { old.get(from + at) } else { empty() };
                    self.structure(field, new.width, before, new.get(to + at), depth)?;
                }
            }
            from += if edit == INSERT { 0 } else { count };
            to += if edit == SKIP { 0 } else { count };
        }
        Ok(())
    }
}

/// Tells whether two structs of any widths have the same content.
fn is_equal(old: StructReader<'_>, new: StructReader<'_>) -> bool {
    let mut words = 0..u32::from(old.data_words().max(new.data_words()));
    let mut pointers = 0..usize::from(old.pointer_words().max(new.pointer_words()));
    words.all(|index| old.data_word(index) == new.data_word(index))
        && pointers
            .all(|index| matches!((child(old, index), child(new, index)), (Ok(old), Ok(new)) if old == new))
}
