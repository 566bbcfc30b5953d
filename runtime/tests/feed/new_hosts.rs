//! The check whether a new host could load the served version.

use hollowcast::internal::prelude::*;
use hollowcast_runtime::producing::{ProducerMetrics, loadability};
use tokio::time::sleep;

use super::*;

const HOUR: Duration = Duration::from_secs(3600);

fn gauge(metrics: &Metrics) -> Option<u8> {
    let name = r#"hollowcast_producer_version_loadable{dataset="prices"} "#;
    metrics.text().lines().find_map(|line| line.strip_prefix(name)?.parse().ok())
}

/// Lets a feed publish a version and find it loadable. Then checks it during `test`, on a clock that skips
/// pauses.
fn after_a_version(test: impl AsyncFnOnce(&FaultyStore, &Dataset, &Metrics)) {
    let world = World::new(&[(1, Some(10))]);
    tokio::runtime::Runtime::new().unwrap().block_on(async {
        let feed = world.start();
        until(|| gauge(&feed.metrics) == Some(1)).await;
        feed.stop().await;
    });
    let paused = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build();
    paused.unwrap().block_on(async {
        let dataset = faulty::dataset(&Arc::new(world.store.clone()), "prices", faulty::environment(1));
        let metrics = Metrics::default();
        let _check = loadability::begin(&dataset, &Arc::new(ProducerMetrics::new(&metrics, &dataset)));
        sleep(Duration::from_secs(1)).await;
        assert_eq!(gauge(&metrics), Some(1));
        test(&world.store, &dataset, &metrics).await;
    });
}

#[test]
fn a_lost_object_and_its_repair_are_noticed() {
    after_a_version(async |_, dataset, metrics| {
        for kind in [ObjectKind::Snapshots, ObjectKind::Manifests] {
            let name = dataset.list(kind, None).await.unwrap().remove(0).name;
            let content = dataset.get(&name, 1 << 20).await.unwrap();
            dataset.delete(&name).await.unwrap();
            sleep(HOUR).await;
            assert_eq!(gauge(metrics), Some(0), "{kind:?}");
            dataset.put(&name, content).await.unwrap();
            sleep(HOUR / 30).await;
            assert_eq!(gauge(metrics), Some(1), "{kind:?}");
        }
    });
}

#[test]
fn an_outage_of_the_store_is_no_damage() {
    after_a_version(async |store, _, metrics| {
        store.set(Faults { request_fails: 100, ..Faults::none() });
        sleep(HOUR).await;
        assert_eq!(gauge(metrics), Some(1));
    });
}

#[tokio::test(start_paused = true)]
async fn a_dataset_without_a_version_has_no_gauge() {
    let (dataset, metrics) = (dataset(FaultyStore::new(1, Faults::none())), Metrics::default());
    let _check = loadability::begin(&dataset, &Arc::new(ProducerMetrics::new(&metrics, &dataset)));
    sleep(HOUR).await;
    assert_eq!(gauge(&metrics), None);
}
