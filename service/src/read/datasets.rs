//! All datasets that the service follows.

mod searches;
mod wildcard;

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::SystemTime;

use arc_swap::ArcSwap;
use futures::future::join_all;
use hollowcast::announce::Bus;
use hollowcast::consumer::{Memory, RefreshListener, StateDirectoryOptions};
use hollowcast::environment::Environment;
use hollowcast::internal::cache::SegmentStore;
use hollowcast::internal::prelude::*;
use hollowcast::internal::state::DeclaredIndex;
use hollowcast::internal::tasks::log_fields::with_dataset;
use hollowcast::internal::tasks::supervise;
use hollowcast::schema::TypeFilter;
use hollowcast::state::IndexDefinition;
use hollowcast::{Dataset, Error, ErrorKind, Store};
use tokio::task::JoinSet;

use super::answers::{Event, EventKind};
use super::first_readings::FirstReadings;
use super::older::OlderVersions;
use super::{Followed, ReadError, RefreshTable};
use searches::Searches;
use wildcard::Wildcard;

/// Names that the service needs for itself.
const RESERVED: [&str; 5] = ["api", "assets", "healthz", "metrics", "readyz"];

/// Creates a listener for the refreshes of a dataset, such as the one that logs them.
pub type ListenerOf = Arc<dyn Fn(&Dataset) -> Arc<dyn RefreshListener> + Send + Sync>;

/// One or more datasets to follow.
#[derive(Clone, Debug)]
pub enum Source {
    /// A dataset, which may not exist yet.
    Dataset(Dataset),
    /// All datasets below a path, also those that appear later.
    All(Store),
}

impl Source {
    /// Opens the dataset at `url`, or all datasets below it if it ends in `/*`. Nothing is read yet.
    ///
    /// # Errors
    /// `Invalid` if the URL names no dataset or store, or for an unknown option.
    pub fn open(url: &str, store_options: &[(&str, &str)]) -> hollowcast::Result<Self> {
        match url.strip_suffix("/*") {
            Some(parent) => match Store::open(parent, store_options)? {
                store if store.is_web() => {
                    let advice = "a web server does not list its datasets; name each of them";
                    Err(Error::new(ErrorKind::Invalid, format!("{}/*: {advice}", store.url())))
                }
                store => Ok(Self::All(store)),
            },
            None => Ok(Self::Dataset(Dataset::open_with(url, store_options)?)),
        }
    }

    /// Fails if the trust file is broken, or does not list a dataset that is named.
    pub(crate) fn check_trust(&self) -> hollowcast::Result<()> {
        match self {
            Self::Dataset(dataset) => dataset.checks_signatures().map(drop),
            // Datasets that are found and not listed are only left out.
            Self::All(store) => match store.dataset("any")?.checks_signatures() {
                Err(error) if error.kind() != ErrorKind::Untrusted => Err(error),
                _ => Ok(()),
            },
        }
    }

    /// Returns the trust file of its datasets.
    pub(crate) fn trust_file(&self) -> Option<PathBuf> {
        let [trust, _] = match self {
            Self::Dataset(dataset) => dataset.signing_files(),
            Self::All(store) => store.dataset("any").ok()?.signing_files(),
        };
        trust
    }

    pub(crate) fn store(&self) -> &Store {
        match self {
            Self::Dataset(dataset) => dataset.store(),
            Self::All(store) => store,
        }
    }

    /// Returns the URL.
    #[must_use]
    pub fn url(&self) -> String {
        match self {
            Self::Dataset(dataset) => dataset.to_string(),
            Self::All(store) => format!("{}/*", store.url()),
        }
    }
}

/// The settings of [`Datasets::start`].
#[derive(Clone, Default)]
pub struct Options {
    /// The datasets.
    pub sources: Vec<Source>,
    /// The state directory of the host; `None` for the default one.
    pub state_directory: Option<PathBuf>,
    /// The part of the fleet that this service belongs to; empty for the default ring.
    pub ring: String,
    /// The name under which this service reports; empty for no reports.
    pub name: String,
    /// The bus that announces new versions; `None` to poll the store.
    pub bus: Option<Arc<dyn Bus>>,
    /// Indexes, each with the name of its dataset.
    pub indexes: Vec<(String, IndexDefinition)>,
    /// Create the listeners of each dataset. They are called after readers see the new version.
    pub listeners: Vec<ListenerOf>,
}

/// All datasets that the service follows. Cheap to clone. Following ends when the last clone is dropped.
#[derive(Clone)]
pub struct Datasets(Arc<Shared>);

