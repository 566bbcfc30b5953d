//! The check `reports`: judges a version by the reports of the consumers.

use std::time::SystemTime;

use super::Verdict;
use crate::fleet::{Details, Member, Report, with_successors};
use crate::log::{LogEntry, Place, Rollout, ring_label};
use crate::store::ObjectName;

/// The number of consumers that a message lists by name.
const NAMED: usize = 2;

/// The reports about the rollout of an entry.
pub(super) struct Reports<'a> {
    pub(super) entry: &'a LogEntry,
    pub(super) rollout: &'a Rollout,
    pub(super) members: &'a [(ObjectName, Member, Details)],
}

impl Reports<'_> {
    /// The consumers of the current ring that serve the version.
    pub(super) fn serving(&self) -> impl Iterator<Item = (ObjectName, &Member)> {
        self.by_version(true)
    }

    /// The live consumers of a named ring that lack the version.
    ///
    /// A share waits for none, because some host of a large fleet is always behind.
    pub(super) fn awaited(&self) -> impl Iterator<Item = (ObjectName, &Member)> {
        let (is_named, now) = (self.is_named_ring(), self.now());
        self.by_version(false).filter(move |(_, member)| is_named && !member.is_silent(now))
    }

    /// Returns the verdict if a consumer is awaited.
    pub(super) fn delay(&self) -> Option<Verdict> {
        let (names, version) = (names(self.awaited())?, self.rollout.version.version);
        Some(Verdict::Wait(format!(
            "version {version} has not reached {names}; look for a stopped mirror, a minimum refresh interval or a pin, or skip the ring with `hollowcast rollout promote`"
        )))
    }

    /// Returns the verdict if a consumer of a named ring may hang or have died of the version, and has no successor.
    ///
    /// `is_overdue` judges those that serve the version. Others may have hung while they loaded it, unless they were
    /// silent before its `first_report`.
    pub(super) fn absence(
        &self,
        first_report: SystemTime,
        is_overdue: impl Fn(&ObjectName) -> bool,
    ) -> Option<Verdict> {
        if !self.is_named_ring() {
            return None;
        }
        let now = self.now();
        let ring: Vec<_> = self.by_version(true).chain(self.by_version(false)).collect();
        let (members, serving) =
            (Vec::from_iter(ring.iter().map(|(_, member)| *member)), self.serving().count());
        let is_absent = |at: usize| {
            let (name, member) = &ring[at];
            if at < serving {
                is_overdue(name)
            } else {
                member.is_silent(now) && !member.is_silent(first_report)
            }
        };
        let replaced = with_successors(&members, now, is_absent);
        let names =
            names((0..ring.len()).filter(|at| is_absent(*at) && !replaced.contains(at)).map(|at| ring[at]))?;
        Some(Verdict::Wait(format!(
            "a report from {names} is overdue; if version {} has caused a hang or a crash, run `hollowcast rollout back`, or else skip the ring with `hollowcast rollout promote`",
            self.rollout.version.version
        )))
    }

    fn is_named_ring(&self) -> bool {
        Place::end_of(&self.rollout.stage().ring).is_none()
    }

    /// Names the consumers of the ring that would not have tried the version if the rollout advanced now.
    pub(super) fn skipped(&self) -> Option<String> {
        let now = self.now();
        let names = names(self.by_version(false).filter(|(_, member)| !member.is_gone(now)))?;
        let (ring, version) = (ring_label(&self.rollout.stage().ring), self.rollout.version.version);
        Some(format!("version {version} passed ring {ring} without a report of it from {names}"))
    }

    /// The time of the newest report, so that nobody falls silent while the store is down.
    fn now(&self) -> SystemTime {
        self.fleet().map(|member| member.written_at).max().unwrap_or(SystemTime::UNIX_EPOCH)
    }

    /// The consumers of the current ring that serve the version, or those that do not.
    fn by_version(&self, serves: bool) -> impl Iterator<Item = (ObjectName, &Member)> {
        let is_wanted = move |report: &Report, details: &Details| {
            self.is_of_dataset(report)
                && self.is_in_ring(report)
                && report.serves(details, &self.rollout.version) == serves
        };
        self.members
            .iter()
            .filter(move |(_, member, details)| is_wanted(&member.report, details))
            .map(|(name, member, _)| (*name, member))
    }

    /// Returns the verdict if a consumer objects, or if none serves the version.
    pub(super) fn hindrance(&self) -> Option<Verdict> {
        let silence = || self.serving().next().is_none().then(|| Verdict::Wait(self.silence()));
        self.trouble().map(Verdict::Back).or_else(silence)
    }

    /// Describes trouble with the version in any ring that has it, because harm can show after a ring's wait.
    fn trouble(&self) -> Option<String> {
        let version = self.rollout.version.version;
        self.members.iter().find_map(|(_, Member { report, .. }, details)| {
            let counts = self.is_of_dataset(report) && self.entry.is_on_trial(&report.ring, report.place);
            let trouble = report.trouble_with(details, &self.rollout.version).filter(|_| counts)?;
            Some(format!(
                "{} on {} {} version {version}: {}",
                report.name, report.host, trouble.kind, trouble.message
            ))
        })
    }

    /// Explains why no consumer of the ring serves the version.
    fn silence(&self) -> String {
        let target = self.entry.target(&self.rollout.stage().ring);
        let (ring, version) = (ring_label(&target.ring), self.rollout.version.version);
        let or_skip = "or skip the ring with `hollowcast rollout promote`";
        match self.fleet().count() {
            _ if target.version() != version => {
                format!("ring {ring} is pinned to version {}; unpin it, {or_skip}", target.version())
            }
            0 => {
                "no consumer reports; a consumer needs a name and permission to write below fleet/, and HOLLOWCAST_FLEET if it reads a mirror or the controller has that variable".to_owned()
            }
            _ if self.of_ring().any(|member| member.report.version == version) => format!(
                "ring {ring} serves another version {version}, from a lost history or a copy of the dataset; move its consumers to this URL"
            ),
            _ if self.of_ring().next().is_some() => {
                format!(
                    "no consumer of ring {ring} serves version {version} yet; `hollowcast fleet` lists them"
                )
            }
            size if Place::end_of(ring).is_some() => {
                format!("ring {ring} is empty in a fleet of {size}; plan a larger share, {or_skip}")
            }
            size => format!("ring {ring} is empty in a fleet of {size}; start a consumer in it, {or_skip}"),
        }
    }

    /// The consumers, without those of an earlier dataset of the same name.
    fn fleet(&self) -> impl Iterator<Item = &Member> {
        self.members.iter().map(|(_, member, _)| member).filter(|member| self.is_of_dataset(&member.report))
    }

    fn is_of_dataset(&self, report: &Report) -> bool {
        report.dataset.is_none_or(|id| id == self.entry.dataset)
    }

    fn of_ring(&self) -> impl Iterator<Item = &Member> {
        self.fleet().filter(|member| self.is_in_ring(&member.report))
    }

    fn is_in_ring(&self, report: &Report) -> bool {
        self.rollout.stage().contains(&self.entry.target_of(&report.ring, report.place).ring)
    }
}

/// Names the first consumers, and counts the others. Returns `None` if there are none.
fn names<'m>(members: impl Iterator<Item = (ObjectName, &'m Member)>) -> Option<String> {
    let mut reports = members.map(|(_, member)| &member.report);
    let first: Vec<_> =
        reports.by_ref().take(NAMED).map(|report| format!("{} on {}", report.name, report.host)).collect();
    match reports.count() {
        _ if first.is_empty() => None,
        0 => Some(first.join(" and ")),
        more => Some(format!("{} and {more} more", first.join(", "))),
    }
}
