//! Finds the tail of the log: the entry with the highest number in a LIST (rule R5).
//!
//! Neither a hint nor a missing next number shows the tail: retention leaves gaps, and a delayed create can add an entry below the tail at any time.
//! As retention never deletes the tail, a LIST can start at any number that once was the highest. It then costs one request, however long the log is.
//! A new reader starts at the number in the announced hint. Only if that LIST is empty, the complete log is listed: the hint was wrong, or the
//! dataset was deleted.
//!
//! The entry that is expected to be the tail is read while the log is listed. It counts only if the LIST confirms it.

mod web;

use std::pin::pin;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt};

use crate::announce::Announcement;
use crate::cache::StateDirectory;
use crate::error::{Classify, ErrorKind};
use crate::format::MAX_MANIFEST_LENGTH;
use crate::identifiers::Sequence;
use crate::keys::{TrustError, Trusted};
use crate::log::entries::newest_first;
use crate::log::entry::{LogEntry, StoredEntry};
use crate::log::error::LogError;
use crate::log::guard::{Guard, Signed};
use crate::log::signature::{Annex, verify};
use crate::store::dataset::DatasetInternals;
use crate::store::objects::DatasetObjects;
use crate::store::web::WebDataset;
use crate::store::{Dataset, ListedObject, ObjectKind, ObjectName, StoreError};
pub(crate) use web::Reached;

/// An entry that was read beside a LIST is read again if both took longer. A restore from a backup may have given its number to another entry.
const TOGETHER: Duration = Duration::from_secs(5);

/// The number of entries in which a consumer without a state looks for a trusted one.
const SEARCHED: usize = 64;

/// Finds the tail of the log. Each search starts at the last known tail.
#[derive(Clone, Debug)]
pub struct Tail {
    dataset: Dataset,
    /// The entry that is probably the tail. The first search starts there; `None` for the number in the announced hint.
    expected: Option<Sequence>,
    /// The last known tail, and the object that contained it.
    known: Option<(ListedObject, Box<StoredEntry>)>,
    guard: Box<Guard>,
    /// `None` unless the dataset is read over HTTP.
    reached: Option<Reached>,
}

impl Tail {
    /// Starts at the announced hint.
    #[must_use]
    pub fn new(dataset: Dataset) -> Self {
        Self { dataset, expected: None, known: None, guard: Box::default(), reached: None }
    }

    /// Starts at entry `sequence`.
    #[must_use]
    pub fn resume(dataset: Dataset, sequence: Sequence) -> Self {
        Self { expected: Some(sequence), ..Self::new(dataset) }
    }

    /// Records the last accepted entry of a signed dataset in `directory`, and continues from the recorded one.
    pub(crate) fn keep_position_in(&mut self, directory: Option<&StateDirectory>) {
        self.guard.directory = directory.cloned();
    }

    /// Starts at entry `sequence`, which led to a recorded state. The log of a signed dataset must not end before it.
    pub(crate) fn continue_at(&mut self, sequence: Sequence) {
        (self.expected, self.guard.resumed) = (Some(sequence), sequence);
    }

    /// The last accepted entry; `None` if signatures are not checked.
    pub(crate) fn signed(&self) -> Option<&Signed> {
        self.guard.signed.as_ref()
    }

    /// The number of the last repair according to the last accepted entry; 0 if there was none, or if signatures are not checked.
    pub(crate) fn repaired(&self) -> Sequence {
        self.guard.repaired
    }

    /// Fails if the trust file no longer vouches for the last known tail.
    pub(super) fn check_known(&self, trusted: &Trusted) -> Result<(), TrustError> {
        self.guard.check(self.known().ok_or(TrustError::NoLog)?, trusted)
    }

