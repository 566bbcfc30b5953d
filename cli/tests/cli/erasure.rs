//! The steps of "Erase a person" in `docs/backup.md`, and a search of all unpacked files.

use std::collections::BTreeSet;
use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::path::Path;
use std::process::{ChildStdin, Command, Stdio};
use std::sync::{Arc, Mutex};

use hollowcast::identifiers::ContentHash;
use hollowcast::internal::format::sections::packed::{PackedRows, UnpackedRow, Wanted};
use hollowcast::internal::format::{BlobHeader, BlobReference, SectionDecoder, head_length};
use hollowcast::internal::segment::Segment;

use crate::support::service::Service;
use crate::support::waiting::{Running, WithDeadline, until};
use crate::support::{RunResult, Sandbox};

/// The person's key, and part of the address.
const MARK: &str = "zqxjkvw";
const ZSTD_MAGIC: [u8; 4] = [0x28, 0xb5, 0x2f, 0xfd];

fn has_mark(bytes: &[u8]) -> bool {
    String::from_utf8_lossy(bytes).contains(MARK)
}

fn is_in_zstd_frames(bytes: &[u8]) -> bool {
    (0..bytes.len()).filter(|at| bytes[*at..].starts_with(&ZSTD_MAGIC)).any(|at| {
        let mut plain = Vec::new();
        let _ = zstd::Decoder::new(&bytes[at..]).unwrap().single_frame().read_to_end(&mut plain);
        has_mark(&plain)
    })
}

fn is_in_packed_rows(bytes: &[u8]) -> bool {
    let words: Vec<u64> = bytes.as_chunks().0.iter().map(|word| u64::from_le_bytes(*word)).collect();
    let Ok(segment) = Segment::heap(words, bytes.len() as u64) else { return false };
    let Ok(packed) = PackedRows::open(Arc::new(segment)) else { return false };
    let mut row = UnpackedRow::default();
    (0..packed.len()).any(|slot| {
        packed.unpack(slot, &Wanted::ALL, &mut row).unwrap();
        has_mark(&row.words().iter().flat_map(|word| word.to_le_bytes()).collect::<Vec<_>>())
    })
}

fn is_in_packed_snapshot(bytes: &[u8]) -> bool {
    let Some(head) = head_length(bytes, "").ok().and_then(|length| bytes.get(..length as usize)) else {
        return false;
    };
    let reference =
        BlobReference { name: String::new(), length: bytes.len() as u64, hash: ContentHash::of(head) };
    let Ok(header) = BlobHeader::parse(bytes, &reference) else { return false };
    header.sections().iter().filter(|section| section.unpacked_length.is_some()).any(|section| {
        let mut decoder = SectionDecoder::new(&Arc::from(""), *section, Vec::new()).unwrap();
        decoder.push(&bytes[section.offset as usize..section.end() as usize]).unwrap();
        is_in_packed_rows(&decoder.finish().unwrap())
    })
}

/// Returns the folders below `folder` in which a file has the mark.
fn search(folder: &Path) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for path in fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path()) {
        found.extend(search(&path));
        let Ok(bytes) = fs::read(&path) else { continue };
        let place = folder.display().to_string().replace("/signed/", "/");
        if path.extension().is_some_and(|extension| extension == "seg") && is_in_packed_rows(&bytes) {
            found.insert(format!("{place} (packed)"));
        } else if is_in_packed_snapshot(&bytes) || has_mark(&bytes) || is_in_zstd_frames(&bytes) {
            found.insert(place);
        }
    }
    found
}

/// An agent whose reader accepts each view.
struct Agent {
    _process: Running,
    input: Arc<Mutex<ChildStdin>>,
}

