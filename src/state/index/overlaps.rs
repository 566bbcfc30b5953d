//! Finds intervals that overlap. It sorts the keys that an index would have, so a check and a lookup agree on what an interval contains.

use std::cmp::Ordering;

use rayon::prelude::*;

use super::axis::{Axis, ends};
use super::definition::MAX_FIELDS;
use super::error::Problem;
use super::plan::{Keys, Plan};
use super::{IndexError, IndexField, IntervalDefinition};
use crate::schema::{Schema, StructIndex};
use crate::state::typed::table_index;
use crate::state::{Row, State};

/// The records of a type whose intervals overlap, or cannot be judged.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Overlaps<'s> {
    /// The record of each interval that overlaps another one, in the order of the intervals.
    pub rows: Vec<Row<'s>>,
    /// Whether some of them would overlap even if their ends were excluded.
    pub share_more_than_ends: bool,
    /// The record of each interval that ends before it begins.
    pub reversed: Vec<Row<'s>>,
    /// Set if the ends are plain texts that are not in the order of their values. Nothing was compared then.
    pub warning: Option<String>,
}

impl<'s> Overlaps<'s> {
    /// Tells whether the fields of `definition` make intervals in a struct.
    #[must_use]
    pub fn fits(schema: &Schema, structure: StructIndex, definition: &IntervalDefinition) -> bool {
        let fields = definition.fields().iter().map(|path| IndexField::new(schema, structure, path));
        let fields = fields.collect::<Result<Vec<_>, _>>();
        fields
            .is_ok_and(|fields| fields.len() <= MAX_FIELDS && Axis::new(schema, definition, &fields).is_ok())
    }

    /// Reads all records of the type, and sorts their intervals in memory.
    pub fn find(state: &'s State, definition: &IntervalDefinition) -> Result<Self, IndexError> {
        Self::search(state, definition).map_err(|problem| problem.of(definition.name()))
    }

    fn search(state: &'s State, definition: &IntervalDefinition) -> Result<Self, Problem> {
        let table = &*state.tables[table_index(definition.type_name(), state)?];
        let plan = Plan::new(
            state.schema(),
            state.seed(),
            &definition.sorted,
            Keys::Intervals(definition),
            definition.ignores_case(),
        )?;
        let problem = plan.problem_of_text_ends(table).filter(|_| !plan.has_ends_in_order(table));
        let warning = problem.map(|(_, problem)| problem);
        if warning.is_some() {
            return Ok(Self { warning, ..Self::default() });
        }
        let (mut reader, mut keys) = (plan.key_reader(), Vec::new());
        let mut intervals = Vec::with_capacity(table.len() as usize);
        for row in table.rows() {
            reader.visit(row, |key, _| {
                intervals.push((keys.len()..keys.len() + key.len(), row));
                keys.extend_from_slice(key);
            })?;
        }
        intervals.par_sort_unstable_by_key(|(place, _)| &keys[place.clone()]);
        Ok(Self::sweep(
            intervals.into_iter().map(|(place, row)| (&keys[place], row)),
            definition.excludes_start() || definition.excludes_end(),
        ))
    }

    /// Compares the start of each interval with the latest end of those before it.
    fn sweep<'k>(sorted: impl Iterator<Item = (&'k [u8], Row<'s>)>, excludes_an_end: bool) -> Self {
        let order =
            |start: &[u8], inverted: &[u8]| start.iter().copied().cmp(inverted.iter().map(|byte| !byte));
        let is_inside = |order: Ordering| order.is_lt() || order.is_eq() && !excludes_an_end;
        // The interval before has overlapped none so far if its row is `unlisted`.
        let (mut found, mut latest, mut unlisted) = (Self::default(), &[][..], None);
        for (key, row) in sorted {
            let (start, end) = ends(key);
            let (to_own, to_latest) = (order(start, end), order(start, latest));
            if !is_inside(to_own) {
                found.reversed.extend(to_own.is_gt().then_some(row));
            } else if is_inside(to_latest) {
                found.rows.extend(unlisted.take().into_iter().chain([row]));
                found.share_more_than_ends |= to_latest.is_lt() || to_own.is_eq();
                latest = latest.min(end);
            } else {
                (latest, unlisted) = (end, Some(row));
            }
        }
        found
    }
}
