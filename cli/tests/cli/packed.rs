//! Packed rows on the command line. A consumer of plain rows gives the expected answers, and `mincore` tells what was read.

use std::process::Command;

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::support::waiting::WithDeadline;
use crate::support::{RunResult, Sandbox};

const ITEMS: u64 = 4000;

/// `TMPDIR` may be on tmpfs.
fn on_disk() -> TempDir {
    std::fs::create_dir_all(env!("CARGO_TARGET_TMPDIR")).unwrap();
    tempfile::tempdir_in(env!("CARGO_TARGET_TMPDIR")).unwrap()
}

fn item(id: u64, price: u64) -> String {
    let colour = ["red", "Green", "blue, almost black", "blue, almost white"][id as usize % 4];
    let item = json!({
        "id": format!("item/{id}"),
        "shelf": id % 50,
        "price": (!id.is_multiple_of(7)).then_some(price as f64 / 4.0 - 9.0),
        "colour": (!id.is_multiple_of(9)).then_some(colour),
        "net": format!("10.{}.{}.0/{}", id / 256, id % 256, if id.is_multiple_of(256) { 16 } else { 24 }),
        "tags": [format!("t{}", id % 40), format!("t{}", id % 60)],
        "maker": {"city": (["Delft", "Meißen"][id as usize % 2]), "code": id % 11},
        "note": format!("a teapot that holds {id} cups, {}", "and is made of porcelain ".repeat(8)),
    });
    format!("{item}\n")
}

/// A dataset with plain snapshots, which hosts pack themselves.
fn published() -> Sandbox {
    let (sandbox, items) = (Sandbox::new(), (0..ITEMS).map(|id| item(id, id % 97)).collect::<String>());
    sandbox
        .publish("1.jsonl", &items, &["--type=Item", "--key=id", "--column=net=network", "--packed=false"])
        .succeeds();
    sandbox
}

fn command(sandbox: &Sandbox, verb: &str, state: &TempDir, variable: &str) -> Command {
    let mut command = sandbox.command(verb);
    command.env("HOLLOWCAST_STATE_DIR", state.path()).env("HOLLOWCAST_PACKED", variable);
    command
}

/// Tells whether a file of the state directory has the whole note of a record that no test changes.
fn has_plain_rows(state: &TempDir) -> bool {
    let note = b"a teapot that holds 333 cups, and is made of porcelain";
    let mut files = std::fs::read_dir(state.path().join("segments")).unwrap();
    files.any(|file| {
        std::fs::read(file.unwrap().path()).unwrap().windows(note.len()).any(|bytes| bytes == note)
    })
}

fn run(mut command: Command, rest: &str) -> RunResult {
    command.args(rest.split_whitespace()).run_to_end().into()
}

#[test]
fn only_commands_that_would_pack_refuse_the_heap_and_tmpfs() {
    let (sandbox, state) = (Sandbox::new(), tempfile::tempdir_in("/dev/shm").unwrap());
    sandbox.publish("1.csv", "id,name\n1,tea\n", &["--type=Item", "--key=id", "--packed=false"]).succeeds();
    let run = |verb, variable, rest| run(command(&sandbox, verb, &state, variable), rest);
    for (verb, rest) in
        [("watch", "--heap --until 1"), ("get", "1"), ("find", "name=tea"), ("export", ""), ("verify", "")]
    {
        run(verb, "1", rest).succeeds();
    }
    assert!(run("stats", "1", "").stdout.contains("\npacked rows would save nothing\n"));
    let waited = run("get", "1", "1 --at-least 0/1");
    assert!(waited.stderr.contains("0/1") || waited.stderr.contains("position"), "{waited:?}");
    run("watch", "", "--heap --packed").fails(3, &["heap"]);
    run("watch", "1", "").fails(3, &["tmpfs"]);
    run("watch", "maybe", "").fails(3, &["HOLLOWCAST_PACKED", "true or false"]);
    run("watch", "", "--packed=maybe").fails(2, &["true or false"]);
}

