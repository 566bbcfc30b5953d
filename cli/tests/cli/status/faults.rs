//! Causes one or two faults at once, on a quiet and on a busy dataset. `status` must find each, and its commands must do no harm.
//!
//! `HOLLOWCAST_STATUS_SEEDS=0..58` chooses the seeds. Any 29 in a row begin with each fault once.

use std::ops::Range;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use hollowcast::consumer::PollOptions;
use hollowcast::internal::loader::Chain;
use hollowcast::internal::log::{EntryKind, LogEntry, last_entries};
use rustix::process::Signal;
use tokio::runtime::Runtime;

use super::deployments::leave_report;
use super::*;
use crate::support::airports::SECOND;

/// What a fault is done to. Two faults of one part could undo each other.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Part {
    Mirror,
    Consumer,
    Rings,
    Producer,
    Files,
}

struct Fault {
    name: &'static str,
    parts: &'static [Part],
    /// `status` must have one of these findings.
    kinds: &'static [&'static str],
    cause: fn(&mut World),
}

const fn fault(
    name: &'static str,
    parts: &'static [Part],
    kinds: &'static [&'static str],
    cause: fn(&mut World),
) -> Fault {
    Fault { name, parts, kinds, cause }
}

/// In the order in which they are caused: those that need new versions come before those that prevent them.
const FAULTS: [Fault; 29] = [
    fault("stopped mirror", &[Part::Mirror], &["mirror_stale"], |world| {
        world.mirror_from(&world.sandbox.dataset());
        age_mirror(&world.west.dataset());
    }),
    fault("mirror of another history", &[Part::Mirror], &["mirror_detached"], |world| {
        rename(&world.backup, "Restored", &[]).succeeds();
        world.mirror_from(&world.backup.dataset());
    }),
    fault("mirror of another dataset", &[Part::Mirror], &["mirror_detached"], |world| {
        world.mirror_from(&two_versions().dataset());
    }),
    fault("promoted mirror", &[Part::Mirror], &["mirror_detached"], |world| {
        world.mirror_from(&world.sandbox.dataset());
        world.west.run("mirror", &["--promote"]).succeeds();
    }),
    // It is stale too after a minute.
    fault("damaged mirror", &[Part::Mirror], &["mirror_unreadable", "mirror_stale"], |world| {
        world.mirror_from(&world.sandbox.dataset());
        fs::remove_dir_all(world.west.dataset().join("snapshots")).unwrap();
    }),
    fault("consumer that pins itself", &[Part::Consumer], &["consumer_behind"], |world| {
        let consumer = world.start(hasty(&world.sandbox));
        world.runtime.block_on(consumer.pin(Version(2))).unwrap();
        world.consumers.push(consumer);
    }),
    fault("consumer of a stopped mirror", &[Part::Consumer], &["consumer_behind"], |world| {
        let (source, mirror) = (world.sandbox.dataset(), world.south.dataset());
        world.sandbox.run("mirror", &[mirror.to_str().unwrap()]).succeeds();
        // This process cannot set `HOLLOWCAST_FLEET` for one test.
        std::os::unix::fs::symlink(source.join("fleet"), mirror.join("fleet")).unwrap();
        world.consumers.push(world.start(hasty(&world.south)));
        world.change();
    }),
    // On a busy dataset, the next version is the target before the report of a refusal is read.
    fault("consumer that refuses", &[Part::Consumer], &["consumer_trouble", "consumer_failing"], |world| {
        let is_full = Arc::new(AtomicBool::new(false));
        let seen = Arc::clone(&is_full);
        let picky = hasty(&world.sandbox)
            .accept(move |_, _| if seen.load(Ordering::SeqCst) { Err("no room".into()) } else { Ok(()) });
        world.consumers.push(world.start(picky));
        is_full.store(true, Ordering::SeqCst);
        world.change();
    }),
    fault("killed consumer", &[Part::Consumer], &["consumer_silent"], |world| {
        let consumer = world.start(hasty(&world.sandbox));
        world.awaits_reports(2);
        drop(consumer);
        world.change();
    }),
    fault("two consumers with one successor", &[Part::Consumer], &["consumer_silent"], |world| {
        leave_report(&world.sandbox, "old-a", 3, None);
        leave_report(&world.sandbox, "old-b", 3, None);
        world.change();
        leave_report(&world.sandbox, "new-a", 0, None);
    }),
    fault("replaced consumer with trouble", &[Part::Consumer], &["consumer_silent"], |world| {
        leave_report(&world.sandbox, "old-a", 3, Some("no room"));
        world.change();
        leave_report(&world.sandbox, "new-a", 0, None);
    }),
    fault("replaced consumer of a withdrawn version", &[Part::Consumer], &["consumer_silent"], |world| {
        leave_report(&world.sandbox, "old-a", 3, None);
        world.run("pin", &["1"]);
        world.change();
        world.run("unpin", &["latest"]);
        leave_report(&world.sandbox, "new-a", 0, None);
    }),
    fault("pin", &[Part::Rings], &["pinned"], |world| world.run("pin", &["1"])),
    fault("pinned ring", &[Part::Rings], &["pinned"], |world| world.run("pin", &["1", "--ring=eu"])),
    fault("halted rollout", &[Part::Rings], &["halted"], |world| {
        world.roll_out();
        world.run("rollout halt", &[]);
    }),
    fault("aborted rollouts", &[Part::Rings], &["taken_back"], |world| {
        // Until the third abort, each new version begins another rollout.
        for _ in 0..3 {
            world.roll_out();
            world.run("rollout back", &[]);
        }
    }),
    fault("no controller", &[Part::Rings, Part::Producer], &["no_controller"], |world| {
        world.roll_out();
        world.producer.take().unwrap().terminate();
        // The last assessment of the service would count for 45 s.
        let _ = fs::remove_file(world.sandbox.dataset().join("hints/controller"));
    }),
    fault("held version", &[Part::Rings, Part::Producer], &["held_back"], |world| {
        world.producer.take().unwrap().terminate();
        rename(&world.sandbox, "Held", &["--hold-back"]).succeeds();
    }),
    fault("failing source", &[Part::Producer], &["producer_failing"], |world| {
        fs::remove_file(world.sandbox.folder().join("export.csv")).unwrap();
    }),
    fault("invalid row", &[Part::Producer], &["refused"], |world| world.export("KJFK,Twice,1")),
    fault("broken rule", &[Part::Producer], &["refused"], |world| world.export("EGLL,Wrong,1")),
    fault("killed producer", &[Part::Producer], &["producer_lost"], |world| world.producer = None),
    fault("frozen producer", &[Part::Producer], &["producer_lost"], |world| {
        world.producer.as_ref().unwrap().signal(Signal::STOP);
    }),
    fault("stopped producer", &[Part::Producer], &["too_old"], |world| {
        world.producer.take().unwrap().terminate();
        world.options.push("--max-age=1s".to_owned());
    }),
    fault("night with a renamed column", &[Part::Producer], &["publish_failed"], |world| {
        world.producer.take().unwrap().terminate();
        world.sandbox.publish("night.csv", &SECOND.replace("name", "title"), &[]).fails(3, &[]);
    }),
    fault("two failed nights", &[Part::Producer], &["publish_failed"], |world| {
        world.producer.take().unwrap().terminate();
        for row in ["EGLL,Wrong,1", "KJFK,Twice,1"] {
            world.sandbox.publish("night.csv", &format!("{SECOND}{row}\n"), &[]).fails(3, &[]);
        }
    }),
    fault("job that no longer runs", &[Part::Producer], &["no_recent_success"], |world| {
        world.producer.take().unwrap().terminate();
        world.options.push("--max-success-age=1s".to_owned());
    }),
    fault("lost snapshots", &[Part::Files], &["damaged"], |world| world.lose("snapshots")),
    fault("lost rules", &[Part::Files], &["rules_damaged"], |world| world.lose("rules")),
];

