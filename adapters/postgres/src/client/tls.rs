//! Encrypts a connection. Files are read each time, so renewed certificates need no restart.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Once};

use anyhow::{Context, Result, anyhow, bail, ensure};
use bytes::BytesMut;
use postgres_protocol::message::frontend;
use rustls::client::ResolvesClientCert;
use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, CertificateRevocationListDer, PrivateKeyDer, ServerName};
use rustls::sign::CertifiedKey;
use rustls::version::{TLS12, TLS13};
use rustls::{ClientConfig, SignatureScheme, SupportedProtocolVersion};
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::account;
use super::authorities::Authorities;
use super::certificate::{Certificate, RevocationList};
use super::parameters::Parameters;
use super::socket::Socket;
use super::trust::Trust;

const PROTOCOL: &[u8] = b"postgresql";

pub(super) struct TlsOptions {
    pub(super) mode: &'static str,
    pub(super) mode_origin: String,
    pub(super) certificate_mode: &'static str,
    is_direct: bool,
    sends_name: bool,
    versions: Vec<&'static SupportedProtocolVersion>,
    root: Option<PathBuf>,
    revoked: Option<PathBuf>,
    revoked_folder: Option<PathBuf>,
    certificate: Option<PathBuf>,
    /// `PGSSLCERT` is often set to a missing file, to turn the default off.
    may_lack_certificate: bool,
    key: Option<PathBuf>,
    any_host_warning: Once,
}

/// The content of the files that a handshake needs.
pub(super) struct TlsFiles {
    authorities: Option<Authorities>,
    key: Option<Arc<CertifiedKey>>,
}

/// What a login needs to know of the handshake.
pub(super) struct Channel {
    /// Binds the login to the server's certificate; none if RFC 5929 defines no hash for its signature.
    pub(super) hash: Option<Vec<u8>>,
    pub(super) has_sent_certificate: bool,
}

impl TlsOptions {
    pub(super) fn new(given: &Parameters) -> Result<Self> {
        let mut mode = given
            .choice("sslmode", &["prefer", "disable", "allow", "require", "verify-ca", "verify-full"])?;
        let mode_origin = given.origin("sslmode");
        if given.get("sslrootcert") == Some("system") {
            let is_weak = given.get("sslmode").is_some() && mode != "verify-full";
            ensure!(!is_weak, "with sslrootcert=system, {mode_origin} must be verify-full");
            mode = "verify-full";
        }
        let is_direct = given.choice("sslnegotiation", &["postgres", "direct"])? == "direct";
        let is_optional = matches!(mode, "disable" | "allow" | "prefer");
        ensure!(
            !(is_direct && is_optional),
            "with sslnegotiation=direct, {mode_origin} must be require or stricter"
        );
        let lowest = given.choice("ssl_min_protocol_version", &["TLSv1.2", "TLSv1", "TLSv1.1", "TLSv1.3"])?;
        let highest = given.choice("ssl_max_protocol_version", &["TLSv1.3", "TLSv1.2"])?;
        ensure!(lowest <= highest, "ssl_min_protocol_version is above ssl_max_protocol_version");
        let versions = [("TLSv1.3", &TLS13), ("TLSv1.2", &TLS12)].into_iter();
        let path = |name| given.get(name).map(PathBuf::from);
        Ok(Self {
            mode,
            mode_origin,
            certificate_mode: given.choice("sslcertmode", &["allow", "disable", "require"])?,
            is_direct,
            sends_name: given.get("sslsni").is_none_or(|value| value.starts_with('1')),
            versions: versions
                .filter(|(name, _)| (lowest..=highest).contains(name))
                .map(|(_, version)| version)
                .collect(),
            root: path("sslrootcert"),
            revoked: path("sslcrl"),
            revoked_folder: path("sslcrldir"),
            certificate: path("sslcert"),
            may_lack_certificate: given.is_from_variable("sslcert"),
            key: path("sslkey"),
            any_host_warning: Once::new(),
        })
    }

    /// Returns whether the configuration names files, and allows the TLS that they are for.
    pub(super) fn names_files(&self) -> bool {
        let paths = [&self.root, &self.revoked, &self.revoked_folder, &self.certificate];
        self.mode != "disable" && paths.iter().any(|path| path.is_some())
    }

