//! Repeated tasks, wrong receipts, damaged staged objects, and drivers that fail.

use std::collections::BTreeMap;
use std::time::Duration;

use hollowcast::identifiers::ContentHash;
use hollowcast::producer::distributed::{Driver, Plan, Receipt, Task, TaskOptions};
use hollowcast::producer::{Compression, CycleOptions, ProducerError, TransferOptions};
use hollowcast::{ErrorKind, Version};
use object_store::ObjectStoreExt;

use super::engine::{Input, build, commit, plan, run_task, run_tasks, shuffle};
use super::{driver, fails, named};
use crate::rules::fixture::Fixture;
use crate::rules::store::Answer;
use crate::support::cities::{cities, city, schema};
use crate::support::published;

/// A dataset with one version, and the finished tasks of the second.
struct Staged {
    fixture: Fixture,
    driver: Driver,
    plan: Plan,
    inputs: [Input; 1],
    receipts: Vec<Receipt>,
}

impl Staged {
    async fn new(transfer: TransferOptions) -> Self {
        let (fixture, inputs) = (Fixture::new(), named(0..400, "two"));
        let mut driver = Driver::start(fixture.producer_builder(schema()).transfer(transfer)).await.unwrap();
        published(build(&mut driver, &fixture.dataset(), &named(0..400, "one")).await);
        let plan = plan(&mut driver, CycleOptions::default(), &inputs).await.unwrap();
        let receipts = run_tasks(&fixture.dataset(), &plan, &inputs).await;
        Self { fixture, driver, plan, inputs, receipts }
    }

    async fn usual() -> Self {
        Self::new(TransferOptions::default()).await
    }
}

/// Blobs in one request, and in a multipart upload.
fn transfers() -> [TransferOptions; 2] {
    [TransferOptions::default(), TransferOptions { requests: 4, range_length: 500 }]
}

/// Asserts that the dataset is intact, and that consumers get cities with this name.
async fn serves(fixture: &Fixture, name: &str) {
    fixture.verify().await.unwrap();
    let served = cities(&fixture.consumer().await.read());
    assert!(served.len() == 400 && served.values().all(|found| found == name));
}

/// Runs retention, and returns the number of staged objects that it leaves.
async fn staged_after_retention(fixture: &Fixture) -> usize {
    fixture.retention(64).run(&()).await.unwrap();
    fixture.objects("staging").await.len()
}

#[tokio::test(start_paused = true)]
async fn only_the_run_whose_receipt_is_committed_counts() {
    let Staged { fixture, mut driver, plan, receipts, .. } = Staged::usual().await;
    run_tasks(&fixture.dataset(), &plan, &named(0..400, "other")).await;
    assert_eq!(staged_after_retention(&fixture).await, 2 * 4 * 2, "the driver is alive");
    serves(&fixture, "one").await;
    published(commit(&mut driver, &receipts).await);
    assert!(fixture.objects("staging").await.is_empty());
    serves(&fixture, "two").await;
    fails(run_task(&fixture.dataset(), &plan, 0, &[]).await, ErrorKind::Conflict, "the newest version is 2");
    fails(driver.commit(&receipts).await, ErrorKind::Invalid, "no plan");
}

#[tokio::test(start_paused = true)]
async fn retention_deletes_what_a_late_task_stages() {
    let Staged { fixture, mut driver, plan, receipts, .. } = Staged::usual().await;
    let options = TaskOptions::default();
    let late = Task::start(&fixture.dataset(), &plan, 0, options).await.unwrap();
    published(commit(&mut driver, &receipts).await);
    late.finish(Vec::new()).await.unwrap();
    assert_eq!((fixture.objects("staging").await.len(), staged_after_retention(&fixture).await), (2, 0));
}

#[tokio::test(start_paused = true)]
async fn each_task_needs_exactly_one_receipt_of_this_plan() {
    let Staged { fixture, mut driver, inputs, receipts: earlier, .. } = Staged::usual().await;
    let plan = plan(&mut driver, CycleOptions::default(), &inputs).await.unwrap();
    let receipts = run_tasks(&fixture.dataset(), &plan, &inputs).await;
    for (wrong, text) in [
        ([&receipts[..2], &receipts[3..]].concat(), "task 2 has no receipt"),
        (receipts[..3].to_vec(), "task 3 has no receipt"),
        ([&receipts[..3], &receipts[1..2]].concat(), "task 1 has two receipts"),
        ([&receipts[..3], &earlier[3..]].concat(), "task 3 belongs to another plan"),
    ] {
        fails(driver.commit(&wrong).await, ErrorKind::Invalid, text);
    }
    fails(run_task(&fixture.dataset(), &plan, 4, &[]).await, ErrorKind::Invalid, "no task 4");
    fails(plan.router("River"), ErrorKind::Invalid, "type River has no input");
    serves(&fixture, "one").await;
    published(commit(&mut driver, &receipts).await);
}

