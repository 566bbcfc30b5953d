//! Converts the keys of JavaScript.

use hollowcast::Part;
use hollowcast::internal::wire::KeyKind;
use hollowcast::schema::{Logical, Schema, TypeIndex};
use hollowcast::state::{IndexValue, IntervalIndex, KeyBytes, Table};
use napi::bindgen_prelude::{Array, Buffer, JsObjectValue};
use napi::{Env, Unknown, ValueType};
use smallvec::SmallVec;

use crate::Addon;
use crate::exports::Arguments;
use crate::failure::{Failure, Result};
use crate::values::{argument, as_a, as_integer, create, is_well_formed};

/// More values than any index has fields. The library then explains what it expects.
const TOO_MANY_VALUES: u32 = 100;

/// The array into which `shareKey` of `lib/addon.js` writes a short ASCII text, in the form of a stored key. Reading
/// such a text through `napi` would make a lookup a tenth slower, because it measures and allocates each string.
pub(crate) struct SharedKey(pub(crate) Buffer);

impl SharedKey {
    /// For any other key, the length does not fit into the array.
    #[inline(always)]
    fn get(&self) -> Option<&[u8]> {
        self.0.get(..size_of::<u32>() + usize::from(*self.0.first()?))
    }
}

/// Passes the bytes of a key to `look_up`. The key is one value, or an array with a value for each field, and has
/// gone through `shareKey`.
#[inline(always)]
pub(crate) fn find<R>(
    addon: &Addon,
    schema: &Schema,
    table: &Table,
    key: Unknown<'_>,
    look_up: impl FnOnce(&[u8]) -> Option<R>,
) -> Result<Option<R>> {
    let kinds = table.keys().kinds();
    let (number, mut written);
    // The most common keys need no buffer.
    let bytes = if let ([KeyKind::Text], Some(shared)) = (kinds, addon.shared_key.get()) {
        shared
    } else if let [KeyKind::Int64] = kinds
        && let Some(Ok(integer)) = as_integer(key).map(i64::try_from)
    {
        number = integer.to_le_bytes();
        &number[..]
    } else {
        written = KeyBytes::default();
        if write_key(schema, table, key, &mut written)? { written.as_ref() } else { &[] }
    };
    let found = look_up(bytes);
    // A table has no rows of other parts, so only a miss needs the check.
    if found.is_none() {
        table.check_key(bytes).map_err(|foreign| Failure::new("FOREIGN_KEY", foreign))?;
    }
    Ok(found)
}

/// Returns which of `count` partitions has a key.
pub(crate) fn part_of(schema: &Schema, table: &Table, key: Unknown<'_>, count: u32) -> Result<Part> {
    Part::new(0, count)?;
    let mut bytes = KeyBytes::default();
    let is_possible = write_key(schema, table, key, &mut bytes)?;
    Ok(table.part_of(if is_possible { bytes.as_ref() } else { &[] }, count))
}

