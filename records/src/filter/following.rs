//! Follows the references on the path of a comparison.
//!
//! A record is tested only when a reference leads to it, and only once. So a filter on few candidates stays cheap, and
//! one on all records reads each referenced record at most once.

use std::sync::Arc;

use hollowcast::State;
use hollowcast::internal::format::sections::packed::Wanted;
use hollowcast::internal::prelude::*;
use hollowcast::internal::state::{ReferenceField, Verdicts};
use hollowcast::internal::wire::{StructReader, WireError};
use hollowcast::schema::Schema;

use super::FilterError;
use super::path::Path;

/// Tests the record in which a path ends.
type EndTest<'t> = dyn Fn(StructReader<'_>) -> Result<bool, WireError> + 't;

/// The way from a record of one state to the records that have the compared field.
#[derive(Debug)]
pub(super) struct Way {
    schema: Arc<Schema>,
    steps: Vec<Step>,
}

#[derive(Debug)]
struct Step {
    reference: ReferenceField,
    /// The pointer of its target that leads on.
    wanted: Wanted,
    verdicts: Verdicts,
}

impl Way {
    /// `end_pointer` leads to the compared field in the last record.
    pub(super) fn new(state: &State, path: &Path<'_>, end_pointer: Option<u16>) -> Result<Self, FilterError> {
        let onward = path.crossed.iter().skip(1).map(|next| next.pointer).chain([end_pointer]);
        let steps = path.crossed.iter().zip(onward).map(|(reference, pointer)| {
            let verdicts = Verdicts::new(state, &path.schema.record_type(reference.target).name)
                .map_err(|error| FilterError::Unreachable { path: path.name(), reason: error.to_string() })?;
            Ok(Step { reference: reference.clone(), wanted: Wanted::only(pointer), verdicts })
        });
        Ok(Self { schema: Arc::clone(state.schema()), steps: steps.collect::<Result<_, _>>()? })
    }

    /// Tells whether a field holds this key.
    pub(super) fn has_key(
        &self,
        field: &ReferenceField,
        record: StructReader<'_>,
        key: &[u8],
    ) -> Result<bool, WireError> {
        self.any_key(field, record, |held| Ok(field.is_key(held, key)))
    }

    /// Tells whether the references of `record` lead to one that passes `test`. Null and dangling ones lead nowhere.
    pub(super) fn any(&self, record: StructReader<'_>, test: &EndTest<'_>) -> Result<bool, WireError> {
        self.any_along(&self.steps, record, test)
    }

    fn any_along(
        &self,
        steps: &[Step],
        record: StructReader<'_>,
        test: &EndTest<'_>,
    ) -> Result<bool, WireError> {
        let Some((step, rest)) = steps.split_first() else { return test(record) };
        self.any_key(&step.reference, record, |key| {
            step.verdicts.passes(key, |row| {
                row.with_pointers(&step.wanted, |target| self.any_along(rest, target.undamaged()?, test))
            })
        })
    }

    fn any_key(
        &self,
        field: &ReferenceField,
        record: StructReader<'_>,
        test: impl Fn(&[u8]) -> Result<bool, WireError>,
    ) -> Result<bool, WireError> {
        let mut found = Ok(false);
        field.visit(&self.schema, record, |key| {
            if found == Ok(false) {
                found = test(key);
            }
        })?;
        found
    }
}
