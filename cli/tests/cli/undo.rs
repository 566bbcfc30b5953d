//! `previous`, versions that were taken back, and rollbacks that cannot succeed. Also runs `docs/undo.md`.

#![cfg(target_os = "linux")]

mod corrections;
mod drill;
mod holds;
mod writers;

use serde_json::Value;

use crate::guide::{follow_in, incident, page};
use crate::support::{RunResult, Sandbox};

const PLAN: &[&str] = &["--plan", "canary:1h,100%"];
const TAKEN_BACK: &str = "version 2 was aborted, and consumers served version 1 instead";
const WARNING: &str = "warning: version 2 was aborted";

fn publish(sandbox: &Sandbox, price: u64, options: &[&str]) -> RunResult {
    sandbox.publish("prices.csv", &format!("id,price\ntea,{price}\n"), options).succeeds()
}

fn with_first_version() -> Sandbox {
    let sandbox = Sandbox::new();
    publish(&sandbox, 1, &["--type", "Price", "--key", "id"]);
    sandbox
}

/// Version 2 is taken back, and consumers are pinned at version 1.
fn pinned_after_a_take_back() -> Sandbox {
    let sandbox = with_first_version();
    publish(&sandbox, 2, PLAN);
    sandbox.run("rollout back", &[]).succeeds();
    sandbox.run("pin", &["previous"]).succeeds();
    sandbox
}

fn log(sandbox: &Sandbox) -> Value {
    sandbox.run("log", &["--json"]).succeeds().json()
}

/// Returns the versions for which `versions` sets this flag.
fn marked(sandbox: &Sandbox, flag: &str) -> Vec<u64> {
    let versions = sandbox.run("versions", &["--json"]).succeeds().json();
    let marked = versions.as_array().unwrap().iter().filter(|version| version[flag] == true);
    marked.map(|version| version["version"].as_u64().unwrap()).collect()
}

#[test]
fn a_version_that_was_taken_back_needs_its_number_semantics_21() {
    let sandbox = pinned_after_a_take_back();
    sandbox.run("pin", &["1", "--ring", "lab"]).succeeds();
    let before = log(&sandbox);
    for (verb, rest) in [
        ("unpin", &["latest"][..]),
        ("pin", &["latest"]),
        ("rollback", &["latest"]),
        ("rollback", &["latest", "--dry-run"]),
    ] {
        sandbox.run(verb, rest).fails(5, &[TAKEN_BACK]);
    }
    assert_eq!(log(&sandbox), before);
    assert!(sandbox.run("get", &["tea", "--version", "latest"]).succeeds().stdout.contains('2'));
    sandbox.run("pin", &["2", "--ring", "lab"]).fails(0, &[WARNING]);
    sandbox.run("unpin", &["2", "--now"]).fails(0, &[WARNING]);
    assert_eq!((marked(&sandbox, "target"), marked(&sandbox, "taken_back")), (vec![2], vec![2]));
    publish(&sandbox, 3, &[]);
    sandbox.run("pin", &["previous"]).fails(0, &["the previous version is 1"]);
    let warnings = sandbox.run("rollback", &["2"]).succeeds().stderr;
    assert!(warnings.contains("version 2 was aborted"), "{warnings}");
}

#[test]
fn latest_does_not_name_the_same_records_under_another_number() {
    let sandbox = pinned_after_a_take_back();
    sandbox.run("rollout policy", &["--off"]).succeeds();
    publish(&sandbox, 3, &[]);
    publish(&sandbox, 2, &[]);
    let refused = sandbox.run("unpin", &["latest"]);
    refused.fails(5, &["version 4 has the same records as version 2", "served version 1"]);
    publish(&sandbox, 5, &[]);
    assert_eq!(sandbox.run("unpin", &["latest"]).succeeds().stdout, "released; consumers go to version 5\n");
}

#[test]
fn a_finished_rollout_clears_a_take_back() {
    let sandbox = with_first_version();
    publish(&sandbox, 2, PLAN);
    sandbox.run("rollout back", &[]).succeeds();
    sandbox.run("unpin", &[]).fails(5, &["consumers stay at version 1", &sandbox.pasteable("unpin URL 2")]);
    sandbox.run("rollout start", &[]).fails(0, &[WARNING]);
    assert_eq!(marked(&sandbox, "taken_back"), [2]);
    // The entry that finishes the rollout of version 2 begins that of version 3.
    publish(&sandbox, 3, &[]);
    sandbox.run("rollout promote", &[]).succeeds();
    sandbox.run("rollout back", &[]).succeeds();
    assert_eq!(marked(&sandbox, "taken_back"), [3]);
    assert_eq!(sandbox.run("pin", &["2"]).succeeds().stderr, "");
}