#[test]
fn commands_leave_no_plain_rows_of_a_packed_snapshot() {
    let (sandbox, items) = (Sandbox::new(), (0..400).map(|id| item(id, id % 97)).collect::<String>());
    sandbox.publish("1.jsonl", &items, &["--type=Item", "--key=id", "--packed"]).succeeds();
    sandbox.run("rules", &["--max-field-change=Item:price=50%", "--require=shelf>=0"]).succeeds();
    let changes = sandbox.file("2.jsonl", item(1, 500) + &item(400, 1)).display().to_string();
    let upsert = format!("--upsert {changes}");
    let calls = [
        ("get", "item/30", "holds 30 cups"),
        ("find", "price=0.25 shelf=37", "holds 37 cups"),
        ("find", "note^=a --count", "400"),
        ("watch", "--until 1", "400 records"),
        ("publish", upsert.as_str(), ""),
        ("set", "item/2 shelf=7", ""),
        ("delete", "item/3", ""),
        ("export", "", "holds 400 cups"),
        ("diff", "1 4", "item/3"),
        ("history", "item/2", "shelf"),
        ("stats", "", "note"),
    ];
    for (verb, rest, expected) in calls {
        let state = on_disk();
        let output = run(command(&sandbox, verb, &state, ""), rest).succeeds().stdout;
        assert!(output.contains(expected) && !output.contains("resident"), "{verb} {rest}: {output}");
        assert!(!has_plain_rows(&state), "{verb} {rest}");
    }
    let state = on_disk();
    run(command(&sandbox, "watch", &state, "false"), "--until 1").succeeds();
    assert!(has_plain_rows(&state));
}

#[cfg(feature = "services")]
#[test]
fn a_restart_names_the_packed_rows_that_it_cannot_open() {
    use std::fs::{self, File};
    use std::os::unix::fs::FileExt;

    let (sandbox, state) = (Sandbox::new(), on_disk());
    let items: String = (0..500).map(|id| item(id, id)).collect();
    sandbox.publish("1.jsonl", &items, &["--type=Item", "--key=id", "--packed"]).succeeds();
    run(command(&sandbox, "watch", &state, "true"), "--until 1").succeeds();
    // After the frame come the root pointer and the format; see docs/internals/packed-rows.md.
    let head = [0, 0, 0, 0, 4, 0, 0, 0, 1, 0, 0, 0];
    for entry in fs::read_dir(state.path().join("segments")).unwrap() {
        let path = entry.unwrap().path();
        if fs::read(&path).unwrap().get(8..20) == Some(&head[..]) {
            fs::set_permissions(&path, std::os::unix::fs::PermissionsExt::from_mode(0o600)).unwrap();
            // Damage by the disk changes no date.
            let file = File::options().write(true).open(path).unwrap();
            let modified = file.metadata().unwrap().modified().unwrap();
            file.write_all_at(&[99], 16).unwrap();
            file.set_modified(modified).unwrap();
        }
    }
    let mut serve = command(&sandbox, "serve", &state, "true");
    crate::support::service::Service::spawn(&sandbox, "serve", serve.arg("--listen=127.0.0.1:0"))
        .logs("removing a damaged section");
}

#[cfg(feature = "services")]
mod service {
    use tempfile::TempDir;

    use super::{ITEMS, command, item, on_disk, published, run};
    use crate::support::Sandbox;
    use crate::support::service::Service;
    use crate::support::waiting::until;

    const INDEXES: &str = "[indexes]
        sorted = ['airports/Item/shelf+price']
        hash = ['airports/Item/tags']
        interval = ['airports/Item/net']";
    /// What follows `/api/airports` or `/airports`. None of these needs a scan.
    const LOOKUPS: [&str; 19] = [
        "/Item/item%2F7",
        "/Item/item%2F100",
        "/Item/item%2F100?version=1",
        "/Item/item%2F3999",
        "/Item/item%2F7/history",
        "/Item/item%2F100/history",
        "/Item?limit=30",
        "/Item?q=id=item/8",
        "/Item?q=shelf=0",
        "/Item?q=shelf=3+price>0&sort=-price&limit=5",
        "/Item?q=shelf<4&sort=colour,-price&limit=400",
        "/Item?q=shelf<4&sort=-colour,maker.code&limit=70&after=70",
        "/Item?q=shelf<4&sort=price&limit=400&select=id,price",
        "/Item?q=shelf=5&sort=-net",
        "/Item?q=shelf=4+maker.city=Delft+GREEN",
        "/Item?q=tags=t7+blue+black",
        "/Item?containing=net=10.3.9.1&limit=5",
        "/Item?q=10.3.9.1",
        "/diff/1/2",
    ];

    fn serve(sandbox: &Sandbox, state: &TempDir, name: &str, key: &str) -> Service {
        let file = sandbox.file(&format!("{name}.toml"), format!("name = ''\n{key}\n{INDEXES}"));
        let mut command = command(sandbox, "serve", state, "");
        command.args(["--listen", "127.0.0.1:0", "--config"]).arg(file);
        let service = Service::spawn(sandbox, name, &mut command);
        service.answers("/api/airports/Item/item%2F1", "teapot");
        service
    }

