//! The changes of a type as patches: only the fields that differ from the version before.
//!
//! [`write_patches`] compares records word by word and needs no schema. [`Patches::expand`] restores the [changes section](super::changes) from the
//! old rows with the same key hashes. `docs/internals/format.md` specifies the bytes.

mod decode;
mod encode;
mod names;
mod streams;
mod value;

use rayon::prelude::*;

use super::changes::write_changes;
use super::message::{SectionBuilder, SectionError, SectionReader, inconsistent};
use super::rows::RowWidth;
use crate::identifiers::{KeyHash, KeySeed};
use crate::segment::Words;
use crate::wire::{KeyPlan, StructReader, touch, words_behind};
use decode::Decoder;
use encode::Encoder;
use names::{Action, Name, Naming};
use streams::{Inputs, Outputs};

/// Maximum size of the records that one section expands to, in bytes. They are built in memory.
pub const MAX_EXPANDED_BYTES: u64 = 256 << 20;
/// Maximum number of changes in one section.
pub const MAX_PATCHES: usize = 1 << 23;
/// The least number of old rows that one task looks up.
pub(crate) const LOOKUPS_AT_ONCE: usize = 512;

const EXPANDED_WORDS: u32 = 0;
const NAMING: u32 = 1;
const LENGTHS: u16 = 0;
const STREAMS: u16 = 1;

/// The change of one record. At least one side is present; both are rows or canonical.
#[derive(Clone, Copy, Debug)]
pub struct Patch<'r> {
    /// Key hash of the record.
    pub hash: KeyHash,
    /// The record before, unless it is added.
    pub old: Option<StructReader<'r>>,
    /// The record after, unless it is removed.
    pub new: Option<StructReader<'r>>,
}

/// An encoded patches section.
#[derive(Debug)]
pub struct WrittenPatches {
    /// The section with its frame.
    pub framed: Words,
    /// The ascending offsets in `framed`, in bytes, at which a stream begins. Streams compress best one by one.
    pub stream_starts: Vec<usize>,
}

/// Writes the patches section for changes with distinct hashes, of a type with rows of `width`.
pub fn write_patches(
    width: RowWidth,
    keys: &KeyPlan,
    patches: &[Patch<'_>],
) -> Result<WrittenPatches, SectionError> {
    let mut outputs = Outputs::default();
    let (naming, order) = names::write(keys, patches, &mut outputs)?;
    let mut expanded_words = patches.len() as u64;
    for patch in order.into_iter().map(|at| &patches[at]) {
        if let Some(new) = patch.new {
            expanded_words += width.words() + words_behind(new)?;
            Encoder(&mut outputs).record(width, patch.old, new)?;
        }
    }
    let streams = outputs.into_streams();
    let bytes = streams.concat();
    let mut section = SectionBuilder::new(&[expanded_words, naming.to_word()], 2, bytes.len() / 8 + 1);
    section.u64_list(LENGTHS, streams.iter().map(|stream| stream.len() as u64))?;
    section.data(STREAMS, &bytes)?;
    let framed = section.finish();
    let first = size_of_val(&*framed) - bytes.len().next_multiple_of(8);
    let starts =
        streams.iter().scan(first, |next, stream| Some(std::mem::replace(next, *next + stream.len())));
    Ok(WrittenPatches { framed, stream_starts: starts.collect() })
}

/// Estimates the memory for expanding this number of changes to this number of bytes.
///
/// The records are built once, and copied into a section that doubles while it grows. Each change is in three lists.
pub(crate) fn memory_bytes(changes: u64, expanded_bytes: u64) -> u64 {
    4 * expanded_bytes + 96 * changes
}

/// An opened patches section. Its bytes are not trusted.
#[derive(Debug)]
pub struct Patches<'s> {
    expanded_words: usize,
    names: Vec<Name>,
    inputs: Inputs<'s>,
}

