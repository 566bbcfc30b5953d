//! The keys with which a process checks and signs the log of a dataset.

mod error;
mod key_file;
mod public_key;
mod trust_file;

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, OnceLock};

use arc_swap::ArcSwapOption;
use bytes::Bytes;
use ed25519_dalek::SigningKey;
use ed25519_dalek::pkcs8::DecodePrivateKey;

pub use error::TrustError;
pub(crate) use public_key::PublicKey;
pub use public_key::key_pair;
pub(crate) use trust_file::Trusted;

use crate::digest::KnownDigests;
use crate::identifiers::{DatasetId, Sequence};
use key_file::KeyFile;
use trust_file::TrustFile;

/// The trust file and the signing key of this process.
static OF_PROCESS: [OnceLock<DefaultFile>; 2] = [const { OnceLock::new() }; 2];

struct DefaultFile {
    path: PathBuf,
    /// Whether loading a configuration has set it. It then does not apply to the datasets of any configuration.
    is_configured: bool,
}

/// Sets the trust file and the signing key for all datasets that this process opens from now on, in place of `HOLLOWCAST_TRUST` and
/// `HOLLOWCAST_SIGNING_KEY`. The first value of each prevails; `None` and an empty path set nothing.
///
/// Like a flag, a value also prevails over the one in the configuration of a service that is loaded later.
pub fn set_defaults(trust: Option<PathBuf>, signing_key: Option<PathBuf>) {
    set_first([trust, signing_key], false);
}

/// As [`set_defaults`], but only for datasets that a program opens without the options of a configuration.
pub fn set_configured_defaults(files: [Option<PathBuf>; 2]) {
    set_first(files, true);
}

fn set_first(files: [Option<PathBuf>; 2], is_configured: bool) {
    for (setting, path) in OF_PROCESS.iter().zip(files) {
        if let Some(path) = path.filter(|path| !path.as_os_str().is_empty()) {
            let _ = setting.set(DefaultFile { path, is_configured });
        }
    }
}

/// Leaves this process without a trust file and a signing key, whatever the variables say. Earlier calls of [`set_defaults`] prevail.
pub fn ignore_defaults() {
    for setting in &OF_PROCESS {
        let _ = setting.set(DefaultFile { path: PathBuf::new(), is_configured: false });
    }
}

/// Returns the trust file and the signing key of this process.
#[must_use]
pub fn defaults() -> [Option<PathBuf>; 2] {
    files(None)
}

/// Returns the trust file and the signing key. Each is the default of the process, or else the `configured` one, or else that of the environment.
fn files(configured: Option<[Option<&str>; 2]>) -> [Option<PathBuf>; 2] {
    [(0, "HOLLOWCAST_TRUST"), (1, "HOLLOWCAST_SIGNING_KEY")].map(|(index, variable)| {
        let default = OF_PROCESS[index].get().filter(|file| configured.is_none() || !file.is_configured);
        let path = default.map(|file| file.path.clone()).or_else(|| configured?[index].map(PathBuf::from));
        path.or_else(|| std::env::var_os(variable).map(PathBuf::from))
            .filter(|path| !path.as_os_str().is_empty())
    })
}

/// The keys of one dataset, and what was verified with them.
#[derive(Default)]
pub(crate) struct Keys {
    trust: Option<KeyFile<TrustFile>>,
    signing: Option<KeyFile<SigningKey>>,
    /// Stands for the trust file while a dataset is adopted.
    adopted: Option<Arc<Trusted>>,
    /// Whether the trust file had keys at first. It cannot change, because it decides on the state directory.
    has_keys: OnceLock<bool>,
    /// The number of the last repair, according to the last accepted entry.
    repaired: AtomicU64,
    /// Whether the last tail that this process has found has a signature, checked or not.
    pub(crate) is_log_signed: AtomicBool,
    /// Whether a consumer has warned that it does not check the signatures.
    pub(crate) has_warned: AtomicBool,
    /// The last entry whose signature was verified or made.
    pub(crate) verified: ArcSwapOption<Bytes>,
    pub(crate) digests: KnownDigests,
    /// The newest position in the log among all users of the dataset in this process, as a state directory records it. Empty at first.
    pub(crate) position: Mutex<Vec<u8>>,
}

