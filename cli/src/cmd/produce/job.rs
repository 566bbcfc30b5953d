//! What the command line asks of a streaming source.

#![allow(dead_code, reason = "a build may have no such source")]

use std::sync::Arc;
use std::time::Duration;

use anyhow::Result;
use hollowcast::announce::Bus;
use hollowcast_runtime::feed::{ChangeSource, SourceContext};
use hollowcast_service::configuration::GivenSettings;
use hollowcast_service::produce::{ProducerConfiguration, produce_changes};
use serde::de::DeserializeOwned;

use super::summary;
use crate::exit::Usage;
use crate::output::print;

/// The command line and the configuration, except for the table of the source.
pub(super) struct Job {
    pub(super) action: Action,
    pub(super) given: GivenSettings,
    pub(super) configuration: ProducerConfiguration,
    pub(super) bus: Option<Arc<dyn Bus>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Run,
    Check,
    Forget,
}

impl Job {
    /// Returns the tables of the configuration that belong to a source. `T` has a field for each.
    pub(super) fn tables<T: DeserializeOwned>(&self) -> Result<T, Usage> {
        self.given.parse().map_err(|error| Usage(error.to_string()))
    }

    /// Returns the context of a source that is only checked or forgotten.
    #[expect(clippy::default_trait_access, reason = "the crate of the type is no dependency")]
    pub(super) fn context(&self) -> Result<SourceContext> {
        Ok(self.configuration.source_context(Default::default())?)
    }

    /// Prints what the configuration means. `from` continues "publishes".
    pub(super) fn print_summary(&self, from: &str) -> Result<()> {
        print(summary(&self.configuration, from)?.as_bytes())?;
        Ok(())
    }

    /// Publishes the changes of a source until the process is told to end.
    pub(super) async fn produce<S: ChangeSource>(
        self,
        interval: Duration,
        source: impl FnOnce(&SourceContext) -> Result<S>,
    ) -> Result<()> {
        Box::pin(produce_changes(self.configuration, self.bus, interval, source)).await
    }
}
