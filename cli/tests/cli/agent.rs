//! The conversation with `hollowcast agent`. The readers in `bindings` test what its views say.

mod cells;
mod damage;
#[cfg(target_os = "linux")]
mod ends;
mod fields;
#[cfg(feature = "services")]
mod metrics;
mod multiplex;
#[cfg(target_os = "linux")]
mod packed;
mod references;
mod room;
mod socket;

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::os::unix::net::UnixStream;
use std::process::{Command, Stdio};

use rustix::process::{Pid, Signal, kill_process};

use crate::positions::publish_at;
use crate::support::waiting::{PATIENCE, Running, WithDeadline, until};
use crate::support::{RunResult, Sandbox};

/// The reader's side of a conversation.
pub(crate) struct Reader {
    input: BufReader<Box<dyn Read>>,
    output: Box<dyn Write>,
    agent: Option<Running>,
}

/// The first line of a view, and the files that it names.
#[derive(Debug)]
struct View {
    version: u64,
    content: String,
    history: String,
    files: Vec<String>,
    lines: Vec<String>,
}

impl Reader {
    fn of_child(sandbox: &Sandbox, options: &str) -> Self {
        Self::of_program(&mut sandbox.program(), sandbox, &format!("packed no\n{options}"))
    }

    pub(crate) fn of_program(program: &mut Command, sandbox: &Sandbox, options: &str) -> Self {
        let mut agent =
            program.args(["agent", "--stdio"]).stdin(Stdio::piped()).stdout(Stdio::piped()).start();
        let (input, output) = (agent.stdout.take().unwrap(), agent.stdin.take().unwrap());
        let reader =
            Self { input: BufReader::new(Box::new(input)), output: Box::new(output), agent: Some(agent) };
        reader.started(&sandbox.dataset().display().to_string(), options)
    }

    fn of_socket(sandbox: &Sandbox, url: &str) -> Self {
        let stream = UnixStream::connect(sandbox.state_directory().join("agent.sock")).unwrap();
        stream.set_read_timeout(Some(PATIENCE)).unwrap();
        let input = BufReader::new(Box::new(stream.try_clone().unwrap()) as _);
        Self { input, output: Box::new(stream), agent: None }.started(url, "packed no")
    }

    /// Only requests cause refreshes, so that the order of the lines is known.
    fn started(mut self, url: &str, options: &str) -> Self {
        self.say(&format!("hello 1\ndataset {url}\npoll 3600000\nlater option\n{options}\nstart"));
        self
    }

    fn say(&mut self, lines: &str) {
        writeln!(self.output, "{lines}").unwrap();
    }

    /// Returns the next line; an empty one at the end.
    fn any_line(&mut self) -> String {
        self.input.by_ref().lines().next().map_or_default(Result::unwrap)
    }

    /// Returns the next line that is not about the status.
    pub(crate) fn line(&mut self) -> String {
        let mut lines = self.input.by_ref().lines().map(Result::unwrap);
        let is_status =
            |line: &String| ["status ", "refreshed", "failure "].iter().any(|verb| line.starts_with(verb));
        lines.find(|line| !is_status(line)).unwrap_or_default()
    }

    #[track_caller]
    fn view(&mut self) -> View {
        let first = self.line();
        self.view_from(&first)
    }

    #[track_caller]
    fn view_from(&mut self, first: &str) -> View {
        let ["view", version, _, content, history] = first.split(' ').collect::<Vec<_>>()[..] else {
            panic!("expected a view, found {first:?}");
        };
        let lines: Vec<_> = std::iter::repeat_with(|| self.line())
            .take_while(|line| line != "end" && !line.is_empty())
            .collect();
        let files =
            lines.iter().filter_map(|line| Some(line.strip_prefix("file ")?.split(' ').next()?.to_owned()));
        let (content, history) = (content.to_owned(), history.to_owned());
        View { version: version.parse().unwrap(), content, history, files: files.collect(), lines }
    }

    /// Accepts a view, with which a request ends.
    #[track_caller]
    fn shows(&mut self, version: u64) -> View {
        let view = self.view();
        assert_eq!(view.version, version);
        self.say("ok");
        assert_eq!(self.line(), "done");
        view
    }

    /// Ends without `leave`.
    fn die(self) {
        let Self { output, agent, .. } = self;
        drop(output);
        assert!(agent.unwrap().status().success());
    }
}

fn published() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox
        .publish("1.csv", "icao,name\nEDDF,Frankfurt\nLFPG,Paris\n", &["--type", "Airport", "--key", "icao"])
        .succeeds();
    sandbox
}

fn publish_next(sandbox: &Sandbox, name: &str) {
    sandbox.publish("next.csv", &format!("icao,name\nEDDF,{name}\nLFPG,Paris\n"), &[]).succeeds();
}

