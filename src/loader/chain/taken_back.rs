//! Tells from the log which versions were taken back (keeps semantics 21).
//!
//! A version is *taken back* if its rollout ended with `back`, and no later rollout of it was finished. An entry
//! records only the latest rollout, with the number of the entry that began it. The entry before that one shows
//! how the rollout before ended, so each rollout costs one request.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::fmt;
use std::ops::RangeInclusive;

use futures::future::{BoxFuture, try_join_all};
use futures::{FutureExt, TryFutureExt};

use super::Chain;
use crate::advice::Message;
use crate::error::{Error, ErrorKind, Result};
use crate::format::{Manifest, ManifestReference};
use crate::identifiers::{Fingerprint, Version};
use crate::loader::VersionName;
use crate::log::{LogEntry, LogError, LogSearch, RolloutError, RolloutState};
use crate::store::REQUESTS;

/// The fewest versions that are worth a search of their own, beside others.
const VERSIONS_OF_A_SEARCH: u64 = 64;

/// Says that a version was taken back, or has the same records as an earlier one that was.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TakenBack {
    /// The version in question.
    pub version: Version,
    /// The version whose rollout was taken back.
    pub original: Version,
    /// The version that consumers served instead.
    pub instead: Version,
}

impl TakenBack {
    /// Returns the error for a command that would give the version to consumers.
    fn refusal(self, advice: impl Into<Message>) -> Error {
        let error = Error::from(LogError::from(RolloutError::TakenBack(self.original)));
        error.with_message(Message::new(format!("{self}; ")) + advice)
    }
}

impl fmt::Display for TakenBack {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { version, original, instead } = self;
        if version == original {
            write!(out, "version {version} was aborted")?;
        } else {
            write!(out, "version {version} has the same records as version {original}, which was aborted")?;
        }
        write!(out, ", and consumers served version {instead} instead")
    }
}

/// A rollout that was finished or taken back.
#[derive(Clone, Copy)]
struct Ended {
    version: ManifestReference,
    before: ManifestReference,
    is_taken_back: bool,
}

/// How far a search goes beyond the versions in question.
#[derive(Clone, Copy)]
struct Reach {
    /// The number of rollouts of older versions.
    rollouts: usize,
    /// Removing the policy makes later entries forget the latest rollout. To find it, the search passes the
    /// entries of so many older versions,
    versions: u64,
    /// and at most so many [interventions](LogEntry::interventions).
    interventions: usize,
}

impl Reach {
    const FOR_ONE_VERSION: Self = Self { rollouts: 16, versions: 8, interventions: 64 };
    const FOR_A_LIST: Self = Self { rollouts: 0, versions: 0, interventions: usize::MAX };
}

/// The fingerprint of each type. Versions with equal records have equal ones.
type Content = BTreeMap<String, Fingerprint>;

pub(super) fn content_of(manifest: &Manifest) -> Content {
    manifest.types.iter().map(|summary| (summary.name.clone(), summary.fingerprint)).collect()
}

/// The rollouts of a dataset, as far as they were read.
pub(super) struct RolloutHistory {
    chain: Chain,
    search: LogSearch,
    /// `None` if the manifest is deleted or damaged.
    contents: HashMap<ManifestReference, Option<Content>>,
}

impl RolloutHistory {
    pub(super) fn new(chain: &Chain) -> Self {
        let search = LogSearch::new(&chain.dataset, &chain.entry);
        Self { chain: chain.clone(), search, contents: HashMap::new() }
    }

    /// Tells whether `version` was taken back, or repeats the records of a version that was.
    async fn taken_back(&mut self, version: Version) -> Result<Option<TakenBack>> {
        let ended = self.ended(version..=version, Reach::FOR_ONE_VERSION).await?;
        let result = |rollout: &Ended| {
            let (original, instead) = (rollout.version.version, rollout.before.version);
            rollout.is_taken_back.then_some(TakenBack { version, original, instead })
        };
        if let Some(own) = ended.first().filter(|rollout| rollout.version.version == version) {
            return Ok(result(own));
        }
        let Some(oldest) = ended.iter().rposition(|rollout| rollout.is_taken_back) else { return Ok(None) };
        let Some(asked) = unless_lost(self.chain.find(Some(version)).await)? else { return Ok(None) };
        for rollout in &ended[..=oldest] {
            // A rollout that changed no record was not taken back because of its records.
            if self.have_equal_records(asked, rollout.version).await?
                && !self.have_equal_records(asked, rollout.before).await?
            {
                return Ok(result(rollout));
            }
        }
        Ok(None)
    }

    /// Compares two versions by their manifests. A version that is no longer kept equals no other.
    pub(super) async fn have_equal_records(
        &mut self,
        one: ManifestReference,
        other: ManifestReference,
    ) -> Result<bool> {
        for reference in [one, other] {
            if !self.contents.contains_key(&reference) {
                let content = unless_lost(self.read_content(reference).await)?;
                self.contents.insert(reference, content);
            }
        }
        Ok(self.contents[&one].is_some() && self.contents[&one] == self.contents[&other])
    }

