//! Puts the name of a dataset into a query so that it stays text.

/// A string in a query.
#[derive(Clone, Copy)]
struct Literal {
    quote: char,
    /// It follows `=~` or `!~`.
    is_pattern: bool,
}

/// Replaces each `$dataset` in `query` by `name`, with the escapes that its place needs.
pub(super) fn with_dataset(query: &str, name: &str) -> String {
    let (mut text, mut rest, mut open) = (String::new(), query, None::<Literal>);
    while let Some(letter) = rest.chars().next() {
        if let Some(after) = rest.strip_prefix("$dataset") {
            text += &escaped(name, open);
            rest = after;
            continue;
        }
        let mut length = letter.len_utf8();
        match (open, letter) {
            (None, '"' | '\'' | '`') => {
                open = Some(Literal { quote: letter, is_pattern: text.trim_end().ends_with('~') });
            }
            (None, '#') => length = rest.find('\n').unwrap_or(rest.len()),
            (Some(Literal { quote, .. }), _) if letter == quote => open = None,
            (Some(Literal { quote: '"' | '\'', .. }), '\\') => {
                length += rest[1..].chars().next().map_or(0, char::len_utf8);
            }
            _ => {}
        }
        text += &rest[..length];
        rest = &rest[length..];
    }
    text
}

/// Outside of a string, the escapes make Prometheus refuse a name that would change the query.
fn escaped(name: &str, place: Option<Literal>) -> String {
    let escape = |letter: char| {
        let code = format!(r"\x{:02x}", u32::from(letter));
        match place {
            _ if !letter.is_ascii() || letter.is_ascii_alphanumeric() || "_-".contains(letter) => {
                letter.into()
            }
            // A string in backticks has no escapes, but a pattern has the same ones.
            Some(Literal { quote: '`', is_pattern: true }) => code,
            Some(Literal { is_pattern: true, .. }) => format!(r"\{code}"),
            Some(Literal { quote: '`', .. }) if letter != '`' => letter.into(),
            Some(Literal { quote, .. }) if letter != quote && !matches!(letter, '\\' | '\n') => letter.into(),
            _ => code,
        }
    };
    name.chars().map(escape).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_stays_text_in_each_kind_of_string() {
        for (query, name, expected) in [
            (r#"up{a="$dataset"}"#, "prices.v2-ü", r#"up{a="prices.v2-ü"}"#),
            (r#"up{a="$dataset"}"#, r#"5" o'c\"#, r#"up{a="5\x22 o'c\x5c"}"#),
            ("up{a='$dataset'}", "o'c", r"up{a='o\x27c'}"),
            ("up{a=`$dataset`}", r"a\b", r"up{a=`a\b`}"),
            (r#"up{a=~ "x-$dataset.*",b="$dataset"}"#, "c++", r#"up{a=~ "x-c\\x2b\\x2b.*",b="c++"}"#),
            ("up{a!~`$dataset`}", "a.b", r"up{a!~`a\x2eb`}"),
            ("# it's\nup{a=\"\\\"\",b=~\"$dataset\"}", "a.b", "# it's\nup{a=\"\\\"\",b=~\"a\\\\x2eb\"}"),
            ("$dataset_errors", "prices", "prices_errors"),
            ("$dataset_errors", "a or b", r"a\x20or\x20b_errors"),
        ] {
            assert_eq!(with_dataset(query, name), expected);
        }
    }
}
