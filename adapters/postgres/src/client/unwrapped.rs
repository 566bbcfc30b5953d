//! Two functions of OpenSSL that the crate `openssl` does not wrap. This module has all unsafe code of the adapter.

use std::ffi::c_int;
use std::ptr::null_mut;

use foreign_types::ForeignTypeRef;
use openssl::nid::Nid;
use openssl::ssl::SslRef;
use openssl::x509::X509Ref;

unsafe extern "C" {
    fn X509_get_signature_info(
        certificate: *mut openssl_sys::X509,
        digest: *mut c_int,
        key: *mut c_int,
        security_bits: *mut c_int,
        flags: *mut u32,
    ) -> c_int;
    fn SSL_get_signature_type_nid(connection: *const openssl_sys::SSL, kind: *mut c_int) -> c_int;
}

/// Returns the digest in the signature of a certificate. With RSA-PSS, the name of the algorithm does not tell it.
pub(super) fn signature_digest(certificate: &X509Ref) -> Option<Nid> {
    let mut digest = 0;
    // SAFETY: the certificate is borrowed for the call, and OpenSSL skips the results whose pointers are null.
    let status = unsafe {
        X509_get_signature_info(certificate.as_ptr(), &raw mut digest, null_mut(), null_mut(), null_mut())
    };
    (status == 1).then(|| Nid::from_raw(digest))
}

/// Tells whether this side has signed the handshake. A client only does so if the server has asked for its certificate.
pub(super) fn has_signed(connection: &SslRef) -> bool {
    let mut kind = 0;
    // SAFETY: the connection is borrowed for the call, which only writes one integer.
    unsafe { SSL_get_signature_type_nid(connection.as_ptr(), &raw mut kind) == 1 }
}
