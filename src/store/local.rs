//! Datasets in local folders.
//!
//! `object_store` writes an object to a staging file `name#1` beside it, which LIST does not show, and publishes it by
//! a hard link (create) or a rename (put). It is opened here so that a write returns only when it is on disk: the
//! file is synced before it is published, its folder after, and new folders up to the first that existed.

mod links;
mod listing;
mod reserve;
mod resolution;
mod sweep;

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use object_store::local::LocalFileSystem;
use object_store::path::Path as ObjectPath;

use super::{Dataset, Outage, Store, StoreError, url};
use crate::store::dataset::DatasetInternals;
pub(super) use links::NoHardLinks;
pub(super) use listing::list_after;
use resolution::Resolved;

impl Store {
    /// The datasets in a local folder. The folder is created with the first dataset.
    ///
    /// Every process of the host may use it at the same time, producers too. Writers need a file system with hard
    /// links, which mounted buckets lack. If the folder's mount hangs, this returns after a second.
    ///
    /// # Errors
    /// `Invalid` if `folder` is empty or cannot be part of a URL.
    pub fn local(folder: impl AsRef<Path>) -> Result<Self, StoreError> {
        let refused = |source| StoreError::Folder { folder: folder.as_ref().to_owned(), source };
        let Resolved { path: absolute, is_hung } = resolution::resolve(folder.as_ref()).map_err(refused)?;
        let invalid = |_| refused(io::ErrorKind::InvalidFilename.into());
        let prefix = ObjectPath::from_absolute_path(&absolute).map_err(invalid)?;
        // The client sees the whole file system, so that it can be made before the folder exists.
        let client = Arc::new(LocalFileSystem::new().with_fsync(true));
        let url = url::of_path(&format!("/{prefix}"));
        let throttle = super::Throttle::of(&url);
        let outage = Arc::new(if is_hung { Outage::of_hung_mount() } else { Outage::default() });
        Ok(Self { prefix, throttle, outage, is_local: true, is_known: true, ..Self::new(url, client) })
    }

    pub(crate) fn is_folder(&self) -> bool {
        self.is_local
    }
}

impl Dataset {
    /// Removes staging files that killed writers left in the dataset's folder. They do no harm, so neither does a failure.
    pub(crate) fn remove_stale_files(&self) {
        if !self.store().is_local {
            return;
        }
        let folder = PathBuf::from(self.to_string());
        match sweep::sweep(&folder, self.environment().clock.now()) {
            Ok(0) => {}
            Ok(removed) => {
                tracing::info!(dataset = %self, removed, "removed staging files of killed writers");
            }
            Err(error) => tracing::debug!(dataset = %self, %error, "staging files cannot be looked for"),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use bytes::Bytes;

    use super::*;
    use crate::error::{Classify, ErrorKind};
    use crate::identifiers::Sequence;
    use crate::store::objects::DatasetObjects;
    use crate::store::{CreateOutcome, ObjectKind, ObjectName};

    const ENTRY: ObjectName = ObjectName::LogEntry(Sequence(1));

    #[tokio::test]
    async fn the_first_write_creates_the_folder() {
        let parent = tempfile::tempdir().expect("a temporary folder");
        let folder = parent.path().join("a/b");
        let dataset = Store::local(&folder).expect("a path").dataset("movies").expect("a name");
        assert!(dataset.list(ObjectKind::Log, None).await.expect("lists").is_empty());
        assert!(!folder.exists(), "reading creates nothing");
        assert!(matches!(dataset.create(&ENTRY, Bytes::from_static(b"one")).await, CreateOutcome::Created));
        assert!(matches!(
            dataset.create(&ENTRY, Bytes::from_static(b"two")).await,
            CreateOutcome::Unknown(_)
        ));
        assert_eq!(dataset.get(&ENTRY, 10).await.expect("reads"), "one");
        assert_eq!(dataset.list(ObjectKind::Log, None).await.expect("lists").len(), 1);
        assert!(folder.join("movies").join(ENTRY.to_string()).is_file());
    }

    #[tokio::test]
    async fn a_file_that_was_emptied_is_reported_as_truncated() {
        let parent = tempfile::tempdir().expect("a temporary folder");
        let dataset = Store::local(parent.path()).expect("a path").dataset("movies").expect("a name");
        dataset.put(&ENTRY, Bytes::new()).await.expect("puts");
        let error = dataset.get_range(&ENTRY, 0..1).await.expect_err("empty");
        assert!(matches!(error, StoreError::Truncated { found: 0, .. }), "{error}");
    }

    #[cfg(unix)]
    #[test]
    fn a_folder_has_one_url_by_whatever_path() {
        let parent = tempfile::tempdir().expect("a temporary folder");
        let parent = parent.path().canonicalize().expect("exists");
        fs::create_dir(parent.join("real")).expect("creates");
        std::os::unix::fs::symlink(parent.join("real"), parent.join("link")).expect("links");
        let url = |path: &str| Store::local(parent.join(path)).expect("a path").url().to_owned();
        assert_eq!(url("link/sets"), url("real/sets"));
        assert_eq!(url("real/../real"), url("real/"));
        assert_eq!(url("real"), format!("file://{}/real", parent.display()));
    }

    #[tokio::test]
    async fn a_file_in_the_place_of_a_folder_is_named() {
        let parent = tempfile::tempdir().expect("a temporary folder");
        let file = parent.path().join("file");
        fs::write(&file, b"").expect("writes");
        let dataset = Store::local(&file).expect("a path").dataset("movies").expect("a name");
        let error = dataset.put(&ENTRY, Bytes::new()).await.expect_err("a file");
        assert_eq!(error.kind(), ErrorKind::Invalid, "{error}");
        assert!(
            error.to_string().contains("a file, not a folder") && error.to_string().contains("file/movies"),
            "{error}"
        );
    }

    /// Runs a test of this module in another process, as a user without permissions.
    #[cfg(unix)]
    async fn passes_as_nobody(test: &str) {
        // That user may not enter the build folder, which this link bypasses.
        let program =
            if cfg!(target_os = "linux") { Ok("/proc/self/exe".into()) } else { std::env::current_exe() };
        let mut command = tokio::process::Command::new(program.expect("the path of this program"));
        command.args(["--exact", &format!("store::local::tests::{test}")]).uid(65_534).gid(65_534);
        let running = command.current_dir("/").env_remove("TMPDIR").kill_on_drop(true).output();
        let output =
            tokio::time::timeout(crate::waiting::PATIENCE, running).await.expect("ends").expect("starts");
        assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"), "{output:?}");
    }

    #[cfg(unix)]
    #[tokio::test]
    async fn a_folder_without_permission_is_named() {
        use std::os::unix::fs::PermissionsExt;
        if rustix::process::geteuid().is_root() {
            return passes_as_nobody("a_folder_without_permission_is_named").await;
        }
        let parent = tempfile::tempdir().expect("a temporary folder");
        fs::set_permissions(parent.path(), fs::Permissions::from_mode(0o500)).expect("sets the mode");
        let dataset = Store::local(parent.path()).expect("a path").dataset("movies").expect("a name");
        let error = dataset.put(&ENTRY, Bytes::new()).await.expect_err("no permission to write");
        assert_eq!(error.kind(), ErrorKind::Invalid);
        assert!(error.to_string().contains("permission denied"), "{error}");
    }
}
