//! Plants faults in packed shards, which the one pass over their rows must find (semantics 8).

use super::*;
use crate::cache::{Memory, SegmentStore, StateDirectoryOptions};
use crate::environment::Environment;
use crate::format::sections::packed::{UnpackedRow, Wanted, pack_in_memory};
use crate::format::sections::rows::RowWidth;
use crate::format::sections::shard::{ShardRecords, ShardSections};
use crate::format::{BlobWriter, BlobWriterOptions};
use crate::identifiers::{DatasetId, KeyHash, Version};
use crate::segment::Segment;
use crate::state::testing::{Items, SEED, base_of, fingerprint_of, message, schema};
use crate::state::{OpenError, State};
use crate::wire::{KeyPlan, StructReader, gather};

/// The values 0 give messages that are narrower than their rows.
fn items() -> Items {
    (0..100).map(|id| (id, id % 7 * 1000)).collect()
}

fn shard_of(items: &Items) -> ShardSections {
    let messages: Vec<_> = items.iter().map(|(id, value)| (*id, message(*id, *value))).collect();
    let mut records = ShardRecords::with_capacity(items.len());
    for (id, message) in &messages {
        records.push(KeyPlan::hash(SEED, &id.to_le_bytes()), StructReader::root(message).unwrap());
    }
    records.write(RowWidth { data_words: 2, pointer_words: 0 }, 0).unwrap()
}

/// Has one record with the text "a", whose padding is `padding`. Only zeros survive packing.
fn shard_with_padding(padding: u64) -> Vec<u64> {
    let message = [1 << 48, 1 | 2 << 32 | 2 << 35, u64::from(b'a')];
    let mut records = ShardRecords::with_capacity(1);
    records.push(KeyHash(1), StructReader::root(&message).unwrap());
    let mut rows = records.write(RowWidth { data_words: 0, pointer_words: 1 }, 0).unwrap().rows.to_vec();
    *rows.iter_mut().find(|word| **word == message[2]).unwrap() |= padding << 56;
    rows
}

/// Writes `framed` for a snapshot and for a compaction, on the heap and in a state directory. `check` gets each
/// result, and whether it was packed.
fn write_in_each_way(framed: &[u64], check: impl Fn(Arc<Section>, bool)) {
    let (state, folder) = (base_of(&items()), tempfile::tempdir().unwrap());
    let table = &*state.tables()[0];
    let mapped = Memory::Mapped(Some(folder.path().join("state")));
    let mapped = mapped.open(StateDirectoryOptions::default(), &Environment::default()).unwrap();
    let blob =
        BlobWriter::new(&BlobWriterOptions { packs_rows: true, ..BlobWriterOptions::default() }).unwrap();
    for segments in [&SegmentStore::heap(), &mapped] {
        let encoder = TableEncoder { table, segments, blob: Some(&blob) };
        let rows = encoder.add_rows(framed, 0, Sharding::default()).unwrap();
        // Only the pass over packed rows gives a section its fingerprint.
        check(Arc::clone(&rows), rows.fingerprint().is_some());
        let rows = encoder.add_packed_rows(framed).unwrap();
        check(Arc::clone(&rows), PackedRows::is_packed(rows.words()));
    }
}

/// Packs `shard`, and opens it as a base that should have [`items`].
fn open_in_each_way(shard: &ShardSections, check: impl Fn(Result<(), OpenError>)) {
    let keys = Section::store(&shard.keys, &SegmentStore::heap()).unwrap();
    write_in_each_way(&shard.rows, |rows, is_packed| {
        assert!(is_packed);
        let mut state = State::without_records(DatasetId([1; 16]), Version(1), SEED, Arc::new(schema()));
        let opened = state.open_part("Item", vec![(rows, Arc::clone(&keys))]);
        check(opened.and_then(|()| Ok(state.tables()[0].check_content(100, fingerprint_of(&items()))?)));
    });
}

