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

use arc_swap::ArcSwapOption;
use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use super::follower::with_room;
use super::{Consumer, RefreshListener, Shared};
use crate::cache::{SegmentStore, StateDirectory};
use crate::error::{Error, ErrorKind, Result};
use crate::loader::{Reads, RowForm, RowPolicy, catch_panic};
use crate::state::{PlainReads, RowWatchers, State};
use crate::workers;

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
        let (packer, state) = (&self.shared.compactor.packer, self.read());
        let progress = packer.progress().filter(|_| packer.disk.is_ok() || !state.has_only_plain_shards())?;
        Some(if state.is_packed() { progress } else { Packing::Running })
    }
}

/// Methods of [`Consumer`] that only Hollowcast's own crates use.
pub trait ConsumerUnpacking {
    /// Tells whether the consumer serves a packed snapshot whose slots and fingerprints it has yet to check.
    #[must_use]
    fn is_unpacking(&self) -> bool;
}

impl ConsumerUnpacking for Consumer {
    fn is_unpacking(&self) -> bool {
        self.read().unchecked_snapshot().is_some()
    }
}

/// Packs the states of one consumer.
pub(super) struct Packer {
    segments: SegmentStore,
    /// The state directory if it is on a disk, and otherwise the reason why plain shards are not packed.
    disk: Result<StateDirectory, String>,
    /// `None` for plain rows, and `Finished` once the program has a packed state whose plain rows were released.
    progress: ArcSwapOption<Packing>,
    /// Whether a state needs other files than the one before.
    has_new_base: AtomicBool,
    /// Wakes the scheduler.
    pub(super) wake: Arc<Notify>,
    pub(super) watchers: RowWatchers,
}

/// The reason for taking idle files out of memory.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Release {
    /// The state has new files, which are also read into memory.
    NewFiles,
    /// The consumer has moved to another base, which is in memory already.
    Moved,
    /// The timer of the scheduler has ended.
    Interval,
}

impl Packer {
    pub(super) fn new(segments: &SegmentStore, rows: RowPolicy, dataset: &str) -> Self {
        let disk = match segments.state_directory() {
            None => Err("this consumer keeps its records on the heap".to_owned()),
            Some(directory) if directory.is_in_memory() => {
                Err(format!("the state directory {} is in memory (tmpfs)", directory.root().display()))
            }
            Some(directory) => Ok(directory.clone()),
        };
        disk.iter().filter(|_| rows.is_packed(true)).for_each(StateDirectory::track_files);
        let wake = Arc::default();
        let switch = (rows.form == RowForm::AsPublished).then(|| Arc::clone(&wake));
        let may_borrow = !matches!(rows.reads, Reads::FrontEnd { .. });
        let plain_reads = may_borrow.then(|| PlainReads::new(dataset, switch));
        Self {
            segments: segments.clone(),
            disk,
            progress: ArcSwapOption::empty(),
            has_new_base: AtomicBool::new(false),
            wake,
            watchers: RowWatchers { repairer: Arc::default(), plain_reads },
        }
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

    /// Returns `None` for plain rows.
    pub(super) fn progress(&self) -> Option<Packing> {
        self.progress.load().as_deref().copied()
    }

    fn set_progress(&self, progress: Packing) {
        self.progress.store(Some(Arc::new(progress)));
    }

    /// Notes that the consumer has plain rows for good.
    pub(super) fn retire(&self) {
        self.progress.store(None);
        self.disk.iter().for_each(StateDirectory::stop_tracking_files);
    }

    fn note_new_base(&self) {
        self.has_new_base.store(true, Ordering::Release);
        self.wake.notify_one();
    }

    /// Tells whether a new base was prepared since the last call.
    pub(super) fn take_new_base(&self) -> bool {
        self.has_new_base.swap(false, Ordering::AcqRel)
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
        self.set_progress(if state.is_packed() { Packing::Finished } else { Packing::Running });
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
        self.note_new_base();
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
            self.note_new_base();
        }
        // The compaction has then released all new rows, but lookups will need those that are still plain.
        if current.is_packed() {
            let read = move || state.needed_segments().for_each(|segment| _ = segment.prefault());
            workers::run_in_background(read).await;
        }
    }

    /// Packs `state` on the background thread. Stops soon after the future is dropped, or a record is borrowed.
    async fn pack(&self, state: Arc<State>) -> Result<()> {
        let (segments, watchers, stop) =
            (self.segments.clone(), self.watchers.clone(), CancellationToken::new());
        let _stop_when_dropped = stop.clone().drop_guard();
        let stopped = move || stop.is_cancelled() || watchers.is_switch_due();
        catch_panic(workers::run_in_background(move || Ok(state.pack(&segments, stopped)?))).await
    }
}

impl Shared {
    /// Checks the slots and fingerprints of the current snapshot, unless that was done. The caller has the turn.
    pub(super) fn finish_check(&self) -> BoxFuture<'_, Result<()>> {
        async move {
            let state = self.state.load_full();
            let Some(object) = state.unchecked_snapshot().map(str::to_owned) else { return Ok(()) };
            let stop = self.closing.child_token();
            let _stop_when_dropped = stop.clone().drop_guard();
            let (unchecked, running) = (Arc::clone(&state), Arc::clone(&self.running_check));
            let check = workers::run_in_background(move || {
                let _running = running.lock();
                // `close` does not wait for a check that has not begun.
                Ok(if stop.is_cancelled() {
                    Ok(())
                } else {
                    unchecked.check_snapshot(|| stop.is_cancelled())
                })
            });
            let checked = catch_panic(check).await?;
            if self.closing.is_cancelled() {
                // The rows are not checked, so no job that needs the turn may follow.
                return std::future::pending().await;
            }
            let Err(failure) = checked else { return Ok(()) };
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
            self.compactor.packer.watchers.repairer.notify_one();
            Err(error)
        }
        .boxed()
    }

    /// Packs the current state, passes it to a program in another process, and tells the listeners.
    pub(super) async fn finish_packing(&self) -> Result<()> {
        let packer = &self.compactor.packer;
        // A running refresh may be about to show another base.
        drop(self.follower.lock().await);
        let pack = || async {
            if self.state.load().is_packed() {
                return Ok(());
            }
            packer.set_progress(Packing::Running);
            packer.pack(self.state.load_full()).await
        };
        with_room(&self.follower, &self.reaper, pack).await?;
        if self.state.load().is_packed() && packer.progress() == Some(Packing::Running) {
            self.follower.lock().await.offer_compacted().await;
            self.release_idle_files(Release::NewFiles).await;
            packer.set_progress(Packing::Finished);
            self.listeners.tell(<dyn RefreshListener>::packed);
        }
        Ok(())
    }

    /// Takes the files out of memory that neither lookups nor recent scans of the current state read.
    ///
    /// The caller has the turn of the compactor, so no file belongs to a state that is yet to be shown.
    pub(super) async fn release_idle_files(&self, reason: Release) {
        let packer = &self.compactor.packer;
        let (Ok(directory), Some(_)) = (&packer.disk, packer.progress()) else { return };
        let follower = self.follower.lock().await;
        let state = self.state.load_full();
        let scanned = if reason == Release::Interval { state.take_scanned_rows() } else { Vec::new() };
        let idle = directory.idle_files(state.needed_segments().chain(scanned));
        drop(follower);
        if !state.is_packed() {
            packer.set_progress(Packing::Running);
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
