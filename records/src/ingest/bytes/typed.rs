//! Values with an optional type: `TYPE=FILE` and `TYPE=COLUMNS`.

use std::convert::Infallible;
use std::ffi::OsString;
use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;

/// A value for records of a type. Without a name, the other files or the dataset tell which type it is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Typed<V> {
    /// The type.
    pub type_name: Option<String>,
    /// The value.
    pub value: V,
}

/// A file with an optional type: `FILE` or `TYPE=FILE`.
///
/// The text before the first `=` is a type only if it is a valid name of one: letters and digits, beginning with a capital letter. So `a=b.csv` and
/// `./A=b.csv` are paths.
pub type TypedPath = Typed<PathBuf>;

/// The columns of a key with an optional type: `COLUMN,...` or `TYPE=COLUMN,...`.
pub type TypedKey = Typed<Vec<String>>;

impl<V> Typed<V> {
    /// Converts the value and keeps the type.
    pub fn try_map<W, E>(&self, convert: impl FnOnce(&V) -> Result<W, E>) -> Result<Typed<W>, E> {
        Ok(Typed { type_name: self.type_name.clone(), value: convert(&self.value)? })
    }
}

impl From<OsString> for TypedPath {
    fn from(text: OsString) -> Self {
        match text.to_str().and_then(split) {
            Some((name, path)) => Self { type_name: Some(name.to_owned()), value: PathBuf::from(path) },
            None => Self { type_name: None, value: PathBuf::from(text) },
        }
    }
}

impl fmt::Display for TypedPath {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.type_name {
            Some(name) => write!(out, "{name}={}", self.value.display()),
            None => self.value.display().fmt(out),
        }
    }
}

impl FromStr for TypedKey {
    type Err = Infallible;

    fn from_str(text: &str) -> Result<Self, Infallible> {
        let (type_name, columns) = match split(text) {
            Some((name, columns)) => (Some(name.to_owned()), columns),
            None => (None, text),
        };
        Ok(Self { type_name, value: columns.split(',').map(str::to_owned).collect() })
    }
}

/// Splits `TYPE=REST`. Returns `None` if there is no type or no rest.
pub(crate) fn split(text: &str) -> Option<(&str, &str)> {
    let (name, rest) = text.split_once('=')?;
    (is_type_name(name) && !rest.is_empty()).then_some((name, rest))
}

pub(crate) fn is_type_name(name: &str) -> bool {
    name.starts_with(|first: char| first.is_ascii_uppercase())
        && name.bytes().all(|byte| byte.is_ascii_alphanumeric())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_type_precedes_the_first_equals_sign() {
        let cases = [
            ("Movie=movies.csv", Some("Movie"), "movies.csv"),
            ("Movie=a=b.csv", Some("Movie"), "a=b.csv"),
            ("Movie=-", Some("Movie"), "-"),
            ("Movie=", None, "Movie="),
            ("movies.csv", None, "movies.csv"),
            ("a=b.csv", None, "a=b.csv"),
            ("./A=b.csv", None, "./A=b.csv"),
            ("My_A=b.csv", None, "My_A=b.csv"),
            ("=b.csv", None, "=b.csv"),
            ("-", None, "-"),
        ];
        for (text, name, path) in cases {
            let expected = TypedPath { type_name: name.map(str::to_owned), value: PathBuf::from(path) };
            assert_eq!(TypedPath::from(OsString::from(text)), expected, "{text}");
        }
    }

    #[test]
    fn a_key_has_columns_in_order() {
        let key = |text: &str| {
            let key: TypedKey = text.parse().unwrap();
            (key.type_name, key.value)
        };
        assert_eq!(key("id"), (None, vec!["id".to_owned()]));
        assert_eq!(
            key("City=country,code"),
            (Some("City".to_owned()), vec!["country".into(), "code".into()])
        );
        assert_eq!(key("a=b"), (None, vec!["a=b".to_owned()]));
    }
}
