//! The decisions of a driver about one version. They need neither records nor the network.

use std::collections::HashMap;
use std::sync::Arc;

use super::super::compare::TypeChange;
use super::super::gate::{Gate, Omitted};
use super::super::prepare::{Preparation, Prepared, ensure_room_for_parts};
use super::super::validate::judge_sums;
use super::super::{CycleKind, CycleOptions, Producer, ProducerError, Scope, Validator, Verdict};
use super::error::BuildError;
use super::estimate::ensure_hashable;
use super::plan::{TypePlan, rules_of};
use super::receipts::{Receipts, TypeSums};
use super::{Estimate, Plan, Receipt};
use crate::environment::Random;
use crate::error::Result;
use crate::format::{Deltas, PartSums};
use crate::identifiers::TypeId;
use crate::state::{State, Table};
use crate::store::dataset::DatasetInternals;
use crate::unfilled::Stated;

/// A version between its plan and its commit.
pub(super) struct Build {
    pub(super) plan: Plan,
    pub(super) options: CycleOptions,
    pub(super) gate: Arc<Gate>,
    /// Its states are outlines.
    preparation: Preparation,
    estimates: Vec<Estimate>,
    /// The size of each type in the last snapshot.
    stored_bytes: HashMap<TypeId, u64>,
    /// The types that rules read even without input.
    scanned: Vec<String>,
    /// For each table, what the tasks found under the seed of the parent. Set once the plan has another seed.
    compared: Option<Vec<TypeSums>>,
}

/// The step after the receipts.
pub(super) enum Decision {
    Unchanged,
    Refuse(Vec<Verdict>),
    /// [`Build::plan`] has changed.
    Repeat,
    Publish(Box<Prepared>, Vec<Verdict>),
}

impl Build {
    /// Plans the version after the newest one of `producer`, whose state must be an outline.
    pub(super) fn new(
        producer: &Producer,
        options: CycleOptions,
        estimates: &[Estimate],
        stored_bytes: HashMap<TypeId, u64>,
        omitted: Omitted,
    ) -> Result<Self> {
        let Producer { settings, loader, newest, .. } = producer;
        let mut baseline = newest.baseline(CycleKind::Full, &settings.schema, &options)?;
        let schema = Arc::clone(baseline.parent.schema());
        let names = estimates.iter().map(|estimate| &estimate.type_name);
        if let Some(name) = names.clone().find(|name| schema.find_type(name).is_none()) {
            return Err(ProducerError::UnknownType { type_name: name.clone() }.into());
        }
        if let Some(name) =
            baseline.relabelled.iter().find(|name| !names.clone().any(|stated| stated == *name))
        {
            return Err(ProducerError::Relabelled { type_name: name.clone() }.into());
        }
        let stated =
            schema.types().iter().map(|stored| match names.clone().any(|name| *name == stored.name) {
                true => Stated::All,
                false => Stated::Nothing,
            });
        baseline.stated = stated.collect();
        let mut scanned = Vec::new();
        let validators = settings.chosen_validators();
        for validator in &validators {
            if let Scope::Ranges(rule) = validator.scope() {
                scanned.extend(rule.scanned_types(&schema)?);
            }
        }
        let (due, _) = producer.snapshot_due(options.snapshot);
        let preparation = Preparation::new(settings, loader, newest, &baseline, &options, due);
        let gate = Gate::new(CycleKind::Full, settings, newest, (baseline, &preparation.unfilled), omitted);
        gate.refuse_omitted_in_schema([newest.state.schema(), &schema])?;
        ensure_room_for_parts(preparation.parts, schema.types().len())?;
        let plan = Plan {
            id: loader.dataset().environment().random.next_u64(),
            dataset: preparation.parent.dataset(),
            epoch: producer.epoch(),
            parent: newest.reference,
            schema,
            seed: preparation.parent.seed(),
            is_reseeded: false,
            is_signed: settings.blobs.digests,
            has_delta: preparation.allows_delta(),
            // The size of this delta is known too late. If it makes a snapshot due, the next version has one.
            has_snapshot: !preparation.allows_delta() || preparation.snapshot.is_due(1),
            packs_rows: preparation.blobs.packs_rows,
            compression: settings.blobs.compression,
            parts: preparation.parts,
            rules: rules_of(&validators)?,
            types: Vec::new(),
        };
        let estimates = estimates.to_vec();
        let mut build =
            Self { plan, options, gate, preparation, estimates, stored_bytes, scanned, compared: None };
        build.plan.types = build.types()?;
        Ok(build)
    }

