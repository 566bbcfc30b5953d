//! Requests to the services that issue credentials.

use std::error::Error;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use object_store::ClientOptions;
use object_store::client::{HttpClient, HttpConnector, HttpRequest};
use reqwest::StatusCode;
use reqwest::header::{HeaderMap, HeaderName};

use super::connector::Connector;
use super::options::NO_PROXY;
use super::short_answer;
use crate::store::answer::Answer;
use crate::store::login::LoginError;
use crate::store::{Cause, Failure};

/// An HTTP client with the time limits, proxy and certificates of its store.
#[derive(Clone, Debug)]
pub(super) struct LoginClient {
    options: ClientOptions,
    connector: Connector,
    /// Made on first use, because that reads all certificates of the system.
    client: Arc<OnceLock<HttpClient>>,
}

impl LoginClient {
    pub(super) fn new(options: ClientOptions, connector: Connector) -> Self {
        Self { options: options.with_allow_http(true), connector, client: Arc::default() }
    }

    /// A client for the metadata service of this machine or pod. Outside a cloud, nobody accepts its connections.
    pub(super) fn for_metadata(&self) -> Self {
        let options = self.options.clone().with_connect_timeout(Duration::from_secs(1));
        let options =
            NO_PROXY.iter().fold(options, |options, (key, value)| options.with_config(*key, *value));
        Self::new(options, self.connector)
    }

    /// Sends a request once, and returns the body of a successful response.
    #[cfg(feature = "gcs")]
    pub(super) async fn send(
        &self,
        method: &str,
        url: &str,
        headers: &[(&str, &str)],
        body: Vec<u8>,
    ) -> Result<String, RequestError> {
        let (status, _, body) = self.exchange(method, url, headers, body).await?;
        if status.is_success() { Ok(body) } else { Err(RequestError::answered(status.as_u16(), &body)) }
    }

    /// Sends a request once, and returns the response, whatever its status is.
    pub(super) async fn exchange(
        &self,
        method: &str,
        url: &str,
        headers: &[(&str, &str)],
        body: Vec<u8>,
    ) -> Result<(StatusCode, HeaderMap, String), RequestError> {
        let mut request = HttpRequest::new(body.into());
        *request.method_mut() = method.parse().map_err(RequestError::invalid)?;
        *request.uri_mut() = url.parse().map_err(RequestError::invalid)?;
        for (name, value) in headers {
            let name: HeaderName = name.parse().map_err(RequestError::invalid)?;
            request.headers_mut().append(name, value.parse().map_err(RequestError::invalid)?);
        }
        let response = self.client()?.execute(request).await.map_err(RequestError::unanswered)?;
        let (head, body) = response.into_parts();
        let body = short_answer::read(body).await.map_err(RequestError::unanswered)?;
        Ok((head.status, head.headers, String::from_utf8_lossy(&body).into_owned()))
    }

    fn client(&self) -> Result<&HttpClient, RequestError> {
        if let Some(client) = self.client.get() {
            return Ok(client);
        }
        let client = self.connector.connect(&self.options).map_err(RequestError::invalid)?;
        Ok(self.client.get_or_init(|| client))
    }
}

/// A failed request for credentials.
pub(super) struct RequestError {
    /// The HTTP status, if the service answered.
    pub(super) status: Option<u16>,
    error: LoginError,
}

impl RequestError {
    pub(super) fn answered(status: u16, body: &str) -> Self {
        Self { status: Some(status), error: LoginError::answered(status, body) }
    }

    fn invalid(error: impl Error) -> Self {
        Self { status: None, error: LoginError::new(format!("its URL or token is not valid: {error}")) }
    }

    fn unanswered(error: impl Error + Send + Sync + 'static) -> Self {
        Self { status: None, error: LoginError::classify(Box::new(error)) }
    }

    /// The error for a metadata service. Unless it is busy, the machine has no credentials.
    pub(super) fn without_credentials(self, advice: &'static str) -> LoginError {
        match self.status {
            Some(408 | 410 | 429 | 500..) => self.error,
            _ => LoginError { failure: Failure::NoCredentials(advice), ..self.error },
        }
    }
}

impl From<RequestError> for LoginError {
    fn from(failed: RequestError) -> Self {
        failed.error
    }
}

impl LoginError {
    pub(super) fn transient(reason: String) -> Self {
        Self { failure: Failure::Transient, reason }
    }

    /// The error for a refusal. Of its body, only the code and the message are kept.
    pub(super) fn answered(status: u16, body: &str) -> Self {
        let error = Self::classify(Box::new(Answer::new(status, body)));
        // Advice about buckets and their permissions would mislead.
        let is_about_role = error.reason.contains("sts:AssumeRole") && !error.failure.is_denied();
        if error.failure == Failure::Transient || is_about_role { error } else { Self::new(error.reason) }
    }

    /// Judges and describes `source` by the rules for requests to the store.
    pub(super) fn classify(source: Box<dyn Error + Send + Sync>) -> Self {
        let error = object_store::Error::Generic { store: "login", source };
        Self { failure: Failure::of(&error), reason: Cause::describe(&error) }
    }
}

/// `error` and all errors below it.
pub(super) fn causes<'a>(
    error: &'a (dyn Error + 'static),
) -> impl Iterator<Item = &'a (dyn Error + 'static)> {
    std::iter::successors(Some(error), |error| (*error).source())
}

/// The text of a required member of a JSON object.
#[cfg(feature = "gcs")]
pub(super) fn member<'a>(json: &'a serde_json::Value, name: &str) -> Result<&'a str, LoginError> {
    json[name].as_str().ok_or_else(|| LoginError::new(format!("expected JSON with the member `{name}`")))
}
