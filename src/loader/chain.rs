//! The kept versions of a dataset.

mod adopted;
mod bases;
mod held;
mod named;
mod pages;
mod previous;
mod stored;
mod taken_back;
mod withdrawn;

use std::collections::HashMap;

use futures::FutureExt;
use futures::future::BoxFuture;
use futures::{Stream, StreamExt, TryStreamExt, future, stream};

use super::LoadError;
use super::transfer::fetch_manifest;
use crate::error::{Error, ErrorKind, Result};
use crate::format::{Manifest, ManifestLink, ManifestReference};
use crate::identifiers::{DatasetId, Version};
use crate::keys::TrustError;
use crate::log::{LogEntry, LogError, Tail};
use crate::store::web::WebDataset;
use crate::store::{Dataset, REQUESTS};
pub use pages::{ListedVersion, VersionPages};

/// Maximum number of tries of work that retention overtakes.
const TRIES: u32 = 8;

/// The chain of versions that one log entry contains.
///
/// Manifests are fetched when they are needed. Each one lists the 256 versions before it, so finding a version costs a request for every 256
/// versions.
#[derive(Clone, Debug)]
pub struct Chain {
    dataset: Dataset,
    entry: LogEntry,
}

impl Chain {
    /// Reads the log of `dataset`.
    ///
    /// # Errors
    /// `NotFound` if the dataset does not exist; `Unavailable` if the store does not answer.
    pub async fn open(dataset: &Dataset) -> Result<Self> {
        Self::read(&mut Tail::new(dataset.clone())).await
    }

    /// Reads the log from the last known tail on.
    ///
    /// # Errors
    /// As [`Chain::open`].
    pub async fn read(tail: &mut Tail) -> Result<Self> {
        let dataset = tail.dataset().clone();
        let found = tail.find().await?.map(|found| found.entry.clone());
        let entry = found.ok_or_else(|| match dataset.is_web() {
            true => dataset.no_mirror(),
            false => LoadError::NoDataset { dataset: dataset.to_string() }.into(),
        })?;
        Ok(Self { dataset, entry })
    }

    /// Runs `work` with the current chain. If it fails because retention has deleted versions in the meantime, it runs again with the new chain
    /// (semantics 14).
    ///
    /// # Errors
    /// As [`Chain::open`], and any error of `work`.
    pub async fn despite_retention<T, W: Future<Output = Result<T>>>(
        dataset: &Dataset,
        mut work: impl FnMut(Self) -> W,
    ) -> Result<T> {
        let mut chain = Self::open(dataset).await?;
        for _ in 1..TRIES {
            let result = work(chain.clone()).await;
            if result.is_ok() {
                return result;
            }
            let current = Self::open(dataset).await?;
            if current.entry.floor == chain.entry.floor {
                return result;
            }
            chain = current;
        }
        work(chain).await
    }

    /// The chain that `entry` contains.
    #[must_use]
    pub fn at(dataset: &Dataset, entry: LogEntry) -> Self {
        Self { dataset: dataset.clone(), entry }
    }

    /// The log entry.
    #[must_use]
    pub fn entry(&self) -> &LogEntry {
        &self.entry
    }

    /// Finds the manifest of a version, or of the newest one.
    ///
    /// # Errors
    /// `NotFound` if there is no such version, or it is no longer kept.
    pub async fn find(&self, version: Option<Version>) -> Result<ManifestReference> {
        if let Some(version) = version
            .filter(|version| (self.entry.oldest_version()..self.entry.latest_version()).contains(version))
            && self.first_mirrored().await?.is_some_and(|first| version < first)
        {
            let problem = format!(
                "version {version} is from before the adoption, and a mirror that is made with a trust file has only signed versions; read it from the source"
            );
            return Err(Error::new(ErrorKind::NotFound, problem));
        }
        self.follow_links(version).await
    }

