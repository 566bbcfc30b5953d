//! Versions without a delta: because of a schema change, or because the newest version was damaged.

use hollowcast::ErrorKind;
use hollowcast::consumer::Memory;
use hollowcast::internal::prelude::*;
use hollowcast::internal::store::{ObjectKind, ObjectName};

use super::chain::Chain;
use super::content::{Content, KnownVersion};
use super::editions::SchemaForm;
use super::kind::Growth;

/// Whether there is a break between two versions, in either direction.
pub(crate) fn crosses_break(versions: &[KnownVersion], from: usize, to: usize) -> bool {
    versions[from.min(to)..=from.max(to)].iter().skip(1).any(|version| version.is_break)
}

impl Chain {
    /// Whether a version with a schema of `form` has to be a break.
    pub(crate) fn is_break(&self, form: SchemaForm) -> bool {
        let newest = self.versions.last();
        newest.is_some_and(|newest| !newest.is_readable || newest.form.edition != form.edition)
    }

    /// The content that a version with a schema of `form` is compared with: that of the newest version, or none across a break.
    pub(crate) fn baseline(&self, form: SchemaForm) -> Content {
        match self.versions.last() {
            Some(newest) if !self.is_break(form) => newest.content.clone(),
            _ => self.editions.edition(form).without_records(),
        }
    }

    /// The form of the dataset's schema after a version with a schema of `form`. Fields are only removed by a break.
    pub(crate) fn form_of_next(&self, form: SchemaForm) -> SchemaForm {
        match self.versions.last() {
            Some(newest) if !self.is_break(form) => {
                SchemaForm { growth: newest.form.growth.max(form.growth), ..form }
            }
            _ => form,
        }
    }

    /// The growth of each type in the newest version; `None` for all if a version with a schema of `form` does not continue it.
    pub(crate) fn growths_before(&self, form: SchemaForm) -> Vec<Option<Growth>> {
        match self.versions.last() {
            Some(newest) if !self.is_break(form) => newest.growths.clone(),
            _ => vec![None; self.editions.edition(form).shape.types.len()],
        }
    }

    /// The growth of each type in the next version. A rollback keeps only the types of the `restored` version.
    pub(crate) fn growths_of_next(
        &self,
        form: SchemaForm,
        restored: Option<&[Option<Growth>]>,
    ) -> Vec<Option<Growth>> {
        let types = self.editions.edition(form).shape.types.iter().zip(self.growths_before(form));
        let growths = types.enumerate().map(|(number, (record_type, before))| match restored {
            Some(restored) => restored[number].and(before.max(restored[number])),
            None => before.max((record_type.since <= form.growth).then_some(form.growth)),
        });
        growths.collect()
    }

    /// Damages the newest version in the store, and publishes a break after it.
    pub(crate) async fn damage_newest(&mut self) {
        let Some(newest) = self.versions.len().checked_sub(1) else { return };
        if !self.may_damage || self.targets.hold_at(newest) {
            return;
        }
        self.end_producer().await;
        self.damage(self.versions[newest].number).await;
        self.versions[newest].is_readable = false;
        // The state directory would still have the version.
        self.memory = Memory::Heap;
        let Err(refused) = self.producer_builder(self.form).start().await else {
            panic!("a producer started from a damaged version");
        };
        assert!(matches!(refused.kind(), ErrorKind::Corrupt | ErrorKind::NotFound), "{refused}");
        assert!(refused.to_string().contains("--accept-break"), "{refused}");
        let builder = self.producer_builder(self.form).break_if_unreadable(true);
        self.producer = Some(builder.start().await.expect("the producer starts"));
        self.check_producer("damaging the newest version");
        while !self.versions[self.versions.len() - 1].is_readable {
            match self.choices.below(3) {
                0 => self.full_cycle().await,
                1 => self.incremental_cycle().await,
                _ => self.roll_back().await,
            }
        }
        self.tally.count("damaged");
    }

    /// Damages or deletes every snapshot and delta that leads to version `number`.
    async fn damage(&mut self, number: u64) {
        for kind in [ObjectKind::Deltas, ObjectKind::Snapshots] {
            let objects = self.dataset.list(kind, None).await.expect("the objects are listed");
            let leads_to = |name: &ObjectName| match name {
                ObjectName::Delta { to, .. } => to.0 == number,
                ObjectName::Snapshot { version, .. } => version.0 == number,
                _ => false,
            };
            for object in objects.iter().map(|object| object.name).filter(leads_to) {
                if self.choices.chance(50) {
                    self.dataset.delete(&object).await.expect("the object is deleted");
                    continue;
                }
                let bytes = self.dataset.get(&object, u64::MAX).await.expect("the object is read");
                let damaged: Vec<u8> = bytes.iter().map(|byte| !byte).collect();
                self.dataset.put(&object, damaged).await.expect("the object is replaced");
            }
        }
    }
}
