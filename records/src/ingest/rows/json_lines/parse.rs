//! Parses a line to tokens.

use hollowcast::tools::json::plain_length;

use super::document::{Document, Piece, Token};
use super::{COMMENT, MAX_DEPTH, MAX_LINE};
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
        let mut cursor = Cursor { line: text, at: 0, parser: self };
        cursor.skip_space();
        if cursor.at == line.len() {
            return Ok(None);
        }
        cursor.record()?;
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
    at: usize,
    parser: &'p mut JsonParser,
}

impl Cursor<'_, '_> {
    fn record(&mut self) -> Result<(), Fault> {
        match self.peek() {
            Some(b'{') => self.object(1)?,
            Some(b'[') => {
                return Err(self.expected("one object per line (the format `json` reads arrays)"));
            }
            _ => return Err(self.expected("one object per line")),
        }
        self.skip_space();
        if self.at == self.line.len() { Ok(()) } else { Err(self.expected("the end of the line")) }
    }

    #[inline(always)]
    fn value(&mut self, depth: u32) -> Result<(), Fault> {
        match self.peek() {
            Some(b'"') => {
                self.at += 1;
                let piece = self.text()?;
                self.parser.tokens.push(Token::Text(piece));
                Ok(())
            }
            Some(b'-' | b'0'..=b'9') => self.number(),
            Some(b'{') => self.object(depth + 1),
            Some(b'[') => self.list(depth + 1),
            Some(b't') => self.word("true", Token::Bool(true)),
            Some(b'f') => self.word("false", Token::Bool(false)),
            Some(b'n') => self.word("null", Token::Null),
            _ => self.bare_null("a value"),
        }
    }

