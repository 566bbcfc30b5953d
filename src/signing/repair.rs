//! Repairs the log of a signed dataset, or tells what to do instead.

use std::pin::pin;

use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt, TryStreamExt};

use super::Signer;
use super::survey::{Remains, Survey};
use crate::error::{Classify, ErrorKind, Result};
use crate::identifiers::{Sequence, Version};
use crate::keys::TrustError;
use crate::log::signature::{Annex, verify};
use crate::log::{Claim, LogEntry, LogError, StoredEntry, newest_first};
use crate::rules;
use crate::store::objects::DatasetObjects;
use crate::store::{ObjectKind, ObjectName};

/// The most numbers that a repair skips. Entries that are further ahead could use up all numbers.
const LONGEST_SKIP: u64 = 1 << 32;
/// The number of entries among which a refused repair looks for another one.
const SEARCHED: usize = 256;

/// The reason why a repair is refused.
#[derive(Debug, thiserror::Error)]
enum RepairError {
    #[error(
        "log entry {from} needs version {version}, and objects of it are gone, perhaps through retention; restore them, or {}\
         repair with `hollowcast sign URL --from {from}{} --accept-loss`, and publish all records again",
        instead.map_or_else(String::new, |entry| format!(
            "repair from the nearest complete entry with `hollowcast sign URL --from {entry}{}`; if a thief may have caused that entry, ",
            flag(*above)
        )),
        flag(*above)
    )]
    Lost { from: Sequence, version: Version, instead: Option<Sequence>, above: Option<Sequence> },
    #[error(
        "no entry of the log is signed; if you have restored a backup from before the adoption, adopt it without the trust file, with \
         `env -u HOLLOWCAST_TRUST hollowcast sign URL --adopt`, and then repair with `hollowcast sign URL --from {next}{}`; \
         otherwise somebody has replaced the log, so restore it",
        flag(*above)
    )]
    NeverSigned { next: Sequence, above: Option<Sequence> },
    #[error(
        "log entry {entry} is signed with {key}, which the trust file does not list; if that key was yours at the time, \
         add it to `publish` in a copy of the trust file, and use the copy for this repair only"
    )]
    RemovedKey { entry: Sequence, key: String },
}

fn flag(above: Option<Sequence>) -> String {
    above.map_or_else(String::new, |above| format!(" --above {above}"))
}

impl Classify for RepairError {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::Lost { .. } => ErrorKind::NotFound,
            Self::NeverSigned { .. } | Self::RemovedKey { .. } => ErrorKind::Untrusted,
        }
    }
}

/// What a repair would do. The result of [`Signer::plan_repair`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct RepairPlan {
    /// The chosen entry, without the older versions and the snapshots that have been deleted since.
    pub state: LogEntry,
    /// A version that the entry needs and that is gone; see [`Signer::accept_loss`].
    pub lost: Option<Version>,
}

impl Signer {
    /// Lets a repair return to an entry whose versions are gone. New hosts then cannot start until all records are published with a break.
    #[must_use]
    pub fn accept_loss(mut self, accept: bool) -> Self {
        self.accepts_loss = accept;
        self
    }

    /// Reads entry `from`, which must be signed with a key of the trust file. A person should look at it before [`Signer::repair`].
    ///
    /// # Errors
    /// `NotFound` if the log lacks the entry; otherwise as [`Signer::renew`].
    pub async fn valid_entry(&self, from: Sequence) -> Result<LogEntry> {
        Ok(self.read_valid(from, None).await?.entry)
    }

    /// Returns what [`Signer::repair`] would do now, without changing anything.
    ///
    /// # Errors
    /// As [`Signer::valid_entry`]; `NotFound` if objects of the entry's newest version or of a target are gone. The message names another entry.
    pub async fn plan_repair(&self, from: Sequence, above: Option<Sequence>) -> Result<RepairPlan> {
        self.plan(&self.read_valid(from, above).await?.entry, above).await
    }

    /// Continues the log with the state of the valid entry `from`. All later entries become void, and the producer is fenced.
    ///
    /// The new entry is numbered above all stored ones and `above`, the highest entry that any host has accepted. Consumers with keys load a snapshot.
    /// Versions that retention has deleted since stay deleted. Stored rules return to those of the entry, unless the own key has signed the newest.
    ///
    /// # Errors
    /// As [`Signer::plan_repair`]; `Invalid` if the log has an entry with an absurd number, which must be deleted first.
    pub async fn repair(&mut self, from: Sequence, above: Option<Sequence>) -> Result<LogEntry> {
        let mut base = self.read_valid(from, above).await?;
        let below_min = Sequence(self.trusted()?.min_entry.0.saturating_sub(1));
        let highest = self.highest_entry().await?.max(above.unwrap_or_default()).max(from).max(below_min);
        if highest.0 - from.0 > LONGEST_SKIP {
            return Err(TrustError::TooHigh { entry: highest }.into());
        }
        base.entry = self.plan(&base.entry, above).await?.state;
        let claim = Claim { new_dataset: base.entry.dataset, fences: Some(base.entry.holder) };
        let operation = format!("repair from entry {from}");
        let mut log = self.log(&self.dataset, &operation)?;
        let entry = log.append_to(Some(&base), &claim, Some(Sequence(highest.0 + 1))).await?;
        self.conclude(&mut log, &entry).await;
        self.tail = log.tail().clone();
        match rules::restore(&self.dataset, &self.by, &operation).await {
            Ok(false) => {}
            Ok(true) => {
                tracing::warn!("the stored rules were changed later; they are those of entry {from} again");
            }
            Err(error) => tracing::warn!(%error, "the log is repaired, but its stored rules are not"),
        }
        Ok(entry)
    }

