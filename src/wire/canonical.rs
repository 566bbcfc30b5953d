//! Canonical copies: equal records have equal words.
//!
//! Cap'n Proto's canonical form is a single segment: the root pointer, then every object in preorder without gaps. The trailing zero words and
//! null pointers of structs are cut, in a list of structs down to the widest element.
//!
//! Without the schema, inactive union members would be copied too: equal records would have different words, and deleted values would be
//! published. [`CopyPlans`] therefore copies by the schema, and refuses data that the schema does not know. A field that a newer schema adds
//! to one union member cannot be detected if its bits belong to another member in this schema.
//!
//! Keeps semantics 4 (a record that does not fit the schema or the limits is refused by type and field) and
//! semantics 30 (null and empty differ).

use std::borrow::Cow;

use crate::schema::{Logical, StructIndex};

use super::copy_error::{CopyError, CopyProblem, CopyResult, Failure};
use super::limits::{MAX_NESTING, MAX_RECORD_BYTES, MAX_RECORD_WORDS, MAX_VALUE_BYTES, MAX_VISITED_WORDS};
use super::measure::{Widths, live_field};
use super::order::Choice;
use super::plan::{CopyPlans, Elements, Pointee, StructPlan};
use super::pointer::{
    EMPTY_STRUCT, byte_list, composite_pointer, composite_tag, distance, list_pointer, struct_pointer,
};
use super::{ElementSize, ListReader, Pointer, StructReader, relocated_pointer};

impl CopyPlans {
    /// Appends the canonical message of a record to `out`, beginning with the root pointer.
    ///
    /// `structure` is the record's struct in the schema of these plans. `source` may be narrower than the schema says. `out` is unchanged
    /// after an error.
    pub fn copy(
        &self,
        structure: StructIndex,
        source: StructReader<'_>,
        out: &mut Vec<u64>,
    ) -> Result<(), CopyError> {
        let base = out.len();
        let mut copied = self.copy_once(structure, source, out);
        if self.has_collections && matches!(copied, Ok(true)) {
            // Sets and maps were sorted by the spelling in the source.
            let respelled = out.split_off(base);
            let source = StructReader::root(&respelled).map_err(Failure::new);
            copied = source.and_then(|source| self.copy_once(structure, source, out));
        }
        copied.map(drop).map_err(|failure| {
            out.truncate(base);
            failure.in_type(&self.structs[structure.0 as usize].name)
        })
    }

    /// Copies a record. Returns whether a labelled text got another spelling.
    #[inline]
    fn copy_once(
        &self,
        structure: StructIndex,
        source: StructReader<'_>,
        out: &mut Vec<u64>,
    ) -> CopyResult<bool> {
        let base = out.len();
        out.push(0);
        let mut copier =
            Copier { plans: &self.structs, out, base, visits_left: MAX_VISITED_WORDS, has_respelled: false };
        copier.structure(0, structure, source, 1).map(|()| copier.has_respelled)
    }
}

/// The copy of one record. Positions are counted in words from the root pointer.
pub(super) struct Copier<'p, 'o> {
    pub(super) plans: &'p [StructPlan],
    pub(super) out: &'o mut Vec<u64>,
    pub(super) base: usize,
    pub(super) visits_left: u64,
    pub(super) has_respelled: bool,
}

