//! Takes records of types that implement `Serialize`.

use serde::Serialize;

use super::{ChangeWriter, CycleWriter, Writer};
use crate::advice::{Advice, Term};
use crate::error::{Error, Result};
use crate::producer::{Producer, ProducerError};
use crate::schema::infer::{InferenceOptions, ObjectShape, Observed, Place, infer_with_labels};
use crate::schema::{Compatibility, Schema};
use crate::wire::mapping::{StatedFields, Value, encode};

impl Writer {
    /// Adds `record` to the type `type_name`; see the [mapping](crate::dynamic#serde). Fields that it lacks are null or have their default.
    /// A number, bool or enum must be in all records or in none, unless a schema file gives it a default.
    ///
    /// A stored field that all records of the cycle lack is listed as unfilled in the version, which
    /// [`allow_missing`](crate::producer::ProducerBuilder::allow_missing) must accept.
    ///
    /// # Errors
    /// As [`Writer::add`], and `Invalid` if a value has no field or does not match it.
    pub fn add_serialized(&self, type_name: &str, record: &impl Serialize) -> Result<()> {
        self.0.put_serialized(type_name, record)
    }
}

impl ChangeWriter {
    /// Adds `record` to the type `type_name`, or replaces the whole record with the same key.
    ///
    /// # Errors
    /// As [`Writer::add_serialized`].
    pub fn upsert_serialized(&self, type_name: &str, record: &impl Serialize) -> Result<()> {
        self.0.put_serialized(type_name, record)
    }
}

impl CycleWriter {
    fn put_serialized(&self, type_name: &str, record: &impl Serialize) -> Result<()> {
        let (schema, index) = (self.baseline.parent.schema(), self.type_index(type_name)?);
        let stated = self.lacking[index.0 as usize].serialized.get_or_init(|| StatedFields::new(schema));
        let encoded = Value::of_record(record).and_then(|mut value| {
            value.follow_labels(schema, schema.record_type(index).structure)?;
            encode(schema, schema.record_type(index), &value, stated)
        });
        let encoded = encoded.map_err(|error| self.refuse(ProducerError::record(type_name, error)))?;
        self.put_words(index, encoded.words())
    }
}

impl Producer {
    /// Adds the type `type_name` to the producer's schema, with fields that are [inferred](crate::schema::infer) from `records`.
    ///
    /// Values do not show maps, enums, tuples and logical types, so prefer `#[derive(hollowcast::Record)]`.
    ///
    /// If the dataset has the type, its fields stay and new ones are added. A field is declared with its first value other than `None` or an empty
    /// list, so call this before each cycle, with the records of the cycle.
    ///
    /// # Errors
    /// `Invalid` if the values of a field differ in their type from each other or from the dataset, or if `key` names no suitable fields.
    pub fn infer_type(
        &mut self,
        type_name: &str,
        key: &[&str],
        records: impl IntoIterator<Item = impl Serialize>,
    ) -> Result<()> {
        let (mut shape, known) = (ObjectShape::default(), self.known_schema());
        let stored = known.find_type(type_name).map(|index| known.record_type(index).structure);
        for (line, record) in (1..).zip(records) {
            let place = Place { file: 0, line };
            shape.observe(place);
            let observed = Value::of_record(&record).and_then(|mut value| {
                stored.map_or(Ok(()), |structure| value.follow_labels(&known, structure))?;
                value.observe_members(&mut shape, place)
            });
            observed.map_err(|error| suggest_derive(ProducerError::record(type_name, error).into()))?;
        }
        let key: Vec<String> = key.iter().map(|name| (*name).to_owned()).collect();
        let files = [format!("records of {type_name}")];
        let observed = Observed { type_name, key: &key, records: &shape, files: &files };
        let inferred = infer_with_labels(&observed, Some(&known), &InferenceOptions::default(), &[])
            .map_err(suggest_derive)?;
        let own = &self.settings.schema;
        if !inferred.waiting_columns.is_empty() && own.find_type(type_name).is_none() {
            let fields = inferred.waiting_columns.join(", ");
            tracing::warn!(
                "type {type_name} gets no field for values that are empty in all records: {fields}; {DERIVE}"
            );
        }
        self.settings.schema =
            inferred.schema.with_types(|name| name == type_name || own.find_type(name).is_some())?;
        Ok(())
    }

    /// Returns the schema that the next version would have.
    pub(super) fn known_schema(&self) -> Schema {
        match self.state().schema().compatibility(&self.settings.schema) {
            Compatibility::Same => Schema::clone(self.state().schema()),
            Compatibility::Extends(both) => both,
            Compatibility::Break(_) => self.settings.schema.clone(),
        }
    }
}

const DERIVE: &str = "#[derive(hollowcast::Record)] takes the schema from the type instead of its values";

/// Replaces the advice for files in an error of inference.
fn suggest_derive(error: Error) -> Error {
    let message = error.message().worded(|advice| match advice {
        Advice::Term(Term::File | Term::Files) => "records".into(),
        Advice::Term(_) => "the argument".into(),
        _ => "declare the type".into(),
    });
    error.with_message(message + format!("; {DERIVE}"))
}
