//! Controllers of rollouts, with real consumers on a paused clock.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use async_trait::async_trait;
use hollowcast::fleet::Fleet;
use hollowcast::internal::store::faulty::{self, Faults, FaultyStore};
use hollowcast::producer::{CycleOptions, Memory};
use hollowcast::rollout::{Check, Controller, Decision, Plan, Staging, Status, Trial, Verdict};
use hollowcast::{Consumer, Dataset, Operator, Producer, Version};
use tokio::time::{Instant, sleep};

use crate::support::cities::{add, schema, upsert};

/// Publishes version 1, and version 2 with a plan.
async fn begin(plan: &str, checks: &[&str]) -> (Dataset, Producer, Controller) {
    let dataset =
        faulty::dataset(&Arc::new(FaultyStore::new(1, Faults::none())), "places", faulty::environment(1));
    let mut producer = Producer::builder(&dataset, schema()).memory(Memory::Heap).start().await.unwrap();
    producer.cycle(|writer| add(writer, &[(1, "Rome")])).await.unwrap();
    let plan = plan.parse::<Plan>().unwrap().with_checks(checks.iter().copied()).unwrap();
    let options = CycleOptions { staging: Staging::Plan(plan), ..CycleOptions::default() };
    producer.incremental_with(options, |writer| upsert(writer, &[(2, "Oslo")])).await.unwrap();
    let controller = Controller::new(&dataset, "controller");
    (dataset, producer, controller)
}

async fn member(dataset: &Dataset, ring: &str) -> Consumer {
    let builder = Consumer::builder(dataset).memory(Memory::Heap);
    builder.name("shop").host(format!("{ring}-1")).ring(ring).start().await.unwrap()
}

/// Runs a controller for at most `seconds`. Returns its first decision and the seconds until then.
async fn run(controller: &mut Controller, seconds: u64) -> Option<(Decision, u64)> {
    let started = Instant::now();
    while started.elapsed().as_secs() < seconds {
        if let Some(decision) = controller.step().await.unwrap().decision {
            return Some((decision, started.elapsed().as_secs()));
        }
        controller.pause().await;
    }
    None
}

async fn status(dataset: &Dataset) -> Status {
    Status::read(dataset).await.unwrap()
}

/// Asserts that the rollout stays for ten minutes, and that its status names the reason.
async fn assert_waits(dataset: &Dataset, controller: &mut Controller, reason: &str) {
    assert_eq!(run(controller, 600).await, None, "{reason}");
    let verdicts = status(dataset).await.assessment.unwrap().verdicts;
    assert!(matches!(verdicts.last(), Some((_, Verdict::Wait(why))) if why.contains(reason)), "{verdicts:?}");
}

/// A check whose verdict the test sets. Without one, it never answers.
#[derive(Clone, Default)]
struct Scripted(Arc<Mutex<Option<Verdict>>>);

impl Scripted {
    fn says(&self, verdict: Verdict) {
        *self.0.lock().unwrap() = Some(verdict);
    }
}

#[async_trait]
impl Check for Scripted {
    async fn judge(&self, _trial: &Trial<'_>) -> Verdict {
        let Some(verdict) = self.0.lock().unwrap().clone() else { return std::future::pending().await };
        verdict
    }
}

#[tokio::test(start_paused = true)]
async fn the_wait_begins_when_a_consumer_of_the_ring_serves_the_version() {
    let (dataset, _producer, mut controller) = begin("canary:1m,100%", &["reports"]).await;
    assert_waits(&dataset, &mut controller, "no consumer reports").await;
    let other = member(&dataset, "eu").await;
    assert_waits(&dataset, &mut controller, "ring canary is empty in a fleet of 1").await;
    let canary = member(&dataset, "canary").await;
    assert_eq!((canary.read().version().0, other.read().version().0), (2, 1));
    let decided = run(&mut controller, 600).await;
    assert!(matches!(decided, Some((Decision::Advance, 60..=70))), "{decided:?}");
    assert_eq!(other.refresh().await.unwrap().to.0, 2);
}

#[tokio::test(start_paused = true)]
async fn a_consumer_that_falls_silent_does_not_approve_the_version() {
    let (dataset, _producer, mut controller) = begin("canary:1m,100%", &["reports"]).await;
    let canary = member(&dataset, "canary").await;
    assert_eq!(run(&mut controller, 50).await, None);
    drop(canary);
    assert_waits(&dataset, &mut controller, "since the end of the wait").await;
}

