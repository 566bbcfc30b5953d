//! Conformance tests for object stores: [`conforms`].

use bytes::Bytes;
use futures::future::join_all;
use futures::{StreamExt, TryStreamExt, stream};
use object_store::{ObjectStoreExt, PutPayload};

use super::{CreateOutcome, Dataset, Failure, ObjectKind, ObjectName, Store, StoreError};
use crate::identifiers::{Attempt, Sequence, Version};
use crate::store::dataset::DatasetInternals;
use crate::store::objects::DatasetObjects;

/// More than a store returns with one LIST request.
const MANY: u64 = 1_050;
/// Objects that are written or deleted at the same time.
const CONCURRENT: usize = 32;
/// The smallest part of an upload that all stores accept, except for the last part.
const PART_BYTES: usize = 5 << 20;

const SNAPSHOT: ObjectName = ObjectName::Snapshot { version: Version(3), attempt: Attempt(7) };
const HINT: ObjectName = ObjectName::AnnouncedHint;

/// Tests a store, and panics if it lacks a property that Hollowcast needs.
///
/// Takes some 2,700 small requests and 60 MB of traffic. The objects are in a folder `conformance-…`, and are deleted at the end.
pub async fn conforms(store: &Store) {
    let probe = store.dataset("conformance").expect("a valid name");
    let test = Test { store, folder: format!("conformance-{:016x}", probe.environment().random.next_u64()) };
    test.one_of_several_racing_creates_wins().await;
    test.a_list_shows_each_completed_write().await;
    test.a_list_shows_one_kind_of_one_dataset().await;
    test.an_object_is_read_in_ranges().await;
    test.an_absent_object_is_reported_as_absent().await;
    test.the_last_write_is_read().await;
    test.an_upload_in_parts_appears_as_a_whole_or_not_at_all().await;
    test.names_may_contain_any_character().await;
}

struct Test<'a> {
    store: &'a Store,
    folder: String,
}

