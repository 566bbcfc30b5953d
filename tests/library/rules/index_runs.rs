//! Sorted indexes and interval indexes keep their changes in one run (semantics 28).

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use hollowcast::consumer::CompactionThresholds;
use hollowcast::internal::prelude::*;
use hollowcast::state::{IndexDefinition, IntervalDefinition};
use hollowcast::{Consumer, Producer};

use super::fixture::Fixture;
use crate::support::cities::{add_many, cities, upsert};
use crate::support::published;

async fn start(fixture: &Fixture) -> (Producer, Consumer) {
    let mut producer = fixture.producer().await;
    published(producer.cycle(|writer| add_many(writer, 8000)).await);
    // A compaction of the small changes would leave no runs to merge.
    let thresholds = CompactionThresholds { files: usize::MAX, ..CompactionThresholds::default() };
    let builder = fixture.quiet_consumer().memory(fixture.mapped()).compaction(thresholds);
    let builder = builder.index(IndexDefinition::sorted("name", "City", ["name"]));
    let builder = builder.interval_index(IntervalDefinition::between("id", "City", "id", "id"));
    (producer, builder.start().await.unwrap())
}

async fn rename(producer: &mut Producer, consumer: &Consumer, mut ids: Range<u32>) {
    let version = consumer.read().version();
    let renamed = producer
        .incremental(|writer| ids.try_for_each(|id| upsert(writer, &[(id, &format!("{id} {version}"))])));
    published(renamed.await);
    consumer.refresh().await.unwrap();
}

/// Compares both indexes with a scan, and returns the numbers of their runs.
fn checked_runs(consumer: &Consumer) -> [usize; 2] {
    let state = consumer.read();
    let (sorted, intervals) = (&state.indexes()[0], &state.interval_indexes()[0]);
    let by_name: BTreeMap<_, _> = cities(&state).into_iter().map(|(id, name)| (name, id)).collect();
    for (name, id) in &by_name {
        let found = intervals.find(*id).unwrap().map(|row| row.reader().text(0).unwrap().unwrap());
        assert!(found.eq([name.as_str()]), "{name}");
    }
    assert!(sorted.rows().unwrap().map(|row| row.reader().u32(0)).eq(by_name.into_values()));
    [sorted.run_count(), intervals.run_count()]
}

#[tokio::test(start_paused = true)]
async fn a_refresh_keeps_small_changes_in_one_run() {
    let fixture = Fixture::new();
    let (mut producer, consumer) = start(&fixture).await;
    for delta in 0..31 {
        rename(&mut producer, &consumer, 7 * delta..7 * delta + 10).await;
    }
    assert_eq!(checked_runs(&consumer), [2, 2]);
}

mod busy {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn larger_changes_are_merged_in_the_background() {
        let fixture = Fixture::new();
        let (mut producer, consumer) = start(&fixture).await;
        for delta in 0..6 {
            rename(&mut producer, &consumer, 1000 * delta..1000 * delta + 1100).await;
        }
        // The last delta replaces all rows of a section in the merged run.
        for ids in [7000..7010, 5..15, 1000..2100] {
            rename(&mut producer, &consumer, ids).await;
            assert_eq!(checked_runs(&consumer), [3, 3]);
            tokio::time::sleep(Duration::from_secs(3)).await;
            assert_eq!(checked_runs(&consumer), [2, 2]);
        }
    }
}
