//! Decides which losses of fields a person has to accept.

use std::collections::HashSet;

use super::{AllowMissing, FieldsByType, StoredField, fields_of};
use crate::identifiers::Version;
use crate::schema::Schema;
use crate::schema::stored_fields::filled_fields_of;
use crate::state::packed::PackedRow;
use crate::state::{RowBuffer, State};
use crate::wire::DynamicStruct;
use crate::wire::field_values::{self, has_content};

/// What a writer is about to publish.
#[derive(Clone, Copy, Debug)]
pub struct NextVersion<'a> {
    /// The schema of the next version.
    pub schema: &'a Schema,
    /// The fields of that schema which the writer's records lack.
    pub lacking: &'a FieldsByType,
    /// Whether the records are all of their types, and not changes.
    pub is_complete: bool,
}

/// A field that the newest version fills, and the next one would not.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Loss {
    /// The record type.
    pub type_name: String,
    /// The field, as in [`StoredField::name`].
    pub name: String,
    /// The same without its struct.
    pub path: String,
}

impl Loss {
    /// Lists the fields of `losses`.
    #[must_use]
    pub fn fields(losses: &[Self]) -> FieldsByType {
        losses.iter().map(|loss| (&loss.type_name[..], &loss.name[..])).collect()
    }
}

/// Returns the losses in `next` that are not `allowed`. `unfilled` is the list of the `newest` version.
///
/// A field on that list, or within a struct on it, was accepted before and is no loss. Neither is a nullable field
/// without values. For a type that the list lacks, as all do in a version without that tag, the stored values decide.
#[must_use]
pub fn refused_losses(
    newest: &State,
    unfilled: &FieldsByType,
    next: NextVersion<'_>,
    allowed: &AllowMissing,
) -> Vec<Loss> {
    let (stored, mut losses) = (&**newest.schema(), Vec::new());
    if newest.version().is_none() {
        return losses;
    }
    for (type_name, lacking) in next.lacking.0.iter().filter(|(_, lacking)| !lacking.is_empty()) {
        let (mut fields, named) = (fields_of(stored, type_name), allowed.named_fields(stored, type_name));
        // Beside a new field, a loss may be a rename, which only its name accepts.
        let names: HashSet<_> = fields.iter().map(|field| field.name.clone()).collect();
        let is_stored = |next: &StoredField<'_>| names.contains(&next.name);
        if allowed.any_lacking && fields_of(next.schema, type_name).iter().all(is_stored) {
            continue;
        }
        fields.retain(|field| lacking.contains(&field.name) && !named.contains(&field.name));
        if unfilled.get(type_name).is_some() {
            let filled = filled_fields_of(stored, unfilled, type_name);
            fields.retain(|field| filled.contains(&field.name));
            let mut with_values = fields.clone();
            if !fields.is_empty()
                && newest.table(type_name).is_some_and(|table| table.rows().next().is_some())
            {
                retain_with_values(
                    &mut with_values,
                    type_name,
                    newest,
                    NextVersion { is_complete: true, ..next },
                );
            }
            let with_values: HashSet<_> = with_values.into_iter().map(|field| field.name).collect();
            fields.retain(|field| !field.can_be_null || with_values.contains(&field.name));
        } else {
            retain_with_values(&mut fields, type_name, newest, next);
        }
        losses.extend(fields.into_iter().map(|StoredField { name, path, .. }| Loss {
            type_name: type_name.clone(),
            name,
            path,
        }));
    }
    losses
}

/// Keeps the fields whose stored values show that the newest version still filled them.
fn retain_with_values(
    fields: &mut Vec<StoredField<'_>>,
    type_name: &str,
    newest: &State,
    next: NextVersion<'_>,
) {
    let schema = &**newest.schema();
    // Without its records, each field of a type may be filled.
    let Some((table, index)) = newest.table(type_name).zip(schema.find_type(type_name)) else { return };
    if fields.is_empty() {
        return;
    }
    let chosen: Vec<_> = fields.iter().map(|it| it.field).collect();
    // Whether some records have a value, and whether some have none.
    let mut found = vec![(false, false); fields.len()];
    let mut buffer = RowBuffer::new();
    for row in table.rows() {
        let record = if row.lacks_plain_form() { buffer.read(row) } else { row.reader() };
        let record = DynamicStruct::new(schema, schema.record_type(index).structure, record);
        field_values::for_each(record, &chosen, &mut |at, holder| {
            if has_content(schema, holder, chosen[at]) {
                found[at].0 = true;
            } else {
                found[at].1 = true;
            }
        });
        if next.is_complete && found.iter().all(|(some_have, _)| *some_have) {
            break;
        }
    }
    let count = |schema: &Schema| schema.structs().iter().map(|known| known.fields.len()).sum::<usize>();
    // Earlier changes without the field have left its values in all other records.
    let may_follow_changes =
        !next.is_complete && newest.version() > Version(1) && count(next.schema) <= count(schema);
    let mut is_filled =
        found.into_iter().map(|(some_have, some_lack)| some_have && !(some_lack && may_follow_changes));
    fields.retain(|_| is_filled.next() == Some(true));
}
