//! A database with its dataset.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Instant;

use anyhow::{Context, Result, ensure};
use hollowcast::internal::cache::Memory;
use hollowcast::{Consumer, Dataset, State};
use hollowcast_processes::{Process, Ready, built_program, free_address, output_of};
use pg_walstream::parse_lsn;
use serde_json::Value;
use tempfile::TempDir;

use crate::{PATIENCE, Producer, Server, Session, until};

/// The password of each role.
pub const PASSWORD: &str = "sesame-4711";

/// A database with the publication `shop`, a role that may read and replicate it, and a dataset.
pub struct Site {
    /// The name of both database and role.
    pub name: String,
    /// The URL that producers get.
    pub url: String,
    /// The URL of the dataset.
    pub dataset: String,
    /// The options of its store.
    pub store: Vec<(&'static str, String)>,
    port: u16,
    folder: TempDir,
    shared: Option<Arc<Server>>,
}

impl Site {
    /// Creates a database on the shared server; see [`Site::on`].
    pub async fn new(sql: &str) -> Result<Self> {
        let server = Server::shared().await?;
        let mut site = Self::on(&server, sql)?;
        site.shared = Some(server);
        Ok(site)
    }

    /// Creates a database and runs `sql` in it. Unless that mentions a publication, `shop` has all tables.
    pub fn on(server: &Server, sql: &str) -> Result<Self> {
        static COUNT: AtomicU32 = AtomicU32::new(1);
        let (name, port) = (format!("shop{}", COUNT.fetch_add(1, Ordering::Relaxed)), server.port());
        server.sql(&format!("CREATE DATABASE {name}"))?;
        server.sql(&format!(
            "CREATE ROLE {name} LOGIN REPLICATION PASSWORD '{PASSWORD}' IN ROLE pg_read_all_data"
        ))?;
        let (url, folder) = (format!("postgres://{name}@127.0.0.1:{port}/{name}"), tempfile::tempdir()?);
        let dataset = folder.path().join("shop").display().to_string();
        let site = Self { name, url, dataset, store: Vec::new(), port, folder, shared: None };
        site.sql(sql)?;
        if !sql.contains("PUBLICATION") {
            site.sql("CREATE PUBLICATION shop FOR ALL TABLES WITH (publish_via_partition_root)")?;
        }
        Ok(site)
    }

    /// Returns a temporary folder.
    #[must_use]
    pub fn folder(&self) -> &Path {
        self.folder.path()
    }

    /// Returns the URL for the superuser.
    #[must_use]
    pub fn superuser(&self) -> String {
        format!("postgres://postgres@127.0.0.1:{}/{}", self.port, self.name)
    }

    /// Opens a session of the superuser.
    pub fn session(&self) -> Result<Session> {
        Session::open(&self.superuser())
    }

    /// Runs statements as one transaction, and returns the last value.
    pub fn sql(&self, sql: &str) -> Result<String> {
        self.session()?.run(sql)
    }

    /// Evaluates an expression for the slot of this database.
    pub fn slot(&self, expression: &str) -> Result<String> {
        self.sql(&format!(
            "SELECT {expression} FROM pg_replication_slots WHERE database = current_database()"
        ))
    }

    /// Prepares a run of the program in the temporary folder.
    pub fn hollowcast(&self, arguments: &[&str]) -> Result<Command> {
        let program = match std::env::var_os("HOLLOWCAST_PROGRAM").filter(|path| !path.is_empty()) {
            Some(path) => PathBuf::from(path).canonicalize().context("HOLLOWCAST_PROGRAM")?,
            None => built_program("hollowcast", "hollowcast-cli")?,
        };
        let mut command = Command::new(program);
        command
            .current_dir(&self.folder)
            .env_clear()
            .env("HOLLOWCAST_STATE_DIR", self.folder().join("state"));
        command.env("PGPASSWORD", PASSWORD).args(arguments);
        command.args(self.store.iter().map(|(key, value)| format!("--store-option={key}={value}")));
        Ok(command)
    }

