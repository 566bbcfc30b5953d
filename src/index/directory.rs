//! Sorted lists of key hashes.

use std::iter::Peekable;

use crate::segment::{WordBuffer, prefetch};

/// Ranges of at most this many entries are searched by bisection alone.
const SHORT: usize = 8;
/// The number of interpolation steps before bisection takes over, which bounds the cost for hashes that are not uniform.
const INTERPOLATIONS: usize = 4;

/// Finds `hash` among `length` sorted hashes, which are read through `at`.
// Interpolation search (Perl, Itai and Avni 1978): the hashes are uniform, so a few interpolations get close in a list of millions.
#[inline]
pub(crate) fn position(length: usize, hash: u64, at: impl Fn(usize) -> u64) -> Option<usize> {
    let (mut low, mut high) = (0, length);
    // The hashes of a part cover only a range.
    let (mut below, mut above) = if length > SHORT { (at(0), at(length - 1)) } else { (0, u64::MAX) };
    for _ in 0..INTERPOLATIONS {
        if high - low <= SHORT || hash < below || hash > above {
            break;
        }
        // Floating-point numbers are precise enough, and faster than an integer division of 128 bits.
        let share = (hash - below) as f64 / (above - below) as f64 * (high - low) as f64;
        let guess = low + (share as usize).min(high - low - 1);
        let found = at(guess);
        match found.cmp(&hash) {
            std::cmp::Ordering::Equal => return Some(guess),
            std::cmp::Ordering::Less => (low, below) = (guess + 1, found),
            std::cmp::Ordering::Greater => (high, above) = (guess, found),
        }
    }
    while low < high {
        let middle = low + (high - low) / 2;
        match at(middle).cmp(&hash) {
            std::cmp::Ordering::Equal => return Some(middle),
            std::cmp::Ordering::Less => low = middle + 1,
            std::cmp::Ordering::Greater => high = middle,
        }
    }
    None
}

/// Loads most of what [`position`] reads into the cache, and returns about where `hash` is.
// It has no branch that depends on the hashes, so the processor overlaps several calls.
#[inline]
pub(crate) fn prefetch_position(hashes: &[u64], hash: u64) -> usize {
    let Some(last) = hashes.len().checked_sub(1) else { return 0 };
    let shared_bits = ((hashes[0] ^ hashes[last]) | 1).leading_zeros();
    let scaled = |hash: u64| ((u128::from(hash << shared_bits) * hashes.len() as u128) >> 64) as usize;
    let closer = |at: usize| (at + scaled(hash)).saturating_sub(scaled(hashes[at])).min(last);
    let at = closer(closer(scaled(hash)));
    prefetch(&hashes[at]);
    at
}

/// The position of a row in an overlay.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct OverlayPosition {
    /// The number of the section.
    pub(crate) section: u32,
    /// The number of the row in the section.
    pub(crate) row: u32,
}

impl OverlayPosition {
    /// Packs the position into one word, keeping the order of positions.
    #[inline]
    pub(crate) fn to_word(self) -> u64 {
        u64::from(self.section) << 32 | u64::from(self.row)
    }

    /// Reverses [`OverlayPosition::to_word`].
    #[inline]
    pub(crate) fn of_word(word: u64) -> Self {
        Self { section: (word >> 32) as u32, row: word as u32 }
    }
}

/// An index from hashes to rows in several sections of an overlay.
///
/// A hash can have several entries, because rows can die after the directory was built. Readers skip the entries that are dead in their state.
#[derive(Debug)]
pub(crate) struct Directory {
    /// The first half holds hashes, the second half positions. The first `length` words of each half are used.
    words: WordBuffer,
    length: usize,
}

