//! Notices the first call of a Rust program that borrows a record, although its consumer has packed rows.
//!
//! A program that has asked for packed rows gets a warning. A program that has them only because its declared records
//! own their fields is switched to plain rows.
//!
//! The public calls that lend a record report here. `Row::reader` cannot afford a check, so it reports only when it has
//! to unpack a shard.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use tokio::sync::Notify;

use super::{State, Table};

/// Watches the reads of one consumer.
#[derive(Debug)]
pub(crate) struct PlainReads {
    dataset: String,
    /// Wakes the scheduler, which switches to plain rows. `None` if the program has asked for packed rows.
    switch: Option<Arc<Notify>>,
    has_happened: AtomicBool,
}

/// A kind of call that reads plain rows.
#[derive(Clone, Copy)]
pub(super) enum PlainRead {
    /// Has the name of the struct in Rust.
    #[cfg(feature = "derive")]
    BorrowingStruct(&'static str),
    GeneratedCode,
    DynamicTable,
    ReferenceScan,
}

impl PlainReads {
    /// Watches a program. If it has not chosen a form of rows, a borrowed record notifies `switch`.
    pub(crate) fn new(dataset: &str, switch: Option<Arc<Notify>>) -> Arc<Self> {
        Arc::new(Self { dataset: dataset.to_owned(), switch, has_happened: AtomicBool::new(false) })
    }

    /// Tells whether the consumer should switch to plain rows.
    pub(super) fn is_switch_due(&self) -> bool {
        self.switch.is_some() && self.has_happened.load(Relaxed)
    }

    /// Reacts to the first read of a plain row of `table`.
    #[cold]
    pub(super) fn report(&self, table: &Table, read: PlainRead) {
        if self.has_happened.load(Relaxed) {
            return;
        }
        let (call, remedy) = match read {
            #[cfg(feature = "derive")]
            PlainRead::BorrowingStruct(name) => {
                (name, "use a struct without a lifetime, with String instead of &str")
            }
            PlainRead::GeneratedCode => ("generated code", "read records through `TypedTable::reader`"),
            PlainRead::DynamicTable => ("a `DynamicTable`", "read records through a `RowBuffer`"),
            PlainRead::ReferenceScan => ("`referring`", "declare an index on the referencing field"),
        };
        if self.switch.is_some() {
            self.switch_because_of(call, remedy);
        } else if table.packed_shards().next().is_some() && !self.has_happened.swap(true, Relaxed) {
            tracing::warn!(
                "{}: this program has asked for packed rows, but {call} reads the plain rows of type {}, which takes \
                 more memory and may wait for the disk; {remedy}, or turn packed rows off",
                self.dataset,
                table.name()
            );
        }
    }

    /// Reacts to a call that has to unpack a shard.
    pub(super) fn report_borrowed_row(&self) {
        self.switch_because_of("a `Row`", "read rows through a `RowBuffer`");
    }

    fn switch_because_of(&self, call: &str, remedy: &str) {
        if let Some(switch) = &self.switch
            && !self.has_happened.swap(true, Relaxed)
        {
            tracing::info!(
                "{}: switching to plain rows, which take more memory, because {call} borrows a record; to keep the \
                 rows packed, {remedy}; to start with plain rows, call `packed(false)` on the builder",
                self.dataset
            );
            switch.notify_one();
        }
    }
}

impl State {
    pub(crate) fn set_plain_reads(&self, plain_reads: &Arc<PlainReads>) {
        self.plain_reads.get_or_init(|| Arc::clone(plain_reads));
    }

    /// Returns `None` unless the state belongs to a Rust program that has packed rows, and has borrowed no record yet.
    #[inline]
    pub(super) fn plain_reads(&self) -> Option<&PlainReads> {
        self.plain_reads.get().map(|reads| &**reads).filter(|reads| !reads.has_happened.load(Relaxed))
    }

    /// Notes that a call of the program reads the plain rows of a type.
    #[inline]
    pub(super) fn report_plain_read(&self, type_name: &str, read: PlainRead) {
        if let Some(plain_reads) = self.plain_reads()
            && let Some(table) = self.held(type_name)
        {
            plain_reads.report(table, read);
        }
    }
}
