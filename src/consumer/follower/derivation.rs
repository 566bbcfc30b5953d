//! Computes the program's own values for a version, before readers see it.
//!
//! Only the state that readers see has values. A state that follows it loses those that it has inherited, and so does
//! a kept state, because the way back computes them again. A compaction takes them over.

use std::any::TypeId;
use std::sync::Arc;

use super::super::StateChange;
use super::super::builder::Objection;
use super::super::remote::Veto;
use super::Follower;
use crate::error::Result;
use crate::loader::Loaded;
use crate::state::DerivedValue;
use crate::state::internals::StateInternals;

type Compute = dyn Fn(&StateChange) -> Result<DerivedValue, Objection> + Send + Sync;

/// The functions of [`ConsumerBuilder::derive`](crate::consumer::ConsumerBuilder::derive), with the types of their
/// values.
#[derive(Clone, Default)]
pub(in crate::consumer) struct Derivations(Vec<(TypeId, Arc<Compute>)>);

impl Derivations {
    /// Adds the function for `T`, in place of an earlier one.
    pub(in crate::consumer) fn add<T: Send + Sync + 'static>(
        &mut self,
        compute: impl Fn(Option<&T>, &StateChange) -> Result<T, Objection> + Send + Sync + 'static,
    ) {
        let compute = move |change: &StateChange| -> Result<DerivedValue, Objection> {
            Ok(Arc::new(compute(change.previous.derived(), change)?))
        };
        self.0.retain(|(id, _)| *id != TypeId::of::<T>());
        self.0.push((TypeId::of::<T>(), Arc::new(compute)));
    }
}

impl Follower {
    /// Returns `new` with its derived values, or refuses it for now.
    pub(super) async fn derive(&mut self, new: Loaded) -> Result<Loaded> {
        if self.derivations.0.is_empty() {
            return Ok(new);
        }
        let (derivations, state) = (self.derivations.clone(), Arc::clone(&new.state));
        // A damaged state cannot be read, and its values may come from wrong records.
        let mut change = match self.loaded.as_ref().filter(|current| current.state.is_intact()) {
            Some(current) => StateChange { previous: Arc::clone(&current.state), state },
            None => StateChange::first(state),
        };
        let compute_all = move || {
            let mut values = Vec::new();
            for (_, compute) in &derivations.0 {
                values.push(compute(&change)?);
                change.state = change.state.with_derived_values(&values);
            }
            Ok(change.state)
        };
        let state = self.ask_program("the function of `derive`", compute_all).await;
        let state = state.map_err(|reason| self.veto(&new, Veto { reason, is_final: false }))?;
        Ok(Loaded { state, ..new })
    }

    /// Returns `left` without its derived values, which the reaper frees when their last reader is done.
    pub(super) fn retire_derived_values(&self, left: Loaded) -> Loaded {
        if left.state.derived_values().is_empty() {
            return left;
        }
        self.reaper.retire(Arc::clone(&left.state));
        Loaded { state: left.state.with_derived_values(&[]), ..left }
    }
}
