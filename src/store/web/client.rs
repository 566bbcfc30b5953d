//! Sends the requests of a store over HTTP.

use std::path::PathBuf;
use std::time::Duration;

use async_trait::async_trait;
use object_store::path::Path;
use object_store::{GetOptions, GetResult, Result};
use reqwest::header::{ACCEPT_ENCODING, LOCATION, RANGE};
use reqwest::redirect::Policy;
use url::Url;

use super::WebServer;
use super::response::{self, failed};
use crate::identity::variable;
use crate::store::clients::{Clients, SharedClient};
use crate::store::failure::refusal;
use crate::store::timeouts::Timeouts;
use crate::store::{Proxy, StoreError};
use crate::workers::Registry;

/// The longest silence of a server. A cache is silent while it fetches a file for another reader. It doubles once after a timeout.
const SILENCE: Duration = Duration::from_secs(15);
/// The longest time until a connection stands. Users should hear of an outage within 5 s.
const CONNECTING: Duration = Duration::from_secs(4);
/// The number of redirects that a request follows.
const REDIRECTS: usize = 5;

const NO_TOKEN: &str = "the file of bearer_token_file or HOLLOWCAST_BEARER_TOKEN_FILE cannot be read, or is not one word of \
                        ASCII; correct it";
const BAD_REDIRECT: &str = "the server redirects in a circle, to no valid URL, or from https:// to http://; use the final URL, or correct the server";

static CLIENTS: Registry<SharedClient<reqwest::Client>> = Registry::new();

/// The client of one server.
#[derive(Debug)]
pub(super) struct Client {
    clients: Clients<reqwest::Client>,
    timeouts: Timeouts,
    origin: Url,
    token_file: Option<PathBuf>,
}

impl Client {
    pub(super) fn new(origin: &str, options: &[(&str, &str)]) -> Result<Self, StoreError> {
        let mut token_file = variable("HOLLOWCAST_BEARER_TOKEN_FILE").map(PathBuf::from);
        for (option, value) in options {
            if *option != "bearer_token_file" {
                let (option, advice) = ((*option).to_owned(), "its only option is bearer_token_file");
                return Err(StoreError::Option { option, cloud: "a web server", advice });
            }
            token_file = (!value.is_empty()).then(|| PathBuf::from(value));
        }
        Proxy::check_variables().map_err(|problem| StoreError::Settings {
            url: origin.to_owned(),
            source: failed(problem).into(),
        })?;
        let url = Url::parse(origin).expect("the origin comes from a URL");
        let client = Self {
            clients: Clients::new(&CLIENTS, url.scheme()),
            timeouts: Timeouts::new(CONNECTING),
            origin: url,
            token_file,
        };
        client
            .http(1)
            .map_err(|error| StoreError::Settings { url: origin.to_owned(), source: error.into() })?;
        Ok(client)
    }

    /// The HTTP client whose timeouts are `factor` times as long as usual.
    fn http(&self, factor: u32) -> Result<&reqwest::Client> {
        // The client's own redirects would send the token along when another host redirects to itself.
        let builder = || {
            let agent = concat!("hollowcast/", env!("CARGO_PKG_VERSION"));
            let builder = reqwest::Client::builder().user_agent(agent).redirect(Policy::none());
            let builder = builder.no_gzip().no_brotli().no_zstd().no_deflate();
            builder.http1_only().connect_timeout(CONNECTING * factor).read_timeout(SILENCE * factor.min(2))
        };
        // A host without certificates can still speak plain HTTP.
        self.clients
            .get(factor, || {
                builder().build().or_else(|error| match self.origin.scheme() {
                    "http" => builder().tls_certs_only([]).build(),
                    _ => Err(error),
                })
            })
            .map_err(failed)
    }

    /// Reads the token for each request, so that a new one counts at once.
    async fn token(&self) -> Result<Option<String>> {
        let Some(file) = &self.token_file else { return Ok(None) };
        let text = tokio::fs::read_to_string(file).await.map_err(|_| refusal(NO_TOKEN))?;
        match text.trim() {
            // It may be being written.
            "" => Err(failed(format!("the token in {} is empty", file.display()))),
            token if token.bytes().all(|byte| byte.is_ascii_graphic()) => Ok(Some(token.to_owned())),
            _ => Err(refusal(NO_TOKEN)),
        }
    }
}

#[async_trait]
impl WebServer for Client {
    async fn get(&self, path: &Path, options: GetOptions) -> Result<GetResult> {
        let (mut url, mut token) = (self.origin.clone(), self.token().await?);
        url.path_segments_mut().expect("a web URL has a path").clear().extend(path.parts());
        for _ in 0..=REDIRECTS {
            let current = self.timeouts.begin();
            let mut request = self.http(current.factor)?.get(url.clone()).header(ACCEPT_ENCODING, "identity");
            if let Some(range) = &options.range {
                request = request.header(RANGE, range.to_string());
            }
            if let Some(token) = &token {
                request = request.bearer_auth(token);
            }
            let answer = request.send().await;
            self.timeouts.end(current, answer.as_ref().is_err_and(reqwest::Error::is_timeout));
            // The URL of a redirect may contain a signature.
            let answer = answer.map_err(|error| with_proxy(failed(error.without_url()), &url))?;
            if !matches!(answer.status().as_u16(), 301..=303 | 307 | 308) {
                return response::read(answer, path, options.range)
                    .await
                    .map_err(|error| with_proxy(error, &url));
            }
            let next = answer.headers().get(LOCATION).and_then(|next| url.join(next.to_str().ok()?).ok());
            let next = next.filter(|next| ["https", url.scheme()].contains(&next.scheme()));
            url = next.ok_or_else(|| refusal(BAD_REDIRECT))?;
            token = token.filter(|_| url.origin() == self.origin.origin());
        }
        Err(refusal(BAD_REDIRECT))
    }
}

/// Names the proxy for `url` in an error that it may have caused.
fn with_proxy(error: object_store::Error, url: &Url) -> object_store::Error {
    let object_store::Error::Generic { source, .. } = error else { return error };
    match Proxy::of(url.as_str()) {
        Some(proxy) => failed(proxy.wrap(source)),
        None => failed(source),
    }
}
