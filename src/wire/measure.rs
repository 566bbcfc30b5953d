//! Measures and copies the data of a struct.
//!
//! The canonical widths of a struct must be known before it is written. So [`StructPlan::measure`] first checks discriminants, enum values and
//! unknown fields, and finds the last active word that is not zero. [`StructPlan::write`] then copies the active bits.

use super::StructReader;
use super::copy_error::{CopyProblem, CopyResult, Failure};
use super::plan::{EnumField, LabelledNumber, Members, Optional, PointerField, StructPlan, UnionPlan};

/// The widths of a struct in canonical form, in words.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Widths {
    pub(super) data: u16,
    pub(super) pointers: u16,
    /// Whether a measured struct may have data in inactive union members.
    needs_masks: bool,
}

impl Widths {
    /// Returns the number of words of a struct with these widths.
    pub(super) fn words(self) -> u32 {
        u32::from(self.data) + u32::from(self.pointers)
    }
}

impl StructPlan {
    /// Raises `widths` to the canonical widths of `source`. Fails if its data section does not fit the schema.
    #[inline]
    pub(super) fn measure(&self, source: StructReader<'_>, widths: &mut Widths) -> CopyResult<()> {
        self.refuse_unknown_data(source)?;
        if self.optionals.as_ref().is_some_and(|all| all.iter().all(|optional| optional.is_clean(source))) {
            raise(&mut widths.data, source.data_section());
            self.members.check_values(source)?;
        } else {
            widths.needs_masks = true;
            self.members.measure(source, &mut widths.data)?;
        }
        self.measure_pointers(source, &mut widths.pointers)
    }

    #[inline]
    fn refuse_unknown_data(&self, source: StructReader<'_>) -> CopyResult<()> {
        let (known, beyond) =
            source.data_section().split_at(self.unknown.len().min(source.data_section().len()));
        let unknown =
            known.iter().zip(&self.unknown).fold(0, |found, (word, unknown)| found | (word & unknown));
        if unknown == 0 && beyond.iter().all(|word| *word == 0) {
            Ok(())
        } else {
            Err(self.unknown_data(source))
        }
    }

    #[cold]
    fn unknown_data(&self, source: StructReader<'_>) -> Failure {
        let bits = |word: usize| self.unknown.get(word).copied().unwrap_or(u64::MAX);
        let words = source.data_section().iter().enumerate().map(|(word, data)| (word, data & bits(word)));
        let (word, found) = words.into_iter().find(|(_, found)| *found != 0).unwrap_or_default();
        unknown_field("data", word, found)
    }

    #[inline]
    fn measure_pointers(&self, source: StructReader<'_>, width: &mut u16) -> CopyResult<()> {
        let pointers = source.pointer_section();
        if self.has_plain_pointers && pointers.len() <= self.slots.len() {
            raise(width, pointers);
            return Ok(());
        }
        for (word, pointer) in pointers.iter().enumerate().filter(|(_, pointer)| **pointer != 0) {
            match self.slots.get(word).map(|fields| &**fields) {
                None | Some([]) => return Err(unknown_field("pointer", word, *pointer)),
                Some(fields) if live_field(fields, source).is_some() => {
                    *width = (*width).max(word as u16 + 1);
                }
                Some(_) => {}
            }
        }
        Ok(())
    }

    /// Copies the active bits of the data section to `target`, which must be zero and at least as wide as measured.
    #[inline]
    pub(super) fn write(&self, source: StructReader<'_>, widths: Widths, target: &mut [u64]) {
        if widths.needs_masks {
            self.members.write(source, target);
        } else if !target.is_empty() {
            let section = source.data_section();
            let width = section.len().min(target.len());
            target[..width].copy_from_slice(&section[..width]);
        }
    }
}

/// Raises `width` to the width of `section` without its trailing zeros.
#[inline]
fn raise(width: &mut u16, section: &[u64]) {
    if let Some(beyond) = section.get(usize::from(*width)..) {
        *width += without_zeros(beyond).len() as u16;
    }
}

