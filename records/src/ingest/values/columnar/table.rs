//! Reads the batches of a source, and processes them in parallel.

use std::fs::File;
use std::io::{self, BufReader};
use std::ops::Range;

use arrow_array::ArrayRef;
use arrow_ipc::reader::StreamReader;
use hollowcast::advice::{Advice, Message, escaped};

use super::choice::choose;
use super::value::OUT_OF_RANGE;
use super::{Column, Heading, Kind};
use crate::ingest::bytes::{BytesRead, Fault, InputError};
use crate::ingest::rows::source::Counted;
use crate::ingest::rows::{Source, process_chunks};
#[cfg(feature = "parquet")]
use crate::ingest::values::parquet::ParquetFile;

/// The largest number of rows that a thread converts at a time.
pub(in crate::ingest) const BATCH_ROWS: usize = 2048;

/// The arrays of consecutive rows.
#[derive(Default)]
pub(in crate::ingest) struct Batch {
    pub(in crate::ingest) rows: usize,
    pub(in crate::ingest) columns: Vec<ArrayRef>,
}

impl Batch {
    fn slice(&self, first: usize, rows: usize) -> Self {
        Self { rows, columns: self.columns.iter().map(|array| array.slice(first, rows)).collect() }
    }
}

/// Takes the next batches of a table. It must fail at the first error among them.
pub(in crate::ingest) type BatchSink<'a> =
    dyn FnMut(&mut (dyn Iterator<Item = io::Result<Batch>> + Send)) -> Result<(), InputError> + Send + 'a;

/// A Parquet file or a stream of Arrow whose schema has been read.
pub(in crate::ingest) struct TableReader<'a> {
    source: &'a Source,
    pub(in crate::ingest) headings: Vec<Heading>,
    /// `None` for a stream of Arrow.
    #[cfg(feature = "parquet")]
    parquet: Option<ParquetFile>,
}

/// Some rows of a table.
pub(in crate::ingest) struct Rows<'a> {
    source: &'a Source,
    pub(in crate::ingest) columns: Vec<Column<'a>>,
    /// The numbers of the rows in the table, from 1.
    pub(super) numbers: Range<u64>,
}

impl Rows<'_> {
    /// Runs `each` on all rows, with their numbers in the table and their indexes in the columns.
    pub(in crate::ingest) fn for_each(
        &self,
        mut each: impl FnMut(u64, usize) -> Result<(), Fault>,
    ) -> Result<(), InputError> {
        let mut rows = self.numbers.clone().enumerate();
        rows.try_for_each(|(row, number)| each(number, row).map_err(|fault| self.error(number, fault)))
    }

    #[cold]
    fn error(&self, number: u64, fault: Fault) -> InputError {
        let column = match &fault {
            Fault::Value { path, found, .. } if found == OUT_OF_RANGE => path.last().cloned(),
            _ => None,
        };
        let advice =
            column.map(|column| Message::new("cast the column to a string, or ") + Advice::Omit(column));
        advice.into_iter().fold(self.source.error(number, fault), InputError::advising)
    }
}

impl<'a> TableReader<'a> {
    pub(in crate::ingest) fn open(source: &'a Source) -> Result<Self, InputError> {
        let (file, unreadable) = (source.rewound(&|_| {})?, |error| source.read_error(0, error));
        #[cfg(feature = "parquet")]
        if !source.is_frame() {
            let (parquet, headings) = ParquetFile::open(source, file.file)?;
            let headings = headings.into_iter().enumerate().map(|(position, it)| Heading { position, ..it });
            let headings = choose(source, "", headings.collect()).map_err(unreadable)?;
            return Ok(Self { source, headings, parquet: Some(parquet) });
        }
        let schema = stream(file, None).map_err(unreadable)?.schema();
        // An omitted column may have a type that no field can hold.
        let kept = schema.fields().iter().enumerate().filter(|(_, field)| !source.omits(field.name()));
        let (positions, fields): (Vec<_>, Vec<_>) = kept.map(|(at, field)| (at, field.clone())).unzip();
        let headings = Heading::all(&fields.into(), &mut Kind::in_frame).map_err(unreadable)?;
        let headings = headings.into_iter().zip(positions).map(|(it, position)| Heading { position, ..it });
        Ok(Self {
            source,
            headings: choose(source, "", headings.collect()).map_err(unreadable)?,
            #[cfg(feature = "parquet")]
            parquet: None,
        })
    }

    /// Returns the number of rows, if it is known without reading them.
    #[cfg_attr(not(feature = "parquet"), allow(clippy::unused_self))]
    pub(super) fn rows(&self) -> Option<u64> {
        #[cfg(feature = "parquet")]
        if let Some(parquet) = &self.parquet {
            return Some(parquet.rows());
        }
        None
    }

    /// Returns the name of an index of pandas that is no column.
    #[cfg_attr(not(feature = "parquet"), allow(clippy::unused_self))]
    pub(super) fn hidden_index(&self) -> Option<String> {
        #[cfg(feature = "parquet")]
        if let Some(parquet) = &self.parquet {
            return parquet.hidden_index().filter(|name| self.headings.iter().all(|it| it.name != *name));
        }
        None
    }

