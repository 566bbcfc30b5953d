//! A dataset and where it lies.

use std::ffi::OsStr;
use std::fmt;
use std::str::FromStr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use object_store::path::Path;

use super::error::StoreError;
use super::read_ahead::ReadAhead;
use super::retry::RetryOptions;
use super::traffic::Traffic;
use super::url::Place;
use super::{Store, Writers};
use crate::environment::Environment;
use crate::error::{Error, Result};
use crate::keys::Keys;

/// A dataset in a [`Store`], there or yet to be made. Cheap to clone.
///
/// Producers, consumers, operators and tools are built from a `Dataset`, or open one by its URL:
///
/// ```
/// # fn main() -> hollowcast::Result<()> {
/// use hollowcast::{Dataset, Store};
///
/// let movies = Dataset::open("./data/movies")?;
/// assert_eq!(movies.name(), "movies");
///
/// let scratch = Store::memory().dataset("movies")?;
/// # Ok(())
/// # }
/// ```
#[derive(Clone, Debug)]
pub struct Dataset {
    store: Store,
    /// Path in the store; the last part is the name.
    root: Path,
    environment: Environment,
    /// Shared, because many futures contain several datasets.
    retries: Arc<RetryOptions>,
    pub(super) read_ahead: Arc<ReadAhead>,
    /// Clones share them.
    pub(crate) keys: Arc<Keys>,
    pub(crate) writers: Writers,
    /// Clones share the count, so that it outlasts a producer.
    pub(crate) heartbeat_failures: Arc<AtomicU64>,
    pub(crate) traffic: Arc<Traffic>,
}

impl Dataset {
    /// The dataset at `url`, written as on the command line. The last part of the path is the dataset's name.
    ///
    /// | URL | place |
    /// |---|---|
    /// | `./data/airports`, `file:///data/airports` | a local folder |
    /// | `s3://bucket/path/airports` | Amazon S3 or a compatible server, with the feature `s3` |
    /// | `gs://bucket/path/airports` | Google Cloud Storage, with the feature `gcs` |
    /// | `az://container/path/airports` | Azure Blob Storage, with the feature `azure` |
    /// | `https://host/path/airports`, `http://…` | a mirror behind a web server, read-only, with the feature `web` or that of any cloud |
    ///
    /// Region, endpoint and credentials come from the usual variables of each cloud, or from [`Dataset::open_with`]. Nothing is read or created yet.
    /// The variables `HOLLOWCAST_TRUST` and `HOLLOWCAST_SIGNING_KEY` name the files of a signed dataset; see [`Dataset::with_trust`].
    ///
    /// # Errors
    /// `Invalid` if `url` names no dataset or a kind of store that is not supported.
    pub fn open(url: impl AsRef<OsStr>) -> Result<Self> {
        Self::open_with(url, &[])
    }

    /// Like [`Dataset::open`], with `options` for the store, which prevail over the environment. See [`Store::open`].
    ///
    /// # Errors
    /// The same, and `Invalid` if the store does not know an option.
    pub fn open_with(url: impl AsRef<OsStr>, options: &[(&str, &str)]) -> Result<Self> {
        let no_name = || {
            StoreError::url(
                &url,
                "expected the path of a dataset, such as ./data/airports or s3://bucket/airports",
            )
        };
        let (parent, name) = Place::parse(url.as_ref())?.split().ok_or_else(no_name)?;
        Store::at(parent, options)?.dataset(name)
    }

    pub(super) fn new(store: Store, root: Path) -> Self {
        let (environment, retries) = (Environment::system(), Arc::default());
        let keys = Arc::new(Keys::configured(store.settings.signing_files()));
        Self {
            store,
            root,
            environment,
            retries,
            read_ahead: Arc::default(),
            keys,
            writers: Writers::default(),
            heartbeat_failures: Arc::default(),
            traffic: Arc::default(),
        }
    }

    /// The same dataset, used with another clock and another source of randomness than the machine's.
    #[must_use]
    pub fn with_environment(mut self, environment: Environment) -> Self {
        self.environment = environment;
        self
    }

    /// The same dataset, with other retries of failed requests.
    #[must_use]
    pub fn with_retries(mut self, retries: RetryOptions) -> Self {
        self.retries = Arc::new(retries);
        self
    }