    async fn follow_links(&self, version: Option<Version>) -> Result<ManifestReference> {
        let none = || LoadError::NoVersions { dataset: self.dataset.to_string() };
        let mut found = self.entry.latest.ok_or_else(none)?;
        let version = version.unwrap_or(found.version);
        while found.version != version {
            let (oldest, latest) = (self.entry.oldest_version(), self.entry.latest_version());
            let missing = || LogError::NoVersion { version, oldest, latest };
            if version < oldest || version > found.version {
                return Err(missing().into());
            }
            let manifest = self.manifest(&found).await?;
            let link = manifest.links.iter().find(|link| link.version == version).or(manifest.links.last());
            found = link.ok_or_else(missing)?.manifest_reference();
            if !self.can_verify(&found) {
                return Err(TrustError::BeforeSigning { version }.into());
            }
        }
        Ok(found)
    }

    /// Fetches the manifests of all kept versions, newest first. Costs a request for each.
    ///
    /// Their links are left out, because they would repeat each version 256 times in memory.
    ///
    /// # Errors
    /// The first error of fetching a manifest.
    pub async fn manifests(&self) -> Result<Vec<(ManifestReference, Manifest)>> {
        self.fetch_all(self.links().await?).try_collect().await
    }

    /// As [`Chain::manifests`], but leaves out those that are missing or damaged. Versions that are linked only by such a manifest are left out, too.
    ///
    /// # Errors
    /// Any other error of fetching a manifest.
    pub async fn readable_manifests(&self) -> Result<Vec<(ManifestReference, Manifest)>> {
        let manifests = self.fetch_all(self.readable_links().await?.0);
        let is_readable = |manifest: &Result<_>| future::ready(!manifest.as_ref().is_err_and(Error::is_loss));
        manifests.filter(is_readable).try_collect().await
    }

    /// Fetches the manifests of these versions. Those that cannot be read are left out, for example because the version is no longer kept.
    ///
    /// Costs a request for each.
    pub async fn readable(
        &self,
        references: impl IntoIterator<Item = ManifestReference>,
    ) -> HashMap<ManifestReference, Manifest> {
        let kept: Vec<_> =
            references.into_iter().filter(|reference| reference.version >= self.entry.floor).collect();
        let unknown = kept.iter().filter(|reference| !self.can_verify(reference));
        if let Some(oldest) = unknown.map(|reference| reference.version).min() {
            // The manifests on the way have the digests.
            let _ = self.find(Some(oldest)).await;
        }
        let manifests: Vec<_> = kept
            .into_iter()
            .map(|reference| async move { Some((reference, self.manifest(&reference).await.ok()?)) })
            .collect();
        stream::iter(manifests).buffered(REQUESTS).filter_map(future::ready).collect().await
    }

    /// Fetches the manifests of `links`, without their own links.
    pub(crate) fn fetch_all(
        &self,
        links: Vec<ManifestLink>,
    ) -> impl Stream<Item = Result<(ManifestReference, Manifest)>> {
        let manifests = stream::iter(links).map(move |link| async move {
            let reference = link.manifest_reference();
            Ok((reference, without_links(self.manifest(&reference).await?)))
        });
        manifests.buffered(REQUESTS)
    }

    /// Returns all kept versions, newest first. Costs a request for every 256 versions.
    ///
    /// # Errors
    /// Any error of fetching a manifest.
    pub async fn links(&self) -> Result<Vec<ManifestLink>> {
        let (links, loss) = self.readable_links().await?;
        loss.map_or(Ok(links), Err)
    }

    /// As [`Chain::links`], but ends at the first manifest that is needed and missing or damaged, and returns its error, too.
    ///
    /// # Errors
    /// Any other error of fetching a manifest.
    pub(crate) async fn readable_links(&self) -> Result<(Vec<ManifestLink>, Option<Error>)> {
        let mut links: Vec<ManifestLink> = Vec::new();
        let mut next = self.entry.latest;
        let first = self.first_mirrored().await?.unwrap_or(self.entry.oldest_version());
        while let Some(reference) = next.take() {
            let manifest = match self.manifest(&reference).await {
                Err(error) if error.is_loss() => return Ok((links, Some(error))),
                manifest => manifest?,
            };
            // The last link is that of this manifest, which is added again.
            links.pop();
            links.push(manifest.link(reference.hash));
            links.extend(self.kept_links(&manifest).filter(|link| link.version >= first).cloned());
            let oldest = self.kept_links(&manifest).last().filter(|link| link.version > first);
            next = oldest.map(ManifestLink::manifest_reference);
        }
        Ok((links, None))
    }

