//! Runs a command after each refresh.

use std::io;
use std::path::PathBuf;
use std::process::ExitStatus;
use std::sync::Arc;
use std::time::Duration;

use hollowcast::consumer::{Refresh, RefreshListener};
use hollowcast::internal::prelude::*;
use hollowcast::internal::tasks;
use hollowcast::internal::tasks::log_fields::with_version;
use hollowcast::{Dataset, Error};
use hollowcast_runtime::producing::Outage;
use prometheus::{IntCounter, IntCounterVec};
use tokio::sync::watch;
use tokio::time::timeout;

use crate::metrics::Metrics;
use crate::read::ListenerOf;
use crate::shell;

/// Returns the listeners that run `command` after refreshes, one run at a time for each dataset. Must be used in a Tokio runtime.
pub(super) fn listeners(command: String, limit: Duration, metrics: &Metrics) -> ListenerOf {
    let runs = runs(metrics);
    Arc::new(move |dataset: &Dataset| {
        let (version, versions) = watch::channel(0);
        // Ends when the listener is dropped.
        tokio::spawn(Runner::new(&command, limit, dataset, &runs).follow(versions));
        Arc::new(Listener { version }) as Arc<dyn RefreshListener>
    })
}

fn runs(metrics: &Metrics) -> IntCounterVec {
    metrics.counter(
        "hollowcast_exec_runs_total",
        &["dataset", "outcome"],
        "Runs of the command of `--exec`: `succeeded`, `failed` or `timed_out`. Until one succeeds, the program beside this service may have old data.",
    )
}

/// Passes versions on without waiting for the command.
struct Listener {
    version: watch::Sender<u64>,
}

impl RefreshListener for Listener {
    fn refreshed(&self, refresh: &Refresh) {
        // After a restore from a backup, a route can lead to another version with the same number.
        let has_moved = refresh.route.is_some();
        self.version.send_if_modified(|version| {
            std::mem::replace(version, refresh.to.0) != refresh.to.0 || has_moved
        });
    }

    fn failed(&self, _: &Error) {}
}

/// Runs the command for one dataset.
struct Runner {
    command: String,
    limit: Duration,
    dataset: String,
    trust_file: Option<PathBuf>,
    /// The version of the last run that succeeded.
    previous: u64,
    outage: Outage,
    succeeded: IntCounter,
    failed: IntCounter,
    timed_out: IntCounter,
}

/// The reason why the command has to run again.
#[derive(Debug, thiserror::Error)]
enum RunError {
    #[error("it cannot be run: {0}")]
    NotRun(#[from] io::Error),
    #[error("it was ended after {0}: raise --exec-timeout if it needs longer")]
    TooSlow(humantime::Duration),
    #[error("{0}")]
    Failed(ExitStatus),
}

impl Runner {
    fn new(command: &str, limit: Duration, dataset: &Dataset, runs: &IntCounterVec) -> Self {
        let counter = |outcome: &str| runs.with_label_values(&[dataset.name(), outcome]);
        let [trust_file, _] = dataset.signing_files();
        Self {
            command: command.to_owned(),
            limit,
            dataset: dataset.name().to_owned(),
            trust_file,
            previous: 0,
            outage: Outage::new("the command of `exec`", dataset),
            succeeded: counter("succeeded"),
            failed: counter("failed"),
            timed_out: counter("timed_out"),
        }
    }

    fn follow(self, versions: watch::Receiver<u64>) -> impl Future<Output = ()> {
        tasks::supervise("exec", (self, versions), |(runner, versions)| {
            Box::pin(runner.run_for_each(versions))
        })
    }

    async fn run_for_each(&mut self, versions: &mut watch::Receiver<u64>) {
        // A panic may have interrupted the last run.
        if *versions.borrow() != self.previous {
            versions.mark_changed();
        }
        let mut changed = versions.changed().await;
        while changed.is_ok() {
            let version = *versions.borrow_and_update();
            changed = match self.run(self.previous, version).await {
                Ok(()) => {
                    self.succeeded.inc();
                    self.outage.ends();
                    self.previous = version;
                    versions.changed().await
                }
                Err(error) => {
                    let is_slow = matches!(error, RunError::TooSlow(_));
                    let counter = if is_slow { &self.timed_out } else { &self.failed };
                    counter.inc();
                    let failure = format!("{} version {version}: {error}", self.dataset);
                    let pause = with_version(version, || self.outage.fails(&failure));
                    // Another version ends the pause.
                    timeout(pause, versions.changed()).await.unwrap_or(Ok(()))
                }
            };
        }
    }

    async fn run(&self, previous: u64, version: u64) -> Result<(), RunError> {
        let mut command = shell::command(&self.command);
        command
            .env("HOLLOWCAST_DATASET", &self.dataset)
            .env("HOLLOWCAST_VERSION", version.to_string())
            .env("HOLLOWCAST_PREVIOUS_VERSION", previous.to_string());
        command.envs(self.trust_file.iter().map(|file| ("HOLLOWCAST_TRUST", file)));
        match shell::run(command, self.limit).await? {
            Some(status) if status.success() => Ok(()),
            Some(status) => Err(RunError::Failed(status)),
            None => Err(RunError::TooSlow(self.limit.into())),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::*;
    use crate::waiting::{PATIENCE, until};

    /// Returns a runner that writes its variables to the file `out` in `folder`, and then runs `rest` there.
    fn runner(folder: &Path, rest: &str) -> Runner {
        let line = r#"echo "$HOLLOWCAST_DATASET $HOLLOWCAST_PREVIOUS_VERSION $HOLLOWCAST_VERSION" >> out"#;
        let command = format!("cd '{}' && {line}; {rest}", folder.display());
        let dataset = Dataset::open(folder.join("airports")).unwrap();
        Runner::new(&command, PATIENCE, &dataset, &runs(&Metrics::default()))
    }

    #[tokio::test]
    async fn a_slow_command_runs_next_for_the_newest_version() {
        let folder = tempfile::tempdir().unwrap();
        let (out, slow) = (folder.path().join("out"), folder.path().join("slow"));
        fs::write(&slow, "").unwrap();
        let runner = runner(folder.path(), "while test -e slow; do sleep 0.01; done");
        let (sender, versions) = watch::channel(0);
        let following = tokio::spawn(runner.follow(versions));
        sender.send_replace(4);
        until(|| out.exists()).await;
        for version in [5, 6, 7] {
            sender.send_replace(version);
        }
        fs::remove_file(slow).unwrap();
        drop(sender);
        timeout(PATIENCE, following).await.unwrap().unwrap();
        assert_eq!(fs::read_to_string(out).unwrap(), "airports 0 4\nairports 4 7\n");
    }

    #[tokio::test]
    async fn a_failed_command_is_repeated_from_the_last_version_that_succeeded() {
        let folder = tempfile::tempdir().unwrap();
        let runner = runner(folder.path(), "test $HOLLOWCAST_VERSION != 5");
        let (succeeded, failed) = (runner.succeeded.clone(), runner.failed.clone());
        let (sender, versions) = watch::channel(0);
        tokio::spawn(runner.follow(versions));
        sender.send_replace(4);
        until(|| succeeded.get() == 1).await;
        sender.send_replace(5);
        until(|| failed.get() >= 2).await;
        sender.send_replace(6);
        until(|| succeeded.get() == 2).await;
        let repeated = "airports 4 5\n".repeat(failed.get() as usize);
        let out = fs::read_to_string(folder.path().join("out")).unwrap();
        assert_eq!(out, format!("airports 0 4\n{repeated}airports 4 6\n"));
    }
}
