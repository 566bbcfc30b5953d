//! Writes records as files for other programs.
//!
//! Records are converted in parallel, in bounded memory, and written in order. The text formats begin with the JSON of a record. Parquet and Arrow are
//! filled from the stored words, a column at a time.

#[cfg(feature = "columnar")]
mod arrow;
mod csv;
#[cfg(feature = "parquet")]
mod parquet;
#[cfg(feature = "parquet")]
mod time_range;

use std::io::{self, Write};

use hollowcast::internal::prelude::*;
use hollowcast::schema::{Field, Logical, Schema, StructIndex, Type};
use hollowcast::state::{Row, Table};
use hollowcast::tools::json::JsonPrinter;
use rayon::prelude::*;

use crate::ingest::json_lines::{JsonParser, MAX_DEPTH, MAX_LINE, Members, Value};
pub use csv::CsvOptions;

/// Number of records that a task converts.
const BATCH: usize = 1024;
/// Number of batches in memory.
const BATCHES: usize = 64;

/// An error of an export. The output is incomplete.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ExportError {
    /// The output cannot be written.
    #[error(transparent)]
    Write(#[from] io::Error),
    /// A record cannot be read.
    #[error("{0}")]
    Record(#[from] hollowcast::Error),
    /// A record is too large to be split into columns.
    #[error("a record has more than {MAX_LINE} bytes of JSON or {MAX_DEPTH} levels: export it as JSON lines")]
    TooLarge,
    /// The feature `parquet` is off.
    #[error("{}", crate::WITHOUT_PARQUET)]
    WithoutParquet,
}

/// Writes records of a table.
#[derive(Debug)]
pub struct Exporter<'s> {
    schema: &'s Schema,
    #[cfg(feature = "columnar")]
    name: &'s str,
    structure: StructIndex,
    printer: JsonPrinter,
    /// Prints a field with any JSON as a string, so that its cell has the quotes of a string in it.
    cell_printer: JsonPrinter,
    /// It is only read, so an exporter stays unwind safe.
    #[cfg(feature = "parquet")]
    table: std::panic::AssertUnwindSafe<Table>,
    #[cfg(feature = "parquet")]
    time_tallies: std::sync::OnceLock<Vec<time_range::TimeTally>>,
}

impl<'s> Exporter<'s> {
    /// Prepares the export of a table of a state with this schema.
    #[must_use]
    pub fn new(schema: &'s Schema, table: &Table) -> Self {
        let index = schema.find_type(table.name()).expect("a table is of a type of its schema");
        let (structure, mut of_cells) = (schema.record_type(index).structure, schema.clone());
        let parent = schema.structure(structure);
        for field in parent.fields.iter().filter(|field| field.value_type() == Some(&Type::Text)) {
            if schema.logical(parent, field) == Some(&Logical::Json) {
                of_cells.set_logical(structure, &field.name, Logical::JsonText).expect("the field is a text");
            }
        }
        Self {
            schema,
            #[cfg(feature = "columnar")]
            name: &schema.record_type(index).name,
            structure,
            printer: JsonPrinter::new(schema),
            cell_printer: JsonPrinter::new(&of_cells),
            #[cfg(feature = "parquet")]
            table: std::panic::AssertUnwindSafe(table.clone()),
            #[cfg(feature = "parquet")]
            time_tallies: std::sync::OnceLock::new(),
        }
    }

    /// Writes a line of JSON for each record.
    pub fn json_lines(
        &self,
        rows: &mut dyn Iterator<Item = Row<'_>>,
        out: &mut dyn Write,
    ) -> Result<(), ExportError> {
        let convert = |batch: &[Row<'_>]| {
            let mut text = Vec::with_capacity(batch.len() * 256);
            for row in batch {
                self.print(*row, &mut text)?;
                text.push(b'\n');
            }
            Ok(text)
        };
        in_batches(rows, convert, |texts| texts.iter().try_for_each(|text| out.write_all(text)))
    }

    /// Fails, because the feature `parquet` is off.
    #[cfg(not(feature = "parquet"))]
    pub fn parquet(
        &self,
        _: &mut dyn Iterator<Item = Row<'_>>,
        _: &mut dyn Write,
    ) -> Result<(), ExportError> {
        Err(ExportError::WithoutParquet)
    }

    /// Returns no notes, because the feature `parquet` is off.
    #[cfg(not(feature = "parquet"))]
    #[doc(hidden)]
    #[must_use]
    pub fn parquet_notes(&self) -> Vec<String> {
        Vec::new()
    }

    fn print(&self, row: Row<'_>, text: &mut Vec<u8>) -> hollowcast::Result<()> {
        Ok(row.with_whole(|record| self.printer.print(self.structure, record, text))?)
    }

    /// Runs `each` on the members of each record.
    fn for_each_record(
        &self,
        rows: &[Row<'_>],
        mut each: impl FnMut(Members<'_>),
    ) -> Result<(), ExportError> {
        let (mut text, mut parser) = (Vec::new(), JsonParser::default());
        for row in rows {
            text.clear();
            row.with_record(|record| self.cell_printer.print(self.structure, record, &mut text))
                .map_err(hollowcast::Error::from)?;
            let document = if text.len() <= MAX_LINE { parser.parse(&text).ok().flatten() } else { None };
            each(document.ok_or(ExportError::TooLarge)?.members());
        }
        Ok(())
    }
}

/// Converts batches of rows in parallel, and passes up to [`BATCHES`] results at a time to `write`, in order.
fn in_batches<T: Send>(
    rows: &mut dyn Iterator<Item = Row<'_>>,
    convert: impl Fn(&[Row<'_>]) -> Result<T, ExportError> + Sync,
    mut write: impl FnMut(Vec<T>) -> io::Result<()>,
) -> Result<(), ExportError> {
    loop {
        let round: Vec<Row<'_>> = (&mut *rows).take(BATCH * BATCHES).collect();
        if round.is_empty() {
            return Ok(());
        }
        write(round.par_chunks(BATCH).map(&convert).collect::<Result<_, _>>()?)?;
    }
}

/// Returns a value for each field. Inactive members of a union are null, so an active `Void` is `true`.
fn values<'v>(fields: &[Field], members: Members<'v>) -> impl Iterator<Item = Value<'v>> {
    let mut members = members.into_iter().peekable();
    fields.iter().map(move |field| match members.next_if(|(name, _)| *name == field.shown_name()) {
        Some(_) if field.discriminant.is_some() && field.value_type() == Some(&Type::Void) => {
            Value::Bool(true)
        }
        Some((_, value)) => value,
        None => Value::Null,
    })
}
