//! Owns a dataset for distributed builds: plans versions, and commits them.

use std::collections::HashMap;
use std::sync::Arc;

use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt, TryStreamExt, stream};

use super::super::gate::Omitted;
use super::super::prepare::Prepared;
use super::super::validate::verdict_of_distributed_build;
use super::super::{
    CycleKind, CycleOptions, CycleOutcome, CycleStep, Producer, ProducerBuilder, ProducerError, Publication,
    Standby,
};
use super::build::{Build, Decision};
use super::error::BuildError;
use super::plan::rules_of;
use super::receipts::Receipts;
use super::{Estimate, Plan, Receipt};
use crate::error::{Error, Result};
use crate::format::{FinishedBlob, PREAMBLE_LENGTH, ensure_storable};
use crate::identifiers::TypeId;
use crate::loader::transfer::RemoteBlob;
use crate::log::LogEntry;
use crate::rules::{self, RulesError};
use crate::schema::TypeFilter;
use crate::state::State;
use crate::store::dataset::DatasetInternals;
use crate::store::objects::DatasetObjects;
use crate::store::{ObjectKind, ObjectName, REQUESTS};

/// A producer that leaves the records to [`Task`](super::Task)s.
///
/// Its heartbeat needs a runtime that keeps running while they work. Without one, retention takes their objects for those of a dead driver.
pub struct Driver {
    /// Its loader fetches no type, and its state is an outline.
    producer: Box<Producer>,
    build: Option<Box<Build>>,
    /// Whether listeners were told that the cycle of the build has failed.
    has_failed: bool,
}

/// The result of [`Driver::commit`].
#[derive(Clone, Debug)]
pub enum Progression {
    /// The version is published, or nothing has changed.
    Done(CycleOutcome),
    /// Route the same records again, run all tasks of this plan, and commit their receipts.
    ///
    /// That is rare: two keys have the same hash, or ranges differ so much from the estimate that tasks chose different numbers of sections.
    Repeat(Plan),
}

impl Driver {
    /// Claims the dataset, and creates it if it does not exist. Snapshots are never built in the background.
    ///
    /// # Errors
    /// As [`ProducerBuilder::start`], and `Invalid` for a validator that needs the whole state. Only those for counts and removed keys do not.
    pub async fn start(producer: ProducerBuilder) -> Result<Self> {
        let mut standby = producer.stand_by()?;
        Self::load_outline(&mut standby).await?;
        Self::claim(standby).await
    }

    /// The newest log entry that this driver has read or written.
    #[must_use]
    pub fn entry(&self) -> &LogEntry {
        self.producer.entry()
    }

