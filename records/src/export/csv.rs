//! Writes CSV.
//!
//! Null is an empty cell and an empty text is `""`. The writer of the `csv` crate cannot make this difference.

use std::io::Write;

use hollowcast::schema::{Field, Logical};
use hollowcast::state::Row;

use super::{ExportError, Exporter, in_batches, values};
use crate::ingest::json_lines::Value;
use crate::ingest::{
    BYTE_ORDER_MARK, Delimiter, is_comment, is_formula, is_null_of_database, is_sum, may_be_grouped,
    needs_apostrophe,
};

/// The dialect of an export as CSV.
#[derive(Clone, Copy, Debug)]
pub struct CsvOptions {
    /// The character between cells.
    pub delimiter: Delimiter,
    /// Whether the file begins with a byte order mark, by which Excel recognises UTF-8.
    pub byte_order_mark: bool,
}

/// Appends a text as a cell, for a delimiter.
type WriteText = fn(&str, u8, &mut Vec<u8>);

impl Exporter<'_> {
    /// Writes a header and a row for each record. A list or struct is a cell with JSON.
    pub fn csv(
        &self,
        rows: &mut dyn Iterator<Item = Row<'_>>,
        options: CsvOptions,
        out: &mut dyn Write,
    ) -> Result<(), ExportError> {
        self.write_csv(rows, options, write_cell, |_| write_cell, out)
    }

    /// Runs [`Exporter::csv`], but puts an apostrophe before each text that a spreadsheet would run as a formula, or
    /// turn into a number or a date.
    pub fn spreadsheet(
        &self,
        rows: &mut dyn Iterator<Item = Row<'_>>,
        options: CsvOptions,
        out: &mut dyn Write,
    ) -> Result<(), ExportError> {
        let of_field = |field: &Field| -> WriteText {
            match self.schema.logical(self.schema.structure(self.structure), field) {
                Some(Logical::Decimal { .. } | Logical::AnyDecimal) => write_decimal,
                Some(Logical::Date | Logical::Time(_) | Logical::Timestamp { .. }) => write_inert,
                _ => write_verbatim,
            }
        };
        self.write_csv(rows, options, write_inert, of_field, out)
    }

    fn write_csv(
        &self,
        rows: &mut dyn Iterator<Item = Row<'_>>,
        options: CsvOptions,
        write_name: WriteText,
        of_field: impl Fn(&Field) -> WriteText,
        out: &mut dyn Write,
    ) -> Result<(), ExportError> {
        let (fields, delimiter) = (&self.schema.structure(self.structure).fields, options.delimiter.byte());
        let mut header = if options.byte_order_mark { BYTE_ORDER_MARK.to_vec() } else { Vec::new() };
        write_row(
            fields.iter().map(|field| (Value::Text(field.shown_name()), write_name)),
            delimiter,
            &mut header,
        );
        out.write_all(&header)?;
        let writers: Vec<_> = fields.iter().map(of_field).collect();
        let header_bytes = header.strip_prefix(BYTE_ORDER_MARK).unwrap_or(&header).len();
        let is_keyless =
            self.schema.types().iter().any(|it| it.structure == self.structure && it.key.is_empty());
        let convert = |batch: &[Row<'_>]| {
            let mut text = Vec::new();
            self.for_each_record(batch, |members| {
                let cells = values(fields, members).zip(writers.iter().copied());
                let start = text.len();
                write_row(cells, delimiter, &mut text);
                let is_like_header = text.len() - start == header_bytes;
                if is_like_header || is_keyless {
                    // A stored key shows `publish` that a row is no heading and no total.
                    quote_first(&mut text, start, delimiter, |first, is_alone| {
                        is_like_header && fields.iter().any(|it| it.shown_name().eq_ignore_ascii_case(first))
                            || is_keyless
                                && (is_alone && fields.len() > 2 || is_sum(first) || is_comment(first))
                    });
                }
            })?;
            Ok(text)
        };
        in_batches(rows, convert, |texts| texts.iter().try_for_each(|text| out.write_all(text)))
    }
}

fn write_row<'v>(values: impl Iterator<Item = (Value<'v>, WriteText)>, delimiter: u8, out: &mut Vec<u8>) {
    let start = out.len();
    for (column, (value, write_text)) in values.enumerate() {
        out.extend((column > 0).then_some(delimiter));
        match value {
            Value::Null => {}
            Value::Text(text) => write_text(text, delimiter, out),
            Value::Number(number) => write_cell(number.text(), delimiter, out),
            other => write_cell(&other.json(), delimiter, out),
        }
    }
    // Readers skip empty lines.
    if out.len() == start {
        write_cell("", delimiter, out);
    }
    out.push(b'\n');
}

/// Quotes the first value of the row at `start` if it `is_doubtful`, which also learns whether it is the only one.
fn quote_first(out: &mut Vec<u8>, start: usize, delimiter: u8, is_doubtful: impl Fn(&str, bool) -> bool) {
    let row = &out[start..out.len() - 1];
    let Some(first) = row.iter().position(|byte| *byte != delimiter).filter(|at| row[*at] != b'"') else {
        return;
    };
    let end = memchr::memchr(delimiter, &row[first..]).map_or(row.len(), |length| first + length);
    let is_alone = row[end..].iter().all(|byte| *byte == delimiter);
    if str::from_utf8(&row[first..end]).is_ok_and(|text| is_doubtful(text, is_alone)) {
        out.insert(start + end, b'"');
        out.insert(start + first, b'"');
    }
}

fn write_cell(text: &str, delimiter: u8, out: &mut Vec<u8>) {
    // Without quotes, `publish` would trim the text, or ask whether it is null or has a point between thousands.
    let is_doubtful = text.trim().len() < text.len()
        || is_null_of_database(text)
        || delimiter != b',' && may_be_grouped(text);
    if is_doubtful
        || text.is_empty()
        || text.bytes().any(|byte| byte == delimiter || matches!(byte, b'"' | b'\r' | b'\n'))
    {
        write_quoted(text, out);
    } else {
        out.extend_from_slice(text.as_bytes());
    }
}

/// Writes a text that is no formula. It is quoted for each delimiter that a spreadsheet may choose, so that no part of it begins a cell.
fn write_inert(text: &str, delimiter: u8, out: &mut Vec<u8>) {
    match (is_formula(text), text.contains([',', ';', '\t'])) {
        (true, _) => write_quoted(&format!("'{text}"), out),
        (false, true) => write_quoted(text, out),
        (false, false) => write_cell(text, delimiter, out),
    }
}

/// Writes a decimal that is stored as text. Its minus sign begins no formula.
fn write_decimal(text: &str, delimiter: u8, out: &mut Vec<u8>) {
    match text.parse::<f64>().is_ok_and(f64::is_finite) {
        true => write_cell(text, delimiter, out),
        false => write_inert(text, delimiter, out),
    }
}

/// Writes a text that must not be converted.
fn write_verbatim(text: &str, delimiter: u8, out: &mut Vec<u8>) {
    match needs_apostrophe(text) {
        true => write_quoted(&format!("'{text}"), out),
        false => write_inert(text, delimiter, out),
    }
}

fn write_quoted(text: &str, out: &mut Vec<u8>) {
    out.push(b'"');
    out.extend_from_slice(text.replace('"', "\"\"").as_bytes());
    out.push(b'"');
}
