//! Publishes the content of an older version again.

use std::sync::Arc;

use futures::future::join;
use rayon::prelude::*;

use super::gate::{Omitted, refuse_restored};
use super::newest::{self, Baseline, Newest};
use super::unfilled::{Restored, list_of};
use super::validate::{Candidate, Finding, Validator};
use super::writer::CycleWriter;
use super::{CycleKind, CycleOptions, CycleOutcome, DryRun, Producer, Standby, TakeoverPolicy};
use crate::error::Result;
use crate::format::ensure_storable;
use crate::identifiers::{Fingerprint, Version};
use crate::loader::{Chain, Loaded, VersionLoader};
use crate::log::{Hold, ManifestReference, RollbackHold};
use crate::schema::TypeFilter;
use crate::state::packed::PackedRow;
use crate::state::{Row, State};
use crate::wire::gather;
use crate::workers;

impl Producer {
    /// Publishes the content and the tags of `version` as the next version, with a snapshot (keeps semantics 21).
    ///
    /// Equal fingerprints prove that the content is the same. Types that were added since are dropped, and fields that were added since get
    /// their defaults. An interrupted rollback can be repeated. It is not staged and ends a rollout, because its content has served before.
    ///
    /// It ends held, also if the newest version has this content already: consumers get the restored records, and all
    /// later versions wait for [`Operator::unpin_at`](crate::Operator::unpin_at). A pin or a review at another version
    /// than `version` stays in place.
    ///
    /// To have consumers back at once, before the new version is published, pin them with [`Operator::pin`](crate::Operator::pin) first.
    /// [`Operator::resolve`](crate::Operator::resolve) finds the number of `previous` or of a time. A version that was
    /// taken back is published too, with a warning in the program's log.
    ///
    /// # Errors
    /// `NotFound` if the version does not exist or is no longer kept; `Invalid` if it has values of a column that the dataset omits;
    /// otherwise as [`Producer::cycle`].
    pub async fn rollback(&mut self, version: Version) -> Result<CycleOutcome> {
        self.rollback_with(version, CycleOptions::default()).await
    }

    /// Runs [`Producer::rollback`] with options. Tags are added to those of `version`. The default message is "back to version N".
    ///
    /// A rollback across a break is a break itself, which must be accepted. It restores the schema of `version`.
    ///
    /// # Errors
    /// As [`Producer::rollback`].
    pub async fn rollback_with(
        &mut self,
        version: Version,
        mut options: CycleOptions,
    ) -> Result<CycleOutcome> {
        if options.message.is_empty() {
            options.message = format!("back to version {version}");
        }
        self.tracker.begin(CycleKind::Rollback(version));
        let message = options.message.clone();
        let outcome = self.run_rollback(version, options).await;
        self.end(message, outcome).await
    }

    async fn run_rollback(&mut self, version: Version, options: CycleOptions) -> Result<CycleOutcome> {
        ensure_storable("the message", &options.message)?;
        self.refresh().await?;
        self.recheck_before_cycle(true).await?;
        let chain = Chain::at(self.log.dataset(), (*self.entry).clone());
        let newest = self.newest.loaded();
        let omitted = Omitted::read(None, &self.loader, &self.newest);
        let (old, omitted) =
            Box::pin(join(self.loader.load(&chain, Some(version), newest.as_ref()), omitted)).await;
        let (old, omitted) = (old?, omitted?);
        // Whoever has pinned consumers at the version was warned then.
        if self.entry.target("").version() != version
            && let Some(found) = chain.taken_back(version).await?
        {
            (self.settings.warn)(&found.to_string());
        }
        let (options, baseline) = restoring(&old, &self.newest, options)?;
        let old = old.state;
        let restored = RestoredContent { version, fingerprint: old.fingerprint() };
        let writer = self.begin_populate(CycleKind::Rollback(version), baseline);
        let newest = Arc::clone(&self.newest.state);
        let writer =
            workers::run(move || refuse_restored(&old, &newest, &omitted).and_then(|()| copy(&old, writer)))
                .await?;
        let is_held_back = options.hold_back.is_some();
        let outcome = self.complete(options, writer, Some(restored)).await?;
        if let (CycleOutcome::Unchanged(_), Some(newest)) = (&outcome, self.entry.latest) {
            let hold = self.rollback_hold(newest, version, is_held_back);
            let tail = self.log.append(&hold).await?.tail;
            self.is_stale = tail.latest != Some(newest);
            *self.entry = tail;
            self.settings.announcer.tell_with(self.log.tail(), &mut self.hints).await;
        }
        Ok(outcome)
    }

    /// Returns the hold at `manifest`, which has the records of version `restored`.
    pub(super) fn rollback_hold(
        &self,
        manifest: ManifestReference,
        restored: Version,
        is_held_back: bool,
    ) -> RollbackHold {
        let hold = Hold::after_rollback(self.log.writer().to_owned(), restored);
        RollbackHold { dataset: self.entry.dataset, manifest, restored, hold, is_held_back }
    }
}

