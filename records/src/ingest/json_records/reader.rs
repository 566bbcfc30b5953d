//! Copies the records at a path into chunks.

use super::scanner::{Container, Scanner};
use crate::ingest::chunks::Chunk;
use crate::ingest::json_objects::{AN_OBJECT, Object};
use crate::ingest::{BytesRead, Fault, InputError, Source};

/// The beginning of what an error about a wrong path expects.
pub(super) const A_CONTAINER: &str = "one array or object at";

/// What is expected of a record if the first one is no object.
pub(super) const NO_OBJECT: &str = "no object, because the entries before it are plain values";

/// Returns the field for the keys of an object, and for the elements of an array that are no objects.
pub(in crate::ingest) fn key_field(source: &Source) -> &str {
    let settings = source.table();
    let of_key = settings.expected.key.first().filter(|column| !column.contains('.'));
    settings.options.records_key.as_ref().or(of_key).map_or("key", String::as_str)
}

/// Reads the records of each document in a source. A member is copied as an object of its own: `{"DE":{…}}`.
pub(in crate::ingest) struct RecordReader<'a> {
    scanner: Scanner<'a>,
    path: &'a str,
    /// The containers above the records, each with the rest of the path.
    above: Vec<(Container, &'a str)>,
    records: Option<Container>,
    /// Whether the path was found in the current document.
    is_found: bool,
    /// Whether the first record was an object. Other values beside such records are metadata, or a sign of a wrong path.
    has_objects: Option<bool>,
    /// The [`key_field`] as JSON.
    key_field: String,
    last_number: u64,
    /// An error after the records of the last chunk.
    failure: Option<InputError>,
}

impl<'a> RecordReader<'a> {
    pub(in crate::ingest) fn new(
        source: &'a Source,
        path: &'a str,
        bytes_read: &'a BytesRead<'a>,
    ) -> Result<Self, InputError> {
        Ok(Self {
            scanner: Scanner::new(source, bytes_read)?,
            // jq spells it `.items[]`.
            path: path.strip_prefix('.').unwrap_or(path).trim_end_matches("[]"),
            above: Vec::new(),
            records: None,
            is_found: true,
            has_objects: None,
            key_field: serde_json::Value::from(key_field(source)).to_string(),
            last_number: 0,
            failure: None,
        })
    }

    /// Reads the next records of one container. Returns `false` at the end.
    pub(in crate::ingest) fn next(&mut self, chunk: &mut Chunk) -> Result<bool, InputError> {
        self.failure.take().map_or(Ok(()), Err)?;
        chunk.bytes.clear();
        chunk.objects.clear();
        if self.records.is_none() {
            self.records = self.find_records()?;
        }
        let Some(records) = self.records.take() else { return Ok(false) };
        self.failure = self.fill(records, chunk).err();
        Ok(true)
    }

    fn fill(&mut self, mut records: Container, chunk: &mut Chunk) -> Result<(), InputError> {
        chunk.has_members = records.is_object;
        while self.scanner.next_in(&mut records)? {
            self.copy_record(chunk)?;
            if chunk.bytes.len() >= self.scanner.source.chunk_bytes() {
                self.records = Some(records);
                break;
            }
        }
        Ok(())
    }

    fn copy_record(&mut self, chunk: &mut Chunk) -> Result<(), InputError> {
        let first = self.scanner.peek()?;
        let is_object = first == Some(b'{');
        let is_odd = first != Some(b'n') && *self.has_objects.get_or_insert(is_object) != is_object;
        if is_odd || (first == Some(b'[') && !chunk.has_members) {
            return Err(self.scanner.unexpected(if is_object { NO_OBJECT } else { AN_OBJECT }));
        }
        let (start, is_wrapped) = (chunk.bytes.len(), chunk.has_members || !is_object);
        if is_wrapped {
            chunk.bytes.push(b'{');
            chunk.bytes.extend(if chunk.has_members {
                &self.scanner.written_name[..]
            } else {
                self.key_field.as_bytes()
            });
            chunk.bytes.push(b':');
        }
        let (line, column, added) = (self.scanner.line, self.scanner.column, chunk.bytes.len() - start);
        self.scanner.pass_value(Some(&mut chunk.bytes))?;
        chunk.bytes.extend(is_wrapped.then_some(b'}'));
        self.last_number = line.max(self.last_number + 1);
        chunk.objects.push(Object {
            bytes: start..chunk.bytes.len(),
            number: self.last_number,
            line,
            column,
            added,
        });
        Ok(())
    }

    /// Enters the next container at the path. The rest of a document is read too, so that a truncated one is refused.
    fn find_records(&mut self) -> Result<Option<Container>, InputError> {
        loop {
            let rest = if let Some((container, rest)) = self.above.last_mut() {
                if !self.scanner.next_in(container)? {
                    self.above.pop();
                    continue;
                }
                below(rest, &self.scanner.name_in(container))
            } else if !self.is_found {
                return Err(self.wrong_path("none"));
            } else if self.scanner.peek()?.is_none() {
                return Ok(None);
            } else {
                self.is_found = false;
                Some(self.path)
            };
            let entered = if rest.is_some() { self.scanner.enter()? } else { None };
            match entered.zip(rest) {
                Some((_, "")) if self.is_found => return Err(self.wrong_path("a second one")),
                Some((records, "")) => {
                    self.is_found = true;
                    return Ok(Some(records));
                }
                Some(above) => self.above.push(above),
                None => self.scanner.pass_value(None)?,
            }
        }
    }

    fn wrong_path(&self, found: &str) -> InputError {
        let fault =
            Fault::syntax(self.scanner.column, format!("{A_CONTAINER} the path {:?}", self.path), found);
        self.scanner.source.error(self.scanner.line, fault)
    }
}

/// Returns the rest of a path that begins with `name`, which may contain dots.
fn below<'p>(path: &'p str, name: &str) -> Option<&'p str> {
    let rest = path.strip_prefix(name)?;
    if rest.is_empty() { Some(rest) } else { rest.strip_prefix('.') }
}
