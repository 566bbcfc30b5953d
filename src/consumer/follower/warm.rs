//! The records of served states on the host, for the next start (keeps semantics 24, 31, 33).
//!
//! The key of a record tells which consumers may start from it: all of a ring, or only those at one place while the log tells shares of the fleet
//! apart. A named consumer also has a *fallback*: the state that it served before its last move forward.
//! A consumer that starts with a pin has a record of its own, from which only such a consumer may start.

use super::Follower;
use crate::cache::{Purpose, Records, ServedState};
use crate::error::Result;
use crate::identifiers::DatasetId;
use crate::loader::{Loaded, VersionLoader};
use crate::log::LogEntry;
use crate::log::position::LogPosition;
use crate::workers;

impl Follower {
    /// Loads the state that the host served last, or the fallback if this program refuses that state or died of it.
    pub(in crate::consumer) async fn warm_start(&mut self) -> Result<()> {
        self.start_from_record(false).await
    }

    /// Loads a recorded state of which the program died, if the log cannot be read and so offers no other version.
    /// Returns whether there is a state now.
    pub(in crate::consumer) async fn start_despite_deaths(&mut self) -> bool {
        if self.membership.is_some() && self.entry.load().is_none() {
            usable(self.start_from_record(true).await);
        }
        self.has_state()
    }

    /// Considers only the states of which the program died, or only the others.
    async fn start_from_record(&mut self, is_fatal: bool) -> Result<()> {
        if self.pinned.is_some()
            && let Some((record, loaded)) = self.reopen(vec![self.pinned_key()]).await?
            && self.pinned == Some(record.manifest.version)
            && self.resume(&record, loaded, is_fatal).await?
        {
            self.reserve().await;
            self.tell_fleet(None);
            return Ok(());
        }
        let keys = vec![self.identity.ring.clone(), self.place_key()];
        let Some((record, last)) = self.reopen(keys).await? else { return Ok(()) };
        self.record_key = record.ring.clone();
        if !self.resume(&record, last, is_fatal).await?
            && let Some((older, fallback)) = self.reopen(vec![self.fallback_key()]).await?
            && older.manifest.version < record.manifest.version
        {
            self.resume(&older, fallback, is_fatal).await?;
        }
        self.record_first_pin().await;
        self.reserve().await;
        self.tell_fleet(None);
        Ok(())
    }

    /// Serves a recorded state if the program accepts it. Returns whether it does.
    async fn resume(&mut self, record: &ServedState, loaded: Loaded, is_fatal: bool) -> Result<bool> {
        self.note_attempt(record.dataset, &record.manifest);
        if self.is_fatal(record.dataset, record.manifest.version) != is_fatal {
            return Ok(false);
        }
        if self.remote.as_ref().is_some_and(|remote| !remote.may_resume(&loaded)) {
            return Ok(false);
        }
        if self.refusal_of_plain_snapshots().is_some() && !loaded.has_packed_snapshots() {
            return Ok(false);
        }
        let _loading = self.begin_load(&record.manifest);
        let loaded = match self.indexed(loaded.state, true).await {
            // A process with other indexes has recorded it.
            Err(error) if !error.is_of_host() => return Ok(false),
            indexed => Loaded { state: indexed?, ..loaded },
        };
        self.pack(&loaded).await;
        if self.test(&loaded).await.is_err() {
            return Ok(false);
        }
        let Ok(loaded) = self.derive(loaded).await else { return Ok(false) };
        if loaded.has_packed_snapshots() && self.packs(&loaded) {
            self.packer.warn_if_recorded_plain(&loaded.state);
        }
        if self.pinned.is_none_or(|version| version == loaded.state.version()) {
            self.field_watch.serve(&loaded.state);
        }
        if self.remote.as_ref().is_some_and(|remote| remote.has_outlived()) {
            self.keys.learn(&loaded.state);
        }
        self.loaded = Some(loaded);
        self.confirmed_at = record.confirmed_at;
        self.position = LogPosition::at(record.sequence);
        self.tail.continue_at(record.sequence);
        if self.is_web() {
            self.resume_over_http(record);
        }
        Ok(true)
    }

    async fn reopen(&self, keys: Vec<String>) -> Result<Option<(ServedState, Loaded)>> {
        let loader = self.loader.clone();
        workers::run(move || last_served(&loader, &keys)).await
    }

    /// Records the current state, so that the next start needs no network.
    pub(in crate::consumer) async fn record(&self) {
        if let Some(loaded) = self.own() {
            self.record_generation(loaded.state.dataset()).await;
            self.record_as(loaded, &self.record_key).await;
            self.record_first_pin().await;
            self.reserve().await;
        }
    }

    async fn record_first_pin(&self) {
        if let Some(loaded) = self.own().filter(|own| self.first_pin == Some(own.state.version())) {
            self.write_record(loaded, &self.pinned_key()).await;
        }
    }

    /// Reserves what the next start needs beside the record: the indexes, and a version that the program has pinned.
    async fn reserve(&self) {
        let name = self.identity.name.clone();
        match self.own().filter(|own| self.pinned == Some(own.state.version())) {
            Some(pinned) => self.loader.reserve(Purpose::Pinned { name }, Some(pinned)).await,
            None => self.loader.reserve(Purpose::Indexes { name }, None).await,
        }
    }

