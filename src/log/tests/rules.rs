//! Tests of the rules that an append keeps.

use bytes::Bytes;
use futures::{FutureExt, StreamExt};
use object_store::{ObjectStore, ObjectStoreExt, PutPayload};

use super::*;
use crate::error::{Classify, ErrorKind};
use crate::identifiers::{Epoch, Sequence};
use crate::log::entry::tests::{entry, entry_numbered, manifest};
use crate::store::objects::DatasetObjects;
use crate::store::{ObjectKind, ObjectName};

async fn put(dataset: &Dataset, entry: LogEntry) -> StoredEntry {
    let stored = entry.encode().expect("encodes");
    dataset.put(&stored.entry.name(), stored.bytes.clone()).await.expect("puts");
    stored
}

/// Puts an entry directly into the store, as another writer.
fn put_by_other(store: &FaultyStore, entry: LogEntry) {
    let path = Path::from(format!("movies/{}", entry.name()));
    let bytes = PutPayload::from_bytes(entry.encode().expect("encodes").bytes);
    store.inner().put(&path, bytes).now_or_never().expect("memory does not wait").expect("puts");
}

async fn stored_entries(store: &FaultyStore) -> usize {
    store.inner().list(Some(&Path::from("movies/log"))).count().await
}

fn creates(store: &FaultyStore) -> Vec<String> {
    store.requests().into_iter().filter(|request| request.starts_with("CREATE")).collect()
}

/// Pauses the writer before its first create. In the meantime, other writers append entries up to `until`, and retention deletes the one with the
/// number that the writer is about to create.
struct Paused<O> {
    operation: O,
    store: Arc<FaultyStore>,
    others: fn(u64) -> LogEntry,
    until: u64,
    is_first: Mutex<bool>,
}

impl<O> Paused<O> {
    fn new(operation: O, store: &Arc<FaultyStore>, until: u64, others: fn(u64) -> LogEntry) -> Self {
        Self { operation, store: Arc::clone(store), others, until, is_first: Mutex::new(true) }
    }
}

impl<O: Operation> Operation for Paused<O> {
    fn apply(&self, tail: Option<&LogEntry>, nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        if std::mem::take(&mut *self.is_first.lock().expect("not poisoned")) {
            let tail = tail.expect("there is a log").sequence.0;
            (tail + 2..=self.until).for_each(|number| put_by_other(&self.store, (self.others)(number)));
        }
        self.operation.apply(tail, nonce)
    }
}

/// Another writer is always first.
struct AlwaysLate(Arc<FaultyStore>);

impl Operation for AlwaysLate {
    fn apply(&self, tail: Option<&LogEntry>, nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        put_by_other(&self.0, entry_numbered(tail.expect("there is a log").sequence.0 + 1));
        NoChange.apply(tail, nonce)
    }
}

#[tokio::test(start_paused = true)]
async fn an_entry_is_based_on_the_tail_and_created_after_it_r1() {
    let (store, dataset) = dataset(1, Faults::none());
    for sequence in [2, 3] {
        put(&dataset, entry_numbered(sequence)).await;
    }
    let before = put(&dataset, entry()).await;
    let mut log = Log::new(dataset, "me");
    let own = append(&mut log, &NoChange).await;
    assert_eq!(creates(&store), ["CREATE movies/log/00000000000000000005"]);
    let stored = log.tail().known().expect("found").clone();
    assert_eq!(stored.entry, own);
    assert!(stored.follows(&before));
    assert!(!stored.follows(&stored));
    let expected = LogEntry {
        sequence: own.sequence,
        nonce: own.nonce,
        at: own.at,
        writer: "me".to_owned(),
        recent: own.recent.clone(),
        previous: Some(before.hash()),
        signatures: vec![],
        ..entry()
    };
    assert_eq!(own, expected);
    assert_ne!(own.nonce, before.entry.nonce);
    assert_eq!(own.recent[0], before.entry.nonce);
}

