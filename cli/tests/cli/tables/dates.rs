//! Dates and times in a stated spelling.

use super::{first, is_unchanged, publish, reads, records};

#[test]
fn a_pattern_states_the_spelling() {
    let cases = [
        ("date(%d %B %Y)", "4 March 2026", "2026-03-04"),
        ("date(%b %d, %Y)", "\"DEC 31, 1999\"", "1999-12-31"),
        ("date(%Y%m%d)", "20260304", "2026-03-04"),
        ("date(%m/%d/%y)", "3/4/26", "2026-03-04"),
        ("date(%m.%Y)", "03.2026", "2026-03-01"),
        ("time(%I:%M %p)", "12:05 AM", "00:05:00"),
        ("timestamp(%d.%m.%Y %H:%M:%S.%f)", "04.03.2026 05:06:07.5", "2026-03-04T05:06:07.500"),
        ("timestamp(%d/%b/%Y:%H:%M:%S %z)", "04/Mar/2026:00:06:07 +0130", "2026-03-03T22:36:07Z"),
        ("timestamp(%s)", "86401", "1970-01-02T00:00:01Z"),
    ];
    for (kind, cell, value) in cases {
        let expected = format!("{{'id':1,'at':'{value}'}}{{'id':2,'at':null}}");
        reads(&format!("id,at\n1,{cell}\n2,\n"), &[&format!("--column=at={kind}")], &expected, &[]);
    }
}

#[test]
fn a_value_that_does_not_fit_its_pattern_is_refused() {
    for cell in ["30.02.2026", "4.3.26", "2026-03-04", "4.3.2026 x"] {
        let refused = first("1.csv", format!("id,day\n1,{cell}\n"), &["--column=day=date(%d.%m.%Y)"]).1;
        refused.fails(3, &["1.csv:2: field day", "%d.%m.%Y", cell]);
    }
    first("1.csv", "id,day\n1,2026 1 7\n", &["--column=day=date(%Y %j %H)"]).1.fails(3, &["time of day"]);
    first("1.csv", "id,at\n1,1700000000000\n", &["--column=at=timestamp(%s)"]).1.fails(3, &["spelling %s"]);
    for kind in
        ["time(%I:%M)", "date(%d.%m)", "date(%Y %Q)", "timestamp(%F %T %Z)", "time(%F %T)", "uuid(%Y)"]
    {
        first("1.csv", "", &[&format!("--column=day={kind}")]).1.fails(2, &["pattern", kind]);
    }
}

#[test]
fn later_files_and_other_formats_take_the_pattern() {
    let patterns = ["--column=id=date(%d.%m.%Y)", "--column=sale.days[]=date(%m/%d/%Y)"];
    let (sandbox, _) = first("1.jsonl", r#"{"id":"4.3.2026","sale":{"days":["4/3/2026"]}}"#, &patterns);
    assert_eq!(records(&sandbox), "{'id':'2026-03-04','sale':{'days':['2026-04-03']}}");

    let (content, pattern) = ("id,day\n1,4.3.2026\n", ["--column=day=date(%d.%m.%Y)"]);
    let (sandbox, _) = first("1.csv", "id,day\n1,2026-03-04\n", &["--column=day=date"]);
    publish(&sandbox, "2.jsonl", r#"{"id":1,"day":"4.3.2026"}"#, &[])
        .fails(3, &["2.jsonl:1", "--column 'day=date(%d.%m.%Y)'"]);
    is_unchanged(publish(&sandbox, "2.csv", content, &[]));
    is_unchanged(publish(&sandbox, "2.csv", content, &pattern));
    is_unchanged(sandbox.run_with_input("publish", &["--merge", "-", pattern[0]], content));
    publish(&sandbox, "3.csv", content, &["--column=day=date(%m.%d.%Y)"]).succeeds();
    assert_eq!(records(&sandbox), "{'id':1,'day':'2026-04-03'}");
}
