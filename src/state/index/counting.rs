//! Counting sorts. Hashes are spread evenly, so their highest bits nearly tell where each one belongs.

use super::order::Ranked;
use crate::segment::Words;

/// The most entries of a bin that are left to an insertion sort.
const FEW_ENTRIES: usize = 16;

/// Sets `starts` to the first position of each bin, given the bin of each entry. Returns the number of entries.
#[inline(always)]
pub(super) fn find_starts(bins: impl Iterator<Item = usize>, starts: &mut [u32]) -> u32 {
    starts.fill(0);
    bins.for_each(|bin| starts[bin] += 1);
    starts.iter_mut().fold(0, |sum, count| sum + std::mem::replace(count, sum))
}

/// Returns the next position in a bin. After the last entry, `starts` has the ends of the bins.
#[inline(always)]
pub(super) fn next_position(starts: &mut [u32], bin: usize) -> usize {
    starts[bin] += 1;
    starts[bin] as usize - 1
}

/// Sorts entries by their ranks, which are hashes. `scratch` is overwritten.
pub(super) fn sort_by_hash(ranked: &mut [Ranked], scratch: &mut Words) {
    if ranked.len() <= FEW_ENTRIES {
        return ranked.sort_unstable();
    }
    let (lowest, highest) = ranked
        .iter()
        .fold((u64::MAX, u64::MIN), |(lowest, highest), [rank, _]| (lowest.min(*rank), highest.max(*rank)));
    let bins = ranked.len().next_power_of_two();
    let shift = (highest - lowest).bit_width().saturating_sub(bins.ilog2());
    let bin = |entry: &Ranked| ((entry[0] - lowest) >> shift) as usize;

    scratch.reset(2 * bins + bins / 2);
    scratch.extend_from_slice(ranked.as_flattened());
    scratch.extend_zeros(bins / 2);
    let (unsorted, starts) = scratch.split_at_mut(2 * ranked.len());
    let unsorted: &[Ranked] = bytemuck::cast_slice(unsorted);
    let starts: &mut [u32] = bytemuck::cast_slice_mut(starts);
    find_starts(unsorted.iter().map(bin), starts);
    for entry in unsorted {
        ranked[next_position(starts, bin(entry))] = *entry;
    }

    // Frequent keys can share a bin, and an insertion sort would take quadratic time there.
    let mut start = 0;
    for end in starts.iter().map(|end| *end as usize) {
        if end - start > FEW_ENTRIES {
            ranked[start..end].sort_unstable();
        }
        start = end;
    }
    for mut at in 1..ranked.len() {
        while at > 0 && ranked[at - 1][0] > ranked[at][0] {
            ranked.swap(at - 1, at);
            at -= 1;
        }
    }
}
