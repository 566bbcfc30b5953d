//! Makes the objects of a dataclass or a pydantic model.

use hollowcast::internal::tools::conversion::Numbers;
use pyo3::prelude::*;
use pyo3::types::{PyByteArray, PyTuple};

/// The result of `member_paths` in `_classes.py`.
pub(crate) type MemberPaths = Vec<Vec<Vec<String>>>;

/// How to read a class in one schema. `_class_reader.py` makes it, and explains the fields.
#[derive(FromPyObject)]
pub(crate) struct ClassPlan {
    pub(crate) fields: Vec<String>,
    pub(crate) member_paths: MemberPaths,
    pub(crate) arrays: Vec<Option<ArrayMaker>>,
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

/// The function `numpy.frombuffer`, and the `dtype` of a stored list.
#[derive(FromPyObject)]
pub(crate) struct ArrayMaker(Py<PyAny>, Py<PyAny>);

impl ArrayMaker {
    /// Makes an array with one copy of the bytes. The array owns them, so it can be changed and outlives its version.
    #[inline]
    pub(crate) fn make<'py>(&self, py: Python<'py>, numbers: Numbers<'_>) -> PyResult<Bound<'py, PyAny>> {
        let Self(from_buffer, dtype) = self;
        from_buffer.bind(py).call1((PyByteArray::new(py, numbers.bytes()), dtype))
    }
}
