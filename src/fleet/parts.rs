//! The parts that consumers hold, in their reports.
//!
//! The part follows the name of the host, so that the tools of every release show it, and tell the processes of one host apart.

use std::collections::{BTreeMap, BTreeSet};

use super::Report;
use crate::log::{LogEntry, ring_label};
use crate::part::Part;

/// Returns the host as a consumer of `part` reports it.
pub(super) fn host_with(host: String, part: Option<Part>) -> String {
    match part {
        Some(part) => format!("{host} (part {part})"),
        None => host,
    }
}

impl Report {
    /// Returns the part that the consumer holds of some types, if it does not hold all of them whole.
    #[must_use]
    pub fn part(&self) -> Option<Part> {
        self.host.strip_suffix(')')?.rsplit_once(" (part ")?.1.parse().ok()
    }
}

/// Describes each ring in which the consumers of a program hold only some parts. A rollout cannot notice bad records in the others there.
#[doc(hidden)]
#[must_use]
pub fn missing_parts<'r>(reports: impl IntoIterator<Item = &'r Report>, entry: &LogEntry) -> Vec<String> {
    let mut programs: BTreeMap<_, BTreeSet<Part>> = BTreeMap::new();
    for report in reports.into_iter().filter(|report| report.dataset == Some(entry.dataset)) {
        let of_place = &entry.target_of(&report.ring, report.place).ring;
        let ring = if report.ring.is_empty() { of_place } else { &report.ring };
        programs.entry((ring, &report.name)).or_default().insert(report.part().unwrap_or(Part::WHOLE));
    }
    let warnings = programs.into_iter().filter_map(|((ring, name), held)| {
        let count = held.iter().map(|part| part.count()).max()?;
        let is_missing = |index: &u32| !held.iter().any(|part| part.overlaps(Part::any(*index, count)));
        let missing: Vec<_> = (0..count).filter(is_missing).map(|index| index.to_string()).collect();
        (!missing.is_empty()).then(|| {
            format!(
                "in ring {}, no consumer named {name} holds part {} of {count}, so the ring cannot notice bad records there",
                ring_label(ring),
                missing.join(", ")
            )
        })
    });
    warnings.collect()
}