/// Returns a section without its trailing zeros.
#[inline]
pub(crate) fn without_zeros(section: &[u64]) -> &[u64] {
    let len = section.iter().rposition(|word| *word != 0).map_or(0, |last| last + 1);
    &section[..len]
}

#[cold]
fn unknown_field(section: &'static str, word: usize, found: u64) -> Failure {
    Failure::new(CopyProblem::UnknownField { section, word: word as u32, found })
}

/// Returns the field of a pointer word that is active in `source`.
#[inline]
pub(super) fn live_field<'p>(
    fields: &'p [PointerField],
    source: StructReader<'_>,
) -> Option<&'p PointerField> {
    fields.iter().find(|field| field.is_live(source))
}

impl PointerField {
    #[inline]
    fn is_live(&self, source: StructReader<'_>) -> bool {
        self.conditions.iter().all(|condition| source.u16(condition.discriminant) == condition.value)
    }
}

impl Members {
    /// Raises `width` to include the last active data word that is not zero.
    fn measure(&self, source: StructReader<'_>, width: &mut u16) -> CopyResult<()> {
        self.measure_own(source, width)?;
        for union in &self.unions {
            // Each optional field is a union, whose arms are not worth a call.
            match union.live_arm(source)? {
                arm if arm.unions.is_empty() => arm.measure_own(source, width)?,
                arm => arm.measure(source, width)?,
            }
        }
        Ok(())
    }

    #[inline(always)]
    fn measure_own(&self, source: StructReader<'_>, width: &mut u16) -> CopyResult<()> {
        for (index, mask) in self.masks.iter().enumerate().rev() {
            let word = self.first_word + index as u16;
            if word < *width || source.data_word(u32::from(word)) & mask != 0 {
                *width = (*width).max(word + 1);
                break;
            }
        }
        if self.labelled.is_empty() && self.enums.is_empty() { Ok(()) } else { self.check_values(source) }
    }

    #[inline]
    fn check_values(&self, source: StructReader<'_>) -> CopyResult<()> {
        for LabelledNumber { name, word, default, value_type, label } in &self.labelled {
            let checked = label.check_number(value_type, source.data_word(*word) ^ default);
            checked.map_err(|error| Failure::new(error).in_field(name))?;
        }
        self.enums.iter().try_for_each(|field| field.check(source))
    }

    fn write(&self, source: StructReader<'_>, target: &mut [u64]) {
        self.write_own(source, target);
        for union in &self.unions {
            match &union.arms[usize::from(source.u16(union.discriminant))] {
                arm if arm.unions.is_empty() => arm.write_own(source, target),
                arm => arm.write(source, target),
            }
        }
    }

    #[inline(always)]
    fn write_own(&self, source: StructReader<'_>, target: &mut [u64]) {
        for (word, mask) in (u32::from(self.first_word)..).zip(&self.masks) {
            let Some(target) = target.get_mut(word as usize) else { break };
            *target |= source.data_word(word) & mask;
        }
    }
}

impl Optional {
    /// Whether the value is present, or is absent and has left no bits.
    #[inline]
    fn is_clean(&self, source: StructReader<'_>) -> bool {
        let least = u16::from(source.data_word(self.word) & self.mask != 0);
        (least..=1).contains(&source.u16(self.discriminant))
    }
}

impl UnionPlan {
    #[inline]
    fn live_arm(&self, source: StructReader<'_>) -> CopyResult<&Members> {
        let found = source.u16(self.discriminant);
        self.arms.get(usize::from(found)).ok_or_else(|| {
            Failure::new(CopyProblem::UnknownMember { found, members: self.arms.len() as u32 })
                .in_field(&self.name)
        })
    }
}

impl EnumField {
    fn check(&self, source: StructReader<'_>) -> CopyResult<()> {
        let found = source.u16(self.offset) ^ self.default;
        if u32::from(found) < self.enumerants {
            return Ok(());
        }
        let problem = CopyProblem::UnknownEnumerant { found, enumerants: self.enumerants };
        Err(Failure::new(problem).in_field(&self.name))
    }
}
