//! A read service with three datasets: airports with a past, generated movies, and records that attack the browser.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::Path;

use anyhow::Result;
use hollowcast::consumer::Memory;
use hollowcast::operator::Operator;
use hollowcast::producer::{CountChange, CycleOptions, Limit};
use hollowcast::rollout::Staging;
use hollowcast::schema::Schema;
use hollowcast::schema::infer::{Observed, infer};
use hollowcast::{Consumer, Dataset, Producer, Store, Version};
use hollowcast_measure::dataset::{CHANGED, Setup};
use hollowcast_measure::generator::Movie;
use hollowcast_records::ingest::{Order, Source, encode, observe};
use hollowcast_service::configuration::Configuration;
use hollowcast_service::http::Server;
use hollowcast_service::metrics::Metrics;
use hollowcast_service::read::{Datasets, Options, Source as Followed};
use hollowcast_service::serve::{ServeSettings, answer};
use serde_json::json;
use tempfile::TempDir;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;

/// Text that must stay text.
pub(crate) const SCRIPT: &str = "\"><script>document.title = 'attacked'</script><img src=x onerror=alert(1)>";
pub(crate) const RIGHT_TO_LEFT: &str = "\u{202e}txt.exe";

pub(crate) struct Site {
    pub(crate) address: SocketAddr,
    pub(crate) airports: Airports,
    /// Ends the server when it is dropped.
    _server: JoinSet<()>,
    _folder: TempDir,
}

impl Site {
    pub(crate) async fn start() -> Result<Self> {
        Box::pin(Self::with_movies(1000)).await
    }

    pub(crate) async fn with_movies(movies: u32) -> Result<Self> {
        let folder = tempfile::tempdir()?;
        let store = Store::open(folder.path().join("data"), &[])?;
        let airports = Airports::publish(&store.dataset("airports")?).await?;
        publish_attacks(&store.dataset("attacks")?, folder.path()).await?;
        publish_movies(store.dataset("movies")?, movies, folder.path()).await?;
        let (address, answers) = serve(Followed::All(store), &folder.path().join("state")).await?;
        Ok(Self { address, airports, _server: answers, _folder: folder })
    }
}

/// Starts a read service, which ends when its task is dropped.
pub(crate) async fn serve(source: Followed, state: &Path) -> Result<(SocketAddr, JoinSet<()>)> {
    let datasets = Datasets::start(Options {
        sources: vec![source],
        state_directory: Some(state.to_owned()),
        ..Options::default()
    })?;
    let configuration = ServeSettings::load(None)?;
    let server = Server::bind((Ipv4Addr::LOCALHOST, 0).into()).await?;
    let address = server.address();
    let mut answers = JoinSet::new();
    answers.spawn(async move {
        let (metrics, shutdown) = (Metrics::new(), CancellationToken::new());
        let ended = answer(server, datasets, &configuration, &metrics, shutdown).await;
        ended.expect("the configuration is valid");
    });
    Ok((address, answers))
}

/// Publishes releases of the airports.
pub(crate) struct Airports {
    pub(crate) dataset: Dataset,
    producer: Producer,
    schema: Schema,
    releases: Vec<Source>,
}

impl Airports {
    /// Publishes three releases, returns readers to the second one and publishes it again. A damaged release is refused.
    async fn publish(dataset: &Dataset) -> Result<Self> {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../cli/airports");
        let releases =
            (1..=4).map(|release| Source::open(&folder.join(format!("{release:02}.csv.zst")), None));
        let releases = releases.collect::<Result<Vec<_>, _>>()?;
        let schema = schema_of("Airport", "icao", &releases)?;
        let shrink = CountChange::shrinkage(Limit::Percent(50.0));
        let producer = Producer::builder(dataset, schema.clone())
            .validator(shrink)
            .writer("importer@jobs-2")
            .start()
            .await?;
        let mut airports = Self { dataset: dataset.clone(), producer, schema, releases };
        for release in 1..=3 {
            airports.publish_release(release).await?;
        }
        let mut operator = Operator::new(dataset, "operator@desk-7");
        operator.pin("", Version(2), "readers expect the old names").await?;
        airports.producer.rollback(Version(2)).await?;
        operator.unpin_at("", airports.producer.version(), Staging::Now).await?;
        let options = CycleOptions { allow_empty: true, ..CycleOptions::default() };
        let refused = airports.producer.cycle_with(options, |_| Ok(())).await;
        assert!(refused.is_err(), "a release without airports was published");
        Ok(airports)
    }

    pub(crate) async fn publish_release(&mut self, release: usize) -> Result<()> {
        let files = &self.releases[release - 1..release];
        publish(&mut self.producer, &self.schema, files, &format!("Release {release}")).await
    }
}

/// Publishes files as the records of the schema's only type.
pub(crate) async fn publish(
    producer: &mut Producer,
    schema: &Schema,
    files: &[Source],
    message: &str,
) -> Result<()> {
    let options = CycleOptions { message: message.to_owned(), ..CycleOptions::default() };
    let name = &schema.types()[0].name;
    let index = schema.find_type(name).expect("it was inferred");
    let published = producer.cycle_with(options, |writer| {
        let to = writer.type_index(name)?;
        Ok(encode(files, schema, index, Order::Any, &|_| (), |words| writer.add_words(to, words))?)
    });
    published.await?;
    Ok(())
}

pub(crate) fn schema_of(type_name: &str, key: &str, files: &[Source]) -> Result<Schema> {
    let (records, key) = (observe(files, &|_| ())?, [key.to_owned()]);
    Ok(infer(&Observed { type_name, key: &key, records: &records, files: &[] }, None)?.schema)
}

/// Publishes `count` movies, and two versions that each change 1 % of them.
async fn publish_movies(dataset: Dataset, count: u32, folder: &Path) -> Result<()> {
    let mut movies =
        Setup::<Movie>::at(dataset, count, folder, |producer| producer.writer("catalogue@jobs-1")).await?;
    movies.full().await?;
    for _ in 0..2 {
        let change = movies.live.change(CHANGED);
        movies.incremental(&change).await?;
    }
    movies.producer.stop().await;
    Ok(())
}

async fn publish_attacks(dataset: &Dataset, folder: &Path) -> Result<()> {
    let path = folder.join("attacks.jsonl");
    let records = [
        json!({ "id": SCRIPT, "name": SCRIPT, "text": "long ".repeat(200_000), "list": [{ "a": SCRIPT }] }),
        json!({ "id": "../a/b?c#d&e=f%2F", "name": RIGHT_TO_LEFT, "text": "</title></textarea><!--", "list": [] }),
        json!({ "id": "link", "name": "javascript:alert(1)", "text": "{{7*7}}", "list": [{ "a": "'\"`" }] }),
    ];
    std::fs::write(&path, records.map(|record| record.to_string()).join("\n"))?;
    let files = [Source::open(&path, None)?];
    let schema = schema_of("Attack", "id", &files)?;
    let mut producer = Producer::builder(dataset, schema.clone()).writer(SCRIPT).start().await?;
    publish(&mut producer, &schema, &files, "").await?;
    producer.stop().await;
    let consumer =
        Consumer::builder(dataset).memory(Memory::Heap).name(SCRIPT).host(RIGHT_TO_LEFT).start().await?;
    consumer.report_problem(SCRIPT);
    consumer.leave().await;
    Ok(())
}
