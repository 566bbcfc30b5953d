//! Settings that follow their files while the service runs.

use std::path::PathBuf;
use std::sync::Arc;
use std::thread::sleep;
use std::time::Duration;

use arc_swap::ArcSwap;
use hollowcast::internal::reload::Reloadable;
use hollowcast::internal::tasks;
use prometheus::GaugeVec;

use crate::configuration::ConfigurationError;
use crate::metrics::Metrics;

/// Time between two looks at the files.
const INTERVAL: Duration = Duration::from_millis(900);
/// Changed files must stay the same for this time, because a file that is being written can be valid and incomplete.
const SETTLING: Duration = Duration::from_millis(100);

/// The last good value of a setting.
pub(crate) type Reloaded<T> = Arc<ArcSwap<T>>;

/// Loads settings again when their files change.
pub(crate) struct Reloader {
    failing: GaugeVec,
}

impl Reloader {
    pub(crate) fn new(metrics: &Metrics) -> Self {
        let help = "1 while the changed file of `http.token_file`, `http.tokens_file` or `http.tls` cannot be used. The last valid file stays in use, so a removed token still works.";
        Self { failing: metrics.gauge("hollowcast_http_reload_failing", &["setting"], help) }
    }

    /// Calls `load` now, and after each change of `files` until the result is dropped. Only the first call must succeed.
    pub(super) fn follow<T: Send + Sync + 'static>(
        &self,
        setting: &'static str,
        files: Vec<PathBuf>,
        load: impl Fn() -> Result<T, ConfigurationError> + Send + 'static,
    ) -> Result<Reloaded<T>, ConfigurationError> {
        let has_files = !files.is_empty();
        let mut source = Reloadable::open(setting, files, &load)?;
        let value = Arc::new(ArcSwap::new(source.value()));
        if has_files {
            let (shared, failing) = (Arc::downgrade(&value), self.failing.with_label_values(&[setting]));
            let watch = move || {
                loop {
                    sleep(INTERVAL);
                    let Some(shared) = shared.upgrade() else { return };
                    source.reload(SETTLING, &load);
                    shared.store(source.value());
                    failing.set(f64::from(u8::from(source.is_failing())));
                }
            };
            // Each setting has a thread of its own, since a file system can hang.
            tasks::spawn_thread("reload", watch).map_err(|error| ConfigurationError::new(setting, error))?;
        }
        Ok(value)
    }
}
