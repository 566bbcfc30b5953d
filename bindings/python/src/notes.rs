//! Collects the notes of the command line, which Python turns into warnings when the work has ended.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use pyo3::prelude::*;

/// Any thread can add a note without the interpreter.
#[pyclass(frozen, module = "hollowcast._native")]
#[derive(Clone, Default)]
pub(crate) struct Notes(Arc<Mutex<Vec<String>>>);

#[pymethods]
impl Notes {
    #[new]
    fn new() -> Self {
        Self::default()
    }

    fn take(&self) -> Vec<String> {
        std::mem::take(&mut self.texts())
    }
}

impl Notes {
    pub(crate) fn add(&self, notes: impl IntoIterator<Item = impl ToString>) {
        self.texts().extend(notes.into_iter().map(|note| note.to_string()));
    }

    fn texts(&self) -> MutexGuard<'_, Vec<String>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
