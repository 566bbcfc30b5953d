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

/// The value of a setting that is in use.
pub(crate) type Reloaded<T> = Arc<ArcSwap<T>>;

/// What is in use while the files of a setting are invalid.
pub(super) enum WhileInvalid<T> {
    /// The last good value.
    #[cfg_attr(not(feature = "https"), expect(dead_code, reason = "only certificates are kept"))]
    Keep,
    /// The part of the last good value that this function returns.
    Revoke(Box<dyn Fn(&T) -> T + Send>),
}

/// Loads settings again when their files change.
pub(crate) struct Reloader {
    failing: GaugeVec,
}

impl<T> WhileInvalid<T> {
    /// Looks at the files of `source`, and returns the value to use.
    fn reload(
        &self,
        source: &mut Reloadable<T>,
        load: impl FnOnce() -> Result<T, ConfigurationError>,
    ) -> Arc<T> {
        match self {
            Self::Keep => source.reload(SETTLING, load),
            Self::Revoke(remainder) => {
                source.reload_or_warn(
                    "is invalid, so only the tokens that it still contains work",
                    SETTLING,
                    load,
                );
                if source.is_failing() {
                    return Arc::new(remainder(&source.value()));
                }
            }
        }
        source.value()
    }
}

impl Reloader {
    pub(crate) fn new(metrics: &Metrics) -> Self {
        let help = "1 while the changed file of `http.token_file`, `http.tokens_file` or `http.tls` cannot be used. The last valid certificate stays in use, and so do the tokens that their file still contains.";
        Self { failing: metrics.gauge("hollowcast_http_reload_failing", &["setting"], help) }
    }

    /// Calls `load` now, and after each change of `files` until the result is dropped. Only the first call must succeed.
    pub(super) fn follow<T: Send + Sync + 'static>(
        &self,
        setting: &'static str,
        files: Vec<PathBuf>,
        while_invalid: WhileInvalid<T>,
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
                    shared.store(while_invalid.reload(&mut source, &load));
                    failing.set(f64::from(u8::from(source.is_failing())));
                }
            };
            // Each setting has a thread of its own, since a file system can hang.
            tasks::spawn_thread("reload", watch).map_err(|error| ConfigurationError::new(setting, error))?;
        }
        Ok(value)
    }
}
