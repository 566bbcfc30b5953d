//! The codes of errors.

use serde_json::json;

use crate::agent::Reader;
use crate::support::{RunResult, Sandbox};

const ITEM: &str = "table Item Item id\nstruct Item\nfield id Int32 required\n";

fn publish(sandbox: &Sandbox, fields: &str) -> RunResult {
    let lines = sandbox.file("lines", format!("{ITEM}{fields}"));
    sandbox.publish("items.jsonl", r#"{"id":1}"#, &["--json", "--declare", lines.to_str().unwrap()])
}

fn published() -> Sandbox {
    let sandbox = Sandbox::new();
    publish(&sandbox, "field price Int32 required\n").succeeds();
    sandbox
}

/// Returns the answer of an agent that has no home folder.
fn homeless_agent(sandbox: &Sandbox) -> String {
    let mut program = sandbox.program();
    program.env_remove("HOME").env_remove("XDG_CACHE_HOME").env_remove("HOLLOWCAST_STATE_DIR");
    Reader::of_program(&mut program, sandbox, "").line()
}

#[test]
fn errors_have_codes() {
    let sandbox = published();
    let refused = publish(&sandbox, "");
    let heading = "error: the version was refused by validators:\n  lost fields: ";
    let message = refused.stderr.trim_end().strip_prefix(heading).unwrap();
    let findings = json!([{"check": "lost fields", "message": message}]);
    assert_eq!(refused.json(), json!({"outcome": "refused", "code": "lost-fields", "findings": findings}));

    let line = homeless_agent(&sandbox);
    assert!(line.starts_with("error invalid ") && line.ends_with(" no-state-directory"), "{line}");
    let line = Reader::of_program(&mut sandbox.program(), &sandbox, "needs teleport").line();
    assert!(line.starts_with("error invalid ") && line.ends_with(" -"), "{line}");
}

#[test]
fn other_refusals_print_no_json() {
    let broken = publish(&published(), "field price Text optional\n");
    broken.fails(3, &["--accept-break"]);
    assert_eq!(broken.stdout, "");
}
