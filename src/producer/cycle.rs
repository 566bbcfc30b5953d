//! Runs cycles: states records, finds the changes, validates and publishes them.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use futures::FutureExt;
use futures::future::{BoxFuture, join, join3};

use super::builder::Settings;
use super::gate::{Gate, Omitted};
use super::newest::Baseline;
use super::prepare::Preparation;
use super::rollback::RestoredContent;
use super::snapshot_policy::{SnapshotDue, weight};
use super::validate::{PinnedComparison, Validator, Verdict, judge, judge_unchanged};
use super::writer::CycleWriter;
use super::{ChangeWriter, CycleKind, CycleOutcome, CycleStep, Producer, ProducerError, Writer};
use crate::cache::Purpose;
use crate::error::Result;
use crate::fleet::Demand;
use crate::format::{FinishedBlob, Tags, ensure_storable};
use crate::loader::RowForm;
use crate::log::{Refusal, Staging};
use crate::progress::{Stage, Unit};
use crate::store::dataset::DatasetInternals;
use crate::workers;

/// Options of one cycle.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent switches")]
pub struct CycleOptions {
    /// Why the version is published, for people. Stored in its manifest.
    pub message: String,
    /// Tags of the version.
    pub tags: Tags,
    /// Publishes a version with an empty delta if only the tags have changed, such as the position in a source.
    pub publish_tags: bool,
    /// Allows a full cycle to remove all records of a type.
    pub allow_empty: bool,
    /// Publishes a snapshot with the version even if none is due.
    pub snapshot: bool,
    /// Allows a break if the schemas of producer and dataset are incompatible, or if the newest version cannot be read.
    ///
    /// A break is published as a snapshot without a delta. It carries no records over, and replaces the schema of the dataset by that of the
    /// producer.
    pub accept_break: bool,
    /// Removes these types from the dataset, with their records. A type that the dataset does not have is no error.
    ///
    /// If the producer's schema has such a type, a full cycle states it anew, with any fields and any key. That version has a snapshot and no
    /// delta, but other types can be carried over.
    pub drop_types: Vec<String>,
    /// Holds the version back for this reason: it is published, but consumers stay where they are until an operator pins or releases them.
    pub hold_back: Option<String>,
    /// Whether the version is [rolled out](crate::rollout) ring by ring. By default, the policy of the dataset decides.
    pub staging: Staging,
}

impl Producer {
    /// Publishes the records that `populate` adds as the complete dataset. All other records of the producer's types are removed (keeps semantics 1–6).
    ///
    /// `populate` runs on the caller's thread and may add records from many threads. If it returns an [`Error`](crate::Error::new), the cycle
    /// fails with that.
    ///
    /// # Errors
    /// - `Invalid` if a record, the schema, or a validator is the reason.
    /// - `Conflict` if another version was published meanwhile, or the cycle has met a damaged file in the state
    ///   directory. Run the cycle again.
    /// - `Fenced` if another producer owns the dataset.
    /// - `Unavailable` if the store does not answer. If this happens while the log entry is created, the version may have been published. The
    ///   next cycle finds out.
    pub async fn cycle(&mut self, populate: impl FnOnce(&Writer) -> Result<()>) -> Result<CycleOutcome> {
        self.cycle_with(CycleOptions::default(), populate).await
    }

    /// Runs [`Producer::cycle`] with options.
    ///
    /// # Errors
    /// As [`Producer::cycle`].
    pub async fn cycle_with(
        &mut self,
        options: CycleOptions,
        populate: impl FnOnce(&Writer) -> Result<()>,
    ) -> Result<CycleOutcome> {
        let populate = |writer| {
            let writer = Writer(writer);
            populate(&writer).map(|()| writer.0)
        };
        self.run(CycleKind::Full, options, populate).await
    }

    /// Publishes the changes that `change` states. All other records are kept (keeps semantics 3).
    ///
    /// # Errors
    /// As [`Producer::cycle`].
    pub async fn incremental(
        &mut self,
        change: impl FnOnce(&ChangeWriter) -> Result<()>,
    ) -> Result<CycleOutcome> {
        self.incremental_with(CycleOptions::default(), change).await
    }

    /// Runs [`Producer::incremental`] with options.
    ///
    /// # Errors
    /// As [`Producer::cycle`].
    pub async fn incremental_with(
        &mut self,
        options: CycleOptions,
        change: impl FnOnce(&ChangeWriter) -> Result<()>,
    ) -> Result<CycleOutcome> {
        let change = |writer| {
            let writer = ChangeWriter(writer);
            change(&writer).map(|()| writer.0)
        };
        let options = CycleOptions { allow_empty: true, ..options };
        self.run(CycleKind::Incremental, options, change).await
    }

