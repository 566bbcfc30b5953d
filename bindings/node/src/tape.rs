//! Hands records to JavaScript on a *tape*, from which `lib/tape.js` makes their objects.
//!
//! Each value that Node-API creates takes a good part of a lookup. So a tape has *cells*, which are numbers
//! in a shared array, and only a few *values* of JavaScript, which the call returns. Short texts are joined
//! to one such value, and JavaScript cuts them apart.
//!
//! | what | cells |
//! |---|---|
//! | null | NaN, 0 |
//! | a bigint, NaN, bytes, a long text, an enum without a name | NaN, 1; it is the next value |
//! | a number, a bool | itself |
//! | a short text | its length, negative unless it is ASCII |
//! | a list | its length, and the elements |
//! | a struct | 0, and the fields. A member of a union follows a 1 if it is active, and is only a 0 if not. |
//!
//! The first cell is 1 if the shared array is too short. All cells are then in a buffer, the last value.

use std::cell::{Cell, RefCell};
use std::sync::Arc;

use encoding_rs::mem::convert_utf8_to_utf16_without_replacement;
use hollowcast::internal::tools::conversion::{
    Allowance, ConversionPlan, FieldPlan, Numbers, PlannedList, PlannedStruct, PlannedValue,
};
use hollowcast::internal::wire::StructReader;
use hollowcast::schema::Schema;
use napi::bindgen_prelude::{Buffer, FunctionRef, JsValuesTupleIntoVec};
use napi::sys::{napi_env, napi_value};
use napi::{Env, JsValue, Unknown};
use smallvec::SmallVec;

use crate::failure::{Failure, Result};
use crate::values::{MAX_SAFE_INTEGER, buffer, create, signed, unsigned};

/// The most values that are passed as arguments, which lie on the stack.
const MOST_ARGUMENTS: usize = 1024;
/// V8 ends the process if an array grows much longer.
const MOST_ELEMENTS: u32 = 1 << 25;
/// The longest string of joined texts. In V8, a text that the program keeps holds all of that string.
const JOINED_LENGTH: usize = 1024;
/// A batch ends after this many cells, which is half of the shared array.
const BATCH_CELLS: usize = 1 << 13;
/// A batch ends after this size, so that large records do not fill the heap.
const BATCH_BYTES: u64 = 1 << 20;

/// A schema with its plan.
pub(crate) struct CompiledSchema {
    pub(crate) schema: Arc<Schema>,
    pub(crate) plan: ConversionPlan,
}

impl CompiledSchema {
    pub(crate) fn new(schema: &Arc<Schema>) -> Self {
        Self { schema: Arc::clone(schema), plan: ConversionPlan::new(schema) }
    }
}

/// A function that returns its arguments, which is faster than setting each element of an array.
pub(crate) type ArrayOf = FunctionRef<Spread, Unknown<'static>>;

/// Any number of arguments.
pub(crate) struct Spread(Vec<napi_value>);

impl JsValuesTupleIntoVec for Spread {
    fn into_vec(self, _: napi_env) -> napi::Result<Vec<napi_value>> {
        Ok(self.0)
    }
}

/// Sends the tapes of one thread.
pub(crate) struct Tapes {
    /// The bytes of the shared array.
    shared: RefCell<Buffer>,
    array_of: ArrayOf,
    /// The empty buffers of the last tape: cells, ASCII texts and other texts.
    spare: Cell<(Vec<f64>, Vec<u8>, Vec<u16>)>,
}

impl Tapes {
    pub(crate) fn new(shared: Buffer, array_of: ArrayOf) -> Self {
        Self { shared: shared.into(), array_of, spare: Cell::default() }
    }

    /// Lets `write` fill a tape, and returns its values: an array, or else the only one, or false for none.
    pub(crate) fn send<'c>(
        &self,
        env: &'c Env,
        write: impl FnOnce(&mut Tape<'c>) -> Result<()>,
    ) -> Result<Unknown<'c>> {
        let (cells, ascii, wide) = self.spare.take();
        let mut tape = Tape {
            env,
            cells,
            values: SmallVec::new(),
            ascii: Joined { units: ascii, slot: 0 },
            wide: Joined { units: wide, slot: 0 },
            allowance: Allowance::RECORD,
            bytes: 0,
        };
        tape.flag(false);
        write(&mut tape)?;
        if self.share(&tape.cells) {
            tape.cells.clear();
            self.spare.set((tape.cells, tape.ascii.units, tape.wide.units));
        } else {
            self.share(&[1.0]);
            tape.values.push(buffer(env, bytemuck::cast_slice(&tape.cells))?);
        }
        match tape.values[..] {
            [] => create(env, false),
            [only] => Ok(only),
            _ if tape.values.len() <= MOST_ARGUMENTS => Ok(self
                .array_of
                .borrow_back(env)?
                .call(Spread(tape.values.iter().map(JsValue::raw).collect()))?),
            _ => create(env, tape.values.into_vec()),
        }
    }

    /// Overwrites the beginning of the shared array. Returns false if it is too short.
    #[inline]
    fn share(&self, cells: &[f64]) -> bool {
        let bytes: &[u8] = bytemuck::cast_slice(cells);
        self.shared.borrow_mut().get_mut(..bytes.len()).map(|start| start.copy_from_slice(bytes)).is_some()
    }
}

