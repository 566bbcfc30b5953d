//! Checks JSON, and removes the spaces between its tokens. Numbers, escapes and the order of members stay as they are.
//!
//! `serde_json` would change what is stored or accepted: its `Value` respells numbers and escapes, and its `RawValue` keeps
//! the spaces and checks neither the depth nor surrogates.

use std::borrow::Cow;

use crate::json_text::plain_length;

/// The deepest nesting of lists and objects.
const MAX_DEPTH: u32 = 128;

/// Returns whether a text is a JSON value without spaces between its tokens.
pub(crate) fn is_compact_json(text: &str) -> bool {
    matches!(compact(text), Some(Cow::Borrowed(_)))
}

/// Returns a JSON value without spaces between its tokens; `None` for any other text.
pub(super) fn compact(text: &str) -> Option<Cow<'_, str>> {
    let mut reader = Reader { text, at: 0, kept: String::new(), kept_to: 0 };
    reader.value(0)?;
    let Reader { at, kept, kept_to, .. } = reader;
    (at == text.len()).then(|| if kept_to == 0 { text.into() } else { (kept + &text[kept_to..]).into() })
}

struct Reader<'t> {
    text: &'t str,
    at: usize,
    /// The text up to the end of the last space, `kept_to`, without spaces.
    kept: String,
    kept_to: usize,
}

impl Reader<'_> {
    /// Reads a value with the spaces around it.
    fn value(&mut self, depth: u32) -> Option<()> {
        self.spaces();
        match self.rest().first()? {
            b'"' => self.string()?,
            b'[' if depth < MAX_DEPTH => self.sequence(b"]", |reader| reader.value(depth + 1))?,
            b'{' if depth < MAX_DEPTH => self.sequence(b"}", |reader| reader.member(depth + 1))?,
            b'-' | b'0'..=b'9' => self.number()?,
            _ => {
                let words = [&b"true"[..], b"false", b"null"];
                self.at += words.iter().find(|word| self.rest().starts_with(word))?.len();
            }
        }
        self.spaces();
        Some(())
    }

    fn member(&mut self, depth: u32) -> Option<()> {
        self.spaces();
        self.string()?;
        self.spaces();
        self.take(b":")?;
        self.value(depth)
    }

    fn sequence(&mut self, close: &[u8], item: impl Fn(&mut Self) -> Option<()>) -> Option<()> {
        self.at += 1;
        self.spaces();
        if self.take(close).is_some() {
            return Some(());
        }
        loop {
            item(self)?;
            if self.take(b",").is_none() {
                return self.take(close);
            }
        }
    }

    fn string(&mut self) -> Option<()> {
        self.take(b"\"")?;
        loop {
            self.at += plain_length(self.rest());
            if self.take(b"\\").is_none() {
                return self.take(b"\"");
            }
            if self.take(b"\"\\/bfnrt").is_none() {
                let first = self.code_unit()?;
                let second = if (0xd800..0xdc00).contains(&first) {
                    self.take(b"\\").and(self.code_unit())
                } else {
                    None
                };
                char::decode_utf16([first].into_iter().chain(second)).next()?.ok()?;
            }
        }
    }

    /// Reads `uXXXX`.
    fn code_unit(&mut self) -> Option<u16> {
        let digits = self.rest().strip_prefix(b"u")?.get(..4)?;
        let unit = digits
            .iter()
            .try_fold(0, |unit, digit| Some(unit << 4 | char::from(*digit).to_digit(16)? as u16))?;
        self.at += 5;
        Some(unit)
    }

    fn number(&mut self) -> Option<()> {
        self.take(b"-");
        self.take(b"0").or_else(|| self.digits())?;
        if self.take(b".").is_some() {
            self.digits()?;
        }
        if self.take(b"eE").is_some() {
            self.take(b"+-");
            self.digits()?;
        }
        Some(())
    }

    fn digits(&mut self) -> Option<()> {
        let length = self.rest().iter().take_while(|byte| byte.is_ascii_digit()).count();
        self.at += length;
        (length > 0).then_some(())
    }

    fn spaces(&mut self) {
        let start = self.at;
        while self.take(b" \t\r\n").is_some() {}
        if self.at > start {
            self.kept.push_str(&self.text[self.kept_to..start]);
            self.kept_to = self.at;
        }
    }

    /// Reads one of these bytes.
    fn take(&mut self, any: &[u8]) -> Option<()> {
        self.rest().first().filter(|next| any.contains(next))?;
        self.at += 1;
        Some(())
    }

    fn rest(&self) -> &[u8] {
        &self.text.as_bytes()[self.at..]
    }
}
