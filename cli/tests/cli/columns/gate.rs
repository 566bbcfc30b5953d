//! The default checks: their limits, and what each consent covers.

use std::ops::Range;

use super::{dataset, promote, unfilled};
use crate::support::Sandbox;

/// Returns a table with a row for each of `ids`.
fn table(header: &str, ids: Range<u32>, cells: impl Fn(u32) -> &'static str) -> String {
    ids.fold(format!("id,{header}\n"), |text, id| text + &format!("{id},{}\n", cells(id)))
}

/// Returns 100 records in JSON, of which the first `count` have `member`.
fn objects(member: &str, count: u32) -> String {
    let line =
        |id| if id < count { format!(r#"{{"id":{id},{member}}}"#) } else { format!(r#"{{"id":{id}}}"#) };
    (0..100).map(line).collect::<Vec<_>>().join("\n")
}

/// Expects that a dry run and the run itself refuse a file, that `status` says why, and that nothing is published.
#[track_caller]
fn is_refused(sandbox: &Sandbox, (name, content): (&str, &str), options: &[&str], reason: &str) {
    let versions = sandbox.versions();
    let dry_run = sandbox.publish(name, content, &[options, &["--dry-run"]].concat());
    dry_run.fails(3, &[]);
    assert!(dry_run.stdout.contains(reason), "{dry_run:?}");
    sandbox.publish(name, content, options).fails(3, &[reason]);
    let status = sandbox.run("status", &[]);
    assert!(status.stdout.contains(reason), "{status:?}");
    assert_eq!(sandbox.versions(), versions);
}

#[test]
fn a_file_may_remove_a_tenth_of_the_keys_or_five() {
    for (records, allowed) in [(200, 20), (30, 5)] {
        let prices = |ids| table("price", ids, |_| "7");
        let sandbox = dataset("1.csv", &prices(0..records), &[]);
        let reason = format!("{} of {records} records would be removed", allowed + 1);
        // New keys do not make up for the removed ones.
        is_refused(&sandbox, ("2.csv", &prices(allowed + 1..2 * records)), &[], &reason);
        sandbox.publish("2.csv", &prices(allowed..records), &[]).succeeds();
    }
}

#[test]
fn a_stored_limit_replaces_the_default() {
    let prices = |ids| table("price", ids, |_| "7");
    let sandbox = dataset("1.csv", &prices(0..100), &[]);
    sandbox.run("rules", &["--max-removed=30%"]).succeeds();
    sandbox.publish("2.csv", &prices(31..100), &[]).fails(3, &["more than the limit of 30"]);
    sandbox.publish("2.csv", &prices(30..100), &[]).succeeds();
}

#[test]
fn only_its_name_accepts_an_emptied_column() {
    let faxes = |count: u32| table("price,fax", 0..100, move |id| if id < count { "7,x" } else { "7," });
    let sandbox = dataset("1.csv", &faxes(11), &[]);
    for options in [&[][..], &["--allow-missing"], &["--allow-missing=price"], &["--allow-missing=Sale=fax"]]
    {
        is_refused(&sandbox, ("2.csv", &faxes(0)), options, "would lose all their values: fax;");
    }
    let staging = dataset("1.csv", &faxes(0), &["--column=fax=Text"]);
    promote(&staging, &sandbox, &[]).fails(3, &["would lose all their values: fax;"]);
    sandbox.publish("2.csv", &faxes(0), &["--allow-missing=Item=fax"]).succeeds();

    for count in [10, 0, 100, 1] {
        sandbox.publish("3.csv", &faxes(count), &[]).succeeds();
    }
}

#[test]
fn a_name_accepts_the_loss_of_no_other_column() {
    let sandbox = dataset("1.csv", "id,price,fax\n1,5,x\n", &[]);
    sandbox
        .publish("2.csv", "id\n1\n", &["--allow-missing=fax"])
        .fails(3, &["pass --allow-missing=price to"]);
    sandbox.change("--upsert", "2.csv", "id\n1\n", &["--allow-missing=fax"]).fails(3, &["lacks price: "]);
    sandbox.change("--merge", "2.csv", "id,price\n1,6\n", &["--allow-missing=fax"]).succeeds();
    assert_eq!(unfilled(&sandbox), [""; 0]);
    sandbox.change("--merge", "2.csv", "id,price\n2,6\n", &["--allow-missing=fax"]).succeeds();
    assert_eq!(unfilled(&sandbox), ["Item.fax"]);
}

#[test]
fn a_member_of_json_may_go_unless_many_records_had_it() {
    let sandbox = dataset("1.jsonl", &objects(r#""sale":true"#, 11), &[]);
    is_refused(&sandbox, ("2.jsonl", &objects("", 0)), &[], "lacks these fields: sale;");
    sandbox.publish("2.jsonl", &objects(r#""sale":true"#, 10), &[]).succeeds();
    sandbox.publish("3.jsonl", &objects("", 0), &[]).succeeds();
}

#[test]
fn even_a_rare_member_is_not_renamed_without_its_name() {
    let sandbox = dataset("1.jsonl", &objects(r#""offers":[{"discount":3}]"#, 2), &[]);
    let renamed = objects(r#""offers":[{"rebate":3}]"#, 2);
    for options in [&[][..], &["--allow-missing"]] {
        is_refused(
            &sandbox,
            ("2.jsonl", &renamed),
            options,
            "offers[].discount may have been renamed to offers[].rebate",
        );
    }
    sandbox.publish("2.jsonl", &renamed, &["--fill=offers[].discount=offers[].rebate"]).succeeds();
    sandbox.publish("2.jsonl", &renamed, &["--allow-missing=offers[].discount"]).succeeds();
    assert_eq!(unfilled(&sandbox).len(), 1);
}

#[test]
fn the_first_renamed_record_is_refused() {
    let sandbox = dataset("1.csv", "id,price,fax\n1,5,x\n2,6,\n", &[]);
    let upsert = |row: &str| {
        sandbox.change("--upsert", "2.csv", &format!("id,price,fax,net\n{row}\n"), &["--new-column"])
    };
    upsert("3,,x,7").fails(3, &["price may have been renamed to net"]);
    sandbox
        .publish("2.csv", "id,price,fax,net\n1,5,x,\n2,,,6\n", &[])
        .fails(3, &["price may have been renamed"]);
    // Not every stored record has a fax.
    upsert("3,7,,7").succeeds();
}
