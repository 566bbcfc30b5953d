//! A restart gets the current version, and a host stays healthy although each of its processes exits at once.

use std::fmt::Write;
use std::fs;
use std::time::Duration;

use hollowcast::consumer::{ConsumerBuilder, Wait};
use hollowcast::internal::prelude::*;
use hollowcast::store::RetryOptions;
use hollowcast::{Consumer, ErrorKind, Producer};
use tokio::time::{Instant, sleep};
use xxhash_rust::xxh3::xxh3_64;

use super::fixture::{Fixture, grow};
use super::state_directory::{assert_sections_stay, sections};
use super::store::Answer;
use crate::support::cities::{cities, upsert};
use crate::support::published;

const SECOND: Duration = Duration::from_secs(1);
/// The answer takes 10 s.
const SLOW: Answer = Answer::Trickle(Duration::from_millis(500));

fn job(fixture: &Fixture) -> ConsumerBuilder {
    fixture.quiet_consumer().memory(fixture.mapped()).wait(Wait::Forever)
}

/// Restarts a host that has version 1 while the log names version 2, whose blobs get `answer`. Returns the consumer
/// and the seconds that its start took on the paused clock.
async fn restart(fixture: &Fixture, answer: Answer, builder: ConsumerBuilder) -> (Consumer, u64) {
    let mut producer = fixture.producer_with(&[(1, "Oslo"), (2, "Lima")]).await;
    drop(job(fixture).start().await.unwrap());
    grow(&mut producer, 1).await;
    let is_blob = |request: &str| request.contains("/deltas/") || request.contains("/snapshots/");
    fixture.store.script(move |request| if is_blob(request) { answer } else { Answer::Normal });
    let begun = Instant::now();
    (builder.start().await.unwrap(), begun.elapsed().as_secs())
}

