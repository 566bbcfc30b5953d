//! The sections into which a task of a distributed build cuts its range.

use super::super::header::{MAX_PARTS, SectionId, SectionKind};
use crate::identifiers::TypeId;
use crate::part::Part;

/// Chooses the number of sections of one range.
///
/// All ranges of a type need the same number, but no task knows the size of the others. A task therefore keeps the planned number unless its own
/// records call for less than half or more than twice as many. If the tasks still disagree, their driver fixes the numbers.
#[derive(Clone, Copy, Debug)]
pub struct RangeCut {
    pub(crate) type_id: TypeId,
    pub(crate) range: Part,
    /// The planned number of shards.
    pub(crate) shards: u32,
    /// The planned number of sections in each of the two deltas.
    pub(crate) changes: u32,
    pub(crate) is_fixed: bool,
}

impl RangeCut {
    /// Chooses between the `planned` number of sections and the `usual` one for the records at hand.
    pub(crate) fn choose(self, planned: u32, usual: u32) -> u32 {
        let is_near = planned / 2 <= usual && usual / 2 <= planned;
        // A shard has two sections, and other types need room in the header too.
        let most = MAX_PARTS / 2 / self.range.count();
        most.min(if self.is_fixed || is_near { planned } else { usual })
    }

    /// Numbers a shard within the range, as its changes are numbered, so that the blob of a task is complete.
    pub(super) fn within_range(self, id: SectionId) -> SectionId {
        if id.type_id != self.type_id || !matches!(id.kind, SectionKind::Rows | SectionKind::Keys) {
            return id;
        }
        let parts = id.parts / self.range.count();
        SectionId { part: id.part % parts, parts, ..id }
    }

    /// Numbers a section from the blob of a task within its whole type.
    pub(super) fn within_type(self, id: SectionId) -> SectionId {
        SectionId {
            part: self.range.index() * id.parts + id.part,
            parts: self.range.count() * id.parts,
            ..id
        }
    }
}