/// A dataset with a stored rule, a producer service and a healthy consumer.
struct World {
    producer: Option<Service>,
    consumers: Vec<Consumer>,
    runtime: Runtime,
    /// The options of `status`.
    options: Vec<String>,
    sandbox: Sandbox,
    /// A copy from before the start of the service.
    backup: Sandbox,
    west: Sandbox,
    south: Sandbox,
}

impl World {
    fn new(is_busy: bool) -> Self {
        let (sandbox, backup) = (two_versions(), Sandbox::new());
        sandbox.run("rules", &["--require=name!=Wrong"]).succeeds();
        copy_dataset(&sandbox.dataset(), &backup.dataset());
        sandbox.file("export.csv", SECOND);
        let command = if is_busy { "cat export.csv && echo \"TICK,Run $$,1\"" } else { "cat export.csv" };
        let mut produce = sandbox.program();
        produce
            .arg("produce")
            .current_dir(sandbox.folder())
            .env("HOLLOWCAST_DATASET", sandbox.dataset())
            .envs([
                ("HOLLOWCAST_HTTP_LISTEN", "127.0.0.1:0"),
                ("HOLLOWCAST_SOURCE_COMMAND", command),
                ("HOLLOWCAST_SOURCE_FORMAT", "csv"),
                ("HOLLOWCAST_SOURCE_EVERY", "300ms"),
                // A new snapshot would repair the loss of the others.
                ("HOLLOWCAST_SNAPSHOT_EVERY", "256"),
            ]);
        let mut world = Self {
            producer: Some(Service::spawn(&sandbox, "produce", &mut produce)),
            consumers: Vec::new(),
            runtime: Runtime::new().unwrap(),
            options: vec!["--json".to_owned()],
            sandbox,
            backup,
            west: Sandbox::new(),
            south: Sandbox::new(),
        };
        world.consumers.push(world.start(consumer(&world.sandbox).host("healthy")));
        world.awaits_reports(1);
        world.change();
        world.change();
        world
    }

