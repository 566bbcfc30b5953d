//! Reads values by their plans.
//!
//! All of this is inlined into the loop of a binding, so that a [`PlannedValue`] never exists in memory.

use super::plan::{Discriminant, FieldPlan, Presence, VALUE_BYTES, ValueKind};
use super::{Allowance, ConversionError};
use crate::schema::{EnumIndex, StructIndex};
use crate::wire::{ListReader, MAX_NESTING, Pointer, StructReader, WireError};

type Result<T, E = ConversionError> = std::result::Result<T, E>;

/// The value of a field or of an element, borrowed from its record.
#[derive(Clone, Copy, Debug)]
#[allow(missing_docs)]
pub enum PlannedValue<'a> {
    /// A null pointer, an empty optional value, or `Void`.
    Null,
    Bool(bool),
    Signed(i64),
    Unsigned(u64),
    Float(f64),
    /// The schema may have no name for the number.
    Enum(EnumIndex, u16),
    Text(PlannedText<'a>),
    Data(&'a [u8]),
    /// A struct or a group.
    Struct(StructIndex, PlannedStruct<'a>),
    List(PlannedList<'a>),
}

/// A text whose encoding is not checked yet, because the runtime of a binding may do that anyway.
#[derive(Clone, Copy, Debug)]
pub struct PlannedText<'a> {
    /// Without the zero byte.
    pub bytes: &'a [u8],
    word: u32,
}

impl<'a> PlannedText<'a> {
    /// Fails unless the text is UTF-8.
    #[inline]
    pub fn to_str(self) -> Result<&'a str> {
        str::from_utf8(self.bytes).map_err(|error| {
            WireError::NotUtf8 { word: self.word, valid_bytes: error.valid_up_to() as u32 }.into()
        })
    }
}

/// A record, or a struct or group within one.
#[derive(Clone, Copy, Debug)]
pub struct PlannedStruct<'a> {
    reader: StructReader<'a>,
    /// The number of pointers that lead here from the record.
    depth: u32,
}

impl<'a> PlannedStruct<'a> {
    /// Begins to read a record. Fails for a damaged packed row, whose numbers would read as defaults.
    #[inline(always)]
    pub fn record(reader: StructReader<'a>) -> Result<Self> {
        Ok(Self { reader: reader.undamaged()?, depth: 0 })
    }

    /// Tells whether a field is the active member of its union, or belongs to no union.
    #[inline(always)]
    #[must_use]
    pub fn has(self, field: &FieldPlan) -> bool {
        self.selects(field.member)
    }

    /// Reads a field that the struct [has](Self::has).
    #[inline(always)]
    pub fn get(self, field: &'a FieldPlan, allowance: &mut Allowance) -> Result<PlannedValue<'a>> {
        let has_value = field.presence.is_none_or(|presence| match presence {
            Presence::Selected(discriminant) => self.selects(Some(discriminant)),
            Presence::Written { width } => self.reader.bits(field.offset / width, width) != 0,
        });
        if !has_value {
            return Ok(PlannedValue::Null);
        }
        read(&field.kind, InStruct(self.reader, field), self.depth, allowance)
    }

    #[inline(always)]
    fn selects(self, discriminant: Option<Discriminant>) -> bool {
        discriminant.is_none_or(|Discriminant { offset, value }| self.reader.u16(offset) == value)
    }
}

/// A list. Its length has been charged, so a binding may allocate a word for each element.
#[derive(Clone, Copy, Debug)]
pub struct PlannedList<'a> {
    reader: ListReader<'a>,
    element: &'a ValueKind,
    depth: u32,
}

impl<'a> PlannedList<'a> {
    /// Returns the number of elements.
    #[inline(always)]
    #[must_use]
    pub fn count(self) -> u32 {
        self.reader.len()
    }

    /// Tells whether the elements are structs.
    #[inline]
    #[must_use]
    pub fn has_structs(self) -> bool {
        matches!(self.element, ValueKind::Inline { .. })
    }

