//! `status` on datasets in which a change has not arrived, and on healthy ones.

mod deployments;
#[cfg(feature = "services")]
mod faults;
mod nights;

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, SystemTime};

use hollowcast::consumer::{ConsumerBuilder, Memory};
use hollowcast::internal::log::TailObject;
use hollowcast::{Consumer, Dataset, Version};
use serde_json::{Value, json};

use crate::support::airports::two_versions;
use crate::support::service::Service;
use crate::support::waiting::{WithDeadline, until};
use crate::support::{RunResult, Sandbox, hollowcast};

/// Waits until `status` has exactly these findings and this exit status.
#[track_caller]
fn finds(sandbox: &Sandbox, options: &[&str], kinds: &[&str], code: i32) -> Value {
    until(|| {
        let result = sandbox.run("status", &[options, &["--json"]].concat());
        let status = result.json();
        let found: Vec<_> =
            status["findings"].as_array().unwrap().iter().map(|each| each["kind"].clone()).collect();
        if found == kinds && result.code == code {
            return Ok(status);
        }
        std::thread::sleep(Duration::from_millis(300));
        Err(format!("{result:?}"))
    })
}

#[track_caller]
fn is_healthy(sandbox: &Sandbox) -> Value {
    finds(sandbox, &[], &[], 0)
}

/// Checks the message of the first finding, and pastes its command into a shell.
#[track_caller]
fn follow(sandbox: &Sandbox, status: &Value, words: &str) -> RunResult {
    let finding = &status["findings"][0];
    assert!(finding["message"].as_str().unwrap().contains(words), "{finding}");
    shell(sandbox, finding).run_to_end().into()
}

/// A shell that runs the command of a finding.
fn shell(sandbox: &Sandbox, finding: &Value) -> Command {
    let mut shell = Command::new("/bin/sh");
    shell.env("PATH", Path::new(hollowcast().get_program()).parent().unwrap());
    let line = format!("exec {}", finding["next"].as_str().unwrap());
    shell.env("HOLLOWCAST_STATE_DIR", sandbox.state_directory()).args(["-c", &line]);
    shell
}

fn rename(sandbox: &Sandbox, name: &str, options: &[&str]) -> RunResult {
    sandbox.change("--merge", "change.csv", &format!("icao,name\nEDDF,{name}\n"), options)
}

fn consumer(sandbox: &Sandbox) -> ConsumerBuilder {
    Consumer::builder(&Dataset::open(sandbox.dataset()).unwrap())
        .memory(Memory::Heap)
        .name("shop")
        .host("edge")
}

fn reports(sandbox: &Sandbox, version: &str) {
    until(|| {
        let status = sandbox.run("status", &["--json"]).json();
        (status["consumers"]["versions"][version] == 1).then_some(()).ok_or_else(|| status.to_string())
    });
}

/// Makes a mirror look as if its process had ended an hour ago.
pub(crate) fn age_mirror(mirror: &Path) {
    let path = mirror.join(TailObject::NAME);
    let mut tail = TailObject::decode(&fs::read(&path).unwrap().into()).unwrap();
    tail.confirmed_at -= Duration::from_secs(3600);
    fs::write(path, tail.encode()).unwrap();
}

#[test]
fn pins_and_holds_are_named_with_a_command_that_releases_nothing() {
    let sandbox = two_versions();
    let status = is_healthy(&sandbox);
    assert_eq!(json!([status["newest"]["version"], status["producer"]["state"]]), json!([2, "exited"]));
    sandbox.run("pin", &["2"]).succeeds();
    is_healthy(&sandbox);
    for ring in [&[][..], &["--ring=canary"]] {
        sandbox.run("pin", &[&["1", "--message=stocktaking"], ring].concat()).succeeds();
        let compared = follow(&sandbox, &finds(&sandbox, &[], &["pinned"], 9), "stocktaking").succeeds();
        assert!(compared.stdout.contains("Frankfurt am Main"), "{compared:?}");
        finds(&sandbox, &[], &["pinned"], 9);
        sandbox.run("unpin", &[&["2"], ring].concat()).succeeds();
        is_healthy(&sandbox);
    }
    rename(&sandbox, "Third", &["--hold-back=review"]).succeeds();
    let odd = sandbox.folder().join("Ada's data");
    std::os::unix::fs::symlink(sandbox.folder().join("data"), &odd).unwrap();
    let held =
        RunResult::from(sandbox.program().args(["status", "--json"]).arg(odd.join("airports")).run_to_end());
    finds(&sandbox, &[], &["held_back"], 9);
    follow(&sandbox, &held.json(), "review").succeeds();
    sandbox.run("unpin", &[]).succeeds();
    finds(&sandbox, &["--max-age=1h"], &[], 0);
    follow(&sandbox, &finds(&sandbox, &["--max-age=1ms"], &["too_old"], 9), "nothing").succeeds();
}

