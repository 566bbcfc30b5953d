//! A controller counts the waits of a rollout, asks its checks, and appends the decisions.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures::FutureExt;
use futures::future::{BoxFuture, join_all};

use super::reports::Reports;
use super::servers::Servers;
use super::{Assessment, Check, Trial, Verdict};
use crate::announce::Bus;
use crate::error::Result;
use crate::fleet::{Details, Fleet, Member};
use crate::identifiers::Sequence;
use crate::loader::Chain;
use crate::log::{Announcer, Decide, Decision, Log, LogEntry, LogError, Plan, Rollout};
use crate::store::dataset::DatasetInternals;
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, ManifestReference, ObjectName};

/// The longest pause between two steps, each of which costs a LIST. Waits below 50 s get ten steps.
const LONGEST_PAUSE: Duration = Duration::from_secs(5);
/// Keeps a ring without a wait from causing a busy loop.
const SHORTEST_PAUSE: Duration = Duration::from_millis(100);
/// The longest time that a check may take, or the storing of an assessment.
/// A check that hangs must not keep the others from taking a version back.
const PATIENCE: Duration = Duration::from_secs(10);
/// A short wait is divided into so many steps.
const STEPS: u32 = 10;

/// Drives the rollouts of a dataset. Any number of controllers can run at the same time, and each can be killed at any time.
///
/// A controller counts waits on its own monotonic clock. A new one counts anew, so waits may get longer but never shorter.
pub struct Controller {
    log: Log,
    announcer: Announcer,
    fleet: Option<Fleet>,
    checks: BTreeMap<String, Box<dyn Check>>,
    interval: Duration,
    /// The pause that the last step asks for.
    pause: Duration,
    watch: Option<Watch>,
}

/// The result of [`Controller::step`].
#[derive(Clone, Debug)]
pub struct Step {
    /// The tail of the log after the step.
    pub entry: LogEntry,
    /// The controller's view of the rollout before its decision; `None` if no rollout was active.
    pub assessment: Option<Assessment>,
    /// The decision, if this controller's entry was the first.
    pub decision: Option<Decision>,
}

impl Step {
    /// Returns the assessment, unless this controller or another one has moved the rollout out of its ring since.
    #[must_use]
    pub fn undecided(&self) -> Option<&Assessment> {
        let Rollout { number, reached, .. } = *self.entry.active_rollout()?;
        self.assessment.as_ref().filter(|seen| (seen.rollout, seen.reached) == (number, reached))
    }
}

/// The memory of a controller about one ring of one rollout.
struct Watch {
    ring: (ManifestReference, Sequence, usize),
    /// The monotonic time of the first step.
    since: Duration,
    /// The monotonic time at which the wait began.
    waits_since: Option<Duration>,
    servers: Servers,
    /// The canaries that were seen without the version, and the monotonic time at which one of them last got it.
    awaited: BTreeSet<ObjectName>,
    arrived_at: Duration,
    /// See [`Reports::skipped`].
    skipped: Option<String>,
    stored: Option<Assessment>,
}

impl Controller {
    /// Creates a controller of `dataset`. The log shows `name` as the author of its decisions.
    #[must_use]
    pub fn new(dataset: &Dataset, name: impl Into<String>) -> Self {
        Self {
            log: Log::new(dataset.clone(), name),
            announcer: Announcer::new(dataset),
            fleet: None,
            checks: BTreeMap::new(),
            interval: LONGEST_PAUSE,
            pause: Duration::MAX,
            watch: None,
        }
    }

