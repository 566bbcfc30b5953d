//! The HTTP headers that a check sends. All their values count as secrets.

use std::fmt;

use reqwest::header::{CONTENT_LENGTH, HeaderMap, HeaderName, HeaderValue, TRANSFER_ENCODING};
use serde::Deserialize;

use super::endpoint::variable_of;
use crate::configuration::{ConfigurationError, Secret};

/// The setting `headers`. It takes any value, because serde would quote a wrong one in its error.
#[derive(Clone, Default, Deserialize)]
#[serde(transparent)]
pub(super) struct Headers(Option<toml::Value>);

impl Headers {
    /// Validates the headers of `check`, and replaces each value that has a variable.
    pub(super) fn load(&self, check: &str) -> Result<HeaderMap, ConfigurationError> {
        let refuse = |reason: &str| ConfigurationError::new(format_args!("gate {check}"), reason);
        let malformed =
            || refuse(r#"expected `headers` with valid names, such as { X-Scope-OrgID = "shop" }"#);
        let mut headers = HeaderMap::new();
        let Some(given) = &self.0 else { return Ok(headers) };
        for (key, value) in given.as_table().ok_or_else(malformed)? {
            // An invalid name may be a whole header with its value, so it is not quoted.
            let name: HeaderName = key.parse().map_err(|_| malformed())?;
            let wrong = |reason: &str| refuse(&format!("the header {key} {reason}"));
            if name == CONTENT_LENGTH || name == TRANSFER_ENCODING {
                return Err(wrong("depends on the request: remove it"));
            }
            let written = value.as_str().ok_or_else(|| wrong("is not a string: put its value in quotes"))?;
            let variable = variable_of(check, &format!("HEADER_{key}"));
            let secret = Secret::load(&variable, None)?;
            let text = secret.as_ref().map_or(written.trim(), Secret::expose);
            if text.is_empty() {
                return Err(wrong(&format!("has no value: set {variable}")));
            }
            let value = HeaderValue::from_str(text).ok().filter(|_| text.is_ascii());
            let mut value = value.ok_or_else(|| wrong("has an invalid value: use one line of ASCII"))?;
            value.set_sensitive(true);
            if headers.insert(name, value).is_some() {
                return Err(wrong("is listed twice: remove one"));
            }
        }
        Ok(headers)
    }
}

impl fmt::Debug for Headers {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str("Headers(…)")
    }
}
