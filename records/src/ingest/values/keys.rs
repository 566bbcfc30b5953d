//! Parses keys from the command line and from files.
//!
//! The key of a type with one key field is plain text: `00AA`, `42`, `Ehl, Tarter`. A key of several fields is a CSV row: `3039154,"Ehl, Tarter"`. Files
//! contain one key per line, in the same format.

use std::borrow::Cow;
use std::path::Path;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hollowcast::internal::wire::KeyPlan;
use hollowcast::schema::{FieldKind, Logical, Schema, Type, TypeIndex};

use super::encode::{bytes_of_base64, cell_value, duration_bits, misfit, plain_bits};
use super::observe::for_each_line;
use crate::ingest::bytes::{Dialect, Fault, Format, InputError, RowCutter};
use crate::ingest::rows::json_lines::Value;
use crate::ingest::rows::{Cell, Chunk, ChunkReader, Rows, Source, for_each_row, utf8};

/// Converts the text of keys to key bytes.
#[derive(Debug)]
pub struct KeyParser {
    fields: Vec<KeyField>,
}

#[derive(Debug)]
struct KeyField {
    /// Dotted name in files.
    name: String,
    value_type: Type,
    label: Option<Logical>,
    /// The names of the values of an enum.
    enumerants: Vec<String>,
    /// Size in bytes of a number, bool or enum; `None` for text and data.
    width: Option<usize>,
}

impl KeyParser {
    /// Creates a parser for the keys of a record type. Refuses a type without a key.
    pub fn new(schema: &Schema, record_type: TypeIndex) -> Result<Self, InputError> {
        let record = schema.record_type(record_type);
        if record.key.is_empty() {
            return Err(InputError::Keyless { type_name: record.name.clone() });
        }
        let plan = KeyPlan::new(schema, record_type);
        let names = schema.key_names(record_type);
        let fields = record.key.iter().zip(names).zip(plan.kinds()).map(|((path, name), kind)| {
            let (parent, field) = schema.holder(record.structure, path);
            let FieldKind::Slot { value_type, .. } = &field.kind else {
                unreachable!("a group cannot be a key")
            };
            let enumerants = match value_type {
                Type::Enum(index) => schema.enumeration(*index).enumerants.clone(),
                _ => Vec::new(),
            };
            let label = schema.logical(parent, field).cloned();
            KeyField { name, value_type: value_type.clone(), label, enumerants, width: kind.width() }
        });
        Ok(Self { fields: fields.collect() })
    }

    /// Returns the bytes of a key, in the format of `hollowcast::internal::wire::KeyPlan`.
    pub fn parse(&self, text: &str) -> Result<Vec<u8>, InputError> {
        let mut bytes = Vec::new();
        self.append(text, &mut bytes)?;
        Ok(bytes)
    }

    /// As [`KeyParser::parse`], but appends the bytes to `out`. After an error, `out` may have some of them.
    #[doc(hidden)]
    pub fn append(&self, text: &str, out: &mut Vec<u8>) -> Result<(), InputError> {
        let written = match self.fields.as_slice() {
            [field] => field.write(text, out),
            _ => self.row(text).map(|bytes| out.extend(bytes)),
        };
        written.map_err(|fault| fault.in_key(text))
    }

    /// Returns the one spelling of a key that has no needless signs, capitals or quotes. `bytes` must be a key of this type.
    #[must_use]
    pub fn text<'k>(&'k self, bytes: &'k [u8]) -> Cow<'k, str> {
        let mut cells = self.fields.iter().zip(self.values(bytes)).map(|(field, value)| field.text(value));
        if self.fields.len() == 1 {
            return cells.next().unwrap_or_default();
        }
        let quoted = cells.map(|cell| match cell.contains([',', '"', '\r', '\n']) {
            true => format!("\"{}\"", cell.replace('"', "\"\"")).into(),
            false => cell,
        });
        quoted.collect::<Vec<_>>().join(",").into()
    }

    /// Splits the bytes of a key of this type into those of its fields.
    pub(super) fn values<'k>(&self, mut bytes: &'k [u8]) -> impl Iterator<Item = &'k [u8]> {
        let mut take = move |length| bytes.split_off(..length).expect("the key is of this type");
        self.fields.iter().map(move |field| {
            let length = field.width.unwrap_or_else(|| little_endian(take(4)) as usize);
            take(length)
        })
    }

    fn row(&self, text: &str) -> Result<Vec<u8>, Fault> {
        let mut cutter = RowCutter::new(Dialect::KEYS);
        let (end, fault) = cutter.scan(text.as_bytes());
        fault.map_or(Ok(()), |(_, fault)| Err(fault))?;
        cutter.finish().map_err(|(_, fault)| fault)?;
        if end.is_some_and(|end| end < text.len()) {
            return Err(Fault::value("one row", "more"));
        }
        let mut rows = Rows::new(text.as_bytes(), 1, Dialect::KEYS);
        rows.advance();
        self.cells(&rows.cells)
    }

    /// Returns the bytes of the key whose fields have these cells.
    pub(crate) fn of_cells(&self, cell_of: &dyn Fn(&str) -> Option<String>) -> Option<Vec<u8>> {
        let mut bytes = Vec::new();
        self.fields.iter().try_for_each(|field| field.write(&cell_of(&field.name)?, &mut bytes).ok())?;
        Some(bytes)
    }

    fn cells(&self, row: &[Cell<'_>]) -> Result<Vec<u8>, Fault> {
        if row.len() != self.fields.len() {
            let names = self.fields.iter().map(|field| field.name.as_str()).collect::<Vec<_>>().join(",");
            return Err(Fault::value(format!("{} cells: {names}", self.fields.len()), row.len().to_string()));
        }
        let mut bytes = Vec::new();
        for (field, cell) in self.fields.iter().zip(row) {
            field.write(&cell.text, &mut bytes)?;
        }
        Ok(bytes)
    }
}

