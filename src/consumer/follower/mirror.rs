//! What a consumer of a mirror knows besides the log: the generation, and when the mirror last saw its source.

use std::time::SystemTime;

use super::Follower;
use crate::cache::ServedState;
use crate::identifiers::DatasetId;
use crate::log::{LogEntry, Reached, TailObject};
use crate::store::dataset::DatasetInternals;
use crate::workers;

/// A promotion skips at least this many entries, and leaves the tail object behind.
const PROMOTION: u64 = 1_000_000;

#[derive(Default)]
pub(super) struct Mirror {
    /// Whether the announced hint has named a tail object, as that of a mirror does.
    pub(super) is_hinted: bool,
    /// The time in that object, for a consumer that lists the log.
    confirmed_at: Option<SystemTime>,
    /// The generation that confirmed the current version, for a consumer over HTTP.
    generation: Option<u64>,
    /// Whether the mirror was stale at the last look.
    is_stale: bool,
}

impl Follower {
    /// Notes that the log has confirmed the current version. A mirror does so only as of its last look at its source.
    pub(super) fn confirm(&mut self) {
        let (now, reached) = (self.loader.dataset().environment().clock.now(), self.tail.reached());
        let mirrored = reached.map(|reached| reached.confirmed_at).or(self.mirror.confirmed_at);
        self.confirmed_at = mirrored.map_or(now, |time| time.min(now));
        self.mirror.generation = reached.and_then(|reached| reached.generation);
        let age = now.duration_since(self.confirmed_at).unwrap_or_default();
        let was_stale = std::mem::replace(&mut self.mirror.is_stale, age > TailObject::STALE);
        if self.mirror.is_stale && !was_stale {
            tracing::warn!(
                "the mirror {} is stale, and may lack versions and pins: it was last in sync with its source {} s ago",
                self.loader.dataset(),
                age.as_secs()
            );
        }
    }

    /// Reads when a mirror, whose listed tail is `entry`, last saw its source. After a failure, the known time stays.
    pub(super) async fn look_at_mirror(&mut self, entry: &LogEntry) {
        let Ok(bytes) = TailObject::find(self.loader.dataset()).await else { return };
        let object = bytes.as_ref().and_then(TailObject::decode);
        let object = object.filter(|object| entry.sequence.0.saturating_sub(object.sequence.0) < PROMOTION);
        self.mirror.is_hinted = object.is_some();
        self.mirror.confirmed_at = object.map(|object| object.confirmed_at);
    }

    /// Continues after the tail object that led to `record`.
    pub(super) fn resume_over_http(&mut self, record: &ServedState) {
        let directory = self.loader.segments().state_directory();
        let generation = directory.and_then(|directory| directory.read_generation(self.loader.dataset()));
        let ServedState { dataset, sequence, confirmed_at, .. } = *record;
        self.tail.continue_over_http(Reached {
            dataset,
            generation,
            sequence,
            confirmed_at,
            stated_at: confirmed_at,
        });
        self.mirror.generation = generation;
    }

    /// Records the generation beside the state. Without it, a restart could not tell a replaced log from a stale cache.
    pub(super) async fn record_generation(&self, id: DatasetId) {
        let directory = self.loader.segments().state_directory().cloned();
        let (Some(directory), Some(generation)) = (directory, self.mirror.generation) else { return };
        let dataset = self.loader.dataset().clone();
        // Records of other rings or types that are ahead of the new log would pass for its future.
        if directory.read_generation(&dataset).is_some_and(|recorded| recorded < generation) {
            let seen = self.position.seen();
            self.forget_records(id, move |record| record.sequence > seen).await;
        }
        if let Err(error) = workers::run(move || directory.write_generation(&dataset, generation)).await {
            tracing::warn!(%error, "the generation of the mirror cannot be recorded in the state directory");
        }
    }
}
