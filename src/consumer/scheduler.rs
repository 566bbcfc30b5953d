//! Runs the background work of a consumer, one [`Job`] at a time.
//!
//! The scheduler looks at the current state, asks [`next`] for the most urgent job, runs it, and looks again. If no job
//! is ready, it sleeps until a timer ends or until it is woken. A job that fails waits, while the others continue.
//!
//! Refreshes are not jobs, because neither a new version nor a repair may wait for a compaction. A refresh compacts
//! by itself if the disk is crowded, so jobs that replace or release files take the `turn` of the compactor.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::{self, BoxFuture};

use super::Shared;
use super::packing::Release;
use super::phase::Phase;
use crate::loader::{COMPACTION_RETRY, Purger, catch_panic};

/// Plain rows leave memory again when nothing has scanned them for this time.
const RELEASE_INTERVAL: Duration = Duration::from_secs(60);
/// The time until runs are merged. Each merge writes a file, so versions in quick succession share one.
const MERGE_DELAY: Duration = Duration::from_secs(2);

/// A kind of background work. The variants are in the order of their priority.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Job {
    /// Checks the fingerprints of a served snapshot. Nothing may be rewritten from unchecked rows.
    Check,
    /// Removes the rows of deleted versions. Erasure has a deadline.
    Purge,
    /// Switches to plain rows. Until then, calls that borrow a record may be slow.
    Unpack,
    /// Packs plain shards, which frees memory.
    Pack,
    /// Takes the files of the previous base out of memory.
    ReleaseOldBase,
    /// Takes the files out of memory that nothing has read for [`RELEASE_INTERVAL`].
    ReleaseIdleFiles,
    /// Merges the runs of sorted indexes.
    MergeRuns,
    /// Compacts once. Frequent versions can keep it due forever, so it must not come before the jobs above.
    Compact,
    /// Drops kept states that exceed the budget. A compaction may make that unnecessary.
    DropKeptStates,
}

/// The earliest time for each job, on the monotonic clock.
type Timers = BTreeMap<Job, Duration>;

/// Chooses among the jobs that `phase` needs and those that are `due`. The time is after `now` only if none is ready.
fn next(phase: Phase, due: &BTreeSet<Job>, timers: &Timers, now: Duration) -> Option<(Duration, Job)> {
    let needed: &[Job] = match phase {
        Phase::Plain => &[],
        Phase::Unchecked => &[Job::Check, Job::ReleaseIdleFiles],
        Phase::Packing => &[Job::Pack, Job::ReleaseIdleFiles],
        Phase::Packed | Phase::Damaged => &[Job::ReleaseIdleFiles],
        Phase::Borrowed => &[Job::Unpack],
    };
    needed.iter().chain(due).map(|job| (timers.get(job).map_or(now, |at| now.max(*at)), *job)).min()
}

/// The state of the task. It outlasts a restart after a panic.
pub(super) struct Scheduler {
    shared: Arc<Shared>,
    purger: Purger,
    due: BTreeSet<Job>,
    timers: Timers,
}

impl Scheduler {
    pub(super) fn new(shared: Arc<Shared>, purger: Purger) -> Self {
        let timers = [(Job::ReleaseIdleFiles, shared.environment.clock.monotonic() + RELEASE_INTERVAL)];
        Self { shared, purger, due: BTreeSet::new(), timers: timers.into() }
    }

