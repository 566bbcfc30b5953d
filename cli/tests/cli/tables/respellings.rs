//! A table gives the same records however it was saved, as a first and as a later version.

use super::{dataset, first, is_unchanged, publish, reads, records};
use crate::support::{RunResult, Sandbox};

const CLEAN: &str =
    "id,name,price,valid_from\nA-1,Assam,1249.9,2026-01-15\nA-2,Mate,0.25,2026-03-04\nA-3,Thé,,\n";
const RECORDS: &str = "{'id':'A-1','name':'Assam','price':1249.9,'valid_from':'2026-01-15'}\
                       {'id':'A-2','name':'Mate','price':0.25,'valid_from':'2026-03-04'}\
                       {'id':'A-3','name':'Thé','price':null,'valid_from':null}";

#[track_caller]
fn gives_no_advice(result: RunResult) -> RunResult {
    assert!(
        result.code == 0 && !result.stderr.contains("if ") && !result.stderr.contains("--"),
        "{result:?}"
    );
    result
}

fn with_dates(one: &str, other: &str) -> String {
    CLEAN.replace("2026-01-15", one).replace("2026-03-04", other)
}

#[test]
fn later_names_match_the_fields_in_tables_and_in_json() {
    let clean = dataset("id,valid_from\n1,x\n");
    for (name, content) in [
        ("2.csv", "ID,Valid From\n1,x\n"),
        ("2.csv", "Id,valid-from\n1,x\n"),
        ("2.jsonl", r#"{"Id":1,"validFrom":"x"}"#),
    ] {
        is_unchanged(gives_no_advice(publish(&clean, name, content, &[])));
    }
    publish(&clean, "2.csv", "id,Valid From,valid_from\n1,y,x\n", &[]).succeeds();
    assert_eq!(records(&clean), "{'id':1,'valid_from':'x','Valid From':'y'}");
}

#[test]
fn a_column_that_returns_keeps_its_spelling_of_dates() {
    let (narrow, wide) = ("id,price\n1,2\n", "id,price,day\n1,2,1/15/2028\n");
    for (options, day) in [(&[][..], "2028-01-15"), (&["--column", "day=Text"], "1/15/2028")] {
        for is_rollback in [true, false] {
            let sandbox = dataset(narrow);
            publish(&sandbox, "2.csv", wide, options).succeeds();
            if is_rollback {
                sandbox.run("rollback", &["1"]).succeeds();
                publish(&sandbox, "4.csv", wide, &[]).fails(13, &[]);
                sandbox.run("unpin", &["latest"]).succeeds();
            } else {
                publish(&sandbox, "3.csv", narrow, &["--allow-missing=day"]).succeeds();
                publish(&sandbox, "4.csv", wide, &[]).succeeds();
            }
            assert_eq!(records(&sandbox), format!("{{'id':1,'price':2,'day':'{day}'}}"));
        }
    }
}

#[test]
fn only_unquoted_cells_are_trimmed() {
    reads("id,a,b\n1, x\u{a0},\" y \"\n", &[], "{'id':1,'a':'x','b':' y '}", &[]);
    for option in ["--no-quotes", "--escapes"] {
        reads("id\ta\n1\t x \n", &[option], "{'id':1,'a':' x '}", &[]);
    }
}

#[test]
fn codes_and_words_stay_text() {
    let expected = "{'id':1,'zip':'02134','phone':'+4930','land':'NA','house':'12a'}\
                    {'id':2,'zip':'90210','phone':'+1212','land':'KE','house':'7'}\
                    {'id':3,'zip':'10001','phone':'+331','land':'FR','house':'9'}";
    let content = "id,zip,phone,land,house\n1,02134,+4930,NA,12a\n2,90210,+1212,KE,7\n3,10001,+331,FR,9\n";
    reads(content, &[], expected, &[]);
}

mod busy {
    use super::*;

    #[test]
    fn each_spelling_gives_the_clean_records() {
        let (clean, semicolons) = (dataset(CLEAN), CLEAN.replace(',', ";"));
        for content in [
            semicolons.replace("1249.9", "1.249,90").replace("0.25", "0,25"),
            semicolons.replace("1249.9", "1 249,9").replace("0.25", ",25"),
            CLEAN.replace("1249.9", "\"1,249.90\"").replace("0.25", ".25"),
            CLEAN.replace("0.25", "+0.25").replace("Thé,", "Thé,n/a"),
            CLEAN.replace("Thé,", r"Thé,\N"),
            CLEAN.replace(',', " | "),
            CLEAN.replace("A-1,Assam,", "A-1 ,  Assam,  "),
            with_dates("1/15/2026", "3/4/2026"),
            with_dates("15/01/2026", "04/03/2026"),
            with_dates("15.01.2026", "4.3.2026"),
            with_dates("15 Jan 2026", "4 Mar 2026"),
            with_dates("\"January 15, 2026\"", "\"March 4, 2026\""),
            format!("Prices,March 2026,,\n,,,\n{CLEAN}"),
            format!("Prices, in euros\n\n{}", CLEAN.replace(',', "\t")),
            format!("# Exported: 2026-03-04\n{CLEAN}"),
        ] {
            let (sandbox, result) = first("1.csv", &content, &[]);
            gives_no_advice(result);
            assert_eq!(records(&sandbox), RECORDS, "{content}");
            is_unchanged(gives_no_advice(publish(&clean, "2.csv", &content, &[])));
        }
    }

    #[test]
    fn an_export_is_published_again_without_a_change() {
        let lines = r#"{"id":" a ","text":"NULL","code":"02134","ratio":1.125}
            {"id":"Total","text":"\\N","code":"2134"}
            {"id":"id","text":"text","code":"code"}
            {"id":" ","text":" ","code":" "}
            {"id":"b","text":"1/15/2026","code":"1.250"}
            {"id":"c","text":"4.00638E+12","code":"1,5"}
            {"id":"d","text":"N/A"}
            {"id":"Teas"}"#;
        let pairs =
            "{\"id\":\"id\",\"a\":\"a\"}\n{\"id\":\"# b\",\"a\":\"#REF!\"}\n{\"id\":\"Sum\",\"a\":\"x\"}";
        for content in [lines, pairs] {
            for key in ["--key=id", "--no-key"] {
                let sandbox = Sandbox::new();
                publish(&sandbox, "1.jsonl", content, &["--type=Tea", key]).succeeds();
                for delimiter in ["--delimiter=,", "--delimiter=;"] {
                    let export = sandbox.run("export", &["--format=csv", delimiter]).succeeds().stdout;
                    is_unchanged(gives_no_advice(publish(&sandbox, "2.csv", export, &[])));
                }
            }
        }
    }
}
