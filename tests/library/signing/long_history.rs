//! A signed history that is longer than the snapshots of one log entry reach (semantics 14).

use std::sync::Arc;
use std::time::Duration;

use hollowcast::consumer::Memory;
use hollowcast::internal::loader::{Chain, VersionLoader};
use hollowcast::internal::mirror::Mirror;
use hollowcast::producer::CycleOptions;
use hollowcast::tools::{VerifyOptions, verify};
use hollowcast::{Dataset, ErrorKind, Producer, Result, Retention, RetentionPolicy, Store, Version};

use super::counting_store::CountingStore;
use super::site::{OWNER, SECOND, Site, consumer, fails, producer, served};
use crate::support::cities::{add, breaking_schema, cities, schema, upsert};

use crate::support::published;

/// Returns the name of city 1 in a version, as a new process finds it.
async fn name_in(dataset: &Dataset, version: u64) -> Result<String> {
    let loader = VersionLoader::open(dataset, &Memory::Heap)?;
    let loaded = loader.load(&Chain::open(dataset).await?, Some(Version(version)), None).await?;
    Ok(cities(&loaded.state)[&1].clone())
}

/// Checks that each of `versions`, whose city 1 has its number as the name, can be read, mirrored and pinned.
async fn reach(site: &Site, versions: &[u64]) -> Dataset {
    let store = Store::new("memory://mirror", Arc::new(CountingStore::default()));
    let copy = || store.dataset("places").unwrap();
    Mirror::new(&site.checked(), &copy()).unwrap().copy().await.unwrap();
    for version in versions {
        for dataset in [site.checked(), site.keyless(), copy().with_trust(site.trust_file())] {
            assert_eq!(name_in(&dataset, *version).await.unwrap(), version.to_string());
        }
        site.operator().pin("trial", Version(*version), "").await.unwrap();
        let pinned = consumer(&site.checked()).ring("trial").start().await.unwrap();
        assert_eq!(served(&pinned), version.to_string());
    }
    copy().with_trust(site.trust_file())
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn an_older_entry_leads_to_its_version_while_its_key_is_trusted_semantics_14_r12() {
        let site = Site::empty();
        site.adopt().await;
        site.trust(&[OWNER, SECOND], 0);
        // Each version is a break, and so needs a snapshot of its own.
        for version in 1..=75 {
            let schema = if version % 2 == 0 { breaking_schema() } else { schema() };
            let dataset = site.signing(if version < 70 { SECOND } else { OWNER });
            let mut producer =
                Producer::builder(&dataset, schema).memory(Memory::Heap).start().await.unwrap();
            let options = CycleOptions { accept_break: true, ..CycleOptions::default() };
            published(producer.cycle_with(options, |writer| add(writer, &[(1, &version.to_string())])).await);
            producer.stop().await;
        }
        let mirror = reach(&site, &[1, 3, 5]).await;
        assert_eq!(verify(&mirror, VerifyOptions::default()).await.unwrap().snapshots, 75);

        site.trust(&[OWNER], 0);
        fails(
            name_in(&site.checked(), 7).await,
            ErrorKind::Untrusted,
            &["only an older log entry leads to version 7"],
        );
        assert_eq!(name_in(&site.checked(), 5).await.unwrap(), "5", "the pin has brought its snapshot back");
    }
}

#[tokio::test]
#[ignore = "takes minutes and 4 GB of memory"]
async fn the_first_of_40_000_versions_is_kept_and_costs_nothing_semantics_14() {
    const VERSIONS: u64 = 40_000;
    let store = CountingStore::default();
    let site = Site { store: Store::new("memory://source", Arc::new(store.clone())), ..Site::empty() };
    site.adopt().await;
    let mut producer = producer(&site.signing(OWNER)).snapshot_every(128).start().await.unwrap();
    published(producer.cycle(|writer| add(writer, &[(1, "1")])).await);
    let mut publish = async || {
        let name = producer.version().next().to_string();
        published(producer.incremental(|writer| upsert(writer, &[(1, &name)])).await).version.0
    };
    // The least cost of a publish, a refresh and a new host's start, among so many versions that one has a snapshot.
    let mut costs = Vec::new();
    for last in [1_000, VERSIONS] {
        while publish().await < last - 256 {}
        let (follower, mut least) = (consumer(&site.checked()).start().await.unwrap(), [u64::MAX; 3]);
        for _ in 0..256 {
            store.take_cost();
            publish().await;
            least[0] = least[0].min(store.take_cost());
            follower.refresh().await.unwrap();
            least[1] = least[1].min(store.take_cost());
            consumer(&site.checked()).start().await.unwrap();
            least[2] = least[2].min(store.take_cost());
        }
        costs.push(least);
    }
    println!("requests and listed objects of a publish, a refresh and a start: {costs:?}");
    assert_eq!(costs[0], costs[1]);

    let policy = RetentionPolicy { max_age: Duration::from_hours(90 * 24), ..RetentionPolicy::default() };
    let report = Retention::new(&site.signing(OWNER), "keeper", policy).run(&()).await.unwrap();
    assert_eq!((report.oldest, report.latest), (Version(1), Version(VERSIONS)));
    reach(&site, &[1, 2, 300, 10_000, 25_000]).await;
}
