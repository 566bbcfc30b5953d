//! Filters and pages that follow references.

use hollowcast::consumer::{Memory, StateChange};
use hollowcast::state::IndexDefinition;
use hollowcast::{Consumer, Dataset};
use hollowcast_records::filter::{Condition, Query};
use serde_json::json;

use crate::support::{RunResult, Sandbox};

const OWNERS: &str = "id,name,born\na,Ada,1815\nl,Lin,\n";
const SHOPS: &str = "id,owner,city,floor\n7,a,Bonn,10\n8,l,Ulm,x\n9,gone,Ulm,\n";
const ITEMS: &str = "maker,code,title\nacme,c1,Kettle\nacme,c2,Cup\nbolt,c1,Nut\nbolt,c2,Screw\n";
/// Order 3 has a null shop, order 4 a missing one, and order 5 one whose owner is missing.
const ORDERS: &str = r#"
{"id":1,"shop":7,"also":[8,9],"items":[{"maker":"acme","code":"c1"},{"maker":"bolt","code":"c2"}],"parent":2}
{"id":2,"shop":8,"also":[7,7],"items":[{"maker":"acme","code":"c2"}],"parent":1}
{"id":3,"shop":null,"also":[],"items":[],"parent":null}
{"id":4,"shop":99,"also":[99,8],"items":[{"maker":"none","code":"c1"}],"parent":4}
{"id":5,"shop":9,"also":[],"items":[],"parent":3}"#;

/// Filters, and the orders that match them.
const CASES: &[(&str, &[u64])] = &[
    ("shop.city=Ulm", &[2, 5]),
    ("shop.city!=Ulm", &[1]),
    ("shop.floor=null", &[5]),
    ("shop.owner.name=Ada", &[1]),
    ("shop.owner.name~=LIN", &[2]),
    ("shop.owner.name^=", &[1, 2]),
    ("shop.owner.born=null", &[2]),
    ("shop.owner.born<1900 id<2", &[1]),
    ("shop.owner.born<1900 id=2", &[]),
    ("shop.id>7", &[2, 5]),
    ("shop>7", &[2, 4, 5]),
    ("also.owner.name=Lin", &[1, 4]),
    ("also.owner.name=Ada", &[2]),
    ("also.city=Ulm also.owner=gone", &[1]),
    ("also.owner=l also.owner=gone", &[1]),
    ("items.maker=none", &[4]),
    ("items.title=Cup", &[2]),
    ("items.maker=acme items.code=c2", &[1, 2]),
    ("items=acme,c2", &[2]),
    ("items=none,c1", &[4]),
    ("parent.parent.id=1", &[1]),
    ("parent.parent.parent.parent.parent.parent.parent.shop.city=Bonn", &[2]),
];

fn orders() -> Sandbox {
    let sandbox = Sandbox::new();
    let files = [
        ("Owner", "csv", OWNERS),
        ("Shop", "csv", SHOPS),
        ("Item", "csv", ITEMS),
        ("Order", "jsonl", ORDERS.trim()),
    ];
    let files = files.map(|(name, format, content)| {
        format!("{name}={}", sandbox.file(&format!("{name}.{format}"), content).display())
    });
    let options = "--key=Owner=id --key=Shop=id --key=Item=maker,code --key=Order=id --reference=Shop.owner=Owner \
                   --reference=Order.shop=Shop --reference=Order.also=Shop --reference=Order.items=Item \
                   --reference=Order.parent=Order";
    let arguments: Vec<_> = files.iter().map(String::as_str).chain(options.split_whitespace()).collect();
    sandbox.run("publish", &arguments).succeeds();
    sandbox
}

fn find(sandbox: &Sandbox, line: &str) -> RunResult {
    sandbox.run("find", &line.split(' ').chain(["--type=Order"]).collect::<Vec<_>>())
}

