//! Finds out whether reports go to a place where no controller reads them.

use std::time::Duration;

use super::Fleet;
use crate::environment::time_of;
use crate::error::Result;
use crate::generated::assessment_capnp::assessment;
use crate::log::{Marker, Role};
use crate::small_message::read_message;
use crate::store::dataset::DatasetInternals;
use crate::store::objects::DatasetObjects;
use crate::store::web::WebDataset;
use crate::store::{Dataset, ObjectName};

/// The controller of an older assessment counts as gone. This leaves room for slow checks and for clocks that differ.
pub(crate) const ASSESSMENT_LIFETIME: Duration = Duration::from_secs(45);
/// The maximum length of a stored assessment, in bytes.
pub(crate) const ASSESSMENT_LIMIT: u64 = 64 << 10;
/// Stands for the dataset itself, whose URL can differ between hosts.
const OWN: &str = ".";

impl Fleet {
    /// Tells whether the folder above the home is a dataset of the same name.
    async fn is_inside_dataset(&self) -> bool {
        let Ok(above) = self.home.store().dataset("") else { return false };
        above.root().filename() == self.home.root().filename()
            && matches!(above.find(&ObjectName::AnnouncedHint, ASSESSMENT_LIMIT).await, Ok(Some(_)))
    }

    /// The URL of the reports, as the controller of `dataset` states it in its assessment.
    pub(crate) fn url_from(&self, dataset: &Dataset) -> String {
        if self.home.url() == dataset.url() { OWN.to_owned() } else { self.home.url() }
    }

    /// Returns the URL at which the controller of a running rollout reads reports, if it tells.
    ///
    /// A mirror has no assessment, but the home may be its source.
    pub(super) async fn url_of_controller(&self, dataset: &Dataset) -> Option<String> {
        match stated_url(dataset).await {
            None if self.home.url() != dataset.url() => stated_url(&self.home).await,
            stated => stated,
        }
    }
}

/// Methods of [`Fleet`] that only Hollowcast's own crates use.
pub trait FleetDestination {
    /// Explains the mistake if the reports are kept in a mirror, or one folder too deep.
    async fn misplacement(&self) -> Result<Option<&'static str>>;
}

impl FleetDestination for Fleet {
    async fn misplacement(&self) -> Result<Option<&'static str>> {
        if self.is_inside_dataset().await {
            return Ok(Some(
                "HOLLOWCAST_FLEET names a dataset, but must name the bucket or folder above it; remove the last part of its URL",
            ));
        }
        let is_mirror = self.home.is_web()
            || Marker::read(&self.home).await?.is_some_and(|marker| marker.role != Role::Promoted);
        Ok(is_mirror.then_some(
            "rollouts read no reports in a mirror; set HOLLOWCAST_FLEET to the store in which the controller reads them",
        ))
    }
}

async fn stated_url(dataset: &Dataset) -> Option<String> {
    if dataset.is_web() {
        return None;
    }
    let bytes = dataset.find(&ObjectName::ControllerHint, ASSESSMENT_LIMIT).await.ok()??;
    let message = read_message(&bytes, ASSESSMENT_LIMIT as usize).ok()?;
    let root = message.get_root::<assessment::Reader<'_>>().ok()?;
    let age =
        dataset.environment().clock.now().duration_since(time_of(root.get_at_ms())?).unwrap_or_default();
    let url = root.get_reports_url().ok()?.to_str().ok()?;
    (age <= ASSESSMENT_LIFETIME && !url.is_empty())
        .then(|| if url == OWN { dataset.url() } else { url.to_owned() })
}
