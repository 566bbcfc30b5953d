//! Notes which stored fields the derived and serialized records of a cycle lack.

use std::collections::{BTreeMap, BTreeSet};
#[cfg(feature = "derive")]
use std::sync::atomic::AtomicUsize;
use std::sync::{Mutex, OnceLock};

use super::CycleWriter;
use crate::producer::CycleKind;
use crate::schema::Schema;
use crate::unfilled::fields_among;
use crate::wire::mapping::StatedFields;

/// What the records of one type lack.
#[derive(Default)]
pub(super) struct Lacking {
    /// The address of the plan that was checked last, so that further records of its struct take no lock.
    #[cfg(feature = "derive")]
    pub(super) checked_plan: AtomicUsize,
    /// The fields that each derived struct lacks, by the address of its plan.
    pub(super) derived: Mutex<BTreeMap<usize, BTreeSet<String>>>,
    pub(super) serialized: OnceLock<StatedFields>,
}

impl Lacking {
    /// Returns the lacking fields, and those that only maps lack; `None` if no record was derived or serialized.
    fn into_fields(self, schema: &Schema, type_name: &str, kind: CycleKind) -> Option<[BTreeSet<String>; 2]> {
        let derived = self.derived.into_inner().expect("no thread panics");
        let derived = derived.into_values().reduce(|all, more| &all | &more);
        let Some(stated) = self.serialized.into_inner() else { return Some([derived?, BTreeSet::new()]) };
        let [of_structs, of_maps] =
            stated.absent(schema).map(|members| fields_among(schema, type_name, &members));
        // A map may leave out its nulls, so a few changes do not show that a member is gone.
        let of_maps = of_maps.into_iter().filter(|field| kind == CycleKind::Full || field.default.is_some());
        let of_maps: BTreeSet<_> = of_maps.map(|field| field.name).collect();
        let others =
            of_structs.into_iter().map(|field| field.name).chain(derived.unwrap_or_default()).collect();
        Some([&of_maps | &others, &of_maps - &others])
    }
}

impl CycleWriter {
    pub(super) fn list_lacking_fields(&mut self) {
        let schema = self.baseline.parent.schema();
        for (record_type, lacking) in schema.types().iter().zip(self.lacking.drain(..)) {
            if let Some([fields, sparse]) = lacking.into_fields(schema, &record_type.name, self.kind) {
                self.baseline.lacking.0.insert(record_type.name.clone(), fields);
                self.baseline.sparse.0.insert(record_type.name.clone(), sparse);
            }
        }
    }
}