    /// Plans a full cycle of the types in `estimates`. All other types keep their records. An earlier plan is given up.
    ///
    /// # Errors
    /// `Invalid` if the schema, a rule or an estimate is refused; `Fenced` if another producer owns the dataset.
    pub fn plan<'a>(
        &'a mut self,
        options: CycleOptions,
        estimates: &'a [Estimate],
    ) -> BoxFuture<'a, Result<Plan>> {
        async move {
            self.build = None;
            self.producer.tracker.begin(CycleKind::Full);
            match self.new_build(options, estimates).await {
                Ok(build) => {
                    self.producer.tracker.reach(CycleStep::Restored { parent: self.producer.version() });
                    self.has_failed = false;
                    Ok(self.build.insert(Box::new(build)).plan.clone())
                }
                Err(error) => Err(self.fail(String::new(), error).await),
            }
        }
        .boxed()
    }

    async fn new_build(&mut self, options: CycleOptions, estimates: &[Estimate]) -> Result<Build> {
        ensure_storable("the message", &options.message)?;
        self.producer.restore().await?;
        let Producer { settings, loader, newest, .. } = &*self.producer;
        let omitted = Omitted::read(settings.omissions.as_ref(), loader, newest).await?;
        self.producer.ownership.first_heartbeat().await;
        self.delete_staged().await;
        let Producer { settings, log, newest, .. } = &mut *self.producer;
        settings.rules.update(CycleKind::Full, log.tail(), newest).await?;
        if let Some(manifest) = newest.manifest.as_ref().filter(|_| !newest.is_unreadable) {
            let schema = Arc::clone(newest.state.schema());
            let sums = schema.types().iter().map(|record_type| {
                let summary = manifest.types.iter().find(|summary| summary.name == record_type.name);
                summary.map_or_default(|summary| (summary.records, summary.fingerprint))
            });
            let empty = State::without_records(
                manifest.dataset_id,
                manifest.version,
                manifest.key_seed,
                Arc::clone(&schema),
            );
            let mut tags = manifest.listed_tags();
            tags.remove(rules::TAG);
            newest.state = Arc::new(empty.outlined(tags, sums));
        }
        let stored_bytes = self.stored_bytes().await.unwrap_or_default();
        Build::new(&self.producer, options, estimates, stored_bytes, omitted)
    }

    /// Returns the size of each type in the last snapshot, if its header can be read.
    async fn stored_bytes(&mut self) -> Option<HashMap<TypeId, u64>> {
        let Producer { entry, loader, .. } = &*self.producer;
        let snapshot = entry.snapshots.iter().max_by_key(|snapshot| snapshot.version)?.blob();
        let blob = RemoteBlob::open(loader.dataset(), &snapshot, PREAMBLE_LENGTH as u64, &loader.requests())
            .await
            .ok()?;
        let mut bytes = HashMap::new();
        for section in blob.header().sections() {
            *bytes.entry(section.id.type_id).or_default() += section.plain_length;
        }
        Some(bytes)
    }

    /// Checks one receipt of each task, in any order, and publishes the version. Its blobs pass through memory, a few parts at a time.
    ///
    /// After an error, the plan and its staged objects remain. If the store was `Unavailable`, commit the same receipts again.
    ///
    /// # Errors
    /// As [`Producer::cycle`]. Also `Invalid` if a receipt is missing, repeated or of another plan, and `Corrupt` or `NotFound` if a staged object
    /// was altered or lost.
    pub fn commit<'a>(&'a mut self, receipts: &'a [Receipt]) -> BoxFuture<'a, Result<Progression>> {
        async move {
            let build = self.build.as_mut().ok_or(BuildError::NoPlan)?;
            if std::mem::take(&mut self.has_failed) {
                self.producer.tracker.begin(CycleKind::Full);
                self.producer.tracker.reach(CycleStep::Restored { parent: build.plan.parent_version() });
            }
            let message = build.options.message.clone();
            let progression = match conclude(&mut self.producer, build, receipts).await {
                Ok(Some(outcome)) => {
                    self.build = None;
                    Progression::Done(self.producer.end(message, Ok(outcome)).await?)
                }
                Ok(None) => Progression::Repeat(build.plan.clone()),
                Err(error) => return Err(self.fail(message, error).await),
            };
            self.delete_staged().await;
            Ok(progression)
        }
        .boxed()
    }

    async fn fail(&mut self, message: String, error: Error) -> Error {
        self.has_failed = true;
        self.producer.end(message, Err(error)).await.expect_err("a failure stays one")
    }

    /// Deletes what tasks have staged, and releases the dataset. Call this after errors too.
    pub fn stop(mut self) -> BoxFuture<'static, ()> {
        async move {
            self.delete_staged().await;
            self.producer.stop().await;
        }
        .boxed()
    }

    /// Deletes the staged objects of this driver and of earlier ones. What is left is for retention.
    async fn delete_staged(&mut self) {
        let (dataset, own) = (self.producer.log.dataset(), self.producer.epoch());
        let deleted = async {
            let mut staged = dataset.list(ObjectKind::Staging, None).await?;
            staged.retain(|object| matches!(object.name, ObjectName::Staged { epoch, .. } if epoch <= own));
            let deletions: Vec<_> = staged.iter().map(|object| dataset.delete(&object.name)).collect();
            stream::iter(deletions).buffer_unordered(REQUESTS).try_collect::<()>().await
        };
        if let Err(error) = deleted.await {
            tracing::warn!(%error, "staged objects are left for retention to delete");
        }
    }
}

/// Methods of [`Driver`] that only Hollowcast's own crates use.
pub trait DriverInternals: Sized {
    /// The first step of [`Driver::start`]: returns the newest version without its tables.
    async fn load_outline(standby: &mut Standby) -> Result<Option<Arc<State>>>;

    /// The step after [`Driver::load_outline`].
    async fn claim(standby: Standby) -> Result<Self>;

    /// Returns each type that has input, with the number of records that its tasks were given, and the number that it would have.
    fn counts(&self, receipts: &[Receipt]) -> Result<Vec<(String, u64, u64)>>;
}

