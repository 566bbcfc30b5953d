//! Merged cells, several sheets, and the files beside a workbook.

use std::fs;

use super::super::{NEW, first, is_unchanged, records};
use super::{edited, edited_sheet, merged, notes, rows, sheet, workbook};
use crate::support::Sandbox;

#[test]
fn a_merged_range_gives_its_value_to_each_row() {
    let cells = ["id|land|day", "1|India|1:45000", "2||", "", "3|hidden|1:45001.5", "4||", "5|Japan|"];
    let (sandbox, result) = first("1.xlsx", merged(&cells, "C2:C3 B2:B5 B7:B1048576"), &[]);
    assert_eq!(notes(result), "");
    let expected = "{'id':1,'land':'India','day':'2023-03-15T00:00:00'}{'id':2,'land':'India','day':'2023-03-15T00:00:00'}\
                    {'id':3,'land':'India','day':'2023-03-16T12:00:00'}{'id':4,'land':null,'day':null}{'id':5,'land':'Japan','day':null}";
    assert_eq!(records(&sandbox), expected);
}

#[test]
fn cells_that_are_merged_for_the_layout_add_nothing() {
    // A title, a header of two rows, a wide column and a high record.
    let cells = ["Teas", "", "id|Price", "|net||gross", "1|2||3", "", "2|4||5"];
    let ranges = "A1:D2 A3:A4 B3:D3 B4:C4 A5:A6 B5:C6 D5:D6 B7:C7";
    let (sandbox, result) = first("1.xlsx", merged(&cells, ranges), &["--skip-lines=3"]);
    assert_eq!(notes(result), "");
    assert_eq!(records(&sandbox), "{'id':1,'net':2,'gross':3}{'id':2,'net':4,'gross':5}");
}

#[test]
fn a_merged_name_is_no_value() {
    let (sandbox, _) = first("1.xlsx", merged(&["id|remark", "1", "2|new"], "B1:B2"), &[]);
    assert_eq!(records(&sandbox), "{'id':1,'remark':null}{'id':2,'remark':'new'}");
    // The second row of the header must not become a record with the key "id".
    let content = merged(&["# Teas", "id|Price|Weight", "|net|gross", "a|2|3"], "A2:A3");
    first("1.xlsx", content, &["--comment=#"]).1.fails(3, &["1.xlsx:3"]);
}

#[test]
fn a_range_over_several_columns_gets_a_note() {
    let (sandbox, result) = first("1.xlsx", merged(&["id|small|large", "1|2|3", "2|4|", "3"], "B3:C4"), &[]);
    result.fails(0, &["1.xlsx:3: the merged cells B3:C4", "column small"]);
    let expected =
        "{'id':1,'small':2,'large':3}{'id':2,'small':4,'large':null}{'id':3,'small':4,'large':null}";
    assert_eq!(records(&sandbox), expected);
}

