//! Lists the kept versions a page at a time, so that the memory does not depend on their number.

use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt, stream};

use super::Chain;
use crate::error::{Error, Result};
use crate::format::{Manifest, ManifestLink, ManifestReference};
use crate::identifiers::Version;
use crate::store::REQUESTS;

/// A version in a list.
#[derive(Debug)]
pub struct ListedVersion {
    /// The reference of its manifest.
    pub reference: ManifestReference,
    /// The manifest, without its links.
    pub manifest: Manifest,
}

/// The kept versions of a chain, newest first.
///
/// It leaves out versions whose manifests are missing or damaged, and those that only such a manifest leads to.
#[derive(Debug)]
pub struct VersionPages {
    chain: Chain,
    /// The first version of the next page. Its manifest lists the others.
    next: Option<ManifestReference>,
    remaining: usize,
    /// The newest version that was left out, and why.
    loss: Option<(Version, Error)>,
}

impl VersionPages {
    /// Prepares to list the newest `limit` versions.
    #[must_use]
    pub fn new(chain: Chain, limit: usize) -> Self {
        Self { next: chain.entry.latest, chain, remaining: limit, loss: None }
    }

    /// Returns the first page, which is empty if the dataset has no version.
    ///
    /// # Errors
    /// As [`VersionPages::next_page`], and the error of the newest manifest.
    pub async fn first_page(&mut self) -> Result<Vec<ListedVersion>> {
        match self.next_page().await? {
            Some(page) => Ok(page),
            None => self.loss.take().map_or(Ok(Vec::new()), |(_, error)| Err(error)),
        }
    }

    /// Returns up to 256 further versions, or `None` at the end. Costs a request for each.
    ///
    /// # Errors
    /// Any error of fetching a manifest, unless that is missing or damaged.
    pub fn next_page(&mut self) -> BoxFuture<'_, Result<Option<Vec<ListedVersion>>>> {
        async move {
            let Some(head) = self.next.take().filter(|_| self.remaining > 0) else { return Ok(None) };
            let first = self.chain.first_mirrored().await?.unwrap_or(self.chain.entry.oldest_version());
            let manifest = match self.chain.manifest(&head).await {
                Err(error) if error.is_loss() => {
                    self.loss.get_or_insert((head.version, error));
                    return Ok(None);
                }
                manifest => manifest?,
            };
            let links = self.chain.kept_links(&manifest).filter(|link| link.version >= first);
            let mut older: Vec<_> = links.map(ManifestLink::manifest_reference).collect();
            self.next = older.pop_if(|last| last.version > first);
            older.truncate(self.remaining - 1);
            self.remaining -= 1 + older.len();

            let chain = &self.chain;
            let mut page = vec![listed(head, manifest)];
            let fetch = |reference: ManifestReference| async move {
                let fetched = chain.manifest(&reference).await;
                (reference.version, fetched.map(|manifest| listed(reference, manifest)))
            };
            let mut fetched = stream::iter(older).map(fetch).buffered(REQUESTS);
            while let Some((version, result)) = fetched.next().await {
                match result {
                    Err(error) if error.is_loss() => _ = self.loss.get_or_insert((version, error)),
                    result => page.push(result?),
                }
            }
            Ok(Some(page))
        }
        .boxed()
    }

    /// Fails if a version was left out, unless retention has deleted it since the log was read (semantics 14).
    ///
    /// # Errors
    /// The error of its manifest.
    pub async fn finish(self) -> Result<()> {
        let Some((version, error)) = self.loss else { return Ok(()) };
        let is_deleted = version < Chain::open(&self.chain.dataset).await?.entry.floor;
        if is_deleted { Ok(()) } else { Err(error) }
    }
}

fn listed(reference: ManifestReference, manifest: Manifest) -> ListedVersion {
    ListedVersion { reference, manifest: super::without_links(manifest) }
}
