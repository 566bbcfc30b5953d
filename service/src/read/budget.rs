//! The memory that the requests of a process share, so that no number of them can exhaust it.

use std::io;
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use serde::Serialize;

use super::ReadError;

/// The memory for pages, batches, comparisons, histories and downloads, from when they are printed until they have
/// been sent.
pub(super) static ANSWERS: Budget = Budget::new(64 << 20);
/// The memory with which searches and comparisons find their records. A client that does not read its answer holds
/// none of it, so requests can wait for it.
pub(super) static WORK: Budget = Budget::new(32 << 20);

/// The bytes of a charge that are not counted, so that small requests are never refused because of large ones.
const FREE_BYTES: usize = 64 << 10;

/// An amount of memory that requests share.
#[derive(Debug)]
pub(super) struct Budget {
    pub(super) limit: usize,
    used: Mutex<usize>,
    released: Condvar,
}

impl Budget {
    const fn new(limit: usize) -> Self {
        Self { limit, used: Mutex::new(0), released: Condvar::new() }
    }

    /// Returns a charge of no bytes.
    pub(super) fn charge(&'static self) -> Charge {
        Charge { budget: self, bytes: 0 }
    }

    /// Takes `bytes`, or the whole budget if that is less. Blocks the thread until they are free.
    pub(super) fn wait_for(&'static self, bytes: usize, deadline: Instant) -> Result<Charge, ReadError> {
        let (bytes, time) = (bytes.min(self.limit), deadline.saturating_duration_since(Instant::now()));
        let is_short = |used: &mut usize| *used + counted(bytes) > self.limit;
        let waited = self.released.wait_timeout_while(self.used(), time, is_short);
        let (mut used, _) = waited.unwrap_or_else(PoisonError::into_inner);
        if is_short(&mut used) {
            return Err(ReadError::NoMemory);
        }
        *used += counted(bytes);
        Ok(Charge { budget: self, bytes })
    }

    fn used(&self) -> MutexGuard<'_, usize> {
        self.used.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn counted(bytes: usize) -> usize {
    bytes.saturating_sub(FREE_BYTES)
}

/// The share of a budget that a request holds until it drops this.
#[derive(Debug)]
pub(crate) struct Charge {
    budget: &'static Budget,
    bytes: usize,
}

impl Charge {
    /// Takes more bytes, or none after an error.
    pub(super) fn add(&mut self, bytes: usize) -> Result<(), ReadError> {
        let (limit, total) = (self.budget.limit, self.bytes + bytes);
        if counted(total) > limit {
            return Err(ReadError::TooLarge { mebibytes: limit >> 20 });
        }
        let new = counted(total) - counted(self.bytes);
        if new > 0 {
            let mut used = self.budget.used();
            if *used + new > limit {
                return Err(ReadError::NoMemory);
            }
            *used += new;
        }
        self.bytes = total;
        Ok(())
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        if counted(self.bytes) > 0 {
            *self.budget.used() -= counted(self.bytes);
            self.budget.released.notify_all();
        }
    }
}

/// An answer that counts against the budget until it has been sent.
pub(crate) struct LargeAnswer {
    pub(crate) text: Vec<u8>,
    charge: Charge,
}

impl LargeAnswer {
    pub(crate) fn new() -> Self {
        Self { text: Vec::new(), charge: ANSWERS.charge() }
    }

    /// Prints a value as JSON, and stops as soon as the budget is used up.
    pub(crate) fn json(value: &impl Serialize) -> Result<Self, ReadError> {
        let mut answer = Self::new();
        let printed = serde_json::to_writer(&mut answer, value);
        printed.map_err(|error| io::Error::from(error).downcast::<ReadError>().expect("answers are JSON"))?;
        Ok(answer)
    }

    /// Counts the text that was appended since the last call.
    pub(crate) fn charge(&mut self) -> Result<(), ReadError> {
        self.charge.add(self.text.len().saturating_sub(self.charge.bytes))
    }
}

impl io::Write for LargeAnswer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.charge.add(bytes.len()).map_err(io::Error::other)?;
        self.text.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl AsRef<[u8]> for LargeAnswer {
    fn as_ref(&self) -> &[u8] {
        &self.text
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::waiting::PATIENCE;

    #[test]
    fn an_unread_answer_holds_up_only_other_large_ones() {
        static BUDGET: Budget = Budget::new(1_000_000);
        let answer = |bytes| {
            let mut charge = BUDGET.charge();
            charge.add(bytes).map(|()| charge).map_err(|error| error.status().as_u16())
        };
        let unread = answer(1_060_000).unwrap();
        assert_eq!(
            [50_000, 500_000, 2_000_000].map(|bytes| answer(bytes).err()),
            [None, Some(503), Some(413)]
        );
        drop(unread);
        assert!(answer(500_000).is_ok());
    }

    #[test]
    fn work_waits_for_memory_until_its_deadline() {
        static BUDGET: Budget = Budget::new(1_000_000);
        let all = BUDGET.wait_for(usize::MAX, Instant::now()).unwrap();
        assert_eq!(BUDGET.wait_for(500_000, Instant::now()).unwrap_err().status().as_u16(), 503);
        let waiting = std::thread::spawn(|| BUDGET.wait_for(500_000, Instant::now() + PATIENCE));
        drop(all);
        assert!(waiting.join().unwrap().is_ok());
    }
}
