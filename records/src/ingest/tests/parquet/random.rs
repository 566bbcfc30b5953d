//! Tables with random nested schemas return with their types and values.

use arrow_array::{BinaryArray, BooleanArray, StringArray, make_array};
use arrow_buffer::{Buffer, NullBuffer, i256};
use arrow_data::ArrayData;
use arrow_schema::{DataType, Field, TimeUnit};
use proptest::prelude::Rng;
use proptest::test_runner::{RngAlgorithm, TestRng};

use super::*;

const SEEDS: u8 = 30;

struct Tables {
    random: TestRng,
    /// Whether lists may contain null, and whether one does.
    allows_gaps: bool,
    has_gap: bool,
}

impl Tables {
    fn below(&mut self, end: usize) -> usize {
        self.random.next_u32() as usize % end
    }

    /// Returns a number of any length up to `bits`, with any sign.
    fn number(&mut self, bits: usize) -> i128 {
        let wide = i128::from(self.random.next_u64()) << 64 | i128::from(self.random.next_u64());
        wide >> (128 - if self.below(2) == 0 { bits } else { 1 + self.below(bits) })
    }

    fn nulls(&mut self, rows: usize, is_nullable: bool) -> Option<NullBuffer> {
        let share = [0, 1, 1, 4][self.below(4)];
        is_nullable.then(|| (0..rows).map(|_| self.below(4) >= share).collect())
    }

    fn array(&mut self, rows: usize, depth: usize, is_nullable: bool) -> ArrayData {
        let nulls = self.nulls(rows, is_nullable);
        let field = |name: &str, array: &ArrayData, is_nullable| {
            Field::new(name, array.data_type().clone(), is_nullable)
        };
        let array = match if depth == 0 { 9 } else { self.below(6) } {
            0 => {
                let members: Vec<_> =
                    (0..=self.below(3)).map(|_| self.array(rows, depth - 1, true)).collect();
                let fields =
                    members.iter().zip(["a", "B b", "é"]).map(|(member, name)| field(name, member, true));
                ArrayData::builder(DataType::Struct(fields.collect())).child_data(members)
            }
            choice @ (1 | 2) => {
                let mut ends = vec![0];
                for row in 0..rows {
                    let is_null = nulls.as_ref().is_some_and(|nulls| nulls.is_null(row));
                    ends.push(ends[row] + if is_null { 0 } else { self.below(4) as i32 });
                }
                let count = ends[rows] as usize;
                let mut elements = self.array(count, depth - 1, choice == 2 || self.allows_gaps);
                let data_type = if choice == 1 {
                    self.has_gap |= elements.null_count() > 0;
                    DataType::List(field("item", &elements, true).into())
                } else {
                    let keys = self.array(count, 0, false);
                    let entry = DataType::Struct(
                        vec![field("key", &keys, false), field("value", &elements, true)].into(),
                    );
                    elements = ArrayData::builder(entry)
                        .len(count)
                        .child_data(vec![keys, elements])
                        .build()
                        .unwrap();
                    DataType::Map(field("entries", &elements, false).into(), false)
                };
                ArrayData::builder(data_type).add_buffer(Buffer::from_vec(ends)).child_data(vec![elements])
            }
            _ => self.scalars(rows).into_builder(),
        };
        array.len(rows).nulls(nulls).build().unwrap()
    }

