//! Moves a state to another version.
//!
//! The possible routes are derived from the manifests. [`VersionLoader`] takes the one with the fewest bytes, and the next one if it fails. It fetches
//! only sections that are not in the state directory, applies the blobs, and compares the result with the manifest of the version. The old state does
//! not change. Producers, consumers and tools all load versions this way.

mod blob;
mod chain;
mod cold_start;
mod compaction;
mod error;
mod expansion;
mod failed_routes;
mod fetch;
mod key_change;
mod local_failure;
mod new_host;
mod packed;
mod partial;
mod plan;
mod purge;
mod recorded;
mod refused_blobs;
mod reserved;
mod row_policy;
mod stepwise;
pub(crate) mod transfer;
mod version_name;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use futures::FutureExt;
use futures::future::BoxFuture;
use futures::{StreamExt, TryFutureExt, TryStreamExt, stream};
use tempfile::TempDir;

pub(crate) use blob::Blob;
pub(crate) use blob::BlobError;
pub use chain::Chain;
pub use chain::{ListedVersion, VersionPages};
pub use cold_start::try_cold_start;
pub(crate) use compaction::{COMPACTION_RETRY, DueTables, catch_panic};
pub use error::LoadError;
pub(crate) use key_change::KeyChange;
pub(crate) use plan::Route;
pub(crate) use purge::{Cutoff, Purger};
pub(crate) use row_policy::{Reads, RowForm, RowPolicy};
pub use version_name::VersionName;

use failed_routes::FailedRoutes;
use fetch::{fetch_blob, first_length};
use local_failure::{Suspects, is_local, needs_extra_room};
use partial::sums_of;
use plan::plan;
use refused_blobs::RefusedBlobs;
use transfer::{DownloadLimits, READ_AHEAD_LENGTH, Requests, TransferOptions};

use crate::announce::Announcement;
use crate::cache::precedence::StoreStateSettings;
use crate::cache::signed::OpenMemory;
use crate::cache::{CacheError, Memory, SegmentStore, StateDirectoryOptions, is_damage, is_shortage};
use crate::error::{Error, ErrorKind, Result};
use crate::format::{BlobReference, MAX_MANIFEST_LENGTH, Manifest, ManifestReference};
use crate::identifiers::{DatasetId, Fingerprint, Version};
use crate::identity::variable;
use crate::log::{LogEntry, Marker, Tail};
use crate::progress::{CountedStage, Progress, Stage, Unit};
use crate::schema::TypeFilter;
use crate::state::{Indexer, State, Table};
use crate::store::Dataset;
use crate::store::dataset::DatasetInternals;
use crate::tasks::log_fields::with_version;
use crate::unfilled::{FieldsByType, UNFILLED};
use crate::workers;

/// A loaded version.
#[derive(Clone, Debug)]
pub struct Loaded {
    /// The state.
    pub state: Arc<State>,
    /// The reference of the manifest.
    pub reference: ManifestReference,
    /// The manifest, if it was fetched.
    pub manifest: Option<Arc<Manifest>>,
}

impl Loaded {
    /// Lets a value that nobody has written read as null (keeps semantics 38). Writers need the records as they are stored.
    #[must_use]
    pub fn for_reading(mut self) -> Self {
        if let Some(state) = self.state.with_null_defaults() {
            self.state = Arc::new(state);
        }
        self
    }

    /// Gives the state the manifest's list of unfilled fields, unless it has one.
    #[must_use]
    pub(crate) fn with_unfilled_list(mut self) -> Self {
        if let (Some(manifest), None) = (&self.manifest, self.state.unfilled_list()) {
            self.state = Arc::new(State::clone(&self.state).with_unfilled_list(Some(unfilled_of(manifest))));
        }
        self
    }
}

/// Returns the unfilled fields of a version. Types that have none are left out.
fn unfilled_of(manifest: &Manifest) -> FieldsByType {
    UNFILLED.read(&manifest.tags).iter().collect()
}

/// The result of [`VersionLoader::move_to`].
#[derive(Clone, Debug)]
pub struct Moved {
    /// The new version.
    pub loaded: Loaded,
    /// The route that led to it.
    pub route: Route,
    /// The number of bytes that were fetched from the store.
    pub fetched_bytes: u64,
    /// The routes that failed before.
    pub refused: Vec<RouteFailure>,
}

