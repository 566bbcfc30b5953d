//! Datasets with several types.

use std::fs;

use serde_json::{Value, json};

use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

const MOVIES: &str = "id,title\n1,Solaris\n2,Stalker\n";
const ACTORS: &str = "{\"id\":\"lem\",\"born\":1921}\n{\"id\":\"tar\",\"born\":1932}\n";

/// Runs `publish`. An `@` in an argument stands for the folder of the sandbox.
fn publish(sandbox: &Sandbox, arguments: &[&str]) -> RunResult {
    let folder = format!("{}/", sandbox.folder().display());
    let arguments: Vec<String> = arguments.iter().map(|argument| argument.replace('@', &folder)).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    sandbox.run("publish", &arguments)
}

fn files(sandbox: &Sandbox) {
    sandbox.file("movies.csv", MOVIES);
    sandbox.file("actors.jsonl", ACTORS);
}

fn two_types() -> Sandbox {
    let sandbox = Sandbox::new();
    files(&sandbox);
    let arguments =
        ["Movie=@movies.csv", "Actor=@actors.jsonl", "--key", "Movie=id", "--key", "Actor=id", "--json"];
    let report = publish(&sandbox, &arguments).succeeds().json();
    assert_eq!((&report["version"], &report["records"]), (&json!(1), &json!({"Movie": 2, "Actor": 2})));
    sandbox
}

fn exported(sandbox: &Sandbox, type_name: &str) -> Vec<Value> {
    sandbox.run("export", &["--type", type_name, "--sorted"]).succeeds().lines()
}

#[test]
fn types_can_be_published_together_or_alone() {
    let sandbox = two_types();
    assert_eq!(
        exported(&sandbox, "Movie"),
        [json!({"id": 1, "title": "Solaris"}), json!({"id": 2, "title": "Stalker"})]
    );
    assert_eq!(
        exported(&sandbox, "Actor"),
        [json!({"id": "lem", "born": 1921}), json!({"id": "tar", "born": 1932})]
    );

    sandbox.file("movies.csv", "id,title\n2,Stalker\n3,Mirror\n");
    let report = publish(&sandbox, &["Movie=@movies.csv", "--json"]).succeeds().json();
    assert_eq!((&report["version"], &report["records"]), (&json!(2), &json!({"Movie": 2, "Actor": 2})));
    let counts = sandbox.run("diff", &["1", "2", "--summary", "--json"]).json();
    let unchanged = json!({"added": 0, "removed": 0, "changed": 0, "fields": {}});
    assert_eq!(
        counts,
        json!({"Movie": {"added": 1, "removed": 1, "changed": 0, "fields": {}}, "Actor": unchanged})
    );
    let again = publish(&sandbox, &["--type", "Movie", "@movies.csv", "--json"]).succeeds().json();
    assert_eq!((&again["outcome"], &again["version"]), (&json!("unchanged"), &json!(2)));

    sandbox.file("none.csv", "id,title\n");
    publish(&sandbox, &["Movie=@none.csv"]).fails(3, &["Movie", "2 records"]);
    publish(&sandbox, &["Movie=@none.csv", "--allow-empty"]).succeeds();
    assert_eq!((exported(&sandbox, "Movie").len(), exported(&sandbox, "Actor").len()), (0, 2));
    sandbox.run("verify", &[]).succeeds();
}

#[test]
fn changes_name_their_types() {
    let sandbox = two_types();
    sandbox.file("new.csv", "id,title\n3,Mirror\n");
    sandbox.file("gone.txt", "lem\n");
    let arguments = ["--upsert", "Movie=@new.csv", "--delete", "Actor=@gone.txt", "--json"];
    let report = publish(&sandbox, &arguments).succeeds().json();
    assert_eq!(report["records"], json!({"Movie": 3, "Actor": 1}));
    publish(&sandbox, &["--upsert", "@new.csv"]).fails(2, &["Movie", "Actor", "TYPE=FILE"]);
    publish(&sandbox, &["--delete", "Film=@gone.txt"]).fails(2, &["Film"]);
}

#[test]
fn a_new_type_comes_by_delta() {
    let sandbox = Sandbox::new();
    files(&sandbox);
    publish(&sandbox, &["@movies.csv", "--type", "Movie", "--key", "id"]).succeeds();
    let second = publish(&sandbox, &["Actor=@actors.jsonl", "--key", "id", "--new-type"]).succeeds();
    assert!(second.stderr.contains("inferred schema: Actor (key id): id Text, "), "{second:?}");
    let newest = &sandbox.run("versions", &["--json"]).json()[0];
    assert_eq!(newest["records"], json!({"Movie": 2, "Actor": 2}));
    assert!(newest["bytes"]["delta"].is_u64(), "{newest}");
    sandbox.run("verify", &[]).succeeds();
}

