//! Turns signing on.

use futures::FutureExt;
use futures::future::BoxFuture;

use super::Signer;
use crate::error::Result;
use crate::identifiers::DatasetId;
use crate::keys::{Keys, TrustError};
use crate::loader::Chain;
use crate::log::signature::{Annex, verify};
use crate::log::{Claim, LogEntry, Marker, Operation, Renewal, Tail, Target};
use crate::producer::republish;
use crate::rules;
use crate::store::dataset::DatasetInternals;
use crate::store::{Writers, ensure_supported};

/// The result of [`Signer::adopt`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Adoption {
    /// The signed entry.
    pub entry: LogEntry,
    /// Whether the entry was appended. Otherwise the dataset was signed already.
    pub is_new: bool,
    /// The table for the trust file. The key has the name of its file.
    pub table: String,
}

impl Signer {
    /// Creates a signed dataset, or publishes the newest version of an unsigned one again, signed and as a snapshot. Needs no trust file.
    ///
    /// Stored rules are signed too. This trusts the store once, so compare the content with its source. Processes with keys cannot read older versions. The sections lie in a
    /// temporary folder meanwhile (`TMPDIR`).
    ///
    /// # Errors
    /// `Invalid` without a signing key; `Conflict` during a hold or a rollout, or if another writer appends meanwhile; `Untrusted` if another key has
    /// signed the tail, or if the trust file has keys for the dataset and refuses the tail, which needs a [repair](Signer::repair).
    pub fn adopt(&mut self) -> BoxFuture<'_, Result<Adoption>> {
        async move {
            let (name, keys) = (self.dataset.name(), &self.dataset.keys);
            let is_listed = match keys.trusted(name) {
                Err(TrustError::Unlisted { .. }) => false,
                trusted => trusted?.is_some(),
            };
            let unchecked = self.dataset.clone().with_keys(Keys::default());
            let mut tail = Tail::new(if is_listed { self.dataset.clone() } else { unchecked.clone() });
            let tail = match tail.find().await {
                Ok(tail) => tail,
                Err(error) => return Err(self.unless_never_signed(error, None).await),
            };
            let random = || DatasetId(self.dataset.environment().random.next_bytes());
            let id = tail.map_or_else(random, |tail| tail.entry.dataset);
            let (own_keys, trusted) = keys.adopting(id)?;
            let table = trusted.table(name);
            if let Some(tail) = tail.filter(|tail| Annex::of(&tail.bytes).is_some()) {
                if !is_listed {
                    verify(tail.bytes.clone(), tail.entry.sequence, &trusted, &own_keys)?;
                }
                return Ok(Adoption { entry: tail.entry.clone(), is_new: false, table });
            }
            Marker::admit_writer(&unchecked, tail.map_or_default(|tail| tail.entry.sequence)).await?;
            let stored_rules = if tail.is_some() { rules::read(&unchecked).await? } else { None };
            let signed = self.dataset.clone().with_keys(own_keys);
            let mut log = self.log(&signed, "adoption")?;
            let operation: Box<dyn Operation> = match tail.map(|tail| &tail.entry) {
                None => {
                    ensure_supported(&signed, Writers::default()).await?;
                    Box::new(Claim { new_dataset: id, fences: None })
                }
                Some(entry) if entry.targets.iter().any(|target| is_kept_back(target, entry)) => {
                    return Err(TrustError::Held.into());
                }
                Some(LogEntry { latest: None, .. }) => Box::new(Renewal),
                Some(entry) => {
                    let chain = Chain::at(&unchecked, entry.clone());
                    let message =
                        if self.message.is_empty() { "first signed version" } else { &self.message };
                    Box::new(republish(&unchecked, &chain, &signed, &self.by, message, &self.progress).await?)
                }
            };
            let entry = log.append_to(tail, &*operation, None).await?;
            self.conclude(&mut log, &entry).await;
            if let Some(stored) = stored_rules {
                rules::change(&signed, &self.by, "adoption", &|_| Ok(stored.rules.clone())).await?;
            }
            Ok(Adoption { entry, is_new: true, table })
        }
        .boxed()
    }
}

/// Tells whether a ring would miss the first signed version. Only a rollback's hold at the newest version moves there.
fn is_kept_back(target: &Target, entry: &LogEntry) -> bool {
    target.hold.as_ref().is_some_and(|hold| !hold.follows_rollback() || target.manifest != entry.latest)
}
