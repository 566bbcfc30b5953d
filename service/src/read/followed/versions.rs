//! Finds the versions that readers ask for, and loads older ones.

use std::sync::{Arc, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use hollowcast::internal::format::ManifestReference;
use hollowcast::internal::loader::{Chain, LoadError, Loaded, VersionLoader};
use hollowcast::internal::log::LogEntry;
use hollowcast::internal::prelude::*;
use hollowcast::schema::TypeFilter;
use hollowcast::{Consumer, ErrorKind, State, Version};
use tokio::sync::Semaphore;

use super::Followed;
use crate::read::lineage::Lineage;
use crate::read::prepared::Prepared;
use crate::read::{ReadError, View};

/// The longest wait for a write, which is half of the default time for a request.
const LONGEST_WAIT: Duration = Duration::from_secs(5);
/// By default, half of the requests may wait. While a producer is down, they would otherwise take all places.
static WAITS: Semaphore = Semaphore::const_new(256);

/// A version that a request has asked for, and the log entry in whose history it was found.
struct Wanted {
    manifest: ManifestReference,
    entry: Arc<LogEntry>,
}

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
        let Some(version) = version.filter(|version| !self.is_current(*version, &current)) else {
            return Ok(current);
        };
        let wanted = self.identify(version).await?;
        let [lease] = self.older.lease(self.name(), [wanted.manifest])?;
        lease.view(Box::pin(self.load(wanted, &current))).await
    }

    /// Tells whether `current` has the number `version`, unless the log has given that number to another version.
    pub(in crate::read) fn is_current(&self, version: u64, current: &View) -> bool {
        let is_served = |known: Wanted| current.state().manifest() == Some(known.manifest);
        version == current.version() && self.known(version).is_none_or(is_served)
    }

    /// Finds `version` in the log that the consumer has read last, if that needs no request.
    fn known(&self, version: u64) -> Option<Wanted> {
        // Taken first, so that the lineage sees the entries in their order.
        let mut lineage = self.lineage();
        let entry = self.consumer.get()?.entry()?;
        Some(Wanted { manifest: lineage.find(&entry, version)?, entry })
    }

    /// Remembers the manifest of the served version, so that its state can be found without the store when it is
    /// replaced.
    pub(super) fn note_served(&self, version: u64) {
        self.known(version);
    }

    /// Finds the manifest of a version. It asks the store, unless the version is known to be in memory.
    async fn identify(&self, version: u64) -> Result<Wanted, ReadError> {
        self.refuse_deleted(version)?;
        let is_in_memory = |known: &Wanted| {
            self.older.has(self.name(), known.manifest) || self.replaced(known.manifest).is_some()
        };
        match self.known(version).filter(is_in_memory) {
            Some(known) => Ok(known),
            None => Box::pin(self.find_in_store(version)).await,
        }
    }

    async fn find_in_store(&self, version: u64) -> Result<Wanted, ReadError> {
        let mut chain = Chain::open(&self.dataset).await?;
        let followed = self.consumer.get().and_then(Consumer::entry);
        // A web cache may still have a tail from before the history was replaced.
        if let Some(followed) = followed.as_deref()
            && self.dataset.is_web()
            && chain.entry().sequence < followed.sequence
        {
            chain = Chain::at(&self.dataset, followed.clone());
        }
        let entry = Arc::new(chain.entry().clone());
        if !(entry.oldest_version()..=entry.latest_version()).contains(&Version(version)) {
            return Err(self.unknown_version(version, &entry));
        }
        let manifest = chain.find(Some(Version(version))).await?;
        if let Some(followed) = followed
            && entry.builds_on(followed.nonce)
            && manifest.version <= followed.latest_version()
        {
            self.lineage().add(&followed, manifest);
        }
        Ok(Wanted { manifest, entry })
    }

    fn lineage(&self) -> MutexGuard<'_, Lineage> {
        self.lineage.lock().unwrap_or_else(PoisonError::into_inner)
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
    async fn load(&self, Wanted { manifest, entry }: Wanted, current: &View) -> Result<Prepared, ReadError> {
        let current = &current.version;
        if let Some(state) = self.replaced(manifest) {
            return Ok(Prepared::new(state, Some(current)));
        }
        // Without a start, the version is loaded from a snapshot. The current state may be of a log that was replaced.
        let followed = self.consumer.get().and_then(Consumer::entry);
        let is_confirmed = followed.is_some_and(|followed| entry.builds_on(followed.nonce))
            && self.problem.lock().unwrap_or_else(PoisonError::into_inner).is_none();
        let from = current.state.manifest().filter(|_| is_confirmed).map(|reference| Loaded {
            state: Arc::clone(&current.state),
            reference,
            manifest: None,
        });
        // Older versions get the form of rows that the consumer has chosen.
        let loader = self.loader.clone();
        let loader = if self.packing().is_some() { loader.keeping_packed_rows() } else { loader };
        let chain = Chain::at(&self.dataset, LogEntry::clone(&entry));
        let loaded = match loader.load(&chain, Some(manifest.version), from.as_ref()).await {
            Err(error) if matches!(error.downcast_ref(), Some(LoadError::NoPartSums { .. })) => {
                Box::pin(load_whole_types(loader, &chain, manifest)).await?
            }
            loaded => loaded?,
        };
        Ok(Prepared::new(loaded.for_reading().state, Some(current)))
    }

    /// Frees all versions but the current one. After a repair, they may come from a stolen key, and prove nothing by
    /// the hashes of their manifests.
    pub(super) fn forget_others(&self) {
        self.replaced.lock().unwrap_or_else(PoisonError::into_inner).clear();
        self.older.forget(self.name(), ..);
    }

    /// Returns a state that the consumer still keeps.
    fn replaced(&self, manifest: ManifestReference) -> Option<Arc<State>> {
        let replaced = self.replaced.lock().unwrap_or_else(PoisonError::into_inner);
        let mut states = replaced.iter().rev().filter_map(Weak::upgrade);
        states.find(|state| state.manifest() == Some(manifest) && state.is_intact())
    }

    /// Returns two versions, of which one is often the current one.
    pub(super) async fn pair(&self, from: u64, to: u64) -> Result<[View; 2], ReadError> {
        let current = self.current()?;
        if from == to || [from, to].iter().any(|version| self.is_current(*version, &current)) {
            return Ok([self.at(Some(from)).await?, self.at(Some(to)).await?]);
        }
        let (from, to) = (self.identify(from).await?, self.identify(to).await?);
        // Two comparisons that each hold one version would both fail, so both versions are reserved together.
        let [older, newer] = self.older.lease(self.name(), [from.manifest, to.manifest])?;
        let older = older.view(Box::pin(self.load(from, &current))).await?;
        Ok([older, newer.view(Box::pin(self.load(to, &current))).await?])
    }
}

/// Loads a version without its partial types, for one that was published without the fingerprints of their parts.
async fn load_whole_types(
    loader: VersionLoader,
    chain: &Chain,
    reference: ManifestReference,
) -> hollowcast::Result<Loaded> {
    let manifest = loader.manifest(chain.entry().dataset, &reference).await?;
    let names = manifest.types.iter().map(|summary| &summary.name);
    let whole = TypeFilter::only(names.filter(|name| loader.filter().part_of(name).is_none()));
    loader.with_types(whole).load(chain, Some(reference.version), None).await
}
