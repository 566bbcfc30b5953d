//! Tells a consumer whether an older version was withdrawn, so that it must not fall back to it (keeps semantics 33).

use std::pin::pin;

use futures::StreamExt;

use super::Chain;
use super::previous::INTERVENTIONS;
use super::taken_back::unless_lost;
use crate::error::Result;
use crate::format::ManifestReference;
use crate::identifiers::{Sequence, Version};
use crate::log::{LogEntry, LogSearch};

impl Chain {
    /// Tells whether a pin or an abort after the entry `since` has sent a ring back from `version`. `target_in` returns
    /// the version of that ring.
    pub(crate) async fn has_sent_back(
        &self,
        version: Version,
        since: Sequence,
        target_in: impl Fn(&LogEntry) -> Version,
    ) -> Result<bool> {
        let mut search = LogSearch::new(&self.dataset, &self.entry);
        let first = search.first_from(since.0 + 1).await?;
        let entries = search.around_interventions(first, INTERVENTIONS).await?;
        Ok(entries.iter().any(|entry| entry.latest_version() >= version && target_in(entry) < version))
    }

    /// Tells whether a version after `version`, up to `last`, is a rollback. Costs a request for each of them. If there
    /// are more than the manifest of `last` lists, they count as having one.
    pub(crate) async fn has_rollback_after(
        &self,
        version: Version,
        last: &ManifestReference,
    ) -> Result<bool> {
        let Some(manifest) = unless_lost(self.manifest(last).await)? else { return Ok(false) };
        let between: Vec<_> =
            self.kept_links(&manifest).filter(|link| link.version > version).cloned().collect();
        if manifest.restores.is_some() || version.0 + 1 + (between.len() as u64) < last.version.0 {
            return Ok(true);
        }
        let mut manifests = pin!(self.fetch_all(between));
        while let Some(fetched) = manifests.next().await {
            if unless_lost(fetched)?.is_some_and(|(_, manifest)| manifest.restores.is_some()) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
