//! Searches the entries that were the tail after a given time.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::SystemTime;

use futures::future::try_join_all;

use super::entry::LogEntry;
use crate::identifiers::Sequence;
use crate::store::objects::DatasetObjects;
use crate::store::web::WebDataset;
use crate::store::{Dataset, ObjectKind, ObjectName, REQUESTS, StoreError};

/// The number of entries that are listed first. They fit one page of a listing.
const FIRST_REACH: u64 = 1000;
/// Each further listing goes so many times further back.
const GROWTH: u64 = 16;
/// The number of entries that are kept for the next search.
const KEPT: usize = 8192;

/// Searches the recent past of a log, for people. Times are those of the writers, and signatures are not checked.
///
/// The log is never listed further back than necessary, and entries that were read are kept for later searches.
#[derive(Clone, Debug)]
pub struct Lookback {
    dataset: Dataset,
    /// The tail of the last search.
    tail: Option<LogEntry>,
    /// How many entries before that tail the last listing began.
    reach: u64,
    /// The stored entries before that tail, in ascending order.
    listed: Vec<Sequence>,
    known: BTreeMap<Sequence, Arc<LogEntry>>,
}

impl Lookback {
    /// Prepares to search the log of `dataset`.
    #[must_use]
    pub fn new(dataset: &Dataset) -> Self {
        Self { dataset: dataset.clone(), tail: None, reach: 0, listed: Vec::new(), known: BTreeMap::new() }
    }

    /// Tells whether an entry up to `tail` is wanted that was the tail at `time` or later.
    ///
    /// Returns `None` if the log does not tell: retention has deleted the entries of that time, or a web server has
    /// only the tail. Costs no request if the tail is older than `time`.
    ///
    /// # Errors
    /// Any error of the store.
    pub async fn any_since(
        &mut self,
        tail: &LogEntry,
        time: SystemTime,
        is_wanted: impl Fn(&LogEntry) -> bool,
    ) -> Result<Option<bool>, StoreError> {
        if tail.at <= time || is_wanted(tail) {
            return Ok(Some(is_wanted(tail)));
        }
        if self.dataset.is_web() {
            return Ok(None);
        }
        self.turn_to(tail);
        let reaches_back = self.list_back_to(time, tail.sequence).await?;
        // The bisection ends at the entry that was the tail at that time. Mostly it meets a wanted one earlier.
        let (mut low, mut high) = (0, self.listed.len());
        while high - low > 1 {
            let middle = low.midpoint(high);
            match self.entry(self.listed[middle]).await? {
                Some(entry) if entry.at <= time => low = middle,
                Some(entry) if is_wanted(&entry) => return Ok(Some(true)),
                _ => high = middle,
            }
        }
        let rest = self.listed[low..].to_vec();
        for numbers in rest.chunks(REQUESTS) {
            if self.entries(numbers).await?.iter().any(|entry| is_wanted(entry)) {
                return Ok(Some(true));
            }
        }
        Ok(reaches_back.then_some(false))
    }

    /// Forgets what does not hold for `tail`.
    fn turn_to(&mut self, tail: &LogEntry) {
        if self.tail.as_ref().is_some_and(|known| known.nonce == tail.nonce) {
            return;
        }
        // After a restore, other entries have the same numbers.
        if self.tail.as_ref().and_then(|known| known.shares_history(tail)) != Some(true) {
            self.known.clear();
        }
        while self.known.len() > KEPT {
            self.known.pop_first();
        }
        (self.tail, self.reach, self.listed) = (Some(tail.clone()), 0, Vec::new());
    }

    /// Lists the log from `time` on. Returns `false` if the entries of that time were deleted.
    async fn list_back_to(&mut self, time: SystemTime, tail: Sequence) -> Result<bool, StoreError> {
        loop {
            if let Some(first) = self.listed.first().copied()
                && (first == Sequence(1) || self.entry(first).await?.is_some_and(|entry| entry.at <= time))
            {
                return Ok(true);
            }
            if self.reach >= tail.0 {
                return Ok(false);
            }
            let reach = self.reach.saturating_mul(GROWTH).max(FIRST_REACH);
            let after = tail.0.checked_sub(reach).map(|number| ObjectName::LogEntry(Sequence(number)));
            let objects = self.dataset.list(ObjectKind::Log, after.as_ref()).await?;
            let numbers = objects.into_iter().filter_map(|object| match object.name {
                ObjectName::LogEntry(number) if number < tail => Some(number),
                _ => None,
            });
            (self.reach, self.listed) = (reach, numbers.collect());
            self.listed.sort_unstable();
        }
    }

    async fn entry(&mut self, number: Sequence) -> Result<Option<Arc<LogEntry>>, StoreError> {
        Ok(self.entries(&[number]).await?.pop())
    }

    /// Leaves out entries that were deleted since the listing, or are damaged.
    async fn entries(&mut self, numbers: &[Sequence]) -> Result<Vec<Arc<LogEntry>>, StoreError> {
        let unknown = numbers.iter().filter(|number| !self.known.contains_key(number));
        let reads: Vec<_> = unknown.map(|number| read(&self.dataset, *number)).collect();
        for entry in try_join_all(reads).await?.into_iter().flatten() {
            // The two lists take most of the memory, and no search needs them.
            let entry = LogEntry { recent: Vec::new(), snapshots: Vec::new(), ..entry };
            self.known.insert(entry.sequence, Arc::new(entry));
        }
        Ok(numbers.iter().filter_map(|number| self.known.get(number).cloned()).collect())
    }
}

async fn read(dataset: &Dataset, number: Sequence) -> Result<Option<LogEntry>, StoreError> {
    let bytes = dataset.find_unless_too_large(&ObjectName::LogEntry(number), LogEntry::LIMIT).await?;
    Ok(bytes.and_then(|bytes| LogEntry::decode(bytes, number).ok()).map(|stored| stored.entry))
}
