//! The lines about references and words.

use super::Reader;
use crate::support::Sandbox;

const PERSON: &str = "table Person Person id\nstruct Person\nfield id Int64 required\nfield name Text optional\n\
    field note Text optional\nfield boss Int64 optional - - Person\n";

/// Returns the lines of the first view that describe its indexes. The details of runs and separators are left out.
fn index_lines(options: &str) -> Vec<String> {
    let sandbox = Sandbox::new();
    let (records, lines) =
        ("{\"id\":1,\"name\":\"Ada\"}\n{\"id\":2,\"boss\":1}", sandbox.file("lines", PERSON));
    sandbox
        .publish("1.jsonl", records, &["--type", "Person", "--declare", lines.to_str().unwrap()])
        .succeeds();
    let view = Reader::of_child(&sandbox, options).shows(1);
    let kept = view.lines.iter().filter_map(|line| match line.split(' ').collect::<Vec<_>>()[..] {
        ["tracks", name, _, ref numbers @ ..] => Some([&["tracks", name], numbers].concat().join(" ")),
        [verb @ ("run" | "folding"), ..] => Some(verb.to_owned()),
        ["on", name, "Text", "-", "folded", "words", "0", "47", "58", "64", ..] => {
            Some(format!("on {name} Text - folded words"))
        }
        ["needs" | "index" | "on" | "via", ..] => Some(line.clone()),
        _ => None,
    });
    kept.collect()
}

#[test]
fn a_path_and_a_tracked_type_share_a_reference_index() {
    assert_eq!(
        index_lines("needs references\ntrack Person\nindex 0 sorted Person boss.boss.name"),
        [
            "needs references",
            "tracks Person 0",
            "index 0 sorted",
            "on boss.boss.name Text -",
            "via 0 0",
            "run",
            "index 0 reference Person",
            "run"
        ]
    );
}

#[test]
fn an_excluded_reference_has_no_index() {
    let lines = index_lines("needs references\ntrack Person\ntrack Person Person.boss");
    assert_eq!(lines, ["needs references", "tracks Person"]);
}

#[test]
fn words_need_no_feature_and_a_run_without_keys_is_left_out() {
    assert_eq!(
        index_lines("index a hash Person name:words\nindex b hash Person note:words"),
        [
            "folding",
            "index a hash",
            "on name:words Text - folded words",
            "run",
            "index b hash",
            "on note:words Text - folded words"
        ]
    );
}
