//! Finds the fields of a type that have lost their values.

use std::collections::HashSet;

use either::Either;
use rayon::prelude::*;

use crate::producer::Candidate;
use crate::state::packed::PackedRow;
use crate::state::{Row, State, Table};
use crate::unfilled::{StoredField, fields_of};
use crate::wire::DynamicStruct;
use crate::wire::field_values::{for_each, has_content, has_value};

/// What the records of a type, or of one of its ranges, show about the fields that both versions have.
#[derive(Clone, Debug, Default)]
pub(in crate::producer) struct Census {
    /// The fields without any content in a complete version, each with the number of earlier records that had some.
    pub(in crate::producer) emptied: Vec<(String, u64)>,
    /// Whether some record has a value in a new field.
    pub(in crate::producer) has_new_values: bool,
    /// The fields that every earlier record has, and that all records with a value in a new field lack.
    pub(in crate::producer) displaced: Vec<String>,
}

impl Census {
    pub(in crate::producer) fn take(candidate: &Candidate<'_>, type_name: &str, is_complete: bool) -> Self {
        let before = Fields::of(candidate.before(), type_name);
        let Some((before, after)) = before.zip(Fields::of(candidate.after(), type_name)) else {
            return Self::default();
        };
        let stored = before.names();
        let mut census = Self::default();
        if is_complete {
            let empty = after.only(&stored).without_blanks().alike_in_all_records(false);
            let empty = before.only(&empty).without_blanks();
            let had = if empty.chosen.is_empty() {
                Vec::new()
            } else {
                empty.count(empty.table.par_rows(), |_| true)
            };
            census.emptied = empty.chosen.into_iter().map(|field| field.name).zip(had).collect();
        }
        let is_new: Vec<_> = after.chosen.iter().map(|field| !stored.contains(&field.name)).collect();
        let Some(index) = candidate.index_of(type_name).filter(|_| is_new.contains(&true)) else {
            return census;
        };
        let written = match is_complete {
            true => Either::Left(after.table.par_rows()),
            false => Either::Right(candidate.par_changes(index).filter_map(|change| change.after())),
        };
        let counts = after.count(written, |has| has.iter().zip(&is_new).any(|(has, is_new)| *has && *is_new));
        census.has_new_values = counts.iter().any(|count| *count > 0);
        // Another range of a complete version may have the new values.
        if census.has_new_values || is_complete {
            let absent = after.chosen.iter().zip(counts).filter(|(_, count)| *count == 0);
            let absent = absent.map(|(field, _)| field.name.clone()).collect();
            census.displaced.extend(before.only(&absent).alike_in_all_records(true));
        }
        census
    }

    /// Returns those of `fields` that changed records have lost, each with the number by which its values have decreased.
    pub(super) fn erased(
        candidate: &Candidate<'_>,
        index: usize,
        fields: &HashSet<String>,
    ) -> Vec<(String, u64)> {
        let name = candidate.after().tables()[index].name();
        let Some(all) = Fields::of(candidate.after(), name) else { return Vec::new() };
        let fields = all.only(fields).without_blanks();
        let changed =
            || candidate.par_changes(index).filter_map(|change| change.before().zip(change.after()));
        let had = fields.count(changed().map(|(before, _)| before), |_| true);
        let have = fields.count(changed().map(|(_, after)| after), |_| true);
        let lost = had.into_iter().zip(have).map(|(had, have)| had.saturating_sub(have));
        fields.chosen.into_iter().map(|field| field.name).zip(lost).filter(|(_, lost)| *lost > 0).collect()
    }

    /// Tells whether some record has a value in a field, even if that is only NaN.
    pub(super) fn is_written(state: &State, type_name: &str, field: &str) -> bool {
        let field = Fields::of(state, type_name).map(|all| all.only(&HashSet::from([field.to_owned()])));
        field.is_some_and(|field| field.alike_in_all_records(false).is_empty())
    }

    /// Returns the census of two ranges together.
    pub(in crate::producer) fn join(mut self, other: &Self) -> Self {
        self.emptied
            .retain_mut(|(name, had)| other.had(name).map(|more| *had = had.saturating_add(more)).is_some());
        self.displaced.retain(|name| other.displaced.contains(name));
        Self { has_new_values: self.has_new_values || other.has_new_values, ..self }
    }