#[test]
fn a_refusal_counts_until_a_later_run_succeeds() {
    let sandbox = two_versions();
    // The second correction publishes no version.
    for _ in 0..2 {
        rename(&sandbox, "Wrong", &["--require=name!=Wrong"]).fails(3, &[]);
        let listed = follow(&sandbox, &finds(&sandbox, &[], &["refused"], 9), "name!=Wrong").succeeds();
        assert!(listed.stdout.contains("name!=Wrong"));
        rename(&sandbox, "Right", &[]).succeeds();
        is_healthy(&sandbox);
    }
    let empty = Sandbox::new();
    empty.run("status", &[]).fails(4, &[]);
    empty.publish("1.csv", "a\n1\n", &["--type=T", "--key=a", "--min-count=2"]).fails(3, &[]);
    follow(&empty, &finds(&empty, &[], &["empty", "refused"], 9), "no version").succeeds();
}

#[test]
fn a_wrong_url_is_not_reported_as_untrusted() {
    let sandbox = two_versions();
    let trust = format!("--trust={}", sandbox.file("trust.toml", "[other]\nunsigned = true\n").display());
    finds(&sandbox, &[&trust], &["untrusted"], 7);
    for (name, code, words) in [("airprots", 4, "no dataset at"), ("airprots/*", 4, "no datasets in")] {
        let url = sandbox.folder().join("data").join(name);
        RunResult::from(sandbox.program().args(["status", &trust]).arg(url).run_to_end())
            .fails(code, &[words]);
    }
}

#[test]
fn each_state_of_a_rollout_is_named() {
    let sandbox = two_versions();
    rename(&sandbox, "Third", &["--plan=canary:1h,100%"]).succeeds();
    let controller = Service::spawn(&sandbox, "controller", &mut sandbox.command("rollout run"));
    until(|| {
        let text = finds(&sandbox, &[], &["rolling_out"], 10).to_string();
        text.contains("gate reports").then_some(()).ok_or(text)
    });
    drop(controller);
    sandbox.run("rollout halt", &["--message=slow"]).succeeds();
    follow(&sandbox, &finds(&sandbox, &[], &["halted"], 9), "slow").succeeds();
    sandbox.run("rollout promote", &[]).succeeds();
    is_healthy(&sandbox);
    rename(&sandbox, "Fourth", &["--plan=canary:1h,100%"]).succeeds();
    sandbox.run("rollout back", &["--message=errors"]).succeeds();
    follow(&sandbox, &finds(&sandbox, &[], &["taken_back"], 9), "errors").succeeds();
}

#[test]
fn mirrors_are_judged_alone_and_against_their_source() {
    let (east, west) = (two_versions(), Sandbox::new());
    let url = west.dataset().display().to_string();
    let compare = ["--mirror", url.as_str()];
    finds(&east, &compare, &[], 11);
    east.run("mirror", &[&url]).succeeds();
    assert!(is_healthy(&west)["unchecked"].to_string().contains("refusals"));
    rename(&east, "Third", &[]).succeeds();
    finds(&east, &compare, &["mirror_behind"], 10);
    age_mirror(&west.dataset());
    follow(&west, &finds(&west, &[], &["mirror_stale"], 9), "1h").succeeds();
    assert!(west.run("status", &[]).stdout.contains("--promote"));
    follow(&east, &finds(&east, &compare, &["mirror_stale"], 9), &url).succeeds();
    finds(&east, &compare, &[], 0);
    two_versions().run("mirror", &[&url]);
    follow(&west, &finds(&west, &[], &["mirror_detached"], 9), "refuses").succeeds();
    west.run("mirror", &["--promote"]).succeeds();
    is_healthy(&west);
    follow(&east, &finds(&east, &compare, &["mirror_detached"], 9), "promoted").succeeds();
}

/// Copies the files of a dataset, as a restore at another place does.
fn copy_dataset(from: &Path, to: &Path) {
    fs::create_dir_all(to.parent().unwrap()).unwrap();
    RunResult::from(Command::new("cp").arg("-R").args([from, to]).run_to_end()).succeeds();
}

