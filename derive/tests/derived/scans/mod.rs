//! Scans of packed rows: `all_where`, and the columns that it shares with `Query`.

mod columns;
mod conditions;
mod model;
mod plans;

use hollowcast::consumer::{ConsumerBuilder, Memory, Packing};
use hollowcast::internal::prelude::*;
use hollowcast::record::{FieldCondition, Keyed};
use hollowcast::schema::TypeIndex;
use hollowcast::state::{Row, RowBuffer};
use hollowcast::{Consumer, Record, Result, State};
use hollowcast_records::filter::Query;
use tempfile::TempDir;

use crate::{Fixture, waiting};

/// A seeded generator of numbers.
struct Random(u64);

impl Random {
    fn next(&mut self) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 ^ (self.0 >> 32)).wrapping_mul(0xD6E8_FEB8_6659_FD93)
    }

    fn below(&mut self, end: usize) -> usize {
        (self.next() >> 32) as usize % end
    }

    fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        choices[self.below(choices.len())].clone()
    }

    /// Returns `None` in one of five cases.
    fn optional<T>(&mut self, make: impl FnOnce(&mut Self) -> T) -> Option<T> {
        (self.below(5) > 0).then(|| make(self))
    }
}

/// A record with one field of interest. Its other bytes leave room for a column.
#[derive(Clone, Debug, PartialEq, Record)]
#[hollowcast(name = "Item")]
struct Padded<T> {
    #[hollowcast(key)]
    id: u32,
    value: T,
    padding: (u64, u64, u64),
    note: String,
}

/// Numbers the records from 0 on.
fn padded<T>(values: impl IntoIterator<Item = T>) -> Vec<Padded<T>> {
    let mut random = Random(1);
    let pad = |(id, value)| {
        let padding = (random.next(), random.next(), random.next());
        Padded { id, value, padding, note: "is made of porcelain, ".repeat(3) }
    };
    (0..).zip(values).map(pad).collect()
}

impl Fixture {
    async fn publish_packed<T: Keyed + Sync>(&self, records: &[T]) -> Result<()> {
        self.publish()
            .producer(|producer| producer.packed_snapshots(true).allow_shrink())
            .all(records)
            .await
            .map(drop)
    }
}

/// Starts a consumer that has only the packed rows of a packed snapshot, and returns it with its state directory.
async fn start_without_plain_rows(builder: ConsumerBuilder) -> Result<(Consumer, TempDir)> {
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    let builder = builder.memory(Memory::Mapped(Some(folder.path().into()))).packed(true).unpacks_lookups();
    let consumer = Box::pin(builder.start()).await?;
    waiting::until(|| consumer.packing() == Some(Packing::Finished)).await;
    assert!(consumer.read().tables()[0].has_packed_rows());
    Ok((consumer, folder))
}

/// Returns the sorted keys of the matches of `all_where`.
fn matching<T>(state: &State, field: &str, condition: impl FieldCondition) -> Result<Vec<u32>>
where
    Padded<T>: for<'s> hollowcast::state::FromRow<'s>,
{
    let matches = state.all_where::<Padded<T>>(field, condition)?.map(|item| Ok(item?.id));
    let mut ids = matches.collect::<Result<Vec<_>>>()?;
    ids.sort_unstable();
    Ok(ids)
}

fn query<'s>(state: &'s State, filters: &[&str]) -> Query<'s> {
    let conditions: Vec<_> = filters.iter().map(|filter| filter.parse().unwrap()).collect();
    Query::new(state, TypeIndex(0), &conditions).unwrap()
}

fn count(state: &State, filters: &[&str]) -> u64 {
    query(state, filters).limit(0).find().unwrap().matches
}

/// Returns the keys of records whose first field is the key.
fn ids_of(rows: &[Row<'_>]) -> Vec<u32> {
    let mut buffer = RowBuffer::new();
    rows.iter().map(|row| buffer.read(*row).u32(0)).collect()
}
