//! Stand-ins for whole states, for the driver and the tasks of a distributed build. Only code that knows what they lack may get them.

use std::sync::Arc;

use super::{State, Table};
use crate::format::Tags;
use crate::identifiers::Fingerprint;
use crate::schema::TypeFilter;

impl State {
    /// Turns a state without records into an *outline*: its tables have these numbers of records and fingerprints, but no rows.
    pub(crate) fn outlined(mut self, tags: Tags, sums: impl IntoIterator<Item = (u64, Fingerprint)>) -> Self {
        for (table, (count, fingerprint)) in self.tables.iter_mut().zip(sums) {
            *table = Arc::new(Table { count, fingerprint, ..table.emptied() });
        }
        Self { tags: Arc::new(tags), ..self }
    }

    /// Returns a state that has only the loaded records, as if they were all.
    pub(crate) fn taken_for_whole(&self) -> Self {
        let mut whole =
            Self { filter: TypeFilter::all(), ..self.clone() }.with_schema(Arc::clone(&self.schema));
        whole.tables.iter_mut().for_each(|table| Arc::make_mut(table).part = None);
        whole
    }
}
