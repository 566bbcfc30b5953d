//! The ages of versions, whose dates come from clocks that may have been wrong.

use std::collections::BTreeMap;
use std::pin::pin;
use std::time::Duration;

use futures::StreamExt;

use crate::environment::milliseconds;
use crate::error::{Error, Result};
use crate::format::{MAX_LINKS, ManifestLink};
use crate::identifiers::Version;
use crate::loader::Chain;
use crate::log::LogEntry;
use crate::store::dataset::DatasetInternals;
use crate::store::objects::DatasetObjects;
use crate::store::{Dataset, ObjectKind};

/// Returns the oldest version that was the newest within `max_age`, or `limit` if that is older.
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
    Ok(oldest.min(limit))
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
