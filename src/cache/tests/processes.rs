//! Several processes share a directory.
//!
//! The other process is this test binary. It runs [`other_process`] with a task from the environment.

use std::io::{BufRead, BufReader, Read};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use super::*;
use crate::error::{Classify, ErrorKind};
use crate::schema::TypeFilter;
use crate::waiting::PATIENCE;

const TASK: &str = "HOLLOWCAST_TEST_TASK";
const DIRECTORY: &str = "HOLLOWCAST_TEST_DIRECTORY";
const LARGE: usize = 1 << 20;
const FEW_FILES: u64 = 32;
const MANY_FILES: u64 = 64;

/// The task of the other process; not a test by itself.
#[test]
#[ignore = "other tests start it"]
fn other_process() {
    let Ok(task) = std::env::var(TASK) else { return };
    // The end of this process ends all waits for it.
    std::thread::spawn(|| {
        std::thread::sleep(PATIENCE);
        eprintln!("the other process has not ended after {PATIENCE:?}");
        std::process::exit(1);
    });
    let directory =
        std::env::var_os(DIRECTORY).map(|path| open(&PathBuf::from(path), budget(1 << 30), clock()));
    match (task.as_str(), directory) {
        ("default path", _) => println!("default path {:?}", StateDirectory::default_path()),
        ("hold", Some(directory)) => {
            let held = directory.find(&SectionName::of(&section(1000, 0))).unwrap().unwrap();
            wait();
            assert_eq!(held.section_bytes(), section(1000, 0));
        }
        ("write", Some(directory)) => {
            let mut writer = directory.create(LARGE as u64).unwrap();
            writer.write_all(&section(LARGE, 1)[..LARGE / 2]).unwrap();
            wait();
        }
        ("fill", Some(directory)) => fill(&directory),
        ("use up files", Some(directory)) => use_up_files(&directory),
        ("spool", Some(directory)) => spool_much(&directory),
        other => panic!("{other:?}"),
    }
}

/// Reports that the process is ready, then waits until it is killed or its input ends.
fn wait() {
    println!("\nready");
    std::io::stdin().read_to_end(&mut Vec::new()).unwrap();
}

/// Runs in a process that cannot write files of more than 64 KiB.
fn fill(directory: &StateDirectory) {
    let is_full = |error: &CacheError| {
        assert!(matches!(error, CacheError::NoSpace { .. }), "{error:?}");
        assert_eq!(error.kind(), ErrorKind::Unavailable);
    };
    let error = add(directory, &section(LARGE, 1)).unwrap_err();
    is_full(&error);

    let dataset = crate::identifiers::DatasetId([5; 16]);
    let mut state = crate::cache::served::tests::served_state(dataset);
    directory.write_served_state(&state, &TypeFilter::all()).unwrap();
    let served = || directory.served_states(dataset).unwrap().pop().unwrap().unwrap();
    let before = served();
    state.schema = vec![0; LARGE];
    is_full(&directory.write_served_state(&state, &TypeFilter::all()).unwrap_err());
    assert_eq!(served(), before);

    let spool = Spool::new(Some(directory.path()), None);
    let offset = spool.append(&[&[7; 1000]]).unwrap();
    is_full(&spool.append(&[&vec![8; LARGE / 8]]).unwrap_err());
    assert_eq!(spool.map().unwrap().get(offset, 1000), [7; 1000]);
    assert_eq!(fs::read_dir(directory.temporary_folder()).unwrap().count(), 0);
}

/// Runs in a process with a soft limit of [`FEW_FILES`] and a hard limit of [`MANY_FILES`].
fn use_up_files(directory: &StateDirectory) {
    let names: Vec<_> = sections().map(|bytes| SectionName::of(&bytes)).collect();
    let mut held = Vec::new();
    let error = loop {
        match directory.find(&names[held.len()]) {
            Ok(found) => held.push(found.expect("it was added")),
            Err(error) => break error,
        }
    };
    assert!(held.len() as u64 > FEW_FILES, "{} sections: {error}", held.len());
    assert!(matches!(error, CacheError::TooManyFiles { limit: MANY_FILES, .. }), "{error:?}");
    assert_eq!(error.kind(), ErrorKind::Invalid);
    for part in ["segments/", "64 open files", "ulimit -n", "LimitNOFILE="] {
        assert!(error.to_string().contains(part), "{error} names {part}");
    }
    held.clear();
    assert!(directory.find(names.last().unwrap()).unwrap().is_some());
}

/// Returns more sections than [`MANY_FILES`].
fn sections() -> impl Iterator<Item = Vec<u8>> {
    (0..100).map(|fill| section(16, fill))
}