impl KeyField {
    fn text<'k>(&'k self, value: &'k [u8]) -> Cow<'k, str> {
        match self.value_type {
            Type::Text => String::from_utf8_lossy(value),
            Type::Data => STANDARD.encode(value).into(),
            Type::Bool => (value != [0]).to_string().into(),
            Type::Enum(_) => {
                self.enumerants.get(little_endian(value) as usize).map_or("?", String::as_str).into()
            }
            Type::Int8 | Type::Int16 | Type::Int32 | Type::Int64 => {
                let unused = 64 - 8 * value.len();
                ((little_endian(value) << unused) as i64 >> unused).to_string().into()
            }
            _ => little_endian(value).to_string().into(),
        }
    }

    fn bytes(&self, cell: &str) -> Result<Vec<u8>, Fault> {
        let mut bytes = Vec::new();
        self.write(cell, &mut bytes)?;
        Ok(bytes)
    }

    fn write(&self, cell: &str, bytes: &mut Vec<u8>) -> Result<(), Fault> {
        let within = |fault: Fault| fault.within(&self.name);
        if let Some(width) = self.width {
            let bits = match self.label {
                Some(Logical::Duration(unit)) => duration_bits(&self.value_type, unit, cell),
                _ => cell_bits(&self.value_type, &self.enumerants, cell),
            };
            bytes.extend_from_slice(&bits.map_err(within)?.to_le_bytes()[..width]);
            return Ok(());
        }
        let spelled = self.label.as_ref().and_then(|label| label.searched(cell).ok());
        let decoded;
        let value = if matches!(self.value_type, Type::Data) {
            decoded = bytes_of_base64(cell).map_err(within)?;
            decoded.as_slice()
        } else {
            spelled.as_deref().unwrap_or(cell).as_bytes()
        };
        let len = u32::try_from(value.len()).map_err(|_| within(Fault::value("at most 4 GiB", "more")))?;
        bytes.extend_from_slice(&len.to_le_bytes());
        bytes.extend_from_slice(value);
        Ok(())
    }
}

/// Reads a number of up to 8 bytes.
pub(super) fn little_endian(bytes: &[u8]) -> u64 {
    bytes.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte))
}

/// Returns the bits of a number, bool or enum. `enumerants` are the names of an enum.
pub(crate) fn cell_bits(value_type: &Type, enumerants: &[String], cell: &str) -> Result<u64, Fault> {
    let value = cell_value(value_type, cell);
    let bits = match (value_type, value) {
        (Type::Enum(_), Value::Text(name)) => {
            enumerants.iter().position(|known| known == name).map(|value| value as u64)
        }
        (value_type, value) => plain_bits(value_type, value),
    };
    bits.ok_or_else(|| misfit(value_type, enumerants, value))
}

/// Passes the bytes of all keys in a file, or in standard input for `-`, to `sink`, in order. Empty lines are skipped.
pub fn read_keys(path: &Path, parser: &KeyParser, mut sink: impl FnMut(Vec<u8>)) -> Result<(), InputError> {
    let is_single = parser.fields.len() == 1;
    let source = Source::open(path, Some(if is_single { Format::JsonLines } else { Format::Csv }))?.of_keys();
    let mut reader = ChunkReader::new(&source, &|_| {})?;
    let mut chunk = Chunk::default();
    while reader.next(&mut chunk)? {
        if is_single {
            for_each_line(&source, &chunk, |_, line| read_key(parser, line, &mut sink))?;
        } else {
            for_each_row(&source, &chunk, |row| {
                sink(parser.cells(row)?);
                Ok(())
            })?;
        }
    }
    Ok(())
}

fn read_key(parser: &KeyParser, line: &[u8], sink: &mut impl FnMut(Vec<u8>)) -> Result<(), Fault> {
    let line = line.strip_suffix(b"\r").unwrap_or(line);
    if !line.is_empty() {
        sink(parser.fields[0].bytes(utf8(line)?)?);
    }
    Ok(())
}
