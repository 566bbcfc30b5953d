//! Keeps the unused sections in proportion to the sections in use, unless the user has set a budget.
//!
//! A section is **in use** if a process maps it, a recorded state or a [reservation](super::reservation) names it, or
//! it is the other form of such rows. A **trim** evicts the least recently used of the other sections, until their
//! bytes and their number are within the **spare** amount. Unlike the budget, it never evicts a section in use.
//!
//! A process trims before it writes its first section, since it may be a short job. It trims again when it has written
//! a part of the spare amount, so the cost for each section does not grow with the directory. All datasets of a process
//! share that schedule, because a trim reads the records of them all.

use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::{Duration, SystemTime};

use super::eviction::{Amount, last_use, remove, sections};
use super::temporary::is_unlocked;
use super::{CacheError, SectionName, StateDirectory};
use crate::workers::OfProcess;

/// Unused sections may take this share of the sections in use, in bytes and in number.
const SPARE_SHARE: u64 = 2;
/// Unused sections may always take this many bytes.
const SPARE_BYTES: u64 = 16 << 20;
/// There may always be this many unused sections.
const SPARE_SECTIONS: u64 = 64;
/// A process trims again after it has written this share of the spare amount.
const GROWTH_SHARE: u64 = 4;
/// It also trims again after this time, because sections may have become unused.
const TRIM_INTERVAL: Duration = Duration::from_secs(60);

static SCHEDULES: OfProcess<TrimSchedule> = OfProcess::new();

/// Tells when this process trims a state directory next.
#[derive(Debug)]
pub(super) struct TrimSchedule {
    path: PathBuf,
    last: Mutex<Option<LastTrim>>,
}

#[derive(Debug)]
struct LastTrim {
    at: SystemTime,
    /// What the process may write before the next trim.
    growth: Amount,
    written: Amount,
}

impl TrimSchedule {
    pub(super) fn of(path: &Path) -> Arc<Self> {
        let mut schedules = SCHEDULES.list();
        let known = schedules.iter().filter_map(Weak::upgrade).find(|schedule| schedule.path == path);
        known.unwrap_or_else(|| {
            let schedule = Arc::new(Self { path: path.to_owned(), last: Mutex::default() });
            schedules.push(Arc::downgrade(&schedule));
            schedule
        })
    }

    /// Counts a section of `incoming` bytes, and trims if that is due. Other threads go on writing meanwhile.
    pub(super) fn add(&self, directory: &StateDirectory, incoming: u64) {
        if !directory.options().has_default_budget() || !self.begins(directory, incoming) {
            return;
        }
        match trim(directory) {
            Ok(spare) => self.last().iter_mut().for_each(|last| last.growth = spare.share(GROWTH_SHARE)),
            Err(error) => tracing::info!(%error, "unused sections are evicted later"),
        }
    }

    /// Tells whether the caller has to trim.
    fn begins(&self, directory: &StateDirectory, incoming: u64) -> bool {
        // Each dataset has its own monotonic clock.
        let (now, mut last) = (directory.environment().clock.now(), self.last());
        if let Some(last) = last.as_mut() {
            last.written = last.written.with(incoming);
            let is_recent = now.duration_since(last.at).is_ok_and(|age| age < TRIM_INTERVAL);
            if is_recent && last.written.is_within(last.growth) {
                return false;
            }
        }
        let growth = last.as_ref().map_or(LEAST_SPARE.share(GROWTH_SHARE), |last| last.growth);
        *last = Some(LastTrim { at: now, growth, written: Amount::default() });
        true
    }

    fn last(&self) -> MutexGuard<'_, Option<LastTrim>> {
        self.last.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

const LEAST_SPARE: Amount = Amount { bytes: SPARE_BYTES, sections: SPARE_SECTIONS };

/// Evicts the unused sections beyond the spare amount, and returns that amount.
fn trim(directory: &StateDirectory) -> Result<Amount, CacheError> {
    let names = sections(directory)?;
    if Amount::of(&names).is_within(LEAST_SPARE) {
        return Ok(LEAST_SPARE);
    }
    let (used, mut unused) = divide(directory, names)?;
    let share = Amount::of(&used).share(SPARE_SHARE);
    let spare = Amount {
        bytes: share.bytes.max(SPARE_BYTES),
        sections: match directory.options().has_default_sections() {
            true => share.sections.max(SPARE_SECTIONS),
            false => u64::MAX,
        },
    };
    let mut left = Amount::of(&unused);
    if left.is_within(spare) {
        return Ok(spare);
    }
    unused.sort_by_cached_key(|name| (last_use(directory, *name), *name));
    // Since the records were read, a process may have recorded a state and exited.
    let wanted = wanted_sections(directory)?;
    for name in unused {
        if left.is_within(spare) {
            break;
        }
        // A section that cannot be removed must not make more recent sections go in its place.
        left = left.without(name.length);
        if !wanted.contains(&name) {
            remove(directory, name);
        }
    }
    directory.remove_stale_notes();
    Ok(spare)
}

/// Divides sections into those in use and the others.
fn divide(
    directory: &StateDirectory,
    names: Vec<SectionName>,
) -> Result<(Vec<SectionName>, Vec<SectionName>), CacheError> {
    let mut used = wanted_sections(directory)?;
    // Testing a lock hides the section from other processes for a moment, so recorded sections are not tested.
    let is_mapped = |name: &SectionName| !used.contains(name) && !is_unlocked(&directory.segment_path(*name));
    let mapped: Vec<_> = names.iter().copied().filter(is_mapped).collect();
    used.extend(mapped);
    // A note leads only from one form of rows to the other. Either form may be the one in use, and a record may name
    // packed rows of which only the plain form is left.
    let known: HashSet<_> = names.iter().chain(&used).copied().collect();
    let forms = known.into_iter().filter_map(|name| Some([name, directory.other_form(name)?]));
    for pair in forms {
        if pair.iter().any(|name| used.contains(name)) {
            used.extend(pair);
        }
    }
    Ok(names.into_iter().partition(|name| used.contains(name)))
}

/// Returns the sections that are in use even while no process runs.
fn wanted_sections(directory: &StateDirectory) -> Result<HashSet<SectionName>, CacheError> {
    let mut wanted = directory.recorded_sections()?;
    wanted.extend(directory.reserved_sections()?);
    Ok(wanted)
}
