//! Finds the entries that have published the versions of a signed dataset.

use std::collections::HashMap;

use anyhow::Result;
use hollowcast::Dataset;
use hollowcast::identifiers::Sequence;
use hollowcast::internal::format::ManifestReference;
use hollowcast::internal::loader::ListedVersion;
use hollowcast::internal::log::{EntryKind, LogEntry};
use hollowcast::internal::prelude::*;
use hollowcast::signing::{self, CheckedEntry};

/// A version usually takes a claim and a commit, and sometimes a snapshot.
const ENTRIES_OF_A_VERSION: usize = 3;
/// The entries that are searched beyond those, for renewals, pins and rollouts.
const OTHER_ENTRIES: usize = 500;
/// The number of entries that are read together.
const BATCH: usize = 64;

/// Reads the log backwards, as far as the listed versions need it.
#[derive(Default)]
pub(super) struct Commits {
    /// The oldest first.
    unread: Vec<Sequence>,
    found: HashMap<ManifestReference, CheckedEntry>,
}

impl Commits {
    /// Prepares to search for the newest `versions`. Finds nothing if the dataset is not signed, or cannot be listed.
    pub(super) async fn new(dataset: &Dataset, tail: &LogEntry, versions: usize) -> Result<Self> {
        if dataset.is_web() || signing::signer_of(dataset, tail).is_none() {
            return Ok(Self::default());
        }
        let entries = versions.saturating_mul(ENTRIES_OF_A_VERSION).saturating_add(OTHER_ENTRIES);
        Ok(Self {
            unread: hollowcast::internal::signing::entry_numbers(dataset, entries).await?,
            found: HashMap::new(),
        })
    }

    /// Finds the commits of the next page of versions, and forgets those of newer ones.
    pub(super) async fn read(&mut self, dataset: &Dataset, page: &[ListedVersion]) -> Result<()> {
        let (Some(newest), Some(oldest)) = (page.first(), page.last()) else { return Ok(()) };
        self.found.retain(|reference, _| reference.version <= newest.reference.version);
        let mut is_passed = self.found.keys().any(|reference| reference.version < oldest.reference.version);
        while !self.unread.is_empty() && (!is_passed || !self.found.contains_key(&oldest.reference)) {
            let numbers = self.unread.split_off(self.unread.len().saturating_sub(BATCH));
            // The first entry that names a version has published it, so an older one replaces a newer one.
            for mut checked in
                hollowcast::internal::signing::entries_at(dataset, &numbers).await?.into_iter().rev()
            {
                let commit = checked.entry.take().filter(|entry| entry.kind == EntryKind::Commit);
                if let Some(reference) = commit.and_then(|entry| entry.latest) {
                    is_passed = reference.version < oldest.reference.version;
                    self.found.insert(reference, checked);
                }
            }
        }
        Ok(())
    }

    /// Returns the verdict on the commit of a version, without the entry itself.
    pub(super) fn of(&self, version: &ListedVersion) -> Option<&CheckedEntry> {
        self.found.get(&version.reference)
    }
}
