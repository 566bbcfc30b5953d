//! Reads the text in which PostgreSQL sends arrays, dates and bytes.

use std::borrow::Cow;

/// A part of an array.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Token<'t> {
    Open,
    Close,
    Null,
    Value(Cow<'t, str>),
}

/// Splits an array such as `{1,NULL,"a \"b\""}`. Bounds before it, as in `[0:1]={1,2}`, are left out.
pub(crate) fn array_tokens(text: &str) -> impl Iterator<Item = Token<'_>> {
    let mut rest = text.find('{').map_or("", |start| &text[start..]);
    std::iter::from_fn(move || {
        rest = rest.strip_prefix(',').unwrap_or(rest);
        let (token, length) = match rest.as_bytes().first()? {
            b'{' => (Token::Open, 1),
            b'}' => (Token::Close, 1),
            b'"' => unquote(rest).map(|(value, length)| (Token::Value(value.into()), length))?,
            _ => match &rest[..rest.find([',', '}'])?] {
                "NULL" => (Token::Null, 4),
                value => (Token::Value(value.into()), value.len()),
            },
        };
        rest = &rest[length..];
        Some(token)
    })
}

/// Returns the quoted value at the beginning of a text, and its length there.
fn unquote(text: &str) -> Option<(String, usize)> {
    let (mut value, mut letters) = (String::new(), text.char_indices().skip(1));
    loop {
        match letters.next()? {
            (at, '"') => return Some((value, at + 1)),
            (_, '\\') => value.push(letters.next()?.1),
            (_, letter) => value.push(letter),
        }
    }
}

/// Respells a date or timestamp before the year 1 as ISO 8601 does, which calls 1 BC the year 0.
pub(crate) fn without_era(text: &str) -> Cow<'_, str> {
    let parts = text.strip_suffix(" BC").and_then(|moment| moment.split_once('-'));
    match parts.and_then(|(year, rest)| Some((year.parse::<u32>().ok()?.checked_sub(1)?, rest))) {
        None => text.into(),
        Some((0, rest)) => format!("0000-{rest}").into(),
        Some((year, rest)) => format!("-{year:04}-{rest}").into(),
    }
}

/// Reads a `bytea` such as `\x00ff`.
pub(crate) fn bytes(text: &str) -> Option<Vec<u8>> {
    let digit = |digit: &u8| char::from(*digit).to_digit(16);
    let pairs = text.strip_prefix("\\x")?.as_bytes().chunks(2);
    pairs.map(|pair| Some((digit(pair.first()?)? * 16 + digit(pair.get(1)?)?) as u8)).collect()
}

#[cfg(test)]
mod tests {

    use super::*;

    #[test]
    fn only_a_bare_null_is_null() {
        let tokens: Vec<_> = array_tokens(r#"[0:3]={NULL,"NULL","a\\\",}é",b}"#).collect();
        let value = |text: &'static str| Token::Value(text.into());
        assert_eq!(
            tokens,
            [Token::Open, Token::Null, value("NULL"), value(r#"a\",}é"#), value("b"), Token::Close]
        );
    }

    #[test]
    fn each_beginning_of_a_value_is_read_without_a_panic() {
        let text = r#"{{"é\"",,NULL},{0044-03-15 BC,\x0f}}"#;
        for (start, end) in
            text.char_indices().flat_map(|(start, _)| text.char_indices().map(move |(end, _)| (start, end)))
        {
            let part = text.get(start..end).unwrap_or_default();
            assert!(array_tokens(part).count() <= part.len());
            let _ = (without_era(part), bytes(part));
        }
    }
}
