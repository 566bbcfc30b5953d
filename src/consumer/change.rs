//! The move of a consumer from one state to another, for listeners (keeps semantics 13).

use std::sync::Arc;

use crate::error::Result;
use crate::identifiers::Version;
use crate::state::packed::PackedRow;
use crate::state::{KeyValues, State, Table};
use crate::tools::deep::DeepChanges;
use crate::tools::{Comparison, RecordPair};
use crate::workers;

/// The states before and after a consumer moved to another version.
///
/// A clone is cheap and keeps both states in memory, so a listener can pass it to another thread for slow work.
#[derive(Clone, Debug)]
pub struct StateChange {
    /// The state that readers saw before. At the start of the consumer, it has no records and [`Version::NONE`].
    pub previous: Arc<State>,
    /// The state that readers see now.
    pub state: Arc<State>,
}

/// The keys of one type that differ between two states, in no particular order.
#[derive(Clone, Debug, Default)]
pub struct ChangedKeys<'s> {
    /// The keys that only the new state has.
    pub added: Vec<KeyValues<'s>>,
    /// The keys that only the previous state has.
    pub removed: Vec<KeyValues<'s>>,
    /// The keys whose record has changed.
    pub changed: Vec<KeyValues<'s>>,
}

impl StateChange {
    /// Describes the start of a consumer with `state`.
    pub(super) fn first(state: Arc<State>) -> Self {
        let schema = Arc::clone(state.schema());
        let previous = State::without_records(state.dataset(), Version::NONE, state.seed(), schema);
        Self { previous: Arc::new(previous.narrowed(state.filter())), state }
    }

    /// Finds the keys of a type whose records were added, removed or changed, however many versions lie between the states.
    ///
    /// After deltas, this reads only their records. If a compaction lies between the states, it reads all that the
    /// compaction has merged, and after a snapshot all records of the type.
    /// [`Difference::between`](crate::tools::Difference::between) returns the records themselves, also for types without a key.
    ///
    /// Of a partial type, these are the keys of the part. A new key seed adds and removes the keys that it moves between the parts.
    ///
    /// # Errors
    /// `Invalid` if neither state has the type, or if its records have no key.
    pub fn keys(&self, type_name: &str) -> Result<ChangedKeys<'_>> {
        let (previous, state) = (&*self.previous, &*self.state);
        previous.held_records(type_name).or_else(|_| state.held_records(type_name))?;
        let collected = workers::work(|| {
            let add = |collected: &mut _, pair| self.collect(type_name, collected, pair);
            Comparison::new(previous, state).fold(type_name, Collected::default, add, Collected::append)
        })?;
        self.finish(type_name, collected)
    }

    /// As [`StateChange::keys`], but a record also counts as changed if references lead from it to a record that was
    /// added, removed or changed, over any number of steps.
    ///
    /// This costs the changes of all types that the references reach, and a lookup for each record on the way back. If
    /// these types differ in their references or logical types, for example after a new reference was added to the
    /// schema, all records count as changed.
    ///
    /// # Errors
    /// As [`StateChange::keys`], and `Invalid` unless the consumer of `state`
    /// [tracks the references](super::ConsumerBuilder::track_references) of the type.
    pub fn deep_keys(&self, type_name: &str) -> Result<ChangedKeys<'_>> {
        self.previous.held_records(type_name).or_else(|_| self.state.held_records(type_name))?;
        let DeepChanges { own, indirect } = DeepChanges::between(&self.previous, &self.state, type_name)?;
        let mut collected = Collected::default();
        for pair in own.into_iter().chain(indirect.into_iter().map(|row| RecordPair::Changed(row, row))) {
            self.collect(type_name, &mut collected, pair)?;
        }
        self.finish(type_name, collected)
    }

    fn collect<'s>(
        &'s self,
        type_name: &str,
        collected: &mut Collected<'s>,
        pair: RecordPair<'s>,
    ) -> Result<()> {
        let Collected { keys, bytes: [added, removed, changed] } = collected;
        let (keys, bytes, holder, row) = match pair {
            RecordPair::Added(row) => (&mut keys.added, added, &*self.state, row),
            RecordPair::Removed(row) => (&mut keys.removed, removed, &*self.previous, row),
            RecordPair::Changed(_, row) => (&mut keys.changed, changed, &*self.state, row),
        };
        match row.is_packed().then(|| holder.held(type_name)).flatten().map(Table::keys) {
            Some(plan) if !plan.is_keyless() => row.with_key(|key| plan.write_bytes(key, bytes))?,
            _ => keys.push(holder.held_records(type_name)?.key(row)?),
        }
        Ok(())
    }

    fn finish<'s>(&'s self, type_name: &str, collected: Collected<'s>) -> Result<ChangedKeys<'s>> {
        let Collected { mut keys, bytes: [added, removed, changed] } = collected;
        keys.append(ChangedKeys {
            added: self.state.keys_of(type_name, added)?,
            removed: self.previous.keys_of(type_name, removed)?,
            changed: self.state.keys_of(type_name, changed)?,
        });
        Ok(keys)
    }
}

/// The keys that were found so far. Packed rows cannot lend theirs, so the bytes of these are collected.
#[derive(Default)]
struct Collected<'s> {
    keys: ChangedKeys<'s>,
    /// Those of the added, the removed and the changed records.
    bytes: [Vec<u8>; 3],
}

impl Collected<'_> {
    fn append(&mut self, other: Self) {
        self.keys.append(other.keys);
        self.bytes.iter_mut().zip(other.bytes).for_each(|(bytes, other)| bytes.extend(other));
    }
}

impl ChangedKeys<'_> {
    fn append(&mut self, other: Self) {
        self.added.extend(other.added);
        self.removed.extend(other.removed);
        self.changed.extend(other.changed);
    }
}