    /// Finds the highest trusted entry below an untrusted tail. Whoever forged the tail could as well have deleted the entries in between.
    pub(crate) fn last_trusted(&mut self) -> BoxFuture<'_, Result<Option<LogEntry>, LogError>> {
        async move {
            let dataset = self.dataset.clone();
            let Some(trusted) = dataset.keys.trusted(dataset.name())? else { return Ok(None) };
            let mut entries = pin!(newest_first(&dataset, SEARCHED).await?);
            while let Some(found) = entries.next().await {
                let (sequence, bytes) = match found {
                    Err(error) if error.kind() == ErrorKind::Corrupt => continue,
                    found => found?,
                };
                let Ok(stored) = verify(bytes, sequence, &trusted, &dataset.keys) else { continue };
                let accepted = self.guard.accept(&dataset, &stored, &trusted).await;
                self.recorded().await;
                if accepted.is_ok() {
                    return Ok(Some(stored.entry));
                }
            }
            Ok(None)
        }
        .boxed()
    }

    /// The dataset.
    #[must_use]
    pub fn dataset(&self) -> &Dataset {
        &self.dataset
    }

    /// Returns the last known tail, without a request.
    #[must_use]
    pub fn known(&self) -> Option<&StoredEntry> {
        self.known.as_ref().map(|(_, entry)| &**entry)
    }

    /// Returns when the last known tail was written, by the store's clock.
    pub(super) fn written_at(&self) -> Option<SystemTime> {
        self.known.as_ref().map(|(object, _)| object.modified)
    }

    /// Expects that entry `sequence` is the tail, because it was announced.
    pub fn expect(&mut self, sequence: Sequence) {
        self.expected = Some(sequence);
    }

    /// Finds the tail. Returns `None` if there is no log. With a trust file, an entry that breaks rule R12 is an error, and the known tail stays.
    ///
    /// Costs a LIST, and a GET if the tail is a new one, which waits for the LIST only if another entry was expected. The first search costs another GET
    /// for the hint, and another LIST if the hint is wrong.
    pub fn find(&mut self) -> BoxFuture<'_, Result<Option<&StoredEntry>, LogError>> {
        self.find_after(None)
    }

    /// Finds the tail after this writer created the entry `own`, which is not read again. An entry is never replaced, so its number identifies it.
    pub(super) fn find_after<'a>(
        &'a mut self,
        own: Option<&'a StoredEntry>,
    ) -> BoxFuture<'a, Result<Option<&'a StoredEntry>, LogError>> {
        async move {
            let found = self.advance(own).await;
            self.recorded().await;
            found.map(|()| self.known())
        }
        .boxed()
    }

    /// As [`Tail::find`], but nothing that the entry leads to may be served before [`Tail::recorded`] has ended.
    pub(crate) async fn find_unrecorded(&mut self) -> Result<Option<&StoredEntry>, LogError> {
        let found = self.advance(None).await;
        if found.is_err() || self.known.is_none() {
            self.recorded().await;
        }
        found.map(|()| self.known())
    }

    /// Records the last accepted entry of a signed dataset in the state directory, unless that is done.
    pub(crate) fn recorded(&self) -> impl Future<Output = ()> + use<> {
        self.guard.recorded()
    }

    /// Makes the tail the known entry.
    fn advance<'a>(&'a mut self, own: Option<&'a StoredEntry>) -> BoxFuture<'a, Result<(), LogError>> {
        async move {
            let trusted = self.dataset.keys.trusted(self.dataset.name())?;
            if let Some(trusted) = &trusted {
                self.guard.prepare(&self.dataset, trusted).await;
            }
            if self.dataset.is_web() {
                return self.advance_over_http(trusted).boxed().await;
            }
            let mut delays = self.dataset.retries().delays(self.dataset.environment());
            loop {
                let (listed, expected) = self.search().await?;
                let Some((highest, object)) = listed else {
                    self.known = None;
                    self.dataset.note_tail(false);
                    return Ok(());
                };
                // The number is not sufficient: if the dataset was deleted and created again, another entry can have it.
                if self.known.as_ref().is_some_and(|(known, _)| *known == object) {
                    trusted.as_deref().map_or(Ok(()), |trusted| self.check_known(trusted))?;
                    break;
                }
                if trusted.is_some() && object.bytes > LogEntry::LIMIT {
                    return Err(TrustError::Unsigned { entry: highest }.into());
                }
                let bytes = match (own, expected) {
                    (Some(own), _) if own.entry.sequence == highest => Some(own.bytes.clone()),
                    (_, Some((sequence, bytes))) if sequence == highest => Some(bytes),
                    _ => self.dataset.find(&object.name, LogEntry::LIMIT).await?,
                };
                if let Some(bytes) = bytes {
                    let stored = match &trusted {
                        Some(trusted) => {
                            let stored = verify(bytes, highest, trusted, &self.dataset.keys)?;
                            self.guard.accept(&self.dataset, &stored, trusted).await?;
                            stored
                        }
                        None => LogEntry::decode(bytes, highest)?,
                    };
                    self.known = Some((object, Box::new(stored)));
                    break;
                }
                // Retention deleted the entry after the LIST, because there is a newer one.
                let Some(delay) = delays.next() else {
                    return Err(LogError::Unreadable { object: object.name });
                };
                self.dataset.environment().clock.sleep(delay).await;
            }
            self.expected = None;
            self.dataset.note_tail(self.known().is_some_and(|tail| Annex::of(&tail.bytes).is_some()));
            Ok(())
        }
        .boxed()
    }

    /// Finds the highest entry, and reads the expected one at the same time if it is not known.
    async fn search(
        &self,
    ) -> Result<(Option<(Sequence, ListedObject)>, Option<(Sequence, Bytes)>), StoreError> {
        let known = self.known().map(|known| known.entry.sequence);
        let expected = match (self.expected, known) {
            (None, None) => self.hint().await?,
            (expected, _) => expected.filter(|expected| known.is_none_or(|known| *expected > known)),
        };
        let read = async {
            let sequence = expected?;
            // After a failure, the entry is read again if it is the tail.
            let bytes = self.dataset.find(&ObjectName::LogEntry(sequence), LogEntry::LIMIT).await.ok()??;
            Some((sequence, bytes))
        };
        let clock = &self.dataset.environment().clock;
        let started = clock.monotonic();
        let (listed, read) = tokio::join!(self.highest_from(known.or(expected)), read);
        Ok((listed?, read.filter(|_| clock.monotonic().saturating_sub(started) < TOGETHER)))
    }

    async fn highest_from(
        &self,
        start: Option<Sequence>,
    ) -> Result<Option<(Sequence, ListedObject)>, StoreError> {
        if let Some(before) = start.and_then(|start| start.0.checked_sub(1))
            && let Some(found) = self.highest_after(Some(Sequence(before))).await?
        {
            return Ok(Some(found));
        }
        self.highest_after(None).await
    }

    async fn highest_after(
        &self,
        after: Option<Sequence>,
    ) -> Result<Option<(Sequence, ListedObject)>, StoreError> {
        let after = after.map(ObjectName::LogEntry);
        self.dataset
            .fold_list(
                ObjectKind::Log,
                after.as_ref(),
                || None,
                |highest: Option<(Sequence, ListedObject)>, listed| match listed.name {
                    ObjectName::LogEntry(found) if highest.is_none_or(|(known, _)| found > known) => {
                        Some((found, listed))
                    }
                    _ => highest,
                },
            )
            .await
    }

    /// Reads the number in the announced hint, and starts to read the manifest that it names. Returns `None` if there is no valid hint (rule R10).
    async fn hint(&self) -> Result<Option<Sequence>, StoreError> {
        Ok(Announcement::last(&self.dataset).await?.map(|hint| {
            self.dataset.read_ahead(hint.manifest().map(|name| (name, MAX_MANIFEST_LENGTH as u64)));
            hint.sequence
        }))
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use bytes::Bytes;

    use super::*;
    use crate::announce::conformance::announcement;
    use crate::log::entry::tests::entry_numbered;
    use crate::store::faulty::{Faults, FaultyStore, environment};
    use crate::store::objects::DatasetObjects;

    fn dataset(faults: Faults) -> (Arc<FaultyStore>, Dataset) {
        let store = Arc::new(FaultyStore::new(11, faults));
        let dataset = crate::store::faulty::dataset(&store, "movies", environment(11));
        (store, dataset)
    }

    async fn write(dataset: &Dataset, sequences: impl IntoIterator<Item = u64>) {
        for sequence in sequences {
            let entry = entry_numbered(sequence).encode().expect("encodes");
            dataset.put(&ObjectName::LogEntry(Sequence(sequence)), entry.bytes).await.expect("puts");
        }
    }

    async fn hint(dataset: &Dataset, bytes: impl Into<Bytes>) {
        dataset.put(&ObjectName::AnnouncedHint, bytes.into()).await.expect("puts");
    }

    async fn found(tail: &mut Tail) -> Option<u64> {
        tail.find().await.expect("finds").map(|found| found.entry.sequence.0)
    }

    #[tokio::test(start_paused = true)]
    async fn a_dataset_without_entries_has_no_tail() {
        let (_, dataset) = dataset(Faults::none());
        assert_eq!(found(&mut Tail::new(dataset)).await, None);
    }

    #[tokio::test(start_paused = true)]
    async fn gaps_below_the_tail_do_not_end_the_log_r5() {
        let (_, dataset) = dataset(Faults::none());
        write(&dataset, [2, 3, 7, 300]).await;
        assert_eq!(found(&mut Tail::new(dataset.clone())).await, Some(300));
        hint(&dataset, announcement(&dataset, 3).encode().expect("encodes")).await;
        assert_eq!(found(&mut Tail::new(dataset)).await, Some(300));
    }

    #[tokio::test(start_paused = true)]
    async fn wrong_hints_do_not_change_the_tail_r5_r10() {
        let (_, dataset) = dataset(Faults::none());
        write(&dataset, 1..=9).await;
        for number in [0, 1, 8, 9, 10, 11, 99, u64::MAX] {
            let mut wrong = announcement(&dataset, 1);
            wrong.sequence = Sequence(number);
            hint(&dataset, wrong.encode().expect("encodes")).await;
            assert_eq!(found(&mut Tail::new(dataset.clone())).await, Some(9), "hint {number}");
            assert_eq!(
                found(&mut Tail::resume(dataset.clone(), Sequence(number))).await,
                Some(9),
                "from {number}"
            );
        }
        for garbage in [&b""[..], b"garbage", &[0; 100], &[0xff; 9999]] {
            hint(&dataset, garbage).await;
            assert_eq!(found(&mut Tail::new(dataset.clone())).await, Some(9));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_delayed_create_below_the_tail_is_ignored_r5() {
        let (_, dataset) = dataset(Faults::none());
        write(&dataset, [9]).await;
        let mut tail = Tail::new(dataset.clone());
        assert_eq!(found(&mut tail).await, Some(9));
        write(&dataset, [4]).await;
        assert_eq!(found(&mut tail).await, Some(9));
        assert_eq!(found(&mut Tail::resume(dataset, Sequence(4))).await, Some(9));
    }

    #[tokio::test(start_paused = true)]
    async fn the_cost_does_not_depend_on_the_length_of_the_log_r5() {
        let (store, dataset) = dataset(Faults::none());
        write(&dataset, 1..=50).await;
        hint(&dataset, announcement(&dataset, 50).encode().expect("encodes")).await;
        let mut tail = Tail::new(dataset.clone());
        store.forget_requests();
        assert_eq!(found(&mut tail).await, Some(50));
        assert_eq!(
            store.requests(),
            [
                "GET movies/hints/announced",
                "LIST after movies/log/00000000000000000049",
                "GET movies/log/00000000000000000050",
            ]
        );
        store.forget_requests();
        assert_eq!(found(&mut tail).await, Some(50));
        assert_eq!(store.requests(), ["LIST after movies/log/00000000000000000049"]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_dataset_that_was_deleted_and_created_again_is_noticed_r5() {
        let (_, dataset) = dataset(Faults::none());
        write(&dataset, 1..=9).await;
        let mut tail = Tail::new(dataset.clone());
        assert_eq!(found(&mut tail).await, Some(9));
        for sequence in 1..=9 {
            dataset.delete(&ObjectName::LogEntry(Sequence(sequence))).await.expect("deletes");
        }
        assert_eq!(found(&mut tail).await, None);
        assert!(tail.known().is_none());
        write(&dataset, 1..=2).await;
        assert_eq!(found(&mut tail).await, Some(2));
    }

    #[tokio::test(start_paused = true)]
    async fn another_entry_with_the_same_number_is_read_r5() {
        let (store, dataset) = dataset(Faults::none());
        write(&dataset, 1..=2).await;
        let mut tail = Tail::new(dataset.clone());
        assert_eq!(found(&mut tail).await, Some(2));
        let before = tail.known().expect("is known").bytes.clone();
        // The objects must have different times by the store's clock.
        tokio::time::sleep(std::time::Duration::from_millis(2)).await;
        let other = LogEntry { writer: "another".to_owned(), ..entry_numbered(2) };
        let other = other.encode().expect("encodes").bytes;
        dataset.put(&ObjectName::LogEntry(Sequence(2)), other.clone()).await.expect("puts");
        assert_eq!(found(&mut tail).await, Some(2));
        assert!(before != other && tail.known().expect("is known").bytes == other);
        store.forget_requests();
        assert_eq!(found(&mut tail).await, Some(2));
        assert_eq!(store.requests(), ["LIST after movies/log/00000000000000000001"]);
    }

    #[tokio::test(start_paused = true)]
    async fn incomplete_lists_in_any_order_are_repeated_r5() {
        let (_, dataset) = dataset(Faults { request_fails: 30, detours: 3, ..Faults::none() });
        write(&dataset, (1..=200).step_by(7)).await;
        for _ in 0..20 {
            assert_eq!(found(&mut Tail::new(dataset.clone())).await, Some(197));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_damaged_tail_is_an_error() {
        let (_, dataset) = dataset(Faults::none());
        write(&dataset, 1..=3).await;
        dataset.put(&ObjectName::LogEntry(Sequence(4)), Bytes::from_static(b"damaged")).await.expect("puts");
        let error = Tail::new(dataset).find().await.expect_err("damaged");
        assert_eq!(error.kind(), ErrorKind::Corrupt);
        assert!(error.to_string().contains("log/00000000000000000004"), "{error}");
    }
}