    /// Divides the types that need tasks under the rest of the plan.
    fn types(&self) -> Result<Vec<TypePlan>, BuildError> {
        let (plan, preparation) = (&self.plan, &self.preparation);
        let estimate =
            |table: &Table| self.estimates.iter().find(|estimate| estimate.type_name == table.name());
        let lacks_sums = |table: &Table| plan.parts > 1 && preparation.sums_of(table).is_none();
        let is_scanned = |table: &Table| self.scanned.iter().any(|name| name == table.name());
        let kept = preparation.parent.tables().iter();
        let kept = kept.filter(|table| {
            plan.has_snapshot || estimate(table).is_some() || lacks_sums(table) || is_scanned(table)
        });
        // The reverse delta restores all records of a dropped type.
        let dropped = preparation.dropped().filter(|table| plan.has_delta && !table.is_empty());
        let types = kept.chain(dropped).map(|table| {
            let name = table.name();
            let records = preparation.published.table(name).map_or(0, Table::len);
            let stored = (records, self.stored_bytes.get(&TypeId::of(name)).copied().unwrap_or(0));
            let (tasks, shards) = estimate(table).unwrap_or(&Estimate::new(name, 0, 0)).divide(stored)?;
            Ok(TypePlan {
                name: name.to_owned(),
                tasks,
                has_input: estimate(table).is_some(),
                has_records: records > 0,
                is_continued: !table.is_empty(),
                has_patches: preparation.deltas[1] == Deltas::Fields,
                shards,
                changes: 1,
                is_fixed: false,
            })
        });
        types.collect()
    }

    /// Decides what follows from `receipts`. After an error, the plan is the same as before.
    pub(super) fn decide(
        &mut self,
        receipts: &[Receipt],
        validators: &[Arc<dyn Validator>],
        random: &dyn Random,
    ) -> Result<Decision> {
        let (plan, preparation) = (self.plan.clone(), &self.preparation);
        let receipts = Receipts::check(&plan, receipts)?;
        let sums = self.sums(&receipts)?;
        let changes = preparation
            .changes(sums.iter().map(|sums| TypeChange::of_sums(sums.counts, sums.after)).collect());
        let after = State::without_records(plan.dataset, plan.version(), plan.seed, Arc::clone(&plan.schema));
        let after = Arc::new(after.outlined(self.options.tags.clone(), sums.iter().map(|sums| sums.after)));
        let is_unchanged = preparation.is_unchanged(&changes.types);
        if !is_unchanged && !self.options.allow_empty {
            preparation.refuse_emptied(&changes.types)?;
        }
        let counted: Vec<_> = sums.iter().map(|sums| sums.counted.clone()).collect();
        let states = (&*preparation.published, (!is_unchanged).then_some(&*after));
        let verdicts = judge_sums(validators, states, (&changes, &counted), &receipts.measures());
        if !verdicts.iter().all(Verdict::passed) {
            return Ok(Decision::Refuse(verdicts));
        }
        if is_unchanged {
            return Ok(Decision::Unchanged);
        }
        if let Some(name) = receipts.colliding_type() {
            let seed = self
                .preparation
                .seeds
                .pop()
                .ok_or_else(|| BuildError::Collision { type_name: name.to_owned() })?;
            self.plan =
                Plan { seed, is_reseeded: true, has_delta: false, has_snapshot: true, ..plan.clone() };
            (self.plan.types, self.compared) = (self.types()?, Some(sums));
        } else if let Some(types) = receipts.recut() {
            self.plan.types = types;
        } else {
            let lists = preparation.parent.tables().iter().filter_map(|table| {
                let list = receipts.part_sums(table.name()).or_else(|| preparation.sums_of(table))?;
                Some((table.name().to_owned(), list))
            });
            let parts = PartSums::new(plan.parts, lists);
            let prepared = preparation.join(&after, &changes.types, receipts.sections(), parts)?;
            return Ok(Decision::Publish(Box::new(prepared), verdicts));
        }
        self.plan.id = random.next_u64();
        Ok(Decision::Repeat)
    }

    /// Returns what the version does to each table of the parent.
    fn sums(&self, receipts: &Receipts<'_>) -> Result<Vec<TypeSums>, BuildError> {
        if !self.plan.is_reseeded {
            receipts.confirm_parent(&self.preparation.published)?;
        }
        let sums = self.preparation.parent.tables().iter().enumerate().map(|(index, table)| {
            let found = receipts.sums(table);
            ensure_hashable(table.name(), found.after.0)?;
            let compared = self.compared.as_ref().map_or(&found, |compared| &compared[index]);
            match compared.after == found.after {
                true => Ok(compared.clone()),
                false => Err(BuildError::InputChanged { type_name: table.name().to_owned() }),
            }
        });
        sums.collect()
    }
}
