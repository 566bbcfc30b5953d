//! Takes records of types that implement `Serialize`.

use serde::Serialize;

use super::{ChangeWriter, CycleWriter, Writer};
use crate::error::Result;
use crate::producer::{Producer, ProducerError};
use crate::schema::infer::{ObjectShape, Observed, Place, infer};
use crate::schema::{Compatibility, Schema};
use crate::wire::mapping::{Value, encode};

impl Writer {
    /// Adds `record` to the type `type_name`; see the [mapping](crate::dynamic#serde). Fields that it lacks are null or have their default.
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
        let encoded = Value::of(record).and_then(|value| encode(schema, schema.record_type(index), &value));
        let encoded = encoded.map_err(|error| self.refuse(ProducerError::record(type_name, error)))?;
        self.put_words(index, encoded.words())
    }
}

impl Producer {
    /// Adds the type `type_name` to the producer's schema, with fields that are [inferred](crate::schema::infer) from `records`.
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
        let mut shape = ObjectShape::default();
        for (line, record) in (1..).zip(records) {
            let place = Place { file: 0, line };
            shape.observe(place);
            let observed = Value::of(&record).and_then(|value| value.observe_members(&mut shape, place));
            observed.map_err(|error| ProducerError::record(type_name, error))?;
        }
        let key: Vec<String> = key.iter().map(|name| (*name).to_owned()).collect();
        let files = [format!("records of {type_name}")];
        let own = &self.settings.schema;
        let known = match self.state().schema().compatibility(own) {
            Compatibility::Same => Schema::clone(self.state().schema()),
            Compatibility::Extends(both) => both,
            Compatibility::Break(_) => own.clone(),
        };
        let observed = Observed { type_name, key: &key, records: &shape, files: &files };
        let inferred = infer(&observed, Some(&known))?.schema;
        self.settings.schema =
            inferred.with_types(|name| name == type_name || own.find_type(name).is_some())?;
        Ok(())
    }
}
