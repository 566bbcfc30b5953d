//! Keeps a value of JavaScript between calls.

use std::ptr;

use napi_sys as sys;

use super::value::{Env, Value, refused, result_of};
use crate::failure::Result;

/// An object or a function that lasts as long as its thread. It cannot be sent to another one.
#[derive(Clone, Copy)]
pub(crate) struct Reference(sys::napi_ref);

impl Reference {
    pub(super) fn new<'c>(env: Env<'c>, value: Value<'c>) -> Result<Self> {
        // SAFETY: the value is of this call.
        let create = |result| unsafe { sys::napi_create_reference(env.0, value.0, 1, result) };
        result_of(ptr::null_mut(), create).map(Self).ok_or_else(refused)
    }

    #[inline]
    pub(crate) fn value(self, env: Env<'_>) -> Result<Value<'_>> {
        // SAFETY: the reference is of this thread, and is never deleted.
        env.create(|env, result| unsafe { sys::napi_get_reference_value(env, self.0, result) })
    }
}
