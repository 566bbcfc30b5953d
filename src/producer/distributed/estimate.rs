//! The expected size of a type, and the tasks that it gets.

use super::error::BuildError;
use crate::format::sections::sharding::Sharding;

/// A task gets at most about the records of so many shards: 4 million.
const SHARDS_BY_RECORDS: u64 = 16;
/// A task gets at most about the bytes of so many shards: 1 GiB.
const SHARDS_BY_BYTES: u64 = 32;
/// The most tasks of a type. Each delta has a section from each of them.
pub(super) const MAX_TASKS: u32 = 4096;
/// The most records of a type. With so many, two keys have the same hash under every tenth seed.
const MAX_RECORDS: u64 = 2_000_000_000;

/// A type that has input, with its expected size. A wrong size costs time and memory, but the version is right.
#[derive(Clone, Debug)]
pub struct Estimate {
    pub(in crate::producer) type_name: String,
    records: u64,
    bytes: u64,
    tasks: Option<u32>,
}

impl Estimate {
    /// Expects so many records, with so many uncompressed bytes in all. For a number that is 0, the newest version is the guess.
    #[must_use]
    pub fn new(type_name: impl Into<String>, records: u64, bytes: u64) -> Self {
        Self { type_name: type_name.into(), records, bytes, tasks: None }
    }

    /// Sets the number of tasks, which is rounded up to a power of two, at most 4096. Default: one for every 4 million records or 1 GiB.
    #[must_use]
    pub fn tasks(mut self, count: u32) -> Self {
        self.tasks = Some(count);
        self
    }

    /// Returns the number of tasks and the shards of each, given the records and bytes in the newest version, which the tasks load too.
    pub(super) fn divide(
        &self,
        (stored_records, stored_bytes): (u64, u64),
    ) -> Result<(u32, u32), BuildError> {
        ensure_hashable(&self.type_name, self.records)?;
        let (records, bytes) = (self.records.max(stored_records), self.bytes.max(stored_bytes));
        let by_size = Sharding::usual(records / SHARDS_BY_RECORDS, bytes / SHARDS_BY_BYTES).shards();
        let tasks = self.tasks.unwrap_or(by_size.min(MAX_TASKS));
        if !(1..=MAX_TASKS).contains(&tasks) {
            return Err(BuildError::Tasks { type_name: self.type_name.clone(), tasks, most: MAX_TASKS });
        }
        let tasks = tasks.next_power_of_two();
        let share = |given: u64, stored: u64| (if given > 0 { given } else { stored }) / u64::from(tasks);
        let shards = Sharding::usual(share(self.records, stored_records), share(self.bytes, stored_bytes));
        Ok((tasks, shards.shards()))
    }
}

/// Fails if a type has so many records that their hashes would often collide.
pub(super) fn ensure_hashable(type_name: &str, records: u64) -> Result<(), BuildError> {
    match records <= MAX_RECORDS {
        true => Ok(()),
        false => {
            Err(BuildError::TooManyRecords { type_name: type_name.to_owned(), records, most: MAX_RECORDS })
        }
    }
}
