//! The knowledge that a named consumer leaves to its next start (keeps semantics 33).
//!
//! A version is *on probation* from just before it is shown until it has been served for a minute. A clean stop ends the probation too, so a start that
//! finds a version on probation knows that the process before it died.
//!
//! A death during a load, or during the wait of a rollout, is written in advance and taken back afterwards. It thus counts also if the program has
//! outlived its agent.

use std::collections::BTreeMap;

use capnp::message::Builder;
use capnp::serialize::write_message_to_words;

use super::{Report, Trouble, TroubleKind};
use crate::generated::report_capnp::journal;
use crate::identifiers::{Attempt, DatasetId, Version};
use crate::small_message::read_message;
use crate::store::ManifestReference;

/// The number of deaths after which a version is avoided. A single death may be chance.
const FATAL_DEATHS: usize = 2;
/// The number of deaths during the wait of a rollout after which a consumer objects. Each begins the wait anew, so it might never end.
const DEATHS_ON_TRIAL: usize = 3;
/// Marks such a death among the others. No version has this bit.
const ON_TRIAL: u64 = 1 << 63;
/// The number of deaths that are remembered.
const REMEMBERED: usize = 64;

/// The experience of one program with the versions of one dataset. `schemas/report.capnp` explains the fields.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Journal {
    pub(super) id: u64,
    program: u64,
    pub(super) dataset: Option<DatasetId>,
    pub(super) on_probation: Version,
    proven: Version,
    deaths: Vec<Version>,
    pub(super) trouble: Option<Trouble>,
    attempts: BTreeMap<Version, Attempt>,
}

impl Journal {
    pub(super) fn new(id: u64, program: u64) -> Self {
        Self { id, program, ..Self::default() }
    }

    /// Continues the journal of an earlier process. Another program judges all versions anew.
    pub(super) fn resumed(mut self, program: u64) -> Self {
        if program != self.program {
            return Self::new(self.id, program);
        }
        let version = std::mem::take(&mut self.on_probation);
        if !version.is_none() && self.add_death(version) >= FATAL_DEATHS {
            let message = "the process died twice within a minute of serving it".to_owned();
            self.note(Trouble { version, kind: TroubleKind::Died, message }, None);
        }
        self
    }

    /// Forgets the versions of a dataset that was replaced by `dataset`.
    pub(super) fn turn_to(&mut self, dataset: DatasetId) {
        if self.dataset != Some(dataset) {
            *self = Self { dataset: Some(dataset), ..Self::new(self.id, self.program) };
        }
    }

    /// Notes the attempt that a number stands for. Returns whether it stood for another one, which is forgotten.
    pub(super) fn note_attempt(&mut self, seen: &ManifestReference) -> bool {
        let is_other = self.attempts.get(&seen.version).is_some_and(|known| *known != seen.attempt);
        if is_other {
            self.forget(|version| version == seen.version);
        }
        let mut attempts = std::mem::take(&mut self.attempts);
        attempts.retain(|version, _| {
            [self.on_probation, self.proven].contains(version) || self.is_suspect(*version)
        });
        attempts.insert(seen.version, seen.attempt);
        self.attempts = attempts;
        is_other
    }

    /// Returns the attempt that the number of a remembered version stands for.
    pub(super) fn attempt_of(&self, version: Version) -> Option<Attempt> {
        self.attempts.get(&version).copied()
    }

    /// Forgets all versions but those that are `named` by the log of a dataset that was restored from a backup.
    pub(super) fn keep_only(&mut self, named: impl Iterator<Item = ManifestReference>) {
        let is_known = |named: &ManifestReference| self.attempts.get(&named.version) == Some(&named.attempt);
        let kept: Vec<_> = named.filter(is_known).map(|named| named.version).collect();
        self.forget(|version| !kept.contains(&version));
    }

    fn forget(&mut self, is_lost: impl Fn(Version) -> bool) {
        // It vouches for all numbers up to its own, which the lost ones may be among.
        self.proven = Version::NONE;
        self.deaths.retain(|version| !is_lost(Version(version.0 & !ON_TRIAL)));
        self.trouble.take_if(|trouble| is_lost(trouble.version));
        if is_lost(self.on_probation) {
            self.on_probation = Version::NONE;
        }
    }

    /// Blames `version` for a death from now on, unless it is proven.
    pub(super) fn begin_probation(&mut self, version: Version) {
        self.on_probation = if version > self.proven { version } else { Version::NONE };
    }

    /// Acquits the version on probation. Only a complaint about it remains, and the trouble of later deaths on trial.
    pub(super) fn pass_probation(&mut self) {
        let version = std::mem::take(&mut self.on_probation);
        self.proven = self.proven.max(version);
        self.deaths.retain(|blamed| *blamed != version);
        if self.deaths_of(Version(version.0 | ON_TRIAL)) < DEATHS_ON_TRIAL {
            self.trouble
                .take_if(|trouble| trouble.version == version && trouble.kind != TroubleKind::Complained);
        }
    }

