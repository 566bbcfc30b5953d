//! Gives values the spelling of their labels: counts become times, and bytes become decimals.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use bigdecimal::BigDecimal;
use bigdecimal::num_bigint::BigInt;
use hollowcast::schema::Logical;
use hollowcast_records::ingest::Fault;
use hollowcast_records::ingest::json_lines::{MAX_LINE, Members, Value};

use super::kind::Kind;
use super::message::{member, push_comma, push_name, push_text};

/// Debezium's counts for the timestamps `infinity` and `-infinity`, in any unit.
const INFINITIES: [(i128, &str); 2] =
    [(9_223_372_036_825_200_000, "infinity"), (-9_223_372_036_832_400_000, "-infinity")];
/// Bounds the scale and the bytes of a decimal, and thereby the time to spell it.
const MAX_DECIMAL_LENGTH: usize = 16_384;

/// Debezium's value for a large column that an update has not changed: as text, as bytes, as a UUID and as an `hstore`.
const UNAVAILABLE: [&str; 4] = [
    "__debezium_unavailable_value",
    "X19kZWJleml1bV91bmF2YWlsYWJsZV92YWx1ZQ==",
    "b68a35a7-17ad-35b3-af2a-ae46edb4545a",
    r#"{"__debezium_unavailable_value":"__debezium_unavailable_value"}"#,
];

/// Converts a row to JSON. Leaves out the members that Debezium marks as unavailable, and returns their names.
pub(super) fn convert_row(kind: &Kind, row: Members<'_>) -> Result<(Vec<u8>, Vec<String>), String> {
    let (mut json, mut unavailable) = (vec![b'{'], Vec::new());
    for (at, (name, value)) in row.into_iter().enumerate() {
        if is_unavailable(value) {
            unavailable.push(name.to_owned());
        } else {
            convert_member(kind.member(at, name), name, value, &mut json)
                .map_err(|fault| fault.to_string())?;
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

fn convert_member(kind: Option<&Kind>, name: &str, value: Value<'_>, out: &mut Vec<u8>) -> Result<(), Fault> {
    push_name(name, out);
    convert(kind.unwrap_or(&Kind::Unknown), value, out).map_err(|fault| fault.within(name))
}

/// Appends a value as JSON. One that does not suit its kind stays as it is, for its field to judge.
pub(super) fn convert(kind: &Kind, value: Value<'_>, out: &mut Vec<u8>) -> Result<(), Fault> {
    match (kind, value) {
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
                convert(kind, element, out).map_err(|fault| fault.within(&index))?;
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
                convert_member(None, "key", Value::Text(key), out)?;
                convert_member(Some(kind), "value", value, out).map_err(|fault| fault.within(key))?;
                out.push(b'}');
            }
            out.push(b']');
        }
        (Kind::Struct(_), Value::Object(members)) => {
            out.push(b'{');
            for (at, (name, value)) in members.into_iter().enumerate() {
                convert_member(kind.member(at, name), name, value, out)?;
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
            out.extend(
                label.normalized(text).map_err(|error| Fault::value(error.expected, error.found))?.bytes(),
            );
        }
        // Java prints some floats with needless digits.
        (Logical::Float(32), Value::Number(number)) => match number.float32() {
            Some(float) => out.extend(format!("{float:?}").bytes()),
            None => push_value(value, out),
        },
        _ => push_value(value, out),
    }
    Ok(())
}

fn spelled(label: &Logical, count: i128) -> Option<String> {
    let infinity = INFINITIES.iter().find(|(known, _)| *known == count).map(|(_, word)| (*word).to_owned());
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

fn push_value(value: Value<'_>, out: &mut Vec<u8>) {
    match value {
        Value::Text(text) => push_text(text, out),
        Value::Number(number) => out.extend(number.text().bytes()),
        _ => out.extend(value.json().bytes()),
    }
}

#[cfg(test)]
mod tests {
    use hollowcast_records::ingest::json_lines::JsonParser;

    use super::super::message::parse;
    use super::*;

    /// A small message could fill the memory with zeros, because the length of its JSON was only checked afterwards.
    #[test]
    fn decimals_end_at_the_longest_line() {
        let decimal = format!(r#"{{"scale":{MAX_DECIMAL_LENGTH},"value":"AQ=="}}"#);
        let row = format!(r#"{{"prices":[{}]}}"#, vec![decimal; 2 * MAX_LINE / MAX_DECIMAL_LENGTH].join(","));
        let prices = Kind::List(Box::new(Kind::Decimal { label: Logical::AnyDecimal, scale: None }));
        let (kind, mut parser) =
            (Kind::Struct([("prices".to_owned(), prices)].into()), JsonParser::default());
        let document = parse(&mut parser, row.as_bytes()).unwrap();
        let error = convert_row(&kind, document.members()).err().unwrap_or_default();
        assert!(error.contains("prices") && error.contains("at most 67108864 bytes of JSON"), "{error}");
    }
}
