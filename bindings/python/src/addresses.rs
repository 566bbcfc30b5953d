//! Converts addresses and networks to the objects of the module `ipaddress`.

use std::net::Ipv6Addr;

use hollowcast::internal::schema::address;
use hollowcast::schema::Logical;
use pyo3::intern;
use pyo3::prelude::*;
use pyo3::sync::PyOnceLock;
use pyo3::types::PyString;

/// Returns the object for an `ip` or a `network`. Other texts stay, also those that a writer has stored in spite of the label.
#[inline]
pub(crate) fn or_text<'py>(
    py: Python<'py>,
    text: &str,
    label: Option<&Logical>,
) -> PyResult<Bound<'py, PyAny>> {
    let found = match label {
        Some(Logical::Ip) => address::parse_ip(text).map(|number| (number, None)),
        Some(Logical::Network) => {
            address::parse_network(text).map(|(first, last)| (first, Some((first ^ last).leading_zeros())))
        }
        _ => None,
    };
    found.map_or_else(|| Ok(PyString::new(py, text).into_any()), |(first, length)| object(py, first, length))
}

/// Passes numbers, because the classes parse texts slowly. A network has a prefix `length`, of 128 bits.
fn object(py: Python<'_>, first: u128, length: Option<u32>) -> PyResult<Bound<'_, PyAny>> {
    static MODULE: PyOnceLock<Py<PyModule>> = PyOnceLock::new();
    let module = MODULE.get_or_try_init(py, || py.import("ipaddress").map(Bound::unbind))?.bind(py);
    match (Ipv6Addr::from_bits(first).to_ipv4_mapped().map(u32::from), length) {
        (Some(first), None) => module.call_method1(intern!(py, "IPv4Address"), (first,)),
        (None, None) => module.call_method1(intern!(py, "IPv6Address"), (first,)),
        (Some(first), Some(length)) => {
            module.call_method1(intern!(py, "IPv4Network"), ((first, length - 96),))
        }
        (None, Some(length)) => module.call_method1(intern!(py, "IPv6Network"), ((first, length),)),
    }
}
