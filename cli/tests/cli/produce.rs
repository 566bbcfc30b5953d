//! The producer service, with releases of real airports. `cli/airports/README.md` has their counts.

#![cfg(target_os = "linux")]

use std::fs;
use std::process::Command;

use hollowcast::internal::loader::Chain;
use hollowcast::producer::{Memory, Producer};
use hollowcast::{Dataset, Schema};

use crate::support::nobody::{allow, as_nobody};
use crate::support::service::Service;
use crate::support::waiting::{WithDeadline, until};
use crate::support::{RunResult, Sandbox, hollowcast};

fn release(number: u32) -> Vec<u8> {
    let path = format!("{}/airports/0{number}.csv.zst", env!("CARGO_MANIFEST_DIR"));
    zstd::decode_all(fs::File::open(path).unwrap()).unwrap()
}

/// Starts a producer service with its own log and a free port.
fn start(sandbox: &Sandbox, name: &str, source: &str) -> Service {
    Service::spawn(sandbox, name, &mut produce(sandbox, name, source))
}

fn produce(sandbox: &Sandbox, name: &str, source: &str) -> Command {
    let configuration = sandbox.file(&format!("{name}.toml"), configuration(sandbox, source));
    let mut command = hollowcast();
    command.args(["produce", "--config"]).arg(configuration);
    command.env("HOLLOWCAST_STATE_DIR", sandbox.state_directory()).env_remove("RUST_LOG");
    command
}

/// The time for a shutdown is so long that a service fails its test if it waits for that time.
fn configuration(sandbox: &Sandbox, source: &str) -> String {
    let dataset = sandbox.dataset().display().to_string();
    format!(
        "dataset = {dataset:?}\nshutdown_timeout = '1h'\n[http]\nlisten = '127.0.0.1:0'\n[source]\n{source}\n"
    )
}

/// The setting for the file `airports.csv`.
fn airports(sandbox: &Sandbox) -> String {
    let file = sandbox.folder().join("airports.csv").display().to_string();
    format!("files = [{file:?}]\ntype = 'Airport'\nkey = ['icao']")
}

/// The messages of all versions.
fn messages(sandbox: &Sandbox) -> Vec<String> {
    let dataset = Dataset::open(sandbox.dataset()).unwrap();
    let manifests = async { Chain::open(&dataset).await.unwrap().manifests().await.unwrap() };
    let manifests = tokio::runtime::Runtime::new().unwrap().block_on(manifests);
    manifests.into_iter().map(|(_, manifest)| manifest.message).collect()
}

#[test]
fn a_shutdown_does_not_wait_for_the_command() {
    let sandbox = Sandbox::new();
    let begun = sandbox.folder().join("begun");
    let command = format!("touch {}; sleep 1000 | cat", begun.display());
    let source = format!("command = {command:?}\ntype = 'Airport'\nkey = ['icao']");
    let service = start(&sandbox, "producer", &source);
    until(|| fs::metadata(&begun).map_err(|_| "the command has not begun".to_owned()));
    assert_eq!(service.terminate(), Some(0));
}

#[test]
fn the_policy_is_set_before_a_version_and_a_standby_controls_the_rollout() {
    let sandbox = Sandbox::new();
    sandbox.publish("airports.csv", "icao\nEDDF\n", &["--type", "Airport", "--key", "icao"]).succeeds();
    let source =
        |command: &str, plan: &str| format!("command = '{command}'\nformat = 'csv'\n[rollout]\n{plan}");
    let first = start(
        &sandbox,
        "first",
        &source("echo icao; echo EDDK", "plan = 'canary:1h,beta,100%'\nchecks = []"),
    );
    first.logs("published version 2");
    first.terminate();
    assert!(
        sandbox.run("rollout promote", &[]).stdout.starts_with("version 2 is rolling out to canary, beta;")
    );

    // This producer is no controller.
    let (runtime, dataset) =
        (tokio::runtime::Runtime::new().unwrap(), Dataset::open(sandbox.dataset()).unwrap());
    let active = runtime
        .block_on(Producer::builder(&dataset, Schema::default()).memory(Memory::Heap).start())
        .unwrap();
    let _standby = start(&sandbox, "standby", &source("false", ""));
    let consumer =
        Service::spawn(&sandbox, "consumer", sandbox.command("watch").args(["--poll=50ms", "--until=2"]));
    assert_eq!(consumer.ends(), Some(0));
    runtime.block_on(active.stop());
    assert_eq!(sandbox.run("rollout status", &["--json"]).json()["rollout"]["state"], "done");
}

