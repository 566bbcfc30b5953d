//! Tests of several producers that claim the same dataset.

use std::time::{Duration, SystemTime};

use bytes::Bytes;

use super::*;
use crate::error::{Classify, ErrorKind};
use crate::identifiers::{Epoch, Version};
use crate::log::liveness::{
    HEARTBEAT_TIMEOUT, HEARTBEAT_WATCH, Heartbeat, HeartbeatTask, ProcessIdentity, TakeoverPolicy,
};
use crate::store::dataset::DatasetInternals;
use crate::store::objects::DatasetObjects;
use crate::store::{ObjectName, Writers};

const SECOND: Duration = Duration::from_secs(1);

fn log(dataset: &Dataset, writer: &str) -> Log {
    Log::new(dataset.clone(), writer)
}

async fn claim(dataset: &Dataset, writer: &str, policy: TakeoverPolicy) -> Result<Ownership, LogError> {
    log(dataset, writer).claim(policy, Writers::Several).await
}

/// A dataset that is owned by a producer on another host.
async fn owned() -> (Dataset, LogEntry) {
    let dataset = crate::store::Store::memory().dataset("movies").unwrap().with_environment(environment(31));
    let claimed = append(&mut log(&dataset, "elsewhere"), &TakeOver).await;
    tokio::time::sleep(Duration::from_secs(60)).await;
    (dataset, claimed)
}

/// A heartbeat of the owner.
fn heartbeat(claimed: &LogEntry, at: SystemTime, counter: u64) -> Heartbeat {
    let process = ProcessIdentity {
        host: "elsewhere".to_owned(),
        boot_id: "a-boot".to_owned(),
        namespace: "a-namespace".to_owned(),
        id: 77,
        start_time: 5,
    };
    Heartbeat { holder: claimed.holder, epoch: claimed.epoch, process, at, counter, stopped: false }
}

async fn put(dataset: &Dataset, heartbeat: &Heartbeat) {
    let bytes = Bytes::from(heartbeat.encode());
    dataset.put(&ObjectName::HeartbeatHint, bytes).await.expect("puts");
}

fn now(dataset: &Dataset) -> SystemTime {
    dataset.environment().clock.now()
}

#[tokio::test(start_paused = true)]
async fn the_first_producer_creates_the_dataset() {
    let (_, dataset) = dataset(1, Faults::none());
    let mut log = log(&dataset, "one");
    let ownership = log.claim(TakeoverPolicy::Refuse, Writers::Several).await.expect("claims");
    assert_eq!((ownership.epoch, ownership.claim.sequence.0), (Epoch(1), 1));
    let committed = append(&mut log, &commit_on(&ownership.claim, None, 1)).await;
    assert_eq!(committed.latest_version(), Version(1));
}

#[tokio::test(start_paused = true)]
async fn no_dataset_is_created_in_an_unsupported_store() {
    let (_, dataset) = dataset(1, Faults { creates_overwrite: true, ..Faults::none() });
    let dataset = dataset.with_writers(Writers::Several);
    let error = claim(&dataset, "one", TakeoverPolicy::Refuse).await.expect_err("unsupported");
    assert_eq!(error.kind(), ErrorKind::Invalid);
    assert!(dataset.list(crate::store::ObjectKind::Log, None).await.expect("lists").is_empty());
}

#[tokio::test(start_paused = true)]
async fn only_an_explicit_takeover_fences_a_live_producer() {
    let (_, dataset) = dataset(1, Faults::none());
    let first = claim(&dataset, "one", TakeoverPolicy::Refuse).await.expect("claims");
    for _ in 0..10 {
        tokio::time::sleep(Duration::from_secs(7)).await;
        let error = claim(&dataset, "two", TakeoverPolicy::Refuse).await.expect_err("the first is alive");
        assert_eq!(error.kind(), ErrorKind::Conflict);
        let process = format!("process {}", std::process::id());
        assert!(error.to_string().contains(&process) && error.to_string().contains("--take-over"), "{error}");
    }
    let second = claim(&dataset, "two", TakeoverPolicy::TakeOver).await.expect("takes over");
    assert_eq!((first.epoch, second.epoch), (Epoch(1), Epoch(2)));
}

#[tokio::test(start_paused = true)]
async fn the_next_producer_does_not_wait_after_a_clean_stop() {
    let (_, dataset) = dataset(1, Faults::none());
    for epoch in 1..=5 {
        let begun = tokio::time::Instant::now();
        let ownership = claim(&dataset, "cron", TakeoverPolicy::Refuse).await.expect("claims");
        assert_eq!(ownership.epoch, Epoch(epoch));
        ownership.stop().await;
        assert!(begun.elapsed() < SECOND);
    }
}