/// The writer knows its own entry, so it does not read it.
#[tokio::test(start_paused = true)]
async fn an_append_costs_a_create_and_a_list_r4() {
    let (store, dataset) = dataset(1, Faults::none());
    let mut log = Log::new(dataset, "me");
    append(&mut log, &TakeOver).await;
    for (before, own) in [(0, 2), (1, 3)] {
        store.forget_requests();
        append(&mut log, &NoChange).await;
        let expected =
            [format!("CREATE movies/log/{own:020}"), format!("LIST after movies/log/{before:020}")];
        assert_eq!(store.requests(), expected);
    }
}

#[tokio::test(start_paused = true)]
async fn an_entry_names_the_last_256_entries_r1() {
    let (_, dataset) = dataset(1, Faults::none());
    let mut log = Log::new(dataset, "me");
    let mut nonces = vec![append(&mut log, &TakeOver).await.nonce];
    for _ in 0..300 {
        let own = append(&mut log, &NoChange).await;
        let recent: Vec<_> = nonces.iter().rev().take(256).copied().collect();
        assert_eq!(own.recent, recent);
        nonces.push(own.nonce);
    }
}

#[tokio::test(start_paused = true)]
async fn a_lost_or_wrong_reply_does_not_cause_a_second_entry_r2() {
    for faults in
        [Faults { create_fails_after: 100, ..Faults::none() }, Faults { create_lies: 100, ..Faults::none() }]
    {
        let (store, dataset) = dataset(1, faults);
        let own = append(&mut Log::new(dataset, "me"), &TakeOver).await;
        assert_eq!(own.sequence, Sequence(1));
        assert_eq!(creates(&store).len(), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn a_create_without_effect_is_repeated_with_the_same_entry_r2() {
    for faults in [
        Faults { create_fails_before: 40, ..Faults::none() },
        Faults { create_denies: 40, ..Faults::none() },
        Faults { create_is_late: 40, ..Faults::none() },
    ] {
        let mut repeated = 0;
        for seed in 0..20 {
            let (store, dataset) = dataset(seed, faults.clone());
            let recorded = Recorded::new(TakeOver);
            let own = append(&mut Log::new(dataset, "me"), &recorded).await;
            assert_eq!(recorded.nonces(), [own.nonce]);
            repeated += creates(&store).len() - 1;
        }
        assert!(repeated > 5, "{repeated} creates were repeated");
    }
}

#[tokio::test(start_paused = true)]
async fn the_outcome_of_a_create_that_is_always_late_is_unknown_r2() {
    let (store, dataset) = dataset(1, Faults { create_is_late: 100, ..Faults::none() });
    let mut log = Log::new(dataset.clone(), "me");
    let error = log.append(&TakeOver).await.expect_err("no create arrives in time");
    assert!(matches!(error, LogError::OutcomeUnknown { .. }), "{error}");
    assert_eq!(error.kind(), ErrorKind::Unavailable);
    assert!(creates(&store).len() > 5, "{:?}", creates(&store));
    while store.land().await {}
    let tail = log.tail().find().await.expect("finds").expect("a create has arrived");
    assert_eq!(tail.entry.writer, "me");
    assert_eq!(dataset.list(ObjectKind::Log, None).await.expect("lists").len(), 1);
}

#[tokio::test(start_paused = true)]
async fn an_operation_is_applied_again_after_the_entry_of_another_writer_r2() {
    let mut applied = 0;
    for seed in 0..20 {
        let (_, dataset) = dataset(seed, Faults { detours: 5, ..Faults::none() });
        let before = put(&dataset, entry()).await;
        let (mut one, mut two) = (Log::new(dataset.clone(), "one"), Log::new(dataset, "two"));
        let recorded = [Recorded::new(NoChange), Recorded::new(NoChange)];
        let (first, second) = tokio::join!(append(&mut one, &recorded[0]), append(&mut two, &recorded[1]));
        let mut entries = [first, second];
        entries.sort_by_key(|entry| entry.sequence);
        assert_eq!(entries.each_ref().map(|entry| entry.sequence.0), [5, 6]);
        assert_eq!(entries[1].recent[..2], [entries[0].nonce, before.entry.nonce]);
        applied += recorded.iter().map(|recorded| recorded.nonces().len()).sum::<usize>();
    }
    assert!(applied > 2 * 20 + 5, "applied {applied} times");
}

#[tokio::test(start_paused = true)]
async fn a_refused_create_is_not_repeated() {
    let (store, dataset) = dataset(1, Faults { create_is_forbidden: true, ..Faults::none() });
    let error = Log::new(dataset, "me").append(&TakeOver).await.expect_err("forbidden");
    assert_eq!(error.kind(), ErrorKind::Invalid);
    assert_eq!(creates(&store).len(), 1);
}

#[tokio::test(start_paused = true)]
async fn the_outcome_is_unknown_if_only_a_repeated_create_is_refused_r2() {
    let (store, dataset) = dataset(1, Faults { create_is_late: 100, ..Faults::none() });
    let mut log = Log::new(dataset, "me");
    let forbid = async {
        crate::waiting::until(|| !creates(&store).is_empty()).await;
        store.set(Faults { create_is_forbidden: true, ..Faults::none() });
    };
    let (outcome, ()) = tokio::join!(log.append(&TakeOver), forbid);
    let error = outcome.expect_err("the second create is forbidden");
    assert!(matches!(error, LogError::OutcomeUnknown { .. }), "{error}");
    assert_eq!(creates(&store).len(), 2);
    assert!(store.land().await, "the first create arrives");
    assert!(log.tail().find().await.expect("finds").is_some());
}

#[tokio::test(start_paused = true)]
async fn a_fenced_producer_writes_nothing_r3() {
    let (store, dataset) = dataset(1, Faults::none());
    let (mut one, mut two) = (Log::new(dataset.clone(), "one"), Log::new(dataset, "two"));
    let first = append(&mut one, &TakeOver).await;
    let second = append(&mut two, &TakeOver).await;
    assert_eq!((first.epoch, second.epoch), (Epoch(1), Epoch(2)));
    let error = one.append(&commit_on(&first, None, 1)).await.expect_err("fenced");
    assert_eq!(error.kind(), ErrorKind::Fenced);
    assert!(error.to_string().contains("two") && error.to_string().contains("epoch 2"), "{error}");
    let committed = append(&mut two, &commit_on(&second, None, 2)).await;
    assert_eq!(committed.latest_version(), Version(1));
    let error = two.append(&commit_on(&second, None, 3)).await.expect_err("there is a version 1");
    assert_eq!(error.kind(), ErrorKind::Conflict);
    assert_eq!(stored_entries(&store).await, 3);
}

#[tokio::test(start_paused = true)]
async fn an_entry_below_the_tail_does_not_count_r4() {
    let (store, dataset) = dataset(1, Faults::none());
    put(&dataset, entry()).await;
    let own = append(&mut Log::new(dataset, "me"), &Paused::new(NoChange, &store, 10, entry_numbered)).await;
    assert_eq!(
        creates(&store),
        ["CREATE movies/log/00000000000000000005", "CREATE movies/log/00000000000000000011"]
    );
    assert_eq!(own.sequence, Sequence(11));
}

/// Another writer appends to the entry before its own writer sends the LIST.
struct BuiltUpon(Arc<FaultyStore>);

impl Operation for BuiltUpon {
    fn apply(&self, tail: Option<&LogEntry>, nonce: Nonce) -> Result<Option<LogEntry>, LogError> {
        let mut later = entry_numbered(tail.expect("there is a log").sequence.0 + 2);
        later.recent[0] = nonce;
        put_by_other(&self.0, later);
        NoChange.apply(tail, nonce)
    }
}

#[tokio::test(start_paused = true)]
async fn an_entry_that_the_tail_names_counts_r4() {
    for faults in [Faults::none(), Faults { create_fails_after: 100, ..Faults::none() }] {
        let (store, dataset) = dataset(1, faults);
        put(&dataset, entry()).await;
        let appended = Log::new(dataset, "me").append(&BuiltUpon(Arc::clone(&store))).await.expect("appends");
        let own = appended.entry.expect("a new entry");
        assert_eq!((own.sequence, appended.tail.sequence), (Sequence(5), Sequence(6)));
        assert_eq!(creates(&store).len(), 1);
    }
}

#[tokio::test(start_paused = true)]
async fn two_writers_without_replies_create_one_entry_for_each_append_r2_r4() {
    let (store, dataset) = dataset(1, Faults { create_fails_after: 100, detours: 40, ..Faults::none() });
    put(&dataset, entry()).await;
    let append_three = async |writer: &str| {
        let mut log = Log::new(dataset.clone(), writer);
        let mut sequences = Vec::new();
        for _ in 0..3 {
            sequences.push(append(&mut log, &NoChange).await.sequence.0);
        }
        sequences
    };
    let (one, two) = tokio::join!(append_three("one"), append_three("two"));
    let mut all = [one, two].concat();
    all.sort_unstable();
    assert_eq!(all, [5, 6, 7, 8, 9, 10]);
    assert_eq!(stored_entries(&store).await, 7);
}

/// After 256 entries, the tail names the writer's entry if it counts. After more, it does not tell.
#[tokio::test(start_paused = true)]
async fn the_outcome_is_unknown_after_a_pause_of_more_than_256_entries_r4() {
    let with_version_40 = |sequence| {
        let latest = Some(manifest(40));
        let targets = vec![Target { ring: String::new(), manifest: latest, hold: None }];
        LogEntry { latest, targets, ..entry_numbered(sequence) }
    };
    for (later, expected) in [(256, ErrorKind::Conflict), (257, ErrorKind::Unavailable)] {
        let (store, dataset) = dataset(1, Faults::none());
        put(&dataset, entry()).await;
        let commit = commit_on(&entry(), entry().latest, 1);
        let paused = Paused::new(commit, &store, 5 + later, with_version_40);
        let error = Log::new(dataset, "me").append(&paused).await.expect_err("not confirmed");
        assert_eq!(error.kind(), expected, "{error}");
        assert_eq!(matches!(error, LogError::OutcomeUnknown { source: None, .. }), later == 257, "{error}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_list_without_a_created_entry_is_an_error_r4_r5() {
    let (_, dataset) = dataset(1, Faults { lists_are_empty: true, ..Faults::none() });
    let error = Log::new(dataset, "me").append(&TakeOver).await.expect_err("not listed");
    assert!(matches!(error, LogError::NotListed { .. }), "{error}");
}

#[tokio::test(start_paused = true)]
async fn wrong_hints_do_not_change_an_append_r10() {
    let (store, dataset) = dataset(1, Faults::none());
    put(&dataset, entry()).await;
    for sequence in [1, 4, 5, 900] {
        let hint = crate::announce::conformance::announcement(&dataset, sequence);
        let bytes = Bytes::from(hint.encode().expect("encodes"));
        dataset.put(&ObjectName::AnnouncedHint, bytes).await.expect("puts");
        store.forget_requests();
        let own = append(&mut Log::new(dataset.clone(), "me"), &NoChange).await;
        assert_eq!(creates(&store), [format!("CREATE movies/log/{:020}", own.sequence.0)]);
    }
    assert_eq!(dataset.list(ObjectKind::Log, None).await.expect("lists").len(), 5);
}

#[tokio::test(start_paused = true)]
async fn an_append_gives_up_if_other_writers_are_always_first() {
    let (store, dataset) = dataset(1, Faults::none());
    put(&dataset, entry()).await;
    let error = Log::new(dataset, "me").append(&AlwaysLate(store)).await.expect_err("always late");
    assert!(matches!(error, LogError::Contention { rounds: 64 }), "{error}");
}
