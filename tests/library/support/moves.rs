//! The moves of a consumer, whether the test or the consumer's own task made them.

use std::sync::Mutex;

use hollowcast::consumer::{Refresh, RefreshListener, RefreshRoute};

/// Records every move of a consumer: from which version, to which, and by which route.
///
/// The result of `Consumer::refresh` is no substitute on the machine's clock and threads, because a background refresh may have made the move already.
#[derive(Default)]
pub(crate) struct Moves(Mutex<Vec<(u64, u64, RefreshRoute)>>);

impl Moves {
    /// Returns the moves since the last call.
    pub(crate) fn take(&self) -> Vec<(u64, u64, RefreshRoute)> {
        std::mem::take(&mut *self.0.lock().unwrap())
    }
}

impl RefreshListener for Moves {
    fn refreshed(&self, refresh: &Refresh) {
        let moved = refresh.route.map(|route| (refresh.from.0, refresh.to.0, route));
        self.0.lock().unwrap().extend(moved);
    }

    fn failed(&self, _: &hollowcast::Error) {}
}
