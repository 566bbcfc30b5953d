//! Finds out why a change has not reached the consumers. `hollowcast status` and the dataset's web page show the result.
//!
//! It only reads the store. It is no interface for other programs.

#![allow(missing_docs, clippy::must_use_candidate)]

mod consumers;
mod fields;
mod finding;
mod holds;
mod mirror;
mod producer;
mod publications;
mod retention;

use std::fmt::Display;
use std::time::{Duration, SystemTime};

use hollowcast::fleet::Fleet;
use hollowcast::internal::format::Manifest;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::log::{LogEntry, PublishOutcome};
use hollowcast::internal::prelude::*;
use hollowcast::{Dataset, Error, ErrorKind, Result};
use tokio::time::{Instant, timeout_at};

use crate::cold_start::{ColdStart, is_damage};
pub use consumers::{Consumers, Delayed, predates_pin};
pub use finding::{Finding, Note, Severity, Unchecked};
pub use holds::CONTROLLER_NOTICE;
pub use mirror::is_stale;
pub use retention::{backlog_text, period_text};

/// The state of a dataset, and what holds its versions back.
#[derive(Debug, Default)]
pub struct Diagnosis {
    /// The dataset as it is written in a command.
    pub url: String,
    /// How the runs of `publish` have ended; `None` if this store cannot tell.
    outcome: Option<PublishOutcome>,
    /// The tail of the log; `None` if it is damaged or not trusted.
    pub entry: Option<LogEntry>,
    pub newest: Option<Manifest>,
    /// The state of the producer as one word, and as a phrase.
    pub producer: Option<(&'static str, String)>,
    /// The age of the mirror, if the dataset is one.
    pub mirror: Option<String>,
    pub consumers: Option<Consumers>,
    /// The period that the dataset remembers.
    pub retention_period: Option<Duration>,
    /// The worst first.
    pub findings: Vec<Finding>,
    pub notes: Vec<Note>,
    pub unchecked: Vec<Unchecked>,
}

impl Diagnosis {
    /// Examines `dataset`, which the suggested commands call `url`. Checks that fail, or do not end by `deadline`, are listed as unchecked.
    ///
    /// # Errors
    /// Any error of reading the log, unless the log is damaged or not trusted.
    pub async fn read(dataset: &Dataset, fleet: &mut Fleet, url: String, deadline: Instant) -> Result<Self> {
        let mut found = Self { url, ..Self::default() };
        let entry = match until(deadline, Chain::open(dataset)).await {
            Ok(chain) => chain.entry().clone(),
            Err(error) if matches!(error.kind(), ErrorKind::Corrupt | ErrorKind::Untrusted) => {
                found.add_damage(dataset, "consumers refuse the log", &error);
                found.settle("everything else", Err("it depends on the log"));
                return Ok(found);
            }
            Err(error) => return Err(error),
        };
        let checked = until(deadline, found.check_newest(dataset, &entry)).await;
        found.settle("the newest version", checked);
        let checked = until(deadline, found.check_mirror(dataset)).await;
        found.settle("whether this is a stale mirror", checked);
        found.check_holds(&entry);
        found.check_old_holds(&entry);
        let checked = until(deadline, found.check_consumers(fleet, &entry)).await;
        found.settle("consumers", checked);
        if found.mirror.is_some() || dataset.is_web() {
            found.skip(
                "newer versions, producer, refusals and controller",
                "only the mirror's source has them",
            );
        } else {
            Box::pin(found.check_source(dataset, &entry, deadline)).await;
        }
        // A note changes no verdict, and so its failure does not either.
        if found.consumers.is_some()
            && let Err(error) = until(deadline, found.check_fields(dataset, fleet, &entry)).await
        {
            found.skip("the fields that consumers read", error);
        }
        if dataset.ignores_signatures() {
            found.skip("signatures", "set HOLLOWCAST_TRUST to the trust file of the consumers");
        }
        Ok(Self { entry: Some(entry), ..found })
    }

    /// Returns what an earlier `entry` tells, for a store that fails with `error`.
    pub fn without_store(entry: Option<&LogEntry>, url: String, error: impl Display) -> Self {
        let mut found = Self { url, entry: entry.cloned(), ..Self::default() };
        if let Some(entry) = entry {
            found.check_holds(entry);
        }
        found.settle("the store", Err(error));
        found
    }

