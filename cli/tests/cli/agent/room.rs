//! A reader whose old versions fill the state directory.
//!
//! A limit stands for the disk. It counts only files that have a name, so this reader locks what a real one maps.

use std::fs::File;

use super::Reader;
use crate::support::Sandbox;

/// Five times the size of a version.
const LIMIT: &str = "7500kB";

struct Hoarder {
    sandbox: Sandbox,
    reader: Reader,
    /// The files of each view, the current one last.
    views: Vec<Vec<File>>,
    version: u64,
    /// Whether the program still uses all old versions.
    is_using: bool,
    releases: u32,
}

/// Publishes a version that replaces all records.
fn publish(sandbox: &Sandbox, version: u64) {
    let text = format!("{version:07}").repeat(100);
    let rows: String = (0..2000).map(|id| format!("{id},v{text}{id}\n")).collect();
    let state = sandbox.folder().join("publisher").display().to_string();
    let options = ["--type", "Item", "--key", "id", "--state-dir", &state];
    sandbox.publish("in.csv", &format!("id,text\n{rows}"), &options).succeeds();
}

impl Hoarder {
    fn start(options: &str) -> Self {
        let sandbox = Sandbox::new();
        publish(&sandbox, 1);
        let reader = Reader::of_program(
            sandbox.program().env("HOLLOWCAST_STATE_LIMIT", LIMIT),
            &sandbox,
            &format!("packed no\n{options}"),
        );
        let mut hoarder =
            Self { sandbox, reader, views: Vec::new(), version: 0, is_using: false, releases: 0 };
        hoarder.finish().unwrap();
        hoarder
    }

    /// Closing a file would not end its lock while another test is starting a child, which has a copy of the
    /// descriptor.
    fn let_go(&mut self) {
        self.views.drain(..self.views.len() - 1).flatten().for_each(|file| file.unlock().unwrap());
    }

    /// Talks until a request has its result. Returns the failures on the way.
    fn finish(&mut self) -> Result<(), Vec<String>> {
        let mut failures = Vec::new();
        loop {
            let line = self.reader.any_line();
            match line.split(' ').next().unwrap() {
                "view" => {
                    let view = self.reader.view_from(&line);
                    let open = |name| File::open(self.sandbox.state_directory().join(name)).unwrap();
                    self.views.push(
                        view.files.iter().map(open).inspect(|file| file.lock_shared().unwrap()).collect(),
                    );
                    self.version = view.version;
                    self.reader.say("ok");
                }
                "release" => {
                    self.releases += 1;
                    if !self.is_using {
                        self.let_go();
                    }
                    self.reader.say("released");
                }
                "failure" => failures.push(line),
                "done" if failures.is_empty() => return Ok(()),
                "done" | "error" | "" => return Err(failures),
                _ => (),
            }
        }
    }

    fn refresh(&mut self) -> Result<(), Vec<String>> {
        self.reader.say("refresh");
        self.finish()
    }

    /// Follows new versions up to the first failure, and returns it.
    fn fill(&mut self) -> String {
        let failures = (2..12).find_map(|version| {
            publish(&self.sandbox, version);
            self.refresh().err()
        });
        failures.expect("ten versions do not fit").remove(0)
    }
}

mod busy {
    use super::*;

    #[test]
    fn a_reader_is_asked_to_release_before_a_refresh_fails_semantics_24() {
        let mut hoarder = Hoarder::start("name shop");
        for version in 2..=14 {
            publish(&hoarder.sandbox, version);
            assert_eq!((hoarder.refresh(), hoarder.version), (Ok(()), version));
        }
        assert!((2..13).contains(&hoarder.releases), "{} releases", hoarder.releases);
        assert!(!hoarder.sandbox.run("fleet", &[]).stdout.contains("trouble"));
    }

    #[test]
    fn a_reader_that_needed_its_old_versions_is_asked_again() {
        let mut hoarder = Hoarder::start("");
        hoarder.is_using = true;
        let (failure, behind) = (hoarder.fill(), hoarder.version);
        assert!(failure.contains("mappings%20of%20old%20versions"), "{failure}");
        for _ in 0..3 {
            hoarder.refresh().unwrap_err();
        }
        hoarder.is_using = false;
        assert_eq!((hoarder.refresh(), hoarder.version), (Ok(()), behind + 1));
    }
}
