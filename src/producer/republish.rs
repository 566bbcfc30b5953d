//! Publishes the newest version of an unsigned dataset again, with digests.

use std::sync::Arc;

use super::ProducerError;
use super::prepare::snapshot_of;
use crate::cache::StateDirectory;
use crate::environment::milliseconds;
use crate::error::Result;
use crate::format::sections::changes::ChangeCounts;
use crate::format::{BlobWriterOptions, Manifest, Patching, TypeSummary};
use crate::identifiers::Attempt;
use crate::loader::transfer::{upload, upload_manifest};
use crate::loader::{Chain, VersionLoader};
use crate::log::{Commit, RollbackHold, SnapshotReference, Staging};
use crate::progress::{Progress, Stage, Unit};
use crate::state::{State, Step};
use crate::store::dataset::DatasetInternals;
use crate::store::{Dataset, ObjectName};
use crate::workers;

/// Stores the newest version of `chain` as the next one, and returns its commit. It is read through `unchecked` and written through `signed`.
///
/// The version is a break, so that no route to it passes objects without digests. The hold of a rollback moves
/// to the copy.
pub(crate) async fn republish(
    unchecked: &Dataset,
    chain: &Chain,
    signed: &Dataset,
    writer: &str,
    message: &str,
    progress: &Arc<dyn Progress>,
) -> Result<Commit> {
    // Anybody may have stored the sections that the host has under these hashes.
    let (loader, _folder) = VersionLoader::in_temporary_folder(unchecked)?;
    let loader = loader.with_progress(Arc::clone(progress));
    let old = loader.load(chain, None, None).await?;
    let (entry, version) = (chain.entry(), old.reference.version.next());
    let parent = old.manifest.as_ref().expect("a version from the store has its manifest");

    progress.stage(Stage { name: "writing the snapshot", unit: Unit::Records, total: None });
    let (mut state, segments) = (State::clone(&old.state), loader.segments().clone());
    let temporary_folder = segments.state_directory().map(StateDirectory::temporary_folder);
    let packs_rows = parent.has_packed_snapshots();
    let options =
        BlobWriterOptions { temporary_folder, digests: true, packs_rows, ..BlobWriterOptions::default() };
    let (_, blob) = workers::run(move || {
        let (seed, tags) = (state.seed(), state.tags().clone());
        let step = Step { to: version, seed, schema: None, tags, types: Vec::new() };
        state.apply(step).map_err(ProducerError::SelfCheck)?;
        snapshot_of(&state, &segments, &options)
    })
    .await?;

    progress.stage(Stage { name: "uploading", unit: Unit::Bytes, total: Some(blob.length()) });
    let attempt = Attempt(signed.environment().random.next_u64());
    let name = ObjectName::Snapshot { version, attempt };
    let stored = upload(signed, &name, &blob, loader.options(), progress).await?;
    let unchanged =
        |summary: &TypeSummary| TypeSummary { changes: Some(ChangeCounts::default()), ..summary.clone() };
    let manifest = Manifest {
        version,
        parent: Some(old.reference),
        epoch: entry.epoch,
        attempt,
        created_at_ms: milliseconds(signed.environment().clock.now()).max(parent.created_at_ms),
        types: parent.types.iter().map(unchanged).collect(),
        delta: None,
        reverse_delta: None,
        links: parent.child_links(old.reference.hash, entry.floor),
        writer: writer.to_owned(),
        message: message.to_owned(),
        patching: Patching::after(Some(parent), parent.patching.deltas, None),
        ..Manifest::clone(parent)
    };
    let (manifest, restored) = (upload_manifest(signed, &manifest).await?, old.reference.version);
    let moved = |hold| RollbackHold { dataset: entry.dataset, manifest, restored, hold, is_held_back: false };
    Ok(Commit {
        epoch: entry.epoch,
        holder: entry.holder,
        parent: entry.latest,
        manifest,
        snapshot: Some(SnapshotReference {
            version,
            attempt,
            hash: stored.hash,
            bytes: stored.length,
            begins: true,
        }),
        hold_back: None,
        staging: Staging::Now,
        rollback: entry.target("").hold.clone().map(moved),
    })
}