/// A route that failed.
#[derive(Clone, Debug)]
pub struct RouteFailure {
    /// The name of the route; see `Route::name`.
    pub route: &'static str,
    /// The kind of the error.
    pub kind: ErrorKind,
    /// The message of the error, which names the object.
    pub reason: String,
}

impl RouteFailure {
    fn new(route: &Route, error: &Error) -> Self {
        Self { route: route.name(), kind: error.kind(), reason: error.to_string() }
    }
}

/// The number of new plans that a refresh or restore makes if retention deletes objects of the current plan.
/// After that, the next refresh tries again.
pub(crate) const REPLANS: u32 = 4;

/// Loads versions of one dataset, and moves states between them. Clones are cheap and share the list of damaged blobs.
#[derive(Clone)]
pub struct VersionLoader {
    dataset: Dataset,
    segments: SegmentStore,
    /// `None` unless the program has chosen them.
    options: Option<TransferOptions>,
    filter: TypeFilter,
    /// See [`VersionLoader::without_part_sums`].
    checks_parts: bool,
    /// See [`VersionLoader::with_indexer`].
    indexer: Option<Indexer>,
    rows: RowPolicy,
    progress: Arc<dyn Progress>,
    refused_blobs: Arc<RefusedBlobs>,
    /// See [`VersionLoader::notices_repair`].
    repaired: Arc<AtomicU64>,
    /// See [`VersionLoader::needs_all_bytes`].
    has_fetched_snapshot: Arc<AtomicBool>,
}

impl VersionLoader {
    /// Loads versions of `dataset` into `memory`, with the options for the state directory that the dataset was opened with.
    ///
    /// # Errors
    /// `Invalid` if the state directory cannot be used.
    pub fn open(dataset: &Dataset, memory: &Memory) -> Result<Self> {
        Ok(Self::new(dataset, memory.open_for(dataset, dataset.store().state_options()?)?))
    }

    /// Fetches and verifies every section, whatever the host has. The sections lie in the returned folder while they are in use.
    pub(crate) fn in_temporary_folder(dataset: &Dataset) -> Result<(Self, TempDir)> {
        Self::in_folder_below(dataset, std::env::temp_dir())
    }

    /// As [`VersionLoader::in_temporary_folder`], with a new folder in `path`.
    pub(crate) fn in_folder_below(dataset: &Dataset, path: PathBuf) -> Result<(Self, TempDir)> {
        let folder = tempfile::tempdir_in(&path);
        let action = if path == std::env::temp_dir() {
            "make a folder in TMPDIR, which is"
        } else {
            "make a folder in"
        };
        let folder = folder.map_err(|source| CacheError::Io { action, path, source })?;
        let memory = Memory::Mapped(Some(folder.path().to_owned()));
        let unused_sections = StateDirectoryOptions { budget_bytes: 0, ..dataset.store().state_options()? };
        Ok((
            Self::new(dataset, memory.open_with_limit(dataset, unused_sections, None)?.without_reuse()),
            folder,
        ))
    }

    /// Loads versions of `dataset` into `segments`.
    ///
    /// # Panics
    /// If signatures are checked and `segments` do not come from [`Memory::open_for`].
    #[must_use]
    pub fn new(dataset: &Dataset, segments: SegmentStore) -> Self {
        assert!(
            segments
                .state_directory()
                .is_none_or(|directory| directory.is_signed() == dataset.digests().is_some()),
            "processes with and without keys share no sections"
        );
        Self {
            dataset: dataset.clone(),
            segments,
            options: None,
            filter: TypeFilter::all(),
            checks_parts: true,
            indexer: None,
            rows: RowPolicy::PLAIN,
            progress: Arc::new(()),
            refused_blobs: Arc::new(RefusedBlobs::new(dataset.environment().clone())),
            repaired: Arc::default(),
            has_fetched_snapshot: Arc::default(),
        }
    }

    /// Lets `indexer` begin with the rows of a snapshot while the deltas after it are applied.
    pub(crate) fn with_indexer(self, indexer: Indexer) -> Self {
        Self { indexer: Some(indexer), ..self }
    }

    /// Tells whether the log was repaired since the last call. States that were loaded before may then come from a stolen key.
    pub(crate) fn notices_repair(&self, tail: &Tail) -> bool {
        let repaired = tail.repaired().0;
        self.repaired.swap(repaired, Ordering::AcqRel) != repaired
    }

    /// Sets the limits of transfers.
    #[must_use]
    pub fn with_transfer(self, options: TransferOptions) -> Self {
        self.with_chosen_transfer(Some(options))
    }

