//! Keeps a running program from looking records up by another key than it means (keeps semantics 25).

use std::collections::BTreeMap;

use crate::state::State;

/// The fields of the key that the program has seen for each type, also for a type that was dropped since.
#[derive(Default)]
pub(crate) struct KnownKeys(pub(crate) BTreeMap<String, Vec<String>>);

impl KnownKeys {
    /// Adds the types of a served state. A type without a key has no lookups, so it may get one.
    pub(super) fn learn(&mut self, state: &State) {
        for name in state.tables().iter().map(|table| table.name()) {
            if self.0.get(name).is_none_or(Vec::is_empty) {
                self.0.insert(name.to_owned(), key_of(state, name));
            }
        }
    }

    /// Returns the reason to refuse a state, if one of its types has another key.
    pub(super) fn difference(&self, state: &State) -> Option<String> {
        state.tables().iter().map(|table| table.name()).find_map(|name| {
            let (known, key) = (self.0.get(name).filter(|known| !known.is_empty())?, key_of(state, name));
            (key != *known).then(|| {
                format!(
                    "the key of type {name} has changed from ({}) to ({}), which a program accepts only when it starts",
                    known.join(", "),
                    key.join(", ")
                )
            })
        })
    }
}

fn key_of(state: &State, type_name: &str) -> Vec<String> {
    let schema = state.schema();
    schema.find_type(type_name).map_or_default(|index| schema.key_names(index))
}
