//! Datasets on mounts that lack hard links, or that hang.

#![cfg(all(target_os = "linux", target_env = "gnu", feature = "services"))]

use std::process::Command;

use rustix::io::Errno;

use crate::support::service::Service;
use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

const NEW: [&str; 2] = ["--type=Airport", "--key=icao"];
const SERVE: [&str; 2] = ["--listen=127.0.0.1:0", "--name=shop"];
const LOOKUP: &str = "/api/airports/Airport/EDDF";

/// Returns a sandbox with one version of `data/airports`, and the file `2.csv` for the next version.
fn published() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", "icao,name\nEDDF,Frankfurt\n", &NEW).succeeds();
    sandbox.file("2.csv", "icao,name\nEDDF,Rhein-Main\n");
    sandbox
}

/// Returns a command for which system calls in the folder `data` fail. `no_links.c` explains the variables.
fn on_mount(sandbox: &Sandbox, arguments: &[&str], errors: &[(&str, Errno)]) -> Command {
    let library = sandbox.folder().join("no_links.so");
    if !library.exists() {
        let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/cli/support/no_links.c");
        let mut compiler = Command::new("cc");
        compiler.args(["-shared", "-fPIC", source, "-ldl", "-o"]).arg(&library);
        RunResult::from(compiler.run_to_end()).succeeds();
    }
    let mut command = sandbox.program();
    command.args(arguments).current_dir(sandbox.folder()).env("LD_PRELOAD", library);
    command.env("MOUNT", sandbox.folder().join("data").canonicalize().unwrap());
    command.envs(errors.iter().map(|(name, error)| (name, error.raw_os_error().to_string())));
    command
}

/// Returns `command`, run in a namespace in which nobody answers for the folder `data`. Its FUSE device is open, but
/// is never read.
fn with_hung_mount(sandbox: &Sandbox, command: &Command) -> Command {
    const SCRIPT: &str = r#"
        exec 3<>/dev/fuse
        mount -i -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 hung data
        exec "$@""#;
    let mut outer = Command::new("unshare");
    outer.args(["-rm", "sh", "-ec", SCRIPT, "sh"]).arg(command.get_program()).args(command.get_args());
    outer.env("HOLLOWCAST_STATE_DIR", sandbox.state_directory()).current_dir(sandbox.folder());
    outer
}

mod busy {
    use super::*;

    /// A refused link counted as a passing fault or a missing permission. Writers retried for half a minute, and
    /// could then not tell whether they had committed.
    #[test]
    fn writers_name_the_missing_hard_links_and_change_nothing() {
        let sandbox = published();
        let refused = |arguments: &[&str], error| {
            let mut command = on_mount(&sandbox, arguments, &[("LINK_ERROR", error)]);
            let number = format!("os error {}", error.raw_os_error());
            RunResult::from(command.run_to_end()).fails(3, &["hard links", "gs://", "s3://", &number]);
        };
        for error in [Errno::PERM, Errno::NOSYS, Errno::OPNOTSUPP, Errno::ACCESS, Errno::MLINK] {
            refused(&["publish", "data/airports", "2.csv"], error);
        }
        refused(&["publish", "data/new", "2.csv", NEW[0], NEW[1]], Errno::NOSYS);
        refused(&["pin", "data/airports", "1"], Errno::NOSYS);
        refused(&["rules", "data/airports", "--require=name!=null"], Errno::NOSYS);
        refused(&["mirror", "data/airports", "data/copy/airports"], Errno::NOSYS);
        refused(&["check", "data/airports"], Errno::NOSYS);
        assert_eq!(sandbox.versions(), [1]);
        sandbox.run("verify", &[]).succeeds();
    }

    #[test]
    fn a_mount_without_links_and_renames_can_be_read() {
        let sandbox = published();
        let errors = [("LINK_ERROR", Errno::PERM), ("RENAME_ERROR", Errno::NOSYS)];
        let mut serve = on_mount(&sandbox, &["serve", "data/airports", "--poll=50ms"], &errors);
        let service = Service::spawn(&sandbox, "serve", serve.args(SERVE));
        service.answers(LOOKUP, "Frankfurt");
        // The consumer cannot write its report.
        service.logs("use the URL of the bucket");
        sandbox.publish("2.csv", "icao,name\nEDDF,Rhein-Main\n", &[]).succeeds();
        service.answers(LOOKUP, "Rhein-Main");
    }

    /// Opening a dataset resolved the links in its path, and so waited for the mount for ever.
    #[test]
    fn a_restart_serves_from_its_cache_while_the_mount_hangs_semantics_24() {
        let sandbox = published();
        let trial = with_hung_mount(&sandbox, &Command::new("true")).output();
        if !trial.as_ref().is_ok_and(|output| output.status.success()) {
            eprintln!("skipped, because it needs `unshare -rm` and /dev/fuse: {trial:?}");
            return;
        }
        let mut publish = sandbox.program();
        publish.args(["publish", "data/sets/airports", "1.csv"]).args(NEW).current_dir(sandbox.folder());
        RunResult::from(publish.run_to_end()).succeeds();
        std::os::unix::fs::symlink("data/sets", sandbox.folder().join("link")).unwrap();
        let serve = |url| {
            let mut command = sandbox.program();
            command.args(["serve", url]).args(SERVE).current_dir(sandbox.folder());
            command
        };
        let first = Service::spawn(&sandbox, "first", &mut serve("link/airports"));
        first.answers(LOOKUP, "Frankfurt");
        assert_eq!(first.terminate(), Some(0));

        let urls = [("direct", "data/sets/airports"), ("linked", "link/airports"), ("all", "link/*")];
        let start = |(name, url)| Service::spawn(&sandbox, name, &mut with_hung_mount(&sandbox, &serve(url)));
        for service in urls.map(start) {
            service.answers(LOOKUP, "Frankfurt");
            service.logs("check its mount");
        }
    }
}
