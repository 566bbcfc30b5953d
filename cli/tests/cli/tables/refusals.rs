//! A table with two readings is refused with its line and its cell, and the option in the error settles it.

use super::{dataset, first, is_unchanged, publish, records};
use crate::support::{RunResult, Sandbox};

/// Checks that `run` is refused with the `cause` and the `option`, and that it then gives a record with the `value`.
#[track_caller]
fn settles(sandbox: &Sandbox, run: impl Fn(&[&str]) -> RunResult, [cause, option, value]: [&str; 3]) {
    let refused = run(&[]);
    refused.fails(3, &[cause]);
    assert!(refused.stderr.replace('\'', "").contains(&format!("pass {option}")), "{refused:?}");
    let result = run(&option.splitn(2, ' ').collect::<Vec<_>>()).succeeds();
    assert!(!result.stderr.contains("if "), "{result:?}");
    assert!(records(sandbox).contains(value), "{}", records(sandbox));
}

#[test]
fn a_row_whose_key_is_stored_is_a_record() {
    let content = "id,name,n\nA,x,1\nB,,\nSUM,y,2\n";
    let (sandbox, result) = first("1.csv", content, &["--all-rows"]);
    result.succeeds();
    is_unchanged(publish(&sandbox, "2.csv", content, &[]));
    publish(&sandbox, "2.csv", format!("{content}Total,,3\n"), &[]).fails(3, &["2.csv:5", "\"Total\""]);
}

#[test]
fn a_footer_that_is_a_stored_record_is_not_skipped() {
    let (sandbox, option) = (dataset("id,n\na,1\nb,2\n"), ["--skip-footer=1"]);
    is_unchanged(publish(&sandbox, "2.csv", "id,n\na,1\nb,2\nTotal,3\n", &option));
    publish(&sandbox, "2.csv", "id,n\na,1\nb,2\n", &option).fails(3, &["2.csv:3", "skip fewer lines"]);
}

#[test]
fn a_change_does_not_miss_a_key_by_its_spaces() {
    let sandbox = dataset("id,n\n\"a \",1\nb,2\n");
    let change = |option, content| sandbox.run_with_input("publish", &[option, "-"], content);
    change("--upsert", "id,n\na ,5\n").fails(3, &[":2", "\"a \"", "double quotes"]);
    change("--delete", "b \n").fails(3, &["\"b \"", "without its spaces"]);
    change("--upsert", "id,n\n\"a \",5\n").succeeds();
    assert_eq!(records(&sandbox), "{'id':'a ','n':5}{'id':'b','n':2}");
}

#[test]
fn a_document_with_records_inside_is_one_record_only_on_request() {
    let content = r#"{"id":"all","items":[{"id":1},{"id":2}]}"#;
    first("1.json", content, &[]).1.fails(3, &["one record", "--records items", "--all-rows"]);
    let sandbox = first("1.json", content, &["--all-rows"]).0;
    assert_eq!(records(&sandbox), content.replace('"', "'"));
    assert_eq!(publish(&sandbox, "2.json", content, &[]).succeeds().stderr, "");
}

#[test]
fn the_advice_on_the_last_rows_fits_them() {
    for content in ["id,n\nA,1.5\nTotal,1.5\nVAT,0.3\n", "id,n,m\nA,1.5,x\nTotal,1.5,\nVAT included,,\n"] {
        first("1.csv", content, &[]).1.fails(3, &["1.csv:3", "\"Total\"", "--skip-footer 2"]);
        assert_eq!(records(&first("1.csv", content, &["--skip-footer=2"]).0).matches("'id'").count(), 1);
    }
    let without_key = first("1.csv", "id,name,n\nA,x,3.5\n,,3.5\n", &[]).1;
    without_key.fails(3, &["--skip-footer 1"]);
    assert!(!without_key.stderr.contains("--all-rows"), "{without_key:?}");
    first("1.csv", "id,v\n1,a\n2,b\n3,c,x\n4,d,y\n", &[])
        .1
        .fails(3, &["1.csv:4", "correct the row or the header; if"]);
}

mod busy {
    use super::super::NEW;
    use super::*;

