//! The hard limit of a state directory (keeps semantics 24).
//!
//! Each write is charged before it happens. What a listing cannot show, a process tells the others in a **claim**, a file in `tmp/`: the bytes
//! that it is writing, those of its files without a name, and an **allowance** that spares it a listing for each write. A process raises its
//! claim before it lists the directory, and a listing reads the claims first. Of two processes that write at once, at least one therefore sees
//! the other, and none waits for a lock.

use std::collections::HashSet;
use std::fs::{self, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{FileExt, MetadataExt, PermissionsExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};
use std::time::Duration;

use tempfile::NamedTempFile;

use super::temporary;
use crate::environment::{Environment, milliseconds};
use crate::workers::OfProcess;

/// The usual size of a block. A listing corrects the charges on a file system with another one.
pub(crate) const BLOCK: u64 = 4096;
/// Room for what is not charged: folders, claims and journals.
const SLACK: u64 = 64 << 10;
/// Large files leave this share of the limit to seals and records, so that a version that just fits is found after a restart.
const RESERVE_SHARE: u64 = 64;
/// An allowance is this share of the limit.
const ALLOWANCE_SHARE: u64 = 64;
/// How long a process uses an allowance. The claim of an idle process must not take room for ever.
const ALLOWANCE_USED: Duration = Duration::from_secs(1);
/// How long other processes respect an allowance.
const ALLOWANCE_RESPECTED: Duration = Duration::from_secs(3);
/// The extension of a claim. It has three numbers of 8 bytes, little-endian: the charged bytes, the allowance, and its end in milliseconds since 1970.
const CLAIM: &str = "claim";

/// The limits of this process, so that a temporary file finds that of its folder.
static LIMITS: OfProcess<Limit> = OfProcess::new();

/// The limit of one state directory, with `signed/`.
#[derive(Debug)]
pub(super) struct Limit {
    root: PathBuf,
    bytes: u64,
    environment: Environment,
    account: Mutex<Account>,
}

#[derive(Debug, Default)]
struct Account {
    claim: Option<NamedTempFile>,
    charged: u64,
    allowance: u64,
    /// The monotonic time from which the allowance is not used.
    expires: Duration,
    respected_until_ms: u64,
}

/// Bytes that count against a limit until this is dropped. Without a limit, it does nothing.
#[derive(Debug, Default)]
pub(crate) struct Charge {
    limit: Option<Arc<Limit>>,
    bytes: AtomicU64,
}

impl Charge {
    pub(super) fn to(limit: Option<&Arc<Limit>>) -> Self {
        Self { limit: limit.cloned(), bytes: AtomicU64::new(0) }
    }

    /// Returns an empty charge for a file in `folder`, which may be in a state directory.
    pub(crate) fn in_folder(folder: &Path) -> Self {
        let limits = LIMITS.list();
        let limits = limits.iter().filter_map(Weak::upgrade).filter(|limit| folder.starts_with(&limit.root));
        Self::to(limits.min_by_key(|limit| limit.bytes).as_ref())
    }

    /// Adds the blocks that a file gains by `length` bytes at its end, `offset`. Fails like an exhausted quota.
    pub(crate) fn add(&self, offset: u64, length: u64) -> io::Result<()> {
        let blocks = offset.saturating_add(length).div_ceil(BLOCK) - offset.div_ceil(BLOCK);
        self.add_below(blocks.saturating_mul(BLOCK), Limit::for_large_files)
    }

    /// Adds a seal, a note or a record, and its entry in a folder.
    pub(super) fn add_small_file(&self, length: u64) -> io::Result<()> {
        self.add_below(length.next_multiple_of(BLOCK) + BLOCK, Limit::for_all_files)
    }

    fn add_below(&self, bytes: u64, ceiling: fn(&Limit) -> u64) -> io::Result<()> {
        if let Some(limit) = self.limit.as_ref().filter(|_| bytes > 0) {
            limit.charge(bytes, ceiling(limit))?;
            self.bytes.fetch_add(bytes, Ordering::Relaxed);
        }
        Ok(())
    }
}

impl Drop for Charge {
    fn drop(&mut self) {
        if let (Some(limit), bytes @ 1..) = (&self.limit, *self.bytes.get_mut()) {
            let mut account = locked(&limit.account);
            account.charged -= bytes;
            // A claim that stays too high is safe.
            let _ = account.publish();
        }
    }
}

impl Limit {
    /// Returns the limit of `bytes` for the directory `root`. All its users in this process share one claim.
    pub(super) fn of(root: &Path, bytes: u64, environment: &Environment) -> Arc<Self> {
        let mut limits = LIMITS.list();
        let known =
            limits.iter().filter_map(Weak::upgrade).find(|limit| limit.root == root && limit.bytes == bytes);
        known.unwrap_or_else(|| {
            let (root, environment) = (root.to_owned(), environment.clone());
            let limit = Arc::new(Self { root, bytes, environment, account: Mutex::default() });
            limits.push(Arc::downgrade(&limit));
            limit
        })
    }

    pub(super) fn bytes(&self) -> u64 {
        self.bytes
    }

    /// Returns how many bytes of sections fit now.
    pub(super) fn free_bytes(&self) -> u64 {
        let account = locked(&self.account);
        self.for_large_files().saturating_sub(self.used_bytes(&account))
    }

    /// The size up to which sections and temporary files may fill the directory.
    pub(super) fn for_large_files(&self) -> u64 {
        self.for_all_files().saturating_sub(SLACK.max(self.bytes / RESERVE_SHARE))
    }

    fn for_all_files(&self) -> u64 {
        self.bytes.saturating_sub(SLACK)
    }

    /// Returns the error of a write that does not fit.
    pub(super) fn reached(&self) -> io::Error {
        let text = format!("its limit of {} bytes would be exceeded", self.bytes);
        io::Error::new(io::ErrorKind::QuotaExceeded, text)
    }

    fn charge(&self, bytes: u64, ceiling: u64) -> io::Result<()> {
        let mut account = locked(&self.account);
        if bytes > account.allowance || self.environment.clock.monotonic() >= account.expires {
            let renewed = self.renew(&mut account, bytes, ceiling);
            if renewed.is_err() {
                account.allowance = 0;
                let _ = account.publish();
                return renewed;
            }
        }
        account.allowance -= bytes;
        account.charged += bytes;
        account.publish().inspect_err(|_| account.charged -= bytes)
    }

    /// Lists the directory, and gives the account an allowance of at least `bytes`.
    fn renew(&self, account: &mut Account, bytes: u64, ceiling: u64) -> io::Result<()> {
        if bytes > ceiling {
            return Err(self.reached());
        }
        // A cleaner of caches may have deleted it.
        if !account.claim.as_ref().is_some_and(|claim| claim.path().exists()) {
            let claim = temporary::create_with_extension(&self.root.join("tmp"), CLAIM)?;
            // Processes of other users count it too.
            claim.as_file().set_permissions(Permissions::from_mode(0o644))?;
            account.claim = Some(claim);
        }
        let clock = &self.environment.clock;
        account.allowance = bytes.max(self.bytes / ALLOWANCE_SHARE);
        account.expires = clock.monotonic() + ALLOWANCE_USED;
        account.respected_until_ms = milliseconds(clock.now() + ALLOWANCE_RESPECTED);
        account.publish()?;
        let used = self.used_bytes(account);
        if used.saturating_add(bytes) > ceiling {
            return Err(self.reached());
        }
        account.allowance = account.allowance.min(self.for_large_files().saturating_sub(used)).max(bytes);
        Ok(())
    }

    /// Adds up the claims of other processes, the charges of this one, and all files.
    fn used_bytes(&self, account: &Account) -> u64 {
        let now_ms = milliseconds(self.environment.clock.now());
        let own = account.claim.as_ref().and_then(|claim| claim.path().file_name());
        let paths =
            fs::read_dir(self.root.join("tmp")).into_iter().flatten().flatten().map(|file| file.path());
        let claims = paths.filter(|path| path.extension() == Some(CLAIM.as_ref()) && path.file_name() != own);
        let claimed =
            claims.filter_map(|path| claimed(&path, now_ms)).fold(account.charged, u64::saturating_add);
        let files = fs::metadata(&self.root).map_or(0, |root| size(&self.root, &root, &mut HashSet::new()));
        claimed.saturating_add(files)
    }
}

impl Account {
    fn publish(&self) -> io::Result<()> {
        let numbers = [self.charged, self.allowance, self.respected_until_ms].map(u64::to_le_bytes);
        self.claim.as_ref().map_or(Ok(()), |claim| claim.as_file().write_all_at(numbers.as_flattened(), 0))
    }
}

/// Returns the bytes that another process claims. Removes the claim of a dead one.
fn claimed(path: &Path, now_ms: u64) -> Option<u64> {
    if temporary::remove_unlocked(path).unwrap_or(false) {
        return None;
    }
    let bytes = fs::read(path).ok()?;
    let [charged, allowance, until_ms] = bytes.as_chunks::<8>().0.first_chunk::<3>()?.map(u64::from_le_bytes);
    Some(charged.saturating_add(if now_ms < until_ms { allowance } else { 0 }))
}

/// Returns the space of a file or folder, as `du` does. Some file systems count the blocks of a file only when they have written it.
fn size(path: &Path, file: &Metadata, seen: &mut HashSet<(u64, u64)>) -> u64 {
    if !seen.insert((file.dev(), file.ino())) {
        return 0;
    }
    let blocks = file.blocks().saturating_mul(512);
    if !file.is_dir() {
        return blocks.max(file.len());
    }
    let mut entries: Vec<_> = fs::read_dir(path).into_iter().flatten().flatten().collect();
    // Files move out of this folder, and would be missed if it came after their new one.
    entries.sort_by_cached_key(|entry| entry.file_name() != "tmp");
    let sizes = entries.iter().filter_map(|entry| Some(size(&entry.path(), &entry.metadata().ok()?, seen)));
    sizes.fold(blocks, u64::saturating_add)
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MIB: u64 = 1 << 20;

    #[tokio::test(start_paused = true)]
    async fn the_claim_of_another_process_counts_until_that_process_dies_semantics_24() {
        let (root, environment) = (tempfile::tempdir().unwrap(), crate::store::faulty::environment(1));
        fs::create_dir(root.path().join("tmp")).unwrap();
        // Each limit has a claim of its own, like a process. The allowance of the second is 10 MiB.
        let [own, other] = [64, 640].map(|mib| Limit::of(root.path(), mib * MIB, &environment));
        let free_at_first = own.free_bytes();
        let taken_mib = || (free_at_first - own.free_bytes()) / MIB;

        let charge = Charge::to(Some(&other));
        charge.add(0, 3 * MIB).unwrap();
        assert_eq!(taken_mib(), 10);
        tokio::time::sleep(ALLOWANCE_RESPECTED).await;
        assert_eq!(taken_mib(), 3);

        // A killed process leaves its claim without a lock.
        let claim = locked(&other.account).claim.take().unwrap();
        claim.as_file().unlock().unwrap();
        assert_eq!(taken_mib(), 0);
        assert!(!claim.path().exists());
    }
}
