//! Finds the datasets of a URL that ends in `/*`, and notices when one of them is deleted.

use std::collections::BTreeMap;
use std::time::Duration;

use futures::{StreamExt, stream};
use hollowcast::internal::prelude::*;
use hollowcast::{Dataset, Error, Result, Store};
use tokio::time::Instant;

/// The longest time between two searches.
const PAUSE: Duration = Duration::from_secs(30);
/// How long a dataset must be missing before it is retired, by default.
const RETIRE_AFTER: Duration = Duration::from_secs(300);
/// The largest number of concurrent requests.
const REQUESTS: usize = 16;

/// Keeps track of the datasets in a store.
///
/// A dataset is a folder with a log. Other objects do not count, because consumers write their reports again after a deletion.
pub struct Discovery {
    store: Store,
    retire_after: Duration,
    /// The datasets that were found and are not retired, each with the time since which it has been missing beside others.
    known: BTreeMap<String, Option<Instant>>,
}

/// The result of a search. Each list is sorted by name.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Listing {
    /// The datasets that exist.
    pub present: Vec<Dataset>,
    /// Folders that could not be listed, and may be datasets.
    pub unreadable: Vec<(Dataset, Error)>,
    /// Folders that are no datasets, or have lost their log.
    pub without_log: Vec<Dataset>,
    /// Known datasets that have vanished, and are not retired yet.
    pub missing: Vec<String>,
    /// The datasets that this search has retired.
    pub retired: Vec<String>,
}

impl Listing {
    /// Returns the datasets that exist or may exist.
    pub fn candidates(&self) -> impl Iterator<Item = &Dataset> {
        self.present.iter().chain(self.unreadable.iter().map(|(folder, _)| folder))
    }
}

impl Discovery {
    /// Prepares to search `store`.
    #[must_use]
    pub fn new(store: Store, retire_after: Option<Duration>) -> Self {
        Self { store, retire_after: retire_after.unwrap_or(RETIRE_AFTER), known: BTreeMap::new() }
    }

    /// Returns the time to wait between two searches, so that a retirement takes several of them.
    #[must_use]
    pub fn pause(&self) -> Duration {
        PAUSE.min(self.retire_after / 4)
    }

    /// Adds a dataset that is known from elsewhere, so that it can be retired.
    pub fn remember(&mut self, dataset: &Dataset) {
        self.known.insert(dataset.name().to_owned(), None);
    }

    /// Tells whether the dataset was found and is not retired.
    #[must_use]
    pub fn knows(&self, dataset: &Dataset) -> bool {
        self.known.contains_key(dataset.name())
    }

    /// Lists the store. A dataset that `is_healthy`, because the caller has just read its log, costs no further request.
    ///
    /// # Errors
    /// The store cannot be listed. Like a listing without datasets, that restarts the time until a retirement.
    pub async fn search(&mut self, is_healthy: impl Fn(&Dataset) -> bool) -> Result<Listing> {
        let mut missing = self.known.clone();
        self.known.values_mut().for_each(|since| *since = None);
        let mut listing = list(&self.store, is_healthy).await?;
        for dataset in listing.candidates() {
            missing.remove(dataset.name());
            self.remember(dataset);
        }
        // The caller may not have noticed yet that its healthy datasets are gone too.
        let has_others = !missing.is_empty() && any_exists(&listing.present).await;
        for (name, since) in missing {
            let since = has_others.then(|| since.unwrap_or_else(Instant::now));
            if since.is_some_and(|since| since.elapsed() >= self.retire_after) {
                self.known.remove(&name);
                listing.retired.push(name);
            } else {
                self.known.insert(name.clone(), since);
                listing.missing.push(name);
            }
        }
        Ok(listing)
    }
}

