//! Notes which stored fields the derived and serialized records of a cycle lack, and which they have.

use std::collections::{BTreeMap, BTreeSet};
#[cfg(feature = "derive")]
use std::sync::atomic::AtomicUsize;
use std::sync::{Mutex, OnceLock};

use super::CycleWriter;
use crate::producer::CycleKind;
use crate::schema::Schema;
use crate::unfilled::{StoredField, fields_among, fields_of};
use crate::wire::mapping::StatedFields;

/// What the records of one type lack.
#[derive(Default)]
pub(super) struct Lacking {
    /// The address of the plan that was checked last, so that further records of its struct take no lock.
    #[cfg(feature = "derive")]
    pub(super) checked_plan: AtomicUsize,
    /// The fields that each derived struct lacks and those that it has, by the address of its plan.
    pub(super) derived: Mutex<BTreeMap<usize, [BTreeSet<String>; 2]>>,
    pub(super) serialized: OnceLock<StatedFields>,
}

impl Lacking {
    /// Returns the lacking fields, those of them that only maps lack, and the fields that some record has. `None` if no
    /// record was derived or serialized.
    fn into_fields(self, schema: &Schema, type_name: &str, kind: CycleKind) -> Option<[BTreeSet<String>; 3]> {
        let (derived, serialized) = (self.derived.into_inner().expect("no thread panics"), self.serialized);
        if derived.is_empty() && serialized.get().is_none() {
            return None;
        }
        let [of_structs, of_maps, stated] = serialized.get().map_or_default(|stated| {
            stated.members(schema).map(|members| fields_among(schema, type_name, &members))
        });
        let names =
            |fields: Vec<StoredField<'_>>| fields.into_iter().map(|it| it.name).collect::<BTreeSet<_>>();
        let (mut lacking, mut given) = (names(of_structs), names(stated));
        for [unused, used] in derived.values() {
            lacking.extend(unused.iter().cloned());
            given.extend(used.iter().cloned());
        }
        // A field that can be null is just null in the records of a struct that lacks it.
        if !lacking.is_disjoint(&given) {
            let is_shared =
                |name: &String| derived.values().any(|sets| sets.iter().all(|it| it.contains(name)));
            for field in fields_of(schema, type_name) {
                if field.can_be_null && given.contains(&field.name) && !is_shared(&field.name) {
                    lacking.remove(&field.name);
                }
            }
        }
        // A map may leave out its nulls, so a few changes do not show that a member is gone.
        let of_maps = of_maps.into_iter().filter(|field| kind == CycleKind::Full || !field.can_be_null);
        let of_maps = names(of_maps.collect());
        Some([&of_maps | &lacking, &of_maps - &lacking, given])
    }
}

impl CycleWriter {
    pub(super) fn list_lacking_fields(&mut self) {
        let schema = self.baseline.parent.schema();
        for (record_type, lacking) in schema.types().iter().zip(self.lacking.drain(..)) {
            if let Some([fields, sparse, given]) = lacking.into_fields(schema, &record_type.name, self.kind) {
                self.baseline.lacking.0.insert(record_type.name.clone(), fields);
                self.baseline.sparse.0.insert(record_type.name.clone(), sparse);
                self.baseline.given.0.insert(record_type.name.clone(), given);
            }
        }
    }
}
