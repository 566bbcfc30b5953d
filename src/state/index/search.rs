//! Searches in an index, with values that have the types of its fields.

use std::ops::Bound::{self, Excluded, Included, Unbounded};
use std::{iter, slice};

use arrayvec::ArrayVec;
use either::Either;

use super::definition::MAX_FIELDS;
use super::key::{Pattern, verbatim};
use super::run::Run;
use super::scan::Scan;
use super::term::{KeyRange, Term};
use super::value::Values;
use super::{Index, IndexField, IndexValue};
use crate::format::sections::index::KeyOrder;
use crate::schema::Logical;
use crate::state::Row;
use crate::wire::{KeyBytes, KeyKind};

impl Index {
    /// Finds the first record whose leading fields have these values.
    #[inline(always)]
    pub(super) fn first_equal(&self, values: &[IndexValue<'_>]) -> Option<Row<'_>> {
        if self.follows_references() {
            return self.along_path(values).next();
        }
        match (self.plan.order, verbatim(values).filter(|_| !self.plan.has_labels)) {
            (KeyOrder::Hashed(_), Some(key)) => self.first_hashed(key),
            (KeyOrder::Hashed(_), None) => self.first_hashed(self.pattern(values).as_ref()),
            (KeyOrder::Sorted, _) if values.len() < self.fields().len() => self.equal(values).next(),
            (KeyOrder::Sorted, Some(key)) => self.first_sorted(key),
            (KeyOrder::Sorted, None) => self.first_sorted(self.pattern(values).as_ref()),
        }
    }

    fn first_sorted(&self, key: &[u8]) -> Option<Row<'_>> {
        self.runs.iter().find_map(|run| run.rows(&self.table, run.sorted_group(key)).next())
    }

    fn first_hashed(&self, key: &[u8]) -> Option<Row<'_>> {
        let hash = self.plan.order.rank(key);
        self.runs.iter().find_map(|run| {
            run.candidates(hash, key).iter().find_map(|candidate| run.confirm(self, *candidate, hash, key))
        })
    }

    /// Finds the records whose leading fields have these values.
    pub(super) fn equal<'s>(&'s self, values: &[IndexValue<'_>]) -> impl Iterator<Item = Row<'s>> + use<'s> {
        match self.plan.order {
            _ if self.follows_references() => Either::Right(Either::Right(self.along_path(values))),
            KeyOrder::Hashed(_) => Either::Left(self.hashed_rows(self.pattern(values))),
            KeyOrder::Sorted => Either::Right(Either::Left(self.sorted_rows(self.pattern(values)))),
        }
    }

    #[inline(never)]
    fn along_path<'s>(&'s self, values: &[IndexValue<'_>]) -> impl Iterator<Item = Row<'s>> + use<'s> {
        Term::new(self, KeyRange::Equal(self.pattern(values))).rows()
    }

    pub(super) fn hashed_rows(&self, key: impl AsRef<[u8]>) -> impl Iterator<Item = Row<'_>> {
        let hash = self.plan.order.rank(key.as_ref());
        let (mut runs, mut current) = (self.runs.iter(), None::<(&Run, slice::Iter<'_, [u8; 4]>)>);
        iter::from_fn(move || {
            let key = key.as_ref();
            loop {
                if let Some((run, candidates)) = &mut current
                    && let Some(row) =
                        candidates.find_map(|candidate| run.confirm(self, *candidate, hash, key))
                {
                    return Some(row);
                }
                let run = runs.next()?;
                current = Some((run, run.candidates(hash, key).iter()));
            }
        })
    }

    fn sorted_rows(&self, pattern: Pattern) -> impl Iterator<Item = Row<'_>> {
        self.runs.iter().flat_map(move |run| {
            let groups = run.buckets.groups(run.between(Included(&pattern), Included(&pattern)));
            groups.flat_map(|group| run.rows(&self.table, group))
        })
    }