impl DriverInternals for Driver {
    async fn load_outline(standby: &mut Standby) -> Result<Option<Arc<State>>> {
        rules_of(&standby.settings.validators)?;
        standby.loader = standby.loader.clone().with_types(TypeFilter::only::<&str>([]));
        (standby.loaded, standby.settings.background_snapshots) = (None, false);
        let accepts_loss = standby.settings.break_if_unreadable;
        match standby.newest().boxed().await {
            Err(error) if accepts_loss && error.is_loss() => Ok(None),
            newest => Ok(newest?.cloned()),
        }
    }

    async fn claim(standby: Standby) -> Result<Self> {
        Ok(Self { producer: Box::new(standby.start().await?), build: None, has_failed: false })
    }

    fn counts(&self, receipts: &[Receipt]) -> Result<Vec<(String, u64, u64)>> {
        let build = self.build.as_ref().ok_or(BuildError::NoPlan)?;
        Ok(Receipts::check(&build.plan, receipts)?.counts())
    }
}

/// Ends the cycle of `build`. Returns `None` if its tasks must run again, with its new plan.
async fn conclude(
    producer: &mut Producer,
    build: &mut Build,
    receipts: &[Receipt],
) -> Result<Option<CycleOutcome>> {
    // A driver that is fenced uploads nothing.
    producer.restore().await?;
    let random = &*producer.log.dataset().environment().random;
    let validators = producer.settings.all_validators(&build.gate);
    let decision = build.decide(receipts, &validators, random)?;
    if let Decision::Publish(prepared, _) = &decision
        && let Some(publication) = already_published(producer, prepared)
    {
        producer.settings.announcer.tell_with(producer.log.tail(), &mut producer.hints).await;
        return Ok(Some(CycleOutcome::Published(Box::new(publication))));
    }
    build.plan.confirm(&producer.entry)?;
    // The tasks may have run for hours, and have measured for the rules of the plan.
    if producer.settings.rules.have_changed(producer.log.tail(), &producer.newest).await? {
        return Err(RulesError::Changed.into());
    }
    if !matches!(decision, Decision::Repeat) {
        producer.tracker.reach(CycleStep::Populated);
    }
    match decision {
        Decision::Repeat => Ok(None),
        Decision::Unchanged => Ok(Some(CycleOutcome::Unchanged(producer.version()))),
        Decision::Refuse(mut verdicts) => {
            let way_out =
                Box::pin(verdict_of_distributed_build(&validators, &verdicts, producer.log.tail())).await;
            verdicts.extend(way_out);
            producer.settings.hide_passed_gate(&mut verdicts);
            producer.tracker.reach(CycleStep::Validated { verdicts: &verdicts });
            Err(ProducerError::refused(verdicts))
        }
        Decision::Publish(prepared, mut verdicts) => {
            producer.settings.hide_passed_gate(&mut verdicts);
            let bytes = prepared.blobs.bytes(FinishedBlob::length);
            producer.tracker.reach(CycleStep::Prepared { changes: &prepared.counts, bytes });
            producer.tracker.reach(CycleStep::Validated { verdicts: &verdicts });
            let publication = producer.publish(*prepared, build.options.clone(), CycleKind::Full).await?;
            Ok(Some(CycleOutcome::Published(Box::new(publication))))
        }
    }
}

/// Recognises the version if an earlier commit succeeded although the store did not say so.
fn already_published(producer: &Producer, prepared: &Prepared) -> Option<Publication> {
    let (manifest, reference) = producer.newest.manifest.as_ref().zip(producer.newest.reference)?;
    let is_own = match (&prepared.blobs.delta, &prepared.blobs.snapshot) {
        (Some(delta), _) => manifest.delta.as_ref().is_some_and(|stored| stored.hash == delta.hash()),
        (None, snapshot) => producer
            .entry
            .snapshots
            .iter()
            .any(|stored| Some(stored.hash) == snapshot.as_ref().map(FinishedBlob::hash)),
    };
    let types = prepared.state.tables().iter().zip(&prepared.counts);
    is_own.then(|| Publication {
        version: manifest.version,
        manifest: reference,
        types: types.map(|(table, (name, counts))| (name.clone(), table.len(), *counts)).collect(),
        dropped_types: prepared.dropped_types.clone(),
        bytes: prepared.blobs.bytes(FinishedBlob::length),
    })
}
