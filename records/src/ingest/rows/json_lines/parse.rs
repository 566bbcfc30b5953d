//! Turns the values that `jiter` finds in a line into tokens.

use jiter::{Jiter, Peek};

use super::document::{Document, Piece, Token};
use super::syntax::{self, NAME, NUMBER, VALUE};
use super::{MAX_DEPTH, MAX_LINE};
use crate::ingest::bytes::{Fault, shown};

/// Above this number of members, duplicates are found by sorting.
const FEW_MEMBERS: usize = 16;

/// Maximum capacity that the buffers keep for the next line.
const KEPT_CAPACITY: usize = 1 << 16;

/// Above this number of bytes, the tokens of a line may need more memory than there is.
const LONG_LINE: usize = 1 << 20;

/// Python writes these words unless it is told not to.
pub(in crate::ingest) const PYTHON_WORDS: [&str; 3] = ["NaN", "Infinity", "-Infinity"];

/// Parses lines one after another, in reused buffers.
#[derive(Debug, Default)]
pub struct JsonParser {
    pub(super) tokens: Vec<Token>,
    pub(super) unescaped: String,
    /// Words for null. Those of [`PYTHON_WORDS`] count without quotes.
    pub(super) bare_nulls: Vec<String>,
    /// Names in the open objects, the innermost object last.
    names: Vec<Piece>,
}

impl JsonParser {
    /// Parses a line with a single object. Returns `None` for a blank line.
    ///
    /// Refuses invalid UTF-8 and JSON, records that are not objects, duplicate names in an object, and more than [`MAX_DEPTH`] levels.
    ///
    /// # Panics
    ///
    /// Panics if the line is longer than [`MAX_LINE`].
    pub fn parse<'a>(&'a mut self, line: &'a [u8]) -> Result<Option<Document<'a>>, Fault> {
        Ok(self.tokenize(line)?.map(|line| Document {
            line,
            unescaped: &self.unescaped,
            tokens: &self.tokens,
        }))
    }

    /// Fills the buffers, and returns the line as text unless it is blank.
    pub(super) fn tokenize<'l>(&mut self, line: &'l [u8]) -> Result<Option<&'l str>, Fault> {
        assert!(line.len() <= MAX_LINE, "the reader refuses longer lines");
        let text = std::str::from_utf8(line).map_err(|error| {
            let at = error.valid_up_to();
            Fault::syntax(at, "UTF-8", format!("byte 0x{:02x}", line[at]))
        })?;
        self.clear();
        if line.len() > LONG_LINE {
            self.reserve_for(line)?;
        }
        let mut jiter = Jiter::new(line).with_allow_inf_nan();
        let Ok(first) = jiter.peek() else { return Ok(None) };
        Cursor { line: text, jiter, base: 0, parser: self }.record(first)?;
        Ok(Some(text))
    }

    /// Takes the memory for all tokens at once, because a buffer that fails to grow would abort the process.
    #[cold]
    fn reserve_for(&mut self, line: &[u8]) -> Result<(), Fault> {
        let most = 1 + line.iter().filter(|byte| matches!(byte, b',' | b':' | b'[' | b'{')).count();
        self.tokens.try_reserve_exact(most).map_err(|_| {
            Fault::value("a record whose values fit into memory", format!("about {most} values: split it"))
        })
    }

    /// Returns the place of a string that `jiter` has read. Only one with escapes lies outside of the line.
    #[inline(always)]
    fn keep(&mut self, line: &str, text: &str) -> Piece {
        let start = text.as_ptr().addr().wrapping_sub(line.as_ptr().addr());
        if start < line.len() {
            return Piece::in_line(start, start + text.len());
        }
        self.unescaped.push_str(text);
        Piece::unescaped(self.unescaped.len() - text.len(), self.unescaped.len())
    }

    fn clear(&mut self) {
        self.tokens.clear();
        self.tokens.shrink_to(KEPT_CAPACITY);
        self.unescaped.clear();
        self.unescaped.shrink_to(KEPT_CAPACITY);
        self.names.clear();
        self.names.shrink_to(KEPT_CAPACITY);
    }
}

