//! The records that differ between two states.

use std::sync::Arc;

use hollowcast::State;
use hollowcast::internal::prelude::*;
use hollowcast::tools::{Comparison, RecordPair};

use crate::cursors::write_batch;
use crate::failure::{Failure, Result};
use crate::projections::Projection;
use crate::tape::Tape;

type Pairs<'s> = std::vec::IntoIter<RecordPair<'s>>;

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
    /// Compares an older and a newer state.
    pub(crate) fn find(states: [Arc<State>; 2], type_name: String) -> Result<Self> {
        if let Some(version) = states.iter().find(|state| !state.is_intact()).map(|state| state.version()) {
            let problem = format!(
                "files of version {version} were changed in the state directory; read all records instead"
            );
            return Err(Failure::new("CORRUPT", problem));
        }
        let compared = Compared::try_new(states, |[older, newer]| {
            let add = |all: &mut Vec<_>, pair| {
                all.push(pair);
                Ok(())
            };
            Comparison::new(older, newer).fold(&type_name, Vec::new, add, Vec::extend).map(Vec::into_iter)
        })?;
        Ok(Self { compared })
    }

    /// Writes up to `count` changes, and tells whether more may follow.
    ///
    /// A change has the old and the new record, each after a flag that tells whether it exists. A state that
    /// lacks the type has no projection.
    pub(crate) fn next(
        &mut self,
        tape: &mut Tape<'_>,
        count: usize,
        projections: [Option<&Projection>; 2],
    ) -> Result<bool> {
        self.compared.with_dependent_mut(|_, pairs| {
            write_batch(tape, pairs, count, |tape, pair| {
                let rows = match pair {
                    RecordPair::Added(row) => [None, Some(row)],
                    RecordPair::Removed(row) => [Some(row), None],
                    RecordPair::Changed(before, after) => [Some(before), Some(after)],
                };
                for (row, projection) in rows.into_iter().zip(projections) {
                    tape.flag(row.is_some());
                    if let Some(row) = row {
                        projection.expect("a state with a row has its type").write_row(tape, row)?;
                    }
                }
                Ok(())
            })
        })
    }

    pub(crate) fn into_states(self) -> [Arc<State>; 2] {
        self.compared.into_owner()
    }
}
