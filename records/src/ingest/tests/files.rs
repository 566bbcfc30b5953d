//! Formats, compression, chunks, and errors in rows and lines.

use std::io::Write as _;

use hollowcast::error::{Classify, ErrorKind};
use proptest::prelude::*;

use super::*;
use crate::ingest::bytes::Dialect;
use crate::ingest::bytes::RowCutter;
use crate::ingest::rows::Rows;

/// Returns the number of rows, and `name:line` for the first value of each column.
fn places(source: Source) -> String {
    let shape = observed(source).unwrap();
    let columns =
        shape.members().iter().map(|member| format!("{}:{}", member.name, member.shape.first().line));
    format!("{} rows {}", shape.side.count, columns.collect::<Vec<_>>().join(" "))
}

#[test]
fn rows_have_the_line_numbers_of_the_file() {
    assert_eq!(places(csv("a,b\n1,2\n")), "1 rows a:2 b:2");
    assert_eq!(places(csv("a,b\r\n1,2")), "1 rows a:2 b:2");
    assert_eq!(places(csv("a,b\r\r\n1,2\r")), "1 rows a:2 b:2");
    assert_eq!(places(csv("\u{feff}a,b\n1,2\n")), "1 rows a:2 b:2");
    assert_eq!(places(csv("\n\na,b\n\n\r\n1,2\n\n")), "1 rows a:6 b:6");
    assert_eq!(places(csv("a,b\n")), "0 rows a:0 b:0");
    assert_eq!(places(csv("")), "0 rows ");
    let shape = observed(csv("a,\"b\nb\"\n\"x\n\ny\",\n\"\"\"\",1\n")).unwrap();
    assert_eq!((shape.members()[1].name.as_str(), shape.members()[1].shape.integer.first.line), ("b\nb", 6));
}

#[test]
fn records_have_the_line_numbers_of_the_file() {
    assert_eq!(places(json_lines("{\"a\":1}\n\n\r\n{\"b\":1}")), "2 rows a:1 b:4");
    assert_eq!(places(json_lines("\u{feff}{\"a\":1}")), "1 rows a:1");
    assert_eq!(places(json_lines("")), "0 rows ");
}

#[test]
fn invalid_rows_are_refused_with_their_line() {
    let cases = [
        (
            "a,b\n1,2\n1\n",
            "file:3: field (record): expected 2 cells, one for each column, found 1 in \"1\": \
             if rows leave out their last cells, pass --short-rows; if a footer begins here, pass --skip-footer 1",
        ),
        (
            "a,b\n\"x\ny\",2\n1,2,3\n",
            "file:4: field (record): expected 2 cells, one for each column, found 3 in \"1,2,3\": \
             correct the row or the header; if a footer begins here, pass --skip-footer 1",
        ),
        (
            "a,b\n1,\"x\"y\n",
            "file:2:6: expected `,`, the end of the row, or a double quote written twice, found 'y' after a closing quote: \
             put the whole cell in double quotes, and write each one inside it twice; \
             if quotes are ordinary characters in this file, pass --no-quotes",
        ),
        (
            "a,b\n1,2\n3,\"x\n\n",
            "file:3: field (record): expected a closing quote for the one that opens here, found the end of the file: \
             if quotes are ordinary characters in this file, pass --no-quotes",
        ),
        (
            "a,b\r1,2\r\r3\r",
            "file:4: field (record): expected 2 cells, one for each column, found 1 in \"3\": \
             if rows leave out their last cells, pass --short-rows; if a footer begins here, pass --skip-footer 1",
        ),
        (
            "Teas,,\na,b,c\n",
            "file:2: field (record): expected no value in column 2, because it has no name, found \"b\": \
             name the columns with --names, one name for each cell; if line 1 is a title, pass --skip-lines 1",
        ),
    ];
    for (content, expected) in cases {
        assert_eq!(message(observed(csv(content))), expected);
    }
    assert_eq!(
        message(observed(csv(b"a,b\n1,2\n3,x\xff\n"))),
        "file:3: field b: expected UTF-8, found byte 0xff after \"x\": \
         save the file as UTF-8, or name its encoding: pass --encoding NAME"
    );
    assert!(message(observed(csv(b"a\xff,b\n"))).starts_with("file:1: field (record): expected UTF-8"));
}

