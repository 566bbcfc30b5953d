//! Renews the signature of an idle dataset, so that an alert can tell it from one whose new entries are withheld.

use std::time::Duration;

use hollowcast::identity::user_and_host;
use hollowcast::internal::prelude::*;
use hollowcast::internal::tasks;
use hollowcast::signing::Signer;
use hollowcast::{Dataset, Result};
use tokio_util::task::AbortOnDropHandle;

/// The age at which a signature is renewed.
const IDLE: Duration = Duration::from_hours(1);
/// The time between two looks at the age.
const PAUSE: Duration = Duration::from_mins(5);

/// Starts to renew the signature whenever it is an hour old, until the returned handle is dropped. An unsigned dataset costs no request.
pub fn begin(dataset: &Dataset) -> AbortOnDropHandle<()> {
    tasks::spawn("signature renewal", dataset.clone(), |dataset| {
        Box::pin(async move {
            let mut signer = Signer::new(dataset, user_and_host());
            loop {
                if let Err(error) = renew(&mut signer, dataset).await {
                    tracing::warn!("renewing the signature fails: {error}");
                }
                dataset.environment().clock.sleep(PAUSE).await;
            }
        })
    })
}

async fn renew(signer: &mut Signer, dataset: &Dataset) -> Result<()> {
    if dataset.signs()?
        && let Some(entry) = signer.renew_if_older(IDLE).await?
    {
        tracing::info!("renewed the signature with entry {}", entry.sequence);
    }
    Ok(())
}