/// Runs [`write()`] on each field of a key.
#[inline(always)]
fn write_key(schema: &Schema, table: &Table, key: Unknown<'_>, bytes: &mut KeyBytes) -> Result<bool> {
    let kinds = table.keys().kinds();
    let alone = if let [only] = kinds { write(schema, *only, key, bytes) } else { Err(Misfit::Type) };
    let fields =
        || as_a(key).filter(|fields: &Array<'_>| !kinds.is_empty() && fields.len() as usize == kinds.len());
    alone.or_else(|misfit| {
        let fields = fields().ok_or_else(|| misfit.failure(schema, table))?;
        (0..).zip(kinds).try_fold(true, |is_possible, (at, kind)| {
            let written = write(schema, *kind, fields.get_element(at)?, bytes);
            written.map(|fits| is_possible && fits).map_err(|misfit| misfit.failure(schema, table))
        })
    })
}

#[derive(Clone, Copy)]
enum Misfit {
    Type,
    /// A number that may have been rounded, and would then find another record.
    Unsafe,
}

/// Appends the value of a key field. Returns false if the value has the right type, but no record can have it.
#[inline(always)]
fn write(
    schema: &Schema,
    kind: KeyKind,
    value: Unknown<'_>,
    bytes: &mut KeyBytes,
) -> std::result::Result<bool, Misfit> {
    let mut write_sized = |content: &[u8]| {
        bytes.push(&(content.len() as u32).to_le_bytes());
        bytes.push(content);
        true
    };
    let (width, is_signed) = match kind {
        KeyKind::Text => {
            let text: String = as_a(value).ok_or(Misfit::Type)?;
            return Ok(write_sized(text.as_bytes()) && is_well_formed(value, &text));
        }
        KeyKind::Data => return as_a::<&[u8]>(value).map(write_sized).ok_or(Misfit::Type),
        KeyKind::Bool => {
            bytes.push(&[as_a::<bool>(value).ok_or(Misfit::Type)?.into()]);
            return Ok(true);
        }
        KeyKind::Enum(index) => {
            let names = &schema.enumeration(index).enumerants;
            match as_a(value).map(|name: String| names.iter().position(|known| *known == name)) {
                Some(number) => {
                    return Ok(number.map(|number| bytes.push(&(number as u16).to_le_bytes())).is_some());
                }
                None => (2, false),
            }
        }
        KeyKind::Int8 => (1, true),
        KeyKind::Int16 => (2, true),
        KeyKind::Int32 => (4, true),
        KeyKind::Int64 => (8, true),
        KeyKind::UInt8 => (1, false),
        KeyKind::UInt16 => (2, false),
        KeyKind::UInt32 => (4, false),
        KeyKind::UInt64 => (8, false),
    };
    let count = 1_i128 << (8 * width);
    let range = if is_signed { -count / 2..count / 2 } else { 0..count };
    let Some(number) = as_integer(value) else {
        let number: f64 = as_a(value).ok_or(Misfit::Type)?;
        let is_unsafe = number.fract() == 0.0 && (range.start..=range.end).contains(&(number as i128));
        return if is_unsafe { Err(Misfit::Unsafe) } else { Ok(false) };
    };
    bytes.push(&number.to_le_bytes()[..width]);
    Ok(range.contains(&number))
}

impl Misfit {
    #[cold]
    fn failure(self, schema: &Schema, table: &Table) -> Failure {
        let name = table.name();
        let fields = schema.find_type(name).map_or_default(|index| key_fields(schema, index));
        Failure::wrong_type(match (self, &fields[..]) {
            (Self::Unsafe, _) => format!("a key of {name} is beyond the safe integers; pass it as a bigint"),
            (_, []) => format!("{name} has no key; iterate over its records, or declare an index"),
            (_, [only]) => format!("a key of {name} must be a value of the field {only}"),
            (_, all) => {
                format!("a key of {name} must be an array with values of the fields {}", all.join(", "))
            }
        })
    }
}

/// Lists the fields of a key as `id (Int64)`.
fn key_fields(schema: &Schema, index: TypeIndex) -> Vec<String> {
    let record = schema.record_type(index);
    let types = record.key.iter().filter_map(|path| schema.field(record.structure, path).value_type());
    let fields = schema.key_names(index).into_iter().zip(types);
    fields.map(|(name, value_type)| format!("{name} ({})", schema.type_name(value_type))).collect()
}

/// Returns the stored spelling of an address or a network. Any other value stays as it is.
pub(crate) fn spell_address<'c>(
    _: &Addon,
    env: &'c Env,
    [value, is_network, ..]: Arguments<'c>,
) -> Result<Unknown<'c>> {
    let label = if argument(is_network)? { Logical::Network } else { Logical::Ip };
    let Some(text) = as_a::<String>(value) else { return Ok(value) };
    match label.normalized(&text) {
        Ok(spelling) if spelling != text => create(env, &*spelling),
        _ => Ok(value),
    }
}

/// The values of a search in an index.
pub(crate) struct Searched(SmallVec<Owned, 2>);

pub(crate) type Values<'v> = SmallVec<IndexValue<'v>, 2>;

enum Owned {
    Plain(IndexValue<'static>),
    Text(String),
    Data(Vec<u8>),
}

impl Searched {
    /// Reads one value, or an array of values.
    pub(crate) fn new(key: Unknown<'_>) -> Result<Self> {
        let Some(array) = as_a::<Array<'_>>(key) else { return Ok(Self(SmallVec::from([Owned::new(key)?]))) };
        let values = (0..array.len().min(TOO_MANY_VALUES)).map(|at| Owned::new(array.get_element(at)?));
        values.collect::<Result<_>>().map(Self)
    }

    /// Returns what an index of intervals takes: the values of the fields that must be equal, and the point.
    pub(crate) fn point(&self, index: &IntervalIndex) -> Result<(Values<'_>, IndexValue<'_>)> {
        let (name, mut equal) = (index.definition().name(), self.values());
        let missing = || Failure::new("INVALID", format!("index {name}: expected a value, found none"));
        let point = equal.pop().ok_or_else(missing)?;
        Ok((equal, point))
    }

    pub(crate) fn values(&self) -> Values<'_> {
        let values = self.0.iter().map(|value| match value {
            Owned::Plain(value) => *value,
            Owned::Text(text) => IndexValue::Text(text),
            Owned::Data(data) => IndexValue::Data(data),
        });
        values.collect()
    }
}

impl Owned {
    fn new(value: Unknown<'_>) -> Result<Self> {
        let owned = match value.get_type()? {
            ValueType::Number | ValueType::BigInt => as_integer(value)
                .map(IndexValue::Int)
                .or_else(|| as_a(value).map(IndexValue::Float))
                .map(Self::Plain),
            ValueType::Boolean => Some(Self::Plain(IndexValue::Bool(argument(value)?))),
            ValueType::Null => Some(Self::Plain(IndexValue::Null)),
            ValueType::String => Some(Self::Text(argument(value)?)),
            _ => as_a(value).map(|data: &[u8]| Self::Data(data.to_vec())),
        };
        if let Some(Self::Text(text)) = &owned
            && !is_well_formed(value, text)
        {
            return Err(Failure::wrong_type(
                "a string to search for has half of a surrogate pair; cut strings only between characters",
            ));
        }
        owned.ok_or_else(|| {
            Failure::wrong_type(
                "a value to search for must be a string, number, bigint, boolean, Uint8Array or null",
            )
        })
    }
}
