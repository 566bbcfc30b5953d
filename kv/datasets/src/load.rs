//! Fills a namespace from files, which are read twice: to check all records, and to write them.

use std::cell::RefCell;
use std::sync::Arc;

use hollowcast::Result;
use hollowcast::internal::wire::StructReader;
use hollowcast::progress::{Progress, Stage, Unit};
use hollowcast_kv_client::{Client, Content, Namespace, Operation};
use hollowcast_records::ingest::{BytesRead, EncodeOptions, Fault, InputError, MissingFields, Order, Source};
use hollowcast_records::internal::{encode_with_note, settle_tables};
use hollowcast_records::publication::ColumnType;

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
        progress: &dyn Progress,
    ) -> Result<Self> {
        let (mapping, tally) = (Mapping::new(namespace)?, Tally::new());
        let total = sources.iter().map(Source::size).sum::<Result<_, _>>()?;
        progress.stage(Stage { name: "checking the files", unit: Unit::Bytes, total: Some(total) });
        settle_tables(&mut sources, mapping.schema(), TYPE, columns)?;
        let duplicates =
            read(&mapping, &sources, &|bytes| progress.advance(bytes), |operation| tally.add(&operation))?;
        Ok(Self { mapping, sources, analysis: tally.finish(), duplicates })
    }

    /// Writes the records, and returns the number of keys that were set.
    pub async fn write(
        &self,
        client: &Client,
        existing: Existing,
        progress: Arc<dyn Progress>,
    ) -> anyhow::Result<u64> {
        progress.stage(Stage { name: "writing", unit: Unit::Records, total: Some(self.analysis.keys()) });
        write_all(client, existing, progress, |batches| {
            read(&self.mapping, &self.sources, &drop, |operation| batches.add(operation)).map(drop)
        })
        .await
    }
}

/// Passes an operation for each record to `sink`, from several threads. Returns the note on dropped duplicates.
fn read(
    mapping: &Mapping,
    sources: &[Source],
    bytes_read: &BytesRead<'_>,
    sink: impl Fn(Operation) -> Result<()> + Sync,
) -> Result<Option<String>> {
    let content = mapping.namespace.content();
    let options = EncodeOptions {
        converts_to_text: content == Content::Text,
        // Only the fields of typed records have defaults. A file of mere keys would empty all their values.
        needs_all_fields: content != Content::Records,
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
        return Fault::value("a column with this name", "none").within(fields).at(file, *line);
    }
    error
}
