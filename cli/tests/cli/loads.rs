//! Processes whose loads end badly: by a signal, or at the limit of the state directory.

#![cfg(all(target_os = "linux", feature = "s3", feature = "gcs", feature = "azure", feature = "services"))]

use std::process::Command;
use std::sync::mpsc::channel;

use rustix::process::Signal;
use serde_json::Value;

use crate::support::cloud::Cloud;
use crate::support::service::Service;
use crate::support::waiting::{PATIENCE, WithDeadline, until};
use crate::support::{RunResult, Sandbox};

const WATCH: [&str; 3] = ["watch", "--name", "proxy"];
const SERVE: [&str; 3] = ["serve", "--listen", "127.0.0.1:0"];

/// A dataset in a store that can hold a download up.
struct Site {
    cloud: Cloud,
    sandbox: Sandbox,
}

impl Site {
    fn new() -> Self {
        let site = Self { cloud: Cloud::start(|_| None), sandbox: Sandbox::new() };
        site.publish("EDDF");
        site
    }

    fn command(&self, words: &[&str]) -> Command {
        let mut command = self.cloud.program(&self.sandbox);
        command.envs([("AWS_ACCESS_KEY_ID", "dummy"), ("AWS_SECRET_ACCESS_KEY", "dummy")]);
        command.args([words[0], "s3://b/airports"]).args(&words[1..]);
        command
    }

    fn publish(&self, rows: &str) {
        let mut command = self.command(&["publish", "--type", "Airport", "--key", "icao", "--allow-shrink"]);
        command.arg(self.sandbox.file("in.csv", format!("icao\n{rows}\n")));
        command.env("HOLLOWCAST_STATE_DIR", self.sandbox.folder().join("producer"));
        RunResult::from(command.run_to_end()).succeeds();
    }

    fn start(&self, words: &[&str]) -> Service {
        Service::spawn(&self.sandbox, words[0], &mut self.command(words))
    }

    /// Starts a process, and sends it a signal during its first download.
    fn interrupt(&self, words: &[&str], signal: Signal) {
        let (begins, has_begun) = channel();
        self.cloud.script(move |request| {
            let is_blob = request.contains("/deltas/") || request.contains("/snapshots/");
            (is_blob && begins.send(()).is_ok()).then(|| (503, String::new()))
        });
        let process = self.start(words);
        has_begun.recv_timeout(PATIENCE).unwrap();
        process.signal(signal);
        process.ends();
    }

    /// Waits for a report of `version`, and returns it.
    fn report_of(&self, version: u64, stuck: Option<&str>) -> Value {
        until(|| {
            let listed = RunResult::from(self.command(&["fleet", "--json"]).run_to_end()).json();
            // The store of the test has no clock.
            let trouble = listed[0]["stuck"].as_str().filter(|stuck| *stuck == "trouble");
            let is_found = listed[0]["version"].as_u64().unwrap_or(0) == version && trouble == stuck;
            is_found.then(|| listed[0].clone()).ok_or_else(|| listed.to_string())
        })
    }
}

#[test]
fn two_kills_during_a_download_blame_the_new_version_and_sigterm_blames_none_semantics_33() {
    for words in [WATCH, SERVE] {
        let site = Site::new();
        let first = site.start(&words);
        until(|| {
            let origins = site.sandbox.state_directory().join("origins").read_dir();
            origins.into_iter().flatten().next().map(drop).ok_or_else(|| first.log())
        });
        first.terminate();
        site.publish("KJFK");
        // Each of these processes gets as far as the download, so the version is not avoided yet.
        for signal in [Signal::TERM, Signal::TERM, Signal::KILL, Signal::TERM, Signal::KILL] {
            site.interrupt(&words, signal);
        }
        let third = site.start(&words);
        let report = site.report_of(1, Some("trouble"));
        assert!(report["target"] == 2 && report.to_string().contains("while loading it"), "{report}");
        third.terminate();
        site.publish("EGLL");
        let _fourth = site.start(&words);
        site.report_of(3, None);
    }
}

#[test]
fn a_process_without_a_version_reports_its_deaths_and_tries_again_semantics_33() {
    for (signal, stuck) in [(Signal::TERM, None), (Signal::KILL, Some("trouble"))] {
        let site = Site::new();
        for _ in 0..3 {
            site.interrupt(&SERVE, signal);
        }
        let _last = site.start(&SERVE);
        site.report_of(1, stuck);
    }
}

#[test]
fn the_limit_is_a_flag_and_a_variable_semantics_24() {
    let site = Site::new();
    let first = site.start(&[&WATCH[..], &["--state-limit", "1MB", "--poll", "100ms"]].concat());
    site.report_of(1, None);
    // Packing cannot shrink random letters below the limits.
    let mut random = 1_u64;
    let mut letter = || {
        random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        char::from(b'a' + ((random >> 40) % 26) as u8)
    };
    let keys: Vec<String> =
        (0..300).map(|_| std::iter::repeat_with(&mut letter).take(10_000).collect()).collect();
    site.publish(&keys.join("\n"));
    let report = site.report_of(1, Some("trouble"));
    assert!(report.to_string().contains("limit of 1000000 bytes"), "{report}");
    first.terminate();
    let mut get = site.command(&["get", "EDDF"]);
    let refused = RunResult::from(get.env("HOLLOWCAST_STATE_LIMIT", "1.5MB").run_to_end());
    assert!(refused.stderr.contains("limit of 1500000 bytes"), "{refused:?}");
}
