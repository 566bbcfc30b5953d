//! Collects the values and levels of a column.

use std::str::FromStr;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hollowcast::schema::Type;
use parquet::basic::{LogicalType, Type as PhysicalType};
use parquet::data_type::{
    BoolType, ByteArray, ByteArrayType, DataType, DoubleType, FloatType, Int32Type, Int64Type,
};
use parquet::errors::Result;
use parquet::file::writer::SerializedColumnWriter;

use super::node::Levels;
use crate::export::json;
use crate::ingest::json_lines::Value;

/// A column of some records.
#[derive(Clone)]
pub(super) struct Column {
    values: Values,
    definitions: Vec<i16>,
    repetitions: Vec<i16>,
}

#[derive(Clone)]
enum Values {
    Bool(Vec<bool>),
    Int32(Vec<i32>),
    Int64(Vec<i64>),
    Float32(Vec<f32>),
    Float64(Vec<f64>),
    Text(Vec<ByteArray>),
    Data(Vec<ByteArray>),
}

impl Column {
    /// Returns an empty column for values of a type, and its types in Parquet.
    pub(super) fn new(value_type: &Type) -> (Self, PhysicalType, Option<LogicalType>) {
        let integer = |bits, is_signed| match (bits, Some(LogicalType::integer(bits, is_signed))) {
            (64, logical) => (Values::Int64(Vec::new()), PhysicalType::INT64, logical),
            (_, logical) => (Values::Int32(Vec::new()), PhysicalType::INT32, logical),
        };
        let text = |logical| (Values::Text(Vec::new()), PhysicalType::BYTE_ARRAY, Some(logical));
        let (values, physical, logical) = match value_type {
            Type::Void | Type::Bool => (Values::Bool(Vec::new()), PhysicalType::BOOLEAN, None),
            Type::Int8 | Type::UInt8 => integer(8, *value_type == Type::Int8),
            Type::Int16 | Type::UInt16 => integer(16, *value_type == Type::Int16),
            Type::Int32 | Type::UInt32 => integer(32, *value_type == Type::Int32),
            Type::Int64 | Type::UInt64 => integer(64, *value_type == Type::Int64),
            Type::Float32 => (Values::Float32(Vec::new()), PhysicalType::FLOAT, None),
            Type::Float64 => (Values::Float64(Vec::new()), PhysicalType::DOUBLE, None),
            Type::Data => (Values::Data(Vec::new()), PhysicalType::BYTE_ARRAY, None),
            Type::Text | Type::Enum(_) => text(LogicalType::String),
            Type::Struct(_) | Type::List(_) => text(LogicalType::Json),
        };
        (Self { values, definitions: Vec::new(), repetitions: Vec::new() }, physical, logical)
    }

    /// Adds a value of the column's type, or null. Unsigned integers are stored as signed ones with the same bits.
    pub(super) fn add(&mut self, value: Value<'_>, levels: Levels) {
        self.definitions.push(levels.definition);
        self.repetitions.push(levels.repetition);
        let text = match value {
            Value::Null => return,
            Value::Text(text) => text,
            Value::Number(number) => number.text(),
            other => &json(other),
        };
        match &mut self.values {
            Values::Bool(values) => values.push(parse(text)),
            Values::Int32(values) => values.push(parse::<i64>(text) as i32),
            Values::Int64(values) => values.push(parse::<i128>(text) as i64),
            Values::Float32(values) => values.push(parse(text)),
            Values::Float64(values) => values.push(parse(text)),
            Values::Text(values) => values.push(text.into()),
            Values::Data(values) => values.push(STANDARD.decode(text).expect("data is base64").into()),
        }
    }

    pub(super) fn write(&self, writer: &mut SerializedColumnWriter<'_>) -> Result<()> {
        match &self.values {
            Values::Bool(values) => self.write_as::<BoolType>(values, writer),
            Values::Int32(values) => self.write_as::<Int32Type>(values, writer),
            Values::Int64(values) => self.write_as::<Int64Type>(values, writer),
            Values::Float32(values) => self.write_as::<FloatType>(values, writer),
            Values::Float64(values) => self.write_as::<DoubleType>(values, writer),
            Values::Text(values) | Values::Data(values) => self.write_as::<ByteArrayType>(values, writer),
        }
    }

    fn write_as<T: DataType>(&self, values: &[T::T], writer: &mut SerializedColumnWriter<'_>) -> Result<()> {
        writer.typed::<T>().write_batch(values, Some(&self.definitions), Some(&self.repetitions)).map(drop)
    }
}

fn parse<T: FromStr<Err: std::fmt::Debug>>(text: &str) -> T {
    text.parse().expect("a printed value has the type of its field")
}
