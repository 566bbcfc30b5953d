//! Keeps a state directory within its budget.
//!
//! Sections that no process has mapped are evicted, the least recently used first. Sections that a restart needs are evicted last. Listing the
//! directory for each new section would take longer than writing it. A process therefore adds up its own sections, and lists the directory when the
//! sum exceeds the budget, or every minute because of other processes.
//!
//! The default budget is only an upper bound: [`trim`](super::trim) evicts unused sections long before it is reached.
//!
//! A file that cannot be listed or removed stays, and fails nothing.

use std::fs;
use std::io;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, SystemTime};

use super::error::if_usable;
use super::{CacheError, SectionName, StateDirectory, temporary};

/// Longest time between two listings.
const COUNT_INTERVAL: Duration = Duration::from_secs(60);
/// Shortest time between two listings if the mapped sections alone exceed the budget.
/// Each listing reads the names of all files.
const CROWDED_INTERVAL: Duration = Duration::from_secs(1);
/// An eviction frees this share of the budget in addition, as room for the next sections.
const SLACK_SHARE: u64 = 16;

/// The budget of a state directory, and its size as far as this process knows.
#[derive(Debug)]
pub(super) struct Budget {
    limit: Amount,
    known: Mutex<Option<Usage>>,
}

/// A number of sections, and their bytes.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Amount {
    pub(super) bytes: u64,
    pub(super) sections: u64,
}

/// The unused sections that a full disk evicts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Unused {
    /// Those that no restart needs.
    NotNeeded,
    /// All of them, and those that this process may not open.
    All,
}

#[derive(Clone, Copy, Debug)]
struct Usage {
    amount: Amount,
    counted_at: Duration,
    /// The last eviction could not free enough.
    is_crowded: bool,
}

impl Amount {
    pub(super) fn of(names: &[SectionName]) -> Self {
        names.iter().fold(Self::default(), |amount, name| amount.with(name.length))
    }

    /// Returns one of `parts` equal parts.
    pub(super) fn share(self, parts: u64) -> Self {
        Self { bytes: self.bytes / parts, sections: self.sections / parts }
    }

    pub(super) fn with(self, bytes: u64) -> Self {
        Self { bytes: self.bytes.saturating_add(bytes), sections: self.sections + 1 }
    }

    pub(super) fn without(self, bytes: u64) -> Self {
        Self { bytes: self.bytes.saturating_sub(bytes), sections: self.sections - 1 }
    }

    pub(super) fn is_within(self, limit: Self) -> bool {
        self.bytes <= limit.bytes && self.sections <= limit.sections
    }

    fn less_slack(self) -> Self {
        Self {
            bytes: self.bytes - self.bytes / SLACK_SHARE,
            sections: self.sections - self.sections / SLACK_SHARE,
        }
    }
}

impl Budget {
    pub(super) fn new(limit: Amount) -> Self {
        Self { limit, known: Mutex::new(None) }
    }

    /// Makes room for a section of `incoming` bytes, and counts it.
    pub(super) fn make_room(&self, directory: &StateDirectory, incoming: u64) {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let usage = self.usage(*known, directory, incoming);
        *known = Some(Usage { amount: usage.amount.with(incoming), ..usage });
    }

    /// Tells whether the mapped sections alone exceed the budget.
    pub(super) fn is_exceeded(&self, directory: &StateDirectory) -> bool {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        let usage = self.usage(*known, directory, 0);
        known.insert(usage).is_crowded
    }

    /// Returns the `known` usage, or the one after an eviction if that is due.
    fn usage(&self, known: Option<Usage>, directory: &StateDirectory, incoming: u64) -> Usage {
        let now = directory.environment().clock.monotonic();
        known.filter(|usage| !self.must_count(*usage, incoming, now)).unwrap_or_else(|| {
            let amount = evict(directory, self.limit, incoming);
            Usage { amount, counted_at: now, is_crowded: !amount.with(incoming).is_within(self.limit) }
        })
    }

    /// Frees space on a full disk, whatever the budget allows.
    pub(super) fn evict_unused(&self, directory: &StateDirectory, unused: Unused) {
        self.evict_own(directory, unused);
        // What was fetched before a dataset was signed would stay for ever.
        if directory.limit().is_some() {
            self.evict_own(&directory.twin(), unused);
        }
    }

    fn evict_own(&self, directory: &StateDirectory, unused: Unused) {
        let mut known = self.known.lock().unwrap_or_else(PoisonError::into_inner);
        *known = None;
        let _ = temporary::remove_stale(&directory.temporary_folder());
        let needed = directory.needed_sections();
        let mut names = sections(directory).unwrap_or_default();
        names.retain(|name| unused == Unused::All || !needed.contains(name));
        names.retain(|name| {
            remove(directory, *name) || unused == Unused::All && remove_unreadable(directory, *name)
        });
        directory.remove_stale_notes();
        tracing::debug!(
            sections = names.len(),
            "evicted unused sections, because the disk of the state directory is full"
        );
    }

