//! Validators judge a version before it is published (keeps semantics 7).

mod candidate;
mod counts;
mod custom;
mod dangling;
mod pinned;
mod ranges;
pub(crate) mod removed_keys;
pub(crate) mod verdict;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use rayon::prelude::*;

use super::CycleKind;
use super::compare::Changes;
use crate::state::State;
use crate::tasks::panic_text;
use crate::workers;

pub use candidate::{Candidate, ChangedRecord};
pub use counts::{CountChange, Limit, MinimumCount};
pub use custom::{ChangedRecords, Check};
pub use dangling::DanglingReferences;
pub(super) use pinned::{PinnedComparison, verdict_of_distributed_build};
pub(super) use ranges::{Counted, judge_sums, measure};
pub use ranges::{RangeValidator, Scope};
pub use removed_keys::RemovedKeys;
pub use verdict::{Finding, MAX_EXAMPLES, Verdict};

/// Judges each version before it is uploaded, and can refuse it.
///
/// All validators run, in parallel on the threads of this library. If any of them finds a problem, the cycle fails and reports the findings of
/// all. A panic counts as a finding. Duplicate keys and nulls in keys need no validator; such records are refused when they are added.
///
/// [`Check`] and [`ChangedRecords`] turn closures into validators.
pub trait Validator: Send + Sync {
    /// The name of the validator in findings.
    fn name(&self) -> &str;

    /// Returns all problems of the candidate. It is published if no validator returns any.
    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding>;

    /// Returns all problems of the newest version, when a full cycle has stated the same records again. Any problem fails the cycle.
    ///
    /// Such a cycle has no candidate. A validator that may be newer than the records implements this, so that they do not seem to pass. Default: none.
    fn judge_unchanged(&self, _newest: &State) -> Vec<Finding> {
        Vec::new()
    }

    /// Tells how much of a version the validator needs at once. A [distributed](super::distributed) build refuses those that need all of it.
    #[doc(hidden)]
    fn scope(&self) -> Scope<'_> {
        Scope::State
    }

    /// Tells whether it is a limit on change, which may hold against the pinned version instead of the newest.
    #[doc(hidden)]
    fn limits_change(&self) -> bool {
        false
    }

    /// Returns its limit on the keys that a version removes, and the type if it is for only one. That can raise the default limit.
    #[doc(hidden)]
    fn removal_limit(&self) -> Option<(Option<&str>, Limit)> {
        None
    }

    /// Tells whether `pinned` has what this limit on change measures in a type.
    #[doc(hidden)]
    fn can_compare_with(&self, pinned: &State, type_name: &str) -> bool {
        pinned.table(type_name).is_some()
    }
}

/// Runs all validators. Returns their verdicts in the same order.
pub(super) async fn judge(
    validators: Vec<Arc<dyn Validator>>,
    kind: CycleKind,
    before: Arc<State>,
    after: Arc<State>,
    changes: Changes,
) -> Vec<Verdict> {
    workers::run(move || {
        let candidate = Candidate::new(kind, &before, &after, &changes);
        validators.par_iter().map(|validator| verdict(&**validator, || validator.judge(&candidate))).collect()
    })
    .await
}

/// Runs all validators for a cycle that has changed nothing.
pub(super) async fn judge_unchanged(
    validators: Vec<Arc<dyn Validator>>,
    kind: CycleKind,
    newest: Arc<State>,
) -> Vec<Verdict> {
    if kind != CycleKind::Full || validators.is_empty() {
        return Vec::new();
    }
    workers::run(move || {
        validators
            .par_iter()
            .map(|validator| verdict(&**validator, || validator.judge_unchanged(&newest)))
            .collect()
    })
    .await
}

fn verdict(validator: &dyn Validator, judge: impl FnOnce() -> Vec<Finding>) -> Verdict {
    let name = catch_unwind(AssertUnwindSafe(|| validator.name().to_owned()));
    let findings = catch_unwind(AssertUnwindSafe(judge));
    Verdict {
        validator: name.unwrap_or_else(|_| "a validator".to_owned()),
        findings: findings
            .unwrap_or_else(|panic| vec![Finding::new(format!("it panicked: {}", panic_text(&*panic)))]),
    }
}
