//! A store in memory with one dataset, its hosts and its controllers.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Result, ensure};
use fastrand::Rng;
use hollowcast::consumer::{ConsumerBuilder, LogEntry, Memory};
use hollowcast::identifiers::Sequence;
use hollowcast::internal::store::faulty::{self, Event, Faults, FaultyStore};
use hollowcast::rollout::{Controller, Place, Plan, Rollout, Staging};
use hollowcast::{Consumer, Dataset, Producer, Schema, Version};
use tempfile::TempDir;
use tokio::task::JoinSet;
use tokio::time::Instant;

use crate::catalogue::Catalogue;
use crate::host::Host;
use crate::metrics::Revenue;
use crate::time::{MINUTE, within};

pub(crate) const PLAN: &str = "canary:2m,10%:2m,100%";
/// The wait of each stage of [`PLAN`].
pub(crate) const WAIT: Duration = Duration::from_secs(120);
const DATASET: &str = "products";

pub(crate) struct World {
    pub(crate) random: Rng,
    pub(crate) catalogue: Catalogue,
    /// The client of the producer and the controllers.
    pub(crate) store: FaultyStore,
    pub(crate) dataset: Dataset,
    pub(crate) hosts: Vec<Arc<Host>>,
    pub(crate) tasks: JoinSet<()>,
    /// Each entry of the log, with the moment when the store wrote it.
    pub(crate) log: Arc<Mutex<Vec<(LogEntry, Instant)>>>,
    revenue: Revenue,
    disks: TempDir,
}

/// The hosts of a world.
#[derive(Clone, Copy)]
pub(crate) struct Hosts {
    pub(crate) count: u32,
    pub(crate) canaries: u32,
    /// The hosts of so many stages have a state directory, which they need to notice their own deaths. The others use the heap, which is faster.
    pub(crate) stages_with_disk: usize,
}

impl Hosts {
    pub(crate) fn new(count: u32) -> Self {
        Self { count, canaries: 3, stages_with_disk: 1 }
    }
}

impl World {
    /// Publishes version 1, and waits until all hosts show it.
    pub(crate) async fn start(seed: u64, hosts: Hosts) -> Result<Self> {
        Self::start_with(seed, hosts, |consumer| consumer).await
    }

    /// Starts with further `settings` for each consumer.
    pub(crate) async fn start_with(
        seed: u64,
        hosts: Hosts,
        settings: impl Fn(ConsumerBuilder) -> ConsumerBuilder + Clone + Send + 'static,
    ) -> Result<Self> {
        let (mut random, store) = (Rng::with_seed(seed), FaultyStore::new(seed, Faults::none()));
        let mut world = Self {
            catalogue: Catalogue::new(random.fork()),
            dataset: open(&store, &mut random),
            log: record_log(&store),
            hosts: Vec::new(),
            tasks: JoinSet::new(),
            revenue: Revenue::default(),
            disks: tempfile::tempdir_in("/dev/shm").or_else(|_| tempfile::tempdir())?,
            random,
            store,
        };
        let first = world.publish(Staging::ByPolicy).await?;
        (0..hosts.count).for_each(|number| world.add_host(number, hosts, settings.clone()));
        world.wait_for_all(first).await?;
        Ok(world)
    }

    fn add_host(
        &mut self,
        number: u32,
        hosts: Hosts,
        settings: impl Fn(ConsumerBuilder) -> ConsumerBuilder + Send + 'static,
    ) {
        let is_in_tenth = |name: &str| Place::of(DATASET, name).0 < 1000;
        let mut names = std::iter::repeat_with(|| format!("shop-{number}-{:04x}", self.random.u16(..)));
        // The ring 10% has a host also in a small fleet.
        let name = names.find(|name| number != hosts.canaries || is_in_tenth(name)).expect("names never end");
        let stage = if number < hosts.canaries { 0 } else { 2 - usize::from(is_in_tenth(&name)) };
        let memory = match stage < hosts.stages_with_disk {
            true => Memory::Mapped(Some(self.disks.path().join(&name))),
            false => Memory::Heap,
        };
        let client = self.store.another_client(self.random.u64(..), Faults::none());
        let dataset = open(&client, &mut self.random);
        let settings = move || settings(Consumer::builder(&dataset).memory(memory.clone()));
        let host = Arc::new(Host::new(name, stage, client));
        self.tasks.spawn(Arc::clone(&host).run(settings, self.revenue.clone(), self.random.fork()));
        self.hosts.push(host);
    }

    /// Creates a controller with the clock of `dataset`.
    pub(crate) fn controller(&self, dataset: &Dataset) -> Controller {
        Controller::new(dataset, "controller").check("revenue", self.revenue.clone())
    }

    /// Runs a controller as long as the world exists.
    pub(crate) fn run_controller(&mut self) {
        let controller = self.controller(&self.dataset);
        self.tasks.spawn(async { controller.run().await });
    }

    pub(crate) async fn publish(&self, staging: Staging) -> hollowcast::Result<Version> {
        self.catalogue.publish(Producer::builder(&self.dataset, Schema::default()), staging).await
    }

    /// Publishes with [`PLAN`].
    pub(crate) async fn roll_out(&self) -> hollowcast::Result<Version> {
        self.publish(Staging::Plan(PLAN.parse::<Plan>()?.with_checks(["reports", "revenue"])?)).await
    }

    /// The last entry of the log, and the moment when it was written.
    pub(crate) fn tail(&self) -> (LogEntry, Instant) {
        self.log.lock().unwrap().last().expect("there is a first version").clone()
    }

    pub(crate) fn rollout(&self) -> Rollout {
        self.tail().0.rollout.expect("a rollout has begun")
    }

    pub(crate) async fn wait_for_all(&self, version: Version) -> Result<()> {
        let is_shown = within(30 * MINUTE, || self.hosts.iter().all(|host| host.shows(version))).await;
        let why = self.tail().0.rollout.map_or_default(|rollout| format!("; {rollout}; {}", rollout.why));
        ensure!(is_shown, "some consumers do not show version {version} after half an hour{why}");
        Ok(())
    }

    /// All clients of the store.
    pub(crate) fn clients(&self) -> Vec<FaultyStore> {
        self.hosts.iter().map(|host| &host.client).chain([&self.store]).cloned().collect()
    }
}

fn open(client: &FaultyStore, random: &mut Rng) -> Dataset {
    faulty::dataset(&Arc::new(client.clone()), DATASET, faulty::environment(random.u64(..)))
}

fn record_log(store: &FaultyStore) -> Arc<Mutex<Vec<(LogEntry, Instant)>>> {
    let log = Arc::new(Mutex::new(Vec::new()));
    let entries = Arc::clone(&log);
    store.observe(move |event| {
        if let Event::Written(path, payload) = event
            && let Some((_, number)) = path.as_ref().split_once("/log/")
        {
            let sequence = Sequence(number.parse().expect("the name of an entry is its number"));
            let stored = LogEntry::decode(payload.clone().into(), sequence).expect("entries are valid");
            entries.lock().unwrap().push((stored.entry, Instant::now()));
        }
    });
    log
}