    fn run(&self, verb: &str, rest: &[&str]) {
        self.sandbox.run(verb, rest).succeeds();
    }

    fn status(&self) -> RunResult {
        self.sandbox.run("status", &self.options.iter().map(String::as_str).collect::<Vec<_>>())
    }

    fn dataset(&self) -> Dataset {
        Dataset::open(self.sandbox.dataset()).unwrap()
    }

    fn tail(&self) -> LogEntry {
        self.runtime.block_on(Chain::open(&self.dataset())).unwrap().entry().clone()
    }

    fn start(&self, builder: ConsumerBuilder) -> Consumer {
        self.runtime.block_on(Box::pin(builder.start())).unwrap()
    }

    fn awaits_reports(&self, count: usize) {
        until(|| {
            let listed = self.sandbox.run("fleet", &["--json"]).json();
            (listed.as_array().unwrap().len() == count).then_some(()).ok_or_else(|| listed.to_string())
        });
    }

    /// Replaces the source in one step by one with a further row.
    fn export(&self, row: &str) {
        let next = self.sandbox.file("next.csv", format!("{SECOND}{row}\n"));
        fs::rename(next, self.sandbox.folder().join("export.csv")).unwrap();
    }

    /// Changes the source, and waits for a new version.
    fn change(&self) {
        let before = self.tail().latest_version();
        self.export(&format!("EGLL,After {before},1"));
        until(|| {
            let log = || self.producer.as_ref().unwrap().log();
            (self.tail().latest_version() > before).then_some(()).ok_or_else(log)
        });
    }

    fn roll_out(&self) {
        self.run("rollout policy", &["--plan=canary:1h,100%"]);
        self.change();
    }

    fn mirror_from(&mut self, source: &Path) {
        let mut mirror = self.sandbox.program();
        RunResult::from(mirror.arg("mirror").args([source, &self.west.dataset()]).run_to_end()).succeeds();
        self.options.push(format!("--mirror={}", self.west.dataset().display()));
    }

    fn lose(&self, folder: &str) {
        fs::rename(self.sandbox.dataset().join(folder), self.sandbox.folder().join(folder)).unwrap();
    }

    /// Waits until one run of `status` finds all `faults`, and asks for a person. Returns its findings.
    fn finds(&self, faults: &[&Fault]) -> Vec<Value> {
        until(|| {
            let result = self.status();
            let findings = result.json()["findings"].as_array().unwrap().clone();
            let is_found = |fault: &&Fault| {
                findings.iter().any(|finding| fault.kinds.iter().any(|kind| finding["kind"] == *kind))
            };
            if faults.iter().all(is_found) && [7, 9].contains(&result.code) {
                return Ok(findings);
            }
            std::thread::sleep(Duration::from_millis(500));
            Err(format!("{result:?}"))
        })
    }

