//! Recognises the format of a file by its name and its first bytes.

use std::path::Path;

use serde::Deserialize;

/// The format of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
#[cfg_attr(feature = "clap", derive(clap::ValueEnum))]
pub enum Format {
    /// Rows as in RFC 4180, with any delimiter. The first row contains the names of the columns. Also a sheet of an Excel workbook.
    Csv,
    /// CSV with tabs.
    Tsv,
    /// Each line is a JSON object.
    #[serde(rename = "jsonl")]
    #[cfg_attr(feature = "clap", value(name = "jsonl"))]
    JsonLines,
    /// JSON objects on any number of lines, in an array or one after another.
    Json,
    /// Apache Parquet.
    Parquet,
}

/// A format that cannot be read: its name, and the way to a readable file.
pub(in crate::ingest) type Foreign = (&'static str, &'static str);

const SAVE: &str = "save it as .xlsx without a password, or as CSV";
const UNPACK: &str = "unpack it first; only gzip, zstd and zip are read directly";
const CONVERT: &str = "convert it to CSV, JSON or Parquet";
const UTF_32: Foreign = ("text in UTF-32", "convert it with `iconv -f UTF-32 -t UTF-8`");
const ZIP: &[u8] = b"PK\x03\x04";

/// Binary formats, each with the offset and the bytes of its signature. The first match counts.
const SIGNATURES: &[(usize, &[u8], Foreign)] = &[
    (0, b"\xff\xfe\0\0", UTF_32),
    (0, b"\0\0\xfe\xff", UTF_32),
    (0, b"\xd0\xcf\x11\xe0", ("an old or protected Excel workbook, or another Office file", SAVE)),
    (38, b"application/vnd.oasis.opendocument.spreadsheet", ("an OpenDocument spreadsheet", SAVE)),
    (0, ZIP, ("a zip archive", UNPACK)),
    (257, b"ustar", ("a tar archive", UNPACK)),
    (0, b"7z\xbc\xaf", ("a 7z archive", UNPACK)),
    (0, b"Rar!\x1a", ("a RAR archive", UNPACK)),
    (0, b"\xfd7zXZ", ("compressed with xz", UNPACK)),
    (0, b"BZh", ("compressed with bzip2", UNPACK)),
    (0, b"\x04\x22\x4d\x18", ("compressed with LZ4", UNPACK)),
    (
        0,
        b"SQLite format 3",
        ("an SQLite database", "export a table with `sqlite3 -json FILE 'SELECT * FROM name'`"),
    ),
    (8, b"DUCK", ("a DuckDB database", "export a table with `COPY name TO 'name.parquet'`")),
    (0, b"Obj\x01", ("an Avro file", CONVERT)),
    (0, b"ORC", ("an ORC file", CONVERT)),
    (0, b"ARROW1", ("an Arrow or Feather file", CONVERT)),
    (0, b"PARE", ("an encrypted Parquet file", "write it without encryption")),
    (0, b"\x89HDF", ("an HDF5 file", CONVERT)),
    (0, b"%PDF", ("a PDF document", CONVERT)),
];

impl Format {
    /// Returns the `given` format, or else recognises it. `beginning` is decompressed and has no byte order mark.
    pub(in crate::ingest) fn recognise(
        name: &str,
        beginning: &[u8],
        given: Option<Self>,
    ) -> Result<Self, Foreign> {
        // Text may begin with the letters of a signature, as in `ORCID,name`.
        let is_binary = beginning.contains(&0);
        if let Some(foreign) = binary_format(beginning).filter(|_| is_binary) {
            return Err(foreign);
        }
        let format = match given {
            Some(format) => format,
            None if is_binary && beginning.starts_with(b"PAR1") => Self::Parquet,
            None => Self::of_text(&extension(name), beginning.trim_ascii_start())?,
        };
        match format {
            Self::Parquet if cfg!(not(feature = "parquet")) => {
                Err(("a Parquet file", crate::WITHOUT_PARQUET))
            }
            _ => Ok(format),
        }
    }

    fn of_text(extension: &str, text: &[u8]) -> Result<Self, Foreign> {
        let line = text.split(|byte| *byte == b'\n').next().unwrap_or_default().trim_ascii_end();
        let begins = |start: &[u8]| line.get(..start.len()).is_some_and(|it| it.eq_ignore_ascii_case(start));
        match (extension, line) {
            _ if begins(b"<!doctype html") || begins(b"<html") => {
                Err(("an HTML page", "check that the download returned the data itself"))
            }
            _ if extension == "xml" || begins(b"<?xml") => Err(("XML", CONVERT)),
            ("yaml" | "yml", _) => Err(("YAML", CONVERT)),
            ("toml", _) => Err(("TOML", CONVERT)),
            ("sql", _) => Err(("SQL", CONVERT)),
            ("parquet", _) => Ok(Self::Parquet),
            ("csv", _) => Ok(Self::Csv),
            ("tsv" | "tab", _) => Ok(Self::Tsv),
            // The options may name an encoding such as UTF-16.
            ("txt", _) if line.contains(&0) => Ok(Self::Csv),
            ("json" | "jsonl" | "ndjson", _) if line.contains(&0) => Ok(Self::Json),
            _ if line.contains(&0) => Err(("binary data of an unknown format", CONVERT)),
            (_, [b'[', ..] | [b'{']) => Ok(Self::Json),
            ("jsonl" | "ndjson", _) | (_, [b'{', .., b'}']) => Ok(Self::JsonLines),
            ("json", _) | (_, [b'{', ..]) => Ok(Self::Json),
            _ => Ok(Self::Csv),
        }
    }
}

/// Whether a file is an archive with the name or the parts of an Excel workbook.
pub(in crate::ingest) fn is_workbook(name: &str, beginning: &[u8]) -> bool {
    let parts = ["xl/work", "xl/_rels", "xl/theme", "xl/styles", "xl/sharedStrings", "xl/drawings"];
    let has = |part: &&str| memchr::memmem::find(beginning, part.as_bytes()).is_some();
    beginning.starts_with(ZIP) && (matches!(&*extension(name), "xlsx" | "xlsm") || parts.iter().any(has))
}

/// Whether a file is an archive that is not called a workbook.
pub(in crate::ingest) fn may_be_packed(name: &str, beginning: &[u8]) -> bool {
    beginning.starts_with(ZIP) && !matches!(&*extension(name), "xlsx" | "xlsm")
}

fn binary_format(beginning: &[u8]) -> Option<Foreign> {
    let has =
        |offset, signature| beginning.get(offset..).is_some_and(|rest: &[u8]| rest.starts_with(signature));
    SIGNATURES.iter().find(|(offset, signature, _)| has(*offset, signature)).map(|(.., foreign)| *foreign)
}

/// Returns the extension before that of a compression, in lower case.
fn extension(name: &str) -> String {
    let name = name.to_ascii_lowercase();
    let plain = Path::new(name.trim_end_matches(".gz").trim_end_matches(".zst"));
    plain.extension().unwrap_or_default().to_string_lossy().into_owned()
}