/// Without the heartbeat of the successor, a third producer could fence it.
#[tokio::test(start_paused = true)]
async fn a_fenced_producer_that_stops_leaves_the_heartbeat_of_its_successor() {
    let (_, dataset) = dataset(1, Faults::none());
    let mut fenced = log(&dataset, "one");
    let first = fenced.claim(TakeoverPolicy::Refuse, Writers::Several).await.expect("claims");
    let mut second = claim(&dataset, "two", TakeoverPolicy::TakeOver).await.expect("takes over");
    second.first_heartbeat().await;
    let error = fenced.append(&commit_on(&first.claim, None, 1)).await.expect_err("fenced");
    assert_eq!(error.kind(), ErrorKind::Fenced);
    fenced.release(first).await;
    let heartbeat = dataset.get(&ObjectName::HeartbeatHint, Heartbeat::LIMIT).await.expect("there");
    assert!(heartbeat.windows(16).any(|bytes| bytes == second.holder.0), "the heartbeat names its holder");
}

/// The claim and the first heartbeat of the owner may arrive while another producer looks.
#[tokio::test(start_paused = true)]
async fn a_heartbeat_of_another_holder_is_read_again_after_the_log() {
    let (store, dataset) = dataset(1, Faults::none());
    claim(&dataset, "one", TakeoverPolicy::Refuse).await.expect("claims").stop().await;
    append(&mut log(&dataset, "two"), &TakeOver).await;
    store.forget_requests();
    claim(&dataset, "three", TakeoverPolicy::Refuse).await.expect_err("the second is about to write one");
    let requests = store.requests();
    let reads = requests.iter().filter(|request| *request == "GET movies/hints/heartbeat").count();
    assert_eq!(reads, 2, "{requests:#?}");
}

#[tokio::test(start_paused = true)]
async fn a_producer_is_alive_before_its_first_heartbeat() {
    let (_, dataset) = dataset(1, Faults::none());
    append(&mut log(&dataset, "one"), &TakeOver).await;
    let error = claim(&dataset, "two", TakeoverPolicy::Refuse).await.expect_err("alive");
    assert!(matches!(&error, LogError::Live { owner, .. } if owner == "one"), "{error}");
    tokio::time::sleep(HEARTBEAT_TIMEOUT + SECOND).await;
    claim(&dataset, "two", TakeoverPolicy::Refuse).await.expect("it never wrote a heartbeat");
}

