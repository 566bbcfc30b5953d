//! A run of a secondary index: keys, each with the numbers of its rows. Runs are stored in state directories and not in blobs.
//!
//! A key lies next to its rows, so that a lookup gets both with one cache miss and reads no record.
//!
//! `groups` holds bytes, padded with zeros: for each distinct key, its length, the number of its rows, the key, and the
//! ascending row numbers as `u32`. A length or number below 255 is one byte; any other is the byte 255 and a `u32`.
//! `starts` holds a `u32` offset into `groups` for each bucket, and then the end of the last one. In a hashed run, a
//! key is in bucket `(hash >> 32) * buckets >> 32`. In a sorted run, `groups` may continue with a [guide](super::guide),
//! from the next multiple of 64 bytes in the section. A hashed run may have [cells](super::cells) in place of groups.

use std::ops::Range;
use std::sync::Arc;

use super::guide::{Guide, NODE, NODE_BYTES, bisect, guide_bytes};
use super::message::{SectionError, SectionReader, header_of_lists, inconsistent};
use crate::identifiers::KeySeed;
use crate::segment::{Segment, SegmentBytes, prefetch};
use crate::wire::KeyPlan;

const GROUPS: u16 = 0;
const STARTS: u16 = 1;
/// The average number of keys in a bucket.
const BUCKET_KEYS: usize = 2;
/// The number of buckets between two sampled offsets. An estimate between them is seldom wrong by more than a cache line.
const SAMPLED_BUCKETS: usize = 256;
/// The length of the [`header`].
pub(crate) const HEADER_BYTES: usize = 32;

/// The order of the keys in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum KeyOrder {
    /// By hash. A bucket holds the keys of a range of hashes.
    Hashed(KeySeed),
    /// Bytewise. A bucket holds one key.
    Sorted,
}

impl KeyOrder {
    /// Returns the number by which keys are ordered first. Keys of equal rank are ordered bytewise.
    #[inline(always)]
    pub(crate) fn rank(self, key: &[u8]) -> u64 {
        match self {
            Self::Hashed(seed) => KeyPlan::hash(seed, key).0,
            Self::Sorted => match (key.first_chunk(), key.first_chunk().zip(key.last_chunk())) {
                (Some(word), _) => u64::from_be_bytes(*word),
                (_, Some((first, last))) => {
                    let [first, last] = [first, last].map(|half| u64::from(u32::from_be_bytes(*half)));
                    first << 32 | last << (64 - 8 * key.len())
                }
                _ => u64::from_be_bytes(std::array::from_fn(|at| key.get(at).copied().unwrap_or(0))),
            },
        }
    }

    /// Returns the number of buckets for so many distinct keys.
    pub(crate) fn buckets(self, keys: usize) -> usize {
        if self == Self::Sorted { keys } else { keys.div_ceil(BUCKET_KEYS) }
    }
}

/// Returns the bucket of a hash.
#[inline(always)]
pub(crate) fn bucket_of(hash: u64, buckets: u32) -> u32 {
    (((hash >> 32) * u64::from(buckets)) >> 32) as u32
}

/// A key and the numbers of its rows, which ascend and are little-endian.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Group<'a> {
    pub(crate) key: &'a [u8],
    pub(crate) rows: &'a [[u8; 4]],
}

impl Group<'_> {
    /// Returns the size of the group.
    #[inline(always)]
    pub(crate) fn bytes(&self) -> usize {
        let length_bytes = |length: usize| if length < u8::MAX.into() { 1 } else { 5 };
        length_bytes(self.key.len()) + length_bytes(self.rows.len()) + self.key.len() + 4 * self.rows.len()
    }

    /// Passes the bytes of the group to `append`.
    #[inline(always)]
    pub(crate) fn write(&self, mut append: impl FnMut(&[u8])) {
        Self::write_key(self.key, self.rows.len(), &mut append);
        self.rows.iter().for_each(|row| append(row));
    }

    /// Passes the bytes before the row numbers to `append`.
    #[inline(always)]
    pub(crate) fn write_key(key: &[u8], rows: usize, mut append: impl FnMut(&[u8])) {
        for length in [key.len(), rows] {
            append(&[length.min(u8::MAX.into()) as u8]);
            if length >= u8::MAX.into() {
                append(&(length as u32).to_le_bytes());
            }
        }
        append(key);
    }
}

/// Reads groups that follow each other. Ends at bytes that are not a group.
#[derive(Clone, Debug)]
pub(crate) struct Groups<'a>(pub(crate) &'a [u8]);

impl<'a> Iterator for Groups<'a> {
    type Item = Group<'a>;

    #[inline(always)]
    fn next(&mut self) -> Option<Group<'a>> {
        let (key_bytes, rows) = (self.length()?, self.length()?);
        let key = self.0.split_off(..key_bytes)?;
        Some(Group { key, rows: self.0.split_off(..4 * rows)?.as_chunks().0 })
    }
}

