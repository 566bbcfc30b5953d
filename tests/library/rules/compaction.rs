//! Compactions: consumers and producers write their state anew on another base.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, SystemTime};

use futures::future::BoxFuture;
use hollowcast::consumer::{
    CompactionThresholds, ConsumerBuilder, Memory, RefreshRoute, StateDirectoryOptions,
};
use hollowcast::environment::Clock;
use hollowcast::tools::TypeStats;
use hollowcast::{Consumer, Producer, State, Version};

use super::fixture::{Events, Fixture, hourly_polls};
use super::store::Answer;
use crate::support::cities::{add, add_many, cities, city_map, delete, schema, upsert};
use crate::support::published;
use crate::support::releases::release_newest;
use crate::support::waiting::until;

/// Compacts after three sections of changes. Very few changes are reason enough for a new base.
const SMALL: CompactionThresholds =
    CompactionThresholds { base_share: 1000, base_records: 4, sections: 3, steps: 3, files: 100 };
/// Never compacts.
const NEVER: CompactionThresholds = CompactionThresholds {
    base_share: 0,
    base_records: u64::MAX,
    sections: usize::MAX,
    steps: usize::MAX,
    files: usize::MAX,
};

/// A dataset of `count` cities.
async fn producer_with_cities(fixture: &Fixture, count: u32) -> Producer {
    let mut producer = fixture.producer().await;
    published(producer.cycle(|writer| add_many(writer, count)).await);
    producer
}

/// Because of `first_refresh`, a restart leaves its compactions to the background.
fn consumer(fixture: &Fixture, events: &Arc<Events>, thresholds: CompactionThresholds) -> ConsumerBuilder {
    fixture
        .consumer_builder()
        .memory(fixture.mapped())
        .listener(Arc::clone(events) as _)
        .compaction(thresholds)
        .first_refresh(Duration::from_secs(1))
}

/// Number of sections that hold changes of `City`.
fn sections(state: &State) -> u64 {
    stats(state).overlay_sections
}

fn stats(state: &State) -> TypeStats {
    let types = TypeStats::of_state(state).unwrap();
    types.into_iter().find(|one| one.name == "City").unwrap()
}

/// Lets the store list objects, but fetch none.
fn fail_fetches(fixture: &Fixture) {
    fixture.store.script(|request| if request.starts_with("LIST") { Answer::Normal } else { Answer::Fail });
}

/// Publishes `versions` versions, each of which renames a city, and refreshes after each.
async fn follow(producer: &mut Producer, consumer: &Consumer, versions: u32) {
    for id in 0..versions {
        published(producer.incremental(|writer| upsert(writer, &[(id, "New")])).await);
        consumer.refresh().await.unwrap();
    }
}

/// The base stays, and a restart applies one step instead of many.
#[tokio::test]
async fn few_changes_of_a_large_type_are_merged_without_a_new_base_semantics_24() {
    let fixture = Fixture::new();
    let mut producer = producer_with_cities(&fixture, 50).await;
    let events = Arc::new(Events::default());
    let thresholds = CompactionThresholds { base_share: 2, ..SMALL };
    let consumer = consumer(&fixture, &events, thresholds).start().await.unwrap();
    assert_eq!(stats(&consumer.read()).applied_steps, 0);
    follow(&mut producer, &consumer, 2).await;
    assert_eq!(stats(&consumer.read()).applied_steps, 2);
    published(producer.incremental(|writer| upsert(writer, &[(2, "New")])).await);
    consumer.refresh().await.unwrap();
    until(|| events.compactions().len() == 1).await;
    assert_eq!((stats(&consumer.read()).applied_steps, sections(&consumer.read())), (1, 1));
    assert_eq!(cities(&consumer.read()), cities(producer.state()));
}

