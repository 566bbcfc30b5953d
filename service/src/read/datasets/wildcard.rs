//! Adds and retires the datasets below a `/*`.
//!
//! A restart changes nothing: the state directory tells which datasets the host has served, and which it has retired.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, SystemTime};

use futures::{StreamExt, stream};
use hollowcast::internal::mirror::SourceNote;
use hollowcast::internal::tasks::log_fields::with_dataset;
use hollowcast::{Dataset, Error, ErrorKind, Store};
use hollowcast_runtime::discovery::{Discovery, Listing};
use tokio::time::{sleep, timeout};

use super::{Searches, Shared, Source};
use crate::read::Followed;

/// If the first search fails or takes longer, the datasets of the state directory are served.
const FIRST_SEARCH: Duration = Duration::from_secs(5);
/// The largest number of concurrent requests.
const REQUESTS: usize = 16;

/// Follows a [`Source::All`].
pub(super) struct Wildcard {
    shared: Weak<Shared>,
    store: Store,
    discovery: Discovery,
    searches: Arc<Mutex<Searches>>,
    is_listed: bool,
    /// The datasets of the state directory that are not followed yet.
    recorded: Vec<Dataset>,
    /// The retired datasets that the state directory does not know to be retired yet.
    unrecorded_retirements: Vec<Dataset>,
    /// The datasets that cannot be served, so that each is logged once.
    refused: BTreeSet<String>,
}

impl Wildcard {
    pub(super) fn new(shared: &Arc<Shared>, store: &Store, searches: &Arc<Mutex<Searches>>) -> Self {
        Self {
            shared: Arc::downgrade(shared),
            store: store.clone(),
            discovery: Discovery::new(store.clone(), shared.refresh.retire_after),
            searches: Arc::clone(searches),
            is_listed: false,
            recorded: Vec::new(),
            unrecorded_retirements: Vec::new(),
            refused: BTreeSet::new(),
        }
    }

    /// Searches the store until the service ends.
    pub(super) async fn follow(&mut self) {
        self.read_recorded();
        if matches!(timeout(FIRST_SEARCH, self.search()).await, Ok(Ok(()))) {
            self.after_search().await;
        } else {
            self.searches().note_failure();
            self.start_without_listing();
        }
        loop {
            if let Err(error) = self.search().await {
                self.searches().note_failure();
                tracing::warn!(%error, "new datasets cannot be looked for");
            }
            self.after_search().await;
        }
    }

    /// Reads the notes of the datasets that may soon make the service unready, and waits until the next search is due.
    async fn after_search(&self) {
        let notes = stream::iter(self.unconfirmed()).for_each_concurrent(REQUESTS, read_source_note);
        tokio::join!(notes, sleep(self.discovery.pause()));
    }

    /// Returns the datasets that have not been confirmed within half of `ready.max_unconfirmed`.
    fn unconfirmed(&self) -> Vec<Arc<Followed>> {
        let Some(shared) = self.shared.upgrade() else { return Vec::new() };
        let Some(limit) = shared.refresh.max_unconfirmed else { return Vec::new() };
        let mut datasets: Vec<_> = shared.followed.load().values().cloned().collect();
        datasets.retain(|followed| {
            let age = followed.status().confirmed_at.map(|at| at.0.elapsed().unwrap_or_default());
            let dataset = followed.dataset();
            self.discovery.knows(dataset)
                && !shared.is_named(dataset)
                && age.is_none_or(|age| age > limit / 2)
        });
        datasets
    }

    async fn search(&mut self) -> hollowcast::Result<()> {
        let shared = &self.shared;
        let is_healthy = |dataset: &Dataset| {
            let followed = shared.upgrade().and_then(|shared| shared.find(dataset));
            followed.is_some_and(|followed| followed.status().problem.is_none() && !followed.is_missing())
        };
        let listing = self.discovery.search(is_healthy).await?;
        let Some(shared) = shared.upgrade() else { return Ok(()) };
        let is_usable = self.is_listed || failures(&listing).next().is_none();
        self.record_retirements(&shared, &listing);
        if is_usable {
            self.add_recorded(&shared, &listing);
            self.add(&shared, &listing.present);
            self.end_start(&shared);
            let unreadable = failures(&listing).map(|(folder, _)| folder.name().to_owned()).collect();
            self.searches().note_listing(unreadable);
        }
        self.retire(&shared, &listing);
        let mut errors = listing.unreadable.into_iter().map(|(_, error)| error);
        errors.find(may_hide_dataset).map_or(Ok(()), Err)
    }

    /// Makes the datasets of the state directory known, so that they are missing, and not absent, if a listing lacks them.
    fn read_recorded(&mut self) {
        let Some(shared) = self.shared.upgrade() else { return };
        let Some(directory) = shared.memory.state_directory() else { return };
        self.recorded = directory.datasets_in(&self.store);
        for dataset in &self.recorded {
            self.discovery.remember(dataset);
        }
    }

    fn start_without_listing(&mut self) {
        let Some(shared) = self.shared.upgrade() else { return };
        let recorded = std::mem::take(&mut self.recorded);
        if !recorded.is_empty() {
            self.add(&shared, &recorded);
            self.end_start(&shared);
        }
    }

