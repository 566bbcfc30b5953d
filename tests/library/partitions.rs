//! Cycles whose records leave the memory of the producer, and the shards that are written from them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use hollowcast::consumer::Memory;
use hollowcast::dynamic::{ElementSize, RecordBuilder};
use hollowcast::producer::{
    Candidate, ChangeWriter, ChangedRecord, ChangedRecords, Check, Compression, CycleOptions,
    ProducerBuilder, TransferOptions, Writer,
};
use hollowcast::schema::{DeclaredType, SchemaDeclaration};
use hollowcast::{Consumer, Dataset, ErrorKind, Producer, Result, Schema, State, Store};

use crate::support::declarations::{self, fields};
use crate::support::published;

/// Enough for several chunks in each partition.
const RECORDS: u64 = 20_000;

/// The value of each record by id.
type Items = BTreeMap<u64, u64>;

/// `Item` has a key and `Loose` has none. With so many other types, a partition keeps only 1 KiB in memory.
fn schema() -> Schema {
    let members = || {
        fields(&[("id", DeclaredType::UInt64), ("value", DeclaredType::UInt64), ("data", DeclaredType::Data)])
    };
    let others: Vec<String> = (0..126).map(|number| format!("Other{number}")).collect();
    let mut types = vec![("Item", &["id"][..], members()), ("Loose", &[][..], members())];
    types.extend(others.iter().map(|name| (name.as_str(), &["id"][..], members())));
    declarations::schema(types)
}

/// Some records are larger than the buffer of their partition.
fn data(id: u64, value: u64) -> Vec<u8> {
    vec![value as u8; if id.is_multiple_of(1000) { 3000 } else { id as usize % 40 }]
}

fn record(id: u64, value: u64) -> Vec<u64> {
    let mut record = RecordBuilder::new();
    let root = record.root(2, 1).unwrap();
    record.set_bits_at(root, 0, 64, id);
    record.set_bits_at(root, 1, 64, value);
    record.set_data(record.pointer(root, 0), &data(id, value)).unwrap();
    record.words().to_vec()
}

fn items(value: u64) -> Items {
    (0..RECORDS).map(|id| (id, value)).collect()
}

fn add_all(writer: &Writer, type_name: &str, items: &Items) -> Result<()> {
    let index = writer.type_index(type_name)?;
    items.iter().try_for_each(|(id, value)| writer.add_words(index, &record(*id, *value)))
}

fn producer(dataset: &Dataset) -> ProducerBuilder {
    Producer::builder(dataset, schema()).memory(Memory::Heap)
}

fn dataset() -> Dataset {
    Store::memory().dataset("items").unwrap()
}

async fn consumed(dataset: &Dataset) -> Arc<State> {
    Consumer::builder(dataset).memory(Memory::Heap).start().await.unwrap().state()
}

#[track_caller]
fn check(state: &State, type_name: &str, expected: &Items) {
    let table = state.table(type_name).unwrap();
    let found = table.rows().map(|row| {
        let (id, value) = (row.reader().u64(0), row.reader().u64(1));
        assert_eq!(row.reader().pointer(0).unwrap().data().unwrap().unwrap(), data(id, value));
        (id, value)
    });
    assert!(found.collect::<Items>() == *expected);
    assert_eq!(table.len(), expected.len() as u64);
}

#[tokio::test]
async fn a_duplicate_of_a_spooled_record_is_refused_at_once() {
    // Keys below 2^37 are remembered as bits. These agree with each other in their low bits, and lie on both sides of that limit.
    let firsts = [0, 1 << 32, (1 << 37) - 1000, 1 << 38, u64::MAX - 4999];
    let ids = || firsts.into_iter().flat_map(|first| first..=first + 4999);
    let mut producer = producer(&dataset()).start().await.unwrap();
    let outcome = producer.cycle(|writer| {
        for parity in [1, 0] {
            let half = ids().filter(|id| id % 2 == parity).map(|id| (id, 1)).collect();
            add_all(writer, "Item", &half).unwrap();
        }
        for id in ids().step_by(49) {
            let error = writer.add_words(writer.type_index("Item")?, &record(id, 2)).unwrap_err();
            assert!(error.to_string().contains(&id.to_string()), "{error}");
        }
        Ok(())
    });
    assert_eq!(outcome.await.unwrap_err().kind(), ErrorKind::Invalid);
}