/// Retries are minutes apart. Reads and refreshes go on meanwhile.
#[tokio::test(start_paused = true)]
async fn a_failed_compaction_is_retried_later_semantics_17_24() {
    let fixture = Fixture::new();
    let mut producer = producer_with_cities(&fixture, 50).await;
    let events = Arc::new(Events::default());
    let first = consumer(&fixture, &events, NEVER).start().await.unwrap();
    follow(&mut producer, &first, 4).await;
    assert_eq!((sections(&first.read()), events.compactions().len()), (4, 0));
    drop(first);

    let consumer = consumer(&fixture, &events, SMALL).start().await.unwrap();
    // The compaction has not begun, because nothing was awaited since the start. It will find no folder to write to.
    let place = fixture.folder.path();
    std::fs::remove_dir_all(place).unwrap();
    std::fs::write(place, "").unwrap();
    until(|| events.failed_compactions().len() == 1).await;
    assert!(events.failed_compactions()[0].contains("not a directory"), "{:?}", events.failed_compactions());
    tokio::time::sleep(Duration::from_secs(200)).await;
    assert_eq!((events.failed_compactions().len(), sections(&consumer.read())), (1, 4));
    assert_eq!(cities(&consumer.read()), cities(producer.state()));
    tokio::time::sleep(Duration::from_secs(200)).await;
    until(|| events.failed_compactions().len() == 2).await;

    std::fs::remove_file(place).unwrap();
    published(producer.incremental(|writer| upsert(writer, &[(40, "Other")])).await);
    consumer.refresh().await.unwrap();
    assert_eq!(cities(&consumer.read()), cities(producer.state()), "refreshes go on before the retry");
    tokio::time::sleep(Duration::from_secs(400)).await;
    until(|| events.compactions().len() == 1).await;
    assert_eq!((events.failed_compactions().len(), sections(&consumer.read())), (2, 0));
    assert_eq!(cities(&consumer.read()), cities(producer.state()));
}

#[tokio::test(start_paused = true)]
async fn a_panicking_compaction_is_retried_later_semantics_17_24() {
    let mut fixture = Fixture::new();
    let mut producer = producer_with_cities(&fixture, 50).await;
    let events = Arc::new(Events::default());
    follow(&mut producer, &consumer(&fixture, &events, NEVER).start().await.unwrap(), 4).await;

    let clock =
        Arc::new(PanickingClock { clock: Arc::clone(&fixture.environment.clock), panics: false.into() });
    fixture.environment.clock = Arc::clone(&clock) as _;
    let consumer = consumer(&fixture, &events, SMALL).start().await.unwrap();
    // The compaction has not begun, because nothing was awaited since the start.
    clock.panics.store(true, Ordering::Relaxed);
    until(|| events.failed_compactions().len() == 1).await;
    clock.panics.store(false, Ordering::Relaxed);
    assert!(
        events.failed_compactions()[0].contains("the clock stopped"),
        "{:?}",
        events.failed_compactions()
    );
    assert_eq!((sections(&consumer.read()), cities(&consumer.read())), (4, cities(producer.state())));
    tokio::time::sleep(Duration::from_secs(400)).await;
    until(|| events.compactions().len() == 1).await;
    assert_eq!((sections(&consumer.read()), cities(&consumer.read())), (0, cities(producer.state())));
}

/// A clock that panics on the thread of compactions when a test says so. The state directory reads it for each new
/// file.
struct PanickingClock {
    clock: Arc<dyn Clock>,
    panics: AtomicBool,
}

impl Clock for PanickingClock {
    fn now(&self) -> SystemTime {
        self.clock.now()
    }

    fn monotonic(&self) -> Duration {
        let is_compacting = std::thread::current().name() == Some("hollowcast-background");
        assert!(!(is_compacting && self.panics.load(Ordering::Relaxed)), "the clock stopped");
        self.clock.monotonic()
    }

    fn sleep(&self, duration: Duration) -> BoxFuture<'static, ()> {
        self.clock.sleep(duration)
    }
}

/// A host records the state that the log led to. A consumer that pinned itself therefore records its compaction only after the pin ends.
#[tokio::test]
async fn a_compaction_under_a_pin_is_recorded_after_the_pin_semantics_21_24() {
    let fixture = Fixture::new();
    let mut producer = producer_with_cities(&fixture, 50).await;
    let events = Arc::new(Events::default());
    follow(&mut producer, &consumer(&fixture, &events, NEVER).start().await.unwrap(), 4).await;
    let pinned = consumer(&fixture, &events, SMALL).start().await.unwrap();
    let version = pinned.read().version();
    pinned.pin(version).await.unwrap();
    until(|| events.compactions().len() == 1).await;
    let recorded = async || {
        let restarted = consumer(&fixture, &Arc::new(Events::default()), NEVER).start().await.unwrap();
        (sections(&restarted.read()), cities(&restarted.read()))
    };
    assert_eq!(recorded().await, (4, cities(producer.state())), "still the state before the compaction");
    assert_eq!(pinned.unpin().await.unwrap().route, None, "the log's target is the same version");
    assert_eq!(recorded().await, (0, cities(producer.state())));
}

