//! The entry of the addon, and the way from a function of JavaScript to one of Rust.

use std::ffi::c_void;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr;
use std::rc::Rc;
use std::sync::Once;

use napi_sys as sys;

use super::value::{Env, Value, refused, result_of};
use super::{Doorbell, Reference};
use crate::failure::{Failure, Result};
use crate::tape::Tapes;
use crate::{Addon, FUNCTIONS};

/// Missing arguments are undefined.
pub(crate) type Arguments<'c> = [Value<'c>; 4];

pub(crate) type Function = for<'c> fn(&Addon, Env<'c>, Arguments<'c>) -> Result<Value<'c>>;

/// What the functions of one thread point to, until its cleanup hook runs. Node.js runs no JavaScript after that.
struct Connection {
    doorbell: Doorbell,
    functions: Vec<Bound>,
}

struct Bound {
    addon: Rc<Addon>,
    function: Function,
    /// A function of JavaScript that throws an error with a code and a message.
    throw: Reference,
}

/// Node.js calls this on each thread that loads the addon. The result is the function
/// `connect(wake, throw, cells, arrayOf)`.
#[unsafe(no_mangle)]
unsafe extern "C" fn napi_register_module_v1(env: sys::napi_env, _: sys::napi_value) -> sys::napi_value {
    static SYMBOLS: Once = Once::new();
    // SAFETY: the symbols are those of the process, and no thread uses one before all are loaded.
    SYMBOLS.call_once(|| std::mem::forget(unsafe { sys::setup() }));
    // SAFETY: this is a call from Node.js.
    let env = unsafe { Env::new(env) };
    function(env, "connect", Some(connect), ptr::null_mut()).map_or(ptr::null_mut(), |connect| connect.0)
}

fn function<'c>(env: Env<'c>, name: &str, entry: sys::napi_callback, data: *mut c_void) -> Result<Value<'c>> {
    // SAFETY: the name has this length. Node.js only stores `data`.
    env.create(|env, result| unsafe {
        sys::napi_create_function(env, name.as_ptr().cast(), name.len() as isize, entry, data, result)
    })
}

/// Returns the arguments of a call and the data of its function.
///
/// # Safety
/// `call` is the running call.
#[inline(always)]
unsafe fn arguments_of(env: Env<'_>, call: sys::napi_callback_info) -> Option<(Arguments<'_>, *mut c_void)> {
    let mut arguments = [Value::UNSET; _];
    let (mut count, first) = (arguments.len(), arguments.as_mut_ptr().cast());
    // SAFETY: Node.js sets all `count` values.
    let data = result_of(ptr::null_mut(), |data| unsafe {
        sys::napi_get_cb_info(env.0, call, &raw mut count, first, ptr::null_mut(), data)
    })?;
    Some((arguments, data))
}

unsafe extern "C" fn connect(env: sys::napi_env, call: sys::napi_callback_info) -> sys::napi_value {
    // SAFETY: this is a call from Node.js.
    let env = unsafe { Env::new(env) };
    let functions = unsafe { arguments_of(env, call) }.and_then(|(arguments, _)| bind(env, arguments).ok());
    functions.map_or(ptr::null_mut(), |functions| functions.0)
}

/// Returns an array of all functions, each with its name.
fn bind<'c>(env: Env<'c>, [wake, throw, cells, array_of]: Arguments<'c>) -> Result<Value<'c>> {
    let throw = Reference::new(env, throw)?;
    let tapes = Tapes::new(Reference::new(env, cells)?, Reference::new(env, array_of)?);
    // SAFETY: the hook follows.
    let doorbell = unsafe { Doorbell::new(env, wake) }?;
    let addon = Rc::new(Addon::new(doorbell.clone(), tapes));
    let functions =
        FUNCTIONS.iter().map(|&(_, function)| Bound { addon: Rc::clone(&addon), function, throw });
    let connection = Box::into_raw(Box::new(Connection { doorbell, functions: functions.collect() }));
    // SAFETY: only the hook frees the connection.
    result_of((), |_| unsafe { sys::napi_add_env_cleanup_hook(env.0, Some(disconnect), connection.cast()) })
        .ok_or_else(refused)?;
    let functions = FUNCTIONS.iter().zip(unsafe { &(*connection).functions });
    let functions = functions
        .map(|((name, _), bound)| function(env, name, Some(enter), ptr::from_ref(bound).cast_mut().cast()));
    env.array(&functions.collect::<Result<Vec<_>>>()?)
}

unsafe extern "C" fn disconnect(connection: *mut c_void) {
    // SAFETY: this is the box of `bind`, and the hook runs once.
    let connection = unsafe { Box::from_raw(connection.cast::<Connection>()) };
    connection.doorbell.disconnect();
    let _ = catch_unwind(AssertUnwindSafe(|| drop(connection)));
}

unsafe extern "C" fn enter(env: sys::napi_env, call: sys::napi_callback_info) -> sys::napi_value {
    // SAFETY: this is a call from Node.js.
    let env = unsafe { Env::new(env) };
    let Some((arguments, bound)) = (unsafe { arguments_of(env, call) }) else { return ptr::null_mut() };
    // SAFETY: `bind` gave the function this pointer into its `Connection`.
    let bound = unsafe { &*bound.cast::<Bound>() };
    let failure = match catch_unwind(AssertUnwindSafe(|| (bound.function)(&bound.addon, env, arguments))) {
        Ok(Ok(value)) => return value.0,
        Ok(Err(failure)) => failure,
        Err(_) => Failure::internal("the addon has panicked; the standard error has the reason"),
    };
    let _ = throw(env, bound, &failure);
    ptr::null_mut()
}

/// If an exception is pending already, Node.js refuses the call and keeps that one.
#[cold]
fn throw<'c>(env: Env<'c>, bound: &Bound, Failure(reason): &Failure) -> Result<Value<'c>> {
    env.call(bound.throw.value(env)?, &[env.string(reason.code)?, env.string(&reason.message)?])
}
