//! Names the proxy in the failures of a cloud's client.

use async_trait::async_trait;
use hyper_util::client::proxy::matcher::Matcher;
use object_store::client::{HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpService};
use object_store::{ClientConfigKey, ClientOptions};

use super::short_answer;
use crate::store::Proxy;
use crate::store::answer::Answer;

/// The statuses with which proxies refuse a request, or report that they cannot reach the server.
const PROXY_STATUSES: [u16; 6] = [403, 407, 500, 502, 503, 504];

/// A service whose requests may go through a proxy.
#[derive(Debug)]
pub(super) struct Proxied<S> {
    service: S,
    rules: Matcher,
}

impl<S> Proxied<S> {
    /// `options` are those of `service`. A proxy in them replaces all variables for proxies.
    pub(super) fn new(service: S, options: &ClientOptions) -> Self {
        let excluded = options.get_config_value(&ClientConfigKey::ProxyExcludes).unwrap_or_default();
        let rules = match options.get_config_value(&ClientConfigKey::ProxyUrl) {
            Some(url) => Matcher::builder().all(url).no(excluded).build_lossy(),
            None => Matcher::from_system(),
        };
        Self { service, rules }
    }
}

#[async_trait]
impl<S: HttpService> HttpService for Proxied<S> {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let Some(proxy) = Proxy::chosen_by(&self.rules, &request.uri().to_string()) else {
            return self.service.call(request).await;
        };
        // In a tunnel for TLS, all answers are those of the server.
        let is_plain = request.uri().scheme_str() == Some("http");
        let answer = match self.service.call(request).await {
            Ok(answer) if is_plain => unless_of_proxy(answer).await,
            other => other,
        };
        answer.map_err(|error| HttpError::new_boxed(error.kind(), proxy.wrap(Box::new(error))))
    }
}

/// Turns an answer that the proxy may have made into an error. The failures of a store have an error code.
async fn unless_of_proxy(answer: HttpResponse) -> Result<HttpResponse, HttpError> {
    let status = answer.status().as_u16();
    // An answer to HEAD has no code, but S3 names the region in it.
    if !PROXY_STATUSES.contains(&status) || answer.headers().contains_key("x-amz-bucket-region") {
        return Ok(answer);
    }
    let (head, body) = answer.into_parts();
    let body = short_answer::read(body).await?;
    let failure = Answer::new(status, &String::from_utf8_lossy(&body));
    if failure.code.is_none() {
        return Err(HttpError::new(HttpErrorKind::Unknown, failure));
    }
    Ok(HttpResponse::from_parts(head, body.into()))
}
