//! The answer of a server to a failed request.
//!
//! Our own requests fail with an [`Answer`]. `object_store` reports most failed requests as one generic error.
//! The type below it, which has the status and the body, is private, so they are read from its text.

use std::error::Error;
use std::fmt;

/// An answer that reports an error.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Answer {
    /// The HTTP status; 0 if only the code is known.
    pub(super) status: u16,
    /// The code for programs, such as `NoSuchBucket`.
    pub(super) code: Option<String>,
    /// The message for people.
    pub(super) message: Option<String>,
}

impl Answer {
    /// Keeps only the code and the message of `body`.
    pub(super) fn new(status: u16, body: &str) -> Self {
        // JSON is how servers refuse credentials that are exchanged for a token.
        let json = serde_json::Deserializer::from_str(body).into_iter::<serde_json::Value>().flatten().next();
        let member = |pointer| Some(json.as_ref()?.pointer(pointer)?.as_str()?.to_owned());
        let code = element(body, "Code").or_else(|| member("/error"));
        // Azure tells only here that a token has expired. Its other details quote signatures.
        let message = element(body, "AuthenticationErrorDetail")
            .filter(|detail| detail.to_lowercase().contains("expir"))
            .or_else(|| element(body, "Message"))
            .or_else(|| {
                ["/error_description", "/error/message", "/message", "/Message"].into_iter().find_map(member)
            })
            .or_else(|| plain_text(body));
        Self { status, code, message }
    }

    /// The answer that led to `error`; `None` if no server answered.
    pub(super) fn of(error: &(dyn Error + 'static)) -> Option<Self> {
        let mut causes = std::iter::successors(Some(error), |error| (*error).source());
        let own = causes.find_map(|cause| cause.downcast_ref::<Self>());
        own.cloned().or_else(|| Self::printed_in(&text_of(error)))
    }

    /// Reads the answer from the text of an error of `object_store`.
    fn printed_in(text: &str) -> Option<Self> {
        const STATUS: &str = "non-2xx status code: ";
        if let Some(status) = after(text, STATUS).and_then(|rest| rest.get(..3)?.parse().ok()) {
            // The errors repeat each other, and only the last one ends with the body.
            let body = text.rsplit(STATUS).next().and_then(|last| after(last, ": "));
            return Some(Self::new(status, body.unwrap_or_default()));
        }
        // S3 redirects requests to a bucket of another region, but not to an address.
        if text.contains("redirect without LOCATION") {
            return Some(Self::new(301, ""));
        }
        // An entry in the answer to a request that deletes several objects has a code on S3, and a status on Azure.
        if let Some((listed, _)) = after(text, "(code: ").and_then(|rest| rest.split_once(')')) {
            let status = listed.parse::<u16>().ok();
            let code = status.is_none().then(|| listed.to_owned());
            return Some(Self { status: status.unwrap_or_default(), code, message: None });
        }
        // S3 can report an error in the body of an answer with the status 200.
        let body = &text[text.find(['<', '{'])?..];
        Some(Self::new(0, body)).filter(|answer| answer.code.is_some())
    }
}

impl Error for Answer {}

/// The messages of `error` and of all errors below it, because some do not repeat the one below.
pub(super) fn text_of(error: &dyn Error) -> String {
    let (mut text, mut cause) = (error.to_string(), error.source());
    while let Some(error) = cause {
        text += &format!(": {error}");
        cause = error.source();
    }
    text
}

/// Formats the answer as a line, such as `403 AccessDenied: Access Denied`.
impl fmt::Display for Answer {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let status = (self.status != 0).then(|| self.status.to_string());
        let parts: Vec<&str> = [&status, &self.code].into_iter().flatten().map(String::as_str).collect();
        out.write_str(&parts.join(" "))?;
        match self.message.as_ref().and_then(|message| message.lines().next()) {
            Some(message) => write!(out, ": {}", message.trim_end_matches('.')),
            None => Ok(()),
        }
    }
}

fn after<'a>(text: &'a str, begin: &str) -> Option<&'a str> {
    Some(text.split_once(begin)?.1)
}

/// The text of the first XML element called `name`.
pub(super) fn element(text: &str, name: &str) -> Option<String> {
    let (found, _) = after(text, &format!("<{name}>"))?.split_once("</")?;
    let mut pieces = found.split('&');
    let mut text = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        match piece.split_once(';').and_then(|(name, rest)| Some((entity(name)?, rest))) {
            Some((character, rest)) => text += &format!("{character}{rest}"),
            None => text += &format!("&{piece}"),
        }
    }
    Some(text)
}

/// The character that `&name;` stands for in XML.
fn entity(name: &str) -> Option<char> {
    match name {
        "quot" => Some('"'),
        "apos" => Some('\''),
        "lt" => Some('<'),
        "gt" => Some('>'),
        "amp" => Some('&'),
        _ => char::from_u32(match name.strip_prefix("#x") {
            Some(hexadecimal) => u32::from_str_radix(hexadecimal, 16).ok()?,
            None => name.strip_prefix('#')?.parse().ok()?,
        }),
    }
}

