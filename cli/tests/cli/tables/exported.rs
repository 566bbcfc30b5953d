//! An export for spreadsheets is published again with the values that it was made from.

use super::{dataset, first, is_unchanged, publish};
use crate::support::Sandbox;

fn exported(sandbox: &Sandbox, options: &[&str]) -> String {
    sandbox.run("export", &[&["--sorted"], options].concat()).succeeds().stdout
}

#[test]
fn every_marked_value_and_name_is_read_back() {
    let content = "id,=a,year,host,ratio,day,raw,note\n\
        02134,=1+1,'08,10.0.0.1,-Infinity,-infinity,+AAA,'tis\n\
        90210,'=1+1,08,::1,1.5,2026-03-04,1234,\" +1\"\n\
        A1,SEPT2,''08,,,,,true\n\
        B2,'90s,''tis,,,,,\n";
    let types = ["id=Text", "year=Text", "host=ip", "ratio=Float64", "day=date", "raw=Data"];
    let (sandbox, result) = first("1.csv", content, &types.map(|it| ["--column", it]).concat());
    result.succeeds();
    assert!(exported(&sandbox, &["--bom"]).contains("\"'90210\",\"''=1+1\",\"'08\",\"'::1\""));
    for options in [&["--bom"][..], &["--spreadsheet", "--delimiter=;"], &["--format=csv"]] {
        is_unchanged(publish(&sandbox, "2.csv", exported(&sandbox, options), &[]));
    }
}

#[test]
fn one_unchanged_value_shows_that_edited_cells_are_marked_too() {
    let sandbox = dataset("id,phone\n02134,+1 555 0100\n");
    let edited = exported(&sandbox, &["--bom"]).replace("0100", "0199");
    // A spreadsheet saves the cells without quotes.
    sandbox.change("--merge", "2.csv", &(edited.replace('"', "")), &[]).succeeds();
    sandbox.exports("id,phone\n02134,+1 555 0199\n", &[]);
}

const ZIPS: &str = "id,town\n02134,Aton\n00501,Beton\n'08,Ceton\n";

/// Returns an export with one edit, as a text editor saves it and as a spreadsheet does, which drops the quotes.
fn edited(sandbox: &Sandbox, old: &str, new: &str) -> [String; 2] {
    let file = exported(sandbox, &["--bom"]);
    assert!(file.contains(old), "{file}");
    [file.replace(old, new), file.replace(old, new).replace('"', "")]
}

#[test]
fn an_edit_of_one_cell_changes_no_other() {
    for (old, new, expected) in [
        ("''08", "fixed", ZIPS.replace("'08", "fixed")),
        ("'00501", "'00501-A", ZIPS.replace("00501", "00501-A")),
        ("'00501", "00502", ZIPS.replace("00501", "00502")),
        ("Beton", "'s-Gravenhage", ZIPS.replace("Beton", "'s-Gravenhage")),
    ] {
        for file in edited(&dataset(ZIPS), old, new) {
            let sandbox = dataset(ZIPS);
            publish(&sandbox, "2.csv", file, &[]).succeeds();
            sandbox.exports(&expected, &[]);
        }
    }
    let sandbox = dataset(ZIPS);
    sandbox.change("--upsert", "2.csv", "id,town\n'02134,Deton\n", &[]).succeeds();
    sandbox.exports(&ZIPS.replace("Aton", "Deton"), &[]);
}

#[test]
fn a_cell_of_an_export_with_two_readings_is_refused() {
    let sandbox = dataset("id,zip\n1,02134\n2,00501\n3,'08\n");
    for (old, new, line) in [("''08", "'08", "2.csv:4"), ("'00501", "'none", "2.csv:3")] {
        for file in edited(&sandbox, old, new) {
            publish(&sandbox, "2.csv", file, &[]).fails(3, &[line, "zip", new, "add an apostrophe"]);
        }
    }
    // A code that is typed without a mark counts against an export once its record has it, unless the quotes remain.
    let [quoted, saved] = edited(&sandbox, "'00501", "02134");
    publish(&sandbox, "2.csv", &saved, &[]).succeeds();
    sandbox.exports("id,zip\n1,02134\n2,02134\n3,'08\n", &[]);
    is_unchanged(publish(&sandbox, "2.csv", quoted, &[]));
    publish(&sandbox, "2.csv", &saved, &[]).fails(3, &["2.csv:3", "add an apostrophe"]);
    is_unchanged(publish(&sandbox, "2.csv", saved.replace("2,0", "2,'0"), &[]));
}

#[test]
fn only_its_quotes_show_an_export_without_an_unchanged_code() {
    let refusal = ["2.csv:2", "remove the apostrophe", "JSON lines"];
    let sandbox = dataset("id,zip\n1,02134\n");
    let [quoted, saved] = edited(&sandbox, "02134", "02135");
    publish(&sandbox, "2.csv", &saved, &[]).fails(3, &refusal);
    sandbox.change("--merge", "2.csv", &saved, &[]).fails(3, &refusal);
    publish(&sandbox, "2.csv", quoted, &[]).succeeds();
    sandbox.exports("id,zip\n1,02135\n", &[]);

    let sandbox = dataset("id,name\n08,a\n'08,b\n");
    sandbox.change("--merge", "2.csv", "id,name\n'08,c\n", &[]).fails(3, &refusal);
    sandbox.change("--merge", "2.csv", "id,name\n\"'08\",c\n", &[]).succeeds();
    sandbox.change("--merge", "2.jsonl", r#"{"id":"'08","name":"d"}"#, &[]).succeeds();
    sandbox.exports("id,name\n08,c\n'08,d\n", &[]);
}

#[test]
fn records_without_a_key_are_read_back() {
    let sandbox = Sandbox::new();
    sandbox.publish("1.csv", ZIPS, &["--type=Town", "--no-key"]).succeeds();
    for file in edited(&sandbox, "Aton", "Aton").into_iter().chain([ZIPS.to_owned()]) {
        is_unchanged(publish(&sandbox, "2.csv", file, &[]));
    }
}

#[test]
fn apostrophes_stay_unless_the_file_is_an_export() {
    let sandbox = dataset("id,year\n1,08\n2,x\n3,x\n");
    let years = "id,year\n1,08\n2,'08\n3,'97\n";
    publish(&sandbox, "2.csv", years, &[]).succeeds();
    sandbox.exports(years, &[]);

    // An export of these fields has no cell that begins with a single apostrophe.
    let sandbox = dataset("id,born,died\n1,'08,unknown\n");
    sandbox.change("--upsert", "2.csv", "id,born,died\n2,'09,'77\n", &[]).succeeds();
    sandbox.exports("id,born,died\n1,'08,unknown\n2,'09,'77\n", &[]);
}
