//! Judges a correction against the version at which everyone is pinned (keeps semantics 7).
//!
//! A correction differs from a bad version as much as that differs from a good one, so limits on change would refuse
//! it. But consumers go from the pinned version to the correction, and never see that difference.
//!
//! The hold after a person's abort or after a rollback counts as a pin.

use std::sync::Arc;

use rayon::prelude::*;

use super::super::CycleKind;
use super::super::compare::{Changes, CheckedReferences, TypeChange};
use super::super::newest::Newest;
use super::{Candidate, Finding, Validator, Verdict, verdict};
use crate::advice::Advice;
use crate::format::sections::changes::ChangeCounts;
use crate::identifiers::Version;
use crate::loader::{Chain, VersionLoader};
use crate::log::Tail;
use crate::state::State;
use crate::workers;

/// The name of the verdict that says why the pinned version was not compared.
const NOT_COMPARED: &str = "pinned version";

/// A version that validators have judged against the newest one.
pub(in crate::producer) struct PinnedComparison {
    pub(in crate::producer) validators: Vec<Arc<dyn Validator>>,
    pub(in crate::producer) kind: CycleKind,
    pub(in crate::producer) after: Arc<State>,
    pub(in crate::producer) drop_types: Vec<String>,
}

impl PinnedComparison {
    /// Clears the findings if only limits on change have any, and all of these limits hold against the pinned version.
    ///
    /// If they do not hold there either, or that version cannot be loaded, further verdicts say so.
    pub(in crate::producer) async fn revise(
        self,
        mut verdicts: Vec<Verdict>,
        tail: &mut Tail,
        loader: &VersionLoader,
        newest: &Newest,
    ) -> Vec<Verdict> {
        let Some((chain, version)) = pin_that_could_help(&self.validators, &verdicts, tail).await else {
            return verdicts;
        };
        match loader.load(&chain, Some(version), newest.loaded().as_ref()).await {
            Ok(pinned) => workers::run(move || self.revise_against(&pinned.state, verdicts)).await,
            Err(error) => {
                verdicts.push(not_compared(Finding::new(format!(
                    "the limits may hold against version {version}, but it cannot be loaded: {error}; try again, \
                     pin another good version, or raise the limits until the correction is published"
                ))));
                verdicts
            }
        }
    }

    fn revise_against(&self, pinned: &State, mut verdicts: Vec<Verdict>) -> Vec<Verdict> {
        let changes = self.changes_since(pinned);
        let candidate = Candidate::new(self.kind, pinned, &self.after, &changes);
        let limits = self.validators.par_iter().filter(|validator| validator.limits_change());
        let objections = limits.map(|limit| {
            let Verdict { validator, findings } = verdict(&**limit, || limit.judge(&candidate));
            Verdict {
                validator: format!("{validator}, against the pinned version {}", pinned.version()),
                findings,
            }
        });
        let objections: Vec<_> = objections.filter(|verdict| !verdict.passed()).collect();
        if !objections.is_empty() {
            verdicts.extend(objections);
            return verdicts;
        }
        // Types and fields that the pinned version lacks stay judged against the newest.
        for (validator, verdict) in self.validators.iter().zip(&mut verdicts) {
            verdict.findings.retain(|finding| {
                finding.type_name.as_ref().is_none_or(|name| !validator.can_compare_with(pinned, name))
            });
        }
        verdicts
    }

    /// States all records anew, as a break does. The limits then match the records of both versions by key.
    fn changes_since(&self, pinned: &State) -> Changes {
        let after = &self.after;
        let parent = State::without_records(
            after.dataset(),
            pinned.version(),
            after.seed(),
            Arc::clone(after.schema()),
        );
        let counts = pinned.tables().iter().map(|table| (table.name().to_owned(), table.len()));
        let counts =
            counts.filter(|(name, _)| after.table(name).is_some() || !self.drop_types.contains(name));
        let types = after
            .tables()
            .iter()
            .map(|table| TypeChange::of_sums(ChangeCounts::default(), (table.len(), table.fingerprint())));
        Changes {
            parent: Arc::new(parent),
            counts_before: counts.collect(),
            types: types.collect(),
            references: CheckedReferences::default(),
        }
    }
}

/// Names the way out for a refused build, whose tasks have compared their ranges only with the newest version.
pub(in crate::producer) async fn verdict_of_distributed_build(
    validators: &[Arc<dyn Validator>],
    verdicts: &[Verdict],
    tail: &mut Tail,
) -> Option<Verdict> {
    let (_, version) = pin_that_could_help(validators, verdicts, tail).await?;
    let reason = format!(
        "the limits may hold against version {version}, but a distributed build compares only with the newest one: \
         before you try again, raise the limits"
    );
    Some(not_compared(Finding::new(reason).or(Advice::RollBack(version))))
}

/// Returns the older version at which everyone is pinned, if limits on change are all that refuses the new one.
async fn pin_that_could_help(
    validators: &[Arc<dyn Validator>],
    verdicts: &[Verdict],
    tail: &mut Tail,
) -> Option<(Chain, Version)> {
    let others_pass = validators
        .iter()
        .zip(verdicts)
        .all(|(validator, verdict)| verdict.passed() || validator.limits_change());
    if !others_pass || verdicts.iter().all(Verdict::passed) {
        return None;
    }
    // A running producer does not read the log before each cycle.
    if let Err(error) = tail.find().await {
        tracing::warn!(%error, "the log cannot be read, so the limits on change ignore any new pin");
    }
    let entry = &tail.known()?.entry;
    let version = entry.fallback_version().filter(|pinned| *pinned < entry.latest_version())?;
    Some((Chain::at(tail.dataset(), entry.clone()), version))
}

fn not_compared(finding: Finding) -> Verdict {
    Verdict { validator: NOT_COMPARED.to_owned(), findings: vec![finding] }
}
