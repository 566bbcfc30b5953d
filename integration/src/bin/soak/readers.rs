//! The read services, and which of them must answer.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use anyhow::Result;
use hollowcast_integration::{Service, Services};
use tokio::sync::Mutex;

/// The read services.
pub(super) struct Readers(Vec<Reader>);

/// A read service that can be killed and started again.
pub(super) struct Reader {
    service: Mutex<Service>,
    url: String,
    is_killed: AtomicBool,
    client: reqwest::Client,
}

impl Readers {
    /// Starts the services.
    pub(super) async fn start(services: &Services, count: usize) -> Result<Self> {
        let started = (0..count).map(|_| services.reader(&[]));
        let started = futures::future::try_join_all(started).await?;
        Ok(Self(started.into_iter().map(Reader::new).collect::<Result<_>>()?))
    }

    /// All of them.
    pub(super) fn all(&self) -> &[Reader] {
        &self.0
    }
}

impl Reader {
    fn new(service: Service) -> Result<Self> {
        let client = reqwest::Client::builder().timeout(Duration::from_secs(10)).build()?;
        let url = service.url();
        Ok(Self { service: Mutex::new(service), url, is_killed: AtomicBool::new(false), client })
    }

    /// Whether the service is down, so that its lookups may fail.
    pub(super) fn is_killed(&self) -> bool {
        self.is_killed.load(Ordering::SeqCst)
    }

    /// Kills the service and starts it again after `down`.
    pub(super) async fn restart(&self, down: Duration) -> Result<()> {
        let mut service = self.service.lock().await;
        self.is_killed.store(true, Ordering::SeqCst);
        service.process.kill();
        tokio::time::sleep(down).await;
        service.process.restart().await?;
        self.is_killed.store(false, Ordering::SeqCst);
        Ok(())
    }

    pub(super) async fn print_log(&self) {
        self.service.lock().await.print_log();
    }

    /// Requests a path below the dataset. Returns the version and the body of the answer.
    pub(super) async fn get(&self, path: &str) -> Result<(String, serde_json::Value)> {
        let answer = self.client.get(format!("{}/api/airports/{path}", self.url)).send().await?;
        let answer = answer.error_for_status()?;
        let version =
            answer.headers().get("hollowcast-version").and_then(|tag| tag.to_str().ok()).unwrap_or_default();
        let version = version.to_owned();
        Ok((version, answer.json().await?))
    }
}
