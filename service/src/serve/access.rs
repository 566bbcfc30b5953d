//! The settings for access to the read service.

use std::net::SocketAddr;
use std::path::PathBuf;

use hollowcast_runtime::http::Handshake;
use serde::Deserialize;

use crate::configuration::{ConfigurationError, TOKEN_VARIABLE, optional};
use crate::http::{Hosts, Reloader, TokensFile};
use crate::metrics::Metrics;

/// The keys of `[http]` for which [`HttpConfiguration`](crate::http::HttpConfiguration) has no field. `serve.toml` explains them.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Eq)]
#[non_exhaustive]
pub struct AccessConfiguration {
    /// The file with named tokens and their rights.
    #[serde(deserialize_with = "optional")]
    pub tokens_file: Option<PathBuf>,
    /// Whether the service may listen beyond loopback without a token.
    pub allow_anonymous: bool,
    /// The names that the service answers to.
    pub hosts: Vec<String>,
    /// The file of the access log; `-` for standard output.
    #[serde(deserialize_with = "optional")]
    pub access_log: Option<PathBuf>,
    /// Address and port of `/metrics`, `/healthz` and `/readyz`; none for those of the service.
    #[serde(deserialize_with = "optional")]
    pub operations_listen: Option<SocketAddr>,
    /// The files for TLS.
    pub tls: TlsConfiguration,
}

/// The table `[http.tls]` of the configuration.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Eq)]
#[non_exhaustive]
pub struct TlsConfiguration {
    /// The certificate as PEM, followed by those of intermediate authorities.
    #[serde(deserialize_with = "optional")]
    pub certificate: Option<PathBuf>,
    /// Its private key as PEM.
    #[serde(deserialize_with = "optional")]
    pub key: Option<PathBuf>,
}

impl AccessConfiguration {
    /// Refuses to offer the data beyond this machine unless somebody has chosen who may read it.
    pub(super) fn require_choice(
        &self,
        address: SocketAddr,
        has_token: bool,
    ) -> Result<(), ConfigurationError> {
        if has_token || self.allow_anonymous || is_loopback(address) {
            return Ok(());
        }
        let reason = format!(
            "everybody who reaches {address} could read all records; require a token with {TOKEN_VARIABLE} or \
             --tokens-file (see docs/http.md), or in a trusted network pass --allow-anonymous or set http.allow_anonymous = true \
             (reader.allowAnonymous in the Helm chart)"
        );
        Err(ConfigurationError::new("http.listen", reason))
    }

    /// Returns the names to answer. Anonymous clients in a network use names that the service cannot know.
    pub(super) fn admitted_hosts(&self) -> Result<Hosts, ConfigurationError> {
        Hosts::new(&self.hosts, self.allow_anonymous)
    }

    /// Checks the settings and reads their files. Returns the number of named tokens, if there is a file for them.
    ///
    /// # Errors
    /// The first setting that would keep the service from starting. The access log and the port are not tried.
    pub fn check(&self) -> Result<Option<usize>, ConfigurationError> {
        self.admitted_hosts()?;
        self.tls.handshake(&Reloader::new(&Metrics::default()))?;
        Ok(self.tokens_file.as_deref().map(TokensFile::load).transpose()?.map(|file| file.count()))
    }
}

/// Tells whether only this machine can reach `address`.
fn is_loopback(address: SocketAddr) -> bool {
    address.ip().to_canonical().is_loopback()
}

impl TlsConfiguration {
    /// Returns `None` for plain HTTP.
    pub(super) fn handshake(&self, reloader: &Reloader) -> Result<Option<Handshake>, ConfigurationError> {
        let reason = match (&self.certificate, &self.key) {
            (None, None) => return Ok(None),
            #[cfg(feature = "https")]
            (Some(certificate), Some(key)) => {
                return crate::http::tls::handshake(certificate.clone(), key.clone(), reloader).map(Some);
            }
            _ if cfg!(feature = "https") => "set both http.tls.certificate and http.tls.key, or neither",
            _ => {
                "this program was built without TLS: build it with the feature `https`, or let a proxy add TLS"
            }
        };
        #[cfg(not(feature = "https"))]
        let _ = reloader;
        Err(ConfigurationError::new("http.tls", reason))
    }
}
