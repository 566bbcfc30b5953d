//! The internal methods of [`Fleet`].

use super::Fleet;
use crate::store::Dataset;

/// Methods of [`Fleet`] that only Hollowcast's own crates use.
pub trait FleetHome {
    /// The dataset whose folder `fleet/` has the reports.
    #[must_use]
    fn home(&self) -> &Dataset;
}

impl FleetHome for Fleet {
    fn home(&self) -> &Dataset {
        &self.home
    }
}
