//! The choice between plain and packed rows, and the refusal of a packed snapshot that is served already.

use super::Follower;
use crate::cache::StateDirectory;
use crate::error::Error;
use crate::fleet::{Trouble, TroubleKind};
use crate::loader::{Loaded, RowForm};
use crate::state::{OpenError, State};
use crate::tasks::log_fields::with_version;

impl Follower {
    /// Keeps the form of rows that the first state has. Returns whether they are packed.
    ///
    /// Later snapshots are checked before they are shown.
    pub(in crate::consumer) fn keep_row_form(&mut self) -> bool {
        let is_packed = self.loader.row_form().is_packed(self.has_packed_snapshots());
        self.warns_of_packed_snapshots = !is_packed && self.loader.row_form() == RowForm::AsPublished;
        let row_form = if is_packed { RowForm::Packed } else { RowForm::Plain };
        self.loader = self.loader.clone().with_row_form(row_form).deferring_checks(false);
        if !is_packed {
            self.packer = None;
            self.loader
                .segments()
                .state_directory()
                .into_iter()
                .for_each(StateDirectory::stop_tracking_files);
        }
        is_packed
    }

    /// Warns once if the consumer would have packed rows, had it started with `new`.
    pub(super) fn warn_if_rows_stay_plain(&mut self, new: &Loaded) {
        if self.warns_of_packed_snapshots && new.has_packed_snapshots() {
            self.warns_of_packed_snapshots = false;
            with_version(new.state.version().0, || {
                tracing::warn!(
                    "version {} of {} has packed snapshots, but this consumer keeps plain rows, because it started with a \
                 version without them; restart it to use packed rows",
                    new.state.version(),
                    self.loader.dataset().name()
                );
            });
        }
    }

    /// Tells whether the dataset has packed snapshots at the current version.
    pub(in crate::consumer) fn has_packed_snapshots(&self) -> bool {
        self.loaded.as_ref().is_some_and(Loaded::has_packed_snapshots)
    }

    /// Tells whether the current state must be loaded again, on another route.
    pub(super) fn has_wrong_snapshot(&self) -> bool {
        self.loaded.as_ref().is_some_and(|loaded| loaded.state.has_wrong_rows())
    }

    /// Reports that the snapshot `object`, on which `state` builds, has failed its check (keeps semantics 22).
    pub(in crate::consumer) fn refuse_snapshot(
        &self,
        state: &State,
        object: String,
        error: OpenError,
    ) -> Error {
        state.fail_check();
        let error = self.loader.refuse_snapshot(object, error);
        if let Some(membership) = &self.membership {
            let (version, message) = (state.version(), error.to_string());
            membership.note(state.dataset(), Trouble { version, kind: TroubleKind::Refused, message });
        }
        self.tell_failed(&error);
        error
    }
}