    /// Runs `work` on the `selected` columns of all rows, and `fold` on the results in their order, as [`process_chunks`] does.
    pub(in crate::ingest) fn process<W, T: Send>(
        &self,
        selected: &[usize],
        bytes_read: &BytesRead<'_>,
        worker: impl Fn() -> W + Sync,
        work: impl Fn(&mut W, &Rows<'_>) -> Result<T, InputError> + Sync,
        mut fold: impl FnMut(T) -> Result<(), InputError> + Send,
    ) -> Result<(), InputError> {
        let (source, headings) = (self.source, &self.headings);
        let work = |worker: &mut W, (first, batch): &(u64, Batch)| {
            let columns = selected.iter().zip(&batch.columns);
            let columns = columns.map(|(at, array)| Column::new(&headings[*at], &**array)).collect();
            work(worker, &Rows { source, columns, numbers: *first..first + batch.rows as u64 })
        };
        let (mut rest, mut number) = (None::<Batch>, 1);
        let read = self.read(selected, bytes_read, &mut |batches| {
            let mut next = |chunk: &mut (u64, Batch)| {
                *chunk = (number, Batch::default());
                let batch = match rest.take() {
                    Some(rest) => source.ensure_running().map(|()| Some(rest)),
                    None => batches.next().transpose(),
                };
                let Some(mut batch) = batch.map_err(|error| source.read_error(0, error))? else {
                    return Ok(false);
                };
                if batch.rows > BATCH_ROWS {
                    rest = Some(batch.slice(BATCH_ROWS, batch.rows - BATCH_ROWS));
                    batch = batch.slice(0, BATCH_ROWS);
                }
                number += batch.rows as u64;
                chunk.1 = batch;
                Ok(true)
            };
            process_chunks(&mut next, &worker, work, &mut fold)
        });
        read.map_err(|error| self.naming_column(selected, error))
    }

    /// Adds the column that the decoder fails on, if it reads others. It does not tell, so each is read on its own.
    #[cold]
    fn naming_column(&self, selected: &[usize], error: InputError) -> InputError {
        if !matches!(error, InputError::Unreadable { .. }) || self.source.is_frame() {
            return error;
        }
        let is_readable = |at: usize| {
            let read = self.read(&[at], &|_| {}, &mut |batches| {
                for batch in batches {
                    batch.map_err(|error| self.source.read_error(0, error))?;
                }
                Ok(())
            });
            read.is_ok()
        };
        match selected.iter().find(|at| !is_readable(**at)) {
            Some(at) if (0..self.headings.len()).any(is_readable) => {
                let name = self.headings[*at].name.clone();
                error.advising(
                    Message::new(format!("to publish it without the column {}, ", escaped(&name)))
                        + Advice::Omit(name),
                )
            }
            _ => error,
        }
    }

    /// Passes the `selected` columns of all rows to `sink`, in order.
    pub(in crate::ingest) fn read(
        &self,
        selected: &[usize],
        bytes_read: &BytesRead<'_>,
        sink: &mut BatchSink<'_>,
    ) -> Result<(), InputError> {
        let wanted: Vec<_> = selected.iter().map(|at| self.headings[*at].position).collect();
        // A column that fills two fields is read once.
        let mut distinct = wanted.clone();
        distinct.dedup();
        let places: Vec<_> = wanted.iter().map(|own| distinct.partition_point(|other| other < own)).collect();
        let spread = |Batch { rows, columns }| Batch {
            rows,
            columns: places.iter().map(|at| columns[*at].clone()).collect(),
        };
        self.read_arrays(&distinct, bytes_read, &mut |batches| {
            sink(&mut batches.map(|batch| batch.map(spread)))
        })
    }

    /// Passes the arrays at these ascending positions to `sink`.
    fn read_arrays(
        &self,
        selected: &[usize],
        bytes_read: &BytesRead<'_>,
        sink: &mut BatchSink<'_>,
    ) -> Result<(), InputError> {
        let (file, unreadable) = (self.source.rewound(bytes_read)?, |error| self.source.read_error(0, error));
        #[cfg(feature = "parquet")]
        if let Some(parquet) = &self.parquet {
            return parquet.read(selected, &file.meter, sink);
        }
        let stream = stream(file, Some(selected.to_vec())).map_err(unreadable)?;
        sink(&mut stream.map(|batch| {
            let batch = batch.map_err(io::Error::other)?;
            Ok(Batch { rows: batch.num_rows(), columns: batch.columns().to_vec() })
        }))
    }
}

fn stream(
    file: Counted<'_, File>,
    selected: Option<Vec<usize>>,
) -> io::Result<StreamReader<BufReader<Counted<'_, File>>>> {
    StreamReader::try_new_buffered(file, selected).map_err(io::Error::other)
}

impl Source {
    /// Returns the position of each column of a frame that fills a field, and the name of that field.
    pub(crate) fn frame_columns(&self) -> Result<Vec<(usize, String)>, InputError> {
        let headings = TableReader::open(self)?.headings;
        Ok(headings.into_iter().map(|heading| (heading.position, heading.name)).collect())
    }
}