impl<'p> Copier<'p, '_> {
    fn plan(&self, structure: StructIndex) -> &'p StructPlan {
        &self.plans[structure.0 as usize]
    }

    /// Copies a struct with everything it points to, and sets the pointer at `at`.
    pub(super) fn structure(
        &mut self,
        at: u32,
        structure: StructIndex,
        source: StructReader<'_>,
        depth: u32,
    ) -> CopyResult<()> {
        let plan = self.plan(structure);
        self.visit(1, width_of(source))?;
        let mut widths = Widths::default();
        plan.measure(source, &mut widths)?;
        let start = self.allocate(u64::from(widths.words()))?;
        self.out[self.base + at as usize] = match struct_pointer(widths.data, widths.pointers) {
            0 => EMPTY_STRUCT,
            sized => relocated_pointer(sized, at, start),
        };
        self.data_section(plan, source, start, widths);
        self.pointer_section(plan, source, start + u32::from(widths.data), widths, depth)
    }

    fn data_section(&mut self, plan: &StructPlan, source: StructReader<'_>, start: u32, widths: Widths) {
        let start = self.base + start as usize;
        plan.write(source, widths, &mut self.out[start..start + usize::from(widths.data)]);
    }

    fn pointer_section(
        &mut self,
        plan: &StructPlan,
        source: StructReader<'_>,
        start: u32,
        widths: Widths,
        depth: u32,
    ) -> CopyResult<()> {
        if plan.has_only_texts && depth < MAX_NESTING && self.adjacent_texts(source, start, widths).is_some()
        {
            return Ok(());
        }
        let pointers = source.pointer_section().iter().zip(&plan.slots).take(usize::from(widths.pointers));
        for (index, (pointer, fields)) in (0..).zip(pointers) {
            if *pointer == 0 {
                continue;
            }
            if let Some(field) = live_field(fields, source) {
                let (words, from) = (source.segment(), source.pointer_at(index));
                if self.tidy_text(start + index, &field.pointee, words, from, depth).is_some() {
                    continue;
                }
                self.pointee(start + index, &field.pointee, words, from, depth + 1)
                    .map_err(|failure| failure.in_field(&field.name))?;
            }
        }
        Ok(())
    }

    /// Copies the target of the pointer in word `from` of `words`, and sets the pointer at `at`.
    fn pointee(
        &mut self,
        at: u32,
        pointee: &Pointee,
        words: &[u64],
        from: u32,
        depth: u32,
    ) -> CopyResult<()> {
        if depth > MAX_NESTING {
            return Err(Failure::new(CopyProblem::TooDeep { limit: MAX_NESTING }));
        }
        if let Pointee::Struct(structure) = pointee {
            return match Pointer::at(words, from).and_then(Pointer::structure).map_err(Failure::new)? {
                Some(source) => self.structure(at, *structure, source, depth),
                None => Ok(()),
            };
        }
        let Some(list) = Pointer::at(words, from).and_then(Pointer::list).map_err(Failure::new)? else {
            return Ok(());
        };
        match pointee {
            Pointee::Text => self.text(at, list),
            Pointee::Data => self.value(at, list, list.len()),
            Pointee::LabelledText(label) => self.labelled_text(at, label, list),
            Pointee::LabelledData(label) => {
                label.check_length(list.len() as usize).map_err(Failure::new)?;
                self.value(at, list, list.len())
            }
            Pointee::List(elements) => self.list(at, elements, list, Choice::All(list.len()), depth),
            Pointee::Collection(elements, order) => self.collection(at, elements, order, list, depth),
            Pointee::Struct(_) => unreachable!("structs were copied above"),
        }
    }

    /// Copies a valid text that is padded with zeros, as most values are. Leaves all others, and their errors, to [`Copier::pointee`].
    #[inline(always)]
    fn tidy_text(&mut self, at: u32, pointee: &Pointee, words: &[u64], from: u32, depth: u32) -> Option<()> {
        if !matches!(pointee, Pointee::Text) || depth >= MAX_NESTING {
            return None;
        }
        let start = self.out.len() - self.base;
        let (text, len) = padded_text(words, from, start)?;
        self.append_texts(text, 1)?;
        self.point_to_list(at, ElementSize::Byte, len, start as u32);
        Some(())
    }

    /// Copies all texts of a struct at once, if they are [tidy](Copier::tidy_text) and follow each other, as in the rows of a table.
    ///
    /// Otherwise it appends nothing, and the pointers from `start` on must be set again.
    #[inline]
    fn adjacent_texts(&mut self, source: StructReader<'_>, start: u32, widths: Widths) -> Option<()> {
        let (words, target) = (source.segment(), self.out.len() - self.base);
        let (mut first, mut length, mut count) = (None, 0, 0);
        for (index, pointer) in (0..u32::from(widths.pointers)).zip(source.pointer_section()) {
            if *pointer == 0 {
                continue;
            }
            let from = source.pointer_at(index);
            let (text, len) = padded_text(words, from, target + length)?;
            let position = (i64::from(from) + 1 + distance(*pointer)) as usize;
            if position != *first.get_or_insert(position) + length {
                return None;
            }
            self.point_to_list(start + index, ElementSize::Byte, len, (target + length) as u32);
            (length, count) = (length + text.len(), count + 1);
        }
        first.map_or(Some(()), |first| self.append_texts(&words[first..first + length], count))
    }

    /// Appends `count` padded texts if they are UTF-8. Each ends with a zero, so no character spans two.
    #[inline(always)]
    fn append_texts(&mut self, texts: &[u64], count: u64) -> Option<()> {
        let is_ascii = texts.iter().fold(0, |all, word| all | word) & 0x8080_8080_8080_8080 == 0;
        let is_valid = is_ascii || str::from_utf8(bytemuck::cast_slice(texts)).is_ok();
        self.visits_left = self.visits_left.checked_sub(count).filter(|_| is_valid)?;
        self.out.extend_from_slice(texts);
        Some(())
    }

    fn text(&mut self, at: u32, text: ListReader<'_>) -> CopyResult<()> {
        let bytes = text.text().map_err(Failure::new)?.len() as u32;
        self.value(at, text, bytes)
    }

    /// Copies a text in the spelling of its label.
    fn labelled_text(&mut self, at: u32, label: &Logical, list: ListReader<'_>) -> CopyResult<()> {
        let text = list.text().map_err(Failure::new)?;
        check_size(text.len() as u32)?;
        let Cow::Owned(spelling) = label.normalized(text).map_err(Failure::new)? else {
            return self.plain(at, ElementSize::Byte, list);
        };
        self.visit(1, list.words().len() as u64)?;
        let length = spelling.len() as u32 + 1;
        let start = self.allocate(length.div_ceil(8).into())?;
        let bytes: &mut [u8] = bytemuck::cast_slice_mut(&mut self.out[self.base + start as usize..]);
        bytes[..spelling.len()].copy_from_slice(spelling.as_bytes());
        self.point_to_list(at, ElementSize::Byte, length, start);
        self.has_respelled = true;
        Ok(())
    }

    /// Copies text or data with a value of `bytes` bytes.
    fn value(&mut self, at: u32, list: ListReader<'_>, bytes: u32) -> CopyResult<()> {
        check_size(bytes)?;
        self.plain(at, ElementSize::Byte, list)
    }

    /// Copies the selected elements of a list.
    pub(super) fn list(
        &mut self,
        at: u32,
        elements: &Elements,
        list: ListReader<'_>,
        chosen: Choice<'_>,
        depth: u32,
    ) -> CopyResult<()> {
        match elements {
            Elements::Plain(element) => self.data(at, *element, list, chosen),
            Elements::Enum(enumerants) => self.enums(at, *enumerants, list, chosen),
            Elements::Labelled(value_type, label) => {
                let list = list.expect(ElementSize::EightBytes).map_err(Failure::new)?;
                for index in 0..list.len() {
                    let checked = label.check_number(value_type, list.bits(index));
                    checked.map_err(|error| Failure::new(error).in_element(index))?;
                }
                self.data(at, ElementSize::EightBytes, list, chosen)
            }
            Elements::Pointers(pointee) => self.pointers(at, pointee, list, chosen, depth),
            Elements::Structs(structure) => self.structs(at, *structure, list, chosen, depth),
        }
    }

    /// Copies elements without pointers.
    fn data(
        &mut self,
        at: u32,
        element: ElementSize,
        list: ListReader<'_>,
        chosen: Choice<'_>,
    ) -> CopyResult<()> {
        if matches!(chosen, Choice::All(_)) {
            return self.plain(at, element, list);
        }
        let width = element.bits();
        let start = self.allocate(element.words_for(chosen.len()))?;
        for (to, index) in chosen.iter() {
            let first_bit = u64::from(to) * u64::from(width);
            let word = self.base + start as usize + (first_bit / 64) as usize;
            self.out[word] |= list.bits(index) << (first_bit % 64);
        }
        self.point_to_list(at, element, chosen.len(), start);
        Ok(())
    }

    /// Copies all elements of a list without pointers.
    fn plain(&mut self, at: u32, element: ElementSize, list: ListReader<'_>) -> CopyResult<()> {
        let list = list.expect(element).map_err(Failure::new)?;
        self.visit(if element == ElementSize::Void { u64::from(list.len()) } else { 1 }, 0)?;
        let words = list.words();
        let start = self.next_position(words.len() as u64)?;
        self.out.extend_from_slice(words);
        let used_bits = u64::from(list.len()) * u64::from(element.bits()) % 64;
        if let (Some(last), 1..) = (self.out.last_mut(), used_bits) {
            *last &= u64::MAX >> (64 - used_bits);
        }
        self.point_to_list(at, element, list.len(), start);
        Ok(())
    }

    fn enums(
        &mut self,
        at: u32,
        enumerants: u32,
        list: ListReader<'_>,
        chosen: Choice<'_>,
    ) -> CopyResult<()> {
        let list = list.expect(ElementSize::TwoBytes).map_err(Failure::new)?;
        for index in 0..list.len() {
            let found = list.bits(index) as u16;
            if u32::from(found) >= enumerants {
                return Err(
                    Failure::new(CopyProblem::UnknownEnumerant { found, enumerants }).in_element(index)
                );
            }
        }
        self.data(at, ElementSize::TwoBytes, list, chosen)
    }

    fn pointers(
        &mut self,
        at: u32,
        pointee: &Pointee,
        list: ListReader<'_>,
        chosen: Choice<'_>,
        depth: u32,
    ) -> CopyResult<()> {
        let list = list.expect(ElementSize::Pointer).map_err(Failure::new)?;
        self.visit(1, u64::from(list.len()))?;
        let start = self.allocate(u64::from(chosen.len()))?;
        self.point_to_list(at, ElementSize::Pointer, chosen.len(), start);
        for (to, index) in chosen.iter() {
            let (words, from) = (list.segment(), list.start() + index);
            if self.tidy_text(start + to, pointee, words, from, depth).is_some() {
                continue;
            }
            self.pointee(start + to, pointee, words, from, depth + 1)
                .map_err(|failure| failure.in_element(index))?;
        }
        Ok(())
    }

    fn point_to_list(&mut self, at: u32, element: ElementSize, len: u32, start: u32) {
        self.out[self.base + at as usize] = relocated_pointer(list_pointer(element, len), at, start);
    }

    /// Copies a list of structs, all as wide as the widest one.
    fn structs(
        &mut self,
        at: u32,
        structure: StructIndex,
        list: ListReader<'_>,
        chosen: Choice<'_>,
        depth: u32,
    ) -> CopyResult<()> {
        let list =
            list.expect(ElementSize::Composite { data_words: 0, pointer_words: 0 }).map_err(Failure::new)?;
        let plan = self.plan(structure);
        self.visit(u64::from(list.len()) + 1, list.words().len() as u64)?;
        // Elements that are not selected equal a selected one, so they do not change the widths.
        let widths = measure_elements(plan, list)?;
        let room = u64::from(chosen.len()) * u64::from(widths.words());
        let tag = self.next_position(room + 1)?;
        self.out.push(composite_tag(chosen.len(), widths.data, widths.pointers));
        self.out[self.base + at as usize] = relocated_pointer(composite_pointer(room as u32), at, tag);
        let is_whole = matches!(chosen, Choice::All(_)) && room == list.words().len() as u64;
        if widths.pointers == 0 && plan.is_plain && is_whole {
            self.out.extend_from_slice(list.words());
            return Ok(());
        }
        self.out.resize(self.out.len() + room as usize, 0);
        for (to, index) in chosen.iter() {
            let source = list.struct_within(index);
            self.data_section(plan, source, tag + 1 + to * widths.words(), widths);
        }
        for (to, index) in chosen.iter().filter(|_| widths.pointers > 0) {
            let (source, start) =
                (list.struct_within(index), tag + 1 + to * widths.words() + u32::from(widths.data));
            self.pointer_section(plan, source, start, widths, depth)
                .map_err(|failure| failure.in_element(index))?;
        }
        Ok(())
    }

    /// Counts `nodes` values and the words that they occupy in the source against the limit.
    pub(super) fn visit(&mut self, nodes: u64, words: u64) -> CopyResult<()> {
        match self.visits_left.checked_sub(nodes + words) {
            Some(left) => self.visits_left = left,
            None => return Err(Failure::new(CopyProblem::TooManyVisits { limit: MAX_VISITED_WORDS })),
        }
        Ok(())
    }

    /// Appends `words` zero words and returns the position of the first one.
    fn allocate(&mut self, words: u64) -> CopyResult<u32> {
        let start = self.next_position(words)?;
        self.out.resize(self.out.len() + words as usize, 0);
        Ok(start)
    }

    /// Returns the position at which `words` more words begin, if the record may become so large.
    fn next_position(&self, words: u64) -> CopyResult<u32> {
        let start = (self.out.len() - self.base) as u64;
        let end = start + words;
        if end > MAX_RECORD_WORDS {
            let problem = CopyProblem::RecordTooLarge { found: end * 8, limit: MAX_RECORD_BYTES };
            return Err(Failure::new(problem));
        }
        Ok(start as u32)
    }
}

