//! The versions that the service keeps in memory beside the current one.

use std::path::PathBuf;
use std::process::Command;
use std::sync::Arc;

use hollowcast::announce::{Bus, InProcessBus};
use hollowcast::consumer::Memory;
use hollowcast::internal::prelude::*;
use hollowcast::producer::CycleOptions;
use hollowcast::{Dataset, Operator, Producer, Schema, Version};

use super::*;

/// A dataset of cities, and a service that reads its log only after an announcement.
struct Site {
    folder: tempfile::TempDir,
    bus: Arc<dyn Bus>,
}

impl Site {
    async fn new() -> Self {
        let site = Self { folder: tempfile::tempdir().unwrap(), bus: Arc::new(InProcessBus::new()) };
        site.publish("first").await;
        site
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn dataset(&self) -> Dataset {
        Dataset::open(self.path("cities")).unwrap()
    }

    /// Publishes a version in which city 0 has this name, without an announcement on the bus.
    async fn publish(&self, name: &str) {
        let line = |id, name: &str| format!("{{\"id\":{id},\"name\":\"{name}\"}}\n");
        let others = (1..200).map(|id| line(id, &format!("Kingston upon the river number {id}")));
        std::fs::write(self.path("cities.jsonl"), line(0, name) + &others.collect::<String>()).unwrap();
        airports::publish(&self.dataset(), &self.path("producer"), "City", "id", &self.path("cities.jsonl"))
            .await;
    }

    fn copy(&self, from: &str, to: &str) {
        let _ = std::fs::remove_dir_all(self.path(to));
        assert!(
            Command::new("cp").arg("-r").args([self.path(from), self.path(to)]).status().unwrap().success()
        );
    }

    async fn serve(&self, dataset: Dataset) -> (Datasets, Arc<Followed>) {
        let options = Options {
            sources: vec![Source::Dataset(dataset)],
            state_directory: Some(self.path("state")),
            bus: Some(Arc::clone(&self.bus)),
            ..Options::default()
        };
        let never = Some(Duration::from_secs(3600));
        let refresh = RefreshTable { poll: never, poll_log: never, ..RefreshTable::default() };
        let datasets = Datasets::start_filtered(options, [].into(), Vec::new(), refresh).unwrap();
        let followed = datasets.get("cities").unwrap();
        until(|| followed.current().is_ok()).await;
        (datasets, followed)
    }

    /// Moves the service to `version`.
    async fn pin(&self, followed: &Followed, version: u64) {
        Operator::new(&self.dataset(), "ops").bus(&self.bus).pin("", Version(version), "").await.unwrap();
        until(|| followed.current().unwrap().version() == version).await;
    }
}

async fn name_at(followed: &Followed, version: u64) -> Value {
    let view = followed.at(Some(version)).await.unwrap();
    json(&view.record("City", "0").unwrap().unwrap())["name"].clone()
}

mod busy {
    use super::*;

    /// Older versions were cached by their number, and dropped only when the consumer reported a replacement. Here the
    /// consumer never sees the history that is lost.
    #[tokio::test]
    async fn a_cached_version_of_a_replaced_history_is_not_served_semantics_35() {
        let site = Site::new().await;
        site.copy("cities", "backup");
        let (_datasets, followed) = site.serve(site.dataset()).await;
        site.publish("lost").await;
        assert_eq!(name_at(&followed, 2).await, "lost");
        site.copy("backup", "cities");
        site.publish("second").await;
        site.publish("third").await;
        site.pin(&followed, 3).await;
        assert_eq!(name_at(&followed, 2).await, "second");
    }

    #[tokio::test]
    async fn versions_in_memory_need_no_store() {
        let site = Site::new().await;
        site.publish("second").await;
        let (_datasets, followed) = site.serve(site.dataset()).await;
        assert_eq!(name_at(&followed, 1).await, "first");
        site.publish("third").await;
        site.pin(&followed, 3).await;
        std::fs::remove_dir_all(site.path("cities")).unwrap();
        assert_eq!([name_at(&followed, 1).await, name_at(&followed, 2).await], ["first", "second"]);
    }

    #[tokio::test]
    async fn older_versions_have_the_configured_form_of_rows() {
        let site = Site::new().await;
        let builder = Producer::builder(&site.dataset(), Schema::default()).memory(Memory::Heap);
        let mut producer = builder.start().await.unwrap();
        // After a break, only its snapshot leads to the first version.
        producer.set_schema(Schema::clone(producer.state().schema()));
        let options = CycleOptions {
            drop_types: vec!["City".to_owned()],
            allow_empty: true,
            accept_break: true,
            ..CycleOptions::default()
        };
        Box::pin(producer.cycle_with(options, |_| Ok(()))).await.unwrap();
        Box::pin(producer.stop()).await;
        for is_packed in [true, false] {
            let dataset = Dataset::open_with(
                site.path("cities"),
                &[("hollowcast.state.packed", &is_packed.to_string())],
            );
            let (_datasets, followed) = site.serve(dataset.unwrap()).await;
            let view = followed.at(Some(1)).await.unwrap();
            assert_eq!(view.state().table("City").unwrap().rows().any(|row| row.is_packed()), is_packed);
        }
    }
}
