//! Private certificate authorities for S3 and its credential services.

use object_store::client::{HttpClient, HttpConnector};
use object_store::{Certificate, ClientOptions};

use super::connector::Connector;

/// A [`Connector`] that trusts the authorities of a PEM file in addition to those of the system.
#[derive(Clone, Debug, Default)]
pub(super) struct CaBundle(Vec<Certificate>);

impl CaBundle {
    /// Reads `file`, if there is one. Errors name the `setting` that it comes from.
    pub(super) fn read(setting: &str, file: Option<&str>) -> object_store::Result<Self> {
        let Some(file) = file.map(str::trim).filter(|file| !file.is_empty()) else {
            return Ok(Self::default());
        };
        let problem = match std::fs::read(file).map(|pem| Certificate::from_pem_bundle(&pem)) {
            Ok(Ok(certificates)) if !certificates.is_empty() => return Ok(Self(certificates)),
            Ok(_) => format!("names {file}, which has no valid certificate in PEM format"),
            // The text may include a private key.
            Err(_) if file.contains("-----BEGIN") => {
                "has the content of a PEM file, expected its path".to_owned()
            }
            Err(error) => format!("names {file}, which cannot be read: {error}"),
        };
        Err(object_store::Error::Generic { store: "S3", source: format!("{setting} {problem}").into() })
    }
}

impl HttpConnector for CaBundle {
    fn connect(&self, options: &ClientOptions) -> object_store::Result<HttpClient> {
        Connector.connect(&self.0.iter().cloned().fold(options.clone(), ClientOptions::with_root_certificate))
    }
}