#[test]
fn a_fed_dataset_is_refused_without_a_claim() {
    let sandbox = Sandbox::new();
    sandbox
        .publish("airports.csv", "icao\nEDDF\n", &["--type=Airport", "--key=icao", "--tag=kv.position=1"])
        .succeeds();
    let log = sandbox.run("log", &[]).stdout;
    let service = start(&sandbox, "producer", &airports(&sandbox));
    service.logs("a key-value store feeds this dataset");
    assert_eq!((service.ends(), sandbox.run("log", &[]).stdout), (Some(5), log));
}

/// The rules were stored with a warning, although nothing would enforce them.
#[test]
fn rules_are_refused_while_a_key_value_store_feeds_the_dataset() {
    let sandbox = Sandbox::new();
    sandbox
        .publish("airports.csv", "icao\nEDDF\n", &["--type=Airport", "--key=icao", "--tag=kv.position=1"])
        .succeeds();
    sandbox.run("rules", &["--min-count=1"]).fails(5, &["a key-value store feeds this dataset", "--dry-run"]);
    assert!(!sandbox.run("rules", &[]).stdout.contains("min-count"));
    sandbox.run("rules", &["--min-count=1", "--dry-run"]).succeeds();
    sandbox.run("rules", &["--clear"]).succeeds();
}

mod busy {
    use super::*;

    /// A standby published whatever it found, so a failover could bring back outdated records.
    #[test]
    fn an_instance_that_takes_over_skips_older_files() {
        let sandbox = Sandbox::new();
        let write = |name: &str, rate: u32, seconds: u64| {
            let path = sandbox.file("unfinished", format!("id,rate\na,{rate}\n"));
            let time = std::time::UNIX_EPOCH + std::time::Duration::from_secs(seconds);
            fs::File::options().write(true).open(&path).unwrap().set_modified(time).unwrap();
            let target = sandbox.folder().join(name);
            fs::rename(path, &target).unwrap();
            format!("files = [{:?}]\ntype = 'Rate'\nkey = ['id']", target.display().to_string())
        };
        let primary = start(&sandbox, "primary", &write("primary.csv", 19, 7200));
        primary.logs("published version 1");
        // This is a sample of the stored tag.
        assert_eq!(sandbox.run("versions", &["--json"]).json()[0]["tags"]["source.modified_ms"], "7200000");
        let standby = start(&sandbox, "standby", &write("standby.csv", 16, 3600));
        primary.terminate();
        standby.logs("the files are 1h older than those of version 1");
        assert!(sandbox.run("get", &["a"]).stdout.contains("19"));

        write("standby.csv", 20, 7201);
        standby.logs("published version 2");
        // The active instance publishes a file that is put back.
        write("standby.csv", 16, 3600);
        standby.logs("published version 3");
    }

