//! Makes the values in advice safe to paste into a shell.

/// Quotes a value if a shell needs that.
#[must_use]
pub fn quoted(value: &str) -> String {
    match value.chars().all(|letter| letter.is_alphanumeric() || "=/._-,:".contains(letter)) {
        true => value.to_owned(),
        false => format!("'{}'", value.replace('\'', r"'\''")),
    }
}
