//! Copies the records at a path into chunks.

use hollowcast::advice::{Advice, Message};

use super::scanner::{Container, Scanner};
use crate::ingest::chunks::Chunk;
use crate::ingest::json_objects::{AN_OBJECT, Object};
use crate::ingest::{BytesRead, Fault, InputError, Source};

/// The beginning of what an error about a wrong path expects.
pub(super) const A_CONTAINER: &str = "one array or object at";

/// What is expected of a record if the first one is no object.
pub(super) const NO_OBJECT: &str = "no object, because the entries before it are plain values";

/// The suffix of a path whose entries are stored whole, in the field `value`.
pub(crate) const ENTRIES: &str = ":entries";

/// Returns the field for the keys of an object, and for the elements of an array that are no objects.
pub(crate) fn key_field(source: &Source) -> &str {
    let settings = source.table();
    let of_key = settings.expected.key.first().filter(|column| !column.contains('.'));
    settings.options.records_key.as_ref().or(of_key).map_or("key", String::as_str)
}

/// Reads the records of each document in a source. A member is copied as an object of its own: `{"DE":{…}}`.
pub(in crate::ingest) struct RecordReader<'a> {
    scanner: Scanner<'a>,
    path: &'a str,
    /// Whether the path had the suffix [`ENTRIES`].
    keeps_entries: bool,
    above: Vec<Level<'a>>,
    records: Option<Container>,
    /// Whether the scanner is at a record that is not copied yet.
    is_at_record: bool,
    /// Whether the path was found in the current document.
    is_found: bool,
    /// Whether the first record was an object. Other values beside such records are metadata, or a sign of a wrong path.
    has_objects: Option<bool>,
    /// The [`key_field`] as JSON.
    key_field: String,
    /// The names for the values of records that are arrays, as JSON.
    names: Vec<String>,
    last_number: u64,
    /// An error after the records of the last chunk.
    failure: Option<InputError>,
}

/// A container above the records.
struct Level<'a> {
    container: Container,
    /// The path from here.
    rest: &'a str,
    /// The name of the current member as it is written, if a wildcard has matched it.
    group: Option<Vec<u8>>,
}

impl<'a> RecordReader<'a> {
    pub(in crate::ingest) fn new(
        source: &'a Source,
        path: &'a str,
        bytes_read: &'a BytesRead<'a>,
    ) -> Result<Self, InputError> {
        let (path, keeps_entries) = path.strip_suffix(ENTRIES).map_or((path, false), |path| (path, true));
        // jq spells it `.items[]`.
        let path = path.strip_prefix('.').unwrap_or(path);
        let quoted = |name: &str| serde_json::Value::from(name).to_string();
        Ok(Self {
            scanner: Scanner::new(source, bytes_read)?,
            path: path.strip_suffix("[]").unwrap_or(path),
            keeps_entries,
            above: Vec::new(),
            records: None,
            is_at_record: false,
            is_found: true,
            has_objects: None,
            key_field: quoted(key_field(source)),
            names: source.table().options.names.iter().map(|name| quoted(name)).collect(),
            last_number: 0,
            failure: None,
        })
    }

    /// Reads the next records. Returns `false` at the end.
    pub(in crate::ingest) fn next(&mut self, chunk: &mut Chunk) -> Result<bool, InputError> {
        self.failure.take().map_or(Ok(()), Err)?;
        chunk.bytes.clear();
        chunk.objects.clear();
        self.failure = self.fill(chunk).err();
        Ok(self.failure.is_some() || !chunk.objects.is_empty())
    }

    fn fill(&mut self, chunk: &mut Chunk) -> Result<(), InputError> {
        while std::mem::take(&mut self.is_at_record) || self.find_record()? {
            let has_key = self.key().is_some();
            let is_full = chunk.bytes.len() >= self.scanner.source.chunk_bytes();
            if !chunk.objects.is_empty() && (is_full || chunk.has_members != has_key) {
                self.is_at_record = true;
                break;
            }
            chunk.has_members = has_key;
            self.copy_record(chunk)?;
        }
        Ok(())
    }

    /// Returns the name of the member that is the current record, or that holds its group.
    fn key(&self) -> Option<&[u8]> {
        match &self.records {
            Some(records) if records.is_object => Some(&self.scanner.written_name),
            _ => self.above.iter().find_map(|level| level.group.as_deref()),
        }
    }

    /// Whether the current entry is a member such as `$schema` that the options leave out.
    fn is_omitted(&self) -> bool {
        let source = self.scanner.source;
        let object =
            self.records.as_ref().filter(|it| it.is_object && !source.table().options.omit.is_empty());
        object.is_some_and(|object| source.omits(&self.scanner.name_in(object)))
    }

