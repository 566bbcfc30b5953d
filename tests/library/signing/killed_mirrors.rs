//! A mirror process is killed after each of its writes, with and without signatures. New hosts must start from what it
//! leaves, and a promotion must make a whole dataset of it.

use std::sync::Arc;
use std::time::Duration;

use hollowcast::announce::{Bus, InProcessBus};
use hollowcast::internal::log::TailObject;
use hollowcast::internal::mirror::{Mirror, promote};
use hollowcast::producer::CycleOptions;
use hollowcast::rollout::Staging;
use hollowcast::tools::{VerifyOptions, verify};
use hollowcast::{Dataset, Operator, Retention, RetentionPolicy, Store, Version};
use tokio::sync::Notify;

use super::site::{OWNER, Site, consumer, producer, served};
use crate::rules::fixture::Events;
use crate::rules::store::{Answer, ScriptedStore};
use crate::rules::web::Cache;
use crate::support::cities::add;
use crate::support::published;

struct Trial {
    source: Site,
    /// The mirror as the last complete run has left it.
    mirror: Site,
    is_signed: bool,
}

impl Trial {
    fn for_readers(&self, dataset: Dataset) -> Dataset {
        if self.is_signed { dataset.with_trust(self.source.trust_file()) } else { dataset }
    }

    fn for_writers(&self, site: &Site) -> Dataset {
        let dataset = self.for_readers(site.keyless());
        if self.is_signed { dataset.with_signing_key(self.source.key(OWNER)) } else { dataset }
    }

    async fn publish_with_snapshot(&self, name: &str) {
        let mut producer = producer(&self.for_writers(&self.source)).start().await.unwrap();
        let options = CycleOptions { snapshot: true, ..CycleOptions::default() };
        published(producer.cycle_with(options, |writer| add(writer, &[(1, name)])).await);
        producer.stop().await;
    }

    fn process(&self, from: &Site, to: &Site) -> Mirror {
        Mirror::new(&self.for_readers(from.keyless()), &to.keyless()).unwrap()
    }

    /// Returns what a new host serves. No route may have failed.
    async fn new_host(&self, dataset: Dataset) -> String {
        let events = Arc::new(Events::default());
        let host =
            consumer(&self.for_readers(dataset)).listener(Arc::clone(&events) as _).start().await.unwrap();
        assert_eq!(events.refreshes()[0].refused.len(), 0);
        served(&host)
    }

    /// Follows the source until the mirror is complete, or has made so many `writes`. Tells whether it is complete.
    async fn follow(&self, store: &ScriptedStore, writes: usize) -> bool {
        let (client, killed, mut counted) = (store.another_client(), Arc::new(Notify::new()), 0..);
        let kill = Arc::clone(&killed);
        client.script(move |request| {
            let is_write = ["PUT", "PART", "CREATE", "DELETE"].iter().any(|verb| request.starts_with(verb));
            if is_write && counted.next() >= Some(writes) {
                kill.notify_one();
                return Answer::Hang;
            }
            Answer::Normal
        });
        let mut process = self.process(&self.source, &site_in(&client)).following();
        let follow = async {
            while !process.copy().await.unwrap().is_complete {
                process.wait().await;
            }
        };
        tokio::select! {
            () = follow => true,
            () = killed.notified() => false,
            () = tokio::time::sleep(Duration::from_secs(60)) => panic!("the mirror does not become complete"),
        }
    }

    /// Hosts must serve one of `names`, and in the end the last one. Some kill must fall between a tail and a snapshot.
    async fn kill_after_each_write(&self, names: [&str; 2]) {
        let (bus, mut has_lacked): (Arc<dyn Bus>, _) = (Arc::new(InProcessBus::new()), false);
        for writes in 0.. {
            let store = ScriptedStore::new();
            let mirror = site_in(&store);
            mirror.replace_by(&self.mirror).await;
            if self.follow(&store, writes).await {
                assert_eq!(self.new_host(mirror.keyless()).await, names[1]);
                self.mirror.replace_by(&mirror).await;
                break;
            }
            println!("killed after {writes} writes");
            let name = self.new_host(mirror.keyless()).await;
            let (cache, web) = Cache::before(&mirror.keyless());
            cache.answer(&TailObject::find(&mirror.keyless()).await.unwrap().unwrap());
            for name in [&name, &self.new_host(web).await] {
                assert!(names.contains(&name.as_str()), "{name}");
            }
            let second = Site::empty();
            self.process(&mirror, &second).copy().await.unwrap();
            assert_eq!(self.new_host(second.keyless()).await, name);

            let promotion = promote(&self.for_writers(&mirror), "ops", None, &bus).await.unwrap();
            let (last, entry) = (promotion.last_copied.unwrap(), promotion.entry);
            assert_eq!((entry.oldest_version(), entry.latest), (last.oldest_version(), last.latest));
            has_lacked |= entry.snapshots.len() < last.snapshots.len();
            verify(&self.for_readers(mirror.keyless()), VerifyOptions::default()).await.unwrap();
            assert_eq!(self.new_host(mirror.keyless()).await, name);
        }
        assert!(has_lacked);
    }
}

fn site_in(store: &ScriptedStore) -> Site {
    Site { store: Store::new("memory://mirror", Arc::new(store.clone())), ..Site::empty() }
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn a_mirror_that_is_killed_after_any_write_starts_a_new_host_and_can_be_promoted() {
        for is_signed in [false, true] {
            let trial = Trial { source: Site::empty(), mirror: site_in(&ScriptedStore::new()), is_signed };
            if is_signed {
                trial.source.adopt().await;
            }
            trial.publish_with_snapshot("one").await;
            trial.process(&trial.source, &trial.mirror).copy().await.unwrap();

            let source = trial.for_writers(&trial.source);
            trial.publish_with_snapshot("two").await;
            trial.publish_with_snapshot("three").await;
            Operator::new(&source, "ops").pin("", Version(2), "a test").await.unwrap();
            Box::pin(trial.kill_after_each_write(["one", "two"])).await;

            // The floor rises to a snapshot that the mirror has not seen.
            Operator::new(&source, "ops").unpin_at("", Version(3), Staging::default()).await.unwrap();
            trial.publish_with_snapshot("four").await;
            let policy = RetentionPolicy { versions: 1, max_age: Duration::ZERO };
            Retention::new(&source, "keeper", policy).run(&()).await.unwrap();
            trial.publish_with_snapshot("five").await;
            Box::pin(trial.kill_after_each_write(["two", "five"])).await;
        }
    }
}
