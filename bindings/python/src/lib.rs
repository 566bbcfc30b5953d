//! The module `hollowcast._native`. The Python files in `hollowcast/` build the public interface on it.
//!
//! This crate is internal, and promises no stable API.

#![deny(unsafe_code)]

mod acceptance;
mod addresses;
mod classes;
mod consumer;
mod derived;
mod description;
mod descriptors;
mod dicts;
mod driver;
mod embedded;
mod error;
mod executor;
mod fork;
mod frame;
mod history;
mod indexes;
mod key;
mod last_run;
mod location;
mod notes;
mod operator;
mod outcome;
mod publish;
mod references;
mod search;
mod selection;
mod state;
mod stream;
mod string_cache;
mod threads;
mod typed_values;
mod wording;

#[pyo3::pymodule(gil_used = true)]
mod _native {
    use pyo3::pyfunction;

    #[pymodule_export]
    use crate::{
        acceptance::{Candidates, Verdict},
        consumer::{Consumer, expect_end, metrics},
        derived::take_unused_values,
        description::newest_schema,
        driver::Driver,
        embedded::{call_before_fork, leave_at_exit},
        executor::{Encoder, Task},
        fork::release_inherited,
        history::{diff, versions},
        notes::Notes,
        operator::{pin, rollback, unpin},
        publish::publish,
        selection::Selection,
        state::State,
        stream::Batches,
    };

    #[pyfunction]
    fn collect_warnings() {
        hollowcast::internal::warnings::collect(|| ());
    }

    #[pyfunction]
    fn take_warnings() -> Vec<String> {
        hollowcast::internal::warnings::take()
    }

    #[pymodule_export]
    const VERSION: &str = env!("CARGO_PKG_VERSION");
}
