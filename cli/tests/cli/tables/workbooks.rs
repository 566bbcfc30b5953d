//! Excel workbooks, written here as ECMA-376 describes them.

mod formats;
mod limits;
mod structure;
mod writers;

use std::io::{Cursor, Write};

use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use super::{dataset, first, is_unchanged, publish, records};
use crate::support::{RunResult, Sandbox};

/// The styles 1, 2 and 3 are a date, a date with a time, and a duration.
const STYLES: &str = r#"<styleSheet><cellXfs><xf numFmtId="0"/><xf numFmtId="14"/><xf numFmtId="22"/><xf numFmtId="46"/></cellXfs></styleSheet>"#;

/// Returns a workbook with these sheets, each a name and rows, and with shared texts.
fn workbook(sheets: &[(&str, &str)], texts: &str) -> Vec<u8> {
    edited(sheets, texts, &[])
}

/// Returns a [`workbook`] in whose XML the first text of each pair is replaced by the second.
fn edited(sheets: &[(&str, &str)], texts: &str, edits: &[(&str, &str)]) -> Vec<u8> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    let mut add = |name: &str, content: &str| {
        archive.start_file(name, SimpleFileOptions::default().compression_level(Some(1))).unwrap();
        let content = edits.iter().fold(content.to_owned(), |content, (old, new)| content.replace(old, new));
        archive.write_all(content.as_bytes()).unwrap();
    };
    let kind = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";
    let (mut names, mut links) = (String::new(), String::new());
    for (at, (name, rows)) in sheets.iter().enumerate() {
        add(
            &format!("xl/worksheets/{at}.xml"),
            &format!("<worksheet><sheetData>{rows}</sheetData></worksheet>"),
        );
        names += &format!(r#"<sheet name="{name}" sheetId="{at}" r:id="s{at}"/>"#);
        links +=
            &format!(r#"<Relationship Id="s{at}" Type="{kind}/worksheet" Target="worksheets/{at}.xml"/>"#);
    }
    let main = format!(r#"<Relationship Id="w" Type="{kind}/officeDocument" Target="xl/workbook.xml"/>"#);
    add("_rels/.rels", &format!("<Relationships>{main}</Relationships>"));
    add("xl/workbook.xml", &format!(r#"<workbook xmlns:r="{kind}"><sheets>{names}</sheets></workbook>"#));
    add("xl/_rels/workbook.xml.rels", &format!("<Relationships>{links}</Relationships>"));
    add("xl/styles.xml", STYLES);
    add("xl/sharedStrings.xml", if texts.is_empty() { "<sst></sst>" } else { texts });
    archive.finish().unwrap().into_inner()
}

/// Returns rows of cells between bars. A cell is a number, `STYLE:NUMBER`, XML, or else a text, which may begin with an apostrophe.
fn rows(rows: &[&str]) -> String {
    let cell = |cell: &str| match cell.split_once(':') {
        _ if cell.starts_with('<') => cell.to_owned(),
        _ if cell.is_empty() || cell.parse::<f64>().is_ok() => format!("<c><v>{cell}</v></c>"),
        Some((style, days)) => format!(r#"<c s="{style}"><v>{days}</v></c>"#),
        None => format!(r#"<c t="inlineStr"><is><t>{}</t></is></c>"#, cell.trim_start_matches('\'')),
    };
    rows.iter().map(|row| format!("<row>{}</row>", row.split('|').map(cell).collect::<String>())).collect()
}

fn sheet(cells: &[&str]) -> Vec<u8> {
    workbook(&[("Teas", &rows(cells))], "")
}

fn edited_sheet(cells: &[&str], edits: &[(&str, &str)]) -> Vec<u8> {
    edited(&[("Teas", &rows(cells))], "", edits)
}

/// Returns a sheet with merged ranges, which are separated by spaces.
fn merged(cells: &[&str], ranges: &str) -> Vec<u8> {
    let ranges = ranges.split(' ').map(|range| format!(r#"<mergeCell ref="{range}"/>"#)).collect::<Vec<_>>();
    edited_sheet(
        cells,
        &[("</worksheet>", &format!("<mergeCells>{}</mergeCells></worksheet>", ranges.concat()))],
    )
}

/// Returns the notes of a publication.
#[track_caller]
fn notes(result: RunResult) -> String {
    let stderr = result.succeeds().stderr;
    stderr
        .lines()
        .filter(|line| !line.starts_with("inferred") && !line.ends_with("prints it in full"))
        .collect()
}

#[test]
fn a_workbook_of_pandas_has_the_records_of_its_frame() {
    let (sandbox, _) = first("1.jsonl", include_bytes!("../../files/flat.jsonl"), &[]);
    let content = include_bytes!("../../files/pandas.xlsx");
    assert_eq!(records(&first("1.xlsx", content, &[]).0), records(&sandbox));
    is_unchanged(sandbox.run_with_input("publish", &["-"], zstd::encode_all(&content[..], 1).unwrap()));
}

/// 46085 days after 1899-12-30 is 2026-03-04.
#[test]
fn numbers_keep_their_value_and_times_become_iso_text() {
    let cells = [
        "id|n|code|day|at|time|took|on",
        r#"1|0.30000000000000004|'1.10|1:46085|2:46085|2:0.25|3:1.5104166666666667|<c t="b"><v>1</v></c>"#,
        "2|1e300|'12|1:61|2:46085.212581018517|2:0.5000057870370370||",
    ];
    first("1.xlsx", sheet(&cells), &[]).1.fails(3, &["field code", "--column code=Float64"]);
    let sandbox = first("1.xlsx", sheet(&cells), &["--column=code=Text"]).0;
    let [one, two] = ["1", "2"].map(|key| sandbox.run("get", &[key]).json());
    let expected = serde_json::json!([
        {"id": 1, "n": 0.1 + 0.2, "code": "1.10", "day": "2026-03-04", "at": "2026-03-04T00:00:00", "time": "06:00:00",
         "took": "PT36H15M0S", "on": true},
        {"id": 2, "n": 1e300, "code": "12", "day": "1900-03-01", "at": "2026-03-04T05:06:07", "time": "12:00:00.500",
         "took": null, "on": null},
    ]);
    assert_eq!(serde_json::json!([one, two]), expected);
}

#[test]
fn a_sheet_takes_the_options_for_tables() {
    let sandbox = dataset("id,day\n1,2026-03-04\n2,2026-03-05\n");
    let content = sheet(&[
        "No.|Day",
        "# two\nlines|x",
        "1|1:46085",
        "2|1.1.2020",
        "2|5.3.2026",
        "Total\nof all|2",
        "Source",
    ]);
    let options = ["--names=id,day", "--skip-lines=1", "--comment=#", "--skip-footer=2", "--duplicates=last"];
    let result =
        publish(&sandbox, "2.xlsx", content, &[&options[..], &["--column=day=date(%d.%m.%Y)"]].concat());
    result.fails(0, &["dropped 1 duplicate record"]);
    assert_eq!(records(&sandbox), "{'id':1,'day':'2026-03-04'}{'id':2,'day':'2026-03-05'}");
}

#[test]
fn a_sheet_may_have_margins_titles_and_numbers_as_text() {
    let sandbox = dataset("id,name,price\n1,\"a\nb\",1200.5\n2,,1.5\n");
    is_unchanged(publish(
        &sandbox,
        "2.xlsx",
        sheet(&["", "||ID|name|price", "||'1|a\nb|1200.5", "", "||2||1.5"]),
        &[],
    ));
    let titled = sheet(&["Teas", "id|name|price", "1|a\nb|1.200,5", "2||1.5"]);
    is_unchanged(publish(&sandbox, "2.xlsx", &titled, &["--decimal-comma"]));
    is_unchanged(publish(&sandbox, "2.xlsx", &titled, &["--skip-lines=1", "--decimal-comma"]));
    let failed = sheet(&["id|name|price", "1|a\nb|2", r#"2||<c t="e"><v>#DIV/0!</v></c>"#]);
    publish(&sandbox, "2.xlsx", failed, &[]).fails(3, &["2.xlsx:3: field price", "#DIV/0!"]);
    publish(&sandbox, "2.xlsx", sheet(&["id|name|price", "1|a|<c><f>1+1</f></c>"]), &[])
        .fails(3, &["2.xlsx:2", "formula"]);
}

/// Returns the first version of a sheet whose column `x` has these cells, which are separated by bars.
fn of_column(cells: &str) -> (Sandbox, RunResult) {
    let rows: Vec<_> = (1..).zip(cells.split('|')).map(|(id, cell)| format!("{id}|{cell}")).collect();
    let rows: Vec<_> = ["id|x"].into_iter().chain(rows.iter().map(String::as_str)).collect();
    first("1.xlsx", sheet(&rows), &[])
}

#[test]
fn fractions_that_are_stored_as_text_become_numbers() {
    for cells in [
        "'52000.5|'980",
        "52,000.5|'980",
        "52.000,5|'980",
        "52 000,5|'980",
        "52\u{a0}000,5|980,0",
        "'52000.50|'980.00",
        "'52000.50|980",
    ] {
        let (sandbox, result) = of_column(cells);
        assert_eq!(notes(result), "");
        assert_eq!(records(&sandbox), "{'id':1,'x':52000.5}{'id':2,'x':980.0}", "{cells}");
    }
}

#[test]
fn texts_that_may_be_no_numbers_are_refused_or_kept() {
    for (cells, cause) in [
        ("'1.9|'1.10", "may be a version"),
        ("1.1|'1.10", "would become the same"),
        ("'1.250|'980", "one reading"),
        ("'1|'2|2,3", "may be a list"),
        ("'12E3|'1.5", "may be a code"),
        ("'0.12345678901234567891", "would round"),
    ] {
        of_column(cells).1.fails(3, &["field x", cause]);
    }
    for [one, two] in [["10115", "80331"], ["1.10", "1.2.3"], ["552 100 554", "542 051 180"]] {
        let sandbox = of_column(&format!("'{one}|'{two}")).0;
        assert_eq!(records(&sandbox), format!("{{'id':1,'x':'{one}'}}{{'id':2,'x':'{two}'}}"));
    }
}

#[test]
fn a_sheet_that_has_only_texts_is_read_like_csv() {
    let sandbox = first("1.xlsx", sheet(&["id|price|zip", "'1|'2.5|'02134", "'2|'3|'10115"]), &[]).0;
    assert_eq!(records(&sandbox), "{'id':1,'price':2.5,'zip':'02134'}{'id':2,'price':3.0,'zip':'10115'}");
}

#[test]
fn a_sheet_is_chosen_by_the_key_or_by_its_name() {
    let content = workbook(&[("Empty", ""), ("Old", &rows(&["id", "1"])), ("New", &rows(&["id", "2"]))], "");
    first("1.xlsx", &content, &[]).1.fails(3, &["both sheets \"Old\" and \"New\"", "--sheet"]);
    let covered = workbook(&[("Cover", &rows(&["Read me"])), ("Old", &rows(&["id", "1"]))], "");
    let (sandbox, result) = first("1.xlsx", covered, &[]);
    result.fails(0, &["reading the sheet \"Old\", not \"Cover\""]);
    assert_eq!(records(&sandbox), "{'id':1}");
    assert_eq!(publish(&sandbox, "1.xlsx", &content, &["--sheet=new"]).succeeds().stderr, "");
    assert_eq!(records(&sandbox), "{'id':2}");
    publish(&sandbox, "1.xlsx", &content, &["--sheet=Next"])
        .fails(3, &["no sheet \"Next\"", "\"Old\", \"New\""]);
}

#[test]
fn a_sheet_omits_columns_and_keeps_a_stored_record_out_of_its_footer() {
    let content = sheet(&["id|cost|name", "1|5|Assam", "2|6|Mate"]);
    let sandbox = first("1.xlsx", &content, &["--omit=cost"]).0;
    publish(&sandbox, "2.xlsx", &content, &["--skip-footer=1"]).fails(3, &["2.xlsx:3", "skip fewer lines"]);
    assert_eq!(records(&sandbox), "{'id':1,'name':'Assam'}{'id':2,'name':'Mate'}");
}

mod busy {
    use super::*;

    #[test]
    fn damaged_and_huge_workbooks_are_refused() {
        let refused = |content: &[u8], part| first("1.xlsx", content, &[]).1.fails(3, &["1.xlsx", part]);
        let whole = sheet(&["id", "1"]);
        refused(&whole[..whole.len() / 2], "damaged");
        refused(&sheet(&["id", r#"<c t="s"><v>0</v></c>"#]), "a text is missing");
        refused(&edited_sheet(&["id", "1"], &[("</sheetData></worksheet>", "")]), "not complete");
        refused(&sheet(&["id", r#"<c r="B2"><v>1</v></c>|<c r="A2"><v>1</v></c>"#]), "out of place");
        refused(&sheet(&["id", r#"<c r="XFD1048576"><v>1</v></c>"#]), "column 16384");
        refused(&sheet(&["id", &"a".repeat(17 << 20)]), "16 MiB");
        // The last part is that of the texts, and its plain size is 24 bytes after the start of its entry in the directory.
        let mut large = whole;
        let entry = large.windows(4).rposition(|bytes| bytes == b"PK\x01\x02").unwrap();
        large[entry + 24..entry + 28].copy_from_slice(&(129u32 << 20).to_le_bytes());
        refused(&large, "128 MiB");
        large[entry + 24..entry + 28].copy_from_slice(&3u32.to_le_bytes());
        refused(&large, "damaged");
    }
}
