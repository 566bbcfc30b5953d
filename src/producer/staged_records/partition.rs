//! The statements of a cycle whose key hashes begin with the same bits.
//!
//! A partition is a sequence of entries. Its last words are in memory, and all others in chunks of the spool.
//!
//! | words of an entry | content |
//! |---|---|
//! | 1 | the key hash |
//! | 1 | twice the number of bytes that follow, plus one for a deletion |
//! | the rest | the canonical message, or the key to delete, padded to words |

use std::borrow::Cow;

use super::StageError;
use crate::cache::{CacheError, MappedSpool, Spool, SpoolOffset};
use crate::identifiers::{Fingerprint, KeyHash};
use crate::segment::prefetch;
use crate::state::Table;
use crate::wire::{KeyPlan, StructReader, WireError, record_hash};

const HEAD_WORDS: usize = 2;
/// The size of a full chunk: 128 KiB.
pub(super) const CHUNK_WORDS: usize = 1 << 14;
/// A chunk that lacks at most so many words is padded to full size. Linux writes and maps aligned chunks in a quarter less time.
const MAX_PADDING_WORDS: usize = CHUNK_WORDS / 64;
/// Until chunks are full, they grow with their partition: each is this many times smaller.
const CHUNKS_TO_GROW: usize = 32;
const CACHE_LINE_WORDS: usize = 8;
/// A reader of entries loads the words that are this far ahead. It finds each entry by the length of the one before, and would wait for each.
const WORDS_AHEAD: usize = 256;

/// What a cycle states about a key.
#[derive(Clone, Copy)]
pub(in crate::producer) enum Statement<'w> {
    /// The canonical message of its record.
    Put(&'w [u64]),
    /// The key itself.
    Delete(&'w [u8]),
}

/// A statement in a partition.
#[derive(Clone, Copy)]
pub(in crate::producer) struct Entry<'w> {
    /// The number of words before it.
    pub(in crate::producer) position: u32,
    pub(in crate::producer) hash: KeyHash,
    pub(in crate::producer) statement: Statement<'w>,
}

/// Sums over records.
#[derive(Clone, Copy, Default)]
pub(in crate::producer) struct Totals {
    pub(in crate::producer) records: u64,
    /// Their [size](Table::words_of) in a section.
    pub(in crate::producer) bytes: u64,
    pub(in crate::producer) fingerprint: Fingerprint,
}

/// Entries in the order in which they were stated.
#[derive(Default)]
pub(in crate::producer) struct Partition {
    chunks: Vec<Chunk>,
    /// The words after the chunks.
    filling: Vec<u64>,
    /// The number of words in the chunks.
    spooled: u32,
    /// The positions of the entries that do not count.
    withdrawn: Vec<u32>,
    /// Of the records that count.
    totals: Totals,
}

/// Whole entries in the spool.
struct Chunk {
    position: u32,
    words: u32,
    offset: SpoolOffset,
}

impl Statement<'_> {
    pub(super) fn has_key(self, keys: &KeyPlan, key: &[u8]) -> bool {
        match self {
            Self::Put(message) => StructReader::root(message).is_ok_and(|record| keys.matches(record, key)),
            Self::Delete(deleted) => deleted == key,
        }
    }
}

impl<'w> Entry<'w> {
    /// Reads the entry with which `words` begin.
    #[inline]
    pub(super) fn parse(position: u32, words: &'w [u64]) -> Self {
        let body = &words[HEAD_WORDS..length_words(words)];
        let statement = match words[1] % 2 {
            0 => Statement::Put(body),
            _ => Statement::Delete(&bytemuck::cast_slice(body)[..words[1] as usize / 2]),
        };
        Self { position, hash: KeyHash(words[0]), statement }
    }
}

/// Returns the length of the entry with which `words` begin.
#[inline]
fn length_words(words: &[u64]) -> usize {
    HEAD_WORDS + (words[1] as usize / 2).div_ceil(8)
}

/// Starts to load the beginning of `words`: as much as an entry of `length` words takes, if it is short.
#[inline]
fn prefetch_entry<W: Copy>(words: &[W], length: usize) {
    let length = length.min(8 * CACHE_LINE_WORDS) + CACHE_LINE_WORDS - 1;
    words[..length.min(words.len())].iter().step_by(CACHE_LINE_WORDS).for_each(prefetch);
}

impl Totals {
    /// Measures one statement about a record of `table`.
    #[inline]
    pub(in crate::producer) fn of(table: &Table, statement: Statement<'_>) -> Result<Self, WireError> {
        let Statement::Put(message) = statement else { return Ok(Self::default()) };
        let root = StructReader::root(message)?;
        let behind = message.len() - 1 - usize::from(root.data_words()) - usize::from(root.pointer_words());
        let fingerprint = table.fingerprint_of_record(record_hash(message));
        Ok(Self { records: 1, bytes: 8 * (table.width.words() + behind as u64), fingerprint })
    }

    pub(super) fn plus(self, other: Self) -> Self {
        let fingerprint = self.fingerprint.plus(other.fingerprint);
        Self { records: self.records + other.records, bytes: self.bytes + other.bytes, fingerprint }
    }

    fn minus(self, other: Self) -> Self {
        let fingerprint = self.fingerprint.minus(other.fingerprint);
        Self { records: self.records - other.records, bytes: self.bytes - other.bytes, fingerprint }
    }
}