    fn object(&mut self, depth: u32) -> Result<(), Fault> {
        let opened = self.open(depth)?;
        let outer_names = self.parser.names.len();
        let (mut count, mut filter) = (0, 0);
        if !self.take(b'}') {
            loop {
                self.member(depth, outer_names, &mut filter)?;
                count += 1;
                if !self.has_next(b'}', "`,` or `}`")? {
                    break;
                }
            }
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
    fn member(&mut self, depth: u32, outer_names: usize, filter: &mut u64) -> Result<(), Fault> {
        self.skip_space();
        let start = self.at;
        if !self.take(b'"') {
            return Err(self.expected("a member's name in double quotes"));
        }
        let name = self.text()?;
        let bits = match name.is_unescaped() {
            true => u64::MAX,
            false => 1 << ((u32::from(self.line.as_bytes()[name.start()]) + 11 * name.len) % 64),
        };
        if *filter & bits != 0 {
            let names = &self.parser.names[outer_names..];
            if names.len() < FEW_MEMBERS && names.iter().any(|known| self.same(*known, name)) {
                return Err(self.duplicate(start, name));
            }
        }
        *filter |= bits;
        self.parser.names.push(name);
        self.parser.tokens.push(Token::Text(name));
        self.skip_space();
        if !self.take(b':') {
            return Err(self.expected("`:`"));
        }
        self.skip_space();
        self.value(depth)
    }

    fn list(&mut self, depth: u32) -> Result<(), Fault> {
        let opened = self.open(depth)?;
        let mut count = 0;
        if !self.take(b']') {
            loop {
                self.skip_space();
                self.value(depth)?;
                count += 1;
                if !self.has_next(b']', "`,` or `]`")? {
                    break;
                }
            }
        }
        let end = self.parser.tokens.len() as u32;
        self.parser.tokens[opened] = Token::List { count, end };
        Ok(())
    }

    /// Begins a list or object. Its token is written at its end.
    #[inline(always)]
    fn open(&mut self, depth: u32) -> Result<usize, Fault> {
        if depth > MAX_DEPTH {
            return Err(Fault::syntax(self.at, format!("at most {MAX_DEPTH} levels"), "one more"));
        }
        self.at += 1;
        self.skip_space();
        self.parser.tokens.push(Token::Null);
        Ok(self.parser.tokens.len() - 1)
    }

    /// Reads the separator after an element. Returns whether another element follows.
    #[inline(always)]
    fn has_next(&mut self, close: u8, expected: &'static str) -> Result<bool, Fault> {
        self.skip_space();
        if self.take(b',') {
            return Ok(true);
        }
        if self.take(close) { Ok(false) } else { Err(self.expected(expected)) }
    }

    fn number(&mut self) -> Result<(), Fault> {
        let rest = &self.line.as_bytes()[self.at..];
        let Some((len, is_integer)) = number_length(rest) else {
            return self.bare_null("a JSON number");
        };
        let piece = Piece::in_line(self.at, self.at + len);
        self.parser.tokens.push(Token::Number { piece, is_integer });
        self.at += len;
        if matches!(self.peek(), Some(b'0'..=b'9' | b'.' | b'+' | b'-' | b'a'..=b'z' | b'A'..=b'Z' | b'_')) {
            self.at -= len;
            return Err(self.expected("a JSON number"));
        }
        Ok(())
    }

    #[cold]
    fn bare_null(&mut self, expected: &'static str) -> Result<(), Fault> {
        match PYTHON_WORDS.into_iter().find(|word| self.line[self.at..].starts_with(word)) {
            Some(word) if self.parser.bare_nulls.iter().any(|null| null == word) => {
                self.word(word, Token::Null)
            }
            _ => Err(self.expected(expected)),
        }
    }

    fn word(&mut self, word: &'static str, token: Token) -> Result<(), Fault> {
        if !self.line.as_bytes()[self.at..].starts_with(word.as_bytes()) {
            return Err(self.expected("a value"));
        }
        self.at += word.len();
        self.parser.tokens.push(token);
        Ok(())
    }

    /// Reads a string after its opening quote.
    #[inline(always)]
    fn text(&mut self) -> Result<Piece, Fault> {
        let (bytes, start) = (self.line.as_bytes(), self.at);
        let end = start + plain_length(&bytes[start..]);
        if bytes.get(end) == Some(&b'"') {
            self.at = end + 1;
            return Ok(Piece::in_line(start, end));
        }
        let from = self.parser.unescaped.len();
        self.at = end;
        self.unescape(start)?;
        Ok(Piece::unescaped(from, self.parser.unescaped.len()))
    }

    /// Reads the rest of the string that begins at `start`, and appends all of it to the unescaped strings.
    #[cold]
    fn unescape(&mut self, mut start: usize) -> Result<(), Fault> {
        loop {
            self.parser.unescaped.push_str(&self.line[start..self.at]);
            match self.peek() {
                Some(b'"') => break,
                Some(b'\\') => self.escape()?,
                Some(_) => return Err(self.expected("control characters escaped (\\n, \\u0000)")),
                None => return Err(self.expected("the closing quote of a string")),
            }
            start = self.at;
            self.at += plain_length(&self.line.as_bytes()[start..]);
        }
        self.at += 1;
        Ok(())
    }

    fn escape(&mut self) -> Result<(), Fault> {
        let backslash = self.at;
        self.at += 1;
        let letter = match self.peek() {
            Some(letter @ (b'"' | b'\\' | b'/')) => char::from(letter),
            Some(b'b') => '\u{8}',
            Some(b'f') => '\u{c}',
            Some(b'n') => '\n',
            Some(b'r') => '\r',
            Some(b't') => '\t',
            Some(b'u') => {
                let letter = self.code_point(backslash)?;
                self.parser.unescaped.push(letter);
                return Ok(());
            }
            _ => return Err(self.expected("one of \" \\ / b f n r t u after a backslash")),
        };
        self.at += 1;
        self.parser.unescaped.push(letter);
        Ok(())
    }

    /// Reads `\uXXXX`, or two of them for a pair of surrogates.
    fn code_point(&mut self, backslash: usize) -> Result<char, Fault> {
        let first = self.code_unit()?;
        if let Some(letter) = char::from_u32(first) {
            return Ok(letter);
        }
        let is_high = first < 0xdc00;
        if is_high && self.line.as_bytes()[self.at..].starts_with(b"\\u") {
            self.at += 1;
            let second = self.code_unit()?;
            if (0xdc00..0xe000).contains(&second) {
                let code = 0x10000 + ((first - 0xd800) << 10) + (second - 0xdc00);
                return Ok(char::from_u32(code).expect("a pair of surrogates is a character"));
            }
        }
        Err(Fault::syntax(backslash, "a pair of surrogates", format!("a lone \\u{first:04x}")))
    }

    /// Reads `uXXXX`.
    fn code_unit(&mut self) -> Result<u32, Fault> {
        let digits = self.line.as_bytes().get(self.at + 1..self.at + 5).unwrap_or_default();
        let is_hexadecimal = digits.len() == 4 && digits.iter().all(u8::is_ascii_hexdigit);
        if !is_hexadecimal {
            return Err(self.expected("four hexadecimal digits after \\u"));
        }
        let unit =
            digits.iter().fold(0, |unit, digit| unit * 16 + char::from(*digit).to_digit(16).unwrap_or(0));
        self.at += 5;
        Ok(unit)
    }

    fn refuse_duplicates(&mut self, outer_names: usize) -> Result<(), Fault> {
        let mut names = self.parser.names.split_off(outer_names);
        names.sort_unstable_by(|one, other| self.piece(*one).cmp(self.piece(*other)));
        match names.windows(2).find(|pair| self.same(pair[0], pair[1])) {
            Some(pair) => {
                let later = if pair[0].start() > pair[1].start() { pair[0] } else { pair[1] };
                let at = if later.is_unescaped() { self.at } else { later.start() - 1 };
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
    fn skip_space(&mut self) {
        while matches!(self.peek(), Some(b' ' | b'\t' | b'\r' | b'\n')) {
            self.at += 1;
        }
    }

    #[inline]
    fn take(&mut self, byte: u8) -> bool {
        let is_next = self.peek() == Some(byte);
        // With a branch, the next read need not wait for this one.
        if is_next {
            self.at += 1;
        }
        is_next
    }

    #[inline]
    fn peek(&self) -> Option<u8> {
        self.line.as_bytes().get(self.at).copied()
    }

    #[cold]
    fn expected(&self, expected: &'static str) -> Fault {
        let rest = &self.line[self.at..];
        if let Some(word) = PYTHON_WORDS.into_iter().find(|word| rest.starts_with(word)) {
            return Fault::syntax(
                self.at,
                expected,
                format!("{word}, which JSON does not have: write null instead"),
            );
        }
        let found = match rest.chars().next() {
            None => "the end of the line".to_owned(),
            Some('/') => COMMENT.to_owned(),
            Some(letter) if letter.is_control() => format!("the control character {letter:?}"),
            Some(letter) => format!("`{letter}`"),
        };
        Fault::syntax(self.at, expected, found)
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