    /// Finds the records between two bounds. Without a lower bound, nulls in the first field are skipped.
    pub(super) fn between(
        &self,
        from: Bound<Pattern>,
        to: Bound<Pattern>,
    ) -> impl DoubleEndedIterator<Item = Row<'_>> {
        let from = self.above_null(from);
        if self.follows_references() {
            return Either::Right(Term::new(self, KeyRange::Between(from, to)).rows());
        }
        Either::Left(
            Scan::new(&self.runs, from.as_ref(), to.as_ref())
                .flat_map(|(run, buckets)| buckets.flat_map(|bucket| run.scanned_rows(&self.table, bucket))),
        )
    }

    /// Replaces a missing lower bound by one that skips the nulls.
    #[inline(always)]
    pub(super) fn above_null(&self, from: Bound<Pattern>) -> Bound<Pattern> {
        if let Unbounded = from { Excluded(self.pattern(&[IndexValue::Null])) } else { from }
    }

    /// Finds the records whose leading fields have these values, of which the last one may continue.
    pub(super) fn beginning<'s>(
        &'s self,
        values: &[IndexValue<'_>],
    ) -> impl DoubleEndedIterator<Item = Row<'s>> + use<'s> {
        let (from, to) = self.beginning_bounds(values);
        self.between(Included(from), Included(to))
    }

    /// Returns the first and the last keys of [`Index::beginning`].
    #[inline]
    pub(super) fn beginning_bounds(&self, values: &[IndexValue<'_>]) -> (Pattern, Pattern) {
        // The beginning of a date is no date. An address has no beginning, and folding keeps it.
        let last = self.fields().iter().take(values.len()).next_back();
        let is_verbatim = last.is_some_and(|field| !field.is_folded && !field.has_addresses());
        let keys = self.search_keys(&values[..values.len() - usize::from(is_verbatim)]);
        let mut values = with_keys(values, &keys);
        // Keys lack the last letter of a timestamp.
        if let Some((IndexValue::Text(prefix), field)) = values.iter_mut().zip(self.fields()).next_back()
            && matches!(field.label, Some(Logical::Timestamp { .. }))
        {
            *prefix = prefix.trim_end_matches('Z');
        }
        let fields = self.fields().len();
        (Pattern::equal(&values, fields), Pattern::beginning(&values, fields))
    }

    #[inline]
    pub(super) fn pattern(&self, values: &[IndexValue<'_>]) -> Pattern {
        if self.plan.has_labels {
            self.labelled_pattern(values)
        } else {
            Pattern::equal(values, self.fields().len())
        }
    }

    #[inline(never)]
    fn labelled_pattern(&self, values: &[IndexValue<'_>]) -> Pattern {
        Pattern::equal(&with_keys(values, &self.search_keys(values)), self.fields().len())
    }

    fn search_keys(&self, values: &[IndexValue<'_>]) -> ArrayVec<Option<KeyBytes>, MAX_FIELDS> {
        self.fields().iter().zip(values).map(|(field, value)| field.search_key(*value)).collect()
    }

    /// Tells whether this index is on exactly these fields of a type.
    pub(in crate::state) fn is_on(&self, type_name: &str, paths: &[String]) -> bool {
        let fields =
            paths.iter().map(|path| IndexField::new(&self.plan.schema, self.plan.structure, path).ok());
        self.definition.type_name == type_name && fields.eq(self.fields().iter().cloned().map(Some))
    }

    /// Finds the records whose fields hold a primary key with these kinds of fields.
    pub(in crate::state) fn holding<'s>(
        &'s self,
        kinds: &[KeyKind],
        key: &[u8],
    ) -> Option<impl Iterator<Item = Row<'s>> + use<'s>> {
        IndexValue::of_primary_key(kinds, key).map(|values| self.equal(&values))
    }
}

/// Replaces the leading values that have search keys by these.
fn with_keys<'v>(values: &[IndexValue<'v>], keys: &'v [Option<KeyBytes>]) -> Values<'v> {
    let key = |at| keys.get(at).and_then(Option::as_ref).map(|key: &KeyBytes| IndexValue::Data(key.as_ref()));
    values.iter().enumerate().map(|(at, value)| key(at).unwrap_or(*value)).collect()
}