#[test]
fn the_formulas_and_times_of_a_footer_do_not_count() {
    let cells = ["id|day", "1|1:45000", "<c><f>A2</f><v>0</v></c>|2:45001.5", "<c><f>A2</f></c>"];
    let content = edited_sheet(&cells, &[("</workbook>", r#"<calcPr fullCalcOnLoad="1"/></workbook>"#)]);
    let (sandbox, result) = first("1.xlsx", &content, &["--skip-footer=2"]);
    assert_eq!(notes(result), "");
    assert_eq!(records(&sandbox), "{'id':1,'day':'2023-03-15'}");
    first("1.xlsx", &content, &["--skip-footer=1"]).1.fails(3, &["A3", "--allow-zero-formulas"]);
}

#[test]
fn a_footer_is_refused_until_it_is_skipped() {
    for (rest, option) in
        [(&["||11"][..], "--skip-footer 1"), (&["", "Prices exclude VAT", "Ask Sales"], "--skip-footer 2")]
    {
        let content = sheet(&[&["id|name|n", "T-1|a|5"], rest].concat());
        first("1.xlsx", &content, &[]).1.fails(3, &[option]);
        let (sandbox, _) = first("1.xlsx", &content, &[&option.replace(' ', "=")]);
        assert_eq!(records(&sandbox), "{'id':'T-1','name':'a','n':5}");
    }
}

#[test]
fn the_first_row_keeps_its_zeros_unless_it_is_the_header() {
    let format = ("<cellXfs>", r#"<numFmts><numFmt numFmtId="14" formatCode="00"/></numFmts><cellXfs>"#);
    let content = edited_sheet(&["id|1:1", "a|1:2"], &[format]);
    assert_eq!(records(&first("1.xlsx", &content, &[]).0), "{'id':'a','1':'02'}");
    let named = first("1.xlsx", &content, &["--names=id,month", "--column=month=Text"]).0;
    assert_eq!(records(&named), "{'id':'a','month':'02'}{'id':'id','month':'01'}");
}

#[test]
fn each_type_may_have_its_sheet() {
    let sandbox = Sandbox::new();
    let sheets = ["1", "2", "3", "4"].map(|id| rows(&["id", id]));
    let sheets =
        [("Teas", &*sheets[0]), ("a=b", &*sheets[1]), ("Old", &*sheets[2]), ("Tea=Old", &*sheets[3])];
    let file = sandbox.file("1.xlsx", workbook(&sheets, "")).display().to_string();
    let publish = |sheets: &[&str]| {
        let files = [format!("Tea={file}"), format!("Pot={file}")];
        sandbox.run("publish", &[&[&*files[0], &*files[1], "--key=Tea=id", "--key=Pot=id"], sheets].concat())
    };
    for (sheets, expected) in [
        (["--sheet=Tea=teas", "--sheet=Pot=a=b"], [1, 2]),
        (["--sheet=Pot=Teas", "--sheet=Old"], [3, 1]),
        (["--sheet=Tea=Old", "--sheet=Pot=Old"], [4, 3]),
    ] {
        publish(&sheets).succeeds();
        let ids = ["--type=Tea", "--type=Pot"].map(|name| sandbox.run("find", &[name]).json()["id"].clone());
        assert_eq!(ids, expected, "{sheets:?}");
    }
    publish(&["--sheet=Tea=Teas", "--sheet=Pto=Old"]).fails(3, &["no sheet \"Pto=Old\""]);
    publish(&["--sheet=Tea=Teas", "--sheet=Pot=New"]).fails(3, &["no sheet \"New\""]);
    publish(&["--sheet=Teas", "--sheet=Old"]).fails(3, &["both \"Teas\" and \"Old\"", "TYPE=NAME"]);
}

#[test]
fn owner_files_are_skipped() {
    let sandbox = Sandbox::new();
    let folder = sandbox.folder().join("teas");
    fs::create_dir(&folder).unwrap();
    let files = [
        ("green.xlsx", sheet(&["id", "1"])),
        ("~$black.xlsx", sheet(&["id", "2"])),
        ("~$green.xlsx", [b"\x03Tea".as_slice(), &[0; 161]].concat()),
        (".~lock.green.xlsx#", b",tea,host,04.03.2026 05:06;".to_vec()),
    ];
    let paths =
        files.map(|(name, content)| sandbox.file(&format!("teas/{name}"), content).display().to_string());
    let folder = folder.display().to_string();
    sandbox.run("publish", &[&[&*folder], &NEW[..]].concat()).succeeds();
    assert_eq!(records(&sandbox), "{'id':1}{'id':2}");
    is_unchanged(sandbox.run("publish", &[&format!("{folder}/*")]));
    is_unchanged(sandbox.run("publish", &paths.each_ref().map(String::as_str)));
    sandbox.run("publish", &[&paths[2]]).fails(3, &["~$green.xlsx"]);
}

#[test]
fn a_title_does_not_affect_the_cells_below_it() {
    let cells = ["Harvests\nof tea", "", "|2:45000.5", "|day|id", "|1:45000|1", "Total"];
    let (sandbox, result) = first("1.xlsx", merged(&cells, "A1:C2"), &["--skip-footer=1"]);
    result.fails(0, &["the header is in line 4"]);
    assert_eq!(records(&sandbox), "{'day':'2023-03-15','id':1}");
    first("1.xlsx", sheet(&["7|b", "id|name", "1|a"]), &[]).1.fails(3, &["--skip-lines 1"]);
}

mod busy {
    use super::*;

    #[cfg(target_os = "linux")]
    #[test]
    fn the_options_are_keys_of_the_producer_service() {
        let sandbox = Sandbox::new();
        let (teas, pots) = (rows(&["id", "1"]), rows(&["id|stock", "2|<c><f>1-1</f><v>0</v></c>"]));
        let request = ("</workbook>", r#"<calcPr fullCalcOnLoad="1"/></workbook>"#);
        let file = sandbox.file("1.xlsx", edited(&[("Teas", &teas), ("Pots", &pots)], "", &[request]));
        let configuration = format!(
            "dataset = {:?}\n[http]\nlisten = '127.0.0.1:0'\n[source]\nfiles = ['Tea={file}', 'Pot={file}']\nkey = ['Tea=id', 'Pot=id']\n\
         sheets = ['Tea=Teas', 'Pot=Pots']\nallow_zero_formulas = true",
            sandbox.dataset(),
            file = file.display()
        );
        let mut command = sandbox.program();
        command.args(["produce", "--config"]).arg(sandbox.file("produce.toml", configuration));
        let service = crate::support::service::Service::spawn(&sandbox, "producer", &mut command);
        service.logs("published version 1");
        assert_eq!(sandbox.run("find", &["--type=Pot"]).stdout, "{\"id\":2,\"stock\":0}\n");
    }
}
