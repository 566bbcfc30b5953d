//! Stored limits that a small type would exceed with a single record.

use crate::support::Sandbox;

const FOUR_CURRENCIES: &str = "id,rate\n1,9\n2,1\n3,1\n4,1\n";

/// Has ten prices and three currencies.
fn shop() -> Sandbox {
    let sandbox = Sandbox::new();
    sandbox
        .publish("prices.csv", "id\n0\n1\n2\n3\n4\n5\n6\n7\n8\n9\n", &["--type=Price", "--key=id"])
        .succeeds();
    sandbox
        .publish("rates.csv", "id,rate\n1,1\n2,1\n3,1\n", &["--type=Currency", "--key=id", "--new-type"])
        .succeeds();
    sandbox
}

/// Runs the printed commands. They must end the warnings, admit a currency, and keep the limit of the prices.
fn follow(sandbox: &Sandbox, advice: &str) {
    sandbox.publish("rates.csv", FOUR_CURRENCIES, &["--type=Currency"]).fails(3, &["max-change 10%"]);
    for command in advice.lines().filter_map(|line| line.strip_prefix("  hollowcast rules ")) {
        sandbox.run("rules", &command.split(' ').skip(1).collect::<Vec<_>>()).succeeds();
    }
    assert_eq!(sandbox.run("rules", &[]).succeeds().stderr, "");
    sandbox.publish("rates.csv", FOUR_CURRENCIES, &["--type=Currency"]).succeeds();
    sandbox.run("delete", &["1", "2", "--type=Price"]).fails(3, &["max-change Price=10%"]);
}

#[test]
fn a_small_type_is_named_with_limits_by_type() {
    let sandbox = shop();
    let stored = sandbox.run("rules", &["--max-change=10%", "--max-field-change=rate=20%"]);
    stored.fails(0, &["type Currency is so small", "--max-field-change Currency:rate=1"]);
    assert!(!stored.stderr.contains("type Price"), "{stored:?}");
    follow(&sandbox, &stored.stderr);
}

#[test]
fn a_defeated_limit_is_named() {
    let sandbox = shop();
    sandbox.run("rules", &["--max-change=10%"]).succeeds();
    let stored = sandbox.run("rules", &["--max-change=Currency=100%"]);
    stored.fails(0, &["max-change Currency=100% is defeated by max-change 10%"]);
    follow(&sandbox, &stored.stderr);
}
