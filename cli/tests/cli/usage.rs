//! Wrong command lines, with their exit status.

use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox, hollowcast};

const FIRST: &str = "icao,name\nEDDF,Frankfurt\nKJFK,Kennedy\n";

fn published() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", FIRST, &["--type", "Airport", "--key", "icao"]).succeeds();
    sandbox.publish("2.csv", &FIRST.replace("Kennedy", "JFK"), &[]).succeeds();
    sandbox
}

/// Before any file is read.
#[test]
fn an_invalid_waiting_time_is_refused_first() {
    let sandbox = Sandbox::new();
    let refused = sandbox.run("publish", &["nowhere.csv", "--type", "Airport", "--wait=abc"]);
    refused.fails(2, &["--wait", "abc"]);
    assert!(!refused.stderr.contains("nowhere.csv"), "{refused:?}");
    sandbox.run("rollback", &["1", "--wait=abc"]).fails(2, &["--wait", "abc"]);
}

#[test]
fn the_usage_of_publish_has_the_url_first() {
    let refused = RunResult::from(hollowcast().arg("publish").run_to_end());
    refused.fails(2, &["Usage: hollowcast publish [OPTIONS] <URL> [[TYPE=]FILE]..."]);
}

#[test]
fn commands_that_change_a_dataset_are_not_suggested() {
    let unknown = |name: &str| RunResult::from(hollowcast().arg(name).run_to_end());
    let refused = unknown("rolback");
    refused.fails(2, &["unrecognized subcommand 'rolback'"]);
    assert!(!refused.stderr.contains("similar"), "{refused:?}");
    unknown("verfy").fails(2, &["'verify'"]);
}

#[test]
fn why_leads_to_message_where_a_command_has_that() {
    let run = |line: &str| RunResult::from(hollowcast().args(line.split(' ')).run_to_end());
    for line in ["pin ./data 1 --why wrong", "rollout halt ./data --why=wrong"] {
        run(line).fails(2, &["unexpected argument '--why'", "'--message'"]);
    }
    let refused = run("export ./data --why wrong");
    assert!(refused.code == 2 && !refused.stderr.contains("--message"), "{refused:?}");
}

#[test]
fn an_unknown_type_is_not_found() {
    let sandbox = published();
    for (verb, rest) in [
        ("get", &["EDDF"][..]),
        ("export", &[]),
        ("diff", &["1", "2"]),
        ("diff", &["1", "2", "--summary"]),
        ("history", &["EDDF"]),
        ("watch", &["--until", "2"]),
    ] {
        let refused = sandbox.run(verb, &[rest, &["--type", "Port"]].concat());
        refused.fails(4, &["the dataset has no type Port", "it has Airport"]);
    }
    sandbox.run("publish", &["--delete", "Port=2.csv"]).fails(2, &["no type Port"]);
}

#[test]
fn commands_without_json_output_refuse_the_option() {
    let sandbox = published();
    sandbox.run("schema", &["--json"]).fails(2, &["schema", "--json"]);
    let folder = sandbox.folder().join("tour");
    let tour = folder.to_str().unwrap();
    for line in [
        &["demo", "--dir", tour][..],
        &["completions", "bash"],
        &["man"],
        &["agent", "--check"],
        &["generate", "go", "./none", "--out", tour],
    ] {
        let refused = RunResult::from(hollowcast().args(line).arg("--json").run_to_end());
        refused.fails(2, &[line[0], "--json"]);
        assert_eq!(refused.stdout, "");
    }
    assert!(!folder.exists());
}

/// The error names the option or the environment variable.
#[test]
fn an_invalid_log_filter_is_refused() {
    let sandbox = published();
    let refused = sandbox.run("versions", &["--log", "hollowcast=loud"]);
    refused.fails(2, &["--log hollowcast=loud"]);
    assert_eq!(refused.stdout, "");
    let by_environment = |rest: &[&str]| -> RunResult {
        sandbox.command("versions").env("RUST_LOG", "hollowcast=loud").args(rest).run_to_end().into()
    };
    by_environment(&[]).fails(2, &["RUST_LOG=hollowcast=loud"]);
    by_environment(&["--log", "info"]).succeeds();
    assert!(sandbox.run("versions", &["--help"]).stdout.contains("[default: warn"));
}

#[test]
fn a_negative_key_is_no_option() {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", "id,name\n-2,cellar\n", &["--type", "Floor", "--key", "id"]).succeeds();
    assert_eq!(sandbox.run("get", &["-2"]).json()["name"], "cellar");
    assert_eq!(sandbox.run("history", &["-2", "--json"]).json()["record"]["name"], "cellar");
}

#[test]
fn an_empty_variable_names_no_bus() {
    let sandbox = published();
    let pinned = sandbox.command("pin").arg("1").env("HOLLOWCAST_BUS", "").run_to_end();
    RunResult::from(pinned).succeeds();
}

/// As after `2>&1 | head -1`.
#[test]
fn a_closed_standard_error_does_not_change_the_exit_status() {
    let sandbox = published();
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let status = sandbox.command("get").arg("EDDM").stderr(writer).start().status();
    assert_eq!(status.code(), Some(4));
}

#[test]
fn polls_need_a_pause() {
    published().run("watch", &["--poll", "0s", "--until", "2"]).fails(2, &["--poll", "above zero"]);
}
