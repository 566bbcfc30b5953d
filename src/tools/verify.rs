//! Verification of a dataset.

mod error;

use std::sync::Arc;

use futures::{StreamExt, TryStreamExt, stream};

pub use error::VerifyError;

use crate::cache::{CacheError, Memory, StateDirectoryOptions};
use crate::error::Result;
use crate::format::{BlobReference, Manifest, ManifestReference};
use crate::identifiers::{ContentHash, Sequence, Version};
use crate::loader::transfer::{TransferError, TransferOptions};
use crate::loader::{Blob, Chain, LoadError, Loaded, Route, VersionLoader};
use crate::log::{EntryKind, LogEntry, StoredEntry, newest_first};
use crate::progress::Progress;
use crate::store::{Dataset, ObjectName, REQUESTS};

/// Maximum size of the deltas that are fetched together, in bytes. They lie in a temporary folder until they are applied.
const TOGETHER_BYTES: u64 = 256 << 20;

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
/// # Errors
/// `Corrupt` for the first damaged object and `NotFound` for a missing one; the message names it. `NotFound` also if there is no such version.
pub async fn verify(dataset: &Dataset, options: VerifyOptions) -> Result<VerificationReport> {
    // A section that is already on this host proves nothing about its copies in the store.
    let folder = tempfile::tempdir().map_err(|source| CacheError::Io {
        action: "make a folder in",
        path: std::env::temp_dir(),
        source,
    })?;
    let memory = Memory::Mapped(Some(folder.path().to_owned()));
    let unused_sections = StateDirectoryOptions { budget_bytes: 0, ..StateDirectoryOptions::default() };
    let segments = memory.open(unused_sections, dataset.environment())?.without_reuse();
    let transfer = TransferOptions { requests: REQUESTS, ..TransferOptions::default() };
    let loader =
        VersionLoader::new(dataset, segments).with_transfer(transfer).with_progress(options.progress);
    Chain::despite_retention(dataset, |chain| verify_chain(&loader, chain, options.version)).await
}

async fn verify_chain(
    loader: &VersionLoader,
    chain: Chain,
    version: Option<Version>,
) -> Result<VerificationReport> {
    let (entries, gap) = verify_log(loader.dataset(), chain.entry()).await?;
    let mut report = VerificationReport { entries, ..VerificationReport::default() };
    let mut manifests = chain.manifests().await?;
    manifests.reverse();
    check_parents(&manifests)?;
    // Older versions lead to the requested one.
    manifests.retain(|(_, manifest)| version.is_none_or(|version| manifest.version <= version));
    let mut walk = Walk { loader, entry: chain.entry(), requested: version, loaded: None };
    let mut rest = &manifests[..];
    while !rest.is_empty() {
        let (next, later) = rest.split_at(fetched_together(rest));
        let deltas = walk.fetch_deltas(next).await?;
        for ((reference, manifest), deltas) in next.iter().zip(deltas) {
            walk.visit(reference, manifest, deltas, &mut report).await?;
        }
        rest = later;
    }
    if report.versions == 0 && version.is_some() {
        chain.find(version).await?;
    }
    // A gap harms no version, so it must not hide damage that does.
    gap.map_or(Ok(report), |gap| Err(gap.into()))
}

/// Reads all log entries from the newest back and checks that each one contains the hash of the one before. Returns their number, and the newest gap.
async fn verify_log(dataset: &Dataset, tail: &LogEntry) -> Result<(u64, Option<VerifyError>)> {
    let mut entries = std::pin::pin!(newest_first(dataset, usize::MAX).await?);
    let (mut checked, mut gap, mut after) = (0, None, None::<StoredEntry>);
    while let Some((sequence, bytes)) = entries.try_next().await? {
        let object = ObjectName::LogEntry(sequence);
        // An entry below a gap is void: a delayed request created it again after retention had deleted it.
        let next = after.take_if(|after| sequence.0 + 1 == after.entry.sequence.0);
        gap = gap.or_else(|| gap_below(&after?.entry, tail));
        let broken = || VerifyError::LogChain {
            object: object.to_string(),
            after: ObjectName::LogEntry(Sequence(sequence.0 + 1)).to_string(),
        };
        let hash = ContentHash::of(&bytes);
        if next.as_ref().is_some_and(|next| next.entry.previous != Some(hash)) {
            return Err(broken().into());
        }
        let entry = LogEntry::decode(bytes, sequence)?;
        if next.is_some_and(|next| !next.follows(&entry)) {
            return Err(broken().into());
        }
        checked += 1;
        after = Some(entry);
    }
    Ok((checked, gap.or_else(|| gap_below(&after?.entry, tail))))
}

/// Returns an error unless the entry before `entry` may be absent: retention deletes only entries whose newest version is below the floor.
fn gap_below(entry: &LogEntry, tail: &LogEntry) -> Option<VerifyError> {
    let newest_before = entry.latest_version().0.saturating_sub(u64::from(entry.kind == EntryKind::Commit));
    // A LIST can miss entries that are appended while it runs.
    if (2..=tail.sequence.0).contains(&entry.sequence.0) && newest_before >= tail.floor.0 {
        let object = ObjectName::LogEntry(Sequence(entry.sequence.0 - 1)).to_string();
        return Some(VerifyError::LogGap { object });
    }
    None
}

