//! Turns PEM files into the settings of both ends of a connection.

use std::fmt::Display;
use std::path::Path;
use std::sync::Arc;

use rustls::crypto::aws_lc_rs;
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::WebPkiClientVerifier;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::version::TLS13;
use rustls::{ClientConfig, RootCertStore, ServerConfig};

use crate::{Error, ErrorKind, Identity, Result, TlsFiles};

/// The settings of both ends of a connection.
pub(crate) struct Credentials {
    pub(super) identity: Identity,
    pub(super) client: Arc<ClientConfig>,
    pub(super) server: Arc<ServerConfig>,
}

impl Credentials {
    pub(super) fn read(files: &TlsFiles) -> Result<Self> {
        let read = |file| std::fs::read(file).map_err(expected("a readable PEM file", file));
        let (ca, certificate, key) = (read(&files.ca)?, read(&files.certificate)?, read(&files.key)?);
        let mut authorities = RootCertStore::empty();
        for authority in certificates(&ca, &files.ca)? {
            authorities.add(authority).map_err(expected("the certificate of an authority", &files.ca))?;
        }
        let chain = certificates(&certificate, &files.certificate)?;
        let identity = unexpired(&chain[0], &files.certificate)?;
        let key = PrivateKeyDer::from_pem_slice(&key)
            .map_err(expected("a private key as PEM, without a password,", &files.key))?;
        let certified = CertifiedKey::from_der(chain, key, &aws_lc_rs::default_provider())
            .map_err(expected(&format!("the key of {}", files.certificate.display()), &files.key))?;
        Self::new(identity, Arc::new(authorities), Arc::new(certified.into())).map_err(Error::invalid)
    }

    fn new(
        identity: Identity,
        authorities: Arc<RootCertStore>,
        own: Arc<SingleCertAndKey>,
    ) -> Result<Self, Box<dyn std::error::Error>> {
        let provider = Arc::new(aws_lc_rs::default_provider());
        let mut client = ClientConfig::builder_with_provider(provider.clone())
            .with_protocol_versions(&[&TLS13])?
            .with_root_certificates(authorities.clone())
            .with_client_cert_resolver(own.clone());
        let verifier = WebPkiClientVerifier::builder_with_provider(authorities, provider.clone()).build()?;
        let mut server = ServerConfig::builder_with_provider(provider)
            .with_protocol_versions(&[&TLS13])?
            .with_client_cert_verifier(verifier)
            .with_cert_resolver(own);
        client.alpn_protocols.push(b"h2".into());
        server.alpn_protocols.push(b"h2".into());
        // A resumed session would skip the check of the certificates.
        server.send_tls13_tickets = 0;
        Ok(Self { identity, client: Arc::new(client), server: Arc::new(server) })
    }
}

/// Returns at least one certificate.
fn certificates(pem: &[u8], file: &Path) -> Result<Vec<CertificateDer<'static>>> {
    let all: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(pem).collect();
    all.and_then(|all| if all.is_empty() { Err(pem::Error::NoItemsFound) } else { Ok(all) })
        .map_err(expected("certificates as PEM", file))
}

fn unexpired(certificate: &CertificateDer<'_>, file: &Path) -> Result<Identity> {
    let identity = Identity::of(certificate)
        .map_err(expected("a certificate of X.509 version 3 with subject alternative names", file))?;
    if identity.has_expired() {
        let time = humantime::format_rfc3339(identity.expires_at);
        let message = format!("the certificate {} expired at {time}; renew it", file.display());
        return Err(Error::new(ErrorKind::Denied, message));
    }
    Ok(identity)
}

fn expected<E: Display>(content: &str, file: &Path) -> impl FnOnce(E) -> Error {
    move |error| Error::invalid(format!("expected {content} at {}: {error}", file.display()))
}
