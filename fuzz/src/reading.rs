//! Uses a dataset as programs and tools do.

use anyhow::{Context, Result};
use hollowcast::consumer::{CompactionThresholds, ConsumerBuilder, Memory, Wait};
use hollowcast::dynamic::DynamicValue;
use hollowcast::internal::wire::CopyPlans;
use hollowcast::state::{IndexDefinition, IndexValue, Table};
use hollowcast::tools::json::JsonPrinter;
use hollowcast::tools::{Difference, TypeStats};
use hollowcast::{Consumer, Dataset, State, Version};
use hollowcast_records::{RecordKey, record_json};

use crate::sample::{RING, TYPE};

/// Larger records are not printed: one word can be a valid list of millions of empty structs.
const MAX_VALUES: u32 = 2000;

/// Prepares a consumer that builds indexes and compacts after each delta.
pub(crate) fn consumer(dataset: &Dataset) -> ConsumerBuilder {
    Consumer::builder(dataset)
        .memory(Memory::Heap)
        .ring(RING)
        .wait(Wait::Never)
        .kept_states(0)
        .compaction(CompactionThresholds { base_records: 0, ..CompactionThresholds::default() })
        .index(IndexDefinition::sorted("name", TYPE, ["name"]))
        .index(IndexDefinition::hash("tags", TYPE, ["tags"]))
}

/// Lets the other tasks run until all of them wait.
pub(crate) async fn settle() {
    tokio::time::sleep(std::time::Duration::from_secs(1)).await;
}

/// Loads the snapshot, the delta and the reverse delta, and reads each state.
pub(crate) async fn travel(dataset: &Dataset) -> Result<()> {
    let consumer = consumer(dataset).pinned(Version(1)).start().await?;
    let first = consumer.state();
    read(&first)?;
    for version in [2, 1] {
        consumer.pin(Version(version)).await?;
        let state = consumer.state();
        settle().await;
        read(&state)?;
        Difference::between(&first, &consumer.state())?;
    }
    Ok(())
}

/// Searches the indexes, and looks up, prints and copies each record.
pub(crate) fn read(state: &State) -> Result<()> {
    for index in state.indexes() {
        index.find(&[IndexValue::Text("a")])?.for_each(|row| _ = row.reader());
    }
    TypeStats::of_state(state)?;
    state.tables().iter().try_for_each(|table| read_table(state, table))
}

fn read_table(state: &State, table: &Table) -> Result<()> {
    let (schema, name, records) = (state.schema(), table.name(), state.records(table.name())?);
    let structure = schema.record_type(schema.find_type(name).expect("a table has a type")).structure;
    let (printer, plans) = (JsonPrinter::new(schema), CopyPlans::new(schema));
    for row in table.rows() {
        let mut key = Vec::new();
        table.keys().write_bytes(row.reader(), &mut key)?;
        table.get_bytes(&key).context("a record is not found by its key")?;
        visit(DynamicValue::Struct(records.record(row)), MAX_VALUES).context("a record is too large")?;
        let copied = plans.copy(structure, row.reader(), &mut Vec::new());
        let _ = RecordKey::of(schema, name, &record_json(schema, &printer, name, row)?).shown();
        copied?;
    }
    Ok(())
}

/// Reads all values that are readable, and returns the rest of the budget.
fn visit(value: DynamicValue<'_>, budget: u32) -> Option<u32> {
    let budget = budget.checked_sub(1)?;
    let inner = |budget, value: Result<_, _>| visit(value.unwrap_or(DynamicValue::Null), budget);
    match value {
        DynamicValue::Struct(record) => record.fields().map(|(_, value)| value).try_fold(budget, inner),
        DynamicValue::List(list) => list.iter().try_fold(budget, inner),
        _ => Some(budget),
    }
}