    /// Runs jobs until the future is dropped. Also deletes the files of old consumer names, which touches no state.
    pub(super) fn run(&mut self) -> BoxFuture<'_, ()> {
        let shared = Arc::clone(&self.shared);
        async move { _ = future::join(self.run_jobs(&shared), shared.keep_names_current()).await }.boxed()
    }

    async fn run_jobs(&mut self, shared: &Shared) {
        let clock = &shared.environment.clock;
        loop {
            let now = clock.monotonic();
            self.find_due_jobs(now);
            let timer = match next(shared.phase(), &self.due, &self.timers, now) {
                Some((at, job)) if at == now => {
                    let pause = self.run_job(job).await;
                    self.due.remove(&job);
                    self.timers.insert(job, clock.monotonic() + pause);
                    continue;
                }
                Some((at, _)) => clock.sleep(at.saturating_sub(now)),
                None => future::pending().boxed(),
            };
            tokio::select! {
                biased;
                () = shared.compactor.packer.wake.notified() => self.due.extend([Job::DropKeptStates]),
                () = timer => {}
            }
        }
    }

    fn find_due_jobs(&mut self, now: Duration) {
        let Self { shared, purger, due, timers } = self;
        if shared.compactor.packer.take_new_base() {
            due.insert(Job::ReleaseOldBase);
            timers.extend([(Job::Check, now), (Job::Pack, now)]);
        }
        if shared.has_deleted_versions() && due.insert(Job::Purge) {
            // All hosts learn of a new floor at about the same time, but must not all compact at once.
            let thousandths = || (shared.environment.random.next_u64() % 1000) as u32;
            timers.entry(Job::Purge).or_insert_with(|| now + purger.interval / 1000 * thousandths());
        }
        if shared.state.load().has_runs_to_merge() && due.insert(Job::MergeRuns) {
            let at = timers.entry(Job::MergeRuns).or_default();
            *at = now.max(*at) + MERGE_DELAY;
        }
        due.extend(shared.needs_compaction().then_some(Job::Compact));
    }

    /// Returns the time for which the job must not run again. A panic counts as a failure.
    async fn run_job(&mut self, job: Job) -> Duration {
        let (shared, purger) = (&*self.shared, &mut self.purger);
        let pause = match job {
            Job::Purge => purger.interval,
            // A truncated file stays plain without an error, until a new base replaces it.
            Job::Check | Job::Pack | Job::ReleaseIdleFiles => RELEASE_INTERVAL,
            _ => Duration::ZERO,
        };
        let work = match job {
            Job::Check => shared.finish_check(),
            Job::Purge => shared.purge(purger).map(Ok).boxed(),
            Job::Unpack => shared.switch_to_plain_rows().boxed(),
            Job::Pack => shared.finish_packing().boxed(),
            Job::ReleaseOldBase => shared.release_idle_files(Release::Moved).map(Ok).boxed(),
            Job::ReleaseIdleFiles => shared.release_idle_files(Release::Interval).map(Ok).boxed(),
            Job::MergeRuns => shared.merge_runs().boxed(),
            Job::Compact => shared.compact_if_due(),
            Job::DropKeptStates => shared.keep_within_budget().map(Ok).boxed(),
        };
        // A purge holds the turn only while it compacts.
        let needs_turn = !matches!(job, Job::Purge | Job::DropKeptStates);
        let _turn = if needs_turn { Some(shared.compactor.turn.lock().await) } else { None };
        let Err(error) = catch_panic(work).await else { return pause };
        let consequence = match job {
            // That failure was reported, and a repair follows.
            Job::Check if shared.state.load().has_failed_check() => return pause,
            Job::Check => "the snapshot cannot be checked yet",
            Job::Unpack => "cannot switch to plain rows yet; calls that borrow a record may be slow",
            Job::Pack => "the rows cannot be packed; the plain ones stay in use",
            Job::MergeRuns => "cannot merge the runs of an index; its lookups stay slower until the next try",
            Job::Compact => super::compaction::FAILED,
            _ => "background work has failed, and will be repeated",
        };
        tracing::warn!(%error, "{consequence}");
        // The hosts of a fleet have equal disks, and would otherwise all repeat a compaction at once.
        if job == Job::Compact { shared.environment.jitter(COMPACTION_RETRY) } else { COMPACTION_RETRY }
    }
}

#[cfg(test)]
mod tests {
    use super::Job::{
        Check, Compact, DropKeptStates, MergeRuns, Pack, Purge, ReleaseIdleFiles, ReleaseOldBase, Unpack,
    };
    use super::*;

    /// Calls `next` at second 100. Jobs that are not `waiting` for a later second are ready.
    fn next_at_100(phase: Phase, due: &[Job], waiting: &[(Job, u64)]) -> Option<(Job, u64)> {
        let timers = waiting.iter().map(|(job, second)| (*job, Duration::from_secs(*second))).collect();
        let chosen = next(phase, &due.iter().copied().collect(), &timers, Duration::from_secs(100));
        chosen.map(|(at, job)| (job, at.as_secs()))
    }

    #[test]
    fn each_phase_runs_its_jobs_in_the_order_of_their_priority() {
        let due = [DropKeptStates, Compact, MergeRuns, ReleaseOldBase, Purge];
        for (phase, first) in [
            (Phase::Plain, &[Purge, ReleaseOldBase][..]),
            (Phase::Unchecked, &[Check, Purge, ReleaseOldBase, ReleaseIdleFiles]),
            (Phase::Packing, &[Purge, Pack, ReleaseOldBase, ReleaseIdleFiles]),
            (Phase::Packed, &[Purge, ReleaseOldBase, ReleaseIdleFiles]),
            (Phase::Borrowed, &[Purge, Unpack, ReleaseOldBase]),
            (Phase::Damaged, &[Purge, ReleaseOldBase, ReleaseIdleFiles]),
        ] {
            // Each job fails, and waits while the others continue.
            let mut waiting = Vec::new();
            while let Some((job, 100)) = next_at_100(phase, &due, &waiting) {
                waiting.push((job, 400));
            }
            let order: Vec<_> = waiting.into_iter().map(|(job, _)| job).collect();
            assert_eq!(order, [first, &[MergeRuns, Compact, DropKeptStates]].concat(), "{phase:?}");
        }
    }

    #[test]
    fn a_job_runs_when_it_is_due_and_its_timer_has_ended() {
        for (phase, due, waiting, expected) in [
            (Phase::Plain, &[][..], &[][..], None),
            (Phase::Plain, &[], &[(Purge, 130)], None),
            (Phase::Packed, &[], &[(ReleaseIdleFiles, 160)], Some((ReleaseIdleFiles, 160))),
            (Phase::Packing, &[], &[(Pack, 400), (ReleaseIdleFiles, 160)], Some((ReleaseIdleFiles, 160))),
            (Phase::Plain, &[MergeRuns], &[(MergeRuns, 102)], Some((MergeRuns, 102))),
            // A compaction that is always due runs until the time of the purge, and no longer.
            (Phase::Plain, &[Purge, Compact], &[(Purge, 101)], Some((Compact, 100))),
            (Phase::Plain, &[Purge, Compact], &[(Purge, 100), (Compact, 5)], Some((Purge, 100))),
            (Phase::Plain, &[Purge, Compact], &[(Purge, 350), (Compact, 300)], Some((Compact, 300))),
        ] {
            assert_eq!(next_at_100(phase, due, waiting), expected, "{phase:?}, {due:?}, {waiting:?}");
        }
    }
}
