//! Whether the read service can take requests.
//!
//! All instances see the same store, so they would leave service at once. Therefore a store that does not answer is no obstacle by itself, and neither is
//! a dataset that appears after the start, or one that vanishes below a `/*`, or from the source of its mirror, while others remain.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use tokio_util::sync::CancellationToken;

use crate::http::{Grant, Right};
use crate::read::answers::DatasetStatus;
use crate::read::{Datasets, Followed};

/// Judges the datasets for `/readyz`.
pub(super) struct Readiness {
    datasets: Datasets,
    max_unconfirmed: Option<Duration>,
    /// The start also waits for damaged datasets below a `/*`.
    all_datasets: bool,
    has_started: AtomicBool,
    shutdown: CancellationToken,
}

impl Readiness {
    pub(super) fn new(
        datasets: Datasets,
        max_unconfirmed: Option<Duration>,
        all_datasets: bool,
        shutdown: CancellationToken,
    ) -> Self {
        Self { datasets, max_unconfirmed, all_datasets, has_started: AtomicBool::new(false), shutdown }
    }

    /// Returns the reasons why the service should get no requests.
    ///
    /// An error can quote the keys of records, so it is left out unless `grant` has all rights to its dataset.
    pub(super) fn obstacles(&self, grant: Option<&Grant>) -> Vec<String> {
        if self.shutdown.is_cancelled() {
            return vec!["the service is shutting down".to_owned()];
        }
        // Read first, so that the names include all that a finished search has found.
        let is_searching = self.datasets.is_searching();
        let names = self.datasets.names();
        let mut datasets: Vec<_> = names.iter().filter_map(|name| self.datasets.get(name)).collect();
        if datasets.iter().any(|dataset| !dataset.is_missing() && dataset.state().is_some()) {
            datasets.retain(|dataset| !dataset.is_missing());
        }
        let statuses: Vec<_> = datasets.iter().map(|dataset| dataset.status()).collect();
        if !self.has_started.load(Ordering::Relaxed) {
            let awaited: Vec<_> = statuses.iter().filter_map(|status| self.awaited(status, grant)).collect();
            if !awaited.is_empty() {
                return awaited;
            }
            if statuses.iter().all(|status| status.current.is_none()) {
                return vec!["no dataset with a version has been found yet".to_owned()];
            }
            if self.all_datasets && is_searching {
                return vec!["the datasets below a /* have not been listed yet".to_owned()];
            }
            self.has_started.store(true, Ordering::Relaxed);
        }
        let mut judged: Vec<_> = datasets.iter().zip(&statuses).collect();
        if judged
            .iter()
            .any(|(dataset, status)| status.current.is_some() && !self.lacks_source(dataset, status))
        {
            judged.retain(|(dataset, status)| !self.lacks_source(dataset, status));
        }
        judged.into_iter().filter_map(|(_, status)| self.unconfirmed(status)).collect()
    }

    /// Tells whether a mirror process has found the source missing, within the limit and after the last confirmation.
    fn lacks_source(&self, dataset: &Followed, status: &DatasetStatus) -> bool {
        dataset.source_missing_at.load_full().zip(self.max_unconfirmed).is_some_and(|(at, limit)| {
            at.elapsed().unwrap_or_default() <= limit && status.confirmed_at.is_some_and(|last| last.0 < *at)
        })
    }

    /// Says why the start waits for a dataset. It waits for an empty or damaged one only if the configuration asks for that.
    fn awaited(&self, status: &DatasetStatus, grant: Option<&Grant>) -> Option<String> {
        let is_named = self.datasets.sources().contains(&status.url);
        let reason = match &status.problem {
            _ if status.current.is_some() => return None,
            Some(problem) if problem.is_empty && !is_named => return None,
            Some(problem) if problem.is_damaged && !is_named && !self.all_datasets => return None,
            Some(problem) if grant.and_then(|grant| grant.right_to(&status.name)) == Some(Right::History) => {
                &problem.message
            }
            Some(_) => "the log of the service has the reason",
            None => "the first version is being loaded",
        };
        Some(format!("{} has no version: {reason}", status.name))
    }

    fn unconfirmed(&self, status: &DatasetStatus) -> Option<String> {
        let age = status.confirmed_at?.0.elapsed().ok()?;
        (age > self.max_unconfirmed?).then(|| {
            let age = humantime::format_duration(Duration::from_secs(age.as_secs()));
            format!("{} was confirmed {age} ago, which is longer than ready.max_unconfirmed", status.name)
        })
    }
}

#[cfg(test)]
mod tests {
    use hollowcast::Store;
    use hollowcast_measure::dataset::Setup;
    use hollowcast_measure::generator::{Flat, Movie};

    use super::*;
    use crate::read::{Options, RefreshTable, Source};
    use crate::waiting::until;

    #[tokio::test(flavor = "multi_thread")]
    async fn a_vanished_dataset_is_no_obstacle_while_others_remain() -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        Setup::<Movie>::new(10, folder.path(), 1).await?.full().await?;
        Setup::<Flat>::new(10, folder.path(), 1).await?.full().await?;
        // Each is the only dataset below its `/*`, so neither is ever retired.
        let [store, other] = ["store", "other"].map(|name| folder.path().join(name));
        std::fs::create_dir(&other)?;
        std::fs::rename(store.join("flats"), other.join("flats"))?;
        let sources = vec![Source::All(Store::open(&store, &[])?), Source::All(Store::open(&other, &[])?)];
        let options =
            Options { sources, state_directory: Some(folder.path().join("state")), ..Options::default() };
        let refresh =
            RefreshTable { retire_after: Some(Duration::from_millis(100)), ..RefreshTable::default() };
        let datasets = Datasets::start_filtered(options, [].into(), Vec::new(), refresh)?;
        let readiness = Readiness::new(datasets, Some(Duration::ZERO), false, CancellationToken::new());
        let blames =
            |name: &str| readiness.obstacles(None).concat().contains(&format!("{name} was confirmed"));
        until(|| blames("flats") && blames("movies")).await;
        std::fs::remove_dir_all(other)?;
        until(|| !blames("flats") && blames("movies")).await;
        std::fs::rename(store, folder.path().join("lost"))?;
        until(|| blames("flats") && blames("movies")).await;
        Ok(())
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn a_dataset_without_a_version_is_awaited_only_if_it_is_named() -> anyhow::Result<()> {
        let folder = tempfile::tempdir()?;
        let mut movies = Setup::<Movie>::new(10, folder.path(), 1).await?;
        movies.full().await?;
        let flats = Setup::<Flat>::new(10, folder.path(), 1).await?;
        let all = vec![Source::All(Store::open(folder.path().join("store"), &[])?)];
        let named = vec![Source::Dataset(movies.dataset), Source::Dataset(flats.dataset)];
        for (sources, obstacles) in [(all, 0), (named, 1)] {
            let state_directory = Some(folder.path().join("state"));
            let datasets = Datasets::start(Options { sources, state_directory, ..Options::default() })?;
            let settled = || datasets.get("movies")?.state().and(datasets.get("flats")?.status().problem);
            until(|| settled().is_some()).await;
            assert_eq!(
                Readiness::new(datasets, None, false, CancellationToken::new()).obstacles(None).len(),
                obstacles
            );
        }
        Ok(())
    }
}
