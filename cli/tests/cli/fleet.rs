//! Named consumers as processes, and the command `fleet`.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

use hollowcast::consumer::Memory;
use hollowcast::{Consumer, Dataset};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};

use crate::support::waiting::{Running, WithDeadline, until};
use crate::support::{RunResult, Sandbox};

fn published() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", "icao\nEDDF\n", &["--type", "Airport", "--key", "icao"]).succeeds();
    sandbox
}

fn start(command: &mut Command) -> Running {
    command.stdout(Stdio::piped()).stderr(Stdio::null()).start()
}

/// Sends a signal, and returns whether the process ends with success.
fn end_by(mut running: Running, signal: Signal) -> bool {
    kill_process(Pid::from_child(&running), signal).unwrap();
    running.status().success()
}

/// Repeats the command `fleet` until it lists a consumer at `version`.
fn first_listed(fleet: &mut Command, version: u64) -> Value {
    fleet.arg("--json");
    until(|| {
        let listed = RunResult::from(fleet.run_to_end()).json();
        let first = listed.get(0).filter(|first| first["version"] == version);
        first.cloned().ok_or_else(|| format!("version {version} is missing in {listed}"))
    })
}

#[test]
fn a_process_that_is_killed_twice_returns_to_the_version_before_semantics_33() {
    let sandbox = published();
    let watch_at = |version| {
        let mut running = start(sandbox.command("watch").args(["--name", "proxy"]));
        let mut lines = BufReader::new(running.stdout.as_mut().unwrap()).lines().map(Result::unwrap);
        assert!(lines.any(|line| line.starts_with(&format!("version {version} "))));
        running
    };
    // A version is printed before it is recorded, so a signal could leave the host without it.
    sandbox.run("watch", &["--name", "proxy", "--until", "1"]).succeeds();
    sandbox.publish("2.csv", "icao\nEDDF\nKJFK\n", &[]).succeeds();
    for signal in [Signal::TERM, Signal::KILL, Signal::KILL] {
        end_by(watch_at(2), signal);
    }
    assert_eq!(sandbox.run("watch", &["--name", "proxy", "--until", "1", "--json"]).json()["version"], 1);
    let listed = sandbox.run("fleet", &["--stuck"]).succeeds();
    assert!(listed.stdout.contains("trouble  died of version 2: "), "{listed:?}");
    assert_eq!(listed.stderr, "1 consumer, 1 stuck; 1 at version 1\n");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ring_that_lacks_a_part_gets_a_warning() {
    let sandbox = published();
    sandbox.publish("2.csv", "icao\nEDDF\nKJFK\n", &["--parts", "2"]).succeeds();
    let builder = Consumer::builder(&Dataset::open(sandbox.dataset()).unwrap()).memory(Memory::Heap);
    let builder = builder.name("shop").host("edge").ring("canary").part(0, 2, ["Airport"]);
    let _consumer = builder.start().await.unwrap();
    assert_eq!(first_listed(&mut sandbox.command("fleet"), 2)["host"], "edge (part 0/2)");
    let warning = "in ring canary, no consumer named shop holds partition 1 of 2";
    assert!(sandbox.run("fleet", &[]).succeeds().stderr.contains(warning));
    sandbox.publish("3.csv", "icao\nEDDF\nEGLL\n", &["--plan", "canary:1h,100%"]).succeeds();
    assert!(sandbox.run("rollout status", &[]).succeeds().stdout.contains(warning));
}

/// Waits until `fleet` lists these hosts, and returns its messages.
fn lists(sandbox: &Sandbox, hosts: &[&str]) -> String {
    until(|| {
        let result = sandbox.run("fleet", &["--json"]).succeeds();
        let listed: Vec<_> =
            result.json().as_array().unwrap().iter().map(|each| each["host"].clone()).collect();
        if listed == hosts { Ok(result.stderr) } else { Err(result.stdout) }
    })
}

#[tokio::test(flavor = "multi_thread")]
async fn the_pods_of_a_stateful_set_hold_the_parts_together() {
    let sandbox = published();
    sandbox.publish("2.csv", "icao\nEDDF\nKJFK\n", &["--parts", "2"]).succeeds();
    let pod = async |name: &str, part: u32| {
        let builder = Consumer::builder(&Dataset::open(sandbox.dataset()).unwrap()).memory(Memory::Heap);
        builder.name(name).host("a").part(part, 2, ["Airport"]).start().await.unwrap()
    };
    let (_first, second) = (pod("eu-reader-0", 0).await, pod("eu-reader-1", 1).await);
    assert_eq!(lists(&sandbox, &["a (part 0/2)", "a (part 1/2)"]), "");

    second.leave().await;
    let _of_another_set = pod("us-reader-11", 1).await;
    let warnings = lists(&sandbox, &["a (part 0/2)", "a (part 1/2)"]);
    for warning in ["named eu-reader-* holds partition 1 of 2", "named us-reader-* holds partition 0 of 2"] {
        assert!(warnings.contains(warning), "{warnings}");
    }
}

#[test]
fn pods_of_one_host_are_told_apart_and_keep_their_journals() {
    let sandbox = published();
    let watch_in = |pod| start(sandbox.command("watch").args(["--name", "shop"]).env("HOLLOWCAST_POD", pod));
    let first = watch_in("shop-a");
    lists(&sandbox, &["jobs-2 (pod shop-a)"]);
    let _second = watch_in("shop-b");
    lists(&sandbox, &["jobs-2 (pod shop-a)", "jobs-2 (pod shop-b)"]);
    // The journal names the report, so a successor that continues it replaces the report.
    end_by(first, Signal::KILL);
    let _third = watch_in("shop-c");
    lists(&sandbox, &["jobs-2 (pod shop-b)", "jobs-2 (pod shop-c)"]);
}

#[cfg(feature = "services")]
#[tokio::test(flavor = "multi_thread")]
async fn a_laptop_that_follows_the_page_does_not_disturb_a_rollout() {
    use crate::guide::{follow_in, page};

    let sandbox = published();
    sandbox.publish("2.csv", "icao\nEDDF\nKJFK\n", &["--plan", "canary:1s,100%"]).succeeds();
    let _canary = start(sandbox.command("watch").args(["--name", "proxy", "--ring", "canary"]));
    first_listed(&mut sandbox.command("fleet"), 2);

    let text = page("docs/fleet.md").replace("s3://acme-data/features", sandbox.dataset().to_str().unwrap());
    let (_, rest) = text.split_once("\n## Local development").unwrap();
    let (section, _) = rest.split_once("\n## ").unwrap();
    // The page says that the commands can be repeated.
    follow_in(&sandbox, &section.repeat(2), || {});

    let copy = sandbox.folder().join("data/features");
    let builder = Consumer::builder(&Dataset::open(copy.clone()).unwrap()).memory(Memory::Heap);
    let builder = builder.name("proxy").host("laptop").ring("canary");
    let builder = builder.accept(|old, _| old.map_or(Ok(()), |_| Err("no room".into())));
    let laptop = builder.start().await.unwrap();
    // The rejected version gets the same number as the one that is being rolled out.
    let edited = sandbox.file("edited.csv", "icao\nEDDF\nKJFK\nEGLL\n");
    RunResult::from(sandbox.program().arg("publish").arg(&copy).arg(edited).run_to_end()).succeeds();
    laptop.refresh().await.unwrap_err();
    until(|| {
        let listed = RunResult::from(sandbox.program().arg("fleet").arg(&copy).run_to_end()).stdout;
        if listed.contains("refused version 2") { Ok(()) } else { Err(listed) }
    });

    let rollout = sandbox.run("rollout run", &["--until-done", "--poll", "100ms"]).succeeds();
    assert!(rollout.stdout.contains("version 2 is released to 100%"), "{rollout:?}");
    lists(&sandbox, &["jobs-2"]);
}

#[test]
fn a_consumer_that_cannot_report_follows_nevertheless_semantics_34() {
    let sandbox = published();
    std::fs::write(sandbox.dataset().join("fleet"), "no folder").unwrap();
    assert_eq!(
        sandbox.run("watch", &["--name", "proxy", "--until", "1", "--json"]).succeeds().json()["version"],
        1
    );
}

#[cfg(feature = "services")]
#[test]
fn a_reader_of_a_mirror_warns_unless_it_reports_to_the_source() {
    use crate::support::service::Service;

    let (east, west) = (published(), Sandbox::new());
    east.run("mirror", &[west.dataset().to_str().unwrap()]).succeeds();
    let mut serve = west.command("serve");
    let unheard = Service::spawn(&west, "unheard", serve.args(["--listen", "127.0.0.1:0"]));
    unheard.logs("set HOLLOWCAST_FLEET");
    unheard.answers("/metrics", "hollowcast_fleet_report_failing{dataset=\"airports\"} 1");
    assert!(west.run("check", &["--read-only"]).stdout.contains("HOLLOWCAST_FLEET"));

    let heard =
        Service::spawn(&west, "heard", serve.env("HOLLOWCAST_FLEET", east.dataset().parent().unwrap()));
    first_listed(&mut east.command("fleet"), 1);
    heard.answers("/metrics", "hollowcast_fleet_report_failing{dataset=\"airports\"} 0");
    assert!(!heard.log().contains("HOLLOWCAST_FLEET"));
}

mod busy {
    use super::*;

    #[test]
    fn a_named_process_is_listed_until_it_is_told_to_end() {
        let sandbox = published();
        let command = |verb| {
            let mut command = sandbox.command(verb);
            command
                .env("HOLLOWCAST_FLEET", sandbox.folder().join("reports"))
                .env("HOLLOWCAST_RING", "canary");
            command
        };
        let mut version = 1;
        for (verb, arguments) in [
            ("watch", ["--name", "watch"]),
            #[cfg(feature = "services")]
            ("serve", ["--listen", "127.0.0.1:0"]),
        ] {
            let running = start(command(verb).args(arguments));
            first_listed(&mut command("fleet"), version);
            // Only the next version proves that the start is complete.
            version += 1;
            sandbox.publish("next.csv", &format!("icao\nX{version}\n"), &[]).succeeds();
            let listed = first_listed(&mut command("fleet"), version);
            let listed = ["name", "host", "ring", "version", "stuck"].map(|field| &listed[field]);
            assert_eq!(json!(listed), json!([verb, "jobs-2", "canary", version, null]));
            assert!(end_by(running, Signal::TERM));
            assert!(
                RunResult::from(command("fleet").run_to_end()).stderr.contains("no consumer has reported")
            );
            sandbox.run(verb, &["--ring", "10%"]).fails(2, &["\"10%\" is invalid"]);
        }
        assert!(!sandbox.dataset().join("fleet").exists());
    }

    #[cfg(feature = "services")]
    #[test]
    fn a_reader_warns_if_its_variable_names_a_place_that_the_controller_does_not_read() {
        use crate::support::service::Service;

        let (east, west) = (published(), Sandbox::new());
        east.publish("next.csv", "icao\nX2\n", &["--plan", "canary:1s,100%"]).succeeds();
        east.run("mirror", &[west.dataset().to_str().unwrap()]).succeeds();
        let _controller =
            Service::spawn(&east, "controller", east.program().args(["rollout", "run"]).arg(east.dataset()));
        for (site, place, warning) in [
            (&east, east.dataset(), "HOLLOWCAST_FLEET names a dataset"),
            (&west, east.dataset(), "HOLLOWCAST_FLEET names a dataset"),
            (&west, west.dataset(), "HOLLOWCAST_FLEET names a dataset"),
            (&east, east.folder().join("typo"), "their controller reads reports in"),
        ] {
            let mut serve = site.command("serve");
            serve.args(["--listen=127.0.0.1:0", "--ring=canary"]).env("HOLLOWCAST_FLEET", place);
            let reader = Service::spawn(site, "reader", &mut serve);
            reader.logs(warning);
            reader.answers("/metrics", "hollowcast_fleet_report_failing{dataset=\"airports\"} 1");
            assert_eq!(reader.terminate(), Some(0));
        }
        let checked =
            west.command("check").arg("--read-only").env("HOLLOWCAST_FLEET", east.dataset()).run_to_end();
        assert_eq!(checked.status.code(), Some(3));
    }
}
