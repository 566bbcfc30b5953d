//! Filters, searches and rules that seem to join several conditions.

use hollowcast::Dataset;
use hollowcast::internal::rules::{self, Rule};

use crate::support::Sandbox;

const ITEMS: &str =
    "sku,title,price,list price\nA,,0,1\nB,Kettle,3,4\nC,War AND Peace,9,9\nD,x price>0,1,1\n";

fn items() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox.publish("items.csv", ITEMS, &["--type=Item", "--key=sku"]).succeeds();
    sandbox
}

#[test]
fn find_shows_the_right_spelling() {
    let sandbox = items();
    let refuses = |filter: &str, advice: &str| {
        sandbox.run("find", &[filter, "--count"]).fails(2, &[advice]);
    };
    for between in [" ", " AND ", " and ", " && ", "&&", "&", ",", ", ", "; ", "\n", " AND ("] {
        refuses(&format!("title=Kettle{between}price>0"), ": title=Kettle 'price>0'.");
    }
    for (filter, advice) in [
        ("title = 'Tea pot' And price >= 1 AND sku <> B", r#": 'title="Tea pot"' 'price>=1' 'sku!=B'."#),
        ("title~=kettle list price==4", ": 'title~=kettle' 'list price=4'."),
        ("title!=null AND price IS NOT NULL", ": 'title!=null' 'price!=null'."),
        ("title=Kettle AND prize>0", ": title=Kettle 'prize>0'."),
        ("title=O'Brien AND sku=A", r": 'title=O'\''Brien' sku=A."),
        ("title>=A and <L", ": 'title>=A' 'title<L'."),
        ("title=Kettle AND sku IN (A, B)", "each with one of ="),
        ("title=Kettle AND sku IN(A,B)", "each with one of ="),
        ("title=Kettle and sku in ['A']", "each with one of ="),
        ("title=Kettle and len(sku)>0", "each with one of ="),
        ("title=Kettle and price gt 0", "each with one of ="),
        ("title=Kettle && !price", "each with one of ="),
        ("title!=null and not empty", "each with one of ="),
        ("title=Kettle or sku contains A", "no OR"),
        ("title=Kettle or title=Pot", "no OR"),
        ("title=Kettle|price>0", "no OR"),
        ("title=Kettle AND NOT price=0", "no OR"),
        ("sku='A' or 'B'", "no OR"),
        ("title=Kettle PRICE>0", "each condition separately"),
        ("sku=A OR B", "no OR"),
        ("title='Kettle'", r#"write title="Kettle"."#),
        ("title!=NULL", "write title!=null."),
    ] {
        refuses(filter, advice);
    }
    sandbox.run("find", &["price>0 AND title=Kettle"]).fails(2, &["'price>0' title=Kettle"]);
    sandbox.run("find", &["price>0", "AND", "title=Kettle"]).fails(2, &["each condition separately"]);
    sandbox.run("find", &[r#"title="Kettle" price>0"#]).fails(2, &["each condition separately"]);
}

#[test]
fn ordinary_and_quoted_values_keep_their_meaning() {
    let sandbox = items();
    sandbox.run("find", &["title=x price>0"]).fails(2, &["put it in double quotes"]);
    for (filter, count) in [
        ("title=War AND Peace", 1),
        (r#"title="x price>0""#, 1),
        ("title=Value and price", 0),
        ("title=War and Peace (1869)", 0),
        ("title=Why E=mc²", 0),
        ("title=/search?a=1&b=2", 0),
        ("title=A price like no other", 0),
        ("title='s-Hertogenbosch", 0),
    ] {
        let found = sandbox.run("find", &[filter, "--count"]).succeeds();
        assert_eq!((found.json(), &*found.stderr), (count.into(), ""), "{filter}");
    }
}

#[test]
fn a_rule_that_seems_to_join_conditions_is_refused() {
    let (sandbox, joined) = (items(), "Item:title!=null AND price>0");
    let advice = "a rule of its own: 'Item:title!=null' 'Item:price>0'";
    sandbox.publish("items.csv", ITEMS, &["--require", joined]).fails(2, &[advice]);
    sandbox.run("rules", &["--require", joined]).fails(2, &[advice]);
    for rule in ["title!=a AND title!=b", "title!='a'"] {
        sandbox.run("rules", &["--require", rule]).fails(2, &["put it in double quotes"]);
    }
    assert_eq!(sandbox.run("rules", &[]).stdout, "no rules\n");
    assert_eq!(sandbox.run("rules", &["--require", r#"title!="a price>0""#]).succeeds().stderr, "");

    // The command refuses such a rule, but a dataset may have stored one.
    let dataset = Dataset::open(sandbox.dataset()).unwrap();
    let edit = |_| Ok(vec![Rule::from(&*format!("require {joined}"))]);
    tokio::runtime::Runtime::new().unwrap().block_on(rules::change(&dataset, "ops", "", &edit)).unwrap();
    sandbox.run("set", &["B", "price=0"]).fails(3, &[advice]);
    sandbox.run("rules", &["--remove", "--require", joined]).succeeds();
    sandbox.run("set", &["B", "price=0"]).succeeds();
}

#[cfg(feature = "services")]
#[test]
fn a_search_refuses_connectives() {
    let sandbox = items();
    let service = crate::support::service::Service::spawn(
        &sandbox,
        "serve",
        sandbox.command("serve").arg("--listen=127.0.0.1:0"),
    );
    service.answers("/api/airports/Item/B", "Kettle");
    let search = |line: &str| service.get(&format!("/api/airports/Item?q={line}"));
    for (line, advice) in [
        ("title=Kettle+AND+price=3", "by spaces: title=Kettle price=3."),
        ("title=Kettle+and+price=3", "by spaces: title=Kettle price=3."),
        ("title=Kettle%26price=3", "by spaces: title=Kettle price=3."),
        ("title=Kettle,+price=3", "write title=Kettle."),
        ("kettle+OR+pot", "no OR"),
        ("title='Tea+pot'", r#"write title=\"Tea pot\""#),
    ] {
        let answer = search(line);
        assert!(answer.contains("400 Bad Request") && answer.contains(advice), "{answer}");
    }
    for line in ["title=Kettle+price=3", "price=9+war+and+peace", "War+%22AND%22+Peace"] {
        assert!(search(line).contains(r#""matches":1"#), "{}", search(line));
    }
}
