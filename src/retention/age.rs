//! The ages of versions, whose dates come from clocks that may have been wrong.

use std::collections::BTreeMap;
use std::pin::pin;
use std::time::Duration;

use futures::StreamExt;

use crate::environment::milliseconds;
use crate::error::{Error, Result};
use crate::format::{MAX_LINKS, ManifestLink};
use crate::identifiers::{Sequence, Version};
use crate::loader::Chain;
use crate::log::{LogEntry, LogSearch};
use crate::store::dataset::DatasetInternals;
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, ObjectKind, ObjectName};

/// The most entries that are read to find the holds within the period. In a busy log, a short hold can lie between two.
const HOLD_SAMPLES: usize = 64;

/// Returns the oldest version that was the newest or the target of a ring within `max_age`, or `limit` if that is older.
///
/// Dates need not be in order, so they are read from the oldest version on, up to the first young one. This costs a request for each version
/// that may be deleted. A version without a credible date is old if a later one is.
pub(super) async fn oldest_within(
    dataset: &Dataset,
    chain: &Chain,
    max_age: Duration,
    limit: Version,
) -> Result<Version> {
    let (mut links, loss) = links_up_to(dataset, chain, limit).await?;
    links.reverse();
    let Some(mut oldest) = links.first().map(|link| link.version) else {
        return loss.map_or(Ok(Version::NONE), Err);
    };
    if max_age.is_zero() {
        return Ok(limit);
    }
    if loss.is_none() && dataset.digests().is_some() {
        // The dates of versions from before the adoption cannot be verified. They stay until the first signed version is old.
        oldest = chain.entry().oldest_version();
    }
    let now = milliseconds(dataset.environment().clock.now());
    let begin = now.saturating_sub(max_age.as_millis().try_into().unwrap_or(u64::MAX));
    links.retain(|link| link.version <= limit);
    let (mut manifests, mut listed) = (pin!(chain.fetch_all(links)), None);
    while let Some(fetched) = manifests.next().await {
        let (reference, manifest) = match fetched {
            Err(error) if error.is_loss() => continue,
            fetched => fetched?,
        };
        let mut date = manifest.created_at_ms;
        // The store's date is only the second choice, because a copy of the dataset has new ones.
        if date > now {
            if listed.is_none() {
                let objects = dataset.list(ObjectKind::Manifests, None).await?.into_iter();
                let dates = objects.map(|object| (object.name, milliseconds(object.modified)));
                listed = Some(dates.collect::<BTreeMap<_, _>>());
            }
            date = listed.as_ref().and_then(|dates| dates.get(&reference.name())).copied().unwrap_or(date);
        }
        if date <= begin {
            oldest = reference.version;
        } else if date <= now {
            break;
        }
    }
    let (oldest, tail) = (oldest.min(limit), chain.entry());
    if oldest <= tail.oldest_version() || tail.interventions() == 0 {
        return Ok(oldest);
    }
    // A date that is further ahead than the period is not credible.
    let is_young = |entry: &LogEntry| milliseconds(entry.at).abs_diff(now) < now - begin;
    let held = Box::pin(oldest_held(dataset, tail, is_young)).await?;
    Ok(held.map_or(oldest, |held| held.clamp(tail.oldest_version(), oldest)))
}

/// Returns the oldest version at which a ring was held in the young entries, or in the last one before them.
async fn oldest_held(
    dataset: &Dataset,
    tail: &LogEntry,
    is_young: impl Fn(&LogEntry) -> bool,
) -> Result<Option<Version>> {
    // A search that passed the oldest entry would list the whole log.
    let listed = dataset.list_until(&ObjectName::LogEntry(Sequence(1))).await?;
    let Some(ObjectName::LogEntry(first)) = listed.iter().map(|object| object.name).min() else {
        return Ok(None);
    };
    let mut search = LogSearch::new(dataset, tail);
    let first = search.first_from(first.0).await?;
    let last_old = search.last_between(first, Sequence(tail.sequence.0 + 1), is_young).await?;
    let entries = search.around_interventions(last_old, HOLD_SAMPLES).await?;
    let held = entries.iter().filter(|entry| entry.held_versions() > 0);
    Ok(held.map(|entry| entry.oldest_needed()).min())
}

/// As [`Chain::readable_links`], but may leave out versions after `limit`. A pin can keep any number of them.
async fn links_up_to(
    dataset: &Dataset,
    chain: &Chain,
    limit: Version,
) -> Result<(Vec<ManifestLink>, Option<Error>)> {
    let tail = chain.entry();
    let held = tail.named_versions().filter(|named| named.version >= limit).min_by_key(|named| named.version);
    if let Some(held) =
        held.filter(|held| tail.latest_version().0.saturating_sub(held.version.0) > MAX_LINKS as u64)
    {
        let mut earlier = LogEntry { latest: Some(held), ..tail.clone() };
        earlier.snapshots.retain(|snapshot| snapshot.version <= held.version);
        if let (links, None) = Chain::at(dataset, earlier).readable_links().await? {
            return Ok((links, None));
        }
    }
    chain.readable_links().await
}
