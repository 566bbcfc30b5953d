//! Switches a consumer from packed to plain rows, because its program has borrowed a record.
//!
//! Until the switch, each borrowing call unpacks the shard that it needs. Afterwards, every version has plain rows
//! before it is served.

use futures::FutureExt;

use super::Shared;
use super::follower::with_room;
use super::listener::Compacted;
use crate::error::Result;
use crate::workers;

impl Shared {
    /// The caller has the turn.
    pub(super) async fn switch_to_plain_rows(&self) -> Result<()> {
        with_room(&self.follower, &self.reaper, || self.try_switch().boxed()).await
    }

    async fn try_switch(&self) -> Result<()> {
        let (started, packed) = (self.environment.clock.monotonic(), self.state.load_full());
        let types = packed.packed_types();
        // Refreshes continue while the rows are written, and wait only until the result is opened again.
        let plain = self.compactor.loader.unpack(packed).await?;
        workers::run(move || plain.needed_segments().for_each(|segment| _ = segment.prefault())).await;
        let mut follower = self.follower.lock().await;
        follower.switch_to_plain_rows().await?;
        self.show(&follower);
        // Programs that keep the current state fetch it again after a compaction.
        if !types.is_empty() {
            let (version, elapsed) =
                (self.state.load().version(), self.environment.clock.monotonic().saturating_sub(started));
            let compacted = Compacted { version, types, elapsed };
            self.listeners.tell(|listener| listener.compacted(&compacted));
        }
        Ok(())
    }
}
