//! Counts events, so that a run that tests nothing fails.

use std::collections::BTreeMap;

/// Events that happen about once in each chain, or more often.
const EXPECTED: [&str; 44] = [
    "published",
    "published with snapshot",
    "unchanged",
    "refused",
    "grown",
    "restored",
    "refreshed",
    "refreshed back",
    "followed with packed rows",
    "kept up",
    "rolled back",
    "held after a rollback",
    "pinned",
    "pinned a ring",
    "released",
    "floor raised",
    "started warm",
    "compacted",
    "filtered",
    "unfiltered",
    "pinned itself",
    "pinned a missing version",
    "moved to a kept state",
    "delta",
    "reverse delta",
    "snapshot",
    "held back",
    "released a version held back",
    "added snapshot",
    "background snapshot",
    "break refused",
    "break published",
    "rolled back over a break",
    "refreshed over a break",
    "moved over a break",
    "damaged",
    "took over",
    "fenced",
    "verified",
    "indexed a delta",
    "indexed a reverse delta",
    "indexed a snapshot",
    "indexed a compaction",
    "refused by an index",
];

/// Number of times that each event happened.
#[derive(Debug, Default)]
pub(crate) struct Tally(BTreeMap<&'static str, u64>);

impl Tally {
    /// Counts an event.
    pub(crate) fn count(&mut self, what: &'static str) {
        *self.0.entry(what).or_default() += 1;
    }

    /// Adds the counts of another chain.
    pub(crate) fn add(&mut self, other: &Self) {
        for (what, times) in &other.0 {
            *self.0.entry(what).or_default() += times;
        }
    }

    /// Checks that every expected event happened often enough in `chains` chains.
    pub(crate) fn check(&self, chains: u64) {
        for what in EXPECTED {
            let times = self.0.get(what).copied().unwrap_or(0);
            assert!(times >= chains / 2, "{what}: {times} times in {chains} chains; all: {self:?}");
        }
        let flawed = self.0.get("met a flawed snapshot").copied().unwrap_or(0);
        assert!(flawed >= chains / 10, "{flawed} flawed snapshots in {chains} chains");
    }
}
