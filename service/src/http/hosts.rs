//! The names under which the service answers.
//!
//! Any web site can point its own name at the address of a service, and read the answers through a visitor's browser (DNS rebinding). Such a request has
//! the name of that site in `Host`. Nothing else gives it away: over plain HTTP, browsers send no `Sec-Fetch-*`, a GET
//! of the same origin has no `Origin`, and a script may set `User-Agent`.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Instant;

use axum::Router;
use axum::extract::Request;
use axum::http::StatusCode;
use axum::http::header::HOST;
use axum::http::uri::Authority;
use axum::middleware::{Next, from_fn};

use super::{ErrorAnswer, Guard, Shortcut};
use crate::configuration::ConfigurationError;

/// The last labels of names that no web site can register. Kubernetes uses the last two.
const PRIVATE_DOMAINS: [&str; 4] = ["internal", "localhost", "local", "svc"];

/// The names of `http.hosts`. Addresses and `localhost` need not be listed.
#[derive(Clone)]
pub(crate) struct Hosts {
    names: Arc<[String]>,
    /// Whether names without a dot, and those in private domains, need not be listed either.
    admits_private: bool,
}

impl Hosts {
    pub(crate) fn new(names: &[String], admits_private: bool) -> Result<Self, ConfigurationError> {
        let is_letter = |letter: char| letter.is_ascii_alphanumeric() || "-._".contains(letter);
        let is_name = |name: &str| is_address(name) || (!name.is_empty() && name.chars().all(is_letter));
        if let Some(wrong) = names.iter().find(|name| !is_name(name)) {
            let reason = format!(
                "expected a name such as data.example.com, without scheme, port or *, found {wrong:?}"
            );
            return Err(ConfigurationError::new("http.hosts", reason));
        }
        let names = names.iter().map(|name| name.trim_end_matches('.').to_owned()).collect();
        Ok(Self { names, admits_private })
    }

    /// Answers requests for other names with status 421.
    pub(crate) fn protect(&self, router: Router, guard: &Guard) -> Router {
        const ERROR: &str = "this service does not answer to the name in the header Host: add the name to --hosts or http.hosts";
        let (hosts, refused) =
            (self.clone(), Arc::new(guard.counter("unknown", StatusCode::MISDIRECTED_REQUEST)));
        router.layer(from_fn(move |request: Request, next: Next| {
            let (is_admitted, refused) = (hosts.admits(&request), Arc::clone(&refused));
            async move {
                if is_admitted {
                    return next.run(request).await;
                }
                refused.count(Instant::now());
                ErrorAnswer::response(StatusCode::MISDIRECTED_REQUEST, ERROR)
            }
        }))
    }

    /// Leaves requests for other names to the router.
    pub(crate) fn protect_shortcut(&self, shortcut: Shortcut) -> Shortcut {
        let hosts = self.clone();
        Box::new(move |request| if hosts.admits(request) { shortcut(request) } else { None })
    }

    /// A request without a name is admitted, since browsers always send one.
    fn admits<B>(&self, request: &Request<B>) -> bool {
        let mut headers = request.headers().get_all(HOST).iter();
        request.uri().authority().is_none_or(|authority| self.has(authority))
            && headers.all(|host| Authority::try_from(host.as_bytes()).is_ok_and(|host| self.has(&host)))
    }

    fn has(&self, authority: &Authority) -> bool {
        let host = authority.host().trim_end_matches('.');
        let mut names = self.names.iter().map(String::as_str).chain(["localhost"]);
        !authority.as_str().contains('@')
            && (names.any(|name| name.eq_ignore_ascii_case(host))
                || is_address(host)
                || self.admits_private && is_private(host))
    }
}

fn is_private(host: &str) -> bool {
    host.rsplit_once('.')
        .is_none_or(|(_, last)| PRIVATE_DOMAINS.iter().any(|domain| domain.eq_ignore_ascii_case(last)))
}

fn is_address(host: &str) -> bool {
    host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok()
}
