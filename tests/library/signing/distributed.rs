//! A distributed build of a signed dataset: only the driver has the private key.

use hollowcast::ErrorKind;
use hollowcast::producer::distributed::Driver;
use hollowcast::producer::{CycleOptions, Deltas};

use super::site::{OWNER, Site, fails, producer, served};
use crate::distributed::engine::{Input, build_with, plan, run_task};
use crate::support::cities::city;
use crate::support::published;

#[tokio::test]
async fn tasks_need_the_trust_file_and_no_key() {
    let site = Site::new().await;
    let consumer = site.start("a").await.unwrap();
    let mut driver = Driver::start(producer(&site.signing(OWNER)).deltas(Deltas::Fields)).await.unwrap();
    let inputs = |name| [Input::new("City", 4, (1..150).map(|id| city(id, name)))];
    for (name, snapshot) in [("three", false), ("four", true)] {
        let options = CycleOptions { snapshot, ..CycleOptions::default() };
        published(build_with(&mut driver, &site.checked(), options, &inputs(name)).await);
        consumer.refresh().await.unwrap();
        assert_eq!([served(&consumer), served(&site.start(name).await.unwrap())], [name, name]);
    }
    site.verify().await.unwrap();

    let plan = plan(&mut driver, CycleOptions::default(), &inputs("five")).await.unwrap();
    fails(run_task(&site.keyless(), &plan, 0, &[]).await, ErrorKind::Invalid, &["the dataset is signed"]);
    site.strip().await;
    fails(run_task(&site.checked(), &plan, 0, &[]).await, ErrorKind::Untrusted, &["entry"]);
}
