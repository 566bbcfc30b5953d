//! The main consumer of a chain: it follows the log's target and restarts. Some more consumers refresh after every step.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use hollowcast::consumer::{
    Compacted, CompactionThresholds, ConsumerBuilder, Memory, Refresh, RefreshListener, RefreshRoute, Wait,
};
use hollowcast::internal::prelude::*;
use hollowcast::{Consumer, Dataset, ErrorKind, State, Store};
use object_store::memory::InMemory;

use super::breaks::crosses_break;
use super::chain::{Chain, DATASET};
use super::choices::Choices;
use super::content::KnownVersion;
use super::support::flawed_snapshots::{Flaw, spoil_newest_snapshot};
use super::support::packing::{DISK, packed};

impl Chain {
    /// Refreshes the consumer.
    pub(crate) async fn follow(&mut self) {
        if self.targets.everyone.place.is_none() {
            return self.expect_no_version().await;
        }
        if self.consumer.is_none() {
            let memory = self.any_memory();
            self.consumer = Some(self.open_consumer(memory).await);
        }
        let consumer = self.consumer.as_ref().expect("it was opened");
        let refresh = consumer.refresh().await.expect("the consumer refreshes");
        // A compaction may begin or end meanwhile.
        for _ in 0..self.choices.below(3) {
            tokio::time::sleep(Duration::from_micros(200)).await;
        }
        assert_eq!((refresh.to.0, refresh.refused.len()), (self.target().number, 0));
        self.check_target(&consumer.state(), "following");
        let [from, to] = [refresh.from, refresh.to].map(|version| version.0 as usize);
        if from > 0 && crosses_break(&self.versions, from - 1, to - 1) {
            let is_possible = matches!(refresh.route, Some(RefreshRoute::Snapshot | RefreshRoute::Kept));
            assert!(is_possible, "{refresh:?}");
            self.tally.count("refreshed over a break");
        }
        if consumer.read().tables().iter().any(|table| table.rows().any(|row| row.is_packed())) {
            self.tally.count("followed with packed rows");
        }
        self.tally.count(if refresh.to < refresh.from { "refreshed back" } else { "refreshed" });
    }

    /// Refreshes the consumers that miss no version: one mapped, one on the heap, and one that restarts at random.
    pub(crate) async fn keep_up(&mut self) {
        if !self.has_steady || self.targets.everyone.place.is_none() {
            return;
        }
        let mapped = |folder: &str| Memory::Mapped(Some(self.folder.path().join(folder)));
        let kinds = [
            ("mapped", mapped("steady"), 0),
            ("on the heap", Memory::Heap, 0),
            ("restarting", mapped("restarting"), 25),
        ];
        for (number, (name, memory, restarts)) in kinds.into_iter().enumerate() {
            let ends = self.choices.chance(restarts);
            let consumer = match self.steady[number].take().filter(|_| !ends) {
                Some(consumer) => {
                    consumer.refresh().await.expect("the consumer refreshes");
                    consumer
                }
                None => self.open_consumer(memory).await,
            };
            self.check_target(&consumer.state(), &format!("keeping up, {name}"));
            self.steady[number] = Some(consumer);
        }
        self.tally.count("kept up");
    }

    /// Checks that a consumer does not start without a version to go to.
    async fn expect_no_version(&mut self) {
        let dataset = self.reseeded_dataset();
        let started = self.consumer_builder(&dataset, Memory::Heap).start().await;
        assert!(started.is_err_and(|error| error.kind() == ErrorKind::NotFound));
        self.tally.count("found nothing");
    }

    /// Restarts the consumer on the state directory of the host. At times another consumer starts there without the store.
    pub(crate) async fn reopen_consumer(&mut self) {
        if self.consumer.take().is_none() {
            return;
        }
        let consumer = self.open_consumer(self.host()).await;
        self.check_target(&consumer.state(), "starting warm");
        self.tally.count("started warm");
        if self.choices.chance(50) {
            // An empty store with the same URL: the state directory knows the dataset, and the store has none of its objects.
            let empty = Store::new(self.dataset.store().url(), Arc::new(InMemory::new()));
            let empty =
                empty.dataset(DATASET).expect("a name").with_environment(self.dataset.environment().clone());
            let offline =
                self.consumer_builder(&empty, self.host()).start().await.expect("the consumer starts");
            self.check_target(&offline.state(), "starting without a store");
            self.tally.count("started without a store");
        }
        self.consumer = Some(consumer);
    }

    /// Gives a packed snapshot a wrong record with the right hashes. A new host must not confirm that state.
    pub(crate) async fn start_from_flawed_snapshot(&mut self) {
        self.consumer = None;
        self.steady = [None, None, None];
        let Some(flawed) = spoil_newest_snapshot(&self.dataset, Flaw::Value).await else { return };
        let (dataset, memory) =
            (self.reseeded_dataset(), Memory::Mapped(Some(self.folder.path().join("new"))));
        let builder = builder_in(&dataset, memory).unpacks_lookups().pinned(flawed.version).wait(Wait::Never);
        if let Ok(consumer) = builder.start().await {
            let consumer = packed(consumer).await;
            if consumer.refresh().await.is_ok() {
                let known = &self.versions[flawed.version.0 as usize - 1];
                self.editions.check(&consumer.state(), known, "beside a flawed snapshot");
            }
        }
        self.tally.count("met a flawed snapshot");
    }

    fn check_target(&self, state: &State, route: &str) {
        self.editions.check(state, self.target(), route);
    }

    async fn open_consumer(&mut self, memory: Memory) -> Consumer {
        let dataset = self.reseeded_dataset();
        packed(self.consumer_builder(&dataset, memory).start().await.expect("the consumer starts")).await
    }

    fn consumer_builder(&mut self, dataset: &Dataset, memory: Memory) -> ConsumerBuilder {
        builder_in(dataset, memory)
            .unpacks_lookups()
            .compaction(any_thresholds(&mut self.choices))
            .listener(Arc::clone(&self.compactions) as _)
            .wait(Wait::Never)
    }

    /// The version where consumers should be.
    fn target(&self) -> &KnownVersion {
        &self.versions[self.targets.everyone.place.expect("there is a version")]
    }
}

/// A consumer that packs its rows if its state directory is on the disk.
pub(crate) fn builder_in(dataset: &Dataset, memory: Memory) -> ConsumerBuilder {
    let is_on_disk = matches!(&memory, Memory::Mapped(Some(path)) if path.starts_with(DISK));
    Consumer::builder(dataset).memory(memory).packed(is_on_disk)
}

/// Thresholds for compactions after every change, at times, or hardly ever.
pub(crate) fn any_thresholds(choices: &mut Choices) -> CompactionThresholds {
    let small = CompactionThresholds { base_share: 2, base_records: 1, sections: 2, steps: 3, files: 1 };
    let bases =
        CompactionThresholds { base_share: u64::MAX, base_records: 0, sections: 2, steps: 2, files: 1 };
    *choices.pick(&[small, bases, CompactionThresholds::default()])
}

/// Counts compactions. None may fail.
#[derive(Default)]
pub(crate) struct Compactions(pub(crate) AtomicU64);

impl RefreshListener for Compactions {
    fn refreshed(&self, _: &Refresh) {}

    fn failed(&self, _: &hollowcast::Error) {}

    fn compacted(&self, _: &Compacted) {
        self.0.fetch_add(1, Ordering::Relaxed);
    }

    fn compaction_failed(&self, error: &hollowcast::Error) {
        panic!("a compaction failed: {error}");
    }
}
