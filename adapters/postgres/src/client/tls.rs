//! Encrypts a connection with OpenSSL, as libpq does. Files are read each time, so renewed certificates need no
//! restart.

use std::io::ErrorKind;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::pin::Pin;

use anyhow::{Context, Result, anyhow, bail, ensure};
use bytes::BytesMut;
use openssl::hash::MessageDigest;
use openssl::nid::Nid;
use openssl::pkey::PKey;
use openssl::ssl::{
    Ssl, SslContext, SslContextBuilder, SslFiletype, SslMethod, SslMode, SslOptions, SslRef, SslVerifyMode,
    SslVersion,
};
use openssl::x509::store::{X509Lookup, X509Store, X509StoreBuilder};
use openssl::x509::verify::{X509CheckFlags, X509VerifyFlags};
use openssl::x509::{X509, X509Ref, X509VerifyResult};
use postgres_protocol::message::frontend;
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;
use tokio_openssl::SslStream;

use super::parameters::Parameters;
use super::socket::Socket;
use super::{account, unwrapped};

/// The list of protocols for ALPN: one name, after its length.
const PROTOCOLS: &[u8] = b"\x0apostgresql";
const CLIENT_ADVICE: &str = "sslcert needs a current one from an authority that the server trusts, followed by any \
                             intermediate authorities";