impl Partition {
    /// Appends an entry whose record has these `totals`, and returns its position. Keeps at least `buffer_words` in memory before it writes a chunk.
    #[inline]
    pub(super) fn push(
        &mut self,
        (spool, buffer_words): (&Spool, usize),
        hash: KeyHash,
        statement: Statement<'_>,
        totals: Totals,
    ) -> Result<u32, StageError> {
        let (length, body) = match statement {
            Statement::Put(message) => (2 * size_of_val(message), Cow::Borrowed(message)),
            Statement::Delete(key) => {
                let mut padded = vec![0_u64; key.len().div_ceil(8)];
                bytemuck::cast_slice_mut(&mut padded)[..key.len()].copy_from_slice(key);
                (2 * key.len() + 1, Cow::Owned(padded))
            }
        };
        let (head, words) = ([hash.0, length as u64], HEAD_WORDS + body.len());
        let position = self.spooled + self.filling.len() as u32;
        if u32::try_from(position as usize + words).is_err() {
            return Err(StageError::TooMuch);
        }
        let fits = self.filling.len() + words <= self.filling.capacity();
        if fits || self.make_room(spool, buffer_words, words)? {
            self.filling.extend_from_slice(&head);
            self.filling.extend_from_slice(&body);
            // The next entry is probably as long, and comes after those of many other partitions.
            prefetch_entry(self.filling.spare_capacity_mut(), words);
        } else {
            self.add_chunk(spool.append(&[&head, &body])?, words);
        }
        self.totals = self.totals.plus(totals);
        Ok(position)
    }

    /// Enlarges or empties the buffer. Returns false, with an empty buffer, if an entry of `words` needs a chunk of its own.
    #[cold]
    fn make_room(&mut self, spool: &Spool, buffer_words: usize, words: usize) -> Result<bool, CacheError> {
        let most = (self.spooled as usize / CHUNKS_TO_GROW).max(buffer_words).min(CHUNK_WORDS);
        if self.filling.len() + words > most && !self.filling.is_empty() {
            let length = self.filling.len();
            if length + MAX_PADDING_WORDS >= CHUNK_WORDS && self.filling.capacity() >= CHUNK_WORDS {
                self.filling.resize(length.max(CHUNK_WORDS), 0);
            }
            let appended = spool.append(&[&self.filling]);
            self.filling.truncate(length);
            self.add_chunk(appended?, length);
            self.filling.clear();
        }
        let (length, capacity) = (self.filling.len(), self.filling.capacity());
        if (capacity + 1..=most).contains(&(length + words)) {
            self.filling.reserve_exact((2 * capacity).clamp(length + words, most) - length);
        }
        Ok(words <= most)
    }

    fn add_chunk(&mut self, offset: SpoolOffset, words: usize) {
        self.chunks.push(Chunk { position: self.spooled, words: words as u32, offset });
        self.spooled += words as u32;
    }

    /// Takes back the entry at `position`, whose record has these `totals`.
    pub(in crate::producer) fn withdraw(&mut self, position: u32, totals: Totals) {
        self.withdrawn.push(position);
        self.totals = self.totals.minus(totals);
    }

    /// Must be called between [`Partition::withdraw`] and [`Partition::entries`].
    pub(in crate::producer) fn settle(&mut self) {
        self.withdrawn.sort_unstable();
    }

    pub(in crate::producer) fn totals(&self) -> Totals {
        self.totals
    }

    /// Returns words that begin with the entry at `position`, while the spool is still written.
    pub(super) fn read(&self, spool: &Spool, position: u32) -> Result<Cow<'_, [u64]>, CacheError> {
        let Some((offset, _)) = self.in_spool(position) else {
            return Ok(Cow::Borrowed(&self.filling[(position - self.spooled) as usize..]));
        };
        let mut words = vec![0; HEAD_WORDS];
        spool.read(offset, &mut words)?;
        words.resize(length_words(&words), 0);
        spool.read(offset.plus(HEAD_WORDS), &mut words[HEAD_WORDS..])?;
        Ok(Cow::Owned(words))
    }

    /// Returns the entry at `position`.
    pub(super) fn entry<'w>(&'w self, spool: &'w MappedSpool, position: u32) -> Entry<'w> {
        let words = match self.in_spool(position) {
            Some((offset, rest)) => spool.get(offset, rest),
            None => &self.filling[(position - self.spooled) as usize..],
        };
        Entry::parse(position, words)
    }

    /// Iterates over the entries that count.
    pub(in crate::producer) fn entries<'w>(
        &'w self,
        spool: &'w MappedSpool,
    ) -> impl Iterator<Item = Entry<'w>> {
        self.chunks.iter().for_each(|chunk| spool.read_ahead(chunk.offset, chunk.words as usize));
        let chunks =
            self.chunks.iter().map(|chunk| (chunk.position, spool.get(chunk.offset, chunk.words as usize)));
        let entries = chunks.chain([(self.spooled, &*self.filling)]).flat_map(|(mut position, mut words)| {
            std::iter::from_fn(move || {
                let entry = (!words.is_empty()).then(|| Entry::parse(position, words))?;
                prefetch_entry(words.get(WORDS_AHEAD..).unwrap_or_default(), length_words(words));
                position += length_words(words) as u32;
                words = &words[length_words(words)..];
                Some(entry)
            })
        });
        let mut withdrawn = self.withdrawn.iter().peekable();
        entries.filter(move |entry| withdrawn.next_if_eq(&&entry.position).is_none())
    }

    /// Returns the offset of `position` and the number of words from there to the end of its chunk; `None` if it is in memory.
    fn in_spool(&self, position: u32) -> Option<(SpoolOffset, usize)> {
        let before = |chunk: &Chunk| chunk.position + chunk.words <= position;
        let chunk = self.chunks.get(self.chunks.partition_point(before))?;
        let skipped = position - chunk.position;
        Some((chunk.offset.plus(skipped as usize), (chunk.words - skipped) as usize))
    }
}
