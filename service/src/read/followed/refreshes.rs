//! Follows a dataset and shows each new version to readers.

use std::sync::atomic::Ordering;
use std::sync::{Arc, PoisonError, Weak};
use std::time::{Duration, SystemTime};

use hollowcast::Consumer;
use hollowcast::consumer::{
    Compacted, ConsumerBuilder, ConsumerError, Refresh, RefreshListener, Replacement,
};
use hollowcast::identifiers::ContentHash;
use hollowcast::internal::cache::StateDirectory;
use hollowcast::internal::consumer::ConsumerSettings;
use hollowcast::internal::prelude::*;
use hollowcast::internal::state::DeclaredIndex;
use hollowcast::internal::tasks;

use super::Followed;
use crate::read::answers::{Problem, Refreshed, Time};
use crate::read::prepared::Prepared;
use crate::read::{Options, RefreshTable};

/// The pause before a dataset is opened again whose first version is damaged.
const RETRY: Duration = Duration::from_secs(30);

impl Followed {
    /// Loads and follows the dataset until the task is dropped.
    pub(in crate::read) async fn follow(
        self: &Arc<Self>,
        options: &Options,
        indexes: &[DeclaredIndex],
        refresh: RefreshTable,
        directory: Option<&StateDirectory>,
    ) {
        // The consumer outlasts a restart of this task.
        if self.consumer.get().is_none() {
            let consumer = self.start(options, indexes, refresh).await;
            self.consumer.get_or_init(|| consumer);
        }
        self.show();
        let mut told = self.tell(None);
        loop {
            if let Some(directory) = directory {
                self.end_retirement(directory).await;
            }
            if tasks::catch("version list", self.past.update()).await.is_err() {
                tokio::time::sleep(RETRY).await;
            }
            told = self.tell(told);
        }
    }

    /// Lets the next start use the state directory again, once a retired dataset was loaded from the store.
    async fn end_retirement(&self, directory: &StateDirectory) {
        let Some(consumer) = self.consumer.get() else { return };
        if self.has_refreshed.swap(false, Ordering::Relaxed) && directory.is_retired(&self.dataset) {
            // The new state must have replaced the deleted one there.
            consumer.settled().await;
            if let Err(error) = directory.note_restored(&self.dataset) {
                tracing::warn!(%error, "the state directory cannot record that {} is back", self.name());
            }
        }
    }

    /// Tries to start a consumer until it succeeds.
    async fn start(
        self: &Arc<Self>,
        options: &Options,
        indexes: &[DeclaredIndex],
        refresh: RefreshTable,
    ) -> Consumer {
        let own: Arc<dyn RefreshListener> = Arc::new(Listener(Arc::downgrade(self)));
        let others = options.listeners.iter().map(|listener| listener(&self.dataset));
        let listeners: Vec<_> = [own, Arc::clone(&self.meter) as _].into_iter().chain(others).collect();
        let filter = self.loader.filter();
        let partial_types = filter.partial_types().map(str::to_owned).collect();
        let settings = ConsumerSettings {
            name: Some(options.name.clone()),
            ring: Some(options.ring.clone()),
            // Without a path, the consumer must share the default directory with the loader of older versions.
            memory: options.state_directory.is_some().then(|| self.memory.clone()),
            part: filter.part().map(|part| (part.index(), part.count(), partial_types)),
            indexes: indexes.to_vec(),
            ..refresh.settings()
        };
        loop {
            let builder = self.consumer(options, &listeners).settings(settings.clone());
            match tasks::catch("first load", builder.start()).await.map_err(Into::into).flatten() {
                Ok(consumer) => break consumer,
                Err(error) => {
                    self.fail(&error);
                    tokio::time::sleep(RETRY).await;
                }
            }
        }
    }