    #[test]
    fn files_are_published_when_they_change_and_refused_if_half_is_missing() {
        let sandbox = Sandbox::new();
        sandbox.file("airports.csv", release(1));
        let service = start(&sandbox, "producer", &airports(&sandbox));
        service.logs("published version 1, Airport: 28232 records (28232 added, 0 removed, 0 changed)");
        sandbox.file("airports.csv", release(2));
        service.logs("published version 2, Airport: 28258 records (37 added, 11 removed, 77 changed)");

        let third = release(3);
        let end = third.iter().enumerate().filter(|(_, byte)| **byte == b'\n').nth(14_000).unwrap().0;
        sandbox.file("airports.csv", &third[..=end]);
        service.logs("of 28258 records would be removed, more than the limit of 2825");
        service.logs("or set checks.allow_shrink");
        service.logs("version 2 stays until the source changes");
        for sample in [
            "hollowcast_cycles_total{dataset=\"airports\",outcome=\"refused\"} 1",
            "hollowcast_cycle_failing{dataset=\"airports\",reason=\"refused\"} 1",
            "hollowcast_producer_version{dataset=\"airports\"} 2",
        ] {
            service.measures(sample);
        }
        assert_eq!(sandbox.versions(), [2, 1]);

        sandbox.file("airports.csv", third);
        service.logs("published version 3, Airport: 28270 records (63 added, 51 removed, 654 changed)");
        for sample in [
            "hollowcast_cycles_total{dataset=\"airports\",outcome=\"published\"} 3",
            "hollowcast_cycles_total{dataset=\"airports\",outcome=\"refused\"} 1",
            "hollowcast_cycle_failing{dataset=\"airports\",reason=\"refused\"} 0",
            "hollowcast_producer_active{dataset=\"airports\"} 1",
            "hollowcast_producer_records{dataset=\"airports\",type=\"Airport\"} 28270",
        ] {
            service.measures(sample);
        }
        assert!(service.get("/readyz").starts_with("HTTP/1.1 200"));
        assert_eq!(service.terminate(), Some(0));
        assert_eq!(messages(&sandbox), ["airports.csv"; 3]);
        // The dataset is released, so another producer is no conflict.
        sandbox.publish("fourth.csv", &String::from_utf8(release(4)).unwrap(), &[]).succeeds();
        sandbox.run("verify", &[]).succeeds();
    }