#[test]
fn a_mirror_that_will_not_catch_up_is_no_delay() {
    let (east, copy, west) = (two_versions(), Sandbox::new(), Sandbox::new());
    let url = west.dataset().display().to_string();
    let compare = ["--mirror", url.as_str()];
    copy_dataset(&east.dataset(), &copy.dataset());
    rename(&east, "Third", &[]).succeeds();
    copy.run("mirror", &[&url]).succeeds();
    finds(&east, &compare, &["mirror_behind"], 10);
    // Minutes later, the mirror is in sync with its source, and still lacks the version.
    let path = west.dataset().join(TailObject::NAME);
    let mut tail = TailObject::decode(&fs::read(&path).unwrap().into()).unwrap();
    tail.confirmed_at += Duration::from_secs(300);
    fs::write(path, tail.encode()).unwrap();
    follow(&east, &finds(&east, &compare, &["mirror_detached"], 9), "follows another source").succeeds();
    for name in ["Level", "Ahead"] {
        rename(&copy, name, &[]).succeeds();
        copy.run("mirror", &[&url]).succeeds();
        follow(&east, &finds(&east, &compare, &["mirror_detached"], 9), "another history").succeeds();
    }
}

#[test]
fn each_command_warns_of_a_stopped_mirror() {
    let (east, west) = (two_versions(), Sandbox::new());
    let url = west.dataset().display().to_string();
    east.run("mirror", &[&url]).succeeds();
    let further = Sandbox::new();
    let further = further.dataset().display().to_string();
    let commands: [(&Sandbox, &str, &[&str]); 17] = [
        (&west, "get", &["EDDF"]),
        (&west, "find", &["name=Kennedy"]),
        (&west, "export", &[]),
        (&west, "diff", &[]),
        (&west, "history", &["EDDF"]),
        (&west, "versions", &[]),
        (&west, "log", &[]),
        (&west, "schema", &[]),
        (&west, "stats", &[]),
        (&west, "rules", &[]),
        (&west, "fleet", &[]),
        (&west, "ls", &[]),
        (&west, "rollout status", &[]),
        (&west, "watch", &["--until=2"]),
        (&west, "mirror", &[&further]),
        (&east, "diff", &[&url]),
        (&east, "publish", &["--from", &url]),
    ];
    assert_eq!(west.run("get", &["EDDF"]).succeeds().stderr, "");
    age_mirror(&west.dataset());
    for (sandbox, verb, rest) in commands {
        let said = sandbox.run(verb, rest).succeeds().stderr;
        assert!(said.contains("is stale") && said.contains("1h ago"), "{verb}: {said}");
    }
    Service::spawn(&west, "watch", west.command("watch").arg("--poll=100ms")).logs("is stale");
    west.run("mirror", &["--promote"]).succeeds();
    assert_eq!(west.run("get", &["EDDF"]).succeeds().stderr, "");
}

#[test]
fn a_wildcard_checks_each_dataset_and_exits_as_the_worst() {
    let sandbox = two_versions();
    let run = |words: &[&str]| {
        RunResult::from(sandbox.program().current_dir(sandbox.folder()).args(words).run_to_end())
    };
    copy_dataset(&sandbox.dataset(), &sandbox.folder().join("data/fields"));
    fs::create_dir(sandbox.folder().join("data/notes")).unwrap();
    assert!(run(&["status", "data/*"]).succeeds().stdout.contains("no findings in 2 datasets"));
    run(&["mirror", "data/*", "west/*"]).succeeds();
    run(&["pin", "data/fields", "1"]).succeeds();
    let text = run(&["status", "data/*"]);
    assert!(text.code == 9 && text.stdout.starts_with("airports  ok\nfields    problem\n"), "{text:?}");
    let all = run(&["status", "data/*", "--mirror=west/*", "--json"]).json();
    assert_eq!(json!([all[0]["status"], all[1]["findings"][1]["kind"]]), json!(["ok", "mirror_behind"]));
    assert!(follow(&sandbox, &all[1], "pinned").succeeds().stdout.contains("Frankfurt am Main"));
    fs::remove_dir_all(sandbox.dataset().join("snapshots")).unwrap();
    assert_eq!(run(&["status", "data/*"]).code, 7);
    run(&["status", "data/*", "--mirror=west/fields"]).fails(2, &["names one dataset"]);
}

#[test]
fn a_stored_failure_of_a_source_counts_while_it_is_fresh_and_of_the_latest_producer() {
    let sandbox = two_versions();
    let now = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_millis();
    let store = |epoch: u64, at: u128| {
        let sample = include_str!("status/producer.txt");
        let state = sample.replace("epoch 7", &format!("epoch {epoch}"));
        let state = state.replace("at 1767225660000", &format!("at {at}"));
        fs::write(sandbox.dataset().join("hints/producer"), state).unwrap();
    };
    store(2, now + 600_000);
    follow(&sandbox, &finds(&sandbox, &[], &["producer_failing"], 9), "connection refused").succeeds();
    for (epoch, at) in [(1, now + 600_000), (2, now - 600_000)] {
        store(epoch, at);
        is_healthy(&sandbox);
    }
    fs::write(sandbox.dataset().join("hints/producer"), b"hollowcast producer 1\nepoch \xff").unwrap();
    is_healthy(&sandbox);
}