    fn consumer(&self, options: &Options, listeners: &[Arc<dyn RefreshListener>]) -> ConsumerBuilder {
        let builder = Consumer::builder(&self.dataset).unpacks_lookups();
        let builder = options.bus.iter().fold(builder, |builder, bus| builder.bus(bus));
        listeners.iter().fold(builder, |builder, listener| builder.listener(Arc::clone(listener)))
    }

    /// Shows the consumer's state to readers. A panic becomes the problem of the dataset, because readers then keep the old state.
    pub(super) fn show(&self) {
        if let Err(panic) = tasks::catch_blocking("version switch", || self.switch()) {
            self.fail(&panic.into());
        }
    }

    fn switch(&self) {
        let Some(consumer) = self.consumer.get() else { return };
        // Taken first, so that two calls show their states in the right order.
        let mut replaced = self.replaced.lock().unwrap_or_else(PoisonError::into_inner);
        let (state, before) = (consumer.state(), self.current.load_full());
        // When a retired dataset returns, its consumer starts with the deleted records from the state directory.
        if self.waits_for_store.load(Ordering::Relaxed) {
            return;
        }
        let served = state.version().0;
        if before.as_ref().is_none_or(|before| !Arc::ptr_eq(&before.state, &state)) {
            self.current.store(Some(Arc::new(Prepared::new(state, before.as_deref()))));
            replaced.retain(|state| state.strong_count() > 0);
            replaced.extend(before.map(|before| Arc::downgrade(&before.state)));
        }
        self.note_served(served);
        self.past.follow(consumer.entry(), served);
        self.older.forget(self.name(), ..self.past.oldest());
    }

    /// Tells receivers about the current version, unless it is `told` already. Its description has been read by now. Returns its number and content.
    fn tell(&self, told: Option<(u64, ContentHash)>) -> Option<(u64, ContentHash)> {
        let prepared = self.current.load_full()?;
        let current = Some((prepared.version(), prepared.content));
        if current != told {
            let [from, version] = [told, current].map(|known| known.map_or(0, |(version, _)| version));
            let (dataset, at) = (self.name().to_owned(), SystemTime::now().into());
            // Without receivers, nobody needs it.
            let _ = self.refreshes.send(Refreshed {
                dataset,
                from,
                version,
                at,
                revision: prepared.revision.clone(),
            });
        }
        current
    }

    fn fail(&self, error: &hollowcast::Error) {
        let mut problem = self.problem.lock().unwrap_or_else(PoisonError::into_inner);
        let since = problem.as_ref().map_or_else(|| Time::from(SystemTime::now()), |problem| problem.since);
        let is_empty = matches!(error.downcast_ref(), Some(ConsumerError::NoVersion { .. }));
        let is_damaged = error.is_loss() && !is_empty;
        *problem = Some(Problem { message: error.to_string(), is_damaged, is_empty, since });
    }
}

/// Tells a dataset about the refreshes of its consumer.
struct Listener(Weak<Followed>);

impl RefreshListener for Listener {
    fn replaced(&self, _replacement: &Replacement) {
        if let Some(followed) = self.0.upgrade() {
            followed.forget_others();
        }
    }

    fn refreshed(&self, refresh: &Refresh) {
        if let Some(followed) = self.0.upgrade() {
            followed.problem.lock().unwrap_or_else(PoisonError::into_inner).take();
            followed.set_missing(false);
            followed.waits_for_store.store(false, Ordering::Relaxed);
            followed.has_refreshed.store(true, Ordering::Relaxed);
            followed.show();
            // The state before belongs to a history that was replaced.
            if refresh.from.is_none() && refresh.route.is_some() {
                followed.forget_others();
            }
        }
    }

    fn failed(&self, error: &hollowcast::Error) {
        if let Some(followed) = self.0.upgrade() {
            followed.fail(error);
            // The log may have been read although its target is refused.
            followed.show();
        }
    }

    fn compacted(&self, _compacted: &Compacted) {
        if let Some(followed) = self.0.upgrade() {
            followed.show();
        }
    }
}
