//! A dataset that the service follows.

mod fleet;
mod refreshes;
mod status;
mod versions;

pub(crate) use status::FieldReaders;

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, OnceLock, PoisonError, Weak};
use std::time::{Instant, SystemTime};

use arc_swap::{ArcSwapOption, Guard};
use hollowcast::consumer::{Memory, Packing};
use hollowcast::internal::consumer::{Meter, Sample};
use hollowcast::internal::loader::VersionLoader;
use hollowcast::schema::TypeFilter;
use hollowcast::signing::Signed;
use hollowcast::{Consumer, Dataset, State};
use tokio::sync::broadcast;
use tokio_util::sync::CancellationToken;

use super::answers::{
    DatasetStatus, Difference, Problem, RecordHistory, Refreshed, Timeline, TypeSummary, VersionSummary,
};
use super::first_readings::FirstReadings;
use super::known::{Page, Signers};
use super::lineage::Lineage;
use super::named::VersionsByTime;
use super::older::OlderVersions;
use super::part::{HeldPart, refuse_partial};
use super::past::Past;
use super::prepared::Prepared;
use super::{Excerpt, Focus, Options, ReadError, View, Worker, difference, history};

/// Number of refreshes that a slow receiver may be behind.
const REFRESHES: usize = 16;

/// A dataset that the service follows.
pub struct Followed {
    dataset: Dataset,
    surveys: tokio::sync::Mutex<fleet::Surveys>,
    checks: tokio::sync::Mutex<status::Checks>,
    pub(super) memory: Memory,
    loader: VersionLoader,
    /// Set when there is a first version.
    consumer: OnceLock<Consumer>,
    /// Also counts the attempts to start the consumer.
    meter: Arc<Meter>,
    current: ArcSwapOption<Prepared>,
    /// States that the consumer keeps for a while, so that they need not be loaded.
    replaced: Mutex<Vec<Weak<State>>>,
    older: Arc<OlderVersions>,
    lineage: Mutex<Lineage>,
    is_missing: AtomicBool,
    /// The dataset was retired and no refresh has succeeded since, so the state directory has its deleted records.
    waits_for_store: AtomicBool,
    /// A refresh has succeeded since the last look at the retirement in the state directory.
    has_refreshed: AtomicBool,
    /// For a mirror below a `/*`: when the mirror process last found the source missing.
    pub(crate) source_missing_at: ArcSwapOption<SystemTime>,
    /// Cancelled when the dataset is retired.
    pub(super) retirement: CancellationToken,
    pub(super) past: Past,
    pub(super) by_time: VersionsByTime,
    pub(super) taken_back: super::taken_back::LastSearch,
    problem: Mutex<Option<Problem>>,
    refreshes: broadcast::Sender<Refreshed>,
}

impl Followed {
    pub(super) fn new(
        dataset: Dataset,
        filter: TypeFilter,
        options: &Options,
        older: &Arc<OlderVersions>,
        first_readings: &Arc<FirstReadings>,
    ) -> hollowcast::Result<Self> {
        let memory = options.memory();
        let loader = VersionLoader::open(&dataset, &memory)?.with_types(filter);
        Ok(Self {
            surveys: fleet::Surveys::open(&dataset)?.into(),
            checks: status::Checks::open(&dataset)?.into(),
            memory,
            past: Past::new(loader.clone(), Arc::clone(first_readings)),
            taken_back: Mutex::default(),
            by_time: VersionsByTime::default(),
            loader,
            consumer: OnceLock::new(),
            meter: Meter::new(None),
            current: ArcSwapOption::empty(),
            replaced: Mutex::default(),
            older: Arc::clone(older),
            lineage: Mutex::default(),
            is_missing: AtomicBool::new(false),
            waits_for_store: AtomicBool::new(false),
            has_refreshed: AtomicBool::new(false),
            source_missing_at: ArcSwapOption::empty(),
            retirement: CancellationToken::new(),
            problem: Mutex::default(),
            refreshes: broadcast::Sender::new(REFRESHES),
            dataset,
        })
    }

    /// Returns the last part of the URL.
    #[must_use]
    pub fn name(&self) -> &str {
        self.dataset.name()
    }