#[test]
fn a_consumer_that_is_stopped_during_its_start_leaves_no_report() {
    let sandbox = two_versions();
    fs::remove_dir_all(sandbox.dataset().join("snapshots")).unwrap();
    let listed = || sandbox.run("fleet", &["--json"]).json().as_array().unwrap().len();
    let serve = cfg!(feature = "services").then_some(("serve", "--listen=127.0.0.1:0"));
    for (verb, option) in [("watch", "--name=shop")].into_iter().chain(serve) {
        let mut command = sandbox.command(verb);
        command.env("HOLLOWCAST_STATE_DIR", sandbox.folder().join(verb)).arg(option);
        let consumer = Service::spawn(&sandbox, verb, &mut command);
        until(|| (listed() == 1).then_some(()).ok_or_else(|| consumer.log()));
        assert_eq!((consumer.terminate(), listed()), (Some(0), 0), "{verb}");
    }
}

#[test]
fn lost_files_and_rules_are_damage() {
    for (folder, kind) in [("snapshots", "damaged"), ("manifests", "damaged"), ("rules", "rules_damaged")] {
        let sandbox = two_versions();
        sandbox.run("rules", &["--min-count=1"]).succeeds();
        rename(&sandbox, "Third", &[]).succeeds();
        fs::remove_dir_all(sandbox.dataset().join(folder)).unwrap();
        follow(&sandbox, &finds(&sandbox, &[], &[kind], 7), "cannot").fails(7, &[]);
    }
}

#[test]
fn signatures_are_checked_with_a_trust_file() {
    let sandbox = two_versions();
    let key = sandbox.file("owner.pem", hollowcast::internal::signing::key_pair([1; 32]).0);
    let key = format!("--signing-key={}", key.display());
    let trust = sandbox.file("trust.toml", sandbox.run("sign", &["--adopt", &key]).succeeds().stdout);
    let trust = format!("--trust={}", trust.display());
    assert!(is_healthy(&sandbox)["unchecked"].to_string().contains("signatures"));
    rename(&sandbox, "Fourth", &[&trust, &key]).succeeds();
    assert!(!finds(&sandbox, &[&trust], &[], 0)["unchecked"].to_string().contains("signatures"));
    sandbox.run("pin", &["3", &trust, &key]).succeeds();
    finds(&sandbox, &[&trust], &["pinned"], 9);
    sandbox.run("sign", &["--off", &trust, &key]).succeeds();
    sandbox.run("unpin", &["latest"]).succeeds();
    let log = follow(&sandbox, &finds(&sandbox, &[&trust], &["untrusted"], 7), "refuse");
    assert!(log.stdout.contains("not trusted"), "{log:?}");
}

