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

    /// Returns those of [`Source::omitted`] that the user has named.
    pub(crate) fn given_omissions(&self) -> impl Iterator<Item = (&str, bool)> {
        self.omitted().take(self.omissions().count() - self.table().added_omissions)
    }

    /// Returns the columns that the user wants published.
    pub(crate) fn inclusions(&self) -> impl Iterator<Item = &str> {
        let settings = self.table();
        let (own, all) = (&settings.types.own, &settings.types.all);
        settings.options.include.iter().filter_map(move |given| for_type(given, own, all))
    }

    /// Leaves out those of other types.
    fn omissions(&self) -> impl Iterator<Item = (&str, &AtomicBool)> {
        let (settings, types) = (self.table(), &self.table().types);
        let given = settings.options.omit.iter().zip(&*settings.seen_omissions);
        given.filter_map(move |(given, is_seen)| Some((for_type(given, &types.own, &types.all)?, is_seen)))
    }
}

/// Returns the value of an option `[TYPE=]VALUE`, unless it names another one of `all` types than `own`.
pub(crate) fn for_type<'g>(given: &'g str, own: &str, all: &[String]) -> Option<&'g str> {
    match given.split_once('=').filter(|(name, _)| all.iter().any(|known| known == name)) {
        Some((name, value)) => (name == own).then_some(value),
        None => Some(given),
    }
}
