//! Instances of `serve` that hold one part each.

use std::collections::{BTreeMap, BTreeSet};
use std::thread;

use serde_json::{Value, json};

use super::{Answer, Port, line, serve};
use crate::support::service::Service;
use crate::support::waiting::{WithDeadline, until};
use crate::support::{RunResult, Sandbox};

/// The keys below this number are asked for.
const KEYS: u64 = 60;

/// The name of an item in a version. Each version lacks some items, and renames others.
fn name(id: u64, version: u64) -> Option<String> {
    (id % 7 != version).then(|| format!("Item {id} of {}", if id.is_multiple_of(3) { version } else { 0 }))
}

/// Publishes a version of the items, and of a small type of shops.
fn publish(sandbox: &Sandbox, version: u64, options: &[&str]) {
    let rows = (0..KEYS).filter_map(|id| Some(format!("{id},{}\n", name(id, version)?)));
    let items = sandbox.file("items.csv", format!("id,name\n{}", rows.collect::<String>()));
    let shops = sandbox.file("shops.csv", format!("id,sales\n1,{version}\n2,0\n"));
    let [items, shops] =
        [("Item", items), ("Shop", shops)].map(|(name, file)| format!("{name}={}", file.display()));
    sandbox
        .run(
            "publish",
            &[&[&*items, &*shops, "--key=Item=id", "--key=Shop=id", "--allow-shrink"], options].concat(),
        )
        .succeeds();
}

/// Starts an instance, and waits for its first version.
fn instance(sandbox: &Sandbox, log: &str, arguments: &[&str], variables: &[(&str, &str)]) -> (Service, Port) {
    let mut command = serve(sandbox, &[&["data/airports"], arguments].concat());
    let service = Service::spawn(sandbox, log, command.envs(variables.iter().copied()));
    let port = Port::of(&service, "listening on http://");
    port.awaits("/readyz", "", 200);
    (service, port)
}

impl Answer {
    fn version(&self) -> u64 {
        self.header("hollowcast-version").unwrap_or_else(|| panic!("{self:?}")).parse().unwrap()
    }

    fn json(&self) -> Value {
        serde_json::from_str(&self.body).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }
}

/// Waits for a version. A request with a position that the version lacks makes the service read the log before its next poll.
fn hurry(port: &Port, version: u64) {
    until(|| {
        port.get("/api/airports/Shop/1?at_least=0/1", "");
        let found = port.get("/api/airports/Shop/1", "").version();
        (found == version).then_some(()).ok_or_else(|| format!("the service has version {found}"))
    });
}

/// Asks all instances for a key. Returns the answer of the only one that gives one, after checking that the others name it.
fn only_answer(group: &[(Service, Port)], id: u64) -> (usize, Answer) {
    let answers = group.iter().map(|(_, port)| port.get(&format!("/api/airports/Item/{id}"), "")).enumerate();
    let (refusals, mut answers): (Vec<_>, Vec<_>) = answers.partition(|(_, answer)| answer.status == 421);
    assert_eq!(answers.len(), 1, "key {id}: {answers:?}");
    let part = format!("{}/4", answers[0].0);
    for (_, refusal) in refusals {
        assert_eq!(refusal.header("hollowcast-part"), Some(&*part), "key {id}");
        let body = refusal.json();
        assert_eq!((&body["part"], &body["version"]), (&json!(part), &json!(refusal.version())));
    }
    answers.remove(0)
}

/// An instance with part 1/2 of the items in version 3, and the keys that it has and lacks. Version 1 allows no parts.
fn half(sandbox: &Sandbox) -> (Service, Port, Vec<u64>, Vec<u64>) {
    publish(sandbox, 1, &[]);
    publish(sandbox, 2, &["--parts=2"]);
    publish(sandbox, 3, &[]);
    let (service, port) = instance(sandbox, "half", &["--part=1/2", "--partial-type=airports/Item"], &[]);
    let is_own = |id: &u64| port.get(&format!("/api/airports/Item/{id}"), "").status != 421;
    let (own, foreign) = (0..KEYS).partition(is_own);
    (service, port, own, foreign)
}

mod busy {
    use super::*;

