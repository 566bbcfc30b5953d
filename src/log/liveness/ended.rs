//! The claims of this process that have ended. A dropped producer cannot wait for the store, so its last heartbeat does not say so.

use std::sync::Arc;

use arc_swap::ArcSwapOption;

use crate::identifiers::Nonce;

/// The number of claims that are remembered. The successor of a forgotten one waits until its heartbeat is old.
const REMEMBERED: usize = 256;

/// The newest comes first. It has no lock, which another thread could hold during a fork.
static ENDED: ArcSwapOption<Vec<Nonce>> = ArcSwapOption::const_empty();

/// Notes the end of a claim when it is dropped.
#[derive(Debug)]
pub(super) struct ClaimGuard(pub(super) Nonce);

impl Drop for ClaimGuard {
    fn drop(&mut self) {
        ENDED.rcu(|ended| {
            let earlier = ended.iter().flat_map(|ended| ended.iter().copied());
            Some(Arc::new(std::iter::once(self.0).chain(earlier).take(REMEMBERED).collect::<Vec<_>>()))
        });
    }
}

/// Tells whether a producer of this process had this claim, and is gone.
pub(super) fn contains(holder: Nonce) -> bool {
    ENDED.load().as_deref().is_some_and(|ended| ended.contains(&holder))
}