    /// Returns how many records had a value in a field, if none has one now.
    pub(super) fn had(&self, field: &str) -> Option<u64> {
        self.emptied.iter().find(|(name, _)| name == field).map(|(_, had)| *had)
    }

    pub(super) fn is_displaced(&self, field: &str) -> bool {
        self.has_new_values && self.displaced.iter().any(|name| name == field)
    }
}

/// Some fields of a type in one version.
struct Fields<'s> {
    state: &'s State,
    table: &'s Table,
    chosen: Vec<StoredField<'s>>,
    /// Whether NaN, an empty text and an empty list count as values.
    counts_blanks: bool,
}

impl<'s> Fields<'s> {
    fn of(state: &'s State, type_name: &str) -> Option<Self> {
        Some(Self {
            state,
            table: state.table(type_name)?,
            chosen: fields_of(state.schema(), type_name),
            counts_blanks: true,
        })
    }

    fn without_blanks(self) -> Self {
        Self { counts_blanks: false, ..self }
    }

    fn names(&self) -> HashSet<String> {
        self.chosen.iter().map(|field| field.name.clone()).collect()
    }

    fn only(&self, names: &HashSet<String>) -> Self {
        let chosen = self.chosen.iter().filter(|field| names.contains(&field.name)).cloned().collect();
        Self { chosen, ..*self }
    }

    /// Returns a function that tells, for each chosen field, whether a record has a value in it.
    fn reader(&self) -> impl Fn(Row<'_>, &mut Vec<bool>) + Sync + use<'s> {
        let schema = &**self.state.schema();
        let index = schema.find_type(self.table.name()).expect("a table is of a type of its schema");
        let structure = schema.record_type(index).structure;
        let fields: Vec<_> = self.chosen.iter().map(|stored| stored.field).collect();
        let counts_blanks = self.counts_blanks;
        move |row, has| {
            has.clear();
            has.resize(fields.len(), false);
            row.with_whole(|record| {
                for_each(DynamicStruct::new(schema, structure, record), &fields, &mut |at, holder| {
                    has[at] |= match counts_blanks {
                        true => has_value(schema, holder, fields[at]),
                        false => has_content(schema, holder, fields[at]),
                    };
                });
            });
        }
    }

    /// Returns the fields in which all records have a value, or in which none has. It stops as soon as no field is left.
    fn alike_in_all_records(&self, has_value: bool) -> HashSet<String> {
        let parts: Vec<_> = self.table.parts().collect();
        let of_parts = parts.into_par_iter().map(|rows| {
            let mut left = Self { chosen: self.chosen.clone(), ..*self };
            let (mut read, mut has) = (left.reader(), Vec::new());
            for row in rows {
                if left.chosen.is_empty() {
                    break;
                }
                read(row, &mut has);
                if has.contains(&!has_value) {
                    let mut has = has.iter();
                    left.chosen.retain(|_| has.next() == Some(&has_value));
                    read = left.reader();
                }
            }
            left.names()
        });
        of_parts.reduce_with(|left, right| &left & &right).unwrap_or_else(|| self.names())
    }

    /// Counts the records with a value in each field, among those of `rows` whose values `counts` accepts.
    fn count<'r>(
        &self,
        rows: impl ParallelIterator<Item = Row<'r>>,
        counts: impl Fn(&[bool]) -> bool + Sync,
    ) -> Vec<u64> {
        let (read, zeros) = (self.reader(), || vec![0_u64; self.chosen.len()]);
        let add = |(mut sums, mut has): (Vec<u64>, Vec<bool>), row| {
            read(row, &mut has);
            if counts(&has) {
                sums.iter_mut().zip(&has).for_each(|(sum, has)| *sum += u64::from(*has));
            }
            (sums, has)
        };
        let parts = rows.fold(|| (zeros(), Vec::new()), add).map(|(sums, _)| sums);
        parts.reduce(zeros, |left, right| left.iter().zip(right).map(|(left, right)| left + right).collect())
    }
}
