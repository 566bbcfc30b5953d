//! Tells whether a version lies in a gap that thinning has left above a pin.

use futures::FutureExt;
use futures::future::BoxFuture;

use super::Chain;
use super::taken_back::unless_lost;
use crate::error::Result;
use crate::format::{ManifestLink, ManifestReference};
use crate::identifiers::Version;
use crate::log::{Bases, LogEntry};

impl Chain {
    /// Returns the versions whose snapshots lead to a version. Costs a request, unless it has a snapshot itself.
    ///
    /// A damaged manifest is no error, because running consumers may still have the version.
    pub(crate) fn bases_of(&self, reference: ManifestReference) -> BoxFuture<'_, Result<Bases>> {
        async move {
            let assumed = Bases::without_breaks(reference.version);
            if self.has_snapshot_of(reference.version) {
                return Ok(assumed);
            }
            Ok(unless_lost(self.manifest(&reference).await)?.as_ref().map_or(assumed, Bases::of))
        }
        .boxed()
    }

    /// Fails if `version` is not kept, or lies in a gap.
    pub(crate) fn ensure_loadable(&self, version: Version) -> BoxFuture<'_, Result<()>> {
        async move {
            if !self.has_snapshot_of(version) {
                self.bases_of(self.find(Some(version)).await?).await?.check(&self.entry)?;
            }
            Ok(())
        }
        .boxed()
    }

    /// Returns the oldest version from which on all are loadable, if the limit of snapshots has cut off
    /// earlier ones. Costs a request for every 256 versions if the log is at that limit.
    pub(crate) async fn oldest_after_cut(&self) -> Result<Option<ManifestReference>> {
        let Some(start) = self.entry.start_of_limited_history() else { return Ok(None) };
        let links = Self::at(&self.dataset, LogEntry { floor: start, ..self.entry.clone() }).links().await?;
        let dropped = links.iter().find(|link| link.is_break() && !self.has_snapshot_of(link.version));
        let cut = dropped.map_or(start, |link| link.version);
        let first = self.entry.snapshots.iter().map(|snapshot| snapshot.version).find(|first| *first >= cut);
        let link = links.iter().find(|link| Some(link.version) == first && link.version > Version(1));
        Ok(link.map(ManifestLink::manifest_reference))
    }

    fn has_snapshot_of(&self, version: Version) -> bool {
        self.entry.snapshots.iter().any(|snapshot| snapshot.version == version)
    }
}
