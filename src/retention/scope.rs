//! The versions whose objects a run of retention lists. A pin lets a dataset grow without limit, so a process that
//! runs retention again and again must not list all of it each time.

use futures::future::try_join_all;

use crate::format::MAX_LINKS;
use crate::identifiers::Version;
use crate::log::LogEntry;
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, ListedObject, ObjectKind, ObjectName, StoreError};

/// The versions that can have obsolete objects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scope {
    All,
    /// The versions from this one on, whose failed attempts the last run may not have seen.
    Recent(Version),
    /// The same, and those up to the floor, which has risen since.
    RecentAndOld(Version),
}

impl Scope {
    /// Chooses the scope for `tail`, if a run for the entry `cleaned` has deleted all that it found.
    ///
    /// What a paused writer uploads for an even older version is deleted with that version.
    pub(super) fn after(cleaned: Option<&LogEntry>, tail: &LogEntry) -> Self {
        let is_earlier = |cleaned: &&LogEntry| {
            cleaned.dataset == tail.dataset && cleaned.latest_version() <= tail.latest_version()
        };
        let Some(cleaned) = cleaned.filter(is_earlier) else { return Self::All };
        match Version(cleaned.latest_version().0.saturating_sub(MAX_LINKS as u64)) {
            recent if recent <= tail.floor.next() => Self::All,
            recent if cleaned.floor == tail.floor => Self::Recent(recent),
            recent => Self::RecentAndOld(recent),
        }
    }

    /// Returns the oldest version whose manifest must be known.
    pub(super) fn oldest(self, floor: Version) -> Version {
        match self {
            Self::Recent(first) => first,
            Self::All | Self::RecentAndOld(_) => floor,
        }
    }

    /// Lists the manifests and blobs of the versions. An object can appear twice.
    pub(super) async fn list(
        self,
        dataset: &Dataset,
        floor: Version,
    ) -> Result<Vec<ListedObject>, StoreError> {
        match self {
            Self::All => {
                Ok(try_join_all(ObjectKind::OF_VERSIONS.map(|kind| dataset.list(kind, None))).await?.concat())
            }
            Self::Recent(first) => list_from(dataset, first).await,
            Self::RecentAndOld(first) => {
                Ok([list_up_to(dataset, floor).await?, list_from(dataset, first).await?].concat())
            }
        }
    }
}

/// Lists the manifests and blobs of the versions up to `last`, and perhaps of some later ones.
pub(crate) async fn list_up_to(dataset: &Dataset, last: Version) -> Result<Vec<ListedObject>, StoreError> {
    let ends = ObjectName::starts_of(last.next());
    let listings: Vec<_> = ends.iter().map(|end| dataset.list_until(end)).collect();
    Ok(try_join_all(listings).await?.concat())
}

async fn list_from(dataset: &Dataset, first: Version) -> Result<Vec<ListedObject>, StoreError> {
    let starts = ObjectName::starts_of(first);
    let listings: Vec<_> = starts.iter().map(|start| dataset.list(start.kind(), Some(start))).collect();
    Ok(try_join_all(listings).await?.concat())
}
