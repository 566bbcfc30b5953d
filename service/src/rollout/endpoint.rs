//! The HTTP client of a check.

use std::path::PathBuf;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use hollowcast::internal::error::redact;
use hollowcast::internal::store::Proxy;
use reqwest::header::{AUTHORIZATION, HeaderMap};
use reqwest::redirect::Policy;
use reqwest::{Client, Method, RequestBuilder, StatusCode, Url};

use super::headers::Headers;
use crate::configuration::{ConfigurationError, Secret};

const MAX_ANSWER_BYTES: usize = 4 << 20;
/// Ends before the controller's limit of 10 s, whose message cannot name a silent proxy.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(8);

/// An address with its credentials. Verdicts name neither, because all readers of the dataset can see them.
pub(super) struct Endpoint {
    check: String,
    client: Client,
    url: Url,
    user: Option<String>,
    token_variable: String,
    token_file: Option<PathBuf>,
    headers: HeaderMap,
    /// The last failure that was logged.
    logged: Mutex<String>,
}

impl Endpoint {
    pub(super) fn new(
        check: &str,
        url: &str,
        user: Option<String>,
        token_file: Option<PathBuf>,
        headers: &Headers,
    ) -> Result<Self, ConfigurationError> {
        let refuse = |reason: &str| ConfigurationError::new(format_args!("gate {check}"), reason);
        let url = Url::parse(url).ok().filter(|url| ["http", "https"].contains(&url.scheme()));
        let url =
            url.ok_or_else(|| refuse("expected a `url` such as http://HOST:PORT or https://HOST/PATH"))?;
        if url.scheme() == "https" && !cfg!(feature = "https") {
            return Err(refuse(
                "this program was built without the feature `https`: build it with --features https",
            ));
        }
        Proxy::check_variables().map_err(|problem| refuse(&problem))?;
        // A redirection would turn a POST into a GET.
        let client = Client::builder().redirect(Policy::none()).connect_timeout(CONNECT_TIMEOUT).build();
        let client = client.map_err(|error| refuse(&format!("{:#}", anyhow::Error::from(error))))?;
        let endpoint = Self {
            check: check.to_owned(),
            client,
            url,
            user,
            token_variable: variable_of(check, "TOKEN"),
            token_file,
            headers: headers.load(check)?,
            logged: Mutex::default(),
        };
        let has_token = endpoint.token()?.is_some();
        if endpoint.headers.contains_key(AUTHORIZATION) && (has_token || !endpoint.url.username().is_empty())
        {
            return Err(refuse(
                "the header Authorization would replace the token or the password: remove one of them",
            ));
        }
        if !has_token && endpoint.user.is_some() {
            return Err(refuse(&format!(
                "`user` needs a password: set {} or `token_file`",
                endpoint.token_variable
            )));
        }
        Ok(endpoint)
    }

    /// Reads the token anew for each request, since its file may be renewed.
    fn token(&self) -> Result<Option<Secret>, ConfigurationError> {
        Secret::load(&self.token_variable, self.token_file.as_deref())
    }

    /// Sends the request that `complete` returns. The controller limits the time.
    pub(super) async fn ask(
        &self,
        method: Method,
        complete: impl FnOnce(RequestBuilder) -> RequestBuilder,
    ) -> Result<(StatusCode, Vec<u8>)> {
        let request = complete(self.client.request(method, self.url.clone()));
        let request = match (&self.user, self.token()?) {
            (_, None) => request,
            (None, Some(token)) => request.bearer_auth(token.expose()),
            (Some(user), Some(token)) => request.basic_auth(user, Some(token.expose())),
        };
        let request = request.headers(self.headers.clone());
        let root_cause = |error: reqwest::Error| {
            anyhow::Error::msg(
                self.with_proxy(&anyhow::Error::from(error.without_url()).root_cause().to_string()),
            )
        };
        let mut response = request.send().await.map_err(root_cause).context("no answer")?;
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(root_cause).context("incomplete answer")? {
            body.extend_from_slice(&chunk);
            ensure!(body.len() <= MAX_ANSWER_BYTES, "the answer is longer than {MAX_ANSWER_BYTES} bytes");
        }
        Ok((response.status(), body))
    }

