//! Consumers that end without deleting their reports, and their successors.

use hollowcast::fleet::Fleet;
use tokio::runtime::Runtime;

use super::*;

/// Runs a consumer until it has reported, and kills it. Its report is then `hours` old.
pub(super) fn leave_report(sandbox: &Sandbox, host: &str, hours: u64, problem: Option<&str>) {
    let runtime = Runtime::new().unwrap();
    let pod = runtime.block_on(Box::pin(consumer(sandbox).name("checkout").host(host).start())).unwrap();
    problem.into_iter().for_each(|problem| pod.report_problem(problem));
    let mut fleet = Fleet::open(&Dataset::open(sandbox.dataset()).unwrap()).unwrap();
    until(|| {
        let members = runtime.block_on(fleet.members()).unwrap();
        let mut own = members.iter().map(|member| &member.report).filter(|report| report.host == host);
        let has_reported =
            own.any(|report| !report.version.is_none() && report.trouble.is_some() == problem.is_some());
        has_reported.then_some(()).ok_or_else(|| format!("{members:?}"))
    });
    drop((pod, runtime));
    for file in fs::read_dir(sandbox.dataset().join("fleet")).unwrap() {
        let path = file.unwrap().path();
        if fs::read(&path).is_ok_and(|bytes| String::from_utf8_lossy(&bytes).contains(host)) {
            let then = SystemTime::now() - Duration::from_secs(hours * 3600);
            fs::File::open(path).unwrap().set_modified(then).unwrap();
        }
    }
}

#[test]
fn replaced_consumers_are_a_note_once_each_has_a_successor() {
    let sandbox = two_versions();
    // A pin that ended before their start has not withdrawn their version.
    sandbox.run("pin", &["1"]).succeeds();
    sandbox.run("unpin", &["latest"]).succeeds();
    leave_report(&sandbox, "old-a", 3, None);
    leave_report(&sandbox, "old-b", 3, None);
    rename(&sandbox, "Third", &[]).succeeds();
    leave_report(&sandbox, "new-a", 0, None);
    finds(&sandbox, &[], &["consumer_silent"], 9);
    leave_report(&sandbox, "new-b", 0, None);
    assert_eq!(is_healthy(&sandbox)["notes"][0]["kind"], "consumer_replaced");
    let readers = sandbox.run("schema", &["--readers"]).succeeds().stdout;
    assert!(readers.contains("do not count: checkout on old-a, checkout on old-b"), "{readers}");
}

#[test]
fn a_replaced_consumer_with_trouble_stays_a_finding() {
    let sandbox = two_versions();
    leave_report(&sandbox, "old-a", 3, Some("no room"));
    rename(&sandbox, "Third", &[]).succeeds();
    leave_report(&sandbox, "new-a", 0, None);
    finds(&sandbox, &[], &["consumer_silent"], 9);
}

#[test]
fn silence_on_a_withdrawn_version_stays_a_finding_after_the_correction() {
    for (verb, rest, status) in [("pin", &["2"][..], 0), ("rollout back", &[], 13)] {
        let sandbox = two_versions();
        rename(&sandbox, "Bad", &["--plan=100%:1h"]).succeeds();
        leave_report(&sandbox, "old-a", 3, None);
        sandbox.run(verb, rest).succeeds();
        assert_eq!(rename(&sandbox, "Good", &[]).code, status);
        sandbox.run("unpin", &["latest", "--now"]).succeeds();
        leave_report(&sandbox, "new-a", 0, None);
        finds(&sandbox, &[], &["consumer_silent"], 9);
    }
}
