//! Retention after wrong clocks, and after jobs that had nothing to publish (semantics 14).

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use object_store::ObjectStoreExt;

use hollowcast::environment::PausableClock;
use hollowcast::identifiers::Nonce;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::log::{EntryKind, Log, LogEntry, LogError, Operation, last_entries};
use hollowcast::{RetentionPolicy, Version};

use super::fixture::{Fixture, grow};
use super::retention::chain;
use crate::support::cities::schema;

const HOUR: i64 = 3600;
const YEAR: i64 = 365 * 24 * HOUR;

/// Sets the clock of the processes that start next, in seconds after the store's.
fn set_clock(fixture: &mut Fixture, seconds: i64) {
    let (now, offset) = (SystemTime::now(), Duration::from_secs(seconds.unsigned_abs()));
    let start = if seconds < 0 { now - offset } else { now + offset };
    fixture.environment.clock = Arc::new(PausableClock::starting_at(start));
}

/// Publishes version 1 with a right clock, and then so many versions with each of these clocks. Versions 1, 5, 9 … have snapshots.
async fn published_with(clocks: &[(u32, i64)]) -> Fixture {
    let mut fixture = Fixture::new();
    set_clock(&mut fixture, 0);
    drop(chain(&fixture, 1).await);
    for &(versions, clock) in clocks {
        set_clock(&mut fixture, clock);
        let mut producer = fixture.producer_builder(schema()).snapshot_every(4).start().await.unwrap();
        grow(&mut producer, versions).await;
    }
    fixture
}

/// The floor by age alone, for a retention with this clock.
async fn floor(fixture: &mut Fixture, clock: i64, hours: u64) -> u64 {
    set_clock(fixture, clock);
    let policy = RetentionPolicy { versions: 1, max_age: Duration::from_secs(3600 * hours) };
    fixture.retention_by(policy).plan().await.unwrap().floor.0
}

#[tokio::test(start_paused = true)]
async fn one_wrong_date_changes_nothing_for_the_other_versions_semantics_14() {
    for wrong in [YEAR, -30 * YEAR] {
        // Versions 1 to 10 are published now, and versions 11 to 17 five hours later.
        let mut fixture = published_with(&[(1, wrong), (8, 0), (7, 5 * HOUR)]).await;
        assert_eq!(floor(&mut fixture, 6 * HOUR, 7).await, 0, "{wrong}");
        assert_eq!(floor(&mut fixture, 6 * HOUR, 3).await, 9, "{wrong}");
        assert_eq!(floor(&mut fixture, 9 * HOUR, 3).await, 17, "{wrong}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_date_in_the_future_is_not_inherited() {
    let fixture = published_with(&[(1, YEAR), (1, 0)]).await;
    let manifests = Chain::open(&fixture.dataset()).await.unwrap().manifests().await.unwrap();
    let tomorrow = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_millis() as u64 + 24 * 3_600_000;
    let is_ahead: Vec<bool> =
        manifests.iter().map(|(_, manifest)| manifest.created_at_ms > tomorrow).collect();
    assert_eq!(is_ahead, [false, true, false]);
}

#[tokio::test(start_paused = true)]
async fn versions_from_the_future_are_as_old_as_the_store_says_semantics_14() {
    let mut fixture = published_with(&[(8, YEAR)]).await;
    assert_eq!(floor(&mut fixture, HOUR, 2).await, 0);
    assert_eq!(floor(&mut fixture, 3 * HOUR, 2).await, 9);
}

#[tokio::test(start_paused = true)]
async fn a_retention_with_a_slow_clock_deletes_by_number_alone_semantics_14() {
    let mut fixture = published_with(&[(8, 0)]).await;
    assert_eq!(floor(&mut fixture, -YEAR, 1).await, 0);
    assert_eq!(floor(&mut fixture, -YEAR, 0).await, 9);
}

/// Starts and ends producers that publish nothing.
async fn idle_runs(fixture: &Fixture, runs: u32) {
    for _ in 0..runs {
        fixture.producer().await.stop().await;
    }
}

async fn retain_by_default(fixture: &Fixture) {
    fixture.retention_by(RetentionPolicy::default()).run(&()).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_log_without_idle_claims_is_not_read_to_its_end() {
    let fixture = Fixture::new();
    drop(chain(&fixture, 1).await);
    for _ in 0..40 {
        grow(&mut fixture.producer().await, 1).await;
    }
    fixture.store.requests();
    retain_by_default(&fixture).await;
    let requests = fixture.store.requests();
    assert!(requests.iter().filter(|request| request.starts_with("GET places/log/")).count() < 40);
}

/// Appends an entry that is no claim and changes nothing.
struct EmptyUnpin;

impl Operation for EmptyUnpin {
    fn apply(&self, tail: Option<&LogEntry>, _: Nonce) -> Result<Option<LogEntry>, LogError> {
        Ok(tail.map(|tail| LogEntry { kind: EntryKind::Unpin, ..tail.clone() }))
    }
}

#[tokio::test(start_paused = true)]
async fn an_entry_in_the_place_of_an_idle_claim_does_not_count_r4() {
    // The writer sleeps from the first deleted claim on, or from the last.
    for (before, after) in [(0, 50), (32, 18)] {
        let fixture = Fixture::new();
        drop(chain(&fixture, 1).await);
        idle_runs(&fixture, before).await;
        let mut late = Log::new(fixture.dataset(), "late");
        late.tail().find().await.unwrap();
        idle_runs(&fixture, after).await;
        retain_by_default(&fixture).await;
        let entries = fixture.objects("log").await.len();

        let appended = late.append(&EmptyUnpin).await.unwrap();
        assert_eq!(appended.entry.unwrap().sequence.0, 53, "it is appended again, after the tail");
        assert_eq!(fixture.objects("log").await.len(), entries + 2);
        fixture.verify().await.unwrap();
    }
}

mod busy {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn idle_claims_are_deleted_and_all_other_entries_stay_semantics_14() {
        use EntryKind::{Claim, Commit, Pin, Unpin};
        let fixture = Fixture::new();
        idle_runs(&fixture, 30).await;
        drop(chain(&fixture, 1).await);
        idle_runs(&fixture, 300).await;
        fixture.operator().pin("", Version(1), "").await.unwrap();
        fixture.operator().unpin("").await.unwrap();
        for _ in 0..2 {
            idle_runs(&fixture, 40).await;
            retain_by_default(&fixture).await;
            let entries = last_entries(&fixture.dataset(), usize::MAX).await.unwrap();
            let kinds: Vec<_> = entries.iter().map(|entry| entry.kind).collect();
            assert_eq!(kinds, [&[Claim, Commit, Claim, Pin, Unpin][..], &[Claim; 17]].concat());
            fixture.verify().await.unwrap();
        }
        grow(&mut fixture.producer().await, 1).await;
        assert_eq!(fixture.consumer().await.read().version(), Version(2));

        // Each of the other entries is still missed.
        for entry in &fixture.objects("log").await[..5] {
            let (store, path) = (fixture.store.inner(), entry.as_str().into());
            let bytes = store.get(&path).await.unwrap().bytes().await.unwrap();
            store.delete(&path).await.unwrap();
            let error = fixture.verify().await.unwrap_err().to_string();
            assert!(error.contains("is missing, although retention keeps it"), "{entry}: {error}");
            store.put(&path, bytes.into()).await.unwrap();
        }
    }
}