impl Groups<'_> {
    #[inline(always)]
    fn length(&mut self) -> Option<usize> {
        match *self.0.split_off_first()? {
            u8::MAX => Some(u32::from_le_bytes(self.0.split_off(..4)?.try_into().ok()?) as usize),
            short => Some(usize::from(short)),
        }
    }
}

/// Returns the frame and the root of `IndexRun { groups @0 :List(UInt64); starts @1 :Data; }`. Both lists follow, each padded to whole words.
pub(crate) fn header(group_bytes: usize, buckets: usize) -> Result<[u64; HEADER_BYTES / 8], SectionError> {
    header_of_lists(group_bytes.div_ceil(8) as u64, 4 * (buckets as u64 + 1))
}

/// Returns the offset in `groups` at which a guide begins, if the groups have so many bytes.
pub(crate) fn guide_offset(group_bytes: usize) -> usize {
    (HEADER_BYTES + group_bytes).next_multiple_of(NODE_BYTES) - HEADER_BYTES
}

/// The buckets of a stored run.
#[derive(Debug)]
pub(crate) struct Buckets {
    groups: SegmentBytes,
    starts: SegmentBytes,
    guide: Option<Guide>,
    /// Every [`SAMPLED_BUCKETS`]th offset of a run without a guide. They are few enough to stay in the CPU's cache.
    sampled_starts: Box<[u32]>,
}

impl Buckets {
    pub(crate) fn open(segment: &Arc<Segment>) -> Result<Self, SectionError> {
        let section = SectionReader::new(segment.words())?;
        let (groups, starts) = (section.u64_list(GROUPS)?, section.data(STARTS)?);
        if starts.bytes.len() < 4 {
            return Err(inconsistent("bytes of bucket offsets", "at least 4", starts.bytes.len()));
        }
        let bytes = |at, length| {
            SegmentBytes::new(Arc::clone(segment), at..at + length).expect("a list is within its section")
        };
        let groups = bytes(8 * groups.at, 8 * groups.words.len());
        let starts = bytes(starts.at, starts.bytes.len());
        let mut buckets = Self { groups, starts, guide: None, sampled_starts: Box::default() };
        buckets.guide = buckets.find_guide(segment);
        if buckets.guide.is_none() {
            let sampled = (0..=buckets.len()).step_by(SAMPLED_BUCKETS);
            buckets.sampled_starts = sampled.map(|bucket| buckets.start(bucket) as u32).collect();
        }
        Ok(buckets)
    }

    fn find_guide(&self, segment: &Arc<Segment>) -> Option<Guide> {
        let (offset, bytes) = (guide_offset(self.start(self.len())), guide_bytes(self.len() as usize));
        let shared = self.groups.bytes().get(offset..offset + bytes)?.last_chunk()?;
        let shared = self.group(NODE as u32 - 1).key.get(..u64::from_le_bytes(*shared) as usize)?.into();
        let at = self.groups.place().1 + offset;
        Some(Guide { nodes: SegmentBytes::new(Arc::clone(segment), at..at + bytes)?, shared })
    }

    /// Returns the index of the guide's first byte in the message, and the number of bytes that its samples share.
    pub(crate) fn guide_place(&self) -> Option<(usize, usize)> {
        self.guide.as_ref().map(|guide| (guide.nodes.place().1, guide.shared.len()))
    }

    /// Returns the section, and the index of the first byte of the groups and of the offsets in its message.
    pub(crate) fn places(&self) -> (&Segment, usize, usize) {
        let (segment, groups) = self.groups.place();
        (segment, groups, self.starts.place().1)
    }

    /// Returns the number of buckets.
    #[inline(always)]
    pub(crate) fn len(&self) -> u32 {
        (self.starts.bytes().len() / 4 - 1) as u32
    }