#[test]
fn a_shard_that_does_not_unpack_to_its_rows_stays_plain_semantics_8() {
    write_in_each_way(&shard_with_padding(0), |_, is_packed| assert!(is_packed));
    let untidy = shard_with_padding(1);
    write_in_each_way(&untidy, |rows, is_packed| assert!(!is_packed && rows.words() == &untidy[1..]));
}

#[test]
fn a_wrong_record_gives_a_wrong_fingerprint_semantics_8() {
    open_in_each_way(&shard_of(&items()), Result::unwrap);
    let mut wrong = items();
    wrong.insert(42, 1);
    open_in_each_way(&shard_of(&wrong), |opened| assert!(matches!(opened, Err(OpenError::Content(_)))));
}

#[test]
fn swapped_rows_are_refused_semantics_8() {
    let mut shard = shard_of(&items());
    let ShardRows { rows, populated } = ShardRows::open(&shard.rows[1..]).unwrap();
    let used: Vec<_> = (0..rows.len()).filter(|slot| populated.get(&shard.rows[1..], *slot)).collect();
    let [first, second] = [used[10], used[20]].map(|slot| 1 + rows.first_word() + 2 * slot as usize);
    let packed = pack_in_memory(&shard.rows[1..]).unwrap();
    (0..2).for_each(|word| shard.rows.swap(first + word, second + word));
    assert_eq!(packed.verify(&shard.rows[1..], |_| ()), Err(StaysPlain::Irregular));
    open_in_each_way(&shard, |opened| assert!(matches!(opened, Err(OpenError::Slot { .. }))));
}

/// The flips hit the tables, the rows, their offsets and the bits of the used slots. Some change nothing.
#[test]
fn each_flipped_bit_that_changes_a_row_is_found_semantics_8() {
    let plain = shard_of(&items().into_iter().take(40).collect()).rows;
    let packed = pack_in_memory(&plain[1..]).unwrap();
    let read = |rows: &PackedRows| {
        let mut row = UnpackedRow::default();
        let slot = |slot| rows.unpack(slot, &Wanted::ALL, &mut row).map(|()| row.words().to_vec());
        (rows.populated().to_vec(), (0..rows.len()).map(slot).collect::<Result<Vec<_>, _>>())
    };
    let (expected, bytes, mut found) = (read(&packed), packed.segment().section_bytes(), 0);
    for byte in 8..bytes.len() {
        let mut words: Vec<u64> = bytemuck::cast_slice(bytes).to_vec();
        words[byte / 8] ^= 1 << (byte % 8 * 8 + byte % 5);
        let segment = Segment::heap(words, bytes.len() as u64).unwrap();
        let Ok(flipped) = PackedRows::open(Arc::new(segment)) else { continue };
        let is_refused = flipped.verify(&plain[1..], |_| ()).is_err();
        assert_eq!(is_refused, read(&flipped) != expected, "byte {byte}");
        found += u32::from(is_refused);
    }
    assert!(found > 40, "{found}");
}

#[test]
fn the_message_of_an_unpacked_row_is_the_canonical_one() {
    const TEXT: u64 = 1 | 2 << 32 | 2 << 35;
    let messages: [&[u64]; 5] = [
        &[0xFFFF_FFFC],
        &[1 << 32, 7],
        &[1 << 48, TEXT, 97],
        &[1 << 32 | 2 << 48, 7, 0xFFFF_FFFC, TEXT, 97],
        &[2 << 32 | 3 << 48, 0, 7, TEXT | 2 << 2, 0, TEXT | 1 << 2, 97, 98],
    ];
    for message in messages {
        let mut records = ShardRecords::with_capacity(1);
        records.push(KeyHash(1), StructReader::root(message).unwrap());
        let plain = records.write(RowWidth { data_words: 2, pointer_words: 3 }, 0).unwrap().rows;
        let mut visited = Vec::new();
        let visit = |row: &UnpackedRow| {
            let mut gathered = Vec::new();
            gather(row.reader(), &mut gathered).unwrap();
            visited.extend([gathered, row.canonical(&mut vec![9]).to_vec()]);
        };
        pack_in_memory(&plain[1..]).unwrap().verify(&plain[1..], visit).unwrap();
        assert_eq!(visited, [message; 2]);
    }
}
