//! A program in another process, for which an [agent](crate::agent) runs a consumer.

use std::sync::Arc;

use futures::future::BoxFuture;

use crate::cache::SegmentStore;
use crate::error::Result;
use crate::fleet::RemoteProgram;
use crate::loader::Loaded;

/// The program's objection to a version.
pub(crate) struct Veto {
    pub(crate) reason: String,
    /// Whether it is the verdict of a test, and no failure of `derive`.
    pub(crate) is_final: bool,
}

/// Takes the place of the tests of [`accept`](super::ConsumerBuilder::accept), and of the switch to a new state.
pub(crate) trait Remote: RemoteProgram {
    /// Tells whether the program may start with a state that the host has recorded.
    fn may_resume(&self, recorded: &Loaded) -> bool;

    /// Notes that a version is being loaded for the program, until the result is dropped.
    fn begin_load(&self) -> Arc<()>;

    /// Asks the program to unmap old versions, which hold their space even if they are evicted.
    fn release(&self) -> BoxFuture<'_, ()>;

    /// Asks the program to show a state, and returns its objection if it has one. An error blames no version.
    fn offer<'a>(
        &'a self,
        loaded: &'a Loaded,
        segments: &'a SegmentStore,
        is_tested: bool,
    ) -> BoxFuture<'a, Result<Option<Veto>>>;
}
