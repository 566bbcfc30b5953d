//! An OAuth token and its expiry.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::{Context, Result, ensure};
use base64::Engine;
use base64::prelude::BASE64_URL_SAFE_NO_PAD;
use serde_json::Value;

/// The time after which a token without a known expiry is renewed. Those of Amazon MSK last 15 minutes.
const RENEW_OPAQUE: Duration = Duration::from_secs(300);

pub(super) struct Token {
    pub(super) value: String,
    pub(super) expires_at: Option<SystemTime>,
    /// The time for which no new token is needed.
    pub(super) fresh_for: Duration,
    /// The names and values of SASL extensions, in turn.
    pub(super) extensions: Vec<String>,
}

impl Token {
    /// Reads a bare token, or the JSON of a token endpoint.
    pub(super) fn parse(bytes: &[u8], now: SystemTime) -> Result<Self> {
        let text = String::from_utf8_lossy(bytes);
        let answer: Value = serde_json::from_str(&text).unwrap_or_default();
        let value = match answer.is_object() {
            true => answer["access_token"].as_str().context("the JSON has no `access_token`")?,
            false => text.trim(),
        };
        // The characters of RFC 6750.
        let is_valid = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~+/=".contains(&byte);
        ensure!(
            !value.is_empty() && value.bytes().all(is_valid),
            "expected only a token, or JSON with `access_token`"
        );
        let expires_at = expiry_of_jwt(value).into_iter().chain(after(now, &answer["expires_in"])).min();
        let fresh_for = match expires_at {
            Some(at) => at.duration_since(now).ok().context("the token has expired")? / 2,
            None => RENEW_OPAQUE,
        };
        Ok(Self { value: value.to_owned(), expires_at, fresh_for, extensions: Vec::new() })
    }
}

fn expiry_of_jwt(token: &str) -> Option<SystemTime> {
    let claims = BASE64_URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?.trim_end_matches('=')).ok()?;
    after(UNIX_EPOCH, &serde_json::from_slice::<Value>(&claims).ok()?["exp"])
}

fn after(start: SystemTime, seconds: &Value) -> Option<SystemTime> {
    start.checked_add(Duration::try_from_secs_f64(seconds.as_f64()?).ok()?)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(text: &str) -> Result<Token> {
        Token::parse(text.as_bytes(), UNIX_EPOCH + Duration::from_secs(1000))
    }

    fn jwt(expiry: &str) -> String {
        format!("e30.{}.secret", BASE64_URL_SAFE_NO_PAD.encode(format!(r#"{{"exp":{expiry}}}"#)))
    }

    #[test]
    fn a_token_is_fresh_for_half_of_its_lifetime() {
        let answer = |token: &str| format!(r#"{{"access_token": "{token}", "expires_in": 60}}"#);
        for (text, seconds) in [
            (jwt("1100") + "\r\n", 50),
            (jwt("1100.5"), 50),
            (jwt("1e300"), 300),
            ("opaque\n".to_owned(), 300),
            (answer("opaque"), 30),
            (answer(&jwt("1010")), 5),
        ] {
            assert_eq!(parse(&text).unwrap().fresh_for.as_secs(), seconds, "{text}");
        }
    }

    #[test]
    fn what_is_no_valid_token_is_refused_without_being_quoted() {
        for (text, part) in [
            (jwt("999").as_str(), "expired"),
            ("", "only a token"),
            ("Bearer secret", "only a token"),
            (r#"{"token":"secret"}"#, "no `access_token`"),
        ] {
            let error = parse(text).err().expect(text).to_string();
            assert!(error.contains(part) && !error.contains("secret"), "{error}");
        }
    }
}
