//! Packs the rows of a consumer, and keeps all other files out of memory.
//!
//! The first state is served plain and packed in the background. Later bases are packed before they are shown. If packing fails, plain rows serve.
//!
//! A first state from a packed snapshot is served packed, and checked in the background.
//!
//! On the heap and on tmpfs, plain rows cannot leave memory, so packing them would only add a second form. There, a
//! consumer serves the packed rows of snapshots and compactions, and leaves plain shards as they are.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use super::follower::with_room;
use super::following::then_yield;
use super::{Consumer, RefreshListener, Shared};
use crate::cache::{SegmentStore, StateDirectory};
use crate::error::{Error, ErrorKind, Result};
use crate::loader::{COMPACTION_RETRY, catch_panic};
use crate::state::{PlainReads, RowWatchers, State};
use crate::workers;

/// Plain rows leave memory again when nothing has scanned them for this time.
const RELEASE_INTERVAL: Duration = Duration::from_secs(60);
/// The shortest time between two repairs. A failing disk may damage each download.
const REPAIR_INTERVAL: Duration = Duration::from_secs(5);

/// The progress of a consumer with [packed rows](super::ConsumerBuilder::packed).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Packing {
    /// Some shards are still served from their plain rows. If packing has failed, the log has the reason, and it is repeated after some minutes.
    Running,
    /// All shards are packed, except those that would hardly shrink.
    Finished,
}

impl Consumer {
    /// Tells whether the rows are packed yet. `None` for a consumer of plain rows.
    #[must_use]
    pub fn packing(&self) -> Option<Packing> {
        let packer = self.shared.compactor.packer()?;
        let state = self.read();
        if packer.disk.is_err() && state.has_only_plain_shards() {
            return None;
        }
        let is_finished = packer.is_finished.load(Ordering::Acquire) && state.is_packed();
        Some(if is_finished { Packing::Finished } else { Packing::Running })
    }

    /// Tells whether the consumer serves a packed snapshot whose fingerprints it has yet to check.
    #[doc(hidden)]
    #[must_use]
    pub fn is_unpacking(&self) -> bool {
        self.read().unchecked_snapshot().is_some()
    }
}

/// Packs the states of one consumer.
pub(super) struct Packer {
    segments: SegmentStore,
    /// The state directory if it is on a disk, and otherwise the reason why plain shards are not packed.
    disk: Result<StateDirectory, String>,
    /// Whether the program has a packed state, and its plain rows were released.
    is_finished: AtomicBool,
    /// Notified when a state needs other files than the one before.
    has_work: Notify,
    watchers: RowWatchers,
    /// Whether the consumer has switched to plain rows.
    is_retired: AtomicBool,
}

/// The reason for taking idle files out of memory.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Release {
    /// The state has new files, which are also read into memory.
    NewFiles,
    /// The consumer has moved to another base, which is in memory already.
    Moved,
    /// [`RELEASE_INTERVAL`] has passed.
    Interval,
}

impl Packer {
    /// Creates the packer of a consumer, whose reads may be watched by `plain_reads`.
    pub(super) fn new(segments: &SegmentStore, plain_reads: Option<&Arc<PlainReads>>) -> Arc<Self> {
        let disk = match segments.state_directory() {
            None => Err("this consumer keeps its records on the heap".to_owned()),
            Some(directory) if directory.is_in_memory() => {
                Err(format!("the state directory {} is in memory (tmpfs)", directory.root().display()))
            }
            Some(directory) => Ok(directory.clone()),
        };
        disk.iter().for_each(StateDirectory::track_files);
        let plain_reads = plain_reads.filter(|reads| reads.switches()).cloned();
        Arc::new(Self {
            segments: segments.clone(),
            disk,
            is_finished: AtomicBool::new(false),
            has_work: Notify::new(),
            watchers: RowWatchers { repairer: Arc::default(), plain_reads },
            is_retired: AtomicBool::new(false),
        })
    }

    /// Returns the reason why the rows of a plain snapshot cannot be packed here, if there is a reason.
    pub(super) fn obstacle(&self) -> Option<Error> {
        let text = format!(
            "packed rows were asked for, but the dataset has plain snapshots and {}, where both forms of the rows \
             would stay in memory; publish the dataset with packed snapshots, use a state directory on a disk, or do \
             without packed rows",
            self.disk.as_ref().err()?
        );
        Some(Error::new(ErrorKind::Invalid, text))
    }

    pub(super) fn is_retired(&self) -> bool {
        self.is_retired.load(Ordering::Acquire)
    }

