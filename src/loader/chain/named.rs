//! Finds the version that a name stands for.

use std::iter::once;
use std::pin::pin;

use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt};

use super::Chain;
use crate::error::{Error, ErrorKind, Result};
use crate::format::MAX_LINKS;
use crate::identifiers::Version;
use crate::loader::VersionName;

impl Chain {
    /// Returns the number of a version. A number is returned as it is, even if there is no such version.
    ///
    /// A time costs the requests of [`Chain::newest_at`], and up to 256 more if the dates are in order.
    ///
    /// # Errors
    /// `NotFound` if there is no version, or all kept ones are newer than the time; the error of a manifest whose date is needed.
    /// For [`VersionName::Previous`], `NotFound` if no such version is kept, and `Conflict` after a rollback.
    pub fn resolve(&self, name: VersionName) -> BoxFuture<'_, Result<Version>> {
        async move {
            match name {
                VersionName::Number(version) => Ok(version),
                VersionName::Latest => Ok(self.find(None).await?.version),
                VersionName::Previous => self.previous().await,
                VersionName::At(time) => self.published_by(time).await,
            }
        }
        .boxed()
    }

    async fn published_by(&self, time: i64) -> Result<Version> {
        // The dates of a clock that was ahead make the binary search end too early, so the versions after its result are read too.
        let mut found = self.newest_at(time.try_into().unwrap_or(0)).await?;
        loop {
            match self.published_by_near(time, found).await? {
                later if later > found => found = later,
                _ => return Ok(found),
            }
        }
    }

    /// Searches `first` and the 256 versions after it, from the newest on.
    async fn published_by_near(&self, time: i64, first: Version) -> Result<Version> {
        let last = Version(first.0.saturating_add(MAX_LINKS as u64)).min(self.entry.latest_version());
        let reference = self.follow_links(Some(last)).await?;
        let last = self.manifest(&reference).await?;
        let older = self.kept_links(&last).filter(|link| link.version >= first).cloned();
        let links: Vec<_> = once(last.link(reference.hash)).chain(older).collect();
        let mut manifests = pin!(self.fetch_all(links));
        // An unreadable version may be the one, unless the version before it is too new as well.
        let mut successor = Ok(last);
        while let Some(fetched) = manifests.next().await {
            match fetched.map(|(_, manifest)| manifest) {
                Ok(manifest) if i128::from(manifest.created_at_ms) <= i128::from(time) => {
                    return successor.map(|_| manifest.version);
                }
                Err(error) if !error.is_loss() => return Err(error),
                other => successor = other,
            }
        }
        let oldest = successor?;
        let [time, date] = [time, oldest.created_at_ms.try_into().unwrap_or(i64::MAX)].map(VersionName::At);
        let problem = format!(
            "no kept version was published by {time}: the oldest is version {}, of {date}",
            oldest.version
        );
        Err(Error::new(ErrorKind::NotFound, problem))
    }
}
