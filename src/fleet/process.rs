//! What the named consumers of one process share. They die together, so the others are not to blame while one of them loads a version, and none is
//! after the process was told to end.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use super::Membership;
use crate::workers::OfProcess;

static IS_ENDING: AtomicBool = AtomicBool::new(false);
static GROUPS: OfProcess<Neighbours> = OfProcess::new();

/// Notes that this process was told to end. This also covers consumers that are still starting, and so cannot [leave](crate::Consumer::leave).
pub fn expect_end() {
    set_ending(true);
}

/// Takes [`expect_end`] back, because the process lives on.
pub fn expect_no_end() {
    set_ending(false);
}

fn set_ending(is_ending: bool) {
    IS_ENDING.store(is_ending, Ordering::SeqCst);
    GROUPS.list().iter().filter_map(Weak::upgrade).for_each(|neighbours| neighbours.save());
}

pub(crate) fn is_ending() -> bool {
    IS_ENDING.load(Ordering::SeqCst)
}

/// The consumers of this process that have their journals in one state directory.
#[derive(Default)]
pub(super) struct Neighbours {
    directory: PathBuf,
    members: Mutex<Vec<Weak<Membership>>>,
    loads: AtomicUsize,
}

impl Neighbours {
    pub(super) fn in_directory(directory: &Path) -> Arc<Self> {
        let mut groups = GROUPS.list();
        let known = groups.iter().filter_map(Weak::upgrade).find(|group| group.directory == directory);
        known.unwrap_or_else(|| {
            let group = Arc::new(Self { directory: directory.to_owned(), ..Self::default() });
            groups.push(Arc::downgrade(&group));
            group
        })
    }

    pub(super) fn add(&self, member: &Arc<Membership>) {
        let mut members = locked(&self.members);
        members.retain(|member| member.strong_count() > 0);
        members.push(Arc::downgrade(member));
    }

    pub(super) fn is_loading(&self) -> bool {
        self.loads.load(Ordering::SeqCst) > 0
    }

    pub(super) fn begin_load(&self) {
        if self.loads.fetch_add(1, Ordering::SeqCst) == 0 {
            self.save();
        }
    }

    pub(super) fn end_load(&self) {
        if self.loads.fetch_sub(1, Ordering::SeqCst) == 1 {
            self.save();
        }
    }

    fn save(&self) {
        locked(&self.members).iter().filter_map(Weak::upgrade).for_each(|member| member.save());
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
