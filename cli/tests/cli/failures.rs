//! Full disks, missing permissions, wrong paths and damaged objects: each is a clear error, and the dataset does not change.

#![cfg(target_os = "linux")]

use std::fs::{self, File};
use std::path::PathBuf;
use std::process::{Command, Stdio};

use crate::support::airports::airports;
use crate::support::nobody::{allow, as_nobody};
use crate::support::waiting::WithDeadline;
use crate::support::{IN_THE_HEADER, RunResult, Sandbox};

const NEW: [&str; 4] = ["--type", "Airport", "--key", "icao"];

/// A dataset with one version of a thousand airports.
fn published() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", &airports(1000, 1), &NEW).succeeds();
    sandbox
}

/// All files of the dataset with their lengths, except hints.
fn listing(sandbox: &Sandbox) -> Vec<(PathBuf, u64)> {
    let mut files = Vec::new();
    for folder in ["log", "manifests", "snapshots", "deltas", "reverse"] {
        let Ok(entries) = fs::read_dir(sandbox.dataset().join(folder)) else { continue };
        files.extend(entries.map(|entry| {
            let entry = entry.unwrap();
            (entry.path(), entry.metadata().unwrap().len())
        }));
    }
    files.sort();
    files
}

/// Runs a command that cannot write files larger than `bytes`, as on a full disk.
fn with_full_disk(command: &Command, bytes: u64) -> RunResult {
    let limited = format!("ulimit -f {}; exec \"$0\" \"$@\"", bytes / 512);
    let mut shell = Command::new("sh");
    shell.arg("-c").arg(limited).arg(command.get_program()).args(command.get_args());
    for (name, value) in command.get_envs() {
        value.map(|value| shell.env(name, value));
    }
    shell.run_to_end().into()
}

#[test]
fn output_that_cannot_be_written_is_an_error() {
    let sandbox = published();
    for verb in ["export", "versions", "log", "schema", "stats", "verify"] {
        let has_json = verb != "schema";
        for json in [&[][..], &["--json"]].into_iter().filter(|json| has_json || json.is_empty()) {
            let mut command = sandbox.command(verb);
            command.args(json).stdout(File::options().write(true).open("/dev/full").unwrap());
            RunResult::from(command.stderr(Stdio::piped()).start().output())
                .fails(1, &["standard output", "No space left"]);
        }
    }
}

#[test]
fn a_failed_export_keeps_the_existing_file() {
    let sandbox = published();
    let folder = sandbox.folder().join("out");
    fs::create_dir(&folder).unwrap();
    let file = folder.join("Airport.jsonl");
    fs::write(&file, "of yesterday").unwrap();
    // The snapshot must be in the state directory before the disk is full.
    sandbox.run("export", &[]).succeeds();
    let mut command = sandbox.command("export");
    command.arg("--out").arg(&folder).arg("--force");
    with_full_disk(&command, 16 << 10).fails(1, &["Airport.jsonl", "File too large"]);
    assert_eq!(fs::read_to_string(&file).unwrap(), "of yesterday");
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 1, "no partial file is left");
    command.run_to_end();
    assert_eq!(fs::read_to_string(&file).unwrap().lines().count(), 1000);
}

#[test]
fn a_closed_pipe_is_no_error() {
    let sandbox = published();
    for verb in ["export", "log", "versions", "schema"] {
        let mut command = sandbox.command(verb);
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).start();
        drop(child.stdout.take());
        let ended = RunResult::from(child.output());
        assert_eq!((ended.code, ended.stderr.as_str()), (0, ""), "{verb}");
    }
}

#[test]
fn a_missing_permission_is_reported_with_the_path() {
    let sandbox = published();
    let before = listing(&sandbox);
    let file = sandbox.file("2.csv", airports(1000, 2));
    allow(sandbox.folder(), 0o755);
    let states = sandbox.folder().join("states");
    fs::create_dir(&states).unwrap();
    allow(&states, 0o777);
    let run = |verb: &str, rest: &[&str]| -> RunResult {
        let mut command = as_nobody(&sandbox);
        command.arg(verb).arg(sandbox.dataset()).args(rest).arg("--state-dir").arg(states.join("nobody"));
        command.current_dir("/").run_to_end().into()
    };
    allow(&sandbox.dataset(), 0o555);
    allow(&sandbox.folder().join("data"), 0o555);
    for folder in ["log", "hints", "manifests", "snapshots"] {
        allow(&sandbox.dataset().join(folder), 0o555);
    }
    run("versions", &[]).succeeds();
    run("export", &[]).succeeds();
    run("publish", &[file.to_str().unwrap()]).fails(3, &["data", "ermission denied"]);
    allow(&sandbox.dataset().join("log"), 0o000);
    run("versions", &[]).fails(3, &["log", "ermission denied"]);
    allow(&sandbox.dataset().join("log"), 0o755);
    allow(&sandbox.folder().join("data"), 0o755);
    allow(&sandbox.dataset(), 0o755);
    assert_eq!(listing(&sandbox), before);
    let unreadable = sandbox.file("3.csv", airports(10, 3));
    allow(&unreadable, 0o000);
    run("publish", &[unreadable.to_str().unwrap()]).fails(3, &["3.csv", "ermission denied"]);
    let mut command = as_nobody(&sandbox);
    command.args(["stats", "--state-dir", "/state"]).arg(sandbox.dataset()).current_dir("/");
    RunResult::from(command.run_to_end()).fails(3, &["/state", "ermission denied"]);
}

