//! Writes Parquet.

mod column;
mod node;

use std::io::{self, Write};
use std::sync::Arc;

use hollowcast::state::Row;
use parquet::basic::{Compression, ZstdLevel};
use parquet::file::properties::WriterProperties;
use parquet::file::writer::SerializedFileWriter;

use super::{ExportError, Exporter, in_batches};
use crate::ingest::json_lines::Value;
use column::Column;
use node::{Layout, Levels};

impl Exporter<'_> {
    /// Writes a Parquet file, compressed with zstd. Lists and structs stay nested; a struct that is empty or inside itself becomes JSON.
    pub fn parquet(
        &self,
        rows: &mut dyn Iterator<Item = Row<'_>>,
        out: &mut dyn Write,
    ) -> Result<(), ExportError> {
        let mut layout = Layout::new(self.schema);
        let (root, message) = layout.root(self.structure);
        let properties = WriterProperties::builder().set_compression(Compression::ZSTD(ZstdLevel::default()));
        // The crate writes to memory, so that errors of `out` keep their kind.
        let file = SerializedFileWriter::new(Vec::new(), message, Arc::new(properties.build()));
        let mut file = file.map_err(io::Error::from)?;
        let convert = |batch: &[Row<'_>]| {
            let mut columns = layout.columns.clone();
            self.for_each_record(batch, |members| {
                root.add(Value::Object(members), Levels::default(), &mut columns);
            })?;
            Ok(columns)
        };
        in_batches(rows, convert, |batches| {
            write_group(&mut file, &batches)?;
            out.write_all(&std::mem::take(file.inner_mut()))
        })?;
        Ok(out.write_all(&file.into_inner().map_err(io::Error::from)?)?)
    }
}

fn write_group(file: &mut SerializedFileWriter<Vec<u8>>, batches: &[Vec<Column>]) -> io::Result<()> {
    let mut group = file.next_row_group()?;
    let mut index = 0;
    while let Some(mut writer) = group.next_column()? {
        for columns in batches {
            columns[index].write(&mut writer)?;
        }
        writer.close()?;
        index += 1;
    }
    group.close()?;
    Ok(())
}
