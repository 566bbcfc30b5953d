//! Values that a program derives from each version (semantics 32).

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use hollowcast::consumer::{
    CompactionThresholds, ConsumerBuilder, Memory, Objection, PollOptions, RefreshRoute, StateChange,
};
use hollowcast::{Consumer, Producer, Version};

use super::fixture::{Events, Fixture};
use super::store::Answer;
use crate::support::cities::{cities, city_map, upsert};
use crate::support::published;
use crate::support::waiting::until;

const FIRST: [(u32, &str); 2] = [(1, "Rome"), (2, "Oslo")];

/// The names of the cities, and the versions that led to them.
#[derive(Debug)]
struct Names {
    by_id: BTreeMap<u32, String>,
    way: Vec<u64>,
}

fn names(previous: Option<&Names>, change: &StateChange) -> Result<Names, Objection> {
    let (by_id, mut way) = (cities(&change.state), previous.map_or_default(|it| it.way.clone()));
    assert_eq!(change.previous.version().0, way.last().copied().unwrap_or(0));
    assert_eq!(cities(&change.previous), previous.map_or_default(|it| it.by_id.clone()));
    assert!(change.state.derived::<Names>().is_none(), "the value of the previous version was passed on");
    match by_id[&1].as_str() {
        "error" => return Err("no such city".into()),
        "panic" => panic!("out of bounds"),
        _ => way.push(change.state.version().0),
    }
    Ok(Names { by_id, way })
}

/// Returns the versions that the current value went through, and checks that it belongs to the current records.
#[track_caller]
fn way(consumer: &Consumer) -> Vec<u64> {
    let state = consumer.read();
    let names = state.derived::<Names>().expect("the state has a value");
    assert_eq!(names.by_id, cities(&state));
    names.way.clone()
}

async fn rename(producer: &mut Producer, name: &str) {
    published(producer.incremental(|writer| upsert(writer, &[(1, name)])).await);
}

#[tokio::test]
async fn every_switch_derives_a_value_from_the_one_before() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let consumer = fixture.quiet_consumer().derive(names).start().await.unwrap();
    let first = consumer.state();
    rename(&mut producer, "Roma").await;
    rename(&mut producer, "Rom").await;
    consumer.refresh().await.unwrap();
    consumer.refresh().await.unwrap();
    assert_eq!(way(&consumer), [1, 3]);
    assert_eq!(consumer.pin(Version(1)).await.unwrap().route, Some(RefreshRoute::Kept));
    assert_ne!(consumer.pin(Version(2)).await.unwrap().route, Some(RefreshRoute::Kept));
    assert_eq!(consumer.unpin().await.unwrap().route, Some(RefreshRoute::Kept));
    assert_eq!(way(&consumer), [1, 3, 1, 2, 3]);
    assert_eq!(first.derived::<Names>().unwrap().by_id, city_map(&FIRST), "an old state keeps its value");
    assert!(first.derived::<u64>().is_none());
}

#[tokio::test]
async fn a_failure_refuses_the_version_and_keeps_the_value() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let builder = fixture.quiet_consumer().derive(names).accept(|_, new| {
        assert!(new.derived::<Names>().is_none());
        if cities(new)[&1] == "unwanted" { Err("not accepted".into()) } else { Ok(()) }
    });
    let consumer = builder.start().await.unwrap();
    for (name, reason) in [
        ("unwanted", "refuses version 2: not accepted"),
        ("panic", "refuses version 3: the function of `derive` panicked: out of bounds"),
        ("error", "refuses version 4: no such city; `derive` has failed, so the consumer will try"),
    ] {
        rename(&mut producer, name).await;
        let error = consumer.refresh().await.unwrap_err().to_string();
        assert!(error.contains(reason), "{error}");
        assert_eq!(way(&consumer), [1]);
    }
    let builder = fixture.quiet_consumer().derive(names);
    let error = builder.start().await.map(drop).unwrap_err().to_string();
    assert!(error.contains("no such city"), "{error}");
    rename(&mut producer, "Roma").await;
    consumer.refresh().await.unwrap();
    assert_eq!(way(&consumer), [1, 5]);
}

#[tokio::test]
async fn a_failure_also_refuses_the_way_back_to_a_kept_state() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let fails = Arc::new(AtomicBool::new(false));
    let is_failing = Arc::clone(&fails);
    let builder = fixture.quiet_consumer().derive(move |previous, change| {
        if is_failing.load(Ordering::Relaxed) { Err("no memory".into()) } else { names(previous, change) }
    });
    let consumer = builder.start().await.unwrap();
    rename(&mut producer, "Roma").await;
    consumer.refresh().await.unwrap();
    fails.store(true, Ordering::Relaxed);
    let error = consumer.pin(Version(1)).await.unwrap_err().to_string();
    assert!(error.contains("refuses version 1: no memory"), "{error}");
    assert_eq!(way(&consumer), [1, 2]);
    fails.store(false, Ordering::Relaxed);
    assert_eq!(consumer.pin(Version(1)).await.unwrap().route, Some(RefreshRoute::Kept));
    assert_eq!(way(&consumer), [1, 2, 1]);
}

