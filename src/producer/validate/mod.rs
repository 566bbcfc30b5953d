//! Validators judge a version before it is published (keeps semantics 7).

mod candidate;
mod counts;
mod custom;
mod dangling;
mod removed_keys;
mod verdict;

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use rayon::prelude::*;

use super::compare::Changes;
use crate::listeners::panic_text;
use crate::state::State;
use crate::workers;

pub use candidate::{Candidate, ChangedRecord};
pub use counts::{CountChange, Limit, MinimumCount};
pub use custom::{ChangedRecords, Check};
pub use dangling::DanglingReferences;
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
}

/// Runs all validators. Returns their verdicts in the same order.
pub(super) async fn judge(
    validators: Vec<Arc<dyn Validator>>,
    before: Arc<State>,
    after: Arc<State>,
    changes: Changes,
) -> Vec<Verdict> {
    workers::run(move || {
        let candidate = Candidate::new(&before, &after, &changes);
        validators.par_iter().map(|validator| verdict(&**validator, &candidate)).collect()
    })
    .await
}

fn verdict(validator: &dyn Validator, candidate: &Candidate<'_>) -> Verdict {
    let name = catch_unwind(AssertUnwindSafe(|| validator.name().to_owned()));
    let findings = catch_unwind(AssertUnwindSafe(|| validator.judge(candidate)));
    Verdict {
        validator: name.unwrap_or_else(|_| "a validator".to_owned()),
        findings: findings
            .unwrap_or_else(|panic| vec![Finding::new(format!("it panicked: {}", panic_text(&*panic)))]),
    }
}
