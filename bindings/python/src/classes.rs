//! Makes the objects of a dataclass or a pydantic model.

use pyo3::prelude::*;
use pyo3::types::PyTuple;

/// How to read a class in one schema. `_class_reader.py` makes it, and explains the fields.
#[derive(FromPyObject)]
pub(crate) struct ClassPlan {
    pub(crate) fields: Vec<String>,
    pub(crate) dotted_names: Vec<String>,
    make: Py<PyAny>,
    constructor: Option<Py<PyAny>>,
    are_optional: Vec<bool>,
}

impl ClassPlan {
    /// Makes an object from the `values` of the fields.
    #[inline]
    pub(crate) fn object<'py>(
        &self,
        py: Python<'py>,
        values: Vec<Bound<'py, PyAny>>,
    ) -> PyResult<Bound<'py, PyAny>> {
        let all_fit = values
            .iter()
            .zip(&self.are_optional)
            .all(|(value, is_optional)| *is_optional || !value.is_none());
        let make = self.constructor.as_ref().filter(|_| all_fit).unwrap_or(&self.make);
        make.bind(py).call1(PyTuple::new(py, values)?)
    }
}
