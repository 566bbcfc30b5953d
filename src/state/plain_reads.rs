//! Tells a Rust program once that it has asked for packed rows, but makes a call that reads the plain ones.
//!
//! The public calls that lend a record report here. `Row::reader` does not, because the library itself uses it.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::atomic::Ordering::Relaxed;

use super::{State, Table};

/// The warning of one consumer.
#[derive(Debug)]
pub(crate) struct PlainReadWarning {
    dataset: String,
    is_logged: AtomicBool,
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

impl PlainReadWarning {
    pub(crate) fn new(dataset: &str) -> Arc<Self> {
        Arc::new(Self { dataset: dataset.to_owned(), is_logged: AtomicBool::new(false) })
    }

    /// Logs the warning, unless that was done or `table` has only plain rows.
    #[cold]
    pub(super) fn report(&self, table: &Table, read: PlainRead) {
        if self.is_logged.load(Relaxed)
            || table.packed_shards().next().is_none()
            || self.is_logged.swap(true, Relaxed)
        {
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
        tracing::warn!(
            "{}: this program has asked for packed rows, but {call} reads the plain rows of type {}, which takes \
             more memory and may wait for the disk; {remedy}, or turn packed rows off",
            self.dataset,
            table.name()
        );
    }
}

impl State {
    pub(crate) fn set_plain_read_warning(&self, warning: &Arc<PlainReadWarning>) {
        self.plain_read_warning.get_or_init(|| Arc::clone(warning));
    }

    /// Returns `None` unless the state belongs to a Rust program that has asked for packed rows.
    #[inline]
    pub(super) fn plain_read_warning(&self) -> Option<&PlainReadWarning> {
        self.plain_read_warning.get().map(|warning| &**warning)
    }

    /// Notes that a call of the program reads the plain rows of a type.
    #[inline]
    pub(super) fn report_plain_read(&self, type_name: &str, read: PlainRead) {
        if let Some(warning) = self.plain_read_warning()
            && !warning.is_logged.load(Relaxed)
            && let Some(table) = self.held(type_name)
        {
            warning.report(table, read);
        }
    }
}