    /// Returns the size of groups, guide and offsets in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        (self.groups.bytes().len() + self.starts.bytes().len()) as u64
    }

    /// Returns the groups in a range of buckets.
    #[inline(always)]
    pub(crate) fn groups(&self, buckets: Range<u32>) -> Groups<'_> {
        Groups(
            self.groups.bytes().get(self.start(buckets.start)..self.start(buckets.end)).unwrap_or_default(),
        )
    }

    /// Returns the cells in a bucket of a run that has [cells](super::cells). They are little-endian.
    #[inline(always)]
    pub(crate) fn cells(&self, bucket: u32) -> &[[u8; 4]] {
        self.groups(bucket..bucket + 1).0.as_chunks().0
    }

    /// Prefetches the estimated place of a bucket's cells, so that they load at the same time as its offset.
    #[inline(always)]
    pub(crate) fn prefetch_cells(&self, bucket: u32) {
        let (sample, distance) = (bucket as usize / SAMPLED_BUCKETS, bucket as usize % SAMPLED_BUCKETS);
        let Some(&[start, end, ..]) = self.sampled_starts.get(sample..) else { return };
        let estimate = start as usize + end.saturating_sub(start) as usize * distance / SAMPLED_BUCKETS;
        for at in [estimate, estimate + 64, estimate.saturating_sub(64)] {
            self.groups.bytes().get(at).into_iter().for_each(prefetch);
        }
    }

    #[inline(always)]
    fn start(&self, bucket: u32) -> usize {
        let starts = self.starts.bytes().as_chunks().0;
        starts.get(bucket as usize).map_or(0, |start| u32::from_le_bytes(*start) as usize)
    }

    /// Returns the number of keys below `key` in a sorted run. The groups on both sides of that bound are then in the cache.
    pub(crate) fn lower_bound(&self, key: &[u8]) -> u32 {
        let is_below = |bucket| self.group(bucket).key < key;
        let Some(guide) = &self.guide else { return bisect(0..self.len(), is_below) };
        let (rank, keys, starts) = (guide.rank(key), self.len() as usize, self.starts.bytes());
        let first = guide.descend(rank, keys, |first| {
            (0..5).filter_map(|line| starts.get(4 * first + NODE_BYTES * line)).for_each(prefetch);
        }) as u32;
        // The processor expects that the guess is right, and goes on to the row while it checks.
        if let Some(guess) = self.guess(first, rank, guide.shared.len())
            && is_below(guess - 1)
            && !is_below(guess)
        {
            return guess;
        }
        bisect(first..guide.end_of_ties(rank, keys, first), is_below)
    }

    /// Adds to `first` the number of keys before the next sample that seem to be below `rank`. Equal ranks and unusual lengths mislead it.
    ///
    /// Unlike a bisection, it waits for all groups at once, and has no branch that depends on them.
    #[inline(always)]
    fn guess(&self, first: u32, rank: u64, shared: usize) -> Option<u32> {
        let (groups, starts) = (self.groups.bytes(), self.starts.bytes().as_chunks().0);
        let [before, between @ .., _, after] =
            starts.get((first as usize).checked_sub(1)?..)?.first_chunk::<{ NODE + 2 }>()?;
        let at = |start: &[u8; 4]| u32::from_le_bytes(*start) as usize;
        [before, after].into_iter().filter_map(|start| groups.get(at(start))).for_each(prefetch);
        let ranks = groups.get(2 + shared..)?;
        between.iter().try_fold(first, |guess, start| {
            let seeming = u64::from_be_bytes(ranks.get(at(start)..at(start) + 8)?.try_into().ok()?);
            Some(guess + u32::from(seeming < rank))
        })
    }

    /// Returns the only group in a bucket of a sorted run.
    #[inline(always)]
    pub(crate) fn group(&self, bucket: u32) -> Group<'_> {
        self.groups(bucket..bucket + 1).next().unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn open(framed: &[u64]) -> Option<Buckets> {
        Buckets::open(&Arc::new(Segment::heap(framed.to_vec(), 8 * framed.len() as u64).ok()?)).ok()
    }

    fn sample() -> Vec<u64> {
        let (mut bytes, first) = (Vec::new(), Group { key: b"ab", rows: &[[7, 0, 0, 0], [0, 1, 0, 0]] });
        for group in [first, Group { key: &[b'c'; 255], rows: &[[9, 0, 0, 0]] }] {
            group.write(|piece| bytes.extend_from_slice(piece));
        }
        let (end, mut framed) = (bytes.len() as u64, header(bytes.len(), 2).unwrap().to_vec());
        bytes.resize(bytes.len().next_multiple_of(8), 0);
        framed.extend(bytes.as_chunks::<8>().0.iter().map(|word| u64::from_le_bytes(*word)));
        framed.extend([12 << 32, end]);
        framed
    }

    #[test]
    fn a_run_ends_where_its_pointers_do() {
        assert!(header(8 * ((1 << 29) - 4), 1).is_ok() && header(8 * ((1 << 29) - 3), 1).is_err());
        assert!(header(0, (1 << 27) - 2).is_ok() && header(0, (1 << 27) - 1).is_err());
    }

    #[test]
    fn a_run_has_the_documented_bytes() {
        let buckets = open(&sample()).unwrap();
        assert!(buckets.groups.bytes().starts_with(b"\x02\x02ab\x07\0\0\0\0\x01\0\0\xff\xff\0\0\0\x01ccc"));
        assert_eq!(buckets.starts.bytes(), [0, 0, 0, 0, 12, 0, 0, 0, 21, 1, 0, 0]);
        assert_eq!((buckets.group(1).key.len(), buckets.group(1).rows), (255, &[[9, 0, 0, 0]][..]));
    }

    #[test]
    fn damaged_bytes_cause_no_panic() {
        for bit in 0..64 * sample().len() {
            let mut framed = sample();
            framed[bit / 64] ^= 1 << (bit % 64);
            let Some(buckets) = open(&framed) else { continue };
            assert!((0..=buckets.len()).all(|bucket| buckets.group(bucket).key.len() < 8 * framed.len()));
        }
    }
}