    /// Returns all elements at once, if they are numbers.
    #[inline]
    #[must_use]
    pub fn numbers(self) -> Option<Numbers<'a>> {
        let list = self.reader;
        match *self.element {
            ValueKind::Float32 => list.numbers().map(Numbers::Float32),
            ValueKind::Float64 => list.numbers().map(Numbers::Float64),
            ValueKind::Signed { unused_bits: 0 } => list.numbers().map(Numbers::Int64),
            ValueKind::Signed { unused_bits: 32 } => list.numbers().map(Numbers::Int32),
            ValueKind::Signed { unused_bits: 48 } => list.numbers().map(Numbers::Int16),
            ValueKind::Signed { .. } => list.numbers().map(Numbers::Int8),
            ValueKind::Unsigned { unused_bits: 0 } => list.numbers().map(Numbers::UInt64),
            ValueKind::Unsigned { unused_bits: 32 } => list.numbers().map(Numbers::UInt32),
            ValueKind::Unsigned { unused_bits: 48 } => list.numbers().map(Numbers::UInt16),
            ValueKind::Unsigned { .. } => list.numbers().map(Numbers::UInt8),
            _ => None,
        }
    }

    /// Reads the element at `index`, which is below [`PlannedList::count`].
    #[inline(always)]
    pub fn get(self, index: u32, allowance: &mut Allowance) -> Result<PlannedValue<'a>> {
        read(self.element, InList(self.reader, index), self.depth, allowance)
    }
}

/// The elements of a list of numbers.
#[derive(Clone, Copy, Debug)]
#[allow(missing_docs)]
pub enum Numbers<'a> {
    Int8(&'a [i8]),
    Int16(&'a [i16]),
    Int32(&'a [i32]),
    Int64(&'a [i64]),
    UInt8(&'a [u8]),
    UInt16(&'a [u16]),
    UInt32(&'a [u32]),
    UInt64(&'a [u64]),
    Float32(&'a [f32]),
    Float64(&'a [f64]),
}

impl<'a> Numbers<'a> {
    /// Returns the bytes of all elements.
    #[inline]
    #[must_use]
    pub fn bytes(self) -> &'a [u8] {
        match self {
            Self::Int8(all) => bytemuck::cast_slice(all),
            Self::Int16(all) => bytemuck::cast_slice(all),
            Self::Int32(all) => bytemuck::cast_slice(all),
            Self::Int64(all) => bytemuck::cast_slice(all),
            Self::UInt8(all) => all,
            Self::UInt16(all) => bytemuck::cast_slice(all),
            Self::UInt32(all) => bytemuck::cast_slice(all),
            Self::UInt64(all) => bytemuck::cast_slice(all),
            Self::Float32(all) => bytemuck::cast_slice(all),
            Self::Float64(all) => bytemuck::cast_slice(all),
        }
    }
}

/// Where a value is stored. Its kind decides which of the methods applies.
trait Storage<'a>: Copy {
    /// Returns a word that has the value in its lowest bits.
    fn bits(self) -> u64;
    fn inline_struct(self) -> Result<StructReader<'a>, WireError>;
    fn pointer(self) -> Result<Pointer<'a>, WireError>;
    /// A shortcut for null pointers, which may miss some.
    fn is_null(self) -> bool;
    /// A shortcut for well-formed texts.
    fn text(self) -> Option<PlannedText<'a>>;
}

#[derive(Clone, Copy)]
struct InStruct<'a>(StructReader<'a>, &'a FieldPlan);

impl<'a> Storage<'a> for InStruct<'a> {
    #[inline(always)]
    fn bits(self) -> u64 {
        let Self(reader, field) = self;
        (reader.data_word(field.offset / 64) >> (field.offset % 64)) ^ field.default_bits
    }

    #[inline(always)]
    fn inline_struct(self) -> Result<StructReader<'a>, WireError> {
        Ok(self.0)
    }

    #[inline(always)]
    fn pointer(self) -> Result<Pointer<'a>, WireError> {
        let Self(reader, field) = self;
        match (reader.pointer(field.offset)?, &field.default_message) {
            (Pointer::Null, Some(message)) => Pointer::at(message, 0),
            (found, _) => Ok(found),
        }
    }

    #[inline(always)]
    fn is_null(self) -> bool {
        let Self(reader, field) = self;
        let pointer = reader.pointer_section().get(field.offset as usize);
        pointer.is_none_or(|pointer| *pointer == 0) && field.default_message.is_none()
    }

    #[inline(always)]
    fn text(self) -> Option<PlannedText<'a>> {
        let Self(reader, field) = self;
        terminated_text(reader.segment(), reader.byte_list(field.offset)?)
    }
}

#[derive(Clone, Copy)]
struct InList<'a>(ListReader<'a>, u32);

impl<'a> Storage<'a> for InList<'a> {
    #[inline(always)]
    fn bits(self) -> u64 {
        self.0.bits(self.1)
    }

    #[inline(always)]
    fn inline_struct(self) -> Result<StructReader<'a>, WireError> {
        self.0.structure(self.1)
    }

    #[inline(always)]
    fn pointer(self) -> Result<Pointer<'a>, WireError> {
        self.0.pointer(self.1)
    }

    #[inline(always)]
    fn is_null(self) -> bool {
        false
    }

    #[inline(always)]
    fn text(self) -> Option<PlannedText<'a>> {
        terminated_text(self.0.segment(), self.0.byte_list(self.1)?)
    }
}