/// The records of one call.
pub(crate) struct Tape<'c> {
    env: &'c Env,
    cells: Vec<f64>,
    values: SmallVec<Unknown<'c>, 4>,
    /// Apart from other texts, because V8 then stores one byte for each character.
    ascii: Joined<u8>,
    wide: Joined<u16>,
    /// Of the current record.
    allowance: Allowance,
    /// About the size of the objects of all records.
    bytes: u64,
}

/// Texts that will be one string.
struct Joined<U> {
    units: Vec<U>,
    /// The place of the string among the values, which is where its first text is read.
    slot: usize,
}

impl<'c> Tape<'c> {
    /// Tells whether a batch should end.
    pub(crate) fn is_full(&self) -> bool {
        self.cells.len() >= BATCH_CELLS
            || self.bytes >= BATCH_BYTES
            || self.values.len() >= MOST_ARGUMENTS / 2
    }

    #[inline(always)]
    pub(crate) fn flag(&mut self, is_set: bool) {
        self.cells.push(is_set.into());
    }

    /// Writes some fields of a record.
    pub(crate) fn record(
        &mut self,
        compiled: &CompiledSchema,
        fields: &[FieldPlan],
        record: StructReader<'_>,
    ) -> Result<()> {
        self.fields(compiled, fields, PlannedStruct::record(record)?)?;
        self.end_record()
    }

    /// Writes the value of one field in place of a record.
    pub(crate) fn field(
        &mut self,
        compiled: &CompiledSchema,
        holder: PlannedStruct<'_>,
        field: &FieldPlan,
    ) -> Result<()> {
        let value = holder.get(field, &mut self.allowance)?;
        self.value(compiled, value)?;
        self.end_record()
    }

    /// Records share no string, so a kept one holds no value of another.
    fn end_record(&mut self) -> Result<()> {
        self.bytes += Allowance::RECORD.0 - self.allowance.0;
        self.allowance = Allowance::RECORD;
        self.end_ascii()?;
        self.end_wide()
    }

    fn fields(
        &mut self,
        compiled: &CompiledSchema,
        fields: &[FieldPlan],
        holder: PlannedStruct<'_>,
    ) -> Result<()> {
        for field in fields {
            if field.is_in_union() {
                self.flag(holder.has(field));
                if !holder.has(field) {
                    continue;
                }
            }
            let value = holder.get(field, &mut self.allowance)?;
            self.value(compiled, value)?;
        }
        Ok(())
    }

    fn list(&mut self, compiled: &CompiledSchema, list: PlannedList<'_>) -> Result<()> {
        let count = list.count();
        if count > MOST_ELEMENTS {
            let problem = format!("a list has {count} elements, too many for an array; select other fields");
            return Err(Failure::new("INVALID", problem));
        }
        self.cells.push(count.into());
        if list.numbers().is_some_and(|numbers| self.numbers(numbers)) {
            return Ok(());
        }
        for index in 0..count {
            let element = list.get(index, &mut self.allowance)?;
            self.value(compiled, element)?;
        }
        Ok(())
    }

    /// Writes all elements of a list at once. Returns false, and writes nothing, if one of them needs an escape.
    fn numbers(&mut self, numbers: Numbers<'_>) -> bool {
        match numbers {
            Numbers::Int8(all) => self.extend(all, |_| true, f64::from),
            Numbers::Int16(all) => self.extend(all, |_| true, f64::from),
            Numbers::Int32(all) => self.extend(all, |_| true, f64::from),
            Numbers::Int64(all) => {
                self.extend(all, |it| it.unsigned_abs() <= MAX_SAFE_INTEGER, |it| it as f64)
            }
            Numbers::UInt8(all) => self.extend(all, |_| true, f64::from),
            Numbers::UInt16(all) => self.extend(all, |_| true, f64::from),
            Numbers::UInt32(all) => self.extend(all, |_| true, f64::from),
            Numbers::UInt64(all) => self.extend(all, |it| it <= MAX_SAFE_INTEGER, |it| it as f64),
            Numbers::Float32(all) => self.extend(all, |it| !it.is_nan(), f64::from),
            Numbers::Float64(all) => self.extend(all, |it| !it.is_nan(), |it| it),
        }
    }