    #[test]
    fn exactly_one_of_four_instances_answers_each_key_while_versions_change() {
        let sandbox = Sandbox::new();
        publish(&sandbox, 1, &["--parts=16"]);
        let (_whole, whole) = instance(&sandbox, "whole", &[], &[]);
        // As in a StatefulSet, whose pods 4 to 7 are replicas.
        let group = ["0", "5", "2", "7"].map(|ordinal| {
            let part = [
                ("HOLLOWCAST_PART_COUNT", "4"),
                ("HOLLOWCAST_PART_TYPES", "Item"),
                ("HOLLOWCAST_PART_ORDINAL", ordinal),
            ];
            instance(&sandbox, ordinal, &[], &part)
        });
        let (mut seen, mut owners) = (BTreeMap::<_, Vec<_>>::new(), BTreeSet::new());
        let mut ask_all = || {
            for id in 0..KEYS {
                let (owner, answer) = only_answer(&group, id);
                owners.insert(owner);
                seen.entry((answer.version(), id)).or_default().push((answer.status, answer.body));
            }
        };
        ask_all();
        let options = [&[][..], &["--deltas=fields"], &["--snapshot-every=1"]];
        for (version, options) in (2..).zip(options) {
            publish(&sandbox, version, options);
            // Half of the group is ahead, and the other half follows while it is asked.
            for pair in group.chunks(2) {
                thread::scope(|scope| {
                    for (_, port) in pair {
                        scope.spawn(move || hurry(port, version));
                    }
                    ask_all();
                });
            }
            ask_all();
        }
        assert_eq!((seen.len() as u64, owners.len()), (4 * KEYS, 4));
        for ((version, id), answers) in seen {
            let expected = whole.get(&format!("/api/airports/Item/{id}?version={version}"), "");
            assert_eq!(expected.json()["name"], json!(name(id, version)));
            let expected = (expected.status, expected.body);
            assert!(answers.iter().all(|answer| *answer == expected), "{answers:?} instead of {expected:?}");
        }
    }

    #[test]
    fn the_api_of_a_part_names_the_parts_of_keys_and_refuses_what_needs_the_whole_type() {
        let sandbox = Sandbox::new();
        let (_service, port, own, foreign) = half(&sandbox);
        let get = |path: &str| port.get(&format!("/api{path}"), "");
        let post = |keys: &[u64]| port.send("POST", "/api/airports/Item", "", &json!(keys).to_string());
        let names = |version| own.iter().map(|id| name(*id, version)).collect::<Vec<_>>();
        let found: Vec<_> =
            post(&own).json().as_array().unwrap().iter().map(|item| item["name"].clone()).collect();
        assert_eq!(json!(found), json!(names(3)));
        let mixed = post(&[own[0], foreign[0], own[1], foreign[1]]);
        assert_eq!((mixed.status, mixed.version(), mixed.header("hollowcast-part")), (421, 3, Some("0/2")));
        assert_eq!(mixed.json()["parts"], json!(["1/2", "0/2", "1/2", "0/2"]));

        let known = format!("if-none-match: {}\r\n", get("/airports/Shop/1").header("etag").unwrap());
        let status_if_known = |path: String| port.send("GET", &path, &known, "").status;
        let paths = [format!("/{}", own[0]), format!("/{}", foreign[0]), String::new()];
        assert_eq!(paths.map(|path| status_if_known(format!("/api/airports/Item{path}"))), [304, 421, 501]);
        assert_eq!(get(&format!("/airports/Item/{}?version=2", own[0])).json()["name"], json!(names(2)[0]));
        assert_eq!(get(&format!("/airports/Item/{}?version=2", foreign[0])).json()["version"], 2);
        for (path, reason) in [
            ("/airports/Item?q=Item", "a list or a search"),
            (&format!("/airports/Item/{}/history", own[0]), "a history"),
            ("/airports/diff/2/3", "without the parameter `type`"),
            ("/airports/diff/2/3?type=Item", "only partition 1/2 of Item"),
            (&format!("/airports/Item/{}?version=1", own[0]), "version 1 allows fewer partitions"),
            ("/airports/schema?version=1", "version 1 allows fewer partitions"),
        ] {
            let answer = get(path);
            assert!(answer.status == 501 && answer.body.contains(reason), "{path}: {answer:?}");
        }

        assert_eq!(get("/airports/Shop?q=sales%3D3").json()["matches"], 1);
        assert_eq!(get("/airports/Shop/1?version=1").json()["sales"], 1);
        assert_eq!(get("/airports/Shop/1/history").json()["changes"].as_array().unwrap().len(), 3);
        assert_eq!(get("/airports/diff/1/3?type=Shop").json()["types"][0]["counts"]["changed"], 1);

        let (held, part) = (
            names(3).iter().flatten().count(),
            json!({"dataset": "airports", "part": "1/2", "types": ["Item"]}),
        );
        let [overview, timeline, schema] = ["", "/airports", "/airports/schema"].map(|path| get(path).json());
        assert_eq!([&overview["parts"][0], &timeline["part"], &schema["part"]], [&part; 3]);
        for types in [&overview["datasets"][0]["current"]["types"], &schema["types"]] {
            assert_eq!([&types[0]["records"], &types[1]["records"]], [held, 2]);
        }
        assert_eq!(
            timeline["versions"][0]["types"][0]["records"],
            (0..KEYS).filter_map(|id| name(id, 3)).count()
        );
        let metrics = port.get("/metrics", "").body;
        assert!(
            metrics.contains("hollowcast_dataset_part_info{dataset=\"airports\",part=\"1/2\"} 1"),
            "{metrics}"
        );
        let paths = &get("/openapi.json").json()["paths"];
        for operation in
            [&paths["/api/{dataset}/{type}/{key}"]["get"], &paths["/api/{dataset}/{type}"]["post"]]
        {
            assert!(operation["responses"]["421"]["headers"]["Hollowcast-Part"].is_object(), "{operation}");
        }
    }

