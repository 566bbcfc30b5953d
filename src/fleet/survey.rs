//! The fleet for people: the age of each report, and the consumers that are stuck.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, SystemTime};

use bytes::Bytes;

use super::lag::{Lag, LagCheck};
use super::replacement::replaced;
use super::{Details, Fleet, Member, Report};
use crate::error::Result;
use crate::identifiers::Version;
use crate::log::LogEntry;
use crate::store::dataset::DatasetInternals;
use crate::store::objects::DatasetObjects;
use crate::store::{ObjectKind, ObjectName};

/// The consumers of a dataset at one time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Survey {
    /// The consumers: the stuck ones first, then by name and host.
    pub consumers: Vec<Standing>,
    /// Whether the ages go by the clock of this host, because this process may not write the object that tells the store's time.
    pub is_by_own_clock: bool,
}

/// A consumer, compared with the log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Standing {
    /// Its last report.
    pub report: Report,
    /// The age of that report.
    pub age: Duration,
    /// The version that it should serve.
    pub target: Version,
    /// The way in which it is stuck, if it is.
    pub stuck: Option<Stuck>,
}

/// A [`Standing`] with the further facts that `status` needs.
#[derive(Clone, Debug)]
pub struct Surveyed {
    /// The consumer.
    pub standing: Standing,
    /// Whether it is silent only because a deployment has replaced it.
    pub is_replaced: bool,
    /// Unlike [`Stuck::Silent`], this also holds for a consumer with trouble.
    pub(super) is_silent: bool,
    pub(super) details: Details,
}

impl Surveyed {
    /// Returns the shortest time between two of its versions; zero if it has no pace.
    #[must_use]
    pub fn pace(&self) -> Duration {
        self.details.pace.unwrap_or_default()
    }
}

/// The way in which a consumer is stuck, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Stuck {
    /// It refused its target, died of it, or complained about it.
    Trouble,
    /// Its report is half an interval overdue: it is frozen, cut off or dead.
    Silent,
    /// Its last refresh failed.
    Failing,
    /// When it reported, its version had not been its target for longer than its interval or pace. Or its version
    /// belongs to another history.
    Behind,
}

impl Survey {
    /// Counts the consumers that are stuck.
    #[must_use]
    pub fn stuck(&self) -> usize {
        self.consumers.iter().filter(|consumer| consumer.stuck.is_some()).count()
    }

    /// Counts the consumers of each version.
    #[must_use]
    pub fn versions(&self) -> BTreeMap<Version, usize> {
        let mut counts = BTreeMap::new();
        self.consumers.iter().for_each(|consumer| *counts.entry(consumer.report.version).or_default() += 1);
        counts
    }
}

impl Stuck {
    /// Returns `trouble`, `silent`, `failing` or `behind`.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Trouble => "trouble",
            Self::Silent => "silent",
            Self::Failing => "failing",
            Self::Behind => "behind",
        }
    }
}

impl Fleet {
    /// Compares the reports with `entry`, the tail of the log.
    ///
    /// A silent consumer is left out after a day, or if another one of its name has started on its host since.
    ///
    /// # Errors
    /// As [`Fleet::members`].
    pub async fn survey(&mut self, entry: &LogEntry) -> Result<Survey> {
        Ok(self.survey_with_checks(entry).await?.0)
    }

    /// Reads the reports about the dataset of `entry`.
    ///
    /// Those about an earlier dataset of its name count only in its own folder, because datasets can share another one.
    async fn members_of(&mut self, entry: &LogEntry) -> Result<Vec<(ObjectName, Member, Details)>> {
        let is_own_folder = self.home.url() == self.dataset.url();
        let mut members = self.named_members().await?;
        members.retain(|(_, member, _)| is_own_folder || member.report.dataset == Some(entry.dataset));
        Ok(members)
    }

    async fn with_lags<'m>(
        &mut self,
        members: &'m [(ObjectName, Member, Details)],
        entry: &LogEntry,
        now: SystemTime,
    ) -> Result<Vec<(&'m Member, &'m Details, Lag)>> {
        let mut check = LagCheck::new(&self.dataset, &mut self.lookback, entry);
        let mut compared = Vec::new();
        for (_, member, details) in members {
            let lag = Box::pin(check.of(member, details, now)).await?;
            if member.report.dataset == Some(entry.dataset) || lag != Lag::None {
                compared.push((member, details, lag));
            }
        }
        Ok(compared)
    }

    /// Reads the store's clock by writing an empty object, whose name sorts after all reports.
    async fn store_time(&self) -> Option<SystemTime> {
        self.home.put(&ObjectName::FleetTime, Bytes::new()).await.ok()?;
        let listed = self.home.list(ObjectKind::Fleet, Some(&ObjectName::Report(u64::MAX))).await.ok()?;
        Some(listed.first()?.modified)
    }
}

