//! Writes batches of Arrow as Parquet.

use std::collections::HashSet;
use std::io::{self, Write};

use arrow_array::{Array, RecordBatch};
use arrow_data::ArrayData;
use arrow_schema::{DataType, Field};
use hollowcast::state::Row;
use parquet::arrow::arrow_writer::ArrowWriterOptions;
use parquet::arrow::{ArrowSchemaConverter, ArrowWriter};
use parquet::basic::{Compression, LogicalType, ZstdLevel};
use parquet::errors::Result;
use parquet::file::properties::WriterProperties;
use parquet::schema::types::{SchemaDescriptor, Type};

use super::arrow::Receiver;
use super::{BATCH, ExportError, Exporter, in_batches};
use crate::ingest::with_leaves;

impl Exporter<'_> {
    /// Writes a Parquet file, compressed with zstd. A labelled field gets the type that its label stands for.
    ///
    /// Lists and structs stay nested; a struct that is empty or inside itself becomes JSON.
    /// Timestamps in nanoseconds are rounded down to microseconds if the table has one outside the years 1677 to 2262 in that field.
    pub fn parquet(
        &self,
        rows: &mut dyn Iterator<Item = Row<'_>>,
        out: &mut dyn Write,
    ) -> Result<(), ExportError> {
        let positions: Vec<_> = (0..self.schema.structure(self.structure).fields.len()).collect();
        let wide: Vec<_> = self.wide_ranges().iter().map(|field| field.label).collect();
        let convert = |batch: &[Row<'_>]| {
            Ok::<_, ExportError>(self.batches(Receiver::Parquet(&wide), &positions, batch)?)
        };
        let first: Vec<_> = (&mut *rows).take(BATCH).collect();
        let mut file = writer(&convert(&first)?[0]).map_err(io::Error::from)?;
        in_batches(&mut first.into_iter().chain(rows), convert, |batches| {
            batches.iter().flatten().try_for_each(|batch| file.write(batch))?;
            file.flush()?;
            out.write_all(&std::mem::take(file.inner_mut()))
        })?;
        Ok(out.write_all(&file.into_inner().map_err(io::Error::from)?)?)
    }
}

/// Returns a writer for batches like `sample`. It writes to memory, so that errors of the output keep their kind.
fn writer(sample: &RecordBatch) -> Result<ArrowWriter<Vec<u8>>> {
    let mut leaves = Vec::new();
    for (field, column) in sample.schema_ref().fields().iter().zip(sample.columns()) {
        collect_leaves(field, &column.to_data(), &mut leaves);
    }
    let schema = ArrowSchemaConverter::new()
        .with_coerce_types(true)
        .schema_root("schema")
        .convert(sample.schema_ref())?;
    let mut properties = WriterProperties::builder().set_compression(Compression::ZSTD(ZstdLevel::default()));
    for (column, _) in schema.columns().iter().zip(&leaves).filter(|(_, leaf)| leaf.is_distinct) {
        properties = properties.set_column_dictionary_enabled(column.path().clone(), false);
    }
    let mut leaves = leaves.into_iter();
    let root = with_leaves(&schema.root_schema_ptr(), &mut |column| {
        let Some(logical) = leaves.next().and_then(|leaf| leaf.logical) else { return Ok(None) };
        let length = if logical == LogicalType::Uuid { 16 } else { -1 };
        let builder =
            Type::primitive_type_builder(column.name(), column.get_physical_type()).with_length(length);
        builder
            .with_repetition(column.get_basic_info().repetition())
            .with_logical_type(Some(logical))
            .build()
            .map(Some)
    })?;
    let options = ArrowWriterOptions::new().with_properties(properties.build());
    ArrowWriter::try_new_with_options(
        Vec::new(),
        sample.schema(),
        options.with_parquet_schema(SchemaDescriptor::new(root)),
    )
}

/// A column of Parquet.
struct Leaf {
    /// The type of an extension of Arrow, which the crate converts only with further dependencies.
    logical: Option<LogicalType>,
    /// Whether hardly a value repeats. A dictionary would then take longer than all other work, and save nothing.
    is_distinct: bool,
}

fn collect_leaves(field: &Field, array: &ArrayData, leaves: &mut Vec<Leaf>) {
    let children = match field.data_type() {
        DataType::Struct(members) => &members[..],
        DataType::List(element) | DataType::Map(element, _) => std::slice::from_ref(element),
        _ => {
            let logical = match field.extension_type_name() {
                Some("arrow.uuid") => Some(LogicalType::Uuid),
                Some("arrow.json") => Some(LogicalType::Json),
                _ => None,
            };
            leaves.push(Leaf { logical, is_distinct: is_distinct(array) });
            return;
        }
    };
    children.iter().zip(array.child_data()).for_each(|(child, array)| collect_leaves(child, array, leaves));
}

fn is_distinct(array: &ArrayData) -> bool {
    let fixed = |at: usize, width: usize| &array.buffers()[0][at * width..][..width];
    let value = |at: usize| match *array.data_type() {
        DataType::Utf8 | DataType::Binary => {
            let offsets = array.buffer::<i32>(0);
            &array.buffers()[1][offsets[at] as usize..offsets[at + 1] as usize]
        }
        DataType::FixedSizeBinary(width) => fixed(at, width as usize),
        ref other => fixed(at, other.primitive_width().unwrap_or(0)),
    };
    let values: Vec<_> = (0..array.len()).filter(|at| array.is_valid(*at)).take(BATCH).map(value).collect();
    values.len() > BATCH / 4 && 100 * values.iter().collect::<HashSet<_>>().len() > 97 * values.len()
}
