//! The options for tables as they are shipped.

use std::io::{Cursor, Write};

use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipWriter};

use super::{dataset, first, is_unchanged, publish, reads, records};

const CLEAN: &str = "id,name,stock\n1,Assam,40\n2,Sencha,\n";
const RECORDS: &str = "{'id':1,'name':'Assam','stock':40}{'id':2,'name':'Sencha','stock':null}";

/// Checks that the options give the clean records without a note: in a first version, in a later one, from a pipe, and as changes.
#[track_caller]
fn is_clean(content: &str, options: &[&str]) {
    let (sandbox, result) = first("1.csv", content, options);
    assert_eq!(result.succeeds().stderr.lines().count(), 2, "a note besides the schema");
    assert_eq!(records(&sandbox), RECORDS);
    let packed = zstd::encode_all(content.as_bytes(), 1).unwrap();
    for files in [&["-"][..], &["--upsert", "-"], &["--merge", "-"]] {
        let result = sandbox.run_with_input("publish", &[files, options].concat(), &*packed);
        assert_eq!(result.stderr, "");
        is_unchanged(result);
    }
}

pub(super) fn zip(files: &[(&str, &[u8])], method: CompressionMethod) -> Vec<u8> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, content) in files {
        archive.start_file(*name, SimpleFileOptions::default().compression_method(method)).unwrap();
        archive.write_all(content).unwrap();
    }
    archive.finish().unwrap().into_inner()
}

#[test]
fn names_stand_for_a_header_or_replace_it() {
    let names = "--names=id,name,stock";
    is_clean("1;Assam;40\n2;Sencha;\n", &[names]);
    is_clean("No.,Tea,Tins\n1,Assam,40\n2,Sencha,\n", &[names, "--skip-lines=1"]);
    is_clean(&CLEAN.replace("id,", "ID,"), &[names]);
    first("1.csv", "No.,Tea,Tins\n1,Assam,40\n2,Mate,7\n", &[names]).1.fails(3, &["1.csv:1", "\"Tins\""]);
    first("1.csv", "1,Assam,40\n", &["--names=id,name"]).1.fails(3, &["1.csv:1", "one name for each cell"]);
    for content in ["1,Assam\n2,Sencha\n", "a,Assam\nb,Sencha\n"] {
        first("1.csv", content, &[]).1.fails(3, &["--names"]);
        publish(&dataset(CLEAN), "2.csv", content, &[]).fails(3, &["--names"]);
    }
}

#[test]
fn a_repeated_name_gets_a_number() {
    let content = "id,unit,unit,unit_2\n1,EUR,kg,x\n";
    reads(content, &[], "{'id':1,'unit':'EUR','unit_3':'kg','unit_2':'x'}", &["unit_3"]);
    let again = publish(&dataset(content), "2.csv", content, &[]);
    assert_eq!(again.stderr, "");
    is_unchanged(again);
}

#[test]
fn comments_are_skipped_anywhere() {
    let content = "# Stock; 5\" tins\n#\nid,name,stock\n1,Assam,40\n#3,\"Mate,1\n2,Sencha,\n# end";
    is_clean(content, &["--comment=#"]);
    first("1.csv", content, &[]).1.fails(3, &["1.csv:5", "--comment '#'"]);
    first("1.csv", "// list\n1,a\n", &[]).1.fails(3, &["--names"]);
    first("1.csv", format!("{CLEAN}# sold out\n3,Mate,0\n"), &[]).1.fails(3, &["1.csv:4", "--comment '#'"]);
    reads("id,a\n\"#1\",\"x\n# y\"\n", &["--comment=#"], r"{'id':'#1','a':'x\n# y'}", &[]);
    first("1.csv", "#\nid,a\n#\n1\n", &["--comment=#"]).1.fails(3, &["1.csv:4"]);
}

#[test]
fn comments_after_values_are_removed_on_request() {
    is_clean(
        "id,name,stock // \"tins\r\n1,Assam,\"40\"\t // a, b\r\n\t// none\r\n2,Sencha, //",
        &["--comment=//", "--inline-comments"],
    );
    let list = "id\n\"a # b\"\nc d # why\n";
    reads(list, &["--inline-comments"], "{'id':'a # b'}{'id':'c d'}", &[]);
    for options in [&["--comment=#"][..], &[]] {
        reads(list, options, "{'id':'a # b'}{'id':'c d # why'}", &[]);
    }
}

