//! Reads and creates values of JavaScript.

use napi::bindgen_prelude::{BigInt, BufferSlice, FromNapiValue, ToNapiValue, TypeName, Utf16String, i64n};
use napi::{Env, JsValue, Unknown, ValueType};

use crate::failure::Result;

/// Up to here, a number of JavaScript stands for one integer.
pub(crate) const MAX_SAFE_INTEGER: u64 = (1 << 53) - 1;

#[inline(always)]
pub(crate) fn create(env: &Env, value: impl ToNapiValue) -> Result<Unknown<'_>> {
    Ok(value.into_unknown(env)?)
}

/// Creates a number if that loses nothing, and else a bigint.
#[inline]
pub(crate) fn signed(env: &Env, value: i64) -> Result<Unknown<'_>> {
    match i32::try_from(value) {
        Ok(small) => create(env, small),
        Err(_) if value.unsigned_abs() <= MAX_SAFE_INTEGER => create(env, value as f64),
        Err(_) => create(env, i64n(value)),
    }
}

#[inline]
pub(crate) fn unsigned(env: &Env, value: u64) -> Result<Unknown<'_>> {
    i64::try_from(value).map_or_else(|_| create(env, BigInt::from(value)), |value| signed(env, value))
}

pub(crate) fn buffer<'c>(env: &'c Env, bytes: &[u8]) -> Result<Unknown<'c>> {
    Ok(BufferSlice::copy_from(env, bytes)?.to_unknown())
}

/// Reads a value whose type `lib/addon.js` prescribes.
#[inline(always)]
pub(crate) fn argument<T: FromNapiValue>(value: Unknown<'_>) -> Result<T> {
    Ok(T::from_unknown(value)?)
}

/// Reads the number by which JavaScript names something of the addon.
#[inline(always)]
pub(crate) fn handle_of(value: Unknown<'_>) -> Result<usize> {
    argument(value).map(|number: f64| number as usize)
}

/// Reads a value that may have another type. The type comes first, because `napi` formats a message for each failed
/// conversion.
#[inline(always)]
pub(crate) fn as_a<T: FromNapiValue + TypeName>(value: Unknown<'_>) -> Option<T> {
    (value.get_type().ok()? == T::value_type()).then(|| T::from_unknown(value).ok())?
}

/// Reads a safe integer or a bigint. One of more than 127 bits becomes the largest that fits, which no integer field
/// can hold.
#[inline(always)]
pub(crate) fn as_integer(value: Unknown<'_>) -> Option<i128> {
    match value.get_type().ok()? {
        ValueType::Number => {
            let number = f64::from_unknown(value).ok()?;
            let whole = number as i64;
            #[expect(clippy::float_cmp, reason = "any fraction makes it no integer")]
            (whole as f64 == number && whole.unsigned_abs() <= MAX_SAFE_INTEGER).then_some(whole.into())
        }
        ValueType::BigInt => {
            let (is_negative, size, is_exact) = BigInt::from_unknown(value).ok()?.get_u128();
            let size = i128::try_from(size).ok().filter(|_| is_exact).unwrap_or(i128::MAX);
            Some(if is_negative { -size } else { size })
        }
        _ => None,
    }
}

/// Tells whether a string equals its UTF-8, in which Node.js replaces half of a surrogate pair with U+FFFD.
#[inline]
pub(crate) fn is_well_formed(value: Unknown<'_>, utf8: &str) -> bool {
    utf8.is_ascii()
        || !utf8.contains(char::REPLACEMENT_CHARACTER)
        || argument(value).is_ok_and(|units: Utf16String| String::from_utf16(&units).is_ok())
}