    /// Announces each decision through `bus`, so that its consumers follow at once.
    #[must_use]
    pub fn bus(mut self, bus: &(impl Bus + Clone + 'static)) -> Self {
        self.announcer.set_bus(bus.clone());
        self
    }

    /// Reads the reports of the consumers from `fleet`. Default: [`Fleet::open`].
    #[must_use]
    pub fn fleet(self, fleet: Fleet) -> Self {
        Self { fleet: Some(fleet), ..self }
    }

    /// Adds a check that plans can name. The check `reports` is built in.
    #[must_use]
    pub fn check(mut self, name: impl Into<String>, check: impl Check + 'static) -> Self {
        self.checks.insert(name.into(), Box::new(check));
        self
    }

    /// Sets the longest pause between two steps. Default: 5 s.
    #[must_use]
    pub fn interval(self, interval: Duration) -> Self {
        Self { interval, ..self }
    }

    /// Takes steps until the future is dropped. Errors are logged, and the step is repeated.
    pub async fn run(mut self) -> ! {
        loop {
            if let Err(error) = self.step().await {
                tracing::warn!(%error, "the rollouts of {} cannot be controlled", self.log.dataset());
            }
            self.pause().await;
        }
    }

    /// Waits until the next step is due.
    pub async fn pause(&self) {
        self.log.dataset().environment().clock.sleep(self.pause.min(self.interval)).await;
    }

    /// Reads the log, judges its active rollout, and appends a decision if one is due.
    ///
    /// # Errors
    /// `NotFound` if the dataset does not exist; any error of the log. Errors of checks are verdicts.
    pub fn step(&mut self) -> BoxFuture<'_, Result<Step>> {
        async move {
            self.pause = Duration::MAX;
            let entry = Chain::read(self.log.tail()).await?.entry().clone();
            let Some(rollout) = entry.active_rollout() else {
                return Ok(Step { entry, assessment: None, decision: None });
            };
            let mut watch = self.take_watch(rollout);
            let assessment = self.assess(&entry, rollout, &mut watch).await;
            let due = assessment.decision(rollout.state);
            let skipped = watch.skipped.take().filter(|_| matches!(due, Some((Decision::Advance, _))));
            self.log.set_remark(skipped.as_deref().unwrap_or_default());
            if due.is_none() {
                self.store(&assessment, &mut watch).await;
                self.pause = pause_after(&assessment, rollout.stage().wait);
            }
            self.watch = Some(watch);
            let (entry, decision) = match due {
                Some((decision, why)) => self.decide(&entry, decision, &why).await?,
                None => (entry, None),
            };
            if let (Some(Decision::Advance), Some(skipped)) = (decision, skipped) {
                tracing::warn!("{skipped}; see `hollowcast fleet`");
            }
            Ok(Step { entry, assessment: Some(assessment), decision })
        }
        .boxed()
    }

    fn take_watch(&mut self, rollout: &Rollout) -> Watch {
        let (ring, since) = ((rollout.version, rollout.number, rollout.reached), self.now());
        let waits_since = (!reads_reports(rollout)).then_some(since);
        let known = self.watch.take().filter(|watch| watch.ring == ring);
        known.unwrap_or(Watch {
            ring,
            since,
            waits_since,
            servers: Servers::default(),
            awaited: BTreeSet::new(),
            arrived_at: since,
            skipped: None,
            stored: None,
        })
    }

    async fn assess(&mut self, entry: &LogEntry, rollout: &Rollout, watch: &mut Watch) -> Assessment {
        // The time is taken first, so that no verdict from before the end of the wait advances the rollout.
        let asked = self.now();
        let mut verdicts = Vec::new();
        if reads_reports(rollout) {
            let verdict = match self.members().await {
                Ok(members) => watch.judge(&Reports { entry, rollout, members: &members }, asked, self.now()),
                Err(error) => Verdict::Wait(format!("the reports cannot be read: {error}")),
            };
            verdicts.push((Plan::REPORTS.to_owned(), verdict));
        }
        let waited = watch.waited(asked);
        let remaining = rollout.stage().wait.saturating_sub(waited);
        // A slow check must not delay the way back.
        if !matches!(verdicts[..], [(_, Verdict::Back(_))]) {
            let trial = Trial { dataset: self.log.dataset(), rollout, waited };
            let others = rollout.plan.checks().iter().filter(|name| *name != Plan::REPORTS);
            verdicts.extend(join_all(others.map(|name| self.ask(name, trial))).await);
        }
        Assessment {
            controller: self.log.writer().to_owned(),
            at: self.log.dataset().environment().clock.now(),
            rollout: rollout.number,
            reached: rollout.reached,
            remaining: watch.waits_since.map(|_| remaining),
            watched: self.now().saturating_sub(watch.since),
            verdicts,
        }
    }

    async fn members(&mut self) -> Result<Vec<(ObjectName, Member, Details)>> {
        let fleet = self.fleet.take().map_or_else(|| Fleet::open(self.log.dataset()), Ok)?;
        self.fleet.insert(fleet).named_members().await
    }