/// Checks that each manifest names the previous one as its parent.
fn check_parents(manifests: &[(ManifestReference, Manifest)]) -> Result<(), VerifyError> {
    for pair in manifests.windows(2) {
        let [(parent, _), (reference, manifest)] = pair else { continue };
        if manifest.parent.as_ref() != Some(parent) {
            return Err(VerifyError::Parent {
                object: reference.name().to_string(),
                expected: parent.name().to_string(),
            });
        }
    }
    Ok(())
}

/// The number of versions whose deltas are fetched together: as many as have [`TOGETHER_BYTES`], and at least one.
fn fetched_together(manifests: &[(ManifestReference, Manifest)]) -> usize {
    let bytes = manifests.iter().scan(0, |sum, (_, manifest)| {
        *sum += [&manifest.delta, &manifest.reverse_delta]
            .into_iter()
            .flatten()
            .map(|blob| blob.length)
            .sum::<u64>();
        Some(*sum)
    });
    bytes.take_while(|bytes| *bytes <= TOGETHER_BYTES).count().max(1)
}

/// The fetched delta and reverse delta of a version.
type Deltas = [Option<Blob>; 2];

/// Moves from version to version through every blob.
struct Walk<'w> {
    loader: &'w VersionLoader,
    entry: &'w LogEntry,
    /// The only version to check; `None` for all.
    requested: Option<Version>,
    loaded: Option<Loaded>,
}

impl Walk<'_> {
    fn is_requested(&self, manifest: &Manifest) -> bool {
        self.requested.is_none_or(|version| version == manifest.version)
    }

    /// Fetches the deltas of some versions, several at a time.
    async fn fetch_deltas(&self, manifests: &[(ManifestReference, Manifest)]) -> Result<Vec<Deltas>> {
        let requests = self.loader.requests();
        let fetch = async |blob: Option<&BlobReference>| {
            let Some(blob) = blob else { return Ok(None) };
            self.check_length(blob).await?;
            self.loader.fetch(blob, &requests).await.map(Some)
        };
        let deltas = manifests.iter().map(|(_, manifest)| async {
            // The version before the oldest is gone.
            let has_parent = manifest.version > self.entry.oldest_version();
            let delta = manifest.delta.as_ref().filter(|_| has_parent);
            let reverse = manifest.reverse_delta.as_ref();
            let reverse = reverse.filter(|_| has_parent && self.is_requested(manifest));
            Ok([fetch(delta).await?, fetch(reverse).await?])
        });
        stream::iter(deltas.collect::<Vec<_>>()).buffered(REQUESTS).try_collect().await
    }

    async fn visit(
        &mut self,
        reference: &ManifestReference,
        manifest: &Manifest,
        [delta, reverse]: Deltas,
        report: &mut VerificationReport,
    ) -> Result<()> {
        let is_requested = self.is_requested(manifest);
        let before = self.loaded.take();
        let manifest = Arc::new(manifest.clone());
        if let (Some(before), Some(delta)) = (&before, delta) {
            self.loaded = Some(self.loader.apply(vec![delta], Some(before), &manifest, reference).await?);
            report.deltas += u64::from(is_requested);
            report.bytes += manifest.delta.as_ref().filter(|_| is_requested).map_or(0, |delta| delta.length);
        }
        let snapshot = self.entry.snapshots.iter().find(|snapshot| snapshot.version == manifest.version);
        if let Some(snapshot) = snapshot.filter(|_| is_requested || self.loaded.is_none()) {
            let name = snapshot.name().to_string();
            let blob = BlobReference { name, length: snapshot.bytes, hash: snapshot.hash };
            self.check_length(&blob).await?;
            let route = Route::Snapshot { snapshot: blob, deltas: Vec::new() };
            self.loaded = Some(self.loader.take(&route, None, &manifest, reference).await?.0);
            report.snapshots += u64::from(is_requested);
            report.bytes += if is_requested { snapshot.bytes } else { 0 };
        }
        if is_requested {
            if self.loaded.is_none() {
                return Err(VerifyError::Unreachable { version: manifest.version }.into());
            }
            report.versions += 1;
            self.check_reverse_delta(before.as_ref(), &manifest, reverse, report).await?;
        }
        Ok(())
    }

    /// Checks that nothing follows the last section, where consumers do not read.
    async fn check_length(&self, blob: &BlobReference) -> Result<()> {
        let name =
            ObjectName::parse(&blob.name).ok_or_else(|| TransferError::Name { found: blob.name.clone() })?;
        let found = self.loader.dataset().length(&name).await;
        let found = found.map_err(|error| LoadError::for_object(&blob.name, error))?;
        if found != blob.length {
            let (object, expected) = (blob.name.clone(), blob.length);
            return Err(VerifyError::Length { object, expected, found }.into());
        }
        Ok(())
    }

    /// Checks that the reverse delta leads back to the previous version.
    async fn check_reverse_delta(
        &self,
        before: Option<&Loaded>,
        manifest: &Manifest,
        fetched: Option<Blob>,
        report: &mut VerificationReport,
    ) -> Result<()> {
        let (Some(before), Some(reverse), Some(fetched)) = (before, &manifest.reverse_delta, fetched) else {
            return Ok(());
        };
        let Some(parent) = &before.manifest else { return Ok(()) };
        let reached =
            self.loader.apply(vec![fetched], self.loaded.as_ref(), parent, &before.reference).await?;
        let (expected, found) = (before.state.fingerprint(), reached.state.fingerprint());
        if expected != found {
            return Err(VerifyError::Reverse { object: reverse.name.clone(), expected, found }.into());
        }
        report.deltas += 1;
        report.bytes += reverse.length;
        Ok(())
    }
}