    pub(super) fn dataset(&self) -> &Dataset {
        &self.dataset
    }

    /// Returns the newest version that the consumer has seen in the log.
    pub(super) fn newest(&self) -> Result<u64, ReadError> {
        let current = self.current()?.version();
        Ok(self.consumer.get().map_or(current, |consumer| consumer.newest().0.max(current)))
    }

    /// Tells whether the dataset has vanished from the listings of its `/*`, and no refresh has succeeded since.
    pub(crate) fn is_missing(&self) -> bool {
        self.is_missing.load(Ordering::Relaxed)
    }

    pub(super) fn set_missing(&self, is_missing: bool) {
        self.is_missing.store(is_missing, Ordering::Relaxed);
    }

    /// Shows no records until a refresh succeeds, because the dataset was retired.
    pub(super) fn wait_for_store(&self) {
        self.set_missing(true);
        self.waits_for_store.store(true, Ordering::Relaxed);
    }

    /// Returns the dataset's health, from memory.
    #[must_use]
    pub fn status(&self) -> DatasetStatus {
        let (current, consumer) = (self.current.load(), self.consumer.get());
        DatasetStatus {
            name: self.name().to_owned(),
            url: self.dataset.to_string(),
            current: current.as_ref().map(|current| self.summary(&current.state)),
            newest: consumer.map_or(0, |consumer| consumer.newest().0),
            target: consumer.map_or(0, |consumer| consumer.target().0),
            hold: consumer.and_then(|consumer| self.past.hold(consumer)),
            other_holds: consumer.map_or_default(|consumer| self.past.other_holds(consumer)),
            rollout: self.past.rollout(),
            memory_bytes: current.as_ref().map_or(0, |current| current.state.memory_bytes()),
            confirmed_at: consumer.map(|consumer| consumer.confirmed_at().into()),
            problem: self.problem.lock().unwrap_or_else(PoisonError::into_inner).clone(),
            retired_states: consumer.map_or(0, |consumer| consumer.retired().count),
            refusal: self.past.refusal(),
        }
    }

    /// Describes a version that is in memory. Of a partial type, it counts the records that are held.
    pub(super) fn summary(&self, state: &State) -> VersionSummary {
        let mut summary = self.past.version(state.version().0).unwrap_or_else(|| summary_of(state));
        for each in &mut summary.types {
            each.records = state.part(&each.name).map_or(each.records, |part| part.held().len());
        }
        summary
    }

    /// Returns the part that is held; `None` if all types are whole.
    pub(crate) fn part(&self) -> Option<HeldPart> {
        let filter = self.loader.filter();
        let part = filter.part()?.to_string();
        let types = filter.partial_types().map(str::to_owned).collect();
        Some(HeldPart { dataset: self.name().to_owned(), part, types })
    }

    /// Returns the last entry whose signature was accepted; `None` if signatures are not checked.
    pub(crate) fn signed(&self) -> Option<Signed> {
        self.consumer.get()?.signed()
    }

    /// Returns the values of its metrics.
    pub(crate) fn samples(&self) -> Vec<Sample> {
        self.meter.samples(self.name(), self.consumer.get(), self.state().as_deref())
    }

    /// Tells whether the rows are packed yet; `None` for plain rows, and until the first version is loaded.
    pub(crate) fn packing(&self) -> Option<Packing> {
        self.consumer.get()?.packing()
    }

    /// Returns the indexed fields that the current version does not fill.
    pub(crate) fn unfilled_fields(&self) -> Vec<String> {
        self.consumer.get().map_or_default(|consumer| consumer.status().unfilled_fields)
    }

    /// Returns the stored rules, from memory.
    pub(crate) fn rules(&self) -> super::KnownRules {
        self.past.rules()
    }

    /// Returns who has signed the dataset, from memory.
    pub(crate) fn signers(&self) -> Signers {
        Signers { newest: self.signed(), ..self.past.signers() }
    }

    /// Returns the current version; `None` until the first one is loaded. Takes a few nanoseconds.
    #[must_use]
    pub fn state(&self) -> Option<Arc<State>> {
        self.current.load().as_ref().map(|current| Arc::clone(&current.state))
    }

