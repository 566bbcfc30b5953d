//! The settings of the state directory, and what a damaged one costs.

use std::collections::BTreeSet;
use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::support::nobody::{allow, as_nobody};
use crate::support::service::Service;
use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

const FOLDERS: [&str; 5] = ["segments", "current", "derived", "origins", "tmp"];

fn publish(sandbox: &Sandbox) {
    sandbox
        .publish("1.csv", "icao,name\nEDDF,Frankfurt\n", &["--type", "Airport", "--key", "icao"])
        .succeeds();
}

fn files(folder: &Path) -> Vec<PathBuf> {
    fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect()
}

/// The mode of the folder of sections, and those of its files.
fn modes(state: &Path) -> (u32, BTreeSet<u32>) {
    let (mode, folder) = (|path: &PathBuf| path.metadata().unwrap().mode() & 0o7777, state.join("segments"));
    (mode(&folder), files(&folder).iter().map(mode).collect())
}

/// Starts a service with this configuration.
fn start(sandbox: &Sandbox, command: &mut Command, name: &str, configuration: &str) -> Service {
    command.arg("--config").arg(sandbox.file(&format!("{name}.toml"), configuration));
    command.env("HOLLOWCAST_HTTP_LISTEN", "127.0.0.1:0").env_remove("HOLLOWCAST_BUS");
    Service::spawn(sandbox, name, command)
}

#[test]
fn flags_and_variables_set_modes_and_group() {
    let (sandbox, is_root) = (Sandbox::new(), rustix::process::geteuid().is_root());
    let group = if is_root { 4242 } else { rustix::process::getegid().as_raw() };
    publish(&sandbox);
    let state = sandbox.folder().join("shared");
    let mut get = sandbox.command("get");
    get.args(["EDDF", "--state-directory-mode", "2770", "--state-group", &group.to_string()]);
    get.env("HOLLOWCAST_STATE_DIR", &state).env("HOLLOWCAST_STATE_FILE_MODE", "444");
    RunResult::from(get.env("HOLLOWCAST_STATE_BUDGET", "").run_to_end()).succeeds();
    assert_eq!(modes(&state), (0o2770, [0o444].into()));
    assert!(files(&state.join("segments")).iter().all(|file| file.metadata().unwrap().gid() == group));
}

