//! Names the HTTP proxy of a failed request. Otherwise, a proxy that is down looks like a server that is
//! down. It also refuses the variables that the clients would ignore.

#[cfg(feature = "web")]
use std::error::Error;

use hyper_util::client::proxy::matcher::Matcher;

const VARIABLES: [&str; 6] =
    ["HTTPS_PROXY", "https_proxy", "HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy"];

/// The proxy of a request, as a URL without its login.
#[derive(Debug)]
pub struct Proxy(String);

/// The failure of a request that was sent through a proxy.
#[cfg(feature = "web")]
#[derive(Debug, thiserror::Error)]
#[error("{}", proxy.named_in(&source.to_string()))]
pub(super) struct ProxiedError {
    pub(super) proxy: Proxy,
    source: Box<dyn Error + Send + Sync>,
}

impl Proxy {
    /// Fails if the variable of a proxy is no URL. An HTTP client would ignore it, and connect directly.
    pub fn check_variables() -> Result<(), String> {
        let is_invalid = |name: &&str| {
            std::env::var(name).is_ok_and(|url| Matcher::builder().all(url).build_strict().is_err())
        };
        VARIABLES.into_iter().find(is_invalid).map_or(Ok(()), |name| {
            Err(format!("{name} is not the URL of a proxy; percent-encode its credentials, or unset it"))
        })
    }

    /// Returns the proxy that variables such as `HTTPS_PROXY` and `NO_PROXY` choose for `url`.
    pub(super) fn of(url: &str) -> Option<Self> {
        Self::chosen_by(&Matcher::from_system(), url)
    }

    pub(super) fn chosen_by(rules: &Matcher, url: &str) -> Option<Self> {
        let chosen = rules.intercept(&url.parse().ok()?)?;
        if has_unencoded_login() {
            return Some(Self("whose credentials need percent-encoding".to_owned()));
        }
        let proxy = chosen.uri();
        // The authority would keep the end of a password that contains an @.
        let port = proxy.port_u16().map_or_default(|port| format!(":{port}"));
        Some(Self(format!("{}://{}{port}", proxy.scheme_str()?, proxy.host()?)))
    }

    /// Adds the proxy for `url`, if there is one, to the text of a failure.
    #[must_use]
    pub fn add_to(failure: &str, url: &str) -> String {
        Self::of(url).map_or_else(|| failure.to_owned(), |proxy| proxy.named_in(failure))
    }

    /// Adds this proxy to an error, which stays the source of the result.
    #[cfg(feature = "web")]
    pub(super) fn wrap(self, source: Box<dyn Error + Send + Sync>) -> Box<dyn Error + Send + Sync> {
        Box::new(ProxiedError { proxy: self, source })
    }

    pub(super) fn named_in(&self, failure: &str) -> String {
        format!("{failure} (through the proxy {})", self.0)
    }
}

/// Whether the variable of a proxy has a login whose beginning would be taken for the host and the port.
fn has_unencoded_login() -> bool {
    VARIABLES.iter().filter_map(|name| std::env::var(name).ok()).any(|url| {
        let after_scheme = url.split_once("://").map_or(url.as_str(), |(_, rest)| rest);
        after_scheme.rsplit_once('@').is_some_and(|(login, _)| login.contains(['/', '#', '?']))
    })
}
