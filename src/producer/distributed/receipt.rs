//! What a task tells its driver.

use super::super::ProducerError;
use super::super::gate::Census;
use super::super::validate::Counted;
use super::codec::{Field, decode, encode, structs};
use crate::error::{Classify, ErrorKind, Result};
use crate::format::sections::changes::ChangeCounts;
use crate::format::{RangeSums, StagedSection};
use crate::identifiers::Fingerprint;
use crate::state::EncodeError;

/// No task has so many records or bytes. Below this bound, the sums of the driver do not overflow.
const MAX_NUMBER: u64 = 1 << 40;

/// The result of one run of a [`Task`](super::Task). It takes a few hundred bytes for each shard.
///
/// The driver believes it, so it must come through the engine, and never through a place that strangers can write to.
#[derive(Clone, Debug, Default)]
pub struct Receipt {
    pub(super) plan: u64,
    pub(super) task: u32,
    /// If this is set, no later field is.
    pub(super) bad_input: Option<BadInput>,
    /// The number of records and the fingerprint of the range in the parent.
    pub(super) before: (u64, Fingerprint),
    /// The same in the new version.
    pub(super) after: (u64, Fingerprint),
    pub(super) counts: ChangeCounts,
    pub(super) counted: Counted,
    /// Of each rule of the plan.
    pub(super) measures: Vec<Vec<u8>>,
    /// The share of the range in the sums of all parts, if the manifest has them.
    pub(super) sums: Option<RangeSums>,
    /// Whether the keys need another seed. Nothing is staged then.
    pub(super) collides: bool,
    pub(super) delta: Vec<StagedSection>,
    pub(super) reverse: Vec<StagedSection>,
    pub(super) snapshot: Vec<StagedSection>,
    /// About the number of bytes by which whole rows would be longer than the patches.
    pub(super) expansion: u64,
    /// The number of records that the task was given. Equal ones of a type without a key are stored once.
    pub(super) given: u64,
}

/// A fault that another run of the task would have too.
#[derive(Clone, Debug)]
pub(super) struct BadInput {
    is_duplicate: bool,
    /// The duplicate key, or else the reason.
    text: String,
}

structs! {
    Receipt {
        plan, task, bad_input, before, after, counts, counted, measures, sums, collides, delta, reverse, snapshot, expansion, given,
    }
    BadInput { is_duplicate, text }
    Counted { removed_keys, census }
    Census { emptied, has_new_values, displaced }
}

impl Receipt {
    /// Returns the receipt as bytes, for the same release on another machine.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        encode("receipt", self)
    }

    /// Reverses [`Receipt::to_bytes`].
    ///
    /// # Errors
    /// `Invalid` if the bytes are damaged, or come from another release.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self> {
        Ok(decode("receipt", bytes, Self::is_possible)?)
    }

    /// Tells whether a task can have made this receipt.
    fn is_possible(&self) -> bool {
        let Self { before, after, counts, expansion, given, .. } = *self;
        let ChangeCounts { added, removed, changed } = counts;
        let numbers =
            [before.0, after.0, added, removed, changed, self.counted.removed_keys, expansion, given];
        let mut sections = self.delta.iter().chain(&self.reverse).chain(&self.snapshot);
        numbers.iter().all(|number| *number < MAX_NUMBER)
            && sections.all(|StagedSection { entry, .. }| {
                entry.id.parts.is_power_of_two() && entry.offset.max(entry.stored_length) < MAX_NUMBER
            })
    }
}

impl BadInput {
    /// Fails with `error` if the records are not to blame for it.
    pub(super) fn of(error: ProducerError) -> Result<Self, ProducerError> {
        match error {
            ProducerError::Duplicate { key, .. } => Ok(Self { is_duplicate: true, text: key }),
            ProducerError::Record { reason, .. } => Ok(Self { is_duplicate: false, text: reason }),
            ProducerError::Encode(error)
                if error.kind() == ErrorKind::Invalid && !matches!(error, EncodeError::Cache(_)) =>
            {
                Ok(Self { is_duplicate: false, text: error.to_string() })
            }
            error => Err(error),
        }
    }

    pub(super) fn error(&self, type_name: &str) -> ProducerError {
        match self.is_duplicate {
            true => ProducerError::Duplicate { type_name: type_name.to_owned(), key: self.text.clone() },
            false => ProducerError::record(type_name, &self.text),
        }
    }
}
