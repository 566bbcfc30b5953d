//! Remembers which fields the serialized records of a cycle have had.

use std::sync::atomic::{AtomicBool, Ordering};

use crate::schema::{Field, Schema, StructIndex};

/// The fields that any record has stated, with a value or as null. Threads share it.
pub(crate) struct StatedFields(Vec<Stated>);

/// What was stated of one struct or group.
struct Stated {
    as_map: AtomicBool,
    fields: Vec<AtomicBool>,
    /// For each field, whether a record lacks it.
    lacking: Vec<AtomicBool>,
}

impl StatedFields {
    pub(crate) fn new(schema: &Schema) -> Self {
        let structs = schema.structs().iter().map(|definition| {
            let flags = || definition.fields.iter().map(|_| AtomicBool::new(false)).collect();
            Stated { as_map: AtomicBool::new(false), fields: flags(), lacking: flags() }
        });
        Self(structs.collect())
    }

    /// Notes that a map has filled a stored struct.
    pub(super) fn note_map(&self, index: StructIndex) {
        raise(&self.0[index.0 as usize].as_map);
    }

    pub(super) fn note_field(&self, index: StructIndex, position: usize) {
        raise(&self.0[index.0 as usize].fields[position]);
    }

    /// Notes that a record lacks a field. A map may leave out those that are null or have a default.
    pub(super) fn note_lacking(&self, index: StructIndex, position: usize) {
        raise(&self.0[index.0 as usize].lacking[position]);
    }

    /// Returns the members that some record lacks, the others that all maps lack, and those that some record has.
    ///
    /// A value has only one member of a union, so these never count. A group is stated only through its members.
    pub(crate) fn members<'s>(&self, schema: &'s Schema) -> [Vec<&'s Field>; 3] {
        let is_raised = |flag: &AtomicBool| flag.load(Ordering::Relaxed);
        let [mut of_structs, mut of_maps, mut given] = [const { Vec::new() }; 3];
        for (definition, stated) in schema.structs().iter().zip(&self.0) {
            for (at, field) in
                definition.fields.iter().enumerate().filter(|(_, it)| it.discriminant.is_none())
            {
                let is_stated = is_raised(&stated.fields[at]);
                if is_raised(&stated.lacking[at]) {
                    of_structs.push(field);
                } else if is_raised(&stated.as_map) && !is_stated {
                    of_maps.push(field);
                }
                given.extend((is_stated && schema.holds_value(field)).then_some(field));
            }
        }
        [of_structs, of_maps, given]
    }
}

/// A store for each record would make the threads contend for the flag.
fn raise(flag: &AtomicBool) {
    if !flag.load(Ordering::Relaxed) {
        flag.store(true, Ordering::Relaxed);
    }
}