struct Cursor<'a, 'p> {
    line: &'a str,
    /// Reads the line from the byte `base` on.
    jiter: Jiter<'a>,
    base: usize,
    parser: &'p mut JsonParser,
}

impl Cursor<'_, '_> {
    fn record(&mut self, first: Peek) -> Result<(), Fault> {
        match first {
            Peek::Object => self.object(1)?,
            Peek::Array => {
                return Err(self.expected("one object per line (the format `json` reads arrays)"));
            }
            _ => return Err(self.expected("one object per line")),
        }
        self.jiter.finish().map_err(|_| self.expected("the end of the line"))
    }

    #[inline(always)]
    fn value(&mut self, first: Peek, depth: u32) -> Result<(), Fault> {
        let (line, start) = (self.line, self.at());
        let token = match first {
            Peek::Object => return self.object(depth + 1),
            Peek::Array => return self.list(depth + 1),
            Peek::String => self.jiter.known_str().map(|text| Token::Text(self.parser.keep(line, text))),
            Peek::True | Peek::False => self.jiter.known_bool(first).map(Token::Bool),
            Peek::Null => self.jiter.known_null().map(|()| Token::Null),
            _ => Ok(self.number(first, start)?),
        };
        self.parser.tokens.push(token.map_err(|error| syntax::in_value(line, start, self.base, &error))?);
        Ok(())
    }

    fn object(&mut self, depth: u32) -> Result<(), Fault> {
        let opened = self.open(depth)?;
        let (line, outer_names) = (self.line, self.parser.names.len());
        let (mut count, mut filter) = (0, 0);
        loop {
            let start = self.at();
            let name = if count == 0 { self.jiter.known_object() } else { self.jiter.next_key() };
            let Some(name) = name.map_err(|error| syntax::between(line, start, self.base, &error, NAME))?
            else {
                break;
            };
            let name = self.parser.keep(line, name);
            self.name(name, start, outer_names, &mut filter)?;
            let first = self.jiter.peek().map_err(|_| self.expected(VALUE))?;
            self.value(first, depth)?;
            count += 1;
        }
        if count as usize > FEW_MEMBERS {
            self.refuse_duplicates(outer_names)?;
        }
        self.parser.names.truncate(outer_names);
        let end = self.parser.tokens.len() as u32;
        self.parser.tokens[opened] = Token::Object { count, end };
        Ok(())
    }

    /// `filter` is a Bloom filter of the earlier names in the object, which saves most comparisons with them.
    #[inline(always)]
    fn name(&mut self, name: Piece, start: usize, outer_names: usize, filter: &mut u64) -> Result<(), Fault> {
        let bits = match name.is_unescaped() {
            true => u64::MAX,
            false => 1 << ((u32::from(self.line.as_bytes()[name.start()]) + 11 * name.len) % 64),
        };
        if *filter & bits != 0 {
            let names = &self.parser.names[outer_names..];
            if names.len() < FEW_MEMBERS && names.iter().any(|known| self.same(*known, name)) {
                return Err(self.duplicate(start + self.line[start..].find('"').unwrap_or(0), name));
            }
        }
        *filter |= bits;
        self.parser.names.push(name);
        self.parser.tokens.push(Token::Text(name));
        Ok(())
    }

    fn list(&mut self, depth: u32) -> Result<(), Fault> {
        let opened = self.open(depth)?;
        let mut count = 0;
        loop {
            let start = self.at();
            let first = if count == 0 { self.jiter.known_array() } else { self.jiter.array_step() };
            let Some(first) =
                first.map_err(|error| syntax::between(self.line, start, self.base, &error, VALUE))?
            else {
                break;
            };
            self.value(first, depth)?;
            count += 1;
        }
        let end = self.parser.tokens.len() as u32;
        self.parser.tokens[opened] = Token::List { count, end };
        Ok(())
    }

