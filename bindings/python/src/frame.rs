//! Copies a data frame to a temporary file. A publication may read its input twice, and a stream can be read only once.

use std::fmt::Display;
use std::fs::File;
use std::io::Write;

use arrow_array::{Array, RecordBatch, RecordBatchReader};
use arrow_data::ArrayData;
use arrow_ipc::writer::StreamWriter;
use arrow_schema::DataType;
use hollowcast::{Error, ErrorKind};
use hollowcast_records::ingest::{Format, Source};
use pyo3::prelude::*;
use pyo3::types::PyCapsule;

use crate::error::{Failure, Result};
use crate::stream;
use crate::threads::Interrupt;

/// The number of rows that are copied at a time.
const CHUNK_ROWS: usize = 1 << 16;

pub(crate) struct Frame {
    file: File,
    is_arrow: bool,
}

impl Frame {
    /// Reads the capsule of a stream of Arrow, or an iterator over bytes of JSON lines.
    pub(crate) fn read(rows: &Bound<'_, PyAny>) -> Result<Self> {
        let (py, mut file) = (rows.py(), tempfile::tempfile().map_err(unwritable)?);
        let Ok(capsule) = rows.cast::<PyCapsule>() else {
            for lines in rows.try_iter()? {
                file.write_all(&lines?.extract::<Vec<u8>>()?).map_err(unwritable)?;
            }
            return Ok(Self { file, is_arrow: false });
        };
        let mut batches = stream::import(capsule)?;
        let mut copy = StreamWriter::try_new_buffered(&file, &batches.schema()).map_err(unwritable)?;
        while let Some(batch) = py.detach(|| batches.next()) {
            py.check_signals()?;
            let batch = batch.map_err(|error| Failure::invalid(format!("cannot read the frame: {error}")))?;
            for chunk in chunks(&batch) {
                py.detach(|| copy.write(&chunk)).map_err(unwritable)?;
                py.check_signals()?;
            }
        }
        copy.finish().and_then(|()| copy.flush()).map_err(unwritable)?;
        drop(copy);
        Ok(Self { file, is_arrow: true })
    }

    /// Returns the rows for a publication, whose errors begin with `name` and the number of a row.
    pub(crate) fn into_source(self, name: &str, interrupt: &Interrupt) -> hollowcast::Result<Source> {
        let source = match self.is_arrow {
            true => Source::of_frame(name.to_owned(), self.file)?,
            false => Source::new(name.to_owned(), self.file, Some(Format::JsonLines))?,
        };
        Ok(source.stopped_by(interrupt.0.clone()))
    }
}

/// Splits a batch, unless it has views: each part would be written with the texts of all.
fn chunks(batch: &RecordBatch) -> impl Iterator<Item = RecordBatch> {
    fn has_views(array: &ArrayData) -> bool {
        matches!(array.data_type(), DataType::Utf8View | DataType::BinaryView)
            || array.child_data().iter().any(has_views)
    }
    let rows = batch.num_rows();
    let step = if batch.columns().iter().any(|column| has_views(&column.to_data())) {
        usize::MAX
    } else {
        CHUNK_ROWS
    };
    (0..rows).step_by(step).map(move |first| batch.slice(first, step.min(rows - first)))
}

fn unwritable(error: impl Display) -> Error {
    let folder = std::env::temp_dir();
    let problem = format!("cannot copy the frame to {}: {error}; free space or set TMPDIR", folder.display());
    Error::new(ErrorKind::Internal, problem)
}
