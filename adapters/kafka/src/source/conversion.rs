//! Gives values the spelling of their labels: counts become times, and bytes become decimals.

use std::collections::BTreeMap;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bigdecimal::BigDecimal;
use bigdecimal::num_bigint::BigInt;
use hollowcast::schema::Logical;
use hollowcast_records::ingest::Fault;
use hollowcast_records::ingest::json_lines::{JsonParser, MAX_LINE, Members, Value};
use serde_json::value::RawValue;

use super::formats::Payload;
use super::kind::Kind;
use super::message::{member, parse, push_comma, push_float, push_name, push_text};

/// Debezium's counts for infinite timestamps, in any unit. Older releases send the last two.
const INFINITE_TIMESTAMPS: [(i128, &str); 4] = [
    (i64::MAX as i128, "infinity"),
    (i64::MIN as i128, "-infinity"),
    (9_223_372_036_825_200_000, "infinity"),
    (-9_223_372_036_832_400_000, "-infinity"),
];
/// Debezium's days for infinite dates. In older releases, the year of `infinity` is negative.
const INFINITE_DATES: [(i128, &str); 3] =
    [(2_146_033_979, "infinity"), (-2_147_472_691, "-infinity"), (-2_147_472_692, "infinity")];
/// Bounds the scale and the bytes of a decimal, and thereby the time to spell it.
const MAX_DECIMAL_LENGTH: usize = 16_384;

/// Debezium's value for a large column that an update has not changed: as text, as bytes, as a UUID and as an `hstore`.
const UNAVAILABLE: [&str; 4] = [
    "__debezium_unavailable_value",
    "X19kZWJleml1bV91bmF2YWlsYWJsZV92YWx1ZQ==",
    "b68a35a7-17ad-35b3-af2a-ae46edb4545a",
    r#"{"__debezium_unavailable_value":"__debezium_unavailable_value"}"#,
];

/// Where a value goes.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Storage {
    /// Into fields of its own, where a map is a list of entries.
    Fields,
    /// Into a field that holds JSON.
    Json,
}

/// Converts a row to JSON. Leaves out the members that Debezium marks as unavailable, and returns their names.
pub(super) fn convert_row(kind: &Kind, row: Members<'_>) -> Result<(Vec<u8>, Vec<String>), String> {
    let (mut json, mut unavailable) = (vec![b'{'], Vec::new());
    for (at, (name, value)) in row.into_iter().enumerate() {
        if is_unavailable(value) {
            unavailable.push(name.to_owned());
        } else {
            let (kind, storage) = match kind {
                Kind::Map(values) => (Some(&**values), Storage::Json),
                _ => (kind.member(at, name), Storage::Fields),
            };
            convert_member(kind, name, value, storage, &mut json).map_err(|fault| fault.to_string())?;
        }
    }
    json.push(b'}');
    Ok((json, unavailable))
}

/// Returns whether unparsed JSON has the text or the bytes that Debezium puts in place of a value.
pub(super) fn mentions_unavailable(json: &[u8]) -> bool {
    str::from_utf8(json).is_ok_and(|json| UNAVAILABLE[..2].iter().any(|mark| json.contains(*mark)))
}