impl Test<'_> {
    fn dataset(&self, name: &str) -> Dataset {
        self.store.dataset(format!("{}/{name}", self.folder)).expect("a valid name")
    }

    async fn one_of_several_racing_creates_wins(&self) {
        let dataset = self.dataset("races");
        for round in 1..=20 {
            let name = ObjectName::LogEntry(Sequence(round));
            let racers = (0..16).map(|racer| dataset.create(&name, body(racer, 100)));
            let outcomes = join_all(racers).await;
            let is_refusal = |outcome: &CreateOutcome| matches!(outcome, CreateOutcome::Unknown(error) if Failure::of(error) == Failure::Exists);
            let has_refusal = outcomes.iter().any(is_refusal);
            let winners = outcomes.into_iter().enumerate().filter_map(|(racer, outcome)| match outcome {
                CreateOutcome::Created => Some(racer),
                // On MinIO, some losers get a closed connection instead of an answer.
                CreateOutcome::Unknown(error) if has_refusal && Failure::of(&error) == Failure::Transient => {
                    None
                }
                CreateOutcome::Unknown(error) => {
                    assert!(
                        Failure::of(&error) == Failure::Exists,
                        "violated: a create that loses reports that the object exists: {error}"
                    );
                    None
                }
            });
            let winners: Vec<_> = winners.collect();
            assert_eq!(
                winners.len(),
                1,
                "violated: exactly one of several racing creates wins; these did: {winners:?}"
            );
            assert!(
                !matches!(dataset.create(&name, body(99, 100)).await, CreateOutcome::Created),
                "violated: an object is created once"
            );
            let stored = read(&dataset, &name).await;
            assert!(
                stored == body(winners[0], 100),
                "violated: an object has the bytes of the create that won, and no other changes it"
            );
        }
        delete_all(&dataset, ObjectKind::Log).await;
    }

    async fn a_list_shows_each_completed_write(&self) {
        let dataset = self.dataset("lists");
        // Every second number, so that a LIST also starts at names that are absent.
        let entry = |number| ObjectName::LogEntry(Sequence(2 * number));
        for number in 1..=10 {
            put(&dataset, entry(number), body(0, number as usize)).await;
            assert_eq!(
                listed(&dataset, ObjectKind::Log, None).await,
                sizes(1..=number),
                "violated: a LIST shows each completed write"
            );
        }
        let puts =
            stream::iter((11..=MANY).map(|number| put(&dataset, entry(number), body(0, number as usize))));
        puts.buffer_unordered(CONCURRENT).collect::<Vec<()>>().await;
        for after in [0, 1, 2, 99, 100, 2 * MANY - 1, 2 * MANY, u64::MAX] {
            let name = ObjectName::LogEntry(Sequence(after));
            let found = listed(&dataset, ObjectKind::Log, Some(&name)).await;
            assert!(
                found == sizes(after / 2 + 1..=MANY),
                "violated: a LIST after {name} shows all objects with higher names, and no others: {found:?}"
            );
        }
        delete_all(&dataset, ObjectKind::Log).await;
        assert!(
            listed(&dataset, ObjectKind::Log, None).await.is_empty(),
            "violated: a LIST shows no deleted object"
        );
    }

    async fn a_list_shows_one_kind_of_one_dataset(&self) {
        let datasets = ["a", "a-b", "ab", "a/log"].map(|name| self.dataset(name));
        let entry = ObjectName::LogEntry(Sequence(1));
        for dataset in &datasets {
            put(dataset, entry, body(0, 1)).await;
            put(dataset, SNAPSHOT, body(0, 1)).await;
        }
        for dataset in &datasets {
            for (kind, name) in [(ObjectKind::Log, entry), (ObjectKind::Snapshots, SNAPSHOT)] {
                let found = listed(dataset, kind, None).await;
                assert_eq!(found, [(name, 1)], "violated: a LIST shows the objects of one folder: {dataset}");
            }
        }
        for dataset in &datasets {
            delete(dataset, &entry).await;
            delete(dataset, &SNAPSHOT).await;
        }
    }

    async fn an_object_is_read_in_ranges(&self) {
        let dataset = self.dataset("ranges");
        let stored = body(1, 9 << 20);
        let length = stored.len() as u64;
        put(&dataset, SNAPSHOT, stored.clone()).await;
        assert_eq!(
            dataset.length(&SNAPSHOT).await.expect("the object exists"),
            length,
            "violated: a HEAD reports the length"
        );
        assert!(
            read(&dataset, &SNAPSHOT).await == stored,
            "violated: an object has the bytes that were written"
        );
        for range in [0..1, 0..length, 77..300_077, length - 1..length, length - 300_000..length] {
            let found = dataset.get_range(&SNAPSHOT, range.clone()).await.expect("the range exists");
            let expected = &stored[range.start as usize..range.end as usize];
            assert!(found == expected, "violated: a range has the bytes {range:?} of the object");
        }
        for range in [length - 1..length + 1, length..length + 1, length + 5..length + 9] {
            let error = dataset.get_range(&SNAPSHOT, range.clone()).await.expect_err("the object is shorter");
            assert!(
                matches!(error, StoreError::Truncated { .. }),
                "violated: a read of {range:?} beyond the end at {length} shows the end: {error}"
            );
        }
        put(&dataset, SNAPSHOT, Bytes::new()).await;
        assert!(read(&dataset, &SNAPSHOT).await.is_empty(), "violated: an object may be empty");
        delete(&dataset, &SNAPSHOT).await;
    }

    async fn an_absent_object_is_reported_as_absent(&self) {
        let dataset = self.dataset("absent");
        let is_absent = async |when: &str| {
            let errors = [
                dataset.get(&SNAPSHOT, 10).await.err(),
                dataset.get_range(&SNAPSHOT, 0..1).await.err(),
                dataset.length(&SNAPSHOT).await.err(),
            ];
            for error in errors {
                let is_absent = error.as_ref().is_some_and(StoreError::is_not_found);
                assert!(is_absent, "violated: an object {when} is reported as not found: {error:?}");
            }
        };
        is_absent("that was never written").await;
        assert!(
            listed(&dataset, ObjectKind::Snapshots, None).await.is_empty(),
            "violated: the LIST of an absent folder is empty"
        );
        put(&dataset, SNAPSHOT, body(0, 1)).await;
        delete(&dataset, &SNAPSHOT).await;
        is_absent("that was deleted").await;
        delete(&dataset, &SNAPSHOT).await;
    }

    async fn the_last_write_is_read(&self) {
        let dataset = self.dataset("overwrites");
        for number in 1..=20 {
            let written = body(number, 50 * (number % 3));
            put(&dataset, HINT, written.clone()).await;
            assert!(
                read(&dataset, &HINT).await == written,
                "violated: a read returns the last completed write"
            );
        }
        delete(&dataset, &HINT).await;
    }

    async fn an_upload_in_parts_appears_as_a_whole_or_not_at_all(&self) {
        let dataset = self.dataset("parts");
        let path = dataset.path(&SNAPSHOT);
        let stored = body(2, 2 * PART_BYTES + 1_000);
        for is_completed in [false, true] {
            let upload = self.store.client().put_multipart(&path).await;
            let mut upload = upload.expect("violated: an object can be uploaded in parts");
            let parts = (0..stored.len()).step_by(PART_BYTES).map(|start| {
                let end = stored.len().min(start + PART_BYTES);
                upload.put_part(PutPayload::from_bytes(stored.slice(start..end)))
            });
            let parts: Vec<_> = parts.collect();
            join_all(parts)
                .await
                .into_iter()
                .collect::<Result<(), _>>()
                .expect("violated: parts can be sent at the same time");
            let found = listed(&dataset, ObjectKind::Snapshots, None).await;
            assert!(found.is_empty(), "violated: an object in parts appears only when it is completed");
            if is_completed {
                upload.complete().await.expect("violated: an upload in parts can be completed");
                assert!(
                    read(&dataset, &SNAPSHOT).await == stored,
                    "violated: an upload in parts has the parts in their order"
                );
            } else {
                upload.abort().await.expect("violated: an upload in parts can be aborted");
                let found = dataset.find(&SNAPSHOT, u64::MAX).await.expect("the store answers");
                assert!(found.is_none(), "violated: an aborted upload leaves no object");
            }
        }
        delete(&dataset, &SNAPSHOT).await;
    }

    async fn names_may_contain_any_character(&self) {
        for name in [
            "Flughäfen 空港/2024-12 (test)",
            "a%20b",
            "a+b&c=d;e,f",
            "it's #1 of 50%?",
            "$x@y:z!*~",
            "[1]{2}<3>^|`\"",
        ] {
            let dataset = self.dataset(name);
            let entries = [1, 2].map(|number| ObjectName::LogEntry(Sequence(number)));
            for entry in &entries {
                put(&dataset, *entry, body(3, 10)).await;
                assert!(
                    read(&dataset, entry).await == body(3, 10),
                    "violated: a dataset may be called {name:?}"
                );
            }
            for (after, expected) in [(None, 2), (Some(&entries[0]), 1)] {
                let found = listed(&dataset, ObjectKind::Log, after).await.len();
                assert_eq!(
                    found, expected,
                    "violated: a LIST shows the objects of a dataset called {name:?}"
                );
            }
            delete_all(&dataset, ObjectKind::Log).await;
            assert!(
                listed(&dataset, ObjectKind::Log, None).await.is_empty(),
                "violated: objects of a dataset called {name:?} can be deleted"
            );
        }
    }
}