    /// Prepares `produce`. `settings` are variables without their prefix, such as `SOURCE_WIDEN=true`.
    pub fn produce(&self, settings: &[&str]) -> Result<Command> {
        let mut command = self.hollowcast(&["produce"])?;
        command.env("HOLLOWCAST_DATASET", &self.dataset).env("HOLLOWCAST_POSTGRES_URL", &self.url);
        let all = ["POSTGRES_PUBLICATION=shop", "POSTGRES_INTERVAL=50ms"].iter().chain(settings);
        for (name, value) in all.filter_map(|setting| setting.split_once('=')) {
            command.env(format!("HOLLOWCAST_{name}"), value);
        }
        Ok(command)
    }

    /// Starts a producer; see [`Site::produce`].
    pub fn start(&self, settings: &[&str]) -> Result<Producer> {
        let (mut command, address, folder) = (self.produce(settings)?, free_address(), tempfile::tempdir()?);
        command.env("HOLLOWCAST_HTTP_LISTEN", address.to_string());
        let log = folder.path().join("producer.log");
        let mut process = Process::new("hollowcast", folder, command, Ready::Listens(address), log)?;
        process.spawn()?;
        Ok(Producer { process, address })
    }

    /// Starts a producer, and waits until it streams.
    pub async fn follow(&self, settings: &[&str]) -> Result<Producer> {
        let producer = self.start(settings)?;
        producer.logs("following the changes").await?;
        self.published().await?;
        Ok(producer)
    }

    /// Starts a consumer, as soon as there is a version.
    pub async fn consumer(&self) -> Result<Consumer> {
        let options: Vec<_> = self.store.iter().map(|(key, value)| (*key, value.as_str())).collect();
        let dataset = Dataset::open_with(&self.dataset, &options)?;
        let begin = || {
            Consumer::builder(&dataset).memory(Memory::Heap).wait(hollowcast::consumer::Wait::Never).start()
        };
        let mut consumer = None;
        until("there is a version", async || {
            consumer = begin().await.ok();
            Ok(consumer.is_some())
        })
        .await?;
        consumer.context("the consumer has started")
    }

    /// Waits for a version with all that is committed.
    pub async fn published(&self) -> Result<Arc<State>> {
        let (position, deadline) = (self.session()?.mark()?, Instant::now() + PATIENCE);
        loop {
            // A running consumer refuses a type that gets another key, and a new one accepts it.
            let waited = self.consumer().await?.wait_for_position_within(&position, PATIENCE / 10).await;
            if waited.is_ok() || Instant::now() > deadline {
                return Ok(waited?);
            }
            tokio::time::sleep(PATIENCE / 1000).await;
        }
    }

    /// Returns the records of a type in the newest version, as `export` prints them, sorted by key.
    pub fn records(&self, type_name: &str) -> Result<Vec<Value>> {
        let mut export =
            self.hollowcast(&["export", &self.dataset, "--version=latest", "--sorted", "--type", type_name])?;
        let lines = String::from_utf8(output_of(&mut export, b"")?)?;
        Ok(lines.lines().map(serde_json::from_str).collect::<Result<_, _>>()?)
    }

    /// Waits for a version with all that is committed. Fails unless a type then equals the rows of `from`, as PostgreSQL converts them to JSON.
    pub async fn agrees(&self, type_name: &str, from: &str) -> Result<()> {
        self.published().await?;
        let rows =
            self.session()?.column(&format!("SELECT to_json(found) FROM (SELECT * FROM {from}) found"))?;
        let mut rows = rows.iter().map(|row| serde_json::from_str(row)).collect::<Result<Vec<Value>, _>>()?;
        let mut records = self.records(type_name)?;
        rows.sort_by_cached_key(Value::to_string);
        records.sort_by_cached_key(Value::to_string);
        let (records, rows) = (Value::from(records), Value::from(rows));
        ensure!(
            records == rows,
            "{type_name} is {:.2000}\nbut {from} is {:.2000}",
            records.to_string(),
            rows.to_string()
        );
        Ok(())
    }
}

/// Returns the LSN in the tags of a version.
pub fn lsn_of(version: &State) -> Result<u64> {
    let position = version.tags().get("postgres.position").context("the version has no position")?;
    Ok(parse_lsn(position.rsplit(':').next().unwrap_or_default())?)
}
