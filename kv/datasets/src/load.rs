//! Fills a namespace from files, which are read up to three times: to check all records, to write them, and to compare
//! them with the keys that existed.

use std::cell::RefCell;
use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;

use bytes::Bytes;
use futures::TryStreamExt;
use hollowcast::Result;
use hollowcast::internal::wire::StructReader;
use hollowcast::progress::{Progress, Stage, Unit};
use hollowcast_kv_client::{Client, Content, Entry, Namespace, Operation, Selection};
use hollowcast_records::ingest::{BytesRead, EncodeOptions, Fault, InputError, MissingFields, Order, Source};
use hollowcast_records::internal::{encode_with_note, settle_tables};
use hollowcast_records::publication::ColumnType;
use parking_lot::Mutex;

use crate::analysis::Tally;
use crate::bulk::write_all;
use crate::mapping::TYPE;
use crate::{Analysis, Existing, Mapping, invalid};

thread_local! {
    static MESSAGE: RefCell<Vec<u64>> = RefCell::default();
}

/// Files whose records all fit a namespace.
pub struct Load {
    mapping: Mapping,
    sources: Vec<Source>,
    existing: Existing,
    /// The distribution of the records.
    pub analysis: Analysis,
    /// Counts the records that were dropped because of their keys, if there are any.
    pub duplicates: Option<String>,
}

impl Load {
    /// Reads and checks all records. An error names the file and the line. `columns` settle how the cells of tables are read.
    pub fn check(
        namespace: &Namespace,
        mut sources: Vec<Source>,
        columns: &[ColumnType],
        existing: Existing,
        progress: &dyn Progress,
    ) -> Result<Self> {
        let (mapping, tally) = (Mapping::new(namespace)?, Tally::new());
        let total = sources.iter().map(Source::size).sum::<Result<_, _>>()?;
        progress.stage(Stage { name: "checking the files", unit: Unit::Bytes, total: Some(total) });
        settle_tables(&mut sources, mapping.schema(), TYPE, columns)?;
        let duplicates = read(&mapping, &sources, existing, &|bytes| progress.advance(bytes), |operation| {
            tally.add(&operation)
        })?;
        Ok(Self { mapping, sources, existing, analysis: tally.finish(), duplicates })
    }

    /// Writes the records, and returns the number of keys that were set.
    pub async fn write(&self, client: &Client, progress: Arc<dyn Progress>) -> anyhow::Result<u64> {
        progress.stage(Stage { name: "writing", unit: Unit::Records, total: Some(self.analysis.keys()) });
        write_all(client, self.existing, progress, |batches| {
            read(&self.mapping, &self.sources, self.existing, &drop, |operation| batches.add(operation))
                .map(drop)
        })
        .await
    }

    /// Finds the keys of the files that have another value in the namespace. It keeps two hashes for each record.
    pub async fn differences(&self, client: &Client) -> anyhow::Result<Differences> {
        let (hasher, values) = (RandomState::new(), Mutex::new(HashMap::new()));
        let hash = |bytes: &[u8]| hasher.hash_one(bytes);
        tokio::task::block_in_place(|| {
            read(&self.mapping, &self.sources, self.existing, &drop, |operation| {
                let (key, value) = (hash(&operation.key), hash(&operation.value.unwrap_or_default()));
                values.lock().insert(key, value);
                Ok(())
            })
        })?;
        let (values, namespace) = (values.into_inner(), &self.mapping.namespace);
        let mut scan = client
            .scan(Selection { namespaces: vec![namespace.name.clone()], ..Selection::default() })
            .await?;
        let mut found = Differences::default();
        while let Some(entries) = scan.pages.try_next().await? {
            for Entry { key, value, .. } in entries {
                let Some(expected) = values.get(&hash(&key)) else { continue };
                // The JSON of a record has many spellings.
                let is_same_record = || {
                    namespace.content() == Content::Records
                        && self
                            .mapping
                            .whole_record(&key, &value)
                            .is_ok_and(|whole| hash(&whole) == *expected)
                };
                if hash(&value) != *expected && !is_same_record() {
                    found.count += 1;
                    found.example.get_or_insert(key);
                }
            }
        }
        Ok(found)
    }
}

/// The keys whose values differ from those in the files.
#[derive(Debug, Default)]
pub struct Differences {
    /// Their number.
    pub count: u64,
    /// One of them.
    pub example: Option<Bytes>,
}

/// Passes an operation for each record to `sink`, from several threads. Returns the note on dropped duplicates.
fn read(
    mapping: &Mapping,
    sources: &[Source],
    existing: Existing,
    bytes_read: &BytesRead<'_>,
    sink: impl Fn(Operation) -> Result<()> + Sync,
) -> Result<Option<String>> {
    let content = mapping.namespace.content();
    let options = EncodeOptions {
        converts_to_text: content == Content::Text,
        // Only the fields of typed records have defaults. They must not replace the values that a file lacks.
        needs_all_fields: content != Content::Records || existing == Existing::Replace,
        ..EncodeOptions::default()
    };
    let convert = |words: &[u64]| {
        let operation = MESSAGE.with_borrow_mut(|message| {
            mapping.canonical(StructReader::root(words)?, message)?;
            mapping.operation(StructReader::root(message)?)
        })?;
        operation.check().map_err(|error| invalid(error.to_string()))?;
        sink(operation)
    };
    let encoded =
        encode_with_note(sources, mapping.schema(), TYPE, Order::Any, options, bytes_read, &convert);
    Ok(encoded.map_err(without_advice)?)
}

/// Replaces the advice about missing fields, which names options that only `hollowcast publish` has.
fn without_advice(error: InputError) -> InputError {
    if let InputError::Refused { file, line, source } = &error
        && let Some(MissingFields { fields, .. }) = source.downcast_ref()
    {
        return Fault::value("a column with this name", "none").within(&fields.join(", ")).at(file, *line);
    }
    error
}