struct Shared {
    options: Options,
    /// The filters of the datasets that have partial types.
    filters: BTreeMap<String, TypeFilter>,
    /// All indexes, each with the name of its dataset.
    indexes: Vec<(String, DeclaredIndex)>,
    refresh: RefreshTable,
    memory: SegmentStore,
    followed: ArcSwap<BTreeMap<String, Arc<Followed>>>,
    /// When each dataset was retired.
    retired: Mutex<BTreeMap<String, SystemTime>>,
    older: Arc<OlderVersions>,
    first_readings: Arc<FirstReadings>,
    /// The number of [`Source::All`] whose datasets neither the store nor the state directory has named yet.
    unlisted: AtomicUsize,
    /// One for each [`Source::All`], in their order.
    searches: Vec<Arc<Mutex<Searches>>>,
    /// Follow the datasets and look for new ones.
    tasks: Mutex<JoinSet<()>>,
}

impl Datasets {
    /// Starts to follow all datasets. They load in the background, independently of each other.
    ///
    /// Datasets that appear later below a [`Source::All`] are added within half a minute. One that is deleted there is retired after five
    /// minutes, unless it is the last one. Until then it is served, also after a restart. A dataset that is named stays in service.
    ///
    /// # Errors
    /// `Invalid` if two datasets have the same name, the service needs the name itself, or the state directory cannot be used.
    ///
    /// # Panics
    /// Panics outside of a Tokio runtime.
    pub fn start(options: Options) -> hollowcast::Result<Self> {
        Self::start_filtered(options, BTreeMap::new(), Vec::new(), RefreshTable::default())
    }

    /// As [`Datasets::start`], with a filter for each dataset that has partial types, further indexes, and times for refreshes.
    pub(crate) fn start_filtered(
        options: Options,
        filters: BTreeMap<String, TypeFilter>,
        mut indexes: Vec<(String, DeclaredIndex)>,
        refresh: RefreshTable,
    ) -> hollowcast::Result<Self> {
        indexes.extend(
            options.indexes.iter().cloned().map(|(name, index)| (name, DeclaredIndex::Ordinary(index))),
        );
        let memory = options.memory().open(options.state_options()?, &Environment::system())?;
        for source in &options.sources {
            // With an invalid setting, each consumer would fail, and try again for ever.
            source.store().packs_rows()?;
        }
        let searches: Vec<_> =
            options.wildcards().map(|store| Arc::new(Mutex::new(Searches::new(store.clone())))).collect();
        let shared = Arc::new(Shared {
            unlisted: searches.len().into(),
            searches,
            options,
            filters,
            indexes,
            refresh,
            memory,
            followed: ArcSwap::default(),
            retired: Mutex::default(),
            older: Arc::default(),
            first_readings: Arc::default(),
            tasks: Mutex::default(),
        });
        for source in &shared.options.sources {
            if let Source::Dataset(dataset) = source {
                shared.add(dataset)?;
            }
        }
        for (store, searches) in shared.options.wildcards().zip(&shared.searches) {
            let state = Wildcard::new(&shared, store, searches);
            shared.spawn(supervise("dataset search", state, |wildcard| Box::pin(wildcard.follow())));
        }
        let older = Arc::clone(&shared.older);
        shared.spawn(supervise("older versions", older, |older| Box::pin(older.free_idle())));
        Ok(Self(shared))
    }

    /// Leaves the fleets of all datasets before the service ends.
    pub async fn leave(&self) {
        let followed = self.0.followed.load_full();
        join_all(followed.values().map(|followed| followed.leave())).await;
    }

    /// Returns the URLs that the service was started with.
    #[must_use]
    pub fn sources(&self) -> Vec<String> {
        self.0.options.sources.iter().map(Source::url).collect()
    }

    /// Returns the size of the state directory; `None` if it cannot be listed.
    #[must_use]
    pub(crate) fn state_directory_bytes(&self) -> Option<u64> {
        self.0.memory.state_directory()?.used_bytes().ok()
    }

    /// Tells whether datasets that existed at the start may still be missing.
    pub(crate) fn is_searching(&self) -> bool {
        self.0.unlisted.load(Ordering::Acquire) > 0
    }

    /// Tells whether the last search below any `/*` has failed; `None` without a `/*`.
    pub(crate) fn is_listing_failing(&self) -> Option<bool> {
        self.0.searches().map(|searches| searches.is_failing()).max()
    }

    /// Returns the error for a dataset that is not followed, unless it is known to be absent.
    pub(super) fn not_listed(&self, name: &str) -> Option<ReadError> {
        let directory = self.0.memory.state_directory();
        // A search may have added it since the caller looked.
        let may_exist = self.0.searches().any(|searches| searches.may_have_missed(name, directory))
            || self.get(name).is_some();
        may_exist.then(|| ReadError::NotLoaded {
            dataset: name.to_owned(),
            reason: "the store has not been listed yet, so the dataset may exist".to_owned(),
        })
    }

    /// Returns the names of the retired datasets, each with the time of its retirement.
    pub(crate) fn retired(&self) -> Vec<(String, SystemTime)> {
        self.0.retired().iter().map(|(name, at)| (name.clone(), *at)).collect()
    }

    /// Returns the names of all datasets, sorted.
    #[must_use]
    pub fn names(&self) -> Vec<String> {
        self.0.followed.load().keys().cloned().collect()
    }

