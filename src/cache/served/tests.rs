use std::time::{Duration, SystemTime};

use proptest::prelude::*;

use super::*;
use crate::cache::{CacheError, StateDirectory, StateDirectoryOptions};
use crate::environment::Environment;
use crate::identifiers::{Attempt, ContentHash};
use crate::schema::TypeFilter;

fn name(byte: u8) -> SectionName {
    SectionName { hash: ContentHash([byte; 16]), length: 1000 + u64::from(byte) }
}

/// Returns a state with two types: one with two shards and two steps, one without records.
pub(in crate::cache) fn served_state(dataset: DatasetId) -> ServedState {
    let step = |from, to, fingerprint, changes: &[u8]| ServedStep {
        from: Version(from),
        to: Version(to),
        fingerprint_after: Fingerprint(fingerprint),
        changes: changes.iter().map(|byte| name(*byte)).collect(),
        slots: None,
    };
    let gathered = ServedStep { slots: Some(name(7)), ..step(10, 12, 5, &[5, 6]) };
    let shards =
        vec![ServedShard { rows: name(1), keys: name(2) }, ServedShard { rows: name(3), keys: name(4) }];
    ServedState {
        dataset,
        ring: String::new(),
        sequence: Sequence(17),
        manifest: ManifestReference {
            version: Version(12),
            attempt: Attempt(0xff),
            hash: ContentHash([9; 16]),
        },
        confirmed_at: SystemTime::UNIX_EPOCH + Duration::from_millis(1_700_000_000_123),
        key_seed: KeySeed(u64::MAX),
        schema: b"any bytes".to_vec(),
        tags: [("source", "nightly"), ("", "")].map(|(key, value)| (key.to_owned(), value.to_owned())).into(),
        unfilled: None,
        has_packed_snapshots: false,
        types: vec![
            ServedType {
                name: "Movie".to_owned(),
                record_count: 5_000_000,
                fingerprint: Fingerprint(u128::MAX - 1),
                base: shards,
                overlay: vec![gathered, step(12, 11, u128::MAX - 1, &[8])],
            },
            ServedType {
                name: "Actor".to_owned(),
                record_count: 0,
                fingerprint: Fingerprint(0),
                base: Vec::new(),
                overlay: Vec::new(),
            },
        ],
    }
}

fn sample() -> ServedState {
    served_state(DatasetId([7; 16]))
}

fn open() -> (tempfile::TempDir, StateDirectory) {
    let folder = tempfile::tempdir().unwrap();
    let directory =
        StateDirectory::open(folder.path(), StateDirectoryOptions::default(), Environment::system());
    (folder, directory.unwrap())
}

/// Returns the recorded states of the dataset of [`sample`].
fn served(directory: &StateDirectory) -> Vec<ServedState> {
    directory.served_states(sample().dataset).unwrap().into_iter().map(Result::unwrap).collect()
}

#[test]
fn a_served_state_is_found_after_a_restart_semantics_24() {
    let (_folder, directory) = open();
    let state = sample();
    assert_eq!(served(&directory), []);
    directory.write_served_state(&state, &TypeFilter::all()).unwrap();
    assert_eq!(served(&directory), std::slice::from_ref(&state));
    let next = ServedState { sequence: Sequence(18), types: Vec::new(), ..state };
    directory.write_served_state(&next, &TypeFilter::all()).unwrap();
    assert_eq!(served(&directory), [next]);
    assert_eq!(
        std::fs::read_dir(directory.temporary_folder()).unwrap().count(),
        0,
        "the old file is removed"
    );
}

#[test]
fn each_choice_of_types_has_its_own_file_semantics_22_24() {
    let (_folder, directory) = open();
    let record = |sequence| ServedState { sequence: Sequence(sequence), ..sample() };
    let write =
        |sequence, filter: TypeFilter| directory.write_served_state(&record(sequence), &filter).unwrap();
    write(3, TypeFilter::all());
    write(5, TypeFilter::only(["Movie"]));
    write(4, TypeFilter::only(["Movie", "Actor"]));
    assert_eq!(served(&directory), [5, 4, 3].map(record));
    write(6, TypeFilter::only(["Actor", "Movie"]));
    assert_eq!(served(&directory), [6, 5, 3].map(record));
    let other = ServedState { dataset: DatasetId([8; 16]), ..sample() };
    directory.write_served_state(&other, &TypeFilter::only(["Movie"])).unwrap();
    assert_eq!(served(&directory).len(), 3);
}