#[test]
fn a_wait_for_a_position_delays_no_other_request() {
    let sandbox = Sandbox::new();
    publish_at(&sandbox, "old", &["postgres.position=7:1:0/F"]);
    let mut reader = Reader::of_child(&sandbox, "");
    reader.shows(1);
    reader.say("await 1 0/10 60000\nrefresh");
    assert_eq!(reader.line(), "done");
    for (line, result) in [
        ("await 2 0/F 0", "awaited 2 done"),
        ("await 3 0/10 1", "awaited 3 error unavailable "),
        ("await 4 soon 60000", "awaited 4 error invalid "),
        ("await 5", "awaited 5 error invalid "),
    ] {
        reader.say(line);
        assert!(reader.line().starts_with(result), "{line}");
    }
    publish_at(&sandbox, "new", &["postgres.position=7:1:0/10"]);
    assert_eq!(reader.view().version, 2);
    reader.say("ok");
    assert_eq!(reader.line(), "awaited 1 done");
}

#[test]
fn a_refused_version_is_reported_and_not_offered_again() {
    let sandbox = published();
    let mut reader = Reader::of_child(&sandbox, "name shop");
    reader.shows(1);
    publish_next(&sandbox, "Rhein-Main");
    reader.say("refresh");
    assert_eq!(reader.view().version, 2);
    reader.say("refuse too%20long");
    for _ in 0..2 {
        let line = reader.line();
        assert!(line.starts_with("error invalid ") && line.contains("version%202:%20too%20long"), "{line}");
        reader.say("refresh");
    }
    until(|| {
        let fleet = sandbox.run("fleet", &[]).stdout;
        fleet.contains("too long").then_some(()).ok_or(fleet)
    });
}

/// A complaint waited among the requests, so the reader's farewell overtook it, and deleted the report.
#[test]
fn a_complaint_right_before_the_end_is_reported_semantics_34() {
    for farewell in ["leave", "ending\nleave"] {
        let sandbox = published();
        let mut reader = Reader::of_child(&sandbox, "name shop");
        reader.shows(1);
        publish_next(&sandbox, "Rhein-Main");
        reader.say("refresh");
        assert_eq!(reader.view().version, 2);
        reader.say(&format!("ok\nproblem 2 too%20dear\n{farewell}"));
        while !reader.line().is_empty() {}
        let fleet = sandbox.run("fleet", &[]).stdout;
        assert!(fleet.contains("too dear"), "{farewell}: {fleet}");
    }
}

#[test]
fn a_pin_returns_to_a_known_version_and_survives_the_agent() {
    let sandbox = published();
    let mut reader = Reader::of_child(&sandbox, "");
    let first = reader.shows(1);
    publish_next(&sandbox, "Rhein-Main");
    reader.say("refresh");
    let second = reader.shows(2);
    reader.say("pin 1");
    let pinned = reader.shows(1);
    assert_eq!([&first.history, &second.history, &pinned.history], ["new", "new", "known"]);
    assert!(pinned.content == first.content && second.content != first.content);
    drop(reader);

    // The host has recorded version 2.
    let mut reader = Reader::of_child(&sandbox, &format!("have {}\npinned 1", first.content));
    assert_eq!(reader.shows(1).content, first.content);
    reader.say("unpin");
    reader.shows(2);
}

#[test]
fn a_reader_that_has_a_version_is_not_offered_an_older_recorded_one() {
    let sandbox = published();
    let mut other = Reader::of_child(&sandbox, "");
    other.shows(1);
    drop(other);
    publish_next(&sandbox, "Rhein-Main");
    Reader::of_child(&sandbox, "have version-2").shows(2);
}

#[test]
fn files_that_a_reader_misses_are_written_again() {
    let sandbox = published();
    let mut reader = Reader::of_child(&sandbox, "index by_name hash Airport name");
    reader.shows(1);
    publish_next(&sandbox, "Rhein-Main");
    reader.say("refresh");
    reader.shows(2);
    publish_next(&sandbox, "Fraport");
    let are_there = |view: &View| view.files.iter().all(|file| sandbox.state_directory().join(file).exists());

    reader.say("refresh");
    assert!(are_there(&reader.view()));
    fs::remove_dir_all(sandbox.state_directory().join("segments")).unwrap();
    reader.say("failed no%20such%20file");
    assert!(
        reader.line().starts_with("error unavailable the%20client%20library%20cannot%20map%20version%203")
    );
    reader.say("refresh");
    let view = reader.view();
    assert!(view.version == 3 && view.files.len() > 3 && are_there(&view), "{view:?}");
}

