//! Decides which packed tables get plain rows, and keep them in memory: those that a program keeps searching.
//!
//! Time passes in *rounds*, which the consumer ends about once a minute, so a search reads no clock.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, OnceLock};

use tokio::sync::Notify;

use super::PublishedRows;
use crate::cache::{CacheError, StateDirectory, unpacking_recipe};
use crate::error::{Error, ErrorKind, Result};
use crate::segment::Segment;
use crate::state::{State, Table};

/// A table gets plain rows at this number of searches. Unpacking costs more than a single one.
const STEADY_SEARCHES: u64 = 2;
/// The searches are forgotten after so many rounds without one.
const REMEMBERED_ROUNDS: u64 = 10;
/// After a lack of space, searches get no plain rows for so many rounds.
const PAUSED_ROUNDS: u64 = 5;

/// The recent searches of a table. Its later versions and its compactions share them.
#[derive(Debug, Default)]
pub(crate) struct Searches {
    count: AtomicU64,
    /// The number of rounds that have ended since the last search.
    idle_rounds: AtomicU64,
    /// The number of rounds that must end before the table gets plain rows again.
    paused_rounds: AtomicU64,
    /// Whether any code has iterated over the rows in this round.
    was_scanned: AtomicBool,
    /// Wakes the task that unpacks, in the process with this id. The child of a fork does not have that task.
    unpacker: OnceLock<(u32, Arc<Notify>)>,
}

impl Searches {
    #[inline]
    pub(in crate::state) fn note_scan(&self) {
        self.was_scanned.store(true, Relaxed);
    }

    pub(in crate::state) fn call_for_plain_rows(&self) -> bool {
        self.count.load(Relaxed) >= STEADY_SEARCHES && self.paused_rounds.load(Relaxed) == 0
    }

    /// Tells whether the plain rows are in use.
    fn are_recent(&self) -> bool {
        self.count.load(Relaxed) > 0 && self.idle_rounds.load(Relaxed) <= 1
    }

    /// Returns whether the rows were scanned in the round.
    fn end_round(&self) -> bool {
        if self.idle_rounds.fetch_add(1, Relaxed) >= REMEMBERED_ROUNDS {
            self.count.store(0, Relaxed);
        }
        let _ = self.paused_rounds.fetch_update(Relaxed, Relaxed, |rounds| rounds.checked_sub(1));
        self.was_scanned.swap(false, Relaxed)
    }
}

impl Table {
    /// Tells whether reading all rows in place would first unpack shards.
    #[doc(hidden)]
    #[must_use]
    pub fn lacks_plain_rows(&self) -> bool {
        self.shards_to_unpack().next().is_some()
    }

    /// Counts a search that reads all rows. A table that is searched again gets plain rows in the background.
    #[doc(hidden)]
    pub fn note_search(&self) {
        self.searches.count.fetch_add(1, Relaxed);
        self.searches.idle_rounds.store(0, Relaxed);
        if self.wants_plain_rows()
            && let Some((process, unpacker)) = self.searches.unpacker.get()
            && *process == std::process::id()
        {
            unpacker.notify_one();
        }
    }

    fn wants_plain_rows(&self) -> bool {
        self.searches.call_for_plain_rows() && self.lacks_plain_rows()
    }

    fn shards_to_unpack(&self) -> impl Iterator<Item = &PublishedRows> {
        self.published_shards().filter(|published| published.plain_if_present().is_none())
    }

    /// Fails unless `bytes` of plain rows leave room for the next deltas and the next base, which matter more.
    pub(in crate::state) fn expect_room_for_plain_rows(
        &self,
        bytes: u64,
        directory: &StateDirectory,
    ) -> Result<(), CacheError> {
        directory.expect_free(bytes + 2 * self.memory_bytes())
    }

    /// Unpacks the shards that no other process is unpacking. The next search asks for those again.
    fn unpack_shards(&self, directory: &StateDirectory, stopped: &impl Fn() -> bool) -> Result<()> {
        for published in self.shards_to_unpack() {
            published.reuse_plain()?;
        }
        for published in
            self.shards_to_unpack().take_while(|_| !stopped() && self.searches.call_for_plain_rows())
        {
            let missing = self.shards_to_unpack().map(PublishedRows::expected_bytes).sum();
            self.expect_room_for_plain_rows(missing, directory)?;
            let recipe = unpacking_recipe(published.packed_section().name());
            if let Some(_lock) = directory.try_lock_recipe(recipe) {
                published.unpack()?.map_err(|error| Error::new(ErrorKind::Corrupt, error.to_string()))?;
            }
        }
        Ok(())
    }
}

impl State {
    /// Lets searches wake `unpacker`. The tables of a new snapshot continue the searches of `earlier`.
    pub(crate) fn report_searches_to(&self, unpacker: &Arc<Notify>, earlier: Option<&Self>) {
        for table in &self.tables {
            let is_new = table.searches.unpacker.set((std::process::id(), Arc::clone(unpacker))).is_ok();
            if is_new && let Some(before) = earlier.and_then(|state| state.held(table.name())) {
                table.searches.count.store(before.searches.count.load(Relaxed), Relaxed);
                table.searches.idle_rounds.store(before.searches.idle_rounds.load(Relaxed), Relaxed);
            }
        }
    }

    /// Keeps searches from taking the space that a version or a compaction needs, for some minutes.
    pub(crate) fn pause_unpacking(&self) {
        for table in &self.tables {
            table.searches.paused_rounds.store(PAUSED_ROUNDS, Relaxed);
        }
    }

    /// Gives plain rows to the tables that the program keeps searching, until `stopped` returns true.
    pub(crate) fn unpack_searched(
        &self,
        directory: &StateDirectory,
        stopped: impl Fn() -> bool,
    ) -> Result<()> {
        // Reading a file that was truncated would end the process.
        let mut tables = self.tables.iter().filter(|table| table.wants_plain_rows() && self.is_intact());
        tables.try_for_each(|table| table.unpack_shards(directory, &stopped))
    }

    /// Returns the plain rows that are in use. If this `ends_round`, the scans of that round count too.
    pub(crate) fn plain_rows_in_use(&self, ends_round: bool) -> Vec<&Segment> {
        let mut segments = Vec::new();
        for table in &self.tables {
            let was_scanned = ends_round && table.searches.end_round();
            if was_scanned || table.searches.are_recent() {
                let plain = table.base.shards().iter().filter_map(|shard| shard.records.section_if_present());
                segments.extend(plain.map(|section| &**section.segment()));
            }
        }
        segments
    }
}