impl Keys {
    pub(crate) fn new(trust: Option<PathBuf>, signing_key: Option<PathBuf>) -> Self {
        Self {
            trust: trust.map(|path| KeyFile::new("trust file", path, TrustFile::parse)),
            signing: signing_key.map(|path| KeyFile::new("signing key", path, parse_signing_key)),
            ..Self::default()
        }
    }

    /// The keys of a dataset whose configuration, if it has one, names this trust file and this signing key.
    pub(crate) fn configured(configured: Option<[Option<&str>; 2]>) -> Self {
        let [trust, signing_key] = files(configured);
        Self::new(trust, signing_key)
    }

    /// Keys that trust only the own signing key, for the dataset `id`.
    pub(crate) fn adopting(&self, id: DatasetId) -> Result<(Self, Arc<Trusted>), TrustError> {
        let key = self.signing_key()?;
        let name = self.signing_path().and_then(Path::file_stem).unwrap_or_default().to_string_lossy();
        let keys = vec![(name.into_owned(), key.verifying_key())];
        let trusted = Arc::new(Trusted { id, min_entry: Sequence(0), keys });
        let keys = Self::new(None, self.signing_path().map(Path::to_owned));
        Ok((Self { adopted: Some(Arc::clone(&trusted)), ..keys }, trusted))
    }

    pub(crate) fn trust_path(&self) -> Option<&Path> {
        self.trust.as_ref().map(KeyFile::path)
    }

    pub(crate) fn signing_path(&self) -> Option<&Path> {
        self.signing.as_ref().map(KeyFile::path)
    }

    /// Reads the trust file again. Returns `None` if the dataset called `name` is not checked.
    pub(crate) fn trusted(&self, name: &str) -> Result<Option<Arc<Trusted>>, TrustError> {
        let Some(file) = &self.trust else { return Ok(self.adopted.clone()) };
        let (dataset, path) = (|| name.to_owned(), || file.path().to_owned());
        let trusted = file.get()?.0.get(name).cloned();
        let trusted = trusted.ok_or_else(|| TrustError::Unlisted { dataset: dataset(), file: path() })?;
        if *self.has_keys.get_or_init(|| trusted.is_some()) != trusted.is_some() {
            return Err(TrustError::Switched { dataset: dataset(), file: path() });
        }
        Ok(trusted)
    }

    /// Whether objects need digests. They do if the trust file cannot tell.
    pub(crate) fn are_checked(&self, name: &str) -> bool {
        self.has_keys.get().copied().unwrap_or_else(|| !matches!(self.trusted(name), Ok(None)))
    }

    /// Reads both files again. Returns what a writer needs to sign, or `None` if the dataset called `name` is not signed.
    pub(crate) fn for_writer(
        &self,
        name: &str,
    ) -> Result<Option<(Arc<Trusted>, Arc<SigningKey>)>, TrustError> {
        let Some(trusted) = self.trusted(name)? else {
            let lacks_trust = self.signing.is_some() && self.trust.is_none();
            return if lacks_trust { Err(TrustError::NoTrustFile) } else { Ok(None) };
        };
        let key = self.signing_key()?;
        let public = PublicKey(key.verifying_key().to_bytes());
        if trusted.find(public).is_none() {
            return Err(TrustError::OwnKey { dataset: name.to_owned(), key: public.to_string() });
        }
        Ok(Some((trusted, key)))
    }

    fn signing_key(&self) -> Result<Arc<SigningKey>, TrustError> {
        self.signing.as_ref().ok_or(TrustError::NoSigningKey)?.get()
    }

    /// The number of the last repair; 0 if there was none, or if nothing is checked.
    pub(crate) fn repaired(&self) -> Sequence {
        Sequence(self.repaired.load(Ordering::Acquire))
    }

    pub(crate) fn set_repaired(&self, repaired: Sequence) {
        self.repaired.store(repaired.0, Ordering::Release);
    }
}

impl fmt::Debug for Keys {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut fields = out.debug_struct("Keys");
        fields.field("trust", &self.trust_path()).field("signing", &self.signing_path());
        fields.finish_non_exhaustive()
    }
}

fn parse_signing_key(text: &str) -> Result<SigningKey, String> {
    SigningKey::from_pkcs8_pem(text.trim()).map_err(|_| {
        "expected a private key without a password, as `openssl genpkey -algorithm ed25519` writes it"
            .to_owned()
    })
}
