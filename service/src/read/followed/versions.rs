//! Finds the versions that readers ask for, and loads older ones.

use std::sync::{Arc, PoisonError, Weak};
use std::time::Duration;

use hollowcast::identifiers::DatasetId;
use hollowcast::loader::{Chain, LoadError, Loaded};
use hollowcast::log::LogEntry;
use hollowcast::schema::TypeFilter;
use hollowcast::{Consumer, ErrorKind, State, Version};
use tokio::sync::Semaphore;

use super::Followed;
use crate::read::prepared::Prepared;
use crate::read::{ReadError, View};

/// The longest wait for a write, which is half of the default time for a request.
const LONGEST_WAIT: Duration = Duration::from_secs(5);
/// By default, half of the requests may wait. While a producer is down, they would otherwise take all places.
static WAITS: Semaphore = Semaphore::const_new(256);

impl Followed {
    /// Returns the current version as soon as it contains the write at `position`.
    pub(crate) async fn at_least(&self, position: &str) -> Result<View, ReadError> {
        let consumer = self.consumer.get().ok_or_else(|| self.not_loaded())?;
        let place = WAITS.try_acquire();
        let limit = if place.is_ok() { LONGEST_WAIT } else { Duration::ZERO };
        consumer.wait_for_position_within(position, limit).await.map_err(|error| match error.kind() {
            ErrorKind::Unavailable if place.is_err() => ReadError::TooManyWaits,
            ErrorKind::Unavailable => ReadError::NotArrived(error.to_string()),
            ErrorKind::Conflict => ReadError::Held(error.to_string()),
            _ => error.into(),
        })?;
        // The consumer wakes its waiters before it tells its listeners.
        self.show();
        self.current()
    }

    /// Returns a version, which is loaded if it is not in memory; `None` for the current one.
    ///
    /// # Errors
    /// [`ReadError::TooManyVersions`] if two older versions are in use already; [`ReadError::UnknownVersion`], [`ReadError::Unavailable`].
    pub async fn at(&self, version: Option<u64>) -> Result<View, ReadError> {
        let current = self.current()?;
        let Some(version) = version.filter(|version| *version != current.version()) else {
            return Ok(current);
        };
        self.refuse_deleted(version)?;
        let [lease] = self.older.lease(self.name(), [version])?;
        lease.view(Box::pin(self.load(version, &current))).await
    }

    /// Fails if retention has deleted `version`, which may still be in memory.
    fn refuse_deleted(&self, version: u64) -> Result<(), ReadError> {
        let entry = self.consumer.get().and_then(Consumer::entry);
        entry
            .filter(|entry| version < entry.floor.0)
            .map_or(Ok(()), |entry| Err(self.unknown_version(version, &entry)))
    }

    fn unknown_version(&self, version: u64, entry: &LogEntry) -> ReadError {
        let (oldest, newest) = (entry.oldest_version().0, entry.latest_version().0);
        ReadError::UnknownVersion { dataset: self.name().to_owned(), version, oldest, newest }
    }

    /// Loads another version than the current one.
    async fn load(&self, version: u64, current: &View) -> Result<Prepared, ReadError> {
        let current = &current.version;
        if let Some(state) = self.replaced(version, current.state.dataset()) {
            return Ok(Prepared::new(state, Some(current), &self.revisions));
        }
        let chain = Chain::open(&self.dataset).await?;
        let (oldest, newest) = (chain.entry().oldest_version().0, chain.entry().latest_version().0);
        if version < oldest || version > newest {
            return Err(self.unknown_version(version, chain.entry()));
        }
        // Without this reference, the version is loaded from a snapshot. In a log that was replaced, it would name other content.
        let followed = self.consumer.get().and_then(Consumer::entry);
        let is_confirmed = followed.is_some_and(|followed| chain.entry().builds_on(followed.nonce))
            && self.problem.lock().unwrap_or_else(PoisonError::into_inner).is_none();
        let reference = chain.find(Some(current.state.version())).await.ok().filter(|_| is_confirmed);
        let from = reference.map(|reference| Loaded {
            state: Arc::clone(&current.state),
            reference,
            manifest: None,
        });
        let loaded = match self.loader.load(&chain, Some(Version(version)), from.as_ref()).await {
            Err(error) if matches!(error.downcast_ref(), Some(LoadError::NoPartSums { .. })) => {
                Box::pin(self.load_whole_types(&chain, Version(version))).await?
            }
            loaded => loaded?,
        };
        Ok(Prepared::new(loaded.state, Some(current), &self.revisions))
    }

    /// Loads a version without its partial types, for one that was published without the fingerprints of their parts.
    async fn load_whole_types(&self, chain: &Chain, version: Version) -> hollowcast::Result<Loaded> {
        let manifest = self.loader.manifest(chain.entry().dataset, &chain.find(Some(version)).await?).await?;
        let names = manifest.types.iter().map(|summary| &summary.name);
        let whole = TypeFilter::only(names.filter(|name| self.loader.filter().part_of(name).is_none()));
        self.loader.clone().with_types(whole).load(chain, Some(version), None).await
    }

    /// Forgets all versions but the current one, because their numbers may stand for other content.
    pub(super) fn forget_others(&self) {
        self.replaced.lock().unwrap_or_else(PoisonError::into_inner).clear();
        self.older.forget(self.name(), ..);
    }

    /// Returns a state that the consumer still keeps.
    fn replaced(&self, version: u64, dataset: DatasetId) -> Option<Arc<State>> {
        let replaced = self.replaced.lock().unwrap_or_else(PoisonError::into_inner);
        let mut states = replaced.iter().filter_map(Weak::upgrade);
        states.find(|state| state.version().0 == version && state.dataset() == dataset)
    }

    /// Returns two versions, of which one is often the current one.
    pub(super) async fn pair(&self, from: u64, to: u64) -> Result<[View; 2], ReadError> {
        let current = self.current()?;
        if from == to || [from, to].contains(&current.version()) {
            return Ok([self.at(Some(from)).await?, self.at(Some(to)).await?]);
        }
        self.refuse_deleted(from.min(to))?;
        // Two comparisons that each hold one version would both fail, so both versions are reserved together.
        let [older, newer] = self.older.lease(self.name(), [from, to])?;
        let older = older.view(Box::pin(self.load(from, &current))).await?;
        Ok([older, newer.view(Box::pin(self.load(to, &current))).await?])
    }
}
