//! Plans the ranges of downloads and uploads.

use std::ops::Range;

use crate::format::{SECTION_ALIGNMENT, SectionEntry};

/// The maximum number of parts of an object in cloud stores.
const MAX_PARTS: u64 = 10_000;

/// Sections that are decoded one after the other, from contiguous bytes.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Batch {
    /// Places in the list of wanted sections, in ascending order of offset.
    pub(super) sections: Vec<usize>,
    /// The offset of the first byte in the blob.
    pub(super) start: u64,
    /// The contiguous ranges to request, without the bytes that were fetched with the header.
    pub(super) ranges: Vec<Range<u64>>,
}

impl Batch {
    /// Returns the bytes of all its ranges.
    pub(super) fn span(&self) -> Range<u64> {
        self.ranges.first().zip(self.ranges.last()).map_or(0..0, |(first, last)| first.start..last.end)
    }
}

/// Plans requests of at most `range_length` bytes for the `wanted` sections of a blob. Its first `held` bytes are in memory.
///
/// Adjacent sections share a request. Other sections of `all` are never fetched (semantics 22).
pub(super) fn batches(
    all: &[SectionEntry],
    wanted: &[SectionEntry],
    held: u64,
    range_length: u64,
) -> Vec<Batch> {
    let mut order: Vec<usize> = (0..wanted.len()).collect();
    order.sort_by_key(|at| (wanted[*at].offset, wanted[*at].end()));
    let (in_memory, missing): (Vec<usize>, Vec<usize>) =
        order.into_iter().partition(|at| wanted[*at].end() <= held);
    let are_adjacent = |a: &usize, b: &usize| adjacent(all, &wanted[*a], &wanted[*b]);
    let mut batches = Vec::new();
    if !in_memory.is_empty() {
        batches.push(Batch { sections: in_memory, start: 0, ranges: Vec::new() });
    }
    for run in missing.chunk_by(are_adjacent) {
        split_run(wanted, run, held, range_length, &mut batches);
    }
    batches
}

/// Whether only padding is between two sections.
fn adjacent(all: &[SectionEntry], first: &SectionEntry, second: &SectionEntry) -> bool {
    let next = all.partition_point(|section| section.offset <= first.offset && section.end() <= first.end());
    all.get(next) == Some(second) && second.offset - first.end() < SECTION_ALIGNMENT
}

/// Whether `all`, in ascending order of offset, contains `section`.
pub(super) fn holds(all: &[SectionEntry], section: &SectionEntry) -> bool {
    let first = all.partition_point(|other| other.offset < section.offset);
    all[first..].iter().take_while(|other| other.offset == section.offset).any(|other| other == section)
}

/// Splits adjacent sections into batches with one request each. A section that is too large gets a batch with several requests.
fn split_run(wanted: &[SectionEntry], run: &[usize], held: u64, range_length: u64, batches: &mut Vec<Batch>) {
    let mut rest = run;
    while let Some(first) = rest.first() {
        let start = wanted[*first].offset;
        let fitting = rest.iter().take_while(|at| wanted[**at].end() - start <= range_length).count();
        let (sections, more) = rest.split_at(fitting.max(1));
        let end = sections.last().map_or(start, |last| wanted[*last].end());
        batches.push(Batch {
            sections: sections.to_vec(),
            start,
            ranges: equal_ranges(start.max(held)..end, range_length),
        });
        rest = more;
    }
}

/// Splits a range into the fewest ranges of at most `most` bytes. They are about equally long, so that their requests end together.
fn equal_ranges(whole: Range<u64>, most: u64) -> Vec<Range<u64>> {
    let length = whole.end - whole.start;
    ranges(whole, length.div_ceil(length.div_ceil(most).max(1)))
}

/// Splits a range into ranges of `length` bytes. The last one can be shorter.
pub(super) fn ranges(whole: Range<u64>, length: u64) -> Vec<Range<u64>> {
    let mut ranges = Vec::new();
    let mut start = whole.start;
    while start < whole.end {
        let end = start.saturating_add(length).min(whole.end);
        ranges.push(start..end);
        start = end;
    }
    ranges
}