    fn must_count(&self, usage: Usage, incoming: u64, now: Duration) -> bool {
        let age = now.saturating_sub(usage.counted_at);
        let exceeds = !usage.amount.with(incoming).is_within(self.limit);
        age >= COUNT_INTERVAL || exceeds && (!usage.is_crowded || age >= CROWDED_INTERVAL)
    }
}

impl StateDirectory {
    /// Lists the sections.
    pub(crate) fn section_names(&self) -> Result<Vec<SectionName>, CacheError> {
        sections(self)
    }

    /// Evicts the `candidates` that are neither mapped nor needed for a restart, and the temporary files of dead processes.
    pub(crate) fn evict_among(&self, candidates: &mut Vec<SectionName>) {
        let _ = temporary::remove_stale(&self.temporary_folder());
        // A scan may have unpacked a candidate since it was listed.
        let other_forms: Vec<_> = candidates.iter().filter_map(|name| self.other_form(*name)).collect();
        candidates.extend(other_forms);
        candidates.sort_unstable();
        candidates.dedup();
        let (needed, before) = (self.needed_sections(), candidates.len());
        candidates.retain(|name| {
            needed.contains(name) || !remove(self, *name) && self.segment_path(*name).exists()
        });
        if candidates.len() < before {
            self.remove_stale_notes();
        }
    }
}

/// Removes unused sections until there is room for `incoming` bytes within `limit`. Returns the amount that is left.
fn evict(directory: &StateDirectory, limit: Amount, incoming: u64) -> Amount {
    let names = sections(directory).unwrap_or_default();
    let mut left = Amount::of(&names);
    if left.with(incoming).is_within(limit) {
        return left;
    }
    let needed = directory.needed_sections();
    let mut candidates: Vec<_> =
        names.into_iter().map(|name| (needed.contains(&name), last_use(directory, name), name)).collect();
    candidates.sort_unstable();
    for (_, _, name) in candidates {
        if left.with(incoming).is_within(limit.less_slack()) {
            break;
        }
        if remove(directory, name) {
            left = left.without(name.length);
        }
    }
    directory.remove_stale_notes();
    if incoming > 0 && !left.with(incoming).is_within(limit) {
        tracing::info!(
            bytes = left.bytes,
            sections = left.sections,
            incoming,
            budget_bytes = limit.bytes,
            budget_sections = limit.sections,
            "the mapped sections exceed the budget of the state directory"
        );
    }
    left
}

/// Removes a section and its seal, unless a process has mapped it. Returns whether it was removed.
pub(super) fn remove(directory: &StateDirectory, name: SectionName) -> bool {
    let path = directory.segment_path(name);
    let is_removed = matches!(if_usable("remove", &path, temporary::remove_unlocked(&path)), Ok(Some(true)));
    if is_removed {
        let _ = fs::remove_file(directory.seal_path(name));
        tracing::debug!(section = %name, "evicted a section");
    }
    is_removed
}

/// Removes a section whose lock this process may not test. A process that has mapped it keeps its bytes.
fn remove_unreadable(directory: &StateDirectory, name: SectionName) -> bool {
    let path = directory.segment_path(name);
    let is_denied = fs::File::open(&path).is_err_and(|error| error.kind() == io::ErrorKind::PermissionDenied);
    let is_removed = is_denied && fs::remove_file(path).is_ok();
    if is_removed {
        let _ = fs::remove_file(directory.seal_path(name));
    }
    is_removed
}

/// Lists the sections of a state directory.
pub(super) fn sections(directory: &StateDirectory) -> Result<Vec<SectionName>, CacheError> {
    let folder = directory.segments_folder();
    let name = |entry: fs::DirEntry| SectionName::of_segment_file(entry.file_name().to_str()?);
    let names: io::Result<Vec<_>> = fs::read_dir(&folder)
        .and_then(|entries| entries.filter_map(|entry| entry.map(name).transpose()).collect());
    Ok(if_usable("list", &folder, names)?.unwrap_or_default())
}

/// Returns the time of last use, which is that of the seal. Sections without a seal are evicted first.
pub(super) fn last_use(directory: &StateDirectory, name: SectionName) -> SystemTime {
    let seal = fs::metadata(directory.seal_path(name)).and_then(|seal| seal.modified());
    seal.unwrap_or(SystemTime::UNIX_EPOCH)
}