/// Bytes that differ between seeds, and between any two places that a server could confuse.
fn body(seed: usize, length: usize) -> Bytes {
    let numbers = (0..length.div_ceil(8)).map(|at| (at + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15) ^ seed);
    let mut bytes: Vec<u8> = numbers.flat_map(usize::to_le_bytes).collect();
    bytes.truncate(length);
    bytes.into()
}

/// The log entries of the LIST test with their lengths.
fn sizes(numbers: std::ops::RangeInclusive<u64>) -> Vec<(ObjectName, u64)> {
    numbers.map(|number| (ObjectName::LogEntry(Sequence(2 * number)), number)).collect()
}

async fn put(dataset: &Dataset, name: ObjectName, bytes: Bytes) {
    dataset.put(&name, bytes).await.expect("violated: an object can be written");
}

async fn read(dataset: &Dataset, name: &ObjectName) -> Bytes {
    dataset.get(name, u64::MAX).await.expect("violated: an object that was written can be read")
}

async fn delete(dataset: &Dataset, name: &ObjectName) {
    dataset.delete(name).await.expect("violated: an object can be deleted, also if it is absent");
}

/// The objects of a kind with their lengths, sorted by name.
async fn listed(dataset: &Dataset, kind: ObjectKind, after: Option<&ObjectName>) -> Vec<(ObjectName, u64)> {
    let found = dataset.list(kind, after).await.expect("violated: a folder can be listed");
    let mut found: Vec<_> = found.into_iter().map(|object| (object.name, object.bytes)).collect();
    found.sort_unstable();
    found
}

async fn delete_all(dataset: &Dataset, kind: ObjectKind) {
    let names = listed(dataset, kind, None).await;
    let deletes =
        stream::iter(names.iter().map(|(name, _)| dataset.delete(name))).buffer_unordered(CONCURRENT);
    deletes.try_collect::<Vec<()>>().await.expect("violated: objects can be deleted");
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::store::faulty::{Faults, FaultyStore};

    #[tokio::test]
    #[should_panic(expected = "exactly one of several racing creates wins")]
    async fn a_store_whose_creates_overwrite_is_refused() {
        conforms(&faulty(Faults { creates_overwrite: true, ..Faults::none() })).await;
    }

    #[tokio::test]
    #[should_panic(expected = "a LIST shows each completed write")]
    async fn a_store_whose_list_misses_objects_is_refused() {
        conforms(&faulty(Faults { lists_are_empty: true, ..Faults::none() })).await;
    }

    fn faulty(faults: Faults) -> Store {
        Store::new("faulty:", Arc::new(FaultyStore::new(1, faults)))
    }

    mod busy {
        use super::*;

        #[tokio::test]
        async fn memory_conforms() {
            conforms(&Store::memory()).await;
        }

        #[tokio::test]
        async fn a_local_folder_conforms() {
            let folder = tempfile::tempdir().expect("a temporary folder");
            conforms(&Store::local(folder.path()).expect("a path")).await;
        }
    }
}