pub(super) struct TlsOptions {
    pub(super) mode: &'static str,
    pub(super) mode_origin: String,
    pub(super) certificate_mode: &'static str,
    is_direct: bool,
    sends_name: bool,
    lowest_version: SslVersion,
    highest_version: SslVersion,
    root: Option<PathBuf>,
    revoked: Option<PathBuf>,
    revoked_folder: Option<PathBuf>,
    certificate: Option<PathBuf>,
    /// `PGSSLCERT` is often set to a missing file, to turn the default off.
    may_lack_certificate: bool,
    key: Option<PathBuf>,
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
        let version = |name| if name == "TLSv1.3" { SslVersion::TLS1_3 } else { SslVersion::TLS1_2 };
        let path = |name| given.get(name).map(PathBuf::from);
        Ok(Self {
            mode,
            mode_origin,
            certificate_mode: given.choice("sslcertmode", &["allow", "disable", "require"])?,
            is_direct,
            sends_name: given.get("sslsni").is_none_or(|value| value.starts_with('1')),
            lowest_version: version(lowest),
            highest_version: version(highest),
            root: path("sslrootcert"),
            revoked: path("sslcrl"),
            revoked_folder: path("sslcrldir"),
            certificate: path("sslcert"),
            may_lack_certificate: given.is_from_variable("sslcert"),
            key: path("sslkey"),
        })
    }

    /// Returns whether the configuration names files, and allows the TLS that they are for.
    pub(super) fn names_files(&self) -> bool {
        let paths = [&self.root, &self.revoked, &self.revoked_folder, &self.certificate];
        self.mode != "disable" && paths.iter().any(|path| path.is_some())
    }

    /// Returns the settings of a handshake, which then needs no file.
    pub(super) fn read_files(&self) -> Result<SslContext> {
        let mut context = SslContext::builder(SslMethod::tls_client())?;
        context.set_min_proto_version(Some(self.lowest_version))?;
        context.set_max_proto_version(Some(self.highest_version))?;
        context.set_alpn_protos(PROTOCOLS)?;
        // Tokio repeats a write that would block, maybe from another address.
        context.set_mode(SslMode::ACCEPT_MOVING_WRITE_BUFFER | SslMode::ENABLE_PARTIAL_WRITE);
        // Each message has its length, so the session notices a cut by itself.
        context.set_options(SslOptions::IGNORE_UNEXPECTED_EOF);
        if let Some(authorities) = self.authorities()? {
            context.set_cert_store(authorities);
            context.set_verify(SslVerifyMode::PEER);
            // `names` accepts a common name. Without this flag, OpenSSL 4 exempts it from an authority's constraints.
            context.verify_param_mut().set_hostflags(X509CheckFlags::ALWAYS_CHECK_SUBJECT);
        }
        self.add_client_certificate(&mut context)?;
        Ok(context.build())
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
        context: SslContext,
    ) -> Result<(Box<dyn Socket>, Channel)> {
        let mut connection = Ssl::new(&context)?;
        let is_domain = !host.is_empty() && !host.contains(['/', '\0']) && host.parse::<IpAddr>().is_err();
        if self.sends_name && is_domain {
            connection.set_hostname(host)?;
        }
        let mut stream = SslStream::new(connection, stream)?;
        Pin::new(&mut stream).connect().await.map_err(|error| explained(&error, stream.ssl()))?;
        let connection = stream.ssl();
        let certificate = connection.peer_certificate().context("the server has sent no certificate")?;
        ensure!(
            self.mode != "verify-full" || names(&certificate, host),
            "invalid peer certificate: it is not for the host {host}; set host to a name in the certificate, and \
             hostaddr if that name does not lead to the server"
        );
        ensure!(
            !self.is_direct || connection.selected_alpn_protocol() == Some(&PROTOCOLS[1..]),
            "the server does not support sslnegotiation=direct"
        );
        let channel = Channel {
            hash: end_point_hash(&certificate),
            has_sent_certificate: unwrapped::has_signed(connection),
        };
        Ok((Box::new(BufReader::new(stream)), channel))
    }

    /// Returns whom to trust; `None` to accept any server. As with libpq, a file of authorities counts in each mode.
    fn authorities(&self) -> Result<Option<X509Store>> {
        let is_system = self.root.as_deref() == Some(Path::new("system"));
        let mut roots = match self.root.clone().or_else(|| account::in_home(".postgresql/root.crt")) {
            Some(_) if is_system => system_authorities()?,
            Some(path) => read_authorities(&path)?,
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
        if roots.is_empty() {
            ensure!(
                self.mode != "verify-ca",
                "sslmode=verify-ca without sslrootcert would accept a certificate of a public authority for any host; \
                 set sslrootcert, or sslmode=verify-full"
            );
            roots = from_der(webpki_root_certs::TLS_SERVER_ROOT_CERTS);
        }
        store_of(roots, &files).map(Some)
    }

    fn add_client_certificate(&self, context: &mut SslContextBuilder) -> Result<()> {
        let path = self.certificate.clone().or_else(|| account::in_home(".postgresql/postgresql.crt"));
        let path = path.filter(|path| {
            self.certificate_mode != "disable" && !(self.may_lack_certificate && is_missing(path))
        });
        let Some(path) = path else { return Ok(()) };
        let mut chain = read_certificates("sslcert", &path)?;
        let own = chain.remove(0);
        context
            .set_certificate(&own)
            .with_context(|| format!("OpenSSL refuses the sslcert {}", path.display()))?;
        chain.into_iter().try_for_each(|issuer| context.add_extra_chain_cert(issuer))?;
        let path = self.key.clone().or_else(|| account::in_home(".postgresql/postgresql.key"));
        let path = path.context("the client certificate has no key; set sslkey")?;
        let (content, shown) = (account::read_private("sslkey", &path)?, path.display());
        ensure!(
            !String::from_utf8_lossy(&content).contains("ENCRYPTED"),
            "the sslkey {shown} is encrypted, and sslpassword is not supported; decrypt it with openssl pkey"
        );
        let key = PKey::private_key_from_pem(&content).or_else(|_| PKey::private_key_from_der(&content));
        let key = key.ok().with_context(|| format!("the sslkey {shown} is no private key in PEM or DER"))?;
        ensure!(own.public_key()?.public_eq(&key), "the sslkey {shown} does not belong to the sslcert");
        Ok(context.set_private_key(&key)?)
    }
}