#[tokio::test(start_paused = true)]
async fn damaged_bytes_and_those_of_another_release_are_refused() {
    let Staged { plan, receipts, .. } = Staged::usual().await;
    let (plan, receipt) = (plan.to_bytes(), receipts[0].to_bytes());
    fails(Plan::from_bytes(&receipt), ErrorKind::Invalid, "not a complete plan");
    let sealed = |body: &[u8]| [body, &ContentHash::of(body).0].concat();
    for at in 0..receipt.len() {
        let mut flipped = receipt.clone();
        flipped[at] ^= 1;
        assert!(Receipt::from_bytes(&flipped).is_err() && Receipt::from_bytes(&receipt[..at]).is_err());
        assert!(Receipt::from_bytes(&sealed(&receipt[..at.min(receipt.len() - 17)])).is_err());
    }
    let own = env!("CARGO_PKG_VERSION");
    // Two releases can differ in their last digit alone.
    let other = format!("{}{}", &own[..own.len() - 1], u8::from(own.ends_with('0')));
    let of_other = |bytes: &[u8]| {
        let at = bytes.windows(own.len()).position(|bytes| bytes == own.as_bytes()).unwrap();
        sealed(&[&bytes[..at], other.as_bytes(), &bytes[at + own.len()..bytes.len() - 16]].concat())
    };
    let text = |what| format!("the {what} comes from release {other}, and this is {own}");
    fails(Plan::from_bytes(&of_other(&plan)), ErrorKind::Invalid, &text("plan"));
    fails(Receipt::from_bytes(&of_other(&receipt)), ErrorKind::Invalid, &text("receipt"));
}

#[tokio::test(start_paused = true)]
async fn ranges_that_do_not_add_up_to_the_parent_are_refused() {
    let Staged { fixture, mut driver, receipts, .. } = Staged::usual().await;
    // After the two texts of the heading, the plan, the task and one flag come the count and the fingerprint in the parent.
    let count = (8 + "receipt".len()) + (8 + env!("CARGO_PKG_VERSION").len()) + 8 + 4 + 1;
    for at in [count, count + 8] {
        let (mut wrong, mut body) = (receipts.clone(), receipts[2].to_bytes());
        body.truncate(body.len() - 16);
        body[at] ^= 1;
        wrong[2] = Receipt::from_bytes(&[&body[..], &ContentHash::of(&body).0].concat()).unwrap();
        fails(driver.commit(&wrong).await, ErrorKind::Corrupt, "do not add up to version 1");
    }
    serves(&fixture, "one").await;
    published(commit(&mut driver, &receipts).await);
}

#[tokio::test(start_paused = true)]
async fn bad_records_fail_the_commit_and_not_their_task() {
    let Staged { fixture, mut driver, plan, inputs, mut receipts } = Staged::usual().await;
    let (dataset, shuffled) = (fixture.dataset(), shuffle(&plan, &inputs));
    for (extra, text) in
        [(shuffled[1][0].clone(), "sent to task 0"), (vec![u64::MAX], "invalid record of type City")]
    {
        receipts[0] = run_task(&dataset, &plan, 0, &[&shuffled[0][..], &[extra]].concat()).await.unwrap();
        fails(driver.commit(&receipts).await, ErrorKind::Invalid, text);
    }
    // The parent has the first key, and not the second.
    for id in [77, 1234] {
        let [mut input] = named(0..400, "two");
        input.records.extend([city(id, "here"), city(id, "there")]);
        let error = fails(
            build(&mut driver, &dataset, &[input]).await,
            ErrorKind::Invalid,
            &format!("the key {id};"),
        );
        assert!(matches!(error.downcast_ref(), Some(ProducerError::Duplicate { .. })));
    }
    driver.stop().await;
    assert!(fixture.objects("staging").await.is_empty());
    serves(&fixture, "one").await;
}

