//! Secrets, which configuration files do not contain.

use std::env::VarError;
use std::path::Path;
use std::{env, fmt, fs};

use super::ConfigurationError;

/// A password or token. Its debug output does not show it.
#[derive(Clone, PartialEq, Eq)]
pub struct Secret(String);

impl Secret {
    /// Reads the secret from the environment variable `variable` or else from `file`. White space at its ends is ignored.
    ///
    /// # Errors
    /// The file cannot be read, or the secret is empty.
    pub fn load(variable: &str, file: Option<&Path>) -> Result<Option<Self>, ConfigurationError> {
        let (place, text) = match (env::var(variable), file) {
            (Ok(text), _) => (variable.to_owned(), text),
            (Err(VarError::NotUnicode(_)), _) => {
                return Err(ConfigurationError::new(variable, "the secret is not UTF-8"));
            }
            (Err(_), None) => return Ok(None),
            (Err(_), Some(path)) => {
                let place = path.display().to_string();
                let refuse = |error| ConfigurationError::new(&place, format_args!("cannot be read: {error}"));
                let text = fs::read_to_string(path).map_err(refuse)?;
                (place, text)
            }
        };
        match text.trim() {
            // An empty secret would let everybody in.
            "" => Err(ConfigurationError::new(place, "the secret is empty")),
            secret => Ok(Some(Self(secret.to_owned()))),
        }
    }

    /// Returns the text.
    #[must_use]
    pub fn expose(&self) -> &str {
        &self.0
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("Secret(…)")
    }
}