/// Returns a store that trusts `roots`, and obeys the revocation lists in some files.
fn store_of(roots: Vec<X509>, lists: &[PathBuf]) -> Result<X509Store> {
    let mut store = X509StoreBuilder::new()?;
    roots.into_iter().try_for_each(|root| store.add_cert(root))?;
    for path in lists {
        // OpenSSL would not say what to do about a file that it cannot read, and its crate panics unless a path is
        // UTF-8.
        account::read("sslcrl", path)?;
        let name = path
            .to_str()
            .with_context(|| format!("the path of the sslcrl {} is no UTF-8", path.display()))?;
        let loaded = store.add_lookup(X509Lookup::file())?.load_crl_file(name, SslFiletype::PEM);
        ensure!(loaded.is_ok(), "the sslcrl {name} is no PEM file with revocation lists");
    }
    // A chain that ends at an intermediate authority could not show that the root has revoked this one.
    store.set_flags(match lists {
        [] => X509VerifyFlags::PARTIAL_CHAIN,
        _ => X509VerifyFlags::CRL_CHECK | X509VerifyFlags::CRL_CHECK_ALL,
    })?;
    Ok(store.build())
}

/// Applies libpq's rule: the common name counts unless there is an alternative name of the host's kind. OpenSSL's own
/// rule would not match an IP address with a common name.
fn names(certificate: &X509Ref, host: &str) -> bool {
    let fits = |name: &[u8]| match (name.strip_prefix(b"*."), host.split_once('.')) {
        (Some(domain), Some((label, rest))) => {
            !label.is_empty() && !rest.is_empty() && domain.eq_ignore_ascii_case(rest.as_bytes())
        }
        _ => name.eq_ignore_ascii_case(host.as_bytes()),
    };
    let alternatives: Vec<_> = certificate.subject_alt_names().into_iter().flatten().collect();
    let domains: Vec<_> = alternatives.iter().filter_map(|name| name.dnsname()).collect();
    let addresses: Vec<_> = alternatives.iter().filter_map(|name| name.ipaddress()).collect();
    let address = host.parse().ok().map(|address: IpAddr| match address {
        IpAddr::V4(address) => address.octets().to_vec(),
        IpAddr::V6(address) => address.octets().to_vec(),
    });
    let lacks_kind = if address.is_some() { addresses.is_empty() } else { domains.is_empty() };
    let common_name = certificate.subject_name().entries_by_nid(Nid::COMMONNAME).next();
    domains.iter().any(|domain| fits(domain.as_bytes()))
        || address.is_some_and(|address| addresses.contains(&&address[..]))
        || (lacks_kind && common_name.is_some_and(|name| fits(name.data().as_slice())))
}

/// Returns the hash of RFC 5929, which replaces the two weak digests with SHA-256.
fn end_point_hash(certificate: &X509Ref) -> Option<Vec<u8>> {
    let digest = match unwrapped::signature_digest(certificate)? {
        Nid::MD5 | Nid::SHA1 => MessageDigest::sha256(),
        other => MessageDigest::from_nid(other)?,
    };
    Some(certificate.digest(digest).ok()?.to_vec())
}

/// Describes a failed handshake, with advice for the usual faults of a certificate.
fn explained(error: &openssl::ssl::Error, connection: &SslRef) -> anyhow::Error {
    let verdict = connection.verify_result();
    if verdict == X509VerifyResult::OK || connection.verify_mode() == SslVerifyMode::NONE {
        return anyhow!("the TLS handshake fails: {}", reason(error));
    }
    let advice = match verdict.as_raw() {
        openssl_sys::X509_V_ERR_CERT_SIGNATURE_FAILURE
        | openssl_sys::X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT
        | openssl_sys::X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN
        | openssl_sys::X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT
        | openssl_sys::X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY => {
            "; no trusted authority has signed it, so name the file of its authority as sslrootcert"
        }
        openssl_sys::X509_V_ERR_CRL_HAS_EXPIRED
        | openssl_sys::X509_V_ERR_CRL_SIGNATURE_FAILURE
        | openssl_sys::X509_V_ERR_UNABLE_TO_GET_CRL => {
            "; sslcrl has no current list of one of its authorities"
        }
        _ => "",
    };
    anyhow!("invalid peer certificate: {verdict}{advice}")
}

