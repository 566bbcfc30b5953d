//! A safe layer over Node-API. It has all unsafe code of the addon.

mod doorbell;
mod module;
mod reference;
mod value;

pub(crate) use doorbell::Doorbell;
pub(crate) use module::{Arguments, Function};
pub(crate) use reference::Reference;
pub(crate) use value::{Env, MAX_SAFE_INTEGER, Value};
