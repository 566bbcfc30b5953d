//! Deletes old reports of consumers in a mirror, in which retention cannot run.

use std::time::Duration;

use crate::error::Result;
use crate::fleet::Fleet;
use crate::identifiers::Version;
use crate::log::{LogEntry, TailObject};
use crate::store::Dataset;
use crate::store::dataset::DatasetInternals;

/// The time between two sweeps, as for the retention of a producer service.
const INTERVAL: Duration = Duration::from_secs(3600);

/// Remembers the last sweep of the reports.
#[derive(Default)]
pub(super) struct ReportSweeper {
    /// Its monotonic time, and the floor then.
    last: Option<(Duration, Version)>,
}

impl ReportSweeper {
    /// Sweeps once an hour, and after retention at the source, because reports can quote the deleted records.
    ///
    /// A failure is only logged: the right to delete reports may belong to consumers alone.
    pub(super) async fn sweep_if_due(&mut self, mirror: &Dataset, tail: &LogEntry) {
        let now = mirror.environment().clock.monotonic();
        let is_due =
            self.last.is_none_or(|(at, floor)| now.saturating_sub(at) >= INTERVAL || floor < tail.floor);
        if !is_due {
            return;
        }
        self.last = Some((now, tail.floor));
        if let Err(error) = sweep(mirror, tail.floor).await {
            tracing::warn!(%error, "the reports of consumers that are gone cannot be deleted in {mirror}");
        }
    }
}

async fn sweep(mirror: &Dataset, floor: Version) -> Result<()> {
    // Each round writes this object, so it tells the store's time even if no consumer reports here any more.
    let now = mirror.written_at(&mirror.path_of(TailObject::NAME)).await?;
    Fleet::inside(mirror).sweep(floor, Some(now)).await
}
