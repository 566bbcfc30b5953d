//! Decides whether a consumer is behind its ring.

use std::time::SystemTime;

use super::{Details, Member};
use crate::error::Result;
use crate::identifiers::Version;
use crate::log::{LogEntry, Lookback, Marker, Role, Tail};
use crate::store::Dataset;
use crate::store::web::WebDataset;

/// How the version in a report relates to the target of the consumer's ring.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lag {
    /// It is the target, or the consumer still had time to reach the target when it reported.
    None,
    /// When the consumer reported, the version had not been the target for longer than its interval or pace.
    Behind,
    /// The log has no such version: it is from a lost history or a copy of the dataset.
    OtherHistory,
}

/// Compares the reports of one survey with the log.
pub(super) struct LagCheck<'a> {
    dataset: &'a Dataset,
    lookback: &'a mut Lookback,
    /// The tail of the log, which was read before the reports.
    entry: &'a LogEntry,
    /// The newest version after the reports were read, and whether the dataset is a mirror, once that is needed.
    newest: Option<(Version, bool)>,
}

impl<'a> LagCheck<'a> {
    pub(super) fn new(dataset: &'a Dataset, lookback: &'a mut Lookback, entry: &'a LogEntry) -> Self {
        Self { dataset, lookback, entry, newest: None }
    }

    /// Compares a report with the log. A consumer that is silent at `now`, or failing, costs no request.
    pub(super) async fn of(&mut self, member: &Member, details: &Details, now: SystemTime) -> Result<Lag> {
        let (Member { report, written_at }, entry) = (member, self.entry);
        let target = |entry: &LogEntry| entry.target_of(&report.ring, report.place).manifest;
        let is_target = |entry: &LogEntry| target(entry).is_some_and(|found| report.serves(details, &found));
        let is_of_dataset = report.dataset == Some(entry.dataset);
        if is_of_dataset && report.version == entry.target_of(&report.ring, report.place).version() {
            let is_same = report.version.is_none() || is_target(entry);
            return Ok(if is_same { Lag::None } else { Lag::OtherHistory });
        }
        let allowed = report.interval.max(details.pace.unwrap_or_default());
        let Some(since) = written_at.checked_sub(allowed) else { return Ok(Lag::None) };
        if member.is_silent(now) || is_of_dataset && report.last_error.is_some() {
            return Ok(Lag::None);
        }
        if !is_of_dataset {
            // The dataset was created again, and the consumer has had its time to notice that.
            let is_new = self.lookback.any_since(entry, since, |entry| entry.latest.is_none()).await?;
            return Ok(if is_new == Some(true) { Lag::None } else { Lag::OtherHistory });
        }
        if report.version > entry.latest_version() {
            return Ok(match self.newest().await? {
                (newest, _) if report.version <= newest => Lag::None,
                (_, false) => Lag::OtherHistory,
                // The consumer may read the source, which is ahead of this mirror.
                (_, true) if entry.at < since => Lag::Behind,
                (_, true) => Lag::None,
            });
        }
        let was_current = |entry: &LogEntry| is_target(entry) || entry.latest_version() < report.version;
        let is_behind = match self.lookback.any_since(entry, since, was_current).await? {
            Some(was_current) => !was_current,
            None => details.unconfirmed > allowed,
        };
        Ok(if is_behind { Lag::Behind } else { Lag::None })
    }

    async fn newest(&mut self) -> Result<(Version, bool)> {
        if let Some(known) = self.newest {
            return Ok(known);
        }
        let mut tail = Tail::new(self.dataset.clone());
        let version = tail.find().await?.map_or(self.entry, |found| &found.entry).latest_version();
        let is_mirror = self.dataset.is_web()
            || Marker::read(self.dataset).await?.is_some_and(|marker| marker.role != Role::Promoted);
        Ok(*self.newest.insert((version, is_mirror)))
    }
}
