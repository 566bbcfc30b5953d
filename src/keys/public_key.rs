//! Public keys as text.

use std::fmt;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ed25519_dalek::SigningKey;

/// The DER encoding of an Ed25519 key up to its 32 bytes (RFC 8410).
const PUBLIC_PREFIX: &[u8] = b"\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00";
const PRIVATE_PREFIX: &[u8] = b"\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20";

/// An Ed25519 key. Its text is the middle line of `openssl pkey -pubout`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PublicKey(pub(crate) [u8; 32]);

impl PublicKey {
    pub(super) fn parse(text: &str) -> Option<Self> {
        STANDARD.decode(text).ok()?.strip_prefix(PUBLIC_PREFIX)?.try_into().ok().map(Self)
    }
}

impl fmt::Display for PublicKey {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&STANDARD.encode([PUBLIC_PREFIX, &self.0].concat()))
    }
}

/// Returns the file of the private key `seed`, and the text of its public key. For tests.
#[must_use]
pub fn key_pair(seed: [u8; 32]) -> (String, String) {
    let (label, private) = ("PRIVATE KEY", STANDARD.encode([PRIVATE_PREFIX, &seed].concat()));
    let public = PublicKey(SigningKey::from_bytes(&seed).verifying_key().to_bytes());
    (format!("-----BEGIN {label}-----\n{private}\n-----END {label}-----\n"), public.to_string())
}
