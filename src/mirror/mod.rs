//! Keeps a copy of a dataset in another store, for web caches and for a second region.
//!
//! A [`Mirror`] stores the same bytes as its source, so it needs no signing key. It writes an entry only after the
//! objects that a new host needs for each of its versions, and deletes only below the floor of its own tail. Writers
//! refuse the copy until [`promote`] makes it the dataset. `docs/internals/commit-protocol.md` has the protocol.

mod background;
mod entries;
mod error;
mod freshness;
mod lack;
mod promotion;
mod reports;
mod round;
mod source;
mod source_note;
mod status;
mod versions;

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use futures::FutureExt;
use futures::future::BoxFuture;
use tokio::sync::Mutex;

pub use error::is_refusal;
pub use promotion::{Promotion, promote};
pub use {
    freshness::{divergence, last_sync},
    promotion::promote_with,
    source_note::{SourceNote, SourceNoteWriter},
    status::{MirrorRole, MirrorStatus},
};

use crate::announce::{self, AnnouncementWatcher, Bus, PollOptions};
use crate::environment::{Backoff, backoff};
use crate::error::{ErrorKind, Result};
use crate::identifiers::{ContentHash, Sequence};
use crate::keys::Keys;
use crate::loader::LoadError;
use crate::log::{Announcer, LogEntry, Marker, Role, StoredEntry, Tail};
use crate::progress::Progress;
use crate::store::dataset::DatasetInternals;
use crate::store::web::WebDataset;
use crate::store::{Dataset, StoreError};
use background::Background;
use error::MirrorError;
use reports::ReportSweeper;
use round::{Round, first_marker};
use source::{Relation, Source, damaged};

/// Maximum number of tries that retention or another process overtakes.
const ROUNDS: u32 = 8;
/// The most numbers that a promotion skips.
const LONGEST_SKIP: u64 = 1 << 31;
/// The time after which the source is read without an announcement, so that consumers can tell a quiet source from a stopped mirror.
const CONFIRMATION: Duration = Duration::from_secs(10);
/// The longest pause after damage. Each try may download a snapshot.
const AFTER_DAMAGE: Duration = Duration::from_secs(60);
/// The time between two copies of the retention policy, whose changes the log does not show.
const POLICY_INTERVAL: Duration = Duration::from_secs(600);

/// Copies a dataset to another store.
pub struct Mirror {
    from: Dataset,
    to: Dataset,
    accepts_replaced: bool,
    follows: bool,
    background: Arc<Background>,
    is_store_tested: bool,
    progress: Arc<dyn Progress>,
    announcer: Announcer,
    bus: Option<Arc<dyn Bus>>,
    poll: Duration,
    /// The lock only makes the mirror `Sync`.
    watcher: Option<Mutex<Box<dyn AnnouncementWatcher>>>,
    own: Tail,
    /// The entry of the source that was announced last.
    announced: Sequence,
    completed: Option<Completed>,
    reports: ReportSweeper,
    /// When the retention policy is copied next, on the monotonic clock.
    policy_due_at: Duration,
    pauses: Backoff,
    /// The time to wait after a failure.
    pause: Option<Duration>,
}

/// What the last round has left.
#[derive(Clone, Copy)]
struct Completed {
    tail: ContentHash,
    marker: Marker,
    source_has_marker: bool,
}

/// The result of [`Mirror::copy`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct MirrorReport {
    /// The tail of the mirror.
    pub entry: LogEntry,
    /// Rises when the log is replaced or repaired.
    pub generation: u64,
    /// When the entry was seen to be the tail of the source.
    pub confirmed_at: SystemTime,
    /// Whether the mirror had another tail before.
    pub is_changed: bool,
    /// Whether the mirror has all that its source has. If not, it is still copying snapshots; see [`Mirror::following`].
    pub is_complete: bool,
    /// Whether the log was replaced or repaired.
    pub is_replaced: bool,
    /// The number of copied manifests and blobs.
    pub objects: u64,
    /// Their total length.
    pub bytes: u64,
    /// The number of deleted objects.
    pub deleted: u64,
}