#[test]
fn each_ring_has_its_own_file_semantics_21_24() {
    let (_folder, directory) = open();
    let record = |ring: &str, sequence| ServedState {
        ring: ring.to_owned(),
        sequence: Sequence(sequence),
        ..sample()
    };
    let all = TypeFilter::all;
    for (record, filter) in [
        (record("", 3), all()),
        (record("canary", 4), all()),
        (record("canary", 5), TypeFilter::only(["Movie"])),
        (record("", 6), TypeFilter::only(["Movie"])),
        (record("Movie", 7), all()),
    ] {
        directory.write_served_state(&record, &filter).unwrap();
    }
    let found: Vec<_> = served(&directory).into_iter().map(|found| (found.ring, found.sequence.0)).collect();
    let expected = [("Movie", 7), ("", 6), ("canary", 5), ("canary", 4), ("", 3)];
    assert_eq!(found, expected.map(|(ring, sequence)| (ring.to_owned(), sequence)));
}

#[test]
fn a_lagging_process_does_not_overwrite_a_newer_state_semantics_24() {
    let (_folder, directory) = open();
    let record = |sequence| ServedState { sequence: Sequence(sequence), ..sample() };
    for (written, stays) in [(5, 5), (4, 5), (6, 6)] {
        directory.write_served_state(&record(written), &TypeFilter::all()).unwrap();
        assert_eq!(served(&directory), [record(stays)]);
    }
    let same = ServedState { types: Vec::new(), ..record(6) };
    directory.write_served_state(&same, &TypeFilter::all()).unwrap();
    assert_eq!(served(&directory), [same]);
}

#[test]
fn a_damaged_file_comes_last() {
    let (_folder, directory) = open();
    directory.write_served_state(&sample(), &TypeFilter::only(["Movie"])).unwrap();
    std::fs::write(directory.path().join("current").join(sample().dataset.to_string()), b"nonsense").unwrap();
    let found = directory.served_states(sample().dataset).unwrap();
    assert!(matches!(&found[..], [Ok(_), Err(CacheError::ServedState { .. })]), "{found:?}");
}

#[test]
fn all_sections_of_a_state_are_returned() {
    let found: Vec<_> = sample().sections().collect();
    assert_eq!(found, [1, 2, 3, 4, 5, 6, 7, 8].map(name));
}

#[test]
fn readers_get_the_old_or_the_new_state() {
    let (_folder, directory) = open();
    let states = [10_000, 20_000].map(|length| ServedState { schema: vec![1; length], ..sample() });
    directory.write_served_state(&states[0], &TypeFilter::all()).unwrap();
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            for round in 0..40 {
                directory.write_served_state(&states[round % 2], &TypeFilter::all()).unwrap();
            }
        });
        while !writer.is_finished() {
            let [found] = &served(&directory)[..] else { panic!("there is one") };
            assert!(states.contains(found));
        }
    });
}

#[test]
fn every_changed_or_missing_byte_is_detected() {
    let bytes = sample().encode();
    assert_eq!(ServedState::decode(&bytes).unwrap(), sample());
    for at in 0..bytes.len() {
        let mut wrong = bytes.clone();
        wrong[at] ^= 1;
        assert!(ServedState::decode(&wrong).is_err(), "byte {at}");
        assert!(ServedState::decode(&bytes[..at]).is_err(), "{at} bytes");
    }
}

/// Returns the file of a message, with a matching hash.
fn hashed(message: &[u8]) -> Vec<u8> {
    [&ContentHash::of(message).0[..], message].concat()
}

#[test]
fn another_format_version_is_named() {
    let mut message = sample().encode()[16..].to_vec();
    let table_bytes = 8 * (u32::from_le_bytes(message[..4].try_into().unwrap()) as usize / 2 + 1);
    message[table_bytes + 8] = 2;
    let error = ServedState::decode(&hashed(&message)).unwrap_err();
    assert!(error.to_string().contains("format version 2 is unknown"), "{error}");
}

proptest! {
    #[test]
    fn damaged_bytes_with_a_matching_hash_never_panic(
        changes in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 1..8),
    ) {
        let mut message = sample().encode()[16..].to_vec();
        for (at, byte) in changes {
            let at = at.index(message.len());
            message[at] = byte;
        }
        let _ = ServedState::decode(&hashed(&message));
    }
}
