//! The records that differ between two states.

use std::sync::Arc;

use hollowcast::State;
use hollowcast::internal::prelude::*;
use hollowcast::state::Row;
use hollowcast::tools::{Comparison, RecordPair};

use crate::cursors::write_batch;
use crate::failure::{Failure, Result};
use crate::projections::Projection;
use crate::tape::Tape;

type Pairs<'s> = std::vec::IntoIter<Pair<'s>>;

/// The old and the new row of a change.
struct Pair<'s> {
    rows: [Option<Row<'s>>; 2],
    /// Whether only its references lead to a change. Without a key, it then has no old row.
    is_indirect: bool,
}

self_cell::self_cell!(
    struct Compared {
        owner: [Arc<State>; 2],
        #[not_covariant]
        dependent: Pairs,
    }
);

/// The changes of one type that JavaScript has not taken yet.
pub(crate) struct Changes {
    compared: Compared,
}

impl Changes {
    /// Compares an older and a newer state. A deep comparison also follows references.
    pub(crate) fn find(states: [Arc<State>; 2], type_name: &str, is_deep: bool) -> Result<Self> {
        if let Some(version) = states.iter().find(|state| !state.is_intact()).map(|state| state.version()) {
            let problem = format!(
                "files of version {version} were changed in the state directory; read all records instead"
            );
            return Err(Failure::new("CORRUPT", problem));
        }
        let compared = Compared::try_new(states, |[older, newer]| {
            let add = |all: &mut Vec<_>, pair| {
                let rows = match pair {
                    RecordPair::Added(row) => [None, Some(row)],
                    RecordPair::Removed(row) => [Some(row), None],
                    RecordPair::Changed(before, after) => [Some(before), Some(after)],
                };
                all.push(Pair { rows, is_indirect: false });
                Ok(())
            };
            let indirect = if is_deep { newer.indirect_changes(older, type_name)? } else { Vec::new() };
            let mut pairs = Comparison::new(older, newer).fold(type_name, Vec::new, add, Vec::extend)?;
            let pair =
                |row| Pair { rows: [same_in(older, newer, type_name, row), Some(row)], is_indirect: true };
            pairs.extend(indirect.into_iter().map(pair));
            Ok::<_, Failure>(pairs.into_iter())
        })?;
        Ok(Self { compared })
    }

    /// Writes up to `count` changes, and tells whether more may follow.
    ///
    /// A change has the old and the new record, each after a flag that tells whether it exists, and then a flag
    /// for an indirect change. A state that lacks the type has no projection.
    pub(crate) fn next(
        &mut self,
        tape: &mut Tape<'_>,
        count: usize,
        projections: [Option<&Projection>; 2],
    ) -> Result<bool> {
        self.compared.with_dependent_mut(|_, pairs| {
            write_batch(tape, pairs, count, |tape, Pair { rows, is_indirect }| {
                for (row, projection) in rows.into_iter().zip(projections) {
                    tape.flag(row.is_some());
                    if let Some(row) = row {
                        projection.expect("a state with a row has its type").write_row(tape, row)?;
                    }
                }
                tape.flag(is_indirect);
                Ok(())
            })
        })
    }

    pub(crate) fn into_states(self) -> [Arc<State>; 2] {
        self.compared.into_owner()
    }
}

/// Finds the row of `older` that has the key of a row of `newer`.
fn same_in<'s>(older: &'s State, newer: &'s State, type_name: &str, row: Row<'s>) -> Option<Row<'s>> {
    let table = older.held(type_name).filter(|table| !table.keys().is_keyless())?;
    let records = newer.held_records(type_name).ok()?;
    records
        .with_key(row, |key| table.with_key_bytes(older.schema(), &key, |bytes| table.get_bytes(bytes)))
        .ok()??
}
