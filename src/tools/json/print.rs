//! Prints records as JSON.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use super::compile::{ElementPlan, ListPlan, MemberPlan, SHORT_PREFIX_BYTES, Scalar, StructPlan, ValuePlan};
use super::number::{Float, write_float, write_signed, write_unsigned};
use super::{JsonError, JsonPrinter, MAX_RECORD};
use crate::json_text::{put_first, write_plain_text, write_text};
use crate::schema::{StructIndex, is_compact_json};
use crate::wire::{ListReader, MAX_NESTING, Pointer, StructReader, WireError};

impl JsonPrinter {
    /// Appends a record of the struct `structure` to `out`, as a JSON object without line breaks.
    ///
    /// # Errors
    /// The words do not match the schema, or the JSON is too long. `out` then contains a part of the object.
    ///
    /// # Panics
    /// Panics if the schema has no such struct.
    pub fn print(
        &self,
        structure: StructIndex,
        record: StructReader<'_>,
        out: &mut Vec<u8>,
    ) -> Result<(), JsonError> {
        self.print_within(structure, record, MAX_RECORD, out)
    }

    /// Like [`JsonPrinter::print`] with a limit of about `limit` bytes.
    pub(super) fn print_within(
        &self,
        structure: StructIndex,
        record: StructReader<'_>,
        limit: usize,
        out: &mut Vec<u8>,
    ) -> Result<(), JsonError> {
        let mut printing = Printing::new(self, limit, out);
        printing.structure(structure, record.undamaged()?)?;
        printing.room(0)
    }

    /// Appends a value of the struct `reader`.
    pub(super) fn print_value(
        &self,
        plan: &ValuePlan,
        reader: StructReader<'_>,
        nans: Nans,
        out: &mut Vec<u8>,
    ) -> Result<(), JsonError> {
        let mut printing = Printing { nans, ..Printing::new(self, MAX_RECORD, out) };
        printing.value(plan, reader)?;
        printing.room(0)
    }
}

/// The output for NaNs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Nans {
    /// `"NaN"`.
    Alike,
    /// Their bits, to compare records.
    ByBits,
}

struct Printing<'a> {
    printer: &'a JsonPrinter,
    out: &'a mut Vec<u8>,
    /// Largest length of `out`, which may be exceeded by a number and closing brackets.
    end: usize,
    /// Number of pointers from the root to the current value, counted like in the canonical copy.
    depth: u32,
    nans: Nans,
}

impl<'a> Printing<'a> {
    fn new(printer: &'a JsonPrinter, limit: usize, out: &'a mut Vec<u8>) -> Self {
        Self { printer, end: out.len().saturating_add(limit), out, depth: 1, nans: Nans::Alike }
    }

    fn structure(&mut self, index: StructIndex, reader: StructReader<'_>) -> Result<(), JsonError> {
        self.object(&self.printer.structs[index.0 as usize], reader)
    }

    #[inline(always)]
    fn object(&mut self, plan: &StructPlan, reader: StructReader<'_>) -> Result<(), JsonError> {
        let active = active_member(plan, reader)?;
        self.out.push(b'{');
        let mut skipped = 1;
        for member in &plan.members {
            if member.discriminant.is_none() || member.discriminant == active {
                self.member(member, skipped, reader)?;
                skipped = 0;
            }
        }
        self.out.push(b'}');
        Ok(())
    }

    /// Prints the name without its first `skipped` bytes, and the value.
    #[inline(always)]
    fn member(
        &mut self,
        member: &MemberPlan,
        skipped: usize,
        reader: StructReader<'_>,
    ) -> Result<(), JsonError> {
        self.room(member.prefix.len())?;
        match member.padded_prefix[skipped..].first_chunk::<SHORT_PREFIX_BYTES>() {
            Some(padded) if member.prefix.len() <= SHORT_PREFIX_BYTES => {
                put_first(padded, member.prefix.len() - skipped, self.out);
            }
            _ => self.out.extend_from_slice(&member.prefix[skipped..]),
        }
        // Most members are numbers and plain texts, which are not worth a call.
        match member.value {
            ValuePlan::Data { offset, width, scalar, default } => {
                self.scalar(scalar, reader.bits(offset, width) ^ default);
            }
            ValuePlan::Text { pointer } if self.plain_text(reader.byte_list(pointer)) => {}
            _ => self.value(&member.value, reader)?,
        }
        Ok(())
    }

