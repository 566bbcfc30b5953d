//! Finds out cheaply whether a mirror still gets new versions, and whether it can catch up with a source.

use std::time::SystemTime;

use super::MirrorRole;
use super::error::Difference;
use super::source::{Relation, Source};
use crate::error::Result;
use crate::identifiers::Sequence;
use crate::log::{LogEntry, Marker, Role, Tail, TailObject};
use crate::store::web::WebDataset;
use crate::store::{Dataset, ObjectName};

/// Returns the role of a mirror, and when it was last in sync with its source; `None` for any other dataset.
///
/// A dataset that has never been a mirror costs one request.
pub async fn last_sync(dataset: &Dataset) -> Result<Option<(MirrorRole, SystemTime)>> {
    let object = TailObject::find(dataset).await?.as_ref().and_then(TailObject::decode);
    let Some(object) = object else { return Ok(None) };
    let role = match dataset.is_web() {
        true => Some(Role::Mirror),
        false => Marker::read(dataset).await?.map(|marker| marker.role),
    };
    Ok(match role {
        Some(Role::Mirror) => Some((MirrorRole::Mirror, object.confirmed_at)),
        Some(Role::Refusing) => Some((MirrorRole::Refusing, object.confirmed_at)),
        Some(Role::Promoted) | None => None,
    })
}

/// Explains why `mirror`, which was in sync with its source at `synced_at`, will never catch up with `source`.
///
/// Returns `None` if it is at most delayed.
pub async fn divergence(
    source: &Dataset,
    mirror: &Dataset,
    synced_at: SystemTime,
) -> Result<Option<&'static str>> {
    // The mirror is read first, so that it cannot be ahead of its own source.
    let Some(own) = Tail::new(mirror.clone()).find().await?.cloned() else { return Ok(None) };
    let Some(source) = Source::read(source, own.entry.sequence, !source.is_web()).await? else {
        return Ok(None);
    };
    let is_copy = source.dataset.is_web() || source.is_mirror();
    if source.dataset.is_web() {
        // A web server has only the tail.
        let is_other = source.tail.entry.shares_history(&own.entry) == Some(false);
        return Ok(is_other.then_some("has another history"));
    }
    Ok(match source.relation(&own, false).await? {
        Relation::Replaced(Difference::OtherDataset { .. }) => Some("has another dataset"),
        // Both may be mirrors of one source.
        Relation::Replaced(Difference::Behind { .. }) if is_copy => None,
        Relation::Replaced(_) => Some("has another history"),
        Relation::Repaired => None,
        Relation::Continues => {
            let missed_at = first_after(&source, own.entry.sequence).await?;
            let delay = missed_at.and_then(|at| synced_at.duration_since(at).ok());
            delay.filter(|delay| *delay > TailObject::STALE).map(|_| "follows another source")
        }
    })
}

/// Returns the time of the entry after `sequence`, or that of the tail if it was deleted.
async fn first_after(source: &Source, sequence: Sequence) -> Result<Option<SystemTime>> {
    let (tail, next) = (&source.tail.entry, Sequence(sequence.0.saturating_add(1)));
    if tail.sequence < next {
        return Ok(None);
    }
    let bytes = source.dataset.find_unless_too_large(&ObjectName::LogEntry(next), LogEntry::LIMIT).await?;
    let stored = bytes.and_then(|bytes| LogEntry::decode(bytes, next).ok());
    Ok(Some(stored.map_or(tail.at, |stored| stored.entry.at)))
}
