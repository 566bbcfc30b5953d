//! A program in another process, for which an [agent](crate::agent) runs a consumer.

use futures::future::BoxFuture;

use crate::cache::SegmentStore;
use crate::error::Result;
use crate::loader::Loaded;

/// Takes the place of the tests of [`accept`](super::ConsumerBuilder::accept), and of the switch to a new state.
pub(crate) trait Remote: Send + Sync {
    /// Identifies the build of the program. Another build judges all versions anew.
    fn build(&self) -> u64;

    /// Tells whether the program has outlived an earlier agent, whose end is therefore no death.
    fn has_outlived(&self) -> bool;

    /// Tells whether the program has ended without leaving.
    fn has_died(&self) -> bool;

    /// Tells whether the program may start with a state that the host has recorded.
    fn may_resume(&self, recorded: &Loaded) -> bool;

    /// Asks the program to show a state, and returns its objection if it has one. An error blames no version.
    fn offer<'a>(
        &'a self,
        loaded: &'a Loaded,
        segments: &'a SegmentStore,
        is_tested: bool,
    ) -> BoxFuture<'a, Result<Option<String>>>;
}
