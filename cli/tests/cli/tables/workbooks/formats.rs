//! Number formats, date systems and formulas.

use serde_json::{Value, json};

use super::super::{dataset, first, is_unchanged, publish, records};
use super::{STYLES, edited, edited_sheet, notes, rows, sheet};

const SYSTEM_1904: (&str, &str) = ("<sheets>", r#"<workbookPr date1904="true"/><sheets>"#);

/// Returns a row for each pair of a format and a number. A format is the id of a built-in one, or a code after `=`.
fn formatted(cells: &[(&str, &str)], edits: &[(&str, &str)]) -> Vec<u8> {
    let (mut codes, mut styles, mut lines) = (String::new(), "<xf/>".to_owned(), vec!["id|x".to_owned()]);
    for (at, (format, number)) in (1..).zip(cells) {
        let id = format.strip_prefix('=').map_or((*format).to_owned(), |code| {
            codes += &format!("<numFmt numFmtId='{}' formatCode='{}'/>", 200 + at, code.replace('<', "&lt;"));
            (200 + at).to_string()
        });
        styles += &format!("<xf numFmtId='{id}'/>");
        lines.push(format!("{at}|{at}:{number}"));
    }
    let styles = format!(
        "<styleSheet><numFmts>{codes}</numFmts><cellStyleXfs><xf numFmtId='14'/></cellStyleXfs><cellXfs>{styles}</cellXfs>\
         <dxfs><dxf><numFmt numFmtId='201' formatCode='[h]'/></dxf></dxfs></styleSheet>"
    );
    edited_sheet(
        &lines.iter().map(String::as_str).collect::<Vec<_>>(),
        &[&[(STYLES, &*styles)], edits].concat(),
    )
}

/// Checks the text of each number in its format.
#[track_caller]
fn reads(cases: &[(&str, &str, &str)], edits: &[(&str, &str)]) {
    let cells: Vec<_> = cases.iter().map(|(format, number, _)| (*format, *number)).collect();
    let (sandbox, result) = first("1.xlsx", formatted(&cells, edits), &["--column=x=Text"]);
    result.succeeds();
    let found = sandbox.run("export", &["--sorted"]).lines();
    assert_eq!(found.len(), cases.len());
    for (record, (format, number, expected)) in found.iter().zip(cases) {
        assert_eq!(record["x"], *expected, "{number} as {format}");
    }
}

#[test]
fn each_built_in_format_has_its_meaning() {
    let ids: Vec<_> = (0..=90).map(|id| (id, id.to_string())).collect();
    let meaning = |id| match id {
        46 | 79 => "PT1106046H0M0S",
        18..=21 | 32 | 33 | 45 | 47 | 75 | 76 | 78 | 80 => "06:00:00",
        14..=22 | 27..=36 | 50..=58 | 71..=81 => "2026-03-04T06:00:00",
        _ => "46085.25",
    };
    reads(&ids.iter().map(|(id, name)| (&**name, "46085.25", meaning(*id))).collect::<Vec<_>>(), &[]);
}

#[test]
fn a_time_is_no_date() {
    let cases = [("20", "1", "24:00:00"), ("=hh:mm", "1.0625", "PT25H30M0S"), ("21", "46085.25", "06:00:00")];
    reads(&cases, &[]);
    reads(&cases, &[SYSTEM_1904]);
    let file = formatted(&[("20", "46085.25")], &[]);
    first("1.xlsx", &file, &[]).1.fails(0, &["1.xlsx:2", "becomes 06:00:00"]);
    assert_eq!(
        records(&first("1.xlsx", file, &["--keep-hidden-dates"]).0),
        "{'id':1,'x':'2026-03-04T06:00:00'}"
    );
}

#[test]
fn a_code_tells_dates_from_numbers_with_units() {
    let dates = [
        "=[$-411]ggge\"年\"",
        "=[$-404]e",
        "=bbbb",
        "=aaa",
        "=ว/ด/ปปปป",
        "=mm",
        "=\"a_\"d",
        "=yyyy-mm-01",
        "=[$-F800]dddd",
    ];
    reads(&dates.map(|code| (code, "46085", "2026-03-04")), &[]);
    let numbers = [
        "=0.00 USD",
        "=EUR 0",
        "=0\" days\"",
        "=0\\h",
        "=[Red]General",
        "=Standard",
        "=G/標準",
        "=0.0E+00",
        "=@",
        "=",
    ];
    reads(&numbers.map(|code| (code, "46085", "46085")), &[]);
    let durations = ["=[HH]:MM", "=[mm]:ss.00", "=[ช]:นน"];
    reads(&durations.map(|code| (code, "-1.25", "-PT30H0M0S")), &[]);
    reads(&[("=h:mm AM/PM", "0.75", "18:00:00"), ("=mm:ss.0", "0.75", "18:00:00")], &[]);
}

#[test]
fn a_word_in_place_of_a_code_is_no_era() {
    reads(
        &[("=Text", "7", "7"), ("=Percent", "7", "7"), ("=Geral", "7", "7"), ("=ggge", "7", "1900-01-07")],
        &[],
    );
}

#[test]
fn both_date_systems_are_right_to_their_ends() {
    let days = [
        ("1", "1900-01-01"),
        ("59", "1900-02-28"),
        ("60", "1900-02-29"),
        ("366", "1900-12-31"),
        ("367", "1901-01-01"),
        ("36585", "2000-02-29"),
        ("73110", "2100-03-01"),
        ("2958465", "9999-12-31"),
    ];
    reads(&days.map(|(number, date)| ("14", number, date)), &[]);
    let extension = ("</workbook>", "<extLst><ext><x15:workbookPr/></ext></extLst></workbook>");
    let cases = [
        ("14", "0", "1904-01-01"),
        ("=d.m.yyyy", "35123", "2000-02-29"),
        ("14", "2957003", "9999-12-31"),
        ("14", "2957004", "2957004"),
        ("21", "0", "00:00:00"),
        ("=h:mm", "-0.0625", "-PT1H30M0S"),
        ("46", "2", "PT48H0M0S"),
    ];
    reads(&cases, &[SYSTEM_1904, extension]);
    let early = first("1.xlsx", formatted(&[("14", "5"), ("14", "-700")], &[]), &[]).1;
    early.fails(0, &["column x has the number -700 in ", "1.xlsx:3"]);
}

#[test]
fn a_text_keeps_the_zeros_of_a_format() {
    let postal = "=[<=99999]00000;00000\\-0000";
    let cases = [
        ("=00000", "501", "00501"),
        ("=00000", "123456", "123456"),
        ("=000", "0", "000"),
        ("=000", "-7", "-007"),
        ("=000;0", "-7", "-7"),
        ("=00.00", "1.5", "01.5"),
        ("=000\\-00\\-0000", "12345678", "012345678"),
        ("=\"0\"#", "301234", "0301234"),
        (postal, "501", "00501"),
        (postal, "5011234", "005011234"),
        ("=00%", "0.5", "0.5"),
        ("=00.0E+00", "5", "5"),
        ("=#,##0.00", "5", "5"),
    ];
    reads(&cases, &[]);
}

#[test]
fn only_a_field_of_numbers_loses_the_zeros_of_a_format() {
    let codes = formatted(&[("=0000", "1234"), ("=0000", "56")], &[]);
    for (options, expected) in [
        (&[][..], "{'id':1,'x':'1234'}{'id':2,'x':'0056'}"),
        (&["--column=x=Int64"], "{'id':1,'x':1234}{'id':2,'x':56}"),
    ] {
        let (sandbox, result) = first("1.xlsx", &codes, options);
        assert_eq!(notes(result), "");
        assert_eq!(records(&sandbox), expected);
        is_unchanged(publish(&sandbox, "2.xlsx", &codes, &[]));
    }
}

#[test]
fn results_have_15_digits_and_constants_all() {
    let cells = [
        "id|a|b",
        "1|<c><f>0.1+0.2</f><v>0.30000000000000004</v></c>|0.30000000000000004",
        r#"2|<c><f t="array" ref="B3:B4">C3:C4*3</f><v>434.99999999999994</v></c>|<c><f t="shared" si="0"/><v>0.33333333333333331</v></c>"#,
        "3|3.3000000000000003|3.3000000000000003",
        "4|3.3000000000000003|<c><f>MAX()</f><v>1.7976931348623157e308</v></c>",
    ];
    let (sandbox, result) = first("1.xlsx", sheet(&cells), &[]);
    result.succeeds();
    let found = sandbox.run("export", &["--sorted"]).lines();
    let found: Value = found.iter().map(|record| json!([record["a"], record["b"]])).collect();
    assert_eq!(
        found,
        json!([[0.3, 0.1 + 0.2], [435.0, 0.333_333_333_333_333], [3.3, 1.1 * 3.0], [1.1 * 3.0, f64::MAX]])
    );
}

#[test]
fn a_zero_that_was_never_calculated_is_refused() {
    let cells = [
        "<c><f>NOW()</f><v>0</v></c>",
        "id|stock|sum",
        "1|0|<c><f>2+2</f><v>4</v></c>",
        "2|0|<c><f>B4*2</f><v>0</v></c>",
    ];
    let requests = [
        ("</workbook>", r#"<calcPr fullCalcOnLoad="true"/></workbook>"#),
        ("</workbook>", r#"<calcPr calcId="124519" calcMode="manual" calcOnSave="0"/></workbook>"#),
        ("</worksheet>", r#"<sheetCalcPr fullCalcOnLoad="1"/></worksheet>"#),
    ];
    for request in requests {
        let (sandbox, result) = first("1.xlsx", edited_sheet(&cells[..3], &[request]), &["--skip-lines=1"]);
        assert_eq!(notes(result), "");
        let zero = edited_sheet(&cells, &[request]);
        publish(&sandbox, "2.xlsx", &zero, &["--skip-lines=1"])
            .fails(3, &["2.xlsx:4", "C4", "--allow-zero-formulas"]);
        publish(&sandbox, "2.xlsx", &zero, &["--skip-lines=1", "--allow-zero-formulas"]).succeeds();
        assert_eq!(records(&sandbox), "{'id':1,'stock':0,'sum':4}{'id':2,'stock':0,'sum':0}");
    }
    let calculated = edited_sheet(&cells, &[("</workbook>", r#"<calcPr calcId="191029"/></workbook>"#)]);
    assert_eq!(notes(first("1.xlsx", calculated, &["--skip-lines=1"]).1), "");
}

#[test]
fn texts_are_those_that_excel_shows() {
    let texts = "<x:sst><x:si/><x:si><x:r><x:t>東</x:t></x:r><x:r><x:t xml:space='preserve'>京 </x:t></x:r><x:rPh><x:t>とう</x:t></x:rPh></x:si>\
                 <x:si><x:t> a&amp;&#98;<![CDATA[<]]>_x0009__x20AC__xD83C__xDF75__x005F_x0041__xD800_ </x:t></x:si></x:sst>";
    let cells = rows(&[
        "id|x",
        r#"1|<c t="s"><v>1</v></c>"#,
        r#"2|<c t="s"><v>2</v></c>"#,
        r#"3|<c t="str"><f>A1</f><v>a_x000A_b</v></c>"#,
    ]);
    let (sandbox, result) = first("1.xlsx", edited(&[("A", &cells)], texts, &[]), &[]);
    result.succeeds();
    let found: Value =
        sandbox.run("export", &["--sorted"]).lines().iter().map(|it| it["x"].clone()).collect();
    assert_eq!(found, json!(["東京", "a&b<\t€🍵_x0041__xD800_", "a\nb"]));
}

#[test]
fn error_cells_are_refused() {
    for error in ["#REF!", "#N/A", "#SPILL!", "#GETTING_DATA"] {
        let sandbox = dataset("id,name\n1,Assam\n2,Sencha\n");
        let content = sheet(&["id|name", "1|Assam", &format!(r#"2|<c t="e"><f>B9</f><v>{error}</v></c>"#)]);
        publish(&sandbox, "2.xlsx", &content, &[]).fails(3, &["2.xlsx:3", error, "--null"]);
        assert_eq!(notes(publish(&sandbox, "2.xlsx", &content, &["--null", error])), "");
    }
}

#[test]
fn a_key_of_dates_keeps_its_spelling() {
    let (sandbox, _) = first("1.xlsx", sheet(&["id|n", "1:45000|1"]), &[]);
    publish(&sandbox, "2.xlsx", sheet(&["id|n", "1:45000|1", "1:45001.5|2"]), &[])
        .fails(3, &["2.xlsx:2: field id", "\"2023-03-15T00:00:00\""]);
    for day in ["15.03.2023", "3/15/2023", "15 Mar 2023"] {
        is_unchanged(publish(&sandbox, "3.csv", format!("id,n\n{day},1\n"), &[]));
    }
}
