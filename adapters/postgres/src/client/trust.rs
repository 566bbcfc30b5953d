//! Decides whether the certificate of a server is trusted.

use std::net::IpAddr;

use anyhow::{Context, Result, ensure};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::verify_server_name;
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls13_signature_with_raw_key};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, SignatureScheme};

use super::authorities::{Authorities, ChainCheck};
use super::certificate::Certificate;

#[derive(Debug)]
pub(super) struct Trust {
    /// None to accept any certificate.
    pub(super) authorities: Option<Authorities>,
    /// The host that the certificate must name.
    pub(super) host: Option<String>,
    pub(super) algorithms: WebPkiSupportedAlgorithms,
}

impl Trust {
    fn check(&self, own: &CertificateDer<'_>, others: &[CertificateDer<'_>], now: UnixTime) -> Result<()> {
        let Some(authorities) = &self.authorities else { return Ok(()) };
        let certificate = Certificate::parse(own).context("it is malformed")?;
        let legacy_name = self.host.as_deref().filter(|host| !has_alternative_name(own, host));
        if let Some(host) = legacy_name {
            ensure!(names(&certificate, host), "it is not for the host {host}");
        }
        ChainCheck {
            authorities,
            algorithms: self.algorithms.all,
            now,
            has_legacy_name: legacy_name.is_some(),
        }
        .run(&certificate, others)
    }
}

fn has_alternative_name(certificate: &CertificateDer<'_>, host: &str) -> bool {
    let parsed = ParsedCertificate::try_from(certificate).ok().zip(ServerName::try_from(host).ok());
    parsed.is_some_and(|(certificate, host)| verify_server_name(&certificate, &host).is_ok())
}

/// Applies libpq's rule: the common name counts unless there is an alternative name of the host's kind.
fn names(certificate: &Certificate<'_>, host: &str) -> bool {
    let fits = |name: &&[u8]| match (name.strip_prefix(b"*."), host.split_once('.')) {
        (Some(domain), Some((label, rest))) => {
            !label.is_empty() && !rest.is_empty() && domain.eq_ignore_ascii_case(rest.as_bytes())
        }
        _ => name.eq_ignore_ascii_case(host.as_bytes()),
    };
    let Some((domains, addresses)) = certificate.alternative_names() else { return false };
    let address = host.parse().ok().map(|address: IpAddr| match address {
        IpAddr::V4(address) => address.octets().to_vec(),
        IpAddr::V6(address) => address.octets().to_vec(),
    });
    let lacks_kind = if address.is_some() { addresses.is_empty() } else { domains.is_empty() };
    domains.iter().any(fits)
        || address.is_some_and(|address| addresses.contains(&&address[..]))
        || (lacks_kind && certificate.common_name().as_ref().is_some_and(fits))
}

impl ServerCertVerifier for Trust {
    fn verify_server_cert(
        &self,
        own: &CertificateDer<'_>,
        others: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        let Err(error) = self.check(own, others, now) else { return Ok(ServerCertVerified::assertion()) };
        Err(rustls::Error::General(format!("invalid peer certificate: {error}")))
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        own: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let certificate = Certificate::parse(own).ok_or(CertificateError::BadEncoding)?;
        let mut offered = self.algorithms.mapping.iter().filter(|(scheme, _)| *scheme == signed.scheme);
        match offered.any(|(_, algorithms)| certificate.has_signed(algorithms, message, signed.signature())) {
            true => Ok(HandshakeSignatureValid::assertion()),
            false => Err(CertificateError::BadSignature.into()),
        }
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        own: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let certificate = Certificate::parse(own).ok_or(CertificateError::BadEncoding)?;
        verify_tls13_signature_with_raw_key(message, &certificate.public_key.into(), signed, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

#[cfg(test)]
mod tests;