    async fn read_content(&self, reference: ManifestReference) -> Result<Content> {
        if reference.version < self.chain.entry.floor || !self.chain.can_verify(&reference) {
            // This fails for a deleted version. Otherwise the manifests on the way have the digest.
            self.chain.find(Some(reference.version)).await?;
        }
        Ok(content_of(&self.chain.manifest(&reference).await?))
    }

    /// Lists how the rollouts of `versions` have ended, the latest first.
    async fn ended(&mut self, versions: RangeInclusive<Version>, mut reach: Reach) -> Result<Vec<Ended>> {
        let (oldest, newest, tail) = (*versions.start(), *versions.end(), self.search.tail());
        // Only the newest version can begin a rollout.
        let is_past = |entry: &LogEntry| {
            entry.latest_version() > newest
                && entry.rollout.as_ref().is_none_or(|rollout| rollout.version.version > newest)
        };
        let mut next = match tail.interventions() {
            0 => None,
            _ if is_past(&tail) => self.search.last_before(tail.sequence, is_past).await?,
            _ => Some(self.search.tail()),
        };
        let horizon = Version(oldest.0.saturating_sub(reach.versions)).max(tail.floor.next()).min(oldest);
        let mut ended = Vec::new();
        while let Some(entry) = next {
            let Some(rollout) = &entry.rollout else {
                let count = entry.interventions();
                if count == 0 || entry.latest_version() < horizon || reach.interventions == 0 {
                    break;
                }
                reach.interventions -= 1;
                let is_late = |it: &LogEntry| it.interventions() >= count && it.latest_version() >= horizon;
                next = self.search.last_before(entry.sequence, is_late).await?;
                continue;
            };
            if rollout.version.version < oldest {
                if reach.rollouts == 0 || rollout.version.version < tail.floor {
                    break;
                }
                reach.rollouts -= 1;
            }
            // The entry that finishes a rollout can begin the next one, and then records only that.
            let is_done = rollout.state == RolloutState::Done
                || (rollout.is_active() && entry.sequence != tail.sequence);
            if is_done || rollout.state == RolloutState::TakenBack {
                ended.push(Ended {
                    version: rollout.version,
                    before: rollout.before,
                    is_taken_back: !is_done,
                });
            }
            next = self.search.last_before(rollout.number.min(entry.sequence), |_| false).await?;
        }
        Ok(ended)
    }
}

pub(super) fn unless_lost<T>(result: Result<T>) -> Result<Option<T>> {
    match result {
        // With keys, the versions from before the adoption cannot be read.
        Err(error) if error.is_loss() || error.kind() == ErrorKind::Untrusted => Ok(None),
        other => other.map(Some),
    }
}

impl Chain {
    /// Tells whether `version` was taken back, or has the records of one of the 16 rollouts before it that was.
    pub fn taken_back(&self, version: Version) -> BoxFuture<'_, Result<Option<TakenBack>>> {
        async move { RolloutHistory::new(self).taken_back(version).await }.boxed()
    }

    /// Returns those of `versions` that were taken back themselves. Costs a request for each of their rollouts.
    pub fn taken_back_among(
        &self,
        versions: RangeInclusive<Version>,
    ) -> BoxFuture<'_, Result<BTreeSet<Version>>> {
        let (oldest, newest) = (versions.start().0, versions.end().0);
        let length = (newest.saturating_sub(oldest) / REQUESTS as u64 + 1).max(VERSIONS_OF_A_SEARCH);
        let search = move |first: u64| async move {
            let versions = Version(first)..=Version(newest.min(first + length - 1));
            let ended = RolloutHistory::new(self).ended(versions, Reach::FOR_A_LIST).await?;
            let mut seen = BTreeSet::new();
            let last_ones = ended.into_iter().filter(|rollout| seen.insert(rollout.version.version));
            let taken_back = last_ones.filter(|rollout| rollout.is_taken_back);
            Ok::<Vec<Version>, Error>(taken_back.map(|rollout| rollout.version.version).collect())
        };
        let searches: Vec<_> = (oldest..=newest).step_by(length as usize).map(search).collect();
        try_join_all(searches).map_ok(|found| found.into_iter().flatten().collect()).boxed()
    }

    /// Resolves the name of a version that consumers are to get. A time and `latest` must not name one that was
    /// taken back, and `previous` must not lead past a pin, because their author may not know which version they
    /// stand for. A time stands for the version that everyone had then.
    pub async fn resolve_for_consumers(&self, name: VersionName) -> Result<Version> {
        let version = match (name, self.resolve(name).await?) {
            (VersionName::At(time), newest) => self.served_at(time, newest).await?,
            (_, version) => version,
        };
        if name == VersionName::Previous {
            self.refuse_previous_above_pin(version)?;
        }
        if matches!(name, VersionName::Latest | VersionName::At(_))
            && let Some(found) = self.taken_back(version).await?
        {
            let instead =
                self.entry.pinned_version().map_or(found.instead, |pinned| pinned.min(found.instead));
            return Err(found.refusal(format!(
                "{name} stands for version {version}, so name version {instead}, or version {version} if you do want it"
            )));
        }
        Ok(version)
    }
}
