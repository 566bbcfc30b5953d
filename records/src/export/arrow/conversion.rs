//! Converts the stored values of a labelled field to those of its type in Arrow.

use arrow_buffer::{MutableBuffer, i256};
use arrow_schema::DataType;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hollowcast::Result;
use hollowcast::internal::wire::ListReader;
use hollowcast::schema::{Logical, TimeUnit, Type};

use super::{Receiver, unfit};

/// The most digits of a decimal of 128 bits.
const SHORT_DIGITS: u8 = 38;

/// The way from a stored value to a value of a fixed width.
pub(super) struct Conversion {
    /// The label of the field, with the unit of the column.
    label: Logical,
    stored: Type,
    /// In bytes.
    width: usize,
    /// Whether the column has microseconds, although the label has nanoseconds.
    drops_nanoseconds: bool,
}

impl Conversion {
    /// Returns the conversion for a label, and the type of its column. `None` if the values need none.
    pub(super) fn new(label: &Logical, stored: &Type, receiver: Receiver<'_>) -> Option<(Self, DataType)> {
        let drops_nanoseconds = matches!(receiver, Receiver::Parquet(wide) if wide.iter().any(|known| std::ptr::eq(*known, label)));
        let mut label = label.clone();
        if let (Logical::Timestamp { unit, .. } | Logical::Time(unit), Receiver::Parquet(_)) =
            (&mut label, receiver)
        {
            *unit = (*unit).max(TimeUnit::Millisecond);
        }
        let data_type = match label {
            Logical::Timestamp { unit, ref zone } => {
                let unit = if drops_nanoseconds { TimeUnit::Microsecond } else { unit };
                DataType::Timestamp(arrow_unit(unit), zone.as_deref().map(Into::into))
            }
            Logical::Date => DataType::Date32,
            Logical::Time(unit) if unit <= TimeUnit::Millisecond => DataType::Time32(arrow_unit(unit)),
            Logical::Time(unit) => DataType::Time64(arrow_unit(unit)),
            Logical::Duration(unit) => DataType::Duration(arrow_unit(unit)),
            Logical::Decimal { precision: precision @ ..=SHORT_DIGITS, scale } => {
                DataType::Decimal128(precision, scale as i8)
            }
            Logical::Decimal { precision, scale } => DataType::Decimal256(precision, scale as i8),
            Logical::Uuid => DataType::FixedSizeBinary(16),
            Logical::Bytes(Some(length @ 1..)) => DataType::FixedSizeBinary(length.try_into().ok()?),
            Logical::Int(8) => DataType::Int8,
            Logical::Int(16) => DataType::Int16,
            Logical::Int(32) => DataType::Int32,
            Logical::Int(_) => DataType::Int64,
            Logical::UInt(8) => DataType::UInt8,
            Logical::UInt(16) => DataType::UInt16,
            Logical::UInt(32) => DataType::UInt32,
            Logical::UInt(_) => DataType::UInt64,
            Logical::Float(..=32) => DataType::Float32,
            _ => return None,
        };
        let width = match data_type {
            DataType::FixedSizeBinary(length) => length as usize,
            _ => data_type.primitive_width()?,
        };
        Some((Self { label, stored: stored.clone(), width, drops_nanoseconds }, data_type))
    }

    pub(super) fn push_null(&self, out: &mut MutableBuffer) {
        out.extend_zeros(self.width);
    }

    /// Appends the value of a number field.
    #[inline]
    pub(super) fn push_bits(&self, bits: u64, out: &mut MutableBuffer) -> Result<()> {
        let float = f64::from_bits(bits);
        let count = match (&self.stored, &self.label) {
            (Type::Float64, Logical::Float(_)) => {
                out.push(narrowed(float));
                return Ok(());
            }
            // Its shortest decimal has other digits than a large whole number.
            (Type::Float64, Logical::Decimal { scale: 0, .. }) if float.fract() == 0.0 => {
                return self.push_bytes(format!("{float:.0}").as_bytes(), out);
            }
            (Type::Float64, _) if self.width > 16 => {
                return self.push_bytes(float.to_string().as_bytes(), out);
            }
            (Type::Float64, label) => label.count_of_float(float).map_err(unfit)?,
            (Type::UInt64, _) => bits.into(),
            _ => (bits as i64).into(),
        };
        self.push_count(count, out)
    }

