//! The store can go back to an earlier time. The versions since then are lost, and others get their numbers.

use std::collections::BTreeMap;

use bytes::Bytes;
use hollowcast::internal::store::ObjectName;

use super::Judge;
use super::chain::Link;

/// The truth about the store at one time. The default is an empty store.
#[derive(Default)]
pub(crate) struct Backup {
    objects: BTreeMap<ObjectName, Bytes>,
    chain: Vec<Link>,
    /// The indexes of the versions in the chain.
    versions: Vec<usize>,
}

impl Judge {
    pub(crate) fn backup(&self) -> Backup {
        let versions = (0..self.versions.len()).filter(|at| self.versions[*at].lost_at.is_none()).collect();
        Backup { objects: self.objects.clone(), chain: self.chain[self.first..].to_vec(), versions }
    }

    /// Expects that the log goes on from `backup`.
    pub(crate) fn restore(&mut self, backup: &Backup) {
        self.objects.clone_from(&backup.objects);
        self.first = self.chain.len();
        self.chain.extend_from_slice(&backup.chain);
        for (at, version) in self.versions.iter_mut().enumerate() {
            version.lost_at = version.lost_at.or(Some(self.first)).filter(|_| !backup.versions.contains(&at));
        }
    }
}
