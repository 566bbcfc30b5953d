//! Runs a cycle up to its validators, without a claim and without an upload.

use std::sync::Arc;

use futures::FutureExt;
use futures::future::BoxFuture;

use super::error::{findings, lost_fields};
use super::gate::{Gate, Omitted};
use super::newest::{self, Newest};
use super::prepare::Preparation;
use super::snapshot_policy::SnapshotDue;
use super::validate::{PinnedComparison, judge, judge_unchanged};
use super::writer::CycleWriter;
use super::{ChangeWriter, CycleKind, CycleOptions, Standby, Writer};
use crate::advice::Message;
use crate::error::Result;
use crate::fleet::Demand;
use crate::state::State;
use crate::workers;

/// The result that a cycle would have. [`Difference::between`](crate::tools::Difference::between) compares its states.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct DryRun {
    /// The newest version. It has no records if there is none, or if it cannot be read.
    pub before: Arc<State>,
    /// The next version; the newest one if nothing would change.
    pub after: Arc<State>,
    /// The reasons why checks would refuse the version.
    pub findings: Vec<String>,
}

impl Standby {
    /// Returns the result that [`Producer::cycle_with`](super::Producer::cycle_with) would have.
    ///
    /// Writes nothing to the store and does not claim the dataset, so it works beside a live producer. Listeners are not called.
    ///
    /// # Errors
    /// `Invalid` if a record or the schema is refused; otherwise the reason why the newest version cannot be read.
    pub async fn dry_run(
        &mut self,
        options: CycleOptions,
        populate: impl FnOnce(&Writer) -> Result<()>,
    ) -> Result<DryRun> {
        let (newest, writer) = self.begin_dry_run(CycleKind::Full, &options).await?;
        let writer = Writer(writer);
        populate(&writer)?;
        self.complete_dry_run(newest, options, writer.0).await
    }

    /// Returns the result that [`Producer::incremental_with`](super::Producer::incremental_with) would have.
    ///
    /// # Errors
    /// As [`Standby::dry_run`].
    pub async fn dry_run_incremental(
        &mut self,
        options: CycleOptions,
        change: impl FnOnce(&ChangeWriter) -> Result<()>,
    ) -> Result<DryRun> {
        let (newest, writer) = self.begin_dry_run(CycleKind::Incremental, &options).await?;
        let writer = ChangeWriter(writer);
        change(&writer)?;
        self.complete_dry_run(newest, CycleOptions { allow_empty: true, ..options }, writer.0).await
    }

    fn begin_dry_run<'a>(
        &'a mut self,
        kind: CycleKind,
        options: &'a CycleOptions,
    ) -> BoxFuture<'a, Result<(Newest, CycleWriter)>> {
        async move {
            let Self { settings, log, loader, loaded, .. } = self;
            let newest = newest::read(settings, loader, loaded.as_ref(), log.tail()).await?;
            settings.rules.update(kind, log.tail(), &newest).await?;
            let baseline = newest.baseline(kind, &settings.schema, options)?;
            Ok((newest, CycleWriter::new(kind, settings, baseline, settings.spool(loader))))
        }
        .boxed()
    }

    pub(super) fn complete_dry_run(
        &mut self,
        newest: Newest,
        options: CycleOptions,
        writer: CycleWriter,
    ) -> BoxFuture<'_, Result<DryRun>> {
        async move {
            let (kind, wording) = (writer.kind, self.settings.wording);
            let worded = |finding: Message| finding.worded(wording).to_string();
            let (baseline, records) = writer.finish()?;
            let omitted = Omitted::read(self.settings.omissions.as_ref(), &self.loader, &newest).await?;
            let never = SnapshotDue::BeyondDelta(u64::MAX);
            let preparation =
                Preparation::new(&self.settings, &self.loader, &newest, &baseline, &options, never);
            let gate = Gate::new(kind, &self.settings, &newest, (baseline, &preparation.unfilled), omitted);
            let validators = self.settings.all_validators(&gate);
            // An emptied type becomes a finding beside those of the validators.
            let preparation = Preparation { allow_empty: true, ..preparation };
            let (prepared, preparation) = workers::run(move || (preparation.run(records), preparation)).await;
            let before = Arc::clone(&newest.state);
            let Some((prepared, changes)) = prepared? else {
                let verdicts = judge_unchanged(validators, kind, Arc::clone(&before)).await;
                let findings = findings(&verdicts).map(worded).collect();
                return Ok(DryRun { after: Arc::clone(&before), before, findings });
            };
            let emptied = preparation.refuse_emptied(&changes.types).err().filter(|_| !options.allow_empty);
            let after = prepared.state;
            let verdicts =
                judge(validators.clone(), kind, Arc::clone(&before), Arc::clone(&after), changes).await;
            let comparison = PinnedComparison {
                validators,
                kind,
                after: Arc::clone(&after),
                drop_types: options.drop_types,
            };
            let verdicts = comparison.revise(verdicts, self.log.tail(), &self.loader, &newest).boxed().await;
            let mut findings: Vec<_> =
                emptied.iter().map(Message::of).chain(findings(&verdicts)).map(worded).collect();
            let lost = lost_fields(&verdicts);
            if let Some(last) = findings.last_mut().filter(|_| lost.has_fields())
                && let Some(readers) = Box::pin(Demand::read(self.log.dataset())).await.describe(&lost)
            {
                *last = format!("{last}; {readers}");
            }
            Ok(DryRun { before, after, findings })
        }
        .boxed()
    }
}
