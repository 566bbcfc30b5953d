//! The routes that have failed in one move, and the error that the move ends with.

use super::local_failure::may_be_smaller;
use super::{LoadError, Route, RouteFailure};
use crate::error::Error;
use crate::identifiers::Version;

/// The failures of one [`VersionLoader::move_to`](super::VersionLoader::move_to).
#[derive(Default)]
pub(super) struct FailedRoutes {
    /// The routes that the store or a blob is to blame for.
    reports: Vec<RouteFailure>,
    /// The most telling error of the routes that were tried.
    of_tried: Option<Error>,
    /// The error of the last route that was not tried, because it has a blob that is known to be damaged or is yet
    /// to be mirrored.
    of_skipped: Option<Error>,
    /// The routes for which the disk had no room.
    too_large: Vec<(Route, Error)>,
}

impl FailedRoutes {
    /// Notes a route that was tried. The error of a missing or damaged object does not replace another kind.
    pub(super) fn add_tried(&mut self, route: &Route, error: Error) {
        self.reports.push(RouteFailure::new(route, &error));
        let keeps_earlier =
            error.is_loss() && self.of_tried.as_ref().is_some_and(|earlier| !earlier.is_loss());
        if !keeps_earlier {
            self.of_tried = Some(error);
        }
    }

    /// Notes a route that was not tried.
    pub(super) fn add_skipped(&mut self, route: &Route, error: Error) {
        self.reports.push(RouteFailure::new(route, &error));
        self.of_skipped = Some(error);
    }

    /// Notes a route whose snapshot a mirror has yet to copy. It is not reported, because nothing is wrong.
    pub(super) fn add_awaited(&mut self, error: Error) {
        self.of_skipped = Some(error);
    }

    /// Notes a route for which the disk had no room.
    pub(super) fn add_too_large(&mut self, route: Route, error: Error) {
        self.too_large.push((route, error));
    }

    /// Tells whether `route` may need less room than the last one that did not fit.
    pub(super) fn may_fit(&self, route: &Route) -> bool {
        self.too_large.last().is_none_or(|(failed, _)| may_be_smaller(route, failed))
    }

    /// Removes the routes that did not fit, and returns the one with the fewest blobs.
    pub(super) fn take_shortest_too_large(&mut self) -> Option<(Route, Error)> {
        self.too_large.drain(..).min_by_key(|(route, _)| route.blobs().count())
    }

    /// Returns what a move that has succeeded reports.
    pub(super) fn into_reports(self) -> Vec<RouteFailure> {
        self.reports
    }

    /// Returns the error of a move to `version` that has no route left.
    pub(super) fn into_error(self, version: Version) -> Error {
        self.of_tried.or(self.of_skipped).unwrap_or_else(|| LoadError::NoRoute { version }.into())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::ErrorKind::{self, Corrupt, NotFound, Unavailable};

    fn ends_with(tried: &[ErrorKind], skipped: &[ErrorKind]) -> ErrorKind {
        let (mut failed, route) = (FailedRoutes::default(), Route::Forward(Vec::new()));
        for kind in tried {
            failed.add_tried(&route, Error::new(*kind, "tried"));
        }
        for kind in skipped {
            failed.add_skipped(&route, Error::new(*kind, "skipped"));
        }
        failed.into_error(Version(2)).kind()
    }

    #[test]
    fn a_loss_does_not_hide_an_outage() {
        assert_eq!(ends_with(&[Unavailable, NotFound], &[]), Unavailable);
        assert_eq!(ends_with(&[NotFound, Unavailable], &[]), Unavailable);
        assert_eq!(ends_with(&[NotFound, Corrupt], &[]), Corrupt);
    }

    #[test]
    fn a_skipped_route_counts_last() {
        assert_eq!(ends_with(&[NotFound], &[Corrupt]), NotFound);
        assert_eq!(ends_with(&[], &[Corrupt]), Corrupt);
    }
}
