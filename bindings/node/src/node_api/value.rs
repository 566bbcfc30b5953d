//! Reads and creates values of JavaScript.
//!
//! The proof for each call of Node-API here is the same. An [`Env`] and its [`Value`]s exist only during one call from
//! JavaScript and on its thread, so they are valid. Node-API checks the types of values itself. Each result is written to a
//! local variable, and each pointer is passed with the length of its slice.

use std::marker::PhantomData;
use std::mem::MaybeUninit;
use std::{ptr, slice};

use napi_sys as sys;

use crate::failure::{Failure, Result};

/// The longest text that is read without an allocation, in bytes.
const SHORT_TEXT: usize = 256;
/// Up to here, a number of JavaScript stands for one integer.
pub(crate) const MAX_SAFE_INTEGER: u64 = (1 << 53) - 1;

/// The context of a call from JavaScript.
#[derive(Clone, Copy)]
pub(crate) struct Env<'c>(pub(super) sys::napi_env, PhantomData<&'c ()>);

/// A value that lives until the call returns.
#[derive(Clone, Copy)]
#[repr(transparent)]
pub(crate) struct Value<'c>(pub(super) sys::napi_value, PhantomData<&'c ()>);

/// Runs a function of Node-API that has one result.
#[inline(always)]
pub(super) fn result_of<T>(empty: T, function: impl FnOnce(*mut T) -> sys::napi_status) -> Option<T> {
    let mut result = empty;
    (function(&raw mut result) == sys::Status::napi_ok).then_some(result)
}

/// The failure of a function of Node-API. Mostly an exception is pending, which then prevails.
#[cold]
pub(super) fn refused() -> Failure {
    Failure::internal("Node.js has refused a call of the addon")
}

impl<'c> Env<'c> {
    /// # Safety
    /// `env` is that of a running call, which lasts for `'c`.
    pub(super) unsafe fn new(env: sys::napi_env) -> Self {
        Self(env, PhantomData)
    }