    /// Deletes the records of a history that was replaced. Their higher numbers would make them prevail over all new ones.
    pub(super) async fn replace_lost_records(&mut self, entry: &LogEntry) {
        if std::mem::take(&mut self.history.has_lost_records) {
            let (entries, named) =
                (self.tail.repaired()..=entry.sequence, entry.named_versions().collect::<Vec<_>>());
            let is_lost = move |record: &ServedState| {
                !entries.contains(&record.sequence) || !named.contains(&record.manifest)
            };
            self.forget_records(entry.dataset, is_lost).await;
            self.record().await;
        }
    }

    /// Deletes the records of this URL for which `is_lost` holds.
    pub(super) async fn forget_records(
        &self,
        dataset: DatasetId,
        is_lost: impl Fn(&ServedState) -> bool + Send + 'static,
    ) {
        let Some(directory) = self.loader.segments().state_directory().cloned() else { return };
        let url = self.loader.dataset().identity();
        let forgotten =
            workers::run(move || Records { directory: &directory, url: &url, dataset }.forget(is_lost));
        if let Err(error) = forgotten.await {
            tracing::warn!(%error, "a state that the store has lost stays recorded in the state directory");
        }
    }

    /// A consumer's own pin ends with its process, so a state that it led to is not recorded for those that follow the log.
    pub(super) async fn record_as(&self, loaded: &Loaded, key: &str) {
        if self.pinned.is_none() && !self.position.is_pinned() {
            self.write_record(loaded, key).await;
        }
    }

    /// A failure only costs the next start its shortcut.
    async fn write_record(&self, loaded: &Loaded, key: &str) {
        if let Err(error) = self.loader.record(loaded, key, self.position.followed(), self.confirmed_at).await
        {
            tracing::warn!(%error, "the current state cannot be recorded in the state directory; the next start will fetch it");
        }
    }

    /// The key for a state that `entry` led to. Mostly it does not name the place, because containers change their host's name.
    pub(super) fn key_after(&self, entry: &LogEntry) -> String {
        let has_shares = entry.targets.iter().any(|target| target.ring.ends_with('%'));
        if has_shares { self.place_key() } else { self.identity.ring.clone() }
    }

    /// The names of rings have no control characters, so no ring has this key.
    fn place_key(&self) -> String {
        format!("{}\u{1}{}", self.identity.ring, self.identity.place.0)
    }

    pub(super) fn fallback_key(&self) -> String {
        ServedState::fallback_key(&self.identity.ring, &self.identity.name)
    }

    /// The record has the form of a fallback, so that it expires when the name is no longer used.
    fn pinned_key(&self) -> String {
        ServedState::fallback_key("\u{1}pinned", &self.identity.name)
    }

    /// Returns the work that marks the journal and the records of the name as used. It blocks on the file system.
    pub(in crate::consumer) fn renewal_of_name(&self) -> impl FnOnce() + Send + use<> {
        let (loader, membership) = (self.loader.clone(), self.membership.clone());
        let keys = [Some(self.fallback_key()), self.first_pin.map(|_| self.pinned_key())];
        let dataset = self.loaded.as_ref().map(|loaded| loaded.state.dataset());
        move || {
            membership.iter().for_each(|membership| membership.renew_journal());
            if let Some((directory, dataset)) = loader.segments().state_directory().zip(dataset) {
                let records = Records { directory, url: &loader.dataset().identity(), dataset };
                keys.iter().flatten().for_each(|key| records.renew(key, loader.filter()));
            }
        }
    }
}

/// Loads the newest usable record under the most recently used of `keys`. A record under another key may have been taken back long ago.
fn last_served(loader: &VersionLoader, keys: &[String]) -> Result<Option<(ServedState, Loaded)>> {
    let Some(directory) = loader.segments().state_directory() else { return Ok(None) };
    let url = loader.dataset().identity();
    let Some(dataset) = directory.dataset_at(&url)? else { return Ok(None) };
    if loader.dataset().keys.trusted(loader.dataset().name())?.is_some_and(|trusted| trusted.id != dataset) {
        return Ok(None);
    }
    let at_url = Records { directory, url: &url, dataset };
    let records = at_url.states()?;
    let key = records.iter().map(|record| &record.ring).find(|key| keys.contains(key));
    let mut records = records.iter().filter(|record| Some(&record.ring) == key);
    let types = loader.filter();
    Ok(records.find_map(|record| {
        let loaded = usable(loader.reopen(record, true))?;
        // Only the store can tell a misspelt type from one that a later version adds. An earlier start with these types has asked it.
        let are_known = types.unknown_to(loaded.state.schema()).is_empty() || at_url.has(&record.ring, types);
        are_known.then(|| (record.clone(), loaded.for_reading()))
    }))
}

fn usable<T>(result: Result<T, impl std::fmt::Display>) -> Option<T> {
    result.inspect_err(|error| tracing::info!(%error, "a recorded state cannot be used here")).ok()
}
