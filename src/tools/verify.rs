//! Verification of a dataset.

mod damage;
mod error;
mod log;
mod parts;
mod snapshots;
mod walk;

use std::pin::pin;
use std::sync::Arc;

use futures::StreamExt;

use damage::Damage;
pub use error::VerifyError;
use walk::Walk;

use crate::announce::Announcement;
use crate::error::Result;
use crate::format::{Manifest, ManifestReference};
use crate::identifiers::Version;
use crate::loader::transfer::TransferOptions;
use crate::loader::{Chain, VersionLoader};
use crate::log::LogEntry;
use crate::progress::Progress;
use crate::store::{Dataset, REQUESTS};

/// The objects that were checked.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VerificationReport {
    /// Number of log entries.
    pub entries: u64,
    /// Number of versions.
    pub versions: u64,
    /// Number of deltas and reverse deltas.
    pub deltas: u64,
    /// Number of snapshots.
    pub snapshots: u64,
    /// Size of all checked blobs in bytes.
    pub bytes: u64,
}

/// Options of [`verify`].
#[derive(Clone)]
pub struct VerifyOptions {
    /// Checks the blobs of only this version. Default: of all kept versions.
    pub version: Option<Version>,
    /// Follows the verification. Default: nobody.
    pub progress: Arc<dyn Progress>,
}

impl Default for VerifyOptions {
    fn default() -> Self {
        Self { version: None, progress: Arc::new(()) }
    }
}

/// Checks that a dataset is complete and undamaged.
///
/// Reads every log entry, manifest and blob of the kept versions and checks their hashes and structure. Each delta is applied in both directions, and
/// each snapshot is loaded. Sections are stored in a temporary folder in the meantime (`TMPDIR`).
///
/// With a trust file, it checks the signature of the tail and all digests, from the first signed version on.
///
/// # Errors
/// `Corrupt` for a damaged object and `NotFound` for a missing one; the message names it. [`VerifyError::Several`] has the errors of several objects.
/// `NotFound` also if there is no such version; `Untrusted` if the trust file refuses the tail.
pub async fn verify(dataset: &Dataset, options: VerifyOptions) -> Result<VerificationReport> {
    // A section that is already on this host proves nothing about its copies in the store.
    let (loader, _folder) = VersionLoader::in_temporary_folder(dataset)?;
    let transfer = TransferOptions { requests: REQUESTS, ..TransferOptions::default() };
    let loader = loader.with_transfer(transfer).with_progress(options.progress);
    // The log is read after the hint, so that it has the announced entry.
    let announced = Announcement::last(dataset).await?;
    let verify = |chain| verify_chain(&loader, chain, announced.as_ref(), options.version);
    Chain::despite_retention(dataset, verify).await
}

async fn verify_chain(
    loader: &VersionLoader,
    chain: Chain,
    announced: Option<&Announcement>,
    version: Option<Version>,
) -> Result<VerificationReport> {
    let mut damage = Damage::default();
    let entries = log::verify(loader.dataset(), chain.entry(), announced, &mut damage).await?;
    let mut manifests = verify_manifests(&chain, &mut damage).await?;
    let snapshots = snapshots::all(loader.dataset(), chain.entry(), &manifests).await?;
    let entry = LogEntry { snapshots, ..chain.entry().clone() };
    // Older versions lead to the requested one.
    manifests.retain(|(_, manifest)| version.is_none_or(|version| manifest.version <= version));
    let report = Walk::new(loader, &entry, version, &mut damage).along(&manifests).await?;
    damage.into_result()?;
    if report.versions == 0 && version.is_some() {
        chain.find(version).await?;
    }
    Ok(VerificationReport { entries, ..report })
}

/// Returns the manifests that can be read, oldest first. Checks that each one names the previous one as its parent.
async fn verify_manifests(chain: &Chain, damage: &mut Damage) -> Result<Vec<(ManifestReference, Manifest)>> {
    let (mut links, loss) = chain.readable_links().await?;
    loss.into_iter().for_each(|error| damage.add(error));
    links.reverse();
    let (mut fetched, mut manifests) = (pin!(chain.fetch_all(links)), Vec::new());
    while let Some(manifest) = fetched.next().await {
        manifests.extend(damage.note(manifest)?);
    }
    for ((parent, _), (reference, manifest)) in manifests.iter().zip(manifests.iter().skip(1)) {
        if parent.version.next() == reference.version && manifest.parent.as_ref() != Some(parent) {
            let (object, expected) = (reference.name().to_string(), parent.name().to_string());
            damage.add(VerifyError::Parent { object, expected });
        }
    }
    Ok(manifests)
}
