//! Reference indexes: hashed indexes from the primary key of a record to the rows that refer to it.
//!
//! Their runs depend only on the referring table, so a change of the referenced record costs them nothing. Indexes
//! along paths and deep changes walk them backwards when they are read.

use std::sync::Arc;

use hashbrown::HashMap;

use super::Index;
use super::field::layout_of;
use super::numbers::Hit;
use super::tracking::Tracked;
use crate::schema::{Schema, TypeIndex};
use crate::state::packed::PackedRow;
use crate::state::{Row, RowError, Table};
use crate::wire::{HeldKey, KeyPlan, ReferencePlan, StructReader, WireError};

/// The reference indexes of a state, which its paths and tracked types share.
#[derive(Clone, Debug, Default)]
pub(in crate::state) struct References {
    pub(in crate::state) indexes: Arc<[Arc<Index>]>,
    pub(super) tracked: Arc<[Tracked]>,
}

/// Reads the keys of one reference index from records.
#[derive(Clone, Debug)]
pub(super) struct ReferenceKeys {
    pub(super) source: TypeIndex,
    pub(super) target: String,
    pub(super) plan: ReferencePlan,
    /// Whether a record may have several keys.
    pub(super) is_repeated: bool,
    /// Describes everything in the schema that decides the keys, like the layout of a field.
    pub(super) layout: String,
    target_keys: KeyPlan,
}

impl ReferenceKeys {
    /// All references of `plan` must have the type `target`.
    pub(super) fn new(
        schema: &Schema,
        (source, target): (TypeIndex, TypeIndex),
        plan: ReferencePlan,
        is_repeated: bool,
    ) -> Self {
        let target_keys = KeyPlan::new(schema, target);
        let fields = plan.describe(schema, |parent, field, held| {
            layout_of(schema, parent, field) + &held.map_or_default(HeldKey::layout)
        });
        let layout = format!("references {fields} {:?} ", target_keys.logicals().collect::<Vec<_>>());
        Self {
            source,
            target: schema.record_type(target).name.clone(),
            plan,
            is_repeated,
            layout,
            target_keys,
        }
    }

    /// Tells whether both have the same keys for the same types.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        (self.source, &self.target, &self.layout) == (other.source, &other.target, &other.layout)
    }

    /// Passes each key in `record` to `each`, in the spelling that its target has.
    pub(super) fn visit(
        &self,
        schema: &Schema,
        record: StructReader<'_>,
        mut each: impl FnMut(&[u8]),
    ) -> Result<(), WireError> {
        self.plan.visit(schema, record, &mut |_, key| {
            each(self.target_keys.respelled(key).as_deref().unwrap_or(key));
        })
    }
}

impl Table {
    /// Replaces `key` by the bytes under which a reference index knows `row`.
    pub(super) fn read_key(&self, row: Row<'_>, key: &mut Vec<u8>) -> Result<(), RowError> {
        key.clear();
        row.with_key(|record| -> Result<(), RowError> {
            Ok(self.keys.write_bytes(record.undamaged()?, key)?)
        })
    }
}

impl Index {
    /// Returns the keys of a reference index.
    pub(super) fn reference_keys(&self) -> &ReferenceKeys {
        self.plan.references.as_ref().expect("only reference indexes are asked")
    }

    /// Returns the rows that refer to each damaged row of `targets`, by the identity of that row.
    ///
    /// A damaged row cannot tell its key, but a lookup by that key still arrives at it. So this looks up all keys of
    /// the reference index, which is only necessary until the consumer has loaded the rows anew.
    #[cold]
    pub(super) fn referrers_of_damaged_rows(&self, targets: &Table) -> HashMap<(usize, u32), Vec<Hit<'_>>> {
        let (mut found, mut key) = (HashMap::<_, Vec<_>>::new(), Vec::new());
        for run in &self.runs {
            for group in run.buckets.groups(0..run.buckets.len()) {
                if let Some(target) = targets.get_bytes(group.key)
                    && targets.read_key(target, &mut key).is_err()
                {
                    let numbers = group.rows.iter().map(|row| run.first_row + u32::from_le_bytes(*row));
                    found.entry(target.identity()).or_default().extend(numbers.filter_map(|it| self.hit(it)));
                }
            }
        }
        found
    }
}