    /// Finds the version that was the newest at `time`, in milliseconds since 1970.
    ///
    /// Returns the oldest kept version if all are newer, and [`Version::NONE`] if there is none. A version whose manifest is missing or damaged
    /// counts as newer than `time`; if only this manifest leads to older versions, it counts as the oldest one.
    ///
    /// Takes the dates of the versions to be in order. Costs a request for every 256 versions, and about eight more.
    ///
    /// # Errors
    /// Any other error of fetching a manifest.
    pub async fn newest_at(&self, time: u64) -> Result<Version> {
        let Some(latest) = self.entry.latest else {
            return Ok(Version::NONE);
        };
        let mut manifest = self.manifest(&latest).await?;
        while manifest.created_at_ms > time {
            let Some(oldest) = self.kept_links(&manifest).last() else {
                return Ok(manifest.version);
            };
            let before = match self.manifest(&oldest.manifest_reference()).await {
                Err(error) if error.is_loss() => return Ok(oldest.version),
                before => before?,
            };
            if before.created_at_ms <= time {
                return self.newest_linked_at(&manifest, time).await;
            }
            manifest = before;
        }
        Ok(manifest.version)
    }

    /// Searches the versions that `manifest` lists. The oldest of them is not newer than `time`.
    async fn newest_linked_at(&self, manifest: &Manifest, time: u64) -> Result<Version> {
        let links: Vec<&ManifestLink> = self.kept_links(manifest).collect();
        let (mut newer, mut older) = (0, links.len() - 1);
        while newer < older {
            let middle = newer + (older - newer) / 2;
            let is_older = match self.manifest(&links[middle].manifest_reference()).await {
                Err(error) if error.is_loss() => false,
                found => found?.created_at_ms <= time,
            };
            if is_older { older = middle } else { newer = middle + 1 }
        }
        Ok(links[older].version)
    }

    /// Whether signatures are not checked, or the digest of this manifest is known.
    fn can_verify(&self, manifest: &ManifestReference) -> bool {
        self.dataset.digests().is_none_or(|known| known.get(manifest.hash).is_some())
    }

    /// The kept versions that `manifest` lists, newest first. With keys, they end at the first signed version.
    fn kept_links<'m>(&self, manifest: &'m Manifest) -> impl Iterator<Item = &'m ManifestLink> + use<'m> {
        let is_kept = |link: &&ManifestLink| {
            link.version >= self.entry.floor && self.can_verify(&link.manifest_reference())
        };
        manifest.links[..manifest.links.iter().take_while(is_kept).count()].iter()
    }

    /// Reads a manifest of this dataset.
    pub async fn manifest(&self, reference: &ManifestReference) -> Result<Manifest> {
        manifest_of(&self.dataset, self.entry.dataset, reference).await
    }
}

/// Drops what a manifest says about the 256 versions before it.
fn without_links(manifest: Manifest) -> Manifest {
    let mut manifest = Manifest { links: Vec::new(), ..manifest };
    manifest.patching.expanded_lengths =
        manifest.patching.expanded_lengths.first().copied().into_iter().collect();
    manifest
}

/// Fetches a manifest and checks that it belongs to the dataset with identity `expected`.
pub(super) fn manifest_of<'a>(
    dataset: &'a Dataset,
    expected: DatasetId,
    reference: &'a ManifestReference,
) -> BoxFuture<'a, Result<Manifest>> {
    async move {
        let object = || reference.name().to_string();
        let manifest = fetch_manifest(dataset, reference).await;
        let manifest = manifest.map_err(|error| LoadError::for_object(&object(), error))?;
        if manifest.dataset_id != expected {
            let found = manifest.dataset_id;
            return Err(LoadError::OtherDataset { object: object(), expected, found }.into());
        }
        Ok(manifest)
    }
    .boxed()
}