    /// The same dataset, with this choice for all writers that are built from it, such as producers, operators and retention.
    #[must_use]
    pub fn with_writers(mut self, writers: Writers) -> Self {
        self.writers = writers;
        self
    }

    /// The name: the last part of the path.
    #[must_use]
    pub fn name(&self) -> &str {
        self.root.filename().unwrap_or_default()
    }

    /// The canonical URL, by which buses announce the dataset. Buckets of one name on two servers have the same URL.
    #[must_use]
    pub fn url(&self) -> String {
        self.store.url_of(&self.root)
    }

    /// Tells any two datasets apart, by the server's address or the account too. A state directory records it.
    pub(crate) fn identity(&self) -> String {
        self.store.identity_of(&self.root)
    }

    /// The store.
    #[must_use]
    pub fn store(&self) -> &Store {
        &self.store
    }

    /// Retries of failed requests.
    #[must_use]
    pub(crate) fn retries(&self) -> &RetryOptions {
        &self.retries
    }
}

/// Methods of [`Dataset`] that only Hollowcast's own crates use.
pub trait DatasetInternals {
    /// Path in the store's client.
    #[must_use]
    fn root(&self) -> &Path;

    /// Clock and randomness.
    #[must_use]
    fn environment(&self) -> &Environment;
}

impl DatasetInternals for Dataset {
    fn root(&self) -> &Path {
        &self.root
    }

    fn environment(&self) -> &Environment {
        &self.environment
    }
}

/// The place as people write it: a path for a local folder, otherwise the URL.
impl fmt::Display for Dataset {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(&self.store.describe(&self.root))
    }
}

impl FromStr for Dataset {
    type Err = Error;

    fn from_str(url: &str) -> Result<Self> {
        Self::open(url)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::error::ErrorKind;

    #[test]
    fn the_last_part_of_a_url_is_the_name() {
        let here = std::env::current_dir().unwrap().canonicalize().unwrap();
        let here = here.to_str().unwrap();
        for (url, path, name) in [
            ("./data/airports", format!("{here}/data/airports"), "airports"),
            ("airports", format!("{here}/airports"), "airports"),
            ("./a%20b", format!("{here}/a%20b"), "a%20b"),
            ("/absent/airports/", "/absent/airports".to_owned(), "airports"),
            ("file:///absent/airports", "/absent/airports".to_owned(), "airports"),
            ("file:///absent/a%20b/%C3%A4%23", "/absent/a b/ä#".to_owned(), "ä#"),
        ] {
            let dataset = Dataset::open(url).unwrap();
            assert_eq!((dataset.to_string(), dataset.name()), (path, name), "{url}");
        }
        assert_eq!(Dataset::open("file:///absent/a%20b").unwrap().url(), "file:///absent/a%20b");
    }

    #[test]
    fn a_url_that_names_no_dataset_is_refused_and_repeated() {
        for wrong in [
            "",
            "/",
            "..",
            "./data/..",
            "ftp://host/airports",
            "s3://bucket",
            "s3:///airports",
            "s3:/bucket/airports",
            "gs//bucket/airports",
            "dbfs:/mnt/airports",
            "hdfs:/airports",
            "s3://bucket/a//b",
            "file://localhost/x",
            "file://data/x",
            "file://",
            "file:///a?b",
            "file:///a#b",
        ] {
            let error = Dataset::open(wrong).unwrap_err();
            assert_eq!(error.kind(), ErrorKind::Invalid, "{error}");
            assert!(error.to_string().starts_with(&format!("{wrong:?}: ")), "{error}");
        }
    }

    #[test]
    fn a_refused_url_does_not_show_its_secrets() {
        for url in ["s3://key:secret@bucket/airports", "az://container/airports?sig=secret"] {
            let error = Dataset::open(url).unwrap_err();
            assert_eq!(error.kind(), ErrorKind::Invalid, "{error}");
            assert!(
                error.to_string().contains("/airports") && !error.to_string().contains("secret"),
                "{error}"
            );
        }
    }

    #[test]
    fn two_stores_in_memory_have_two_urls() {
        let url = || Store::memory().dataset("movies").unwrap().url();
        assert_ne!(url(), url());
    }
}