    /// Notes the first trouble with a version. It does not replace the trouble with a newer version that may be the `target`.
    pub(super) fn note(&mut self, trouble: Trouble, target: Option<Version>) {
        let stays = |known: Version| {
            known == trouble.version || known > trouble.version && target.is_none_or(|target| target == known)
        };
        if !self.trouble.as_ref().is_some_and(|known| stays(known.version)) {
            self.trouble = Some(trouble);
        }
    }

    /// Returns the journal of a process that stops cleanly.
    pub(super) fn acquitted(&self) -> Self {
        Self { on_probation: Version::NONE, ..self.clone() }
    }

    /// Blames `version`, and no other, for a death during its load.
    pub(super) fn die_loading(&mut self, version: Version) {
        self.on_probation = Version::NONE;
        if version != self.proven && self.add_death(version) >= FATAL_DEATHS {
            let message = "the process died twice while loading it".to_owned();
            self.note(Trouble { version, kind: TroubleKind::Died, message }, Some(version));
        }
    }

    /// Counts a death before `version` was served for the wait of its rollout.
    pub(super) fn die_on_trial(&mut self, version: Version) {
        if self.add_death(Version(version.0 | ON_TRIAL)) >= DEATHS_ON_TRIAL {
            let message = format!("the process died {DEATHS_ON_TRIAL} times before the end of the wait");
            self.note(Trouble { version, kind: TroubleKind::Died, message }, Some(version));
        }
    }

    /// Forgets the deaths on trial, because a process has lived for a whole wait.
    pub(super) fn pass_trial(&mut self) {
        self.deaths.retain(|blamed| blamed.0 & ON_TRIAL == 0);
    }

    /// Returns the number of deaths of `version`, with this one.
    fn add_death(&mut self, version: Version) -> usize {
        self.deaths.insert(0, version);
        self.deaths.truncate(REMEMBERED);
        self.deaths_of(version)
    }

    fn deaths_of(&self, version: Version) -> usize {
        self.deaths.iter().filter(|blamed| **blamed == version).count()
    }

    pub(super) fn is_fatal(&self, version: Version) -> bool {
        self.deaths_of(version) >= FATAL_DEATHS
    }

    pub(super) fn is_suspect(&self, version: Version) -> bool {
        self.deaths.contains(&version)
            || self.trouble.as_ref().is_some_and(|trouble| trouble.version == version)
    }

    pub(super) fn encode(&self) -> Vec<u8> {
        let mut message = Builder::new_default();
        let mut root = message.init_root::<journal::Builder<'_>>();
        root.set_id(self.id);
        root.set_program(self.program);
        root.set_on_probation(self.on_probation.0);
        root.set_proven(self.proven.0);
        let mut deaths = root.reborrow().init_deaths(self.deaths.len() as u32);
        (0..).zip(&self.deaths).for_each(|(at, version)| deaths.set(at, version.0));
        let mut attempts = root.reborrow().init_attempts(2 * self.attempts.len() as u32);
        let numbers = self.attempts.iter().flat_map(|(version, attempt)| [version.0, attempt.0]);
        (0..).zip(numbers).for_each(|(at, number)| attempts.set(at, number));
        if let Some(dataset) = self.dataset {
            root.set_dataset(&dataset.0);
        }
        if let Some(trouble) = &self.trouble {
            trouble.encode(root.init_trouble());
        }
        write_message_to_words(&message)
    }

    /// Decodes a journal. Returns `None` if `bytes` are not valid.
    pub(super) fn decode(bytes: &[u8]) -> Option<Self> {
        let message = read_message(bytes, Report::LIMIT as usize).ok()?;
        let root = message.get_root::<journal::Reader<'_>>().ok()?;
        let numbers: Vec<u64> = root.get_attempts().ok()?.iter().collect();
        let attempts =
            numbers.as_chunks::<2>().0.iter().map(|&[version, attempt]| (Version(version), Attempt(attempt)));
        Some(Self {
            attempts: attempts.collect(),
            id: root.get_id(),
            program: root.get_program(),
            dataset: DatasetId::from_slice(root.get_dataset().ok()?),
            on_probation: Version(root.get_on_probation()),
            proven: Version(root.get_proven()),
            deaths: root.get_deaths().ok()?.iter().map(Version).collect(),
            trouble: root.get_trouble().ok().filter(|_| root.has_trouble()).and_then(Trouble::decode),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after_deaths(versions: impl IntoIterator<Item = u64>) -> Journal {
        versions.into_iter().fold(Journal::new(1, 7), |mut journal, version| {
            journal.begin_probation(Version(version));
            Journal::decode(&journal.encode()).unwrap().resumed(7)
        })
    }

    #[test]
    fn deaths_count_for_one_version_program_and_dataset_semantics_33() {
        let mut journal = after_deaths([5, 6, 5]);
        assert!(journal.is_fatal(Version(5)) && !journal.is_fatal(Version(6)));
        assert_eq!(journal.clone().resumed(8), Journal::new(1, 8));
        journal.turn_to(DatasetId([2; 16]));
        assert!(!journal.is_suspect(Version(5)));
        assert_eq!(after_deaths(1..100).deaths.len(), 64);
    }
}
