//! Applies the options of a source to its parsed records: the key of a member, omitted and renamed columns, words for
//! null, and thousands separators.
//!
//! The tokens are copied, so only sources with these options pay for it.

use hollowcast::advice::{Advice, Message};
use hollowcast::{Error, ErrorKind};

use super::document::{Piece, Token};
use super::{Document, JsonParser};
use crate::ingest::bytes::{Fault, shown};
use crate::ingest::rows::json_records::key_field;
use crate::ingest::rows::{Chunk, Source, without_thousands};

/// The field for a member's value that is no object.
const VALUE_FIELD: &str = "value";

/// Parses the records of a source, in reused buffers.
pub(in crate::ingest) struct RecordParser<'s> {
    source: &'s Source,
    parser: JsonParser,
    has_edits: bool,
    edited: Vec<Token>,
    /// The column of the current value: dotted, with `[]` for the elements of a list.
    column: String,
}

impl<'s> RecordParser<'s> {
    pub(in crate::ingest) fn new(source: &'s Source) -> Self {
        let (options, mut parser) = (&source.table().options, JsonParser::default());
        parser.bare_nulls.clone_from(&options.json_nulls);
        let has_edits = options.thousands
            || source.table().decided.members.get().is_some()
            || !options.omit.is_empty()
            || !source.fills().is_empty()
            || !options.json_nulls.is_empty();
        Self { source, parser, has_edits, edited: Vec::new(), column: String::new() }
    }

