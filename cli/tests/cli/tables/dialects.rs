//! Line ends, encodings, quotes, spaces and headers.

use super::{dataset, first, is_unchanged, publish, reads, records};
use crate::support::Sandbox;

const CLEAN: &str = "id,name,stock\n1,\"Assam, fine\",40\n2,Thé,7\n";
const RECORDS: &str = "{'id':1,'name':'Assam, fine','stock':40}{'id':2,'name':'Thé','stock':7}";

fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(bytes).collect()
}

/// Checks that a file gives the clean records, as a first and as a second version.
#[track_caller]
fn is_clean(name: &str, content: &[u8], options: &[&str], clean: &Sandbox) {
    let (sandbox, result) = first(name, content, options);
    result.succeeds();
    assert_eq!(records(&sandbox), RECORDS, "{}", content.escape_ascii());
    is_unchanged(publish(clean, name, content, options));
}

#[test]
fn a_known_header_may_have_another_letter_case() {
    let clean = dataset(CLEAN);
    is_unchanged(publish(&clean, "2.csv", "ID,Name ,STOCK\n1,\"Assam, fine\",40\n2,Thé,7\n", &[]));
    publish(&clean, "3.csv", "Stock,Id\n8,2\n", &["--dry-run"]).fails(3, &["lack these columns: name"]);
}

