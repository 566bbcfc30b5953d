//! Tries whether a new host could load the versions that the rings serve. `status` and the producers share
//! it.

use std::sync::atomic::{AtomicU64, Ordering};

use hollowcast::internal::loader::{Chain, try_cold_start};
use hollowcast::{Dataset, Error, ErrorKind, Result, Version};

/// The most bytes that are downloaded for each served version. Of larger versions, only the start and the end
/// of each file are read.
pub(crate) const TRIAL_BYTES: u64 = 1 << 20;

/// The result of a trial.
pub(crate) struct ColdStart {
    /// The last version that was tried. There is none if the log cannot be read, or serves none.
    #[cfg_attr(not(feature = "service"), allow(dead_code))]
    pub(crate) version: Version,
    /// Whether large files were only sampled.
    pub(crate) is_sampled: Result<bool>,
}

impl ColdStart {
    /// Tries each served version, until one fails.
    pub(crate) async fn try_served(dataset: &Dataset) -> Self {
        let version = &AtomicU64::new(Version::NONE.0);
        let tried = Chain::despite_retention(dataset, |chain| async move {
            let mut targets: Vec<_> = chain.entry().targets.iter().filter_map(|ring| ring.manifest).collect();
            targets.sort_by_key(|target| target.version);
            targets.dedup();
            let mut is_sampled = false;
            for target in targets {
                version.store(target.version.0, Ordering::Relaxed);
                is_sampled |= !try_cold_start(dataset, chain.entry(), &target, TRIAL_BYTES).await?;
            }
            Ok(is_sampled)
        });
        let is_sampled = Box::pin(tried).await;
        Self { version: Version(version.load(Ordering::Relaxed)), is_sampled }
    }
}

/// Tells whether an object is missing, corrupt or not trusted.
pub(crate) fn is_damage(error: &Error) -> bool {
    error.is_loss() || error.kind() == ErrorKind::Untrusted
}
