//! The steps of a task: loads its range of the parent, encodes the new one, and stages the sections.

use std::path::PathBuf;
use std::sync::Arc;

use rayon::prelude::*;
use tempfile::TempDir;

use super::super::prepare::{Blobs, Preparation};
use super::super::snapshot_policy::SnapshotDue;
use super::super::staged_records::{StageError, StagedRecords};
use super::super::validate::measure;
use super::super::{CycleKind, ProducerError, Validator};
use super::error::BuildError;
use super::plan::TypePlan;
use super::receipt::BadInput;
use super::{Plan, Receipt};
use crate::cache::{Spool, StateDirectory};
use crate::error::Result;
use crate::format::{BlobWriterOptions, Deltas, FinishedBlob, RangeCut, RangeSums, StagedSection, Tags};
use crate::identifiers::{Attempt, KeySeed, TypeId};
use crate::loader::transfer::{TransferError, upload};
use crate::loader::{Chain, VersionLoader};
use crate::log::LogEntry;
use crate::part::Part;
use crate::schema::TypeFilter;
use crate::state::{State, Table};
use crate::store::dataset::DatasetInternals;
use crate::store::{Dataset, ObjectName};
use crate::wire::gather;
use crate::workers;

/// All that a range is built from, besides its records.
pub(super) struct RangeBuild {
    pub(super) plan: Plan,
    pub(super) number: u32,
    pub(super) planned: TypePlan,
    cut: RangeCut,
    loader: VersionLoader,
    pub(super) preparation: Preparation,
    _folder: TempDir,
}

impl RangeBuild {
    pub(super) async fn start(
        dataset: &Dataset,
        plan: &Plan,
        number: u32,
        folder: PathBuf,
    ) -> Result<(Arc<Self>, StagedRecords)> {
        let (planned, range) = plan.task(number)?;
        if dataset.checks_signatures()? != plan.is_signed {
            return Err(BuildError::Trust { is_signed: plan.is_signed }.into());
        }
        let chain = Chain::open(dataset).await?;
        plan.confirm(chain.entry())?;
        let (loader, folder) = VersionLoader::in_folder_below(dataset, folder)?;
        let loaded = match planned.has_records && !plan.is_reseeded {
            true => Some(load(&loader, chain.entry(), &planned.name, range).await?),
            false => None,
        };
        let TypePlan { shards, changes, is_fixed, .. } = *planned;
        let cut = RangeCut { type_id: TypeId::of(&planned.name), range, shards, changes, is_fixed };
        let preparation = preparation(plan, planned, cut, &loader, loaded.as_deref());
        let spool =
            Spool::new(preparation.blobs.temporary_folder.as_deref(), loader.segments().state_directory());
        let mut records = StagedRecords::new(CycleKind::Full, &preparation.parent, spool);
        let (plan, planned) = (plan.clone(), planned.clone());
        let build = Arc::new(Self { plan, number, planned, cut, loader, preparation, _folder: folder });
        if let Some(index) = build.index().filter(|_| !build.planned.has_input) {
            records.carry_over(index);
            // Under a new seed, the records of this range can come from any old one.
            let is_scattered = build.plan.is_reseeded && build.planned.is_continued;
            for old in (0..range.count()).filter(|_| is_scattered) {
                let old =
                    load(&build.loader, chain.entry(), &build.planned.name, Part::any(old, range.count()))
                        .await?;
                let build = Arc::clone(&build);
                records =
                    workers::run(move || build.restate(&old, index, &records).map(|()| records)).await?;
            }
        }
        Ok((build, records))
    }

    /// Returns the position of the type in the new version; `None` if it is dropped.
    pub(super) fn index(&self) -> Option<usize> {
        self.plan.schema.find_type(&self.planned.name).map(|index| index.0 as usize)
    }

    /// Adds the records of `old` that lie in this range under the new seed.
    fn restate(&self, old: &State, index: usize, records: &StagedRecords) -> Result<(), ProducerError> {
        let table = &self.preparation.parent.tables()[index];
        let Some(old) = old.held(table.name()) else { return Ok(()) };
        let restated =
            old.par_rows().try_for_each_init(<(Vec<u8>, Vec<u64>)>::default, |(key, message), row| {
                if self.cut.range.contains(table.key_hash(row)?) {
                    message.clear();
                    gather(row.reader(), message)?;
                    records.put(index, table, message, key)?;
                }
                Ok::<_, StageError>(())
            });
        restated.map_err(|error| ProducerError::stage(table.name(), "", error))
    }

    pub(super) fn blank_receipt(&self) -> Receipt {
        Receipt { plan: self.plan.id, task: self.number, ..Receipt::default() }
    }