    pub(super) fn read_files(&self) -> Result<TlsFiles> {
        let authorities = self.authorities()?;
        if self.mode == "verify-ca" && authorities.as_ref().is_some_and(|trusted| trusted.roots.is_empty()) {
            self.any_host_warning.call_once(|| {
                tracing::warn!(
                    "sslmode=verify-ca without sslrootcert accepts a certificate of a public authority for any host; \
                     set sslmode=verify-full"
                );
            });
        }
        Ok(TlsFiles { authorities, key: self.certified_key()? })
    }

    /// Asks the server for TLS.
    pub(super) async fn is_offered(&self, stream: &mut TcpStream) -> Result<bool> {
        if self.is_direct {
            return Ok(true);
        }
        let mut request = BytesMut::new();
        frontend::ssl_request(&mut request);
        stream.write_all(&request).await?;
        // Only one byte is read, so that nothing from before the handshake passes for encrypted.
        match stream.read_u8().await.context("the server does not answer the request for TLS")? {
            b'S' => Ok(true),
            b'N' => Ok(false),
            _ => bail!("the server fails at the request for TLS, or is no PostgreSQL"),
        }
    }

    pub(super) async fn start(
        &self,
        stream: TcpStream,
        host: &str,
        files: TlsFiles,
    ) -> Result<(Box<dyn Socket>, Channel)> {
        let provider = Arc::new(default_provider());
        let trust = Trust {
            authorities: files.authorities,
            host: (self.mode == "verify-full").then(|| host.to_owned()),
            algorithms: provider.signature_verification_algorithms,
        };
        let identity = Arc::new(Identity { key: files.key, is_sent: AtomicBool::new(false) });
        let mut configuration = ClientConfig::builder_with_provider(provider)
            .with_protocol_versions(&self.versions)?
            .dangerous()
            .with_custom_certificate_verifier(Arc::new(trust))
            .with_client_cert_resolver(identity.clone());
        (configuration.enable_sni, configuration.alpn_protocols) = (self.sends_name, vec![PROTOCOL.to_vec()]);
        let name = ServerName::try_from(host.to_owned()).unwrap_or(stream.peer_addr()?.ip().into());
        let stream =
            TlsConnector::from(Arc::new(configuration)).connect(name, stream).await.map_err(|error| {
                match error.get_ref().and_then(|inner| inner.downcast_ref::<rustls::Error>()) {
                    Some(rustls::Error::General(reason)) => anyhow!("{reason}"),
                    _ => anyhow!("the TLS handshake fails: {error}"),
                }
            })?;
        let (_, state) = stream.get_ref();
        ensure!(
            !self.is_direct || state.alpn_protocol() == Some(PROTOCOL),
            "the server does not support sslnegotiation=direct"
        );
        let hash =
            state.peer_certificates().and_then(|chain| Certificate::parse(chain.first()?)?.end_point_hash());
        let channel = Channel { hash, has_sent_certificate: identity.is_sent.load(Ordering::Relaxed) };
        Ok((Box::new(BufReader::new(stream)), channel))
    }

    /// Returns whom to trust; `None` to accept any server. As with libpq, a file of authorities counts in each mode.
    fn authorities(&self) -> Result<Option<Authorities>> {
        let is_system = self.root.as_deref() == Some(Path::new("system"));
        let roots = match self.root.clone().or_else(|| account::in_home(".postgresql/root.crt")) {
            Some(_) if is_system => rustls_native_certs::load_native_certs().certs,
            Some(path) => read_certificates("sslrootcert", &path)?,
            None if self.mode.starts_with("verify-") => Vec::new(),
            None => {
                let has_lists = self.revoked.is_some() || self.revoked_folder.is_some();
                ensure!(!has_lists, "sslcrl and sslcrldir need sslrootcert");
                return Ok(None);
            }
        };
        let mut files: Vec<_> = self.revoked.iter().cloned().collect();
        if let Some(folder) = &self.revoked_folder {
            let entries = folder
                .read_dir()
                .with_context(|| format!("cannot read the sslcrldir {}", folder.display()))?;
            let paths = entries.map(|entry| Ok(entry?.path())).collect::<Result<Vec<_>>>()?;
            // `openssl rehash` names the lists HASH.r0, HASH.r1 and so on.
            let is_list = |path: &PathBuf| {
                path.extension()
                    .and_then(|end| end.to_str()?.strip_prefix('r')?.parse::<u32>().ok())
                    .is_some()
            };
            files.extend(paths.into_iter().filter(is_list));
            ensure!(!files.is_empty(), "the sslcrldir {} has no lists; run openssl rehash", folder.display());
        } else if files.is_empty() && !roots.is_empty() && !is_system {
            files.extend(account::in_home(".postgresql/root.crl"));
        }
        let lists = files.iter().map(|path| read_revocations(path));
        Ok(Some(Authorities { roots, revocations: lists.collect::<Result<Vec<_>>>()?.concat() }))
    }