#[tokio::test(start_paused = true)]
async fn a_producer_on_another_host_is_alive_while_its_heartbeat_is_recent() {
    let (dataset, claimed) = owned().await;
    put(&dataset, &heartbeat(&claimed, now(&dataset), 1)).await;
    let error = claim(&dataset, "two", TakeoverPolicy::Refuse).await.expect_err("alive");
    assert!(error.to_string().contains("process 77 on elsewhere"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn a_producer_on_another_host_is_gone_if_its_heartbeat_is_old_and_does_not_change() {
    let (dataset, claimed) = owned().await;
    put(&dataset, &heartbeat(&claimed, now(&dataset) - 16 * SECOND, 1)).await;
    let begun = tokio::time::Instant::now();
    claim(&dataset, "two", TakeoverPolicy::Refuse).await.expect("dead");
    assert!(
        (HEARTBEAT_WATCH..HEARTBEAT_WATCH + 2 * SECOND).contains(&begun.elapsed()),
        "{:?}",
        begun.elapsed()
    );
}

#[tokio::test(start_paused = true)]
async fn a_producer_with_a_wrong_clock_is_alive_while_its_heartbeat_changes() {
    let (dataset, claimed) = owned().await;
    let wrong = now(&dataset) - Duration::from_hours(24);
    let heartbeats = async {
        for counter in 1..u64::MAX {
            put(&dataset, &heartbeat(&claimed, wrong, counter)).await;
            tokio::time::sleep(3 * SECOND).await;
        }
    };
    let claims = async {
        tokio::time::sleep(SECOND).await;
        claim(&dataset, "two", TakeoverPolicy::Refuse).await
    };
    let error =
        tokio::select! { () = heartbeats => unreachable!(), claimed = claims => claimed.expect_err("alive") };
    assert_eq!(error.kind(), ErrorKind::Conflict);
}

#[cfg(target_os = "linux")]
#[tokio::test(start_paused = true)]
async fn a_killed_producer_on_the_same_host_is_gone_at_once() {
    let (dataset, claimed) = owned().await;
    let killed = ProcessIdentity { id: u32::MAX, ..ProcessIdentity::own() };
    put(&dataset, &Heartbeat { process: killed, ..heartbeat(&claimed, now(&dataset), 1) }).await;
    let begun = tokio::time::Instant::now();
    claim(&dataset, "two", TakeoverPolicy::Refuse).await.expect("it is gone");
    assert!(begun.elapsed() < SECOND);
}

#[tokio::test(start_paused = true)]
async fn a_waiting_producer_continues_as_soon_as_the_owner_stops() {
    let (_, dataset) = dataset(1, Faults::none());
    let first = claim(&dataset, "one", TakeoverPolicy::Refuse).await.expect("claims");
    let begun = tokio::time::Instant::now();
    let stop = async {
        tokio::time::sleep(100 * SECOND).await;
        first.stop().await;
    };
    let ((), second) = tokio::join!(stop, claim(&dataset, "two", TakeoverPolicy::Wait(None)));
    assert_eq!(second.expect("waits").epoch, Epoch(2));
    assert!((100 * SECOND..103 * SECOND).contains(&begun.elapsed()), "{:?}", begun.elapsed());
}

#[tokio::test(start_paused = true)]
async fn a_waiting_producer_takes_over_if_nothing_changes_by_its_own_clock() {
    let (dataset, claimed) = owned().await;
    // The heartbeat is from the future, so it is recent all the time.
    put(&dataset, &heartbeat(&claimed, now(&dataset) + 15 * SECOND, 1)).await;
    let begun = tokio::time::Instant::now();
    claim(&dataset, "two", TakeoverPolicy::Wait(None)).await.expect("takes over");
    assert!(
        (HEARTBEAT_TIMEOUT..HEARTBEAT_TIMEOUT + 2 * SECOND).contains(&begun.elapsed()),
        "{:?}",
        begun.elapsed()
    );
}

#[tokio::test(start_paused = true)]
async fn a_waiting_producer_gives_up_after_its_limit() {
    let (_, dataset) = dataset(1, Faults::none());
    let first = claim(&dataset, "one", TakeoverPolicy::Refuse).await.expect("claims");
    let begun = tokio::time::Instant::now();
    let error = claim(&dataset, "two", TakeoverPolicy::Wait(Some(30 * SECOND)))
        .await
        .expect_err("the first is alive");
    assert!(matches!(error, LogError::Live { .. }), "{error}");
    assert!((30 * SECOND..32 * SECOND).contains(&begun.elapsed()), "{:?}", begun.elapsed());
    first.stop().await;
}

#[tokio::test(start_paused = true)]
async fn only_one_of_several_simultaneous_claims_succeeds() {
    let (_, dataset) = dataset(1, Faults { detours: 10, ..Faults::none() });
    claim(&dataset, "before", TakeoverPolicy::Refuse).await.expect("claims").stop().await;
    let claims = (0..8).map(|number| {
        let dataset = dataset.clone();
        async move { claim(&dataset, &format!("cron {number}"), TakeoverPolicy::Refuse).await }
    });
    let outcomes = futures::future::join_all(claims.collect::<Vec<_>>()).await;
    let (won, lost): (Vec<_>, Vec<_>) = outcomes.into_iter().partition(Result::is_ok);
    assert_eq!((won.len(), lost.len()), (1, 7));
    for error in lost.into_iter().filter_map(Result::err) {
        assert_eq!(error.kind(), ErrorKind::Conflict, "{error}");
    }
}

#[tokio::test(start_paused = true)]
async fn waiting_producers_take_turns() {
    let (_, dataset) = dataset(1, Faults { detours: 10, ..Faults::none() });
    let claims = (0..5).map(|number| {
        let dataset = dataset.clone();
        async move {
            let ownership =
                claim(&dataset, &format!("cron {number}"), TakeoverPolicy::Wait(None)).await.expect("waits");
            tokio::time::sleep(20 * SECOND).await;
            let epoch = ownership.epoch;
            let tail =
                log(&dataset, "look").tail().find().await.expect("finds").expect("is there").entry.epoch;
            assert_eq!(tail, epoch, "not fenced in the meantime");
            ownership.stop().await;
            epoch.0
        }
    });
    let mut epochs = futures::future::join_all(claims.collect::<Vec<_>>()).await;
    epochs.sort_unstable();
    assert_eq!(epochs, [1, 2, 3, 4, 5]);
}

#[tokio::test(start_paused = true)]
async fn a_forged_heartbeat_does_not_prevent_a_claim_r10() {
    for garbage in [&b""[..], b"garbage", &[0; 200], &[0xff; 9999]] {
        let (dataset, _) = owned().await;
        dataset.put(&ObjectName::HeartbeatHint, Bytes::from_static(garbage)).await.expect("puts");
        claim(&dataset, "two", TakeoverPolicy::Refuse).await.expect("no valid heartbeat");
    }
    let (dataset, claimed) = owned().await;
    let stranger = HeartbeatTask::start(dataset.clone(), Epoch(0), Nonce([1; 16]));
    tokio::time::sleep(10 * SECOND).await;
    assert_ne!(claimed.holder, Nonce([1; 16]));
    claim(&dataset, "two", TakeoverPolicy::Refuse).await.expect("no heartbeat of the owner");
    stranger.stop().await;
}
