//! The stored rules of the dataset as validators of a producer.

use std::sync::Arc;

use super::newest::Newest;
use super::{CycleKind, Finding, ProducerError, Validator, Verdict};
use crate::error::Result;
use crate::format::Tags;
use crate::identifiers::Sequence;
use crate::log::Tail;
use crate::rules::{Rule, RuleReader, RulesError, Seal, TAG};

/// Turns a stored rule into a validator. An error refuses each version.
pub(crate) type RuleCompiler = fn(&Rule) -> Result<Arc<dyn Validator>>;

/// The name of the check that refuses a producer which cannot check the rules.
pub(super) const UNCHECKED: &str = "stored rules";

pub(super) fn unchecked_rules() -> Finding {
    Finding::new(
        "the dataset has stored rules, which this producer cannot check; pass its builder to \
         `hollowcast_records::publication::obey_stored_rules`, or call `skip_stored_rules` on it",
    )
}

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
    /// Whether the program has chosen to skip the rules.
    pub(super) are_skipped: bool,
    /// Whether the dataset has rules that the producer neither obeys nor skips.
    pub(super) are_unchecked: bool,
    /// The log entry at which the dataset was last known to have no rules. Each change of the rules adds an entry.
    absent_at: Option<Sequence>,
}

impl StoredRules {
    /// Reads the rules for a cycle. A rollback obeys none, because its content has served before.
    pub(super) async fn update(&mut self, kind: CycleKind, tail: &Tail, newest: &Newest) -> Result<()> {
        let Some(compile) = self.compiler.filter(|_| !matches!(kind, CycleKind::Rollback(_))) else {
            (self.validators, self.seal, self.are_obeyed) = (Vec::new(), None, false);
            return self.look_for_unchecked(kind, tail, newest).await;
        };
        let (revision, seal) = self.reader.newest(tail.dataset(), &seals(tail, newest)).await?.unzip();
        if seal != self.seal {
            let rules = revision.iter().flat_map(|revision| &revision.rules);
            (self.validators, self.seal) = (rules.map(compile).collect::<Result<_>>()?, seal);
        }
        self.are_obeyed = true;
        Ok(())
    }

    /// Sets `are_unchecked`. That costs a request only if somebody else has written to the log.
    async fn look_for_unchecked(&mut self, kind: CycleKind, tail: &Tail, newest: &Newest) -> Result<()> {
        let at = tail.known().map(|known| known.entry.sequence);
        let is_exempt = self.compiler.is_some() || self.are_skipped || matches!(kind, CycleKind::Rollback(_));
        self.are_unchecked = false;
        if !is_exempt && (at.is_none() || at != self.absent_at) {
            let found = Box::pin(self.reader.newest(tail.dataset(), &seals(tail, newest))).await?;
            self.are_unchecked = found.is_some_and(|(revision, _)| !revision.rules.is_empty());
            self.absent_at = at.filter(|_| !self.are_unchecked);
        }
        Ok(())
    }

    /// Notes that the producer has written the log entry `sequence` itself.
    pub(super) fn note_own_entry(&mut self, sequence: Sequence) {
        self.absent_at = self.absent_at.map(|at| if at.0 + 1 == sequence.0 { sequence } else { at });
    }

    /// Tells whether the store has other rules than the last cycle has obeyed.
    pub(super) async fn have_changed(&mut self, tail: &Tail, newest: &Newest) -> Result<bool> {
        if !self.are_obeyed {
            return Ok(false);
        }
        let found = self.reader.newest(tail.dataset(), &seals(tail, newest)).await?;
        Ok(found.map(|(_, seal)| seal) != self.seal)
    }

    /// Fails if the tail shows rules that the cycle has not met. In a signed log, somebody may have deleted them.
    pub(super) async fn confirm(&mut self, kind: CycleKind, tail: &Tail, newest: &Newest) -> Result<()> {
        self.look_for_unchecked(kind, tail, newest).await?;
        if self.are_unchecked {
            let verdict = Verdict { validator: UNCHECKED.to_owned(), findings: vec![unchecked_rules()] };
            return Err(ProducerError::refused(vec![verdict]));
        }
        let obeyed = self.seal.map_or(0, |seal| seal.revision);
        match Seal::of_tail(tail) {
            Some(sealed) if self.are_obeyed && sealed.revision > obeyed => Err(RulesError::Changed.into()),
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
