//! Decides whether the program sees a version (keeps semantics 25, 32, 33).

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use super::super::builder::Objection;
use super::super::error::ConsumerError;
use super::super::remote::Veto;
use super::Follower;
use super::refusals::Moment;
use crate::error::{Error, Result};
use crate::fleet::{Loading, Trouble, TroubleKind};
use crate::format::ManifestReference;
use crate::identifiers::{DatasetId, Version};
use crate::loader::{Chain, Loaded};
use crate::log::LogEntry;
use crate::state::State;
use crate::tasks::panic_text;
use crate::workers;

/// A test of [`ConsumerBuilder::accept`](crate::consumer::ConsumerBuilder::accept).
pub(in crate::consumer) type Test =
    Arc<dyn Fn(Option<&State>, &State) -> Result<(), Objection> + Send + Sync>;

impl Follower {
    /// Fails if `target` was refused before, or if the program died of it and has another version to serve.
    pub(super) async fn check_past(&self, entry: &LogEntry, target: &ManifestReference) -> Result<()> {
        self.note_attempt(entry.dataset, target);
        if let Some(refusal) = self.refusals.find(target, self.moment()) {
            return Err(refusal.clone().into());
        }
        let Some(membership) = &self.membership else { return Ok(()) };
        if self.is_fatal(entry.dataset, target.version) && Box::pin(self.can_avoid(entry, target)).await? {
            // Trouble with another version may have replaced this one.
            let (version, message) = (target.version, "the process died of it twice".to_owned());
            membership.note(entry.dataset, Trouble { version, kind: TroubleKind::Died, message });
            return Err(ConsumerError::Fatal { version: target.version }.into());
        }
        Ok(())
    }

    /// Tells whether there is an older version to serve instead of `target`, from which nobody has sent consumers away.
    async fn can_avoid(&self, entry: &LogEntry, target: &ManifestReference) -> Result<bool> {
        if self.version_before(entry, target).is_some() {
            return Ok(true);
        }
        let older = self.older_than(entry.dataset, target.version).filter(|_| !self.is_ring_pinned(entry));
        let Some(older) = older.map(|older| older.state.version()) else { return Ok(false) };
        let chain = Chain::at(self.loader.dataset(), entry.clone());
        let target_in = |entry: &LogEntry| self.identity.target(entry).version();
        Ok(!chain.has_sent_back(older, self.position.seen(), target_in).await?
            && !chain.has_rollback_after(older, target).await?)
    }

    pub(super) fn is_ring_pinned(&self, entry: &LogEntry) -> bool {
        self.identity.target(entry).is_pinned()
    }

    /// Blames `version` for a death until the result is dropped.
    pub(super) fn begin_load(&self, version: &ManifestReference) -> (Option<Loading>, Option<Arc<()>>) {
        let loading = self.membership.as_ref().map(|membership| membership.begin_load(version.version));
        (loading, self.remote.as_ref().map(|remote| remote.begin_load()))
    }

    /// Tells the journal which content the number of `version` stands for.
    pub(super) fn note_attempt(&self, dataset: DatasetId, version: &ManifestReference) {
        if let Some(membership) = &self.membership {
            membership.note_attempt(dataset, version);
        }
    }

    pub(super) fn is_fatal(&self, dataset: DatasetId, version: Version) -> bool {
        self.membership.as_ref().is_some_and(|membership| membership.is_fatal(dataset, version))
    }

    /// Refuses a version that the handles of the consumer cannot read, in which a type has another key, or a partial type none.
    pub(super) fn check_handles(&mut self, new: &Loaded) -> Result<()> {
        let is_same = |loaded: &Loaded| Arc::ptr_eq(loaded.state.schema(), new.state.schema());
        if self.loaded.as_ref().is_some_and(is_same) {
            return Ok(());
        }
        let mut partial = new.state.tables().iter().filter(|table| table.part().is_some());
        if let Some(name) = partial.find(|table| table.keys().is_keyless()).map(|table| table.name()) {
            let reason = format!("type {name} has no key, so it cannot be partitioned");
            return Err(self.refuse_as_incompatible(new, &reason));
        }
        self.handles.check(&new.state).map_err(|mismatch| self.refuse_as_incompatible(new, &mismatch))?;
        self.keys
            .difference(&new.state)
            .map_or(Ok(()), |reason| Err(self.refuse_as_incompatible(new, &reason)))
    }

    /// Notes the keys of the current state.
    ///
    /// Those of a recorded state count only once the log has confirmed it. Otherwise no restart would get past a new key.
    pub(super) fn learn_keys(&mut self) {
        if let Some(loaded) = &self.loaded {
            self.keys.learn(&loaded.state);
        }
    }

    /// Prepares for the case that the program dies of `new`.
    pub(super) async fn expose(&self, new: &Loaded) {
        let Some(membership) = &self.membership else { return };
        self.record_fallback(new).await;
        membership.expose(new.state.dataset(), new.state.version());
    }

    /// Records the current state for a restart that cannot use `new`, unless `new` is to take its place for good.
    pub(super) async fn record_fallback(&self, new: &Loaded) {
        let Some(membership) = &self.membership else { return };
        let Some(older) = self.older_than(new.state.dataset(), new.state.version()) else { return };
        let is_sent_away = |entry: Arc<LogEntry>| {
            let rollout = entry.rollout.as_ref().filter(|rollout| rollout.version == new.reference);
            self.is_ring_pinned(&entry)
                || rollout.is_some_and(|rollout| rollout.before.version < older.state.version())
        };
        let is_rollback = new.manifest.as_ref().is_some_and(|manifest| manifest.restores.is_some());
        if is_rollback || self.entry.load_full().is_some_and(is_sent_away) {
            self.forget_fallback(new.state.dataset()).await;
        } else if !membership.is_suspect(older.state.version()) {
            self.record_as(older, &self.fallback_key()).await;
        }
    }

