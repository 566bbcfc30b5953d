//! Checks the bytes that a producer has read to find its changes, against the block sums of their files (keeps
//! semantics 24).
//!
//! A lookup reads a pilot, a row of the base with its values, and perhaps the hashes and a row of the overlay. All else
//! that it uses is in the memory of the process. A file that had no sums before must be hashed
//! before the answer is trusted.

use rayon::prelude::*;

use super::base::Shard;
use super::many::GROUP;
use super::overlay::LiveSection;
use super::table::{DEAD, TOUCHED};
use super::{Row, Table};
use crate::identifiers::KeyHash;
use crate::wire::{Child, subtree};

/// Checking the place of one hash among those of a section takes about as long as checking this many of them.
const HASHES_A_SEARCH: usize = 256;
/// The least number of lookups for one task.
const LOOKUPS_AT_ONCE: usize = 512;

impl Table {
    /// Tells whether all bytes are intact that decide what lookups of the sorted `hashes` find.
    ///
    /// The time follows the number of hashes. Each packed shard that they lead to adds the size of its tables.
    pub(crate) fn are_lookups_intact(&self, hashes: &[KeyHash]) -> bool {
        let sharding = self.base.sharding();
        let shard_of = |hash: &KeyHash| self.base.shards().get(sharding.shard(*hash) as usize);
        let mut shards = hashes.chunk_by(|one, other| sharding.shard(*one) == sharding.shard(*other));
        let are_tables_intact = shards.all(|own| {
            let packed = shard_of(&own[0]).and_then(|shard| shard.records.packed());
            packed.is_none_or(|packed| packed.rows.are_tables_intact())
        });
        are_tables_intact
            && hashes.par_chunks(LOOKUPS_AT_ONCE).all(|hashes| {
                let mut absent = Vec::new();
                hashes.chunks(GROUP).all(|group| {
                    self.prefetch_records(group);
                    group.iter().all(|hash| {
                        shard_of(hash).is_none_or(|shard| shard.is_pilot_intact(*hash))
                            && self.are_rows_intact(*hash, &mut absent)
                    })
                }) && self.overlay.live_sections().all(|(_, live)| is_absence_certain(live, &absent))
            })
    }

    /// Tells whether the bits are intact by which a scan tells records from the copies in unused slots.
    pub(crate) fn are_used_slots_intact(&self) -> bool {
        self.base.shards().iter().all(|shard| {
            let Some(packed) = shard.records.packed() else {
                let bits = &shard.records.words()[shard.populated.first_byte() / 8..];
                return shard.records.section().segment().is_part_intact(bits);
            };
            packed.section.segment().is_part_intact(packed.rows.populated())
        })
    }

    /// Checks the rows that a lookup of `hash` may read. Adds it to `absent` if it is searched in the overlay in vain.
    fn are_rows_intact(&self, hash: KeyHash, absent: &mut Vec<KeyHash>) -> bool {
        let in_base = self.base.find(hash);
        let bits = in_base.map_or(TOUCHED, |(slot, _)| self.slots.pair(2 * slot.0));
        let changed = (bits & TOUCHED != 0).then(|| self.overlay.find(hash, |_| true));
        absent.extend(matches!(changed, Some(None)).then_some(hash));
        // Where the overlay has the hash, the row with its key proves that. A damaged hash leads to another key.
        let is_right = |row: Row<'_>| row.is_intact() && self.key_hash(row).is_ok_and(|found| found == hash);
        in_base.is_none_or(|(_, row)| bits & DEAD != 0 || row.is_intact())
            && changed.flatten().is_none_or(|(_, row)| is_right(row))
    }
}

/// Tells whether the hashes of a section are intact as far as they show that it has no live row for `absent`.
fn is_absence_certain(live: &LiveSection, absent: &[KeyHash]) -> bool {
    let (hashes, segment) = (live.section.hashes(), live.section.records().section().segment());
    // The hashes were sorted, so two intact neighbours prove that there was none between them.
    let is_absent = |&KeyHash(hash): &KeyHash| {
        let at = hashes.partition_point(|other| *other < hash);
        let is_dead = || live.dead.get(at as u64);
        hashes[..at].last().is_none_or(|before| *before < hash)
            && hashes.get(at).is_none_or(|after| *after > hash || *after == hash && is_dead())
            && segment.is_part_intact(&hashes[at.saturating_sub(1)..hashes.len().min(at + 1)])
    };
    match absent {
        [] => true,
        _ if absent.len() * HASHES_A_SEARCH >= hashes.len() => segment.is_part_intact(hashes),
        _ => absent.iter().all(is_absent),
    }
}

impl Shard {
    fn is_pilot_intact(&self, hash: KeyHash) -> bool {
        let pilot = self.keys.function(self.pilots.bytes()).pilot_of(hash.0);
        self.keys_section.segment().is_part_intact(pilot)
    }
}

impl Row<'_> {
    /// Tells whether the row and its values are intact, in each form that the host has.
    fn is_intact(self) -> bool {
        let (records, slot) = self.place();
        records.packed().is_none_or(|packed| packed.rows.is_row_intact(slot))
            && records.section_if_present().is_none_or(|section| {
                let (record, segment) = (self.reader(), section.segment());
                let own = usize::from(record.data_words()) + usize::from(record.pointer_words());
                let is_value_intact = |index| match subtree(record.segment(), record.pointer_at(index)) {
                    Ok(Child::Subtree(value)) => segment.is_part_intact(value.words()),
                    Ok(Child::Null | Child::EmptyStruct) => true,
                    Err(_) => false,
                };
                segment.is_part_intact(&record.segment()[record.start() as usize..][..own])
                    && (0..u32::from(record.pointer_words())).all(is_value_intact)
            })
    }
}
