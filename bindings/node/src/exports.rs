//! The entry of the addon, and the way from a function of JavaScript to one of Rust.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;

use napi::bindgen_prelude::{Buffer, FnArgs, FunctionRef, JsObjectValue, Object, ToNapiValue};
use napi::{Env, JsValue, Status, Unknown};
use napi_derive::napi;

use crate::failure::{Failure, Result};
use crate::keys::SharedKey;
use crate::mailbox::Doorbell;
use crate::tape::{ArrayOf, Tapes};
use crate::{Addon, FUNCTIONS};

/// Missing arguments are undefined.
pub(crate) type Arguments<'c> = [Unknown<'c>; 4];

pub(crate) type Function = for<'c> fn(&Addon, &'c Env, Arguments<'c>) -> Result<Unknown<'c>>;

/// A function of JavaScript that makes an error from a code and a message.
type ErrorOf = FunctionRef<FnArgs<(&'static str, String)>, Unknown<'static>>;

/// Returns an object with all functions.
///
/// They are closures over an [`Addon`] of their own, because one thread can load the package several times.
#[napi(catch_unwind)]
#[cfg_attr(test, allow(dead_code, reason = "`napi` registers no functions in a test build"))]
fn connect(
    env: &Env,
    wake: Doorbell,
    error_of: ErrorOf,
    cells: Buffer,
    key: Buffer,
    array_of: ArrayOf,
) -> napi::Result<Object<'_>> {
    let connection = Rc::new((Addon::new(wake, Tapes::new(cells, array_of), SharedKey(key)), error_of));
    let mut functions = Object::new(env)?;
    for &(name, function) in FUNCTIONS {
        let connection = Rc::downgrade(&connection);
        let closure = env.create_function_from_closure::<(), _, _>(name, move |call| {
            let (addon, error_of) =
                &*connection.upgrade().ok_or_else(|| napi::Error::from_status(Status::Closing))?;
            let mut arguments = [().into_unknown(call.env)?; 4];
            for (at, argument) in arguments.iter_mut().enumerate().take(call.length()) {
                *argument = call.get(at)?;
            }
            let panicked =
                |_| Err(Failure::internal("the addon has panicked; the standard error has the reason"));
            match catch_unwind(AssertUnwindSafe(|| function(addon, call.env, arguments)))
                .unwrap_or_else(panicked)
            {
                Ok(value) => Ok(value.raw()),
                Err(failure) => Err(throw(*call.env, error_of, failure)),
            }
        })?;
        functions.set_named_property(name, closure)?;
    }
    // The consumers end with their thread, even if JavaScript still has the functions.
    env.add_env_cleanup_hook(connection, |connection| {
        drop(catch_unwind(AssertUnwindSafe(|| drop(connection))));
    })?;
    Ok(functions)
}

/// If an exception is pending already, Node.js refuses the call and keeps that one.
#[cold]
fn throw(env: Env, error_of: &ErrorOf, Failure(reason): Failure) -> napi::Error {
    let error = error_of
        .borrow_back(&env)
        .and_then(|error_of| error_of.apply((), (reason.code, reason.message).into()));
    let _ = error.and_then(|error| env.throw(error));
    napi::Error::from_status(Status::PendingException)
}
