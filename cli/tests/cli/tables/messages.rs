//! Errors and notes name their cause.

use super::{dataset, first, publish, reads};
use crate::support::Sandbox;

#[test]
fn a_missing_value_is_no_reason_to_widen() {
    let sandbox = dataset("id,stock\n1,40\n");
    for (cell, advice) in [("#N/A", "--null 'stock=#N/A'"), ("-", "--null stock=-")] {
        let refused = publish(&sandbox, "2.csv", format!("id,stock\n1,40\n2,{cell}\n"), &[]);
        refused.fails(3, &["2.csv:3: field stock", &format!("\"{cell}\""), advice]);
        assert!(!refused.stderr.contains("--widen"), "{refused:?}");
    }
}

#[test]
fn a_missing_header_is_named() {
    for content in ["7,2.5,2.5\n8,1.0,3.5\n", "Assam,4\nSencha,5\n"] {
        first("2.csv", content, &[]).1.fails(3, &["2.csv:1", "the header is missing"]);
        publish(&dataset("id,a\n1,2\n"), "2.csv", content, &[]).fails(3, &["the header is missing"]);
    }
    first("1.csv", "land,2020,2021\na,1,2\n", &[]).1.fails(3, &["the key column `id` does not exist"]);
    publish(&Sandbox::new(), "1.csv", "1,a\n2,b\n", &["--type=T", "--no-key"])
        .fails(3, &["the header is missing"]);
}

#[test]
fn a_file_without_records_is_named() {
    let sandbox = dataset("id,stock\n1,40\n");
    for content in ["id,stock\n", "id,stock\n,\n", ""] {
        publish(&sandbox, "2.csv", content, &[]).fails(3, &["2.csv has no records", "--allow-empty"]);
    }
}

#[test]
fn rows_that_are_no_records_of_their_own_are_counted() {
    let (sandbox, content) = (Sandbox::new(), "shop,sum\na,3\na,3\n,\na,3\nb,3\n");
    let parts = ["4 rows become 2 records", "rows of empty cells are no records; it has 1"];
    publish(&sandbox, "1.csv", content, &["--type=Sale", "--no-key"]).fails(0, &parts);
    publish(&sandbox, "1.csv", content, &["--dry-run"]).fails(0, &parts);
    assert_eq!(publish(&sandbox, "2.csv", "shop,sum\na,3\nb,4\n", &[]).succeeds().stderr, "");
}

#[test]
fn an_empty_column_gets_a_note() {
    reads("id,remark\n1,\n", &[], "{'id':1}", &["column remark of Tea has no values yet"]);
    reads("id,remark\n1,\n", &["--column=remark=Text"], "{'id':1,'remark':null}", &[]);
}

#[test]
fn a_footer_and_a_short_row_are_shown() {
    for (row, advice) in [("(2 rows)", "--skip-footer 1"), ("3,Sencha", "--short-rows")] {
        let refused = first("1.csv", format!("id,name,stock\n1,a,5\n2,b,6\n{row}\n"), &[]).1;
        refused.fails(3, &["1.csv:4", &format!("in \"{row}\""), advice]);
    }
}

#[test]
fn empty_columns_share_one_note() {
    let result = first("1.csv", "id,a,b,c\n1,,,\n", &[]).1;
    result.fails(0, &["3 columns of Tea", "a, b, c\n"]);
    assert!(!result.stderr.contains("--column"), "{result:?}");
    assert_eq!(result.stderr.matches("no values").count(), 1);
}
