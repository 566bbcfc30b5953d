//! Follows the path of the records through the documents of a source.

use hollowcast::advice::{Advice, Message};

use super::pages::{Beside, Pages};
use super::scanner::{Container, Scanner};
use crate::ingest::bytes::{BytesRead, Fault, InputError, shown};
use crate::ingest::rows::Source;

/// The beginning of what an error about a wrong path expects.
pub(super) const A_CONTAINER: &str = "one array or object at";

/// The value at which a [`Walker`] has stopped. The caller must read or pass it.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stop {
    Record,
    /// An entry that the path does not lead through.
    Beside,
}

/// A position on the way to the records, or among them.
pub(super) struct Walker<'a> {
    pub(super) scanner: Scanner<'a>,
    path: &'a str,
    pub(super) above: Vec<Level<'a>>,
    /// The number of levels that were entered so far.
    levels: u64,
    pub(super) records: Option<Container>,
    /// Whether the path was found in the current document.
    is_found: bool,
    /// The number of gaps before the current document, once its path has led to a wildcard.
    earlier_gaps: Option<u64>,
    /// The line of the entry that a wildcard has matched, until the path has led on from there.
    unfinished: Option<u64>,
    /// The number of entries in which the path has led nowhere.
    gaps: u64,
    /// The line and the name of the first one.
    first_gap: Option<(u64, String)>,
    pages: Pages,
}

/// A container above the records.
pub(super) struct Level<'a> {
    pub(super) container: Container,
    /// Tells it from all others in the source. Each pass counts alike.
    pub(super) number: u64,
    /// The path from here.
    rest: &'a str,
    /// The name of the current member as it is written, if a wildcard has matched it.
    group: Option<Vec<u8>>,
    /// The members so far that the path does not lead through.
    beside: Vec<Beside>,
    has_records: bool,
}

impl<'a> Walker<'a> {
    pub(super) fn new(
        source: &'a Source,
        path: &'a str,
        bytes_read: &'a BytesRead<'a>,
    ) -> Result<Self, InputError> {
        // jq spells it `.items[]`.
        let path = path.strip_prefix('.').unwrap_or(path);
        Ok(Self {
            scanner: Scanner::new(source, bytes_read)?,
            path: path.strip_suffix("[]").unwrap_or(path),
            above: Vec::new(),
            levels: 0,
            records: None,
            is_found: true,
            earlier_gaps: None,
            unfinished: None,
            gaps: 0,
            first_gap: None,
            pages: Pages::default(),
        })
    }

    /// Moves to the next value. The rest of a document is read too, so that a truncated one is refused.
    pub(super) fn advance(&mut self) -> Result<Option<Stop>, InputError> {
        loop {
            if let Some(records) = &mut self.records
                && self.scanner.next_in(records)?
            {
                return Ok(Some(self.at_record()));
            }
            self.records = None;
            self.count_gap();
            let rest = if let Some(Level { container, rest, group, .. }) = self.above.last_mut() {
                if !self.scanner.next_in(container)? {
                    self.leave_level();
                    continue;
                }
                let any = below_wildcard(rest);
                *group = (any.is_some() && container.is_object).then(|| self.scanner.written_name.clone());
                let rest = any.or_else(|| below(rest, &self.scanner.name_in(container)));
                if any.is_some() {
                    self.scanner.peek()?;
                    self.unfinished = Some(self.scanner.line);
                }
                let Some(rest) = rest else { return self.at_beside().map(Some) };
                rest
            } else if !self.is_found && !self.is_empty_page() {
                return Err(self.wrong_path("none"));
            } else if self.scanner.peek()?.is_none() {
                return Ok(None);
            } else {
                (self.is_found, self.earlier_gaps) = (false, None);
                self.path
            };
            let has_wildcard = self.above.iter().any(|level| below_wildcard(level.rest).is_some());
            if self.above.iter().filter(|level| level.group.is_some()).count() > 1 {
                return Err(self.wrong_path("two objects for its wildcards, but only one can give a key"));
            }
            if has_wildcard && rest.is_empty() && !matches!(self.scanner.peek()?, Some(b'[' | b'n')) {
                (self.is_found, self.unfinished) = (true, None);
                return Ok(Some(self.at_record()));
            }
            match self.scanner.enter()? {
                Some(_) if rest.is_empty() && self.is_found && !has_wildcard => {
                    return Err(self.wrong_path("a second one"));
                }
                Some(records) if rest.is_empty() => {
                    (self.is_found, self.records, self.unfinished) = (true, Some(records), None);
                }
                Some(container) => {
                    if below_wildcard(rest).is_some() {
                        // The entries of a further wildcard answer for themselves.
                        self.unfinished = None;
                        self.earlier_gaps.get_or_insert(self.gaps);
                    }
                    self.levels += 1;
                    let (number, beside) = (self.levels, Vec::new());
                    self.above.push(Level {
                        container,
                        number,
                        rest,
                        group: None,
                        beside,
                        has_records: false,
                    });
                }
                None => self.scanner.pass_value(None)?,
            }
        }
    }

