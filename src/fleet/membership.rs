//! The state of a named consumer as a member of the fleet: the source of its journal and of its reports.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime};

use tokio::sync::watch;
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::intervention::Intervention;
use super::journal::Journal;
use super::process::{self, Neighbours};
use super::{Details, NamedFields, Place, Report, Trouble, TroubleKind};
use crate::cache::{Slot, StateDirectory};
use crate::environment::{Environment, milliseconds};
use crate::error::{Error, ErrorKind};
use crate::identifiers::{Attempt, DatasetId, Version};
use crate::log::{LogEntry, Target};
use crate::part::Part;
use crate::store::dataset::DatasetInternals;
use crate::store::{Dataset, ManifestReference, ObjectName};

/// A version that was served for this time is not blamed for a death. Later deaths mostly have other causes.
const PROBATION: Duration = Duration::from_secs(60);

/// Identifies a consumer in the fleet.
#[derive(Clone, Debug)]
pub(crate) struct Identity {
    /// Empty for a consumer that does not report.
    pub(crate) name: String,
    pub(crate) host: String,
    pub(crate) pod: Option<String>,
    pub(crate) ring: String,
    pub(crate) place: Place,
    /// The part that it holds of some types.
    pub(crate) part: Option<Part>,
}

impl Identity {
    /// The target of this consumer.
    pub(crate) fn target<'e>(&self, entry: &'e LogEntry) -> &'e Target {
        entry.target_of(&self.ring, self.place)
    }
}

/// A program whose consumer runs in another process, its agent.
pub(crate) trait RemoteProgram: Send + Sync {
    /// Identifies the build of the program. Another build judges all versions anew.
    fn build(&self) -> u64;

    /// Tells whether the program has outlived an earlier agent, whose end is therefore no death.
    fn has_outlived(&self) -> bool;

    /// Tells whether the program has died.
    fn death(&self) -> Option<Death>;
}

/// The circumstances of the death of a remote program.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Death {
    /// Some of its consumers were loading a version. The others are not to blame.
    InLoad,
    Other,
}

/// Collects the events of a named consumer.
pub(crate) struct Membership {
    identity: Identity,
    environment: Environment,
    started: Duration,
    /// The program, if it runs in another process.
    remote: Option<Arc<dyn RemoteProgram>>,
    facts: Mutex<Facts>,
    changes: watch::Sender<()>,
}

#[derive(Default)]
struct Facts {
    journal: Journal,
    /// The file of the journal; `None` without a state directory, and after the end.
    slot: Option<Slot>,
    /// The bytes that the file has.
    saved: Vec<u8>,
    neighbours: Arc<Neighbours>,
    probation_ends: Duration,
    /// The version that is being loaded.
    loading: Option<Version>,
    /// Whether the last refresh has not found an object, such as the log.
    has_missed_object: bool,
    /// Since when this process serves its version, and when it will have served it for the wait of its rollout.
    served_since: Duration,
    trial_ends: Option<Duration>,
    version: Version,
    /// The attempt that created that version.
    attempt: Option<Attempt>,
    /// Whether the program still sees a version that the store has lost.
    shows_lost: bool,
    target: Option<Version>,
    last_error: Option<String>,
    trial: Option<Duration>,
    pace: Duration,
    /// Whether the pace delays a version.
    is_paced: bool,
    named: Option<Arc<NamedFields>>,
    intervention: Intervention,
    /// When the log last showed the served version as the target.
    confirmed_at: Option<SystemTime>,
}

impl Membership {
    /// Continues the journal of an earlier process of this name, or begins one.
    pub(crate) fn open(
        dataset: &Dataset,
        identity: Identity,
        directory: Option<&StateDirectory>,
        remote: Option<Arc<dyn RemoteProgram>>,
    ) -> Arc<Self> {
        let environment = dataset.environment().clone();
        let mut key = format!("{}\n{}\n{}", dataset.identity(), identity.name, identity.ring);
        key.extend(identity.part.map(|part| format!("\n{part}")));
        let (slot, bytes) = directory
            .and_then(|directory| directory.claim_slot(&key).inspect_err(warn_of_journal).ok())
            .unzip();
        let program = remote.as_ref().map_or_else(program, |remote| remote.build());
        let journal = match bytes.and_then(|bytes| Journal::decode(&bytes)) {
            Some(mut journal) => {
                if remote.as_ref().is_some_and(|remote| remote.has_outlived()) {
                    journal.begin_probation(Version::NONE);
                }
                journal.resumed(program)
            }
            None => Journal::new(environment.random.next_u64(), program),
        };
        let neighbours = directory.map_or_default(|found| Neighbours::in_directory(found.root()));
        let mut facts = Facts { journal, slot, neighbours: Arc::clone(&neighbours), ..Facts::default() };
        facts.save();
        let started = environment.clock.monotonic();
        let membership = Arc::new(Self {
            identity,
            environment,
            started,
            remote,
            facts: Mutex::new(facts),
            changes: watch::Sender::new(()),
        });
        neighbours.add(&membership);
        membership
    }

