//! Publishes files that other programs wrote, and exports them again.

use std::fs;
use std::path::{Path, PathBuf};

use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

#[cfg(feature = "parquet")]
mod parquet;

const NEW: [&str; 4] = ["--type", "Place", "--key", "id"];

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/files").join(name)
}

fn publish(sandbox: &Sandbox, file: &Path) -> RunResult {
    sandbox.command("publish").arg(file).args(NEW).run_to_end().into()
}

fn published(file: &Path) -> Sandbox {
    let sandbox = Sandbox::new();
    publish(&sandbox, file).succeeds();
    sandbox
}

fn export(sandbox: &Sandbox, options: &[&str]) -> String {
    sandbox.run("export", &[&["--sorted"], options].concat()).succeeds().stdout
}

/// Exports to a file of this name.
fn exported(sandbox: &Sandbox, name: &str) -> PathBuf {
    let path = sandbox.folder().join(name);
    export(sandbox, &["--out", path.to_str().unwrap()]);
    path
}

#[test]
fn csv_is_exported_as_duckdb_writes_it() {
    let sandbox = published(&sample("flat.jsonl"));
    let [found, expected] = [exported(&sandbox, "a.csv"), sample("flat/duckdb.csv")].map(fs::read_to_string);
    assert_eq!(found.unwrap(), expected.unwrap());
    assert!(
        export(&sandbox, &["--format=csv", "--bom", "--delimiter=tab"]).starts_with("\u{feff}id\tname\t")
    );
    sandbox.run("export", &["--bom", "--format=jsonl"]).fails(2, &["--format csv"]);
}

#[test]
fn nested_values_are_cells_with_json() {
    let sandbox = Sandbox::new();
    sandbox.publish("a.json", r#"{"id":1,"a":"","b":[1,2],"c":{"d":"e","f":true}}"#, &NEW).succeeds();
    let row = r#"1,"","[1,2]","{""d"":""e"",""f"":true}""#;
    assert_eq!(export(&sandbox, &["--format=csv"]), format!("id,a,b,c\n{row}\n"));
}

#[test]
fn a_delimiter_can_be_given() {
    let sandbox = Sandbox::new();
    sandbox.publish("a.csv", "id:a,b\n1:x,y\n", &[&NEW[..], &["--delimiter=:"]].concat()).succeeds();
    assert_eq!(export(&sandbox, &[]), "{\"id\":1,\"a,b\":\"x,y\"}\n");
}

#[test]
fn mistakes_with_files_are_explained() {
    let sandbox = Sandbox::new();
    publish(&sandbox, &sandbox.file("a.xls", b"\xd0\xcf\x11\xe0\0")).fails(3, &["a.xls is an old", ".xlsx"]);
    sandbox.publish("a.csv", "id,name\n", &NEW).fails(3, &["a.csv: no records", "--schema"]);
    let mut swapped = crate::support::hollowcast();
    swapped.current_dir(sandbox.folder()).args(["publish", "a.csv", "./data"]);
    RunResult::from(swapped.run_to_end()).fails(2, &["a.csv is a file", "publish URL a.csv"]);
}

mod busy {
    use super::*;

    #[test]
    fn files_of_other_programs_are_published_without_loss() {
        for folder in ["flat", "nested", "times", "types"].map(sample) {
            let expected = fs::read_to_string(folder.with_extension("jsonl")).unwrap();
            for file in fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()) {
                if cfg!(not(feature = "parquet")) && file.to_string_lossy().contains(".parquet") {
                    publish(&Sandbox::new(), &file).fails(3, &["--features parquet"]);
                    continue;
                }
                assert_eq!(export(&published(&file), &[]), expected, "{}", file.display());
                let piped = Sandbox::new();
                piped
                    .run_with_input("publish", &[&["-"], &NEW[..]].concat(), fs::read(&file).unwrap())
                    .succeeds();
                assert_eq!(export(&piped, &[]), expected, "{} on standard input", file.display());
            }
        }
    }
}
