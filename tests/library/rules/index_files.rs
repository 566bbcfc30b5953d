//! The runs of indexes in the state directory (semantics 28).

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::PathBuf;

use hollowcast::consumer::{ConsumerBuilder, StateDirectoryOptions};
use hollowcast::producer::{Deltas, ProducerBuilder};
use hollowcast::state::IndexDefinition;
use hollowcast::{Consumer, Producer};

use super::fixture::Fixture;
use crate::support::cities::{add_many, cities, schema, upsert};
use crate::support::published;

/// Publishes enough cities for several batches of a sort, and a delta that is large enough for a file.
async fn producer(fixture: &Fixture) -> Producer {
    publish(fixture.producer_builder(schema())).await
}

/// The same for tests that count notes, because unpacked rows would have one too.
async fn plain_producer(fixture: &Fixture) -> Producer {
    publish(fixture.producer_builder(schema()).packed_snapshots(false)).await
}

async fn publish(builder: ProducerBuilder) -> Producer {
    // Expanded patches would have notes too.
    let mut producer = builder.deltas(Deltas::Rows).start().await.unwrap();
    published(producer.cycle(|writer| add_many(writer, 35_000)).await);
    let renamed = producer
        .incremental(|writer| (0..4096).try_for_each(|id| upsert(writer, &[(id, &format!("Town {id}"))])));
    published(renamed.await);
    producer
}

fn builder(fixture: &Fixture) -> ConsumerBuilder {
    let builder = fixture.quiet_consumer().memory(fixture.mapped());
    builder.index(IndexDefinition::unique("name", "City", ["name"])).index(IndexDefinition::sorted(
        "order",
        "City",
        ["name"],
    ))
}

/// Compares the first two indexes with a scan.
fn check(consumer: &Consumer) {
    let state = consumer.read();
    let by_name: BTreeMap<_, _> = cities(&state).into_iter().map(|(id, name)| (name, id)).collect();
    for (name, id) in &by_name {
        assert_eq!(state.indexes()[0].get(&[name.as_str().into()]).unwrap().unwrap().reader().u32(0), *id);
    }
    assert!(state.indexes()[1].rows().unwrap().map(|row| row.reader().u32(0)).eq(by_name.into_values()));
}

/// The path of each note, with its inode, which changes if the section is computed again, and the path of that section.
fn notes(fixture: &Fixture) -> BTreeMap<PathBuf, (u64, PathBuf)> {
    let notes = fs::read_dir(fixture.folder.path().join("derived")).unwrap().map(|note| {
        let path = note.unwrap().path();
        let (text, inode) = (fs::read_to_string(&path).unwrap(), path.metadata().unwrap().ino());
        let section = format!("segments/{}.seg", text.split_whitespace().nth(1).unwrap());
        (path, (inode, fixture.folder.path().join(section)))
    });
    notes.collect()
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn a_second_consumer_of_the_host_computes_nothing_semantics_28() {
        let fixture = Fixture::new();
        plain_producer(&fixture).await;
        check(&builder(&fixture).start().await.unwrap());
        let before = notes(&fixture);
        assert_eq!(before.len(), 5, "two runs of each index, and the result of the check for duplicates");
        check(
            &builder(&fixture).index(IndexDefinition::hash("same", "City", ["name"])).start().await.unwrap(),
        );
        assert_eq!(notes(&fixture), before);
    }

    #[tokio::test]
    async fn damaged_and_missing_files_are_written_again_semantics_28() {
        let fixture = Fixture::new();
        producer(&fixture).await;
        builder(&fixture).start().await.unwrap();
        for damage in ["zeros", "no section", "short note", "other note"] {
            let notes = notes(&fixture);
            let first_note = fs::read(notes.keys().next().unwrap()).unwrap();
            for (note, (_, section)) in &notes {
                let mut bytes = fs::read(section).unwrap();
                let half = bytes.len() / 2;
                bytes[half..].fill(0);
                let (path, content) = match damage {
                    "zeros" => (section, Some(&bytes[..])),
                    "no section" => (section, None),
                    "short note" => (note, Some(&first_note[..40])),
                    _ => (note, Some(&first_note[..])),
                };
                fs::remove_file(path).unwrap();
                content.iter().for_each(|content| fs::write(path, content).unwrap());
            }
            check(&builder(&fixture).start().await.unwrap());
        }
    }

    #[tokio::test]
    async fn unused_runs_are_evicted_with_their_notes() {
        let fixture = Fixture::new();
        let mut producer = plain_producer(&fixture).await;
        let running = builder(&fixture).start().await.unwrap();
        let tight = StateDirectoryOptions { budget_bytes: 0, ..StateDirectoryOptions::default() };
        let mut evict = async |id| {
            published(producer.incremental(|writer| upsert(writer, &[(id, "New")])).await);
            let consumer = fixture.quiet_consumer().memory(fixture.mapped()).state_directory(tight.clone());
            consumer.start().await.unwrap().refresh().await.unwrap();
        };
        evict(1).await;
        assert_eq!(notes(&fixture).len(), 4, "mapped runs stay");
        check(&running);
        drop(running);
        evict(2).await;
        assert_eq!(notes(&fixture).len(), 0);
    }

    #[tokio::test]
    async fn a_key_that_occurs_in_several_batches_has_all_of_its_rows() {
        let fixture = Fixture::new();
        // Names differ only after the eight bytes that a sorted index compares first.
        let name = |id: u32| format!("Saint Name {}", if id.is_multiple_of(4) { 0 } else { id % 997 });
        let mut producer = producer(&fixture).await;
        let renamed =
            producer.incremental(|writer| (0..35_000).try_for_each(|id| upsert(writer, &[(id, &name(id))])));
        published(renamed.await);
        let consumer = fixture.quiet_consumer().index(IndexDefinition::hash("hash", "City", ["name"]));
        let consumer =
            consumer.index(IndexDefinition::sorted("order", "City", ["name"])).start().await.unwrap();
        let mut expected = BTreeMap::<_, Vec<_>>::new();
        (0..35_000).for_each(|id| expected.entry(name(id)).or_default().push(id));
        let state = consumer.read();
        for (index, (name, ids)) in
            state.indexes().iter().flat_map(|index| expected.iter().map(move |key| (index, key)))
        {
            let mut found: Vec<_> =
                index.find(&[name.as_str().into()]).unwrap().map(|row| row.reader().u32(0)).collect();
            found.sort_unstable();
            assert_eq!(&found, ids, "{name}");
        }
        assert!(state.indexes()[1].rows().unwrap().map(|row| name(row.reader().u32(0))).is_sorted());
    }

    #[tokio::test]
    async fn duplicates_are_found_in_a_state_that_another_consumer_recorded() {
        let fixture = Fixture::new();
        let mut producer = producer(&fixture).await;
        builder(&fixture).start().await.unwrap();
        let same =
            producer.incremental(|writer| (0..20_000).try_for_each(|id| upsert(writer, &[(id, "Same")])));
        published(same.await);
        let other = fixture.quiet_consumer().memory(fixture.mapped());
        let other = other.index(IndexDefinition::hash("name", "City", ["name"])).start().await.unwrap();
        other.refresh().await.unwrap();
        assert_eq!(other.read().indexes()[0].find(&["Same".into()]).unwrap().count(), 20_000);
        let error = builder(&fixture).start().await.err().unwrap();
        assert!(error.to_string().contains("have the same name"), "{error}");
    }
}