#[cfg(feature = "services")]
#[test]
fn a_killed_producer_is_missed_until_another_one_has_run() {
    let sandbox = two_versions();
    let mut produce = sandbox.program();
    produce
        .arg("produce")
        .env("HOLLOWCAST_DATASET", sandbox.dataset())
        .env("HOLLOWCAST_HTTP_LISTEN", "127.0.0.1:0");
    let producer = Service::spawn(
        &sandbox,
        "produce",
        produce.env("HOLLOWCAST_SOURCE_FILES", sandbox.folder().join("2.csv")),
    );
    until(|| {
        (is_healthy(&sandbox)["producer"]["state"] == "running").then_some(()).ok_or_else(|| producer.log())
    });
    let process = producer.process.id().to_string();
    drop(producer);
    follow(&sandbox, &finds(&sandbox, &[], &["producer_lost"], 9), &process).succeeds();
    rename(&sandbox, "Third", &[]).succeeds();
    is_healthy(&sandbox);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pace_counts_only_while_it_delays_a_version() {
    let sandbox = two_versions();
    let paced = consumer(&sandbox).pace(Duration::from_secs(3600)).start().await.unwrap();
    reports(&sandbox, "2");
    is_healthy(&sandbox);
    rename(&sandbox, "Third", &[]).succeeds();
    let status = finds(&sandbox, &[], &["paced"], 10);
    assert!(!sandbox.dataset().join("fleet/time").exists(), "status writes nothing");
    follow(&sandbox, &status, "of 1h").succeeds();
    paced.leave().await;
    is_healthy(&sandbox);
}

#[test]
fn a_killed_consumer_counts_only_while_it_lacks_a_version_and_for_a_day() {
    let sandbox = two_versions();
    let watch = Service::spawn(&sandbox, "watch", sandbox.command("watch").arg("--name=shop"));
    reports(&sandbox, "2");
    drop(watch);
    let age = |hours: u64| {
        for report in fs::read_dir(sandbox.dataset().join("fleet")).unwrap() {
            let then = SystemTime::now() - Duration::from_secs(hours * 3600);
            fs::File::open(report.unwrap().path()).unwrap().set_modified(then).unwrap();
        }
    };
    age(1);
    assert_eq!(is_healthy(&sandbox)["consumers"]["silent"], 1);
    rename(&sandbox, "Third", &[]).succeeds();
    follow(&sandbox, &finds(&sandbox, &[], &["consumer_silent"], 9), "shop on jobs-2").succeeds();
    age(25);
    is_healthy(&sandbox);
}

#[cfg(target_os = "linux")]
#[test]
fn the_right_to_read_is_enough_and_a_denied_request_is_not_healthy() {
    use crate::support::nobody::{allow, as_nobody};

    let sandbox = two_versions();
    allow(sandbox.folder(), 0o755);
    let status = || RunResult::from(as_nobody(&sandbox).arg("status").arg(sandbox.dataset()).run_to_end());
    assert!(status().succeeds().stdout.contains("no findings"));
    sandbox.run("set", &["EDDF", "name=Wrong", "--require=name!=Wrong"]).fails(3, &[]);
    allow(&sandbox.dataset().join("refusals"), 0);
    let denied = status();
    allow(&sandbox.dataset().join("refusals"), 0o755);
    assert!(denied.code == 11 && denied.stdout.contains("not checked: refusals"), "{denied:?}");
}

mod busy {
    use super::*;

    #[cfg(feature = "services")]
    #[test]
    fn a_failure_or_refusal_of_the_service_ends_without_a_new_version() {
        let sandbox = two_versions();
        let file = sandbox.folder().join("2.csv");
        let mut produce = sandbox.program();
        produce.arg("produce").env("HOLLOWCAST_DATASET", sandbox.dataset());
        produce.env("HOLLOWCAST_HTTP_LISTEN", "127.0.0.1:0").env("HOLLOWCAST_SOURCE_FILES", &file);
        let content = fs::read_to_string(&file).unwrap();
        fs::remove_file(&file).unwrap();
        let _producer = Service::spawn(&sandbox, "produce", &mut produce);
        follow(&sandbox, &finds(&sandbox, &[], &["producer_failing"], 9), "2.csv").succeeds();
        fs::write(&file, format!("{content}KJFK,Twice,1\n")).unwrap();
        finds(&sandbox, &[], &["refused"], 9);
        fs::write(&file, content).unwrap();
        assert_eq!(is_healthy(&sandbox)["newest"]["version"], 2);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn stuck_consumers_are_named_with_their_cause() {
        let sandbox = two_versions();
        let reporting = consumer(&sandbox).report_interval(Duration::from_secs(1)).start().await.unwrap();
        reporting.pin(Version(1)).await.unwrap();
        follow(&sandbox, &finds(&sandbox, &[], &["consumer_behind"], 9), "shop on edge").succeeds();
        reporting.unpin().await.unwrap();
        reporting.report_problem("no room");
        let listed = follow(&sandbox, &finds(&sandbox, &[], &["consumer_trouble"], 9), "no room").succeeds();
        assert!(listed.stdout.contains("no room"));
        rename(&sandbox, "Third", &[]).succeeds();
        reporting.refresh().await.unwrap();
        is_healthy(&sandbox);
        rename(&sandbox, "Fourth", &["--hold-back"]).succeeds();
        for folder in ["deltas", "snapshots"] {
            fs::rename(sandbox.dataset().join(folder), sandbox.folder().join(folder)).unwrap();
        }
        sandbox.run("unpin", &[]).succeeds();
        reporting.refresh().await.unwrap_err();
        finds(&sandbox, &[], &["damaged", "consumer_failing"], 7);
    }
}

mod slow {
    use super::*;

    #[test]
    fn a_rollout_without_a_controller_needs_a_person() {
        let sandbox = two_versions();
        rename(&sandbox, "Third", &["--plan=canary:1h,100%"]).succeeds();
        let status = finds(&sandbox, &[], &["no_controller"], 9);
        assert!(status["findings"][0]["next"].as_str().unwrap().starts_with("hollowcast rollout run "));
    }
}
