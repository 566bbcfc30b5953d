//! A source with two mirrors: one in a second region, which is promoted in the end, and one behind a CDN.
//!
//! Each state that a consumer of a mirror shows must be one that the source has released to its ring, and all consumers must arrive at the last one.

mod cache;
mod judge;
mod owner;
mod processes;

use std::sync::{Arc, Mutex};
use std::time::Duration;

use hollowcast::consumer::{Memory, PollOptions, RefreshListener, StateChange, Wait};
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::faulty::{self, Faults, FaultyStore};
use hollowcast::tools::{VerifyOptions, verify};
use hollowcast::{Consumer, Dataset, Store};
use tokio::time::sleep;

use crate::intrusion::{RINGS, connect};
use crate::model::choices::Choices;
use crate::support::cities::cities;
use crate::world::DATASET;
pub(crate) use cache::Cache;
pub(crate) use judge::{Events, Judge};
use owner::Owner;
use processes::Mirrors;

/// The events that the runs of a test must meet.
pub(crate) const EXPECTED: [&str; 18] = [
    "cache: absent, but stored",
    "cache: stale tail",
    "consumer: version from a bucket",
    "consumer: version over HTTP",
    "fault: create delayed",
    "fault: kill",
    "fault: kill during a replacement",
    "fault: pause",
    "fault: pause before a create or a deletion",
    "mirror: fenced",
    "mirror: log replaced",
    "mirror: source refused",
    "mirror: tail before a snapshot",
    "mirror: version deleted",
    "mirror: write after the promotion",
    "promotion",
    "repair",
    "restore",
];

/// Runs `seed`. With an even one, the dataset is signed.
pub(crate) async fn play(seed: u64) -> Events {
    let mut run = Run::new(seed).await;
    run.go_on(12).await;
    for _ in 0..2 {
        run.damage_source().await;
        run.go_on(8).await;
    }
    run.settle().await;
    run.lose_region().await;
    run.go_on(10).await;
    run.settle().await;
    assert!(run.second.have_ended(), "a mirror process outlasts the promotion");
    run.judge.events()
}

struct Run {
    choices: Choices,
    judge: Judge,
    owner: Owner,
    second: Mirrors,
    web: Mirrors,
    cache: Arc<Cache>,
    hosts: Vec<Host>,
    is_promoted: bool,
}

impl Run {
    async fn new(seed: u64) -> Self {
        let (mut choices, mut judge) = (Choices::new(seed), Judge::default());
        judge.is_signed = seed.is_multiple_of(2);
        let source = FaultyStore::new(seed, Faults::none());
        let owner = Owner::new(&source, judge.is_signed, &mut choices).await;
        let [second, web] = [(); 2].map(|()| {
            let (from, to) = (source.clone(), FaultyStore::new(seed, Faults::none()));
            let mut mirrors =
                Mirrors { from, to, trust: owner.trust_file(), judge: judge.clone(), processes: Vec::new() };
            mirrors.start(false, &mut choices);
            mirrors
        });
        let cache = Arc::new(Cache::new(&web.to, &judge, choices.number()));
        let hosts = (0..6).map(Host::new).collect();
        Self { choices, judge, owner, second, web, cache, hosts, is_promoted: false }
    }

    async fn go_on(&mut self, steps: usize) {
        for _ in 0..steps {
            self.owner.work(&mut self.choices).await;
            self.pass(3000).await;
            if !self.is_promoted {
                self.second.suffer(&mut self.choices).await;
            } else if self.choices.chance(20) {
                self.second.wake().await;
            }
            self.web.suffer(&mut self.choices).await;
            for at in 0..self.hosts.len() {
                if self.hosts[at].consumer.is_none() || self.choices.chance(8) {
                    self.restart(at).await;
                }
            }
        }
    }

    /// Lets up to `limit` milliseconds pass, and checks what has happened.
    async fn pass(&mut self, limit: usize) {
        sleep(Duration::from_millis(self.choices.below(limit) as u64)).await;
        self.judge.expect_no_fault();
        for Host { ring, shown, is_over_http, .. } in &self.hosts {
            for name in std::mem::take(&mut *shown.0.lock().unwrap()) {
                assert!(
                    self.owner.released.contains(&(*ring, name.clone())),
                    "{name} was not released to ring {ring:?}"
                );
                self.judge.count(if *is_over_http {
                    "consumer: version over HTTP"
                } else {
                    "consumer: version from a bucket"
                });
            }
        }
    }