/// A spool with 96 MiB of records takes little memory, and one mapping.
fn spool_much(directory: &StateDirectory) {
    let spool = Spool::new(Some(directory.path()), None);
    let before = own_memory_bytes();
    let record = vec![0x5555_5555; 1 << 14];
    let offsets: Vec<_> = (0..768).map(|_| spool.append(&[&record]).unwrap()).collect();
    let spool = spool.map().unwrap();
    let grown = own_memory_bytes() - before;
    assert!(grown <= 8 << 20, "{grown} bytes");
    let mappings = fs::read_to_string("/proc/self/maps").unwrap();
    assert_eq!(mappings.matches(directory.path().to_str().unwrap()).count(), 1, "{mappings}");
    assert!(offsets.iter().all(|offset| spool.get(*offset, record.len()) == record));
    assert_eq!(fs::read_dir(directory.path()).unwrap().count(), 5, "temporary files have no name");
}

/// Returns `RssAnon` of this process.
fn own_memory_bytes() -> u64 {
    let status = fs::read_to_string("/proc/self/status").unwrap();
    let line = status.lines().find_map(|line| line.strip_prefix("RssAnon:")).unwrap();
    line.trim().trim_end_matches(" kB").parse::<u64>().unwrap() * 1024
}

fn clock() -> Arc<dyn Clock> {
    Arc::new(ManualClock(Mutex::default()))
}

fn command(program: &str, arguments: &[&str], task: &str) -> Command {
    let mut command = Command::new(program);
    command.args(arguments);
    command
        .args(["--exact", "cache::tests::processes::other_process", "--ignored", "--nocapture"])
        .env(TASK, task);
    command.env_remove(DIRECTORY).stdin(Stdio::piped()).stdout(Stdio::piped());
    command
}

fn this_program() -> String {
    std::env::current_exe().unwrap().into_os_string().into_string().unwrap()
}

/// Starts the other process and waits until it is ready.
fn start(host: &Host, task: &str) -> Child {
    let mut command = command(&this_program(), &[], task);
    let mut child = command.env(DIRECTORY, host.directory.path()).spawn().unwrap();
    let output = BufReader::new(child.stdout.take().unwrap());
    assert!(output.lines().any(|line| line.unwrap() == "ready"), "the other process failed");
    child
}

/// Runs the other process and checks that it succeeds.
fn passes(mut command: Command, host: &Host) {
    let output = command.env(DIRECTORY, host.directory.path()).output().unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(
        output.status.success() && text.contains("1 passed"),
        "{text}{}",
        String::from_utf8_lossy(&output.stderr)
    );
}

fn kill(mut child: Child) {
    child.kill().unwrap();
    child.wait().unwrap();
}

#[test]
fn sections_of_other_processes_are_not_evicted() {
    let host = Host::with_budget(3_000);
    let name = host.add(&section(1000, 0));
    let child = start(&host, "hold");
    host.clock.advance(60);
    drop(host.directory.create(3_000).unwrap());
    assert!(host.has(name));
    kill(child);
    host.clock.advance(60);
    drop(host.directory.create(3_000).unwrap());
    assert!(!host.has(name));
}

#[test]
fn temporary_files_of_a_killed_process_are_removed() {
    let host = Host::new();
    let child = start(&host, "write");
    host.reopen();
    assert_eq!(host.files("tmp").len(), 1, "the process is alive");
    kill(child);
    assert_eq!(host.files("tmp").len(), 1);
    assert_eq!(host.files("segments"), [""; 0]);
    host.reopen();
    assert_eq!(host.files("tmp"), [""; 0]);
}

#[test]
fn the_limit_of_open_files_is_raised_and_then_named() {
    let host = Host::new();
    for bytes in sections() {
        host.add(&bytes);
    }
    let limited = format!(r#"ulimit -Sn {FEW_FILES} && ulimit -Hn {MANY_FILES} && exec "$0" "$@""#);
    let command = command("sh", &["-c", &limited, &this_program()], "use up files");
    passes(command, &host);
}

#[test]
fn a_full_disk_is_an_error_and_leaves_no_files() {
    let host = Host::new();
    let limited = r#"trap "" XFSZ; ulimit -f 64; exec "$0" "$@""#;
    let command = command("sh", &["-c", limited, &this_program()], "fill");
    passes(command, &host);
    assert_eq!(host.files("tmp"), [""; 0]);
    assert_eq!(host.files("segments"), [""; 0]);
}

#[test]
#[cfg(target_os = "linux")]
fn a_spool_takes_little_memory() {
    let host = Host::new();
    let command = command(&this_program(), &[], "spool");
    passes(command, &host);
}

#[test]
fn the_default_path_follows_the_environment() {
    let path = |cache: &str, home: &str| {
        let mut command = command(&this_program(), &[], "default path");
        let output = command.env("XDG_CACHE_HOME", cache).env("HOME", home).output().unwrap();
        let text = String::from_utf8(output.stdout).unwrap();
        text.lines().find_map(|line| line.split_once("default path ")).unwrap().1.to_owned()
    };
    assert_eq!(path("/x/cache", "/home/me"), r#"Ok("/x/cache/hollowcast")"#);
    assert_eq!(path("", "/home/me"), r#"Ok("/home/me/.cache/hollowcast")"#);
    assert_eq!(path("relative", "/home/me"), r#"Ok("/home/me/.cache/hollowcast")"#);
    assert_eq!(path("", ""), "Err(NoDefaultPath)");
}
