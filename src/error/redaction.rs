//! Keeps secrets out of messages.
//!
//! Code that knows that it has a URL calls [`without_secrets`]. A secret in the wrong place can be quoted by any message, so each front end
//! also passes its messages through [`redact`].

use std::ops::Range;

/// The endings of the names of secret parameters, in lower case and without punctuation.
const SECRET_NAMES: &str = "password passwd pwd passphrase secret token signature credential accesskey accountkey \
    secretkey privatekey masterkey saskey apikey keypem jaasconfig bearerconfig userinfo";

/// Returns a URL for messages, without its login and its query, which may contain secrets.
#[must_use]
pub fn without_secrets(url: &str) -> String {
    let is_scheme = |end: &usize| url[..*end].chars().all(is_of_name);
    let (scheme, rest) = url.split_at(url.find("://").filter(is_scheme).map_or(0, |end| end + 3));
    let (place, query) = rest.split_once('?').unwrap_or((rest, ""));
    // The ? may be a part of a password.
    if query.contains('@') {
        return format!("{scheme}…");
    }
    let place = hide(place, parameter(place));
    let place = place.rsplit_once('@').map_or_else(|| place.clone(), |(_, host)| format!("…@{host}"));
    let query = if query.is_empty() { "" } else { "?…" };
    redact_value(&format!("{scheme}{place}{query}"))
}

/// Hides the logins of URLs, the values of parameters such as `password=`, and private keys in a message. JSON stays valid.
#[must_use]
pub fn redact(message: &str) -> String {
    let is_gap = |character: char| character.is_whitespace() || character == '"';
    let (message, mut shown) = (hide(message, private_key(message)), String::new());
    for piece in message.split_inclusive(is_gap) {
        let word = piece.trim_end_matches(is_gap).trim_end_matches(['\\', '\'', '`', ':', ',', ';', ')']);
        shown += &redact_value(word);
        shown += &piece[word.len()..];
    }
    shown
}

/// As [`redact`], for a message that may quote these values. Only they tell where a secret with spaces or quotes ends.
#[must_use]
pub fn redact_quoted(message: &str, values: impl IntoIterator<Item = String>) -> String {
    let mut message = message.to_owned();
    for value in values {
        // Without a scheme, a text with spaces is more likely a sentence than a login.
        let login = login(&value).filter(|_| value.contains("://"));
        for secret in [parameter(&value), login].into_iter().flatten().map(|range| &value[range]) {
            if secret.trim().contains([' ', '\n', '\t', '"']) {
                let escaped = format!("{secret:?}");
                message = message.replace(secret, "…").replace(&escaped[1..escaped.len() - 1], "…");
            }
        }
    }
    redact(&message)
}

fn redact_value(value: &str) -> String {
    match (login(value), parameter(value)) {
        (Some(login), Some(parameter)) if parameter.start <= login.end => {
            hide(value, Some(login.start.min(parameter.start)..value.len()))
        }
        (login, parameter) => hide(&hide(value, parameter), login),
    }
}

fn hide(text: &str, secret: Option<Range<usize>>) -> String {
    secret.map_or_else(
        || text.to_owned(),
        |secret| format!("{}…{}", &text[..secret.start], &text[secret.end..]),
    )
}

fn is_of_name(character: char) -> bool {
    character.is_ascii_alphanumeric() || "._-+".contains(character)
}

/// Finds the login of a URL, even if its special characters are not escaped or the scheme is missing.
fn login(value: &str) -> Option<Range<usize>> {
    let (before, after) = value.split_once(':')?;
    let scheme = before.rsplit(|character| !is_of_name(character)).next()?;
    let Some(rest) = after.strip_prefix("//") else {
        let is_address = matches!(scheme, "mailto" | "serviceAccount");
        return after.rfind('@').filter(|_| !is_address).map(|end| before.len() + 1..before.len() + 1 + end);
    };
    let (start, authority) = (value.len() - rest.len(), rest.split(['/', '?']).next()?);
    // Advice has placeholders, and Azure puts the container before the @.
    if authority.contains("HOST") && !authority.contains(char::is_lowercase)
        || scheme.starts_with("abfs") && !authority.contains(':')
    {
        return None;
    }
    let is_bus = matches!(scheme, "nats" | "tls" | "kafka");
    if let Some(end) = rest.rfind('@') {
        return (is_bus || authority.contains([':', '@'])).then_some(start..start + end);
    }
    // If the host was left out, the password stands in the place of the port.
    let (user, port) = authority.split(',').next()?.split_once(':')?;
    let is_password = is_bus && !user.contains('[') && port.contains(char::is_alphabetic);
    is_password.then_some(start + user.len() + 1..value.len())
}