#[test]
fn only_deaths_of_the_reader_make_it_avoid_a_version_semantics_33() {
    let sandbox = published();
    let options = "name shop\nprogram build-7";
    let mut reader = Reader::of_child(&sandbox, options);
    reader.shows(1);
    publish_next(&sandbox, "Rhein-Main");
    reader.say("refresh");
    let second = reader.shows(2);
    for _ in 0..3 {
        // Kills the agent.
        drop(reader.agent.take());
        reader = Reader::of_child(&sandbox, &format!("{options}\nhave {}", second.content));
        reader.shows(2);
    }
    reader.die();
    reader = Reader::of_child(&sandbox, options);
    reader.shows(2);
    reader.die();
    reader = Reader::of_child(&sandbox, options);
    reader.shows(1);
    reader.die();

    let mut mended = Reader::of_child(&sandbox, "name shop\nprogram build-8");
    mended.shows(2);
    mended.say("leave");
    assert_eq!(mended.line(), "");
}

#[test]
fn an_agent_that_is_killed_twice_during_a_load_stays_at_the_version_of_its_reader_semantics_33() {
    let sandbox = published();
    let mut reader = Reader::of_child(&sandbox, "name shop");
    let options = format!("name shop\nhave {}", reader.shows(1).content);
    publish_next(&sandbox, "Rhein-Main");
    reader.say("refresh");
    for _ in 0..2 {
        // A start can end before the next view, if the machine is slow.
        let line = Some(reader.line()).filter(|line| line != "done").unwrap_or_else(|| reader.line());
        assert!(line.starts_with("view 2 "), "{line}");
        // Kills the agent while it waits for the answer.
        drop(reader.agent.take());
        reader = Reader::of_child(&sandbox, &options);
        assert_eq!(reader.view().version, 1);
        reader.say("ok");
    }
    assert_eq!(reader.line(), "done");
    reader.say("refresh");
    assert!(reader.line().contains("avoids%20version%202"));
    until(|| {
        let fleet = sandbox.run("fleet", &[]).stdout;
        fleet
            .contains("trouble  died of version 2: the process died twice while loading")
            .then_some(())
            .ok_or(fleet)
    });
}

#[test]
fn a_socket_offers_only_the_listed_datasets() {
    let sandbox = published();
    let check = || RunResult::from(sandbox.program().args(["agent", "--check"]).run_to_end());
    check().fails(1, &["no agent listens on"]);
    let mut agent = sandbox.command("agent").stderr(Stdio::null()).start();
    until(|| Some(check()).filter(|result| result.code == 0).ok_or_else(|| "no agent listens".to_owned()));
    sandbox.run("agent", &[]).fails(2, &["another agent listens on"]);

    let mut reader = Reader::of_socket(&sandbox, &format!("{}/", sandbox.dataset().display()));
    reader.shows(1);
    let refusal = Reader::of_socket(&sandbox, &sandbox.folder().display().to_string()).line();
    assert!(refusal.starts_with("error invalid the%20agent%20does%20not%20offer"), "{refusal}");

    kill_process(Pid::from_child(&agent), Signal::TERM).unwrap();
    assert!(agent.status().success());
    assert_eq!(reader.line(), "");
}

#[test]
fn only_a_reader_that_asks_for_a_part_gets_one() {
    let sandbox = Sandbox::new();
    let rows: String = (0..100).map(|id| format!("{id}\n")).collect();
    let options = ["--type", "Item", "--key", "id", "--parts", "2"];
    sandbox.publish("1.csv", &format!("id\n{rows}"), &options).succeeds();
    // The readers share a name and a state directory, in which each start records its state.
    let shown = |options: &str| {
        let view = Reader::of_child(&sandbox, &format!("name shop\n{options}")).shows(1);
        let after = |verb| view.lines.iter().find_map(|line| line.strip_prefix(verb)).map(str::to_owned);
        let records: u32 = after("table Item Item ").unwrap().split(' ').next().unwrap().parse().unwrap();
        (records, after("needs ").zip(after("range ")))
    };
    let mut records = 0;
    for part in ["0 2", "1 2"] {
        let (count, marks) = shown(&format!("needs partial-types\nrange {part} Item"));
        assert_eq!(marks, Some(("partial-types".to_owned(), part.to_owned())));
        assert_eq!(shown(""), (100, None));
        records += count;
    }
    assert_eq!(records, 100);

    for (options, reason) in [
        ("range 0 2 Item", "needs%20partial-types"),
        ("needs partial-types\nrange 0 2", "at%20least%20one%20type"),
        ("needs partial-types\nrange -1 2 Item", "from%200"),
        ("needs partial-types\nrange 0 3 Item", "number%20of%20partitions"),
    ] {
        let refusal = Reader::of_child(&sandbox, options).line();
        assert!(refusal.starts_with("error invalid ") && refusal.contains(reason), "{refusal}");
    }
}