/// Goes back to a version before the one at which the compaction began, and forward again.
#[tokio::test]
async fn a_compacted_state_moves_back_and_forward_semantics_16_21() {
    let fixture = Fixture::new();
    let mut producer = producer_with_cities(&fixture, 50).await;
    let events = Arc::new(Events::default());
    let consumer = consumer(&fixture, &events, SMALL).start().await.unwrap();
    follow(&mut producer, &consumer, 3).await;
    until(|| events.compactions().len() == 1).await;
    let mut operator = fixture.operator();
    operator.pin("", Version(2), "because").await.unwrap();
    assert_eq!(consumer.refresh().await.unwrap().to.0, 2);
    let renamed = |state: &State| cities(state).values().filter(|name| *name == "New").count();
    assert_eq!(renamed(&consumer.read()), 1);
    release_newest(&mut operator).await;
    assert_eq!(consumer.refresh().await.unwrap().to.0, 4);
    assert_eq!(cities(&consumer.read()), cities(producer.state()));
    assert_eq!(city_map(&[(0, "New")])[&0], cities(&consumer.read())[&0]);
}

/// A producer puts its own state on each snapshot that it writes, so changes do not pile up.
#[tokio::test]
async fn snapshots_bound_the_state_of_a_producer_semantics_11() {
    let fixture = Fixture::new();
    let mut producer = fixture.producer_builder(schema()).snapshot_every(4).start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &[(0, "Ulm")])).await);
    let mut highest = 0;
    for id in 1..40 {
        published(producer.incremental(|writer| upsert(writer, &[(id, "New")])).await);
        highest = highest.max(sections(producer.state()));
    }
    assert!((1..4).contains(&highest), "{highest} sections");
}

#[tokio::test]
async fn background_snapshots_bound_the_state_of_a_producer_semantics_11() {
    let fixture = Fixture::new();
    let builder = fixture.producer_builder(schema()).snapshot_every(4).background_snapshots(true);
    let mut producer = builder.start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &[(0, "Ulm")])).await);
    let mut expected = city_map(&[(0, "Ulm")]);
    let mut sections_before = 0;
    for id in 1..2000 {
        published(producer.incremental(|writer| upsert(writer, &[(id, "New")])).await);
        expected.insert(id, "New".to_owned());
        assert_eq!(cities(producer.state()), expected);
        let sections = sections(producer.state());
        if sections < sections_before {
            assert_eq!(cities(&fixture.consumer().await.read()), expected);
            return;
        }
        sections_before = sections;
        tokio::time::sleep(Duration::from_millis(1)).await;
    }
    panic!("{sections_before} sections piled up");
}