    /// Runs the command of a finding. It may not steer consumers, delete versions, or disturb a mirror of another source.
    fn does_no_harm(&self, finding: &Value) {
        let markers = || fs::read_dir(self.west.dataset().join("mirror")).map(Iterator::count).ok();
        let (before, markers_before) = (self.tail(), markers());
        if finding["kind"] == "no_controller" {
            let _controller = Service::spawn(&self.sandbox, "controller", &mut shell(&self.sandbox, finding));
            until(|| {
                let status = self.status().stdout;
                status.contains("gate reports").then_some(()).ok_or(status)
            });
        } else {
            let result = RunResult::from(shell(&self.sandbox, finding).run_to_end());
            // A command may meet the damage of the other fault.
            assert!([0, 7].contains(&result.code), "{finding}: {result:?}");
        }
        let entries = self.runtime.block_on(last_entries(&self.dataset(), usize::MAX)).unwrap();
        for entry in entries.iter().filter(|entry| entry.sequence > before.sequence) {
            let is_of_service = entry.writer.starts_with("producer service");
            assert!(is_of_service && entry.kind != EntryKind::Claim, "{finding}: {entry:?}");
        }
        if finding["kind"] == "mirror_detached" {
            assert_eq!(markers(), markers_before, "{finding}");
        }
    }
}

/// A consumer that reports each second.
fn hasty(sandbox: &Sandbox) -> ConsumerBuilder {
    let poll = PollOptions { interval: Duration::from_millis(300), unprompted: Duration::from_secs(1) };
    consumer(sandbox).report_interval(Duration::from_secs(1)).poll(poll)
}

/// Chooses one fault, and mostly a second one of another part.
fn faults_of(seed: usize) -> Vec<&'static Fault> {
    let first = (seed * 8 + 15) % FAULTS.len();
    let fits = |other: &usize| !FAULTS[*other].parts.iter().any(|part| FAULTS[first].parts.contains(part));
    let others: Vec<_> = (0..FAULTS.len()).filter(fits).collect();
    let random = (seed as u64 + 1).wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 33;
    let second = others.get(random as usize % (others.len() + 4));
    let mut chosen: Vec<_> = second.copied().into_iter().chain([first]).collect();
    chosen.sort_unstable();
    chosen.into_iter().map(|at| &FAULTS[at]).collect()
}

fn seeds() -> Range<usize> {
    let Ok(text) = std::env::var("HOLLOWCAST_STATUS_SEEDS") else { return 0..2 };
    let (first, end) = text.split_once("..").expect("a range such as 0..58");
    first.parse().unwrap()..end.parse().unwrap()
}

fn each_fault_is_found(is_busy: bool) {
    for seed in seeds() {
        let faults = faults_of(seed);
        println!("seed {seed}: {:?}", faults.iter().map(|fault| fault.name).collect::<Vec<_>>());
        let mut world = World::new(is_busy);
        assert_eq!(world.status().succeeds().json()["findings"], json!([]));
        let mut findings = Vec::new();
        for (at, fault) in faults.iter().enumerate() {
            (fault.cause)(&mut world);
            findings = world.finds(&faults[..=at]);
        }
        for finding in &findings {
            world.does_no_harm(finding);
        }
    }
}

mod busy {
    use super::*;

    #[test]
    fn idle_weekends_and_replaced_pods_are_no_fault() {
        for seed in seeds().map(|seed| seed as u64) {
            let sandbox = two_versions();
            // Each deployment replaces all pods. The seed chooses their number, and the day of the week.
            for day in 0..4 {
                let last_workday = ((seed * 3 + day) % 7).min(4);
                rename(&sandbox, &format!("Day {last_workday}"), &[]).succeeds();
                for pod in 0..=seed % 3 {
                    leave_report(&sandbox, &format!("pod-{day}-{pod}"), (3 - day) * 7, None);
                }
            }
            let status = finds(&sandbox, &["--max-success-age=1h"], &[], 0);
            assert_eq!(status["consumers"]["silent"], 3 * (seed % 3 + 1), "seed {seed}");
        }
    }

    #[test]
    fn each_fault_of_a_quiet_dataset_is_found() {
        each_fault_is_found(false);
    }

    #[test]
    fn each_fault_of_a_busy_dataset_is_found() {
        each_fault_is_found(true);
    }
}
