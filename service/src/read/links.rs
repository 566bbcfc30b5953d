//! The references of a record, in both directions.

use hollowcast::internal::prelude::*;
use hollowcast::internal::state::ReferenceField;
use hollowcast::schema::TypeIndex;
use hollowcast_records::filter::{Condition, Operator};

use super::{ReadError, View};

/// The most targets that are listed for one field.
const MOST_TARGETS: usize = 100;

/// Where a record leads, and what may lead to it.
#[derive(Debug, Default)]
pub(crate) struct Links {
    pub(crate) targets: Vec<Targets>,
    pub(crate) referrers: Vec<Referrers>,
}

/// The records that one field refers to.
#[derive(Debug)]
pub(crate) struct Targets {
    pub(crate) field: String,
    pub(crate) type_name: String,
    /// The first keys, each with whether its record is known to be missing.
    pub(crate) keys: Vec<(String, bool)>,
    /// The number of further references.
    pub(crate) more: u64,
}

/// A field that can refer to a record. Only a search can tell which records do.
#[derive(Debug)]
pub(crate) struct Referrers {
    pub(crate) field: String,
    pub(crate) type_name: String,
    /// The filter that finds them.
    pub(crate) filter: String,
}

impl View {
    /// Returns the links of the record with this key. Reads only that record and the keys of its targets.
    ///
    /// A record that the version lacks has no targets, but others may still refer to it.
    pub(crate) fn links(&self, type_name: &str, key: &str) -> Result<Links, ReadError> {
        let (state, (plan, table)) = (self.state(), self.version.find(type_name)?);
        let (schema, key, mut links) = (state.schema(), plan.key(key)?, Links::default());
        let row = table.get_bytes(&key);
        if let Some(row) = row {
            for field in ReferenceField::all(schema, plan.index) {
                let target = self.version.plan(field.target);
                let is_missing =
                    |key: &[u8]| state.table(&target.name).is_some_and(|all| all.get_bytes(key).is_none());
                let (mut keys, mut more) = (Vec::new(), 0);
                let add = |key: &[u8]| match keys.len() {
                    ..MOST_TARGETS => keys.extend(target.key_text(key).map(|text| (text, is_missing(key)))),
                    _ => more += 1,
                };
                let read = row.with_record(|record| field.visit(schema, record.undamaged()?, add));
                read.map_err(hollowcast::Error::from)?;
                if !keys.is_empty() {
                    links.targets.push(Targets {
                        field: field.name,
                        type_name: target.name.clone(),
                        keys,
                        more,
                    });
                }
            }
        }
        // A partial type cannot be searched.
        for (other, index) in
            schema.types().iter().zip(0..).filter(|(other, _)| !self.is_partial(&other.name))
        {
            let fields = ReferenceField::all(schema, TypeIndex(index)).into_iter();
            links.referrers.extend(fields.filter(|field| field.target == plan.index).map(|field| {
                let (operator, value) = (Operator::Equal, plan.key_text(&key));
                // Only a filter that follows the reference finds all spellings of the key.
                let path = match field.may_spell_differently && row.is_some() {
                    true => format!("{}.{}", field.name, schema.key_names(plan.index)[0]),
                    false => field.name.clone(),
                };
                let filter = Condition { field: path, operator, value, is_quoted: true }.to_string();
                Referrers { field: field.name, type_name: other.name.clone(), filter }
            }));
        }
        Ok(links)
    }
}
