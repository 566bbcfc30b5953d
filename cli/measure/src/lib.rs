//! What `hollowcast bench` and the benchmarks measure with: generated records, a dataset of them, and the limits of the machine.
//!
//! This crate is internal, and promises no stable API.

#![allow(missing_docs)]

pub mod dataset;
#[rustfmt::skip]
#[allow(warnings, clippy::all, clippy::pedantic)]
pub mod flats_capnp;
pub mod generator;
pub mod lookups;
pub mod machine;
#[rustfmt::skip]
#[allow(warnings, clippy::all, clippy::pedantic)]
pub mod movies_capnp;
pub mod own_memory;
pub mod record;
pub mod report;