#[test]
fn a_copy_refuses_what_its_source_has_taken_back() {
    let (source, target) = (pinned_after_a_take_back(), Sandbox::new());
    let url = source.dataset().display().to_string();
    let copy = |version| target.run("publish", &["--from", &url, "--from-version", version]);
    copy("latest").fails(5, &[TAKEN_BACK]);
    assert!(!target.dataset().exists());
    copy("previous").fails(0, &["copying version 1"]);
    copy("2").fails(0, &["warning: in the source, version 2 was aborted"]);
}

#[test]
fn previous_moves_only_with_a_release_semantics_21() {
    let sandbox = with_first_version();
    let is = |version: u64| {
        let text = format!("the previous version is {version}\n");
        sandbox.run("get", &["tea", "--version", "previous"]).fails(0, &[&text]);
    };
    sandbox.run("pin", &["previous"]).fails(4, &["version 1 is the first"]);
    publish(&sandbox, 2, &[]);
    publish(&sandbox, 3, &[]);
    is(2);
    sandbox.run("pin", &["1"]).succeeds();
    publish(&sandbox, 4, &[]);
    is(2);
    sandbox.run("unpin", &["4"]).succeeds();
    is(1);
    publish(&sandbox, 5, &["--hold-back"]);
    is(1);
    sandbox.run("unpin", PLAN).succeeds();
    publish(&sandbox, 6, &[]);
    is(4);
    sandbox.run("rollout back", &[]).succeeds();
    is(4);
    sandbox.run("rollback", &["previous"]).succeeds();
    sandbox.run("pin", &["previous"]).fails(5, &["version 7, is itself a rollback to version 4", "1 to 7"]);
}

#[test]
fn a_rollback_that_cannot_succeed_changes_nothing() {
    let sandbox = with_first_version();
    sandbox.publish("text.csv", "id,price\ntea,free\n", &["--drop-type", "Price"]).succeeds();
    let before = log(&sandbox);
    for verb in ["pin", "rollback"] {
        sandbox.run(verb, &["2999-01-01T00:00"]).fails(3, &["in the future", "UTC"]);
    }
    sandbox.run("rollback", &["1"]).fails(3, &["--accept-break"]);
    sandbox.run("rollback", &["1", "--dry-run"]).fails(3, &["--accept-break"]);
    let tried = sandbox.run("rollback", &["1", "--dry-run", "--accept-break", "--json"]).succeeds().json();
    assert_eq!((&tried["outcome"], &tried["version"]), (&"published".into(), &3.into()));
    assert_eq!(log(&sandbox), before);
}

#[test]
fn previous_does_not_lead_past_a_pin_semantics_21() {
    let (sandbox, copy) = (with_first_version(), Sandbox::new());
    publish(&sandbox, 2, &[]);
    publish(&sandbox, 3, &[]);
    sandbox.run("pin", &["1"]).succeeds();
    let (before, url) = (log(&sandbox), sandbox.dataset().display().to_string());
    for refused in [
        sandbox.run("pin", &["previous"]),
        sandbox.run("pin", &["previous", "--ring=lab"]),
        sandbox.run("rollback", &["previous"]),
        sandbox.run("snapshot", &["--version=previous"]),
        copy.run("publish", &["--from", &url, "--from-version=previous"]),
    ] {
        refused.fails(5, &["`previous` is version 2", "pinned at version 1", "1 to 3"]);
    }
    assert_eq!(log(&sandbox), before);
    sandbox.run("diff", &["previous"]).fails(0, &["warning: consumers are pinned at version 1"]);
}

#[test]
fn advice_does_not_lead_past_a_pin() {
    let sandbox = with_first_version();
    publish(&sandbox, 2, &[]);
    publish(&sandbox, 3, PLAN);
    let diff = format!("`hollowcast diff {} 2 latest`", sandbox.dataset().display());
    sandbox.run("rollout back", &[]).fails(0, &["later versions wait", &diff]);
    sandbox.run("pin", &["1"]).succeeds();
    sandbox.run("rollback", &["latest"]).fails(5, &["so name version 1"]);
    sandbox.run("rollout back", &[]).fails(5, &["pinned at version 1"]);
}