#[tokio::test(start_paused = true)]
async fn a_failure_is_tried_again_after_growing_pauses_and_at_once_after_a_refresh_or_a_pin_semantics_32() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_with(&FIRST).await;
    let (fails, failures) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU32::new(0)));
    let (is_failing, counted) = (Arc::clone(&fails), Arc::clone(&failures));
    let poll = PollOptions { interval: Duration::from_millis(100), unprompted: Duration::from_millis(100) };
    let builder = Consumer::builder(&fixture.dataset()).memory(Memory::Heap).poll(poll);
    let builder = builder.derive(move |previous, change| {
        if is_failing.load(Ordering::Relaxed) {
            counted.fetch_add(1, Ordering::Relaxed);
            return Err("timeout".into());
        }
        names(previous, change)
    });
    let consumer = builder.start().await.unwrap();
    let failures_after = async |seconds| {
        tokio::time::sleep(Duration::from_secs(seconds)).await;
        failures.swap(0, Ordering::Relaxed)
    };
    fails.store(true, Ordering::Relaxed);
    rename(&mut producer, "Roma").await;
    // The pauses are 1, 2, 4, 8, 16 and 32 seconds.
    assert_eq!(failures_after(40).await, 6);
    fixture.operator().pin("", Version(2), "try again").await.unwrap();
    assert_eq!(failures_after(2).await, 1);
    consumer.refresh().await.unwrap_err();
    assert_eq!(failures.swap(0, Ordering::Relaxed), 1);
    fails.store(false, Ordering::Relaxed);
    assert_eq!((failures_after(5).await, way(&consumer)), (0, vec![1, 2]));
}

#[tokio::test]
async fn a_compaction_keeps_the_value_and_a_restart_derives_a_new_one() {
    let (fixture, events) = (Fixture::new(), Arc::new(Events::default()));
    let mut producer = fixture.producer_with(&FIRST).await;
    let builder = || -> ConsumerBuilder { fixture.quiet_consumer().memory(fixture.mapped()).derive(names) };
    let thresholds = CompactionThresholds { steps: 3, ..CompactionThresholds::default() };
    let consumer = builder().compaction(thresholds).listener(Arc::clone(&events) as _).start().await.unwrap();
    for name in ["Roma", "Rom", "Rzym"] {
        rename(&mut producer, name).await;
        consumer.refresh().await.unwrap();
    }
    until(|| !events.compactions().is_empty()).await;
    assert_eq!(way(&consumer), [1, 2, 3, 4]);
    drop(consumer);
    fixture.store.script(|_| Answer::Fail);
    assert_eq!(way(&builder().first_refresh(Duration::from_millis(10)).start().await.unwrap()), [4]);
}

/// A cache can be as large as the data, and the way back derives it again.
#[tokio::test]
async fn a_value_is_dropped_with_its_last_reader_although_its_state_is_kept() {
    struct Noted(u64, Arc<Mutex<Vec<u64>>>);

    impl Drop for Noted {
        fn drop(&mut self) {
            self.1.lock().unwrap().push(self.0);
        }
    }

    let (fixture, dropped) = (Fixture::new(), Arc::new(Mutex::new(Vec::new())));
    let mut producer = fixture.producer_with(&FIRST).await;
    let list = Arc::clone(&dropped);
    let note =
        move |_: Option<&Noted>, change: &StateChange| Ok(Noted(change.state.version().0, Arc::clone(&list)));
    let consumer = fixture.quiet_consumer().derive(note).start().await.unwrap();
    let first = consumer.state();
    for name in ["Roma", "Rom"] {
        rename(&mut producer, name).await;
        consumer.refresh().await.unwrap();
    }
    until(|| *dropped.lock().unwrap() == [2]).await;
    drop(first);
    until(|| *dropped.lock().unwrap() == [2, 1]).await;
    assert_eq!(consumer.pin(Version(2)).await.unwrap().route, Some(RefreshRoute::Kept));
}

#[tokio::test]
async fn each_type_has_one_function_which_sees_the_values_of_earlier_ones() {
    let fixture = Fixture::new();
    let _producer = fixture.producer_with(&FIRST).await;
    let builder =
        fixture.quiet_consumer().derive::<usize>(|_, _| Err("it was replaced".into())).derive(names);
    let builder =
        builder.derive(|_, change| Ok(change.state.derived::<Names>().ok_or("no names")?.by_id.len()));
    let consumer = builder.start().await.unwrap();
    assert_eq!((way(&consumer), consumer.read().derived::<usize>()), (vec![1], Some(&2)));
}
