//! Converts the keys of JavaScript.

use hollowcast::Part;
use hollowcast::internal::wire::KeyKind;
use hollowcast::schema::{Logical, Schema, TypeIndex};
use hollowcast::state::{IndexValue, IntervalIndex, KeyBytes, Table};

use crate::Addon;
use crate::failure::{Failure, Result};
use crate::node_api::{Arguments, Env, Value};

/// More values than any index has fields. The library then explains what it expects.
const TOO_MANY_VALUES: u32 = 100;

/// Passes the bytes of a key to `look_up`. The key is one value, or an array with a value for each field.
#[inline(always)]
pub(crate) fn find<'c, R>(
    env: Env<'c>,
    schema: &Schema,
    table: &Table,
    key: Value<'c>,
    look_up: impl FnOnce(&[u8]) -> Option<R>,
) -> Result<Option<R>> {
    // The most common key needs no buffer.
    if let [KeyKind::Int64] = table.keys().kinds()
        && let Some(number) = env.as_safe_integer(key)
    {
        return get(table, &number.to_le_bytes(), look_up);
    }
    let mut bytes = KeyBytes::default();
    let is_possible = write_key(env, schema, table, key, &mut bytes)?;
    get(table, if is_possible { bytes.as_ref() } else { &[] }, look_up)
}

/// A table has no rows of other parts, so only a miss needs the check.
#[inline(always)]
fn get<R>(table: &Table, key: &[u8], look_up: impl FnOnce(&[u8]) -> Option<R>) -> Result<Option<R>> {
    let found = look_up(key);
    if found.is_none() {
        table.check_key(key).map_err(|foreign| Failure::new("FOREIGN_KEY", foreign))?;
    }
    Ok(found)
}

/// Returns which of `count` partitions has a key.
pub(crate) fn part_of<'c>(
    env: Env<'c>,
    schema: &Schema,
    table: &Table,
    key: Value<'c>,
    count: u32,
) -> Result<Part> {
    Part::new(0, count)?;
    let mut bytes = KeyBytes::default();
    let is_possible = write_key(env, schema, table, key, &mut bytes)?;
    Ok(table.part_of(if is_possible { bytes.as_ref() } else { &[] }, count))
}

/// Runs [`write()`] on each field of a key.
#[inline(always)]
fn write_key<'c>(
    env: Env<'c>,
    schema: &Schema,
    table: &Table,
    key: Value<'c>,
    bytes: &mut KeyBytes,
) -> Result<bool> {
    let kinds = table.keys().kinds();
    let alone = if let [only] = kinds { write(env, schema, *only, key, bytes) } else { Err(Misfit::Type) };
    match alone {
        Ok(is_possible) => Ok(is_possible),
        Err(_) if !kinds.is_empty() && env.array_length(key) == Some(kinds.len() as u32) => {
            (0..).zip(kinds).try_fold(true, |is_possible, (at, kind)| {
                let written = write(env, schema, *kind, env.element(key, at)?, bytes);
                written.map(|fits| is_possible && fits).map_err(|misfit| misfit.failure(schema, table))
            })
        }
        Err(misfit) => Err(misfit.failure(schema, table)),
    }
}

#[derive(Clone, Copy)]
enum Misfit {
    Type,
    /// A number that may have been rounded, and would then find another record.
    Unsafe,
}

