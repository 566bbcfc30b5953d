//! Rollouts with controllers and consumers in processes of their own. `guide` runs the commands of `docs/rollouts.md`.

#![cfg(all(target_os = "linux", feature = "services"))]

mod prometheus;

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::sync::{Arc, Mutex};

use rustix::process::Signal;
use serde_json::{Value, json};

use crate::support::service::Service;
use crate::support::{RunResult, Sandbox};

const LONG: &[&str] = &["--plan", "canary:1h,10%:1h,100%"];
const UNTIL_DONE: &[&str] = &["--until-done", "--poll", "50ms"];

fn with_first_version() -> Sandbox {
    let sandbox = Sandbox::new();
    publish(&sandbox, 1, &["--type", "Limit", "--key", "id"]).succeeds();
    sandbox
}

fn publish(sandbox: &Sandbox, value: u64, options: &[&str]) -> RunResult {
    sandbox.publish("limits.csv", &format!("id,value\na,{value}\n"), options)
}

fn status(sandbox: &Sandbox) -> Value {
    sandbox.run("rollout status", &["--json"]).succeeds().json()
}

/// The version of each ring.
fn rings(sandbox: &Sandbox) -> Value {
    let rings = status(sandbox)["rings"].as_array().unwrap().clone();
    rings.iter().map(|ring| (ring["ring"].as_str().unwrap(), ring["version"].clone())).collect()
}

fn start(sandbox: &Sandbox, name: &str, verb: &str, options: &[&str]) -> Service {
    Service::spawn(sandbox, name, sandbox.command(verb).args(options))
}

#[test]
fn a_pipeline_fails_with_its_version_although_the_next_one_is_on_trial() {
    let sandbox = with_first_version();
    publish(&sandbox, 2, LONG).succeeds();
    let pipeline = start(&sandbox, "pipeline", "rollout run", UNTIL_DONE);
    pipeline.logs("version 2 is rolling out to canary");
    pipeline.signal(Signal::STOP);
    sandbox.run("rollout back", &[]).succeeds();
    publish(&sandbox, 3, &[]).fails(13, &["consumers do not get it"]);
    sandbox.run("rollout start", &[]).succeeds();
    pipeline.signal(Signal::CONT);
    pipeline.logs("version 3 is rolling out");
    assert_eq!(pipeline.ends(), Some(8));
}

#[test]
fn publish_tells_when_its_plan_is_not_followed() {
    let sandbox = Sandbox::new();
    sandbox.run("rollout run", UNTIL_DONE).fails(4, &[]);
    publish(&sandbox, 1, &[LONG, &["--type", "Limit", "--key", "id"]].concat())
        .fails(0, &["first version goes to all"]);
    publish(&sandbox, 2, &["--plan", "canary:10m"]).fails(2, &["must end with 100%"]);
    publish(&sandbox, 2, &[LONG, &["--checks", "none,reports"]].concat()).fails(2, &["either `none` or"]);
    assert!(!publish(&sandbox, 2, LONG).succeeds().stderr.contains("no effect"));
    let parts = [
        "version 3 waits",
        "follows with the plan canary:1h,10%:1h,100% (gates: reports)",
        "--plan has no effect",
    ];
    publish(&sandbox, 3, &["--plan", "1%:1m,100%"]).fails(0, &parts);
    assert_eq!(rings(&sandbox), json!({"canary": 2, "10%": 1, "": 1}));
    for _ in 0..2 {
        sandbox.run("rollout back", &[]).succeeds();
        sandbox.run("rollout start", &[]).succeeds();
    }
    sandbox.run("rollout back", &[]).succeeds();
    publish(&sandbox, 4, &[])
        .fails(13, &["later versions wait until a person releases one", &sandbox.pasteable("unpin URL 4")]);
    sandbox.run("get", &["a"]).fails(0, &["version 3 was aborted", "reading version 1"]);
    sandbox.run("retain", &["--keep", "1", "--max-age", "1ms"]).fails(0, &["counts back from version 1"]);
    sandbox.run("set", &["a", "value=5", "--now"]).fails(13, &["--now ends no hold"]);
    sandbox.run("unpin", &["5", "--now"]).succeeds();
    assert_eq!(rings(&sandbox), json!({"": 5}));
}

#[test]
fn pins_and_rollbacks_prevail_over_the_policy() {
    let sandbox = with_first_version();
    sandbox.run("rollout policy", LONG).succeeds();
    sandbox.run("pin", &["1", "--ring", "10.0%"]).succeeds();
    publish(&sandbox, 2, &[]).fails(0, &["ring 10% stays at version 1, pinned by ada@jobs-2"]);
    sandbox.run("rollout promote", &[]).succeeds();
    assert_eq!(rings(&sandbox), json!({"canary": 2, "10%": 1, "": 1}));
    sandbox.run("unpin", &["--ring", "10%"]).succeeds();
    assert_eq!(rings(&sandbox), json!({"canary": 2, "10%": 2, "": 1}));
    sandbox.run("pin", &["1"]).succeeds();
    sandbox.run("rollout run", UNTIL_DONE).fails(9, &[]);
    assert_eq!(
        sandbox.run("unpin", &["2"]).stdout,
        "released; version 2 is rolling out to canary; other rings stay at version 1\n"
    );
    sandbox.run("rollback", &["1"]).succeeds();
    assert_eq!(rings(&sandbox), json!({"": 3}));
    sandbox.run("unpin", &["3"]).succeeds();
    publish(&sandbox, 4, &["--hold-back"]).succeeds();
    sandbox.run("unpin", &["--plan", "beta:1h,100%"]).succeeds();
    assert_eq!(rings(&sandbox), json!({"beta": 4, "": 3}));
    sandbox.run("unpin", &["--now"]).succeeds();
    assert_eq!(rings(&sandbox), json!({"": 4}));
}

