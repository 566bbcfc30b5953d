//! Passes encoded records to their sink.

use std::hint::black_box;

use hollowcast::state::Table;
use hollowcast::wire::{StructReader, touch};

use super::super::error::{Fault, InputError};
use super::super::source::Source;

/// The number of records whose stored rows are prefetched together.
const GROUP: usize = 32;
/// A record with more words is not worth the copy that prefetching needs.
const PREFETCHED_WORDS: usize = 1024;

/// The way in which a sink receives records.
#[derive(Clone, Copy)]
pub(crate) enum Delivery<'t> {
    /// From all threads, each record at once.
    AtOnce,
    /// From all threads, in groups. The sink compares them with the rows of this table, which are prefetched.
    Compared(&'t Table),
    /// In the order of the lines.
    InOrder,
}

/// The destination of the records of a file.
pub(super) struct Outlet<'a> {
    pub(super) source: &'a Source,
    pub(super) delivery: Delivery<'a>,
    pub(super) sink: &'a (dyn Fn(&[u64]) -> hollowcast::Result<()> + Sync),
}

/// The records of a chunk that the sink has not received yet.
#[derive(Default)]
pub(super) struct Batch {
    /// The line of each record, and the end of its message in `words`.
    ends: Vec<(u64, usize)>,
    words: Vec<u64>,
    /// The first refusal of a group. Later records are dropped.
    refusal: Option<InputError>,
}

impl Batch {
    fn keep(&mut self, line: u64, record: &[u64]) {
        self.words.extend_from_slice(record);
        self.ends.push((line, self.words.len()));
    }

    fn records(&self) -> impl Iterator<Item = (u64, &[u64])> {
        let mut start = 0;
        self.ends
            .iter()
            .map(move |(line, end)| (*line, &self.words[std::mem::replace(&mut start, *end)..*end]))
    }
}

impl Outlet<'_> {
    /// Runs `encode`, which [gives](Outlet::give) the records of a chunk. Returns those that wait for [`Outlet::pass_on`], or the error of the
    /// first line that has one.
    pub(super) fn chunk(
        &self,
        encode: impl FnOnce(&mut Batch) -> Result<(), InputError>,
    ) -> Result<Batch, InputError> {
        let mut batch = Batch::default();
        let encoded = encode(&mut batch);
        if let Delivery::Compared(table) = self.delivery {
            self.pass_group(table, &mut batch);
        }
        batch.refusal.take().map_or(encoded, Err).map(|()| batch)
    }

    pub(super) fn give(&self, batch: &mut Batch, line: u64, record: &[u64]) -> Result<(), Fault> {
        match self.delivery {
            Delivery::AtOnce => return (self.sink)(record).map_err(Fault::Refused),
            Delivery::InOrder => batch.keep(line, record),
            Delivery::Compared(_) if batch.refusal.is_some() => {}
            Delivery::Compared(table) if record.len() > PREFETCHED_WORDS => {
                self.pass_group(table, batch);
                if batch.refusal.is_none() {
                    return (self.sink)(record).map_err(Fault::Refused);
                }
            }
            Delivery::Compared(table) => {
                batch.keep(line, record);
                if batch.ends.len() == GROUP {
                    self.pass_group(table, batch);
                }
            }
        }
        Ok(())
    }

    /// Passes the records of a batch to the sink.
    pub(super) fn pass_on(&self, batch: &Batch) -> Result<(), InputError> {
        batch.records().try_for_each(|(line, record)| {
            (self.sink)(record).map_err(|error| self.source.error(line, Fault::Refused(error)))
        })
    }

    fn pass_group(&self, table: &Table, batch: &mut Batch) {
        prefetch(table, batch);
        if let Err(error) = self.pass_on(batch) {
            batch.refusal = Some(error);
        }
        batch.ends.clear();
        batch.words.clear();
    }
}

/// Brings the rows with the keys of a group into the cache, so that the processor waits for all of them at the same time.
fn prefetch(table: &Table, group: &Batch) {
    let (mut keys, mut bounds) = (Vec::with_capacity(16 * GROUP), [0; GROUP + 1]);
    for ((_, record), end) in group.records().zip(&mut bounds[1..]) {
        // The sink refuses a record without a valid key.
        _ = StructReader::root(record).map(|root| table.keys().write_bytes(root, &mut keys));
        *end = keys.len();
    }
    let keys = bounds[..=group.ends.len()].windows(2).map(|bounds| &keys[bounds[0]..bounds[1]]);
    black_box(table.get_many_bytes(keys).flatten().fold(0, |sum, row| sum ^ touch(row.reader())));
}