    fn value(&mut self, plan: &ValuePlan, reader: StructReader<'_>) -> Result<(), JsonError> {
        match plan {
            ValuePlan::Void => self.null(),
            ValuePlan::Data { offset, width, scalar, default } => {
                self.scalar(*scalar, reader.bits(*offset, *width) ^ default);
            }
            ValuePlan::Text { pointer } => self.text(reader.text(*pointer)?)?,
            ValuePlan::Json { pointer } => self.json(reader.text(*pointer)?)?,
            ValuePlan::Bytes { pointer } => self.bytes(reader.data(*pointer)?)?,
            ValuePlan::Struct { pointer, structure } => match reader.structure(*pointer)? {
                Some(inner) => {
                    self.enter()?;
                    self.structure(*structure, inner)?;
                    self.depth -= 1;
                }
                None => self.null(),
            },
            ValuePlan::List { pointer, list } => self.list(list, reader.list(*pointer)?)?,
            ValuePlan::Unfilled { offset, width, value } => match reader.bits(*offset, *width) {
                0 => self.null(),
                _ => self.value(value, reader)?,
            },
            ValuePlan::Defaulted { pointer, message, value } => {
                self.value(value, holder(reader, *pointer, message)?)?;
            }
            ValuePlan::Group(group) => self.structure(*group, reader)?,
            ValuePlan::Optional { discriminant_offset, value } => match reader.u16(*discriminant_offset) {
                0 => self.null(),
                1 => self.value(value, reader)?,
                found => return Err(unknown_member("optional group", 2, found)),
            },
        }
        Ok(())
    }

    fn list(&mut self, plan: &ListPlan, list: Option<ListReader<'_>>) -> Result<(), JsonError> {
        let Some(list) = list else {
            self.null();
            return Ok(());
        };
        self.enter()?;
        let list = list.expect(plan.size)?;
        let [open, close] = if matches!(plan.element, ElementPlan::Entry(_)) { *b"{}" } else { *b"[]" };
        self.out.push(open);
        for index in 0..list.len() {
            if index > 0 {
                self.out.push(b',');
            }
            self.element(&plan.element, list, index)?;
            self.room(0)?;
        }
        self.out.push(close);
        self.depth -= 1;
        Ok(())
    }

    #[inline(always)]
    fn element(&mut self, plan: &ElementPlan, list: ListReader<'_>, index: u32) -> Result<(), JsonError> {
        match plan {
            ElementPlan::Void => self.null(),
            ElementPlan::Data(scalar) => self.scalar(*scalar, list.bits(index)),
            ElementPlan::Text if self.plain_text(list.byte_list(index)) => {}
            ElementPlan::Text => self.text(list.pointer(index)?.text()?)?,
            ElementPlan::Json => self.json(list.pointer(index)?.text()?)?,
            ElementPlan::Entry(entry) => self.entry(*entry, list.structure(index)?)?,
            ElementPlan::Bytes => self.bytes(list.pointer(index)?.data()?)?,
            ElementPlan::Struct(structure) => {
                self.object(&self.printer.structs[structure.0 as usize], list.structure(index)?)?;
            }
            ElementPlan::List(inner) => self.list(inner, list.pointer(index)?.list()?)?,
        }
        Ok(())
    }

    fn entry(&mut self, entry: StructIndex, reader: StructReader<'_>) -> Result<(), JsonError> {
        let printer = self.printer;
        let [key, value] = &printer.structs[entry.0 as usize].members[..] else {
            unreachable!("an entry has two fields")
        };
        let (ValuePlan::Text { pointer } | ValuePlan::Json { pointer }) = key.value else {
            unreachable!("a key is a text")
        };
        self.text(Some(reader.text(pointer)?.unwrap_or_default()))?;
        self.out.push(b':');
        self.value(&value.value, reader)
    }

    /// Prints the value in a text. A writer that does not know the label may have stored any text, which stays a string.
    fn json(&mut self, text: Option<&str>) -> Result<(), JsonError> {
        let Some(json) = text.filter(|text| is_compact_json(text)) else { return self.text(text) };
        self.room(json.len())?;
        self.out.extend_from_slice(json.as_bytes());
        Ok(())
    }

    /// Counts a pointer that is followed.
    fn enter(&mut self) -> Result<(), JsonError> {
        self.depth += 1;
        if self.depth > MAX_NESTING { Err(JsonError::TooDeep) } else { Ok(()) }
    }

    /// Fails if `bytes` more bytes exceed the limit.
    #[inline]
    fn room(&self, bytes: usize) -> Result<(), JsonError> {
        if self.out.len() + bytes > self.end { Err(JsonError::TooLong) } else { Ok(()) }
    }

