//! Sections are found after they were sealed.

use std::os::unix::fs::PermissionsExt;

use super::*;
use crate::error::{Classify, ErrorKind};

#[test]
fn a_sealed_section_is_found_by_other_processes_semantics_24() {
    let host = Host::new();
    let bytes = section(4096, 7);
    let name = host.add(&bytes);
    let found = host.reopen().find(&name).unwrap().unwrap();
    assert_eq!(found.section_bytes(), bytes);
    assert_eq!(host.files("segments"), [format!("{name}.seal"), format!("{name}.seg")]);
    assert_eq!(host.files("tmp"), [""; 0]);
}

#[test]
fn an_unsealed_section_has_to_be_verified() {
    let host = Host::new();
    let bytes = section(64, 7);
    let name = SectionName::of(&bytes);
    let mut writer = host.directory.create(64).unwrap();
    writer.write_all(&bytes).unwrap();
    assert!(host.directory.find_unsealed(&name).unwrap().is_none(), "it is not complete");
    drop(writer.finish(None).unwrap());
    assert!(host.directory.find(&name).unwrap().is_none());
    assert_eq!(host.directory.find_unsealed(&name).unwrap().unwrap().split().0.section_bytes(), bytes);
    assert_eq!(host.files("tmp"), [""; 0]);
}

#[test]
fn a_dropped_writer_leaves_no_file() {
    let host = Host::new();
    let mut writer = host.directory.create(64).unwrap();
    writer.write_all(&section(64, 7)).unwrap();
    drop(writer);
    assert_eq!(host.files("tmp"), [""; 0]);
    assert_eq!(host.files("segments"), [""; 0]);
}

#[test]
fn permissions_follow_the_options() {
    let host = Host::new();
    let name = host.add(&section(64, 1));
    let mode = |path: &Path| fs::metadata(path).unwrap().permissions().mode() & 0o7777;
    for folder in ["", "segments", "current", "tmp"] {
        assert_eq!(mode(&host.directory.path().join(folder)), 0o750, "{folder}");
    }
    assert_eq!(mode(&host.directory.segment_path(name)), 0o440);
    assert_eq!(mode(&host.directory.seal_path(name)), 0o440);
    let writer = host.directory.create(64).unwrap();
    assert_eq!(mode(&host.directory.temporary_folder().join(&host.files("tmp")[0])), 0o600);
    drop(writer);

    let group = rustix::process::getegid().as_raw();
    let shared = StateDirectoryOptions {
        directory_mode: 0o2770,
        file_mode: 0o444,
        group: Some(group),
        budget_bytes: 9,
        budget_sections: 9,
    };
    let shared =
        StateDirectory::open(host.folder.path().join("shared"), shared, Environment::system()).unwrap();
    assert_eq!(mode(shared.path()), 0o2770);
    add(&shared, &section(64, 1)).unwrap();
    assert_eq!(mode(&shared.segment_path(name)), 0o444);
}

#[test]
fn invalid_sections_are_refused() {
    let host = Host::new();
    for store in [SegmentStore::mapped(host.directory.clone()), SegmentStore::heap()] {
        for wrong in [&b""[..], b"12345678", &[0xFF; 64], &[0; 61]] {
            let mut writer = store.create(64).unwrap();
            writer.write_all(wrong).unwrap();
            let error = writer.finish(None).unwrap_err();
            assert!(matches!(error, CacheError::Segment(_)), "{error}");
            assert_eq!(error.kind(), ErrorKind::Corrupt);
            assert_eq!(host.files("tmp"), [""; 0]);
        }
    }
}

#[test]
fn sections_on_the_heap_are_not_found_again() {
    let store = SegmentStore::heap();
    let bytes = section(4096, 7);
    let mut writer = store.create(1 << 22).unwrap();
    writer.write_all(&bytes).unwrap();
    let segment = writer.finish(Some(SectionName::of(&bytes))).unwrap().seal().unwrap();
    assert_eq!(segment.section_bytes(), bytes);
    assert!(store.find(&SectionName::of(&bytes)).unwrap().is_none());
    assert!(store.find_unsealed(&SectionName::of(&bytes)).unwrap().is_none());
    assert!(store.state_directory().is_none());
}

#[test]
fn a_file_instead_of_a_directory_is_named() {
    let host = Host::new();
    let file = host.folder.path().join("file");
    fs::write(&file, "x").unwrap();
    for path in [file.clone(), file.join("below")] {
        let error =
            StateDirectory::open(path, StateDirectoryOptions::default(), Environment::system()).unwrap_err();
        assert!(matches!(&error, CacheError::NotADirectory { path } if *path == file), "{error:?}");
        assert_eq!(error.kind(), ErrorKind::Invalid);
    }
}

#[test]
#[cfg(target_os = "linux")]
fn a_read_only_directory_is_named() {
    let path = "/sys/hollowcast-state-directory";
    let error =
        StateDirectory::open(path, StateDirectoryOptions::default(), Environment::system()).unwrap_err();
    assert!(matches!(error, CacheError::Denied { .. }), "{error:?}");
    assert!(error.to_string().contains(path), "{error}");
}

#[test]
fn a_file_that_is_evicted_between_open_and_lock_is_not_used() {
    let host = Host::new();
    let name = host.add(&section(64, 7));
    let path = host.directory.segment_path(name);
    let opened = fs::File::open(&path).unwrap();
    assert!(temporary::remove_unlocked(&path).unwrap());
    assert!(!temporary::lock_shared(&opened).unwrap());

    let name = host.add(&section(64, 8));
    let evictor = fs::File::open(host.directory.segment_path(name)).unwrap();
    evictor.try_lock().unwrap();
    assert!(host.directory.find(&name).unwrap().is_none());
}

#[test]
fn a_new_file_is_not_removed_in_place_of_an_old_one() {
    let host = Host::new();
    let name = host.add(&section(64, 7));
    let path = host.directory.segment_path(name);
    let held = fs::File::open(&path).unwrap();
    let before = held.metadata().unwrap();
    fs::remove_file(&path).unwrap();
    host.add(&section(64, 7));
    assert!(!temporary::remove_same(&path, &before).unwrap());
    assert!(path.exists());
}
