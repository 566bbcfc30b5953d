//! Keeps the files of this consumer's name in the state directory, and deletes those of old names.

use std::time::Duration;

use tokio::sync::Mutex;

use super::Shared;
use crate::cache::StateDirectory;
use crate::workers::{self, Registry};

/// The time between two renewals, and between two searches for old names.
const INTERVAL: Duration = Duration::from_hours(24);

/// A lock for each state directory. Of all consumers of the process, only its holder searches the directory.
static SEARCHES: Registry<Mutex<()>> = Registry::new();

impl Shared {
    pub(super) async fn keep_names_current(&self) {
        let Some(directory) = self.compactor.loader.segments().state_directory() else { return };
        self.renew_name().await;
        let renewals = async {
            loop {
                self.environment.clock.sleep(INTERVAL).await;
                self.renew_name().await;
            }
        };
        futures::future::join(renewals, self.keep_deleting_old_names(directory)).await;
    }

    async fn renew_name(&self) {
        if !self.identity.name.is_empty() || self.pinned.load().is_some() {
            let renewal = self.follower.lock().await.renewal_of_name();
            workers::run_blocking(renewal).await;
        }
    }

    async fn keep_deleting_old_names(&self, directory: &StateDirectory) {
        let search = SEARCHES.share(&directory.path().to_string_lossy(), Mutex::new(()));
        let _turn = search.lock().await;
        loop {
            let directory = directory.clone();
            workers::run_blocking(move || directory.delete_old_names()).await;
            self.environment.clock.sleep(INTERVAL).await;
        }
    }
}
