//! Mutual TLS, with certificates that are renewed while the program runs.

mod credentials;
mod handshake;
mod identity;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use parking_lot::Mutex;

use crate::Result;
use crate::reload::Reloadable;
pub(crate) use credentials::Credentials;
pub use identity::Identity;

const CHECK_INTERVAL: Duration = Duration::from_secs(1);

/// The PEM files of a client or a node.
#[derive(Clone, Debug)]
pub struct TlsFiles {
    /// The certificates of the trusted authorities.
    pub ca: PathBuf,
    /// The own certificate, followed by those of intermediate authorities.
    pub certificate: PathBuf,
    /// The private key of the certificate.
    pub key: PathBuf,
}

/// A certificate and the trusted authorities. Changed files are taken within a second.
///
/// ```no_run
/// use hollowcast_kv_client::{Channels, Client, Options, Tls, TlsFiles};
///
/// # async fn example() -> hollowcast_kv_client::Result<()> {
/// let files = TlsFiles { ca: "ca.crt".into(), certificate: "shop.crt".into(), key: "shop.key".into() };
/// let options = Options { channels: Channels::with_tls(Tls::open(files)?), ..Options::default() };
/// let client = Client::connect_with(["kv1.example.com:7400"], options).await?;
/// # Ok(())
/// # }
/// ```
#[derive(Clone)]
pub struct Tls {
    files: Arc<TlsFiles>,
    loaded: Arc<Mutex<Loaded>>,
}

struct Loaded {
    credentials: Reloadable<Credentials>,
    checked_at: Instant,
}

impl Tls {
    /// Reads the files. An expired certificate, or the key of another one, is an error.
    pub fn open(files: TlsFiles) -> Result<Self> {
        let paths = vec![files.ca.clone(), files.certificate.clone(), files.key.clone()];
        let credentials = Reloadable::open("the certificate", paths, || Credentials::read(&files))?;
        let loaded = Loaded { credentials, checked_at: Instant::now() };
        Ok(Self { files: Arc::new(files), loaded: Arc::new(Mutex::new(loaded)) })
    }

    /// The names and the expiry of the certificate in use.
    #[must_use]
    pub fn identity(&self) -> Identity {
        self.credentials().identity.clone()
    }

    /// Returns the newest credentials that were usable, because a renewal replaces the files one by one.
    pub(crate) fn credentials(&self) -> Arc<Credentials> {
        let mut loaded = self.loaded.lock();
        if loaded.checked_at.elapsed() >= CHECK_INTERVAL {
            loaded.credentials.reload(Duration::ZERO, || Credentials::read(&self.files));
            loaded.checked_at = Instant::now();
        }
        loaded.credentials.value()
    }
}

/// Leaves out the key.
impl std::fmt::Debug for Tls {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.files.fmt(formatter)
    }
}