    /// Returns the time of the newest version, by the producer's clock.
    pub fn published_at(&self) -> Option<SystemTime> {
        SystemTime::UNIX_EPOCH.checked_add(Duration::from_millis(self.newest.as_ref()?.created_at_ms))
    }

    /// Adds a finding if the newest version is older than `limit`.
    pub fn check_age(&mut self, limit: Duration) {
        if let Some(at) = self.published_at().filter(|at| age(*at) > limit) {
            let text =
                format!("nothing has been published for {}; check the job that publishes", age_text(at));
            self.add("too_old", Severity::Problem, text, self.command("log"));
        }
    }

    async fn check_source(&mut self, dataset: &Dataset, entry: &LogEntry, deadline: Instant) {
        let checked = until(deadline, self.check_producer(dataset, entry)).await;
        self.settle("the producer", checked);
        let checked = until(deadline, self.check_source_state(dataset, entry)).await;
        self.settle("the producer's source", checked);
        let checked = until(deadline, self.check_refusals(dataset, entry)).await;
        self.settle("refusals", checked);
        let checked = until(deadline, self.check_last_run(dataset, entry)).await;
        self.settle("the last run of `publish`", checked);
        let checked = until(deadline, self.check_controller(dataset, entry)).await;
        self.settle("the rollout's controller", checked);
        let checked = until(deadline, self.check_files(dataset)).await;
        self.settle("the stored files", checked);
        let checked = until(deadline, self.check_rules(dataset)).await;
        self.settle("the stored rules", checked);
        if let Err(error) = until(deadline, self.check_history(dataset, entry)).await {
            self.skip("the length of the history", error);
        }
    }

    async fn check_newest(&mut self, dataset: &Dataset, entry: &LogEntry) -> Result<()> {
        let Some(newest) = &entry.latest else {
            self.add("empty", Severity::Problem, "no version has been published yet", self.command("log"));
            return Ok(());
        };
        self.newest = Some(Chain::at(dataset, entry.clone()).manifest(newest).await?);
        Ok(())
    }

    async fn check_files(&mut self, dataset: &Dataset) -> Result<()> {
        self.judge_files(dataset, ColdStart::try_served(dataset).await.is_sampled)
    }

    fn judge_files(&mut self, dataset: &Dataset, is_sampled: Result<bool>) -> Result<()> {
        match is_sampled {
            Ok(false) => {}
            Ok(true) => self.skip("the content of large files", "`hollowcast verify` reads all of it"),
            Err(error) if is_damage(&error) => self.add_damage(dataset, "new consumers cannot start", &error),
            Err(error) => return Err(error),
        }
        Ok(())
    }

    fn add_damage(&mut self, dataset: &Dataset, effect: &str, error: &Error) {
        let (kind, verb) = match error.kind() {
            ErrorKind::Untrusted => ("untrusted", "log"),
            _ => ("damaged", "verify"),
        };
        // Both commands list the store, which a web server cannot do.
        let next = self.command(if dataset.is_web() { "check --read-only" } else { verb });
        self.add(kind, Severity::Damage, format!("{effect}: {error}"), next);
    }

    fn command(&self, verb: &str) -> String {
        format!("hollowcast {verb} {}", self.url)
    }
}

/// Runs `work` until `deadline`.
pub fn until<T>(deadline: Instant, work: impl Future<Output = Result<T>>) -> impl Future<Output = Result<T>> {
    let work = timeout_at(deadline, Box::pin(work));
    async {
        work.await
            .unwrap_or_else(|_| Err(Error::new(ErrorKind::Unavailable, "the store did not answer in time")))
    }
}

fn age(then: SystemTime) -> Duration {
    then.elapsed().unwrap_or_default()
}

/// Returns the time since `then`: in seconds, or from two minutes on in whole minutes.
pub fn age_text(then: SystemTime) -> String {
    time_text(age(then))
}

fn time_text(time: Duration) -> String {
    match time.as_secs() {
        seconds @ ..120 => format!("{seconds} s"),
        seconds => humantime::format_duration(Duration::from_secs(seconds / 60 * 60)).to_string(),
    }
}