    fn extend<N: Copy>(&mut self, numbers: &[N], fits: impl Fn(N) -> bool, cell: impl Fn(N) -> f64) -> bool {
        // Without an early exit, the compiler can test several numbers at once.
        let all_fit = numbers.iter().fold(true, |all_fit, number| all_fit & fits(*number));
        if all_fit {
            self.cells.extend(numbers.iter().copied().map(cell));
        }
        all_fit
    }

    #[inline(always)]
    fn value(&mut self, compiled: &CompiledSchema, value: PlannedValue<'_>) -> Result<()> {
        match value {
            PlannedValue::Null => self.cells.extend_from_slice(&[f64::NAN, 0.0]),
            PlannedValue::Bool(value) => self.flag(value),
            PlannedValue::Signed(number) if number.unsigned_abs() <= MAX_SAFE_INTEGER => {
                self.cells.push(number as f64);
            }
            PlannedValue::Signed(number) => self.escape(signed(self.env, number)?)?,
            PlannedValue::Unsigned(number) if number <= MAX_SAFE_INTEGER => self.cells.push(number as f64),
            PlannedValue::Unsigned(number) => self.escape(unsigned(self.env, number)?)?,
            PlannedValue::Float(number) if number.is_nan() => self.escape(create(self.env, number)?)?,
            PlannedValue::Float(number) => self.cells.push(number),
            PlannedValue::Text(text) => {
                if !self.join(text.bytes)? {
                    self.escape(create(self.env, text.to_str()?)?)?;
                }
            }
            PlannedValue::Data(bytes) => self.escape(buffer(self.env, bytes)?)?,
            PlannedValue::Enum(index, number) => {
                match compiled.schema.enumeration(index).enumerants.get(usize::from(number)) {
                    Some(name) => {
                        if !self.join(name.as_bytes())? {
                            self.escape(create(self.env, name.as_str())?)?;
                        }
                    }
                    None => self.escape(create(self.env, number)?)?,
                }
            }
            PlannedValue::Struct(structure, inner) => {
                self.cells.push(0.0);
                self.fields(compiled, compiled.plan.fields(structure), inner)?;
            }
            PlannedValue::List(list) => self.list(compiled, list)?,
        }
        Ok(())
    }

    /// Writes a value that no cell can hold.
    fn escape(&mut self, value: Unknown<'c>) -> Result<()> {
        if self.values.len() >= MOST_ELEMENTS as usize {
            return Err(Failure::new("INVALID", "a record has too many values; select fewer of its fields"));
        }
        self.cells.extend_from_slice(&[f64::NAN, 1.0]);
        self.values.push(value);
        Ok(())
    }

    /// Writes a short text. Returns false if it is too long, or not UTF-8.
    #[inline(always)]
    fn join(&mut self, text: &[u8]) -> Result<bool> {
        if text.len() > JOINED_LENGTH {
            Ok(false)
        } else if text.is_ascii() {
            self.ascii(text).map(|()| true)
        } else {
            self.wide(text)
        }
    }

    #[inline(always)]
    fn ascii(&mut self, text: &[u8]) -> Result<()> {
        if self.ascii.units.len() + text.len() > JOINED_LENGTH {
            self.end_ascii()?;
        }
        if self.ascii.units.is_empty() && !text.is_empty() {
            self.ascii.slot = self.reserve_value()?;
        }
        self.ascii.units.extend_from_slice(text);
        self.cells.push(f64::from(text.len() as u32));
        Ok(())
    }

    fn wide(&mut self, text: &[u8]) -> Result<bool> {
        if self.wide.units.len() + text.len() > JOINED_LENGTH {
            self.end_wide()?;
        }
        let before = self.wide.units.len();
        self.wide.units.resize(before + text.len(), 0);
        let converted = convert_utf8_to_utf16_without_replacement(text, &mut self.wide.units[before..]);
        self.wide.units.truncate(before + converted.unwrap_or(0));
        let Some(length) = converted else { return Ok(false) };
        if before == 0 {
            self.wide.slot = self.reserve_value()?;
        }
        self.cells.push(-f64::from(length as u32));
        Ok(true)
    }

    fn reserve_value(&mut self) -> Result<usize> {
        // Any value can keep the place, and one that exists needs no call.
        self.values.push(self.values.last().map_or_else(|| create(self.env, ()), |last| Ok(*last))?);
        Ok(self.values.len() - 1)
    }

    fn end_ascii(&mut self) -> Result<()> {
        if !self.ascii.units.is_empty() {
            self.values[self.ascii.slot] = self.env.create_string_latin1(&self.ascii.units)?.to_unknown();
            self.ascii.units.clear();
        }
        Ok(())
    }

    fn end_wide(&mut self) -> Result<()> {
        if !self.wide.units.is_empty() {
            self.values[self.wide.slot] = self.env.create_string_utf16(&self.wide.units)?.to_unknown();
            self.wide.units.clear();
        }
        Ok(())
    }
}