    fn body(service: &Service, path: &str) -> String {
        let answer = service.get(&path.replace('<', "%3C").replace('>', "%3E"));
        assert!(answer.starts_with("HTTP/1.1 200"), "{path}: {answer}");
        answer.split_once("\r\n\r\n").unwrap().1.to_owned()
    }

    fn gauge(service: &Service, name: &str) -> Option<u64> {
        let series = format!("hollowcast_dataset_{name}{{dataset=\"airports\"}} ");
        service.get("/metrics").lines().find_map(|line| line.strip_prefix(&series)?.parse().ok())
    }

    #[test]
    fn a_host_that_starts_with_a_version_without_packed_snapshots_warns_once() {
        let (sandbox, states) = (Sandbox::new(), [on_disk(), on_disk()]);
        let start = |name, state, variable| {
            let mut command = command(&sandbox, "serve", state, variable);
            Service::spawn(&sandbox, name, command.args(["--listen=127.0.0.1:0", "--poll=100ms"]))
        };
        let (path, warning) = ("/api/airports/Item/1", "restart it to use packed rows");
        sandbox
            .publish("1.csv", "id,name\n1,tea\n", &["--type=Item", "--key=id", "--packed=false"])
            .succeeds();
        let (stopped, plain) = (start("stopped", &states[0], ""), start("plain", &states[1], "false"));
        stopped.answers(path, "tea");
        plain.answers(path, "tea");
        stopped.terminate();

        sandbox.publish("2.csv", "id,name\n1,coffee\n", &["--packed"]).succeeds();
        let returned = start("returned", &states[0], "");
        returned.logs(warning);
        sandbox.publish("3.csv", "id,name\n1,cocoa\n", &[]).succeeds();
        returned.answers(path, "cocoa");
        plain.answers(path, "cocoa");
        assert_eq!([&returned, &plain].map(|service| service.log().matches(warning).count()), [1, 0]);

        returned.terminate();
        let restarted = start("restarted", &states[0], "");
        restarted.answers(path, "cocoa");
        until(|| gauge(&restarted, "packed").ok_or_else(|| restarted.log()));
    }

    #[test]
    fn the_flag_prevails_over_the_variable_and_that_over_the_key() {
        let (sandbox, state) = (Sandbox::new(), on_disk());
        for (key, variable, flag, packs) in [
            ("''", "", "", false),
            ("true", "", "", true),
            ("true", "off", "", false),
            ("false", "1", "", true),
            ("false", "0", "--packed", true),
            ("true", "1", "--packed=no", false),
        ] {
            let mut command = command(&sandbox, "serve", &state, variable);
            command.arg("--config").arg(sandbox.file("serve.toml", format!("[state]\npacked = {key}")));
            let said = run(command, &format!("--check {flag}")).succeeds().stdout;
            assert_eq!(said.contains("packs its rows\n"), packs, "{key} {variable} {flag}");
        }
        run(command(&sandbox, "serve", &state, "maybe"), "--check").fails(2, &["HOLLOWCAST_PACKED"]);
    }

    mod busy {
        use super::*;

        #[test]
        fn lookups_and_pages_give_the_same_answers_and_read_no_plain_row() {
            let (sandbox, states) = (published(), [on_disk(), on_disk()]);
            // Both services then start with a base and changes.
            for state in &states {
                run(command(&sandbox, "watch", state, ""), "--until 1").succeeds();
            }
            let changed: String = (0..=ITEMS).step_by(100).map(|id| item(id, 500)).collect();
            sandbox.change("--upsert", "2.jsonl", &changed, &[]).succeeds();
            let plain = serve(&sandbox, &states[0], "plain", "");
            let packed = serve(&sandbox, &states[1], "packed", "state.packed = true");
            for service in [&plain, &packed] {
                service.answers("/metrics", "hollowcast_dataset_version{dataset=\"airports\"} 2");
            }
            packed.answers("/metrics", "hollowcast_dataset_packed{dataset=\"airports\"} 1");
            packed.logs("airports: the rows are packed");
            assert_eq!((gauge(&plain, "packed"), gauge(&plain, "resident_bytes")), (None, None));
            let (whole, resident) =
                (gauge(&plain, "memory_bytes").unwrap(), || gauge(&packed, "resident_bytes").unwrap());
            let before = resident();
            assert!(before < whole / 2, "{before} of {whole}");

            for path in LOOKUPS {
                let api = format!("/api/airports{path}");
                assert_eq!(body(&packed, &api), body(&plain, &api), "{path}");
                if !path.ends_with("history") {
                    body(&packed, &format!("/airports{path}"));
                }
                assert!(resident() <= before, "{path} has read plain rows");
            }

            let scan = "/api/airports/Item?q=maker.code=3+red&sort=-price";
            assert_eq!(body(&packed, scan), body(&plain, scan));
            assert!(resident() < whole / 2, "the scan has read plain rows");
        }

