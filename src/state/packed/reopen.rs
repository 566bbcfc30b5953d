//! Opens the bases of a state again without their optional plain rows, so that those files can be evicted.
//!
//! A base lends its plain rows to readers, and therefore keeps them mapped as long as it lives.

use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;

use crate::state::base::{Base, BaseError};
use crate::state::{OpenError, State, Table};

impl State {
    /// Returns the names of the types for which [`State::without_optional_plain_rows`] frees files.
    pub(crate) fn types_with_optional_plain_rows(&self) -> Vec<String> {
        let tables = self.tables.iter().filter(|table| table.has_optional_plain_rows());
        tables.map(|table| table.name().to_owned()).collect()
    }

    /// Returns a state with the same records, which has no indexes yet. It writes no file.
    pub(crate) fn without_optional_plain_rows(&self) -> Result<Self, OpenError> {
        let mut state = Self { indexes: Arc::default(), interval_indexes: Arc::default(), ..self.clone() };
        for table in state.tables.iter_mut().filter(|table| table.has_optional_plain_rows()) {
            let base = table
                .reopen_base()
                .map_err(|error| OpenError::Base { name: table.name().to_owned(), error })?;
            Arc::make_mut(table).base = Arc::new(base);
        }
        Ok(state)
    }
}

impl Table {
    fn has_optional_plain_rows(&self) -> bool {
        self.published_shards().any(|published| published.plain_if_present().is_some())
    }

    fn reopen_base(&self) -> Result<Base, BaseError> {
        let mut sections = Vec::new();
        for shard in self.base.shards() {
            let rows = match &shard.records.published {
                Some(published) => published.without_plain_rows()?.into_packed(),
                None => Arc::clone(shard.records.section()),
            };
            sections.push((rows, Arc::clone(&shard.keys_section)));
        }
        let base = Base::open(sections)?;
        base.wants_packing.store(self.base.wants_packing.load(Relaxed), Relaxed);
        for (old, new) in self.base.shards().iter().zip(base.shards()) {
            match old.records.packing.get() {
                Some(Some(packed)) => _ = self.attach(&new.records, Arc::clone(&packed.section)),
                Some(None) => _ = new.records.packing.set(None),
                None => {}
            }
        }
        Ok(base)
    }
}
