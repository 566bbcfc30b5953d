//! Tells versions apart that have the same number, as after a restore from a backup (keeps semantics 35).

use std::collections::BTreeMap;

use hollowcast::identifiers::ContentHash;

/// Largest number of versions whose content is remembered. It takes about a megabyte.
const REMEMBERED: usize = 1 << 14;

/// The content that the service has seen under each number.
#[derive(Default)]
pub(super) struct Revisions {
    /// The last content of each number, and whether the number has had another one.
    seen: BTreeMap<u64, (ContentHash, bool)>,
    /// The highest number that was dropped from `seen`. It and those before may have had any content.
    forgotten: u64,
}

impl Revisions {
    /// Notes the content of a version, and returns its revision.
    pub(super) fn note(&mut self, version: u64, content: ContentHash) -> String {
        let (last, is_repeated) = self.seen.entry(version).or_insert((content, version <= self.forgotten));
        *is_repeated |= *last != content;
        *last = content;
        let revision = self.of(version);
        if self.seen.len() > REMEMBERED {
            self.forgotten = self.forgotten.max(self.seen.pop_first().map_or(0, |(oldest, _)| oldest));
        }
        revision
    }

    /// Returns the number, with a suffix if it has had other content. The suffix is the same in all services.
    pub(super) fn of(&self, version: u64) -> String {
        match self.seen.get(&version) {
            Some((content, true)) => format!("{version}-{:.16}", content.to_string()),
            _ => version.to_string(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_number_with_other_content_gets_a_suffix_semantics_35() {
        let mut revisions = Revisions::default();
        let mut note = |version, byte| revisions.note(version, ContentHash([byte; 16]));
        assert_eq!([note(1, 0x11), note(2, 0x22), note(2, 0x22)], ["1", "2", "2"]);
        assert_eq!([note(2, 0x33), note(2, 0x22)], ["2-3333333333333333", "2-2222222222222222"]);
        assert_eq!([note(1, 0x11), note(3, 0x22)], ["1", "3"]);
        (4..=REMEMBERED as u64 + 1).for_each(|version| drop(note(version, 0)));
        assert_eq!(note(1, 0x44), "1-4444444444444444", "a forgotten number may have had other content");
        assert_eq!(revisions.seen.len(), REMEMBERED);
    }
}
