//! Finds earlier entries of the log by bisection, so that the cost depends on how far back they are, and not on
//! the length of the log.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use super::entry::{LogEntry, StoredEntry};
use super::signature::verify;
use crate::error::Result;
use crate::identifiers::Sequence;
use crate::store::objects::DatasetObjects;
use crate::store::web::WebDataset;
use crate::store::{Dataset, ObjectKind, ObjectName};

/// The number of entries in memory above which those that a search has passed are dropped.
const KEPT_ENTRIES: usize = 128;

/// Searches the entries up to a tail.
///
/// It skips entries that are damaged, and those that a later entry does not build on: a repair or a delayed
/// create leaves such entries. Over HTTP, it knows only the tail.
pub(crate) struct LogSearch {
    dataset: Dataset,
    tail: Arc<LogEntry>,
    /// Always has the tail.
    read: BTreeMap<u64, Arc<LogEntry>>,
    /// The numbers of the stored entries. They are listed only after a search has met a gap.
    listed: Option<BTreeSet<u64>>,
    checks_signatures: bool,
}

impl LogSearch {
    pub(crate) fn new(dataset: &Dataset, tail: &LogEntry) -> Self {
        let tail = Arc::new(tail.clone());
        let read = BTreeMap::from([(tail.sequence.0, Arc::clone(&tail))]);
        Self { dataset: dataset.clone(), tail, read, listed: None, checks_signatures: false }
    }

    /// Fails at an entry that the trust file does not vouch for, if there is a trust file.
    pub(crate) fn checking_signatures(self) -> Self {
        Self { checks_signatures: true, ..self }
    }

    pub(crate) fn tail(&self) -> Arc<LogEntry> {
        Arc::clone(&self.tail)
    }

    /// Finds the last entry before `end` that is not `is_late`. All entries after a late one must be late too.
    pub(crate) async fn last_before(
        &mut self,
        end: Sequence,
        is_late: impl Fn(&LogEntry) -> bool,
    ) -> Result<Option<Arc<LogEntry>>> {
        let (mut high, mut step) = (end.0, 1);
        while high > 1 {
            let number = high.saturating_sub(step).max(1);
            let entry = self.first_from(number).await?;
            if entry.sequence.0 < high && !is_late(&entry) {
                return self.last_between(entry, Sequence(high), is_late).await.map(Some);
            }
            (high, step) = (number, 2 * step);
        }
        Ok(None)
    }

    /// Like [`LogSearch::last_before`], if `early` is known not to be late.
    pub(crate) async fn last_between(
        &mut self,
        mut early: Arc<LogEntry>,
        end: Sequence,
        is_late: impl Fn(&LogEntry) -> bool,
    ) -> Result<Arc<LogEntry>> {
        let mut high = end.0;
        while early.sequence.0 + 1 < high {
            let middle = early.sequence.0.midpoint(high);
            let entry = self.first_from(middle).await?;
            if entry.sequence.0 < high && !is_late(&entry) { early = entry } else { high = middle }
        }
        Ok(early)
    }

    /// Returns `first`, the tail, and the entries on both sides of each [intervention](LogEntry::interventions)
    /// between them, in their order. If that takes more than `reads`, it returns an even sample.
    pub(crate) async fn around_interventions(
        &mut self,
        first: Arc<LogEntry>,
        reads: usize,
    ) -> Result<Vec<Arc<LogEntry>>> {
        let tail = self.tail();
        // Each end of a span is a number in the log, with the count of interventions up to there.
        let end = |entry: &LogEntry| (entry.sequence.0, entry.interventions());
        let mut spans = VecDeque::from([(end(&first), end(&tail))]);
        let mut found = vec![first, tail];
        while found.len() < reads
            && let Some((low, high)) = spans.pop_front()
        {
            if low.0 + 1 < high.0 && low.1 != high.1 {
                let middle = low.0.midpoint(high.0);
                let entry = self.first_from(middle).await?;
                spans.extend([(low, (middle, entry.interventions())), (end(&entry), high)]);
                found.push(entry);
            }
        }
        found.sort_by_key(|entry| entry.sequence);
        Ok(found)
    }

    /// Returns the entry with this number, or else the next one. The search ends at the tail.
    pub(crate) async fn first_from(&mut self, mut number: u64) -> Result<Arc<LogEntry>> {
        let later = self.read.range(number..).next().map_or_else(|| self.tail(), |(_, it)| Arc::clone(it));
        while !self.dataset.is_web() {
            if let Some(listed) = &self.listed {
                number = listed.range(number..).next().copied().unwrap_or(u64::MAX);
            }
            if number >= later.sequence.0 {
                break;
            }
            if let Some(entry) = self.fetch(Sequence(number), &later).await? {
                if self.read.len() > KEPT_ENTRIES {
                    self.read.retain(|known, _| *known <= later.sequence.0 || *known == self.tail.sequence.0);
                }
                self.read.insert(number, Arc::clone(&entry));
                return Ok(entry);
            }
            self.list().await?.remove(&number);
        }
        Ok(later)
    }

    /// Reads an entry. Returns `None` unless it is a part of the log that leads to `later`.
    async fn fetch(&self, number: Sequence, later: &LogEntry) -> Result<Option<Arc<LogEntry>>> {
        let name = ObjectName::LogEntry(number);
        let Some(bytes) = self.dataset.find_unless_too_large(&name, LogEntry::LIMIT).await? else {
            return Ok(None);
        };
        let entry = match LogEntry::decode(bytes.clone(), number) {
            Ok(stored) => stored.entry,
            Err(error) => {
                tracing::warn!(%error, "a damaged log entry is skipped");
                return Ok(None);
            }
        };
        if entry.dataset != later.dataset || entry.shares_history(later) == Some(false) {
            return Ok(None);
        }
        if self.checks_signatures
            && let Some(trusted) = self.dataset.keys.trusted(self.dataset.name())?
        {
            verify(bytes, number, &trusted, &self.dataset.keys)?;
        }
        Ok(Some(Arc::new(entry)))
    }

    /// Makes the digests of an entry that a search has found known, if there is a trust file.
    ///
    /// # Errors
    /// `Untrusted` if the trust file does not vouch for the entry.
    pub(crate) async fn vouch_for(&self, entry: &LogEntry) -> Result<()> {
        if self.dataset.digests().is_some() {
            let bytes = self.dataset.get(&entry.name(), LogEntry::LIMIT).await?;
            StoredEntry::believe(bytes, entry.sequence, &self.dataset)?;
        }
        Ok(())
    }

    async fn list(&mut self) -> Result<&mut BTreeSet<u64>> {
        if self.listed.is_none() {
            let objects = self.dataset.list(ObjectKind::Log, None).await?;
            let numbers = objects.into_iter().filter_map(|object| match object.name {
                ObjectName::LogEntry(number) => Some(number.0),
                _ => None,
            });
            self.listed = Some(numbers.collect());
        }
        Ok(self.listed.get_or_insert_default())
    }
}

impl LogEntry {
    /// Counts the entries up to this one that are neither claims nor commits: pins, decisions and the like.
    ///
    /// Only a claim raises the epoch, and only a commit the newest version. Between two entries with the same
    /// count, nothing else has happened.
    #[must_use]
    pub(crate) fn interventions(&self) -> u64 {
        self.sequence.0.saturating_sub(self.epoch.0).saturating_sub(self.latest_version().0)
    }
}