    #[inline]
    fn null(&mut self) {
        self.out.extend_from_slice(b"null");
    }

    /// Prints a valid text of ASCII without escapes, as most are. Leaves all others, and their errors, to [`Printing::text`].
    #[inline(always)]
    fn plain_text(&mut self, text: Option<(&[u64], u32)>) -> bool {
        text.is_some_and(|(words, length)| {
            self.out.len() + 6 * length as usize <= self.end
                && write_plain_text(words, length as usize, self.out)
        })
    }

    #[inline]
    fn text(&mut self, text: Option<&str>) -> Result<(), JsonError> {
        match text {
            Some(text) => {
                // A byte is escaped to at most six bytes.
                self.room(6 * text.len() + 2)?;
                write_text(text, self.out);
            }
            None => self.null(),
        }
        Ok(())
    }

    fn bytes(&mut self, data: Option<&[u8]>) -> Result<(), JsonError> {
        let Some(data) = data else {
            self.null();
            return Ok(());
        };
        let length = data.len().div_ceil(3) * 4;
        self.room(length + 2)?;
        self.out.push(b'"');
        let start = self.out.len();
        self.out.resize(start + length, 0);
        STANDARD.encode_slice(data, &mut self.out[start..]).expect("the buffer has the length of the text");
        self.out.push(b'"');
        Ok(())
    }

    #[inline(always)]
    fn scalar(&mut self, scalar: Scalar, bits: u64) {
        match scalar {
            Scalar::Bool => {
                put_first(if bits == 0 { b"false" } else { b"true " }, 4 + usize::from(bits == 0), self.out);
            }
            Scalar::Int8 | Scalar::Int16 | Scalar::Int32 | Scalar::Int64 => {
                let unused = match scalar {
                    Scalar::Int8 => 56,
                    Scalar::Int16 => 48,
                    Scalar::Int32 => 32,
                    _ => 0,
                };
                write_signed((bits << unused).cast_signed() >> unused, self.out);
            }
            Scalar::UInt8 | Scalar::UInt16 | Scalar::UInt32 | Scalar::UInt64 => {
                write_unsigned(bits, self.out);
            }
            Scalar::Float32 => self.float(f32::from_bits(bits as u32), bits),
            Scalar::Float64 => self.float(f64::from_bits(bits), bits),
            Scalar::Enum(index) => {
                let names = &self.printer.enums[index.0 as usize];
                match names.get(bits as usize) {
                    Some(name) => self.out.extend_from_slice(name),
                    None => self.bits(bits),
                }
            }
        }
    }

    #[cold]
    fn bits(&mut self, bits: u64) {
        write_unsigned(bits, self.out);
    }

    #[inline(always)]
    fn float(&mut self, value: impl Float, bits: u64) {
        let wide: f64 = value.into();
        if wide.is_finite() {
            write_float(value, self.out);
        } else if wide.is_nan() && self.nans == Nans::ByBits {
            self.bits(bits);
        } else if wide.is_nan() {
            self.out.extend_from_slice(b"\"NaN\"");
        } else if wide > 0.0 {
            self.out.extend_from_slice(b"\"Infinity\"");
        } else {
            self.out.extend_from_slice(b"\"-Infinity\"");
        }
    }
}

/// Returns a struct that has only this pointer of `reader`, or the root of `default` if that pointer is null.
pub(super) fn holder<'r>(
    reader: StructReader<'r>,
    pointer: u32,
    default: &'r [u64],
) -> Result<StructReader<'r>, WireError> {
    match reader.pointer(pointer)? {
        Pointer::Null => StructReader::at(default, 0, 0, 1),
        _ => StructReader::at(reader.segment(), reader.pointer_at(pointer), 0, 1),
    }
}

/// Returns the discriminant of a struct's union. Fails if the schema does not know it.
pub(super) fn active_member(plan: &StructPlan, reader: StructReader<'_>) -> Result<Option<u16>, JsonError> {
    let Some(offset) = plan.discriminant_offset else { return Ok(None) };
    let found = reader.u16(offset);
    if found < plan.union_members {
        Ok(Some(found))
    } else {
        Err(unknown_member(&plan.name, plan.union_members, found))
    }
}

#[cold]
fn unknown_member(structure: &str, expected: u16, found: u16) -> JsonError {
    JsonError::UnknownMember { structure: structure.to_owned(), expected, found }
}
