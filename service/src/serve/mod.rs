//! The read service: follows datasets and answers over HTTP.

mod access;
mod access_log;
mod command;
mod front;
mod gauges;
mod indexes;
mod journal;
mod monitoring;
mod part;
mod ready;
mod settings;
mod traceparent;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use hollowcast::announce::Bus;
use tokio_util::sync::CancellationToken;

pub use access::{AccessConfiguration, TlsConfiguration};
pub use indexes::IndexesConfiguration;
pub use part::PartConfiguration;
pub use settings::{HttpTable, ServeSettings};

use crate::configuration::ConfigurationError;
use crate::http::Server;
use crate::metrics::Metrics;
use crate::read::{Datasets, Options};
use crate::shutdown;

/// The longest run of the command of `exec`, unless the settings have another one.
const EXEC_TIMEOUT: Duration = Duration::from_secs(300);

impl ServeSettings {
    /// Serves until the process is told to end.
    ///
    /// # Errors
    /// A setting is wrong, or the address is in use. Everything else is repeated until it succeeds.
    pub async fn serve(self, bus: Option<Arc<dyn Bus>>) -> Result<()> {
        let exec_timeout = self.exec_timeout.unwrap_or(EXEC_TIMEOUT);
        let sources = self.sources()?;
        let filters = self.part.filters(&self.indexes, &sources)?;
        let shutdown = shutdown::on_signal().context("signals cannot be received")?;
        let server = Server::bind(self.http.server.listen).await?;
        let metrics = Metrics::new();
        let mut listeners = vec![journal::listeners(shutdown.clone())];
        listeners.extend(self.exec.clone().map(|line| command::listeners(line, exec_timeout, &metrics)));
        let options = Options {
            sources,
            state_directory: self.state_dir.clone(),
            ring: self.ring.clone(),
            name: self.name.clone(),
            bus,
            indexes: Vec::new(),
            listeners,
        };
        let max_unconfirmed = self.ready.max_unconfirmed.as_deref().copied();
        let refresh = crate::read::RefreshTable { max_unconfirmed, ..self.refresh };
        let datasets = Datasets::start_filtered(options, filters, self.indexes.definitions(), refresh)?;
        Ok(answer(server, datasets, &self, &metrics, shutdown).await?)
    }
}

/// Answers questions about `datasets` until `shutdown` is cancelled.
///
/// # Errors
/// A token or a certificate cannot be read.
pub async fn answer(
    server: Server,
    datasets: Datasets,
    settings: &ServeSettings,
    metrics: &Metrics,
    shutdown: CancellationToken,
) -> Result<(), ConfigurationError> {
    gauges::register(metrics, &datasets);
    // The service leaves at once, so that it is no death if it is killed while requests end.
    let left = async {
        shutdown.cancelled().await;
        tokio::join!(hollowcast::internal::fleet::leave_starting(), datasets.leave());
        Ok(())
    };
    let answered = Box::pin(front::answer(server, &datasets, settings, metrics, &shutdown));
    tokio::try_join!(answered, left).map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::configuration::Configuration;
    use crate::http::{Guard, Reloader, Token};
    use crate::metrics::assert_documented;

    #[tokio::test]
    async fn metrics_are_documented() {
        let metrics = Metrics::default();
        let configuration = ServeSettings::load(None).unwrap();
        let folder = tempfile::tempdir().unwrap();
        let options = Options { state_directory: Some(folder.path().join("state")), ..Options::default() };
        gauges::register(&metrics, &Datasets::start(options).unwrap());
        let _ = command::listeners(String::new(), EXEC_TIMEOUT, &metrics);
        let token = Token::open(&configuration.http.server, None, &Reloader::new(&metrics)).unwrap();
        let _ = Guard::new(&configuration.http.server, &metrics, token);
        let _ = access_log::AccessLog::dropped(&metrics);
        assert_documented("Read service", &metrics);
    }
}