    async fn ask(&self, name: &str, trial: Trial<'_>) -> (String, Verdict) {
        let verdict = match self.checks.get(name) {
            None => Verdict::Wait(
                "the controller has no rollout gate of this name; add it to its configuration".to_owned(),
            ),
            Some(check) => {
                let verdict = self.in_time(check.judge(&trial)).await;
                verdict.unwrap_or_else(|| Verdict::Wait(format!("no answer in {PATIENCE:?}")))
            }
        };
        (name.to_owned(), verdict)
    }

    /// Returns the new tail, and the decision unless another one was first.
    async fn decide(
        &mut self,
        seen: &LogEntry,
        decision: Decision,
        why: &str,
    ) -> Result<(LogEntry, Option<Decision>)> {
        let decide = Decide::on(seen, decision, self.log.writer(), why)?;
        let decided = match self.log.append(&decide).await {
            Ok(appended) => {
                self.announcer.tell(self.log.tail()).await;
                (appended.tail, appended.entry.map(|_| decision))
            }
            Err(LogError::Rollout(_)) => (Chain::read(self.log.tail()).await?.entry().clone(), None),
            Err(error) => return Err(error.into()),
        };
        self.pause = Duration::ZERO;
        Ok(decided)
    }

    /// Stores an assessment for [`Status`](super::Status). A failure is only logged.
    async fn store(&self, assessment: &Assessment, watch: &mut Watch) {
        if watch.stored.as_ref().is_none_or(|stored| assessment.renews(stored)) {
            watch.stored = Some(assessment.clone());
            let reports_url = self.fleet.as_ref().map(|fleet| fleet.url_from(self.log.dataset()));
            let put = self
                .log
                .dataset()
                .put(&ObjectName::ControllerHint, assessment.encode(&reports_url.unwrap_or_default()));
            if let Some(Err(error)) = self.in_time(put).await {
                tracing::warn!(%error, "`rollout status` will not know of this controller");
            }
        }
    }

    async fn in_time<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        tokio::select! {
            biased;
            done = work => Some(done),
            () = self.log.dataset().environment().clock.sleep(PATIENCE) => None,
        }
    }

    fn now(&self) -> Duration {
        self.log.dataset().environment().clock.monotonic()
    }
}

impl Watch {
    /// Judges the reports that were read between `asked` and `now`. The wait is that of the process which has served the version longest,
    /// and begins again when another canary gets the version.
    fn judge(&mut self, reports: &Reports<'_>, asked: Duration, now: Duration) -> Verdict {
        let stage = reports.rollout.stage();
        self.servers.see(reports.serving(), now);
        for (name, _) in reports.serving() {
            if self.awaited.remove(&name) {
                self.arrived_at = now;
            }
        }
        self.awaited.extend(reports.awaited().map(|(name, _)| name));
        self.skipped = reports.skipped();
        self.waits_since = self.servers.wait_began(stage.wait).map(|began| began.max(self.arrived_at));
        let is_over = self.waited(asked) >= stage.wait;
        reports.hindrance().unwrap_or_else(|| {
            let delays = reports.delay().into_iter().chain(self.absence(reports, asked));
            delays.fold(self.servers.verdict(stage, asked, is_over), Ord::max)
        })
    }

    /// Returns the verdict if the wait is over, and a canary has not shown that it is still alive.
    fn absence(&self, reports: &Reports<'_>, asked: Duration) -> Option<Verdict> {
        let wait = reports.rollout.stage().wait;
        let end = self.waits_since?.checked_add(wait).filter(|end| *end <= asked)?;
        reports.absence(self.servers.first_report()?, |name| self.servers.is_overdue(name, wait, end, asked))
    }

    fn waited(&self, now: Duration) -> Duration {
        self.waits_since.map_or(Duration::ZERO, |since| now.saturating_sub(since))
    }
}

fn reads_reports(rollout: &Rollout) -> bool {
    rollout.plan.checks().iter().any(|name| name == Plan::REPORTS)
}

/// The pause grows with the wait, and while a rollout is stuck. It ends with the wait at the latest.
fn pause_after(assessment: &Assessment, wait: Duration) -> Duration {
    let pause = (wait.max(assessment.watched) / STEPS).max(SHORTEST_PAUSE);
    assessment
        .remaining
        .filter(|remaining| !remaining.is_zero())
        .map_or(pause, |remaining| remaining.min(pause))
}