impl Mirror {
    /// Prepares to copy `from` to `to`. If `from` has a trust file, only what is signed is copied.
    ///
    /// # Errors
    /// `Invalid` if the two have different names, or are the same dataset.
    pub fn new(from: &Dataset, to: &Dataset) -> Result<Self> {
        to.ensure_not_web()?;
        if from.name() != to.name() {
            return Err(MirrorError::Name { to: to.to_string(), name: from.name().to_owned() }.into());
        }
        if from.identity() == to.identity() {
            return Err(MirrorError::Itself(to.to_string()).into());
        }
        // Its log was checked when it was copied, and may go back.
        let to = to.clone().with_keys(Keys::default());
        Ok(Self {
            from: from.clone(),
            accepts_replaced: false,
            follows: false,
            background: Arc::default(),
            is_store_tested: false,
            progress: Arc::new(()),
            announcer: Announcer::new(&to),
            bus: None,
            poll: Duration::from_secs(1),
            watcher: None,
            own: Tail::resume(to.clone(), Sequence(1)),
            announced: Sequence(0),
            completed: None,
            reports: ReportSweeper::default(),
            policy_due_at: Duration::ZERO,
            pauses: backoff(Duration::from_secs(1), AFTER_DAMAGE),
            pause: None,
            to,
        })
    }

    /// Lets the first successful copy take the source as it is: behind, forked, another dataset, or with damage in versions that no ring needs.
    #[must_use]
    pub fn accept_replaced(self, accepts_replaced: bool) -> Self {
        Self { accepts_replaced, ..self }
    }

    /// Lets [`Mirror::copy`] return before it has the snapshots that new hosts can do without, so that they delay no
    /// later pin. They are copied during the next calls of [`Mirror::wait`] and [`Mirror::copy`].
    #[must_use]
    pub fn following(self) -> Self {
        Self { follows: true, ..self }
    }

    /// Listens for announcements of the source on `bus`, and announces the entries of the mirror there.
    #[must_use]
    pub fn bus(mut self, bus: Arc<dyn Bus>) -> Self {
        self.announcer.set_bus(Arc::clone(&bus));
        Self { bus: Some(bus), ..self }
    }

    /// Sets the time between two polls of the source in [`Mirror::wait`]. Default: 1 s.
    #[must_use]
    pub fn poll(self, poll: Duration) -> Self {
        Self { poll, ..self }
    }

    /// Reports the progress of each copy to `progress`.
    #[must_use]
    pub fn progress(self, progress: Arc<dyn Progress>) -> Self {
        Self { progress, ..self }
    }

    /// Returns a writer for the note that tells readers whether the source was deleted.
    #[must_use]
    pub fn source_note(&self) -> SourceNoteWriter {
        SourceNoteWriter::new(&self.from, &self.to)
    }