    /// Sets the limits of transfers, if the program has chosen any.
    pub(crate) fn with_chosen_transfer(self, options: Option<TransferOptions>) -> Self {
        Self { options, ..self }
    }

    /// Returns the limits for loading versions. Fails if an environment variable is invalid.
    pub(crate) fn download_limits(&self) -> Result<DownloadLimits> {
        DownloadLimits::read(self.options.as_ref(), variable)
    }

    /// Loads only the types and the part of `filter`, and fetches nothing of the others (keeps semantics 22).
    #[must_use]
    pub fn with_types(mut self, filter: TypeFilter) -> Self {
        self.filter = filter;
        self
    }

    /// Reports the progress of fetches to `progress`.
    #[must_use]
    pub fn with_progress(mut self, progress: Arc<dyn Progress>) -> Self {
        self.progress = progress;
        self
    }

    /// The types to load.
    #[must_use]
    pub fn filter(&self) -> &TypeFilter {
        &self.filter
    }

    /// The dataset.
    #[must_use]
    pub fn dataset(&self) -> &Dataset {
        &self.dataset
    }

    /// The memory for sections.
    #[must_use]
    pub fn segments(&self) -> &SegmentStore {
        &self.segments
    }

    /// The limits of transfers.
    #[must_use]
    pub fn options(&self) -> &TransferOptions {
        self.options.as_ref().unwrap_or(&TransferOptions::DEFAULT)
    }

    /// The receiver of progress.
    #[must_use]
    pub fn progress(&self) -> &Arc<dyn Progress> {
        &self.progress
    }

    /// Fetches a manifest of the dataset with identity `dataset`.
    ///
    /// # Errors
    /// `NotFound` if the manifest does not exist; `Corrupt` if it is another one than `reference` says.
    pub async fn manifest(&self, dataset: DatasetId, reference: &ManifestReference) -> Result<Manifest> {
        chain::manifest_of(&self.dataset, dataset, reference).await
    }

    /// Starts to read what a move from version `from` to the announced target needs first.
    pub(crate) fn read_ahead(&self, announcement: &Announcement, from: Version) {
        let manifest = announcement.manifest().map(|name| (name, MAX_MANIFEST_LENGTH as u64));
        let length = if self.filter.is_everything() { READ_AHEAD_LENGTH } else { first_length(&self.filter) };
        let delta = announcement.delta(from).map(|name| (name, length));
        self.dataset.read_ahead(manifest.into_iter().chain(delta));
    }

    /// Loads a version of `chain`, or the newest one. Starts from `from` if that needs fewer bytes.
    ///
    /// The newest version is recorded in the state directory, so that the next process of the host fetches no blobs for it.
    ///
    /// # Errors
    /// As [`Chain::find`] and [`VersionLoader::move_to`].
    pub async fn load(
        &self,
        chain: &Chain,
        version: Option<Version>,
        from: Option<&Loaded>,
    ) -> Result<Loaded> {
        let target = chain.find(version).await?;
        if let Some(loaded) = from.filter(|loaded| loaded.reference == target) {
            return Ok(loaded.clone());
        }
        let entry = chain.entry();
        let Moved { loaded, route, .. } = self.move_to(from, entry, &target).await?;
        if entry.latest == Some(target) && route != Route::Recorded && self.checks_parts {
            self.remember(&loaded, entry.sequence).await;
        }
        Ok(loaded)
    }

    /// Loads the version `target`, which `entry` contains. Starts from `current` if that needs fewer bytes and it has the same types.
    ///
    /// Without a current state, a state that the host has recorded for this version is used. Otherwise, the routes are tried in the order of their bytes.
    /// Damaged blobs are not fetched again for a while (keeps semantics 16, 17, 19). If a route fails because a file of
    /// this host is damaged, the version is loaded without the current state instead (keeps semantics 24).
    ///
    /// # Errors
    /// The error of the last route if all fail. The error of a missing or damaged object is returned only if no route failed for another reason.
    /// A failure of this host, such as a full disk, is returned at once, because no route is to blame. But if a route that does not fit leads
    /// through other versions, those that leave some of them out are tried first, and then one delta at a time.
    pub async fn move_to(
        &self,
        current: Option<&Loaded>,
        entry: &LogEntry,
        target: &ManifestReference,
    ) -> Result<Moved> {
        if current.is_none() {
            self.purge_at_start(entry).boxed().await;
        }
        let mut current = current.filter(|loaded| !loaded.state.has_wrong_rows());
        // A failing disk may damage each download, so there is only one more try.
        let mut may_try_again = true;
        loop {
            match self.move_by_any_route(current, entry, target).await {
                Err(error) if may_try_again && is_damage(&error) => {
                    with_version(
                        target.version.0,
                        || tracing::warn!(%error, "loading version {} anew", target.version),
                    );
                    (current, may_try_again) = (None, false);
                }
                Err(error) => return Err(error),
                Ok(moved) => {
                    self.end_downloads().await;
                    return Ok(moved);
                }
            }
        }
    }