    /// Notes that the consumer has switched to plain rows for good.
    pub(super) fn retire(&self) {
        self.is_retired.store(true, Ordering::Release);
    }

    /// Warns if the host has `recorded` plain rows of a dataset with packed snapshots, and cannot pack them.
    pub(super) fn warn_if_recorded_plain(&self, recorded: &State) {
        if let Err(place) = &self.disk
            && recorded.has_only_plain_shards()
        {
            tracing::warn!(
                "the dataset has packed snapshots, but this host has recorded plain rows, and cannot pack them because \
                 {place}; they stay plain until a compaction rewrites them; to load packed rows now, stop the consumers \
                 of this host and delete the state directory"
            );
        }
    }

    /// Notes the state with which the consumer starts.
    pub(super) fn start_with(&self, state: &State) {
        self.is_finished.store(state.is_packed(), Ordering::Release);
    }

    /// Prepares `new` for taking the place of `current`. It waits for packing only if the program has packed rows already.
    pub(super) async fn prepare(&self, new: &Arc<State>, current: Option<&State>) {
        if current.is_some_and(|current| new.extends(current)) {
            return;
        }
        new.report_to(&self.watchers);
        if self.disk.is_err() {
            new.skip_packing();
        }
        let (state, segments, packs) =
            (Arc::clone(new), self.segments.clone(), current.is_some_and(State::is_packed));
        let stop = CancellationToken::new();
        let _stop_when_dropped = stop.clone().drop_guard();
        let prepared = workers::run(move || {
            if packs { state.pack(&segments, || stop.is_cancelled()) } else { state.find_packed(&segments) }?;
            prefault(&state);
            Ok(())
        });
        if let Err(error) = catch_panic(prepared).await {
            tracing::info!(%error, "the new version is packed later");
        }
        self.has_work.notify_one();
    }

    /// Packs `state`, the result of compacting `current`.
    pub(super) async fn prepare_compacted(&self, state: Arc<State>, current: &State) {
        state.report_to(&self.watchers);
        if self.disk.is_err() {
            return state.skip_packing();
        }
        if let Err(error) = self.pack(Arc::clone(&state)).await {
            // The switch frees the space of the old base.
            tracing::info!(%error, "the new base is packed later");
            self.has_work.notify_one();
        }
        // The compaction has then released all new rows, but lookups will need those that are still plain.
        if current.is_packed() {
            let read = move || state.needed_segments().for_each(|segment| _ = segment.prefault());
            workers::run_in_background(read).await;
        }
    }

    /// Packs `state` on the background thread. Stops soon after the future is dropped.
    async fn pack(&self, state: Arc<State>) -> Result<()> {
        let (segments, stop) = (self.segments.clone(), CancellationToken::new());
        let _stop_when_dropped = stop.clone().drop_guard();
        catch_panic(workers::run_in_background(move || Ok(state.pack(&segments, || stop.is_cancelled())?)))
            .await
    }
}

impl Shared {
    /// Gives the rows the forms that the program needs.
    pub(super) async fn keep_packed(&self) {
        let Some(packer) = self.compactor.packer() else { return };
        let keep_form = async {
            let Some(plain_reads) = &packer.watchers.plain_reads else {
                return self.pack_and_release(packer).boxed().await;
            };
            tokio::select! {
                biased;
                () = plain_reads.switch_is_due() => {}
                () = self.pack_and_release(packer).boxed() => {}
            }
            self.switch_to_plain_rows(packer).await;
        };
        tokio::select! {
            biased;
            () = keep_form.boxed() => {}
            () = self.repair_damage(packer) => {}
        }
    }

    /// Loads the version anew as soon as its rows are known to be wrong.
    async fn repair_damage(&self, packer: &Packer) {
        loop {
            packer.watchers.repairer.notified().await;
            // A running refresh may be about to show the damaged state, or to replace it.
            drop(self.follower.lock().await);
            if self.state.load().has_wrong_rows() {
                // If this fails too, the ordinary refreshes go on trying.
                then_yield(self.try_refresh(None)).boxed().await;
                self.environment.clock.sleep(REPAIR_INTERVAL).await;
            }
        }
    }

