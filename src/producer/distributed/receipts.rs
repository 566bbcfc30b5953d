//! Checks the receipts of a plan, and adds them up.

use super::super::gate::Census;
use super::super::prepare::Blobs;
use super::super::validate::Counted;
use super::error::BuildError;
use super::plan::TypePlan;
use super::{Plan, Receipt};
use crate::error::Result;
use crate::format::sections::changes::ChangeCounts;
use crate::format::{RangeSums, SectionKind, StagedSection};
use crate::identifiers::Fingerprint;
use crate::state::{State, Table};

/// Exactly one receipt of each task, none of them with bad input.
pub(super) struct Receipts<'r> {
    plan: &'r Plan,
    /// In the order of the tasks.
    all: Vec<&'r Receipt>,
}

/// What the new version does to a type.
#[derive(Clone)]
pub(super) struct TypeSums {
    pub(super) after: (u64, Fingerprint),
    pub(super) counts: ChangeCounts,
    pub(super) counted: Counted,
}

impl<'r> Receipts<'r> {
    pub(super) fn check(plan: &'r Plan, receipts: &'r [Receipt]) -> Result<Self> {
        let mut all: Vec<&Receipt> = receipts.iter().collect();
        all.sort_by_key(|receipt| receipt.task);
        for receipt in &all {
            if receipt.plan != plan.id {
                return Err(BuildError::OtherPlan { number: receipt.task }.into());
            }
            if receipt.sums.as_ref().is_some_and(|sums| sums.each().len() != plan.parts as usize) {
                return Err(BuildError::Malformed { what: "receipt" }.into());
            }
            let (planned, _) = plan.task(receipt.task)?;
            if let Some(bad_input) = &receipt.bad_input {
                return Err(bad_input.error(&planned.name).into());
            }
        }
        if let Some(pair) = all.windows(2).find(|pair| pair[0].task == pair[1].task) {
            return Err(BuildError::DoubleReceipt { number: pair[0].task }.into());
        }
        let tasks = plan.tasks();
        match (0..tasks)
            .find(|number| all.get(*number as usize).is_none_or(|receipt| receipt.task != *number))
        {
            Some(number) => Err(BuildError::MissingReceipt { number, tasks }.into()),
            None => Ok(Self { plan, all }),
        }
    }