    /// Parses a line of `chunk`, as [`JsonParser::parse`] does.
    #[inline]
    pub(in crate::ingest) fn parse<'a>(
        &'a mut self,
        chunk: &Chunk,
        line: &'a [u8],
    ) -> Result<Option<Document<'a>>, Fault> {
        if !self.has_edits && !chunk.has_members {
            return self.parser.parse(line);
        }
        let Some(line) = self.parser.tokenize(line)? else { return Ok(None) };
        if chunk.has_members {
            self.unwrap_member(line)?;
        }
        if self.has_edits {
            self.edited.clear();
            self.column.clear();
            self.copy(line, 0);
        }
        let tokens = if self.has_edits { &self.edited } else { &self.parser.tokens };
        Ok(Some(Document { line, unescaped: &self.parser.unescaped, tokens }))
    }

    /// Turns `{"a":{"size":1}}` into `{"id":"a","size":1}`, and `{"a":1}` into `{"id":"a","value":1}`.
    fn unwrap_member(&mut self, line: &str) -> Result<(), Fault> {
        let [_, Token::Text(key), value, ..] = self.parser.tokens[..] else {
            unreachable!("the reader has written a member")
        };
        let field = key_field(self.source);
        let mut head = vec![Token::Null, Token::Text(self.add_text(field)), Token::Text(key)];
        let (count, replaced) = match value {
            Token::Object { count, .. } if self.repeats_key(line, field, key)? => {
                head.truncate(1);
                (count, 3)
            }
            Token::Object { count, .. } => (count + 1, 3),
            Token::Null => (1, 3),
            _ if field == VALUE_FIELD => return Err(taken(field, self.text(line, key))),
            _ => {
                head.push(Token::Text(self.add_text(VALUE_FIELD)));
                (2, 2)
            }
        };
        let tokens = &mut self.parser.tokens;
        for token in &mut tokens[replaced..] {
            if let Token::List { end, .. } | Token::Object { end, .. } = token {
                *end = *end + head.len() as u32 - replaced as u32;
            }
        }
        tokens.splice(..replaced, head);
        tokens[0] = Token::Object { count, end: tokens.len() as u32 };
        Ok(())
    }

    /// Whether the value of a member has its `key` in `field`. Refuses another value there.
    fn repeats_key(&self, line: &str, field: &str, key: Piece) -> Result<bool, Fault> {
        let (key, mut at) = (self.text(line, key), 3);
        while let [Token::Text(name), value, ..] = self.parser.tokens[at..] {
            match value {
                _ if self.text(line, name) != field => at = self.end_of(at + 1),
                Token::Text(piece) | Token::Number { piece, .. } if self.text(line, piece) == key => {
                    return Ok(true);
                }
                _ => return Err(taken(field, key)),
            }
        }
        Ok(false)
    }

    /// Copies the value that begins at a token.
    fn copy(&mut self, line: &str, at: usize) {
        let (token, place, outer) = (self.parser.tokens[at], self.edited.len(), self.column.len());
        self.edited.push(token);
        let mut next = at + 1;
        self.edited[place] = match token {
            Token::Object { end, .. } => {
                let mut count = 0;
                while next < end as usize {
                    self.column.push_str(if at == 0 { "" } else { "." });
                    count += self.copy_member(line, at, next);
                    self.column.truncate(outer);
                    next = self.end_of(next + 1);
                }
                Token::Object { count, end: self.edited.len() as u32 }
            }
            Token::List { count, end } => {
                self.column.push_str("[]");
                while next < end as usize {
                    self.copy(line, next);
                    next = self.end_of(next);
                }
                self.column.truncate(outer);
                Token::List { count, end: self.edited.len() as u32 }
            }
            Token::Text(piece) | Token::Number { piece, .. } if self.is_null(self.text(line, piece)) => {
                Token::Null
            }
            Token::Text(piece) => self
                .plain_number(self.text(line, piece))
                .map_or(token, |plain| Token::Text(self.add_text(&plain))),
            _ => token,
        };
    }

    /// Copies the member that begins at the token `at` of an `object`, once for each field that it fills. Returns their number.
    fn copy_member(&mut self, line: &str, object: usize, at: usize) -> u32 {
        let Token::Text(name) = self.parser.tokens[at] else { unreachable!("a member begins with its name") };
        let (fills, start) = (self.source.fills(), self.column.len());
        self.column.push_str(name.of(line, &self.parser.unescaped));
        if self.source.omits(&self.column) {
            return 0;
        }
        let mut count = 0;
        if let Some(first) = fills.iter().find(|fill| fill.column == self.column) {
            for fill in fills.iter().filter(|fill| fill.column == first.column) {
                let Some(field) = fill.field.strip_prefix(&fill.column[..start]) else { continue };
                fill.is_used.set();
                self.column.clone_from(&fill.field);
                let field = self.add_text(field);
                self.edited.push(Token::Text(field));
                self.copy(line, at + 1);
                count += 1;
            }
        }
        if count > 0 {
            return count;
        }
        if let Some(fill) = fills.iter().find(|fill| fill.field == self.column) {
            let column = fill.column.strip_prefix(&fill.field[..start]);
            if column.is_some_and(|column| self.has_member(line, object, column)) {
                fill.has_replaced.set();
                return 0;
            }
            fill.has_kept.set();
        }
        let similar = self
            .source
            .table()
            .decided
            .members
            .get()
            .filter(|_| object == 0)
            .and_then(|it| it.get(&self.column));
        let name = match similar
            .filter(|field| !self.has_member(line, object, field) && !self.source.omits(field))
        {
            Some(field) => {
                self.column.clone_from(field);
                self.add_text(field)
            }
            None => name,
        };
        self.edited.push(Token::Text(name));
        self.copy(line, at + 1);
        1
    }

    /// Whether the object that begins at a token has a member called `wanted`.
    fn has_member(&self, line: &str, object: usize, wanted: &str) -> bool {
        let (mut next, end) = (object + 1, self.end_of(object));
        while let [Token::Text(name), ..] = self.parser.tokens[next..end] {
            if self.text(line, name) == wanted {
                return true;
            }
            next = self.end_of(next + 1);
        }
        false
    }

    fn plain_number(&self, text: &str) -> Option<String> {
        let settings = self.source.table();
        let has_groups = settings.options.thousands && !settings.expected.takes_text(&self.column);
        has_groups.then(|| without_thousands(text))?
    }

    fn is_null(&self, text: &str) -> bool {
        self.source.table().options.json_nulls.iter().any(|null| match null.strip_suffix(text) {
            // Ordinary lists cannot hold null.
            Some("") => !self.column.ends_with("[]"),
            before => before.and_then(|it| it.strip_suffix('=')) == Some(self.column.as_str()),
        })
    }

    /// Returns the index of the token after a value.
    fn end_of(&self, at: usize) -> usize {
        match self.parser.tokens[at] {
            Token::List { end, .. } | Token::Object { end, .. } => end as usize,
            _ => at + 1,
        }
    }

    fn text<'t>(&'t self, line: &'t str, piece: Piece) -> &'t str {
        piece.of(line, &self.parser.unescaped)
    }

    fn add_text(&mut self, text: &str) -> Piece {
        let start = self.parser.unescaped.len();
        self.parser.unescaped.push_str(text);
        Piece::unescaped(start, start + text.len())
    }
}

#[cold]
fn taken(field: &str, key: &str) -> Fault {
    let facts = format!(
        "the key {} cannot be stored in {field}, because the record has another value there; to give it a field of its own, ",
        shown(key)
    );
    let advice = Advice::RecordsKey(if field == "key" { "record_key" } else { "key" }.to_owned());
    Fault::Refused(Error::advising(ErrorKind::Invalid, Message::new(facts) + advice))
}