async fn list(store: &Store, is_healthy: impl Fn(&Dataset) -> bool) -> Result<Listing> {
    let mut checks = Vec::new();
    for folder in store.folders().await? {
        let is_healthy = is_healthy(&folder);
        checks.push(async move { (if is_healthy { Ok(true) } else { folder.exists().await }, folder) });
    }
    let mut listing = Listing::default();
    for (exists, folder) in stream::iter(checks).buffered(REQUESTS).collect::<Vec<_>>().await {
        match exists {
            Ok(true) => listing.present.push(folder),
            Ok(false) => listing.without_log.push(folder),
            Err(error) => listing.unreadable.push((folder, error.into())),
        }
    }
    Ok(listing)
}

async fn any_exists(datasets: &[Dataset]) -> bool {
    for dataset in datasets {
        if matches!(dataset.exists().await, Ok(true)) {
            return true;
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::*;

    fn create(dataset: &Path) {
        fs::create_dir_all(dataset.join("log")).unwrap();
        fs::write(dataset.join("log/00000000000000000001"), "entry").unwrap();
    }

    /// Finds `old` and `prices`, and then deletes the log of `old`.
    async fn with_deleted_log(data: &Path) -> Discovery {
        create(&data.join("old"));
        create(&data.join("prices"));
        let mut discovery = Discovery::new(Store::local(data).unwrap(), None);
        assert_eq!(discovery.search(|_| false).await.unwrap().present.len(), 2);
        fs::rename(data.join("old/log"), data.join("old/fleet")).unwrap();
        assert_eq!(after(0, &mut discovery).await.missing, ["old"]);
        discovery
    }

    async fn after(seconds: u64, discovery: &mut Discovery) -> Listing {
        tokio::time::advance(Duration::from_secs(seconds)).await;
        discovery.search(|dataset| dataset.name() == "prices").await.unwrap_or_default()
    }

    #[tokio::test(start_paused = true)]
    async fn the_log_of_a_healthy_dataset_is_not_listed() {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir(folder.path().join("prices")).unwrap();
        let mut discovery = Discovery::new(Store::local(folder.path()).unwrap(), None);
        assert_eq!(discovery.search(|_| false).await.unwrap().present.len(), 0);
        assert_eq!(discovery.search(|_| true).await.unwrap().present.len(), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn a_dataset_without_a_log_is_retired_after_five_minutes_and_can_return() {
        let folder = tempfile::tempdir().unwrap();
        let mut discovery = with_deleted_log(folder.path()).await;
        assert_eq!(after(299, &mut discovery).await.missing, ["old"]);
        assert_eq!(after(1, &mut discovery).await.retired, ["old"]);
        let later = after(300, &mut discovery).await;
        assert!(later.missing.is_empty() && later.retired.is_empty());
        create(&folder.path().join("old"));
        assert_eq!(after(0, &mut discovery).await.present.len(), 2);
    }

    #[tokio::test(start_paused = true)]
    async fn failed_and_empty_listings_restart_the_time() {
        for (place, fails) in
            [("data", true), ("data", false), ("data/prices/log", false), ("data/old/log", true)]
        {
            let folder = tempfile::tempdir().unwrap();
            let mut discovery = with_deleted_log(&folder.path().join("data")).await;
            let (path, aside) = (folder.path().join(place), folder.path().join("aside"));
            fs::create_dir_all(&path).unwrap();
            fs::rename(&path, &aside).unwrap();
            fs::create_dir(&path).unwrap();
            if fails {
                // A control character in a name fails the listing without retries.
                fs::write(path.join("\u{1}"), "").unwrap();
            }
            for _ in 0..2 {
                assert!(after(600, &mut discovery).await.retired.is_empty(), "{place}");
            }
            fs::remove_dir_all(&path).unwrap();
            fs::rename(&aside, &path).unwrap();
            assert_eq!(after(600, &mut discovery).await.missing, ["old"], "{place}");
            assert_eq!(after(300, &mut discovery).await.retired, ["old"], "{place}");
        }
    }
}
