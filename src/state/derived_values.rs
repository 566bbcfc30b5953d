//! The values that a program has derived from a state.

use std::any::Any;
use std::sync::Arc;

use super::State;

/// The result of a function of [`ConsumerBuilder::derive`](crate::consumer::ConsumerBuilder::derive).
pub(crate) type DerivedValue = Arc<dyn Any + Send + Sync>;

impl State {
    /// Returns the value that [`ConsumerBuilder::derive`](crate::consumer::ConsumerBuilder::derive) has computed for
    /// this version, or `None` if the consumer derives no `T`.
    #[must_use]
    pub fn derived<T: 'static>(&self) -> Option<&T> {
        self.derived_values.iter().find_map(|value| value.downcast_ref())
    }

    pub(crate) fn derived_values(&self) -> &[DerivedValue] {
        &self.derived_values
    }

    /// Returns the same records with exactly these values.
    pub(crate) fn with_derived_values(self: Arc<Self>, values: &[DerivedValue]) -> Arc<Self> {
        if self.derived_values.is_empty() && values.is_empty() {
            return self;
        }
        Arc::new(Self { derived_values: values.to_vec(), ..Arc::unwrap_or_clone(self) })
    }
}
