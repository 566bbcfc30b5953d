//! Sections are hashed whenever they are opened, and those without a seal are verified again.
//! Keeps semantics 19 and 24.

use std::fs::OpenOptions;
use std::os::unix::fs::{FileExt, PermissionsExt};

use super::*;

/// Changes a byte of a section. Its time of modification is changed or kept.
fn damage(host: &Host, name: SectionName, keep_time: bool) {
    let path = host.directory.segment_path(name);
    fs::set_permissions(&path, fs::Permissions::from_mode(0o640)).unwrap();
    let file = OpenOptions::new().write(true).open(&path).unwrap();
    let before = file.metadata().unwrap().modified().unwrap();
    file.write_all_at(&[0xEE], 40).unwrap();
    file.set_modified(if keep_time { before } else { before + Duration::from_nanos(1) }).unwrap();
}

fn edit_seal(host: &Host, name: SectionName, edit: impl FnOnce(&str) -> String) {
    let path = host.directory.seal_path(name);
    let text = edit(&fs::read_to_string(&path).unwrap());
    fs::remove_file(&path).unwrap();
    fs::write(&path, text).unwrap();
}

#[test]
fn a_section_that_was_changed_after_its_seal_is_removed() {
    let host = Host::new();
    let name = host.add(&section(4096, 7));
    damage(&host, name, false);
    assert!(host.directory.find(&name).unwrap().is_none());
    assert!(!host.has(name));
    let again = add(&host.directory, &section(4096, 7)).unwrap();
    assert_eq!(host.directory.find(&name).unwrap().unwrap().words(), again.words());
}

#[test]
fn a_valid_seal_does_not_hide_damage_semantics_24() {
    let host = Host::new();
    let name = host.add(&section(4096, 7));
    damage(&host, name, true);
    assert!(host.directory.find(&name).unwrap().is_none());
    assert!(!host.has(name));
}

#[test]
fn a_recheck_finds_all_damaged_files_whose_hash_is_old_enough() {
    let host = Host::new();
    let names = [7, 8, 9].map(|fill| host.add(&section(4096, fill)));
    let held = names.map(|name| host.directory.find(&name).unwrap().unwrap());
    let store = SegmentStore::mapped(host.directory.clone());
    let recheck = || store.recheck(held.iter(), Duration::from_secs(100));
    host.clock.advance(100);
    recheck().unwrap();
    damage(&host, names[0], true);
    damage(&host, names[2], true);
    host.clock.advance(49);
    assert!(store.due_files(held.iter(), Duration::from_secs(100)).is_none());
    host.clock.advance(51);
    let error = crate::Error::from(recheck().unwrap_err());
    assert!(is_damage(&error) && !error.is_loss() && error.to_string().contains("check the disk"), "{error}");
    assert_eq!(held.each_ref().map(Segment::is_damaged), [true, false, true]);
    assert_eq!(names.map(|name| host.has(name)), [false, true, false]);
    assert!(recheck().is_err(), "known damage has no age");
}

#[test]
fn a_recheck_does_not_read_a_truncated_file_and_keeps_its_replacement() {
    let host = Host::new();
    let name = host.add(&section(1 << 16, 7));
    let (held, path) = (host.directory.find(&name).unwrap().unwrap(), host.directory.segment_path(name));
    fs::set_permissions(&path, fs::Permissions::from_mode(0o640)).unwrap();
    OpenOptions::new().write(true).open(&path).unwrap().set_len(8).unwrap();
    add(&host.reopen(), &section(1 << 16, 7)).unwrap();
    assert!(!SegmentStore::mapped(host.directory.clone()).verify_hash(name, &held));
    assert!(host.directory.find(&name).unwrap().is_some());
}

#[test]
fn a_file_with_another_length_is_removed() {
    let host = Host::new();
    for length in [0, 8, 4088, 4104] {
        let name = host.add(&section(4096, 7));
        let path = host.directory.segment_path(name);
        fs::set_permissions(&path, fs::Permissions::from_mode(0o640)).unwrap();
        OpenOptions::new().write(true).open(&path).unwrap().set_len(length).unwrap();
        assert!(host.directory.find(&name).unwrap().is_none(), "{length} bytes");
        assert!(!host.has(name));
    }
}

#[test]
fn a_section_without_a_valid_seal_is_verified_again() {
    let host = Host::new();
    let bytes = section(4096, 7);
    let seals: [fn(&str) -> String; 5] = [
        |_| String::new(),
        |seal| seal[..seal.len() - 3].to_owned(),
        |seal| seal.replace("verifier 1", "verifier 0"),
        |seal| {
            seal.replace(&SectionName::of(&section(4096, 7)).to_string(), &SectionName::of(b"").to_string())
        },
        |_| "\u{FFFD}".repeat(2000),
    ];
    for edit in seals {
        let name = host.add(&bytes);
        edit_seal(&host, name, edit);
        assert!(host.directory.find(&name).unwrap().is_none());
        let unsealed = host.directory.find_unsealed(&name).unwrap().unwrap();
        assert_eq!(unsealed.seal().unwrap().section_bytes(), bytes);
        assert!(host.directory.find(&name).unwrap().is_some());
    }
}

#[test]
fn a_damaged_section_without_a_seal_is_removed() {
    let host = Host::new();
    let name = host.add(&section(4096, 7));
    damage(&host, name, true);
    assert!(host.directory.find_unsealed(&name).unwrap().is_none());
    assert!(!host.has(name));
}

#[test]
fn a_damaged_section_stays_mapped() {
    let host = Host::new();
    let name = host.add(&section(4096, 7));
    let held = host.directory.find(&name).unwrap().unwrap();
    damage(&host, name, false);
    assert!(host.reopen().find(&name).unwrap().is_none());
    assert_eq!(held.words().len(), 511);
}

#[test]
fn a_section_that_cannot_be_sealed_is_found_unsealed() {
    let host = Host::new();
    let bytes = section(64, 7);
    let mut writer = host.directory.create(64).unwrap();
    writer.write_all(&bytes).unwrap();
    let unsealed = writer.finish(None).unwrap();
    fs::remove_dir(host.directory.temporary_folder()).unwrap();
    let error = unsealed.seal().unwrap_err();
    assert!(error.to_string().contains("tmp"), "{error}");
    assert!(host.directory.find(&SectionName::of(&bytes)).unwrap().is_none());
    assert!(host.directory.find_unsealed(&SectionName::of(&bytes)).unwrap().is_some());
}
