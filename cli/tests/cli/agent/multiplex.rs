//! Several conversations with one child.

use std::io::BufReader;
use std::process::Stdio;

use super::{Reader, publish_next, published};
use crate::support::Sandbox;
use crate::support::waiting::WithDeadline;

struct Readers {
    all: Reader,
    url: String,
    /// The lines that were read while another conversation was awaited.
    early: Vec<(u64, String)>,
}

impl Readers {
    fn of(sandbox: &Sandbox) -> Self {
        let mut agent =
            sandbox.program().args(["agent", "--stdio"]).stdin(Stdio::piped()).stdout(Stdio::piped()).start();
        let (input, output) = (agent.stdout.take().unwrap(), agent.stdin.take().unwrap());
        let mut all =
            Reader { input: BufReader::new(Box::new(input)), output: Box::new(output), agent: Some(agent) };
        all.say("ping\nmultiplex 1");
        assert_eq!([all.line(), all.line()], ["pong", "multiplexed"]);
        Self { all, url: sandbox.dataset().display().to_string(), early: Vec::new() }
    }

    fn say(&mut self, number: u64, lines: &str) {
        lines.lines().for_each(|line| self.all.say(&format!("{number} {line}")));
    }

    fn start(&mut self, number: u64, options: &str) {
        self.say(
            number,
            &format!("hello 1\ndataset {}\npoll 3600000\npacked no\n{options}\nstart", self.url),
        );
    }

    /// Skips the lines of a conversation up to one that begins with `verb`, and returns the rest of it.
    #[track_caller]
    fn next(&mut self, number: u64, verb: &str) -> String {
        loop {
            while let Some(at) = self.early.iter().position(|(of, _)| *of == number) {
                let (_, line) = self.early.remove(at);
                if let Some(rest) = line.strip_prefix(verb) {
                    return rest.trim().to_owned();
                }
                assert!(
                    !["close", "error", "view"].iter().any(|other| line.starts_with(other)),
                    "{number} {line}"
                );
            }
            let line = self.all.any_line();
            let (of, line) = line.split_once(' ').expect("a line with a number");
            self.early.push((of.parse().unwrap(), line.to_owned()));
        }
    }

    #[track_caller]
    fn view(&mut self, number: u64) -> u64 {
        let first = self.next(number, "view");
        self.next(number, "end");
        first.split(' ').next().unwrap().parse().unwrap()
    }

    #[track_caller]
    fn shows(&mut self, number: u64, version: u64) {
        assert_eq!(self.view(number), version);
        self.say(number, "ok");
        self.next(number, "done");
    }
}

#[test]
fn no_conversation_waits_for_another_one() {
    let sandbox = published();
    let mut readers = Readers::of(&sandbox);
    // One has not finished its hello, one waits for a dataset, and one does not answer its view.
    readers.say(1, "ping\nhello 1");
    readers.start(2, &format!("dataset {}", sandbox.folder().join("data/later").display()));
    readers.start(3, "");
    assert!(readers.next(2, "failure").starts_with("not-found"));
    assert_eq!(readers.view(3), 1);
    (4..24).for_each(|number| readers.start(number, ""));
    (4..24).for_each(|number| readers.shows(number, 1));
    for number in 1..=4 {
        readers.say(number, "ping");
        readers.next(number, "pong");
    }
    publish_next(&sandbox, "Rhein-Main");
    readers.say(23, "refresh");
    readers.shows(23, 2);
    readers.say(3, "ok");
    readers.next(3, "done");
    readers.all.die();
}

#[test]
fn a_conversation_ends_alone_and_its_number_is_not_used_again() {
    let sandbox = published();
    let mut readers = Readers::of(&sandbox);
    for (number, farewell) in [(1, "leave"), (2, "detach"), (3, "close")] {
        readers.start(number, "name shop");
        readers.shows(number, 1);
        // More lines than any queue holds.
        readers.say(number, &format!("{farewell}\n{}", "ping\n".repeat(1000)));
        readers.next(number, "close");
    }
    readers.start(7, "needs teleport");
    assert!(readers.next(7, "error").contains("teleport"));
    readers.next(7, "close");
    readers.all.say("3 ping\n5 ping\n7 ping\nping\n8\n-1 ping");
    readers.start(9, "");
    readers.shows(9, 1);
    assert_eq!(readers.early, []);
}

#[test]
fn a_death_during_a_load_counts_against_no_other_conversation_semantics_33() {
    let sandbox = published();
    let mut readers = Readers::of(&sandbox);
    let names = [(1, "name before"), (2, "name loading"), (3, "name after")];
    for (number, name) in names {
        readers.start(number, name);
        readers.shows(number, 1);
    }
    publish_next(&sandbox, "Rhein-Main");
    names.iter().for_each(|(number, _)| readers.say(*number, "refresh"));
    for expected in [2, 2, 1] {
        readers.shows(1, 2);
        readers.shows(3, 2);
        assert_eq!(readers.view(2), expected);
        readers.all.die();
        readers = Readers::of(&sandbox);
        names.iter().for_each(|(number, name)| readers.start(*number, name));
    }
}

#[test]
fn close_is_a_death_but_detach_is_none_semantics_33() {
    for (farewell, expected) in [("close", 1), ("detach", 2), ("ending close", 2)] {
        let sandbox = published();
        let mut readers = Readers::of(&sandbox);
        readers.start(1, "name shop");
        readers.shows(1, 1);
        publish_next(&sandbox, "Rhein-Main");
        readers.say(1, "refresh");
        for number in 1..=2 {
            readers.shows(number, 2);
            for line in farewell.split(' ') {
                readers.say(number, line);
            }
            readers.next(number, "close");
            readers.start(number + 1, "name shop");
        }
        assert_eq!(readers.view(3), expected, "{farewell}");
    }
}
