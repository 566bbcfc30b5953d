//! Passes encoded records to their sink.

use hollowcast::internal::state::{ComparisonQueue, RowComparison, RowId, Stored};

use super::batch::Batch;
use crate::ingest::bytes::{Fault, InputError};
use crate::ingest::rows::Source;

/// Receives a record as a message of a single segment.
pub(crate) type Sink<'a> = dyn Fn(&[u64]) -> hollowcast::Result<()> + Sync + 'a;

/// States a stored row again. Returns `false` if it was stated before.
pub(crate) type KeepRow<'a> = dyn Fn(RowId) -> bool + Sync + 'a;

/// The way in which a sink receives records.
#[derive(Clone, Copy)]
pub(crate) enum Delivery<'t> {
    /// From all threads, each record at once.
    AtOnce,
    /// From all threads. In place of a record that equals its stored row, the row is kept.
    Compared(&'t RowComparison<'t>, &'t KeepRow<'t>),
    /// In the order of the lines.
    InOrder,
}

/// The destination of the records of a file.
pub(super) struct Outlet<'a> {
    pub(super) source: &'a Source,
    pub(super) delivery: Delivery<'a>,
    pub(super) sink: &'a Sink<'a>,
}

/// The records of a chunk that the sink has not received yet.
#[derive(Default)]
pub(super) struct Pending<'a> {
    batch: Batch,
    queue: Option<ComparisonQueue<'a>>,
    /// The first refusal of a record that was in the queue. Later records are dropped.
    refusal: Option<InputError>,
}

impl<'a> Outlet<'a> {
    /// Runs `encode`, which [gives](Outlet::give) the records of a chunk. Returns those that wait for [`Outlet::pass_on`], or the error of the
    /// first line that has one.
    pub(super) fn chunk(
        &self,
        encode: impl FnOnce(&mut Pending<'a>) -> Result<(), InputError>,
    ) -> Result<Batch, InputError> {
        let mut pending = Pending::default();
        let encoded = encode(&mut pending);
        let Pending { batch, queue, mut refusal } = pending;
        if let (Some(mut queue), Delivery::Compared(_, keep)) = (queue, self.delivery) {
            queue.drain(&mut self.receiver(keep, &mut refusal));
        }
        refusal.map_or(encoded, Err).map(|()| batch)
    }

    pub(super) fn give(&self, pending: &mut Pending<'a>, line: u64, record: &[u64]) -> Result<(), Fault> {
        match self.delivery {
            Delivery::AtOnce => return (self.sink)(record).map_err(Fault::Refused),
            Delivery::InOrder => pending.batch.keep(line, record),
            Delivery::Compared(comparison, keep) => {
                let queue = pending.queue.get_or_insert_with(|| comparison.queue());
                queue.push(line, record, &mut self.receiver(keep, &mut pending.refusal));
            }
        }
        Ok(())
    }

    /// Passes the records of a batch to the sink.
    pub(super) fn pass_on(&self, batch: &Batch) -> Result<(), InputError> {
        batch.records().try_for_each(|(line, record)| self.pass(line, record))
    }

    fn pass(&self, line: u64, record: &[u64]) -> Result<(), InputError> {
        (self.sink)(record).map_err(|error| self.source.error(line, Fault::Refused(error)))
    }

    /// Receives the records that leave a queue. The sink words the error about a row that is stated twice.
    fn receiver(
        &self,
        keep: &KeepRow<'_>,
        refusal: &mut Option<InputError>,
    ) -> impl FnMut(u64, &[u64], Stored) {
        move |line, record, stored| {
            if refusal.is_none() && !matches!(stored, Stored::Equal(row) if keep(row)) {
                *refusal = self.pass(line, record).err();
            }
        }
    }
}