    fn plan<'a>(&'a self, entry: &'a LogEntry, above: Option<Sequence>) -> BoxFuture<'a, Result<RepairPlan>> {
        async move {
            let (survey, from) = (Survey::of(&self.dataset).await?, entry.sequence);
            match survey.remains(entry).await? {
                Remains::Whole(state) => Ok(RepairPlan { state: *state, lost: None }),
                Remains::Lost { version } if self.accepts_loss => {
                    Ok(RepairPlan { state: entry.clone(), lost: Some(version) })
                }
                Remains::Lost { version } => {
                    let instead = self.nearest_whole(&survey, from).await?;
                    Err(RepairError::Lost { from, version, instead, above }.into())
                }
            }
        }
        .boxed()
    }

    /// Finds the next trusted entry after `from` whose versions are stored, or else the last one before it. Void entries do not count.
    async fn nearest_whole(&self, survey: &Survey, from: Sequence) -> Result<Option<Sequence>> {
        let (trusted, mut repaired, mut valid) = (self.trusted()?, Sequence(0), Vec::new());
        for (sequence, bytes) in self.newest_entries().await? {
            if sequence >= repaired
                && let Ok(stored) = verify(bytes, sequence, &trusted, &self.dataset.keys)
            {
                repaired = repaired.max(Annex::of(&stored.bytes).map_or(repaired, |annex| annex.repaired));
                valid.push(stored.entry);
            }
        }
        valid.sort_by_key(|entry| (entry.sequence < from, entry.sequence.0.abs_diff(from.0)));
        for entry in valid {
            if matches!(survey.remains(&entry).await?, Remains::Whole(_)) {
                return Ok(Some(entry.sequence));
            }
        }
        Ok(None)
    }

    async fn read_valid(&self, entry: Sequence, above: Option<Sequence>) -> Result<StoredEntry> {
        let trusted = self.trusted()?;
        let error = match self.dataset.find(&ObjectName::LogEntry(entry), LogEntry::LIMIT).await? {
            Some(bytes) => match verify(bytes, entry, &trusted, &self.dataset.keys) {
                Ok(stored) => return Ok(stored),
                Err(LogError::Trust(TrustError::UnknownKey { entry, key })) => {
                    return Err(RepairError::RemovedKey { entry, key }.into());
                }
                Err(error) => error,
            },
            None => TrustError::NoEntry { entry }.into(),
        };
        Err(self.unless_never_signed(error, above).await)
    }

    /// Returns `error`, unless it would advise a repair for which the log has no entry.
    pub(super) fn unless_never_signed(
        &self,
        error: LogError,
        above: Option<Sequence>,
    ) -> BoxFuture<'_, crate::Error> {
        async move {
            if matches!(error, LogError::Trust(TrustError::Unsigned { .. } | TrustError::NoEntry { .. }))
                && let Ok(Some(tail)) = self.unsigned_tail().await
            {
                return RepairError::NeverSigned { next: Sequence(tail.0.saturating_add(1)), above }.into();
            }
            error.into()
        }
        .boxed()
    }

    /// Returns the number of the tail if no entry has a signature.
    async fn unsigned_tail(&self) -> Result<Option<Sequence>, LogError> {
        let (mut entries, mut tail) = (pin!(newest_first(&self.dataset, usize::MAX).await?), None);
        while let Some((sequence, bytes)) = entries.try_next().await? {
            if Annex::of(&bytes).is_some() {
                return Ok(None);
            }
            tail = tail.or(Some(sequence));
        }
        Ok(tail)
    }

    /// Reads the newest entries, the newest first. Leaves out oversized ones.
    async fn newest_entries(&self) -> Result<Vec<(Sequence, bytes::Bytes)>, LogError> {
        let read: Vec<_> = newest_first(&self.dataset, SEARCHED).await?.collect().await;
        read.into_iter()
            .filter(|read| !read.as_ref().is_err_and(|error| error.oversized_entry().is_some()))
            .collect()
    }

    async fn highest_entry(&self) -> Result<Sequence> {
        let listed = self.dataset.list(ObjectKind::Log, None).await?.into_iter();
        let numbers = listed.filter_map(|object| match object.name {
            ObjectName::LogEntry(sequence) => Some(sequence),
            _ => None,
        });
        Ok(numbers.max().unwrap_or_default())
    }
}
