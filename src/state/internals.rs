//! The internal methods of [`State`].

use std::ops::Range;

use super::State;
use crate::format::ManifestReference;
use crate::segment::Segment;

/// Methods of [`State`] that only Hollowcast's own crates use.
pub trait StateInternals {
    /// Returns the manifest that a loader has compared the state with. Unlike the number, it identifies the version.
    #[must_use]
    fn manifest(&self) -> Option<ManifestReference>;

    /// Tells whether no file of the state was truncated or written, and no late check has failed. Costs a system call for each file.
    #[must_use]
    fn is_intact(&self) -> bool;

    /// Returns the addresses of all mapped memory that the state reads.
    #[must_use]
    fn addresses(&self) -> Vec<Range<usize>>;
}

impl StateInternals for State {
    fn manifest(&self) -> Option<ManifestReference> {
        self.manifest.filter(|manifest| manifest.version == self.version)
    }

    fn is_intact(&self) -> bool {
        !self.has_wrong_rows() && self.segments().all(Segment::is_intact)
    }

    fn addresses(&self) -> Vec<Range<usize>> {
        let words = self.segments().map(|segment| segment.words().as_ptr_range());
        words.map(|words| words.start.addr()..words.end.addr()).collect()
    }
}
