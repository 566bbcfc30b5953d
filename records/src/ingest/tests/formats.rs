//! Recognition of formats and delimiters, and JSON on several lines.

use proptest::prelude::*;
use serde_json::json;

use super::*;

fn recognised(content: impl AsRef<[u8]>) -> Source {
    Source::spooled("file", &mut content.as_ref(), None).unwrap()
}

fn columns(source: Source) -> Vec<String> {
    observed(source).unwrap().members().iter().map(|member| member.name.clone()).collect()
}

#[test]
fn delimiters_are_recognised() {
    let cases: [(&str, &[&str]); 8] = [
        ("\u{feff}a;b\r\n1,5;2,5\r\n", &["a", "b"]),
        ("\ta\n0\t\"x\ny\"\n", &["", "a"]),
        ("\r\n\"a\"|\"b\"\n", &["a", "b"]),
        ("a;\"b,c\"\n1;\"2,3\"\n", &["a", "b,c"]),
        ("a;b, c, d\n1;2\n", &["a", "b, c, d"]),
        ("a\n1;2\n", &["a"]),
        ("ORCID,b\n", &["ORCID", "b"]),
        ("PAR1,b\n", &["PAR1", "b"]),
    ];
    for (content, expected) in cases {
        assert_eq!(columns(recognised(content)), expected, "{content}");
    }
}

#[test]
fn an_ambiguous_delimiter_is_not_guessed() {
    let source = || csv("name;price, EUR\ntea;1,5\n");
    assert_eq!(message(observed(source())), "file: the delimiter may be `,` or `;`: pass --delimiter");
    assert_eq!(columns(source().delimited_by(";".parse().ok())), ["name", "price, EUR"]);
    assert_eq!(columns(source_of(Format::Tsv, "a,b\tc\n1,2\t3\n")), ["a,b", "c"]);
}

#[test]
fn bools_have_the_spellings_of_excel_and_python() {
    let records = published(Format::Csv, "a,b\nTRUE,True\nFalse,maybe\n", &[]).unwrap();
    assert_eq!(records, [r#"{"a":false,"b":"maybe"}"#, r#"{"a":true,"b":"True"}"#]);
}

#[test]
fn other_formats_are_named() {
    let cases: [(&[u8], &str); 8] = [
        (b"\xff\xfe\0\0", "text in UTF-32"),
        (b"PK\x03\x04\x14\0", "a zip archive: unpack it"),
        (b"\xfd7zXZ\0", "compressed with xz"),
        (b"SQLite format 3\0", "an SQLite database: export a table"),
        (b"Obj\x01\0", "an Avro file"),
        (b"<?xml version=\"1.0\"?>", "XML"),
        (b"\n<!DOCTYPE html>", "an HTML page"),
        (b"\x7fELF\0", "binary data"),
    ];
    for (content, expected) in cases {
        for content in [content.to_vec(), zstd::encode_all(content, 1).unwrap()] {
            let error = message(Source::spooled("file", &mut content.as_slice(), None));
            assert!(error.starts_with(&format!("file is {expected}")), "{error}");
        }
    }
}

#[test]
fn errors_in_json_have_their_place() {
    let cases = [
        ("[1]", "file:1:2: expected an object for each record, found `1`"),
        ("[{},\n]", "file:2:1: expected an object for each record, found `]`"),
        ("[{} {}]", "file:1:5: expected `,` or `]`, found `{`"),
        ("[{}", "file:1:4: expected `,` or `]`, found the end of the file"),
        ("[{}]]", "file:1:5: expected an object or an array of objects, found `]`"),
        ("[{},{\"a\":}]", "file:1:10: expected a value, found `}`"),
        ("[{},\n {\n  \"a\": 1\n {}\n]", "file:4:2: expected `,` or `}`, found `{`"),
    ];
    for (content, line) in [("[{},\n\n\n{\"a\":1}]", 4), ("[{},{},{\"a\":1}]", 3)] {
        let records = observed(recognised(content).in_chunks_of(5)).unwrap();
        assert_eq!(records.members()[0].shape.first().line, line, "{content}");
    }
    for (content, expected) in cases {
        for chunk in [1, 5, 1000] {
            let error = message(observed(recognised(content).in_chunks_of(chunk)));
            assert!(error.starts_with(expected), "{content}: {error}");
        }
    }
}

#[test]
fn an_array_that_is_cut_off_is_refused() {
    let content = "[\n{\"a\":\"}]\"},\n{\"b\":[{}]}\n]";
    for end in 1..content.len() {
        assert!(observed(recognised(&content[..end])).is_err(), "{end}");
    }
}

proptest! {
    #[test]
    fn json_has_the_same_records_in_any_layout(
        texts in prop::collection::vec(r#"[\[\]{}",\\\né]{0,5}"#, 1..5), chunk in 1usize..90
    ) {
        let records: Vec<_> = texts.iter().map(|text| json!({"a": text, "b": [{"c": text}]})).collect();
        let mut expected: Vec<_> = records.iter().map(ToString::to_string).collect();
        expected.sort();
        let stream = records.iter().map(|record| format!("{record:#}\n")).collect();
        for content in [json!(records).to_string(), format!("{:#}", json!(records)), stream] {
            let source = || recognised(&content).in_chunks_of(chunk);
            let schema = inferred(&observed(source()).unwrap(), &[], None).schema;
            prop_assert_eq!(&encoded(source(), &schema).unwrap(), &expected);
        }
    }
}
