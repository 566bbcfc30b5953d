//! Checks the chain from the certificate of a server to a trusted authority.
//!
//! webpki alone is both too strict and too lax. It refuses the certificates of PostgreSQL's manual, which have version 1
//! or are their own authority. And it ignores the dates, purposes and limits of a root, which libpq obeys. So each chain
//! must pass [`check_limits`], and also webpki if the server has an ordinary certificate.

use anyhow::{Context, Result, anyhow, bail, ensure};
use rustls::pki_types::{
    CertificateDer, CertificateRevocationListDer, SignatureVerificationAlgorithm, TrustAnchor, UnixTime,
};
use webpki::{EndEntityCert, KeyUsage};

use super::certificate::{Certificate, RevocationList, Signed};

/// The most issuers that are tried for one server.
const MAX_ATTEMPTS: usize = 64;

const UNTRUSTED: &str = "no trusted authority has signed it; name the file of its authority as sslrootcert";
const EXPIRED: &str = "it or its authority has expired, or is not valid yet";
const NOT_FOR_SERVERS: &str = "it or its authority is not for servers, by its extendedKeyUsage";
const UNSUPPORTED_SIGNATURE: &str = "it or its authority has an unsupported signature algorithm; use Ed25519, or \
    ECDSA or RSA with SHA-256, SHA-384 or SHA-512, and for RSA-PSS a salt as long as the digest";

#[derive(Debug)]
pub(super) struct Authorities {
    /// If there are none, Mozilla's list counts.
    pub(super) roots: Vec<CertificateDer<'static>>,
    pub(super) revocations: Vec<CertificateRevocationListDer<'static>>,
}

/// The check of the certificates that a server has sent.
pub(super) struct ChainCheck<'c> {
    pub(super) authorities: &'c Authorities,
    pub(super) algorithms: &'c [&'c dyn SignatureVerificationAlgorithm],
    pub(super) now: UnixTime,
    /// Whether the host has matched only by libpq's rules. webpki applies no name constraints to such a name.
    pub(super) has_legacy_name: bool,
}

