//! Files that cannot be used cost a fetch at most (semantics 24).
//!
//! Permissions do not stop root. A link to itself stands for an unreadable file, and a folder for one that cannot be removed.

use std::os::unix::fs::{PermissionsExt, symlink};

use super::*;
use crate::cache::served::tests::served_state;
use crate::identifiers::DatasetId;
use crate::schema::TypeFilter;

fn make_unreadable(path: &Path) {
    fs::remove_file(path).unwrap();
    symlink(path, path).unwrap();
}

#[test]
fn unreadable_sections_and_seals_are_replaced() {
    for path_of in [StateDirectory::segment_path, StateDirectory::seal_path] {
        let (host, bytes) = (Host::new(), section(64, 7));
        let name = host.add(&bytes);
        make_unreadable(&path_of(&host.directory, name));
        assert!(host.directory.find(&name).unwrap().is_none());
        host.add(&bytes);
        assert_eq!(host.directory.find(&name).unwrap().unwrap().section_bytes(), bytes);
    }
}

#[test]
fn unreadable_records_hide_no_others_and_are_replaced() {
    let (host, state) = (Host::new(), served_state(DatasetId([1; 16])));
    let record = || {
        host.directory.write_served_state(&state, &TypeFilter::all()).unwrap();
        host.directory.note_dataset_at("memory://items", state.dataset).unwrap();
    };
    let readable = || host.directory.served_states(state.dataset).unwrap().into_iter().flatten().count();
    record();
    for folder in ["current", "origins"] {
        make_unreadable(&host.directory.path().join(folder).join(&host.files(folder)[0]));
    }
    host.directory.write_served_state(&state, &TypeFilter::only(["Movie"])).unwrap();
    assert_eq!(readable(), 1);
    record();
    assert_eq!((readable(), host.directory.dataset_at("memory://items").unwrap()), (2, Some(state.dataset)));
}

#[test]
fn a_file_that_cannot_be_removed_stops_neither_its_section_nor_an_eviction() {
    let (host, bytes) = (Host::with_budget(2_500), section(1000, 7));
    fs::create_dir(host.directory.segment_path(SectionName::of(&bytes))).unwrap();
    let unused = host.add(&section(1000, 8));
    assert_eq!(add(&host.directory, &bytes).unwrap().section_bytes(), bytes);
    assert!(!host.has(unused));
    assert_eq!(host.files("tmp"), [""; 0]);
}

#[test]
fn a_section_outlives_the_directory_in_which_it_is_written() {
    let (host, bytes) = (Host::new(), section(64, 7));
    let mut writer = host.directory.create(64).unwrap();
    fs::remove_dir_all(host.directory.path()).unwrap();
    writer.write_all(&bytes).unwrap();
    assert_eq!(writer.finish(None).unwrap().seal().unwrap().section_bytes(), bytes);
    assert_eq!(host.directory.used_bytes().unwrap(), 0);
}

#[test]
#[cfg(target_os = "linux")]
fn an_inherited_setgid_bit_stays() {
    let host = Host::new();
    fs::set_permissions(host.folder.path(), fs::Permissions::from_mode(0o2770)).unwrap();
    for directory_mode in [0o750, 0o777] {
        let path = host.folder.path().join(directory_mode.to_string());
        open(&path, StateDirectoryOptions { directory_mode, ..budget(1000) }, host.clock.clone());
        let mode = fs::metadata(path.join("segments")).unwrap().permissions().mode();
        assert_eq!(mode & 0o7777, 0o2000 | directory_mode);
    }
}
