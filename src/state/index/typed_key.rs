//! The keys of indexes as Rust types.

use super::IndexValue;
use crate::schema::Type;

/// A Rust type for the fields of an index.
///
/// | field, or element of a list | `IndexKey` | argument of a search |
/// |---|---|---|
/// | a number or `Bool` | the same type in Rust, such as `f32` | `f32` |
/// | an enum | `u16` | `u16` |
/// | `Text` | `String` | `&str` |
/// | `Data` | `Vec<u8>` | `&[u8]` |
/// | any of these, to find null as well | `Option<String>` | `Option<&str>` |
/// | several fields | a tuple, such as `(u32, String)` | `(u32, &str)` |
pub trait IndexKey: 'static {
    /// The argument of a search.
    type Borrowed<'k>: Copy;

    /// Returns the types of the fields.
    fn types() -> Vec<Type>;

    /// Returns the values of the fields.
    fn values(key: Self::Borrowed<'_>) -> impl AsRef<[IndexValue<'_>]>;
}

macro_rules! single_keys {
    ($($key:ty, $borrowed:ty => $field:ident;)+) => {$(
        single_keys!($key, $borrowed => $field);
        single_keys!(Option<$key>, Option<$borrowed> => $field);
    )+};
    ($key:ty, $borrowed:ty => $field:ident) => {
        impl IndexKey for $key {
            type Borrowed<'k> = $borrowed;

            fn types() -> Vec<Type> {
                vec![Type::$field]
            }

            #[inline(always)]
            fn values(key: Self::Borrowed<'_>) -> impl AsRef<[IndexValue<'_>]> {
                [IndexValue::from(key)]
            }
        }
    };
}

single_keys! {
    u8, u8 => UInt8; u16, u16 => UInt16; u32, u32 => UInt32; u64, u64 => UInt64;
    i8, i8 => Int8; i16, i16 => Int16; i32, i32 => Int32; i64, i64 => Int64;
    f32, f32 => Float32; f64, f64 => Float64; bool, bool => Bool;
    String, &'k str => Text; Vec<u8>, &'k [u8] => Data;
}

macro_rules! composite_keys {
    ($(($($part:ident)+))+) => {$(
        impl<$($part: for<'k> IndexKey<Borrowed<'k>: Into<IndexValue<'k>>>),+> IndexKey for ($($part,)+) {
            type Borrowed<'k> = ($($part::Borrowed<'k>,)+);

            fn types() -> Vec<Type> {
                [$($part::types()),+].concat()
            }

            #[inline(always)]
            #[allow(non_snake_case)]
            fn values(($($part,)+): Self::Borrowed<'_>) -> impl AsRef<[IndexValue<'_>]> {
                [$($part.into()),+]
            }
        }
    )+};
}

composite_keys! { (A B) (A B C) (A B C D) (A B C D E) (A B C D E F) (A B C D E F G) (A B C D E F G H) }
