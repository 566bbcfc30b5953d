//! The loop of a feed, on a source and a store in memory.

mod journal;
mod new_hosts;
mod safeguards;
mod signing;
#[path = "../../../src/waiting.rs"]
mod waiting;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use hollowcast::advice::command_line;
use hollowcast::dynamic::DynamicValue;
use hollowcast::environment::Environment;
use hollowcast::internal::log::liveness::SourceState;
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::faulty::{self, Faults, FaultyStore};
use hollowcast::internal::store::{ObjectKind, ObjectName};
use hollowcast::producer::{CycleOptions, Memory, Writer};
use hollowcast::schema::DeclaredType;
use hollowcast::{Dataset, Error, ErrorKind, Producer, State};
use hollowcast_records::publication::{Checks, Rules, mark_fed, refuse_fed};
use hollowcast_runtime::feed::{DEFAULT_SNAPSHOT_EVERY, Feed, Health, Safeguards, SourceContext};
use hollowcast_runtime::metrics::Metrics;
use hollowcast_runtime::producing::RetentionConfiguration;
use tokio::task::JoinHandle;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use journal::{Journal, Write, position};
use waiting::{PATIENCE, Polling, until};

/// A journal, and the store as its feeds see it.
struct World {
    store: FaultyStore,
    journal: Journal,
}

struct Running {
    health: Arc<Health>,
    metrics: Metrics,
    shutdown: CancellationToken,
    task: JoinHandle<()>,
}

impl World {
    fn new(writes: &[Write]) -> Self {
        let store = FaultyStore::new(1, Faults::none());
        let world = Self { journal: Journal::new(dataset(store.another_client(2, Faults::none()))), store };
        world.write(writes);
        world
    }

    fn write(&self, writes: &[Write]) {
        self.journal.content().writes.extend(writes);
    }

    fn start(&self) -> Running {
        self.start_with(self.context(), None)
    }

    fn start_guarded(&self, configure: impl FnOnce(&mut Safeguards)) -> Running {
        let mut safeguards = Safeguards {
            context: self.context(),
            checks: Checks::default(),
            rules: Rules::default(),
            wording: command_line,
            set_policy: Box::new(|| async { Ok(()) }.boxed()),
        };
        configure(&mut safeguards);
        self.start_with(safeguards.context.clone(), Some(safeguards))
    }

    fn context(&self) -> SourceContext {
        SourceContext::new(dataset(self.store.clone()), Metrics::default(), CancellationToken::new())
    }

    fn start_with(&self, context: SourceContext, safeguards: Option<Safeguards>) -> Running {
        let SourceContext { dataset, metrics, health, shutdown, .. } = context;
        let (journal, folder) = (self.journal.clone(), tempfile::tempdir().unwrap());
        let feed = Feed {
            dataset,
            interval: Duration::from_millis(1),
            snapshot_every: DEFAULT_SNAPSHOT_EVERY,
            message: String::new(),
            safeguards,
            bus: None,
            state_dir: Some(folder.path().join("state")),
            retention: RetentionConfiguration {
                versions: 1,
                max_age: Some(Duration::ZERO.into()),
                default_age: None,
                every: None,
            },
            health: Arc::clone(&health),
            shutdown: shutdown.clone(),
        };
        let task = tokio::spawn(async move {
            Box::pin(feed.run(journal)).await.unwrap();
            drop(folder);
        });
        Running { health, metrics, shutdown, task }
    }

    /// Waits until all writes are acknowledged, and returns the newest version. No acknowledgement may have come before its commit.
    async fn published(&self) -> Arc<State> {
        let all = self.journal.content().writes.len();
        until(|| self.acknowledged() == Some(all)).await;
        for (acknowledged, committed) in &self.journal.content().acknowledged {
            assert_eq!(Some(*acknowledged), *committed, "acknowledged and committed position");
        }
        self.journal.newest().await.unwrap()
    }

    fn acknowledged(&self) -> Option<usize> {
        self.journal.content().acknowledged.last().map(|(position, _)| *position)
    }

    fn copies(&self) -> usize {
        self.journal.content().copies
    }
}

impl Running {
    async fn stop(self) {
        self.shutdown.cancel();
        timeout(PATIENCE, self.task).await.expect("the feed ends").unwrap();
    }

    fn measures(&self, sample: &str) {
        let text = self.metrics.text();
        assert!(text.contains(&format!("hollowcast_{sample}\n")), "{sample} is not in\n{text}");
    }

    /// Waits until the feed is not ready, and returns the reason.
    async fn obstacle(&self) -> String {
        let lasting =
            || self.health.obstacles().into_iter().find(|reason| !reason.ends_with("are being tested"));
        until(|| lasting().is_some()).await;
        lasting().unwrap()
    }
}

fn dataset(store: FaultyStore) -> Dataset {
    faulty::dataset(&Arc::new(store), "prices", Environment::system())
}

/// Returns the number of a version, its position, and its prices by id.
fn content(state: &State) -> (u64, Option<usize>, Vec<[u64; 2]>) {
    let records = state.records("Price").unwrap().iter().map(|record| {
        ["id", "price"].map(|name| match record.get(name) {
            Ok(Some(DynamicValue::UInt(number))) => number,
            _ => panic!("{name} is no number"),
        })
    });
    let mut records: Vec<_> = records.collect();
    records.sort_unstable();
    (state.version().0, position(state), records)
}

