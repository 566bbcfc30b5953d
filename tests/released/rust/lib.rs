//! Compiles only while the documented Rust items of each release keep their paths and signatures.

#![allow(warnings, clippy::all, clippy::pedantic)]

#[rustfmt::skip]
#[path = "../3fb6ca2/api.rs"]
mod release_3fb6ca2;
#[rustfmt::skip]
#[path = "../80de5a93/api.rs"]
mod release_80de5a93;
#[rustfmt::skip]
#[path = "../d1417831/api.rs"]
mod release_d1417831;
#[rustfmt::skip]
#[path = "../fccb3842/api.rs"]
mod release_fccb3842;
#[rustfmt::skip]
#[path = "../eea94230/api.rs"]
mod release_eea94230;
#[rustfmt::skip]
#[path = "../eea94230/hidden.rs"]
mod hidden_eea94230;
#[rustfmt::skip]
#[path = "../4829b6dd/api.rs"]
mod release_4829b6dd;
