//! The pods of consumers and the parts that they hold, in their reports.
//!
//! Both follow the name of the host, so that the tools of every release show them, and tell the processes of one host apart.

use std::collections::{BTreeMap, BTreeSet};

use super::Report;
use crate::log::{LogEntry, ring_label};
use crate::part::Part;

/// Returns the host as a consumer of `part` in `pod` reports it.
pub(super) fn host_with(mut host: String, pod: Option<String>, part: Option<Part>) -> String {
    host.extend(pod.map(|pod| format!(" (pod {pod})")));
    host.extend(part.map(|part| format!(" (part {part})")));
    host
}

impl Report {
    /// Returns the part that the consumer holds of some types, if it does not hold all of them whole.
    #[must_use]
    pub fn part(&self) -> Option<Part> {
        self.host.strip_suffix(')')?.rsplit_once(" (part ")?.1.parse().ok()
    }

    /// Returns the host with the part, but without the pod.
    pub(super) fn host_without_pod(&self) -> String {
        let around =
            self.host.split_once(" (pod ").and_then(|(host, rest)| Some([host, rest.split_once(')')?.1]));
        around.map_or_else(|| self.host.clone(), |around| around.concat())
    }

    /// Returns the name that all consumers of the program share. The pods of a `StatefulSet`, `shop-0` and `shop-1`, share `shop-*`.
    fn program(&self) -> String {
        match self.name.rsplit_once('-') {
            Some((set, ordinal)) if ordinal.parse::<u32>().is_ok() => format!("{set}-*"),
            _ => self.name.clone(),
        }
    }
}

/// Describes each ring in which the consumers of a program hold only some parts. A rollout cannot notice bad records in the others there.
#[must_use]
pub fn missing_parts<'r>(reports: impl IntoIterator<Item = &'r Report>, entry: &LogEntry) -> Vec<String> {
    let mut programs: BTreeMap<_, BTreeSet<Part>> = BTreeMap::new();
    for report in reports.into_iter().filter(|report| report.dataset == Some(entry.dataset)) {
        let of_place = &entry.target_of(&report.ring, report.place).ring;
        let ring = if report.ring.is_empty() { of_place } else { &report.ring };
        programs.entry((ring, report.program())).or_default().insert(report.part().unwrap_or(Part::WHOLE));
    }
    let warnings = programs.into_iter().filter_map(|((ring, name), held)| {
        let count = held.iter().map(|part| part.count()).max()?;
        let is_missing = |index: &u32| !held.iter().any(|part| part.overlaps(Part::any(*index, count)));
        let missing: Vec<_> = (0..count).filter(is_missing).map(|index| index.to_string()).collect();
        (!missing.is_empty()).then(|| {
            format!(
                "in ring {}, no consumer named {name} holds partition {} of {count}, so the ring cannot notice bad records there",
                ring_label(ring),
                missing.join(", ")
            )
        })
    });
    warnings.collect()
}