#[tokio::test(start_paused = true)]
async fn an_altered_or_lost_staged_object_is_refused() {
    for transfer in transfers() {
        let Staged { fixture, mut driver, plan, inputs, receipts } = Staged::new(transfer).await;
        let path = object_store::path::Path::from(fixture.objects("staging").await.remove(3));
        let store = fixture.store.inner();
        let mut bytes = store.get(&path).await.unwrap().bytes().await.unwrap().to_vec();
        *bytes.last_mut().unwrap() ^= 1;
        store.put(&path, bytes.clone().into()).await.unwrap();
        fails(driver.commit(&receipts).await, ErrorKind::Corrupt, "has other bytes than its task wrote");
        store.put(&path, bytes[..bytes.len() - 1].to_vec().into()).await.unwrap();
        fails(driver.commit(&receipts).await, ErrorKind::Corrupt, path.filename().unwrap());
        store.delete(&path).await.unwrap();
        fails(driver.commit(&receipts).await, ErrorKind::NotFound, path.filename().unwrap());
        serves(&fixture, "one").await;
        published(commit(&mut driver, &run_tasks(&fixture.dataset(), &plan, &inputs).await).await);
        serves(&fixture, "two").await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_failed_join_is_repeated_without_the_tasks() {
    for transfer in transfers() {
        let Staged { fixture, mut driver, receipts, .. } = Staged::new(transfer).await;
        for request in ["PUT places/deltas", "GET places/staging"] {
            fixture.store.answer(request, Answer::Fail);
            fails(driver.commit(&receipts).await, ErrorKind::Unavailable, "");
        }
        fixture.store.recover();
        published(commit(&mut driver, &receipts).await);
        serves(&fixture, "two").await;
    }
}

#[tokio::test(start_paused = true)]
async fn a_commit_whose_answer_was_lost_is_recognised() {
    let Staged { fixture, mut driver, receipts, .. } = Staged::usual().await;
    let mut is_created = false;
    fixture.store.script(move |request| {
        is_created |= request.starts_with("CREATE places/log");
        if is_created && request.starts_with("LIST places/log") { Answer::Fail } else { Answer::Normal }
    });
    fails(driver.commit(&receipts).await, ErrorKind::Unavailable, "");
    fixture.store.recover();
    assert_eq!(published(commit(&mut driver, &receipts).await).version, Version(2));
    assert_eq!(fixture.objects("manifests").await.len(), 2);
}

#[tokio::test(start_paused = true)]
async fn a_fenced_driver_writes_nothing_and_retention_deletes_its_staged_objects_r3() {
    let Staged { fixture, driver: mut fenced, plan, inputs, receipts } = Staged::usual().await;
    let _producer = fixture.producer().await;
    assert_eq!(staged_after_retention(&fixture).await, 0);
    fixture.store.requests();
    fails(fenced.commit(&receipts).await, ErrorKind::Fenced, "");
    fails(run_task(&fixture.dataset(), &plan, 0, &[]).await, ErrorKind::Fenced, "another producer");
    assert_eq!(fixture.store.writes(), Vec::<String>::new());

    let mut successor = driver(&fixture).await;
    let plan = super::engine::plan(&mut successor, CycleOptions::default(), &inputs).await.unwrap();
    let receipts = run_tasks(&fixture.dataset(), &plan, &inputs).await;
    fenced.stop().await;
    published(commit(&mut successor, &receipts).await);
    serves(&fixture, "two").await;
}

#[tokio::test(start_paused = true)]
async fn retention_deletes_the_staged_objects_of_a_dead_driver_without_a_later_claim() {
    let Staged { fixture, driver, .. } = Staged::usual().await;
    drop(driver);
    assert_eq!(fixture.objects("staging").await.len(), 4 * 2);
    serves(&fixture, "one").await;
    tokio::time::sleep(Duration::from_secs(16)).await;
    assert_eq!(staged_after_retention(&fixture).await, 0);
    serves(&fixture, "one").await;
}

mod busy {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn slow_uploads_do_not_make_the_join_fetch_anything_again() {
        // The snapshot has 10 MB, and a part 1 MiB. The names differ, because equal texts are stored once.
        let names: BTreeMap<_, _> = (0..400).map(|id| (id, format!("{id:05}").repeat(5_000))).collect();
        let inputs = [Input::new("City", 4, names.iter().map(|(id, name)| city(*id, name)))];
        let mut fetches = Vec::new();
        for upload in [Duration::ZERO, Duration::from_secs(60)] {
            let (fixture, transfer) =
                (Fixture::new(), TransferOptions { requests: 4, range_length: 1 << 20 });
            let producer = fixture
                .producer_builder(schema())
                .compression(Compression::Plain)
                .packed_snapshots(false)
                .transfer(transfer);
            let mut driver = Driver::start(producer).await.unwrap();
            let plan = plan(&mut driver, CycleOptions::default(), &inputs).await.unwrap();
            let receipts = run_tasks(&fixture.dataset(), &plan, &inputs).await;
            let mut fetch = Duration::ZERO;
            fixture.store.script(move |request| {
                if request.starts_with("GET places/staging") {
                    // Each fetch takes longer than the one before, so that it is still running when that one ends.
                    fetch += Duration::from_millis(10);
                    return Answer::DelayWithTimeout(fetch);
                }
                if request.starts_with("PART") { Answer::Delay(upload) } else { Answer::Normal }
            });
            fixture.store.requests();
            published(commit(&mut driver, &receipts).await);
            let requests = fixture.store.requests();
            let count = |start: &str| requests.iter().filter(|request| request.starts_with(start)).count();
            assert!(count("PART places/snapshots") > 8, "{requests:?}");
            fetches.push(count("GET places/staging"));
            assert!(cities(&fixture.consumer().await.read()) == names);
        }
        assert_eq!(fetches[0], fetches[1]);
    }
}
