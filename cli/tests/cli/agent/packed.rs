//! Readers choose packed rows, and those that do not know them never get any.

use std::fs;
use std::path::Path;

use super::{Reader, View, publish_next, published};
use crate::support::Sandbox;

/// A dataset with plain snapshots, which the agent packs itself.
fn plain_dataset() -> Sandbox {
    let (sandbox, options) = (Sandbox::new(), ["--type=Airport", "--key=icao", "--packed=false"]);
    sandbox.publish("1.csv", "icao,name\nEDDF,Frankfurt\nLFPG,Paris\n", &options).succeeds();
    sandbox
}

fn on_disk() -> tempfile::TempDir {
    fs::create_dir_all(env!("CARGO_TARGET_TMPDIR")).unwrap();
    tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap()
}

fn reader(sandbox: &Sandbox, state: &Path, variable: &str, options: &str) -> Reader {
    let mut program = sandbox.program();
    Reader::of_program(
        program.env("HOLLOWCAST_STATE_DIR", state).env("HOLLOWCAST_PACKED", variable),
        sandbox,
        options,
    )
}

/// Accepts all views until the start has ended and nothing is left to pack. Returns them, and the last word of the status.
fn settle(reader: &mut Reader) -> (Vec<View>, String) {
    let (mut views, mut status, mut is_started) = (Vec::new(), String::new(), false);
    while !is_started || status == "packing" {
        let line = reader.any_line();
        match line.split(' ').next().unwrap() {
            "view" => {
                views.push(reader.view_from(&line));
                reader.say("ok");
            }
            "status" => status = line.split(' ').nth(5).unwrap_or_default().to_owned(),
            "done" => is_started = true,
            verb => assert_eq!(verb, "refreshed", "{line}"),
        }
    }
    (views, status)
}

/// The words of the only line with this verb.
fn words<'v>(view: &'v View, verb: &str) -> Option<Vec<&'v str>> {
    view.lines.iter().map(|line| line.split(' ').collect::<Vec<_>>()).find(|words| words[0] == verb)
}

fn file_of<'v>(view: &'v View, place: &str) -> &'v String {
    &view.files[place.split_once('@').unwrap().0.parse::<usize>().unwrap()]
}

#[test]
fn a_second_view_of_the_same_content_names_the_packed_file() {
    let (sandbox, state) = (plain_dataset(), on_disk());
    let mut first = reader(&sandbox, state.path(), "", "needs packed-rows\npacked yes");
    let (views, status) = settle(&mut first);
    let [plain, packed] = &views[..] else { panic!("{views:?}") };
    assert_eq!((&*status, &packed.content, &*packed.history), ("packed", &plain.content, "known"));
    assert_eq!((words(plain, "needs"), words(plain, "packed"), words(packed, "shard")), (None, None, None));
    assert_eq!(words(packed, "needs").unwrap(), ["needs", "packed-rows"]);
    let (before, after) = (words(plain, "shard").unwrap(), words(packed, "packed").unwrap());
    assert_eq!((&before[2..6], before[8]), (&after[2..6], after[8]));
    assert!(after[1].ends_with("@8") && !packed.files.contains(file_of(plain, before[1])));
    let bytes = fs::read(state.path().join(file_of(packed, after[6]))).unwrap();
    let populated = after[6].split_once('@').unwrap().1.parse::<usize>().unwrap();
    assert_eq!((bytes.len() - populated, bytes[populated].count_ones()), (8, 2));

    // Another program deletes the file.
    fs::remove_file(state.path().join(file_of(packed, after[1]))).unwrap();
    publish_next(&sandbox, "Rhein-Main");
    first.say("refresh");
    let next = first.shows(2);
    assert_eq!(
        fs::read(state.path().join(file_of(&next, words(&next, "packed").unwrap()[1]))).unwrap(),
        bytes
    );

    let (views, status) = settle(&mut reader(&sandbox, state.path(), "", "packed yes"));
    assert!(status == "packed" && views.len() == 1 && words(&views[0], "packed").is_some(), "{views:?}");
}

#[test]
fn the_setting_of_the_agent_applies_unless_the_reader_has_its_own() {
    let (sandbox, state) = (plain_dataset(), on_disk());
    for (variable, options, expected) in
        [("true", "", "packed"), ("1", "packed no", ""), ("", "", ""), ("0", "packed yes", "packed")]
    {
        let (views, status) = settle(&mut reader(&sandbox, state.path(), variable, options));
        let is_packed = words(views.last().unwrap(), "packed").is_some();
        assert_eq!((&*status, is_packed), (expected, expected == "packed"), "{variable} {options}");
    }
}

#[test]
fn a_new_dataset_gives_packed_rows_by_default() {
    let (sandbox, state) = (published(), on_disk());
    for (variable, options, expected) in [("", "", "packed"), ("false", "", "")] {
        let (views, status) = settle(&mut reader(&sandbox, state.path(), variable, options));
        let is_packed = words(&views[0], "packed").is_some();
        assert_eq!((&*status, is_packed), (expected, expected == "packed"), "{variable} {options}");
    }
}

#[test]
fn tmpfs_and_a_wrong_variable_fail_the_start() {
    let (sandbox, state) = (plain_dataset(), tempfile::tempdir_in("/dev/shm").unwrap());
    for (variable, reason) in [("1", "tmpfs"), ("nonsense", "HOLLOWCAST_PACKED")] {
        let line = reader(&sandbox, state.path(), variable, "").line();
        assert!(line.starts_with("error invalid ") && line.contains(reason), "{line}");
    }
}