#[test]
fn a_table_has_the_same_fingerprint_exactly_if_it_has_the_same_records() {
    let sandbox = Sandbox::new();
    let fingerprints = [(1, "tea"), (2, "milk"), (3, "tea")].map(|(version, name)| {
        sandbox
            .publish("1.csv", &format!("id,name\n1,{name}\n"), &["--type", "Item", "--key", "id"])
            .succeeds();
        let view = Reader::of_child(&sandbox, &format!("pinned {version}")).shows(version);
        let next = view.lines.iter().skip_while(|line| !line.starts_with("table Item ")).nth(1).unwrap();
        next.strip_prefix("fingerprint ").unwrap().to_owned()
    });
    assert!(fingerprints.iter().all(|hash| hash.len() == 32 && u128::from_str_radix(hash, 16).is_ok()));
    assert_eq!(fingerprints[0], fingerprints[2]);
    assert_ne!(fingerprints[0], fingerprints[1]);
}

impl View {
    /// Returns the bytes from the place in word 1 of the first line with this verb to the end of its file.
    fn bytes_of(&self, verb: &str, sandbox: &Sandbox) -> Vec<u8> {
        let line = self.lines.iter().find_map(|line| line.strip_prefix(verb)).unwrap();
        let (file, offset) = line.split_whitespace().next().unwrap().split_once('@').unwrap();
        let file = sandbox.state_directory().join(&self.files[file.parse::<usize>().unwrap()]);
        fs::read(file).unwrap().split_off(offset.parse().unwrap())
    }
}

#[test]
fn a_reader_that_needs_more_is_told_so() {
    let sandbox = published();
    let refusal = Reader::of_child(&sandbox, "needs teleport").line();
    assert!(refusal.starts_with("error invalid ") && refusal.contains("`teleport`"), "{refusal}");
}

#[test]
fn a_reader_that_ends_during_its_start_leaves_no_report() {
    let sandbox = crate::support::airports::two_versions();
    fs::remove_dir_all(sandbox.dataset().join("snapshots")).unwrap();
    fs::remove_dir_all(sandbox.state_directory()).unwrap();
    let lists = |count: usize| {
        until(|| {
            let listed = sandbox.run("fleet", &["--json"]).json();
            (listed.as_array().unwrap().len() == count).then_some(()).ok_or_else(|| listed.to_string())
        });
    };
    for line in ["leave", "ending"] {
        let mut reader = Reader::of_child(&sandbox, "name shop");
        lists(1);
        reader.say(line);
        lists(0);
    }
}

mod busy {
    use super::*;

    #[test]
    fn intervals_addresses_and_folded_texts_have_the_documented_bytes() {
        let sandbox = Sandbox::new();
        let routes = "net,name\n10.0.0.0/8,Σa\n10.1.0.0/16,Σa\n11.0.0.0/8,Σa\n";
        sandbox
            .publish("1.csv", routes, &["--type", "Route", "--key", "net", "--column", "net=network"])
            .succeeds();
        let shown = |options: &str, field: &str, key: &[u8]| {
            let view = Reader::of_child(&sandbox, options).shows(1);
            assert!(view.lines.iter().any(|line| line == field), "{view:?}");
            let group = view.bytes_of("run ", &sandbox);
            assert_eq!(&group[2..][..group[0].into()], key, "{options}");
            view
        };
        shown("index a sorted Route net", "on net Text network", b"\x03\x0a\0\0\0\x68");

        let view = shown(
            "needs intervals\nindex a interval Route net",
            "on net Text ip",
            b"\x03\x0a\0\0\0\xfc\xf5\0\0\0\x05",
        );
        let links = [0_u32, 0, 1, 1, 0, 0].map(u32::to_le_bytes);
        assert_eq!(view.bytes_of("links ", &sandbox), links.as_flattened());

        let caseless = |index: &str| format!("needs ignore-case\nindex a {index} Route name\nignore-case a");
        shown(&caseless("interval"), "on name Text - folded", b"\xcf\x83a\0\0\x30\x7c\x9e\0\x05");
        let pairs =
            shown(&caseless("hash"), "on name Text - folded", "σa".as_bytes()).bytes_of("folding ", &sandbox);
        assert!(pairs.starts_with(b"A\0\0\0a\0\0\0B\0\0\0b\0\0\0"));
        assert!(pairs.chunks(8).any(|pair| pair == b"\x2a\x21\0\0k\0\0\0"), "the Kelvin sign");

        let refusal = Reader::of_child(&sandbox, "index a interval Route net:exclusive").line();
        assert!(refusal.starts_with("error invalid") && refusal.contains("exclude"), "{refusal}");
    }
}
