//! The options that `open` and `publish` share.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;

use hollowcast::announce::{Bus, InProcessBus};
use hollowcast::consumer::Memory;
use hollowcast::internal::announce::flush;
use hollowcast::internal::cache::StateDirectory;
use hollowcast::{Dataset, Error, ErrorKind, Result};
use hollowcast_nats::NatsBus;
use pyo3::prelude::*;

/// The places of a dataset: in its store, and on this host.
#[derive(FromPyObject)]
#[pyo3(from_item_all)]
pub(crate) struct Location {
    url: PathBuf,
    storage_options: BTreeMap<String, String>,
    state_dir: Option<PathBuf>,
    trust: Option<PathBuf>,
    signing_key: Option<PathBuf>,
    bus: Option<String>,
}

impl Location {
    pub(crate) fn dataset(&self) -> Result<Dataset> {
        let options = self.storage_options.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let dataset = Dataset::open_with(&self.url, &options.collect::<Vec<_>>())?;
        let dataset = self.trust.iter().fold(dataset, Dataset::with_trust);
        Ok(self.signing_key.iter().fold(dataset, Dataset::with_signing_key))
    }

    /// Connects to the bus in the background. Needs a runtime.
    pub(crate) fn bus(&self) -> Result<Option<NatsBus>> {
        let bus = self.bus.as_deref().map(NatsBus::open).transpose();
        bus.map_err(|error| Error::new(ErrorKind::Invalid, format!("bus: {error}")))
    }

    /// Returns the bus, or else one to which nobody listens.
    pub(crate) fn writers_bus(&self) -> Result<Arc<dyn Bus>> {
        Ok(match self.bus()? {
            Some(bus) => Arc::new(bus),
            None => Arc::new(InProcessBus::new()),
        })
    }

    /// Runs `work` with the bus, and then waits for its queued announcements.
    pub(crate) async fn announcing<T>(
        &self,
        work: impl AsyncFnOnce(&Arc<dyn Bus>) -> Result<T>,
    ) -> Result<T> {
        let bus = self.writers_bus()?;
        let result = Box::pin(work(&bus)).await;
        flush(&*bus).await;
        result
    }

    pub(crate) fn state_directory(&self) -> Option<PathBuf> {
        self.state_dir.clone().or_else(|| StateDirectory::default_path().ok())
    }

    pub(crate) fn memory(&self) -> Memory {
        Memory::Mapped(self.state_dir.clone())
    }
}