    /// Keeps a restart from going back, which it could do without asking the store.
    pub(super) async fn forget_fallback(&self, dataset: DatasetId) {
        if self.membership.is_some() {
            let key = self.fallback_key();
            self.forget_records(dataset, move |record| record.ring == key).await;
        }
    }

    /// Refuses a version that fails a test of the program.
    pub(super) async fn test(&mut self, new: &Loaded) -> Result<()> {
        let listener = Arc::downgrade(&self.field_watch);
        new.state.set_name_listener(listener);
        if let Some(plain_reads) = self.packer.watchers.plain_reads.as_ref().filter(|_| self.packs(new)) {
            new.state.set_plain_reads(plain_reads);
        }
        self.expose(new).await;
        if self.tests.is_empty() {
            return self.offer(new, false).await;
        }
        let (tests, state) = (self.tests.clone(), Arc::clone(&new.state));
        let old = self.older_than(state.dataset(), state.version()).map(|old| Arc::clone(&old.state));
        let run = move || tests.iter().try_for_each(|test| test(old.as_deref(), &state));
        self.ask_program("the test", run)
            .await
            .map_err(|reason| self.veto(new, Veto { reason, is_final: true }))
    }

    /// Runs code of the program, and returns the reason if that fails. The report of a panic calls the code by its
    /// `name`.
    pub(super) async fn ask_program<T: Send + 'static>(
        &self,
        name: &str,
        run: impl FnOnce() -> Result<T, Objection> + Send + 'static,
    ) -> Result<T, String> {
        let run = || catch_unwind(AssertUnwindSafe(run));
        let verdict =
            if self.tests_only_wait { workers::run_blocking(run).await } else { workers::run(run).await };
        let verdict = verdict.map_err(|panic| format!("{name} panicked: {}", panic_text(&*panic)))?;
        verdict.map_err(|objection| objection.to_string())
    }

    /// Lets a program in another process show a version, or refuse it.
    pub(super) async fn offer(&mut self, new: &Loaded, is_tested: bool) -> Result<()> {
        let Some(remote) = &self.remote else { return Ok(()) };
        let veto = remote.offer(new, self.loader.segments(), is_tested).await?;
        veto.map_or(Ok(()), |veto| Err(self.veto(new, veto)))
    }

    /// Passes the compacted state to a program in another process. If it cannot map the state, it keeps the same records in their old files.
    pub(in crate::consumer) async fn offer_compacted(&self) {
        if let (Some(remote), Some(loaded)) = (&self.remote, &self.loaded)
            && let Err(error) = remote.offer(loaded, self.loader.segments(), true).await
        {
            tracing::warn!(%error, "the reader keeps its state from before the compaction");
        }
    }

    pub(super) fn refuse_as_incompatible(&mut self, new: &Loaded, reason: &impl ToString) -> Error {
        let refusal =
            ConsumerError::Incompatible { version: new.state.version(), reason: reason.to_string() };
        self.refuse(new, reason.to_string(), refusal, None)
    }

    pub(super) fn veto(&mut self, new: &Loaded, Veto { reason, is_final }: Veto) -> Error {
        let way_on = match is_final {
            true => "publish a corrected version, or update the program",
            false => "`derive` has failed, so the consumer will try this version again",
        };
        let refusal =
            ConsumerError::Refused { version: new.state.version(), reason: format!("{reason}; {way_on}") };
        self.refuse(new, reason, refusal, (!is_final).then(|| self.moment()))
    }

    fn moment(&self) -> Moment {
        Moment { at: self.now(), interventions: self.entry.load().as_deref().map(LogEntry::interventions) }
    }

    /// Reports that this program cannot use a version, and remembers it.
    fn refuse(
        &mut self,
        new: &Loaded,
        message: String,
        refusal: ConsumerError,
        failed_at: Option<Moment>,
    ) -> Error {
        if let Some(membership) = &self.membership {
            let trouble = Trouble { version: new.state.version(), kind: TroubleKind::Refused, message };
            membership.note(new.state.dataset(), trouble);
        }
        self.refusals.remember(new.reference, refusal.clone(), failed_at);
        refusal.into()
    }

    /// The version to move to instead of a `target` that was refused, unless the consumer serves it already.
    pub(super) fn substitute(
        &self,
        entry: &LogEntry,
        target: &ManifestReference,
    ) -> Option<ManifestReference> {
        self.version_before(entry, target).filter(|before| !self.serves(before))
    }

    /// The version that the fleet served before the rollout of `target`, if it is still kept and no pin rules it out.
    fn version_before(&self, entry: &LogEntry, target: &ManifestReference) -> Option<ManifestReference> {
        let rollout = entry.rollout.as_ref().filter(|rollout| rollout.version == *target)?;
        Some(rollout.before).filter(|before| before.version >= entry.floor && !self.is_ring_pinned(entry))
    }

    pub(super) fn serves(&self, version: &ManifestReference) -> bool {
        self.own().is_some_and(|loaded| loaded.reference == *version) && !self.has_wrong_snapshot()
    }

    /// The current state, if it comes before `version` of `dataset`.
    fn older_than(&self, dataset: DatasetId, version: Version) -> Option<&Loaded> {
        self.own().filter(|loaded| loaded.state.dataset() == dataset && loaded.state.version() < version)
    }
}