/// Returns the text in a list of bytes within `segment`, if it ends with a zero byte.
#[inline(always)]
fn terminated_text<'a>(segment: &[u64], (words, length): (&'a [u64], u32)) -> Option<PlannedText<'a>> {
    let [bytes @ .., 0] = bytemuck::cast_slice::<u64, u8>(words).get(..length as usize)? else { return None };
    let word = (words.as_ptr().addr() - segment.as_ptr().addr()) / size_of::<u64>();
    Some(PlannedText { bytes, word: word as u32 })
}

#[inline(always)]
fn read<'a>(
    kind: &'a ValueKind,
    storage: impl Storage<'a>,
    depth: u32,
    allowance: &mut Allowance,
) -> Result<PlannedValue<'a>> {
    Ok(match *kind {
        ValueKind::Void => PlannedValue::Null,
        ValueKind::Bool => PlannedValue::Bool(storage.bits() & 1 == 1),
        ValueKind::Signed { unused_bits } => {
            PlannedValue::Signed((storage.bits() << unused_bits).cast_signed() >> unused_bits)
        }
        ValueKind::Unsigned { unused_bits } => {
            PlannedValue::Unsigned(storage.bits() & (u64::MAX >> unused_bits))
        }
        ValueKind::Float32 => PlannedValue::Float(f32::from_bits(storage.bits() as u32).into()),
        ValueKind::Float64 => PlannedValue::Float(f64::from_bits(storage.bits())),
        ValueKind::Enum(index) => PlannedValue::Enum(index, storage.bits() as u16),
        ValueKind::Inline { structure, bytes } => {
            allowance.spend(bytes.into())?;
            PlannedValue::Struct(structure, PlannedStruct { reader: storage.inline_struct()?, depth })
        }
        ValueKind::Text | ValueKind::Struct { .. } | ValueKind::List { .. } if storage.is_null() => {
            PlannedValue::Null
        }
        ValueKind::Text => {
            let text = match storage.text() {
                Some(text) => text,
                None => {
                    let Some(list) = storage.pointer()?.list()? else { return Ok(PlannedValue::Null) };
                    PlannedText { bytes: list.text_bytes()?, word: list.start() }
                }
            };
            allowance.spend(text.bytes.len() as u64)?;
            PlannedValue::Text(text)
        }
        ValueKind::Data => {
            let Some(data) = storage.pointer()?.data()? else { return Ok(PlannedValue::Null) };
            allowance.spend(data.len() as u64)?;
            PlannedValue::Data(data)
        }
        ValueKind::Struct { structure, bytes } => {
            let Some(reader) = storage.pointer()?.structure()? else { return Ok(PlannedValue::Null) };
            allowance.spend(bytes.into())?;
            PlannedValue::Struct(structure, PlannedStruct { reader, depth: deeper(depth)? })
        }
        ValueKind::List { ref element, size } => {
            let Some(reader) = storage.pointer()?.list()? else { return Ok(PlannedValue::Null) };
            let reader = reader.expect(size)?;
            allowance.spend(u64::from(reader.len()) * u64::from(VALUE_BYTES))?;
            PlannedValue::List(PlannedList { reader, element, depth: deeper(depth)? })
        }
    })
}

#[inline(always)]
fn deeper(depth: u32) -> Result<u32> {
    if depth < MAX_NESTING { Ok(depth + 1) } else { Err(ConversionError::too_deep()) }
}
