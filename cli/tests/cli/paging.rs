//! Following `next` in the lists and searches of `serve`.

use serde_json::{Value, json};

use crate::support::Sandbox;
use crate::support::service::Service;

const ITEM: [&str; 2] = ["--type=Item", "--key=id"];

fn publish(sandbox: &Sandbox, items: &[Value], options: &[&str]) {
    let lines: Vec<_> = items.iter().map(Value::to_string).collect();
    sandbox.publish("items.jsonl", &lines.join("\n"), options).succeeds();
}

/// Starts an instance that shares no files with others.
fn serve(sandbox: &Sandbox, name: &str, variables: &[(&str, &str)]) -> Service {
    let mut command = sandbox.command("serve");
    command.args(["--listen=127.0.0.1:0", "--name=", "--poll=20ms"]).envs(variables.iter().copied());
    Service::spawn(sandbox, name, command.env("HOLLOWCAST_STATE_DIR", sandbox.folder().join(name)))
}

fn awaits(service: &Service, version: u64) {
    service.answers("/api/airports/Item?limit=1&select=id", &format!(r#""version":{version},"#));
}

/// Returns a page, or an error with its status.
fn page(service: &Service, parameters: &str, after: &Value) -> Value {
    let after = after.as_str().map_or_default(|after| format!("&after={after}"));
    let parameters = parameters.replace('<', "%3C").replace('>', "%3E");
    let answer = service.get(&format!("/api/airports/Item?{parameters}{after}"));
    let mut page: Value = serde_json::from_str(answer.split_once("\r\n\r\n").unwrap().1).unwrap();
    page["status"] = answer[9..12].parse::<u16>().unwrap().into();
    page
}

fn records(page: &Value) -> &[Value] {
    page["records"].as_array().unwrap_or_else(|| panic!("{page}"))
}

fn ids(page: &Value) -> Vec<u64> {
    records(page).iter().map(|record| record["id"].as_u64().unwrap()).collect()
}

/// Returns the ids on each page.
fn pages(service: &Service, parameters: &str) -> Vec<Vec<u64>> {
    let first = page(service, parameters, &Value::Null);
    let later = |last: &Value| last["next"].is_string().then(|| page(service, parameters, &last["next"]));
    std::iter::successors(Some(first), later).take(100).map(|page| ids(&page)).collect()
}

#[track_caller]
fn assert_refused(page: &Value, status: u16, reason: &str) {
    assert!(page["status"] == status && page["error"].as_str().unwrap().contains(reason), "{page}");
}

mod busy {
    use super::*;

    #[test]
    fn a_cursor_holds_only_in_its_order() {
        let sandbox = Sandbox::new();
        let items: Vec<_> = (0..6).map(|id| json!({"id": id, "name": format!("of {}", 9 - id)})).collect();
        publish(&sandbox, &items, &ITEM);
        let service = serve(&sandbox, "keyed", &[]);
        awaits(&service, 1);
        let next = &page(&service, "sort=name&limit=2", &Value::Null)["next"];
        assert_eq!(ids(&page(&service, "sort=name&limit=3", next)), [3, 2, 1]);
        for parameters in ["sort=-name", "sort=id", ""] {
            assert_refused(&page(&service, parameters, next), 400, "sort order");
        }
        assert_eq!(ids(&page(&service, "sort=name&limit=2", &json!("3"))), [2, 1]);
        assert_refused(&page(&service, "sort=name", &json!("10001")), 400, "at most 10000 records to skip");
        // The record whose key is the text comes first, and only once.
        assert_eq!(pages(&service, "q=5&limit=1"), [[5], [4]]);

        // Each dataset has a seed of its own.
        let sandboxes = [Sandbox::new(), Sandbox::new()];
        let [first, second] = sandboxes.each_ref().map(|sandbox| {
            publish(sandbox, &items, &["--type=Item", "--no-key"]);
            let service = serve(sandbox, "keyless", &[]);
            awaits(&service, 1);
            service
        });
        let next = &page(&first, "limit=2", &Value::Null)["next"];
        assert_eq!(records(&page(&first, "", next)).len(), 4);
        assert_refused(&page(&second, "", next), 400, "hash seed");
    }

    #[test]
    fn long_values_have_short_cursors() {
        let sandbox = Sandbox::new();
        let item = |id: u64, first: &str| json!({"id": id, "name": format!("{}{id}", first.repeat(50_000))});
        let mut items = vec![item(4, "a"), item(3, "b"), item(1, "c"), item(2, "c"), item(0, "d")];
        publish(&sandbox, &items, &ITEM);
        let service = serve(&sandbox, "long", &[]);
        awaits(&service, 1);
        assert_eq!(pages(&service, "sort=name&select=id&limit=1").concat(), [4, 3, 1, 2, 0]);
        assert_eq!(pages(&service, "sort=-name&select=id&limit=1").concat(), [0, 2, 1, 3, 4]);
        let [unique, shared] = [2, 3]
            .map(|limit| page(&service, &format!("sort=name&limit={limit}"), &Value::Null)["next"].take());
        assert!(unique.as_str().unwrap().len() < 1100);

        items.drain(1..3);
        publish(&sandbox, &items, &[]);
        awaits(&service, 2);
        assert_refused(&page(&service, "sort=name", &shared), 400, "its record has changed");
        assert_eq!(ids(&page(&service, "sort=name", &unique)), [2, 0]);
    }

    #[test]
    fn a_late_page_reads_as_little_of_an_index_as_the_first() {
        let sandbox = Sandbox::new();
        let item = |id: i32| json!({"id": id, "low": id - 2000, "part": f64::from(id - 2000) / 8.0, "name": format!("n{id:04}")});
        publish(&sandbox, &(0..3000).map(item).collect::<Vec<_>>(), &ITEM);
        let indexes = "airports/Item/low,airports/Item/part,airports/Item/name";
        let service = serve(&sandbox, "indexed", &[("HOLLOWCAST_INDEXES_SORTED", indexes)]);
        awaits(&service, 1);
        for (field, filter) in [("low", "low>-9999"), ("part", "part<9999"), ("name", "name>a")] {
            for (sign, expected) in [("", [1502, 1503]), ("-", [1497, 1496])] {
                let parameters = format!("q={filter}&sort={sign}{field}&limit=2");
                let next = &page(&service, &parameters, &json!("1500"))["next"];
                let late = page(&service, &parameters, next);
                assert_eq!(ids(&late), expected, "{parameters}");
                assert_eq!([&late["searched"], &late["matches"]], [3, 3000], "{parameters}");
            }
        }
        // A cursor from beyond the range of the filter.
        let next = &page(&service, "sort=low&limit=10", &Value::Null)["next"];
        assert_eq!(ids(&page(&service, "q=low>=0&sort=low&limit=2", next)), [2000, 2001]);
        assert!(records(&page(&service, "q=low<-1995&sort=low", next)).is_empty());
    }
}

mod slow {
    use std::cmp::Ordering;
    use std::io::{Read, Write};

    use hollowcast::environment::{Random, SeededRandom};

    use super::*;

    /// More than the sections after which a consumer compacts its overlay.
    const VERSIONS: u64 = 80;
    const NAMES: [&str; 7] = ["", "a", "a\0", "a\0b", "teapot of clay", "teapot of glass", "Ünïcode"];
    /// Each filter, and the records that it means.
    const FILTERS: [(&str, fn(&Value) -> bool); 7] = [
        ("", |_| true),
        ("", |_| true),
        ("shelf>-2", |item| item["shelf"].as_i64() > Some(-2)),
        ("shelf=1", |item| item["shelf"] == 1),
        ("price<=2.5", |item| item["price"].as_f64().is_some_and(|price| price <= 2.5)),
        ("name>=a", |item| item["name"].as_str() >= Some("a")),
        ("TEAPOT", |item| item["name"].as_str().is_some_and(|name| name.contains("teapot"))),
    ];

    /// A dataset that changes at random, and two instances that hold it in different forms.
    struct Shop {
        sandbox: Sandbox,
        random: SeededRandom,
        items: Vec<Value>,
        /// Each record that is written gets a new stamp, so it never equals an earlier one.
        stamps: u64,
        version: u64,
        instances: Vec<Service>,
    }

    impl Shop {
        fn open(seed: u64, key: &str) -> Self {
            let (sandbox, random) = (Sandbox::new(), SeededRandom::new(seed));
            let mut shop =
                Self { sandbox, random, items: Vec::new(), stamps: 0, version: 1, instances: Vec::new() };
            shop.items = (0..400).map(|_| shop.item(None)).collect();
            publish(&shop.sandbox, &shop.items, &["--type=Item", key, "--column=price=Float64"]);
            let indexes = "airports/Item/shelf,airports/Item/price,airports/Item/name";
            let variables = [("HOLLOWCAST_PACKED", "false"), ("HOLLOWCAST_INDEXES_SORTED", indexes)];
            shop.instances =
                vec![serve(&shop.sandbox, "plain", &variables), serve(&shop.sandbox, "packed", &[])];
            shop.instances.iter().for_each(|instance| awaits(instance, 1));
            shop
        }

        fn below(&self, bound: usize) -> usize {
            (self.random.next_u64() % bound as u64) as usize
        }

        fn item(&mut self, id: Option<u64>) -> Value {
            self.stamps += 1;
            let number = || (self.below(8) > 0).then(|| self.below(9) as i32 - 4);
            json!({
                "id": id.unwrap_or(self.stamps),
                "stamp": self.stamps,
                "shelf": number(),
                "price": number().map(|number| f64::from(number) * 1.25),
                "name": NAMES.get(self.below(NAMES.len() + 1)),
            })
        }

        /// Publishes a version. One instance may still have the one before.
        fn change(&mut self) {
            for _ in 0..3 {
                let (removed, changed) = (self.below(self.items.len()), self.below(self.items.len()));
                self.items[removed] = self.item(None);
                self.items[changed] = self.item(self.items[changed]["id"].as_u64());
            }
            publish(&self.sandbox, &self.items, &[]);
            self.version += 1;
            if self.version.is_multiple_of(25) {
                // This instance begins with a new base, while the other one gathers changes and compacts them.
                self.sandbox.run("snapshot", &[]).succeeds();
                self.instances[1] = serve(&self.sandbox, &format!("packed-{}", self.version), &[]);
                awaits(&self.instances[1], self.version);
            }
            awaits(&self.instances[self.below(2)], self.version);
        }

        /// Follows `next` through a random search, and compares the records that stay unchanged with `export`.
        fn check_search(&mut self, has_key: bool) {
            let (filter, holds) = FILTERS[self.below(FILTERS.len())];
            let field =
                |_| format!("{}{}", ["", "-"][self.below(2)], ["shelf", "price", "name"][self.below(3)]);
            let sort: Vec<_> = (0..self.below(3)).map(field).collect();
            let parameters = format!("q={filter}&sort={}&limit={}", sort.join(","), 5 + self.below(60));
            self.instances.iter().for_each(|instance| awaits(instance, self.version));
            let before = self.sandbox.run("export", &[]).lines();
            let (mut found, mut next) = (Vec::new(), Value::Null);
            loop {
                let mut page = page(&self.instances[self.below(2)], &parameters, &next);
                found.extend_from_slice(records(&page));
                next = page["next"].take();
                if next.is_null() {
                    break;
                }
                assert!(found.len() < 2 * before.len(), "{parameters} does not end");
                if self.below(4) == 0 {
                    self.change();
                }
            }
            assert!(found.iter().all(holds), "{parameters}");
            assert!(found.is_sorted_by(|left, right| order(&sort, left, right).is_le()), "{parameters}");
            let mut expected = self.sandbox.run("export", &[]).lines();
            expected.retain(|item| holds(item) && before.contains(item));
            found.retain(|item| expected.contains(item));
            let by_key = |left: &Value, right: &Value| {
                order(&sort, left, right).then(left["id"].as_u64().cmp(&right["id"].as_u64()))
            };
            expected.sort_by(by_key);
            if !has_key {
                found.sort_by(by_key);
            }
            assert_eq!(found, expected, "{parameters} in version {}", self.version);
        }
    }

    /// Compares records by some fields, with null last in both directions.
    fn order(sort: &[String], left: &Value, right: &Value) -> Ordering {
        let by_field = |field: &String| {
            let [left, right] = [left, right].map(|item| &item[field.trim_start_matches('-')]);
            let upwards =
                left.as_f64().partial_cmp(&right.as_f64()).unwrap().then(left.as_str().cmp(&right.as_str()));
            left.is_null().cmp(&right.is_null()).then(if field.starts_with('-') {
                upwards.reverse()
            } else {
                upwards
            })
        };
        sort.iter().map(by_field).fold(Ordering::Equal, Ordering::then)
    }

    #[test]
    fn pages_have_each_unchanged_record_once_on_any_instance() {
        // A list of records without a key follows their hashes, as a large list does.
        for (seed, key) in [(1, "--key=id"), (2, "--no-key")] {
            let mut shop = Shop::open(seed, key);
            while shop.version < VERSIONS {
                shop.check_search(key != "--no-key");
            }
        }
    }

    #[test]
    fn the_history_of_a_large_record_ends_early() {
        let sandbox = Sandbox::new();
        // JSON takes six bytes for each of these characters, so the old and the new value have 12 MB together.
        for (letter, options) in [("\u{1}", &ITEM[..]), ("\u{2}", &[]), ("\u{3}", &[]), ("\u{4}", &[])] {
            publish(&sandbox, &[json!({"id": 1, "name": letter.repeat(1_000_000)})], options);
        }
        let service = serve(&sandbox, "history", &[]);
        awaits(&service, 4);
        let answer = service.get("/api/airports/Item/1/history");
        let history: Value = serde_json::from_str(answer.split_once("\r\n\r\n").unwrap().1).unwrap();
        assert_eq!(history["is_complete"], false);
        assert!(history["changes"].as_array().unwrap().len() <= 2);
    }

    #[test]
    fn the_schema_counts_only_as_many_values_as_fit_in_memory() {
        let sandbox = Sandbox::new();
        // Each of 100 fields has a hundredth of the million values that are counted.
        let others: Vec<_> = (0..98).map(|field| format!("other{field}")).collect();
        let line = |id| format!("{id},n{},n{id}{}\n", id % 10_000, ",x".repeat(others.len()));
        let file =
            format!("id,enough,more,{}\n{}", others.join(","), (0..10_001).map(line).collect::<String>());
        sandbox.publish("items.csv", &file, &ITEM).succeeds();
        let service = serve(&sandbox, "distinct", &[]);
        service.answers("/airports/schema", ">many<");
        let answer = service.get("/api/airports/schema");
        let schema: Value = serde_json::from_str(answer.split_once("\r\n\r\n").unwrap().1).unwrap();
        let fields = &schema["types"][0]["fields"];
        assert_eq!([1, 2, 3].map(|field| fields[field]["distinct"].as_u64()), [Some(10_000), None, Some(1)]);
    }

    #[test]
    fn a_web_page_that_nobody_reads_gives_its_memory_to_the_next() {
        let sandbox = Sandbox::new();
        // HTML takes five bytes for each of these characters, so the page of the record has 36 MB.
        publish(&sandbox, &[json!({"id": 1, "notes": vec!["&".repeat(4_000); 1_800]})], &ITEM);
        let service = serve(&sandbox, "unread", &[]);
        awaits(&service, 1);
        let (mut unread, mut status) = (service.connect(), [0; 12]);
        unread.write_all(b"GET /airports/Item/1 HTTP/1.0\r\n\r\n").unwrap();
        unread.read_exact(&mut status).unwrap();
        assert!(status.ends_with(b"200"));
        assert_eq!(&service.get("/airports")[9..12], "200");
        service.answers("/airports/Item/1", "HTTP/1.1 200");
        let mut rest = Vec::new();
        let _ = unread.read_to_end(&mut rest);
        assert!(rest.len() < 36_000_000, "both pages were in memory");
    }

    #[test]
    fn filters_that_would_remember_too_many_records_are_refused() {
        let sandbox = Sandbox::new();
        let rows: String = (0..45_000).map(|id| format!("{id},{}\n", id / 2)).collect();
        let options = [&ITEM[..], &["--reference=Item.up=Item"]].concat();
        sandbox.publish("items.csv", &format!("id,up\n{rows}"), &options).succeeds();
        let service = serve(&sandbox, "references", &[]);
        awaits(&service, 1);
        // Each filter takes a byte for each record at each of its eight steps.
        let filters = |count| format!("q=id=256{}", "+up.up.up.up.up.up.up.up.id>0".repeat(count));
        assert_eq!(ids(&page(&service, &filters(50), &Value::Null)), [256]);
        assert_refused(&page(&service, &filters(99), &Value::Null), 400, "use fewer such filters");
    }

    #[test]
    fn large_records_end_a_page_and_refuse_a_comparison() {
        let sandbox = Sandbox::new();
        // JSON takes six bytes for each of these characters.
        let name = "\u{1}".repeat(500_000);
        let items: Vec<_> = (0..24).map(|id| json!({"id": id, "name": name})).collect();
        publish(&sandbox, &items[..1], &ITEM);
        publish(&sandbox, &items, &[]);
        let service = serve(&sandbox, "large", &[]);
        awaits(&service, 2);
        assert_eq!(pages(&service, "q=id<5"), [&[0, 1][..], &[2, 3], &[4]]);
        assert!(service.get("/api/airports/diff/1/2").starts_with("HTTP/1.1 413"));
        assert!(service.get("/api/airports/diff/1/2?limit=1").starts_with("HTTP/1.1 200"));
    }
}