impl ChainCheck<'_> {
    pub(super) fn run(&self, own: &Certificate<'_>, others: &[CertificateDer<'_>]) -> Result<()> {
        let Authorities { roots, revocations } = self.authorities;
        if roots.is_empty() {
            ensure!(own.is_ordinary() && !self.has_legacy_name && revocations.is_empty(), UNTRUSTED);
            let issuers = self.ask_webpki(own, others, webpki_roots::TLS_SERVER_ROOTS);
            let issuers = issuers.map_err(|error| in_words(&error))?;
            let issuers: Option<Vec<_>> = issuers.iter().map(|der| Certificate::parse(der)).collect();
            let issuers = issuers.context("its authority is malformed")?;
            return check_limits(&[own].into_iter().chain(&issuers).collect::<Vec<_>>(), self.now);
        }
        let known: Vec<_> = roots.iter().chain(others).filter_map(|der| Certificate::parse(der)).collect();
        self.extend(&[own], &known, &mut 0)
    }

    /// Tries each issuer of the last certificate, because an authority may be renewed or cross-signed.
    fn extend(
        &self,
        chain: &[&Certificate<'_>],
        known: &[Certificate<'_>],
        attempts: &mut usize,
    ) -> Result<()> {
        let last = chain.last().expect("a chain begins with the server");
        let is_trusted = self.is_trusted(last);
        if is_trusted && last.is_self_issued() {
            return self.check_chain(chain);
        }
        let has_authority = is_trusted && chain.len() > 1;
        let issuers = known.iter().filter(|issuer| {
            issuer.subject == last.issuer
                && (!has_authority || self.is_trusted(issuer))
                && chain.iter().all(|link| link.der != issuer.der)
        });
        let mut failure = None;
        for issuer in issuers {
            *attempts += 1;
            ensure!(*attempts <= MAX_ATTEMPTS, "its chain has too many certificates");
            if self.has_signed(issuer, &last.signed) {
                let Err(error) = self.extend(&[chain, &[issuer]].concat(), known, attempts) else {
                    return Ok(());
                };
                failure.get_or_insert(error);
            }
        }
        match failure {
            Some(error) => Err(error),
            // sslrootcert has an intermediate authority without its root.
            None if has_authority => self.check_chain(chain),
            None if last.is_self_issued() || last.signed.uses_one_of(self.algorithms) => bail!(UNTRUSTED),
            None => bail!(UNSUPPORTED_SIGNATURE),
        }
    }

    /// Checks a chain whose signatures are right, and whose last certificate is trusted.
    fn check_chain(&self, chain: &[&Certificate<'_>]) -> Result<()> {
        check_limits(chain, self.now)?;
        for (at, certificate) in chain.iter().enumerate() {
            self.check_revocation(certificate, chain.get(at + 1).unwrap_or(certificate))?;
        }
        let [own, between @ .., root] = chain else { return Ok(()) };
        let is_constrained = chain.iter().any(|link| link.has_name_constraints());
        ensure!(
            !is_constrained || (own.is_ordinary() && !self.has_legacy_name),
            "its authority has name constraints, so it needs CA:FALSE, and the host in its subjectAltName"
        );
        if !own.is_ordinary() {
            return Ok(());
        }
        let between: Vec<_> = between.iter().map(|link| link.der.into()).collect();
        let root = root.der.into();
        match webpki::anchor_from_trusted_cert(&root).and_then(|root| self.ask_webpki(own, &between, &[root]))
        {
            // `check_limits` has allowed this extension.
            Err(webpki::Error::UnsupportedCriticalExtension) if !is_constrained => Ok(()),
            verdict => verdict.map(drop).map_err(|error| in_words(&error)),
        }
    }

    /// Returns the intermediate authorities of the chain that webpki accepts.
    fn ask_webpki(
        &self,
        own: &Certificate<'_>,
        others: &[CertificateDer<'_>],
        roots: &[TrustAnchor<'_>],
    ) -> Result<Vec<CertificateDer<'static>>, webpki::Error> {
        let der = CertificateDer::from(own.der);
        let own = EndEntityCert::try_from(&der)?;
        let path = own.verify_for_usage(
            self.algorithms,
            roots,
            others,
            self.now,
            KeyUsage::server_auth(),
            None,
            None,
        )?;
        Ok(path.intermediate_certificates().map(|link| link.der().into_owned()).collect())
    }

    /// As with libpq, each authority needs a list if any has one.
    fn check_revocation(&self, certificate: &Certificate<'_>, issuer: &Certificate<'_>) -> Result<()> {
        let mut is_covered = self.authorities.revocations.is_empty();
        for list in &self.authorities.revocations {
            let list = RevocationList::parse(list).context("a list of sslcrl is malformed")?;
            if list.issuer == certificate.issuer && self.has_signed(issuer, &list.signed) {
                ensure!(
                    !list.serials.contains(&certificate.serial),
                    "it or its authority is revoked by sslcrl"
                );
                is_covered |= list.is_valid_at(self.now);
            }
        }
        ensure!(is_covered, "sslcrl has no current list of one of its authorities");
        Ok(())
    }

    fn is_trusted(&self, certificate: &Certificate<'_>) -> bool {
        self.authorities.roots.iter().any(|root| **root == *certificate.der)
    }

    fn has_signed(&self, issuer: &Certificate<'_>, signed: &Signed<'_>) -> bool {
        issuer.has_signed(self.algorithms, signed.content, signed.signature)
    }
}

/// Checks the dates, the purposes and the right to sign of each certificate. That of the server comes first.
fn check_limits(chain: &[&Certificate<'_>], now: UnixTime) -> Result<()> {
    let mut between = 0;
    for (at, link) in chain.iter().enumerate() {
        ensure!(link.is_valid_at(now), EXPIRED);
        ensure!(link.may_serve(), NOT_FOR_SERVERS);
        if let Some(id) = link.unknown_critical_extension() {
            bail!("it or its authority has the critical extension {id}, which is not supported");
        }
        if at > 0 {
            let is_authority = link.is_authority() || (at + 1 == chain.len() && link.is_legacy_root());
            ensure!(
                is_authority && link.may_issue(between),
                "the certificate {:?} may not sign this chain; it needs CA:TRUE, keyCertSign, and no pathlen below {between}",
                String::from_utf8_lossy(link.common_name().unwrap_or_default())
            );
            between += usize::from(!link.is_self_issued());
        }
    }
    Ok(())
}

fn in_words(error: &webpki::Error) -> anyhow::Error {
    use webpki::Error;
    anyhow!(match error {
        Error::UnknownIssuer | Error::InvalidSignatureForPublicKey => UNTRUSTED,
        Error::CertExpired { .. } | Error::CertNotValidYet { .. } => EXPIRED,
        Error::RequiredEkuNotFoundContext(_) => NOT_FOR_SERVERS,
        Error::UnsupportedSignatureAlgorithmContext(_)
        | Error::UnsupportedSignatureAlgorithmForPublicKeyContext(_) => UNSUPPORTED_SIGNATURE,
        Error::NameConstraintViolation => "the name constraints of its authority do not allow its names",
        Error::UnsupportedCriticalExtension =>
            "it or its authority has a critical extension that is not supported",
        _ => "its chain breaks the rules of RFC 5280; check it with openssl verify -x509_strict",
    })
}