    #[test]
    fn a_first_file_is_refused_until_its_option_is_given() {
        for (content, expected) in [
            ("c,x,3\nid,a,b\nd,y,4\n", ["1.csv:1", "--skip-lines 1", "{'id':'d','a':'y','b':4}"]),
            ("id;a\n1;1.250\n2;980\n", ["1.csv:2: field a", "--decimal-comma", "'a':1250}"]),
            ("id;a\n1;1.250\n2;980\n", ["\"1.250\"", "--thousands", "'a':1.25}"]),
            ("id,a\n1,\"1,250\"\n", ["\"1,250\"", "--thousands", "'a':1250}"]),
            ("id,a\n1,2\n2,0\n3,\"2,3\"\n", ["1.csv:4: field a", "--column a=Text", "'a':'2,3'"]),
            ("id,a\n1,2\n2,0\n3,\"2,3\"\n", ["may be a list", "--decimal-comma", "'a':2.3}"]),
            ("id,a\n1,3/4/2026\n", ["\"3/4/2026\"", "--column a=date(%d/%m/%Y)", "2026-04-03"]),
            ("id,a\n1,1/15/26\n", ["\"1/15/26\"", "--column a=date(%m/%d/%y)", "2026-01-15"]),
            ("id,a\n1,2026-03-04\n2,15.01.2026\n", ["1.csv:3", "--column a=Text", "15.01.2026"]),
            ("id,a\n1,5\n2,-\n", ["1.csv:3: field a", "--null a=-", "'a':5}{'id':2,'a':null}"]),
            ("id,a\n1,5\n2,6\n3,7\n4,open\n5,tbd\n", ["\"open\"", "--column a=Text", "'a':'tbd'"]),
            ("id,a\n1,1.5\n2,about 2.5\n3,4\n", ["\"about 2.5\"", "--column a=Text", "'a':'1.5'"]),
            ("id,a\n1,$19.99\n", ["\"$19.99\"", "--column a=Text", "'$19.99'"]),
            ("id,a\n1,19%\n2,7\n", ["\"19%\"", "--column a=Text", "'19%'"]),
            ("id,a\n1,1.1\n2,1.10\n", ["\"1.10\"", "--column a=Text", "'a':'1.10'"]),
            ("id,a\n1,12E3\n", ["\"12E3\"", "--column a=Text", "'12E3'"]),
            ("id,a\n1,90071992547409.91\n", ["would round", "--column a=decimal", "90071992547409.91"]),
            (r#"{"id":1,"a":1234567890.123456789}"#, ["round", "--column a=decimal", "1234567890.123456789"]),
            ("id,a\n1,x\n2,NULL\n", ["1.csv:3: field a", "--null a=NULL", "'a':null"]),
            ("id,a\n1,x\n2,#REF!\n", ["\"#REF!\"", "--column a=Text", "'#REF!'"]),
            ("id,a,b\nGreen teas,,\nT-1,x,1\n", ["1.csv:2", "--all-rows", "'id':'Green teas'"]),
            ("id,a,b\n1,x,1\n\nPrices exclude VAT,,\n", ["1.csv:4", "--skip-footer 1", "{'id':1,"]),
            ("id,n\n1,1\n2,2\nGrand total,3\n", ["1.csv:4", "--skip-footer 1", "{'id':2,"]),
            ("id,n\n\"a\",1\n\"Total\",1\n", ["1.csv:3", "--skip-footer 1", "{'id':'a',"]),
            ("id\n1\n# old\n2\n", ["1.csv:3", "--comment #", "{'id':1}{'id':2}"]),
        ] {
            let (sandbox, name) =
                (Sandbox::new(), if content.starts_with('{') { "1.jsonl" } else { "1.csv" });
            settles(
                &sandbox,
                |options| publish(&sandbox, name, content, &[&NEW, options].concat()),
                expected,
            );
        }
    }

    #[test]
    fn a_later_file_is_refused_until_its_option_is_given() {
        for (stored, later, expected) in [
            ("02134", "2134", ["2.csv:2: field a", "--column a=Text", "'2134'"]),
            ("007\n2,0123", "7\n2,123", ["leading zeros", "--column a=Text", "'123'"]),
            ("+4930", "4930", ["\"4930\"", "--column a=Text", "'4930'"]),
            ("04006381333931", "4.00638E+12", ["\"4.00638E+12\"", "--column a=Text", "'4.00638E+12'"]),
            ("2026-03-04", "46085", ["\"46085\"", "--column a=Text", "'46085'"]),
            ("2026-03-04", "3/4/2026", ["\"3/4/2026\"", "--column a=Text", "'3/4/2026'"]),
            ("Assam", "#N/A", ["\"#N/A\"", "--null a=#N/A", "'a':null"]),
            ("Assam", r"\N", ["2.csv:2", "--column a=Text", r"'\\N'"]),
        ] {
            let (sandbox, content) = (dataset(&format!("id,a\n1,{stored}\n")), format!("id,a\n1,{later}\n"));
            settles(&sandbox, |options| publish(&sandbox, "2.csv", &content, options), expected);
            is_unchanged(publish(&sandbox, "3.csv", &content, &[]));
        }
        let sandbox = dataset("id,a\n1,5\n");
        let run = |options: &[&str]| publish(&sandbox, "2.csv", "id,a,a\n1,6,7\n", options);
        settles(&sandbox, run, ["a second column \"a\"", "--omit a_2", "{'id':1,'a':6}"]);
    }
}
