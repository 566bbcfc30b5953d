//! The read service: follows datasets and answers over HTTP.

mod access;
mod access_log;
mod command;
mod configuration;
mod front;
mod gauges;
mod indexes;
mod journal;
mod monitoring;
mod part;
mod ready;
mod refreshes;

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use hollowcast::announce::Bus;
use tokio_util::sync::CancellationToken;

pub use access::{AccessConfiguration, TlsConfiguration};
pub use configuration::{ReadyConfiguration, ServeAdditions, ServeConfiguration};
use gauges::Gauges;
pub use indexes::IndexesConfiguration;
pub use part::PartConfiguration;

use crate::configuration::ConfigurationError;
use crate::http::Server;
use crate::metrics::Metrics;
use crate::read::{Datasets, Options, Source};
use crate::shutdown;

/// The longest run of the command of `exec`, unless [`ServeAdditions`] sets another one.
const EXEC_TIMEOUT: Duration = Duration::from_secs(300);

/// Serves until the process is told to end.
///
/// # Errors
/// The configuration is wrong, or the address is in use. Everything else is repeated until it succeeds.
pub async fn serve(configuration: ServeConfiguration, bus: Option<Arc<dyn Bus>>) -> Result<()> {
    serve_with(configuration, ServeAdditions::default(), bus).await
}

/// Like [`serve`], with the settings that [`ServeConfiguration`] lacks.
///
/// # Errors
/// Those of [`serve`].
pub async fn serve_with(
    configuration: ServeConfiguration,
    additions: ServeAdditions,
    bus: Option<Arc<dyn Bus>>,
) -> Result<()> {
    additions.state.apply();
    let exec_timeout = additions.exec_timeout.unwrap_or(EXEC_TIMEOUT);
    let sources = configuration.sources()?;
    let filters = additions.part.filters(&configuration, &sources)?;
    let shutdown = shutdown::on_signal().context("signals cannot be received")?;
    let server = Server::bind(configuration.http.listen).await?;
    let metrics = Metrics::new();
    let mut listeners = vec![journal::listeners(), refreshes::listeners(&metrics)];
    listeners.extend(configuration.exec.clone().map(|line| command::listeners(line, exec_timeout, &metrics)));
    let options = Options {
        sources,
        state_directory: configuration.state_dir.clone(),
        ring: configuration.ring.clone(),
        name: configuration.name.clone(),
        bus,
        indexes: configuration.indexes.definitions(),
        listeners,
    };
    let datasets = Datasets::start_filtered(options, filters)?;
    Ok(answer_with(server, datasets, &configuration, &additions, &metrics, shutdown).await?)
}

/// Answers questions about `datasets` until `shutdown` is cancelled.
///
/// # Errors
/// The token cannot be read.
pub async fn answer(
    server: Server,
    datasets: Datasets,
    configuration: &ServeConfiguration,
    metrics: &Metrics,
    shutdown: CancellationToken,
) -> Result<(), ConfigurationError> {
    answer_with(server, datasets, configuration, &ServeAdditions::default(), metrics, shutdown).await
}

async fn answer_with(
    server: Server,
    datasets: Datasets,
    configuration: &ServeConfiguration,
    additions: &ServeAdditions,
    metrics: &Metrics,
    shutdown: CancellationToken,
) -> Result<(), ConfigurationError> {
    let gauges = Gauges::new(metrics);
    let shown = datasets.clone();
    metrics.before_reading(move || gauges.update(&shown));
    // The service leaves at once, so that it is no death if it is killed while requests end.
    let left = async {
        shutdown.cancelled().await;
        datasets.leave().await;
        Ok(())
    };
    let answered = Box::pin(front::answer(server, &datasets, configuration, additions, metrics, &shutdown));
    tokio::try_join!(answered, left).map(drop)
}

impl ServeConfiguration {
    /// Opens the places of all datasets. Reads nothing yet.
    ///
    /// # Errors
    /// There is none, a URL or an option of the store is wrong, the trust file is broken or lacks a dataset, or an index names another dataset.
    pub fn sources(&self) -> Result<Vec<Source>> {
        if self.datasets.is_empty() {
            let reason = "no dataset to follow: pass a URL, or set `datasets` in the configuration file or HOLLOWCAST_DATASETS";
            return Err(ConfigurationError::new("datasets", reason).into());
        }
        let options: Vec<_> =
            self.store.iter().map(|(name, value)| (name.as_str(), value.as_str())).collect();
        let sources = self.datasets.iter().map(|url| Source::open(url, &options));
        let sources = sources.collect::<hollowcast::Result<Vec<_>>>()?;
        self.indexes.check(&sources)?;
        sources.iter().try_for_each(Source::check_trust)?;
        Ok(sources)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::configuration::Configuration;
    use crate::http::Guard;
    use crate::metrics::assert_documented;

    #[test]
    fn metrics_are_documented() {
        let metrics = Metrics::default();
        let configuration = ServeConfiguration::load(None).unwrap();
        let _ = (Gauges::new(&metrics), refreshes::listeners(&metrics));
        let _ = command::listeners(String::new(), EXEC_TIMEOUT, &metrics);
        let _ = Guard::new(&configuration.http, &metrics).unwrap();
        let _ = access_log::AccessLog::dropped(&metrics);
        assert_documented("Read service", &metrics);
    }
}
