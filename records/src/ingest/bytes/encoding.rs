//! Converts text in other encodings to UTF-8.

use std::io::{self, BufRead, BufReader, Cursor, Read};
use std::str::FromStr;

use encoding_rs::{DecoderResult, UTF_8};
use serde::Deserialize;

/// Number of bytes that are converted at once.
const BUFFER_BYTES: usize = 64 << 10;

/// Takes the place of bytes that are no text. It is invalid in UTF-8, so the parser refuses it with its line.
const MALFORMED: u8 = 0xff;

/// The encoding of a text file, by its name in the WHATWG Encoding Standard: `windows-1252`, `shift-jis`, `gbk`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct Encoding(&'static encoding_rs::Encoding);

impl Encoding {
    /// Returns the encoding that a byte order mark states. That of UTF-32 begins like that of UTF-16.
    pub(in crate::ingest) fn of_mark(beginning: &[u8]) -> Option<Self> {
        let (encoding, _) = encoding_rs::Encoding::for_bom(beginning)?;
        (!beginning.starts_with(b"\xff\xfe\0\0")).then_some(Self(encoding))
    }

    pub(in crate::ingest) fn name(self) -> &'static str {
        self.0.name()
    }

    /// Returns the text of `reader` as UTF-8.
    pub(in crate::ingest) fn decode<'a>(
        self,
        reader: Box<dyn Read + Send + 'a>,
    ) -> Box<dyn Read + Send + 'a> {
        if self.0 == UTF_8 {
            return reader;
        }
        let reader = BufReader::with_capacity(BUFFER_BYTES, reader);
        Box::new(Decoded { reader, decoder: self.0.new_decoder(), text: Cursor::default(), has_ended: false })
    }
}

impl FromStr for Encoding {
    type Err = &'static str;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        let known = encoding_rs::Encoding::for_label_no_replacement(name.as_bytes());
        known.map(Self).ok_or("expected an encoding such as windows-1252, windows-1251, shift-jis or gbk")
    }
}

impl TryFrom<String> for Encoding {
    type Error = &'static str;

    fn try_from(name: String) -> Result<Self, Self::Error> {
        name.parse()
    }
}

struct Decoded<R> {
    reader: R,
    decoder: encoding_rs::Decoder,
    text: Cursor<Vec<u8>>,
    has_ended: bool,
}

impl<R: BufRead> Read for Decoded<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.text.fill_buf()?.is_empty() && !self.has_ended {
            let input = self.reader.fill_buf()?;
            self.has_ended = input.is_empty();
            self.text.set_position(0);
            let text = self.text.get_mut();
            text.resize(BUFFER_BYTES, 0);
            let (result, read, written) =
                self.decoder.decode_to_utf8_without_replacement(input, text, self.has_ended);
            text.truncate(written);
            if matches!(result, DecoderResult::Malformed(..)) {
                text.push(MALFORMED);
                self.has_ended = true;
            }
            self.reader.consume(read);
        }
        self.text.read(buffer)
    }
}