    async fn move_by_any_route(
        &self,
        current: Option<&Loaded>,
        entry: &LogEntry,
        target: &ManifestReference,
    ) -> Result<Moved> {
        // No route is to blame for an invalid variable.
        self.download_limits()?;
        let is_usable = |state: &State| state.dataset() == entry.dataset && *state.filter() == self.filter;
        let current = current.filter(|loaded| is_usable(&loaded.state));
        let version = current.map(|loaded| loaded.state.version());
        let newer = async { self.manifest_of(current.filter(|_| version > Some(target.version))?).await };
        let recorded =
            async { if current.is_none() { self.recorded(entry.dataset, target).await } else { None } };
        let (manifest, newer, recorded) = tokio::join!(self.manifest(entry.dataset, target), newer, recorded);
        let manifest = Arc::new(manifest?);
        self.expect_part_sums(&manifest)?;
        if let Some(loaded) = recorded {
            let loaded = Loaded { manifest: Some(manifest), ..loaded }.with_unfilled_list();
            return Ok(Moved { loaded, route: Route::Recorded, fetched_bytes: 0, refused: Vec::new() });
        }
        // After a restore from a backup, the current version may belong to another chain. No delta of this one fits it.
        let is_related = |loaded: &&Loaded| {
            may_descend(&manifest, &loaded.reference)
                && newer.as_ref().is_none_or(|newer| may_descend(newer, target))
        };
        let version = version.filter(|_| current.as_ref().is_some_and(is_related));
        let mut failed = FailedRoutes::default();
        let mut snapshots = entry.snapshots.clone();
        if plan(version, newer.as_deref(), &manifest, &snapshots, entry.floor).next().is_none() {
            snapshots.extend(Chain::at(&self.dataset, entry.clone()).dropped_base(target.version).await?);
        }
        let routes = plan(version, newer.as_deref(), &manifest, &snapshots, entry.floor);
        for route in self.for_the_disk(routes, current, &manifest) {
            if !failed.may_fit(&route) {
                continue;
            }
            if let Some(blob) = route.blobs().find(|blob| self.refused_blobs.contains(&blob.name)) {
                failed.add_skipped(&route, LoadError::Refused { object: blob.name.clone() }.into());
                continue;
            }
            match self.take_with_room(&route, current, &manifest, target).await {
                Ok((loaded, fetched_bytes)) => {
                    return Ok(Moved { loaded, route, fetched_bytes, refused: failed.into_reports() });
                }
                Err(error)
                    if is_local(&error) && is_shortage(&error) && needs_extra_room(&route, &manifest) =>
                {
                    failed.add_too_large(route, error);
                }
                Err(error) if is_local(&error) => {
                    return Err(self.with_needed_bytes(error, &route, target.version).await);
                }
                Err(error) if self.is_not_mirrored_yet(entry, &route, &error).await => {
                    failed.add_awaited(error);
                }
                Err(error) => {
                    with_version(target.version.0, || {
                        tracing::warn!(route = route.name(), %error, "a route to version {} failed", target.version);
                    });
                    failed.add_tried(&route, error);
                }
            }
        }
        let Some((route, mut error)) = failed.take_shortest_too_large() else {
            return Err(failed.into_error(target.version));
        };
        if self.has_steps(&route) {
            match self.take_stepwise(&route, current, &manifest, target).await {
                Ok((loaded, fetched_bytes)) => {
                    return Ok(Moved { loaded, route, fetched_bytes, refused: failed.into_reports() });
                }
                Err(of_steps) => error = of_steps,
            }
        }
        Err(self.with_needed_bytes(error, &route, target.version).await)
    }

