//! Shows wrong credentials of a standby before it has to take over.

use std::sync::Arc;

use hollowcast::Dataset;
use hollowcast::identifiers::Attempt;
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::{ObjectKind, ObjectName};
use hollowcast::internal::tasks;
use hollowcast::store::StoreError;
use parking_lot::Mutex;
use tokio_util::task::AbortOnDropHandle;

use super::Outage;

/// The name is fixed, so that at most one such object stays if it cannot be deleted.
const PROBE: ObjectName = ObjectName::Probe(Attempt(0));

/// Knows whether an instance can read and write its store. It concerns only readiness, and delays no takeover. Clones share the result.
#[derive(Clone, Default)]
pub(crate) struct StoreRights(Arc<Mutex<Option<String>>>);

impl StoreRights {
    /// Tries the rights until they are proven, or until the handle is dropped.
    pub(crate) fn try_on(&self, dataset: &Dataset) -> AbortOnDropHandle<()> {
        *self.0.lock() = Some(format!("the permissions on {dataset} are being tested"));
        tasks::spawn("store rights", (self.clone(), dataset.clone()), |(rights, dataset)| {
            Box::pin(async move {
                let mut outage = Outage::new("testing the permissions on the store", dataset);
                while let Err(error) = attempt(dataset).await {
                    match &mut *rights.0.lock() {
                        Some(obstacle) => *obstacle = error.to_string(),
                        None => return,
                    }
                    tokio::time::sleep(outage.fails(&error)).await;
                }
                outage.ends();
                rights.are_proven();
            })
        })
    }

    /// Notes that the instance has written to the store, for example its claim.
    pub(crate) fn are_proven(&self) {
        *self.0.lock() = None;
    }

    /// Returns the reason why the instance is not ready.
    #[must_use]
    pub(crate) fn obstacle(&self) -> Option<String> {
        self.0.lock().clone()
    }
}

async fn attempt(dataset: &Dataset) -> Result<(), StoreError> {
    dataset.list(ObjectKind::Probe, None).await?;
    dataset.find(&PROBE, 0).await?;
    dataset.put(&PROBE, "").await?;
    // Only retention needs this right, and reports its absence.
    let _ = dataset.delete(&PROBE).await;
    Ok(())
}
