//! Refuses changes that give an unfilled field its default, which would read as null (keeps semantics 38).

use std::sync::OnceLock;

use crate::producer::ProducerError;
use crate::schema::stored_fields::columns_of;
use crate::schema::{Field, Schema, TypeIndex};
use crate::unfilled::FieldsByType;
use crate::wire::field_values::{self, has_value};
use crate::wire::{DynamicStruct, StructReader};

/// The unfilled fields of one type that cannot be null. Most types have none.
pub(super) struct WrittenDefaults(Vec<Watched>);

struct Watched {
    /// As manifests name it.
    name: String,
    column: String,
    /// How a message calls the default.
    default: &'static str,
    /// The position of its struct or group in the schema, and its own position in that.
    place: (usize, usize),
    /// The key of the first record that has the default.
    first_key: OnceLock<String>,
}

impl WrittenDefaults {
    pub(super) fn new(schema: &Schema, type_name: &str, unfilled: &FieldsByType) -> Self {
        let Some(unfilled) = unfilled.get(type_name).filter(|fields| !fields.is_empty()) else {
            return Self(Vec::new());
        };
        let place_of = |field: &Field| {
            let mut holders = schema.structs().iter().enumerate();
            holders.find_map(|(holder, it)| Some((holder, it.fields.element_offset(field)?)))
        };
        let watched = columns_of(schema, type_name, |_| true).into_iter().filter_map(|(column, stored)| {
            let default = stored.default.filter(|_| unfilled.contains(&stored.name))?;
            let place = place_of(stored.field)?;
            Some(Watched { name: stored.name, column, default, place, first_key: OnceLock::new() })
        });
        Self(watched.collect())
    }

    /// Notes the defaults in the canonical `message` of a record.
    pub(super) fn note(&self, schema: &Schema, index: TypeIndex, message: &[u64], key: impl Fn() -> String) {
        let open: Vec<_> = self.0.iter().filter(|watched| watched.first_key.get().is_none()).collect();
        if open.is_empty() {
            return;
        }
        let fields: Vec<_> = open.iter().map(|it| &schema.structs()[it.place.0].fields[it.place.1]).collect();
        let root = StructReader::root(message).expect("the message was just encoded");
        let record = DynamicStruct::new(schema, schema.record_type(index).structure, root);
        field_values::for_each(record, &fields, &mut |at, holder| {
            if !has_value(schema, holder, fields[at]) {
                open[at].first_key.get_or_init(&key);
            }
        });
    }

    /// Fails if a noted field `is_given` by the source. Any other field has its default because nobody wrote it.
    pub(super) fn refuse(
        &self,
        type_name: &str,
        is_given: impl Fn(&str) -> bool,
    ) -> Result<(), ProducerError> {
        let written =
            self.0.iter().find_map(|it| Some((it, it.first_key.get().filter(|_| is_given(&it.name))?)));
        let Some((Watched { column, default, .. }, key)) = written else { return Ok(()) };
        let reason = format!(
            "the record {key} sets {column} to {default}, which would read as null, because the field is no longer \
             populated; first publish all records with {column}, or leave it out of the changes"
        );
        Err(ProducerError::record(type_name, reason))
    }
}
