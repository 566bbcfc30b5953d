//! TLS, with a certificate that is renewed while the service runs.

use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use hollowcast_runtime::http::{Handshake, Transport};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, UnixTime};
use webpki::{EndEntityCert, KeyUsage};

use super::reload::{Reloader, WhileInvalid};
use crate::configuration::ConfigurationError;

/// Returns a handshake that uses the last good pair of certificate and key, because a renewal replaces the files one by one.
pub(crate) fn handshake(
    certificate: PathBuf,
    key: PathBuf,
    reloader: &Reloader,
) -> Result<Handshake, ConfigurationError> {
    let files = vec![certificate.clone(), key.clone()];
    let settings =
        reloader.follow("http.tls", files, WhileInvalid::Keep, move || load(&certificate, &key))?;
    Ok(Box::new(move |socket| {
        let accepted = TlsAcceptor::from(settings.load_full()).accept(socket);
        Box::pin(async { accepted.await.map(|stream| Box::new(stream) as Box<dyn Transport>) })
    }))
}

fn load(certificate: &Path, key: &Path) -> Result<ServerConfig, ConfigurationError> {
    let chain = CertificateDer::pem_file_iter(certificate).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let chain = chain.map_err(expected("certificates as PEM", certificate))?;
    let own = chain.first().ok_or("there is none").map_err(expected("certificates as PEM", certificate))?;
    let own =
        EndEntityCert::try_from(own).map_err(expected("a certificate of X.509 version 3", certificate))?;
    // Without authorities this always fails, but the dates are checked first.
    let fault =
        own.verify_for_usage(&[], &[], &[], UnixTime::now(), KeyUsage::server_auth(), None, None).err();
    if matches!(fault, Some(webpki::Error::CertExpired { .. })) {
        return Err(ConfigurationError::new(certificate.display(), "the certificate has expired: renew it"));
    }
    let private = PrivateKeyDer::from_pem_file(key)
        .map_err(expected("a private key as PEM, without a password", key))?;
    let mut settings = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .expect("the provider has ciphers for TLS 1.2 and 1.3")
        .with_no_client_auth()
        .with_single_cert(chain, private)
        .map_err(expected(&format!("the key of {}", certificate.display()), key))?;
    settings.alpn_protocols = vec![b"http/1.1".to_vec(), b"http/1.0".to_vec()];
    Ok(settings)
}

fn expected<E: Display>(content: &str, file: &Path) -> impl FnOnce(E) -> ConfigurationError {
    move |error| ConfigurationError::new(file.display(), format_args!("expected {content}: {error}"))
}