impl Agent {
    fn start(mut program: Command, dataset: &Path) -> Self {
        let mut process =
            program.args(["agent", "--stdio"]).stdin(Stdio::piped()).stdout(Stdio::piped()).start();
        let input = Arc::new(Mutex::new(process.stdin.take().unwrap()));
        let (lines, answers) = (BufReader::new(process.stdout.take().unwrap()).lines(), Arc::clone(&input));
        std::thread::spawn(move || {
            for _ in lines.map_while(Result::ok).filter(|line| line == "end") {
                let _ = writeln!(answers.lock().unwrap(), "ok");
            }
        });
        let agent = Self { _process: process, input };
        agent.say(&format!(
            "hello 1\ndataset {}\npacked no\nname app\nindex mail unique Person email\nstart",
            dataset.display()
        ));
        agent
    }

    fn say(&self, lines: &str) {
        writeln!(self.input.lock().unwrap(), "{lines}").unwrap();
    }
}

/// A dataset of people, and the folders of its mirror and its hosts.
struct Site {
    sandbox: Sandbox,
    /// Packed rows need a disk.
    hosts: tempfile::TempDir,
    keys: Vec<(&'static str, std::path::PathBuf)>,
}

impl Site {
    fn new(options: &[&str]) -> Self {
        fs::create_dir_all(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let hosts = tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap();
        let (sandbox, note) = (Sandbox::new(), "a customer since the shop has opened ".repeat(4));
        let logins = (0..1500).map(|number| format!("user{number}")).chain([MARK.to_owned()]);
        let rows: Vec<_> = logins.map(|login| format!("{login},{login}@example.org,{note}\n")).collect();
        let csv = format!("login,email,note\n{}", rows.concat());
        sandbox
            .publish("people.csv", &csv, &[&["--type=Person", "--key=login"], options].concat())
            .succeeds();
        Self { sandbox, hosts, keys: Vec::new() }
    }

    fn signed(mut self) -> Self {
        let key = self.sandbox.file("owner.pem", hollowcast::internal::signing::key_pair([1; 32]).0);
        self.keys.push(("HOLLOWCAST_SIGNING_KEY", key));
        let trust = self.sandbox.file("trust.toml", self.run("sign", &["--adopt"]).succeeds().stdout);
        self.keys.push(("HOLLOWCAST_TRUST", trust));
        self
    }

    fn run(&self, verb: &str, rest: &[&str]) -> RunResult {
        self.sandbox.command(verb).args(rest).envs(self.keys.clone()).run_to_end().into()
    }

    fn on(&self, host: &str) -> Command {
        let mut program = self.sandbox.program();
        program.env("HOLLOWCAST_STATE_DIR", self.hosts.path().join(host)).envs(self.keys.last().cloned());
        program.env("HOLLOWCAST_PURGE_INTERVAL", "1s");
        program
    }

    fn serve(&self, host: &str, dataset: &Path, options: &[&str]) -> Service {
        let mut serve = self.on(host);
        serve.arg("serve").arg(dataset).arg("--listen=127.0.0.1:0").args(options);
        serve
            .env("HOLLOWCAST_INDEXES_SORTED", "airports/Person/email")
            .env("HOLLOWCAST_REFRESH_POLL_LOG", "300ms");
        Service::spawn(&self.sandbox, host, &mut serve)
    }

    fn wait_until(&self, holds: impl Fn(&BTreeSet<String>) -> bool) {
        let folders = [self.sandbox.dataset(), self.sandbox.state_directory(), self.hosts.path().to_owned()];
        until(|| {
            // A search is expensive.
            std::thread::sleep(std::time::Duration::from_millis(500));
            let found = folders.iter().flat_map(|folder| search(folder)).collect();
            if holds(&found) { Ok(()) } else { Err(format!("the mark is in {found:#?}")) }
        });
    }

    fn finds(&self, places: &[&str]) {
        self.wait_until(|found| {
            places.iter().all(|place| found.iter().any(|folder| folder.ends_with(place)))
        });
    }
}

fn erase(site: &Site) {
    let (dataset, mirror) = (site.sandbox.dataset(), site.hosts.path().join("west/airports"));
    let mut follow = site.on("copier");
    follow.arg("mirror").args([&dataset, &mirror]).args(["--follow", "--poll=200ms"]);
    let _follower = Service::spawn(&site.sandbox, "mirror", &mut follow);
    let readers = [site.serve("plain", &dataset, &[]), site.serve("small", &mirror, &["--packed"])];
    let agent = Agent::start(site.on("agent"), &dataset);
    site.finds(&["plain/segments", "small/segments (packed)", "agent/segments", "west/airports/snapshots"]);
    site.run("set", &[MARK, &format!("note=calls from {MARK}")]).succeeds();
    site.run("set", &["user1", &format!("email={MARK}@example.org"), "--unique=email"]).fails(3, &[MARK]);
    let record = format!("/api/airports/Person/{MARK}");
    let old_record = format!("{record}?version={}", site.sandbox.versions()[0]);
    readers[0].answers("/api/airports", MARK);
    agent.say("refresh");

    site.run("delete", &[MARK]).succeeds();
    agent.say("refresh");
    for reader in &readers {
        reader.answers(&record, "404 Not Found");
        reader.answers(&old_record, "calls from");
    }
    site.finds(&["west/airports/reverse", "west/airports/deltas", "refusals", "state/segments"]);
    site.run("snapshot", &[]).succeeds();
    site.run("retain", &["--keep", "1", "--max-age", "0s"]).succeeds();
    agent.say("refresh");

    site.wait_until(BTreeSet::is_empty);
    for reader in &readers {
        reader.answers(&old_record, "404 Not Found");
        reader.answers("/api/airports/Person?q=email%3Duser7@example.org", "a customer");
        assert!(!reader.get("/api/airports").contains(MARK));
    }
    let late = site.hosts.path().join("late/airports");
    assert!(!site.run("mirror", &[late.to_str().unwrap()]).succeeds().stderr.contains("not copied"));
    for copy in [dataset, mirror, late] {
        RunResult::from(site.on("auditor").arg("verify").arg(&copy).run_to_end()).succeeds();
        RunResult::from(site.on("auditor").arg("history").arg(&copy).arg("user7").run_to_end()).succeeds();
    }
    site.wait_until(BTreeSet::is_empty);
}

#[test]
fn a_refusal_after_the_deletion_is_erased_and_stays_a_finding_semantics_14() {
    let (sandbox, outdated) = (Sandbox::new(), format!("login,credit\nada,1\n{MARK},0\n"));
    sandbox.publish("people.csv", &outdated, &["--type=Person", "--key=login"]).succeeds();
    sandbox.run("delete", &[MARK]).succeeds();
    sandbox.run("snapshot", &[]).succeeds();
    // The second time, no version is left to delete.
    for _ in 0..2 {
        sandbox.publish("people.csv", &outdated, &["--require=credit>0"]).fails(3, &[MARK]);
        sandbox.run("retain", &["--keep=1", "--max-age=0s", "--dry-run"]).succeeds();
        sandbox.run("retain", &["--keep=2", "--max-age=0s"]).succeeds();
        assert!(!search(&sandbox.dataset().join("refusals")).is_empty());
        sandbox.run("retain", &["--keep=1", "--max-age=0s"]).succeeds();
        assert_eq!(search(&sandbox.dataset()), BTreeSet::new());
        let status = sandbox.run("status", &[]).stdout;
        assert!(status.contains("version 3 was refused") && status.contains("were erased"), "{status}");
    }
}

#[test]
fn an_invalid_purge_interval_is_refused() {
    let sandbox = crate::support::airports::two_versions();
    let watched = sandbox.command("watch").env("HOLLOWCAST_PURGE_INTERVAL", "0s").run_to_end();
    RunResult::from(watched).fails(3, &["HOLLOWCAST_PURGE_INTERVAL", "from 1s to 7d"]);
}

mod busy {
    use super::*;

    #[test]
    fn no_file_has_an_erased_person_semantics_14() {
        erase(&Site::new(&["--deltas=rows"]));
    }

    #[test]
    fn no_file_has_an_erased_person_with_signatures_and_patches_semantics_14() {
        erase(&Site::new(&["--deltas=fields"]).signed());
    }

    #[test]
    fn no_file_has_an_erased_person_with_signatures_and_packed_snapshots_semantics_14() {
        erase(&Site::new(&["--packed"]).signed());
    }
}