#[test]
fn the_umask_limits_only_the_modes_that_nobody_has_set() {
    let sandbox = Sandbox::new();
    publish(&sandbox);
    let set = ["--state-directory-mode=0750", "--state-file-mode=0440"];
    for (umask, flags, folder, file) in
        [("077", &[][..], 0o700, 0o400), ("000", &[], 0o750, 0o440), ("077", &set, 0o750, 0o440)]
    {
        let state = sandbox.folder().join(format!("state-{umask}-{}", flags.len()));
        let mut get = Command::new("sh");
        get.args(["-c", r#"umask "$0" && exec "$@""#, umask]).arg(sandbox.program().get_program());
        get.arg("get").arg(sandbox.dataset()).arg("EDDF").args(flags).env("HOLLOWCAST_STATE_DIR", &state);
        RunResult::from(get.run_to_end()).succeeds();
        assert_eq!(modes(&state), (folder, [file].into()), "{umask} {flags:?}");
    }
}

#[test]
fn wrong_settings_are_refused_with_an_example() {
    let sandbox = Sandbox::new();
    for (flag, value, example) in [
        ("--state-budget", "much", "2GiB"),
        ("--state-limit", "400", "at least 1MB"),
        ("--state-directory-mode", "0640", "0770"),
        ("--state-file-mode", "rw", "0444"),
        ("--state-group", "staff", "such as 1500"),
    ] {
        sandbox.run("get", &["EDDF", flag, value]).fails(2, &[flag, example]);
    }
    for (setting, reason) in [("budget = 'much'", "2GiB"), ("file_mode = 0o640", "in quotes")] {
        let file = sandbox.file("serve.toml", format!("[state]\n{setting}\n")).display().to_string();
        sandbox.run("serve", &["--check", "--config", &file]).fails(2, &["line 2: state.", reason]);
    }
}

#[test]
fn folders_and_files_that_cannot_be_used_cost_a_fetch_semantics_24() {
    let sandbox = Sandbox::new();
    let get = |state: &Path| {
        let mut get = as_nobody(&sandbox);
        get.arg("get").arg(sandbox.dataset()).arg("EDDF").arg("--state-dir").arg(state);
        let found = RunResult::from(get.run_to_end()).succeeds();
        assert!(found.stdout.contains("Frankfurt"), "{found:?}");
    };
    allow(sandbox.folder(), 0o777);
    // As root, this leaves the folders and files of another user.
    publish(&sandbox);
    fs::write(sandbox.state_directory().join("tmp/left"), "").unwrap();
    allow(&sandbox.state_directory(), 0o777);
    get(&sandbox.state_directory());

    let state = sandbox.folder().join("own");
    get(&state);
    let damages: [fn(&Path); 4] = [
        |folder| files(folder).iter().for_each(|file| allow(file, 0)),
        |folder| allow(folder, 0),
        |folder| fs::remove_dir_all(folder).unwrap(),
        |folder| fs::remove_dir_all(folder).and_then(|()| fs::write(folder, "")).unwrap(),
    ];
    for damage in damages {
        FOLDERS.iter().for_each(|folder| damage(&state.join(folder)));
        get(&state);
        assert_eq!(modes(&state), (0o750, [0o440].into()));
    }
}

#[test]
fn a_new_reader_can_wait_for_a_damaged_dataset_below_a_star() {
    let sandbox = Sandbox::new();
    publish(&sandbox);
    let data = sandbox.folder().join("data");
    let mut other = sandbox.program();
    other.arg("publish").arg(data.join("hubs")).arg(sandbox.folder().join("1.csv"));
    RunResult::from(other.args(["--type", "Hub", "--key", "icao"]).run_to_end()).succeeds();
    fs::remove_dir_all(data.join("hubs/snapshots")).unwrap();
    for (all_datasets, answer) in [(false, "200 OK"), (true, "hubs has no version")] {
        let (mut serve, name) = (sandbox.program(), format!("reader-{all_datasets}"));
        serve.arg("serve").arg(data.join("*")).env("HOLLOWCAST_STATE_DIR", sandbox.folder().join(&name));
        let reader = start(&sandbox, &mut serve, &name, &format!("[ready]\nall_datasets = {all_datasets}\n"));
        reader.answers("/api/airports/Airport/EDDF", "Frankfurt");
        reader.answers("/api/hubs/Hub/EDDF", "snapshots/");
        let found = reader.get("/readyz");
        assert!(found.contains(answer), "{found}");
    }
}

mod busy {
    use super::*;

    #[test]
    fn a_budget_limits_what_commands_leave_behind() {
        let left = |flags: &[&str]| {
            let sandbox = Sandbox::new();
            for version in 0..6 {
                let rows: Vec<_> =
                    (0..500).map(|id| format!("A{id},{}x{version}", id * id * (version + 1))).collect();
                let arguments = [&["--type", "Airport", "--key", "icao"], flags].concat();
                sandbox.publish("1.csv", &format!("icao,name\n{}\n", rows.join("\n")), &arguments).succeeds();
            }
            files(&sandbox.state_directory().join("segments")).len()
        };
        let (limited, all) = (left(&["--state-budget", "100B"]), left(&[]));
        assert!(limited * 3 < all * 2, "{limited} of {all} files");
    }

    #[test]
    fn services_take_their_settings_from_the_file_unless_a_flag_is_given() {
        let sandbox = Sandbox::new();
        let table = "[state]\nbudget = 1000000\ndirectory_mode = '0711'\nfile_mode = '0444'\n";
        let source = sandbox.file("source.csv", "icao,name\nEDDF,Frankfurt\n");
        let configuration = format!(
            "dataset = '{}'\n[source]\nfiles = ['{}']\ntype = 'Airport'\nkey = ['icao']\n{table}",
            sandbox.dataset().display(),
            source.display()
        );
        let producer = start(&sandbox, sandbox.program().arg("produce"), "produce", &configuration);
        producer.logs("published version 1");
        assert_eq!(modes(&sandbox.state_directory()), (0o711, [0o444].into()));
        let (mut serve, state) = (sandbox.command("serve"), sandbox.folder().join("reader"));
        serve.env("HOLLOWCAST_STATE_DIR", &state).args(["--state-file-mode", "0400"]);
        let reader = start(&sandbox, &mut serve, "serve", table);
        reader.answers("/readyz", "200 OK");
        assert_eq!(modes(&state), (0o711, [0o400].into()));
        for service in [reader, producer] {
            service.measures("hollowcast_state_directory_needed_bytes{dataset=\"airports\"} 0");
        }
    }
}