    /// Tells whether `route` has failed only because a mirror stores its tail before the snapshot, which is no fault.
    fn is_not_mirrored_yet(&self, entry: &LogEntry, route: &Route, error: &Error) -> BoxFuture<'_, bool> {
        let snapshot = entry.snapshots.iter().find(|it| route.blobs().next() == Some(&it.blob()));
        let may_be_late =
            error.kind() == ErrorKind::NotFound && snapshot.is_some_and(|it| entry.may_precede(it));
        async move { may_be_late && Marker::is_mirror(&self.dataset).await.unwrap_or(false) }.boxed()
    }

    /// Takes one route from `current` to the version `target` with this manifest. Returns the number of fetched bytes, too.
    pub(crate) fn take<'a>(
        &'a self,
        route: &'a Route,
        current: Option<&'a Loaded>,
        manifest: &'a Arc<Manifest>,
        target: &'a ManifestReference,
    ) -> BoxFuture<'a, Result<(Loaded, u64)>> {
        async move {
            let total = self.filter.is_everything().then(|| route.bytes());
            let stage =
                CountedStage::begin(&self.progress, Stage { name: "fetching", unit: Unit::Bytes, total });
            let (limits, progress) = (self.download_limits()?, Arc::clone(&stage));
            let needs_all_bytes = self.needs_all_bytes(route, manifest.dataset_id).await;
            let requests = Requests::of_route(route, self.dataset.store(), &limits, progress)
                .needing_all_bytes(needs_all_bytes);
            let fetches: Vec<_> = route
                .blobs()
                .enumerate()
                .map(|(at, blob)| {
                    self.fetch_on_route(blob, manifest, &requests).map_ok(move |blob| (at, blob)).boxed()
                })
                .collect();
            // In order, the deltas would wait for the snapshot before them.
            let blobs: BTreeMap<usize, Blob> =
                stream::iter(fetches).buffer_unordered(requests.limit()).try_collect().await?;
            // The total includes headers, padding, and sections that the state directory had already.
            stage.finish();
            let blobs: Vec<Blob> = blobs.into_values().collect();
            let fetched_bytes = blobs.iter().map(|blob| blob.fetched.fetched_bytes).sum();
            let start = current.filter(|_| !matches!(route, Route::Snapshot { .. }));
            Ok((self.apply(blobs, start, manifest, target).await?, fetched_bytes))
        }
        .boxed()
    }

    /// Applies fetched blobs to `start`, or to the snapshot that comes first. They must lead to the version `target` with this manifest.
    pub(crate) async fn apply(
        &self,
        blobs: Vec<Blob>,
        start: Option<&Loaded>,
        manifest: &Arc<Manifest>,
        target: &ManifestReference,
    ) -> Result<Loaded> {
        let start = start.map(|loaded| Arc::clone(&loaded.state));
        let (expected, reference) = (Arc::clone(manifest), *target);
        let (refused_blobs, segments) = (Arc::clone(&self.refused_blobs), self.segments.clone());
        let (checks_parts, indexer) = (self.checks_parts, self.indexer.clone());
        let omits_plain_rows = self.compacts_without_plain_rows(manifest.has_packed_snapshots());
        let state = workers::run(move || {
            let state = build(start.as_deref(), &blobs, &refused_blobs, &segments, indexer.as_ref())?;
            let state = state.omitting_plain_rows(omits_plain_rows);
            if let Err(error) = check(&state, &expected, reference.name().to_string(), checks_parts) {
                // Any of the blobs may be the wrong one.
                let suspects = Suspects {
                    start: start.as_deref(),
                    base: Some(&state),
                    blobs: &blobs,
                    segments: &segments,
                };
                return Err(suspects.blame(&blobs, error, &refused_blobs));
            }
            blobs.into_iter().filter(|_| checks_parts).for_each(|blob| blob.seal(&state));
            let state = state.with_manifest(reference).with_unfilled_list(Some(unfilled_of(&expected)));
            Ok::<_, Error>(Arc::new(state))
        });
        let (state, manifest) = (state.await?, Some(Arc::clone(manifest)));
        Ok(Loaded { state, reference, manifest })
    }

    /// The limits for the blobs that are fetched together.
    pub(crate) fn requests(&self) -> Requests {
        Requests::new(self.options(), Arc::clone(&self.progress))
    }

    /// Fetches a blob.
    pub(crate) fn fetch<'a>(
        &'a self,
        reference: &'a BlobReference,
        requests: &'a Requests,
    ) -> BoxFuture<'a, Result<Blob>> {
        async move {
            let (filter, room) = (&self.filter, self.room_of_section());
            let fetched = fetch_blob(&self.dataset, &self.segments, reference, filter, requests, room).await;
            fetched.map_err(|error| self.blame(reference, error))
        }
        .boxed()
    }

    /// Converts an error of fetching `blob`, and remembers the blob if it is damaged.
    fn blame(&self, blob: &BlobReference, error: Error) -> Error {
        if error.kind() == ErrorKind::Corrupt {
            self.refused_blobs.add(&blob.name);
        }
        LoadError::for_object(&blob.name, error)
    }

    /// Returns the manifest of `loaded`. Without it, there are no reverse routes.
    async fn manifest_of(&self, loaded: &Loaded) -> Option<Arc<Manifest>> {
        if let Some(manifest) = &loaded.manifest {
            return Some(Arc::clone(manifest));
        }
        let fetched = self.manifest(loaded.state.dataset(), &loaded.reference).await;
        fetched
            .inspect_err(
                |error| tracing::debug!(%error, "the manifest of the current version cannot be read"),
            )
            .ok()
            .map(Arc::new)
    }
}

