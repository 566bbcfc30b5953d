//! Columns and row groups are decoded in parallel, and still make the rows of the file.

use std::sync::atomic::{AtomicU64, Ordering};

use arrow_array::cast::AsArray;
use arrow_array::types::Int64Type;
use parquet::file::reader::{FileReader, SerializedFileReader};

use super::*;
use crate::ingest::values::columnar::TableReader;

/// Returns a file whose column `c` has `row + c` in each row.
fn counting(columns: i64, rows: i64, group_rows: usize) -> Vec<u8> {
    let column =
        |at: i64| (format!("c{at}"), Arc::new(Int64Array::from_iter_values(at..at + rows)) as ArrayRef);
    let properties = WriterProperties::builder()
        .set_dictionary_enabled(false)
        .set_max_row_group_row_count(Some(group_rows));
    file_with(&RecordBatch::try_from_iter((0..columns).map(column)).unwrap(), properties.build())
}

/// Checks the values of such a file. Returns the number of rows before the end or the first error, and the progress or that error.
fn check(mut file: &[u8], selected: &[usize]) -> (usize, Result<u64, String>) {
    let (source, progress, mut rows) =
        (Source::spooled("file", &mut file, None).unwrap(), AtomicU64::new(0), 0);
    let advance = |bytes| _ = progress.fetch_add(bytes, Ordering::Relaxed);
    let read = rayon::ThreadPoolBuilder::new().num_threads(2).build().unwrap().install(|| {
        TableReader::open(&source).unwrap().read(selected, &advance, &mut |batches| {
            for batch in batches {
                let batch = batch.map_err(|error| source.read_error(0, error))?;
                assert_eq!(batch.columns.len(), selected.len());
                for (column, at) in batch.columns.iter().zip(selected) {
                    let values = column.as_primitive::<Int64Type>().values().iter();
                    assert!(values.map(|value| *value as usize).eq(rows + at..rows + at + batch.rows));
                }
                rows += batch.rows;
            }
            Ok(())
        })
    });
    (rows, read.map(|()| progress.into_inner()).map_err(|error| error.to_string()))
}

fn opened(file: &[u8]) -> impl FileReader + use<> {
    SerializedFileReader::new(bytes::Bytes::copy_from_slice(file)).unwrap()
}

#[test]
fn rows_keep_their_order_across_windows_groups_and_readers() {
    for (columns, rows, group_rows) in [(3, 150_000, 70_000), (3, 1000, 7), (70, 5000, 4999)] {
        let file = counting(columns, rows, group_rows);
        let stored =
            opened(&file).metadata().row_groups().iter().map(|group| group.compressed_size() as u64).sum();
        for selected in [(0..columns as usize).collect(), vec![0, 2], vec![]] {
            assert_eq!(check(&file, &selected), (rows as usize, Ok(stored)));
        }
    }
}

#[test]
fn damage_is_reported_after_the_rows_before_it() {
    let mut file = counting(3, 1000, 10);
    let start = opened(&file).metadata().row_group(40).column(1).data_page_offset() as usize;
    file[start..start + 20].fill(0xFF);
    let (rows, read) = check(&file, &[0, 1, 2]);
    assert_eq!(rows, 400);
    assert_has(&read.unwrap_err(), &["damaged or incomplete Parquet data"]);
}
