//! What commands say about a mirror.

use anyhow::Result;
use hollowcast::Dataset;
use hollowcast::internal::log::TailObject;
use hollowcast::internal::mirror::{MirrorRole, MirrorStatus, last_sync};
use hollowcast_runtime::status::{age_text, is_stale};
use serde_json::{Value, json};

use crate::output::{message, redacted, time};

/// The most bytes that are downloaded to see whether the hosts of a ring could start.
pub(crate) const TRIAL_BYTES: u64 = 256 << 20;

pub(crate) fn mirror_text(status: &MirrorStatus) -> String {
    if status.role == MirrorRole::Promoted {
        return "this was a mirror, and is promoted; consumers over HTTP get new versions only from a mirror of it\n".to_owned();
    }
    let place = status
        .entry
        .as_ref()
        .map(|entry| format!(" at entry {}, version {}", entry.sequence, entry.latest_version()));
    let age = status.confirmed_at.map_or_else(
        || "its age is unknown".to_owned(),
        |at| format!("its source confirmed it at {}, {} ago", time(at), age_text(at)),
    );
    let start = match &status.obstacle {
        Some(_) if status.is_only_over_http => "cannot start from it over HTTP",
        Some(_) => "cannot start from it",
        None if !can_start(status) => "has to wait for a first version",
        None if status.is_sampled => {
            "finds all its files; they are large, so only `hollowcast verify` checks all their bytes"
        }
        None => "can start from it",
    };
    format!("this is a mirror{}; {age}\na new host {start}\n", place.unwrap_or_default())
}

pub(crate) fn mirror_json(status: &MirrorStatus) -> Value {
    let role = match status.role {
        MirrorRole::Mirror => "mirror",
        MirrorRole::Refusing => "refusing",
        MirrorRole::Promoting => "promoting",
        MirrorRole::Promoted => return json!({"role": "promoted"}),
    };
    json!({
        "role": role,
        "entry": status.entry.as_ref().map(|entry| entry.sequence.0),
        "newest": status.entry.as_ref().map(|entry| entry.latest_version().0),
        "confirmed_at": status.confirmed_at.map(time),
        "age_seconds": status.confirmed_at.map(|at| at.elapsed().unwrap_or_default().as_secs()),
        "can_start": can_start(status),
        "sampled": status.is_sampled,
        "error": status.obstacle.as_ref().map(|error| redacted(&error.to_string())),
    })
}

/// Warns if a mirror gets no new versions, and fails if a new host could not start from it.
pub(crate) fn judge_mirror(status: MirrorStatus) -> Result<()> {
    match status.role {
        MirrorRole::Refusing => {
            message("warning: the mirror refuses its source; `hollowcast mirror FROM TO` says why");
        }
        MirrorRole::Promoting => {
            message("warning: the promotion is not complete; run `hollowcast mirror URL --promote` again");
        }
        MirrorRole::Mirror if is_stale(&status) => message(
            "warning: the mirror is stale, and may lack versions and pins. Its process has stopped, fails or is copying a large snapshot; \
             over HTTP, a cache may also keep an old mirror/tail, or the mirror was promoted",
        ),
        _ => {}
    }
    status.obstacle.map_or(Ok(()), |error| Err(error.into()))
}

/// Warns if `dataset` is a mirror that gets no new versions. Each command that reads a dataset calls it once.
pub(crate) async fn warn_if_stopped(dataset: &Dataset) {
    // A store that fails also fails the command, with a better message. A policy may deny only this request.
    let Ok(Some((role, synced_at))) = Box::pin(last_sync(dataset)).await else { return };
    let state = match role {
        MirrorRole::Refusing => "refuses its source",
        _ if synced_at.elapsed().is_ok_and(|age| age > TailObject::STALE) => "is stale",
        _ => return,
    };
    message(format_args!(
        "warning: the mirror {dataset} {state}, and may lack versions and pins: it was last in sync with its source {} ago",
        age_text(synced_at)
    ));
}

fn can_start(status: &MirrorStatus) -> bool {
    status.obstacle.is_none()
        && status.entry.as_ref().is_some_and(|entry| entry.target("").manifest.is_some())
}