    async fn run(
        &mut self,
        kind: CycleKind,
        options: CycleOptions,
        populate: impl FnOnce(CycleWriter) -> Result<CycleWriter>,
    ) -> Result<CycleOutcome> {
        self.tracker.begin(kind);
        let message = options.message.clone();
        let outcome = self.run_stages(kind, options, populate).await;
        self.end(message, outcome).await
    }

    /// Reports the end of a cycle. If checks refused the version, the store gets a note for people.
    ///
    /// A refusal to lose fields gets the names of their readers.
    pub(super) async fn end(
        &mut self,
        message: String,
        outcome: Result<CycleOutcome>,
    ) -> Result<CycleOutcome> {
        self.tracker.end(&outcome);
        if let Some(newest) = self.newest.loaded() {
            self.loader.reserve(Purpose::Producer, Some(&newest)).await;
        }
        let error = outcome.as_ref().err().and_then(|error| error.downcast_ref::<ProducerError>());
        if let Some(reasons) = error.and_then(|error| error.stored_findings(self.settings.wording)) {
            self.record_refusal(message, reasons).await;
        }
        match outcome {
            Err(error) if matches!(error.downcast_ref(), Some(ProducerError::Refused(_))) => {
                Err(Box::pin(Demand::name_in(error.worded(self.settings.wording), self.log.dataset())).await)
            }
            outcome => outcome,
        }
    }

    /// Leaves a note for people that input was refused, such as an invalid file. Cycles that fail a check do this by themselves.
    ///
    /// `message` is that of the version which was not published. An error of the store is only logged.
    pub async fn record_refusal(&mut self, message: String, reasons: Vec<String>) {
        let dataset = self.log.dataset();
        let (version, at) = (self.version().next(), dataset.environment().clock.now());
        let writer = self.log.writer().to_owned();
        Refusal { version, at, writer, message, reasons }.store(dataset).await;
    }

    async fn run_stages(
        &mut self,
        kind: CycleKind,
        options: CycleOptions,
        populate: impl FnOnce(CycleWriter) -> Result<CycleWriter>,
    ) -> Result<CycleOutcome> {
        ensure_storable("the message", &options.message)?;
        self.refresh().await?;
        let has_snapshot = self.snapshot_due(options.snapshot).0 == SnapshotDue::Always;
        self.recheck_before_cycle(kind == CycleKind::Full || has_snapshot).await?;
        if kind == CycleKind::Full {
            self.use_plain_rows().await?;
        }
        let baseline = self.newest.baseline(kind, &self.settings.schema, &options)?;
        let writer = populate(self.begin_populate(kind, baseline))?;
        self.complete(options, writer, None).await
    }

    /// Restores the newest version if there may be a newer one.
    pub(super) async fn refresh(&mut self) -> Result<()> {
        if let Some(directory) = self.loader.segments().state_directory() {
            directory.ensure_exists()?;
        }
        self.take_background_snapshot().await;
        self.purge_if_due().await;
        self.compact_if_files_are_short().await;
        if self.is_stale || self.newest.state.has_wrong_rows() { self.restore().await } else { Ok(()) }
    }

