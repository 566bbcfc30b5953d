//! Hosts that combine a pace, a disk limit, parts, indexes and packed rows. They also read copies of their dataset, and
//! in the end a mirror is promoted during a rollout.

mod flawed_snapshot;
mod host;
mod site;

use std::sync::Arc;
use std::time::Duration;

use hollowcast::environment::Environment;
use hollowcast::fleet::Fleet;
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::faulty;
use hollowcast::rollout::{Controller, Decision, Staging};
use hollowcast::{Dataset, Operator, Store};
use tokio::time::{Instant, sleep};

use crate::mirroring::{Cache, Events, Judge};
use crate::model::choices::Choices;
use crate::world::DATASET;
use host::{Host, PACE};
use site::Site;

/// The events that the runs of a test must meet.
pub(crate) const EXPECTED: [&str; 11] = [
    "copy: read by a host",
    "host: disk limit",
    "host: index",
    "host: pace",
    "host: packed rows",
    "host: part",
    "packed snapshot: flawed",
    "pin",
    "rollout: complaint about a lost version",
    "rollout: continued after the promotion",
    "rollout: number used again",
];

/// The time in which a consumer without a pace must follow, despite failed requests and stale caches.
const SOON: Duration = Duration::from_secs(150);

pub(crate) async fn play(seed: u64) -> Events {
    let mut run = Run::new(seed).await;
    for _ in 0..5 {
        match run.choices.below(4) {
            0 => run.pin().await,
            1 => run.visit_copy().await,
            _ => run.publish_often().await,
        }
    }
    run.lose_region(seed).await;
    flawed_snapshot::play(&run.environment, &mut run.choices).await;
    run.judge.count("packed snapshot: flawed");
    run.judge.events()
}

struct Run {
    choices: Choices,
    environment: Environment,
    judge: Judge,
    source: Site,
    /// The mirror behind the CDN, and the dataset at the address of the CDN.
    web: Site,
    over_http: Dataset,
    /// The first one is a canary that reports. The last two read over HTTP.
    hosts: Vec<Host>,
}

impl Run {
    async fn new(seed: u64) -> Self {
        let (mut choices, environment, judge) =
            (Choices::new(seed), faulty::environment(seed), Judge::default());
        let [source, web] = [(); 2].map(|()| Site::new(&environment, &mut choices));
        let cache = Arc::new(Cache::new(&web.store, &judge, choices.number()));
        let over_http = Store::web("https://cdn.example.com", cache).dataset(DATASET).unwrap();
        let over_http = over_http.with_environment(environment.clone());
        let hosts = ["canary", "", "canary", ""].map(|ring| Host::new(ring, &judge, &mut choices)).into();
        let mut run = Self { choices, environment, judge, source, web, over_http, hosts };
        run.publish(Staging::ByPolicy).await;
        for at in 0..run.hosts.len() {
            run.restart(at).await;
        }
        run
    }

    async fn publish(&mut self, staging: Staging) -> String {
        let label = self.source.publish(staging, &mut self.choices).await;
        self.web.mirror(&self.source).await;
        label
    }

    async fn restart(&mut self, at: usize) {
        let (dataset, site) =
            if at < 2 { (&self.source.dataset, &self.source) } else { (&self.over_http, &self.web) };
        self.hosts[at].start(dataset, site).await;
    }

    /// Expects the first `count` hosts at the version with `label`.
    async fn expect(&self, count: usize, label: &str, patience: Duration) {
        let deadline = Instant::now() + patience;
        loop {
            self.hosts.iter().for_each(Host::check);
            let Some(late) = self.hosts[..count].iter().find(|host| !host.serves(label)) else { return };
            assert!(Instant::now() < deadline, "a host does not arrive within {patience:?}: {late}");
            sleep(Duration::from_secs(10)).await;
        }
    }

    async fn expect_all(&self, label: &str, patience: Duration) {
        self.expect(self.hosts.len(), label, patience).await;
    }

    async fn publish_often(&mut self) {
        let (began, mut label) = (Instant::now(), String::new());
        for _ in 0..3 + self.choices.below(4) {
            label = self.publish(Staging::ByPolicy).await;
            sleep(Duration::from_secs(self.choices.below(30) as u64)).await;
            if self.choices.chance(30) {
                let any = self.choices.below(self.hosts.len());
                self.restart(any).await;
            }
        }
        self.expect_all(&label, PACE + SOON).await;
        self.hosts.iter().for_each(|host| host.check_pace(began));
    }

    /// Pins a version that the pace would delay.
    async fn pin(&mut self) {
        let pinned = self.publish(Staging::ByPolicy).await;
        let mut operator = Operator::new(&self.source.dataset, "owner");
        operator.pin("", self.source.newest, "a pin").await.unwrap();
        let next = self.publish(Staging::ByPolicy).await;
        self.expect_all(&pinned, SOON).await;
        operator.unpin("").await.unwrap();
        self.web.mirror(&self.source).await;
        self.expect_all(&next, PACE + SOON).await;
        self.judge.count("pin");
    }

    /// Lets a host read a copy that goes its own way, and return to the original.
    async fn visit_copy(&mut self) {
        let mut copy = Site::new(&self.environment, &mut self.choices);
        if self.choices.chance(50) {
            copy.copy_objects(&self.source).await;
        } else {
            copy.mirror(&self.source).await;
            copy.promote().await;
        }
        copy.publish(Staging::ByPolicy, &mut self.choices).await;
        let at = self.choices.below(self.hosts.len());
        self.hosts[at].start(&copy.dataset, &copy).await;
        self.restart(at).await;
        let label = self.publish(Staging::ByPolicy).await;
        self.expect_all(&label, PACE + SOON).await;
        self.judge.count("copy: read by a host");
    }

    /// Promotes a mirror while the canary tries a version, which the mirror lacks in two of three runs.
    async fn lose_region(&mut self, seed: u64) {
        let plan = || Staging::Plan("canary:20s,100%".parse().unwrap());
        let (is_lost, is_harmful) = (!seed.is_multiple_of(3), seed % 3 == 2);
        let second = Site::new(&self.environment, &mut self.choices);
        second.mirror(&self.source).await;
        let mut label = self.publish(plan()).await;
        self.expect(1, &label, PACE + SOON).await;
        if !is_lost {
            second.mirror(&self.source).await;
            self.judge.count("rollout: continued after the promotion");
        }
        second.promote().await;
        let first = std::mem::replace(&mut self.source, second);
        if is_harmful {
            self.hosts[0].complain();
            self.judge.count("rollout: complaint about a lost version");
        }
        if is_lost {
            label = self.publish(plan()).await;
            assert_eq!(self.source.newest, first.newest);
            let decision = self.control(&first.dataset).await;
            assert_eq!(decision, None, "a report about a lost version decides on a new one");
            self.judge.count("rollout: number used again");
        }
        self.restart(0).await;
        assert_eq!(self.control(&self.source.dataset).await, Some(Decision::Advance));
        self.web.mirror(&self.source).await;
        self.restart(1).await;
        self.expect_all(&label, PACE + SOON).await;
    }

    /// Returns the first decision of a controller that reads the reports in `home`, if it makes one soon.
    async fn control(&self, home: &Dataset) -> Option<Decision> {
        let mut controller =
            Controller::new(&self.source.dataset, "controller").fleet(Fleet::open(home).unwrap());
        let deadline = Instant::now() + SOON;
        while Instant::now() < deadline {
            if let Some(decision) = controller.step().await.unwrap().decision {
                return Some(decision);
            }
            controller.pause().await;
        }
        None
    }
}
