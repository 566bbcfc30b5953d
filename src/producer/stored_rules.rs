//! The stored rules of the dataset as validators of a producer.

use std::sync::Arc;

use super::newest::Newest;
use super::{CycleKind, Validator};
use crate::error::Result;
use crate::format::Tags;
use crate::log::Tail;
use crate::rules::{Rule, RuleReader, RulesError, Seal, TAG};

/// Turns a stored rule into a validator. An error refuses each version.
pub(crate) type RuleCompiler = fn(&Rule) -> Result<Arc<dyn Validator>>;

/// Follows the rules of the dataset from cycle to cycle.
#[derive(Default)]
pub(super) struct StoredRules {
    /// `None` if the producer does not obey them.
    pub(super) compiler: Option<RuleCompiler>,
    /// Those of the current cycle.
    pub(super) validators: Vec<Arc<dyn Validator>>,
    reader: RuleReader,
    /// The revision of the validators.
    seal: Option<Seal>,
    /// Whether the current cycle obeys the rules.
    are_obeyed: bool,
    /// Whether the program has chosen to skip the rules, or was warned that it does.
    pub(super) skips_knowingly: bool,
    /// The number of cycles that have skipped them otherwise.
    skipping_cycles: u64,
}

impl StoredRules {
    /// Reads the rules for a cycle. A rollback obeys none, because its content has served before.
    pub(super) async fn update(&mut self, kind: CycleKind, tail: &Tail, newest: &Newest) -> Result<()> {
        let Some(compile) = self.compiler.filter(|_| !matches!(kind, CycleKind::Rollback(_))) else {
            (self.validators, self.seal, self.are_obeyed) = (Vec::new(), None, false);
            return Ok(());
        };
        let (revision, seal) = self.reader.newest(tail.dataset(), &seals(tail, newest)).await?.unzip();
        // Validators may remember what they have checked.
        if seal != self.seal {
            let rules = revision.iter().flat_map(|revision| &revision.rules);
            (self.validators, self.seal) = (rules.map(compile).collect::<Result<_>>()?, seal);
        }
        self.are_obeyed = true;
        Ok(())
    }

    /// Warns once if the dataset has rules that the cycles skip. A look costs a request, so only the cycles 1, 2, 4, 8 and so on take one.
    pub(super) async fn warn_if_skipped(&mut self, kind: CycleKind, tail: &Tail) {
        if self.compiler.is_some() || self.skips_knowingly || matches!(kind, CycleKind::Rollback(_)) {
            return;
        }
        self.skipping_cycles += 1;
        if !self.skipping_cycles.is_power_of_two() || !tracing::event_enabled!(tracing::Level::WARN) {
            return;
        }
        let dataset = tail.dataset();
        if matches!(self.reader.newest(dataset, &[]).await, Ok(Some((revision, _))) if !revision.rules.is_empty())
        {
            self.skips_knowingly = true;
            tracing::warn!(
                "{dataset} has stored rules, which this producer does not check; a Rust program can pass its builder to \
                 `hollowcast_records::publication::obey_stored_rules`"
            );
        }
    }

    /// Tells whether the store has other rules than the last cycle has obeyed.
    pub(super) async fn have_changed(&mut self, tail: &Tail, newest: &Newest) -> Result<bool> {
        if !self.are_obeyed {
            return Ok(false);
        }
        let found = self.reader.newest(tail.dataset(), &seals(tail, newest)).await?;
        Ok(found.map(|(_, seal)| seal) != self.seal)
    }

    /// Fails if the tail of a signed log names later rules than the cycle has obeyed. Somebody may have deleted them.
    pub(super) fn confirm(&self, tail: &Tail) -> Result<(), RulesError> {
        let obeyed = self.seal.map_or(0, |seal| seal.revision);
        match Seal::of_tail(tail) {
            Some(sealed) if self.are_obeyed && sealed.revision > obeyed => Err(RulesError::Changed),
            _ => Ok(()),
        }
    }

    /// Returns the tags for the manifest of the next version. A version that the rules have not checked passes the seal on.
    pub(super) fn tagged(&self, mut tags: Tags, newest: &Newest) -> Tags {
        tags.remove(TAG);
        let seal = self.seal.or_else(|| of_version(newest));
        tags.extend(seal.map(|seal| (TAG.to_owned(), seal.to_tag(self.seal.is_some()))));
        tags
    }
}

fn seals(tail: &Tail, newest: &Newest) -> Vec<Seal> {
    Seal::of_tail(tail).into_iter().chain(of_version(newest)).collect()
}

fn of_version(newest: &Newest) -> Option<Seal> {
    Seal::of_tags(&newest.manifest.as_ref()?.tags).map(|(seal, _)| seal)
}
