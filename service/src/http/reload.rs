//! Settings that follow their files while the service runs.

use std::fs;
use std::path::PathBuf;
use std::sync::{Arc, Weak};
use std::thread::{self, sleep};
use std::time::Duration;

use arc_swap::ArcSwap;
use prometheus::{Gauge, GaugeVec};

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
        let help = "1 while the changed file of `http.token_file`, `http.tokens_file` or `http.tls` cannot be used. The last good one stays in use, so a removed token still works.";
        Self { failing: metrics.gauge("hollowcast_http_reload_failing", &["setting"], help) }
    }

    /// Calls `load` now, and after each change of `files` until the result is dropped. Only the first call must succeed.
    pub(super) fn follow<T: Send + Sync + 'static>(
        &self,
        setting: &'static str,
        files: Vec<PathBuf>,
        load: impl Fn() -> Result<T, ConfigurationError> + Send + 'static,
    ) -> Result<Reloaded<T>, ConfigurationError> {
        let loaded = contents(&files);
        let value = Arc::new(ArcSwap::from_pointee(load()?));
        if !files.is_empty() {
            let watch = Watch { setting, files, loaded, failing: self.failing.with_label_values(&[setting]) };
            let value = Arc::downgrade(&value);
            let started =
                thread::Builder::new().name("reload".to_owned()).spawn(move || watch.run(&value, load));
            started.map_err(|error| ConfigurationError::new(setting, error))?;
        }
        Ok(value)
    }
}

/// The files of one setting. They have a thread of their own, since a file system can hang.
struct Watch {
    setting: &'static str,
    files: Vec<PathBuf>,
    /// Their contents at the last load.
    loaded: Vec<Option<Vec<u8>>>,
    failing: Gauge,
}

impl Watch {
    fn run<T>(mut self, value: &Weak<ArcSwap<T>>, load: impl Fn() -> Result<T, ConfigurationError>) {
        let mut failure = None;
        loop {
            sleep(INTERVAL);
            let Some(value) = value.upgrade() else { return };
            let found = contents(&self.files);
            if found == self.loaded && failure.is_none() {
                continue;
            }
            sleep(SETTLING);
            if found != contents(&self.files) {
                continue;
            }
            let error = load().map(|new| value.store(Arc::new(new))).err().map(|error| error.to_string());
            self.failing.set(f64::from(u8::from(error.is_some())));
            match &error {
                None => tracing::info!("{} is reloaded", self.setting),
                Some(_) if error == failure => {}
                Some(error) => tracing::warn!("{} stays as it was: {error}", self.setting),
            }
            (self.loaded, failure) = (found, error);
        }
    }
}

/// Reads the files. A pipe is left alone, because it can be read only once.
fn contents(files: &[PathBuf]) -> Vec<Option<Vec<u8>>> {
    files.iter().map(|file| file.is_file().then(|| fs::read(file).ok()).flatten()).collect()
}