#[test]
fn spaces_that_a_dataset_has_in_its_names_stay() {
    let (sandbox, _) = first("1.jsonl", r#"{"id":1," name":" Assam"}"#, &[]);
    is_unchanged(publish(&sandbox, "2.csv", "id, name\n1,\" Assam\"\n", &[]));
    reads("id,\" a\",b\n1, x ,y\n", &[], "{'id':1,' a':'x','b':'y'}", &[]);
}

#[test]
fn lines_above_the_header_are_named_and_skipped() {
    let clean = dataset(CLEAN);
    for (title, lines) in [("Stock list,March,2026\n", "1"), ("Teas\nItem,,Values\n", "2")] {
        let content = format!("{title}{CLEAN}");
        let parts = [&*format!("2.csv:{lines}"), &format!("pass --skip-lines {lines}")];
        first("2.csv", &content, &[]).1.fails(3, &parts);
        publish(&clean, "2.csv", &content, &[]).fails(3, &parts);
        is_clean("2.csv", content.as_bytes(), &["--skip-lines", lines], &clean);
    }
    is_clean("2.csv", format!("# 5\" tins; \"new\r{CLEAN}").as_bytes(), &["--skip-lines=1"], &clean);
    publish(&clean, "2.csv", format!("a\nb\n{CLEAN}3\n"), &["--skip-lines=2"]).fails(3, &["2.csv:6:"]);
    let keyless = ["--type=Tea", "--no-key"];
    publish(&Sandbox::new(), "1.csv", format!("Teas\n{CLEAN}"), &keyless)
        .fails(3, &["1.csv:2", "--skip-lines 1"]);
}

#[test]
fn quotes_of_plain_tsv_swallow_no_rows() {
    let swallowing = "id\tname\n1\t\"Earl\n2\tGrey\n3\tTin 4\"\n";
    let stray = "id\tname\n1\t\"Earl\" Grey\n";
    for content in [swallowing, stray, "id\tname\n1\t\"Earl\n"] {
        first("1.tsv", content, &[]).1.fails(3, &["1.tsv:2", "pass --no-quotes"]);
    }
    let plain = |content| records(&first("1.tsv", content, &["--no-quotes"]).0);
    assert_eq!(plain(swallowing), r"{'id':1,'name':'\'Earl'}{'id':2,'name':'Grey'}{'id':3,'name':'Tin 4\''}");
    assert_eq!(plain(stray), r"{'id':1,'name':'\'Earl\' Grey'}");
    reads("id\tname\n1\t\"two\nlines\"\n", &[], r"{'id':1,'name':'two\nlines'}", &[]);
}

#[test]
fn values_outside_the_columns_are_refused() {
    first("1.csv", "id,name,,\n1,a,,b\n", &[]).1.fails(3, &["1.csv:2", "column 4", "\"b\""]);
    first("1.csv", "id,name,note\n1,a,\n2,Earl, Grey,\n", &[]).1.fails(3, &["1.csv:3", "expected 3 cells"]);
    reads(",id\n0,5\n", &[], "{'':0,'id':5}", &[]);
}

#[test]
fn an_empty_part_of_a_key_is_the_empty_text() {
    let (sandbox, key) = (Sandbox::new(), ["--type=Coin", "--key=code,until"]);
    publish(&sandbox, "1.csv", "code,until,n\nDEM,2002,1\nEUR,,2\n", &key).succeeds();
    assert_eq!(records(&sandbox), "{'code':'DEM','until':'2002','n':1}{'code':'EUR','until':'','n':2}");
    is_unchanged(publish(&sandbox, "2.csv", sandbox.run("export", &["--format=csv"]).stdout, &[]));
    sandbox.run("get", &["EUR,"]).succeeds();
    for (options, cause) in [(&[][..], "only the value"), (&["--all-rows"], "part of the key")] {
        publish(&sandbox, "3.csv", "code,until,n\n,,3\n", options).fails(3, &["3.csv:2", cause]);
    }
}

#[test]
fn the_headers_of_joined_files_are_no_records() {
    let clean = dataset(CLEAN);
    for header in ["id,name,stock\n", "\u{feff}id,name,stock\r\n", "\u{feff}\"id\",\"name\",\"stock\"\n"] {
        let joined = format!("{header}1,\"Assam, fine\",40\n{header}{header}2,Thé,7\n");
        is_clean("2.csv", joined.as_bytes(), &[], &clean);
        publish(&clean, "2.csv", joined, &[]).fails(0, &["2.csv:3: the row repeats the header"]);
    }
    reads("id,name\n\"id\",name\n", &[], "{'id':'id','name':'name'}", &[]);
    reads("id\nid\n", &[], "{'id':'id'}", &["1.csv:2: the row repeats the header", "counts as a record"]);
    publish(&clean, "2.csv", "id,name,stock\n1,a,40\nid,stock,name\n2,7,8\n", &[])
        .fails(3, &["2.csv:3", "the header in another order", "separate files"]);
}

#[test]
fn the_key_of_a_first_file_may_have_another_letter_case() {
    reads("ID,Name\n1,a\n", &[], "{'id':1,'Name':'a'}", &[]);
    reads("ID,id\n1,2\n", &[], "{'ID':1,'id':2}", &[]);
}

mod busy {
    use super::*;

    #[test]
    fn ordinary_forms_need_no_option() {
        let clean = dataset(CLEAN);
        let forms = [
            "id,name,stock\r1,\"Assam, fine\",40\r2,Thé,7\r",
            "id;name;stock\r1;Assam, fine;40\r\n2;Thé;7\n",
            ",,\nid,name,stock\n1,\"Assam, fine\",40\n  \n,,\n2,Thé,7\n\"\",\"\",\"\"\n, ,\n",
            ",,id,name,stock,,\n,,1,\"Assam, fine\",40,,\n,,2,Thé,7\n",
            "id,name,stock,\n1,\"Assam, fine\",40,\n2,Thé,7,\n",
            "id,name,stock\n1,\"Assam, fine\",40,\n2,Thé,7,\n",
            "\u{feff}sep=:\r\nid:name:stock\r\n1:Assam, fine:40\r\n2:Thé:7\r\n",
            "id, name, stock\n1, \"Assam, fine\", 40\n2, Thé, 7\n",
            "id,name,stock\n1, \"Assam, fine\", 40\n2, Thé, 7\n",
            "id | name          | stock\n 1 | \"Assam, fine\" |    40\n 2 | Thé           |     7\n",
            "id ,name ,stock \n1,\"Assam, fine\",40\n2,Thé,7\n",
        ];
        forms.iter().for_each(|form| is_clean("2.csv", form.as_bytes(), &[], &clean));
        is_clean("commas.tsv", CLEAN.as_bytes(), &[], &clean);
    }

    #[test]
    fn encodings_are_recognised_or_named() {
        let (clean, tabs) =
            (dataset(CLEAN), "\u{feff}id\tname\tstock\r\n1\tAssam, fine\t40\r\n2\tThé\t7\r\n");
        is_clean("excel.txt", &utf16(tabs, u16::to_le_bytes), &[], &clean);
        is_clean("2.tsv", &utf16(tabs, u16::to_be_bytes), &["--encoding=gbk"], &clean);
        let unmarked = utf16(CLEAN, u16::to_le_bytes);
        publish(&clean, "2.csv", &unmarked, &[]).fails(3, &["2.csv:1", "--encoding"]);
        is_clean("2.csv", &unmarked, &["--encoding=utf-16le"], &clean);
        is_clean(
            "2.json",
            &utf16(&RECORDS.replace('\'', "\"").replace("}{", "}\n{"), u16::to_le_bytes),
            &["--encoding=utf-16le"],
            &clean,
        );
        let western = b"id,name,stock\n1,\"Assam, fine\",40\n2,Th\xe9,7\n";
        is_clean("2.csv", western, &["--encoding", "windows-1252"], &clean);
        publish(&clean, "2.csv", western, &[]).fails(3, &["2.csv:3: field name", "--encoding NAME"]);

        let (sandbox, _) = first("1.csv", b"id,name\n1,\x92\x83\n", &["--encoding=shift_jis"]);
        assert_eq!(records(&sandbox), "{'id':1,'name':'茶'}");
        publish(&sandbox, "2.csv", b"id,name\n1,a\x92\n", &["--encoding=shift-jis"])
            .fails(3, &["2.csv:2", "Shift_JIS"]);
        publish(&sandbox, "2.csv", "", &["--encoding=klingon"]).fails(2, &["such as windows-1252"]);
    }

    #[test]
    fn a_table_may_have_more_columns_than_an_object_has_members() {
        let row = |cell: fn(usize) -> String| (0..700).map(cell).collect::<Vec<_>>().join(",");
        let content = format!("id,{}\n1,{}\n", row(|at| format!("q{at}")), row(|at| at.to_string()));
        for sandbox in [dataset(&content), dataset("id\n1\n")] {
            publish(&sandbox, "2.csv", &content, &[]).succeeds();
            is_unchanged(publish(&sandbox, "2.csv", &content, &[]));
            assert_eq!(sandbox.run("get", &["1"]).json()["q699"], 699);
        }
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn the_options_are_keys_of_the_producer_service() {
        let sandbox = Sandbox::new();
        let files = [sandbox.file("1.csv", b"Teas\nid;name;price\n1;\"Th\xe9;1.200,5\n2;b;?\n")];
        let configuration = format!(
            "dataset = {:?}\n[http]\nlisten = '127.0.0.1:0'\n[source]\nfiles = {files:?}\ntype = 'Tea'\nkey = ['id']\n\
         decimal_comma = true\nencoding = 'latin1'\nskip_lines = 1\nno_quotes = true\nsheet = 'a'\nnulls = ['price=?']",
            sandbox.dataset()
        );
        let mut command = sandbox.program();
        command.args(["produce", "--config"]).arg(sandbox.file("produce.toml", configuration));
        let service = crate::support::service::Service::spawn(&sandbox, "producer", &mut command);
        service.logs("published version 1");
        assert_eq!(
            records(&sandbox),
            r"{'id':1,'name':'\'Thé','price':1200.5}{'id':2,'name':'b','price':null}"
        );
    }
}