fn is_unavailable(value: Value<'_>) -> bool {
    match value {
        Value::Text(text) => UNAVAILABLE.contains(&text),
        Value::Object(members) => member(members, UNAVAILABLE[0]).is_some(),
        Value::List(elements) if elements.count() == 1 => elements.into_iter().all(is_unavailable),
        // An array of numbers has the bytes of the text.
        Value::List(elements) => {
            let byte =
                |element| if let Value::Number(number) = element { number.text().parse().ok() } else { None };
            elements.into_iter().map(byte).eq(UNAVAILABLE[0].bytes().map(Some))
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => false,
    }
}

fn convert_member(
    kind: Option<&Kind>,
    name: &str,
    value: Value<'_>,
    storage: Storage,
    out: &mut Vec<u8>,
) -> Result<(), Fault> {
    push_name(name, out);
    convert_as(kind.unwrap_or(&Kind::Unknown), value, storage, out).map_err(|fault| fault.within(name))
}

/// Appends a value as JSON. One that does not suit its kind stays as it is, for its field to judge.
pub(super) fn convert(kind: &Kind, value: Value<'_>, out: &mut Vec<u8>) -> Result<(), Fault> {
    convert_as(kind, value, Storage::Fields, out)
}

pub(super) fn convert_as(
    kind: &Kind,
    value: Value<'_>,
    storage: Storage,
    out: &mut Vec<u8>,
) -> Result<(), Fault> {
    match (kind, value) {
        (Kind::Again(link), _) => convert_as(&link.kind(), value, Storage::Json, out)?,
        (Kind::Union(union), _) => match union.split(value) {
            Some((at, value)) if union.names(at, value) => {
                let branch = &union.branches[at];
                out.push(b'{');
                convert_member(Some(&branch.kind), &branch.name, value, Storage::Json, out)?;
                out.push(b'}');
            }
            Some((at, value)) => convert_as(&union.branches[at].kind, value, Storage::Json, out)?,
            None => push_value(value, out),
        },
        (Kind::Map(kind), Value::Object(members)) if storage == Storage::Json => {
            out.push(b'{');
            for (key, value) in members {
                convert_member(Some(kind), key, value, storage, out)?;
            }
            out.push(b'}');
        }
        (Kind::Labelled(label), _) => convert_labelled(label, value, out)?,
        (Kind::Decimal { scale: Some(scale), .. }, Value::Text(text)) => convert_decimal(text, *scale, out)?,
        (Kind::Decimal { .. }, Value::Object(parts)) => {
            match (member(parts, "value"), member(parts, "scale")) {
                (Some(Value::Text(digits)), Some(Value::Number(scale))) => {
                    convert_decimal(digits, scale.text().parse().unwrap_or(i64::MAX), out)?;
                }
                _ => return Err(Fault::value("a decimal with `scale` and `value`", value.describe())),
            }
        }
        (Kind::List(kind), Value::List(elements)) => {
            out.push(b'[');
            for (index, element) in elements.into_iter().enumerate() {
                push_comma(out);
                convert_as(kind, element, storage, out).map_err(|fault| fault.within(&index))?;
            }
            out.push(b']');
        }
        (Kind::Map(kind), Value::Object(members)) => {
            let mut entries: Vec<_> = members.into_iter().collect();
            entries.sort_unstable_by_key(|(key, _)| *key);
            out.push(b'[');
            for (key, value) in entries {
                push_comma(out);
                out.push(b'{');
                convert_member(None, "key", Value::Text(key), storage, out)?;
                convert_member(Some(kind), "value", value, storage, out)
                    .map_err(|fault| fault.within(key))?;
                out.push(b'}');
            }
            out.push(b']');
        }
        (Kind::Struct(_), Value::Object(members)) => {
            out.push(b'{');
            for (at, (name, value)) in members.into_iter().enumerate() {
                convert_member(kind.member(at, name), name, value, storage, out)?;
            }
            out.push(b'}');
        }
        _ => push_value(value, out),
    }
    Ok(())
}

fn convert_labelled(label: &Logical, value: Value<'_>, out: &mut Vec<u8>) -> Result<(), Fault> {
    match (label, value) {
        (Logical::Timestamp { .. } | Logical::Date | Logical::Time(_), Value::Number(number)) => {
            let count = number.text().parse().ok().and_then(|count| spelled(label, count));
            // A field of plain text can take a count that is no time.
            push_text(count.as_deref().unwrap_or(number.text()), out);
        }
        (Logical::Uuid, Value::Text(text)) => {
            let bytes = STANDARD.decode(text).ok().and_then(|bytes| <[u8; 16]>::try_from(bytes).ok());
            push_text(
                bytes.and_then(|bytes| spelled(label, i128::from_be_bytes(bytes))).as_deref().unwrap_or(text),
                out,
            );
        }
        (Logical::Json, Value::Text(text)) => {
            let json = label.normalized(text).map_err(|error| Fault::value(error.expected, error.found))?;
            let may_repeat = json.contains(",\"")
                && parse(&mut JsonParser::default(), &Payload::new(json.as_bytes(), None).json).is_err();
            if may_repeat { push_without_repeats(&json, out) } else { out.extend(json.bytes()) }
        }
        // Java prints some floats with needless digits.
        (Logical::Float(32), Value::Number(number)) => match number.float32() {
            Some(float) => push_float(float, out),
            None => push_value(value, out),
        },
        _ => push_value(value, out),
    }
    Ok(())
}

/// Appends valid JSON. Of the members of an object that have the same name, it keeps the last, as PostgreSQL does when it reads them.
fn push_without_repeats(json: &str, out: &mut Vec<u8>) {
    if let Ok(members) = serde_json::from_str::<BTreeMap<String, &RawValue>>(json) {
        let mut members: Vec<_> = members.into_iter().collect();
        members.sort_unstable_by_key(|(_, value)| value.get().as_ptr());
        out.push(b'{');
        for (name, value) in members {
            push_name(&name, out);
            push_without_repeats(value.get(), out);
        }
        out.push(b'}');
    } else if let Ok(elements) = serde_json::from_str::<Vec<&RawValue>>(json) {
        out.push(b'[');
        for element in elements {
            push_comma(out);
            push_without_repeats(element.get(), out);
        }
        out.push(b']');
    } else {
        out.extend(json.bytes());
    }
}

fn spelled(label: &Logical, count: i128) -> Option<String> {
    let infinities: &[_] = match label {
        Logical::Timestamp { .. } => &INFINITE_TIMESTAMPS,
        Logical::Date => &INFINITE_DATES,
        _ => &[],
    };
    let infinity = infinities.iter().find(|(known, _)| *known == count).map(|(_, word)| (*word).to_owned());
    let mut text = String::new();
    infinity.or_else(|| label.spell(count, &mut text).ok().map(|()| text))
}

/// Appends a decimal whose digits are a big-endian integer in Base64. Without a schema, it may also be the decimal itself.
fn convert_decimal(text: &str, scale: i64, out: &mut Vec<u8>) -> Result<(), Fault> {
    // A few bytes with a large scale become thousands of digits.
    if out.len() > MAX_LINE {
        return Err(Fault::value(format!("at most {MAX_LINE} bytes of JSON"), "more"));
    }
    let bytes = match STANDARD.decode(text) {
        Ok(bytes) if bytes.len().max(scale.unsigned_abs() as usize) <= MAX_DECIMAL_LENGTH => bytes,
        Ok(_) => return Err(Fault::value("a decimal of a usual length", "a longer one")),
        Err(_) => {
            push_text(text, out);
            return Ok(());
        }
    };
    out.extend(BigDecimal::new(BigInt::from_signed_bytes_be(&bytes), scale).to_plain_string().bytes());
    Ok(())
}

pub(super) fn push_value(value: Value<'_>, out: &mut Vec<u8>) {
    match value {
        Value::Text(text) => push_text(text, out),
        Value::Number(number) => out.extend(number.text().bytes()),
        _ => out.extend(value.json().bytes()),
    }
}

#[cfg(test)]
mod tests {
    use super::super::kind::Field;
    use super::*;

    /// A small message could fill the memory with zeros, because the length of its JSON was only checked afterwards.
    #[test]
    fn decimals_end_at_the_longest_line() {
        let decimal = format!(r#"{{"scale":{MAX_DECIMAL_LENGTH},"value":"AQ=="}}"#);
        let row = format!(r#"{{"prices":[{}]}}"#, vec![decimal; 2 * MAX_LINE / MAX_DECIMAL_LENGTH].join(","));
        let prices = Kind::List(Box::new(Kind::Decimal { label: Logical::AnyDecimal, scale: None }));
        let (kind, mut parser) = (Kind::of_fields(vec![Field::new("prices", prices)]), JsonParser::default());
        let document = parse(&mut parser, row.as_bytes()).unwrap();
        let error = convert_row(&kind, document.members()).err().unwrap_or_default();
        assert!(error.contains("prices") && error.contains("at most 67108864 bytes of JSON"), "{error}");
    }
}
