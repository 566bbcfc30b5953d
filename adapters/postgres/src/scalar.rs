//! Converts the text of a number or a boolean to the bits of its field, with the checks that files get.

use hollowcast::schema::Type;
use hollowcast_records::ingest::Fault;
use hollowcast_records::internal::number_bits;

pub(crate) fn bits(value_type: &Type, text: &str) -> Result<u64, String> {
    match (value_type, text) {
        (Type::Bool, "f" | "false") => Ok(0),
        (Type::Bool, "t" | "true") => Ok(1),
        _ => number_bits(value_type, text)
            .or_else(|fault| {
                respelled(text).and_then(|text| number_bits(value_type, &text).ok()).ok_or(fault)
            })
            .map_err(|fault| match fault {
                Fault::Value { expected, found, .. } => format!("expected {expected}, found {found}"),
                other => other.to_string(),
            }),
    }
}

/// Gives a number from a text column, such as `007`, `+.5` or `inf`, the spelling of files.
fn respelled(text: &str) -> Option<String> {
    if text.trim_start_matches(['+', '-']).bytes().all(|byte| byte.is_ascii_digit()) {
        return Some(text.parse::<i128>().ok()?.to_string());
    }
    let value: f64 = text.parse().ok()?;
    let overflows = value.is_infinite() && text.bytes().any(|byte| byte.is_ascii_digit());
    (!overflows).then(|| format!("{value:e}").replace("inf", "Infinity"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_that_would_change_is_refused() {
        for (value_type, text, reason) in [
            (Type::Float64, "9007199254740993", "represents exactly"),
            (Type::Float64, "1e400", "range of Float64"),
            (Type::Float32, "-16777217", "represents exactly"),
            (Type::Float32, "+016777217", "Float32"),
            (Type::Float32, "1e+40", "range of Float32"),
            (Type::UInt8, "256", "from 0 to 255"),
            (Type::Int32, "1.5", "an integer"),
        ] {
            let error = bits(&value_type, text).unwrap_err();
            assert!(error.contains(reason) && error.contains(text), "{error}");
        }
    }

    #[test]
    fn the_spellings_of_float_and_text_columns_are_read() {
        for (text, value) in [
            ("3.4028235e+38", f32::MAX),
            ("1.2345679e+08", 123_456_792.0),
            ("1e-45", 1e-45),
            ("-0", -0.0),
            ("-Infinity", f32::NEG_INFINITY),
            ("inf", f32::INFINITY),
            ("+.5", 0.5),
        ] {
            assert_eq!(bits(&Type::Float32, text), Ok(value.to_bits().into()), "{text}");
        }
        assert_eq!(bits(&Type::Int8, "-007"), Ok(249));
    }
}