/// A restart used to wait for one second in all. A job that then exited cancelled the download, in each of its runs.
#[tokio::test(start_paused = true)]
async fn a_restart_waits_for_a_download_that_makes_progress_semantics_24() {
    for (answer, expected) in [
        (SLOW, (2, 10)),
        (Answer::Trickle(2 * SECOND), (1, 30)),
        (Answer::Delay(2 * SECOND), (2, 2)),
        (Answer::Delay(20 * SECOND), (1, 5)),
    ] {
        let fixture = Fixture::new();
        let (consumer, seconds) = restart(&fixture, answer, job(&fixture)).await;
        assert_eq!((consumer.read().version().0, seconds), expected, "{answer:?}");
        sleep(60 * SECOND).await;
        assert_eq!(consumer.read().version().0, 2, "the download went on: {answer:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_restart_serves_the_recorded_version_if_the_download_fails_semantics_24() {
    for answer in [Answer::Fail, Answer::NotFound, Answer::Hang] {
        let fixture = Fixture::new();
        let (consumer, seconds) = restart(&fixture, answer, job(&fixture)).await;
        assert_eq!(consumer.read().version().0, 1);
        assert!(seconds <= 5, "{answer:?}: {seconds} s");
    }
}

#[tokio::test(start_paused = true)]
async fn the_settings_of_the_program_limit_a_restart_semantics_24() {
    type Configure = fn(ConsumerBuilder) -> ConsumerBuilder;
    let cases: [(Configure, _); 7] = [
        (|job| job.wait(Wait::AtMost(5 * SECOND)), (1, 5)),
        (|job| job.wait(Wait::AtMost(Duration::MAX)), (2, 10)),
        (|job| job.wait(Wait::Never), (1, 1)),
        (|job| job.wait(Wait::Never).waits_for_download(), (2, 10)),
        (|job| job.first_refresh(2 * SECOND), (1, 2)),
        (|job| job.pinned(hollowcast::Version(1)), (1, 0)),
        (|job| job.accept(|_, new| if new.len() > 2 { Err("too many".into()) } else { Ok(()) }), (1, 10)),
    ];
    for (number, (configure, expected)) in cases.into_iter().enumerate() {
        let fixture = Fixture::new();
        let (consumer, seconds) = restart(&fixture, SLOW, configure(job(&fixture))).await;
        assert_eq!((consumer.read().version().0, seconds), expected, "case {number}");
    }
}

/// The listing and the read of the new entry used to share one second, so each run of a short job gave up.
#[tokio::test(start_paused = true)]
async fn a_restart_gets_the_current_version_from_a_slow_store_semantics_24() {
    // The last store cannot be told from one that is down.
    for (milliseconds, expected) in [(600, 2), (1300, 2), (4500, 2), (6000, 1)] {
        let fixture = Fixture::new();
        let mut producer = fixture.producer_with(&[(1, "Oslo")]).await;
        drop(job(&fixture).start().await.unwrap());
        grow(&mut producer, 1).await;
        let slow = Answer::Delay(Duration::from_millis(milliseconds));
        fixture.store.script(move |request| if request.starts_with("SHOW") { Answer::Normal } else { slow });
        assert_eq!(job(&fixture).start().await.unwrap().read().version().0, expected, "{milliseconds} ms");
    }
}

#[tokio::test(start_paused = true)]
async fn a_restart_gives_up_a_request_that_fails_or_stalls_for_five_seconds_semantics_24() {
    for (versions, part, answer, expected) in [
        (1, "", Answer::Hang, 5),
        // The retries end before their limit of two seconds.
        (1, "", Answer::Fail, 1),
        (1, "LIST", Answer::Hang, 5),
        (0, "GET", Answer::Hang, 5),
        (1, "GET", Answer::Hang, 5),
    ] {
        let fixture = Fixture::new();
        let mut producer = fixture.producer_with(&[(1, "Oslo")]).await;
        drop(job(&fixture).start().await.unwrap());
        grow(&mut producer, versions).await;
        fixture.store.answer(part, answer);
        let begun = Instant::now();
        let version = job(&fixture).start().await.unwrap().read().version().0;
        assert_eq!((version, begun.elapsed().as_secs()), (1, expected), "{versions}, {part:?}, {answer:?}");
    }
}

/// The wait used to be checked only between two refreshes, each of which ran until its retries had ended.
#[tokio::test(start_paused = true)]
async fn the_wait_limits_the_whole_start_of_a_new_host_semantics_23() {
    for answer in [Answer::Hang, Answer::Fail, SLOW] {
        let fixture = Fixture::new();
        drop(fixture.producer_with(&[(1, "Oslo")]).await);
        fixture.store.answer("", answer);
        let dataset = fixture.dataset().with_retries(RetryOptions::default());
        let begun = Instant::now();
        let started = Consumer::builder(&dataset).memory(fixture.mapped()).wait(Wait::AtMost(2 * SECOND));
        let error = started.start().await.err().unwrap();
        assert_eq!((error.kind(), begun.elapsed().as_secs()), (ErrorKind::Unavailable, 2), "{error}");
    }
}

/// The test of a recorded state used to take as long as it liked. This one ends only after the start.
#[tokio::test]
async fn the_wait_limits_the_test_of_a_recorded_state_semantics_23() {
    let fixture = Fixture::new();
    drop(fixture.producer_with(&[(1, "Oslo")]).await);
    drop(job(&fixture).start().await.unwrap());
    let (release, released) = std::sync::mpsc::channel::<()>();
    let released = std::sync::Mutex::new(released);
    let slow = job(&fixture).wait(Wait::AtMost(SECOND)).tests_only_wait().accept(move |_, _| {
        let _ = released.lock().unwrap().recv_timeout(20 * SECOND);
        Ok(())
    });
    let error = slow.start().await.err().unwrap();
    drop(release);
    assert_eq!(error.kind(), ErrorKind::Unavailable, "{error}");
}

#[tokio::test(start_paused = true)]
async fn no_report_recreates_a_dataset_that_has_vanished() {
    let fixture = Fixture::new();
    drop(fixture.producer_with(&[(1, "Oslo")]).await);
    drop(job(&fixture).start().await.unwrap());
    fixture.remove().await;
    let consumer = job(&fixture).name("shop").start().await.unwrap();
    sleep(600 * SECOND).await;
    consumer.leave().await;
    assert_eq!(fixture.objects("fleet").await, [""; 0]);
}

/// The error used to advise publishing a first version.
#[tokio::test(start_paused = true)]
async fn a_restart_says_that_its_dataset_has_vanished_semantics_24() {
    let fixture = Fixture::new();
    drop(fixture.producer_with(&[(1, "Oslo")]).await);
    drop(job(&fixture).start().await.unwrap());
    fixture.remove().await;
    let error = job(&fixture).start().await.unwrap().status().error.unwrap();
    assert!(error.contains("is missing or empty, so this host keeps serving version 1"), "{error}");
}

mod busy {
    use super::*;

    /// Adds about 300 kB that cannot be compressed.
    async fn add_noise(producer: &mut Producer) {
        let first = 1000 * producer.version().0 as u32;
        let name = |id: u32| {
            (0..40_u32).fold(String::new(), |mut name, part| {
                write!(name, "{:x}", xxh3_64(&(40 * id + part).to_le_bytes())).unwrap();
                name
            })
        };
        let cycle = producer.incremental(|writer| {
            (first..first + 1000).try_for_each(|id| upsert(writer, &[(id, &name(id))]))
        });
        published(cycle.await);
    }

    #[tokio::test(start_paused = true)]
    async fn the_next_run_continues_an_unfinished_download_semantics_24() {
        let fixture = Fixture::new();
        let mut producer = fixture.producer_with(&[(1, "Oslo")]).await;
        add_noise(&mut producer).await;
        drop(job(&fixture).start().await.unwrap());
        let earlier = sections(fixture.folder.path());
        for _ in 3..=5 {
            add_noise(&mut producer).await;
        }
        fixture.store.answer("deltas/00000000000000000004-", Answer::Hang);
        fixture.store.fetched_bytes();
        assert_eq!(job(&fixture).start().await.unwrap().read().version().0, 2);
        let of_two_deltas = fixture.store.fetched_bytes();
        assert_sections_stay(&fixture, &earlier).await;

        fixture.store.recover();
        assert_eq!(cities(&job(&fixture).start().await.unwrap().read()), cities(producer.state()));
        let rest = fixture.store.fetched_bytes();
        assert!(rest < of_two_deltas, "{rest} bytes after {of_two_deltas}");
        assert_eq!(fs::read_dir(fixture.folder.path().join("downloads")).unwrap().count(), 0);
    }

    /// No background task of these jobs ever runs, so each version used to add files, and a step to each later start.
    #[tokio::test(start_paused = true)]
    async fn a_host_of_short_jobs_does_not_accumulate_files_semantics_24() {
        for name in ["", "cron"] {
            let fixture = Fixture::new();
            let mut producer = fixture.producer_with(&[(1, "Oslo")]).await;
            let mut files = Vec::new();
            for _ in 0..160 {
                grow(&mut producer, 1).await;
                let consumer = job(&fixture).name(name).start().await.unwrap();
                assert_eq!(cities(&consumer.read()), cities(producer.state()));
                consumer.leave().await;
                drop(consumer);
                // The runtime frees the states of the aborted tasks.
                tokio::task::yield_now().await;
                files.push(fs::read_dir(fixture.folder.path().join("segments")).unwrap().count());
            }
            let (early, late) = files.split_at(110);
            assert!(*late.iter().max().unwrap() <= early.iter().max().unwrap() + 10, "{name:?}: {files:?}");
            fixture.store.answer("", Answer::Fail);
            assert_eq!(
                cities(&job(&fixture).name(name).start().await.unwrap().read()),
                cities(producer.state())
            );
        }
    }
}
