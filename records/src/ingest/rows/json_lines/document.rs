//! A parsed line.

use crate::ingest::bytes::shown;

/// The position of a text.
///
/// It has no field of a single byte: the processor stalls when it copies such a struct just after writing it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Piece {
    /// With the bit [`Piece::UNESCAPED`].
    start: u32,
    pub(super) len: u32,
}

impl Piece {
    /// Set if the text is in the buffer of unescaped strings instead of the line.
    const UNESCAPED: u32 = 1 << 31;

    #[inline]
    pub(super) fn in_line(start: usize, end: usize) -> Self {
        Self { start: start as u32, len: (end - start) as u32 }
    }

    #[inline]
    pub(super) fn unescaped(start: usize, end: usize) -> Self {
        Self { start: start as u32 | Self::UNESCAPED, len: (end - start) as u32 }
    }

    #[inline]
    pub(super) fn is_unescaped(self) -> bool {
        self.start & Self::UNESCAPED != 0
    }

    #[inline]
    pub(super) fn start(self) -> usize {
        (self.start & !Self::UNESCAPED) as usize
    }

    #[inline(always)]
    pub(super) fn of<'t>(self, line: &'t str, unescaped: &'t str) -> &'t str {
        let whole = if self.is_unescaped() { unescaped } else { line };
        &whole[self.start()..self.start() + self.len as usize]
    }
}

/// A token of a document. The content of a list or object follows its token, up to the token `end`. A member of an object is a text, its name, and a value.
#[derive(Clone, Copy, Debug)]
pub(super) enum Token {
    Null,
    Bool(bool),
    Number { piece: Piece, is_integer: bool },
    Text(Piece),
    List { count: u32, end: u32 },
    Object { count: u32, end: u32 },
}

/// A parsed line. It borrows the line and the buffers of the parser.
#[derive(Clone, Copy, Debug)]
pub struct Document<'a> {
    pub(super) line: &'a str,
    pub(super) unescaped: &'a str,
    pub(super) tokens: &'a [Token],
}

/// A value of a document.
#[derive(Clone, Copy, Debug)]
pub enum Value<'a> {
    /// `null`
    Null,
    /// `true`, `false`
    Bool(bool),
    /// A number, still as text.
    Number(Number<'a>),
    /// A string without escapes.
    Text(&'a str),
    /// `[…]`
    List(Elements<'a>),
    /// `{…}`
    Object(Members<'a>),
}

impl Value<'_> {
    /// Describes the value for a message.
    #[must_use]
    pub fn describe(&self) -> String {
        match self {
            Self::Null => "null".to_owned(),
            Self::Bool(value) => value.to_string(),
            Self::Number(number) => number.text().chars().take(40).collect(),
            Self::Text(text) => shown(text),
            Self::List(_) => "a list".to_owned(),
            Self::Object(_) => "an object".to_owned(),
        }
    }

    /// Returns the value as JSON without spaces. Numbers keep their spelling, and members their order.
    #[doc(hidden)]
    #[must_use]
    pub fn json(self) -> String {
        let mut out = Vec::new();
        self.write_json(&mut out);
        String::from_utf8(out).expect("JSON is text")
    }

    fn write_json(self, out: &mut Vec<u8>) {
        match self {
            Self::Null => out.extend(b"null"),
            Self::Bool(value) => out.extend(if value { "true" } else { "false" }.bytes()),
            Self::Number(number) => out.extend(number.text().bytes()),
            Self::Text(text) => serde_json::to_writer(out, text).expect("a text can be written to memory"),
            Self::List(elements) => {
                out.push(b'[');
                for (index, element) in elements.into_iter().enumerate() {
                    out.extend((index > 0).then_some(b','));
                    element.write_json(out);
                }
                out.push(b']');
            }
            Self::Object(members) => {
                out.push(b'{');
                for (index, (name, value)) in members.into_iter().enumerate() {
                    out.extend((index > 0).then_some(b','));
                    Value::Text(name).write_json(out);
                    out.push(b':');
                    value.write_json(out);
                }
                out.push(b'}');
            }
        }
    }

    /// Whether the value contains no data: null, or a list or object of such values. A column of such values has no type, and so no field.
    #[must_use]
    pub fn is_void(&self) -> bool {
        match self {
            Self::Null => true,
            Self::List(elements) => elements.into_iter().all(|element| element.is_void()),
            Self::Object(members) => members.into_iter().all(|(_, value)| value.is_void()),
            Self::Bool(_) | Self::Number(_) | Self::Text(_) => false,
        }
    }
}

/// The text of a valid number.
#[derive(Clone, Copy, Debug)]
pub struct Number<'a> {
    text: &'a str,
    is_integer: bool,
}

/// An integer of 64 bits with a sign.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Integer {
    /// Whether the integer is below zero.
    pub negative: bool,
    /// The absolute value.
    pub magnitude: u64,
}

impl<'a> Number<'a> {
    /// Checks that `text` is a JSON number. Returns `None` if it is not.
    #[must_use]
    pub fn parse(text: &'a str) -> Option<Self> {
        let (len, is_integer) = super::parse::number_length(text.as_bytes())?;
        (len == text.len()).then_some(Self { text, is_integer })
    }