#[test]
fn a_given_decimal_point_holds_for_all_columns() {
    let content = "id,price,text\n1,\"1,234.50\",\"1,000\"\n2,7,\"1,2\"\n";
    first("1.csv", content, &["--thousands"]).1.fails(3, &["1.csv:3: field text", "--column text=Text"]);
    let sandbox = first("1.csv", content, &["--thousands", "--column=text=Text"]).0;
    assert_eq!(records(&sandbox), "{'id':1,'price':1234.5,'text':'1,000'}{'id':2,'price':7.0,'text':'1,2'}");
}

#[test]
fn a_footer_is_named_and_skipped() {
    let content = format!("{CLEAN}\nSource: \"the shop, 2026\nPrinted on Monday\n,,\n\n");
    first("1.csv", &content, &[]).1.fails(3, &["1.csv:5", "--skip-footer 2"]);
    is_clean(&content, &["--skip-footer=2"]);
    is_clean(&content, &["--skip-footer=3"]);
    publish(&dataset(CLEAN), "2.csv", CLEAN, &["--skip-footer=9"]).fails(3, &["has no records"]);
}

#[test]
fn short_rows_have_nulls() {
    let content = "id\tname\tstock\n2\tSencha\n1\tAssam\t40\n";
    first("1.tsv", content, &[]).1.fails(3, &["1.tsv:2", "--short-rows"]);
    is_clean(content, &["--short-rows"]);
    is_clean("2|Sencha\n1|Assam|40\n", &["--short-rows", "--names=id,name,stock"]);
    first("1.csv", format!("{CLEAN}3,a,1,2\n"), &["--short-rows"]).1.fails(3, &["found 4"]);
}

#[test]
fn the_escapes_of_databases_are_decoded() {
    is_clean("id\tname\tstock\n1\tAssam\t40\n2\tSencha\t\\N\n", &["--escapes"]);
    let dump = "id\ta\n1\t\"x\"\\ty\\\\\n2\t\\\\N\n";
    reads(dump, &["--escapes", "--null=\\N"], r"{'id':1,'a':'\'x\'\ty\\'}{'id':2,'a':'\\N'}", &[]);
    let enclosed = "id,a\n1,\"5\\\" tin, \\\nred\"\n2,a\\,b\n";
    reads(enclosed, &["--escapes"], r"{'id':1,'a':'5\' tin, \nred'}{'id':2,'a':'a,b'}", &[]);
    first("1.csv", enclosed, &[]).1.fails(3, &["1.csv:2", "--escapes"]);
    first("1.csv", "id,a\n1,C:\\data\n", &["--escapes"]).1.fails(3, &["1.csv:2: field a", "only escapes"]);
}

