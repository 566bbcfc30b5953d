//! A dataset from its first version to a reader, with the clock and the threads of the machine.

use std::sync::Arc;

use hollowcast::consumer::{Memory, RefreshRoute, Wait};
use hollowcast::producer::CycleOutcome;
use hollowcast::{Consumer, Producer, Store};

use crate::support::cities::{later_city, later_schema};
use crate::support::moves::Moves;
use crate::support::published;

#[tokio::test(flavor = "multi_thread")]
async fn a_consumer_follows_full_and_incremental_cycles() {
    let dataset = Store::memory().dataset("cities").unwrap();
    let folder = tempfile::tempdir().unwrap();
    let mapped = || Memory::Mapped(Some(folder.path().join("state")));
    let mut producer = Producer::builder(&dataset, later_schema()).memory(mapped()).start().await.unwrap();
    let outcome = producer.cycle(|writer| {
        let index = writer.type_index("City")?;
        (0..10_000)
            .try_for_each(|id| writer.add_words(index, &later_city(id, &format!("City {id}"), id * 10)))
    });
    assert_eq!(published(outcome.await).version.0, 1);

    let start = async |memory| {
        let moves = Arc::new(Moves::default());
        let consumer = Consumer::builder(&dataset).wait(Wait::Never).memory(memory);
        let consumer = consumer.listener(Arc::clone(&moves) as _).start().await.unwrap();
        assert_eq!(consumer.read().len(), 10_000);
        (consumer, moves)
    };
    let consumers = [start(mapped()).await, start(Memory::Heap).await];

    let outcome = producer.incremental(|writer| {
        let index = writer.type_index("City")?;
        writer.upsert_words(index, &later_city(7, "Seven", 77))?;
        writer.upsert_words(index, &later_city(20_000, "New", 1))?;
        writer.delete_bytes(index, &8u32.to_le_bytes())?;
        writer.delete_bytes(index, &99_999u32.to_le_bytes())
    });
    let publication = published(outcome.await);
    assert_eq!(publication.version.0, 2);
    let (_, records, counts) = &publication.types[0];
    assert_eq!((*records, counts.added, counts.removed, counts.changed), (10_000, 1, 1, 1));

    for (consumer, moves) in &consumers {
        assert_eq!(consumer.refresh().await.unwrap().to.0, 2);
        assert_eq!(moves.take(), [(0, 1, RefreshRoute::Snapshot), (1, 2, RefreshRoute::Delta)]);
        let state = consumer.state();
        assert_eq!(state.fingerprint(), producer.state().fingerprint());
        let table = state.table("City").unwrap();
        let people = |id: u32| table.get_bytes(&id.to_le_bytes()).map(|row| row.reader().u32(1));
        assert_eq!([7, 8, 9, 20_000].map(people), [Some(77), None, Some(90), Some(1)]);
        assert_eq!(table.rows().count(), 10_000);
    }

    let same = producer.incremental(|_| Ok(())).await.unwrap();
    assert!(matches!(same, CycleOutcome::Unchanged(version) if version.0 == 2));
    producer.stop().await;
}