        #[test]
        fn a_packed_snapshot_is_served_packed_unless_the_host_chooses_otherwise() {
            let (sandbox, states) = (published(), [on_disk(), on_disk()]);
            let changed: String = (0..=ITEMS).step_by(100).map(|id| item(id, 500)).collect();
            sandbox.change("--upsert", "2.jsonl", &changed, &["--packed"]).succeeds();
            let plain = serve(&sandbox, &states[0], "plain", "state.packed = false");
            let packed = serve(&sandbox, &states[1], "packed", "");
            assert_eq!((gauge(&plain, "packed"), gauge(&packed, "packed")), (None, Some(1)));
            for path in LOOKUPS.into_iter().chain(["/Item?q=maker.code=3+red&sort=-price"]) {
                let api = format!("/api/airports{path}");
                assert_eq!(body(&packed, &api), body(&plain, &api), "{path}");
            }
            let whole = gauge(&plain, "memory_bytes").unwrap();
            assert!(gauge(&packed, "memory_bytes").unwrap() < whole / 2);
        }

        #[test]
        fn searches_write_no_plain_rows() {
            let (sandbox, states) = (published(), [on_disk(), on_disk()]);
            let changed = |price| (0..=ITEMS).step_by(100).map(|id| item(id, price)).collect::<String>();
            sandbox.change("--upsert", "2.jsonl", &changed(500), &["--packed"]).succeeds();
            sandbox.change("--upsert", "3.jsonl", &changed(600), &[]).succeeds();
            let plain = serve(&sandbox, &states[0], "plain", "state.packed = false");
            let compare = |packed: &Service, search: &str| {
                let path = format!("/api/airports/Item?{search}");
                assert_eq!(body(packed, &path), body(&plain, &path), "{search}");
            };
            let searches = [
                "q=price>12",
                "q=maker.city=Delft&sort=-colour,price",
                "q=GREEN+cups",
                "sort=-note&after=70",
            ];
            let packed = serve(&sandbox, &states[1], "packed", "");
            for search in searches.repeat(3) {
                compare(&packed, search);
            }
            assert_eq!(states.each_ref().map(crate::packed::has_plain_rows), [true, false]);
        }
    }
}

#[cfg(feature = "services")]
#[test]
fn a_value_after_a_space_is_not_taken_for_a_dataset() {
    Sandbox::new().run("serve", &["--check", "--packed", "false"]).fails(2, &["--packed=false"]);
}

mod busy {
    use super::*;

    #[test]
    fn watch_shows_the_saving_that_stats_foretells() {
        let (sandbox, state) = (published(), on_disk());
        let watch = |variable, rest| run(command(&sandbox, "watch", &state, variable), rest).succeeds();
        let stats = &sandbox.run("stats", &["--json"]).json()["types"][0];
        let number = |value: &Value| value.as_u64().unwrap();
        let (plain, packed) = (number(&stats["bytes"]["rows"]), number(&stats["packed"]["rows"]));
        assert!(packed < plain / 3 && number(&stats["packed"]["saved"]) == plain - packed, "{stats}");
        assert!(sandbox.run("stats", &[]).stdout.contains("\npacked rows would save about "));

        let lines = watch("0", "--packed --until 1 --json").lines();
        let last = lines.last().unwrap();
        assert_eq!((&lines[0]["route"], &last["packing"]), (&json!("snapshot"), &json!("packed")));
        let resident = number(&last["resident_bytes"]);
        assert!(resident.abs_diff(packed + number(&stats["bytes"]["keys"])) < packed / 4, "{last} {stats}");

        let again = watch("true", "--until 1").stdout;
        let again: Vec<_> = again.lines().collect();
        assert!(
            matches!(again[..], [_, line] if line.starts_with("packed, ") && line.ends_with(" resident")),
            "{again:?}"
        );
        assert_eq!(watch("true", "--packed=false --until 1").stdout.lines().count(), 1);
        assert_eq!(watch("", "--until 1").stdout.lines().count(), 1);
    }

    #[test]
    fn a_record_that_is_too_large_to_pack_gets_a_warning() {
        let warnings = |text: &str| {
            let options = ["--type", "Item", "--key", "id", "--packed"];
            Sandbox::new().publish("1.csv", &format!("id,text\n1,{text}\n"), &options).succeeds().stderr
        };
        let said = warnings(&"a".repeat(4_200_000));
        assert!(said.contains("type Item is not packed: a record has more than 4 MiB"), "{said}");
        assert!(!warnings("tea").contains("is not packed"));
    }
}