    fn scalars(&mut self, rows: usize) -> ArrayData {
        let (unit, digits) =
            [(TimeUnit::Millisecond, 3), (TimeUnit::Microsecond, 6), (TimeUnit::Nanosecond, 9)]
                [self.below(3)];
        let zone = [None, Some("UTC"), Some("Asia/Tokyo"), Some("-03:30")][self.below(4)];
        let precision = 1 + self.below(38) as u8;
        let scale = if self.below(3) == 0 { 0 } else { self.below(usize::from(precision) + 1) as i8 };
        let mut texts = (0..rows)
            .map(|_| ["", "7", "NaN", "tea", "a \"long\" text\nwith ü"][self.below(5)])
            .collect::<Vec<_>>()
            .into_iter();
        let data_type = match self.below(20) {
            0 => return StringArray::from_iter_values(texts).into(),
            1 => {
                return BinaryArray::from_iter_values(texts.map(|text| [text.as_bytes(), &[0xff]].concat()))
                    .into();
            }
            2 => {
                return (0..rows)
                    .map(|_| texts.next().map(|text| text.len() == 3))
                    .collect::<BooleanArray>()
                    .into();
            }
            3 => DataType::FixedSizeBinary(5),
            4..=7 => {
                use DataType::{Int8, Int16, Int32, Int64, UInt8, UInt16, UInt32, UInt64};
                [Int8, Int16, Int32, Int64, UInt8, UInt16, UInt32, UInt64][self.below(8)].clone()
            }
            8 => DataType::Float32,
            9 => DataType::Float64,
            10 => DataType::Date32,
            11 if digits == 3 => DataType::Time32(unit),
            11 => DataType::Time64(unit),
            12 | 13 => DataType::Timestamp(unit, zone.map(Into::into)),
            14 => DataType::Duration(unit),
            15 => DataType::Decimal256(38 + precision, scale),
            _ => DataType::Decimal128(precision, scale),
        };
        let (width, is_short) = (data_type.primitive_width().unwrap_or(5), self.below(2) == 0);
        let mut bytes = Vec::new();
        for _ in 0..rows {
            let bits = self.number(8 * width.min(16));
            let decimal = if is_short { bits % 1000 } else { bits } % 10_i128.pow(precision.into());
            let value = i256::from_i128(match data_type {
                DataType::Float32 if f32::from_bits(bits as u32).is_nan() => f32::NAN.to_bits().into(),
                DataType::Float64 if f64::from_bits(bits as u64).is_nan() => f64::NAN.to_bits().into(),
                DataType::Date32 => bits % 4_000_000,
                DataType::Time32(_) | DataType::Time64(_) => bits.rem_euclid(86_400 * 10_i128.pow(digits)),
                DataType::Timestamp(..) => bits % (400_000_000_000 * 10_i128.pow(digits)),
                DataType::Decimal128(..) | DataType::Decimal256(..) => decimal,
                _ => bits,
            });
            let value =
                if width == 32 && !is_short { value * i256::from_i128(10_i128.pow(37)) } else { value };
            bytes.extend_from_slice(&value.to_le_bytes()[..width]);
        }
        ArrayData::builder(data_type).len(rows).add_buffer(Buffer::from_slice_ref(bytes)).build().unwrap()
    }
}

#[tokio::test]
async fn random_tables_return_with_their_types_and_values() {
    let mut refused = 0;
    for seed in 0..SEEDS {
        let random = TestRng::from_seed(RngAlgorithm::ChaCha, &[seed; 32]);
        let mut tables = Tables { random, allows_gaps: seed % 6 == 0, has_gap: false };
        let rows = 1 + tables.below(12);
        let columns = ["v", "w", "x", "y", "z"].map(|name| (name, make_array(tables.array(rows, 3, true))));
        let properties =
            WriterProperties::builder().set_coerce_types(true).set_dictionary_enabled(seed % 2 == 0);
        let file = file_with(&table(columns.into()), properties.set_max_row_group_row_count(Some(5)).build());
        let items = Items::new();
        if let Err(error) = items.publish(&[&file], InputOptions::default()).await {
            assert!(
                tables.has_gap && error.to_string().contains("found null in a list"),
                "seed {seed}: {error}"
            );
            refused += 1;
            continue;
        }
        let export = items.export(true).await.unwrap_or_else(|error| panic!("seed {seed}: {error}"));
        let (found, expected) = (read(&export), read(&file));
        assert_eq!(found.schema().fields(), expected.schema().fields(), "seed {seed}");
        for (at, (found, expected)) in found.columns().iter().zip(expected.columns()).enumerate() {
            assert!(found == expected, "seed {seed}, column {at} of the type {}", expected.data_type());
        }
        assert!(!items.publish(&[&export], InputOptions::default()).await.unwrap(), "seed {seed}");
    }
    assert!(refused > 0);
}