#[test]
fn a_filter_finds_the_records_whose_references_lead_to_a_match() {
    let sandbox = orders();
    for (line, expected) in CASES {
        let found = find(&sandbox, line).succeeds().lines();
        assert_eq!(
            found.iter().map(|order| order["id"].as_u64().unwrap()).collect::<Vec<_>>(),
            *expected,
            "{line}"
        );
    }
}

#[test]
fn a_mistake_behind_a_reference_names_the_whole_path() {
    let sandbox = orders();
    for (line, error) in [
        ("shop.owner.nam=Ada", "Order has no field shop.owner.nam; did you mean shop.owner.name?"),
        ("shop.floor.name=x", "Order has no field shop.floor.name; shop.floor is no reference"),
        ("shop.owner.born=old", "shop.owner.born has the type"),
        ("shop.floor>2", "shop.floor>2: "),
        (
            "shop.city=Ulm,shop.owner.name=Ada",
            "pass each condition separately: shop.city=Ulm shop.owner.name=Ada",
        ),
        ("items=acme", "a key of Item in the form maker,code"),
        ("--sort=shop.city", "shop.city lies behind the reference shop, which only a filter can follow"),
        ("--select=shop.city", "which only a filter can follow"),
        ("parent.parent.parent.parent.parent.parent.parent.parent.shop.city=Ulm", "at most 8 references"),
    ] {
        find(&sandbox, line).fails(2, &[error]);
    }
    sandbox.run("rules", &["--require", "Order:shop.city!=null"]).fails(2, &["only a filter can follow"]);
}

/// Publishes two types from JSON lines, with a reference from `Trip` to `Stop`.
fn trips(stops: &str, trips: &str, options: &str) -> (Sandbox, RunResult) {
    let sandbox = Sandbox::new();
    let files = [("Stop", stops), ("Trip", trips)]
        .map(|(name, lines)| format!("{name}={}", sandbox.file(&format!("{name}.jsonl"), lines).display()));
    let options = options.split_whitespace().chain(["--key=Trip=id"]);
    let result = sandbox.run("publish", &files.iter().map(String::as_str).chain(options).collect::<Vec<_>>());
    (sandbox, result)
}

/// A path behind `key` or `value` was taken for the key of an entry, so it found nothing.
#[test]
fn a_filter_follows_the_references_in_a_map() {
    let (sandbox, published) = trips(
        "{\"id\":\"a\",\"name\":\"Ulm\"}\n{\"id\":\"b.c\",\"name\":\"Bonn\"}",
        "{\"id\":1,\"next\":{\"a\":\"b.c\"}}\n{\"id\":2,\"next\":{\"b.c\":\"a\"}}",
        "--key=Stop=id --column=Trip=next=map --reference=Trip.next.key=Stop --reference=Trip.next.value=Stop",
    );
    published.succeeds();
    let find = |filter| sandbox.run("find", &[filter, "--type=Trip", "--select=id"]);
    for (filter, id) in [("next.key.name=Ulm", 1), ("next.value.name=Ulm", 2), ("next.b.c=a", 2)] {
        assert_eq!(find(filter).succeeds().lines(), [json!({"id": id})], "{filter}");
    }
    find("next.a.name=Bonn").fails(2, &["expected `value` instead of the key of the map"]);
    find("next.value.nam=Ulm").fails(2, &["did you mean next.value.name?"]);
}