    /// Returns the receipt without its sections, and the blobs that have them.
    pub(super) fn encode(
        &self,
        records: StagedRecords,
        rules: &[Arc<dyn Validator>],
    ) -> Result<(Receipt, Option<Blobs<FinishedBlob>>)> {
        let (name, before) = (self.planned.name.as_str(), &*self.preparation.published);
        let (after, blobs, changes) = match self.preparation.run_range(records) {
            Ok(encoded) => encoded,
            Err(error) => {
                return Ok((Receipt { bad_input: Some(BadInput::of(error)?), ..self.blank_receipt() }, None));
            }
        };
        let rules = if self.plan.is_reseeded { &[] } else { rules };
        let (counted, measures) = measure(rules, name, [before, &after], &changes)?;
        let table = after.held(name).filter(|_| self.plan.parts > 1);
        let sums = table.map(|table| RangeSums::of_table(table, self.plan.parts)).transpose();
        let totals = |table: &Table| (table.len(), table.fingerprint());
        let receipt = Receipt {
            before: before.held(name).map_or_default(totals),
            after: after.held(name).map_or_default(totals),
            counts: self.index().map_or_default(|index| changes.types[index].counts),
            counted,
            measures,
            sums: sums.map_err(|error| ProducerError::record(name, error))?,
            collides: blobs.is_none(),
            ..self.blank_receipt()
        };
        Ok((receipt, blobs))
    }

    /// Stores a blob under a name of its own, if it has sections of the range.
    pub(super) async fn stage(&self, blob: Option<FinishedBlob>) -> Result<Vec<StagedSection>> {
        let (dataset, cut, is_signed) = (self.loader.dataset(), self.cut, self.plan.is_signed);
        let Some(blob) = blob.filter(|blob| blob.header().sections_of(cut.type_id).next().is_some()) else {
            return Ok(Vec::new());
        };
        let attempt = Attempt(dataset.environment().random.next_u64());
        let name = ObjectName::Staged { version: self.plan.version(), epoch: self.plan.epoch, attempt };
        upload(dataset, &name, &blob, self.loader.options(), self.loader.progress()).await?;
        let sections = workers::run(move || blob.staged_as(name, cut, is_signed)).await;
        Ok(sections.map_err(|source| TransferError::Temporary {
            object: name.to_string(),
            offset: 0,
            source,
        })?)
    }
}

/// Loads one range of a type from the newest version, which `tail` must name. Only the driver can tell whether its fingerprint is right.
async fn load(loader: &VersionLoader, tail: &LogEntry, name: &str, range: Part) -> Result<Arc<State>> {
    let filter = TypeFilter::only([name]).with_part(range, [name]);
    let loader = loader.clone().with_types(filter).without_part_sums();
    let newest = tail.latest.expect("a type with records has a version");
    Ok(loader.move_to(None, tail, &newest).await?.loaded.state)
}

/// Prepares a version in which the range is a partial table, and all other types are empty.
fn preparation(
    plan: &Plan,
    planned: &TypePlan,
    cut: RangeCut,
    loader: &VersionLoader,
    loaded: Option<&State>,
) -> Preparation {
    let filter = TypeFilter::all().with_part(cut.range, [&planned.name]);
    let schema = || Arc::clone(&plan.schema);
    let empty =
        State::without_records(plan.dataset, plan.parent_version(), plan.seed, schema()).narrowed(&filter);
    let published = loaded.map_or_else(|| empty.clone(), |loaded| loaded.taken_for_whole().narrowed(&filter));
    let parent = if planned.is_continued { published.clone().with_schema(schema()) } else { empty };
    let segments = loader.segments().clone();
    let temporary_folder = segments.state_directory().map(StateDirectory::temporary_folder);
    let (compression, digests, packs_rows) = (plan.compression, plan.is_signed, plan.packs_rows);
    Preparation {
        published: Arc::new(published),
        parent: Arc::new(parent),
        is_break: !plan.has_delta,
        had_checked_references: false,
        counts_before: Vec::new(),
        segments,
        blobs: BlobWriterOptions { compression, temporary_folder, digests, cut: Some(cut), packs_rows },
        tags: Tags::new(),
        publishes_schema: false,
        unfilled: crate::unfilled::FieldsByType::default(),
        has_new_tags: false,
        deltas: [if planned.has_patches { Deltas::Fields } else { Deltas::Rows }; 2],
        kept_parts: None,
        parts: plan.parts,
        allow_empty: true,
        snapshot: if plan.has_snapshot { SnapshotDue::Always } else { SnapshotDue::BeyondDelta(u64::MAX) },
        seeds: vec![KeySeed(loader.dataset().environment().random.next_u64())],
    }
}
