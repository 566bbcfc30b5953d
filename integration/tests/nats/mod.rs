//! NATS with logins, permissions, TLS, leaf nodes and frozen servers.

mod accounts;
mod logins;
mod servers;

use std::sync::LazyLock;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hollowcast::announce::conformance::announcement;
use hollowcast::announce::{AnnouncementWatcher, Bus};
use hollowcast::{Dataset, Store};
use hollowcast_integration::NatsServer;
use hollowcast_nats::NatsBus;
use tokio::time::timeout;

const PATIENCE: Duration = Duration::from_secs(60);

static MOVIES: LazyLock<Dataset> = LazyLock::new(|| Store::memory().dataset("movies").expect("a name"));

/// A connection that announces and watches one dataset.
struct Client {
    bus: NatsBus,
    watcher: Box<dyn AnnouncementWatcher>,
}

impl Client {
    fn open(url: &str) -> Result<Self> {
        let bus = NatsBus::open(url)?;
        Ok(Self { watcher: bus.watcher(&MOVIES), bus })
    }

    /// Logs in as one of the [`documented_users`].
    fn user(name: &str, server: &NatsServer) -> Result<Self> {
        Self::open(&format!("nats://{name}:secret@{}", server.address()))
    }

    /// Announces as a command does, which flushes before it exits.
    async fn announce(&self, sequence: u64) -> Result<()> {
        _ = self.bus.announce(&announcement(&MOVIES, sequence)).await;
        Ok(timeout(PATIENCE, self.bus.flush()).await??)
    }

    async fn cannot_announce(&self, cause: &str) -> Result<()> {
        let error = self.announce(0).await.err().context("the announcement was confirmed")?.to_string();
        ensure!(error.contains(cause) && !error.contains("secret"), "expected {cause:?}: {error}");
        Ok(())
    }

    async fn receives(&mut self, sequence: u64) -> Result<()> {
        let expected = Some(announcement(&MOVIES, sequence));
        let arrived = timeout(PATIENCE, async { while self.watcher.next().await != expected {} }).await;
        arrived.with_context(|| format!("{sequence} has not arrived: {:?}", self.watcher.problem()))
    }

    async fn connects(&mut self) -> Result<()> {
        self.until(|watcher| watcher.is_connected() && watcher.problem().is_none()).await
    }

    async fn reports(&mut self, cause: &str) -> Result<()> {
        let fits = |problem: String| problem.contains(cause) && !problem.contains("secret");
        let reported = self.until(|watcher| !watcher.is_connected() && watcher.problem().is_some_and(fits));
        reported.await.with_context(|| format!("expected {cause:?}"))
    }

    async fn until(&mut self, holds: impl Fn(&dyn AnnouncementWatcher) -> bool) -> Result<()> {
        let waited = timeout(PATIENCE, async {
            while !holds(&*self.watcher) {
                // A change from one problem to another does not wake the watcher.
                _ = timeout(Duration::from_millis(50), self.watcher.next()).await;
            }
        });
        waited.await.with_context(|| format!("the problem is {:?}", self.watcher.problem()))
    }
}

/// The producer and the consumer of the page, and an `admin` with all rights.
fn documented_users() -> String {
    let page = include_str!("../../../docs/clouds/nats.md");
    let block = page.split("```").find_map(|block| block.strip_prefix("text\n")).expect("the permissions");
    block
        .replace('…', "secret")
        .replace("users = [", "timeout: 20, users = [\n{ user: admin, password: secret }")
}
