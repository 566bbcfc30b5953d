//! The requests for each version, against the page on costs.

use std::sync::Arc;

use hollowcast::announce::{Bus, InProcessBus};
use hollowcast::consumer::Memory;
use hollowcast::internal::mirror::{Mirror, promote};
use hollowcast::internal::store::faulty::{Faults, FaultyStore};
use hollowcast::producer::CycleOptions;
use hollowcast::{Dataset, Producer, Schema, Store};

use super::*;

/// The versions whose requests are counted.
const COUNTED: u64 = 10;

fn dataset_of(client: &FaultyStore) -> Dataset {
    Store::new("memory://costs", Arc::new(client.clone())).dataset("airports").unwrap()
}

/// Returns the GET and LIST requests that the page states for one instance and one version.
fn documented() -> [u64; 2] {
    let page = include_str!("../../../../docs/clouds/costs.md");
    let row = page.lines().find(|line| line.starts_with("| the same, for instances of `serve`")).unwrap();
    let cells: Vec<_> = row.split(" | ").collect();
    [cells[1], cells[2]].map(|cell| cell.replace(',', "").parse::<u64>().unwrap() / 1000)
}

async fn publish(producer: &mut Producer) -> u64 {
    let tags = [("after".to_owned(), producer.state().version().to_string())].into();
    let options = CycleOptions { tags, publish_tags: true, ..CycleOptions::default() };
    producer.incremental_with(options, |_| Ok(())).await.unwrap().version().0
}

mod busy {
    use super::*;

    #[tokio::test]
    async fn a_version_costs_what_the_page_says_and_never_a_listing_of_the_whole_log() {
        let writers = FaultyStore::new(1, Faults::default());
        let (reader, dataset) = (writers.another_client(2, Faults::default()), dataset_of(&writers));
        let bus: Arc<dyn Bus> = Arc::new(InProcessBus::new());
        Mirror::new(&airports().dataset(), &dataset).unwrap().copy().await.unwrap();
        promote(&dataset, "ada", None, &bus).await.unwrap();
        let builder = Producer::builder(&dataset, Schema::default()).memory(Memory::Heap).bus(&bus);
        let mut producer = builder.start().await.unwrap();
        producer.set_schema(Schema::clone(producer.state().schema()));
        let first = publish(&mut producer).await;

        let folder = tempfile::tempdir().unwrap();
        let options = Options {
            sources: vec![Source::Dataset(dataset_of(&reader))],
            state_directory: Some(folder.path().to_owned()),
            bus: Some(bus),
            ..Options::default()
        };
        let never = Some(Duration::from_secs(3600));
        let refresh = RefreshTable { poll: never, poll_log: never, ..RefreshTable::default() };
        let datasets = Datasets::start_filtered(options, [].into(), Vec::new(), refresh).unwrap();
        let followed = datasets.get("airports").unwrap();
        let mut refreshes = followed.refreshes();
        // The service tells of a version when it has read all that belongs to it.
        let mut follows = async |version: u64| {
            while tokio::time::timeout(PATIENCE, refreshes.recv()).await.unwrap().unwrap().version < version {
            }
        };
        follows(first).await;
        follows(publish(&mut producer).await).await;
        reader.forget_requests();
        for _ in 0..COUNTED {
            follows(publish(&mut producer).await).await;
        }

        let requests = reader.requests();
        assert!(!requests.contains(&"LIST airports/log".to_owned()), "{requests:#?}");
        let count = |verb| requests.iter().filter(|request| request.starts_with(verb)).count() as u64;
        // The division leaves out the few requests that depend on the time.
        assert_eq!([count("GET"), count("LIST")].map(|all| all / COUNTED), documented(), "{requests:#?}");
    }
}