/// Number of sections in the state directory.
fn count_section_files(fixture: &Fixture) -> u64 {
    let files = std::fs::read_dir(fixture.folder.path().join("segments")).unwrap().map(Result::unwrap);
    files.filter(|file| file.path().extension().is_some_and(|end| end == "seg")).count() as u64
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn a_compacted_state_is_opened_by_a_restart_semantics_24() {
        for memory in [Memory::Heap, Memory::Mapped(None)] {
            let fixture = Fixture::new();
            let mut producer = producer_with_cities(&fixture, 50).await;
            let events = Arc::new(Events::default());
            let mut builder = consumer(&fixture, &events, SMALL);
            if matches!(memory, Memory::Heap) {
                builder = builder.memory(Memory::Heap);
            }
            let consumer = builder.start().await.unwrap();
            let before = consumer.state();
            follow(&mut producer, &consumer, 3).await;
            until(|| events.compactions().len() == 1).await;
            let compacted = events.compactions().remove(0);
            assert_eq!((compacted.version.0, compacted.types), (4, vec!["City".to_owned()]));
            let after = consumer.state();
            assert_eq!(
                (after.version().0, sections(&after)),
                (4, 0),
                "3 changes among 50 records make a new base"
            );
            assert_eq!(
                (after.fingerprint(), cities(&after)),
                (producer.state().fingerprint(), cities(producer.state()))
            );
            assert!(
                cities(&before).values().all(|name| name != "New"),
                "a state that is held does not change"
            );

            published(producer.incremental(|writer| delete(writer, 1)).await);
            assert_eq!(
                consumer.refresh().await.unwrap().route,
                Some(RefreshRoute::Delta),
                "deltas apply to any base"
            );
            assert_eq!(cities(&consumer.read()), cities(producer.state()));
            if matches!(memory, Memory::Heap) {
                continue;
            }
            drop((consumer, before, after));
            fixture.store.answer("", Answer::Fail);
            let events = Arc::new(Events::default());
            let restarted = self::consumer(&fixture, &events, SMALL).start().await.unwrap();
            let state = restarted.state();
            assert_eq!((state.version().0, sections(&state)), (5, 0), "a removal adds no section");
            assert_eq!(
                (cities(&state), state.fingerprint()),
                (cities(producer.state()), producer.state().fingerprint())
            );
        }
    }

    /// After a pin has ended, its state is not recorded either until a refresh reaches the log's target.
    #[tokio::test]
    async fn a_compaction_is_not_recorded_while_the_log_is_out_of_reach_semantics_21_24() {
        let fixture = Fixture::new();
        let mut producer = producer_with_cities(&fixture, 50).await;
        let events = Arc::new(Events::default());
        let pinned = consumer(&fixture, &events, SMALL).kept_states(0).start().await.unwrap();
        follow(&mut producer, &pinned, 3).await;
        until(|| events.compactions().len() == 1).await;
        let led_to = cities(producer.state());
        for id in 10..12 {
            published(producer.incremental(|writer| upsert(writer, &[(id, "Later")])).await);
        }
        pinned.pin(Version(1)).await.unwrap();
        fixture.store.answer("", Answer::Fail);
        pinned.unpin().await.unwrap_err();
        until(|| events.compactions().len() == 2).await;
        let restarted = consumer(&fixture, &Arc::new(Events::default()), NEVER).start().await.unwrap();
        assert_eq!(cities(&restarted.read()), led_to);
    }

    /// Sections that no state uses are evicted when the directory exceeds its budget. A restart still finds the sections it needs.
    #[tokio::test]
    async fn a_state_directory_keeps_to_its_budget_semantics_24() {
        const VERSIONS: u32 = 24;
        /// Room for the current state and the one kept state: the base, the bits of its slots, and twice the steps that make a compaction due.
        const BUDGET: u64 = 16;
        for budget_sections in [BUDGET, 1000] {
            let (fixture, events) = (Fixture::new(), Arc::new(Events::default()));
            let mut producer = fixture.producer_builder(schema()).snapshot_every(200).start().await.unwrap();
            published(producer.cycle(|writer| add(writer, &[(1, "Rome"), (2, "Oslo")])).await);
            let options = StateDirectoryOptions { budget_sections, ..StateDirectoryOptions::default() };
            let thresholds = CompactionThresholds { steps: 4, ..NEVER };
            let builder =
                || consumer(&fixture, &events, thresholds).state_directory(options.clone()).kept_states(1);
            let following = builder().poll(hourly_polls()).start().await.unwrap();
            let of_base = count_section_files(&fixture);
            for number in 2..=VERSIONS {
                let name = format!("Rome {number}");
                published(producer.incremental(|writer| upsert(writer, &[(1, &name)])).await);
                following.refresh().await.unwrap();
                until(|| stats(&following.read()).applied_steps < 4).await;
                until(|| following.retired().count == 0).await;
            }
            let found = count_section_files(&fixture);
            if budget_sections == BUDGET {
                assert!(found <= BUDGET, "{found} sections");
            } else {
                // One section for each change, and one for the merged change: only one city ever changed, so that is the change of the last version.
                assert_eq!(found, of_base + u64::from(VERSIONS - 1) + 1);
            }
            drop(following);
            fixture.store.answer("", Answer::Fail);
            let restarted = builder().start().await.unwrap();
            assert_eq!(cities(&restarted.read())[&1], "Rome 24");
        }
    }
}

mod slow {
    use super::*;

    /// The next consumer starts from the last record, and no temporary files remain.
    #[tokio::test]
    async fn a_consumer_may_stop_during_a_compaction_semantics_24() {
        let fixture = Fixture::new();
        let mut producer = producer_with_cities(&fixture, 2000).await;
        let events = Arc::new(Events::default());
        let first = consumer(&fixture, &events, NEVER).start().await.unwrap();
        follow(&mut producer, &first, 4).await;
        drop(first);
        fail_fetches(&fixture);
        for wait_us in (0..6000).step_by(300) {
            let consumer = consumer(&fixture, &events, SMALL).start().await.unwrap();
            assert_eq!(cities(&consumer.read()), cities(producer.state()));
            tokio::time::sleep(Duration::from_micros(wait_us)).await;
            assert_eq!(cities(&consumer.read()), cities(producer.state()));
        }
        assert_eq!(events.failed_compactions(), [""; 0]);
        let last = consumer(&fixture, &events, SMALL).start().await.unwrap();
        until(|| sections(&last.read()) == 0).await;
        let temporary = || std::fs::read_dir(fixture.folder.path().join("tmp")).unwrap().count();
        until(|| temporary() == 0).await;
        assert_eq!(cities(&last.read()), cities(producer.state()));
        // The compaction is recorded by the next refresh.
        fixture.store.recover();
        last.refresh().await.unwrap();
        fail_fetches(&fixture);
        drop(last);
        let recorded = consumer(&fixture, &events, NEVER).start().await.unwrap();
        assert_eq!((sections(&recorded.read()), cities(&recorded.read())), (0, cities(producer.state())));
    }
}