    #[test]
    fn the_log_takes_no_cell_for_a_secret() {
        let sandbox = Sandbox::new();
        sandbox.file("airports.csv", "icao,gates\nENGM,2\nESSA,3\nLIRF,pass=on\n");
        let service = start(&sandbox, "producer", &airports(&sandbox));
        service.logs(r#""pass=on""#);
        sandbox.file("airports.csv", "icao,gates\nENGM,2\n");
        service.logs("published version 1");
        sandbox.file("airports.csv", "icao,gates\ntoken=7,2\ntoken=7,3\n");
        service.logs("version 1 stays until the source changes");
        assert!(service.log().contains("token=7"), "{}", service.log());
    }

    #[test]
    fn a_folder_that_cannot_be_listed_removes_no_records() {
        // The second folder can be listed, but not entered.
        for (pattern, mode) in [("*/*.csv", 0o300), ("*/airports.csv", 0o600)] {
            let sandbox = Sandbox::new();
            allow(sandbox.folder(), 0o777);
            for (folder, rows) in [("north", "icao\nENGM\nESSA\n"), ("south", "icao\nLIRF\n")] {
                let path = sandbox.folder().join("in").join(folder);
                fs::create_dir_all(&path).unwrap();
                allow(&path, 0o755);
                allow(&sandbox.file(&format!("in/{folder}/airports.csv"), rows), 0o644);
            }
            allow(&sandbox.folder().join("in"), 0o755);
            let source = format!("files = ['in/{pattern}']\ntype = 'Airport'\nkey = ['icao']");
            allow(&sandbox.file("producer.toml", configuration(&sandbox, &source)), 0o644);
            let mut command = as_nobody(&sandbox);
            command.args(["produce", "--config", "producer.toml"]).current_dir(sandbox.folder());
            command.env("HOLLOWCAST_STATE_DIR", sandbox.state_directory()).env_remove("RUST_LOG");
            let service = Service::spawn(&sandbox, "producer", &mut command);
            service.logs("published version 1, Airport: 3 records");

            let south = sandbox.folder().join("in/south");
            allow(&south, mode);
            service.logs("in/south: cannot be listed: Permission denied");
            service.measures("hollowcast_cycle_failing{dataset=\"airports\",reason=\"failed\"} 1");
            allow(&south, 0o755);
            service.logs("unchanged, version 1");
        }
    }

    #[test]
    fn a_limit_above_half_lets_the_service_remove_that_many_keys() {
        let sandbox = Sandbox::new();
        let keys =
            |count: u32| format!("icao\n{}", (0..count).map(|key| format!("K{key}\n")).collect::<String>());
        sandbox.file("airports.csv", keys(100));
        let service =
            start(&sandbox, "producer", &format!("{}\n[checks]\nmax_shrink = ['80%']", airports(&sandbox)));
        service.logs("published version 1");
        sandbox.file("airports.csv", keys(19));
        service.logs("81 of 100 records would be removed, more than the limit of 80");
        sandbox.file("airports.csv", keys(20));
        service.logs("published version 2, Airport: 20 records (0 added, 80 removed, 0 changed)");
    }

    #[test]
    fn the_service_obeys_the_rules_for_values() {
        let sandbox = Sandbox::new();
        sandbox.file("airports.csv", "icao,iata,runways\nEDDF,FRA,4\nEGLL,LHR,2\n");
        let rules = "require = ['runways>0']\nmax_field_change = ['Airport:runways=50%']\nunique = ['iata']\n\
                 no_overlap = ['iata,runways,runways']\nmax_removed = ['0']";
        let source = format!("{}\n[checks]\n{rules}", airports(&sandbox));
        let summary =
            RunResult::from(produce(&sandbox, "check", &source).arg("--check").run_to_end()).succeeds();
        for line in
            ["break runways>0\n", "than Airport:runways=50%\n", "duplicates of iata\n", "overlaps of iata,"]
        {
            assert!(summary.stdout.contains(line), "{summary:?}");
        }
        assert!(summary.stdout.contains("more removed keys than 0\n"), "{summary:?}");
        let mut malformed = produce(&sandbox, "check", &source.replace(">0", ""));
        RunResult::from(malformed.arg("--check").run_to_end())
            .fails(2, &["checks.require", "expected a field"]);

        let service = start(&sandbox, "producer", &source);
        service.logs("published version 1");
        sandbox.file("airports.csv", "icao,iata,runways\nEDDF,FRA,0\nEGLL,FRA,0\n");
        service.logs("2 records fail `runways>0`");
        service.logs("runways changes in too many records");
        sandbox.file("airports.csv", "icao,iata,runways\nEDDF,FRA,4\negll,LHR,2\n");
        service.logs("too many keys would be removed");
        service.logs("records have the same iata, 2 in all");
        service.logs("periods with the same iata overlap, 2 in all");
        service.measures("hollowcast_cycle_failing{dataset=\"airports\",reason=\"refused\"} 1");
        assert_eq!(sandbox.versions(), [1]);
    }

    #[test]
    fn the_standby_takes_over_from_an_instance_that_is_killed_or_fenced() {
        let sandbox = Sandbox::new();
        sandbox.file("airports.csv", "icao,name\nEDDF,Frankfurt\nEGLL,Heathrow\n");
        let mut first = start(&sandbox, "first", &airports(&sandbox));
        first.logs("published version 1");
        let second = start(&sandbox, "second", &airports(&sandbox));
        second.logs("standing by");
        second.measures("hollowcast_producer_active{dataset=\"airports\"} 0");

        first.process.kill().unwrap();
        // Without this, the process would still exist.
        first.process.wait().unwrap();
        sandbox.file("airports.csv", "icao,name\nEDDF,Frankfurt\nEGLL,London\n");
        second.logs("published version 2, Airport: 2 records (0 added, 0 removed, 1 changed)");
        second.measures("hollowcast_producer_active{dataset=\"airports\"} 1");

        let other = "icao,name\nEDDF,Frankfurt\n";
        sandbox.publish("other.csv", other, &["--take-over"]).succeeds();
        // The service takes over again, and its source is the truth.
        second.logs("published version 4, Airport: 2 records (1 added, 0 removed, 0 changed)");
    }

    #[test]
    fn a_frequent_command_that_is_refused_notices_a_takeover() {
        let sandbox = Sandbox::new();
        let command = format!("cat {}", sandbox.file("prices.csv", "id,price\n1,1\n").display());
        let source = format!("command = {command:?}\ntype = 'Price'\nkey = ['id']\nevery = '1s'");
        let service = start(&sandbox, "producer", &source);
        service.logs("published version 1");
        sandbox.file("prices.csv", "id,price\n1,2.5\n");
        service.logs("version 1 stays");
        sandbox.publish("wider.csv", "id,price\n1,1.5\n", &["--take-over", "--widen"]).succeeds();
        service.logs("published version 3");
        assert_eq!(sandbox.run("get", &["1"]).json()["price"], 2.5);
    }

    #[test]
    fn the_output_of_a_command_is_published_unless_the_command_fails() {
        let sandbox = Sandbox::new();
        let flag = sandbox.folder().join("flag");
        let command = format!(
            "echo icao:city; echo EDDF:Frankfurt; test -e {} || {{ echo no flag >&2; exit 7; }}",
            flag.display()
        );
        let source =
            format!("command = {command:?}\ntype = 'Airport'\nkey = ['icao']\nevery = '1h'\ndelimiter = ':'");
        let service = start(&sandbox, "producer", &source);
        service.logs("failed with exit status: 7: no flag; the next attempt follows within");
        sandbox.file("flag", "");
        service.logs("publishing works again");
        service.logs("published version 1, Airport: 1 records");
        service.measures("hollowcast_cycle_failing{dataset=\"airports\",reason=\"failed\"} 0");
    }

    #[test]
    fn a_command_that_hangs_is_run_again_and_its_password_stays_secret() {
        let sandbox = Sandbox::new();
        let flag = sandbox.folder().join("flag");
        let command =
            format!("PASSWORD=hunter2; test -e {} || sleep 1000; echo '{{\"id\":1}}'", flag.display());
        let source = format!("command = {command:?}\ntype = 'Item'\nkey = ['id']\ntimeout = '1s'");
        let service = start(&sandbox, "producer", &source);
        service.logs("source.command was ended after 1s");
        sandbox.file("flag", "");
        service.logs("published version 1");
        assert!(!(service.log() + &messages(&sandbox).concat()).contains("hunter2"));
    }

    #[test]
    fn an_invalid_file_is_listed_among_the_versions() {
        let sandbox = Sandbox::new();
        sandbox.file("airports.csv", "icao,elevation\nEDDF,364\n");
        let service = start(&sandbox, "producer", &airports(&sandbox));
        service.logs("published version 1");
        sandbox.file("airports.csv", "icao,elevation\nEDDF,unmeasured\n");
        service.logs("version 1 stays");
        let listed = sandbox.run("versions", &[]).succeeds();
        assert!((listed.stdout + &listed.stderr).contains("airports.csv:2: field elevation"));
    }

    /// The file has ten billion lines, so no machine reads it before the shutdown.
    #[test]
    fn a_shutdown_gives_up_a_publication_and_releases_the_dataset() {
        let sandbox = Sandbox::new();
        let frame = |text: &str| zstd::encode_all(text.as_bytes(), 1).unwrap();
        let file = sandbox.file(
            "airports.csv",
            [frame("icao\n"), frame(&"EDDF\n".repeat(1_000_000)).repeat(10_000)].concat(),
        );
        let mut command = produce(&sandbox, "producer", &airports(&sandbox));
        let service = Service::spawn(&sandbox, "producer", command.env("HOLLOWCAST_SHUTDOWN_TIMEOUT", "6s"));
        let file = file.canonicalize().unwrap();
        until(|| {
            let descriptors = fs::read_dir(format!("/proc/{}/fd", service.process.id())).unwrap();
            let mut open = descriptors.flatten().flat_map(|descriptor| fs::read_link(descriptor.path()));
            open.find(|open| *open == file).ok_or_else(|| format!("the file is not read:\n{}", service.log()))
        });
        assert_eq!(service.terminate(), Some(0));
        sandbox.publish("small.csv", "icao\nEDDF\n", &["--type", "Airport", "--key", "icao"]).succeeds();
        assert_eq!(sandbox.versions(), [1]);
    }

    #[test]
    fn a_configuration_is_checked() {
        let sandbox = Sandbox::new();
        let check = |source: &str| {
            let file = sandbox.file("checked.toml", configuration(&sandbox, source));
            let output = hollowcast().args(["produce", "--check", "--config"]).arg(file).run_to_end();
            crate::support::RunResult::from(output)
        };
        let told = check(&airports(&sandbox)).succeeds().stdout;
        assert!(told.contains("airports.csv") && told.contains("10% of the keys"), "{told}");
        check("files = ['a.csv']\n[log]\nlevel = 'warning'").fails(2, &["log.level", "no such level"]);
        check("").fails(2, &["files", "command"]);
        check("file = ['a.csv']")
            .fails(2, &["checked.toml, line 6: unknown key source.file", "source.files"]);
        check("files = ['a.csv']\ncommand = 'cat a.csv'").fails(2, &["not both"]);
        check("files = ['a.csv']\n[postgres]\nurl = 'postgres://127.0.0.1:1/a'").fails(2, &["only one of"]);
        let mut forget = produce(&sandbox, "forget", &airports(&sandbox));
        RunResult::from(forget.arg("--forget").run_to_end()).fails(2, &["keep nothing"]);
        let mut spaced = produce(&sandbox, "spaced", &airports(&sandbox));
        spaced.arg("--check").env("HOLLOWCAST_SNAPSHOT_EVERY", "257");
        RunResult::from(spaced.run_to_end()).fails(2, &["HOLLOWCAST_SNAPSHOT_EVERY", "at most 256"]);
    }

    /// A dataset keeps its key forever, so it must not be created without one by mistake.
    #[test]
    fn the_first_version_needs_type_key_and_records() {
        let sandbox = Sandbox::new();
        let file = sandbox.file("airports.csv", "icao,name\n");
        let service = start(&sandbox, "typeless", &format!("files = [{file:?}]"));
        service.logs("source.type");
        drop(service);
        let service = start(&sandbox, "empty", &airports(&sandbox));
        service.logs("no records, so the types of the columns cannot be inferred");
        sandbox.file("airports.csv", "icao,name\nEDDF,Frankfurt\n");
        service.logs("published version 1");
        drop(service);
        let sandbox = Sandbox::new();
        let file = sandbox.file("airports.csv", "icao,name\nEDDF,Frankfurt\n");
        let service = start(&sandbox, "keyless", &format!("files = [{file:?}]\ntype = 'Airport'"));
        service.logs("name its columns with source.key, or set source.no_key");
        assert_eq!(sandbox.versions(), [0; 0]);
    }

    #[test]
    fn data_that_looks_like_advice_stays_as_it_is() {
        let sandbox = Sandbox::new();
        sandbox.file("airports.csv", "icao,--widen\nA,1\nB,2\nC,none\n");
        let service = start(&sandbox, "producer", &airports(&sandbox));
        service.logs("field --widen: expected a plain number");
        service.logs(r#"if it stands for no value, add "--widen=none" to source.nulls"#);
        sandbox.file("airports.csv", "icao,--widen\nA,1\nB,2\nC,\n");
        service.logs("published version 1");
        for (file, reason) in [
            (
                "icao,--widen\n--allow-empty,1\n--allow-empty,2\n",
                r#"two records with the key --allow-empty; keys must be unique; to keep one of them, set source.duplicates to "first" or "last""#,
            ),
            (
                "icao,--key\nA,1\n",
                "lack these columns: --widen, and have new ones: --key; if a column was renamed, add \"--widen=--key\" to source.fill; otherwise restore the names, or set source.allow_missing = [\"--widen\"] to store null in the old fields",
            ),
            (
                "icao,--widen\n",
                "or (only if the source is right) run `hollowcast publish --take-over` once with --allow-empty to remove them",
            ),
        ] {
            sandbox.file("airports.csv", file);
            service.logs(&format!("{reason}; version 1 stays"));
            let versions = sandbox.run("versions", &[]).succeeds().stdout;
            assert!(versions.contains(reason), "{versions}");
        }
    }

    #[test]
    fn changes_by_hand_are_refused_with_the_name_of_the_service() {
        let sandbox = Sandbox::new();
        sandbox.file("airports.csv", "icao,elevation,zip\nEDDF,364,60549\n");
        let source = format!("{}\ncolumns = ['zip=Text']", airports(&sandbox));
        let service = start(&sandbox, "producer", &source);
        service.logs("published version 1");
        assert_eq!(sandbox.run("get", &["EDDF"]).json()["zip"], "60549");
        sandbox.run("pin", &["1"]).succeeds();
        let named = ["error: producer service ", &format!("process {}", service.process.id())];
        sandbox.run("set", &["EDDF", "elevation=1"]).fails(5, &named);
        sandbox.run("delete", &["EDDF"]).fails(5, &named);
        sandbox
            .run_with_input("publish", &["--merge", "-"], r#"{"icao":"EDDF","elevation":1}"#)
            .fails(5, &named);
        sandbox.run("delete", &["EDDF", "--dry-run"]).succeeds();
        sandbox.file("airports.csv", "icao,elevation,zip\nEDDF,364.5,60549\n");
        service.logs("or set source.widen");
        assert_eq!(sandbox.versions(), [1]);
    }
}