    #[inline(always)]
    pub(super) fn create(
        self,
        function: impl FnOnce(sys::napi_env, *mut sys::napi_value) -> sys::napi_status,
    ) -> Result<Value<'c>> {
        let value = result_of(ptr::null_mut(), |result| function(self.0, result));
        value.map(|value| Value(value, PhantomData)).ok_or_else(refused)
    }

    #[inline]
    pub(crate) fn undefined(self) -> Result<Value<'c>> {
        self.create(|env, result| unsafe { sys::napi_get_undefined(env, result) })
    }

    #[inline]
    pub(crate) fn null(self) -> Result<Value<'c>> {
        self.create(|env, result| unsafe { sys::napi_get_null(env, result) })
    }

    #[inline]
    pub(crate) fn boolean(self, value: bool) -> Result<Value<'c>> {
        self.create(|env, result| unsafe { sys::napi_get_boolean(env, value, result) })
    }

    #[inline]
    pub(crate) fn number(self, value: f64) -> Result<Value<'c>> {
        self.create(|env, result| unsafe { sys::napi_create_double(env, value, result) })
    }

    /// Creates a number if that loses nothing, and else a bigint.
    #[inline]
    pub(crate) fn signed(self, value: i64) -> Result<Value<'c>> {
        match i32::try_from(value) {
            Ok(small) => self.create(|env, result| unsafe { sys::napi_create_int32(env, small, result) }),
            Err(_) if value.unsigned_abs() <= MAX_SAFE_INTEGER => self.number(value as f64),
            Err(_) => self.create(|env, result| unsafe { sys::napi_create_bigint_int64(env, value, result) }),
        }
    }

    #[inline]
    pub(crate) fn unsigned(self, value: u64) -> Result<Value<'c>> {
        match i64::try_from(value) {
            Ok(value) => self.signed(value),
            Err(_) => {
                self.create(|env, result| unsafe { sys::napi_create_bigint_uint64(env, value, result) })
            }
        }
    }

    pub(crate) fn string(self, text: &str) -> Result<Value<'c>> {
        // V8 copies Latin-1 without decoding it.
        let create =
            if text.is_ascii() { sys::napi_create_string_latin1 } else { sys::napi_create_string_utf8 };
        self.create(|env, result| unsafe { create(env, text.as_ptr().cast(), text.len() as isize, result) })
    }

    pub(crate) fn latin1_string(self, text: &[u8]) -> Result<Value<'c>> {
        self.create(|env, result| unsafe {
            sys::napi_create_string_latin1(env, text.as_ptr().cast(), text.len() as isize, result)
        })
    }

    pub(crate) fn utf16_string(self, text: &[u16]) -> Result<Value<'c>> {
        self.create(|env, result| unsafe {
            sys::napi_create_string_utf16(env, text.as_ptr(), text.len() as isize, result)
        })
    }

    /// Overwrites the beginning of an `ArrayBuffer`. Returns false if it is too short.
    #[inline]
    pub(crate) fn copy_numbers(self, numbers: &[f64], buffer: Value<'c>) -> bool {
        let mut room = 0;
        let start = result_of(ptr::null_mut(), |start| unsafe {
            sys::napi_get_arraybuffer_info(self.0, buffer.0, start, &raw mut room)
        });
        let Some(start) = start.filter(|_| size_of_val(numbers) <= room) else { return false };
        // SAFETY: the buffer has this many bytes, and no JavaScript of this thread can detach them meanwhile.
        unsafe {
            ptr::copy_nonoverlapping(numbers.as_ptr().cast::<u8>(), start.cast(), size_of_val(numbers));
        };
        true
    }

    pub(crate) fn buffer_of_numbers(self, numbers: &[f64]) -> Result<Value<'c>> {
        // SAFETY: floats have no padding.
        self.buffer(unsafe { slice::from_raw_parts(numbers.as_ptr().cast(), size_of_val(numbers)) })
    }

    pub(crate) fn buffer(self, bytes: &[u8]) -> Result<Value<'c>> {
        self.create(|env, result| unsafe {
            sys::napi_create_buffer_copy(env, bytes.len(), bytes.as_ptr().cast(), ptr::null_mut(), result)
        })
    }

    pub(crate) fn array(self, elements: &[Value<'c>]) -> Result<Value<'c>> {
        let array = self.create(|env, result| unsafe { sys::napi_create_array(env, result) })?;
        for (at, element) in (0..).zip(elements) {
            result_of((), |_| unsafe { sys::napi_set_element(self.0, array.0, at, element.0) })
                .ok_or_else(refused)?;
        }
        Ok(array)
    }

    pub(crate) fn element(self, array: Value<'c>, at: u32) -> Result<Value<'c>> {
        self.create(|env, result| unsafe { sys::napi_get_element(env, array.0, at, result) })
    }

    pub(crate) fn call(self, function: Value<'c>, arguments: &[Value<'c>]) -> Result<Value<'c>> {
        let (count, arguments) = (arguments.len(), arguments.as_ptr().cast());
        self.create(|env, result| unsafe {
            sys::napi_call_function(env, function.0, function.0, count, arguments, result)
        })
    }

    /// Tells the garbage collector of memory that it would free.
    pub(crate) fn adjust_external_memory(self, bytes: i64) {
        result_of(0, |total| unsafe { sys::napi_adjust_external_memory(self.0, bytes, total) });
    }

    pub(crate) fn is_null(self, value: Value<'c>) -> bool {
        result_of(0, |kind| unsafe { sys::napi_typeof(self.0, value.0, kind) })
            == Some(sys::ValueType::napi_null)
    }

    pub(crate) fn as_boolean(self, value: Value<'c>) -> Option<bool> {
        result_of(false, |result| unsafe { sys::napi_get_value_bool(self.0, value.0, result) })
    }

    #[inline]
    pub(crate) fn as_number(self, value: Value<'c>) -> Option<f64> {
        result_of(0.0, |result| unsafe { sys::napi_get_value_double(self.0, value.0, result) })
    }

    /// Reads the number by which JavaScript names something of the addon.
    #[inline]
    pub(crate) fn handle(self, value: Value<'c>) -> Result<usize> {
        self.as_number(value).map(|number| number as usize).ok_or_else(refused)
    }

    /// Reads a number that is a safe integer.
    #[inline]
    pub(crate) fn as_safe_integer(self, value: Value<'c>) -> Option<i64> {
        let number = self.as_number(value)?;
        let whole = number as i64;
        #[expect(clippy::float_cmp, reason = "any fraction makes it no integer")]
        (whole as f64 == number && whole.unsigned_abs() <= MAX_SAFE_INTEGER).then_some(whole)
    }

    /// Reads a bigint. One of more than 127 bits becomes the nearest that fits, which no integer field can hold.
    pub(crate) fn as_bigint(self, value: Value<'c>) -> Option<i128> {
        // Some runtimes count only the words that they have written, so a third word reveals a longer number.
        let (mut sign, mut count) = (0, 3);
        let [low, high, _] = result_of([0_u64; 3], |words| unsafe {
            sys::napi_get_value_bigint_words(self.0, value.0, &raw mut sign, &raw mut count, words.cast())
        })?;
        let exact = i128::try_from(u128::from(high) << 64 | u128::from(low)).ok().filter(|_| count < 3);
        let size = exact.unwrap_or(i128::MAX);
        Some(if sign == 0 { size } else { -size })
    }

    /// Passes the UTF-8 of a string to `read`.
    #[inline]
    pub(crate) fn with_utf8<T>(self, value: Value<'c>, read: impl FnOnce(&[u8]) -> T) -> Option<T> {
        let mut short = MaybeUninit::<[u8; SHORT_TEXT]>::uninit();
        let copy = |to: *mut u8, room| {
            result_of(0, |length| unsafe {
                sys::napi_get_value_string_utf8(self.0, value.0, to.cast(), room, length)
            })
        };
        let length = copy(short.as_mut_ptr().cast(), SHORT_TEXT)?;
        // Node.js writes whole characters and a zero byte, so it may have left out a character of four bytes.
        if length + 5 <= SHORT_TEXT {
            // SAFETY: Node.js has written this many bytes.
            return Some(read(unsafe { slice::from_raw_parts(short.as_ptr().cast(), length) }));
        }
        let mut long = vec![0; copy(ptr::null_mut(), 0)? + 1];
        let length = copy(long.as_mut_ptr(), long.len())?;
        Some(read(&long[..length]))
    }

    /// Tells whether a string equals its UTF-8, in which Node.js replaces half of a surrogate pair with U+FFFD.
    #[inline]
    pub(crate) fn is_well_formed(self, value: Value<'c>, utf8: &[u8]) -> bool {
        const FIRST_BYTE_OF_REPLACEMENT: u8 = 0xEF;
        utf8.is_ascii()
            || !utf8.contains(&FIRST_BYTE_OF_REPLACEMENT)
            || self.is_valid_utf16(value, utf8.len())
    }

    #[cold]
    fn is_valid_utf16(self, value: Value<'c>, most_units: usize) -> bool {
        let mut units = vec![0_u16; most_units + 1];
        // SAFETY: Node.js writes at most as many units as the buffer has.
        let length = result_of(0, |length| unsafe {
            sys::napi_get_value_string_utf16(self.0, value.0, units.as_mut_ptr(), units.len(), length)
        });
        length.is_some_and(|length| String::from_utf16(&units[..length]).is_ok())
    }

    pub(crate) fn as_string(self, value: Value<'c>) -> Option<String> {
        self.with_utf8(value, |bytes| String::from_utf8_lossy(bytes).into_owned())
    }

    /// Copies the bytes of a `Uint8Array`.
    pub(crate) fn as_bytes(self, value: Value<'c>) -> Option<Vec<u8>> {
        let (mut kind, mut length) = (0, 0);
        let bytes = result_of(ptr::null_mut(), |bytes| unsafe {
            let (buffer, offset) = (ptr::null_mut(), ptr::null_mut());
            sys::napi_get_typedarray_info(
                self.0,
                value.0,
                &raw mut kind,
                &raw mut length,
                bytes,
                buffer,
                offset,
            )
        })?;
        match (kind, length) {
            (sys::TypedarrayType::uint8_array, 0) => Some(Vec::new()),
            // SAFETY: the array has this many bytes, and no JavaScript of this thread can detach them meanwhile.
            (sys::TypedarrayType::uint8_array, _) => {
                Some(unsafe { slice::from_raw_parts(bytes.cast::<u8>(), length) }.to_vec())
            }
            _ => None,
        }
    }

    pub(crate) fn array_length(self, value: Value<'c>) -> Option<u32> {
        result_of(0, |length| unsafe { sys::napi_get_array_length(self.0, value.0, length) })
    }
}

impl Value<'_> {
    /// Fills an array before Node.js does.
    pub(super) const UNSET: Self = Self(ptr::null_mut(), PhantomData);
}
