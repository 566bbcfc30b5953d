//! Finds the task of a record.

use std::ops::Range;

use super::super::ProducerError;
use super::Plan;
use crate::error::Result;
use crate::identifiers::KeySeed;
use crate::part::Part;
use crate::schema::{StructIndex, TypeIndex};
use crate::wire::{CopyPlans, KeyPlan, StructReader};

/// Finds the tasks for the records of one type. Create one for many records.
#[derive(Clone, Debug)]
pub struct Router {
    type_name: String,
    structure: StructIndex,
    copies: CopyPlans,
    keys: KeyPlan,
    seed: KeySeed,
    tasks: Range<u32>,
}

impl Router {
    pub(super) fn new(plan: &Plan, index: TypeIndex, tasks: Range<u32>) -> Self {
        let record_type = plan.schema.record_type(index);
        Self {
            type_name: record_type.name.clone(),
            structure: record_type.structure,
            copies: CopyPlans::new(&plan.schema),
            keys: KeyPlan::new(&plan.schema, index),
            seed: plan.seed,
            tasks,
        }
    }

    /// Returns the number of the task for the record in `words`, which are as for [`Writer::add_words`](crate::producer::Writer::add_words).
    ///
    /// `canonical` is overwritten with the shortest form of the record. All spellings of a key go to the same task.
    ///
    /// # Errors
    /// `Invalid` if the record violates the schema or a limit, or if its key contains a null.
    pub fn route(&self, words: &[u64], canonical: &mut Vec<u64>) -> Result<u32> {
        Ok(self.task_of(words, canonical)?)
    }

    pub(super) fn task_of(&self, words: &[u64], canonical: &mut Vec<u64>) -> Result<u32, ProducerError> {
        let name = &self.type_name;
        canonical.clear();
        let copied = self.copies.copy_words(self.structure, words, canonical);
        copied.map_err(|error| ProducerError::record(name, error))?;
        let record = StructReader::root(canonical).expect("a canonical message has a root");
        let hash =
            self.keys.hash_of(self.seed, record).map_err(|error| ProducerError::record(name, error))?;
        Ok(self.tasks.start + Part::of_hash(hash, self.tasks.end - self.tasks.start).index())
    }
}