/// Methods of [`Fleet`] that only Hollowcast's own crates use.
pub trait FleetSurveys {
    /// As [`Fleet::survey`]. Also tells for each of its consumers whether it checks signatures; `None` if its report does not say.
    async fn survey_with_checks(&mut self, entry: &LogEntry) -> Result<(Survey, Vec<Option<bool>>)>;

    /// Returns the consumers of [`Fleet::survey`]. It writes nothing, so ages go by the clock of this host.
    async fn survey_by_own_clock(&mut self, entry: &LogEntry) -> Result<Vec<Surveyed>>;
}

impl FleetSurveys for Fleet {
    async fn survey_with_checks(&mut self, entry: &LogEntry) -> Result<(Survey, Vec<Option<bool>>)> {
        let members = self.members_of(entry).await?;
        let Some(newest) = members.iter().map(|(_, member, _)| member.written_at).max() else {
            return Ok((Survey { consumers: Vec::new(), is_by_own_clock: false }, Vec::new()));
        };
        let store_time = self.store_time().await;
        let now = store_time.unwrap_or_else(|| self.home.environment().clock.now()).max(newest);
        let compared = self.with_lags(&members, entry, now).await?;
        let (consumers, checks) = standings(&compared, &BTreeSet::new(), entry, now)
            .into_iter()
            .map(|each| (each.standing, each.details.checks_signatures))
            .unzip();
        Ok((Survey { consumers, is_by_own_clock: store_time.is_none() }, checks))
    }

    async fn survey_by_own_clock(&mut self, entry: &LogEntry) -> Result<Vec<Surveyed>> {
        let members = self.members_of(entry).await?;
        let times = members.iter().map(|(_, member, _)| member.written_at);
        let now = times.fold(self.home.environment().clock.now(), Ord::max);
        let compared = self.with_lags(&members, entry, now).await?;
        let members: Vec<_> = compared.iter().map(|(member, ..)| *member).collect();
        let replaced = Box::pin(replaced(&members, &self.dataset, entry, now)).await?;
        Ok(standings(&compared, &replaced, entry, now))
    }
}

/// `replaced` has indexes of `members`.
fn standings(
    members: &[(&Member, &Details, Lag)],
    replaced: &BTreeSet<usize>,
    entry: &LogEntry,
    now: SystemTime,
) -> Vec<Surveyed> {
    // The successor of a pod has another name.
    let mut last_starts = BTreeMap::new();
    for (member, ..) in members {
        let last = last_starts.entry((&member.report.name, member.report.host_without_pod())).or_default();
        *last = member.started_at().max(*last);
    }
    let present = members.iter().enumerate().filter_map(|(at, &(member, details, lag))| {
        let standing = Standing::of(member, details, lag, entry, now);
        let has_successor =
            last_starts[&(&member.report.name, member.report.host_without_pod())] > Some(member.written_at);
        let is_gone = member.is_gone(now) || has_successor && standing.stuck == Some(Stuck::Silent);
        (!is_gone).then(|| Surveyed {
            standing,
            is_replaced: replaced.contains(&at),
            is_silent: member.is_silent(now),
            details: details.clone(),
        })
    });
    let mut standings: Vec<_> = present.collect();
    standings.sort_by_cached_key(|Surveyed { standing: Standing { stuck, report, .. }, .. }| {
        (stuck.is_none(), *stuck, report.name.clone(), report.host.clone())
    });
    standings
}

impl Standing {
    fn of(member: &Member, details: &Details, lag: Lag, entry: &LogEntry, now: SystemTime) -> Self {
        let Member { report, written_at } = member;
        let age = now.duration_since(*written_at).unwrap_or_default();
        let manifest = entry.target_of(&report.ring, report.place).manifest;
        let target = manifest.map_or(Version::NONE, |manifest| manifest.version);
        let ways = [
            (
                Stuck::Trouble,
                manifest.is_some_and(|manifest| report.trouble_with(details, &manifest).is_some()),
            ),
            (Stuck::Silent, member.is_silent(now)),
            (Stuck::Failing, report.last_error.is_some()),
            (Stuck::Behind, lag != Lag::None),
        ];
        let stuck = ways.into_iter().find_map(|(way, applies)| applies.then_some(way));
        let mut report = report.clone();
        if lag == Lag::OtherHistory && report.last_error.is_none() {
            let version = report.version;
            report.last_error =
                Some(format!("its version {version} is from a lost history or a copy of the dataset"));
        }
        Self { report, age, target, stuck }
    }

    /// Returns the trouble with the target, or else the error of the last refresh, or else an earlier trouble.
    #[must_use]
    pub fn last_error(&self) -> Option<String> {
        let error = self.report.last_error.clone().filter(|_| self.stuck != Some(Stuck::Trouble));
        error.or_else(|| self.report.trouble.as_ref().map(ToString::to_string))
    }
}
