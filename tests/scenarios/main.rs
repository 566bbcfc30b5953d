//! Runs the examples, and longer stories in which many features of the library work together. The suite `long` has them.

mod canary;
mod carts;
mod counts;
mod examples;
mod flags;
mod reader;
#[path = "../library/rules/store.rs"]
mod store;
#[path = "../../src/waiting.rs"]
mod waiting;

#[rustfmt::skip]
#[allow(warnings, clippy::all, clippy::pedantic)]
#[path = "../../examples/generated"]
mod generated {
    pub(crate) mod commerce_capnp;
    pub(crate) mod devices_capnp;
    pub(crate) mod flags_capnp;
    pub(crate) mod stock_capnp;
}