    /// Tells whether this program died of a version too often.
    pub(crate) fn is_fatal(&self, dataset: DatasetId, version: Version) -> bool {
        let journal = &self.facts().journal;
        journal.dataset == Some(dataset) && journal.is_fatal(version)
    }

    /// Tells whether there was trouble with a version, or a single death.
    pub(crate) fn is_suspect(&self, version: Version) -> bool {
        self.facts().journal.is_suspect(version)
    }

    /// Notes which content the number of `version` stands for. What is known of other content with this number is forgotten.
    pub(crate) fn note_attempt(&self, dataset: DatasetId, version: &ManifestReference) {
        let mut facts = self.facts();
        facts.journal.turn_to(dataset);
        // Otherwise, the journal is written with the first fact about the version.
        if facts.journal.note_attempt(version) {
            facts.save();
        }
    }

    /// Notes that the dataset was replaced by that of `entry`, and whether the served version `is_lost`.
    pub(crate) fn change_history(&self, entry: &LogEntry, is_lost: bool) {
        self.update(|facts| {
            facts.journal.keep_only(entry.named_versions());
            facts.shows_lost = is_lost;
        });
    }

    /// Blames `version` for a death until the result is dropped, whichever version is on probation.
    pub(crate) fn begin_load(self: &Arc<Self>, version: Version) -> Loading {
        self.update(|facts| facts.loading = Some(version));
        let neighbours = Arc::clone(&self.facts().neighbours);
        neighbours.begin_load();
        Loading(Arc::clone(self), neighbours)
    }

    /// Notes that a version that was refused is served after all.
    pub(crate) fn withdraw_refusal(&self, version: Version) {
        let is_refusal =
            |trouble: &mut Trouble| (trouble.version, trouble.kind) == (version, TroubleKind::Refused);
        let has_refused = self.facts().journal.trouble.as_mut().is_some_and(is_refusal);
        if has_refused {
            self.update(|facts| drop(facts.journal.trouble.take_if(is_refusal)));
        }
    }

    /// Notes that the program is about to see a version.
    pub(crate) fn expose(&self, dataset: DatasetId, version: Version) {
        self.update(|facts| {
            facts.journal.turn_to(dataset);
            facts.journal.begin_probation(version);
            facts.shows_lost = false;
        });
    }

    /// Notes trouble with a version of `dataset`.
    pub(crate) fn note(&self, dataset: DatasetId, trouble: Trouble) {
        self.update(|facts| {
            // The complaint would count against the new version with that number.
            if facts.shows_lost && trouble.kind == TroubleKind::Complained {
                return;
            }
            facts.journal.turn_to(dataset);
            facts.journal.note(trouble, facts.target);
        });
    }