impl Standby {
    async fn load_for_rollback(
        &mut self,
        loader: &VersionLoader,
        version: Version,
        options: &CycleOptions,
    ) -> Result<(Newest, Loaded)> {
        ensure_storable("the message", &options.message)?;
        let chain = Chain::read(self.log.tail()).await?;
        let newest = newest::read(&self.settings, loader, None, self.log.tail()).await?;
        let old = loader.load(&chain, Some(version), newest.loaded().as_ref()).await?;
        Ok((newest, old))
    }

    async fn refuse_omitted(&mut self, newest: &Newest, old: &Arc<State>) -> Result<()> {
        let (omitted, old) = (Omitted::read(None, &self.loader, newest).await?, Arc::clone(old));
        let newest = Arc::clone(&newest.state);
        workers::run(move || refuse_restored(&old, &newest, &omitted)).await
    }
}

/// Methods of [`Standby`] that only Hollowcast's own crates use.
pub trait StandbyChecks {
    /// Returns the result that [`Producer::rollback_with`] would have. Like [`Standby::dry_run`], it writes nothing.
    async fn dry_run_rollback(&mut self, version: Version, options: CycleOptions) -> Result<DryRun>;

    /// Fails if the schemas or the options show that a rollback would fail, or if it would restore an omitted column.
    ///
    /// It loads records only if their schema can hold such a column.
    async fn check_rollback(&mut self, version: Version, options: &CycleOptions) -> Result<()>;

    /// Fails if [`Standby::start`] would give up at once, because another producer is live. It writes nothing.
    async fn check_owner(&mut self) -> Result<()>;
}

impl StandbyChecks for Standby {
    async fn dry_run_rollback(&mut self, version: Version, options: CycleOptions) -> Result<DryRun> {
        let (loader, kind) = (self.loader.clone(), CycleKind::Rollback(version));
        let (newest, old) = self.load_for_rollback(&loader, version, &options).await?;
        self.refuse_omitted(&newest, &old.state).await?;
        let (options, baseline) = restoring(&old, &newest, options)?;
        self.settings.rules.update(kind, self.log.tail(), &newest).await?;
        let writer = CycleWriter::new(kind, &self.settings, baseline, self.settings.spool(&loader));
        let writer = workers::run(move || copy(&old.state, writer)).await?;
        self.complete_dry_run(newest, options, writer).await
    }

    async fn check_rollback(&mut self, version: Version, options: &CycleOptions) -> Result<()> {
        let loader = self.loader.clone().with_types(TypeFilter::only(None::<&str>));
        let (newest, old) = self.load_for_rollback(&loader, version, options).await?;
        newest.baseline(CycleKind::Rollback(version), old.state.schema(), options)?;
        if !Omitted::read(None, &self.loader, &newest).await?.fit_in(old.state.schema()) {
            return Ok(());
        }
        let (newest, old) = self.load_for_rollback(&self.loader.clone(), version, options).await?;
        self.refuse_omitted(&newest, &old.state).await
    }

    async fn check_owner(&mut self) -> Result<()> {
        if self.settings.takeover == TakeoverPolicy::Refuse {
            self.log.admit(TakeoverPolicy::Refuse).await?;
        }
        Ok(())
    }
}

/// Returns the options and the baseline of the cycle that publishes `old` again.
fn restoring(old: &Loaded, newest: &Newest, options: CycleOptions) -> Result<(CycleOptions, Baseline)> {
    let (unfilled, old) = (list_of(old.manifest.as_deref()), &old.state);
    let names = newest.counts().into_iter().map(|(name, _)| name);
    let drop_types = names.filter(|name| old.table(name).is_none()).collect();
    let mut tags = old.tags().clone();
    tags.extend(options.tags);
    let options = CycleOptions { tags, allow_empty: true, snapshot: true, drop_types, ..options };
    let mut baseline = newest.baseline(CycleKind::Rollback(old.version()), old.schema(), &options)?;
    baseline.restored = Some(Restored { schema: Arc::clone(old.schema()), unfilled });
    Ok((options, baseline))
}

/// Adds all records of `old`.
fn copy(old: &State, writer: CycleWriter) -> Result<CycleWriter> {
    for table in old.tables() {
        let index = writer.type_index(table.name())?;
        let put = |words: &mut Vec<u64>, row: Row<'_>| {
            words.clear();
            row.with_whole(|record| gather(record, words))?;
            writer.put_words(index, words)
        };
        table.par_rows().try_for_each_init(Vec::new, put)?;
    }
    Ok(writer)
}

/// The content that a rollback restores. Refuses a version with another content.
pub(super) struct RestoredContent {
    version: Version,
    fingerprint: Fingerprint,
}

impl Validator for RestoredContent {
    fn name(&self) -> &'static str {
        "same content"
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        let (expected, found) = (self.fingerprint, candidate.after().fingerprint());
        if found == expected {
            return Vec::new();
        }
        let reason = format!("the content is not that of version {}; please report this", self.version);
        vec![Finding::new(reason).expected(format_args!("fingerprint {expected}"), found)]
    }
}
