//! A run of a secondary index: keys, each with the numbers of its rows. Runs are stored in state directories and not in blobs.
//!
//! A key lies next to its rows, so that a lookup gets both with one cache miss and reads no record.
//!
//! `groups` holds bytes, padded with zeros: for each distinct key, its length, the number of its rows, the key, and the
//! ascending row numbers as `u32`. A length or number below 255 is one byte; any other is the byte 255 and a `u32`.
//! `starts` holds a `u32` offset into `groups` for each bucket, and then the end of the last one. In a hashed run, a
//! key is in bucket `(hash >> 32) * buckets >> 32`.

use std::ops::Range;
use std::sync::Arc;

use super::message::{SectionBuilder, SectionError, SectionReader, inconsistent};
use crate::identifiers::KeySeed;
use crate::segment::{Segment, SegmentBytes, Words};
use crate::wire::KeyPlan;

const GROUPS: u16 = 0;
const STARTS: u16 = 1;
/// The average number of keys in a bucket.
const BUCKET_KEYS: usize = 2;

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
            Self::Sorted => u64::from_be_bytes(std::array::from_fn(|at| key.get(at).copied().unwrap_or(0))),
        }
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
    /// Returns the size of the group if both of its lengths take five bytes.
    fn most_bytes(&self) -> usize {
        10 + self.key.len() + 4 * self.rows.len()
    }

    /// Passes the bytes of the group to `append`.
    #[inline(always)]
    pub(crate) fn write(&self, mut append: impl FnMut(&[u8])) {
        for length in [self.key.len(), self.rows.len()] {
            append(&[length.min(u8::MAX.into()) as u8]);
            if length >= u8::MAX.into() {
                append(&(length as u32).to_le_bytes());
            }
        }
        append(self.key);
        self.rows.iter().for_each(|row| append(row));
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
    /// Removes and returns the groups before the first one whose key is not `wanted`.
    pub(crate) fn split_off_while(&mut self, wanted: impl Fn(&[u8]) -> bool) -> Self {
        let (all, mut ahead) = (self.0, self.clone());
        while ahead.next().is_some_and(|group| wanted(group.key)) {
            self.0 = ahead.0;
        }
        Self(&all[..all.len() - self.0.len()])
    }

    #[inline(always)]
    fn length(&mut self) -> Option<usize> {
        match *self.0.split_off_first()? {
            u8::MAX => Some(u32::from_le_bytes(self.0.split_off(..4)?.try_into().ok()?) as usize),
            short => Some(usize::from(short)),
        }
    }
}

/// Collects groups in the order of their keys.
pub(crate) struct GroupWriter {
    words: Words,
    bytes: usize,
    groups: usize,
}

impl GroupWriter {
    /// Makes room for groups of `bytes` bytes in all.
    pub(crate) fn with_capacity(bytes: usize) -> Self {
        // `push` makes room for the longest form of both lengths.
        Self { words: Words::with_capacity(bytes.div_ceil(8) + 1), bytes: 0, groups: 0 }
    }

    /// Returns the number of groups.
    pub(crate) fn len(&self) -> usize {
        self.groups
    }

    pub(crate) fn groups(&self) -> Groups<'_> {
        Groups(&bytemuck::cast_slice(&self.words)[..self.bytes])
    }

    #[inline]
    pub(crate) fn push(&mut self, group: Group<'_>) {
        let words = (self.bytes + group.most_bytes()).div_ceil(8);
        self.words.extend_zeros(words.saturating_sub(self.words.len()));
        let (room, mut end) = (bytemuck::cast_slice_mut::<u64, u8>(&mut self.words), self.bytes);
        group.write(|bytes| {
            room[end..][..bytes.len()].copy_from_slice(bytes);
            end += bytes.len();
        });
        self.bytes = end;
        self.groups += 1;
    }
}

/// Writes `IndexRun { groups @0 :List(UInt64); starts @1 :Data; }` with the groups of all `parts`, which follow each other.
pub(crate) fn write_groups(parts: &[GroupWriter], order: KeyOrder) -> Result<Words, SectionError> {
    let groups: usize = parts.iter().map(GroupWriter::len).sum();
    let buckets = if order == KeyOrder::Sorted { groups } else { groups.div_ceil(BUCKET_KEYS) };
    let parts: Vec<_> = parts.iter().map(|part| part.groups().0).collect();
    let bytes: usize = parts.iter().map(|part| part.len()).sum();
    let mut section = SectionBuilder::new(&[], 2, bytes.div_ceil(8) + (buckets + 1).div_ceil(2));
    let (copied, starts) =
        rayon::join(|| section.padded_u64_list(GROUPS, &parts), || starts(&parts, order, buckets));
    copied?;
    section.data(STARTS, bytemuck::cast_slice(&starts))?;
    Ok(section.finish())
}

/// Returns the offset of each bucket, and the end of the last one.
fn starts(parts: &[&[u8]], order: KeyOrder, buckets: usize) -> Vec<u32> {
    let (mut starts, mut end) = (Vec::with_capacity(buckets + 1), 0);
    for part in parts {
        end += part.len();
        let mut groups = Groups(part);
        while let (left, Some(group)) = (groups.0.len(), groups.next()) {
            let bucket = match order {
                KeyOrder::Hashed(_) => bucket_of(order.rank(group.key), buckets as u32) as usize,
                KeyOrder::Sorted => starts.len(),
            };
            starts.resize(bucket + 1, (end - left) as u32);
        }
    }
    starts.resize(buckets + 1, end as u32);
    starts
}

/// The buckets of a stored run.
#[derive(Debug)]
pub(crate) struct Buckets {
    groups: SegmentBytes,
    starts: SegmentBytes,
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
        Ok(Self { groups, starts: bytes(starts.at, starts.bytes.len()) })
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

    /// Returns the size of groups and offsets in bytes.
    pub(crate) fn bytes(&self) -> u64 {
        (self.groups.bytes().len() + self.starts.bytes().len()) as u64
    }

    /// Returns the groups in a range of buckets.
    #[inline(always)]
    pub(crate) fn groups(&self, buckets: Range<u32>) -> Groups<'_> {
        let starts = self.starts.bytes().as_chunks().0;
        let start =
            |bucket| starts.get(bucket as usize).map_or(0, |start| u32::from_le_bytes(*start) as usize);
        Groups(self.groups.bytes().get(start(buckets.start)..start(buckets.end)).unwrap_or_default())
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

    fn sample() -> Words {
        let mut parts = [0; 3].map(GroupWriter::with_capacity);
        parts[0].push(Group { key: b"ab", rows: &[[7, 0, 0, 0], [0, 1, 0, 0]] });
        parts[2].push(Group { key: &[b'c'; 255], rows: &[[9, 0, 0, 0]] });
        write_groups(&parts, KeyOrder::Sorted).unwrap()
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