#[tokio::test]
async fn unknown_bits_are_refused_in_the_last_struct_of_a_list() {
    // The unknown bit lies beside the only field, or in a further word.
    for (value_type, data_words) in [(DeclaredType::UInt32, 1), (DeclaredType::UInt64, 2)] {
        let mut declaration = SchemaDeclaration::default();
        let points = DeclaredType::List(Box::new(DeclaredType::Struct("Point".into())));
        declaration.add_type("Line", &[], fields(&[("points", points)]));
        declaration.add_struct("Point", fields(&[("x", value_type)]));
        let mut line = RecordBuilder::new();
        let (root, size) =
            (line.root(0, 1).unwrap(), ElementSize::Composite { data_words, pointer_words: 0 });
        let points = line.init_list(line.pointer(root, 0), size, 2).unwrap();
        line.set_bits_at(line.element_struct(points, 0), 0, 32, 7);
        line.set_bits_at(line.element_struct(points, 1), 64 * u32::from(data_words) - 1, 1, 1);
        let builder = Producer::builder(&dataset(), Schema::from_declaration(&declaration).unwrap());
        let mut producer = builder.memory(Memory::Heap).start().await.unwrap();
        let outcome = producer.cycle(|writer| writer.add_words(writer.type_index("Line")?, line.words()));
        let error = outcome.await.unwrap_err();
        assert!(error.to_string().contains("Line.points[1]"), "{error}");
    }
}

#[tokio::test]
async fn a_cycle_fails_if_it_cannot_spool() {
    let mut producer = producer(&dataset()).spool_folder("/nowhere/at/all").start().await.unwrap();
    let outcome = producer.cycle(|writer| {
        let error = add_all(writer, "Item", &items(1)).unwrap_err();
        assert!(error.to_string().contains("/nowhere/at/all"), "{error}");
        Ok(())
    });
    outcome.await.unwrap_err();
}

/// The first round has only a snapshot, the second a delta.
#[tokio::test]
async fn the_last_change_of_a_spooled_record_counts() {
    let dataset = dataset();
    let mut producer = producer(&dataset).start().await.unwrap();
    for round in [1, 2] {
        let mut expected = items(1);
        expected.retain(|id, _| !id.is_multiple_of(round + 2));
        expected.extend((0..RECORDS).step_by(5).map(|id| (id, 10 * round)));
        let change = |writer: &ChangeWriter| {
            let index = writer.type_index("Item")?;
            (0..RECORDS).try_for_each(|id| writer.upsert_words(index, &record(id, 1)))?;
            let mut deleted = (0..RECORDS + 100).step_by(round as usize + 2);
            deleted.try_for_each(|id| writer.delete_bytes(index, &id.to_le_bytes()))?;
            (0..RECORDS).step_by(5).try_for_each(|id| writer.upsert_words(index, &record(id, 10 * round)))
        };
        assert_eq!(published(producer.incremental(change).await).bytes.delta.is_some(), round == 2);
        check(&*consumed(&dataset).await, "Item", &expected);
    }
}

mod busy {
    use super::*;

    /// The rows are uploaded from a mapping. The header, the padding and the keys are copied.
    #[tokio::test]
    async fn a_part_of_an_upload_may_begin_and_end_within_a_section() {
        for range_length in [1 << 20, 1_400_001] {
            let (dataset, transfer) =
                (dataset(), TransferOptions { range_length, ..TransferOptions::default() });
            let builder =
                producer(&dataset).compression(Compression::Plain).packed_snapshots(false).transfer(transfer);
            let mut producer = builder.start().await.unwrap();
            let add = |writer: &Writer| {
                ["Item", "Loose"].iter().try_for_each(|name| add_all(writer, name, &items(1)))
            };
            assert!(published(producer.cycle(add).await).bytes.snapshot.unwrap() > range_length);
            let state = consumed(&dataset).await;
            check(&state, "Item", &items(1));
            check(&state, "Loose", &items(1));
        }
    }

