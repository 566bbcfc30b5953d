//! Packed snapshots with the right hashes and the wrong rows, as a faulty producer would write them.

use std::sync::Arc;

use hollowcast::Dataset;
use hollowcast::identifiers::Attempt;
use hollowcast::internal::format::sections::packed::{PackedRows, pack_to_words};
use hollowcast::internal::format::sections::shard::ShardRows;
use hollowcast::internal::format::{
    BlobHeader, BlobReference, BlobWriter, BlobWriterOptions, SectionDecoder,
};
use hollowcast::internal::log::{AddSnapshot, Log, SnapshotReference, Tail};
use hollowcast::internal::prelude::*;
use hollowcast::internal::segment::Segment;
use hollowcast::internal::wire::{Child, subtree};

/// What is wrong with the first packed shard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Flaw {
    /// One bit of a record differs. Unless it belongs to the key, only the fingerprint shows that.
    Value,
    /// A used and an unused slot have swapped their marks.
    Slots,
    /// Two rows have swapped their slots. The fingerprint is still right.
    Swap,
    /// The first pointer of each row cannot be unpacked.
    Bits,
}

/// Replaces the newest snapshot by one with `flaw`. Returns `None` if it cannot be read, or has no shard for that.
pub(crate) async fn spoil_newest_snapshot(dataset: &Dataset, flaw: Flaw) -> Option<SnapshotReference> {
    let entry = Tail::new(dataset.clone()).find().await.unwrap()?.entry.clone();
    let sound = *entry.snapshots.iter().max_by_key(|snapshot| snapshot.version)?;
    let bytes = dataset.get(&sound.name(), sound.bytes).await.ok()?;
    let reference = BlobReference { name: sound.name().to_string(), length: sound.bytes, hash: sound.hash };
    let header = BlobHeader::parse(&bytes, &reference).ok()?;
    let first_packed = header.sections().iter().find(|section| section.unpacked_length.is_some())?.id;

    let writer = BlobWriter::new(&BlobWriterOptions::default()).unwrap();
    for section in header.sections() {
        let mut decoder = SectionDecoder::new(&Arc::from("a snapshot"), *section, Vec::new()).unwrap();
        decoder.push(bytes.get(section.offset as usize..section.end() as usize)?).ok()?;
        let mut decoded = decoder.finish().ok()?;
        if section.id == first_packed {
            let words = decoded.as_chunks().0.iter().copied().map(u64::from_le_bytes).collect();
            decoded = flaw.applied(words)?.into_iter().flat_map(u64::to_le_bytes).collect();
        }
        match section.unpacked_length {
            Some(length) => writer.add_packed(section.id, &decoded, length).unwrap(),
            None => writer.add_section(section.id, &decoded).unwrap(),
        }
    }
    let blob = writer.finish(header.description()).unwrap();
    let mut stored = vec![0; blob.length() as usize];
    blob.read_at(0, &mut stored).unwrap();
    let attempt = Attempt(!sound.attempt.0);
    let snapshot = SnapshotReference { attempt, hash: blob.hash(), bytes: blob.length(), ..sound };
    dataset.put(&snapshot.name(), stored).await.unwrap();
    let add = AddSnapshot { dataset: entry.dataset, snapshot, replaces: Some(sound) };
    Log::new(dataset.clone(), "faulty producer").append(&add).await.unwrap();
    Some(snapshot)
}

impl Flaw {
    /// Changes a packed section with its frame. `docs/internals/packed-rows.md` has the layout.
    fn applied(self, mut framed: Vec<u64>) -> Option<Vec<u64>> {
        let segment = Segment::heap(framed.clone(), 8 * framed.len() as u64).unwrap();
        let packed = PackedRows::open(Arc::new(segment)).unwrap();
        let last_slot = |is_used| (0..packed.len()).rfind(|slot| packed.is_populated(*slot) == is_used);
        match self {
            Self::Value => {
                let mut plain = packed.to_plain(0).unwrap().framed[1..].to_vec();
                let at = word_of_value(&plain, last_slot(true)?)?;
                plain[at] ^= 1;
                return pack_to_words(&plain).ok();
            }
            Self::Slots => {
                let populated = framed.len() - packed.populated().len();
                for slot in [last_slot(true)?, last_slot(false)?] {
                    framed[populated + slot as usize / 64] ^= 1 << (slot % 64);
                }
            }
            Self::Swap => {
                let bits = (framed[3] >> 32) as usize;
                let words = (packed.len() as usize * bits).div_ceil(64) + 1;
                let offsets = 64 * (framed.len() - packed.populated().len() - words);
                // The offsets of the first 32 slots count from the same byte.
                let mut used = (0..packed.len().min(32)).filter(|slot| packed.is_populated(*slot));
                let starts = [used.next()?, used.next()?].map(|slot| offsets + slot as usize * bits);
                for bit in 0..bits {
                    let places = starts.map(|start| ((start + bit) / 64, (start + bit) % 64));
                    let [first, second] = places.map(|(word, shift)| framed[word] >> shift & 1);
                    for (word, shift) in places {
                        framed[word] ^= (first ^ second) << shift;
                    }
                }
            }
            Self::Bits => {
                const SHARED_BEYOND_THE_TABLES: u64 = 6 << 29 | 0x1FFF_FFFF;
                let lanes = framed[6] as u32 as usize;
                let code_of_first_pointer = 6 + 18 + 17 * lanes + 2;
                framed[code_of_first_pointer..][..16]
                    .copy_from_slice(&[SHARED_BEYOND_THE_TABLES, 0].repeat(8));
            }
        }
        Some(framed)
    }
}

/// Returns the first word of the last value that the row in `slot` points to, or else its last data word.
fn word_of_value(plain: &[u64], slot: u32) -> Option<usize> {
    let row = ShardRows::open(plain).unwrap().rows.row(plain, slot);
    let first_pointer = row.start() + u32::from(row.data_words());
    let pointers = first_pointer..first_pointer + u32::from(row.pointer_words());
    let value = pointers.rev().find_map(|at| match subtree(plain, at).unwrap() {
        Child::Subtree(value) => value.words().first(),
        Child::Null | Child::EmptyStruct => None,
    });
    let word = value.or(row.data_section().last())?;
    Some((std::ptr::from_ref(word).addr() - plain.as_ptr().addr()) / 8)
}
