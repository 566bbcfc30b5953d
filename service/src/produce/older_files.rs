//! Keeps an instance that takes over from replacing the dataset by an outdated copy of the files.
//!
//! Each version has the modification time of its files in a tag. The check is a validator, so that an older copy with
//! the same records passes: it gives no new version.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use hollowcast::State;
use hollowcast::internal::format::Tags;
use hollowcast::producer::{Candidate, Finding, Validator};

/// Has the latest modification time of the files, in milliseconds since 1970.
const MODIFIED_TAG: &str = "source.modified_ms";

/// Refuses files that are older than those of the newest version, until this instance has published in its turn. After
/// that, it has seen the source change, so an older file was put back on purpose.
#[derive(Clone, Default)]
pub(super) struct OlderFiles {
    is_in_step: Arc<AtomicBool>,
}

impl OlderFiles {
    pub(super) fn tags(modified_ms: Option<i64>) -> Tags {
        modified_ms.map(|time| (MODIFIED_TAG.to_owned(), time.to_string())).into_iter().collect()
    }

    /// Notes whether the newest version is known to have the records of this instance's files.
    pub(super) fn set_in_step(&self, is_in_step: bool) {
        self.is_in_step.store(is_in_step, Ordering::Relaxed);
    }
}

impl Validator for OlderFiles {
    fn name(&self) -> &'static str {
        "older files"
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        let time = |state: &State| state.tags().get(MODIFIED_TAG)?.parse::<i64>().ok();
        match time(candidate.before()).zip(time(candidate.after())) {
            Some((published, found)) if found < published && !self.is_in_step.load(Ordering::Relaxed) => {
                let age = humantime::format_duration(Duration::from_millis(published.abs_diff(found)));
                vec![Finding::new(format!(
                    "the files are {age} older than those of version {}: give this instance the current files, or \
                     touch one of them to publish them anyway",
                    candidate.before().version()
                ))]
            }
            _ => Vec::new(),
        }
    }
}
