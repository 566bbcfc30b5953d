//! Parquet on its way to a dataset and back.

mod limits;
mod meanings;
mod order;
mod random;
mod revisions;

use std::sync::{Arc, Mutex};

use arrow_array::{ArrayRef, Int64Array, RecordBatch};
use hollowcast::producer::{CycleOptions, CycleOutcome, Memory, ProducerBuilder};
use hollowcast::{Dataset, Producer, Result, Schema, Store};
use parquet::arrow::ArrowWriter;
use parquet::arrow::arrow_reader::ParquetRecordBatchReaderBuilder;
use parquet::file::properties::WriterProperties;

use crate::export::{ExportError, Exporter};
use crate::ingest::Source;
use crate::publication::{Input, InputOptions, Publisher, Typed};
use crate::sort_key;

/// Returns the columns after a column `id` that counts from 0.
fn table(columns: Vec<(&str, ArrayRef)>) -> RecordBatch {
    let ids: ArrayRef = Arc::new(Int64Array::from_iter_values(0..columns[0].1.len() as i64));
    let columns = [("id", ids)].into_iter().chain(columns);
    RecordBatch::try_from_iter_with_nullable(columns.map(|(name, array)| (name, array, true))).unwrap()
}

fn file_with(table: &RecordBatch, properties: WriterProperties) -> Vec<u8> {
    let mut writer = ArrowWriter::try_new(Vec::new(), table.schema(), Some(properties)).unwrap();
    writer.write(table).unwrap();
    writer.into_inner().unwrap()
}

/// Returns a file of `id` and a column `v`.
fn file(column: impl arrow_array::Array + 'static) -> Vec<u8> {
    file_with(&table(vec![("v", Arc::new(column))]), WriterProperties::default())
}

fn read(file: &[u8]) -> RecordBatch {
    let mut copy = tempfile::tempfile().unwrap();
    std::io::Write::write_all(&mut copy, file).unwrap();
    let reader = ParquetRecordBatchReaderBuilder::try_new(copy).unwrap().with_batch_size(1 << 20);
    reader.build().unwrap().next().unwrap().unwrap()
}

/// A dataset of the type `Item`, whose key is `id`.
struct Items {
    dataset: Dataset,
    notes: Arc<Mutex<String>>,
}

impl Items {
    fn new() -> Self {
        Self { dataset: Store::memory().dataset("items").unwrap(), notes: Arc::default() }
    }

    async fn of(file: &[u8]) -> Self {
        let items = Self::new();
        items.publish(&[file], InputOptions::default()).await.unwrap();
        items
    }

    fn producer(&self) -> ProducerBuilder {
        Producer::builder(&self.dataset, Schema::default()).memory(Memory::Heap)
    }

    /// Returns whether there is a new version.
    async fn publish(&self, files: &[&[u8]], options: InputOptions) -> Result<bool> {
        let keys = vec![Typed { type_name: None, value: vec!["id".to_owned()] }];
        let options = InputOptions { type_name: Some("Item".to_owned()), keys, ..options };
        let source = |mut file: &[u8]| Typed {
            type_name: None,
            value: Source::spooled("file", &mut file, None).unwrap(),
        };
        let input = Input { sources: files.iter().copied().map(source).collect(), deletes: Vec::new() };
        let notes = Arc::clone(&self.notes);
        let publisher = Publisher::new(options).notices(move |note| notes.lock().unwrap().push_str(note));
        let draft = Box::pin(publisher.draft(self.producer(), |_| Ok(input))).await?;
        let receipt = Box::pin(draft.publish(CycleOptions::default())).await?;
        Ok(matches!(receipt.outcome, CycleOutcome::Published(_)))
    }

    async fn refusal(&self, files: &[&[u8]], options: InputOptions) -> String {
        self.publish(files, options).await.unwrap_err().to_string()
    }

    async fn export(&self, as_parquet: bool) -> Result<Vec<u8>, ExportError> {
        let mut standby = self.producer().stand_by().unwrap();
        let state = standby.newest().await.unwrap().unwrap();
        let (table, mut out) = (state.table("Item").unwrap(), Vec::new());
        let mut rows: Vec<_> = table.rows().collect();
        rows.sort_by_cached_key(|row| sort_key(table, *row).unwrap());
        let exporter = Exporter::new(state.schema(), table);
        match as_parquet {
            true => exporter.parquet(&mut rows.into_iter(), &mut out)?,
            false => exporter.json_lines(&mut rows.into_iter(), &mut out)?,
        }
        Ok(out)
    }

    /// Returns the values of the field `v` as JSON, separated by spaces.
    async fn values(&self) -> String {
        let lines = String::from_utf8(self.export(false).await.unwrap()).unwrap();
        let values =
            lines.lines().map(|line| line.split_once("\"v\":").unwrap().1.strip_suffix('}').unwrap());
        values.collect::<Vec<_>>().join(" ")
    }
}

fn giving(column: &str) -> InputOptions {
    InputOptions { columns: vec![column.parse().unwrap()], ..InputOptions::default() }
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    assert!(parts.iter().all(|part| text.contains(part)), "{text}");
}