    fn at_record(&mut self) -> Stop {
        if let Some(level) = self.above.last_mut() {
            level.has_records = true;
        }
        Stop::Record
    }

    fn at_beside(&mut self) -> Result<Stop, InputError> {
        if let Some(level) = self.above.last_mut().filter(|level| level.container.is_object) {
            let (name, is_null) =
                (self.scanner.name_in(&level.container), self.scanner.peek()? == Some(b'n'));
            level.beside.push(Beside { name, line: self.scanner.line, is_null });
        }
        Ok(Stop::Beside)
    }

    fn leave_level(&mut self) {
        let Some(Level { beside, has_records, .. }) = self.above.pop() else { return };
        if let Some(outer) = self.above.last_mut() {
            outer.has_records |= has_records;
        }
        let mut groups = self.above.iter().filter_map(|level| level.group.as_deref());
        if has_records || !groups.any(|name| self.scanner.source.omits(&decoded(name))) {
            self.pages.add(self.above.len(), beside, has_records);
        }
    }

    /// Refuses a source in which a page has failed. The walker must be at its end.
    pub(super) fn refuse_failed_page(&self) -> Result<(), InputError> {
        let source = self.scanner.source;
        let Some((line, name)) = self.pages.failure().filter(|_| !source.table().options.all_rows) else {
            return Ok(());
        };
        let found =
            format!("a page with no records and the member {}, which the other pages lack", shown(name));
        let error = source.error(line, Fault::value(format!("records at the path {:?}", self.path), found));
        Err(error
            .advising(Message::new("fetch the page again; if it is meant to be empty, ") + Advice::AllRows))
    }

    /// Returns the name of the member that is the current record, or that holds its group, as it is written.
    pub(super) fn key(&self) -> Option<&[u8]> {
        match &self.records {
            Some(records) if records.is_object => Some(&self.scanner.written_name),
            _ => self.above.iter().find_map(|level| level.group.as_deref()),
        }
    }

    /// Returns the path of the innermost level, with a dot at its end unless it is the document.
    pub(super) fn path_of_level(&self) -> &'a str {
        &self.path[..self.path.len() - self.above.last().map_or(0, |level| level.rest.len())]
    }

    /// Returns the depth of the innermost object that can have members beside the path.
    pub(super) fn depth_of_parent(&self) -> Option<usize> {
        self.above.iter().rposition(|level| level.container.is_object && level.group.is_none())
    }

    /// Names the entries that lack the rest of the path.
    pub(super) fn note_on_gaps(&self) -> Option<Message> {
        let (line, entry) = self.first_gap.as_ref()?;
        let subject = match self.gaps {
            1 => format!("{entry} has"),
            gaps => format!("{entry} and {} more have", gaps - 1),
        };
        Some(Message::new(format!(
            "{}:{line}: {subject} no records at the path {:?}",
            self.scanner.source.name(),
            self.path
        )))
    }

    /// Counts the entry that a wildcard has matched last, if it has ended without the rest of the path.
    fn count_gap(&mut self) {
        let Some(level) = self.above.last().filter(|level| below_wildcard(level.rest).is_some()) else {
            return;
        };
        let Some(line) = self.unfinished.take() else { return };
        let entry = match level.group.as_deref().map(decoded) {
            Some(name) if self.scanner.source.omits(&name) => return,
            Some(name) => format!("the entry {}", shown(&name)),
            None => format!("entry number {}", level.container.count),
        };
        self.gaps += 1;
        self.first_gap.get_or_insert((line, entry));
    }

    /// Whether a document without records follows the path up to wildcards that have nothing to match.
    fn is_empty_page(&self) -> bool {
        self.earlier_gaps == Some(self.gaps)
    }

    fn wrong_path(&self, found: &str) -> InputError {
        let fault =
            Fault::syntax(self.scanner.column, format!("{A_CONTAINER} the path {:?}", self.path), found);
        self.scanner.source.error(self.scanner.line, fault)
    }
}

/// Returns the text of a name that is written with quotes and escapes.
pub(super) fn decoded(written: &[u8]) -> String {
    serde_json::from_slice(written).unwrap_or_default()
}

/// Returns a name as JSON.
pub(super) fn encoded(name: &str) -> String {
    serde_json::Value::from(name).to_string()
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
