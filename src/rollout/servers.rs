//! The processes that a controller has seen serving the version on trial. Each has a wait of its own.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use super::Verdict;
use crate::fleet::Member;
use crate::log::{Stage, ring_label};
use crate::store::ObjectName;

/// A version is taken back if so many consumers in a row have vanished while they served it.
const LOST: usize = 3;
/// A consumer on trial reports four times in a wait. It has vanished if it is silent for half the wait, and this time.
const SILENCE: Duration = Duration::from_secs(2);

/// The consumers of one ring that serve the version, by the names of their reports.
#[derive(Default)]
pub(super) struct Servers(BTreeMap<ObjectName, Server>);

struct Server {
    /// The controller's monotonic time at which it first saw the process serve the version.
    since: Duration,
    /// The same for its latest report.
    heard_at: Duration,
    /// The store's time of these two reports.
    first: SystemTime,
    last: SystemTime,
    uptime: Duration,
    /// Whether the store still has its report. A report that someone has deleted comes back.
    is_listed: bool,
}

impl Servers {
    /// Notes the reports of those that serve the version now.
    pub(super) fn see<'m>(&mut self, serving: impl Iterator<Item = (ObjectName, &'m Member)>, now: Duration) {
        self.0.values_mut().for_each(|server| server.is_listed = false);
        for (name, Member { report, written_at }) in serving {
            // A restarted process continues the report of the one before.
            let known = self.0.get(&name).filter(|known| known.uptime <= report.uptime);
            let (since, first) = known.map_or((now, *written_at), |known| (known.since, known.first));
            let heard_at =
                known.filter(|known| known.last == *written_at).map_or(now, |known| known.heard_at);
            let server =
                Server { since, heard_at, first, last: *written_at, uptime: report.uptime, is_listed: true };
            self.0.insert(name, server);
        }
    }

    /// The monotonic time at which the wait began: that of the consumer which has served longest, and has not been outlived by others.
    pub(super) fn wait_began(&self, wait: Duration) -> Option<Duration> {
        let newest = self.listed().map(|server| server.last).max()?;
        self.listed().filter(|server| !server.has_vanished(newest, wait)).map(|server| server.since).min()
    }

    /// Judges the version by reports that were read after the monotonic time `asked`. `is_over` tells whether the wait had ended then.
    ///
    /// The last report of a consumer that hangs stays in the store, so only a report from the end of its wait counts.
    pub(super) fn verdict(&self, stage: &Stage, asked: Duration, is_over: bool) -> Verdict {
        let (wait, ring) = (stage.wait, ring_label(&stage.ring));
        if self.listed().any(|server| server.has_waited(wait, asked)) {
            Verdict::Proceed
        } else if self.lost_in_a_row(wait) >= LOST {
            Verdict::Back(format!(
                "the consumers of ring {ring} keep dying: {LOST} in a row have vanished before the end of the wait"
            ))
        } else if is_over {
            Verdict::Wait(format!("no consumer of ring {ring} has reported since the end of the wait"))
        } else {
            Verdict::Proceed
        }
    }

    /// Tells whether a consumer has neither served a whole wait of its own, nor reported since the monotonic time `end`
    /// of the ring's wait.
    pub(super) fn is_overdue(
        &self,
        name: &ObjectName,
        wait: Duration,
        end: Duration,
        asked: Duration,
    ) -> bool {
        self.0.get(name).is_some_and(|server| {
            server.is_listed && server.heard_at < end && !server.has_waited(wait, asked)
        })
    }

    /// The store's time of the first report of the version.
    pub(super) fn first_report(&self) -> Option<SystemTime> {
        self.0.values().map(|server| server.first).min()
    }

    /// Counts the processes that each started after the one before had vanished, and vanished before all living ones started.
    ///
    /// Old processes that fall silent together, as in an outage, thus count as one at most. One that leaves has deleted its report.
    fn lost_in_a_row(&self, wait: Duration) -> usize {
        let Some(newest) = self.listed().map(|server| server.last).max() else { return 0 };
        let (mut lost, living): (Vec<_>, Vec<_>) =
            self.listed().partition(|server| server.has_vanished(newest, wait));
        let oldest = living.iter().map(|server| server.started()).min();
        lost.retain(|server| Some(server.last) <= oldest);
        lost.sort_by_key(|server| server.last);
        let (mut count, mut end) = (0, None);
        for server in lost {
            if end < Some(server.started()) {
                (count, end) = (count + 1, Some(server.last));
            }
        }
        count
    }

    fn listed(&self) -> impl Iterator<Item = &Server> {
        self.0.values().filter(|server| server.is_listed)
    }
}

impl Server {
    /// Tells whether it has served the version for a whole wait at the monotonic time `at`.
    fn has_waited(&self, wait: Duration, at: Duration) -> bool {
        let served = self.last.duration_since(self.first).unwrap_or_default();
        served.min(self.uptime).min(at.saturating_sub(self.since)) >= wait
    }

    /// The store's time at which the process started.
    fn started(&self) -> SystemTime {
        self.last.checked_sub(self.uptime).unwrap_or(SystemTime::UNIX_EPOCH)
    }

    /// `newest` is the time of the newest report of the ring, so nobody vanishes while the store is down.
    fn has_vanished(&self, newest: SystemTime, wait: Duration) -> bool {
        newest.duration_since(self.last).is_ok_and(|silence| silence > wait / 2 + SILENCE)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::identifiers::Sequence;

    /// Counts the lost ones among processes with a single report each, given as its second and their uptime.
    fn lost(reports: [(u64, u64); 4]) -> usize {
        let servers = reports.map(|(second, uptime)| {
            let last = SystemTime::UNIX_EPOCH + Duration::from_secs(10_000 + second);
            let uptime = Duration::from_secs(uptime);
            let (since, heard_at) = Default::default();
            let server = Server { since, heard_at, first: last, last, uptime, is_listed: true };
            (ObjectName::LogEntry(Sequence(second)), server)
        });
        Servers(servers.into()).lost_in_a_row(Duration::from_secs(120))
    }

    #[test]
    fn old_processes_that_fall_silent_have_not_replaced_each_other() {
        assert_eq!(lost([(0, 1), (5, 1), (9, 1), (100, 1)]), 3);
        assert_eq!(lost([(0, 900), (5, 900), (9, 900), (100, 900)]), 0);
        assert_eq!(lost([(0, 900), (5, 900), (9, 900), (100, 1)]), 1);
    }
}