/// Answers requests with the token `sesame`, and keeps the last question.
#[derive(Default)]
struct Webhook {
    answer: Mutex<(u16, &'static str)>,
    question: Mutex<Value>,
}

impl Webhook {
    fn answer(&self, status: u16, body: &'static str) {
        *self.answer.lock().unwrap() = (status, body);
    }

    fn serve(&self, listener: &TcpListener) -> Option<()> {
        let mut connection = BufReader::new(listener.accept().ok()?.0);
        let head: Vec<_> =
            (&mut connection).lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
        let header = |name| head.iter().find_map(|line| line.strip_prefix(name));
        let body = (&mut connection).take(header("content-length: ")?.parse().ok()?);
        *self.question.lock().unwrap() = serde_json::from_reader(body).ok()?;
        header("authorization: Bearer sesame")?;
        let (status, body) = *self.answer.lock().unwrap();
        write!(connection.get_mut(), "HTTP/1.1 {status} \r\nconnection: close\r\n\r\n{body}").ok()
    }
}

#[test]
fn a_webhook_decides_and_its_errors_wait() {
    let (sandbox, webhook) = (with_first_version(), Arc::new(Webhook::default()));
    let (listener, server) = (TcpListener::bind("127.0.0.1:0").unwrap(), Arc::clone(&webhook));
    let check = format!("{{ name = 'new-orders', url = 'http://{}' }}", listener.local_addr().unwrap());
    std::thread::spawn(move || while server.serve(&listener).is_some() {});
    let text = format!("[rollout]\nplan = 'canary,10%,100%'\nchecks = ['new-orders']\nwebhook = [{check}]");
    let mut command = sandbox.command("rollout run");
    command
        .args(["--poll=50ms", "--listen=127.0.0.1:0", "--log=info", "--config"])
        .arg(sandbox.file("rollout.toml", text));
    let controller =
        Service::spawn(&sandbox, "controller", command.env("HOLLOWCAST_CHECK_NEW_ORDERS_TOKEN", "sesame"));
    controller.logs("version 1 is released");

    webhook.answer(500, r#"{"verdict": "proceed"}"#);
    publish(&sandbox, 2, &[]).succeeds();
    controller.logs("gate new-orders says wait: the webhook answers 500");
    webhook.answer(200, "OK");
    controller.logs("says wait: expected an answer like");
    let question = webhook.question.lock().unwrap().clone();
    assert_eq!(
        json!(["dataset", "version", "before", "ring"].map(|name| &question[name])),
        json!(["airports", 2, 1, "canary"])
    );
    webhook.answer(200, r#"{"verdict": "halt", "reason": "few orders"}"#);
    controller.logs("other rings stay at version 1; halted");
    controller.measures(r#"hollowcast_rollout_state{dataset="airports",state="halted"} 1"#);
    sandbox.run("rollout run", UNTIL_DONE).fails(9, &["rollout promote"]);

    webhook.answer(200, r#"{"verdict": "proceed"}"#);
    sandbox.run("rollout promote", &[]).succeeds();
    controller.logs("version 2 is released");
    webhook.answer(200, r#"{"verdict": "back", "reason": "no orders"}"#);
    publish(&sandbox, 3, &[]).succeeds();
    controller.logs("consumers return to version 2");
    assert!(sandbox.run("log", &[]).stdout.contains("no orders"));
    controller.measures(r#"hollowcast_rollout_decisions_total{dataset="airports",decision="back"} 1"#);
    assert!(controller.get("/readyz").starts_with("HTTP/1.1 200"));
    assert_eq!(controller.terminate(), Some(0));
}

#[test]
fn wrong_checks_are_refused_at_the_start() {
    let sandbox = Sandbox::new();
    for (setting, error) in [
        ("plan = 'canary'", "line 2: rollout.plan"),
        ("plan = '100%:1h'\nchecks = ['errors']", "there is no rollout gate errors"),
        ("prometheus = [{ name = 'a', url = 'http://a', query = 'up' }]", "gate a: set `max`"),
        ("webhook = [{ name = 'reports', url = 'http://a' }]", "two rollout gates are called reports"),
        ("webhook = [{ name = 'a', url = 'a:80' }]", "gate a: expected a `url`"),
        ("webhook = [{ name = 'a', url = 'http://a', token_file = 'lost' }]", "lost: cannot be read"),
    ] {
        let file = sandbox.file("rollout.toml", format!("[rollout]\n{setting}"));
        sandbox.run("rollout run", &["--check", "--config", file.to_str().unwrap()]).fails(2, &[error]);
    }
}

mod busy {
    use super::*;

    #[test]
    fn a_pipeline_waits_for_the_canary_and_ends_when_everyone_has_the_version() {
        let sandbox = with_first_version();
        publish(&sandbox, 2, &["--plan", "canary:1s,100%"]).succeeds();
        let pipeline = start(&sandbox, "pipeline", "rollout run", UNTIL_DONE);
        pipeline.logs("gate reports says wait");
        let other = start(&sandbox, "other", "watch", &["--poll", "50ms", "--until", "2"]);
        other.logs("version 1");
        assert_eq!(status(&sandbox)["controller"]["verdicts"][0]["verdict"], "wait");
        let _canary = start(&sandbox, "canary", "watch", &["--ring", "canary", "--name", "gateway"]);
        pipeline.logs("version 2 is released to 100%");
        assert_eq!([pipeline.ends(), other.ends()], [Some(0); 2]);
    }
}