    #[test]
    fn the_pages_of_a_part_say_what_they_cover() {
        let sandbox = Sandbox::new();
        let (_service, port, own, foreign) = half(&sandbox);
        let present = own.iter().find(|id| name(**id, 3).is_some()).unwrap();
        let absent = (KEYS..2 * KEYS)
            .find(|id| port.get(&format!("/api/airports/Item/{id}"), "").status != 421)
            .unwrap();
        for (path, status, text) in [
            ("/", 200, "Records and memory of airports"),
            ("/airports", 200, "cover all partitions"),
            ("/airports/schema", 200, "Item"),
            ("/airports/fleet", 200, "Fleet"),
            ("/airports/Item", 200, "Look up"),
            (&format!("/airports/Item/{present}"), 200, &format!("Item {present} of")),
            (&format!("/airports/Item/{absent}"), 404, "Not in the current version"),
            (&format!("/airports/Item/{}", foreign[0]), 421, "serves partition 0/2"),
            ("/airports/diff/2/3", 501, "href=\"/airports/diff/2/3?type=Shop\""),
            ("/airports/diff/2/3?type=Shop", 200, "Only sales changed"),
            ("/airports/Shop", 200, "2 records"),
            ("/airports/Shop/1", 200, "History"),
        ] {
            let page = port.get(path, "");
            let is_right = page.body.contains(text) && page.body.contains("only partition 1/2 of Item");
            assert!(page.status == status && is_right, "{path}: {page:?}");
        }
        assert_eq!(port.get("/airports/Item?q=7", "").header("location"), Some("/airports/item/7"));
    }

    #[test]
    fn a_part_tells_nothing_to_a_token_without_a_right() {
        let sandbox = Sandbox::new();
        publish(&sandbox, 1, &["--parts=64"]);
        sandbox.file("tokens.toml", line("shop", "read = ['airports']") + &line("other", "read = ['flags']"));
        let (_service, port) = instance(
            &sandbox,
            "serve",
            &["--part=9/64", "--partial-type=Item", "--tokens-file=tokens.toml"],
            &[],
        );
        let paths = (0..KEYS).map(|id| format!("/api/airports/Item/{id}"));
        let path = paths.into_iter().find(|path| port.get(path, "shop").status == 421).unwrap();
        assert_eq!(["", "other"].map(|name| port.get(&path, name).status), [401, 404]);
        assert_eq!(port.get(&format!("{path}/history"), "shop").status, 403);
        for path in ["/", "/api"] {
            assert_eq!(
                ["shop", "other"].map(|name| port.get(path, name).body.contains("9/64")),
                [true, false]
            );
        }
    }

    #[test]
    fn a_part_is_not_ready_before_the_owner_has_opted_in() {
        let sandbox = Sandbox::new();
        publish(&sandbox, 1, &[]);
        let mut command = serve(&sandbox, &["data/airports", "--part=0/2", "--partial-type=Item"]);
        Service::spawn(&sandbox, "serve", &mut command).answers("/readyz", "`parts` set to 2 or more");
    }

    #[test]
    fn a_wrong_part_is_refused_at_the_start() {
        let sandbox = Sandbox::new();
        sandbox.file("indexed.toml", "[indexes]\nhash = ['shop/Item/name']");
        sandbox.file("three.toml", "[part]\ncount = 3");
        let check = |arguments: &str| {
            let arguments: Vec<_> =
                ["--check", "data/shop"].into_iter().chain(arguments.split(' ')).collect();
            RunResult::from(serve(&sandbox, &arguments).run_to_end())
        };
        assert!(
            check("--part=3/16 --partial-type=Item")
                .succeeds()
                .stdout
                .ends_with("holds partition 3/16 of Item\n")
        );
        for (arguments, reason) in [
            ("--part=4/4 --partial-type=Item", "counted from 0 to 3"),
            ("--part=1/4", "set part.types, or pass --partial-type"),
            ("--partial-type=Item", "set part.count, or pass --part"),
            ("--config=three.toml --partial-type=Item", "32 or 64, found 3"),
            ("data/flags --part=1/4 --partial-type=Item", "expected DATASET/TYPE"),
            ("--part=1/4 --partial-type=shops/Item", "names none of the followed datasets"),
            ("--config=indexed.toml --part=1/4 --partial-type=Item", "remove its index"),
        ] {
            check(arguments).fails(2, &[reason]);
        }
    }
}