    /// Appends the value of a field of text or data.
    #[inline]
    pub(super) fn push_list(&self, list: ListReader<'_>, out: &mut MutableBuffer) -> Result<()> {
        self.push_bytes(if self.stored == Type::Data { list.data()? } else { list.text_bytes()? }, out)
    }

    #[inline]
    fn push_bytes(&self, bytes: &[u8], out: &mut MutableBuffer) -> Result<()> {
        let text = || str::from_utf8(bytes).map_err(unfit);
        match self.label {
            Logical::Bytes(_) => {
                let decoded =
                    (self.stored == Type::Text).then(|| STANDARD.decode(bytes)).transpose().map_err(unfit)?;
                let bytes = decoded.as_deref().unwrap_or(bytes);
                if bytes.len() != self.width {
                    return Err(unfit(format!("expected {} bytes, found {}", self.width, bytes.len())));
                }
                out.extend_from_slice(bytes);
            }
            Logical::Uuid => out.extend_from_slice(&self.label.count(text()?).map_err(unfit)?.to_be_bytes()),
            Logical::Decimal { .. } if self.width > 16 => {
                let digits = self.label.normalized(text()?).map_err(unfit)?.replace('.', "");
                out.push(i256::from_string(&digits).ok_or_else(|| self.out_of_range(&digits))?);
            }
            _ if self.drops_nanoseconds => {
                let count = self.label.count(text()?).map_err(unfit)?.div_euclid(1000);
                out.push(
                    i64::try_from(count)
                        .map_err(|_| unfit("a time is too far from 1970 for 64 bits of microseconds"))?,
                );
            }
            _ => self.push_count(self.label.count(text()?).map_err(unfit)?, out)?,
        }
        Ok(())
    }

    #[inline]
    fn push_count(&self, count: i128, out: &mut MutableBuffer) -> Result<()> {
        let beyond = |shift: usize| self.width < 16 && count >> shift != count.min(0).signum();
        let is_too_large = match self.label {
            Logical::UInt(_) => count < 0 || beyond(8 * self.width),
            _ => beyond(8 * self.width - 1),
        };
        match self.width {
            _ if is_too_large => {
                let mut text = String::new();
                return Err(self
                    .out_of_range(&self.label.spell(count, &mut text).map_or(count.to_string(), |()| text)));
            }
            1 => out.push(count as u8),
            2 => out.push(count as u16),
            4 => out.push(count as u32),
            8 => out.push(count as u64),
            16 => out.push(count),
            _ => out.push(i256::from_i128(count)),
        }
        Ok(())
    }

    fn out_of_range(&self, value: &str) -> hollowcast::Error {
        unfit(format!("{value} is out of the range of {}", self.label))
    }
}

/// Returns the float that was widened through its shortest decimal.
#[inline]
fn narrowed(value: f64) -> f32 {
    // Halfway between two floats, only the digits tell which is meant.
    const DROPPED_BITS: u32 = f64::MANTISSA_DIGITS - f32::MANTISSA_DIGITS;
    let is_halfway = value.to_bits().trailing_zeros() == DROPPED_BITS - 1;
    is_halfway.then(|| value.to_string().parse().ok()).flatten().unwrap_or(value as f32)
}

fn arrow_unit(unit: TimeUnit) -> arrow_schema::TimeUnit {
    match unit {
        TimeUnit::Second => arrow_schema::TimeUnit::Second,
        TimeUnit::Millisecond => arrow_schema::TimeUnit::Millisecond,
        TimeUnit::Microsecond => arrow_schema::TimeUnit::Microsecond,
        TimeUnit::Nanosecond => arrow_schema::TimeUnit::Nanosecond,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_float_is_not_rounded_twice() {
        for float in [7.038_531e-26_f32, 0.1, f32::MAX, -0.0, f32::INFINITY] {
            assert_eq!(narrowed(float.to_string().parse().unwrap()).to_bits(), float.to_bits());
        }
    }
}
