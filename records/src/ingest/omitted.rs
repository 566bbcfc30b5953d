//! The columns that the options leave out.

use std::sync::atomic::{AtomicBool, Ordering};

use super::Source;

impl Source {
    /// Whether a column of the file is left out.
    pub(crate) fn omits(&self, column: &str) -> bool {
        let mut is_omitted = false;
        for (name, is_seen) in self.omissions() {
            if name == column {
                is_omitted = true;
                // Threads would contend for a flag that they write with each record.
                if !is_seen.load(Ordering::Relaxed) {
                    is_seen.store(true, Ordering::Relaxed);
                }
            }
        }
        is_omitted
    }

    /// Returns the columns to omit, and whether the file had each, as far as it was read.
    pub(crate) fn omitted(&self) -> impl Iterator<Item = (&str, bool)> {
        self.omissions().map(|(name, is_seen)| (name, is_seen.load(Ordering::Relaxed)))
    }

    /// Leaves out those of other types.
    fn omissions(&self) -> impl Iterator<Item = (&str, &AtomicBool)> {
        let (settings, types) = (self.table(), &self.table().types);
        settings.options.omit.iter().zip(&*settings.seen_omissions).filter_map(move |(given, is_seen)| {
            match given.split_once('=').filter(|(name, _)| types.all.iter().any(|known| known == name)) {
                Some((name, column)) => (name == types.own).then_some((column, is_seen)),
                None => Some((given.as_str(), is_seen)),
            }
        })
    }
}
