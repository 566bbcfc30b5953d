//! Retention makes room on a full disk.

#![cfg(all(target_os = "linux", target_env = "gnu"))]

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::support::airports::airports;
use crate::support::service::Service;
use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox, hollowcast};

const NEWEST_ONLY: [&str; 2] = ["--keep=1", "--max-age=0s"];

/// A dataset with four versions, of which the last has a snapshot.
fn published() -> Sandbox {
    let sandbox = Sandbox::new();
    for version in 1..=4 {
        let rows = airports(1000, version);
        sandbox.publish("in.csv", &rows, &["--type", "Airport", "--key", "icao"]).succeeds();
    }
    sandbox.run("snapshot", &[]).succeeds();
    let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cli/support/small_disk.c");
    let mut compiler = Command::new("cc");
    compiler.args(["-shared", "-fPIC", source, "-o"]).arg(sandbox.folder().join("small_disk.so"));
    RunResult::from(compiler.run_to_end()).succeeds();
    sandbox
}

fn size(path: &Path) -> u64 {
    match fs::read_dir(path) {
        Ok(entries) => entries.map(|entry| size(&entry.unwrap().path())).sum(),
        Err(_) => fs::metadata(path).unwrap().len(),
    }
}

/// Lets the disk of the dataset be full for `command`, and stay so until more than `taken` bytes are freed.
fn fill_disk(sandbox: &Sandbox, command: &mut Command, taken: u64) {
    let disk = sandbox.dataset().canonicalize().unwrap();
    command.env("DISK_BYTES", (size(&disk) - taken).to_string()).env("DISK", disk);
    command.env("LD_PRELOAD", sandbox.folder().join("small_disk.so"));
}

fn run_on_full_disk(sandbox: &Sandbox, verb: &str, arguments: &[&str], taken: u64) -> RunResult {
    let mut command = sandbox.command(verb);
    fill_disk(sandbox, command.args(arguments).current_dir(sandbox.folder()), taken);
    command.run_to_end().into()
}

mod busy {
    use super::*;

    #[test]
    fn only_retention_uses_the_reserve_and_then_restores_it_r6() {
        let sandbox = published();
        let reserve = sandbox.dataset().join("reserve");
        run_on_full_disk(&sandbox, "publish", &["in.csv"], 0).fails(6, &["no space left"]);
        assert_eq!(size(&reserve), 128 << 10);
        run_on_full_disk(&sandbox, "retain", &NEWEST_ONLY, 0).succeeds();
        assert_eq!((sandbox.versions(), size(&reserve)), (vec![4], 128 << 10));
        sandbox.run("verify", &[]).succeeds();
    }

    #[test]
    fn a_pin_can_end_and_another_program_may_take_the_first_space() {
        let sandbox = published();
        sandbox.run("pin", &["1"]).succeeds();
        run_on_full_disk(&sandbox, "unpin", &["latest"], 0).succeeds();
        run_on_full_disk(&sandbox, "retain", &NEWEST_ONLY, 40 << 10).succeeds();
        assert_eq!(sandbox.versions(), [4]);
    }

    #[test]
    fn without_a_reserve_only_what_is_obsolete_can_make_room_r6() {
        let sandbox = published();
        fs::remove_dir_all(sandbox.dataset().join("reserve")).unwrap();
        run_on_full_disk(&sandbox, "retain", &NEWEST_ONLY, 0).fails(6, &["no space left"]);
        sandbox.run("verify", &[]).succeeds();
        assert_eq!(sandbox.versions(), [4, 3, 2, 1]);

        let failed_attempt = format!("deltas/{:020}-{:020}-{:016x}", 3, 4, 7);
        fs::write(sandbox.dataset().join(failed_attempt), [0; 10_000]).unwrap();
        run_on_full_disk(&sandbox, "retain", &NEWEST_ONLY, 0).succeeds();
        assert_eq!(sandbox.versions(), [4]);
    }

    #[test]
    fn a_producer_service_that_starts_on_a_full_disk_makes_room() {
        let sandbox = published();
        sandbox.file("in.csv", airports(1001, 4));
        let configuration =
            "dataset = 'data/airports'\nsource.files = ['in.csv']\nhttp.listen = '127.0.0.1:0'
        retention = { versions = 1, max_age = '0s' }";
        sandbox.file("produce.toml", configuration);
        let mut command = hollowcast();
        command.args(["produce", "--config=produce.toml"]).current_dir(sandbox.folder());
        command.env("HOLLOWCAST_STATE_DIR", sandbox.state_directory()).env_remove("RUST_LOG");
        fill_disk(&sandbox, &mut command, 0);
        let service = Service::spawn(&sandbox, "producer", &mut command);
        service.logs("the oldest version is 4");
        service.logs("published version 5");
    }
}
