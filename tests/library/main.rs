//! Tests of the library through its public interface. They are one program, because linking many test programs takes long.

mod advice;
mod collections;
mod collisions;
mod defaults;
mod distributed;
mod dynamic;
mod end_to_end;
mod figures;
mod format_page;
mod golden;
#[cfg(feature = "serde")]
mod intervals;
mod logical;
#[cfg(feature = "serde")]
mod object_models;
mod packed_rows;
mod pages;
mod partitions;
mod patches;
mod round_trips;
mod rules;
mod schema_growth;
#[cfg(feature = "serde")]
mod serialized;
mod signing;
#[cfg(target_os = "linux")]
mod small_disk;
mod support;
mod typed;

#[rustfmt::skip]
#[allow(warnings, clippy::all, clippy::pedantic)]
#[path = "../generated"]
mod generated {
    pub(crate) mod collections_capnp;
    pub(crate) mod growth_first_capnp;
    pub(crate) mod growth_last_capnp;
    pub(crate) mod growth_middle_capnp;
    pub(crate) mod keys_capnp;
    pub(crate) mod later_capnp;
}