    /// Returns the text of the number.
    #[must_use]
    pub fn text(self) -> &'a str {
        self.text
    }

    /// Whether the number has neither a decimal point nor an exponent.
    #[must_use]
    pub fn is_integer(self) -> bool {
        self.is_integer
    }

    /// Returns the value of an integer from -2^63 to 2^64 - 1, or `None` for another number.
    #[inline]
    #[must_use]
    pub fn integer(self) -> Option<Integer> {
        if !self.is_integer {
            return None;
        }
        let digits = self.text.strip_prefix('-');
        let magnitude = digits.unwrap_or(self.text).parse().ok()?;
        let negative = digits.is_some() && magnitude > 0;
        (!negative || magnitude <= 1 << 63).then_some(Integer { negative, magnitude })
    }

    /// Returns the integer in a number such as `5.0`, as pandas writes integers in a column with gaps. Longer ones may have been rounded.
    #[inline]
    pub(crate) fn whole(self) -> Option<Self> {
        let text = self.text.strip_suffix(".0")?;
        (text.len() <= f64::DIGITS as usize).then_some(Self { text, is_integer: true })
    }

    /// Returns the nearest `Float64`. Returns `None` if the number is out of range, or is an integer that `Float64` cannot represent exactly.
    #[must_use]
    pub fn float64(self) -> Option<f64> {
        let value: f64 = self.text.parse().ok()?;
        let is_exact = !self.is_integer || self.text.len() <= 15 || has_same_digits(self.text, value);
        (value.is_finite() && is_exact).then_some(value)
    }

    /// Returns the nearest `Float32`, like [`Number::float64`].
    #[must_use]
    pub fn float32(self) -> Option<f32> {
        let value: f32 = self.text.parse().ok()?;
        let is_exact =
            !self.is_integer || self.text.len() <= 6 || has_same_digits(self.text, f64::from(value));
        (value.is_finite() && is_exact).then_some(value)
    }
}

/// Whether `value` has the same digits as an integer.
fn has_same_digits(integer: &str, value: f64) -> bool {
    format!("{value:.0}") == integer
}

/// A list of a document.
#[derive(Clone, Copy, Debug)]
pub struct Elements<'a>(Content<'a>);

/// An object of a document. Its names are distinct.
#[derive(Clone, Copy, Debug)]
pub struct Members<'a>(Content<'a>);

/// The content of a list or object: `count` elements or members, beginning at the token `first`.
#[derive(Clone, Copy, Debug)]
struct Content<'a> {
    document: &'a Document<'a>,
    first: u32,
    count: u32,
}

impl Elements<'_> {
    /// Returns the number of elements.
    #[must_use]
    pub fn count(self) -> u32 {
        self.0.count
    }
}

impl<'a> IntoIterator for Elements<'a> {
    type Item = Value<'a>;
    type IntoIter = ElementIterator<'a>;

    fn into_iter(self) -> ElementIterator<'a> {
        ElementIterator(self.0)
    }
}

impl<'a> IntoIterator for Members<'a> {
    type Item = (&'a str, Value<'a>);
    type IntoIter = MemberIterator<'a>;

    fn into_iter(self) -> MemberIterator<'a> {
        MemberIterator(self.0)
    }
}

/// Iterator over the elements of a list.
#[derive(Clone, Debug)]
pub struct ElementIterator<'a>(Content<'a>);

/// Iterator over the names and values of an object, in the order of the file.
#[derive(Clone, Debug)]
pub struct MemberIterator<'a>(Content<'a>);

impl<'a> Iterator for ElementIterator<'a> {
    type Item = Value<'a>;

    #[inline(always)]
    fn next(&mut self) -> Option<Value<'a>> {
        let Content { document, first, count } = &mut self.0;
        *count = count.checked_sub(1)?;
        let (value, end) = document.value(*first);
        *first = end;
        Some(value)
    }
}

impl<'a> Iterator for MemberIterator<'a> {
    type Item = (&'a str, Value<'a>);

    #[inline(always)]
    fn next(&mut self) -> Option<Self::Item> {
        let Content { document, first, count } = &mut self.0;
        *count = count.checked_sub(1)?;
        let Token::Text(name) = document.tokens[*first as usize] else {
            unreachable!("a member begins with its name")
        };
        let (value, end) = document.value(*first + 1);
        *first = end;
        Some((document.text(name), value))
    }
}

impl<'a> Document<'a> {
    /// Returns the members of the record.
    #[must_use]
    pub fn members(&self) -> Members<'_> {
        match self.value(0).0 {
            Value::Object(members) => members,
            _ => unreachable!("the parser accepts only objects as records"),
        }
    }

    /// Returns the value at a token, and the index of the next value.
    #[inline(always)]
    fn value(&self, at: u32) -> (Value<'_>, u32) {
        let first = at + 1;
        match self.tokens[at as usize] {
            Token::Null => (Value::Null, first),
            Token::Bool(value) => (Value::Bool(value), first),
            Token::Number { piece, is_integer } => {
                (Value::Number(Number { text: self.text(piece), is_integer }), first)
            }
            Token::Text(piece) => (Value::Text(self.text(piece)), first),
            Token::List { count, end } => {
                (Value::List(Elements(Content { document: self, first, count })), end)
            }
            Token::Object { count, end } => {
                (Value::Object(Members(Content { document: self, first, count })), end)
            }
        }
    }

    #[inline(always)]
    fn text(&self, piece: Piece) -> &'a str {
        piece.of(self.line, self.unescaped)
    }
}
