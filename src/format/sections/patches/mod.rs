//! The changes of a type as patches: only the fields that differ from the version before.
//!
//! [`write_patches`] compares records word by word and needs no schema. [`Patches::expand`] restores the [changes section](super::changes) from the
//! old rows with the same key hashes. `docs/internals/format.md` specifies the bytes.

mod decode;
mod encode;
mod names;
mod streams;
mod value;

use arrayvec::ArrayVec;

use super::changes::write_changes_with;
use super::message::{SectionBuilder, SectionError, SectionReader, inconsistent};
use super::packed::UnpackedRow;
use super::rows::RowWidth;
use crate::identifiers::{KeyHash, KeySeed};
use crate::segment::Words;
use crate::wire::{KeyPlan, StructReader, prefetch_rows, words_behind};
use decode::Decoder;
use encode::Encoder;
use names::{Action, Name, Naming};
use streams::{Inputs, Outputs};

/// Maximum size of the records that one section expands to, in bytes. They are built in memory.
pub const MAX_EXPANDED_BYTES: u64 = 256 << 20;
/// Maximum number of changes in one section.
pub const MAX_PATCHES: usize = 1 << 23;
/// The number of patches whose old rows are prefetched together.
const GROUP: usize = 32;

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
    for group in order.chunks(GROUP) {
        // In the order of their names, the records lie anywhere in memory.
        let group = group.iter().map(|at| &patches[*at]);
        prefetch_rows(group.clone().flat_map(|patch| patch.old.into_iter().chain(patch.new)));
        for patch in group {
            if let Some(new) = patch.new {
                expanded_words += width.words() + words_behind(new)?;
                Encoder(&mut outputs).record(width, patch.old, new)?;
            }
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
/// Besides the section, there are the largest record and the search for equal values. Each change is in several lists.
pub(crate) fn memory_bytes(changes: u64, expanded_bytes: u64) -> u64 {
    2 * expanded_bytes + 96 * changes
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

    /// Iterates over the key hashes of the updated records.
    pub(crate) fn updated(&self) -> impl Iterator<Item = KeyHash> {
        self.names.iter().filter(|name| name.action == Action::Update).map(|name| name.hash)
    }

    /// Returns the changes section with its frame. `old` finds a row of the version before; it is asked only for updated records.
    ///
    /// The old rows lie anywhere in memory, so `prefetch` gets the hashes of the next few before `old` does.
    pub fn expand<'t>(
        self,
        width: RowWidth,
        old: impl Fn(KeyHash) -> Option<StructReader<'t>>,
        prefetch: impl Fn(&[KeyHash]),
    ) -> Result<Words, SectionError> {
        self.expand_rows(width, old, |row, _| Ok(*row), prefetch)
    }

    /// As [`Patches::expand`], for old rows that `read` may have to unpack. `old` is called in the order of
    /// [`Patches::updated`].
    pub(crate) fn expand_rows<R>(
        self,
        width: RowWidth,
        mut old: impl FnMut(KeyHash) -> Option<R>,
        mut read: impl for<'b> FnMut(&'b R, &'b mut UnpackedRow) -> Result<StructReader<'b>, SectionError>,
        prefetch: impl Fn(&[KeyHash]),
    ) -> Result<Words, SectionError> {
        let Self { expanded_words, names, mut inputs } = self;
        let mut buffer = UnpackedRow::default();
        let (written, removed) = (sorted(&names, false)?, sorted(&names, true)?);
        let least_words = written.len() as u64 * (1 + width.words()) + removed.len() as u64;
        if least_words > expanded_words as u64 {
            return Err(inconsistent(
                "number of expanded words",
                format!("{least_words} or more"),
                expanded_words,
            ));
        }
        let value_words = expanded_words - least_words as usize;
        let mut rows = vec![0; names.len()];
        (0..).zip(&written).for_each(|(row, (_, at))| rows[*at] = row);
        let mut decode = |decoder: &mut Decoder<'_, 's>| {
            // The old rows of the next group arrive while this one is built.
            let mut ahead = names.chunks(GROUP).map(updated_among);
            prefetch(&ahead.next().unwrap_or_default());
            for (names, rows) in names.chunks(GROUP).zip(rows.chunks(GROUP)) {
                prefetch(&ahead.next().unwrap_or_default());
                rows.iter().for_each(|row| decoder.prefetch(*row));
                for (name, row) in names.iter().zip(rows) {
                    let old = match name.action {
                        Action::Remove => continue,
                        Action::Add => None,
                        Action::Update => Some(old(name.hash).ok_or_else(|| no_old_row(name.hash))?),
                    };
                    let old = old.as_ref().map(|old| read(old, &mut buffer)).transpose()?;
                    decoder.record(*row, width, old)?;
                }
            }
            match decoder.left {
                0 => Ok(()),
                left => Err(inconsistent("number of expanded words", expanded_words, expanded_words - left)),
            }
        };
        // Besides its records and hashes, the section has a tag and a bit for each row.
        let section_words = expanded_words + 1 + written.len().div_ceil(64);
        let is_added = |row: usize| names[written[row].1].action == Action::Add;
        let [hashes, gone] = [&written, &removed].map(|list| list.iter().map(|(hash, _)| *hash));
        let section = write_changes_with(width, hashes, is_added, gone, section_words, |section, rows| {
            rows.shorten_sample(written.len() as u32);
            section.append_in_place(value_words, |words, end| {
                let mut decoder = Decoder { inputs: &mut inputs, rows, words, end, left: value_words };
                decode(&mut decoder).map(|()| decoder.end)
            })
        })?;
        inputs.expect_end()?;
        Ok(section)
    }
}

/// Returns the hashes of the updated records in a group.
fn updated_among(group: &[Name]) -> ArrayVec<KeyHash, GROUP> {
    group.iter().filter(|name| name.action == Action::Update).map(|name| name.hash).collect()
}

/// Returns the hashes of the removed or of the written records in ascending order, each with its position in `names`.
fn sorted(names: &[Name], are_removed: bool) -> Result<Vec<(KeyHash, usize)>, SectionError> {
    let chosen = names.iter().zip(0..).filter(|(name, _)| (name.action == Action::Remove) == are_removed);
    let mut hashes: Vec<(KeyHash, usize)> = chosen.map(|(name, at)| (name.hash, at)).collect();
    hashes.sort_unstable_by_key(|(hash, _)| *hash);
    if hashes.windows(2).any(|pair| pair[0].0 == pair[1].0) {
        return Err(inconsistent("key of a patch", "unique", "repeated"));
    }
    Ok(hashes)
}

/// Returns the error for a patch that updates a record which does not exist.
pub(crate) fn no_old_row(hash: KeyHash) -> SectionError {
    inconsistent("key hash of a patch", "that of an existing record", format!("{:016x}", hash.0))
}
