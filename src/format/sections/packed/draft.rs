//! Learns a code from a sample of words.

use std::cmp::Reverse;

use super::bits::width_of;
use super::code::{Bin, DECIMAL, INTEGER, LISTED, MAX_TAG_BITS, POWERS_OF_TEN};
use super::coder::{Coder, digits};

/// The most words that one code lists in the tables.
const MAX_LISTED: usize = 4096;
/// Tables of this many words get no further lists, which bounds the memory of their coders.
const FULL_TABLES: usize = 3 << 17;

/// Some words of a field.
#[derive(Clone, Copy)]
pub(super) struct Sample<'a> {
    pub(super) words: &'a [u64],
    /// The number of words in the shard that each of them stands for.
    pub(super) weight: f64,
}

/// A code that has no place in a section yet.
pub(super) struct Draft {
    /// The estimated bits for a word.
    pub(super) bits: f64,
    /// The bins with their tags. The last one takes any word.
    bins: Vec<(u8, Bin)>,
    /// The words of the bins of the kind `LISTED`.
    listed: Vec<u64>,
}

impl Draft {
    /// Finds a short code for words of `width` bits.
    pub(super) fn new(sample: Sample<'_>, width: u32, tables: &[u64]) -> Self {
        let mut sorted = sample.words.to_vec();
        sorted.sort_unstable_by_key(|word| *word as i64);
        let runs = sorted.chunk_by(u64::eq).map(|run| (run[0], run.len() as u64));
        let mut all = Vec::with_capacity(runs.clone().count());
        all.extend(runs);
        let span = width_of(all.last().map_or(0, |last| last.0.wrapping_sub(all[0].0)));
        let (mut frequent, rare): (Vec<_>, Vec<_>) = all.iter().partition(|(_, count)| {
            let saved_bits = span.saturating_sub(width_of(sorted.len() as u64 / count));
            expected_uses(*count, sample.weight) * f64::from(saved_bits) > 72.0
        });
        frequent.sort_by_key(|(_, count)| Reverse(*count));
        let has_list = (1..=MAX_LISTED).contains(&frequent.len()) && tables.len() < FULL_TABLES;
        let splits = [(&[][..], &all), (&frequent, &rare)].into_iter().take(1 + usize::from(has_list));
        let choices = decimal_kinds(&all);
        let drafts = splits.flat_map(|(listed, others)| {
            choices.iter().map(move |kinds| Self::with(listed, others, kinds, sample, width))
        });
        drafts.min_by(|one, other| one.bits.total_cmp(&other.bits)).expect("integers are always a choice")
    }

    /// Finds bins for words with their counts. Each of the `others` gets the first of the `decimals` that fits.
    fn with(
        listed: &[(u64, u64)],
        others: &[(u64, u64)],
        decimals: &[u8],
        sample: Sample<'_>,
        width: u32,
    ) -> Self {
        let ranks = (0..).zip(listed).map(|(rank, (_, count))| (LISTED, rank, *count));
        let mut numbers = Vec::with_capacity(listed.len() + others.len());
        numbers.extend(ranks);
        for (word, count) in others {
            let found = decimals.iter().find_map(|kind| Some((*kind, digits(*word, *kind)?)));
            let (kind, number) = found.unwrap_or((INTEGER, *word));
            numbers.push((kind, number as i64, *count));
        }
        // Rare kinds come last, where they can share the bin for any word.
        numbers.sort_by_key(|(kind, number, _)| (kind.wrapping_sub(1), *number));
        let mut tree =
            Tree::new(numbers.chunk_by(|one, other| one.0 == other.0).flat_map(buckets).collect(), width);
        let (all, mut bins) = ((0, tree.buckets.len()), Vec::new());
        let bits = tree.cheapest(all, MAX_TAG_BITS).0 as f64 + 64.0 * listed.len() as f64 / sample.weight;
        tree.bins(all, 0, 0, &mut bins);
        Self {
            bits: bits / sample.words.len().max(1) as f64,
            bins,
            listed: listed.iter().map(|own| own.0).collect(),
        }
    }

    /// Appends the code to `fields`, and its listed words to `tables`.
    pub(super) fn place(mut self, fields: &mut Vec<u64>, tables: &mut Vec<u64>) -> Coder {
        let first = tables.len() as u64;
        for (_, bin) in self.bins.iter_mut().filter(|(_, bin)| bin.kind == LISTED) {
            bin.base += first;
        }
        for next in 0..1 << MAX_TAG_BITS {
            let bin = self.bins.iter().find(|(tag, bin)| next % (1 << bin.tag_bits) == *tag);
            fields.extend(bin.expect("the tags form a full tree").1.words());
        }
        tables.extend(&self.listed);
        Coder::new(self.bins, self.listed.into_iter().zip(first..))
    }
}

/// Estimates how often a value occurs in the shard. Its first occurrence in the sample is no evidence of others.
pub(super) fn expected_uses(count: u64, weight: f64) -> f64 {
    (count - 1) as f64 * weight + 1.0
}