    fn copy_record(&mut self, chunk: &mut Chunk) -> Result<(), InputError> {
        let first = self.scanner.peek()?;
        let is_row = first == Some(b'[') && !self.names.is_empty() && !self.keeps_entries;
        let is_object = self.keeps_entries || is_row || first == Some(b'{');
        // The id of a record may be the name of an omitted column.
        if (!is_object || self.keeps_entries) && self.is_omitted() {
            return self.scanner.pass_value(None);
        }
        let is_odd = first != Some(b'n') && *self.has_objects.get_or_insert(is_object) != is_object;
        if is_odd || (first == Some(b'[') && !is_object && !chunk.has_members) {
            return Err(self.scanner.unexpected(if is_object { NO_OBJECT } else { AN_OBJECT }));
        }
        let (start, is_wrapped) = (chunk.bytes.len(), chunk.has_members || !is_object);
        if is_wrapped {
            chunk.bytes.push(b'{');
            chunk.bytes.extend(self.key().unwrap_or(self.key_field.as_bytes()));
            chunk.bytes.push(b':');
        }
        if self.keeps_entries {
            chunk.bytes.extend(br#"{"value":"#);
        }
        let (line, column, added) = (self.scanner.line, self.scanner.column, chunk.bytes.len() - start);
        if !is_row {
            self.scanner.pass_value(Some(&mut chunk.bytes))?;
        } else if self.copy_row(&mut chunk.bytes)? && self.last_number == 0 {
            chunk.bytes.truncate(start);
            return Ok(());
        }
        chunk.bytes.extend(self.keeps_entries.then_some(b'}'));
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

    /// Copies an array as an object. Returns whether it is a header, whose values are the names.
    fn copy_row(&mut self, copy: &mut Vec<u8>) -> Result<bool, InputError> {
        let mut row = self.scanner.enter()?.expect("the scanner is at an array");
        let (mut names, mut is_header) = (self.names.iter(), true);
        while self.scanner.next_in(&mut row)? {
            let Some(name) = names.next() else {
                self.scanner.pass_value(None)?;
                continue;
            };
            copy.push(if row.count == 1 { b'{' } else { b',' });
            copy.extend(name.bytes().chain([b':']));
            let start = copy.len();
            self.scanner.pass_value(Some(copy))?;
            is_header &= copy[start..].eq_ignore_ascii_case(name.as_bytes());
        }
        copy.push(b'}');
        let is_short = (1..self.names.len() as u64).contains(&row.count);
        if is_short && self.scanner.source.table().options.short_rows {
            return Ok(false);
        }
        if row.count != self.names.len() as u64 {
            let expected = format!("{} values, one for each name", self.names.len());
            let fault = Fault::syntax(self.scanner.column, expected, row.count.to_string());
            let error = self.scanner.source.error(self.scanner.line, fault);
            let advice = Message::new("if rows leave out their last values, ") + Advice::ShortRows;
            return Err(if is_short { error.advising(advice) } else { error });
        }
        Ok(is_header)
    }

    /// Moves to the next record. The rest of a document is read too, so that a truncated one is refused.
    fn find_record(&mut self) -> Result<bool, InputError> {
        loop {
            if let Some(records) = &mut self.records
                && self.scanner.next_in(records)?
            {
                return Ok(true);
            }
            self.records = None;
            let rest = if let Some(Level { container, rest, group }) = self.above.last_mut() {
                if !self.scanner.next_in(container)? {
                    self.above.pop();
                    continue;
                }
                let any = below_wildcard(rest);
                *group = (any.is_some() && container.is_object).then(|| self.scanner.written_name.clone());
                any.or_else(|| below(rest, &self.scanner.name_in(container)))
            } else if !self.is_found {
                return Err(self.wrong_path("none"));
            } else if self.scanner.peek()?.is_none() {
                return Ok(false);
            } else {
                self.is_found = false;
                Some(self.path)
            };
            let has_wildcard = self.above.iter().any(|level| below_wildcard(level.rest).is_some());
            if self.above.iter().filter(|level| level.group.is_some()).count() > 1 {
                return Err(self.wrong_path("two objects for its wildcards, but only one can give a key"));
            }
            if has_wildcard && rest == Some("") && !matches!(self.scanner.peek()?, Some(b'[' | b'n')) {
                self.is_found = true;
                return Ok(true);
            }
            let entered = if rest.is_some() { self.scanner.enter()? } else { None };
            match entered.zip(rest) {
                Some((_, "")) if self.is_found && !has_wildcard => {
                    return Err(self.wrong_path("a second one"));
                }
                Some((records, "")) => (self.is_found, self.records) = (true, Some(records)),
                Some((container, rest)) => self.above.push(Level { container, rest, group: None }),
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
pub(super) fn below<'p>(path: &'p str, name: &str) -> Option<&'p str> {
    let rest = path.strip_prefix(name)?;
    if rest.is_empty() || rest.starts_with("[]") { Some(rest) } else { rest.strip_prefix('.') }
}

/// Returns the rest of a path that begins with `*`, or with the `[]` of jq.
pub(super) fn below_wildcard(path: &str) -> Option<&str> {
    below(path, "*").or_else(|| below(path, "[]"))
}
