//! Validators in a distributed build, where no process has the whole state.

use std::fmt::Display;
use std::sync::Arc;

use super::super::CycleKind;
use super::super::compare::Changes;
use super::super::gate::Census;
use super::{Candidate, Finding, Validator, Verdict, verdict};
use crate::error::Result;
use crate::producer::validate::removed_keys::CandidateRemovals;
use crate::schema::Schema;
use crate::state::State;

/// What a validator needs to see at once.
#[non_exhaustive]
pub enum Scope<'v> {
    /// Any records.
    State,
    /// Schemas, numbers of records, and [`Candidate::removed_keys`].
    Counts,
    /// The records of one range of key hashes.
    Ranges(&'v dyn RangeValidator),
}

/// A validator that measures each range in its task, and judges all measures on the driver. Tasks create it again from its name and its text.
pub trait RangeValidator: Display {
    /// Returns the types that must be measured even if they have no input.
    ///
    /// # Errors
    /// If the validator does not fit `schema`.
    fn scanned_types(&self, schema: &Schema) -> Result<Vec<String>>;

    /// Measures a candidate whose states have only the records of one range.
    fn measure(&self, range: &Candidate<'_>) -> Result<Vec<u8>>;

    /// Returns all problems of the version.
    fn judge_measures(&self, measures: &[&[u8]]) -> Vec<Finding>;
}

/// What the gate needs to know about a range, or about all ranges of a type.
#[derive(Clone, Debug, Default)]
pub(in crate::producer) struct Counted {
    /// Unlike the counts of the changes, this also holds across a break.
    pub(in crate::producer) removed_keys: u64,
    pub(in crate::producer) census: Census,
}

/// Returns what the gate counts in a range of the type `name`, and the measure of each [`RangeValidator`].
pub(in crate::producer) fn measure(
    validators: &[Arc<dyn Validator>],
    name: &str,
    [before, after]: [&State; 2],
    changes: &Changes,
) -> Result<(Counted, Vec<Vec<u8>>)> {
    let (before, after) = (before.taken_for_whole(), after.taken_for_whole());
    let candidate = Candidate::new(CycleKind::Full, &before, &after, changes);
    let measures = validators.iter().filter_map(|validator| match validator.scope() {
        Scope::Ranges(validator) => Some(validator.measure(&candidate)),
        Scope::State | Scope::Counts => None,
    });
    let (removed_keys, census) =
        (candidate.removed_keys(name).unwrap_or(0), Census::take(&candidate, name, true));
    Ok((Counted { removed_keys, census }, measures.collect::<Result<_>>()?))
}

/// Runs all validators on two outlines, of which there is no second if nothing changed.
///
/// `counted` has the sums of each table, and `measures` has those of each task.
pub(in crate::producer) fn judge_sums(
    validators: &[Arc<dyn Validator>],
    (before, after): (&State, Option<&State>),
    (changes, counted): (&Changes, &[Counted]),
    measures: &[&[Vec<u8>]],
) -> Vec<Verdict> {
    let candidate = after.map(|after| {
        let mut candidate = Candidate::new(CycleKind::Full, before, after, changes);
        candidate.counted = Some(counted);
        candidate
    });
    let mut measures: Vec<_> = measures.iter().map(|of_task| of_task.iter()).collect();
    let verdicts = validators.iter().map(|validator| {
        verdict(&**validator, || match (validator.scope(), &candidate) {
            (Scope::Ranges(validator), _) => {
                let own = measures.iter_mut().filter_map(Iterator::next).map(Vec::as_slice);
                validator.judge_measures(&own.collect::<Vec<_>>())
            }
            (_, Some(candidate)) => validator.judge(candidate),
            (_, None) => validator.judge_unchanged(before),
        })
    });
    verdicts.collect()
}
