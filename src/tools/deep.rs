//! Changes that follow references.
//!
//! The walk needs only the indexes of the newer state: on a path from a record to the first one that differs, all
//! references are the same in both states.

use hashbrown::HashSet;

use super::{Comparison, RecordPair};
use crate::error::Result;
use crate::state::packed::PackedRow;
use crate::state::{Row, State};
use crate::workers;

/// The records of a tracked type that count as changed. The older state need not outlive the newer one.
pub(crate) struct DeepChanges<'o, 's> {
    /// Those that differ themselves.
    pub(crate) own: Vec<RecordPair<'o>>,
    /// The other records of the newer state from which references lead to a difference.
    pub(crate) indirect: Vec<Row<'s>>,
}

impl<'o, 's: 'o> DeepChanges<'o, 's> {
    /// Fails unless `newer` tracks the type.
    pub(crate) fn between(older: &'o State, newer: &'s State, type_name: &str) -> Result<Self> {
        workers::work(|| Self::find(older, newer, type_name))
    }

    fn find(older: &'o State, newer: &'s State, type_name: &str) -> Result<Self> {
        let (tracked, comparison) = (newer.tracked(type_name)?, Comparison::new(older, newer));
        let own = differences(&comparison, type_name)?;
        let written = own.iter().filter_map(|pair| match pair {
            RecordPair::Added(row) | RecordPair::Changed(_, row) => Some(row.identity()),
            RecordPair::Removed(_) => None,
        });
        let indirect = match newer
            .held(type_name)
            .filter(|table| table.len() > written.clone().count() as u64)
        {
            None => Vec::new(),
            Some(table) if !tracked.has_same_references(newer, older) => {
                let written: HashSet<_> = written.collect();
                table.rows().filter(|row| !written.contains(&row.identity())).collect()
            }
            Some(_) => {
                let with_table = |name: &str, pair: &RecordPair<'o>| {
                    let (state, row): (&'o State, _) = match *pair {
                        RecordPair::Added(row) | RecordPair::Changed(_, row) => (newer, row),
                        RecordPair::Removed(row) => (older, row),
                    };
                    (state.held(name).expect("a row has a table"), row)
                };
                let mut changed: Vec<_> = own.iter().map(|pair| with_table(type_name, pair)).collect();
                for name in tracked.targets().into_iter().filter(|name| *name != type_name) {
                    changed.extend(differences(&comparison, name)?.iter().map(|pair| with_table(name, pair)));
                }
                tracked.leading_to(changed)?
            }
        };
        Ok(Self { own, indirect })
    }
}

fn differences<'s>(comparison: &Comparison<'s>, type_name: &str) -> Result<Vec<RecordPair<'s>>> {
    let add = |pairs: &mut Vec<RecordPair<'s>>, pair| {
        pairs.push(pair);
        Ok(())
    };
    comparison.fold(type_name, Vec::new, add, |pairs, mut others| pairs.append(&mut others))
}

/// Methods of [`State`] that only Hollowcast's own crates use.
pub trait IndirectChanges {
    /// Returns the records of a tracked type that count as changed since `previous`, although they are the same.
    fn indirect_changes(&self, previous: &State, type_name: &str) -> Result<Vec<Row<'_>>>;
}

impl IndirectChanges for State {
    fn indirect_changes(&self, previous: &State, type_name: &str) -> Result<Vec<Row<'_>>> {
        Ok(DeepChanges::between(previous, self, type_name)?.indirect)
    }
}
