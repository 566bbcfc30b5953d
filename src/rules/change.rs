//! Stores the next revision. It needs no producer.

use futures::FutureExt;
use futures::future::BoxFuture;

use super::{Revision, Rule, RuleReader, RulesError, Seal, UnverifiedRevision};
use crate::environment::{milliseconds, time_of};
use crate::error::{ErrorKind, Result};
use crate::format::ensure_storable;
use crate::keys::TrustError;
use crate::log::{Announcer, EntryKind, Log, LogEntry, Marker, Renewal, Tail, ensure_fit};
use crate::store::Dataset;
use crate::store::dataset::DatasetInternals;

/// Maximum number of rounds that a change loses to others. One of them makes progress in each round.
const ROUNDS: u32 = 64;
/// Numbers above this one are no accident, and could use up all others.
const HIGHEST: u64 = 1 << 53;
/// Begins the message of the log entry for a change.
const IN_THE_LOG: &str = "rules revision ";

/// The result of [`change`].
#[derive(Clone, Debug)]
pub struct Change {
    /// The rules now; `None` if the dataset has never had any.
    pub revision: Option<Revision>,
    /// Whether the revision is a new one.
    pub is_new: bool,
}

/// Replaces the rules by those that `edit` returns, and says so in the log. If somebody else was first, `edit` runs again with their rules.
///
/// If the stored rules are damaged, missing or not trusted, `edit` gets that error, and may still return rules.
///
/// # Errors
/// `NotFound` if the dataset does not exist; `Invalid` if it is signed and a key is missing; any error of `edit` or of the store.
pub fn change<'a>(
    dataset: &'a Dataset,
    writer: &'a str,
    message: &'a str,
    edit: &'a (dyn Fn(Result<Vec<Rule>>) -> Result<Vec<Rule>> + Sync),
) -> BoxFuture<'a, Result<Change>> {
    async move {
        ensure_storable("the message", message)?;
        ensure_storable("the name of the writer", writer)?;
        let mut tail = Tail::new(dataset.clone());
        for _ in 0..ROUNDS {
            let (entry, seals) = Seal::of_dataset(&mut tail).await?;
            Marker::admit_writer(dataset, entry.sequence).await?;
            let key = dataset.keys.for_writer(dataset.name())?.map(|(_, key)| key);
            if key.is_none() && !entry.signatures.is_empty() {
                return Err(TrustError::Signed.into());
            }
            let listed = dataset.list_rules().await?.pop();
            let numbers =
                seals.iter().map(|seal| seal.revision).chain(listed.as_ref().map(|(number, _)| *number));
            let highest = numbers.max().unwrap_or(0);
            let rules = match RuleReader::default().accept(dataset, listed, &seals).await {
                Ok(current) => {
                    let before = current.as_ref().map_or_default(|(revision, _)| revision.rules.clone());
                    let rules = edit(Ok(before.clone()))?;
                    if rules == before {
                        // An earlier change was interrupted, or the writer of the tail has left out the seal.
                        let is_unsealed = |seal: &Seal| key.is_some() && Seal::of_tail(&tail) != Some(*seal);
                        if let Some((revision, seal)) = current.as_ref().filter(|(_, seal)| is_unsealed(seal))
                        {
                            record(dataset, writer, revision, *seal).await?;
                        }
                        return Ok(Change { revision: current.map(|(revision, _)| revision), is_new: false });
                    }
                    rules
                }
                Err(error) if error.is_loss() || error.kind() == ErrorKind::Untrusted => edit(Err(error))?,
                Err(error) => return Err(error),
            };
            if highest >= HIGHEST {
                return Err(RulesError::TooHigh { object: dataset.place_of_rules(highest) }.into());
            }
            let now = milliseconds(dataset.environment().clock.now());
            let revision = Revision {
                dataset: entry.dataset,
                number: highest + 1,
                after: entry.latest_version(),
                at: time_of(now).expect("the clock returns a valid time"),
                writer: writer.to_owned(),
                message: message.to_owned(),
                rules,
            };
            let stored = UnverifiedRevision::new(revision, key.as_deref());
            ensure_fit(dataset, tail.known()).await?;
            if create(dataset, &stored).await? {
                record(dataset, writer, &stored.revision, stored.seal).await?;
                return Ok(Change { revision: Some(stored.revision), is_new: true });
            }
        }
        Err(RulesError::Changed.into())
    }
    .boxed()
}

/// Tells whether `entry` records a change of the rules.
#[must_use]
pub fn is_change(entry: &LogEntry) -> bool {
    entry.kind == EntryKind::Floor && entry.message.starts_with(IN_THE_LOG)
}

/// Returns false if another revision has the number.
async fn create(dataset: &Dataset, stored: &UnverifiedRevision) -> Result<bool> {
    let text = stored.encode();
    let (found, limit) = (text.len() as u64, Revision::LIMIT);
    if found > limit {
        return Err(RulesError::TooLarge { found, limit }.into());
    }
    Ok(dataset.create_rules(stored.revision.number, text.into(), limit).await?)
}

/// Appends an entry that names the revision. In a signed dataset, it has the seal.
async fn record(dataset: &Dataset, writer: &str, revision: &Revision, seal: Seal) -> Result<()> {
    let mut log = Log::new(dataset.clone(), writer)
        .with_note(&format!("{IN_THE_LOG}{}", revision.number), &revision.message);
    log.seal = Some(seal);
    log.append(&Renewal).await?;
    Announcer::new(dataset).tell(log.tail()).await;
    Ok(())
}