#[test]
fn quotes_inside_unquoted_cells_are_characters() {
    assert_eq!(published(Format::Csv, "a,b\n5\" pipe,x\n", &[]).unwrap(), [r#"{"a":"5\" pipe","b":"x"}"#]);
}

#[test]
fn invalid_lines_are_refused_with_line_and_byte() {
    let cases = [
        ("{\"a\":1}\n\n{\"a\":}\n", "file:3:6: expected a value, found `}`"),
        ("[1,2]", "file:1:1: expected one object per line (the format `json` reads arrays), found `[`"),
    ];
    for (content, expected) in cases {
        assert_eq!(message(observed(json_lines(content))), expected);
    }
}

#[test]
fn the_first_invalid_line_is_reported_in_any_order_of_threads() {
    let mut content: Vec<_> = (1..=3000).map(|n| format!("{{\"id\":{n}}}")).collect();
    content[1999] = "{".to_owned();
    content[2000] = "{".to_owned();
    content[2999] = "[".to_owned();
    let content = content.join("\n");
    for chunk in [1, 64, 1000, 100_000] {
        let error = message(observed(json_lines(&content).in_chunks_of(chunk)));
        assert!(error.starts_with("file:2000:2: "), "{error}");
    }
}

#[test]
fn columns_have_the_order_of_the_file_in_any_order_of_threads() {
    // Every other line takes longer than the next one.
    let line =
        |n: usize| format!("{{\"m{n}\":[{}0]}}", "0,".repeat(if n.is_multiple_of(2) { 2000 } else { 0 }));
    let content = (0..400).map(line).collect::<Vec<_>>().join("\n");
    let shape = observed(json_lines(content).in_chunks_of(8)).unwrap();
    let names: Vec<_> = shape.members().iter().map(|member| member.name.clone()).collect();
    assert_eq!(names, (0..400).map(|n| format!("m{n}")).collect::<Vec<_>>());
}

#[test]
fn an_error_of_the_sink_has_the_line_and_the_kind() {
    let content = (1..=500).map(|n| format!("{{\"id\":{n}}}")).collect::<Vec<_>>().join("\n");
    let schema = inferred(&observed(json_lines(&content)).unwrap(), &["id"], None).schema;
    let structure = schema.types()[0].structure;
    let printer = JsonPrinter::new(&schema);
    let sink = |message: &[u64]| {
        let mut line = Vec::new();
        printer.print(structure, StructReader::root(message)?, &mut line)?;
        let is_late = String::from_utf8(line).unwrap().as_str() >= "{\"id\":300}";
        if is_late { Err(InputError::Keyless { type_name: "T".to_owned() }.into()) } else { Ok(()) }
    };
    let source = json_lines(&content).in_chunks_of(16);
    let error = encode(&[source], &schema, first_type(&schema), Order::Any, &|_| {}, sink).unwrap_err();
    assert!(error.to_string().starts_with("file:3: T has no key"), "{error}");
    assert_eq!(error.kind(), ErrorKind::Invalid);
}

/// Small chunks make the threads finish in another order.
#[test]
fn records_can_be_passed_on_in_the_order_of_their_lines() {
    let lines: Vec<String> = (1..=5000).map(|id| format!("{{\"id\":{id}}}")).collect();
    let (content, csv_content) =
        (lines.join("\n"), format!("id\n{}", (1..=5000).map(|id| format!("{id}\n")).collect::<String>()));
    let schema = inferred(&observed(json_lines(&content)).unwrap(), &["id"], None).schema;
    let structure = schema.types()[0].structure;
    let printer = JsonPrinter::new(&schema);
    for source in [json_lines(&content), csv(&csv_content)] {
        let is_csv = source.format() == Format::Csv;
        let given = Mutex::new(Vec::new());
        let sink = |message: &[u64]| {
            let mut line = Vec::new();
            printer.print(structure, StructReader::root(message)?, &mut line)?;
            let mut given = given.lock().unwrap();
            given.push(String::from_utf8(line).unwrap());
            let is_last = given.len() == 4000;
            if is_last { Err(InputError::Keyless { type_name: "T".to_owned() }.into()) } else { Ok(()) }
        };
        let source = source.in_chunks_of(16);
        let error = encode(&[source], &schema, first_type(&schema), Order::Lines, &|_| {}, sink).unwrap_err();
        let line = if is_csv { 4001 } else { 4000 };
        assert!(error.to_string().starts_with(&format!("file:{line}: T has no key")), "{error}");
        assert_eq!(given.into_inner().unwrap(), lines[..4000]);
    }
}

#[test]
fn compressed_files_are_decompressed() {
    let plain = "a,b\n1,x\n2,y\n";
    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
    gzip.write_all(plain.as_bytes()).unwrap();
    let gzip = gzip.finish().unwrap();
    let zstd = zstd::encode_all(plain.as_bytes(), 1).unwrap();
    for packed in [&gzip, &zstd] {
        assert_eq!(places(csv(packed)), "2 rows a:2 b:2");
        let source = Source::spooled("file", &mut packed.as_slice(), None).unwrap();
        assert_eq!(source.format(), Format::Csv);
        for cut in [5, packed.len() / 2, packed.len() - 1] {
            let error = message(observed(csv(&packed[..cut])));
            assert!(
                error.starts_with("file: damaged ") && error.contains("create the file again"),
                "{error}"
            );
        }
    }
    let twice = [gzip.as_slice(), &gzip].concat();
    assert_eq!(places(csv(twice)), "4 rows a:2 b:2", "a gzip file may have several members");
}

#[test]
fn formats_are_detected_from_name_and_content() {
    let directory = tempfile::tempdir().unwrap();
    let format = |name: &str, content: &str| {
        let path = directory.path().join(name);
        std::fs::write(&path, content).unwrap();
        Source::open(&path, None).unwrap().format()
    };
    assert_eq!(format("a.csv", "{"), Format::Csv);
    assert_eq!(format("a.JSONL", "a,b"), Format::JsonLines);
    assert_eq!(format("a.ndjson.gz", "a,b"), Format::JsonLines);
    assert_eq!(format("a.json.zst", "a,b"), Format::Json);
    assert_eq!(format("a.json", "{}\n{}"), Format::JsonLines);
    assert_eq!(format("a.tsv.gz", "a,b"), Format::Tsv);
    assert_eq!(format("a.txt", "\u{feff}\n {\"a\":1}"), Format::JsonLines);
    assert_eq!(format("a", "a,b"), Format::Csv);
    assert_eq!(format("a.gz", "{}"), Format::JsonLines);
}

#[test]
fn errors_name_unreadable_files() {
    let directory = tempfile::tempdir().unwrap();
    let error = message(Source::open(&directory.path().join("nothing.csv"), None));
    assert!(error.contains("nothing.csv: cannot be read: "), "{error}");
    let error = message(Source::open(directory.path(), None));
    assert!(error.contains("cannot be read: "), "{error}");
}

#[test]
fn progress_counts_compressed_bytes() {
    let zstd = zstd::encode_all("a,b\n1,x\n".repeat(1000).as_bytes(), 1).unwrap();
    let source = csv(&zstd);
    let count = std::sync::atomic::AtomicU64::new(0);
    observe(std::slice::from_ref(&source), &|bytes| {
        count.fetch_add(bytes, std::sync::atomic::Ordering::Relaxed);
    })
    .unwrap();
    assert_eq!(count.into_inner(), zstd.len() as u64);
    assert_eq!(source.size().unwrap(), zstd.len() as u64);
}

/// Returns the number of rows, and the first line of each column, for this size of chunks.
fn rows_in_chunks(content: &str, chunk: usize) -> Result<(u64, Vec<(String, u64)>), String> {
    let shape = observed(csv(content).in_chunks_of(chunk)).map_err(|error| error.to_string())?;
    let column =
        |member: &hollowcast::schema::infer::Member| (member.name.clone(), member.shape.first().line);
    Ok((shape.side.count, shape.members().iter().map(column).collect()))
}

proptest! {
    #[test]
    fn rows_are_the_same_in_chunks_of_any_size(
        content in "(x,y\r?\n)?([a,\r\n]|\"[ab,\r\n]{0,3}(\"\")?\"|\n|\"){0,12}", chunk in 1usize..9
    ) {
        prop_assert_eq!(rows_in_chunks(&content, chunk), rows_in_chunks(&content, 1 << 20));
    }

    /// Byte by byte, the cutter never sees a whole row, so it takes no short cut.
    #[test]
    fn rows_with_quotes_are_checked_like_single_bytes(content in "x\n(([a \"]{0,2}|\"[a,\r\n\"]{0,3}\")(,|,|\n|\r\n)){0,9}") {
        let scan = |piece: usize| {
            let mut cutter = RowCutter::new(Dialect::KEYS);
            let fault = content.as_bytes().chunks(piece).find_map(|bytes| cutter.scan(bytes).1);
            (cutter.row_line(), format!("{:?}", fault.or_else(|| cutter.finish().err())))
        };
        prop_assert_eq!(scan(1), scan(content.len()));
    }

    /// The `csv` crate finds the same ends of rows, and the same cells.
    #[test]
    fn rows_are_cut_where_they_end(content in "([ab,\r\n]|\"([ab,\r\n]|\"\"){0,3}\"[,\n]|\r\n){0,12}") {
        let rows = |content: &str| -> Vec<Vec<String>> {
            let mut reader = ::csv::ReaderBuilder::new().has_headers(false).flexible(true).from_reader(content.as_bytes());
            reader.records().map(|row| row.unwrap().iter().map(str::to_owned).collect()).collect()
        };
        let mut cutter = RowCutter::new(Dialect::KEYS);
        let (end, fault) = cutter.scan(content.as_bytes());
        if let (Some(end), None) = (end, fault) {
            prop_assert_eq!([rows(&content[..end]), rows(&content[end..])].concat(), rows(&content));
            let (mut own, mut found) = (Rows::new(&content.as_bytes()[..end], 1, Dialect::KEYS), Vec::new());
            while own.advance().is_some() {
                found.push(own.cells.iter().map(|cell| cell.value().to_owned()).collect::<Vec<_>>());
            }
            prop_assert_eq!(found, rows(&content[..end]));
        }
    }
}

#[test]
fn a_file_that_changes_while_it_is_read_is_refused() {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(file.path(), "a\n1\n").unwrap();
    let open = || Source::open(file.path(), Some(Format::Csv)).unwrap();
    let schema = inferred(&observed(open()).unwrap(), &["a"], None).schema;
    let source = open();
    file.as_file().set_len(3).unwrap();
    let error = message(encoded(source, &schema));
    assert!(error.contains("changed while it was read"), "{error}");
    assert_eq!(encoded(open(), &schema).unwrap(), ["{\"a\":1}"]);
}

#[test]
fn reading_can_be_stopped() {
    let stops = std::sync::Arc::new(std::sync::atomic::AtomicBool::new(true));
    let error = message(observed(csv("a\n1\n").stopped_by(stops)));
    assert!(error.contains("reading was stopped"), "{error}");
}

mod busy {
    use super::*;

    #[test]
    fn a_too_long_line_is_refused() {
        use crate::ingest::json_lines::MAX_LINE;
        let long = |len: usize| format!("{{}}\n{{\"a\":\"{}\"}}\n{{}}\n", "x".repeat(len - 8));
        assert_eq!(places(json_lines(long(MAX_LINE))), "3 rows a:2");
        for len in [MAX_LINE + 1, MAX_LINE + (3 << 20)] {
            let error = message(observed(json_lines(long(len))));
            assert!(error.starts_with(&format!("file:2: longer than {MAX_LINE} bytes")), "{error}");
        }
    }
}
