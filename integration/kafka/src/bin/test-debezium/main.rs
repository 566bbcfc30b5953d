//! Carries a random history from PostgreSQL through a real Debezium, and compares the dataset with the tables.

mod connect;
mod shop;

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use clap::Parser;
use hollowcast_kafka_trials::{EAGER, Service, Topic, eventually, start_broker};
use hollowcast_postgres_trials::{Server, Session};
use hollowcast_processes::built_program;
use shop::{Shop, comparable};

const TABLES: [(&str, &str); 2] = [("Product", "product"), ("Article", "article")];
/// Two migrations change the type of a column.
const SETTINGS: &str = "envelope = 'debezium'\n[source]\nwiden = true";
const TRANSACTIONS: usize = 60;
const PAUSE: Duration = Duration::from_secs(1);

/// Carries a random history from PostgreSQL through a real Debezium, and compares the dataset with the tables.
#[derive(Parser)]
struct Options {
    /// The program to test. By default, it is the one beside this one.
    #[arg(long, env = "HOLLOWCAST_PROGRAM")]
    program: Option<PathBuf>,
    /// Chooses the statements, and the order of the migrations.
    #[arg(long, default_value_t = 1)]
    seed: u64,
}

#[derive(Clone, Copy, Debug)]
enum Migration {
    AddedColumn,
    /// Each key gets other bytes.
    LongerKey,
    LargerScale,
    /// Most keys get another partition.
    MorePartitions,
}

/// Waits until the dataset equals the tables, and returns the number of their rows.
fn compare(shop: &mut Shop, service: &Service) -> Result<usize> {
    let mut count = 0;
    for (type_name, table) in TABLES {
        let rows = shop.rows(table)?;
        service.until(PAUSE, || {
            let records = service.records(type_name)?;
            let records: Vec<_> =
                records.iter().filter_map(|it| it.as_object().cloned()).map(comparable).collect();
            if let Some((row, record)) = rows.iter().zip(&records).find(|(row, record)| row != record) {
                anyhow::bail!(
                    "{table} has {:.400}\nbut the dataset {:.400}",
                    row.to_string(),
                    record.to_string()
                );
            }
            ensure!(rows.len() == records.len(), "{table} has {} rows, not {}", rows.len(), records.len());
            Ok(())
        })?;
        count += rows.len();
    }
    Ok(count)
}

/// Lets the broker drop all tombstones while the producer is away, and replays the topics as another host.
fn compact_and_replay(shop: &mut Shop, service: &mut Service, topics: &[Topic]) -> Result<()> {
    service.leave_host()?;
    topics.iter().try_for_each(|topic| topic.configure(&EAGER))?;
    std::thread::scope(|scope| {
        let cleanings: Vec<_> =
            topics.iter().map(|topic| scope.spawn(|| topic.drop_tombstones(br#"{"id":0}"#))).collect();
        cleanings.into_iter().try_for_each(|cleaning| cleaning.join().expect("a cleaning does not panic"))
    })?;
    topics.iter().try_for_each(|topic| topic.configure(&[]))?;
    service.replay(SETTINGS)?;
    let count = compare(shop, service)?;
    let log = service.log();
    let kept = log.lines().find_map(|line| line.split_once("stays deleted (")?.1.split_once(' '));
    let kept = kept.map_or("0", |(count, _)| count);
    println!(
        "  after compaction and a replay: {count} rows are equal; deleted keys with an old message in one topic: {kept}"
    );
    service.start(SETTINGS)
}

/// A row that is changed last shows that the dataset has all changes before it, in each partition.
fn settle(shop: &mut Shop, service: &Service) -> Result<usize> {
    let mark = shop.random.u32(..);
    shop.on_both(&format!(
        "INSERT INTO TABLE_NAME (id, name) SELECT id, '{mark}' FROM generate_series(1000, 1030) id \
         ON CONFLICT (id) DO UPDATE SET name = excluded.name"
    ))?;
    compare(shop, service)
}

fn main() -> Result<()> {
    let Options { program, seed } = Options::parse();
    let program = program.map_or_else(|| built_program("hollowcast", "hollowcast-cli"), Ok)?;
    let broker = start_broker()?;
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(1).enable_all().build()?;
    let server = runtime.block_on(Server::start(&[]))?;
    server.sql(&format!("CREATE ROLE debezium LOGIN REPLICATION PASSWORD '{}'", connect::PASSWORD))?;
    server.sql("CREATE DATABASE shop OWNER debezium")?;
    let session = Session::open(&format!("postgres://debezium@127.0.0.1:{}/shop", server.port()))?;
    let mut shop = Shop::create(session, seed)?;
    shop.work(2 * TRANSACTIONS)?;

    let worker = runtime.block_on(connect::start(broker.address(), server.port()))?;
    let partitions = connect::connector()?
        .lines()
        .find_map(|line| line.strip_prefix("topic.creation.default.partitions="));
    let partitions: i32 = partitions.context("the page has no number of partitions")?.parse()?;
    let open = |(_, table)| Topic::open(broker.address(), &format!("shop.public.{table}"), partitions);
    let mut topics = TABLES.into_iter().map(open).collect::<Result<Vec<_>>>()?;
    let mut service = Service::new(&program, &[(TABLES[0].0, &topics[0]), (TABLES[1].0, &topics[1])])?;
    let mut history = || {
        service.start(SETTINGS)?;
        println!("seed {seed}, after the snapshot: {} rows are equal", settle(&mut shop, &service)?);
        service.run(&["produce", "--config", "produce.toml", "--check"])?;
        let mut migrations =
            [Migration::AddedColumn, Migration::LongerKey, Migration::LargerScale, Migration::MorePartitions];
        shop.random.shuffle(&mut migrations);
        for (round, migration) in migrations.into_iter().enumerate() {
            shop.work(TRANSACTIONS)?;
            match migration {
                Migration::AddedColumn => shop.add_column()?,
                Migration::LongerKey => shop.on_both("ALTER TABLE TABLE_NAME ALTER id TYPE bigint")?,
                Migration::LargerScale => {
                    shop.on_both("ALTER TABLE TABLE_NAME ALTER price TYPE numeric(12,4)")?;
                }
                Migration::MorePartitions => {
                    topics.iter_mut().try_for_each(|topic| topic.grow(partitions + 2))?;
                }
            }
            shop.work(TRANSACTIONS)?;
            if shop.random.bool() {
                service.start(SETTINGS)?;
            }
            shop.work(TRANSACTIONS)?;
            let count = settle(&mut shop, &service).with_context(|| format!("after {migration:?}"))?;
            println!("after {migration:?}: {count} rows are equal");
            if round % 2 == 1 {
                compact_and_replay(&mut shop, &mut service, &topics)?;
            }
        }
        // The page says that this does not pass in silence.
        shop.session.run("TRUNCATE product")?;
        eventually(PAUSE, || worker.log()?.find("without key").context("the connector outlives a TRUNCATE"))?;
        println!("a TRUNCATE stops the connector");
        anyhow::Ok(())
    };
    history()
        .with_context(|| format!("seed {seed}; Kafka Connect said:\n{}", worker.log().unwrap_or_default()))
}