    /// Adds the proxy, if there is one, to a failure that it may have caused.
    pub(super) fn with_proxy(&self, failure: &str) -> String {
        Proxy::add_to(failure, self.url.as_str())
    }

    /// Hides the token and the values of the headers in a text of the server, which may quote them.
    pub(super) fn without_secrets(&self, text: &str) -> String {
        let token = self.token().ok().flatten();
        let values = self.headers.values().filter_map(|value| value.to_str().ok());
        // A server may quote only the key of `Bearer KEY`, or one of Mimir's tenants `a|b`.
        let parts = values.flat_map(|value| value.split([' ', '|'])).filter(|part| !part.is_empty());
        let mut secrets: Vec<_> = parts.chain(token.as_ref().map(Secret::expose)).collect();
        // The longest goes first, because it may contain another.
        secrets.sort_by_key(|secret| secret.len());
        secrets.iter().rfold(text.to_owned(), |text, secret| text.replace(secret, "…"))
    }

    /// Returns a failure as the reason of a verdict. Addresses in it go only to the log of this process.
    pub(super) fn reason_for(&self, failure: &str) -> String {
        let failure = redact(failure);
        if !failure.split_whitespace().any(is_address) {
            return failure;
        }
        let mut logged = self.logged.lock().unwrap_or_else(PoisonError::into_inner);
        if *logged != failure {
            tracing::warn!("gate {}: {failure}", self.check);
            *logged = failure.clone();
        }
        let words = failure.split_whitespace().map(|word| {
            let bare = word.trim_matches(['(', ')', '"', ',', ':']);
            if is_address(word) { word.replace(bare, "…") } else { word.to_owned() }
        });
        format!("{}; the controller's log has the address", words.collect::<Vec<_>>().join(" "))
    }
}

/// Returns the name of the variable for a secret of `check`.
pub(super) fn variable_of(check: &str, secret: &str) -> String {
    let name = format!("HOLLOWCAST_CHECK_{check}_{secret}").to_uppercase();
    name.replace(|letter: char| !letter.is_ascii_alphanumeric(), "_")
}

/// Tells whether `word` is a URL or `HOST:PORT`. A position in a query, such as `1:15`, is neither.
fn is_address(word: &str) -> bool {
    let bare = word.trim_matches(|letter: char| !letter.is_alphanumeric());
    word.contains("://")
        || bare
            .rsplit_once(':')
            .is_some_and(|(host, port)| port.parse::<u16>().is_ok() && host.parse::<u32>().is_err())
}

#[cfg(test)]
mod tests {
    use axum::Router;
    use axum::http::HeaderMap;
    use axum::routing::get;

    use super::*;

    #[tokio::test]
    async fn requests_have_the_present_token_and_answers_are_limited() {
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/", listener.local_addr().unwrap());
        let router = Router::new()
            .route("/", get(async |headers: HeaderMap| headers["authorization"].as_bytes().to_vec()))
            .route("/long", get(async || vec![b' '; MAX_ANSWER_BYTES + 1]));
        tokio::spawn(axum::serve(listener, router).into_future());
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(&file, "expired").unwrap();
        let at = |url: &str, user| {
            Endpoint::new("a", url, user, Some(file.path().to_owned()), &Headers::default()).unwrap()
        };
        let ask = async |endpoint: Endpoint| match endpoint.ask(Method::GET, |request| request).await {
            Ok((_, body)) => String::from_utf8(body).unwrap(),
            Err(error) => format!("{error:#}"),
        };
        let early = at(&url, None);
        std::fs::write(&file, "open sesame\n").unwrap();
        assert_eq!(ask(early).await, "Bearer open sesame");
        // The example of RFC 7617.
        assert_eq!(ask(at(&url, Some("Aladdin".to_owned()))).await, "Basic QWxhZGRpbjpvcGVuIHNlc2FtZQ==");
        assert!(ask(at(&format!("{url}long"), None)).await.starts_with("the answer is longer"));
        let refused = ask(at("http://127.0.0.1:1/secret", None)).await;
        assert!(refused.starts_with("no answer: ") && !refused.contains("secret"), "{refused}");
    }
}