/// Returns the length of the parts of an upload with `length` bytes: `minimum`, or more if there would be too many parts.
pub(super) fn part_length(length: u64, minimum: u64) -> u64 {
    minimum.max(length.div_ceil(MAX_PARTS).next_multiple_of(1 << 20))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::format::{Codec, SectionId, SectionKind};
    use crate::identifiers::{ContentHash, TypeId};

    fn section(offset: u64, stored_length: u64) -> SectionEntry {
        let id = SectionId { type_id: TypeId(offset), kind: SectionKind::Rows, part: 0, parts: 1 };
        SectionEntry {
            id,
            codec: Codec::Zstd,
            offset,
            stored_length,
            plain_length: stored_length,
            hash: ContentHash([0; 16]),
            unpacked_length: None,
        }
    }

    fn batch(sections: &[usize], start: u64, ranges: &[(u64, u64)]) -> Batch {
        let ranges = ranges.iter().map(|(start, end)| *start..*end).collect();
        Batch { sections: sections.to_vec(), start, ranges }
    }

    #[test]
    fn adjacent_sections_share_a_request() {
        let all = [section(100, 50), section(150, 20), section(4096, 10)];
        assert_eq!(batches(&all, &all, 0, 5000), [batch(&[0, 1, 2], 100, &[(100, 4106)])]);
    }

    #[test]
    fn requests_have_a_maximum_length() {
        let all = [section(100, 50), section(150, 50), section(200, 50)];
        let expected = [batch(&[0, 1], 100, &[(100, 200)]), batch(&[2], 200, &[(200, 250)])];
        assert_eq!(batches(&all, &all, 0, 100), expected);
        assert_eq!(batches(&all, &all, 0, 149), expected);
    }

    #[test]
    fn a_large_section_has_requests_of_its_own() {
        let all = [section(100, 50), section(150, 250), section(400, 50)];
        let expected = [
            batch(&[0], 100, &[(100, 150)]),
            batch(&[1], 150, &[(150, 234), (234, 318), (318, 400)]),
            batch(&[2], 400, &[(400, 450)]),
        ];
        assert_eq!(batches(&all, &all, 0, 100), expected);
    }

    #[test]
    fn other_sections_are_not_fetched_semantics_22() {
        let all = [section(100, 50), section(150, 1), section(151, 50), section(201, 50)];
        let wanted = [all[0], all[2], all[3]];
        let expected = [batch(&[0], 100, &[(100, 150)]), batch(&[1, 2], 151, &[(151, 251)])];
        assert_eq!(batches(&all, &wanted, 0, 5000), expected);
    }

    #[test]
    fn wide_gaps_are_not_fetched() {
        let all = [section(100, 50), section(150 + 4096, 50)];
        assert_eq!(batches(&all, &all, 0, 1 << 20).len(), 2);
    }

    #[test]
    fn sections_in_memory_are_not_fetched_again() {
        let all = [section(100, 50), section(150, 50), section(200, 50)];
        let expected = [batch(&[0, 1], 0, &[]), batch(&[2], 200, &[(249, 250)])];
        assert_eq!(batches(&all, &all, 249, 5000), expected);
        assert_eq!(batches(&all, &all, 250, 5000), [batch(&[0, 1, 2], 0, &[])]);
    }

    #[test]
    fn batches_contain_places_in_the_wanted_list() {
        let all = [section(100, 50), section(150, 50)];
        assert_eq!(batches(&all, &[all[1], all[0]], 0, 5000), [batch(&[1, 0], 100, &[(100, 200)])]);
        assert_eq!(batches(&all, &[], 0, 5000), []);
    }

    #[test]
    fn sections_are_compared_completely() {
        let all = [section(100, 0), section(100, 50), section(150, 50)];
        assert!(all.iter().all(|section| holds(&all, section)));
        assert!(!holds(&all, &section(100, 49)) && !holds(&all, &section(500, 1)) && !holds(&[], &all[0]));
    }

    #[test]
    fn ranges_cover_the_whole_range() {
        let ends = |whole: Range<u64>| {
            ranges(whole, 3).iter().map(|range| (range.start, range.end)).collect::<Vec<_>>()
        };
        assert_eq!(ends(5..5), []);
        assert_eq!(ends(5..8), [(5, 8)]);
        assert_eq!(ends(5..9), [(5, 8), (8, 9)]);
        assert_eq!(ends(u64::MAX - 1..u64::MAX), [(u64::MAX - 1, u64::MAX)]);
    }

    #[test]
    fn there_are_at_most_ten_thousand_parts() {
        const MIB: u64 = 1 << 20;
        assert_eq!(part_length(9 * MIB, 8 * MIB), 8 * MIB);
        assert_eq!(part_length(80_000 * MIB, 8 * MIB), 8 * MIB);
        assert_eq!(part_length(80_000 * MIB + 1, 8 * MIB), 9 * MIB);
        let length = part_length(5 << 40, 8 * MIB);
        assert!((5_u64 << 40).div_ceil(length) <= MAX_PARTS);
    }
}
