//! Refuses changes that give an unfilled field its default, which would read as null (keeps semantics 38).

use super::ChangeWriter;
use crate::schema::stored_fields::columns_of;
use crate::schema::{Field, Schema, TypeIndex};
use crate::unfilled::FieldsByType;
use crate::wire::field_values::{self, has_value};
use crate::wire::{DynamicStruct, StructReader};

/// The unfilled fields of one type that cannot be null. Most types have none.
#[derive(Debug)]
pub struct WrittenDefaults(Vec<Watched>);

#[derive(Debug)]
pub(super) struct Watched {
    /// As manifests name it.
    pub(super) name: String,
    column: String,
    /// How a message calls the default.
    default: &'static str,
    /// The position of its struct or group in the schema, and its own position in that.
    pub(super) place: (usize, usize),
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
            Some(Watched { name: stored.name, column, default, place })
        });
        Self(watched.collect())
    }

    /// Returns those of a type that `writer` changes.
    #[must_use]
    pub fn of(writer: &ChangeWriter, index: TypeIndex) -> &Self {
        &writer.0.defaults[index.0 as usize]
    }

    /// Returns the reason to refuse a record of a file, which `has` only some of the top-level columns.
    pub fn refusal(
        &self,
        schema: &Schema,
        index: TypeIndex,
        message: &[u64],
        has: impl Fn(&str) -> bool,
    ) -> Option<String> {
        Some(self.find(schema, index, message, |field| has(&field.column))?.refusal("this record"))
    }

    /// Returns a field that has its default in the `message` of a record, although it `is_given` by the
    /// source. Any other field has its default because nobody wrote it.
    pub(super) fn find(
        &self,
        schema: &Schema,
        index: TypeIndex,
        message: &[u64],
        is_given: impl Fn(&Watched) -> bool,
    ) -> Option<&Watched> {
        if self.0.is_empty() {
            return None;
        }
        let fields: Vec<_> =
            self.0.iter().map(|it| &schema.structs()[it.place.0].fields[it.place.1]).collect();
        let root = StructReader::root(message).expect("the message was just encoded");
        let record = DynamicStruct::new(schema, schema.record_type(index).structure, root);
        let mut has_default = vec![false; fields.len()];
        field_values::for_each(record, &fields, &mut |at, holder| {
            has_default[at] |= !has_value(schema, holder, fields[at]);
        });
        self.0
            .iter()
            .zip(has_default)
            .find_map(|(it, has_default)| (has_default && is_given(it)).then_some(it))
    }
}

impl Watched {
    pub(super) fn refusal(&self, record: &str) -> String {
        let Self { column, default, .. } = self;
        format!(
            "{record} sets {column} to {default}, which would read as null, because the field is no longer populated; \
             first publish all records with {column} as a complete version, or leave it out of the changes"
        )
    }
}
