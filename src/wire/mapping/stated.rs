//! Remembers which fields the serialized records of a cycle have had.

use std::sync::atomic::{AtomicBool, Ordering};

use crate::schema::{Field, Schema, StructIndex};

/// The fields that any record has stated, with a value or as null. Threads share it.
pub(crate) struct StatedFields(Vec<Stated>);

/// What was stated of one struct or group.
struct Stated {
    as_struct: AtomicBool,
    as_map: AtomicBool,
    fields: Vec<AtomicBool>,
}

impl StatedFields {
    pub(crate) fn new(schema: &Schema) -> Self {
        let structs = schema.structs().iter().map(|definition| Stated {
            as_struct: AtomicBool::new(false),
            as_map: AtomicBool::new(false),
            fields: definition.fields.iter().map(|_| AtomicBool::new(false)).collect(),
        });
        Self(structs.collect())
    }

    /// Notes that a Rust struct, or else a map, has filled a stored struct.
    pub(super) fn note_struct(&self, index: StructIndex, is_struct: bool) {
        let stated = &self.0[index.0 as usize];
        raise(if is_struct { &stated.as_struct } else { &stated.as_map });
    }

    pub(super) fn note_field(&self, index: StructIndex, position: usize) {
        raise(&self.0[index.0 as usize].fields[position]);
    }

    /// Tells whether a record has stated the field at `position` in the struct or group at `holder`.
    pub(crate) fn has(&self, (holder, position): (usize, usize)) -> bool {
        self.0[holder].fields[position].load(Ordering::Relaxed)
    }

    /// Returns the fields that no record has stated: those that Rust structs lack, and those that only maps lack.
    ///
    /// A value has only one member of a union, so these never count.
    pub(crate) fn absent<'s>(&self, schema: &'s Schema) -> [Vec<&'s Field>; 2] {
        let is_raised = |flag: &AtomicBool| flag.load(Ordering::Relaxed);
        let (mut of_structs, mut of_maps) = (Vec::new(), Vec::new());
        for (definition, stated) in schema.structs().iter().zip(&self.0) {
            let fields = definition.fields.iter().zip(&stated.fields);
            let absent = fields.filter(|(field, flag)| field.discriminant.is_none() && !is_raised(flag));
            let absent = absent.map(|(field, _)| field);
            if is_raised(&stated.as_struct) {
                of_structs.extend(absent);
            } else if is_raised(&stated.as_map) {
                of_maps.extend(absent);
            }
        }
        [of_structs, of_maps]
    }
}

/// A store for each record would make the threads contend for the flag.
fn raise(flag: &AtomicBool) {
    if !flag.load(Ordering::Relaxed) {
        flag.store(true, Ordering::Relaxed);
    }
}