    /// Checks the snapshot, packs the shards that are still plain, and releases idle files from time to time.
    async fn pack_and_release(&self, packer: &Packer) {
        let (clock, mut retry_at, mut is_prompted) = (&self.environment.clock, Duration::ZERO, true);
        let mut release_at = clock.monotonic() + RELEASE_INTERVAL;
        loop {
            let turn = self.compactor.turn.lock().await;
            if (is_prompted || clock.monotonic() >= retry_at)
                && let Err(error) = self.finish_check().await
                && !self.state.load().has_failed_check()
            {
                tracing::warn!(%error, "the fingerprints of the snapshot cannot be checked yet");
                retry_at = clock.monotonic() + COMPACTION_RETRY;
            }
            if (is_prompted || clock.monotonic() >= retry_at)
                && let Err(error) = self.finish_packing(packer).await
            {
                tracing::warn!(%error, "the rows cannot be packed; the plain ones stay in use");
                retry_at = clock.monotonic() + COMPACTION_RETRY;
            }
            if is_prompted {
                self.release_idle_files(Release::Moved).await;
            } else {
                self.release_idle_files(Release::Interval).await;
                release_at = clock.monotonic() + RELEASE_INTERVAL;
            }
            drop(turn);
            is_prompted = tokio::select! {
                biased;
                () = packer.has_work.notified() => true,
                () = clock.sleep(release_at.saturating_sub(clock.monotonic())) => false,
            };
        }
    }

    /// Checks the fingerprints of the current snapshot, unless that was done. The caller has the turn.
    pub(super) fn finish_check(&self) -> BoxFuture<'_, Result<()>> {
        async move {
            let state = self.state.load_full();
            let Some(object) = state.unchecked_snapshot().map(str::to_owned) else { return Ok(()) };
            let stop = CancellationToken::new();
            let _stop_when_dropped = stop.clone().drop_guard();
            let unchecked = Arc::clone(&state);
            let check =
                workers::run_in_background(move || Ok(unchecked.check_snapshot(|| stop.is_cancelled())));
            let Err(failure) = catch_panic(check).await? else { return Ok(()) };
            let error = if failure.is_local {
                state.fail_check();
                let error = Error::from(failure.error);
                tracing::error!(%error, "a file in the state directory is damaged; loading the version anew");
                error
            } else {
                let error = self.follower.lock().await.refuse_snapshot(&state, object, failure.error);
                tracing::error!(
                    %error,
                    "the served snapshot has failed its check; loading the version on another route"
                );
                error
            };
            self.compactor.packer.iter().for_each(|packer| packer.watchers.repairer.notify_one());
            Err(error)
        }
        .boxed()
    }

    /// Packs the current state, passes it to a program in another process, and tells the listeners.
    fn finish_packing<'a>(&'a self, packer: &'a Packer) -> BoxFuture<'a, Result<()>> {
        async move {
            // A running refresh may be about to show another base.
            drop(self.follower.lock().await);
            let pack = || async {
                if self.state.load().is_packed() {
                    return Ok(());
                }
                packer.is_finished.store(false, Ordering::Release);
                packer.pack(self.state.load_full()).await
            };
            with_room(&self.follower, &self.reaper, pack).await?;
            if self.state.load().is_packed() && !packer.is_finished.load(Ordering::Acquire) {
                self.follower.lock().await.offer_compacted().await;
                self.release_idle_files(Release::NewFiles).await;
                packer.is_finished.store(true, Ordering::Release);
                self.listeners.tell(<dyn RefreshListener>::packed);
                // The changes may be too large for the smaller base.
                self.shown.notify_one();
            }
            Ok(())
        }
        .boxed()
    }

    /// Takes the files out of memory that neither lookups nor recent scans of the current state read.
    ///
    /// The caller has the turn of the compactor, so no file belongs to a state that is yet to be shown.
    pub(super) async fn release_idle_files(&self, reason: Release) {
        let Some(packer) = self.compactor.packer() else { return };
        let Ok(directory) = &packer.disk else { return };
        let follower = self.follower.lock().await;
        let state = self.state.load_full();
        let scanned = if reason == Release::Interval { state.take_scanned_rows() } else { Vec::new() };
        let idle = directory.idle_files(state.needed_segments().chain(scanned));
        drop(follower);
        if !state.is_packed() {
            packer.is_finished.store(false, Ordering::Release);
        }
        // This waits for the disk, and must not take a thread from the refreshes.
        let released = workers::run_blocking(move || {
            idle.into_iter().for_each(|file| file.release());
            if reason == Release::NewFiles {
                prefault(&state);
            }
        });
        released.await;
    }
}

/// Reads a packed state into memory, so that lookups do not wait for the disk. A plain one may not fit.
fn prefault(state: &State) {
    if state.is_packed() {
        state.needed_segments().for_each(|segment| _ = segment.prefault());
    }
}