/// Whether `manifest` names no other ancestor under the number of `ancestor`.
fn may_descend(manifest: &Manifest, ancestor: &ManifestReference) -> bool {
    let link = manifest.links.iter().find(|link| link.version == ancestor.version);
    link.is_none_or(|link| link.manifest_reference() == *ancestor)
}

/// Applies deltas to `start`, or to the snapshot that comes first. Refuses the blob that does not fit.
fn build(
    start: Option<&State>,
    blobs: &[Blob],
    refused_blobs: &RefusedBlobs,
    segments: &SegmentStore,
    indexer: Option<&Indexer>,
) -> Result<State> {
    let refuse = |base: Option<&State>, blob: &Blob, source: BlobError| {
        let error = LoadError::Blob { object: blob.name.clone(), source };
        Suspects { start, base, blobs, segments }.blame(std::slice::from_ref(blob), error, refused_blobs)
    };
    let apply = |base: &State, deltas: &[Blob]| {
        apply_deltas(base.clone(), deltas, segments, |delta, error| refuse(Some(base), delta, error))
    };
    if let Some(start) = start {
        return apply(start, blobs);
    }
    let (snapshot, deltas) =
        blobs.split_first().expect("a route without a current state begins with a snapshot");
    let whole = snapshot.open(segments).map_err(|error| refuse(None, snapshot, error))?;
    let base = snapshot.open_parts(whole, segments)?.map_err(|error| refuse(None, snapshot, error))?;
    match indexer.filter(|_| !deltas.is_empty()) {
        // Patches are decoded one after the other, which leaves threads idle.
        Some(indexer) => rayon::join(|| apply(&base, deltas), || indexer.prepare_bases(&base)).0,
        None => apply(&base, deltas),
    }
}

/// Applies `deltas` in order. `refuse` makes the error for a delta that does not fit.
fn apply_deltas(
    mut state: State,
    deltas: &[Blob],
    segments: &SegmentStore,
    refuse: impl Fn(&Blob, BlobError) -> Error,
) -> Result<State> {
    let steps: Option<Vec<_>> = deltas.iter().map(Blob::independent_step).collect();
    let steps = steps.filter(|steps| steps.len() > 1);
    let is_tried_together = steps.is_some();
    if let Some(after) = steps.and_then(|steps| state.after_all(steps)) {
        return Ok(after);
    }
    for delta in deltas {
        delta.expand_and_apply(&mut state, segments)?.map_err(|error| refuse(delta, error))?;
    }
    debug_assert!(!is_tried_together, "deltas that fit one by one also fit together");
    Ok(state)
}

/// Compares the loaded types of a state with the manifest `object`.
fn check(state: &State, manifest: &Manifest, object: String, checks_parts: bool) -> Result<(), LoadError> {
    if state.version() != manifest.version {
        return Err(LoadError::Version { object, expected: manifest.version, found: state.version() });
    }
    for summary in manifest.types.iter().filter(|summary| state.filter().has(&summary.name)) {
        if !checks_parts && state.filter().part_of(&summary.name).is_some() {
            continue;
        }
        let (records, expected) = sums_of(manifest, summary, state.filter()).unwrap_or_default();
        let table = state.held(&summary.name);
        let found = table.map_or(Fingerprint::default(), Table::fingerprint);
        if found != expected || table.map_or(0, Table::len) != records {
            return Err(LoadError::Fingerprint { object, name: summary.name.clone(), expected, found });
        }
    }
    Ok(())
}