    /// Notes the result of a refresh: the `served` version, the newest `entry` that was read, the `error`, the `pace`, and whether it delays the target.
    /// The entry was the tail at `confirmed_at`, which is long ago for a mirror that has stopped.
    pub(crate) fn observe(
        &self,
        served: Option<ManifestReference>,
        entry: Option<&LogEntry>,
        error: Option<&Error>,
        pace: Duration,
        is_paced: bool,
        confirmed_at: SystemTime,
    ) {
        let Identity { ring, place, .. } = &self.identity;
        let version = served.map_or(Version::NONE, |served| served.version);
        let attempt = served.map(|served| served.attempt);
        self.update(|facts| {
            if let Some(entry) = entry {
                let rollout = entry.rollout.as_ref().filter(|_| entry.is_on_trial(ring, *place));
                facts.trial = rollout.map(|rollout| rollout.stage().wait);
                facts.target = Some(self.identity.target(entry).version());
                facts.journal.turn_to(entry.dataset);
                facts.intervention.observe(entry, self.identity.target(entry), version);
                if facts.target == Some(version) {
                    facts.confirmed_at = Some(confirmed_at);
                }
            }
            facts.journal.begin_probation(version);
            facts.journal.trouble.take_if(|trouble| trouble.version < version);
            if (facts.version, facts.attempt) != (version, attempt) {
                facts.served_since = self.now();
            }
            let wait = facts.trial.filter(|_| facts.target == Some(version));
            facts.trial_ends = wait.map(|wait| facts.served_since.saturating_add(wait));
            facts.loading = None;
            facts.has_missed_object = error.is_some_and(|error| error.kind() == ErrorKind::NotFound);
            facts.version = version;
            facts.attempt = attempt;
            facts.pace = pace;
            facts.is_paced = is_paced;
            facts.last_error = error.map(Error::to_string);
        });
    }

    /// Notes the fields that the program reads. They travel with the next report, and cause none.
    pub(crate) fn set_named_fields(&self, named: NamedFields) {
        self.facts().named = Some(Arc::new(named));
    }

    /// Leaves the journal to the next process. The end counts as a death only during a panic, or if the remote program has died.
    pub(super) fn close(&self) {
        let mut facts = self.facts();
        let journal = if self.is_dying(facts.loading.is_some()) {
            facts.after_death()
        } else {
            facts.journal.acquitted()
        };
        facts.write(&journal);
        facts.slot = None;
    }

    pub(super) fn has_missed_object(&self) -> bool {
        self.facts().has_missed_object
    }

    /// Marks the journal as used.
    pub(crate) fn renew_journal(&self) {
        self.facts().slot.iter().for_each(Slot::renew);
    }

    /// Writes the journal again, because of an event in the process.
    pub(super) fn save(&self) {
        self.facts().save();
    }

    /// See [`Intervention::take`].
    pub(super) fn take_intervention(&self) -> (bool, bool) {
        self.facts().intervention.take()
    }

    /// Tells whether the consumer's ring is pinned at another version than it serves.
    pub(super) fn lacks_pin(&self) -> bool {
        self.facts().intervention.lacks_pin
    }

    /// Tells whether this is the consumer of `program`.
    pub(super) fn is_of(&self, program: &dyn RemoteProgram) -> bool {
        self.remote.as_ref().is_some_and(|remote| std::ptr::addr_eq(Arc::as_ptr(remote), program))
    }

    pub(super) fn is_dying(&self, is_loading: bool) -> bool {
        let death = self.remote.as_ref().and_then(|remote| remote.death());
        std::thread::panicking() || death.is_some_and(|death| is_loading || death == Death::Other)
    }

    /// Acquits each version that is served for long enough. Never returns.
    pub(super) async fn watch_probations(&self) {
        let mut changes = self.changes();
        loop {
            let left = self.facts().next_acquittal(self.now());
            tokio::select! {
                biased;
                _ = changes.changed() => (),
                () = self.environment.clock.sleep(left.unwrap_or_default()), if left.is_some() => self.update(|facts| {
                    if facts.probation_left(self.now()) == Some(Duration::ZERO) {
                        facts.journal.pass_probation();
                    }
                }),
            }
        }
    }

    /// Returns the current report, and the wait of the current stage if a rollout has reached the consumer.
    pub(super) fn report(
        &self,
        interval: Duration,
        checks_signatures: bool,
    ) -> (Report, Details, Option<Duration>) {
        let (Identity { name, host, pod, ring, place, part }, facts) = (self.identity.clone(), self.facts());
        let report = Report {
            name,
            host: super::parts::host_with(host, pod, part),
            ring,
            place,
            dataset: facts.journal.dataset,
            version: facts.version,
            trouble: facts.journal.trouble.clone(),
            last_error: facts.last_error.clone(),
            // Readers of reports give a consumer one interval to reach its target.
            interval: if facts.is_paced { interval.max(facts.pace) } else { interval },
            uptime: self.uptime(),
        };
        let trouble_attempt = report.trouble.as_ref().and_then(|Trouble { version, .. }| {
            facts.journal.attempt_of(*version).or(facts.attempt.filter(|_| *version == facts.version))
        });
        let pace = Some(facts.pace).filter(|pace| !pace.is_zero());
        let age = |at: SystemTime| self.environment.clock.now().duration_since(at).unwrap_or_default();
        let details = Details {
            checks_signatures: Some(checks_signatures),
            attempt: facts.attempt,
            trouble_attempt,
            unconfirmed: facts.confirmed_at.map_or(report.uptime, age),
            pace,
            named: facts.named.clone(),
        };
        (report, details, facts.trial)
    }

