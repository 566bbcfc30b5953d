//! Decides whether the certificate of a server is trusted.
//!
//! rustls follows the rules of the web. The recipes in PostgreSQL's manual break them: their certificates have version 1,
//! or are their own authority, and have the host only as their common name. libpq accepts those, so they are checked here.

use std::net::IpAddr;

use anyhow::{Context, Result, ensure};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::{WebPkiSupportedAlgorithms, verify_tls13_signature_with_raw_key};
use rustls::pki_types::{
    CertificateDer, CertificateRevocationListDer, ServerName, SignatureVerificationAlgorithm, UnixTime,
};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, DigitallySignedStruct, RootCertStore, SignatureScheme};

use super::certificate::{Certificate, RevocationList, Signed};

/// The most certificates from that of the server to its root.
const MAX_CHAIN: usize = 8;

#[derive(Debug)]
pub(super) struct Trust {
    /// None to accept any certificate.
    pub(super) authorities: Option<Authorities>,
    /// The host that the certificate must name.
    pub(super) host: Option<String>,
    pub(super) algorithms: WebPkiSupportedAlgorithms,
}

#[derive(Debug)]
pub(super) struct Authorities {
    /// If there are none, Mozilla's list counts.
    pub(super) roots: Vec<CertificateDer<'static>>,
    pub(super) revocations: Vec<CertificateRevocationListDer<'static>>,
}

impl Trust {
    fn check(&self, own: &CertificateDer<'_>, others: &[CertificateDer<'_>], now: UnixTime) -> Result<()> {
        let Some(authorities) = &self.authorities else { return Ok(()) };
        let certificate = Certificate::parse(own).context("it is malformed")?;
        let mut is_settled = false;
        if !certificate.is_version_1 && !certificate.is_authority() && !authorities.roots.contains(own) {
            let mut store = RootCertStore::empty();
            store.add_parsable_certificates(authorities.roots.iter().cloned());
            if authorities.roots.is_empty() {
                store.extend(webpki_roots::TLS_SERVER_ROOTS.iter().cloned());
            }
            let parsed = ParsedCertificate::try_from(own)?;
            verify_server_cert_signed_by_trust_anchor(&parsed, &store, others, now, self.algorithms.all)?;
            let is_named = |host: &str| {
                ServerName::try_from(host).is_ok_and(|name| verify_server_name(&parsed, &name).is_ok())
            };
            is_settled = authorities.revocations.is_empty() && self.host.as_deref().is_none_or(is_named);
        }
        if is_settled {
            return Ok(());
        }
        if let Some(host) = &self.host {
            ensure!(names(&certificate, host), "it is not for the host {host}");
        }
        self.check_chain(authorities, &certificate, others, now)
    }

    /// Follows the issuers up to a root that has signed itself.
    fn check_chain(
        &self,
        authorities: &Authorities,
        own: &Certificate<'_>,
        others: &[CertificateDer<'_>],
        now: UnixTime,
    ) -> Result<()> {
        let is_trusted =
            |certificate: &Certificate| authorities.roots.iter().any(|root| **root == *certificate.der);
        let known: Vec<_> =
            authorities.roots.iter().chain(others).filter_map(|der| Certificate::parse(der)).collect();
        let mut current = own;
        for depth in 0..MAX_CHAIN {
            ensure!(current.is_valid_at(now), "it or its authority has expired, or is not valid yet");
            ensure!(
                current.may_serve(),
                "it or its authority is not for servers, or has constraints that are not supported"
            );
            if current.subject == current.issuer && is_trusted(current) {
                return self.check_revocation(authorities, current, current, now);
            }
            let issuer = known.iter().filter(|issuer| {
                issuer.subject == current.issuer
                    && (issuer.may_issue(depth) || (issuer.is_version_1 && is_trusted(issuer)))
                    && self.has_signed(issuer, &current.signed)
            });
            let Some(issuer) = issuer.min_by_key(|issuer| !issuer.is_valid_at(now)) else { break };
            self.check_revocation(authorities, current, issuer, now)?;
            current = issuer;
        }
        Err(rustls::Error::from(CertificateError::UnknownIssuer).into())
    }

    /// As with libpq, each authority needs a list if any has one.
    fn check_revocation(
        &self,
        authorities: &Authorities,
        certificate: &Certificate<'_>,
        issuer: &Certificate<'_>,
        now: UnixTime,
    ) -> Result<()> {
        let mut is_covered = authorities.revocations.is_empty();
        for list in &authorities.revocations {
            let list =
                RevocationList::parse(list).context("a list of sslcrl is malformed, or only a part")?;
            if list.issuer == issuer.subject && self.has_signed(issuer, &list.signed) {
                ensure!(
                    !list.serials.contains(&certificate.serial),
                    "it or its authority is revoked by sslcrl"
                );
                is_covered |= list.is_valid_at(now);
            }
        }
        ensure!(is_covered, "sslcrl has no current list of one of its authorities");
        Ok(())
    }

    fn has_signed(&self, issuer: &Certificate<'_>, signed: &Signed<'_>) -> bool {
        is_signature(issuer, self.algorithms.all, signed.content, signed.signature)
    }
}

fn is_signature(
    signer: &Certificate<'_>,
    algorithms: &[&dyn SignatureVerificationAlgorithm],
    content: &[u8],
    signature: &[u8],
) -> bool {
    webpki::RawPublicKeyEntity::try_from(&signer.public_key.into()).is_ok_and(|key| {
        algorithms.iter().any(|algorithm| key.verify_signature(*algorithm, content, signature).is_ok())
    })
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
        let reason = match error.downcast_ref::<rustls::Error>() {
            Some(rustls::Error::InvalidCertificate(CertificateError::UnknownIssuer)) => {
                "no trusted authority has signed it; name the file of its authority as sslrootcert".to_owned()
            }
            Some(rustls::Error::InvalidCertificate(reason)) => reason.to_string(),
            _ => error.to_string(),
        };
        Err(rustls::Error::General(format!("invalid peer certificate: {reason}")))
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        own: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        let certificate = Certificate::parse(own).ok_or(CertificateError::BadEncoding)?;
        let mut offered = self.algorithms.mapping.iter().filter(|(scheme, _)| *scheme == signed.scheme);
        match offered
            .any(|(_, algorithms)| is_signature(&certificate, algorithms, message, signed.signature()))
        {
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
