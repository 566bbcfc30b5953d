//! Unpacks the old rows of patches on all threads, before the patches are decoded.
//!
//! Only one thread can decode a patches section, and most deltas have one such section for a type. Unpacking the old
//! rows and hashing them takes about as long as decoding, but can be shared.

use rayon::prelude::*;

use super::{Table, many};
use crate::format::sections::packed::{UnpackedRow, Wanted};
use crate::format::sections::patches::Patches;
use crate::identifiers::{Fingerprint, KeyHash};
use crate::wire::StructReader;

/// The number of rows for one task.
const BATCH: usize = 256;
/// The largest expansion whose old rows are unpacked ahead. Their copies take at most twice as much memory.
const MOST_EXPANDED_BYTES: u64 = 4 << 20;

/// Copies of the packed rows that some patches update, in the order of the patches.
///
/// Any row may be missing. The decoder reads such a row from the table, and reports what is wrong with it.
#[derive(Default)]
pub(super) struct UnpackedOldRows(Vec<Batch>);

struct Batch {
    /// The messages of the rows, one after the other.
    words: Vec<u64>,
    /// The key hash of each row, and the end of its message.
    rows: Vec<(KeyHash, usize)>,
    sum: Fingerprint,
}

impl UnpackedOldRows {
    /// Copies nothing unless the rows are packed, and enough for several threads.
    pub(super) fn unpack(table: &Table, patches: &Patches<'_>) -> Self {
        if table.packed_shards().next().is_none() || patches.expanded_bytes() > MOST_EXPANDED_BYTES {
            return Self::default();
        }
        let hashes: Vec<_> = patches.updated().collect();
        let batches = hashes.len().div_ceil(BATCH);
        if batches < 4 {
            return Self::default();
        }
        let usual_words = patches.expanded_bytes() as usize / 8 / batches;
        Self(hashes.par_chunks(BATCH).map(|hashes| Batch::unpack(table, hashes, usual_words)).collect())
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.iter().all(|batch| batch.rows.is_empty())
    }

    /// Returns the sum of the fingerprints of all copies.
    pub(super) fn fingerprint(&self) -> Fingerprint {
        self.0.iter().fold(Fingerprint::default(), |sum, batch| sum.plus(batch.sum))
    }

    /// Iterates over the copies, each of which has a key with its hash.
    pub(super) fn records(&self) -> impl Iterator<Item = (KeyHash, StructReader<'_>)> {
        self.0.iter().flat_map(|batch| {
            batch.rows.iter().scan(0, move |start, &(hash, end)| {
                Some((hash, UnpackedRow::reader_of(&batch.words[std::mem::replace(start, end)..end])))
            })
        })
    }
}

impl Batch {
    /// Stops before the copies exceed twice the `usual_words`.
    fn unpack(table: &Table, hashes: &[KeyHash], usual_words: usize) -> Self {
        let (words, rows) = (Vec::with_capacity(usual_words), Vec::with_capacity(hashes.len()));
        let mut batch = Self { words, rows, sum: Fingerprint::default() };
        let (mut buffer, mut scratch) = (UnpackedRow::default(), Vec::new());
        for group in hashes.chunks(many::GROUP) {
            table.prefetch_records(group);
            for &hash in group {
                let Some((_, row)) = table.locate_unread(hash) else { continue };
                if !row.unpack(&Wanted::ALL, &mut buffer) {
                    continue;
                }
                if batch.words.len() + buffer.words().len() > 2 * usual_words {
                    return batch;
                }
                if let Ok(fingerprint) = table.fingerprint_of_old(hash, buffer.reader(), &mut scratch) {
                    batch.words.extend_from_slice(buffer.words());
                    batch.rows.push((hash, batch.words.len()));
                    batch.sum = batch.sum.plus(fingerprint);
                }
            }
        }
        batch
    }
}