/// Returns the words and the length of the text that word `from` points to, if it is padded with zeros and within the limits at position `target`.
#[inline(always)]
fn padded_text(words: &[u64], from: u32, target: usize) -> Option<(&[u64], u32)> {
    let (text, len) = byte_list(words, from)?;
    let bytes = len.checked_sub(1)?;
    let fits = bytes <= MAX_VALUE_BYTES && (target + text.len()) as u64 <= MAX_RECORD_WORDS;
    (fits && text.last()? >> (bytes % 8 * 8) == 0).then_some((text, len))
}

fn check_size(bytes: u32) -> CopyResult<()> {
    if bytes > MAX_VALUE_BYTES {
        let (found, limit) = (bytes.into(), MAX_VALUE_BYTES.into());
        return Err(Failure::new(CopyProblem::ValueTooLarge { found, limit }));
    }
    Ok(())
}

fn width_of(source: StructReader<'_>) -> u64 {
    u64::from(source.data_words()) + u64::from(source.pointer_words())
}

fn measure_elements(plan: &StructPlan, list: ListReader<'_>) -> CopyResult<Widths> {
    let mut widths = Widths::default();
    for index in 0..list.len() {
        let element = list.struct_within(index);
        plan.measure(element, &mut widths).map_err(|failure| failure.in_element(index))?;
        // No later element can be wider, or refused.
        if u64::from(widths.words()) == width_of(element) && plan.accepts_any_bits {
            break;
        }
    }
    Ok(widths)
}