    /// Returns the dataset called `name`.
    #[must_use]
    pub fn get(&self, name: &str) -> Option<Arc<Followed>> {
        self.0.followed.load().get(name).cloned()
    }

    /// Returns the dataset called `name`, or the error that tells which ones there are.
    ///
    /// # Errors
    /// [`ReadError::UnknownDataset`], or [`ReadError::NotLoaded`] until any dataset is found and each `/*` is listed.
    pub fn find(&self, name: &str) -> Result<Arc<Followed>, ReadError> {
        self.get(name).ok_or_else(|| {
            self.not_listed(name).unwrap_or_else(|| ReadError::no_dataset(name, &self.names()))
        })
    }

    /// Returns the newest events of all datasets with their names, newest first. Never waits for the store.
    #[must_use]
    pub fn events(&self, limit: usize) -> Vec<(String, Event)> {
        self.events_of(limit, |_| true)
    }

    /// As [`Datasets::events`], of the datasets whose names are `wanted`.
    pub(super) fn events_of(&self, limit: usize, wanted: impl Fn(&str) -> bool) -> Vec<(String, Event)> {
        let followed = self.0.followed.load();
        let of_one = |(name, followed): (&String, &Arc<Followed>)| {
            let (versions, events) = followed.past.newest(limit);
            let published = versions.into_iter().filter_map(|version| {
                Some(Event { at: version.created_at?, what: EventKind::Published(version) })
            });
            events.into_iter().chain(published).map(|event| (name.clone(), event)).collect::<Vec<_>>()
        };
        let mut events: Vec<_> = followed.iter().filter(|(name, _)| wanted(name)).flat_map(of_one).collect();
        events.sort_by_key(|(_, event)| std::cmp::Reverse(event.at));
        events.truncate(limit);
        events
    }
}

impl Options {
    pub(super) fn memory(&self) -> Memory {
        Memory::Mapped(self.state_directory.clone())
    }

    fn wildcards(&self) -> impl Iterator<Item = &Store> {
        self.sources.iter().filter_map(|source| match source {
            Source::All(store) => Some(store),
            Source::Dataset(_) => None,
        })
    }

    /// Returns the options with which the state directory is created. All sources of a configuration have the same.
    fn state_options(&self) -> hollowcast::Result<StateDirectoryOptions> {
        self.sources
            .first()
            .map_or_else(|| Ok(StateDirectoryOptions::default()), |source| source.store().state_options())
    }
}

impl Shared {
    /// Follows a dataset.
    fn add(&self, dataset: &Dataset) -> hollowcast::Result<()> {
        with_dataset(dataset.name(), || self.start_following(dataset))
    }

    fn start_following(&self, dataset: &Dataset) -> hollowcast::Result<()> {
        let mut tasks = self.tasks.lock().unwrap_or_else(PoisonError::into_inner);
        let name = dataset.name();
        if RESERVED.contains(&name) {
            let message = format!(
                "{dataset} cannot be served, because the service has its own page /{name}: use another name"
            );
            return Err(Error::new(ErrorKind::Invalid, message));
        }
        let mut followed = BTreeMap::clone(&self.followed.load());
        if let Some(other) = followed.get(name) {
            let message = format!(
                "{} and {dataset} have the same name, but each page shows one dataset: use another name, or another service",
                other.dataset()
            );
            return Err(Error::new(ErrorKind::Invalid, message));
        }
        let filter = self.filters.get(name).cloned().unwrap_or_default();
        let new = Followed::new(dataset.clone(), filter, &self.options, &self.older, &self.first_readings)?;
        let directory = self.memory.state_directory();
        let was_retired = self.retired().remove(name).is_some();
        if was_retired
            || !self.is_named(dataset) && directory.is_some_and(|directory| directory.is_retired(dataset))
        {
            new.wait_for_store();
        }
        let new = Arc::new(new);
        followed.insert(name.to_owned(), Arc::clone(&new));
        self.followed.store(Arc::new(followed));
        let indexes = self.indexes.iter().filter(|(of, _)| of == name).map(|(_, index)| index.clone());
        let indexes: Vec<_> = indexes.collect();
        let state = (new, self.options.clone(), indexes, self.refresh, directory.cloned());
        tasks.spawn(supervise("dataset", state, |(new, options, indexes, refresh, directory)| {
            Box::pin(async {
                let following = new.follow(options, indexes, *refresh, directory.as_ref());
                new.retirement.run_until_cancelled(Box::pin(following)).await;
                new.leave().await;
            })
        }));
        Ok(())
    }

    fn retired(&self) -> MutexGuard<'_, BTreeMap<String, SystemTime>> {
        self.retired.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn searches(&self) -> impl Iterator<Item = MutexGuard<'_, Searches>> {
        self.searches.iter().map(|searches| searches.lock().unwrap_or_else(PoisonError::into_inner))
    }

    fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        self.tasks.lock().unwrap_or_else(PoisonError::into_inner).spawn(task);
    }
}
