//! Takes the structs of `#[derive(Record)]`.

use std::cell::Cell;
use std::collections::btree_map::Entry;
use std::sync::atomic::Ordering;

use super::{ChangeWriter, CycleWriter, Writer};
use crate::error::Result;
use crate::producer::unfilled::ProducerFields;
use crate::producer::{Producer, ProducerError};
use crate::record::private::{Description, Plan, continued};
use crate::record::{Coverage, Keyed, Value};
use crate::schema::{Schema, TypeIndex};
use crate::unfilled::FieldsByType;
use crate::wire::RecordBuilder;

thread_local! {
    static BUILDER: Cell<RecordBuilder> = Cell::default();
}

impl Producer {
    /// Adds the derived struct `T` to the producer's schema. Fields that the dataset has keep their stored types.
    ///
    /// If `T` lacks a populated field, its cycles need [`allow_missing`](crate::producer::ProducerBuilder::allow_missing).
    ///
    /// # Errors
    /// `Invalid` if a field or the key does not match the dataset.
    pub fn declare<T: Keyed>(&mut self) -> Result<()> {
        let schema = continued(&self.known_schema(), &T::DESCRIPTION, &self.settings.schema)?;
        self.set_derived_schema(schema, &T::DESCRIPTION)
    }
}

/// Methods of [`Producer`] that only Hollowcast's own crates use.
pub trait DerivedSchema {
    /// Sets a schema that continues the type `own`, and lists the fields that it lacks in the next manifests.
    fn set_derived_schema(&mut self, schema: Schema, own: &Description) -> Result<()>;
}

impl DerivedSchema for Producer {
    fn set_derived_schema(&mut self, schema: Schema, own: &Description) -> Result<()> {
        let coverage = Coverage::in_schema(&schema, own)?;
        let lacking = FieldsByType::of_type(own.name, coverage.lacking);
        self.set_lacking_fields(lacking);
        self.set_schema(schema);
        Ok(())
    }
}

impl Writer {
    /// Adds a record whose type was [declared](Producer::declare).
    ///
    /// # Errors
    /// As [`Writer::add`], and `Invalid` if the stored type of a field cannot hold its value.
    pub fn add_record(&self, record: &impl Keyed) -> Result<()> {
        self.0.put_record(record)
    }
}

impl ChangeWriter {
    /// Adds a record whose type was [declared](Producer::declare), or replaces the one with the same key.
    ///
    /// # Errors
    /// As [`Writer::add_record`].
    pub fn upsert_record(&self, record: &impl Keyed) -> Result<()> {
        self.0.put_record(record)
    }

    /// Deletes the record with this key, if there is one.
    ///
    /// # Errors
    /// As [`ChangeWriter::delete`].
    pub fn delete_record<T: Keyed>(&self, key: impl Value) -> Result<()> {
        let binding = self.parent().binding::<T>().map_err(|error| self.0.refuse(error))?;
        let bytes = self.parent().key_bytes(binding, &key).map_err(|error| self.0.refuse(error))?;
        bytes.map_or(Ok(()), |bytes| self.delete_bytes(TypeIndex(binding.table as u32), bytes.as_ref()))
    }
}

impl CycleWriter {
    fn put_record<T: Keyed>(&self, record: &T) -> Result<()> {
        let binding = self.baseline.parent.binding::<T>().map_err(|error| self.refuse(error))?;
        self.check_plan(binding.table, &binding.plan, &T::DESCRIPTION)?;
        let mut out = BUILDER.take();
        let written = binding.plan.target(&mut out).and_then(|to| record.write(to, &mut out));
        written.map_err(|error| self.refuse(ProducerError::record(T::DESCRIPTION.name, *error)))?;
        self.put_words(TypeIndex(binding.table as u32), out.words())?;
        BUILDER.set(out);
        Ok(())
    }

    /// Notes the fields that a struct lacks, and refuses one that would change values. It may not have been declared.
    fn check_plan(&self, table: usize, plan: &Plan, own: &Description) -> Result<()> {
        let (lacking, address) = (&self.lacking[table], std::ptr::from_ref(plan).addr());
        if lacking.checked_plan.load(Ordering::Relaxed) == address {
            return Ok(());
        }
        let mut derived = lacking.derived.lock().expect("no thread panics");
        if let Entry::Vacant(entry) = derived.entry(address) {
            let Coverage { lacking, given } = Coverage::of(plan, own).map_err(|error| self.refuse(error))?;
            entry.insert([lacking, given]);
        }
        lacking.checked_plan.store(address, Ordering::Relaxed);
        Ok(())
    }
}