#[test]
fn a_repeated_pin_brings_a_released_ring_back() {
    let sandbox = with_first_version();
    publish(&sandbox, 2, &[]);
    sandbox.run("pin", &["1", "--ring=canary"]).succeeds();
    sandbox.run("pin", &["1"]).succeeds();
    sandbox.run("unpin", &["2", "--ring=canary"]).succeeds();
    assert!(sandbox.run("status", &[]).stdout.contains("canary at version 2"));
    sandbox.run("pin", &["1"]).succeeds();
    assert!(!sandbox.run("status", &[]).stdout.contains("canary"));
    assert!(sandbox.run("pin", &["1"]).succeeds().stdout.contains("already"));
}

/// Returns the text below a heading of a page.
fn section(path: &str, heading: &str) -> String {
    let text = page(path);
    let (_, rest) = text.split_once(&format!("\n## {heading}")).unwrap();
    rest.split("\n## ").next().unwrap().to_owned()
}

#[test]
fn the_page_undoes_a_job_and_a_rollout() {
    let recipe = ["1. ", "2. ", "3. "].map(|heading| section("docs/undo.md", heading)).concat();
    let take_back = section("docs/undo.md", "After an aborted rollout");
    follow_in(&Sandbox::new(), &(incident("") + &recipe), || {});
    follow_in(&Sandbox::new(), &(incident("--plan canary:1h,100%") + &take_back), || {});
    follow_in(&Sandbox::new(), &(incident("") + &section("docs/undo.md", "What a rollback does")), || {});
}

#[cfg(feature = "services")]
mod beside_produce {
    use super::*;
    use crate::support::service::Service;

    /// Starts a service for the file `prices.csv`.
    pub(super) fn start(sandbox: &Sandbox, dataset: &str) -> Service {
        let source = "[source]\nfiles = ['prices.csv']\ntype = 'Price'\nkey = ['id']";
        sandbox
            .file("produce.toml", format!("dataset = '{dataset}'\n[http]\nlisten = '127.0.0.1:0'\n{source}"));
        let mut command = sandbox.program();
        command.current_dir(sandbox.folder()).args(["produce", "--config", "produce.toml"]);
        Service::spawn(sandbox, "produce", &mut command)
    }

    /// Starts a service, which publishes good prices and then bad ones.
    fn produce(sandbox: &Sandbox, dataset: &str) -> Service {
        sandbox.file("prices.csv", "id,price\ntea,3\nmilk,1\n");
        let service = start(sandbox, dataset);
        service.logs("published version 1");
        sandbox.file("prices.csv", "id,price\ntea,0\nmilk,1\n");
        service.logs("published version 2");
        service
    }

    #[test]
    fn the_web_page_marks_an_old_take_back() {
        let sandbox = pinned_after_a_take_back();
        sandbox.run("rollback", &["1"]).succeeds();
        sandbox.run("unpin", &["3"]).succeeds();
        sandbox.run("rollout policy", &["--off"]).succeeds();
        let server = Service::spawn(&sandbox, "serve", sandbox.command("serve").arg("--listen=127.0.0.1:0"));
        // This page has only the events from before version 3.
        server.answers("/airports?before=3", "Aborted");
        assert!(!server.get("/airports?before=2").contains("Aborted"));
    }

    mod busy {
        use super::*;

        #[test]
        fn a_rollback_is_refused_and_the_rehearsal_works() {
            let sandbox = Sandbox::new();
            let _service = produce(&sandbox, "./data/airports");
            let before = log(&sandbox);
            let refused = sandbox.run("rollback", &["previous"]);
            refused.fails(5, &[&format!("{} 1`", sandbox.dataset().display()), "hollowcast pin "]);
            let edit = sandbox.run("set", &["tea", "price=3"]);
            edit.fails(5, &["producer service", &sandbox.pasteable("hollowcast pin URL previous")]);
            assert!(
                !refused.stderr.contains("--take-over") && !edit.stderr.contains("--take-over"),
                "{edit:?}"
            );
            sandbox.run("rollback", &["previous", "--dry-run"]).fails(0, &["would be refused now"]);
            assert_eq!(log(&sandbox), before);

            let rehearsal = section("docs/production.md", "Rehearse");
            let commands = rehearsal.lines().filter_map(|line| line.strip_prefix("hollowcast "));
            let targets = commands.map(|command| {
                let words: Vec<_> = command.split(" #").next().unwrap().split_whitespace().collect();
                sandbox.run(words[0], &words[2..]).succeeds();
                marked(&sandbox, "target")[0]
            });
            assert_eq!(targets.collect::<Vec<_>>(), [1, 1, 2]);
        }
    }
}