impl Directory {
    /// Merges `runs`, which must be sorted by hash and have at most `capacity` entries together.
    pub(crate) fn merge<'r>(
        runs: impl Iterator<Item = Box<dyn Iterator<Item = (u64, OverlayPosition)> + 'r>>,
        capacity: usize,
    ) -> Self {
        let mut runs: Vec<_> = runs.map(Iterator::peekable).collect();
        let mut words = WordBuffer::allocated(2 * capacity);
        let (hashes, positions) = words.split_at_mut(capacity);
        let mut length = 0;
        let next_hash = |run: &mut Peekable<_>| run.peek().map(|(hash, _)| *hash);
        while let Some((_, run)) =
            runs.iter_mut().filter_map(|run| Some((next_hash(run)?, run))).min_by_key(|next| next.0)
            && let Some((hash, position)) = run.next()
        {
            hashes[length] = hash;
            positions[length] = position.to_word();
            length += 1;
        }
        Self { words, length }
    }

    /// Returns the number of entries.
    pub(crate) fn len(&self) -> usize {
        self.length
    }

    /// Returns all positions for `hash`.
    #[inline]
    pub(crate) fn find(&self, hash: u64) -> impl Iterator<Item = OverlayPosition> + '_ {
        let (hashes, positions) = self.halves();
        let any = position(hashes.len(), hash, |at| hashes[at]);
        let range = any.map_or(0..0, |any| {
            let first = hashes[..any].iter().rev().take_while(|is| **is == hash).count();
            let rest = hashes[any..].iter().take_while(|is| **is == hash).count();
            any - first..any + rest
        });
        positions[range].iter().map(|word| OverlayPosition::of_word(*word))
    }

    /// Loads most of what [`Directory::find`] reads into the cache.
    #[inline]
    pub(crate) fn prefetch(&self, hash: u64) {
        let (hashes, positions) = self.halves();
        positions.get(prefetch_position(hashes, hash)).into_iter().for_each(prefetch);
    }

    /// Iterates over all entries, sorted by hash.
    pub(crate) fn entries(&self) -> impl Iterator<Item = (u64, OverlayPosition)> + '_ {
        let (hashes, positions) = self.halves();
        hashes.iter().copied().zip(positions.iter().map(|word| OverlayPosition::of_word(*word)))
    }

    /// Returns the hashes and the positions of all entries.
    #[inline]
    fn halves(&self) -> (&[u64], &[u64]) {
        let (hashes, positions) = self.words.split_at(self.words.len() / 2);
        (&hashes[..self.length], &positions[..self.length])
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn position_equals_binary_search(mut hashes: Vec<u64>, asked: Vec<u64>, shift in 0u32..60) {
            hashes.iter_mut().for_each(|hash| *hash >>= shift);
            hashes.sort_unstable();
            hashes.dedup();
            for hash in asked.iter().map(|hash| hash >> shift).chain(hashes.iter().copied()).chain([0, u64::MAX]) {
                let found = position(hashes.len(), hash, |at| hashes[at]);
                prop_assert_eq!(found, hashes.binary_search(&hash).ok());
            }
        }
    }

    #[test]
    fn a_search_among_a_million_hashes_reads_few_of_them() {
        // All hashes, and those of a part.
        for (first, width) in [(0, u64::MAX), (5 << 58, 1 << 58)] {
            let hashes: Vec<u64> = (0..1_000_000u64).map(|i| first + i * (width / 1_000_000)).collect();
            let reads = std::cell::Cell::new(0);
            for i in (0..1_000_000).step_by(997) {
                reads.set(0);
                let read = |at: usize| {
                    reads.set(reads.get() + 1);
                    hashes[at]
                };
                assert_eq!(position(hashes.len(), hashes[i], read), Some(i));
                assert!(reads.get() <= INTERPOLATIONS + 5, "{} reads", reads.get());
            }
        }
    }

    /// The capacity is larger than the number of entries, and large enough for mapped memory.
    #[test]
    fn a_large_directory_finds_all_merged_entries() {
        let at = |row| OverlayPosition { section: u32::MAX, row };
        let run = |first: u32| {
            let rows = (first..100_000).step_by(3);
            Box::new(rows.map(move |row| (u64::from(row) << 40, at(row)))) as Box<dyn Iterator<Item = _>>
        };
        let directory = Directory::merge([run(0), run(1)].into_iter(), 100_000);
        assert_eq!(directory.len(), 66_667);
        for row in 0..100_000 {
            let found: Vec<_> = directory.find(u64::from(row) << 40).collect();
            assert_eq!(found, if row % 3 < 2 { vec![at(row)] } else { vec![] }, "{row}");
        }
    }

    #[test]
    fn a_directory_returns_every_entry_of_a_hash() {
        let at = |section, row| OverlayPosition { section, row };
        let runs = [vec![(7, at(0, 1))], vec![(3, at(1, 0)), (7, at(2, 5)), (u64::MAX, at(9, 9))], vec![]];
        let directory = Directory::merge(runs.into_iter().map(|run| Box::new(run.into_iter()) as _), 4);
        assert_eq!(directory.entries().map(|(hash, _)| hash).collect::<Vec<_>>(), [3, 7, 7, u64::MAX]);
        let mut sevens: Vec<_> = directory.find(7).map(|is| is.section).collect();
        sevens.sort_unstable();
        assert_eq!(sevens, [0, 2]);
        assert_eq!(directory.find(4).count(), 0);
        assert_eq!(directory.find(u64::MAX).collect::<Vec<_>>(), [at(9, 9)]);
        let nothing = Directory::merge(std::iter::empty(), 0);
        assert_eq!((nothing.len(), nothing.find(0).count()), (0, 0));
    }
}