#[tokio::test(start_paused = true)]
async fn a_canary_that_is_replaced_or_restarted_begins_its_wait_anew() {
    let folder = tempfile::tempdir().unwrap();
    let on_disk = Memory::Mapped(Some(folder.path().to_owned()));
    for (memory, leaves) in [(Memory::Heap, true), (Memory::Heap, false), (on_disk, false)] {
        let (dataset, _producer, mut controller) = begin("canary:1m,100%", &["reports"]).await;
        let start = || Consumer::builder(&dataset).memory(memory.clone()).name("shop").ring("canary").start();
        let first = start().await.unwrap();
        assert_eq!(run(&mut controller, 50).await, None);
        if leaves {
            first.leave().await;
        }
        drop(first);
        let _second = start().await.unwrap();
        let decided = run(&mut controller, 600).await;
        assert!(matches!(decided, Some((Decision::Advance, 60..=80))), "{memory:?}, {leaves}: {decided:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn canaries_that_vanish_one_after_the_other_take_the_version_back_unless_they_leave() {
    for leaves in [true, false] {
        let (dataset, _producer, mut controller) = begin("canary:1m,100%", &["reports"]).await;
        for _ in 0..3 {
            let canary = member(&dataset, "canary").await;
            assert_eq!(run(&mut controller, 40).await, None);
            if leaves {
                canary.leave().await;
            }
        }
        let _last = member(&dataset, "canary").await;
        let expected = if leaves { Decision::Advance } else { Decision::Back };
        assert_eq!(run(&mut controller, 600).await.unwrap().0, expected);
    }
}

#[tokio::test(start_paused = true)]
async fn a_late_complaint_of_an_earlier_ring_takes_the_version_back() {
    let (dataset, _producer, mut controller) = begin("canary,100%:1h", &["reports"]).await;
    let (canary, other) = (member(&dataset, "canary").await, member(&dataset, "eu").await);
    other.report_problem("about version 1");
    assert_eq!(run(&mut controller, 10).await, Some((Decision::Advance, 0)));
    assert_eq!((run(&mut controller, 3000).await, other.read().version().0), (None, 2));
    canary.report_problem("orders fail");
    assert!(matches!(run(&mut controller, 10).await, Some((Decision::Back, _))));
    let why = status(&dataset).await.entry.rollout.unwrap().why;
    assert_eq!(why, "reports: shop on canary-1 complained about version 2: orders fail");
    let back = other.refresh().await.unwrap();
    assert_eq!((back.to.0, back.fetched_bytes), (1, 0));
}

#[tokio::test(start_paused = true)]
async fn a_new_controller_counts_anew() {
    let (dataset, _producer, mut first) = begin("canary:1m,100%", &[]).await;
    assert_eq!(status(&dataset).await.assessment, None);
    assert_eq!(run(&mut first, 50).await, None);
    assert_eq!(status(&dataset).await.assessment.unwrap().remaining, Some(Duration::from_secs(10)));
    sleep(Duration::from_secs(60)).await;
    assert_eq!(status(&dataset).await.assessment, None);
    let mut second = Controller::new(&dataset, "second");
    assert_eq!(run(&mut second, 600).await, Some((Decision::Advance, 60)));
}

#[tokio::test(start_paused = true)]
async fn the_worst_verdict_counts_and_silence_waits() {
    let (dataset, _producer, controller) = begin("canary:1m,100%", &["errors", "hook"]).await;
    let (errors, hook) = (Scripted::default(), Scripted::default());
    errors.says(Verdict::Proceed);
    let mut controller = controller.check("errors", errors.clone());
    assert_waits(&dataset, &mut controller, "no rollout gate of this name").await;
    let mut controller = controller.check("hook", hook.clone());
    assert_waits(&dataset, &mut controller, "no answer in 10s").await;
    hook.says(Verdict::Halt("freeze".to_owned()));
    assert_eq!(run(&mut controller, 600).await, Some((Decision::Halt, 0)));
    hook.says(Verdict::Proceed);
    assert_eq!(run(&mut controller, 600).await, None, "only a person ends a halt");
    errors.says(Verdict::Back("5 %".to_owned()));
    assert_eq!(run(&mut controller, 600).await, Some((Decision::Back, 0)));
}

#[tokio::test(start_paused = true)]
async fn a_rollback_is_not_staged() {
    let (dataset, mut producer, _) = begin("canary:1m,100%", &[]).await;
    Operator::new(&dataset, "ops").set_policy("canary:1m,100%".parse().ok()).await.unwrap();
    producer.rollback(Version(1)).await.unwrap();
    assert_eq!(member(&dataset, "eu").await.read().version().0, 3);
}

/// Starts a consumer that stays at version 1, and keeps reporting that.
async fn late_member(dataset: &Dataset, ring: &str) -> Consumer {
    let builder = Consumer::builder(dataset).memory(Memory::Heap).name("shop").host("west").ring(ring);
    let late = builder.start().await.unwrap();
    late.pin(Version(1)).await.unwrap();
    sleep(Duration::from_secs(1)).await;
    late
}

#[tokio::test(start_paused = true)]
async fn a_live_canary_without_the_version_is_awaited_and_gets_a_whole_wait() {
    for expected in [Decision::Advance, Decision::Back] {
        let (dataset, _producer, mut controller) = begin("canary:1m,100%", &["reports"]).await;
        let (_east, west) = (member(&dataset, "canary").await, late_member(&dataset, "canary").await);
        assert_waits(&dataset, &mut controller, "version 2 has not reached shop on west;").await;
        west.pin(Version(2)).await.unwrap();
        assert_eq!(run(&mut controller, 55).await, None);
        if expected == Decision::Back {
            west.report_problem("orders fail");
        }
        assert_eq!(run(&mut controller, 20).await.unwrap().0, expected);
        assert_eq!(status(&dataset).await.entry.message, "");
    }
}

async fn canary_on(dataset: &Dataset, host: &str) -> Consumer {
    Consumer::builder(dataset)
        .memory(Memory::Heap)
        .name("shop")
        .host(host)
        .ring("canary")
        .start()
        .await
        .unwrap()
}

#[tokio::test(start_paused = true)]
async fn a_canary_that_falls_silent_beside_a_healthy_one_is_awaited_until_it_is_replaced() {
    for seconds in [1, 50] {
        let (dataset, _producer, mut controller) = begin("canary:1m,100%", &["reports"]).await;
        let (_east, west) = (canary_on(&dataset, "east").await, canary_on(&dataset, "west").await);
        sleep(Duration::from_secs(1)).await;
        assert_eq!(run(&mut controller, seconds).await, None);
        drop(west);
        assert_waits(&dataset, &mut controller, "a report from shop on west is overdue").await;
        let mut controller = Controller::new(&dataset, "second");
        assert_waits(&dataset, &mut controller, "a report from shop on west is overdue").await;
        let _successor = canary_on(&dataset, "north").await;
        assert_eq!(run(&mut controller, 30).await.unwrap().0, Decision::Advance);
    }
}

#[tokio::test(start_paused = true)]
async fn a_canary_that_falls_silent_before_it_serves_the_version_is_awaited() {
    let (dataset, _producer, mut controller) = begin("canary:1m,100%", &["reports"]).await;
    let _east = canary_on(&dataset, "east").await;
    drop(late_member(&dataset, "canary").await);
    assert_waits(&dataset, &mut controller, "a report from shop on west is overdue").await;
    let _successor = canary_on(&dataset, "north").await;
    assert_eq!(run(&mut controller, 30).await.unwrap().0, Decision::Advance);
}

#[tokio::test(start_paused = true)]
async fn neither_a_new_canary_nor_one_that_leaves_nor_a_silent_host_of_a_share_holds_a_rollout() {
    for (plan, leaves) in [("canary:1m,100%", true), ("100%:1m", false)] {
        let (dataset, _producer, mut controller) = begin(plan, &["reports"]).await;
        let (_east, west) = (canary_on(&dataset, "east").await, canary_on(&dataset, "west").await);
        assert_eq!(run(&mut controller, 40).await, None);
        if leaves {
            west.leave().await;
        }
        drop(west);
        let builder = Consumer::builder(&dataset).memory(Memory::Heap).name("search");
        let _new = builder.ring("canary").start().await.unwrap();
        let decided = run(&mut controller, 600).await;
        assert!(matches!(decided, Some((Decision::Advance, ..=45))), "{plan}: {decided:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn the_log_names_a_long_silent_canary_and_a_late_host_of_a_share_when_they_are_skipped() {
    for (plan, ring) in [("canary:1m,100%", "canary"), ("100%:1m", "100%")] {
        let (dataset, _producer, mut controller) = begin(plan, &["reports"]).await;
        let (_east, west) = (member(&dataset, "canary").await, late_member(&dataset, "canary").await);
        let _alive = (ring == "100%").then_some(west);
        sleep(Duration::from_secs(600)).await;
        let (decision, after) = run(&mut controller, 600).await.unwrap();
        assert!(decision == Decision::Advance && (60..80).contains(&after), "{decision:?} after {after} s");
        assert_eq!(
            status(&dataset).await.entry.message,
            format!("version 2 passed ring {ring} without a report of it from shop on west")
        );
    }
}

#[tokio::test(start_paused = true)]
async fn a_canary_notices_a_live_controller_that_reads_reports_elsewhere_semantics_34() {
    let (dataset, _producer, controller) = begin("canary:1m,100%", &["reports"]).await;
    let elsewhere = Fleet::open(&dataset.store().dataset("reports/places").unwrap()).unwrap();
    let canary = member(&dataset, "canary").await;
    assert_eq!(run(&mut controller.fleet(elsewhere), 30).await, None);
    sleep(Duration::from_secs(600)).await;
    let later = member(&dataset, "canary").await;
    sleep(Duration::from_secs(30)).await;
    assert_eq!((canary.is_report_failing(), later.is_report_failing()), (true, false));
    assert_eq!(run(&mut Controller::new(&dataset, "corrected"), 30).await, None);
    assert_eq!((canary.is_report_failing(), later.is_report_failing()), (false, false));
}

#[tokio::test(start_paused = true)]
async fn a_controller_that_runs_by_itself_completes_the_rollout() {
    let (dataset, _producer, controller) = begin("canary:1m,100%", &["reports"]).await;
    let (_canary, other) = (member(&dataset, "canary").await, member(&dataset, "eu").await);
    assert_eq!(other.read().version().0, 1);
    let Err(_elapsed) = tokio::time::timeout(Duration::from_secs(120), controller.run()).await;
    assert_eq!(other.refresh().await.unwrap().to.0, 2);
}