    /// Begins a list or object. Its token is written at its end.
    #[inline(always)]
    fn open(&mut self, depth: u32) -> Result<usize, Fault> {
        if depth > MAX_DEPTH {
            let at = self.at();
            return Err(Fault::syntax(at, format!("at most {MAX_DEPTH} levels"), "one more"));
        }
        self.parser.tokens.push(Token::Null);
        Ok(self.parser.tokens.len() - 1)
    }

    /// Reads a number, or one of [`PYTHON_WORDS`] that stands for null.
    fn number(&mut self, first: Peek, start: usize) -> Result<Token, Fault> {
        let line = self.line;
        let is_numeric = matches!(first.into_inner(), b'-' | b'0'..=b'9');
        let refused = || syntax::expected(line, start, if is_numeric { NUMBER } else { VALUE });
        if self.jiter.next_number_bytes().is_err() {
            // `jiter` refuses more than 4,300 digits before the point, so a new one begins after such a number.
            self.base = start + number_length(&line.as_bytes()[start..]).ok_or_else(refused)?.0;
            self.jiter = Jiter::new(&line.as_bytes()[self.base..]).with_allow_inf_nan();
        }
        let (text, rest) = line.as_bytes()[start..].split_at(self.at() - start);
        if !text.last().is_some_and(u8::is_ascii_digit) {
            let is_null = self.parser.bare_nulls.iter().any(|null| null.as_bytes() == text);
            return is_null.then_some(Token::Null).ok_or_else(refused);
        }
        if rest.first().is_some_and(|next| next.is_ascii_alphanumeric() || b".+-_".contains(next)) {
            return Err(refused());
        }
        let is_integer = !text.iter().any(|byte| matches!(byte, b'.' | b'e' | b'E'));
        Ok(Token::Number { piece: Piece::in_line(start, self.at()), is_integer })
    }

    fn refuse_duplicates(&mut self, outer_names: usize) -> Result<(), Fault> {
        let mut names = self.parser.names.split_off(outer_names);
        names.sort_unstable_by(|one, other| self.piece(*one).cmp(self.piece(*other)));
        match names.windows(2).find(|pair| self.same(pair[0], pair[1])) {
            Some(pair) => {
                let later = if pair[0].start() > pair[1].start() { pair[0] } else { pair[1] };
                let at = if later.is_unescaped() { self.at() } else { later.start() - 1 };
                Err(self.duplicate(at, later))
            }
            None => Ok(()),
        }
    }

    fn duplicate(&self, at: usize, name: Piece) -> Fault {
        Fault::syntax(at, "distinct member names", format!("{} twice", shown(self.piece(name))))
    }

    #[inline]
    fn same(&self, one: Piece, other: Piece) -> bool {
        one.len == other.len && self.piece(one) == self.piece(other)
    }

    #[inline]
    fn piece(&self, piece: Piece) -> &str {
        piece.of(self.line, &self.parser.unescaped)
    }

    #[inline]
    fn at(&self) -> usize {
        self.base + self.jiter.current_index()
    }

    #[cold]
    fn expected(&self, expected: &'static str) -> Fault {
        syntax::expected(self.line, self.at(), expected)
    }
}

/// Returns the length of the JSON number at the beginning of `bytes`, and whether it has neither a decimal point nor an exponent. Returns `None` if there is
/// no number.
pub(super) fn number_length(bytes: &[u8]) -> Option<(usize, bool)> {
    let digits = |from: usize| bytes[from..].iter().take_while(|byte| byte.is_ascii_digit()).count();
    let mut at = usize::from(bytes.first() == Some(&b'-'));
    match bytes.get(at)? {
        b'0' => at += 1,
        b'1'..=b'9' => at += digits(at),
        _ => return None,
    }
    let integer = at;
    if bytes.get(at) == Some(&b'.') {
        let fraction = digits(at + 1);
        at = (fraction > 0).then_some(at + 1 + fraction)?;
    }
    if matches!(bytes.get(at), Some(b'e' | b'E')) {
        let sign = usize::from(matches!(bytes.get(at + 1), Some(b'+' | b'-')));
        let exponent = digits(at + 1 + sign);
        at = (exponent > 0).then_some(at + 1 + sign + exponent)?;
    }
    Some((at, at == integer))
}
