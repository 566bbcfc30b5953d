//! Makes a mirror the dataset.

use std::sync::Arc;

use futures::FutureExt;
use futures::future::BoxFuture;

use super::error::MirrorError;
use super::{LONGEST_SKIP, ROUNDS};
use crate::announce::Bus;
use crate::error::Result;
use crate::identifiers::Sequence;
use crate::loader::Chain;
use crate::log::{Claim, LogEntry, Marker, Role, Tail};
use crate::signing::Signer;
use crate::signing::survey::{Remains, Survey};
use crate::store::trust::DatasetTrust;
use crate::store::{Dataset, Writers, ensure_supported};

/// The result of [`promote`].
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Promotion {
    /// The tail of the log.
    pub entry: LogEntry,
    /// The last entry of the source that counts; `None` if the dataset was promoted already.
    pub last_copied: Option<LogEntry>,
}

/// Ends the mirror `dataset`, and lets writers continue from its tail. Calling it again completes an interrupted promotion.
///
/// The new entry is a claim, and in a signed dataset a repair. Its number is above `above`, and above all that a paused mirror process could write.
///
/// # Errors
/// `Invalid` if the dataset is no mirror, or if it is signed and a key is missing; `NotFound` if its first copy is incomplete, or if it
/// lacks objects that a ring needs. It stays a mirror in these cases.
pub fn promote<'a>(
    dataset: &'a Dataset,
    by: &'a str,
    above: Option<Sequence>,
    bus: &'a Arc<dyn Bus>,
) -> BoxFuture<'a, Result<Promotion>> {
    promote_with(dataset, by, above, bus, false)
}

/// As [`promote`]. If it `accepts_loss`, it also promotes a mirror that lacks objects; see [`Signer::accept_loss`].
pub fn promote_with<'a>(
    dataset: &'a Dataset,
    by: &'a str,
    above: Option<Sequence>,
    bus: &'a Arc<dyn Bus>,
    accepts_loss: bool,
) -> BoxFuture<'a, Result<Promotion>> {
    async move {
        let (mut tail, above) = (Tail::new(dataset.clone()), above.unwrap_or_default());
        // What is bound to fail must not end the mirror.
        if above.0.saturating_sub(Chain::read(&mut tail).await?.entry().sequence.0) > LONGEST_SKIP {
            return Err(MirrorError::TooHigh(above).into());
        }
        dataset.ensure_keys_suffice()?;
        let limit = end_mirror(dataset, accepts_loss).await?;
        // A mirror process deletes only for an entry that it has written before the marker changed, so this tail is that one or a later one.
        let last = Chain::read(&mut tail).await?.entry().clone();
        if last.sequence > limit {
            return Ok(Promotion { entry: last, last_copied: None });
        }
        let (above, why) = (above.max(limit), format!("promotion of a mirror at entry {}", last.sequence));
        let mut signer = Signer::new(dataset, by).accept_loss(accepts_loss).bus(bus).message(&why)?;
        let entry = if dataset.signs()? {
            signer.repair(last.sequence, Some(above)).await?
        } else {
            let claim = Claim { new_dataset: last.dataset, fences: Some(last.holder) };
            let (survey, mut base) = (Survey::of(dataset).await?, tail.known().expect("it was read").clone());
            // Snapshots that had yet to be copied will never come. A repair leaves them out too.
            base.entry
                .snapshots
                .retain(|snapshot| survey.has(&snapshot.blob()) || !last.may_precede(snapshot));
            let mut log = signer.log(dataset, &why)?;
            let entry = log.append_to(Some(&base), &claim, Some(Sequence(above.0 + 1))).await?;
            signer.conclude(&mut log, &entry).await;
            entry
        };
        Ok(Promotion { entry, last_copied: Some(last) })
    }
    .boxed()
}

/// Makes the marker say that the mirror is promoted. Returns its limit.
async fn end_mirror(dataset: &Dataset, accepts_loss: bool) -> Result<Sequence> {
    for _ in 0..ROUNDS {
        let marker = Marker::read(dataset).await?;
        let marker = marker.ok_or_else(|| MirrorError::NothingToPromote(dataset.to_string()))?;
        if marker.role == Role::Promoted {
            return Ok(marker.limit);
        }
        Chain::despite_retention(dataset, |chain| ensure_complete(dataset, chain, accepts_loss)).await?;
        ensure_supported(dataset, Writers::Several).await?;
        let promoted = Marker { role: Role::Promoted, ..marker };
        if promoted.store(dataset).await?.is_some() {
            return Ok(marker.limit);
        }
    }
    Err(MirrorError::Contention(dataset.to_string()).into())
}

/// Fails if the mirror has lost a version that a ring needs, or if the repair that promotes a signed one would be refused.
async fn ensure_complete(dataset: &Dataset, chain: Chain, accepts_loss: bool) -> Result<()> {
    let tail = chain.entry();
    let lost = if dataset.signs()? {
        Signer::new(dataset, "").accept_loss(true).plan_repair(tail.sequence, None).await?.lost
    } else if let Remains::Lost { version } = Survey::of(dataset).await?.remains(tail).await? {
        Some(version)
    } else {
        None
    };
    match lost {
        Some(version) if !accepts_loss => {
            Err(MirrorError::Incomplete { to: dataset.to_string(), version }.into())
        }
        _ => Ok(()),
    }
}
