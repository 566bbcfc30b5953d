//! `set`, `delete` and `publish --merge`, and the messages of changes.

use serde_json::{Value, json};

use crate::support::{RunResult, Sandbox, compiled_schema};

fn solaris() -> Value {
    json!({"id": 1, "title": "Solaris", "score": 0.1, "cast": ["A", "B"], "released": {"year": 1972, "in": "SU"}})
}

fn published() -> Sandbox {
    let sandbox = Sandbox::new();
    let lines = format!("{}\n{}\n", solaris(), json!({"id": -2, "title": "Stalker"}));
    sandbox.publish("1.jsonl", &lines, &["--type", "Movie", "--key", "id"]).succeeds();
    sandbox
}

fn merge(sandbox: &Sandbox, name: &str, content: &str) -> RunResult {
    sandbox.run("publish", &["--merge", sandbox.file(name, content).to_str().unwrap()])
}

#[test]
fn set_changes_only_the_named_fields() {
    let sandbox = published();
    sandbox.run("set", &["1", "title=1984", "released.year=null", r#"cast=["C=D"]"#]).succeeds();
    let expected = json!({"id": 1, "title": "1984", "score": 0.1, "cast": ["C=D"], "released": {"year": null, "in": "SU"}});
    assert_eq!(sandbox.run("get", &["1"]).json(), expected);
    assert_eq!(sandbox.run("set", &["1", "score=0.1", "--json"]).json()["outcome"], "unchanged");
    sandbox.run("set", &["3", "title=X"]).fails(4, &["no record with the key 3"]);
    sandbox.run("set", &["1", "titel=X"]).fails(4, &["`titel`", "title"]);
    sandbox.run("set", &["1", "score=high"]).fails(3, &["field score", "\"high\""]);
    sandbox.run("set", &["1", "id=5"]).fails(2, &["id belongs to the key"]);
    sandbox.run("set", &["1", "released=5", "released.year=5"]).fails(2, &["twice"]);
    assert_eq!(sandbox.versions(), [2, 1]);
}

#[test]
fn delete_removes_all_keys_or_none() {
    let sandbox = published();
    sandbox.run("delete", &["1", "3"]).fails(4, &["no record with the key 3"]);
    sandbox.run("delete", &["-2"]).succeeds();
    assert_eq!(sandbox.run("export", &[]).lines(), [solaris()]);
    let nowhere = Sandbox::new();
    nowhere.run("delete", &["1"]).fails(4, &["check the path"]);
    assert!(!nowhere.dataset().exists());
}

#[test]
fn a_merge_keeps_the_fields_that_it_lacks() {
    let sandbox = published();
    merge(&sandbox, "m.csv", "score,id,title\n8.1,1,\n").succeeds();
    merge(&sandbox, "m.jsonl", r#"{"id":1,"released":{"in":"RU"}}"#).succeeds();
    let expected = json!({"id": 1, "title": null, "score": 8.1, "cast": ["A", "B"], "released": {"year": 1972, "in": "RU"}});
    assert_eq!(sandbox.run("get", &["1"]).json(), expected);
    merge(&sandbox, "m.csv", "id,score\n1,1\n1,2\n").fails(3, &["m.csv:3", "the key 1 too"]);
    merge(&sandbox, "m.csv", "id,score\n1,1\n3,2\n").fails(3, &["m.csv:3", "its key is new"]);
    merge(&sandbox, "m.csv", "id,scroe\n1,1\n").fails(3, &["scroe", "--new-column"]);
    assert_eq!(sandbox.versions(), [3, 2, 1]);
    merge(&sandbox, "m.csv", "id,title,score,cast,released\n3,Mirror,,,\n").succeeds();
    assert_eq!(sandbox.run("get", &["3"]).json()["title"], "Mirror");
}

/// The cells are compared with the stored texts. Reading one of those wrote the plain rows of its whole shard.
#[test]
fn an_upsert_from_a_table_unpacks_no_shard() {
    fn largest_file(path: &std::path::Path) -> u64 {
        match std::fs::read_dir(path) {
            Ok(entries) => entries.map(|entry| largest_file(&entry.unwrap().path())).max().unwrap_or(0),
            Err(_) => path.metadata().map_or(0, |file| file.len()),
        }
    }
    let sandbox = Sandbox::new();
    let rows: Vec<_> = (0..3000).map(|id| format!("K-{id},a teapot with the number {id}\n")).collect();
    sandbox
        .publish("1.csv", &format!("id,title\n{}", rows.concat()), &["--type", "Item", "--key", "id"])
        .succeeds();
    let changes = [("u.jsonl", r#"{"id":"K-1","title":"mug 1"}"#), ("u.csv", "id,title\nK-2,mug 2\n")];
    let [after_json, after_table] = changes.map(|(name, content)| {
        let (file, host) = (sandbox.file(name, content), sandbox.folder().join(format!("host of {name}")));
        let arguments = ["--upsert", file.to_str().unwrap(), "--state-dir", host.to_str().unwrap()];
        sandbox.run("publish", &arguments).succeeds();
        largest_file(&host)
    });
    assert!(after_table < 2 * after_json, "{after_table} and {after_json} bytes");
}

/// So many changes make the producer unpack the stored rows. A complete file must give the same records.
#[test]
fn a_merge_into_every_record_equals_a_complete_file() {
    let lines = |line: &dyn Fn(u32) -> serde_json::Value| {
        (0..10_000).map(|id| line(id).to_string()).collect::<Vec<_>>().join("\n")
    };
    let complete = |stock: u32, width: u32| {
        lines(&|id| {
            let tags: Vec<_> = (0..id % 3).map(|tag| json!({"name": format!("t{tag}")})).collect();
            let (note, is_new) =
                ((id % 5 > 0).then(|| "n".repeat(id as usize % 4)), (id % 7 > 0).then_some(id % 2 > 0));
            let size = json!({"width": width, "unit": "cm", "height": (id % 2 == 0).then_some(id)});
            json!({"id": id, "stock": stock + id, "size": size, "tags": tags, "new": is_new, "note": note})
        })
    };
    let sandbox = Sandbox::new();
    sandbox.publish("1.jsonl", &complete(0, 1), &["--type", "Item", "--key", "id"]).succeeds();
    merge(&sandbox, "m.jsonl", &lines(&|id| json!({"id": id, "stock": 5 + id, "size": {"width": 2}})))
        .succeeds();
    assert_eq!(sandbox.publish("2.jsonl", &complete(5, 2), &["--json"]).json()["outcome"], "unchanged");
    sandbox.run("verify", &[]).succeeds();
}

#[test]
fn a_member_of_a_union_is_kept_until_another_one_is_set() {
    let sandbox = Sandbox::new();
    let schema = compiled_schema("tiles");
    sandbox
        .publish("1.jsonl", r#"{"at":{"x":1,"y":0},"name":"a","picture":"AAE="}"#, &["--schema", &schema])
        .succeeds();
    let set = |value: &str| {
        sandbox.run("set", &["1,a", value]).succeeds();
        sandbox.run("get", &["1,a"]).json()
    };
    assert_eq!(set("at.y=0.1"), json!({"at": {"x": 1, "y": 0.1}, "name": "a", "picture": "AAE="}));
    assert_eq!(
        set("circle=18446744073709551615"),
        json!({"at": {"x": 1, "y": 0.1}, "name": "a", "circle": u64::MAX})
    );
}

#[test]
fn the_log_has_the_message_of_each_change() {
    let sandbox = published();
    sandbox.run("pin", &["1"]).succeeds();
    sandbox.run("unpin", &["--message", &"x".repeat(5000)]).fails(3, &["the message"]);
    let changes = [
        ("unpin", &[][..]),
        ("set", &["1", "score=2"]),
        ("snapshot", &[]),
        ("retain", &["--keep", "1", "--max-age", "0s"]),
        ("delete", &["1"]),
    ];
    for (verb, rest) in changes {
        sandbox.run(verb, &[rest, &["--message", verb]].concat()).succeeds();
        assert_eq!(sandbox.run("log", &["--limit", "1", "--json"]).json()[0]["message"], verb);
    }
    let claim = &sandbox.run("log", &["--limit", "2", "--json"]).json()[0];
    assert_eq!(claim["message"], Value::Null, "a message is not carried over");
}

mod busy {
    use super::*;

    /// A copy of the text for each level would exceed the limit on a record with its replaced values.
    #[test]
    fn a_merge_deep_within_a_large_record_keeps_the_rest() {
        let nested = |inner| json!({"id": 1, "s": (0..20).fold(inner, |inner, _| json!({"s": inner}))});
        let (sandbox, text) = (Sandbox::new(), "x".repeat(13 << 20));
        let first = nested(json!({"n": 1, "text": text})).to_string();
        sandbox.publish("1.jsonl", &first, &["--type", "Item", "--key", "id"]).succeeds();
        merge(&sandbox, "m.jsonl", &nested(json!({"n": 2})).to_string()).succeeds();
        let is_kept = sandbox.run("get", &["1"]).json() == nested(json!({"n": 2, "text": text}));
        assert!(is_kept, "the merge changes only the number");
    }
}
