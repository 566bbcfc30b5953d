//! The certificate of a command, from its options or from the table `[tls]`.

use std::path::PathBuf;

use clap::Args;
use hollowcast_kv_client::{Channels, Tls, TlsFiles};
use hollowcast_runtime::configuration::{ConfigurationError, optional};
use serde::Deserialize;

/// The options for TLS, and the table `[tls]`.
#[derive(Args, Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct TlsOptions {
    /// CA certificates for mutual TLS authentication, as PEM
    #[arg(id = "tls-ca", long, global = true, env = "HOLLOWCAST_KV_TLS_CA", value_name = "FILE")]
    #[serde(deserialize_with = "optional")]
    ca: Option<PathBuf>,
    /// Certificate of this process, as PEM
    #[arg(id = "tls-certificate", long, global = true)]
    #[arg(env = "HOLLOWCAST_KV_TLS_CERTIFICATE", value_name = "FILE")]
    #[serde(deserialize_with = "optional")]
    certificate: Option<PathBuf>,
    /// Its private key, as PEM
    #[arg(id = "tls-key", long, global = true, env = "HOLLOWCAST_KV_TLS_KEY", value_name = "FILE")]
    #[serde(deserialize_with = "optional")]
    key: Option<PathBuf>,
    #[arg(skip)]
    pub(crate) allow_plaintext: bool,
}

impl TlsOptions {
    /// Lets these options prevail over a configuration.
    pub(crate) fn over(&self, file: Self) -> Self {
        let Self { ca, certificate, key, .. } = self.clone();
        Self {
            ca: ca.or(file.ca),
            certificate: certificate.or(file.certificate),
            key: key.or(file.key),
            ..file
        }
    }

    /// Reads the files, if there are any.
    pub(crate) fn channels(&self) -> Result<Channels, ConfigurationError> {
        let Self { ca, certificate, key, .. } = self.clone();
        if ca.is_none() && certificate.is_none() && key.is_none() {
            return Ok(Channels::default());
        }
        let require = |file: Option<PathBuf>, name| {
            let reason = format!("ca, certificate and key are needed together; add --tls-{name}");
            file.ok_or_else(|| ConfigurationError::new(format_args!("tls.{name}"), reason))
        };
        let files = TlsFiles {
            ca: require(ca, "ca")?,
            certificate: require(certificate, "certificate")?,
            key: require(key, "key")?,
        };
        Tls::open(files).map(Channels::with_tls).map_err(|error| ConfigurationError::new("tls", error))
    }
}