#[test]
fn a_wrong_path_is_reported() {
    let sandbox = Sandbox::new();
    let file = sandbox.file("1.csv", airports(10, 1));
    let file = file.to_str().unwrap();
    let verbs = [
        "versions", "export", "log", "stats", "schema", "verify", "get", "diff", "pin", "unpin", "retain",
        "rollback", "snapshot",
    ];
    for verb in verbs {
        let keys: &[&str] = match verb {
            "get" => &["A"],
            "pin" | "rollback" => &["1"],
            "diff" => &["1", "2"],
            _ => &[],
        };
        sandbox.run(verb, keys).fails(4, &["data"]);
    }
    assert!(!sandbox.folder().join("data").exists(), "reading creates no folders");
    sandbox.run("publish", &[&["/no/such.csv"], &NEW[..]].concat()).fails(3, &["/no/such.csv"]);
    assert!(!sandbox.folder().join("data").exists(), "a failed publish creates no folders");
    sandbox.run("publish", &[&[file], &NEW[..], &["--state-dir", file]].concat()).fails(3, &["1.csv"]);
    fs::write(sandbox.folder().join("data"), "a file").unwrap();
    sandbox.run("publish", &[&[file], &NEW[..]].concat()).fails(3, &["data", "a file, not a folder"]);
    sandbox.run("versions", &[]).fails(3, &["data", "not a folder"]);
}

mod busy {
    use super::*;

    #[test]
    fn a_full_disk_is_reported_and_nothing_is_published() {
        let sandbox = published();
        let file = sandbox.file("2.csv", airports(20_000, 2));
        let log = sandbox.dataset().join("log");
        for bytes in [2 << 10, 16 << 10, 64 << 10, 256 << 10] {
            let mut command = sandbox.command("publish");
            command.arg(&file);
            let full = with_full_disk(&command, bytes);
            full.fails(6, &["File too large", "space"]);
            assert_eq!(sandbox.versions(), [1], "at {bytes} bytes");
            assert_eq!(
                fs::read_dir(sandbox.state_directory().join("tmp")).unwrap().count(),
                0,
                "at {bytes} bytes"
            );
            sandbox.run("verify", &[]).succeeds();
        }
        let claims = fs::read_dir(&log).unwrap().count();
        sandbox.publish("2.csv", &airports(20_000, 2), &[]).succeeds();
        assert_eq!(sandbox.versions(), [2, 1]);
        assert_eq!(fs::read_dir(&log).unwrap().count(), claims + 2);
    }

    #[test]
    fn a_full_disk_is_reported_by_readers() {
        let sandbox = published();
        let file = sandbox.file("2.csv", airports(20_000, 2));
        sandbox.run("publish", &[file.to_str().unwrap()]).succeeds();
        fs::remove_dir_all(sandbox.state_directory()).unwrap();
        with_full_disk(&sandbox.command("export"), 64 << 10).fails(6, &["File too large", "state/tmp"]);
        assert_eq!(sandbox.run("export", &[]).succeeds().lines().len(), 20_000);
    }

    /// Tries every command that needs the object.
    #[test]
    fn damaged_and_missing_objects_are_named() {
        let sandbox = published();
        let second = sandbox.file("2.csv", airports(1000, 2));
        sandbox.run("publish", &[second.to_str().unwrap()]).succeeds();
        let third = sandbox.file("3.csv", airports(1000, 3));
        let cases: [(&str, &[&str]); 4] = [
            ("manifests", &["export", "get", "versions", "stats", "schema", "diff", "publish", "verify"]),
            ("snapshots", &["export", "get", "stats", "schema", "diff", "publish", "verify"]),
            ("deltas", &["export", "get", "stats", "schema", "diff", "publish", "verify"]),
            ("reverse", &["verify"]),
        ];
        for (folder, verbs) in cases {
            let objects = fs::read_dir(sandbox.dataset().join(folder)).unwrap();
            let object = objects.map(|entry| entry.unwrap().path()).max().unwrap();
            let whole = fs::read(&object).unwrap();
            let mut flipped = whole.clone();
            flipped[IN_THE_HEADER] ^= 4;
            for damage in [None, Some(flipped), Some(whole[..whole.len() / 2].to_vec()), Some(Vec::new())] {
                match &damage {
                    None => fs::remove_file(&object).unwrap(),
                    Some(bytes) => fs::write(&object, bytes).unwrap(),
                }
                for verb in verbs {
                    let rest: &[&str] = match *verb {
                        "get" => &["A00001"],
                        "diff" => &["1", "2"],
                        "publish" => &[third.to_str().unwrap()],
                        _ => &[],
                    };
                    let fresh = tempfile::tempdir().unwrap();
                    let failed =
                        sandbox.run(verb, &[rest, &["--state-dir", fresh.path().to_str().unwrap()]].concat());
                    failed.fails(7, &[folder, object.file_name().unwrap().to_str().unwrap()]);
                    assert_eq!(failed.stdout, "", "{verb}");
                }
                fs::write(&object, &whole).unwrap();
            }
        }
        assert_eq!(sandbox.versions(), [2, 1]);
        sandbox.run("verify", &[]).succeeds();
    }
}
