//! A stored dataset may have a key or value that is wholly a union or a map in its unconverted form: its times are
//! counts, and its decimals are Base64.
//!
//! Its fields cannot take the converted values, so such messages stay as they are until a replay finds none of them.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};

use hollowcast::internal::format::Tags;

use super::kind::Kind;
use super::position::CLUSTER_TAG;
use super::{evolution, trail};

const UNCONVERTED_TAG: &str = "kafka.unconverted";

/// Whether the dataset may have such records.
#[derive(Default)]
pub(super) struct Unconverted {
    is_on: AtomicBool,
    /// Whether one was read since the last replay began.
    is_needed: AtomicBool,
}

impl Unconverted {
    /// Takes the tags of the version that is continued, if any.
    pub(super) fn continue_from(&self, tags: Option<&Tags>) {
        let is_old = |tags: &Tags| {
            let is_new = |name: &String| {
                name.starts_with(trail::TRAIL_TAG) || name.starts_with(evolution::SCHEMAS_TAG)
            };
            tags.contains_key(CLUSTER_TAG) && !tags.keys().any(is_new)
        };
        let is_on = tags.is_some_and(|tags| tags.contains_key(UNCONVERTED_TAG) || is_old(tags));
        self.is_on.store(is_on, Ordering::Relaxed);
    }

    /// Returns the kind by which to read a whole key or value with this schema.
    pub(super) fn kind(&self, declared: &Arc<Kind>) -> Arc<Kind> {
        static ANY: LazyLock<Arc<Kind>> = LazyLock::new(|| Arc::new(Kind::Any));
        if matches!(**declared, Kind::Union(_) | Kind::Map(_)) && self.is_on.load(Ordering::Relaxed) {
            self.is_needed.store(true, Ordering::Relaxed);
            return Arc::clone(&ANY);
        }
        Arc::clone(declared)
    }

    pub(super) fn begin_replay(&self) {
        self.is_needed.store(false, Ordering::Relaxed);
    }

    pub(super) fn end_replay(&self) {
        self.is_on.fetch_and(self.is_needed.load(Ordering::Relaxed), Ordering::Relaxed);
    }

    pub(super) fn state(&self, tags: &mut Tags) {
        tags.extend(self.is_on.load(Ordering::Relaxed).then(|| (UNCONVERTED_TAG.into(), "true".into())));
    }
}