/// Finds all that follows the name of a secret parameter, because the secret may contain an unescaped `&` or `;`.
fn parameter(value: &str) -> Option<Range<usize>> {
    let is_secret = |end: &usize| {
        let name = value[..*end].rsplit(|character| !is_of_name(character)).next().unwrap_or_default();
        let name = name.replace(['.', '_', '-'], "").to_lowercase();
        matches!(&*name, "sig" | "pass") || SECRET_NAMES.split(' ').any(|ending| name.ends_with(ending))
    };
    let start = value.match_indices('=').map(|(at, _)| at).find(is_secret)? + 1;
    (start < value.len()).then_some(start..value.len())
}

/// Finds the content of a PEM key or a NATS credentials file, which was given instead of its path.
fn private_key(message: &str) -> Option<Range<usize>> {
    let marks = ["PRIVATE KEY-----", "NATS USER JWT-----", "NKEY SEED-----"];
    let start = marks.iter().filter_map(|mark| Some(message.find(mark)? + mark.len())).min()?;
    Some(start..start + message[start..].rfind("-----END")?)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn logins_and_queries_of_urls_are_hidden() {
        for (url, shown) in [
            ("nats://a:1,b/c", "nats://a:1,b/c"),
            ("nats://ann:secret@a:1/c", "nats://…@a:1/c"),
            ("kafka://ann:sec@ret@a", "kafka://…@a"),
            ("az://c/p?sig=secret", "az://c/p?…"),
            ("kafka://ann:sec?ret@a", "kafka://…"),
            ("kafka://a?sasl.password=sec@ret", "kafka://…"),
            ("ann:secret@a", "…@a"),
            ("ann:secret@nats://a", "…@nats://a"),
            ("nats://ann:secret", "nats://ann:…"),
            ("nats://ann:secret@a,nats://ann:secret@b", "nats://…@b"),
            ("kafka://a/t&sasl.password=sec@ret", "kafka://a/t&sasl.password=…"),
        ] {
            assert_eq!(without_secrets(url), shown);
        }
    }

    #[test]
    fn secrets_in_messages_are_hidden() {
        for (message, shown) in [
            ("argument 'nats://to/ken@a' found", "argument 'nats://…@a' found"),
            (r#"bus = ["kafka://a?x=1&sasl.password=s&t"]"#, r#"bus = ["kafka://a?x=1&sasl.password=…"]"#),
            ("/srv/postgres:/ann:s@a/db: no file", "/srv/postgres:…@a/db: no file"),
            ("host=a password=s user=ann", "host=a password=… user=ann"),
            ("AccountName=a;AccountKey=s==;X=y: no", "AccountName=a;AccountKey=…: no"),
            ("PRIVATE KEY-----\ns\n-----END", "PRIVATE KEY-----…-----END"),
        ] {
            assert_eq!(redact(message), shown);
        }
        let value = r#"nats://ann:s "t@a"#;
        assert_eq!(
            redact_quoted(&format!("{value} {value:?}"), [value.into()]),
            r#"nats://…@a "nats://…@a""#
        );
    }

    #[test]
    fn other_text_stays() {
        let text = "ann@host:7 file:///a@b s3://a/b@c https://a/@b?id=1 nats://[::a]:1 nats://a:1,nats://b:2 \
            postgres://USER@HOST[:PORT]/DATABASE nats://a?tls_first=true key=id token_file=/a password=";
        assert_eq!(redact(text), text);
    }

    proptest! {
        #[test]
        fn json_stays_valid(text in r#"(nats://|password=|[a:@/?"\\ é\n]){0,12}"#) {
            let line = serde_json::json!({"a": text, "b": without_secrets(&text)}).to_string();
            prop_assert!(serde_json::from_str::<serde_json::Value>(&redact(&line)).is_ok());
        }
    }
}
