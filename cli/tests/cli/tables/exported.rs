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
        A1,SEPT2,''08,,,,,true\n";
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

#[test]
fn apostrophes_stay_unless_the_file_is_an_export() {
    let sandbox = dataset("id,born,died\n1,'08,unknown\n2,09,unknown\n");
    sandbox.exports("id,born,died\n1,'08,unknown\n2,09,unknown\n", &[]);
    sandbox.change("--upsert", "2.csv", "id,born,died\n3,'09,'77\n", &[]).succeeds();
    sandbox.exports("id,born,died\n1,'08,unknown\n2,09,unknown\n3,'09,'77\n", &[]);
}
