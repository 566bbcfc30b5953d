//! An agent tells an orderly stop of its parent from a crash.

use std::fs;
use std::process::Command;

use rustix::process::{Pid, Signal, kill_process};

use super::{Reader, publish_next, published};
use crate::support::Sandbox;
use crate::support::waiting::until;

/// A parent that passes lines to its agent, but runs those that begin with `!`.
const PARENT: &str = r#"
rm -f lines; mkfifo lines; "$0" "$@" <lines & echo $! >agent; exec 3>lines >/dev/null
while read -r line; do case $line in !*) eval "${line#!}";; *) echo "$line" >&3;; esac; done"#;

fn start(sandbox: &Sandbox) -> Reader {
    let mut parent = Command::new("sh");
    parent.args(["-c", PARENT]).arg(sandbox.program().get_program()).current_dir(sandbox.folder());
    Reader::of_program(
        parent.env("HOLLOWCAST_STATE_DIR", sandbox.state_directory()),
        sandbox,
        "packed no\nname shop",
    )
}

fn signal_agent(sandbox: &Sandbox, signal: Signal) {
    let id = fs::read_to_string(sandbox.folder().join("agent")).unwrap().trim().parse().unwrap();
    kill_process(Pid::from_raw(id).unwrap(), signal).unwrap();
}

/// Lets the parent `end` twice with version 2, and returns the version of its third start.
fn third_start(end: impl Fn(&Sandbox, &mut Reader)) -> u64 {
    let sandbox = published();
    let mut reader = start(&sandbox);
    reader.shows(1);
    publish_next(&sandbox, "Rhein-Main");
    reader.say("refresh");
    for _ in 0..2 {
        reader.shows(2);
        end(&sandbox, &mut reader);
        assert_eq!(reader.line(), "", "the agent ends with its parent");
        reader = start(&sandbox);
    }
    let version = reader.view().version;
    reader.say("leave");
    while !reader.line().is_empty() {}
    version
}

/// Three canaries that exited in turn without `leave` aborted a good rollout, because their reports stayed and fell silent.
#[test]
fn only_a_crash_leaves_the_report_behind_semantics_33() {
    for (end, expected) in [("exit 0", 0), ("kill -TERM $$", 0), ("exit 2", 1), ("kill -KILL $$", 1)] {
        let sandbox = published();
        let reports = || sandbox.run("fleet", &["--json"]).json().as_array().unwrap().len();
        let mut reader = start(&sandbox);
        reader.shows(1);
        until(|| (reports() == 1).then_some(()).ok_or_else(|| "there is no report".to_owned()));
        reader.say(&format!("!{end}"));
        assert_eq!(reader.line(), "", "the agent ends with its parent");
        assert_eq!(reports(), expected, "{end}");
    }
}

#[test]
fn a_status_that_was_collected_already_counts_where_linux_keeps_it_semantics_33() {
    let release = fs::read_to_string("/proc/sys/kernel/osrelease").unwrap();
    let numbers: Vec<u32> = release.split(['.', '-']).map_while(|number| number.parse().ok()).collect();
    let is_kept = numbers >= vec![6, 15];
    for (end, expected) in [("exit 0", if is_kept { 2 } else { 1 }), ("exit 1", 1)] {
        let version = third_start(|sandbox, reader| {
            signal_agent(sandbox, Signal::STOP);
            reader.say(&format!("!{end}"));
            reader.agent.take().unwrap().status();
            signal_agent(sandbox, Signal::CONT);
        });
        assert_eq!(version, expected, "{end}");
    }
}

#[test]
fn a_parent_that_was_told_to_end_with_its_agent_may_be_killed_semantics_33() {
    let version = third_start(|sandbox, reader| {
        let journal = fs::read_dir(sandbox.state_directory().join("consumers"))
            .unwrap()
            .next()
            .unwrap()
            .unwrap()
            .path();
        let before = fs::read(&journal).unwrap();
        signal_agent(sandbox, Signal::TERM);
        until(|| {
            (fs::read(&journal).unwrap() != before)
                .then_some(())
                .ok_or_else(|| "the journal is the same".to_owned())
        });
        reader.say("refresh");
        assert_eq!(reader.line(), "done", "the agent lives on");
        reader.say("!kill -KILL $$");
    });
    assert_eq!(version, 2);
}

mod busy {
    use super::*;

    #[test]
    fn the_exit_status_of_the_parent_tells_whether_it_has_died_semantics_33() {
        for (end, expected) in
            [("exit 0", 2), ("kill -TERM $$", 2), ("exit 143", 2), ("exit 2", 1), ("kill -KILL $$", 1)]
        {
            assert_eq!(third_start(|_, reader| reader.say(&format!("!{end}"))), expected, "{end}");
        }
    }
}
