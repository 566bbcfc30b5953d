//! A title above the header is skipped if the columns leave no doubt.

use super::{dataset, first, is_unchanged, publish, reads, records};
use crate::support::Sandbox;

const CLEAN: &str = "id,name,stock\nA7,Earl Grey,40\nB2,Mate,\n";
const RECORDS: &str = "{'id':'A7','name':'Earl Grey','stock':40}{'id':'B2','name':'Mate','stock':null}";

#[test]
fn a_header_below_a_title_may_have_changed_columns() {
    let sandbox = dataset(CLEAN);
    publish(&sandbox, "2.csv", "id,name\nA7,Assam\n", &["--allow-missing"]).succeeds();
    publish(&sandbox, "3.csv", "Teas\ncost,label,id\n3,Mate,B2\n", &["--omit=cost", "--fill=name=label"])
        .succeeds();
    assert_eq!(records(&sandbox), "{'id':'B2','name':'Mate','stock':null}");
}

#[test]
fn without_a_key_the_fields_show_the_header() {
    let (sandbox, titled) = (Sandbox::new(), "Teas,\na,b\n1,2\n");
    publish(&sandbox, "1.csv", "a,b\n1,2\n", &["--type=T", "--no-key"]).succeeds();
    is_unchanged(publish(&sandbox, "2.csv", titled, &[]));
    is_unchanged(publish(&sandbox, "2.csv", titled, &["--allow-missing"]));
}

#[test]
fn a_table_above_a_wider_one_is_no_title() {
    for content in ["id,v\n1,a\nid,v,w,x\n2,b,c,d\n", "id,v,w\n1,a,b\n2,a,b\nid;v;w;x\n3;c;x;y\n"] {
        first("1.csv", content, &[]).1.fails(3, &["1.csv:2", "may be a record"]);
    }
    let joined = format!("{CLEAN}id;name;stock;shop\nC1;Assam;3;Leeds\n");
    publish(&dataset(CLEAN), "2.csv", joined, &[]).fails(3, &["2.csv:2", "may be a record"]);
    reads(&format!("ID\n\n{CLEAN}"), &[], RECORDS, &["the header is in line 3"]);
}

mod busy {
    use super::*;

    #[test]
    fn a_title_gives_the_clean_records_with_a_note() {
        let clean = dataset(CLEAN);
        for (content, line) in [
            (format!("Stocks\n{CLEAN}"), 2),
            (format!("\nStock list,,\n2026-03-04,,\n,,\n{CLEAN}").replace('\n', "\r\n"), 5),
            (format!("\"Stock,\nin tins\",,\n{CLEAN}"), 3),
            (format!("Stocks, March\n{}", CLEAN.replace(',', "\t")), 2),
            (format!("sep=:\nStocks\n{}", CLEAN.replace(',', ":").replace("id", "ID")), 3),
        ] {
            let note = [&format!("the header is in line {line}"), "title \"Stock"];
            reads(&content, &[], RECORDS, &note);
            publish(&clean, "2.csv", &content, &[]).fails(0, &note);
        }
        assert_eq!(clean.versions(), [1]);
    }

    #[test]
    fn a_row_that_may_be_no_title_is_refused() {
        let clean = dataset(CLEAN);
        for above in ["C1,Assam,3", "Tea,,Shop"] {
            let content = format!("{above}\n{CLEAN}");
            first("1.csv", &content, &[]).1.fails(3, &["1.csv:1"]);
            publish(&clean, "2.csv", &content, &[]).fails(3, &["2.csv:1"]);
        }
        first("1.csv", "de\nid\nfr\n", &[]).1.fails(3, &["1.csv:1"]);
        first("1.csv", "Report\nid,4711\nA7,40\n", &[]).1.fails(3, &["1.csv:2"]);
    }
}