/// Returns the sets of decimal kinds that are worth a try, beginning with the empty one.
fn decimal_kinds(words: &[(u64, u64)]) -> Vec<Vec<u8>> {
    let shortest = |word| (DECIMAL..).take(POWERS_OF_TEN.len()).find(|kind| digits(word, *kind).is_some());
    let some = words.iter().step_by(words.len() / 256 + 1).filter(|(word, _)| *word != 0);
    let mut kinds: Vec<u8> = some.filter_map(|(word, _)| shortest(*word)).collect();
    kinds.sort_unstable();
    let sets = [&[][..], &[98], &[80, 98], &[50, 98], &[30, 70, 98]].map(|percentiles| {
        let found = percentiles.iter().filter_map(|percent| kinds.get(kinds.len() * percent / 100));
        let mut set: Vec<u8> = found.copied().collect();
        set.dedup();
        set
    });
    let mut sets = sets.to_vec();
    sets.dedup();
    sets
}

/// Numbers of one kind that stay in the same bin.
#[derive(Clone, Copy)]
struct Bucket {
    kind: u8,
    least: i64,
    most: i64,
    /// The number of words in it. In a [`Tree`], those of all earlier buckets are added.
    count: u64,
}

/// Groups ascending numbers of one kind, with their counts. A bucket ends at each eighth of the words, at the widest
/// gaps, and where the distance from the first number needs another bit.
fn buckets(numbers: &[(u8, i64, u64)]) -> Vec<Bucket> {
    let mut gaps: Vec<u64> = numbers.windows(2).map(|pair| pair[1].1.abs_diff(pair[0].1)).collect();
    let usual_gap =
        if gaps.len() > 4 { *gaps.select_nth_unstable_by_key(4, |gap| Reverse(*gap)).1 } else { 0 };
    let total: u64 = numbers.iter().map(|number| number.2).sum();
    let width = |number: i64| width_of(number.abs_diff(numbers[0].1));
    let (median, mut buckets) = (width(numbers[numbers.len() / 2].1), Vec::<Bucket>::new());
    let class = |number| width(number).clamp(median.saturating_sub(10), median + 6);
    for &(kind, number, count) in numbers {
        match buckets.last_mut() {
            Some(last)
                if 8 * (last.count + count) <= total
                    && number.abs_diff(last.most) <= usual_gap
                    && class(number) == class(last.most) =>
            {
                (last.most, last.count) = (number, last.count + count);
            }
            _ => buckets.push(Bucket { kind, least: number, most: number, count }),
        }
    }
    buckets
}

/// The search for the cheapest tree of tags over runs of buckets.
///
/// A run is given by its first and last bucket. The index after the last bucket stands for all words that the sample lacks.
struct Tree {
    buckets: Vec<Bucket>,
    width: u32,
    /// The results of [`Tree::cheapest`].
    known: Vec<Option<(u64, usize)>>,
}

impl Tree {
    fn new(mut buckets: Vec<Bucket>, width: u32) -> Self {
        for index in 1..buckets.len() {
            buckets[index].count += buckets[index - 1].count;
        }
        Self { known: vec![None; (buckets.len() + 1).pow(2) * MAX_TAG_BITS as usize], buckets, width }
    }

    /// Returns the bin for a whole run, if there is one.
    fn bin(&self, (first, last): (usize, usize), tag_bits: u8) -> Option<Bin> {
        let Some(last) = self.buckets.get(last) else {
            return Some(Bin::new(0, tag_bits, self.width as u8, INTEGER));
        };
        let first = self.buckets[first];
        let width = width_of(last.most.abs_diff(first.least)) as u8;
        (first.kind == last.kind).then(|| Bin::new(first.least as u64, tag_bits, width, first.kind))
    }

    /// Returns the fewest bits for the words of a run, with tags of up to `depth` bits. Also returns the bucket that
    /// begins the second half, or 0 if one bin is best.
    fn cheapest(&mut self, (first, last): (usize, usize), depth: u32) -> (u64, usize) {
        let before =
            |end: usize| self.buckets[..end.min(self.buckets.len())].last().map_or(0, |own| own.count);
        let count = before(last + 1) - before(first);
        let mut best = (self.bin((first, last), 0).map_or(1 << 56, |bin| count * u64::from(bin.width)), 0);
        let Some(depth) = depth.checked_sub(1) else { return best };
        let place = (first * (self.buckets.len() + 1) + last) * MAX_TAG_BITS as usize + depth as usize;
        if let Some(known) = self.known[place] {
            return known;
        }
        for cut in first + 1..=last {
            let halves = self.cheapest((first, cut - 1), depth).0 + self.cheapest((cut, last), depth).0;
            // Narrow bins miss more of the words that the sample lacks, so they must save something.
            best = best.min((halves + count + count / 16 + 8, cut));
        }
        *self.known[place].insert(best)
    }

    /// Appends the bins of a run whose tags begin with the `tag_bits` bits of `tag`.
    fn bins(&mut self, run: (usize, usize), tag: u8, tag_bits: u8, bins: &mut Vec<(u8, Bin)>) {
        match self.cheapest(run, MAX_TAG_BITS - u32::from(tag_bits)).1 {
            0 => bins.push((tag, self.bin(run, tag_bits).expect("the cheapest tree has only possible bins"))),
            cut => {
                self.bins((run.0, cut - 1), tag, tag_bits + 1, bins);
                self.bins((cut, run.1), tag | 1 << tag_bits, tag_bits + 1, bins);
            }
        }
    }
}