    fn by_type(&self) -> impl Iterator<Item = (&TypePlan, &[&'r Receipt])> {
        self.plan
            .numbered()
            .map(|(planned, tasks)| (planned, &self.all[tasks.start as usize..tasks.end as usize]))
    }

    /// Returns `None` for a type without tasks.
    fn of_type(&self, name: &str) -> Option<&[&'r Receipt]> {
        self.by_type().find(|(planned, _)| planned.name == name).map(|(_, receipts)| receipts)
    }

    /// Fails unless the ranges that the tasks loaded add up to `published`.
    pub(super) fn confirm_parent(&self, published: &State) -> Result<(), BuildError> {
        for (planned, receipts) in self.by_type() {
            let expected = published.table(&planned.name).map(|table| (table.len(), table.fingerprint()));
            if total(receipts, |receipt| receipt.before) != expected.unwrap_or_default() {
                return Err(BuildError::Parent {
                    type_name: planned.name.clone(),
                    version: published.version(),
                });
            }
        }
        Ok(())
    }

    /// See [`Driver::counts`](super::Driver::counts).
    pub(super) fn counts(&self) -> Vec<(String, u64, u64)> {
        let counts = self.by_type().filter(|(planned, _)| planned.has_input).map(|(planned, receipts)| {
            let given = receipts.iter().map(|receipt| receipt.given).sum();
            (planned.name.clone(), given, total(receipts, |receipt| receipt.after).0)
        });
        counts.collect()
    }

    /// Returns what the tasks have made of a table of the parent.
    pub(super) fn sums(&self, parent: &Table) -> TypeSums {
        let receipts = self.of_type(parent.name());
        let sum = |field: fn(&Receipt) -> u64| {
            receipts.into_iter().flatten().map(|receipt| field(receipt)).sum::<u64>()
        };
        let kept = (parent.len(), parent.fingerprint());
        let mut censuses = receipts.into_iter().flatten().map(|receipt| &receipt.counted.census);
        let first = censuses.next().cloned().unwrap_or_default();
        let census = censuses.fold(first, Census::join);
        TypeSums {
            after: receipts.map_or(kept, |receipts| total(receipts, |receipt| receipt.after)),
            counts: ChangeCounts {
                added: sum(|receipt| receipt.counts.added),
                removed: sum(|receipt| receipt.counts.removed),
                changed: sum(|receipt| receipt.counts.changed),
            },
            counted: Counted { removed_keys: sum(|receipt| receipt.counted.removed_keys), census },
        }
    }

    /// Returns the sums of the parts of a type, if it has tasks and the manifest needs them.
    pub(super) fn part_sums(&self, name: &str) -> Option<RangeSums> {
        let shares = self.of_type(name)?.iter().filter_map(|receipt| receipt.sums.clone());
        shares.reduce(|sum, share| sum.plus(&share))
    }

    pub(super) fn measures(&self) -> Vec<&[Vec<u8>]> {
        self.all.iter().map(|receipt| &receipt.measures[..]).collect()
    }

    /// Returns a type whose keys need another seed.
    pub(super) fn colliding_type(&self) -> Option<&str> {
        let found = self.by_type().find(|(_, receipts)| receipts.iter().any(|receipt| receipt.collides));
        found.map(|(planned, _)| planned.name.as_str())
    }

    /// Returns the types with fixed cuts if the sections of some type do not fit together. Each cut is the finest that a task chose.
    pub(super) fn recut(&self) -> Option<Vec<TypePlan>> {
        let cut = |sections: &[StagedSection]| {
            sections.first().map(|first| (first.entry.id.kind, first.entry.id.parts))
        };
        let cuts = |receipt: &Receipt| [cut(&receipt.delta), cut(&receipt.reverse), cut(&receipt.snapshot)];
        let is_even =
            |receipts: &[&Receipt]| receipts.iter().all(|receipt| cuts(receipt) == cuts(receipts[0]));
        if self.by_type().all(|(_, receipts)| is_even(receipts)) {
            return None;
        }
        let types = self.by_type().map(|(planned, receipts)| {
            let mut fixed = TypePlan { shards: 1, changes: 1, is_fixed: true, ..planned.clone() };
            for receipt in receipts {
                let [delta, reverse, snapshot] =
                    cuts(receipt).map(|cut| cut.map_or(1, |(_, parts)| parts / planned.tasks));
                fixed.shards = fixed.shards.max(snapshot);
                fixed.changes = fixed.changes.max(delta).max(reverse);
                fixed.has_patches &=
                    cut(&receipt.delta).is_some_and(|(kind, _)| kind == SectionKind::Patches);
            }
            fixed
        });
        Some(types.collect())
    }

    /// Collects the sections of each blob. The expanded length is what the patches add to the delta.
    pub(super) fn sections(&self) -> Blobs<Vec<StagedSection>> {
        let all = |of: fn(&Receipt) -> &Vec<StagedSection>| {
            self.all.iter().flat_map(|receipt| of(receipt)).copied().collect::<Vec<_>>()
        };
        Blobs {
            delta: self.plan.has_delta.then(|| all(|receipt| &receipt.delta)),
            reverse: self.plan.has_delta.then(|| all(|receipt| &receipt.reverse)),
            snapshot: self.plan.has_snapshot.then(|| all(|receipt| &receipt.snapshot)),
            expanded_length: Some(self.all.iter().map(|receipt| receipt.expansion).sum()),
        }
    }
}

fn total(receipts: &[&Receipt], of: fn(&Receipt) -> (u64, Fingerprint)) -> (u64, Fingerprint) {
    let ranges = receipts.iter().map(|receipt| of(receipt));
    (ranges.clone().map(|(records, _)| records).sum(), ranges.map(|(_, fingerprint)| fingerprint).sum())
}
