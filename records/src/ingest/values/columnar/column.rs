//! The values of a column in a batch. Each array is downcast once, so that reading a value costs a jump and a load.

use std::ops::Range;

use arrow_array::cast::AsArray;
use arrow_array::types::Float16Type;
use arrow_array::{
    Array, BinaryArray, BinaryViewArray, BooleanArray, FixedSizeBinaryArray, LargeBinaryArray,
    LargeStringArray, StringArray, StringViewArray,
};
use arrow_buffer::{ArrowNativeType, NullBuffer, ScalarBuffer, ToByteSlice, i256};
use arrow_schema::DataType;

use super::{Heading, Kind};

const MILLISECONDS_PER_DAY: i64 = 86_400_000;

/// A column of a batch, a member of a struct, or the elements of a list.
pub(in crate::ingest) struct Column<'a> {
    pub(in crate::ingest) heading: &'a Heading,
    /// The indexes into `values`, if these are a dictionary.
    keys: Option<(Values<'a>, Option<&'a NullBuffer>)>,
    nulls: Option<&'a NullBuffer>,
    values: Values<'a>,
    /// The members of a struct, or the elements of a list.
    pub(in crate::ingest) children: Vec<Self>,
}

enum Values<'a> {
    /// Nulls or structs.
    None,
    Bool(&'a BooleanArray),
    Int8(ScalarBuffer<i8>),
    Int16(ScalarBuffer<i16>),
    Int32(ScalarBuffer<i32>),
    Int64(ScalarBuffer<i64>),
    Int128(ScalarBuffer<i128>),
    Int256(ScalarBuffer<i256>),
    UInt8(ScalarBuffer<u8>),
    UInt16(ScalarBuffer<u16>),
    UInt32(ScalarBuffer<u32>),
    UInt64(ScalarBuffer<u64>),
    Float32(ScalarBuffer<f32>),
    Float64(ScalarBuffer<f64>),
    DaysAsMilliseconds(ScalarBuffer<i64>),
    Text(&'a StringArray),
    LargeText(&'a LargeStringArray),
    TextViews(&'a StringViewArray),
    Bytes(&'a BinaryArray),
    LargeBytes(&'a LargeBinaryArray),
    ByteViews(&'a BinaryViewArray),
    FixedBytes(&'a FixedSizeBinaryArray),
    List(&'a [i32]),
    LargeList(&'a [i64]),
    FixedList(usize),
}

impl<'a> Column<'a> {
    /// `array` has the type from which `heading` was made.
    pub(in crate::ingest) fn new(heading: &'a Heading, array: &'a dyn Array) -> Self {
        let (keys, array) = match array.as_any_dictionary_opt() {
            Some(dictionary) => {
                (Some((Values::of(dictionary.keys()), dictionary.keys().nulls())), &**dictionary.values())
            }
            None => (None, array),
        };
        let children: Vec<&dyn Array> = match array.data_type() {
            DataType::Struct(_) => array.as_struct().columns().iter().map(|member| &**member).collect(),
            DataType::List(_) => vec![&**array.as_list::<i32>().values()],
            DataType::LargeList(_) => vec![&**array.as_list::<i64>().values()],
            DataType::FixedSizeList(..) => vec![&**array.as_fixed_size_list().values()],
            DataType::Map(..) => vec![array.as_map().entries()],
            _ => Vec::new(),
        };
        let children = heading.children().iter().map(|child| Self::new(child, children[child.position]));
        Self { heading, keys, nulls: array.nulls(), values: Values::of(array), children: children.collect() }
    }

    /// Returns the index of the value of a row, or `None` for null. The other methods take this index.
    #[inline]
    pub(in crate::ingest) fn index(&self, row: usize) -> Option<usize> {
        let is_null = |nulls: Option<&NullBuffer>, at| nulls.is_some_and(|nulls| nulls.is_null(at));
        let at = match &self.keys {
            None => row,
            Some((_, nulls)) if is_null(*nulls, row) => return None,
            Some((keys, _)) => match keys.get(row) {
                Stored::Integer(key) => key as usize,
                _ => unreachable!("the keys of a dictionary are integers"),
            },
        };
        (!matches!(self.heading.kind, Kind::Null) && !is_null(self.nulls, at)).then_some(at)
    }

    /// Returns a value that is not nested. A decimal beyond 128 bits is its 32 bytes.
    #[inline(always)]
    pub(super) fn stored(&self, at: usize) -> Stored<&[u8]> {
        self.values.get(at)
    }

    /// Returns the rows that a list has in its only child.
    #[inline]
    pub(in crate::ingest) fn elements(&self, at: usize) -> Range<usize> {
        match self.values {
            Values::List(offsets) => offsets[at] as usize..offsets[at + 1] as usize,
            Values::LargeList(offsets) => offsets[at] as usize..offsets[at + 1] as usize,
            Values::FixedList(size) => at * size..(at + 1) * size,
            _ => unreachable!("the column has lists"),
        }
    }
}

impl<'a> Values<'a> {
    fn of(array: &'a dyn Array) -> Self {
        match array.data_type() {
            DataType::Boolean => Self::Bool(array.as_boolean()),
            DataType::Int8 => Self::Int8(numbers(array)),
            DataType::Int16 => Self::Int16(numbers(array)),
            DataType::Int32 | DataType::Date32 | DataType::Time32(_) | DataType::Decimal32(..) => {
                Self::Int32(numbers(array))
            }
            DataType::Int64
            | DataType::Time64(_)
            | DataType::Timestamp(..)
            | DataType::Duration(_)
            | DataType::Decimal64(..) => Self::Int64(numbers(array)),
            DataType::Decimal128(..) => Self::Int128(numbers(array)),
            DataType::Decimal256(..) => Self::Int256(numbers(array)),
            DataType::UInt8 => Self::UInt8(numbers(array)),
            DataType::UInt16 => Self::UInt16(numbers(array)),
            DataType::UInt32 => Self::UInt32(numbers(array)),
            DataType::UInt64 => Self::UInt64(numbers(array)),
            DataType::Float16 => {
                let halves = array.as_primitive::<Float16Type>().values();
                Self::Float32(halves.iter().copied().map(f32::from).collect())
            }
            DataType::Float32 => Self::Float32(numbers(array)),
            DataType::Float64 => Self::Float64(numbers(array)),
            DataType::Date64 => Self::DaysAsMilliseconds(numbers(array)),
            DataType::Utf8 => Self::Text(array.as_string()),
            DataType::LargeUtf8 => Self::LargeText(array.as_string()),
            DataType::Utf8View => Self::TextViews(array.as_string_view()),
            DataType::Binary => Self::Bytes(array.as_binary()),
            DataType::LargeBinary => Self::LargeBytes(array.as_binary()),
            DataType::BinaryView => Self::ByteViews(array.as_binary_view()),
            DataType::FixedSizeBinary(_) => Self::FixedBytes(array.as_fixed_size_binary()),
            DataType::List(_) => Self::List(array.as_list::<i32>().value_offsets()),
            DataType::LargeList(_) => Self::LargeList(array.as_list::<i64>().value_offsets()),
            DataType::FixedSizeList(_, size) => Self::FixedList(*size as usize),
            DataType::Map(..) => Self::List(array.as_map().value_offsets()),
            _ => Self::None,
        }
    }

    #[inline(always)]
    fn get(&self, at: usize) -> Stored<&[u8]> {
        match self {
            Self::Bool(values) => Stored::Bool(values.value(at)),
            Self::Int8(values) => Stored::integer(values[at]),
            Self::Int16(values) => Stored::integer(values[at]),
            Self::Int32(values) => Stored::integer(values[at]),
            Self::Int64(values) => Stored::integer(values[at]),
            Self::Int128(values) => Stored::Integer(values[at]),
            Self::Int256(values) => {
                values[at].to_i128().map_or(Stored::Bytes(values[at].to_byte_slice()), Stored::Integer)
            }
            Self::UInt8(values) => Stored::integer(values[at]),
            Self::UInt16(values) => Stored::integer(values[at]),
            Self::UInt32(values) => Stored::integer(values[at]),
            Self::UInt64(values) => Stored::integer(values[at]),
            Self::Float32(values) => Stored::Float32(values[at]),
            Self::Float64(values) => Stored::Float64(values[at]),
            Self::DaysAsMilliseconds(values) => Stored::integer(values[at].div_euclid(MILLISECONDS_PER_DAY)),
            Self::Text(values) => Stored::Bytes(values.value(at).as_bytes()),
            Self::LargeText(values) => Stored::Bytes(values.value(at).as_bytes()),
            Self::TextViews(values) => Stored::Bytes(values.value(at).as_bytes()),
            Self::Bytes(values) => Stored::Bytes(values.value(at)),
            Self::LargeBytes(values) => Stored::Bytes(values.value(at)),
            Self::ByteViews(values) => Stored::Bytes(values.value(at)),
            Self::FixedBytes(values) => Stored::Bytes(values.value(at)),
            Self::None | Self::List(_) | Self::LargeList(_) | Self::FixedList(_) => {
                unreachable!("the column is not nested")
            }
        }
    }
}

fn numbers<N: ArrowNativeType>(array: &dyn Array) -> ScalarBuffer<N> {
    let data = array.to_data();
    ScalarBuffer::new(data.buffers()[0].clone(), data.offset(), data.len())
}

/// A value as it is stored.
#[derive(Clone, Copy)]
pub(super) enum Stored<B> {
    Bool(bool),
    Integer(i128),
    Float32(f32),
    Float64(f64),
    Bytes(B),
}

impl<B> Stored<B> {
    /// Converts an integer of any width.
    fn integer(value: impl Into<i128>) -> Self {
        Self::Integer(value.into())
    }
}
