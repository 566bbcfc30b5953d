//! The rule that no two records have the same value.

use std::collections::{BTreeMap, HashSet};
use std::hash::{BuildHasher, RandomState};
use std::str::FromStr;

use hollowcast::producer::{Candidate, Finding, Validator};
use hollowcast::schema::RecordType;
use hollowcast::state::{Row, Table};
use hollowcast::{Result, Schema, State};
use rayon::prelude::*;

use super::offenders::{Excerpt, Offenders, SHOWN_RECORDS};
use super::rule::{Rule, field_names, rule_as_text, split_type};
use crate::filter::FilterError;
use crate::filter::values::{FieldReader, FieldValue};

/// Refuses records with the same value in a field, or in all of several: `sku`, or `Item:shop,sku` for one type.
///
/// Null is no duplicate. In a list, each element is a value. Each cycle with changes reads all records, and needs up to 16 bytes for each value.
#[derive(Clone, Debug)]
pub struct Unique {
    text: String,
    type_name: Option<String>,
    fields: Vec<String>,
}

rule_as_text!(Unique);

impl FromStr for Unique {
    type Err = FilterError;

    fn from_str(text: &str) -> Result<Self, FilterError> {
        let (type_name, fields) = split_type(text);
        let expected = "a field, or several with commas between them, as in sku or Item:shop,sku";
        let fields =
            field_names(fields).ok_or_else(|| FilterError::Malformed { text: text.to_owned(), expected })?;
        Ok(Self { text: text.to_owned(), type_name, fields })
    }
}

impl Rule for Unique {
    type Compiled = Vec<FieldReader>;

    fn type_name(&self) -> Option<&str> {
        self.type_name.as_deref()
    }

    fn compile(&self, schema: &Schema, record: &RecordType) -> Result<Vec<FieldReader>, FilterError> {
        let readers = self.fields.iter().map(|field| FieldReader::new(schema, record, field));
        let readers = readers.collect::<Result<Vec<_>, _>>()?;
        for (field, reader) in self.fields.iter().zip(&readers) {
            let expected = if reader.has_structs {
                "a field within this struct"
            } else if reader.is_in_list && readers.len() > 1 {
                "a field with a single value, because a combination cannot have a list"
            } else {
                continue;
            };
            return Err(FilterError::Malformed { text: field.clone(), expected });
        }
        Ok(readers)
    }
}

impl Validator for Unique {
    fn name(&self) -> &'static str {
        "unique"
    }

    fn judge(&self, candidate: &Candidate<'_>) -> Vec<Finding> {
        self.judge_unchanged(candidate.after())
    }

    fn judge_unchanged(&self, newest: &State) -> Vec<Finding> {
        self.findings(newest, |table, readers| {
            let Some((count, rows)) = Search { table, readers, hasher: RandomState::new() }.duplicates()?
            else {
                return Ok(None);
            };
            let excerpt = Excerpt::new(newest.schema(), table, &self.fields)?;
            let examples = rows.into_iter().map(|row| excerpt.line(row)).collect::<Result<Vec<_>>>()?;
            let reason = format!("records have the same {}", self.fields.join(" and "));
            Ok(Some(Finding::new(reason).records(count, examples)))
        })
    }
}

/// Finds duplicates by their hashes, and keeps only the values whose hashes are repeated.
struct Search<'s> {
    table: &'s Table,
    readers: &'s [FieldReader],
    hasher: RandomState,
}

impl<'s> Search<'s> {
    /// Counts the records that share a value with another one. Returns some of them, those with the same value side by side.
    fn duplicates(&self) -> Result<Option<(u64, Vec<Row<'s>>)>> {
        let repeated = self.repeated_hashes()?;
        if repeated.is_empty() {
            return Ok(None);
        }
        let (mut by_value, mut values) = (BTreeMap::<_, Vec<_>>::new(), Vec::new());
        for (number, row) in self.table.rows().enumerate() {
            for value in
                self.values(row, &mut values)?.filter(|value| repeated.contains(&self.hasher.hash_one(value)))
            {
                by_value.entry(value.to_vec()).or_default().push((number, row));
            }
        }
        // A record with a list can be in several groups.
        let (mut counted, mut examples) = (HashSet::new(), Vec::new());
        for group in by_value.into_values().filter(|group| group.len() > 1) {
            let mut first = Offenders::new();
            for (number, row) in group {
                if counted.insert(number) && examples.len() < SHOWN_RECORDS {
                    first.add(self.table, row, row)?;
                }
            }
            examples.extend(first.examples().copied());
        }
        examples.truncate(SHOWN_RECORDS);
        Ok((!counted.is_empty()).then_some((counted.len() as u64, examples)))
    }

    fn repeated_hashes(&self) -> Result<HashSet<u64>> {
        let parts: Vec<_> = self.table.parts().collect();
        let hashes = parts.into_par_iter().map(|rows| {
            let (mut hashes, mut values) = (Vec::new(), Vec::new());
            for row in rows {
                hashes.extend(self.values(row, &mut values)?.map(|value| self.hasher.hash_one(value)));
            }
            Ok(hashes)
        });
        let mut hashes = hashes.collect::<Result<Vec<_>>>()?.concat();
        hashes.par_sort_unstable();
        Ok(hashes.windows(2).filter(|pair| pair[0] == pair[1]).map(|pair| pair[0]).collect())
    }

    /// Returns the combination of a record, or the different elements of its list. Leaves out those with null.
    fn values<'v>(
        &self,
        row: Row<'s>,
        buffer: &'v mut Vec<FieldValue<'s>>,
    ) -> Result<impl Iterator<Item = &'v [FieldValue<'s>]> + use<'s, 'v>> {
        buffer.clear();
        for reader in self.readers {
            reader.read(row, buffer)?;
        }
        if self.readers.len() == 1 {
            buffer.sort_unstable();
            buffer.dedup();
        }
        Ok(buffer.chunks(self.readers.len()).filter(|values| !values.iter().any(|value| value.is_null())))
    }
}
