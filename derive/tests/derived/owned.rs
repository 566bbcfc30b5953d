//! A consumer whose declared structs own their fields keeps packed rows, until its program borrows a record.

use hollowcast::consumer::{ConsumerBuilder, Memory};
use hollowcast::internal::prelude::*;
use hollowcast::state::Row;
use hollowcast::{Consumer, Record, Result, State, Version};
use tempfile::TempDir;

use crate::waiting::until;
use crate::{Fixture, Item, items};

const COUNT: u32 = 200;

#[derive(Record)]
#[hollowcast(name = "Item")]
struct Owned {
    id: u32,
    #[hollowcast(sorted)]
    value: String,
}

#[derive(Record)]
#[hollowcast(name = "Item")]
struct Borrowing<'a> {
    value: &'a str,
}

fn value(id: u32, version: u32) -> String {
    format!("teapot {id} of the series {}", if id <= 5 { version } else { 1 })
}

async fn publish(fixture: &Fixture, version: u32, is_packed: bool) -> Result<()> {
    let publish =
        fixture.publish().producer(move |producer| producer.memory(Memory::Heap).packed_snapshots(is_packed));
    Box::pin(publish.all(&items((1..=COUNT).map(|id| value(id, version))))).await.map(drop)
}

async fn start(builder: ConsumerBuilder) -> Result<(Consumer, TempDir)> {
    let folder = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
    Ok((Box::pin(builder.memory(Memory::Mapped(Some(folder.path().into()))).start()).await?, folder))
}

fn packed_rows(consumer: &Consumer) -> u32 {
    consumer.read().tables()[0].rows().filter(Row::is_packed).count() as u32
}

/// Counts the rows that have no plain form.
fn only_packed_rows(consumer: &Consumer) -> u32 {
    consumer.read().tables()[0].rows().filter(Row::lacks_plain_form).count() as u32
}

#[track_caller]
fn assert_reads(state: &State, version: u32) {
    assert_eq!(state.get::<Owned>(3).unwrap().unwrap().value, value(3, version));
    assert_eq!(state.find(Owned::VALUE, value(9, version)).unwrap()[0].id, 9);
    assert_eq!(state.sorted(Owned::VALUE).unwrap().count() as u32, COUNT);
    assert_eq!(
        state.all::<Owned>().unwrap().map(|item| item.unwrap().id).sum::<u32>(),
        COUNT * (COUNT + 1) / 2
    );
}

#[tokio::test]
async fn only_a_program_whose_declared_structs_all_own_their_fields_stays_packed() -> Result<()> {
    type Choice = (fn(ConsumerBuilder) -> ConsumerBuilder, bool);
    let choices: [Choice; 6] = [
        (|builder| builder.record::<Owned>(), true),
        (|builder| builder.record::<Owned>().record::<Item<String>>(), true),
        (|builder| builder, false),
        (|builder| builder.record::<Borrowing>().record::<Owned>(), false),
        (|builder| builder.record::<Owned>().record::<Borrowing>(), false),
        (|builder| builder.record::<Owned>().packed(false), false),
    ];
    let fixture = Fixture::new();
    publish(&fixture, 1, true).await?;
    for (number, (choose, is_packed)) in choices.into_iter().enumerate() {
        let (consumer, _folder) = start(choose(fixture.consumer())).await?;
        let count = only_packed_rows(&consumer);
        assert_eq!(
            (consumer.packing().is_some(), count),
            (is_packed, u32::from(is_packed) * COUNT),
            "{number}"
        );
        assert!(!consumer.is_unpacking(), "the start has checked the fingerprints");
    }
    Ok(())
}