/// The start of a body in plain text, as proxies send it. It ends before the query of a quoted URL, which may have a token.
fn plain_text(body: &str) -> Option<String> {
    let body = body.trim();
    let start = body.chars().take_while(|letter| !letter.is_control() && *letter != '?').take(200);
    body.starts_with(char::is_alphanumeric).then(|| start.collect())
}

/// The cause of a failed request in one line: the answer of the server, or else the innermost error.
///
/// It has no source, because the errors below it repeat each other and contain XML. `Debug` prints them.
#[derive(Debug)]
pub struct Cause(object_store::Error);

impl Cause {
    /// The error of the store's client.
    #[must_use]
    pub fn error(&self) -> &object_store::Error {
        &self.0
    }

    /// The cause of `error` in one line.
    pub(super) fn describe(error: &object_store::Error) -> String {
        #[cfg(feature = "web")]
        if let Some(proxied) = std::iter::successors(error.source(), |error| (*error).source())
            .find_map(|cause| cause.downcast_ref::<super::proxy::ProxiedError>())
        {
            return proxied.proxy.named_in(&Self::answer_or_innermost(error));
        }
        Self::answer_or_innermost(error)
    }

    fn answer_or_innermost(error: &object_store::Error) -> String {
        if let Some(answer) = Answer::of(error) {
            return answer.to_string();
        }
        let mut innermost: &dyn Error = error;
        while let Some(source) = innermost.source() {
            innermost = source;
        }
        innermost.to_string()
    }
}

impl From<object_store::Error> for Cause {
    fn from(error: object_store::Error) -> Self {
        Self(error)
    }
}

impl Error for Cause {}

impl fmt::Display for Cause {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&Self::describe(&self.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The text of an error as `object_store` 0.14 prints it, with the status line and the body that a server sent.
    fn answered(status: &str, body: &str) -> object_store::Error {
        let text = format!(
            "Error performing list request: Error performing GET http://127.0.0.1:9000/b?list-type=2 in 1.2ms - \
             Server returned non-2xx status code: {status}: {body}"
        );
        object_store::Error::Generic { store: "S3", source: text.into() }
    }

    #[test]
    fn the_status_code_and_message_are_read_from_the_text_of_an_error() {
        for (status, body, line) in [
            (
                "404 Not Found",
                "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<Error><Code>NoSuchBucket</Code>\
                 <Message>The specified bucket does not exist</Message><BucketName>b</BucketName></Error>",
                "404 NoSuchBucket: The specified bucket does not exist",
            ),
            (
                "403 Forbidden",
                "\u{feff}<?xml version=\"1.0\" encoding=\"utf-8\"?><Error><Code>AuthenticationFailed</Code><Message>Server \
                 failed to authenticate the request.\nRequestId:1\nTime:2</Message></Error>",
                "403 AuthenticationFailed: Server failed to authenticate the request",
            ),
            (
                "400 Bad Request",
                "<Error><Code>AuthorizationHeaderMalformed</Code><Message>the region &apos;us-east-1&apos; is wrong; expecting \
                 &#39;eu-central-1&#39;</Message></Error>",
                "400 AuthorizationHeaderMalformed: the region 'us-east-1' is wrong; expecting 'eu-central-1'",
            ),
            (
                "401 Unauthorized",
                "{\"error\": \"invalid_client\", \"error_description\":\"AADSTS7000215: Invalid client secret\"}",
                "401 invalid_client: AADSTS7000215: Invalid client secret",
            ),
            ("400 Bad Request", r#"{"message": "no \"sub\" in a\/b"}"#, r#"400: no "sub" in a/b"#),
            ("403 Forbidden", "blocked by rule 7: /b/d?sig=secret", "403: blocked by rule 7: /b/d"),
            (
                "403 Forbidden",
                r#"{"error": {"code": 403, "message": "Billing is off."}}"#,
                "403: Billing is off",
            ),
            (
                "403 Forbidden",
                "<Message>No</Message><AuthenticationErrorDetail>Past expiry</AuthenticationErrorDetail>",
                "403: Past expiry",
            ),
            ("502 Bad Gateway", "<html>a page</html>", "502"),
            ("503 Service Unavailable", "", "503"),
        ] {
            assert_eq!(Cause(answered(status, body)).to_string(), line);
        }
    }

    #[test]
    fn our_own_answer_keeps_its_status_whatever_its_body_says() {
        let source = Box::new(Answer::new(502, "upstream: non-2xx status code: 403 Forbidden"));
        let error = object_store::Error::Generic { store: "login", source };
        assert_eq!(Answer::of(&error).map(|answer| answer.status), Some(502));
    }

    #[test]
    fn without_an_answer_the_innermost_error_is_the_cause() {
        let refused = std::io::Error::new(std::io::ErrorKind::ConnectionRefused, "connection refused");
        let outer = object_store::Error::Generic { store: "S3", source: Box::new(refused) };
        let error = object_store::Error::Generic { store: "outer", source: Box::new(outer) };
        assert_eq!(Answer::of(&error), None);
        assert_eq!(Cause(error).to_string(), "connection refused");
    }
}