#[test]
fn several_files_of_a_type_are_joined() {
    let sandbox = Sandbox::new();
    files(&sandbox);
    sandbox.file("more=movies.csv", "id,title\n3,Mirror\n");
    sandbox.file("A=b.csv", "id,title\n4,Nostalghia\n");
    let folder = sandbox.folder();
    let run = |arguments: &[&str]| {
        let ran = sandbox.command("publish").args(arguments).current_dir(folder).run_to_end();
        RunResult::from(ran)
    };
    let arguments =
        ["Movie=movies.csv", "more=movies.csv", "./A=b.csv", "--type", "Movie", "--key", "Movie=id"];
    run(&arguments).succeeds();
    assert_eq!(exported(&sandbox, "Movie").len(), 4);
    run(&["A=b.csv", "--key", "id"]).fails(3, &["b.csv"]);
}

#[test]
fn each_type_has_its_own_key() {
    let sandbox = Sandbox::new();
    files(&sandbox);
    sandbox.file("cities.csv", "country,code,name\nDE,1,Ehl\nFR,1,Paris\n");
    let arguments =
        ["City=@cities.csv", "Movie=@movies.csv", "--key", "City=country,code", "--key", "Movie=id"];
    publish(&sandbox, &arguments).succeeds();
    let found = sandbox.run("get", &["FR,1", "--type", "City"]).succeeds().lines();
    assert_eq!(found[0]["name"], "Paris");
}

#[test]
fn an_argument_that_fits_several_types_is_a_usage_error() {
    let sandbox = Sandbox::new();
    files(&sandbox);
    let both = ["Movie=@movies.csv", "Actor=@actors.jsonl"];
    let with = |rest: &[&str]| publish(&sandbox, &[&both[..], rest].concat());
    with(&["--key", "id"]).fails(2, &["Movie=id"]);
    with(&["--key", "Film=id"]).fails(2, &["Film"]);
    with(&["--key", "Movie=id", "--key", "Movie=title"]).fails(2, &["two keys for Movie", "Movie=id,title"]);
    with(&["--type", "Movie"]).fails(2, &["--type Movie"]);
    with(&["@movies.csv"]).fails(2, &["--type"]);
    publish(&sandbox, &["Movie=-", "Actor=-"]).fails(2, &["standard input"]);
    publish(&sandbox, &["@movies.csv", "--type", "Movie", "--key", "id", "--key", "title"])
        .fails(2, &["id,title"]);
    publish(&sandbox, &["Movie=@nowhere.csv"]).fails(3, &["nowhere.csv"]);
    assert!(!sandbox.dataset().exists(), "nothing was made");
    with(&["--key", "Movie=id", "--key", "Movie=id", "--key", "Actor=id"]).succeeds();
}

/// Some commands need `--type`.
#[test]
fn every_command_supports_several_types() {
    let sandbox = two_types();
    sandbox.run("get", &["1"]).fails(2, &["--type", "Movie", "Actor"]);
    assert_eq!(sandbox.run("get", &["lem", "--type", "Actor"]).succeeds().lines()[0]["born"], 1921);
    sandbox.run("get", &["lem", "--type", "Film"]).fails(4, &["Film", "Movie", "Actor"]);
    sandbox.run("export", &[]).fails(2, &["--type"]);
    let names = |list: &Value| -> Vec<String> {
        let mut names: Vec<String> =
            list.as_array().unwrap().iter().map(|part| part["type"].as_str().unwrap().to_owned()).collect();
        names.sort_unstable();
        names
    };
    assert_eq!(names(&sandbox.run("stats", &["--json"]).json()["types"]), ["Actor", "Movie"]);
    let schema = sandbox.run("schema", &[]).succeeds().stdout;
    assert!(schema.contains("struct Movie ") && schema.contains("struct Actor "), "{schema}");
    let watched = sandbox.run("watch", &["--until", "1", "--json"]).succeeds().lines();
    assert_eq!(watched[0]["version"], 1);
}

/// Names of the files in a folder, sorted.
fn listed(folder: &std::path::Path) -> Vec<String> {
    let mut names: Vec<String> = fs::read_dir(folder)
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect();
    names.sort_unstable();
    names
}

#[test]
fn export_writes_one_file_per_type_and_replaces_none() {
    let sandbox = two_types();
    let out = sandbox.folder().join("out");
    let arguments = ["--sorted", "--out", out.to_str().unwrap()];
    sandbox.run("export", &arguments).succeeds();
    assert_eq!(listed(&out), ["Actor.jsonl", "Movie.jsonl"]);
    let read = |name: &str| fs::read_to_string(out.join(name)).unwrap();
    assert_eq!(read("Movie.jsonl"), sandbox.run("export", &["--type", "Movie", "--sorted"]).stdout);
    fs::write(out.join("Movie.jsonl"), "mine").unwrap();
    fs::remove_file(out.join("Actor.jsonl")).unwrap();
    sandbox.run("export", &arguments).fails(2, &["Movie.jsonl", "--force"]);
    assert_eq!((listed(&out), read("Movie.jsonl")), (vec!["Movie.jsonl".to_owned()], "mine".to_owned()));
    sandbox.run("export", &[&arguments[..], &["--force"]].concat()).succeeds();
    assert_eq!(listed(&out), ["Actor.jsonl", "Movie.jsonl"]);
    assert_eq!(read("Actor.jsonl").lines().count(), 2);
    assert!(read("Movie.jsonl").contains("Solaris"));
}