    /// Returns the current version, ready to be read. Takes a few nanoseconds: the fast path of lookups.
    ///
    /// # Errors
    /// [`ReadError::NotLoaded`].
    pub fn current(&self) -> Result<View, ReadError> {
        match Guard::into_inner(self.current.load()) {
            Some(current) => Ok(View::new(current, None)),
            None => Err(self.not_loaded()),
        }
    }

    #[cold]
    fn not_loaded(&self) -> ReadError {
        let problem = self.problem.lock().unwrap_or_else(PoisonError::into_inner);
        let reason = problem
            .as_ref()
            .map_or("the first version is being fetched", |problem| &problem.message)
            .to_owned();
        ReadError::NotLoaded { dataset: self.name().to_owned(), reason }
    }

    /// Returns at most `limit` versions older than `before`, newest first, with what happened between them.
    ///
    /// If the store does not answer, these are the versions that are known already.
    ///
    /// # Errors
    /// [`ReadError::NotLoaded`] if none is known.
    pub async fn timeline(&self, before: Option<u64>, limit: usize) -> Result<Timeline, ReadError> {
        let Page { mut versions, events, oldest } = self.past.page(before, limit).await;
        let dataset = self.status();
        if oldest == 0 {
            // The state directory has the current version, but nobody has read the log since the start.
            versions.push(dataset.current.clone().ok_or_else(|| self.not_loaded())?);
        }
        Ok(Timeline { dataset, versions, events, oldest, served: self.past.targets() })
    }

    /// Compares two versions. Returns the number of all changes, and at most `limit` records of each kind and type.
    ///
    /// # Errors
    /// As [`Followed::at`]; [`ReadError::UnknownType`] if neither version has the type `only`; [`ReadError::OnlyPart`] unless the compared types are whole.
    pub async fn difference(
        &self,
        from: u64,
        to: u64,
        limit: usize,
        only: Option<&str>,
    ) -> Result<Difference, ReadError> {
        let excerpt =
            Excerpt { only: only.map(str::to_owned), focus: Focus::Overview, limit, bytes: usize::MAX };
        self.excerpt(from, to, excerpt).await
    }

    /// Compares two versions, and describes some of the records that differ. Fails as [`Followed::difference`] does.
    pub(crate) async fn excerpt(
        &self,
        from: u64,
        to: u64,
        excerpt: Excerpt,
    ) -> Result<Difference, ReadError> {
        let (filter, only) = (self.loader.filter(), excerpt.only.as_deref());
        if let Some(name) = only.or_else(|| filter.partial_types().next()) {
            let what =
                if only.is_some() { "a comparison" } else { "a comparison without the parameter `type`" };
            refuse_partial(name, filter.part_of(name), what)?;
        }
        let [older, newer] = self.pair(from, to).await?;
        let bytes = excerpt.work_bytes();
        Worker::run(bytes, move |worker| difference::between(&older, &newer, &excerpt, worker)).await
    }

    /// Returns the changes of a record in the kept versions, as far as they are found until `deadline`.
    ///
    /// # Errors
    /// [`ReadError::UnknownKey`] if no kept version has the record; [`ReadError::OnlyPart`] unless the type is whole.
    pub async fn history(
        &self,
        type_name: &str,
        key: &str,
        deadline: Instant,
    ) -> Result<RecordHistory, ReadError> {
        refuse_partial(type_name, self.loader.filter().part_of(type_name), "a history")?;
        history::of(self, type_name, key, deadline).await
    }

    /// Reports each refresh that changes the version or its content, from now on.
    #[must_use]
    pub(crate) fn refreshes(&self) -> broadcast::Receiver<Refreshed> {
        self.refreshes.subscribe()
    }
}

/// Describes a version whose manifest has not been read, because the store is down.
fn summary_of(state: &State) -> VersionSummary {
    let types = state.tables().iter().map(|table| TypeSummary {
        name: table.name().to_owned(),
        records: table.len(),
        changes: None,
    });
    VersionSummary {
        version: state.version().0,
        created_at: None,
        writer: String::new(),
        message: String::new(),
        tags: state.tags().clone(),
        is_break: false,
        types: types.collect(),
        delta_bytes: None,
        snapshot_bytes: None,
        restores: None,
    }
}
