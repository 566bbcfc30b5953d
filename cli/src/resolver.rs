//! Retries the DNS lookups in which musl gives up and glibc does not. Both static programs include this file.
//!
//! musl fails if a server refuses the query for IPv6, or if a search domain answers without an address, as some do in
//! Kubernetes. `build.rs` makes the linker send each `getaddrinfo` here, so this also covers the Kafka client.

#![allow(unsafe_code)]

use std::ffi::{CStr, CString, c_char, c_int};

use libc::{AF_INET, AF_UNSPEC, EAI_AGAIN, EAI_FAIL, EAI_NODATA, EAI_NONAME, addrinfo};

unsafe extern "C" {
    fn __real_getaddrinfo(
        name: *const c_char,
        service: *const c_char,
        hints: *const addrinfo,
        found: *mut *mut addrinfo,
    ) -> c_int;
}

/// # Safety
///
/// The arguments must be valid for `getaddrinfo`.
#[unsafe(no_mangle)]
unsafe extern "C" fn __wrap_getaddrinfo(
    name: *const c_char,
    service: *const c_char,
    hints: *const addrinfo,
    found: *mut *mut addrinfo,
) -> c_int {
    // SAFETY: each call gets the caller's arguments, or changed copies that outlive it. One that fails allocates nothing.
    let look_up = |name, hints| unsafe { __real_getaddrinfo(name, service, hints, found) };
    let status = look_up(name, hints);
    if name.is_null() || hints.is_null() || ![EAI_AGAIN, EAI_FAIL, EAI_NODATA, EAI_NONAME].contains(&status) {
        return status;
    }
    // SAFETY: the caller's pointers are valid unless they are null.
    let (text, given) = unsafe { (CStr::from_ptr(name).to_bytes(), *hints) };
    let only_ipv4 = addrinfo { ai_family: AF_INET, ..given };
    let has_ipv4 = || given.ai_family == AF_UNSPEC && look_up(name, &raw const only_ipv4) == 0;
    // A final dot skips the search domains.
    let exists_without_search = || {
        status == EAI_NODATA
            && !text.ends_with(b".")
            && CString::new([text, b"."].concat()).is_ok_and(|name| look_up(name.as_ptr(), hints) == 0)
    };
    if has_ipv4() || exists_without_search() { 0 } else { status }
}
