//! Older versions that are loaded for a while.

use std::ops::RangeBounds;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use hollowcast::internal::format::ManifestReference;
use hollowcast::internal::tasks;
use tokio::sync::OnceCell;

use super::prepared::Prepared;
use super::{ReadError, View};

/// The largest number of older versions in memory, of all datasets together. A comparison needs two.
const MOST: usize = 2;
/// How long a version stays loaded after its last use.
const IDLE: Duration = Duration::from_secs(60);

/// The older versions in memory, identified by their manifests. A version that nobody uses makes room for another one.
#[derive(Default)]
pub(super) struct OlderVersions(Mutex<Vec<Older>>);

struct Older {
    dataset: String,
    manifest: ManifestReference,
    lease: Arc<Lease>,
    used: Instant,
}

/// Keeps an older version in memory. It is loaded by the first reader.
#[derive(Default)]
pub(super) struct Lease(OnceCell<Arc<Prepared>>);

impl Lease {
    /// Returns the version, which `load` loads if nobody has done so.
    pub(super) async fn view(
        self: Arc<Self>,
        load: impl Future<Output = Result<Prepared, ReadError>>,
    ) -> Result<View, ReadError> {
        let version = self.0.get_or_try_init(|| async { Ok::<_, ReadError>(Arc::new(load.await?)) }).await?;
        Ok(View::new(Arc::clone(version), Some(Arc::clone(&self))))
    }
}

impl OlderVersions {
    /// Reserves memory for these versions of a dataset, for all of them or for none.
    pub(super) fn lease<const N: usize>(
        &self,
        dataset: &str,
        versions: [ManifestReference; N],
    ) -> Result<[Arc<Lease>; N], ReadError> {
        let mut older = self.list();
        let mut leases = versions.map(|_| Arc::default());
        for (lease, version) in leases.iter_mut().zip(versions) {
            *lease = lease_one(&mut older, dataset, version)?;
        }
        Ok(leases)
    }

    /// Tells whether a version is in memory, or is being loaded.
    pub(super) fn has(&self, dataset: &str, manifest: ManifestReference) -> bool {
        self.list().iter().any(|older| older.is(dataset, manifest))
    }

    /// Forgets these versions of a dataset. Requests that read them go on.
    pub(super) fn forget(&self, dataset: &str, versions: impl RangeBounds<u64>) {
        let lost = self
            .list()
            .extract_if(.., |older| older.dataset == dataset && versions.contains(&older.manifest.version.0))
            .collect();
        free(lost);
    }

    /// Frees versions that nobody has used for a while, until the task is dropped.
    pub(super) async fn free_idle(&self) {
        loop {
            tokio::time::sleep(IDLE / 4).await;
            let is_idle = |older: &mut Older| !older.is_used() && older.used.elapsed() > IDLE;
            let idle: Vec<Older> = self.list().extract_if(.., is_idle).collect();
            free(idle);
        }
    }

    fn list(&self) -> MutexGuard<'_, Vec<Older>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Older {
    fn is(&self, dataset: &str, manifest: ManifestReference) -> bool {
        self.manifest == manifest && self.dataset == dataset
    }

    fn is_used(&self) -> bool {
        Arc::strong_count(&self.lease) > 1
    }
}

fn lease_one(
    older: &mut Vec<Older>,
    dataset: &str,
    manifest: ManifestReference,
) -> Result<Arc<Lease>, ReadError> {
    if let Some(known) = older.iter_mut().find(|known| known.is(dataset, manifest)) {
        known.used = Instant::now();
        return Ok(Arc::clone(&known.lease));
    }
    if older.len() == MOST {
        let unused = (0..MOST).filter(|at| !older[*at].is_used()).min_by_key(|at| older[*at].used);
        free(vec![older.swap_remove(unused.ok_or(ReadError::TooManyVersions)?)]);
    }
    let lease = Arc::<Lease>::default();
    older.push(Older {
        dataset: dataset.to_owned(),
        manifest,
        lease: Arc::clone(&lease),
        used: Instant::now(),
    });
    Ok(lease)
}

/// Frees versions on another thread, since this can unmap gigabytes.
fn free(versions: Vec<Older>) {
    if !versions.is_empty() {
        // Rayon aborts the process after a panic.
        rayon::spawn(move || _ = tasks::catch_blocking("freeing", || drop(versions)));
    }
}
