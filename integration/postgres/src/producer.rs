//! A process of `hollowcast produce`.

use std::net::SocketAddr;

use anyhow::{Context, Result};
use hollowcast_processes::{Process, http_get};

use crate::until;

/// A process of `hollowcast produce`. It prints the end of its log when it is dropped while it runs, which a test shows if it fails.
pub struct Producer {
    /// The process.
    pub process: Process,
    pub(crate) address: SocketAddr,
}

impl Producer {
    /// Waits until the log has a text.
    pub async fn logs(&self, text: &str) -> Result<()> {
        until(&format!("the producer logs `{text}`"), async || Ok(self.process.log()?.contains(text))).await
    }

    /// Waits until `/readyz` fails with a text, and returns all that it says.
    pub async fn is_unready(&self, text: &str) -> Result<String> {
        let (url, mut reasons) = (format!("http://{}/readyz", self.address), String::new());
        until(&format!("/readyz says `{text}`"), async || {
            let Ok((status, body)) = http_get(&url).await else { return Ok(false) };
            reasons = body;
            Ok(status == 503 && reasons.contains(text))
        })
        .await?;
        Ok(reasons)
    }

    /// Waits until `/readyz` succeeds.
    pub async fn is_ready(&self) -> Result<()> {
        let url = format!("http://{}/readyz", self.address);
        until("the producer is ready", async || Ok(matches!(http_get(&url).await, Ok((200, _))))).await
    }

    /// Returns the number of copies that have begun.
    pub fn copies(&self) -> Result<usize> {
        Ok(self.process.log()?.matches("copying the tables").count())
    }

    /// Returns the value of a metric.
    pub async fn metric(&self, name: &str) -> Result<f64> {
        let (_, text) = http_get(&format!("http://{}/metrics", self.address)).await?;
        let line =
            text.lines().find(|line| line.starts_with(name)).with_context(|| format!("no metric {name}"))?;
        Ok(line.rsplit(' ').next().unwrap_or_default().parse()?)
    }
}

impl Drop for Producer {
    fn drop(&mut self) {
        if let (Some(_), Ok(log)) = (self.process.id(), self.process.log()) {
            let lines: Vec<_> = log.lines().collect();
            eprintln!(
                "the log of a producer ends with:\n{}",
                lines[lines.len().saturating_sub(25)..].join("\n")
            );
        }
    }
}
