//! Opens the message bus of `--bus`.

use std::sync::Arc;

use anyhow::Result;
use hollowcast::Dataset;
use hollowcast::announce::{Bus, InProcessBus};
#[doc(inline)]
pub use hollowcast_cli_common::bus::open_url;

use crate::arguments::Common;
use crate::output::message;

/// Opens the bus of `--bus`. Without this option, returns a bus within the process, where nobody listens.
pub fn open(common: &Common) -> Result<Arc<dyn Bus>> {
    common.bus.as_ref().map_or_else(|| Ok(Arc::new(InProcessBus::new()) as _), |url| open_url(url))
}

/// Warns an operator who has changed what consumers use, but has not passed --bus. Fleets that share a local folder have no bus.
pub fn warn_if_missing(common: &Common, dataset: &Dataset) {
    if common.bus.is_none() && !dataset.url().starts_with("file:") {
        message(
            "consumers that listen on a message bus notice this within about a minute; with --bus, at once",
        );
    }
}
