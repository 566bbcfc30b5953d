//! Copies the records at a path into chunks.

use std::collections::BTreeSet;
use std::sync::OnceLock;

use super::omitted_entries::omitted_entries;
use super::parents::{Parents, parent_fields};
use super::rows::RowCopier;
use super::walker::{Stop, Walker, decoded, encoded};
use crate::ingest::bytes::{BytesRead, InputError, shown};
use crate::ingest::rows::{AN_OBJECT, Chunk, Object, Source};

/// What is expected of a record if the first one is no object.
pub(super) const NO_OBJECT: &str = "no object, because the entries before it are plain values";

/// The suffix of a path whose entries are stored whole, in the field `value`.
pub(crate) const ENTRIES: &str = ":entries";

/// Returns the field for the keys of an object, and for the elements of an array that are no objects.
pub(crate) fn key_field(source: &Source) -> &str {
    let settings = source.table();
    let own = settings.expected.key.iter().find(|column| parent_fields(source).all(|field| field != *column));
    let of_key = own.filter(|column| !column.contains('.'));
    settings.options.records_key.as_ref().or(of_key).map_or("key", String::as_str)
}

/// Reads the records of each document in a source. A member is copied as an object of its own: `{"DE":{…}}`.
pub(in crate::ingest) struct RecordReader<'a> {
    source: &'a Source,
    walker: Walker<'a>,
    rows: RowCopier<'a>,
    parents: &'a Parents,
    omitted_entries: &'a BTreeSet<String>,
    /// Whether the path had the suffix [`ENTRIES`].
    keeps_entries: bool,
    /// Whether the walker is at a record that is not copied yet.
    is_at_record: bool,
    /// Whether the first record was an object. Other values beside such records are metadata, or a sign of a wrong path.
    has_objects: Option<bool>,
    /// The error for a null before the first record. Only a list of plain values may have one.
    early_null: Option<InputError>,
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
        let (path, keeps_entries) = path.strip_suffix(ENTRIES).map_or((path, false), |path| (path, true));
        // These read the source, which can have only one reader at a time.
        let findings = &*source.table().findings;
        let parents = get_or_read(&findings.parents, || Parents::read(source, path))?;
        let omitted_entries = get_or_read(&findings.omitted_entries, || omitted_entries(source, path))?;
        Ok(Self {
            source,
            walker: Walker::new(source, path, bytes_read)?,
            rows: RowCopier::new(source),
            parents,
            omitted_entries,
            keeps_entries,
            is_at_record: false,
            has_objects: None,
            early_null: None,
            key_field: encoded(key_field(source)),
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
            let has_key = self.walker.key().is_some();
            let is_full = chunk.bytes.len() >= self.source.chunk_bytes();
            if !chunk.objects.is_empty() && (is_full || chunk.has_members != has_key) {
                self.is_at_record = true;
                break;
            }
            chunk.has_members = has_key;
            self.copy_record(chunk)?;
        }
        Ok(())
    }

    fn find_record(&mut self) -> Result<bool, InputError> {
        while let Some(stop) = self.walker.advance()? {
            if stop == Stop::Record {
                return Ok(true);
            }
            self.rows.pass_beside(&mut self.walker)?;
        }
        self.walker.refuse_failed_page()?;
        if let Some(note) = self.walker.note_on_gaps() {
            self.source.table().findings.note("gaps", note);
        }
        self.early_null.take().map_or(Ok(false), Err)
    }

    /// Whether the options leave out the current entry, or its group. It `has_columns` if it is an object or a row.
    fn is_omitted(&self, has_columns: bool) -> bool {
        let (source, settings) = (self.source, self.source.table());
        let key = self.walker.key().filter(|_| !settings.options.omit.is_empty());
        let Some(name) = key.map(decoded).filter(|name| source.omitted().any(|(omitted, _)| omitted == name))
        else {
            return false;
        };
        let is_member = self.walker.records.as_ref().is_some_and(|records| records.is_object);
        if is_member && !has_columns {
            return source.omits(&name);
        }
        let entry = format!("{}:{}: the entry {}", source.name(), self.walker.scanner.line, shown(&name));
        if self.omitted_entries.contains(&name) {
            settings.findings.note("omitted entry", format!("{entry} is left out").into());
            return source.omits(&name);
        }
        let note =
            format!("{entry} is published, because the records have a column of that name to leave out");
        settings.findings.note("kept entry", note.into());
        false
    }

    /// Refuses a value that is unlike the other records. `first` is its first byte.
    fn refuse_odd(&mut self, first: Option<u8>, is_object: bool) -> Result<(), InputError> {
        let scanner = &self.walker.scanner;
        if first == Some(b'n') {
            // The null of a member still has its key.
            let is_element = self.walker.records.as_ref().is_some_and(|records| !records.is_object);
            match self.has_objects {
                _ if !is_element || self.keeps_entries => {}
                Some(true) => return Err(scanner.unexpected(AN_OBJECT)),
                None if self.early_null.is_none() => self.early_null = Some(scanner.unexpected(AN_OBJECT)),
                _ => {}
            }
            return Ok(());
        }
        if let Some(error) = self.early_null.take().filter(|_| is_object) {
            return Err(error);
        }
        let is_odd = *self.has_objects.get_or_insert(is_object) != is_object;
        if is_odd || (first == Some(b'[') && !is_object && self.walker.key().is_none()) {
            return Err(scanner.unexpected(if is_object { NO_OBJECT } else { AN_OBJECT }));
        }
        Ok(())
    }

    fn copy_record(&mut self, chunk: &mut Chunk) -> Result<(), InputError> {
        let first = self.walker.scanner.peek()?;
        let is_row = first == Some(b'[') && self.rows.has_names() && !self.keeps_entries;
        let has_columns = is_row || (first == Some(b'{') && !self.keeps_entries);
        if self.is_omitted(has_columns) {
            return self.walker.scanner.skip_value();
        }
        self.refuse_odd(first, has_columns || self.keeps_entries)?;
        let (start, copy) = (chunk.bytes.len(), &mut chunk.bytes);
        if let Some(key) = self.walker.key() {
            begin_member(copy, key);
        }
        // The field for a value that has no columns. The parser names that of a plain member itself.
        let field = match (chunk.has_members, self.keeps_entries) {
            _ if has_columns => None,
            (false, false) => Some(self.key_field.as_str()),
            (true, false) if self.parents.is_empty() || first == Some(b'n') => None,
            _ => Some("\"value\""),
        };
        let record = copy.len();
        if let Some(field) = field {
            begin_member(copy, field.as_bytes());
        }
        let scanner = &mut self.walker.scanner;
        let (line, column, mut added) = (scanner.line, scanner.column, copy.len() - start);
        let is_first = self.walker.records.as_ref().is_some_and(|records| records.count == 1);
        if !is_row {
            scanner.pass_value(Some(copy))?;
        } else if !self.rows.copy(scanner, is_first, copy)? {
            copy.truncate(start);
            return Ok(());
        }
        copy.extend(field.map(|_| b'}'));
        if !self.parents.is_empty() {
            if copy[record..] == *b"null" {
                copy.splice(record.., *b"{}");
            }
            // Any other word is left for the parser to refuse.
            if copy[record] == b'{' {
                added += self.parents.insert(&self.walker, copy, record)?;
            }
        }
        copy.extend(chunk.has_members.then_some(b'}'));
        self.last_number = line.max(self.last_number + 1);
        chunk.objects.push(Object {
            bytes: start..copy.len(),
            number: self.last_number,
            line,
            column,
            added,
        });
        Ok(())
    }
}

/// Opens an object with the name of its only member.
fn begin_member(copy: &mut Vec<u8>, written_name: &[u8]) {
    copy.push(b'{');
    copy.extend_from_slice(written_name);
    copy.push(b':');
}

fn get_or_read<T>(
    cell: &OnceLock<T>,
    read: impl FnOnce() -> Result<T, InputError>,
) -> Result<&T, InputError> {
    match cell.get() {
        Some(known) => Ok(known),
        None => read().map(|found| cell.get_or_init(|| found)),
    }
}
