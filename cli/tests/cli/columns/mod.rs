//! Columns that are lost, renamed or omitted, for each way to publish files.

mod fills;
mod gate;
mod losses;
mod mixtures;
mod omissions;
mod promotion;
mod protection;
mod zeros;

use crate::support::{RunResult, Sandbox};

/// Publishes the first version of the type `Item` with the key `id`.
#[track_caller]
fn dataset(name: &str, content: &str, options: &[&str]) -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.publish(name, content, &[&["--type=Item", "--key=id"], options].concat()).succeeds();
    sandbox
}

/// Returns the records of `Item` as JSON on one line, with apostrophes for quotes.
fn records(sandbox: &Sandbox) -> String {
    let exported = sandbox.run("export", &["--sorted", "--type=Item"]).succeeds();
    exported.stdout.replace('\n', "").replace('"', "'")
}

/// Returns the fields that the newest version does not fill.
fn unfilled(sandbox: &Sandbox) -> Vec<String> {
    let schema = sandbox.run("schema", &["--readers", "--json"]).succeeds().json();
    let fields = schema["types"].as_array().unwrap().iter().flat_map(|it| it["fields"].as_array().unwrap());
    let unfilled = fields.filter(|field| field["filled"] == false);
    unfilled.map(|field| field["name"].as_str().unwrap().to_owned()).collect()
}

fn path(sandbox: &Sandbox, name: &str, content: &str) -> String {
    sandbox.file(name, content).display().to_string()
}

fn promote(from: &Sandbox, to: &Sandbox, options: &[&str]) -> RunResult {
    to.run("publish", &[&["--from", from.dataset().to_str().unwrap()], options].concat())
}

/// Returns the path of a sample in `tests/files`.
#[cfg(feature = "parquet")]
fn sample(name: &str) -> String {
    format!("{}/tests/files/{name}", env!("CARGO_MANIFEST_DIR"))
}
