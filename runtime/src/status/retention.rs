//! Notes on the history: pins that keep retention from working, and versions that nobody deletes.

use std::time::Duration;

use hollowcast::internal::log::LogEntry;
use hollowcast::internal::retention::{Backlog, StoredPolicy};
use hollowcast::{Dataset, ErrorKind, Result, RetentionPolicy};
use hollowcast_records::internal::describe::holds::{DEFAULT_RING, held_elsewhere, reason_text};

use super::{Diagnosis, Severity};

const NO_PERIOD: &str = "the service deletes no versions, because no retention period is stated and the default would delete many; \
                         set retention.max_age, or run `hollowcast retain` once with --max-age";

/// Says that retention has much to delete.
pub fn backlog_text(backlog: Backlog) -> String {
    format!(
        "retention does not seem to run: it would delete at least {} of the {} stored versions; schedule \
         `hollowcast retain`, with --max-age if you need a longer history",
        backlog.deletable, backlog.stored
    )
}

/// Writes a retention period as people state it: whole days are `90d`, and not months with a remainder.
pub fn period_text(period: Duration) -> String {
    const DAY_MS: u128 = 24 * 60 * 60 * 1000;
    match period.as_millis() {
        length @ 1.. if length.is_multiple_of(DAY_MS) => format!("{}d", length / DAY_MS),
        _ => humantime::format_duration(period).to_string(),
    }
}

impl Diagnosis {
    /// Names the holds that are further back than the versions which retention keeps in any case.
    pub(super) fn check_old_holds(&mut self, entry: &LogEntry) {
        for (target, hold) in held_elsewhere(entry) {
            let version = target.version();
            let later = entry.latest_version().0.saturating_sub(version.0);
            // Other holds apply to all rings together.
            let is_own = target.is_pinned() || target.ring == DEFAULT_RING;
            if !is_own || later < RetentionPolicy::default().versions {
                continue;
            }
            let who = match target.ring.as_str() {
                DEFAULT_RING => "the default ring".to_owned(),
                ring => format!("ring {ring}"),
            };
            let text = format!(
                "{who} is {} at version {version}, so retention can delete none of the {later} later versions; \
                 release the ring, or pin it to a newer version",
                reason_text(hold.reason)
            );
            self.note("pin_blocks_retention", text, self.command("rollout status"));
        }
    }

    pub(super) async fn check_history(&mut self, dataset: &Dataset, entry: &LogEntry) -> Result<()> {
        let waits = match StoredPolicy::read(dataset, entry.dataset).await {
            Err(error) if error.kind() == ErrorKind::Corrupt => Some(error.to_string()),
            stored => {
                let stored = stored?.unwrap_or_default();
                self.retention_period = stored.max_age;
                stored.awaits_period.then(|| NO_PERIOD.to_owned())
            }
        };
        if let Some(text) = waits {
            self.add("retention_unset", Severity::Problem, text, self.command("retain --dry-run"));
        } else if let Some(backlog) = Backlog::find(dataset, entry).await? {
            self.note("retention_due", backlog_text(backlog), self.command("retain --dry-run"));
        }
        Ok(())
    }
}