    pub(super) fn uptime(&self) -> Duration {
        self.now().saturating_sub(self.started)
    }

    /// Tells whether there is trouble with a version that may be the target.
    pub(super) fn has_trouble(&self) -> bool {
        let facts = self.facts();
        facts
            .journal
            .trouble
            .as_ref()
            .is_some_and(|trouble| facts.target.is_none_or(|target| target == trouble.version))
    }

    /// The name of the report. It depends on the host too, because hosts may start from copies of one state directory.
    pub(super) fn object(&self) -> ObjectName {
        ObjectName::Report(xxh3_64_with_seed(self.identity.host.as_bytes(), self.facts().journal.id))
    }

    pub(super) fn changes(&self) -> watch::Receiver<()> {
        self.changes.subscribe()
    }

    /// Changes the facts. The journal is written before this returns, because the process may die next.
    fn update(&self, change: impl FnOnce(&mut Facts)) {
        let mut facts = self.facts();
        let (on_probation, now) = (facts.journal.on_probation, self.now());
        change(&mut facts);
        if facts.journal.on_probation != on_probation {
            facts.probation_ends = now + PROBATION;
        }
        if facts.trial_ends.take_if(|end| *end <= now).is_some() {
            facts.journal.pass_trial();
        }
        facts.save();
        self.changes.send_replace(());
    }

    fn facts(&self) -> MutexGuard<'_, Facts> {
        self.facts.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn now(&self) -> Duration {
        self.environment.clock.monotonic()
    }
}

impl Facts {
    /// The rest of the probation of the served version.
    fn probation_left(&self, now: Duration) -> Option<Duration> {
        let is_on_probation = !self.version.is_none() && self.journal.on_probation == self.version;
        is_on_probation.then(|| self.probation_ends.saturating_sub(now))
    }

    /// The time until the served version passes its probation or its trial.
    fn next_acquittal(&self, now: Duration) -> Option<Duration> {
        self.probation_left(now).into_iter().chain(self.trial_ends.map(|end| end.saturating_sub(now))).min()
    }

    /// Writes the journal that the next process should find if this one died now.
    fn save(&mut self) {
        if self.slot.is_none() {
            return;
        }
        let is_bystander = self.loading.is_none() && self.neighbours.is_loading();
        let journal = if is_bystander { self.journal.acquitted() } else { self.after_death() };
        self.write(&journal);
    }

    fn after_death(&self) -> Journal {
        let mut journal = self.journal.clone();
        match (self.loading, self.trial_ends) {
            _ if process::is_ending() => return journal.acquitted(),
            (Some(version), _) => journal.die_loading(version),
            (None, Some(_)) => journal.die_on_trial(self.version),
            (None, None) => (),
        }
        journal
    }

    fn write(&mut self, journal: &Journal) {
        let bytes = journal.encode();
        if let Some(slot) = self.slot.as_ref().filter(|_| bytes != self.saved) {
            slot.write(&bytes).unwrap_or_else(|error| warn_of_journal(&error));
            self.saved = bytes;
        }
    }
}

/// The load of a version. Dropping it ends the blame, unless the program is dying.
pub(crate) struct Loading(Arc<Membership>, Arc<Neighbours>);

impl Drop for Loading {
    fn drop(&mut self) {
        if !self.0.is_dying(true) {
            self.0.update(|facts| facts.loading = None);
        }
        self.1.end_load();
    }
}

fn warn_of_journal(error: &impl std::fmt::Display) {
    tracing::warn!(%error, "the journal of this consumer cannot be written; a crash loop would not be detected");
}

/// Returns a number that changes when the executable of this process is replaced.
fn program() -> u64 {
    let file = std::env::current_exe().and_then(std::fs::metadata);
    file.map_or(0, |file| file.len().rotate_left(32) ^ file.modified().map_or(0, milliseconds))
}