#[test]
fn duplicates_are_dropped_and_counted() {
    let content = "id,n\n1,1\n2,2\n1,3\n1,4\n";
    first("1.csv", content, &[]).1.fails(3, &["two records", "--duplicates first"]);
    let counted = ["dropped 2 duplicate records of Tea", "the key 1"];
    reads(content, &["--duplicates=first"], "{'id':1,'n':1}{'id':2,'n':2}", &counted);
    let sandbox = dataset("id,n\n2,2\n");
    publish(&sandbox, "2.csv", content, &[]).fails(3, &["--duplicates"]);
    publish(&sandbox, "2.csv", content, &["--duplicates=last"]).fails(0, &counted);
    assert_eq!(records(&sandbox), "{'id':1,'n':4}{'id':2,'n':2}");
    sandbox.run_with_input("publish", &["--merge", "-"], content).fails(3, &["--duplicates"]);
    for (change, kept, n) in [("--merge", "first", 1), ("--upsert", "last", 4), ("--upsert", "first", 1)] {
        sandbox.run_with_input("publish", &[change, "-", "--duplicates", kept], content).fails(0, &counted);
        assert_eq!(sandbox.run("get", &["1"]).json()["n"], n);
    }
    let later = sandbox.file("4.jsonl", r#"{"id":2,"n":9}"#).display().to_string();
    publish(&sandbox, "3.csv", content, &[&later, "--duplicates=last"]).fails(0, &["dropped 3"]);
    assert_eq!(records(&sandbox), "{'id':1,'n':4}{'id':2,'n':9}");
}

#[test]
fn a_zip_with_one_file_is_unpacked() {
    let (sandbox, csv) = (dataset(CLEAN), CLEAN.as_bytes());
    let json = RECORDS.replace('\'', "\"").replace("}{", "}\n{");
    for method in [CompressionMethod::Stored, CompressionMethod::Deflated] {
        let of_macos = zip(&[("teas/", b""), ("teas/1.csv", csv), ("__MACOSX/teas/._1.csv", b"\0")], method);
        is_unchanged(publish(&sandbox, "2.zip", &of_macos, &[]));
        is_unchanged(sandbox.run_with_input("publish", &["-"], zip(&[("1.jsonl", json.as_bytes())], method)));
        publish(&sandbox, "2.zip", &of_macos[..of_macos.len() / 2], &[]).fails(3, &["incomplete"]);
    }
    let of_windows: [(&str, &[u8]); 4] =
        [("teas\\", b""), ("teas\\1.csv", csv), ("teas\\Thumbs.db", b"\0"), ("teas\\._1.csv", b"\0")];
    is_unchanged(publish(&sandbox, "2.zip", zip(&of_windows, CompressionMethod::Stored), &[]));
    let mut damaged = zip(&[("a.csv", csv)], CompressionMethod::Stored);
    let at = damaged.windows(5).position(|bytes| bytes == b"Assam").unwrap();
    damaged[at] = b'E';
    publish(&sandbox, "2.zip", damaged, &[]).fails(3, &["damaged zip data"]);
    let workbook = include_bytes!("../../files/pandas.xlsx");
    let packed = first("1.zip", zip(&[("1.xlsx", workbook)], CompressionMethod::Stored), &[]).0;
    assert_eq!(records(&packed), records(&first("1.xlsx", workbook, &[]).0));
}

mod busy {
    use super::*;

    #[cfg(all(target_os = "linux", feature = "services"))]
    #[test]
    fn the_options_are_keys_of_the_producer_service() {
        let sandbox = crate::support::Sandbox::new();
        let files = [sandbox.file("1.tsv", "; teas\n1\told\n1\ta\\tb\t4.3.2026\n2\tc\nend\n")];
        let configuration = format!(
            "dataset = {:?}\n[http]\nlisten = '127.0.0.1:0'\n[source]\nfiles = {files:?}\ntype = 'Tea'\nkey = ['id']\n\
         names = ['id', 'name', 'day']\ncomment = ';'\nskip_footer = 1\nshort_rows = true\nescapes = true\n\
         duplicates = 'last'\ncolumns = ['day=date(%d.%m.%Y)']",
            sandbox.dataset()
        );
        let mut command = sandbox.program();
        command.args(["produce", "--config"]).arg(sandbox.file("produce.toml", configuration));
        let service = crate::support::service::Service::spawn(&sandbox, "producer", &mut command);
        service.logs("dropped 1 duplicate record");
        service.logs("published version 1");
        assert_eq!(
            records(&sandbox),
            r"{'id':1,'name':'a\tb','day':'2026-03-04'}{'id':2,'name':'c','day':null}"
        );
        sandbox.file("1.tsv", "1\ta\tb\tc\n2\ta\tb\tc\nend\n");
        service.logs("name the columns in source.names");
    }

    #[cfg(all(target_os = "linux", feature = "services"))]
    #[test]
    fn the_producer_service_reads_members_of_an_archive() {
        let (sandbox, table) =
            (crate::support::Sandbox::new(), "id,a,n\n10.0.0.1/8,\"5\\\"\",\"1,000\" # why\n");
        let json = br#"{"all":{"11.0.0.0/8":{"a":"-","n":1,"x":2}}}"#;
        let archive =
            zip(&[("a/1.csv", table.as_bytes()), ("a/2.json", json), ("b", b"")], CompressionMethod::Stored);
        let configuration = format!(
            "dataset = {:?}\n[http]\nlisten = '127.0.0.1:0'\n[source]\nfiles = [{:?}]\ntype = 'Tea'\nkey = ['id']\n\
         columns = ['id=network']\nmask_host_bits = true\nquoted_escapes = true\ninline_comments = true\n\
         thousands = true\nrecords = 'all'\nrecords_key = 'id'\nparent_fields = []\njson_nulls = ['-']\nomit = ['x']",
            sandbox.dataset(),
            sandbox.file("1.zip", archive).join("a")
        );
        let mut command = sandbox.program();
        command.args(["produce", "--config"]).arg(sandbox.file("produce.toml", configuration));
        crate::support::service::Service::spawn(&sandbox, "producer", &mut command)
            .logs("published version 1");
        assert_eq!(
            records(&sandbox),
            r"{'id':'10.0.0.0/8','a':'5\'','n':1000}{'id':'11.0.0.0/8','a':null,'n':1}"
        );
    }
}