#[tokio::test]
async fn owned_reads_and_deltas_unpack_nothing() -> Result<()> {
    let fixture = Fixture::new();
    publish(&fixture, 1, true).await?;
    let (on_disk, _folder) = start(fixture.consumer().record::<Owned>()).await?;
    let on_heap = fixture.consumer().record::<Owned>().start().await?;
    publish(&fixture, 2, true).await?;
    for consumer in [on_disk, on_heap] {
        assert_reads(&consumer.read(), 1);
        consumer.refresh().await?;
        assert_reads(&consumer.read(), 2);
        assert_eq!(only_packed_rows(&consumer), COUNT - 5);
    }
    Ok(())
}

#[tokio::test]
async fn a_dataset_with_plain_snapshots_stays_plain() -> Result<()> {
    let fixture = Fixture::new();
    publish(&fixture, 1, false).await?;
    let (consumer, _folder) = start(fixture.consumer().record::<Owned>()).await?;
    assert_eq!((consumer.packing(), packed_rows(&consumer)), (None, 0));
    Ok(())
}

#[tokio::test]
async fn the_first_borrowed_record_switches_to_plain_rows_for_good() -> Result<()> {
    let calls: [fn(&State) -> String; 3] = [
        |state| state.get::<Borrowing>(9).unwrap().unwrap().value.to_owned(),
        |state| {
            state
                .records("Item")
                .unwrap()
                .get(9)
                .unwrap()
                .unwrap()
                .reader()
                .text(0)
                .unwrap()
                .unwrap()
                .to_owned()
        },
        |state| {
            let row = state.tables()[0].get_bytes(&9_u32.to_le_bytes()).unwrap();
            row.reader().text(0).unwrap().unwrap().to_owned()
        },
    ];
    for call in calls {
        let fixture = Fixture::new();
        publish(&fixture, 1, true).await?;
        let (consumer, _folder) = start(fixture.consumer().record::<Owned>()).await?;
        publish(&fixture, 2, true).await?;
        consumer.refresh().await?;

        let before = consumer.state();
        assert_eq!(call(&before), value(9, 2));
        until(|| consumer.packing().is_none()).await;
        assert_reads(&before, 2);
        for version in [2, 1] {
            consumer.pin(Version(version.into())).await?;
            assert_reads(&consumer.read(), version);
            assert_eq!((call(&consumer.read()), packed_rows(&consumer)), (value(9, version), 0));
        }
    }
    Ok(())
}

#[tokio::test]
async fn a_program_that_has_asked_for_packed_rows_keeps_them_when_it_borrows() -> Result<()> {
    let fixture = Fixture::new();
    publish(&fixture, 1, true).await?;
    let (consumer, _folder) = start(fixture.consumer().record::<Owned>().packed(true)).await?;
    assert_eq!(only_packed_rows(&consumer), COUNT);
    assert_eq!(consumer.read().get::<Borrowing>(9)?.unwrap().value, value(9, 1));
    publish(&fixture, 2, true).await?;
    consumer.refresh().await?;
    assert_eq!(packed_rows(&consumer), COUNT - 5);
    Ok(())
}

#[tokio::test]
async fn lists_of_numbers_are_copied_or_converted() -> Result<()> {
    type Narrow = (Vec<f32>, Vec<i16>, Vec<u64>, Vec<i8>);
    let (fixture, most) = (Fixture::new(), u64::from(u32::MAX));
    let stored: Narrow = (vec![0.5, -2.0, f32::INFINITY], vec![-3, 0, 4, 5, 6], vec![most], vec![]);
    fixture.publish().all(&crate::items([stored.clone()])).await?;
    assert_eq!(fixture.first::<crate::Item<Narrow>>().await?.value, stored);
    // The same width is not enough for a copy.
    let other = fixture.first::<crate::Item<(Vec<f64>, Vec<i64>, Vec<f64>, Vec<u8>)>>().await;
    assert_eq!(
        other?.value,
        (vec![0.5, -2.0, f64::INFINITY], vec![-3, 0, 4, 5, 6], vec![4_294_967_295.0], vec![])
    );
    assert!(fixture.first::<crate::Item<(Vec<f32>, Vec<u16>)>>().await.is_err());
    Ok(())
}