impl<'s> Patches<'s> {
    /// Opens the section with the message `words`, and hashes its keys with `seed`.
    pub fn open(words: &'s [u64], seed: KeySeed) -> Result<Self, SectionError> {
        let section = SectionReader::new(words)?;
        let expanded_words = section.data_word(EXPANDED_WORDS);
        if expanded_words > MAX_EXPANDED_BYTES / 8 {
            let expected = format!("at most {}", MAX_EXPANDED_BYTES / 8);
            return Err(inconsistent("number of expanded words", expected, expanded_words));
        }
        let mut inputs = Inputs::new(section.u64_list(LENGTHS)?.words, section.data(STREAMS)?.bytes)?;
        let names = names::read(Naming::of_word(section.data_word(NAMING))?, seed, &mut inputs)?;
        Ok(Self { expanded_words: expanded_words as usize, names, inputs })
    }

    /// Estimates the memory for expanding the section with the message `words`, without reading its streams. An invalid one takes none.
    pub(crate) fn memory_bytes(words: &[u64]) -> u64 {
        let Ok(section) = SectionReader::new(words) else { return 0 };
        let changes = section.u64_list(LENGTHS).ok().and_then(|lengths| lengths.words.first().copied());
        let expanded_words = section.data_word(EXPANDED_WORDS).min(MAX_EXPANDED_BYTES / 8);
        memory_bytes(changes.unwrap_or(0).min(MAX_PATCHES as u64), 8 * expanded_words)
    }

    /// Returns the size of the expansion in bytes, if its rows share no values.
    #[must_use]
    pub fn expanded_bytes(&self) -> u64 {
        self.expanded_words as u64 * 8
    }

    /// Tells whether a record with this key hash is added, updated or removed.
    #[must_use]
    pub fn contains(&self, hash: KeyHash) -> bool {
        self.names.iter().any(|name| name.hash == hash)
    }

    /// Returns the changes section with its frame. `old` finds a row of the version before; it is asked only for updated records.
    pub fn expand<'t>(
        self,
        width: RowWidth,
        old: impl Fn(KeyHash) -> Option<StructReader<'t>> + Sync,
    ) -> Result<Words, SectionError> {
        let Self { expanded_words, names, mut inputs } = self;
        // The streams can only be read in order, but the cache misses and page faults of the old rows need not wait for each other.
        let old_rows = names.par_iter().with_min_len(LOOKUPS_AT_ONCE).map(|name| {
            let row = (name.action == Action::Update).then(|| old(name.hash)).flatten();
            std::hint::black_box(row.map(touch));
            row
        });
        let old_rows: Vec<_> = old_rows.collect();
        let mut decoder = Decoder::new(&mut inputs, expanded_words);
        let (mut written, mut removed) = (Vec::new(), Vec::new());
        for (&Name { hash, action }, old) in names.iter().zip(old_rows) {
            match (action, old) {
                (Action::Remove, _) => removed.push(hash),
                (Action::Update, None) => {
                    let found = format!("{:016x}", hash.0);
                    return Err(inconsistent("key hash of a patch", "that of an existing record", found));
                }
                _ => written.push((hash, old.is_none(), decoder.record(width, old)?)),
            }
        }
        let messages = decoder.into_messages();
        if messages.len() + removed.len() != expanded_words {
            let found = messages.len() + removed.len();
            return Err(inconsistent("number of expanded words", expanded_words, found));
        }
        inputs.expect_end()?;
        written.sort_unstable_by_key(|(hash, ..)| *hash);
        removed.sort_unstable();
        let (hashes, removed) = (written.iter().map(|(hash, ..)| *hash), removed.into_iter());
        if !hashes.clone().is_sorted_by(|a, b| a < b) || !removed.clone().is_sorted_by(|a, b| a < b) {
            return Err(inconsistent("key of a patch", "unique", "repeated"));
        }
        write_changes(
            width,
            hashes,
            |at| written[at].1,
            removed,
            |at, row| row(&messages[written[at].2.clone()]),
        )
    }
}
