//! Files that are damaged while they are in use heal with the next version, or with the next start of the agent.

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use hollowcast::internal::cache::SectionName;

use super::{Reader, View};
use crate::support::Sandbox;
use crate::support::airports::airports;

/// Publishes with a state directory that the agent does not share.
fn publish(sandbox: &Sandbox, rows: &str) {
    let state = sandbox.folder().join("publisher").display().to_string();
    sandbox
        .publish("in.csv", rows, &["--type", "Airport", "--key", "icao", "--state-dir", &state])
        .succeeds();
}

fn paths(sandbox: &Sandbox, view: &View) -> Vec<PathBuf> {
    view.files.iter().map(|file| sandbox.state_directory().join(file)).collect()
}

/// The name of each file is the hash of its bytes.
#[track_caller]
fn assert_sound(sandbox: &Sandbox, view: &View) {
    for path in paths(sandbox, view) {
        let name = SectionName::of(&fs::read(&path).unwrap());
        assert!(path.ends_with(format!("{name}.seg")), "{} has other bytes", path.display());
    }
}

fn write_in_place(path: &Path, bytes: &[u8]) {
    fs::set_permissions(path, Permissions::from_mode(0o600)).unwrap();
    fs::write(path, bytes).unwrap();
}

/// Keeps the length and the frame, so that only a hash can tell.
fn falsified(path: &Path) -> Vec<u8> {
    let mut bytes = fs::read(path).unwrap();
    bytes[8..].fill(0xA5);
    bytes
}

fn heals(damage: impl Fn(&Path)) {
    let sandbox = Sandbox::new();
    let mut rows = airports(2000, 1);
    let header = rows.lines().next().unwrap().to_owned();
    let mut next_version = || {
        rows.truncate(rows.trim_end().rfind('\n').unwrap() + 1);
        publish(&sandbox, &rows);
    };
    next_version();
    let field = header.split(',').nth(1).unwrap();
    let mut reader = Reader::of_child(&sandbox, &format!("name shop\nindex by_field sorted Airport {field}"));
    let mut view = reader.shows(1);
    // The second round also hits the files that the first has written.
    for version in 2..=3 {
        paths(&sandbox, &view).iter().for_each(|path| damage(path));
        next_version();
        reader.say("refresh");
        view = reader.shows(version);
        assert_sound(&sandbox, &view);
    }
    // The states that are kept for the way back have the damage too.
    reader.say("pin 1");
    assert_sound(&sandbox, &reader.shows(1));
}

mod busy {
    use super::*;

    #[test]
    fn truncated_files_heal() {
        heals(|path| write_in_place(path, &[]));
        heals(|path| write_in_place(path, &fs::read(path).unwrap()[..11]));
    }

    #[test]
    fn overwritten_files_heal() {
        heals(|path| write_in_place(path, &falsified(path)));
    }

    #[test]
    fn a_restart_hands_out_no_file_with_a_flipped_bit_semantics_24() {
        let (sandbox, rows) = (Sandbox::new(), airports(2000, 1));
        publish(&sandbox, &rows);
        let field = rows.lines().next().unwrap().split(',').nth(1).unwrap();
        let start = || {
            let mut reader = Reader::of_child(&sandbox, &format!("index by_field sorted Airport {field}"));
            let view = reader.shows(1);
            reader.die();
            view
        };
        for path in paths(&sandbox, &start()) {
            let (mut bytes, modified) =
                (fs::read(&path).unwrap(), path.metadata().unwrap().modified().unwrap());
            *bytes.last_mut().unwrap() ^= 1;
            write_in_place(&path, &bytes);
            fs::File::open(&path).unwrap().set_modified(modified).unwrap();
            assert_sound(&sandbox, &start());
        }
    }

    #[test]
    fn replaced_files_heal() {
        heals(|path| {
            fs::write(path.with_extension("new"), falsified(path)).unwrap();
            fs::rename(path.with_extension("new"), path).unwrap();
        });
    }

    #[test]
    fn deleted_files_and_folders_heal() {
        heals(|path| fs::remove_file(path).unwrap());
        heals(|path| drop(fs::remove_dir_all(path.ancestors().nth(2).unwrap())));
    }
}