    fn certified_key(&self) -> Result<Option<Arc<CertifiedKey>>> {
        let path = self.certificate.clone().or_else(|| account::in_home(".postgresql/postgresql.crt"));
        let path = path.filter(|path| {
            self.certificate_mode != "disable" && !(self.may_lack_certificate && is_missing(path))
        });
        let Some(path) = path else { return Ok(None) };
        let chain = read_certificates("sslcert", &path)?;
        let path = self.key.clone().or_else(|| account::in_home(".postgresql/postgresql.key"));
        let path = path.context("the client certificate has no key; set sslkey")?;
        let (content, shown) = (account::read_private("sslkey", &path)?, path.display());
        ensure!(
            !String::from_utf8_lossy(&content).contains("ENCRYPTED"),
            "the sslkey {shown} is encrypted, and sslpassword is not supported; decrypt it with openssl pkey"
        );
        let key = PrivateKeyDer::from_pem_slice(&content).ok().or_else(|| content.try_into().ok());
        let key = key.and_then(|key| default_provider().key_provider.load_private_key(key).ok());
        let key = key.with_context(|| {
            format!("the sslkey {shown} is no key for RSA from 2048 bits, ECDSA or Ed25519")
        })?;
        // rustls would compare them too, but it refuses certificates of version 1.
        let certified = chain.first().and_then(|own| Certificate::parse(own)).map(|own| own.public_key);
        ensure!(
            key.public_key().as_deref() == certified,
            "the sslkey {shown} does not belong to the sslcert"
        );
        Ok(Some(Arc::new(CertifiedKey::new(chain, key))))
    }
}

fn is_missing(path: &Path) -> bool {
    path.metadata().is_err_and(|error| matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory))
}

fn read_certificates(parameter: &str, path: &Path) -> Result<Vec<CertificateDer<'static>>> {
    let all: Vec<CertificateDer> = read_all(parameter, path)?;
    let is_sound = all.iter().all(|der| Certificate::parse(der).is_some());
    ensure!(is_sound, "the {parameter} {} has a malformed certificate", path.display());
    Ok(all)
}

fn read_revocations(path: &Path) -> Result<Vec<CertificateRevocationListDer<'static>>> {
    let all: Vec<CertificateRevocationListDer> = read_all("sslcrl", path)?;
    let is_sound = all.iter().all(|der| RevocationList::parse(der).is_some());
    ensure!(is_sound, "the sslcrl {} has a malformed or partial list; use a complete one", path.display());
    Ok(all)
}

/// Reads a PEM file, which must have at least one item.
fn read_all<T: PemObject>(parameter: &str, path: &Path) -> Result<Vec<T>> {
    let items = T::pem_slice_iter(&account::read(parameter, path)?).collect::<Result<Vec<_>, _>>();
    let items = items.ok().filter(|items| !items.is_empty());
    items.with_context(|| format!("the {parameter} {} is no PEM file of that kind", path.display()))
}

/// The client certificate, and whether the server has asked for it.
#[derive(Debug)]
struct Identity {
    key: Option<Arc<CertifiedKey>>,
    is_sent: AtomicBool,
}

impl ResolvesClientCert for Identity {
    fn resolve(&self, _: &[&[u8]], schemes: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        let key = self.key.clone().filter(|certified| certified.key.choose_scheme(schemes).is_some());
        self.is_sent.store(key.is_some(), Ordering::Relaxed);
        key
    }

    fn has_certs(&self) -> bool {
        self.key.is_some()
    }
}