/// Appends the value of a key field. Returns false if the value has the right type, but no record can have it.
#[inline(always)]
fn write<'c>(
    env: Env<'c>,
    schema: &Schema,
    kind: KeyKind,
    value: Value<'c>,
    bytes: &mut KeyBytes,
) -> std::result::Result<bool, Misfit> {
    let mut write_sized = |content: &[u8]| {
        bytes.push(&(content.len() as u32).to_le_bytes());
        bytes.push(content);
        true
    };
    let (width, is_signed) = match kind {
        KeyKind::Text => {
            let write_text = |text: &[u8]| write_sized(text) && env.is_well_formed(value, text);
            return env.with_utf8(value, write_text).ok_or(Misfit::Type);
        }
        KeyKind::Data => return env.as_bytes(value).map(|data| write_sized(&data)).ok_or(Misfit::Type),
        KeyKind::Bool => {
            bytes.push(&[env.as_boolean(value).ok_or(Misfit::Type)?.into()]);
            return Ok(true);
        }
        KeyKind::Enum(index) => {
            let names = &schema.enumeration(index).enumerants;
            match env.with_utf8(value, |name| names.iter().position(|known| known.as_bytes() == name)) {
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
    let Some(number) = integer(env, value) else {
        let number = env.as_number(value).ok_or(Misfit::Type)?;
        let is_unsafe = number.fract() == 0.0 && (range.start..=range.end).contains(&(number as i128));
        return if is_unsafe { Err(Misfit::Unsafe) } else { Ok(false) };
    };
    bytes.push(&number.to_le_bytes()[..width]);
    Ok(range.contains(&number))
}

#[inline(always)]
fn integer<'c>(env: Env<'c>, value: Value<'c>) -> Option<i128> {
    env.as_safe_integer(value).map(i128::from).or_else(|| env.as_bigint(value))
}

impl Misfit {
    #[cold]
    fn failure(self, schema: &Schema, table: &Table) -> Failure {
        let name = table.name();
        let fields = schema.find_type(name).map(|index| key_fields(schema, index)).unwrap_or_default();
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
    env: Env<'c>,
    [value, is_network, ..]: Arguments<'c>,
) -> Result<Value<'c>> {
    let label = if env.as_boolean(is_network) == Some(true) { Logical::Network } else { Logical::Ip };
    let Some(text) = env.as_string(value) else { return Ok(value) };
    match label.normalized(&text) {
        Ok(spelling) if spelling != text => env.string(&spelling),
        _ => Ok(value),
    }
}

/// The values of a search in an index.
pub(crate) struct Searched(Vec<Owned>);

enum Owned {
    Plain(IndexValue<'static>),
    Text(String),
    Data(Vec<u8>),
}

impl Searched {
    /// Reads one value, or an array of values.
    pub(crate) fn new<'c>(env: Env<'c>, key: Value<'c>) -> Result<Self> {
        let Some(count) = env.array_length(key) else { return Ok(Self(vec![Owned::new(env, key)?])) };
        let values = (0..count.min(TOO_MANY_VALUES)).map(|at| Owned::new(env, env.element(key, at)?));
        values.collect::<Result<_>>().map(Self)
    }

    /// Returns what an index of intervals takes: the values of the fields that must be equal, and the point.
    pub(crate) fn point(&self, index: &IntervalIndex) -> Result<(Vec<IndexValue<'_>>, IndexValue<'_>)> {
        let (name, mut equal) = (index.definition().name(), self.values());
        let missing = || Failure::new("INVALID", format!("index {name}: expected a value, found none"));
        let point = equal.pop().ok_or_else(missing)?;
        Ok((equal, point))
    }

    pub(crate) fn values(&self) -> Vec<IndexValue<'_>> {
        let values = self.0.iter().map(|value| match value {
            Owned::Plain(value) => *value,
            Owned::Text(text) => IndexValue::Text(text),
            Owned::Data(data) => IndexValue::Data(data),
        });
        values.collect()
    }
}

impl Owned {
    fn new<'c>(env: Env<'c>, value: Value<'c>) -> Result<Self> {
        let plain = integer(env, value)
            .map(IndexValue::Int)
            .or_else(|| env.as_number(value).map(IndexValue::Float))
            .or_else(|| env.as_boolean(value).map(IndexValue::Bool))
            .or_else(|| env.is_null(value).then_some(IndexValue::Null));
        let owned = plain
            .map(Self::Plain)
            .or_else(|| env.as_string(value).map(Self::Text))
            .or_else(|| env.as_bytes(value).map(Self::Data));
        if let Some(Self::Text(text)) = &owned
            && !env.is_well_formed(value, text.as_bytes())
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
