//! A store with the dataset or a copy of it, and the versions that it has ever had.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use futures::TryStreamExt;
use hollowcast::announce::{Bus, InProcessBus};
use hollowcast::environment::Environment;
use hollowcast::internal::mirror::{Mirror, promote};
use hollowcast::internal::store::faulty::{Faults, FaultyStore};
use hollowcast::producer::{CycleOptions, Deltas, Memory, TakeoverPolicy};
use hollowcast::rollout::Staging;
use hollowcast::{Dataset, Producer, Store, Version};
use object_store::{ObjectStore, ObjectStoreExt};

use crate::model::choices::Choices;
use crate::support::cities::{add, schema};
use crate::world::DATASET;

/// The tag that tells a version from all others.
pub(super) const LABEL: &str = "label";
pub(super) const CITIES: u32 = 100;

/// The names of the cities in each version, by its label.
pub(super) type Versions = Arc<Mutex<BTreeMap<String, BTreeMap<u32, String>>>>;

pub(super) struct Site {
    pub(super) store: FaultyStore,
    pub(super) dataset: Dataset,
    pub(super) versions: Versions,
    /// The number and the cities of the last version that was published here.
    pub(super) newest: Version,
    pub(super) cities: BTreeMap<u32, String>,
    pub(super) has_packed_snapshots: bool,
}

impl Site {
    pub(super) fn new(environment: &Environment, choices: &mut Choices) -> Self {
        let faults = Faults { latency: Duration::from_millis(50), request_fails: 3, ..Faults::none() };
        let store = FaultyStore::new(choices.number(), faults);
        let number = choices.number();
        let dataset = Store::new(format!("site:{number}"), Arc::new(store.clone())).dataset(DATASET);
        let dataset = dataset.unwrap().with_environment(environment.clone());
        Self {
            store,
            dataset,
            versions: Versions::default(),
            newest: Version::NONE,
            cities: BTreeMap::new(),
            has_packed_snapshots: number.is_multiple_of(2),
        }
    }

    /// Changes some cities or all, and returns the label of the version.
    pub(super) async fn publish(&mut self, staging: Staging, choices: &mut Choices) -> String {
        let (label, percent) = (choices.number().to_string(), *choices.pick(&[3, 30, 100]));
        for id in 0..CITIES {
            if id == 0 || !self.cities.contains_key(&id) || choices.chance(percent) {
                self.cities.insert(id, format!("{:016x}{}", choices.number(), " upon the river".repeat(20)));
            }
        }
        self.cities.remove(&(1 + choices.below(CITIES as usize) as u32));
        self.versions.lock().unwrap().insert(label.clone(), self.cities.clone());
        let builder = Producer::builder(&self.dataset, schema())
            .allow_shrink()
            .memory(Memory::Heap)
            .takeover(TakeoverPolicy::TakeOver)
            .parts(2)
            .packed_snapshots(self.has_packed_snapshots)
            .deltas(*choices.pick(&[Deltas::Rows, Deltas::Fields]));
        let mut producer = builder.start().await.unwrap();
        let tags = [(LABEL.to_owned(), label.clone())].into();
        let options = CycleOptions { tags, staging, snapshot: choices.chance(30), ..CycleOptions::default() };
        let cities: Vec<_> = self.cities.iter().map(|(id, name)| (*id, name.as_str())).collect();
        producer.cycle_with(options, |writer| add(writer, &cities)).await.unwrap();
        self.newest = producer.entry().latest_version();
        producer.stop().await;
        label
    }

    pub(super) async fn mirror(&self, source: &Self) {
        self.inherit(source);
        Mirror::new(&source.dataset, &self.dataset).unwrap().accept_replaced(true).copy().await.unwrap();
    }

    pub(super) async fn copy_objects(&self, source: &Self) {
        self.inherit(source);
        let from = source.store.inner();
        for object in from.list(None).try_collect::<Vec<_>>().await.unwrap() {
            let bytes = from.get(&object.location).await.unwrap().bytes().await.unwrap();
            self.store.inner().put(&object.location, bytes.into()).await.unwrap();
        }
    }

    pub(super) async fn promote(&self) {
        let bus: Arc<dyn Bus> = Arc::new(InProcessBus::new());
        promote(&self.dataset, "owner", None, &bus).await.unwrap();
    }

    fn inherit(&self, source: &Self) {
        self.versions.lock().unwrap().extend(source.versions.lock().unwrap().clone());
    }
}