#[test]
fn a_composite_reference_with_an_inferred_number_is_refused_with_advice_that_works() {
    let (stop, trip) = (r#"{"line":"U2","at":7,"name":"Zoo"}"#, r#"{"id":1,"to":{"line":"U2","at":7}}"#);
    let options = "--key=Stop=line,at --reference=Trip.to=Stop";
    let (_sandbox, refused) = trips(stop, trip, options);
    refused.fails(2, &["its `at` is optional", "give both columns the type Text"]);
    let (sandbox, published) =
        trips(stop, trip, &format!("{options} --column=Stop=at=Text --column=Trip=to.at=Text"));
    published.succeeds();
    assert_eq!(sandbox.run("find", &["to.name=Zoo", "--type=Trip"]).succeeds().lines().len(), 1);
}

#[test]
fn a_composite_reference_equals_its_key_in_any_spelling() {
    let (sandbox, published) = trips(
        r#"{"line":"U2","host":"2001:db8::1"}"#,
        r#"{"id":1,"to":{"line":"U2","host":"2001:DB8:0::1"}}"#,
        "--key=Stop=line,host --column=Stop=host=ip --reference=Trip.to=Stop",
    );
    published.succeeds();
    for (filter, matches) in [("to=U2,2001:db8::1", 1), ("to=U2,2001:db8::2", 0)] {
        assert_eq!(sandbox.run("find", &[filter, "--type=Trip"]).succeeds().lines().len(), matches);
    }
}

#[cfg(feature = "services")]
#[test]
fn the_link_to_the_referring_records_finds_every_spelling_of_the_key() {
    let (sandbox, published) = trips(
        r#"{"host":"2001:db8::1"}"#,
        r#"{"id":1,"to":"2001:DB8:0::1"}"#,
        "--key=Stop=host --column=Stop=host=ip --reference=Trip.to=Stop",
    );
    published.succeeds();
    let mut command = sandbox.command("serve");
    let service =
        crate::support::service::Service::spawn(&sandbox, "serve", command.arg("--listen=127.0.0.1:0"));
    service.answers("/api/airports/Stop/2001:db8::1", "host");
    let page = service.get("/airports/Stop/2001:db8::1");
    let search =
        page.split_once("\">Trip by to</a>").unwrap().0.rsplit('"').next().unwrap().replace("&amp;", "&");
    let found = service.get(&format!("/api{search}&select=id"));
    assert!(found.contains(r#""records":[{"id":1}]"#), "{found}");
}

/// No stored byte changes, but a program reads another duration, or a reference begins to lead to a record.
#[tokio::test]
async fn a_new_logical_type_behind_a_reference_is_a_deep_change() {
    let (stop, trip) = (r#"{"host":"2001:db8::1","wait":3}"#, r#"{"id":1,"to":"2001:DB8:0::1"}"#);
    let (sandbox, published) = trips(stop, trip, "--key=Stop=host --reference=Trip.to=Stop");
    published.succeeds();
    let dataset = Dataset::open(sandbox.dataset().to_str().unwrap()).unwrap();
    let consumer = Consumer::builder(&dataset).memory(Memory::Heap).track_references("Trip");
    let consumer = Box::pin(consumer.start()).await.unwrap();
    let stops = format!("Stop={}", sandbox.file("Stop.jsonl", stop).display());
    for options in [
        "--column=host=ip",
        "--column=wait=duration(s)",
        "--column=wait=duration(ms) --column=host=ip --drop-type=Stop --key=Stop=host",
    ] {
        let previous = consumer.state();
        sandbox.run("publish", &options.split(' ').chain([&*stops]).collect::<Vec<_>>()).succeeds();
        consumer.refresh().await.unwrap();
        let change = StateChange { previous, state: consumer.state() };
        assert_eq!(change.deep_keys("Trip").unwrap().changed.len(), 1, "{options}");
    }
}

#[tokio::test]
async fn indexes_along_paths_change_no_answer_and_a_renamed_target_does() {
    let sandbox = orders();
    let builder = || {
        Consumer::builder(&Dataset::open(sandbox.dataset().to_str().unwrap()).unwrap()).memory(Memory::Heap)
    };
    let paths =
        ["shop.city", "shop.floor", "shop.owner.name", "shop.owner.born", "also.owner", "items.title"];
    let indexed =
        paths.iter().fold(builder(), |all, path| all.index(IndexDefinition::sorted(path, "Order", [path])));
    let indexed = indexed.index(IndexDefinition::hash("both", "Order", ["also.city", "also.owner"]));
    let (plain, indexed) = (builder().start().await.unwrap(), Box::pin(indexed.start()).await.unwrap());
    let ask = |consumer: &Consumer, line: &str| -> hollowcast::Result<(Vec<u64>, u64)> {
        let state = consumer.state();
        let conditions: Vec<Condition> = line.split(' ').map(|filter| filter.parse().unwrap()).collect();
        let query = || Query::new(&state, state.schema().find_type("Order").unwrap(), &conditions);
        let (found, orders) = (query()?.find()?, state.records("Order")?);
        assert_eq!(query()?.limit(0).find()?.matches, found.rows.len() as u64, "{line}");
        let ids = found.rows.iter().map(|row| orders.key(*row).unwrap().to_string().parse().unwrap());
        Ok((ids.collect(), found.searched))
    };
    for (line, expected) in CASES {
        assert_eq!(ask(&indexed, line).unwrap().0, *expected, "{line}");
    }
    sandbox.run("set", &["l", "name=Ada", "--type=Owner"]).succeeds();
    for (consumer, searched) in [(&plain, 5), (&indexed, 2)] {
        consumer.refresh().await.unwrap();
        assert_eq!(ask(consumer, "shop.owner.name=Ada").unwrap(), (vec![1, 2], searched));
    }
    let narrow = Box::pin(builder().types(["Order", "Shop"]).start()).await.unwrap();
    assert_eq!(ask(&narrow, "shop.city=Bonn").unwrap().0, [1]);
    let error = ask(&narrow, "shop.owner.name=Ada").unwrap_err().to_string();
    assert!(error.starts_with("cannot follow shop.owner.name: type Owner was filtered out"), "{error}");
}

#[cfg(feature = "services")]
#[test]
fn the_page_of_a_record_links_to_its_targets_and_to_the_records_that_refer_to_it() {
    let sandbox = orders();
    let mut command = sandbox.command("serve");
    let service =
        crate::support::service::Service::spawn(&sandbox, "serve", command.arg("--listen=127.0.0.1:0"));
    service.answers("/api/airports/Order?q=shop.owner.name%3DAda&select=id", r#""records":[{"id":1}]"#);
    // Returns the address of the link with this text.
    let link = |page: &str, text: &str| {
        let page = service.get(page).replace("<bdi>", "").replace("</bdi>", "");
        let (before, after) =
            page.split_once(&format!("\">{text}</a>")).unwrap_or_else(|| panic!("{text}: {page}"));
        (
            before.rsplit('"').next().unwrap().replace("&amp;", "&"),
            after.starts_with(" <span class=\"none\">not in"),
        )
    };
    for (order, text, address, is_missing) in [
        (1, "Shop 7", "Shop/7", false),
        (1, "Shop 9", "Shop/9", false),
        (1, "Item bolt,c2", "Item/bolt%2Cc2", false),
        (1, "Order 2", "Order/2", false),
        (4, "Shop 99", "Shop/99", true),
    ] {
        let expected = (format!("/airports/{address}?version=1"), is_missing);
        assert_eq!(link(&format!("/airports/Order/{order}"), text), expected);
    }
    assert!(!service.get("/airports/Order/3").contains("Refers to"));
    for (page, text, keys) in [
        ("Shop/8", "Order by shop", r#"[{"id":2}]"#),
        ("Shop/8", "Order by also", r#"[{"id":1},{"id":4}]"#),
        ("Item/acme,c2", "Order by items", r#"[{"id":2}]"#),
        ("Owner/a", "Shop by owner", r#"[{"id":7}]"#),
    ] {
        let (search, _) = link(&format!("/airports/{page}"), text);
        assert!(service.get(&search).starts_with("HTTP/1.1 200"), "{search}");
        let found = service.get(&format!("/api{search}&select=id"));
        assert!(found.contains(&format!("\"records\":{keys}")), "{found}");
    }
}