    #[tokio::test]
    async fn validators_see_each_record_of_a_first_version_once() {
        let (dataset, sum) = (dataset(), Arc::new(AtomicU64::new(0)));
        let id = |record: &ChangedRecord<'_>| {
            record.after().filter(|_| record.before().is_none()).unwrap().reader().u64(0)
        };
        let shared = Arc::clone(&sum);
        let in_parallel = ChangedRecords::new("sum", "Item", move |record: &ChangedRecord<'_>| {
            shared.fetch_add(id(record) + 1, Ordering::Relaxed);
            true
        });
        let in_sequence = Check::new("all", move |candidate: &Candidate<'_>| {
            let mut ids: Vec<u64> = candidate.changes("Loose").map(|record| id(&record)).collect();
            ids.sort_unstable();
            assert!(ids.into_iter().eq(0..RECORDS));
            Vec::new()
        });
        let mut producer =
            producer(&dataset).validator(in_parallel).validator(in_sequence).start().await.unwrap();
        let outcome = producer.cycle(|writer| {
            // A type without a key is a set.
            add_all(writer, "Loose", &items(2))?;
            add_all(writer, "Item", &items(1))?;
            add_all(writer, "Loose", &items(2))
        });
        let added: u64 = published(outcome.await).types.iter().map(|(_, _, counts)| counts.added).sum();
        assert_eq!((added, sum.load(Ordering::Relaxed)), (2 * RECORDS, RECORDS * (RECORDS + 1) / 2));
        let state = consumed(&dataset).await;
        check(&state, "Item", &items(1));
        check(&state, "Loose", &items(2));
    }

    #[tokio::test]
    async fn a_type_that_is_stated_anew_leaves_the_changes_of_others() {
        let dataset = dataset();
        let mut producer = producer(&dataset).start().await.unwrap();
        let both = |writer: &Writer, item: &Items, loose| {
            add_all(writer, "Item", item).and_then(|()| add_all(writer, "Loose", &items(loose)))
        };
        published(producer.cycle(|writer| both(writer, &items(1), 1)).await);
        let changed: Items = (100..RECORDS + 50).map(|id| (id, id % 2)).collect();
        let options = CycleOptions { drop_types: vec!["Loose".to_owned()], ..CycleOptions::default() };
        assert_eq!(
            published(producer.cycle_with(options, |writer| both(writer, &changed, 2)).await).bytes.delta,
            None
        );
        let state = consumed(&dataset).await;
        check(&state, "Item", &changed);
        check(&state, "Loose", &items(2));
    }

    /// Without a dataset, all dry runs have one key seed. Sections are named by their content.
    #[tokio::test]
    async fn shards_are_limited_in_keys_and_do_not_depend_on_the_order_of_records() {
        const KEYS: u64 = 270_000;
        let mut sections = Vec::new();
        for is_reversed in [false, true] {
            let folder = tempfile::tempdir().unwrap();
            let members = fields(&[("id", DeclaredType::UInt64), ("data", DeclaredType::Data)]);
            let builder =
                Producer::builder(&dataset(), declarations::schema(vec![("Item", &["id"], members)]));
            let mut standby =
                builder.memory(Memory::Mapped(Some(folder.path().to_owned()))).stand_by().unwrap();
            let run = standby.dry_run(CycleOptions::default(), |writer| {
                let (index, mut to) = (writer.type_index("Item")?, RecordBuilder::new());
                (0..KEYS).map(|at| if is_reversed { KEYS - 1 - at } else { at }).try_for_each(|id| {
                    let root = to.root(1, 1)?;
                    to.set_bits_at(root, 0, 64, id);
                    to.set_data(to.pointer(root, 0), &[id as u8])?;
                    writer.add_words(index, to.words())
                })
            });
            let after = run.await.unwrap().after;
            assert_eq!(after.len(), KEYS);
            let files = fs::read_dir(folder.path().join("segments")).unwrap();
            let names = files.map(|file| file.unwrap().file_name().into_string().unwrap());
            sections
                .push(names.filter(|name| name.split('.').nth(1) == Some("seg")).collect::<BTreeSet<_>>());
        }
        assert_eq!(sections[0].len(), 6, "plain rows, packed rows and keys of two shards");
        assert_eq!(sections[0], sections[1]);
    }
}
