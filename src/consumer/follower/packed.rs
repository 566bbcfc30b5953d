//! The choice between plain and packed rows, and the refusal of a packed snapshot that is served already.

use std::sync::Arc;

use super::Follower;
use crate::error::{Error, Result};
use crate::fleet::{Trouble, TroubleKind};
use crate::loader::{Loaded, RowForm, RowPolicy};
use crate::state::{OpenError, State};
use crate::tasks::log_fields::with_version;

impl Follower {
    /// Keeps the form of rows that the first state has.
    pub(in crate::consumer) fn settle_rows(&mut self) {
        let has_packed_snapshots = self.loaded.as_ref().is_some_and(Loaded::has_packed_snapshots);
        self.set_rows(self.loader.rows().settled(has_packed_snapshots));
    }

    fn set_rows(&mut self, rows: RowPolicy) {
        self.loader = self.loader.clone().with_rows(rows);
        match self.loaded.as_ref().filter(|loaded| self.packs(loaded)) {
            Some(loaded) => self.packer.start_with(&loaded.state),
            None => self.packer.retire(),
        }
    }

    /// Gives the current state and all later states plain rows. If that fails, nothing changes.
    pub(in crate::consumer) async fn switch_to_plain_rows(&mut self) -> Result<()> {
        let Some(packed) = self.loaded.as_ref().map(|loaded| Arc::clone(&loaded.state)) else {
            return Ok(());
        };
        let plain = self.indexed(self.loader.unpack(packed).await?, true).await?;
        self.replace_compacted(plain);
        self.set_rows(RowPolicy::PLAIN);
        // A rollback must not bring packed rows back.
        self.kept.clear().into_iter().for_each(|kept| self.reaper.retire(kept.state));
        Ok(())
    }

    /// Tells whether the consumer has packed rows at the version `loaded`.
    pub(super) fn packs(&self, loaded: &Loaded) -> bool {
        self.loader.rows().is_packed(loaded.has_packed_snapshots())
    }

    /// Returns an error if the program has asked for packed rows, and can start only from a packed snapshot.
    pub(super) fn refusal_of_plain_snapshots(&self) -> Option<Error> {
        let must_pack = self.loaded.is_none() && self.loader.rows().form == RowForm::Packed;
        must_pack.then(|| self.packer.obstacle())?
    }

    /// Warns once if the consumer would have packed rows, had it started with `new`.
    pub(super) fn warn_if_rows_stay_plain(&mut self, new: &Loaded) {
        if self.loader.rows().form == RowForm::PlainSinceStart && new.has_packed_snapshots() {
            self.set_rows(RowPolicy::PLAIN);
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