    /// Adds the recorded datasets that the first listing does not show. The start does not wait for them.
    fn add_recorded(&mut self, shared: &Shared, listing: &Listing) {
        let mut unseen = std::mem::take(&mut self.recorded);
        unseen.retain(|dataset| listing.present.iter().all(|present| present.name() != dataset.name()));
        self.add(shared, &unseen);
        // Those that are missing from the store get their mark with a warning.
        let unreadable = unseen.iter().filter(|dataset| {
            !shared.is_named(dataset) && !listing.missing.iter().any(|name| name == dataset.name())
        });
        unreadable.filter_map(|dataset| shared.find(dataset)).for_each(|followed| followed.set_missing(true));
    }

    fn add(&mut self, shared: &Shared, datasets: &[Dataset]) {
        for dataset in datasets.iter().filter(|dataset| self.discovery.knows(dataset)) {
            if shared.find(dataset).is_none()
                && let Err(error) = shared.add(dataset)
                && self.refused.insert(dataset.url())
            {
                with_dataset(dataset.name(), || {
                    tracing::warn!(%error, "a dataset is left out");
                });
            }
        }
    }

    /// Tells the service that the datasets which existed at its start are followed.
    fn end_start(&mut self, shared: &Shared) {
        if !std::mem::replace(&mut self.is_listed, true) {
            shared.unlisted.fetch_sub(1, Ordering::Release);
        }
    }

    /// Writes new retirements to the state directory, and tries again those that could not be written.
    fn record_retirements(&mut self, shared: &Shared, listing: &Listing) {
        let Some(directory) = shared.memory.state_directory() else { return };
        let retired = listing.retired.iter().filter_map(|name| self.store.dataset(name).ok());
        self.unrecorded_retirements.extend(retired);
        self.unrecorded_retirements.retain(|dataset| !self.discovery.knows(dataset));
        self.unrecorded_retirements.retain(|dataset| {
            let Err(error) = directory.note_retired(dataset) else { return false };
            with_dataset(dataset.name(), || {
                tracing::warn!(%error, "the state directory cannot record that {} is retired", dataset.name());
            });
            true
        });
    }

    fn searches(&self) -> MutexGuard<'_, Searches> {
        self.searches.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn retire(&self, shared: &Shared, listing: &Listing) {
        let unnamed = |name: &String| {
            shared.find(&self.store.dataset(name).ok().filter(|dataset| !shared.is_named(dataset))?)
        };
        for followed in listing.missing.iter().filter_map(unnamed).filter(|followed| !followed.is_missing()) {
            followed.set_missing(true);
            with_dataset(followed.name(), || {
                tracing::warn!(
                    "{} is missing from the store, and stays in service until it is retired",
                    followed.name()
                );
            });
        }
        for followed in listing.retired.iter().filter_map(unnamed) {
            shared.remove(&followed);
            with_dataset(followed.name(), || {
                tracing::warn!(
                    "{} is retired, and is served again if it reappears in the store",
                    followed.name()
                );
            });
        }
    }
}

/// Folders without access belong to others. Any other failure may hide a dataset that the start must wait for.
fn may_hide_dataset(error: &Error) -> bool {
    error.kind() != ErrorKind::Invalid
}

fn failures(listing: &Listing) -> impl Iterator<Item = &(Dataset, Error)> {
    listing.unreadable.iter().filter(|(_, error)| may_hide_dataset(error))
}

async fn read_source_note(followed: Arc<Followed>) {
    let name = followed.name();
    match SourceNote::read(followed.dataset()).await {
        Ok(note) => {
            let missing_at = note.and_then(|note| note.missing_at);
            if followed.source_missing_at.swap(missing_at.map(Arc::new)).is_none() && missing_at.is_some() {
                with_dataset(name, || {
                    tracing::warn!(
                        "{name} is missing from the source of its mirror; the copy stays in service"
                    );
                });
            }
        }
        // The refreshes of the dataset report a failing store.
        Err(error) => tracing::debug!(%error, "cannot tell whether the source of {name} was deleted"),
    }
}

impl Shared {
    fn find(&self, dataset: &Dataset) -> Option<Arc<Followed>> {
        self.followed
            .load()
            .get(dataset.name())
            .filter(|known| known.dataset().url() == dataset.url())
            .cloned()
    }

    pub(super) fn is_named(&self, dataset: &Dataset) -> bool {
        self.options
            .sources
            .iter()
            .any(|source| matches!(source, Source::Dataset(named) if named.url() == dataset.url()))
    }

    fn remove(&self, retired: &Followed) {
        // This lock orders all changes of the map.
        let mut tasks = self.tasks.lock().unwrap_or_else(PoisonError::into_inner);
        while tasks.try_join_next().is_some() {}
        let mut followed = BTreeMap::clone(&self.followed.load());
        followed.remove(retired.name());
        self.retired().insert(retired.name().to_owned(), SystemTime::now());
        self.followed.store(Arc::new(followed));
        self.older.forget(retired.name(), ..);
        retired.retirement.cancel();
    }
}
