//! Finds the silent consumers that a deployment has replaced.
//!
//! Many programs end without deleting their report, and their successors start on other hosts. No report names a
//! predecessor, so the times of starts and of last reports have to tell.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use super::{Member, Report};
use crate::error::Result;
use crate::log::{LogEntry, LogSearch};
use crate::store::Dataset;

/// In a rolling update, a successor may start this long before the last report of its predecessor.
const OVERLAP: Duration = Duration::from_mins(15);
/// Consumers whose last reports are closer than this have ended together, so neither has replaced the other.
const TOGETHER: Duration = Duration::from_secs(60);
/// The most log entries that are read to find pins and take-backs that have ended.
const LOG_READS: usize = 64;

/// Returns the indexes of the `members` that were replaced, and whose silence is no cause for concern.
pub(super) async fn replaced(
    members: &[&Member],
    dataset: &Dataset,
    tail: &LogEntry,
    now: SystemTime,
) -> Result<BTreeSet<usize>> {
    let mut replaced = with_successors(members, now, |at| members[at].is_silent(now));
    replaced.retain(|at| members[*at].report.trouble.is_none());
    let Some(oldest) = replaced.iter().map(|at| members[*at].report.version).min() else {
        return Ok(replaced);
    };
    let mut search = LogSearch::new(dataset, tail);
    let before = search.last_before(tail.sequence, |entry| entry.latest_version() >= oldest).await?;
    let commit = search.first_from(before.map_or(1, |before| before.sequence.0 + 1)).await?;
    let history = search.around_interventions(commit, LOG_READS).await?;
    // Bad data may have ended such a consumer, and one that is only cut off still serves it.
    replaced.retain(|at| !is_withdrawn(&members[*at].report, &history));
    Ok(replaced)
}

/// Gives each silent member a successor of the same name, ring and part, as long as there are any.
///
/// A successor may be silent itself, after a further deployment.
pub(crate) fn with_successors(
    members: &[&Member],
    now: SystemTime,
    is_silent: impl Fn(usize) -> bool,
) -> BTreeSet<usize> {
    let (mut replaced, mut successors) = (BTreeSet::new(), BTreeSet::new());
    // A restart on the same host accounts for its own predecessor, and so for no other.
    for is_by_host in [true, false] {
        let mut groups = BTreeMap::<_, Vec<usize>>::new();
        for (at, Member { report, .. }) in
            members.iter().enumerate().filter(|(_, member)| !member.is_gone(now))
        {
            let host = is_by_host.then(|| report.host_without_pod());
            groups.entry((&report.name, &report.ring, report.part(), host)).or_default().push(at);
        }
        for mut group in groups.into_values() {
            group.sort_by_key(|at| Reverse(members[*at].started_at()));
            let mut newcomers: VecDeque<_> =
                group.iter().copied().filter(|at| !successors.contains(at)).collect();
            group.retain(|at| is_silent(*at) && !replaced.contains(at));
            // The last one to fall silent has the fewest candidates.
            group.sort_by_key(|at| Reverse(earliest_successor(members[*at])));
            for old in group {
                let place = newcomers
                    .iter()
                    .take_while(|new| members[**new].started_at() > earliest_successor(members[old]))
                    .position(|new| has_served_after(members[*new], members[old]));
                if let Some(successor) = place.and_then(|place| newcomers.remove(place)) {
                    successors.insert(successor);
                    replaced.insert(old);
                }
            }
        }
    }
    replaced
}

/// Returns the time after which a successor has started. One that ran beside `old` for most of its life is a replica.
fn earliest_successor(old: &Member) -> Option<SystemTime> {
    old.written_at.checked_sub(OVERLAP.min(old.report.uptime / 2))
}

fn has_served_after(new: &Member, old: &Member) -> bool {
    !new.report.version.is_none() && new.written_at > old.written_at + TOGETHER.min(old.report.interval)
}

/// Tells whether a pin or a take-back has sent the ring of a consumer below its version, which it did not get again.
fn is_withdrawn(report: &Report, history: &[Arc<LogEntry>]) -> bool {
    let targets: Vec<_> =
        history.iter().map(|entry| entry.target_of(&report.ring, report.place).version()).collect();
    let last_served = targets.iter().rposition(|target| *target == report.version);
    let reached = last_served.or_else(|| targets.iter().position(|target| *target > report.version));
    targets[reached.unwrap_or(0)..].iter().any(|target| *target < report.version)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::identifiers::Version;
    use crate::log::Place;

    const NOW: u64 = 600;

    fn minute(number: u64) -> SystemTime {
        SystemTime::UNIX_EPOCH + Duration::from_secs(60 * number)
    }

    /// A consumer with the minutes of its start and of its last report.
    fn member(host: &str, start: u64, last_report: u64) -> Member {
        let report = Report {
            name: "shop".to_owned(),
            host: host.to_owned(),
            ring: String::new(),
            place: Place(0),
            dataset: None,
            version: Version(1),
            trouble: None,
            last_error: None,
            interval: Duration::from_secs(300),
            uptime: Duration::from_secs(60 * (last_report - start)),
        };
        Member { report, written_at: minute(last_report) }
    }

    fn replaced_among(members: &[Member]) -> Vec<usize> {
        let is_silent = |at: usize| members[at].is_silent(minute(NOW));
        Vec::from_iter(with_successors(&Vec::from_iter(members), minute(NOW), is_silent))
    }

    #[test]
    fn a_successor_may_overlap_but_a_replica_is_none() {
        assert_eq!(replaced_among(&[member("a", 0, 100), member("b", 95, NOW)]), [0]);
        assert!(replaced_among(&[member("a", 0, 100), member("b", 60, NOW)]).is_empty());
        assert!(replaced_among(&[member("a", 0, 10), member("b", 1, NOW)]).is_empty());
    }

    #[test]
    fn each_newcomer_accounts_for_one() {
        assert_eq!(replaced_among(&[member("a", 0, 100), member("b", 0, 103), member("c", 105, NOW)]), [1]);
        assert_eq!(replaced_among(&[member("a", 0, 100), member("b", 0, 103), member("a", 105, NOW)]), [0]);
    }

    #[test]
    fn a_successor_counts_after_the_next_deployment() {
        assert_eq!(
            replaced_among(&[member("a", 0, 100), member("b", 101, 200), member("c", 201, NOW)]),
            [0, 1]
        );
    }

    #[test]
    fn a_successor_serves_the_same_program_ring_and_part() {
        let differences: [fn(&mut Report); 4] = [
            |report| report.name.push('s'),
            |report| report.ring.push_str("canary"),
            |report| report.host.push_str(" (part 1/2)"),
            |report| report.version = Version::NONE,
        ];
        for differ in differences {
            let mut other = member("b", 101, NOW);
            differ(&mut other.report);
            assert!(replaced_among(&[member("a", 0, 100), other]).is_empty());
        }
    }
}