    /// Unpacks the newest version and all later versions, because full cycles read every row.
    fn use_plain_rows(&mut self) -> BoxFuture<'_, Result<()>> {
        async move {
            self.loader = self.loader.clone().with_row_form(RowForm::Plain);
            if self.newest.state.packed_types().is_empty() {
                return Ok(());
            }
            match self.loader.unpack(Arc::clone(&self.newest.state)).await {
                Err(_) if self.newest.state.has_wrong_rows() => self.restore().await,
                unpacked => unpacked.map(|state| self.newest.state = state),
            }
        }
        .boxed()
    }

    /// Creates the writer for the records of a cycle.
    pub(super) fn begin_populate(&mut self, kind: CycleKind, baseline: Baseline) -> CycleWriter {
        self.tracker.reach(CycleStep::Restored { parent: self.newest.state.version() });
        self.loader.progress().stage(Stage { name: "collecting records", unit: Unit::Records, total: None });
        CycleWriter::new(kind, &self.settings, baseline, self.settings.spool(&self.loader))
    }

    /// Runs the stages after the records are stated. A rollback names the content that it restores.
    pub(super) fn complete(
        &mut self,
        options: CycleOptions,
        writer: CycleWriter,
        restored: Option<RestoredContent>,
    ) -> BoxFuture<'_, Result<CycleOutcome>> {
        async move {
            let kind = writer.kind;
            let (baseline, records) = writer.finish()?;
            self.tracker.reach(CycleStep::Populated);
            let progress = self.loader.progress();
            progress.stage(Stage { name: "comparing and encoding", unit: Unit::Records, total: None });
            let (due, due_later) = self.snapshot_due(options.snapshot);
            let preparation =
                Preparation::new(&self.settings, &self.loader, &self.newest, &baseline, &options, due);
            let unfilled = preparation.unfilled.clone();
            let Settings { rules, known_omissions, omissions, .. } = &mut self.settings;
            let omitted = async {
                match kind {
                    CycleKind::Rollback(_) => Ok(Omitted::default()),
                    _ => {
                        known_omissions
                            .get(self.ownership.epoch, omissions.as_ref(), &self.loader, &self.newest)
                            .await
                    }
                }
            };
            let rules = rules.update(kind, self.log.tail(), &self.newest);
            let (prepared, rules, omitted) =
                join3(workers::run(move || preparation.run(records)), rules, omitted).await;
            rules?;
            let gate = Gate::new(kind, &self.settings, &self.newest, (baseline, &unfilled), omitted?);
            self.recheck_after_encoding(prepared.as_ref().map(Option::as_ref)).await?;
            let Some((mut prepared, changes)) = prepared? else {
                return self.confirm_unchanged(kind).await;
            };
            self.tracker.reach(CycleStep::Prepared {
                changes: &prepared.counts,
                bytes: prepared.blobs.bytes(FinishedBlob::length),
            });
            let same_content = restored.map(|restored| Arc::new(restored) as Arc<dyn Validator>);
            let validators: Vec<_> =
                self.settings.all_validators(&gate).into_iter().chain(same_content).collect();
            let (before, after) = (Arc::clone(self.state()), Arc::clone(&prepared.state));
            // Deleting the spool takes about as long as writing it, so that happens during the upload.
            let spool = changes.types.first().map(|change| Arc::clone(&change.written.spool));
            let spool_deleted = workers::run(move || drop(spool));
            let has_checked_references = Arc::clone(&changes.references.after);
            let verdicts = judge(validators.clone(), kind, before, Arc::clone(&after), changes).await;
            prepared.has_checked_references = has_checked_references.load(Relaxed);
            let comparison =
                PinnedComparison { validators, kind, after, drop_types: options.drop_types.clone() };
            let mut verdicts =
                comparison.revise(verdicts, self.log.tail(), &self.loader, &self.newest).boxed().await;
            if !matches!(kind, CycleKind::Rollback(_)) {
                self.settings.hide_passed_gate(&mut verdicts);
            }
            self.known_pin = self.log.tail().known().and_then(|tail| tail.entry.fallback_version());
            self.tracker.reach(CycleStep::Validated { verdicts: &verdicts });
            if !verdicts.iter().all(Verdict::passed) {
                spool_deleted.await;
                return Err(ProducerError::refused(verdicts));
            }
            let expanded_length = prepared.blobs.expanded_length;
            let publication = join(spool_deleted, self.publish(prepared, options, kind)).await.1?;
            let bytes = publication.bytes;
            let delta_bytes =
                weight(expanded_length.or(bytes.delta).unwrap_or(0), bytes.reverse.unwrap_or(0));
            if bytes.snapshot.is_none() && due_later.is_some_and(|due| due.is_due(delta_bytes)) {
                self.begin_background_snapshot();
            }
            Ok(CycleOutcome::Published(Box::new(publication)))
        }
        .boxed()
    }

    /// Ends a cycle without changes, unless a validator objects, another producer has claimed the dataset or a delayed commit has arrived meanwhile.
    async fn confirm_unchanged(&mut self, kind: CycleKind) -> Result<CycleOutcome> {
        let verdicts =
            judge_unchanged(self.settings.chosen_validators(), kind, Arc::clone(self.state())).await;
        if !verdicts.iter().all(Verdict::passed) {
            return Err(ProducerError::refused(verdicts));
        }
        let (parent, compared) = (self.version(), self.newest.reference);
        self.restore().await?;
        if self.newest.reference != compared {
            return Err(self.entry.conflict_with(parent).into());
        }
        Ok(CycleOutcome::Unchanged(parent))
    }
}