/// Words the error of a login, in case it comes from OpenSSL.
pub(super) fn reworded(error: anyhow::Error, has_sent_certificate: bool) -> anyhow::Error {
    let io = error.downcast_ref::<std::io::Error>();
    // The reset can overtake the alert that names the server's reason.
    let is_reset =
        io.is_some_and(|io| matches!(io.kind(), ErrorKind::ConnectionReset | ErrorKind::BrokenPipe));
    if is_reset && has_sent_certificate {
        return anyhow!(
            "{error}, probably because the server refuses the client certificate; {CLIENT_ADVICE}"
        );
    }
    let inner = io.and_then(|error| error.get_ref()?.downcast_ref());
    inner.map(reason).map_or(error, anyhow::Error::msg)
}

/// Returns OpenSSL's reason without its codes. An alert comes from the server, so it concerns our own certificate.
fn reason(error: &openssl::ssl::Error) -> String {
    match error.ssl_error().and_then(|stack| stack.errors().first()?.reason()) {
        Some(reason) if reason.contains("alert certificate") || reason.ends_with("alert unknown ca") => {
            format!("the server refuses the client certificate ({reason}); {CLIENT_ADVICE}")
        }
        reason => reason.map_or_else(|| error.to_string(), str::to_owned),
    }
}

fn is_missing(path: &Path) -> bool {
    path.metadata().is_err_and(|error| matches!(error.kind(), ErrorKind::NotFound | ErrorKind::NotADirectory))
}

/// An OpenSSL that is compiled into the program does not know where this system keeps its authorities.
fn system_authorities() -> Result<Vec<X509>> {
    let found = rustls_native_certs::load_native_certs();
    // Otherwise, a mistyped name would make us trust all public authorities instead.
    if let Some(error) = found.errors.first().filter(|_| found.certs.is_empty()) {
        bail!(
            "cannot read the authorities for sslrootcert=system: {error}; check SSL_CERT_FILE and SSL_CERT_DIR"
        );
    }
    Ok(from_der(&found.certs))
}

/// Unlike [`read_certificates`], also reads each `TRUSTED CERTIFICATE`, with the uses that it allows or rejects.
fn read_authorities(path: &Path) -> Result<Vec<X509>> {
    let mut store = X509StoreBuilder::new()?;
    let lookup = store.add_lookup(X509Lookup::file())?;
    if path.to_str().is_some_and(|name| lookup.load_cert_file(name, SslFiletype::PEM).is_ok()) {
        return Ok(store.build().all_certificates().into_iter().collect());
    }
    // This says what is wrong with the file.
    read_certificates("sslrootcert", path)?;
    bail!("the sslrootcert {} has a malformed certificate, or its path is no UTF-8", path.display())
}

/// Reads a PEM file, which must have at least one certificate.
fn read_certificates(parameter: &str, path: &Path) -> Result<Vec<X509>> {
    let (all, shown) = (X509::stack_from_pem(&account::read(parameter, path)?), path.display());
    let all = all.ok().with_context(|| format!("the {parameter} {shown} has a malformed certificate"))?;
    ensure!(!all.is_empty(), "the {parameter} {shown} is no PEM file with certificates");
    Ok(all)
}

/// Leaves out the certificates that OpenSSL cannot read, so that one of them does not make a whole list useless.
fn from_der(all: &[impl AsRef<[u8]>]) -> Vec<X509> {
    all.iter().filter_map(|der| X509::from_der(der.as_ref()).ok()).collect()
}