    /// Brings the mirror to the tail of the source. The future can be dropped at any time.
    ///
    /// # Errors
    /// `Fenced` if the mirror was promoted; `Invalid` if it is a dataset of its own; a [refusal](is_refusal) of the source; any error of a store.
    pub fn copy(&mut self) -> BoxFuture<'_, Result<MirrorReport>> {
        let background = Arc::clone(&self.background);
        let copy = async move {
            let (mut result, copies_policy) = (Ok(None), self.is_policy_due());
            for _ in 0..ROUNDS {
                result = self.round().await;
                if !matches!(result, Ok(None)) {
                    break;
                }
            }
            let contention = || MirrorError::Contention(self.to.to_string()).into();
            let result: Result<MirrorReport> = result.and_then(|report| report.ok_or_else(contention));
            self.pause = result.as_ref().err().map(|error| {
                let longest = if error.kind() == ErrorKind::Corrupt { AFTER_DAMAGE } else { CONFIRMATION };
                self.pauses.next().unwrap_or(longest).min(longest)
            });
            if let Ok(report) = &result {
                self.accepts_replaced = false;
                self.pauses = backoff(Duration::from_secs(1), AFTER_DAMAGE);
                if copies_policy {
                    self.policy_due_at = self.from.environment().clock.monotonic() + POLICY_INTERVAL;
                }
                self.warn_of_unfit_store().await;
                self.reports.sweep_if_due(&self.to, &report.entry).await;
            }
            result
        }
        .boxed();
        async move { background.beside(copy).await }.boxed()
    }

    /// Waits until the next copy is due: after an announcement, after 10 s without one, when a snapshot has been copied,
    /// or soon after a failure.
    pub async fn wait(&mut self) {
        let (environment, background) = (self.from.environment(), &self.background);
        if let Some(pause) = self.pause.take() {
            return background.beside(environment.clock.sleep(environment.jitter(pause))).await;
        }
        let is_copying = background.running().is_some();
        background.beside(environment.clock.sleep(self.to.store().write_interval)).await;
        let watcher = self.watcher.get_or_insert_with(|| {
            let bus = self.bus.as_ref().map(|bus| bus.watcher(&self.from));
            let poll = PollOptions { interval: self.poll, unprompted: CONFIRMATION };
            Mutex::new(announce::watch(&self.from, bus, Some(poll), Duration::ZERO).0)
        });
        let announcement = tokio::select! {
            biased;
            () = background.ended(), if is_copying => None,
            announcement = watcher.get_mut().next() => announcement,
        };
        self.announced = announcement.map_or(Sequence(0), |announcement| announcement.sequence);
    }

    fn is_policy_due(&self) -> bool {
        self.from.environment().clock.monotonic() >= self.policy_due_at
    }

    /// Returns `None` if it must begin again.
    async fn round(&mut self) -> Result<Option<MirrorReport>> {
        // The mirror is read first. Otherwise another process could overtake it, and make the source seem to be behind.
        let completed = self.completed.take();
        let own = match self.own.find().await.map(Option::<&StoredEntry>::cloned).map_err(crate::Error::from)
        {
            // Without a marker, it may be the only dataset, of which nothing must be deleted.
            Err(source) if source.kind() == ErrorKind::Corrupt && Marker::is_mirror(&self.to).await? => {
                return Err(MirrorError::OwnTail { to: self.to.to_string(), source }.into());
            }
            own => own?,
        };
        let completed =
            completed.filter(|completed| own.as_ref().map(StoredEntry::hash) == Some(completed.tail));
        let marker = match completed {
            Some(completed) => Some(completed.marker),
            None => Marker::read(&self.to).await?,
        };
        match marker.map(|marker| marker.role) {
            Some(Role::Promoted) => return Err(MirrorError::Promoted(self.to.to_string()).into()),
            None if own.is_some() => return Err(MirrorError::NoMirror(self.to.to_string()).into()),
            _ => {}
        }
        if let (None, Some(marker)) = (completed, marker)
            && entries::restore_tail(&self.to, own.as_ref(), marker.generation).await?
        {
            return Ok(None);
        }
        let known = own.as_ref().map_or(Sequence(1), |own| own.entry.sequence);
        let expected = std::mem::take(&mut self.announced).max(known);
        match self.follow(own.as_ref(), marker, completed, expected).await {
            Ok(Some((completed, report))) => {
                self.completed = Some(completed);
                Ok(Some(report))
            }
            Ok(None) => Ok(None),
            Err(error) => {
                // The refusal outlasts a restart, after which retention may have deleted the evidence.
                if let Some(marker) =
                    marker.filter(|marker| marker.role == Role::Mirror && is_refusal(&error))
                {
                    Marker { role: Role::Refusing, ..marker }.store(&self.to).await?;
                }
                Err(error)
            }
        }
    }

    /// Warns once if the mirror could not be promoted. Copying works on such a store, because it decides nothing.
    async fn warn_of_unfit_store(&mut self) {
        let Some(Completed { marker, .. }) = self.completed.filter(|_| !self.is_store_tested) else { return };
        self.is_store_tested = true;
        match marker.ensure_fit(&self.to).await {
            Ok(()) => {}
            Err(StoreError::Unsupported { finding, .. }) => tracing::warn!(
                "{} can be read, but not promoted: {finding}; run only one mirror process for it, and keep a mirror on \
                 another server for failover",
                self.to
            ),
            Err(error) => tracing::warn!("cannot test whether {} could be promoted: {error}", self.to),
        }
    }

    async fn follow(
        &self,
        own: Option<&StoredEntry>,
        marker: Option<Marker>,
        completed: Option<Completed>,
        expected: Sequence,
    ) -> Result<Option<(Completed, MirrorReport)>> {
        let from = || self.from.to_string();
        let may_be_mirror = completed.is_none_or(|completed| completed.source_has_marker);
        let source = match Source::read(&self.from, expected, may_be_mirror).await? {
            Some(source) => source,
            None if own.is_some() => return Err(MirrorError::Empty(from()).into()),
            None => return Err(LoadError::NoDataset { dataset: from() }.into()),
        };
        let marker = if marker.is_some() { marker } else { first_marker(&source).store(&self.to).await? };
        let Some(marker) = marker else { return Ok(None) };
        let copy = async {
            let relation = match own {
                Some(own) => source.relation(own, marker.role == Role::Refusing).await?,
                None => Relation::Continues,
            };
            if let (Relation::Replaced(difference), false) = (relation, self.accepts_replaced) {
                return Err(MirrorError::Replaced { from: from(), difference }.into());
            }
            let is_complete = completed.is_some();
            Round { mirror: self, source: &source, own, is_complete, relation, marker }.run().boxed().await
        };
        let copied: Result<_> = copy.await;
        if copied.as_ref().is_err_and(crate::Error::is_loss) && source.has_moved().await? {
            return Ok(None);
        }
        let (tail, source_has_marker) = (source.tail.hash(), source.marker.is_some());
        let copied = copied.map_err(|error| damaged(&self.from, error))?;
        Ok(copied.map(|(marker, report)| (Completed { tail, marker, source_has_marker }, report)))
    }
}