#[tokio::test(flavor = "multi_thread")]
async fn each_version_has_the_position_of_its_content() {
    let world = World::new(&[(1, Some(10)), (2, Some(20)), (1, Some(11))]);
    let feed = world.start();
    assert_eq!(content(&*world.published().await), (1, Some(3), vec![[1, 11], [2, 20]]));
    world.write(&[(3, Some(30)), (2, None), (3, Some(31))]);
    assert_eq!(content(&*world.published().await), (2, Some(6), vec![[1, 11], [3, 31]]));
    // A write that changes no record still moves the position.
    world.write(&[(1, Some(11))]);
    assert_eq!(content(&*world.published().await), (3, Some(7), vec![[1, 11], [3, 31]]));
    assert_eq!((world.copies(), feed.health.lag()), (1, (0, Duration::ZERO)));
    feed.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_new_feed_resumes_without_a_copy() {
    let world = World::new(&[(1, Some(10))]);
    let feed = world.start();
    world.published().await;
    feed.stop().await;

    world.write(&[(2, Some(20)), (1, None)]);
    let feed = world.start();
    assert_eq!(content(&*world.published().await), (2, Some(3), vec![[2, 20]]));
    assert_eq!(world.copies(), 1);
    feed.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn nothing_is_acknowledged_while_the_commit_fails() {
    let world = World::new(&[(1, Some(10))]);
    let feed = world.start();
    world.published().await;

    world.store.set(Faults { create_is_forbidden: true, ..Faults::none() });
    world.write(&[(2, Some(20))]);
    feed.obstacle().await;
    assert_eq!((world.acknowledged(), feed.health.lag().0), (Some(1), 1));

    world.store.set(Faults::none());
    assert_eq!(content(&*world.published().await), (2, Some(2), vec![[1, 10], [2, 20]]));
    assert_eq!((world.copies(), feed.health.obstacles()), (1, vec![]));
    feed.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn lost_changes_lead_to_another_copy() {
    let world = World::new(&[(1, Some(10)), (2, Some(20))]);
    let feed = world.start();
    world.published().await;

    world.journal.content().forgotten = 3;
    world.write(&[(1, None), (3, Some(30))]);
    assert_eq!(content(&*world.published().await), (2, Some(4), vec![[2, 20], [3, 30]]));
    world.write(&[(2, Some(21))]);
    assert_eq!(content(&*world.published().await), (3, Some(5), vec![[2, 21], [3, 30]]));
    assert_eq!(world.copies(), 2);
    feed.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn other_producers_are_refused_in_the_name_of_the_source() {
    let world = World::new(&[(1, Some(10))]);
    let feed = world.start();
    world.published().await;
    world.write(&[(2, Some(20))]);
    let refusal = refuse_fed(world.published().await.tags(), "stop it").unwrap_err().to_string();
    assert!(refusal.starts_with("a journal feeds this dataset"), "{refusal}");
    feed.stop().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dataset_that_the_source_does_not_admit_stays_as_it_is() {
    let world = World::new(&[(1, Some(10))]);
    let producer = Producer::builder(&dataset(world.store.clone()), journal::schema()).memory(Memory::Heap);
    let mut producer = producer.start().await.unwrap();
    let record = journal::record(7, 70);
    producer.cycle(|writer| writer.add_words(writer.type_index("Price")?, record.words())).await.unwrap();

    let feed = world.start();
    assert_eq!(feed.obstacle().await, "not from a journal");
    feed.stop().await;
    assert_eq!(content(&world.journal.newest().await.unwrap()), (1, None, vec![[7, 70]]));
}

mod busy {
    use super::*;

    #[tokio::test(flavor = "multi_thread")]
    async fn the_store_tells_whether_the_source_fails() {
        let world = World::new(&[(1, Some(10)), (2, Some(20))]);
        let store = dataset(world.store.clone());
        let stores = async |expected: Option<&str>| {
            let is_stored = |state: SourceState| match expected {
                Some(words) => state.failure.is_some_and(|failure| failure.contains(words)),
                None => state.failure.is_none(),
            };
            while !SourceState::find(&store).await.unwrap().is_some_and(is_stored) {
                tokio::time::sleep(Duration::from_millis(50)).await;
            }
        };
        world.journal.content().breaks_off_copies = true;
        let feed = world.start();
        timeout(PATIENCE, stores(Some("the copy broke off"))).await.expect("the failure is stored");
        world.journal.content().breaks_off_copies = false;
        timeout(PATIENCE, stores(None)).await.expect("the recovery is stored");
        feed.stop().await;
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn small_versions_get_a_snapshot_only_every_128_versions() {
        // So many bytes that the deltas do not add up to a quarter of a snapshot.
        let prices = (0..40_000u64).map(|id| (id, Some(id.wrapping_mul(0x9e37_79b9_7f4a_7c15))));
        let world = World::new(&prices.collect::<Vec<_>>());
        let (feed, store) = (world.start(), dataset(world.store.clone()));
        for written in 40_000..40_140 {
            until(|| world.acknowledged() == Some(written)).await;
            world.write(&[(0, Some(written as u64))]);
        }
        let snapshots = async || {
            let listed = store.list(ObjectKind::Snapshots, None).await.unwrap().into_iter();
            let versions = listed.filter_map(|object| match object.name {
                ObjectName::Snapshot { version, .. } => Some(version.0),
                _ => None,
            });
            versions.collect::<BTreeSet<_>>()
        };
        let second = async || if snapshots().await.len() < 2 { Err("no second snapshot") } else { Ok(()) };
        Polling::every_ms(5).until(second).await.unwrap();
        feed.stop().await;
        assert_eq!(snapshots().await, [1, 129].into());
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_copy_that_breaks_off_is_repeated_and_not_published() {
        let world = World::new(&[(1, Some(10)), (2, Some(20))]);
        world.journal.content().breaks_off_copies = true;
        let feed = world.start();
        assert_eq!(feed.obstacle().await, "the copy broke off");
        world.journal.content().breaks_off_copies = false;
        assert_eq!(content(&*world.published().await), (1, Some(2), vec![[1, 10], [2, 20]]));
        feed.stop().await;
    }
}
