//! Versions that were undone: by whom, and how long did readers have them?

use std::time::Duration;

use crate::read::answers::{EventKind, Hold, Time, Timeline, VersionSummary};

/// How a version was undone.
pub(super) struct Undo<'a> {
    /// The version that restored older content.
    pub(super) by: u64,
    /// The hold that took readers away before that.
    pub(super) hold: Option<(Time, &'a Hold)>,
    pub(super) served: Served,
}

/// How long any ring had the changes of a version.
pub(super) enum Served {
    Never,
    For(Duration),
    /// The log was not read that far back, or a ring still has them.
    Unknown,
}

impl<'a> Undo<'a> {
    /// Returns how a later version undid this one, if it did.
    pub(super) fn of(version: &VersionSummary, timeline: &'a Timeline) -> Option<Self> {
        let number = version.version;
        let restores_older =
            |later: &&VersionSummary| later.version > number && later.restores.is_some_and(|to| to < number);
        let undo = timeline.versions.iter().rev().find(restores_older)?;
        let is_between =
            |at: Time| Some(at) > version.created_at && undo.created_at.is_none_or(|end| at < end);
        let hold = timeline.events.iter().rev().find_map(|event| match &event.what {
            EventKind::Held { hold, .. } if hold.version < number && is_between(event.at) => {
                Some((event.at, hold))
            }
            _ => None,
        });
        Some(Self { by: undo.version, hold, served: served(version, undo.version, &timeline.served) })
    }
}

/// Adds up the times in which a ring had a version from `version` on, and before the one that undid it.
fn served(version: &VersionSummary, undone_by: u64, targets: &[(Time, Vec<u64>)]) -> Served {
    let has_changes =
        |versions: &[u64]| versions.iter().any(|each| (version.version..undone_by).contains(each));
    let (Some((since, _)), Some((_, now))) = (targets.first(), targets.last()) else {
        return Served::Unknown;
    };
    if version.created_at.is_none_or(|created| created < *since) || has_changes(now) {
        return Served::Unknown;
    }
    let periods = targets.windows(2).filter(|pair| has_changes(&pair[0].1));
    let times = periods.map(|pair| pair[1].0.0.duration_since(pair[0].0.0).unwrap_or_default());
    times.reduce(|sum, time| sum + time).map_or(Served::Never, Served::For)
}
