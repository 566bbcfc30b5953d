//! The order of a search, and its cursor.

use std::ops::Bound::{Excluded, Unbounded};

use super::combined::{Rows, all_contain, numbers_of};
use super::error::Problem;
use super::field::Step;
use super::key::Pattern;
use super::numbers::Numbers;
use super::term::{KeyRange, Term};
use super::{Index, IndexError, IndexValue};
use crate::state::Row;

/// The most matches that are read and sorted. For more, a walk along the ordering index soon finds a page of them.
const SORTED_MATCHES: usize = 1000;

/// A sorted index that orders a search.
#[derive(Clone)]
pub(super) struct Order<'s> {
    index: &'s Index,
    pub(super) is_reversed: bool,
    cursor: Option<Box<Pattern>>,
}

impl<'s> Order<'s> {
    pub(super) fn new(index: &'s Index) -> Result<Self, IndexError> {
        index.expect_sorted()?;
        if index.has_words() {
            return Err(Problem::OrderOfWords.of(&index.definition.name));
        }
        Ok(Self { index, is_reversed: false, cursor: None })
    }

    pub(super) fn begin_after(&mut self, values: &[IndexValue<'_>]) -> Result<(), IndexError> {
        let index = self.index;
        if !index.includes_primary_key() {
            return Err(Problem::CursorWithoutKey.of(&index.definition.name));
        }
        if values.len() != index.fields().len() {
            let problem = Problem::Values { fields: index.plan.fields_text(), found: values.len() };
            return Err(problem.of(&index.definition.name));
        }
        self.cursor = Some(Box::new(index.pattern(&index.convert(values, false)?)));
        Ok(())
    }

    /// Iterates in this order over the records that match all `terms`.
    pub(super) fn rows(&self, terms: &[Term<'s>]) -> Result<Rows<'s>, IndexError> {
        let (index, mut others) = (self.index, terms.to_vec());
        let walked = match others.iter().position(|term| std::ptr::eq(term.index, index)) {
            Some(at) => others.remove(at),
            None if index.via.is_empty() => Term::new(index, KeyRange::ALL),
            None => return Err(Problem::OrderOfPath.of(&index.definition.name)),
        };
        let rest = self.cursor.as_deref().cloned().map(|cursor| match self.is_reversed {
            true => KeyRange::Between(Unbounded, Excluded(cursor)),
            false => KeyRange::Between(Excluded(cursor), Unbounded),
        });
        let mut sets = numbers_of(&others);
        if let Some(few) = self.few_matches(&mut sets) {
            let is_wanted =
                |key: &[u8]| walked.contains(key) && rest.as_ref().is_none_or(|rest| rest.contains(key));
            return self.sorted(few, is_wanted).map_err(|problem| problem.of(&index.definition.name));
        }
        let hits = walked.hits(rest);
        Ok(self.directed(hits.filter(move |hit| all_contain(&mut sets, hit.number)).map(|hit| hit.row)))
    }

    /// Returns the rows that all `sets` have, if they are few, and each has one key of its own in the index.
    fn few_matches(&self, sets: &mut [Numbers<'s>]) -> Option<Vec<Row<'s>>> {
        let index = Some(self.index).filter(|index| index.via.is_empty() && !index.plan.is_repeated)?;
        let (smallest, larger) = sets.split_last_mut()?;
        let common = smallest.iter().filter(|number| all_contain(larger, *number));
        let rows = common.filter_map(|number| Some(index.hit(number)?.row));
        Some(rows.take(SORTED_MATCHES + 1).collect::<Vec<_>>()).filter(|rows| rows.len() <= SORTED_MATCHES)
    }

    /// Sorts the rows whose keys are wanted. Equal keys keep their order, which is the one of a walk.
    fn sorted(&self, rows: Vec<Row<'s>>, is_wanted: impl Fn(&[u8]) -> bool) -> Result<Rows<'s>, Problem> {
        let (mut reader, mut keyed) = (self.index.plan.key_reader(), Vec::new());
        for row in rows {
            reader.visit(row, |key, _| keyed.extend(is_wanted(key).then(|| (key.to_vec(), row))))?;
        }
        keyed.sort_by(|left, right| left.0.cmp(&right.0));
        Ok(self.directed(keyed.into_iter().map(|(_, row)| row)))
    }

    fn directed(&self, rows: impl DoubleEndedIterator<Item = Row<'s>> + Send + Sync + 's) -> Rows<'s> {
        if self.is_reversed { Box::new(rows.rev()) } else { Box::new(rows) }
    }
}

impl Index {
    /// Tells whether no two records can have the same key, because it contains their primary key as it is.
    fn includes_primary_key(&self) -> bool {
        let schema = &self.plan.schema;
        let key = &schema.record_type(self.plan.record_type).key;
        let mut steps = key.iter().map(|path| path.0.iter().map(|at| Step::Field(usize::from(*at))));
        let exact = || self.fields().iter().filter(|field| !field.is_folded);
        self.via.is_empty()
            && !key.is_empty()
            && steps.all(|steps| exact().any(|field| field.steps.iter().copied().eq(steps.clone())))
    }
}
