//! Workbooks in the less common forms that their writers choose.

use super::super::{first, is_unchanged, publish, records};
use super::{edited, edited_sheet, notes, rows, sheet};

const STRICT: (&str, &str) = ("<workbook ", r#"<workbook conformance="strict" "#);

/// Returns a row of cells with dates in ISO 8601.
fn dates(id: u8, texts: &[&str]) -> String {
    texts.iter().fold(id.to_string(), |row, text| format!(r#"{row}|<c t="d"><v>{text}</v></c>"#))
}

/// Excel writes the errors of binary arithmetic into these texts, and they were stored as they are.
#[test]
fn a_strict_workbook_has_the_records_of_an_ordinary_one() {
    let header = "id|day|at|time|took";
    let one = dates(
        1,
        &[
            "2026-03-04",
            "2026-03-04T23:59:59.99999979045242400",
            "10:59:59.9999999999984025",
            "PT36H15M0.000S",
        ],
    );
    let two =
        dates(2, &["1904-01-01", "2026-03-04T05:06:07.00000024400651375", "12:00:00.000", "-PT0H1M30.500S"]);
    let expected = "{'id':1,'day':'2026-03-04','at':'2026-03-05T00:00:00','time':'11:00:00','took':'PT36H15M0S'}\
                    {'id':2,'day':'1904-01-01','at':'2026-03-04T05:06:07','time':'12:00:00','took':'-PT0H1M30.500S'}";
    let (sandbox, result) = first("1.xlsx", edited_sheet(&[header, &one, &two], &[STRICT]), &[]);
    assert_eq!(notes(result), "");
    assert_eq!(records(&sandbox), expected);
    let system = ("<sheets>", r#"<workbookPr date1904="1"/><sheets>"#);
    is_unchanged(publish(&sandbox, "2.xlsx", edited_sheet(&[header, &one, &two], &[STRICT, system]), &[]));

    let early = dates(1, &["1900-02-28", "1900-03-01", "1850-06-07"]);
    let sandbox = first("1.xlsx", edited_sheet(&["id|a|b|c", &early], &[STRICT]), &[]).0;
    assert_eq!(records(&sandbox), "{'id':1,'a':'1900-02-28','b':'1900-03-01','c':'1850-06-07'}");
}

#[test]
fn the_iso_dates_of_libraries_stay_as_they_are() {
    let row = dates(1, &["2026-03-04T00:00:00", "2026-03-04T05:06:07.000Z"]);
    let sandbox = first("1.xlsx", sheet(&["id|a|b", &row]), &[]).0;
    assert_eq!(records(&sandbox), "{'id':1,'a':'2026-03-04T00:00:00','b':'2026-03-04T05:06:07.000Z'}");
}

#[test]
fn a_cell_without_a_place_follows_the_one_before_it() {
    let cells = rows(&["|id|a", r#"<c r="B7"><v>1</v></c>|2"#, "|3|4"]);
    let sandbox = first("1.xlsx", edited(&[("Teas", &cells)], "", &[]), &[]).0;
    assert_eq!(records(&sandbox), "{'id':1,'a':2}{'id':3,'a':4}");
}

/// The two bytes of `é` in UTF-8 are two letters in Latin-1. Only a declaration at the start counts.
#[test]
fn a_part_has_the_encoding_that_it_declares() {
    let declaration = r#"<?xml version="1.0" encoding="ISO-8859-1"?>"#;
    for (tag, name) in [("<worksheet>", "ThÃ©"), ("</row>", "Thé")] {
        let book = edited_sheet(&["id|name", "1|Thé"], &[(tag, &format!("{declaration}{tag}"))]);
        assert_eq!(records(&first("1.xlsx", book, &[]).0), format!("{{'id':1,'name':'{name}'}}"));
    }
}