    /// Forges an entry and repairs the log, or without keys restores a backup.
    async fn damage_source(&mut self) {
        if self.judge.is_signed {
            let good = self.owner.suffer_forgery(&mut self.choices).await;
            self.pass(25_000).await;
            self.owner.repair(good, &mut self.choices).await;
            return self.judge.count("repair");
        }
        self.owner.restore().await;
        self.pass(25_000).await;
        self.second.accept_replaced(&mut self.choices).await;
        self.web.accept_replaced(&mut self.choices).await;
        self.judge.count("restore");
    }

    /// Promotes the second region while its mirror processes are paused and the old source goes on.
    async fn lose_region(&mut self) {
        self.second.trap();
        for _ in 0..6 {
            self.owner.work(&mut self.choices).await;
            self.pass(1500).await;
        }
        self.owner.promote(&self.second.to, &mut self.choices).await;
        self.judge.count("promotion");
        for _ in 0..self.choices.below(4) {
            self.owner.work(&mut self.choices).await;
        }
        (self.owner.store, self.web.from) = (self.second.to.clone(), self.second.to.clone());
        self.is_promoted = true;
        self.web.accept_replaced(&mut self.choices).await;
    }

    /// Ends the mishaps, and expects all consumers at one more version.
    async fn settle(&mut self) {
        self.second.wake().await;
        self.web.wake().await;
        let last = self.owner.release_to_all(&mut self.choices).await;
        let has_arrived =
            |host: &Host| host.consumer.as_ref().is_some_and(|it| cities(&it.read())[&1] == last);
        for waited in 0.. {
            sleep(Duration::from_secs(10)).await;
            self.pass(1).await;
            let Some(late) = self.hosts.iter().position(|host| !has_arrived(host)) else { break };
            assert!(waited < 30, "consumer {late} does not arrive within five minutes");
            if self.hosts[late].consumer.is_none() {
                self.restart(late).await;
            }
        }
        for store in [&self.second.to, &self.web.to] {
            for waited in 0.. {
                if judge::has_all_snapshots(store) {
                    break;
                }
                assert!(waited < 30, "a snapshot does not arrive within five minutes");
                sleep(Duration::from_secs(10)).await;
            }
            let dataset = self.owner.connect(store, &mut self.choices);
            verify(&dataset, VerifyOptions::default())
                .await
                .unwrap_or_else(|error| panic!("a mirror is damaged: {error}"));
        }
    }

    async fn restart(&mut self, at: usize) {
        let host = &mut self.hosts[at];
        host.consumer = None;
        let dataset = match host.is_over_http {
            true => {
                let dataset =
                    Store::web("https://cdn.example.com", Arc::clone(&self.cache) as _).dataset(DATASET);
                dataset.unwrap().with_environment(faulty::environment(self.choices.number()))
            }
            false => connect(&self.second.to, &mut self.choices),
        };
        let dataset = self.owner.trust_file().into_iter().fold(dataset, Dataset::with_trust);
        let memory =
            host.state_directory.as_ref().map_or(Memory::Heap, |it| Memory::Mapped(Some(it.path().into())));
        let poll = PollOptions { interval: Duration::from_secs(2), unprompted: Duration::from_secs(10) };
        let builder = Consumer::builder(&dataset).memory(memory).ring(host.ring).wait(Wait::Never).poll(poll);
        host.consumer = builder.listener(Arc::clone(&host.shown) as _).start().await.ok();
    }
}

struct Host {
    ring: &'static str,
    is_over_http: bool,
    state_directory: Option<tempfile::TempDir>,
    consumer: Option<Consumer>,
    shown: Arc<Shown>,
}

impl Host {
    fn new(number: usize) -> Self {
        let state_directory = matches!(number, 0 | 3 | 4).then(|| tempfile::tempdir().unwrap());
        Self {
            ring: RINGS[number % 2],
            is_over_http: number >= 2,
            state_directory,
            consumer: None,
            shown: Arc::default(),
        }
    }
}

/// The name of city 1 in each state.
#[derive(Default)]
struct Shown(Mutex<Vec<String>>);

impl RefreshListener for Shown {
    fn changed(&self, change: &StateChange) {
        self.0.lock().unwrap().push(cities(&change.state)[&1].clone());
    }
}
